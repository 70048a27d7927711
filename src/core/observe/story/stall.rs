//! Selects the lines of a story in which something never happens.
//!
//! Such a run goes on long after its cause, and its end shows only what the nodes do anyway. So the drawing follows the things
//! that the error names and the nodes that fell silent, and leaves out events that still repeat at the end.

use super::decisive::in_turns;
use super::past::{COMPARED, FAULTS, Moment, SEARCHED};
use super::subject::Subject;
use super::{Story, StoryEvent};
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::{Map, Set};
use crate::base::time::Time;
use crate::observe::diagram::Diagram;
use crate::observe::record::{kind_of, text_up_to};
use crate::observe::state::Change;
use std::ops::Range;

/// The max number of silent nodes whose last event is drawn.
const SILENT: usize = 3;
/// The max number of lost messages that are drawn before other events.
const LOST: usize = 2;
/// The max number of repeating kinds of events that are named.
const NAMED_KINDS: usize = 5;

/// What events have in common that repeat each other: the node, the sender, the kind of message or timer, and whether it is lost.
type Kind = (NodeId, NodeId, String, bool);

/// A story, divided into its idle end and what comes before.
struct Stall<'s> {
    story: &'s Story,
    /// The first line of the idle end.
    idle: usize,
    /// The kinds of events in the idle end, each with its last line.
    repeating: Map<Kind, usize>,
    /// The changes of some lines.
    changes: Map<usize, Vec<Change>>,
}

impl Story {
    /// Draws why a property does not hold at any time of `waiting`, in at most `rows` rows. Its error names `nodes`.
    /// If the system `is_blocked` by a fault that lasts, the cause is in the events that repeat under it.
    pub(crate) fn draw_stall(
        &self,
        moment: &Moment<'_>,
        nodes: &Set<NodeId>,
        waiting: Range<Time>,
        is_blocked: bool,
        rows: usize,
    ) -> Diagram {
        let stall = Stall::new(self, moment, waiting);
        let subjects = &moment.topic.subjects;
        let (named, silent, mut unusual) = (stall.named(subjects), stall.silent(nodes), stall.unusual());
        let last_events = silent.iter().flat_map(|&(node, line)| [Some(line), stall.lost_after(node, line)]);
        let last_events: Vec<usize> = last_events.flatten().collect();
        let focus = *named.first().or(unusual.last()).unwrap_or(&stall.idle);
        let mut faults: Vec<usize> = (0..self.len()).filter(|line| stall.is_fault(*line)).collect();
        faults.cold_sort_by_key(|line| (*line > focus, line.abs_diff(focus)));
        faults.truncate(FAULTS);
        let is_at_client =
            |line: usize| self.lines[line].handler().is_some_and(|node| self.clients.contains(&node));
        let is_at_named = |line| {
            stall.kind(line).is_some_and(|(to, from, ..)| nodes.contains(&to) || nodes.contains(&from))
        };
        unusual.sort_by_cached_key(|line| (!is_at_named(*line), is_at_client(*line), line.abs_diff(focus)));
        let lost =
            unusual.iter().copied().filter(|line| stall.kind(*line).is_some_and(|(.., is_lost)| is_lost));
        // Nodes that keep each other busy, such as duelling proposers, show only in what repeats.
        let busy =
            stall.repeating.iter().filter(|(_, line)| named.is_empty() && moment.changed.contains_key(line));
        let busy: Map<&str, usize> = busy.map(|((_, _, kind, _), line)| (&**kind, *line)).collect();
        let with_causes = |lines: &[usize]| -> Vec<usize> {
            let cause = |line: usize| self.cause(line).filter(|cause| !is_at_client(*cause));
            lines.iter().take(rows).flat_map(|line| [Some(*line), cause(*line)]).flatten().collect()
        };
        let lost = with_causes(&lost.take(LOST).collect::<Vec<_>>());
        let mut first = if is_blocked { stall.under_last_fault() } else { Vec::new() };
        first.extend(in_turns(vec![with_causes(&named), last_events, faults, lost]));
        // One row says what is left out.
        let drawn =
            self.fitting(&[first, with_causes(&unusual), busy.into_values().collect()].concat(), rows - 1);
        let describe = |line: usize| {
            let mut changes =
                self.lines[line].handler().map(|node| (moment.changes)(node, line)).unwrap_or_default();
            changes.cold_sort_by_key(|it| !subjects.iter().any(|subject| subject.is_changed_by(it, false)));
            let last =
                silent.iter().find(|(_, last)| *last == line).map(|(node, _)| format!("{node} falls silent"));
            last.into_iter().chain(moment.lost(line)).chain(changes.into_iter().map(|it| it.text)).collect()
        };
        Diagram { footnote: stall.left_out(self.len() - drawn.len()), ..self.excerpt(&drawn, &describe) }
    }
}

