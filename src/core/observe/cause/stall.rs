//! Selects the lines of a run in which something never happens.
//!
//! Such a run goes on long after its cause, and its end shows only what the nodes do anyway. So the drawing has two parts. The first
//! follows the things that the error names and the nodes that fell silent. The second is one round of what repeats to the end.

use super::Lines;
use super::decisive::in_turns;
use super::past::{COMPARED, Moment};
use super::round::{Kind, MAX_ALIKE, Round};
use super::subject::Subject;
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::{Map, Set};
use crate::base::time::Time;
use crate::faults::fault::Fault;
use crate::observe::diagram::{Diagram, Row, Shape};
use crate::observe::state::Change;
use crate::observe::trace;
use std::ops::Range;

/// The max number of silent nodes whose last event is drawn.
const SILENT: usize = 3;
/// The max number of lost messages that are drawn before other events.
const LOST: usize = 2;
/// The max length of the chain of events that is drawn after a fault.
const EFFECTS: usize = 3;
/// The max number of rows of the round.
const ROUND: usize = 12;

/// A run, divided into its idle end and what comes before.
struct Stall<'s> {
    run: &'s Lines<'s>,
    /// The first line of the idle end.
    idle: usize,
    /// The kinds of events in the idle end, each with its lines.
    repeating: Map<Kind, Vec<usize>>,
    /// The changes of some lines.
    changes: Map<usize, Vec<Change>>,
}

impl Lines<'_> {
    /// Draws why a property does not hold at any time of `waiting`: its faults, and at most `rows` other rows.
    pub(crate) fn draw_stall(&self, moment: &Moment<'_>, waiting: Range<Time>, rows: usize) -> Diagram {
        let stall = Stall::new(self, moment, waiting.clone());
        // Under a fault that lasts, the system is stuck all the time that it is awaited.
        let stuck = if moment.is_blocked { self.trace.rows_until(waiting.start) } else { stall.idle };
        let round = if moment.is_at_rest { None } else { self.round(&stall.repeating, moment) };
        let repeated = self.fitting(round.as_ref().map_or(&[], |round| &round.lines), ROUND);

        let silent = stall.silent(&moment.named);
        let (way_in, focus) = stall.way_in(moment, &silent, stuck);
        let mut drawn = self.fitting(&way_in, rows - self.rows(&repeated).len());
        let faults = Vec::from_iter((0..self.len).filter(|line| self.fault(*line).is_some()));
        drawn.extend(self.faults(moment, &faults, focus));
        drawn.extend(repeated.iter().copied());

        let describe = |first: usize, last: usize| {
            let handler = self.handler(last);
            let mut changes = handler.map(|node| (moment.changes)(node, first..=last)).unwrap_or_default();
            changes.cold_sort_by_key(|change| {
                let is_named =
                    moment.topic.subjects.iter().any(|subject| subject.is_changed_by(change, true));
                (!is_named, !moment.topic.has_field(&change.field), change.text.len())
            });
            let ending =
                silent.iter().find(|(node, line)| Some(*node) == handler && (first..=last).contains(line));
            let silence = ending.map(|(node, _)| format!("{node} falls silent"));
            silence
                .into_iter()
                .chain(self.trace.describe_loss(last))
                .chain(changes.into_iter().map(|it| it.text))
                .collect()
        };
        let mut diagram = self.draw(&drawn, &moment.named, &describe);

        if let Some((Round { period, .. }, first)) = round.zip(repeated.first()) {
            let period = (Time::ZERO + period).brief();
            let heading = format!("one round of what repeats to the end, about every {period}");
            let place = diagram.rows.partition_point(|row| row.events[0] < self.trace.number(*first));
            diagram.rows.insert(place, Row::new(self.trace.rows[*first].time, Shape::Heading, heading));
        }
        diagram.footnote = match self.shown().filter(|line| !drawn.contains(line)).count() {
            0 => None,
            1 => Some("1 other event is left out".to_string()),
            more => Some(format!("{more} other events are left out")),
        };
        diagram
    }
}

impl<'s> Stall<'s> {
    /// The second half of the time of waiting counts as idle.
    fn new(run: &'s Lines<'s>, moment: &Moment<'_>, waiting: Range<Time>) -> Self {
        let healed = run.trace.rows_until(waiting.start);
        let idle = run.trace.rows_until(waiting.start + waiting.end.since(waiting.start) / 2);
        let mut stall = Stall { run, idle, repeating: Map::new(), changes: Map::new() };
        for (line, kind) in (idle..run.len).filter_map(|line| Some((line, run.kind(line)?))) {
            stall.repeating.entry(kind).or_default().push(line);
        }

        let changed = (0..run.len).filter(|line| run.trace.has_changed(*line));
        let (mut early, late): (Vec<usize>, Vec<usize>) = changed.partition(|line| *line < idle);
        early.sort_by_cached_key(|line| (stall.repeats(*line), *line > healed, line.abs_diff(healed)));
        let compared = early.into_iter().take(COMPARED).chain(late.into_iter().rev().take(COMPARED / 4));
        let changes = |line: usize| Some((line, (moment.changes)(run.handler(line)?, line..=line)));
        stall.changes = compared.filter_map(changes).collect();
        stall
    }

    /// Returns the lines that show how the run got stuck before the line `stuck`, the most telling first, and the one that
    /// others are near.
    fn way_in(&self, moment: &Moment<'_>, silent: &[(NodeId, usize)], stuck: usize) -> (Vec<usize>, usize) {
        let run = self.run;
        let named = self.named(&moment.topic.subjects);
        let last_events = silent.iter().flat_map(|&(node, line)| [Some(line), self.lost_after(node, line)]);

        let is_at_client = |line: usize| run.handler(line).is_some_and(|node| run.trace.is_client(node));
        let is_at_named = |line| {
            run.kind(line).is_some_and(|it| moment.named.contains(&it.to) || moment.named.contains(&it.from))
        };
        let mut unusual = self.unusual();
        unusual.retain(|line| *line < stuck);
        let effects =
            in_turns(run.listed_faults(moment).iter().map(|fault| self.effects(*fault, &unusual)).collect());
        let focus = *named.first().or(unusual.last()).unwrap_or(&self.idle);
        unusual.sort_by_cached_key(|line| (!is_at_named(*line), is_at_client(*line), line.abs_diff(focus)));
        let mut counts: Map<Option<String>, usize> = Map::new();
        unusual.retain(|line| {
            let count = counts.entry(run.kind(*line).map(|kind| kind.name)).or_default();
            *count += 1;
            *count <= MAX_ALIKE
        });
        let lost = unusual.iter().copied().filter(|line| run.kind(*line).is_some_and(|it| it.is_lost));
        let lost = Vec::from_iter(lost.take(LOST));

        let with_causes = |lines: &[usize]| -> Vec<usize> {
            let cause = |line: usize| run.cause(line).filter(|cause| !is_at_client(*cause));
            lines.iter().take(2 * ROUND).flat_map(|line| [Some(*line), cause(*line)]).flatten().collect()
        };
        let first =
            in_turns(vec![with_causes(&named), last_events.flatten().collect(), effects, with_causes(&lost)]);
        ([first, with_causes(&unusual)].concat(), focus)
    }

    /// Returns the first message that a fault drops, and the first `unusual` lines that follow from it: at its nodes, and then along
    /// their messages. An edited message affects its sender, which misses the answer.
    fn effects(&self, fault: usize, unusual: &[usize]) -> Vec<usize> {
        let run = self.run;
        let (start, nodes) = match run.trace.message(fault) {
            Some(message) => (message.sent, vec![message.address.from]),
            None => (fault, run.fault(fault).map(Fault::nodes).unwrap_or_default()),
        };

        let mut effects: Vec<usize> = Vec::new();
        for &line in unusual.iter().skip_while(|line| **line < start).take(COMPARED) {
            let follows = match effects.last() {
                None => run.handler(line).is_some_and(|node| nodes.contains(&node)),
                Some(last) => run.cause(line) == Some(*last),
            };
            if follows && effects.len() < EFFECTS {
                effects.push(line);
            }
        }
        let victim = run.shown().find(|line| run.trace.fault_of(*line) == Some(fault));
        victim.into_iter().chain(effects).collect()
    }