impl<'s> Stall<'s> {
    /// The second half of the time of waiting counts as idle.
    fn new(story: &'s Story, moment: &Moment<'_>, waiting: Range<Time>) -> Self {
        let healed = story.lines_until(waiting.start);
        let idle = story.lines_until(waiting.start + waiting.end.since(waiting.start) / 2);
        let mut stall = Stall { story, idle, repeating: Map::new(), changes: Map::new() };
        stall.repeating = (idle..story.len()).filter_map(|line| Some((stall.kind(line)?, line))).collect();
        let changed = moment.changed.keys().copied().filter(|line| *line < story.len());
        let (mut early, late): (Vec<usize>, Vec<usize>) = changed.partition(|line| *line < idle);
        early.sort_by_cached_key(|line| (stall.repeats(*line), *line > healed, line.abs_diff(healed)));
        let compared = early.into_iter().take(COMPARED).chain(late.into_iter().rev().take(COMPARED / 4));
        let changes = |line: usize| Some((line, (moment.changes)(story.lines[line].handler()?, line)));
        stall.changes = compared.filter_map(changes).collect();
        stall
    }

    fn kind(&self, line: usize) -> Option<Kind> {
        match &self.story.lines[line].event {
            _ if self.story.lines[line].is_minor => None,
            StoryEvent::Arrow { address, message, lost, .. } => {
                Some((address.to, address.from, kind_of(&**message), lost.is_some()))
            }
            StoryEvent::Timer { node, timer } => {
                Some((*node, *node, format!("timer {}", kind_of(&**timer)).trim_end().to_string(), false))
            }
            _ => None,
        }
    }

    fn repeats(&self, line: usize) -> bool {
        self.kind(line).is_some_and(|kind| self.repeating.contains_key(&kind))
    }

    fn is_fault(&self, line: usize) -> bool {
        matches!(&self.story.lines[line].event, StoryEvent::Fault { fault, .. } if !fault.nodes().is_empty())
    }

    /// Returns the last faults, and the first line after them of each event that repeats to the end. Those of servers come first,
    /// and each message or timer comes once before it comes for another node.
    fn under_last_fault(&self) -> Vec<usize> {
        let faults =
            Vec::from_iter((0..self.story.len()).rev().filter(|line| self.is_fault(*line)).take(FAULTS));

        let (mut seen, mut names, mut ranked) = (Set::new(), Set::new(), Vec::new());
        for line in faults.first().copied().unwrap_or(0)..self.story.len() {
            let is_new = |kind: &Kind| self.repeating.contains_key(kind) && seen.insert(kind.clone());
            if let Some((to, from, name, is_lost)) = self.kind(line).filter(is_new) {
                let has_client = [to, from].iter().any(|node| self.story.clients.contains(node));
                ranked.push((!names.insert((name, is_lost)), has_client, line));
            }
        }

        ranked.cold_sort();
        faults.into_iter().chain(ranked.into_iter().map(|(.., line)| line)).collect()
    }

    /// Returns the lines before the idle end that do what it does not: another kind of event, or a change of another field.
    fn unusual(&self) -> Vec<usize> {
        let fields = |line: usize| self.changes.get(&line).into_iter().flatten().map(|change| &*change.field);
        let usual: Set<&str> = (self.idle..self.story.len()).flat_map(fields).collect();
        let is_unusual = |line: &usize| match self.story.lines[*line].event {
            _ if self.story.lines[*line].is_minor => false,
            StoryEvent::Note { .. } => *line < self.idle,
            StoryEvent::Fault { .. } | StoryEvent::Synced { .. } => false,
            _ => !self.repeats(*line) || fields(*line).any(|field| !usual.contains(field)),
        };
        (0..self.idle).filter(is_unusual).collect()
    }

    /// Returns the lines about the subjects, the latest first. Of lines that repeat each other, only a few are among them.
    fn named(&self, subjects: &[Subject<'_>]) -> Vec<usize> {
        let text = |line: usize| match &self.story.lines[line].event {
            StoryEvent::Arrow { message, .. } => text_up_to(message, SEARCHED),
            StoryEvent::Timer { timer, .. } => text_up_to(timer, SEARCHED),
            StoryEvent::Note { text, .. } => text.clone(),
            _ => String::new(),
        };
        let mut kinds: Map<Option<Kind>, Set<usize>> = Map::new();
        for subject in subjects {
            let is_strict = (0..self.idle).any(|line| subject.is_in(&text(line), true));
            for line in 0..self.story.len() {
                let mut changes = self.changes.get(&line).into_iter().flatten();
                if subject.is_in(&text(line), is_strict)
                    || changes.any(|it| subject.is_changed_by(it, is_strict))
                {
                    kinds.entry(self.kind(line)).or_default().insert(line);
                }
            }
        }
        let (mut ending, mut endless) = (Vec::new(), Vec::new());
        for lines in kinds.values() {
            match lines.last().is_some_and(|last| *last >= self.idle) {
                true => endless.extend(lines.first()),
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
        let Stall { story, idle, .. } = *self;
        let mut last_sent: Map<NodeId, usize> = named.iter().map(|node| (*node, 0)).collect();
        for (address, line) in &story.sent {
            let last = last_sent.entry(address.from).or_default();
            *last = *line.max(last);
        }
        last_sent
            .retain(|node, sent| *sent <= idle && (named.contains(node) || !story.clients.contains(node)));
        let last_event = |(node, sent): (NodeId, usize)| {
            let last = story.handled_before(node, story.len()).filter(|line| *line < idle);
            Some((node, last.or_else(|| story.handled_before(node, sent))?))
        };
        let mut silent: Vec<_> = last_sent.into_iter().filter_map(last_event).collect();
        silent.cold_sort_by_key(|(node, line)| (!named.contains(node), *line));
        silent.truncate(SILENT);
        silent
    }

    /// Returns the first message from or to a node that is lost after `line`.
    fn lost_after(&self, node: NodeId, line: usize) -> Option<usize> {
        (line..self.idle).find(|line| {
            matches!(self.story.lines[*line].event,
                StoryEvent::Arrow { address, lost: Some(_), .. } if [address.from, address.to].contains(&node))
        })
    }

    /// Returns the last row, for so many events that are not drawn.
    fn left_out(&self, events: usize) -> Option<String> {
        let kinds: Set<&str> =
            self.repeating.keys().map(|(_, _, kind, _)| &**kind).filter(|kind| !kind.is_empty()).collect();
        let more = (kinds.len() > NAMED_KINDS).then_some("...");
        let kinds: Vec<&str> = kinds.into_iter().take(NAMED_KINDS).chain(more).collect();
        let end = if kinds.is_empty() {
            String::new()
        } else {
            format!("; the run ends with {}", kinds.join(", "))
        };
        let events_are = if events == 1 { "event is" } else { "events are" };
        (events > 0).then(|| format!("{events} other {events_are} left out{end}"))
    }
}