    fn repeats(&self, line: usize) -> bool {
        self.run.kind(line).is_some_and(|kind| self.repeating.contains_key(&kind))
    }

    /// Returns the lines before the idle end that do what it does not: another kind of event, or a change of another field.
    fn unusual(&self) -> Vec<usize> {
        let fields = |line: usize| self.changes.get(&line).into_iter().flatten().map(|change| &*change.field);
        let usual: Set<&str> = (self.idle..self.run.len).flat_map(fields).collect();
        let is_unusual = |line: &usize| {
            self.run.kind(*line).is_some()
                && (!self.repeats(*line) || fields(*line).any(|field| !usual.contains(field)))
        };
        (0..self.idle).filter(is_unusual).collect()
    }

    /// Returns the lines about the subjects, the latest first. Of lines that repeat each other, only a few are among them.
    fn named(&self, subjects: &[Subject<'_>]) -> Vec<usize> {
        let text = |line: usize| self.run.trace.text(line);
        let events = || self.run.shown().filter(|line| self.run.trace.rows[*line].kind != trace::Kind::Fault);
        let mut kinds: Map<Option<Kind>, Set<usize>> = Map::new();
        for subject in subjects {
            let is_strict = events().any(|line| subject.is_in(text(line), true));
            for line in events() {
                let mut changes = self.changes.get(&line).into_iter().flatten();
                if subject.is_in(text(line), is_strict)
                    || changes.any(|it| subject.is_changed_by(it, is_strict))
                {
                    kinds.entry(self.run.kind(line)).or_default().insert(line);
                }
            }
        }
        let (mut ending, mut endless) = (Vec::new(), Vec::new());
        for lines in kinds.values() {
            match lines.last().is_some_and(|last| *last >= self.idle) {
                true => endless.extend(lines.first().filter(|first| **first < self.idle)),
                false => ending.extend(lines.iter().rev().take(2)),
            }
        }
        [ending, endless]
            .into_iter()
            .flat_map(|lines| Set::<usize>::from_iter(lines).into_iter().rev())
            .collect()
    }

    /// Returns nodes that send nothing in the idle end, each with its last event, or with the last one in which it sent
    /// something if it still handles events. `named` nodes come first, and then those that fell silent first.
    fn silent(&self, named: &Set<NodeId>) -> Vec<(NodeId, usize)> {
        let Stall { run, idle, .. } = *self;
        let mut last_sent: Map<NodeId, usize> = named.iter().map(|node| (*node, 0)).collect();
        last_sent.extend(run.trace.rows_of(trace::Kind::Sent).map(|(line, row)| (row.node, line)));
        last_sent.retain(|node, sent| *sent <= idle && (named.contains(node) || !run.trace.is_client(*node)));
        let last_event = |(node, sent): (NodeId, usize)| {
            let handled_before = |end: usize| (0..end).rfind(|line| run.handler(*line) == Some(node));
            let last = handled_before(run.len).filter(|line| *line < idle);
            Some((node, last.or_else(|| handled_before(sent))?))
        };
        let mut silent: Vec<_> = last_sent.into_iter().filter_map(last_event).collect();
        silent.cold_sort_by_key(|(node, line)| (!named.contains(node), *line));
        silent.truncate(SILENT);
        silent
    }

    /// Returns the first message from or to a node that is lost after `line`.
    fn lost_after(&self, node: NodeId, line: usize) -> Option<usize> {
        let trace = self.run.trace;
        (line..self.idle)
            .find(|line| trace.rows[*line].lost.is_some() && trace.nodes_of(*line).contains(&node))
    }
}
