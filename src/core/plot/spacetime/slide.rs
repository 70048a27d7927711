//! The content of the diagram of a script. It is about the steps, so it leaves out more than other diagrams, and adds captions and logs.

use crate::base::node::NodeId;
use crate::base::sorted::{LargeSet, Map, Set};
use crate::base::time::Time;
use crate::faults::fault::Fault;
use crate::network::Address;
use crate::nodes::exchange::without_call_ids;
use crate::nodes::process::{AnyValue, Outcome, ShownLog};
use crate::observe::record::{Observer, Record};
use crate::observe::trace::{Kind, Trace};
use crate::run::script::{Matched, PartBegins, StepBegins};
use crate::simulation::stage::{Held, ScriptEnded};
use crate::viewer::Recording;
use crate::viewer::sequence::{Event, Mark, Note, Sequence, Topic, When};
use std::ops::{Range, RangeInclusive};

/// More messages would take minutes to lay out, and fill twenty slides.
const MAX_MESSAGES: usize = 400;

/// An observer that records a run up to the end of its script.
#[derive(Default)]
pub(super) struct Told {
    pub(super) recording: Recording,
    /// The first row after the start-up.
    pub(super) first_act: Option<usize>,
    /// The first row of each step.
    steps: LargeSet<usize>,
    pub(super) parts: Vec<Remark>,
    /// The changes of the nodes' logs.
    logs: Vec<(NodeId, Remark)>,
    /// The messages that steps are about.
    matched: LargeSet<Address>,
    held: LargeSet<Address>,
    end: Option<Time>,
}

/// A text that stands before a row of the trace.
pub(super) struct Remark {
    pub(super) row: usize,
    time: Time,
    pub(super) text: String,
}

impl Observer for Told {
    fn observe(&mut self, record: Record<'_>) {
        if self.end.is_none() {
            without_call_ids(|| self.recording.observe(record));
        }
    }

    fn observe_fact(&mut self, time: Time, node: NodeId, fact: &dyn AnyValue) {
        if self.end.is_some() {
            return;
        }

        let row = self.recording.trace.rows.len();
        if let Some(ShownLog(text)) = fact.downcast_ref() {
            let known = self.logs.iter().rfind(|(owner, _)| *owner == node);
            if known.map_or("", |(_, log)| &log.text) != text {
                self.logs.push((node, Remark { row, time, text: text.clone() }));
            }
        } else if let Some(PartBegins(caption)) = fact.downcast_ref() {
            self.parts.push(Remark { row, time, text: caption.clone() });
        } else if let Some(Matched(address)) = fact.downcast_ref() {
            self.matched.insert(*address);
        } else if let Some(Held { address, .. }) = fact.downcast_ref() {
            self.held.insert(*address);
        } else if let Some(StepBegins { acts }) = fact.downcast_ref() {
            self.steps.insert(row);
            if *acts {
                self.first_act.get_or_insert(row);
            }
        } else if fact.downcast_ref::<ScriptEnded>().is_some() {
            self.end = Some(time);
        } else {
            self.recording.observe_fact(time, node, fact);
        }
    }

    fn wants_states(&self) -> bool {
        true
    }
}

pub(super) struct Slide<'t> {
    pub(super) sequence: Sequence<'t>,
    pub(super) interval: RangeInclusive<Time>,
    /// Whether it lacks later events, of which there are too many.
    pub(super) is_cut: bool,
}

impl<'t> Slide<'t> {
    pub(super) fn new(told: &'t Told, mut rows: Range<usize>, nodes: Set<NodeId>) -> Self {
        let trace = &*told.recording.trace;
        let repetitions = trace.repetitions(&told.important_rows(), &told.steps);
        let is_elsewhere = |row: usize| match trace.faults.get(&row).map(Fault::node) {
            Some(None) => false,
            _ => trace.nodes_of(row).iter().any(|node| !nodes.contains(node)),
        };
        let is_hidden =
            |row: usize| is_elsewhere(row) || repetitions.contains(&row) || is_mechanism(trace, row);

        let sent = || rows.clone().filter(|row| trace.rows[*row].kind == Kind::Sent && !is_elsewhere(*row));
        let excess = sent().filter(|row| !is_hidden(*row) && !trace.is_minor(*row)).nth(MAX_MESSAGES);
        let repeated = sent().filter(|row| repetitions.contains(row)).count();
        let is_cut = excess.is_some() || trace.full.is_some() && rows.end == trace.rows.len();
        rows.end = excess.unwrap_or(rows.end);

        let time_of = |row: usize| trace.rows.get(row).map_or(told.end.unwrap_or(trace.end), |row| row.time);
        let last = if is_cut { rows.end.saturating_sub(1) } else { rows.end };
        let sequence =
            Sequence { repeated, hides_idle: true, ..told.recording.sequence_of(rows.clone(), &is_hidden) };
        let mut slide = Slide { sequence, interval: time_of(rows.start)..=time_of(last), is_cut };

        for message in &mut slide.sequence.messages {
            message.is_held = trace.message(message.rows.0).is_some_and(|it| told.held.contains(&it.address));
        }
        slide.leave_calls_to_arrows(trace);
        slide.tell_requests_from_faults(trace);
        if !slide.sequence.events.is_empty() {
            slide.add_logs(told, &rows, &nodes);
            for part in told.parts.iter().filter(|part| rows.contains(&part.row)) {
                let caption = Note { node: None, topic: Topic::Caption, text: part.text.clone(), row: None };
                slide.insert(part, caption);
            }
        }
        slide
    }

    /// Replaces the notes on a call by the ends of its bar, since its messages have the same words.
    fn leave_calls_to_arrows(&mut self, trace: &Trace) {
        for (_, event) in &mut self.sequence.events {
            let Event::Note(Note { topic: Topic::Operation, node: Some(node), row: Some(row), text }) = event
            else {
                continue;
            };
            let own = &trace.rows[*row];
            match (own.kind, own.of) {
                (Kind::Invoked, _) if trace.is_call(*row) => *event = Event::Mark(*node, Mark::Invoked, *row),
                (Kind::Responded, Some(invoked)) if trace.is_call(invoked) => {
                    if own.number == Outcome::Unknown as u64 {
                        *text = "no reply".to_string();
                    } else {
                        *event = Event::Mark(*node, Mark::Responded, *row);
                    }
                }
                _ => {}
            }
        }
    }

    fn tell_requests_from_faults(&mut self, trace: &Trace) {
        for (_, event) in &mut self.sequence.events {
            if let Event::Note(Note { topic, row: Some(row), .. }) = event
                && let Some(Fault::Request { .. }) = trace.faults.get(row)
            {
                *topic = Topic::Operation;
            }
        }
    }

    /// Adds each node's log at the start, and its changes.
    fn add_logs(&mut self, told: &Told, rows: &Range<usize>, nodes: &Set<NodeId>) {
        let note = |node, text| Note { node: Some(node), topic: Topic::Log, text, row: None };
        let mut earlier = Map::new();
        for (node, log) in told.logs.iter().filter(|(node, _)| nodes.contains(node)) {
            if log.row <= rows.start {
                earlier.insert(*node, log);
            } else if log.row <= rows.end && !log.text.is_empty() {
                self.insert(log, note(*node, log.text.clone()));
            }
        }

        let earlier = earlier.into_iter().filter(|(_, log)| !log.text.is_empty());
        let events = earlier.map(|(node, log)| (When::Earlier, Event::Note(note(node, log.text.clone()))));
        self.sequence.events.splice(..0, events);
    }

    fn insert(&mut self, remark: &Remark, note: Note) {
        let sequence = &self.sequence;
        let is_later = |(when, event): &(When, Event)| match *when {
            When::At(time) if time == remark.time => {
                sequence.row_of(event).is_some_and(|row| row >= remark.row)
            }
            _ => *when > When::At(remark.time),
        };
        let place = sequence.events.iter().position(is_later).unwrap_or(sequence.events.len());
        self.sequence.events.insert(place, (When::At(remark.time), Event::Note(note)));
    }
}

impl Told {
    /// Returns the rows that stay even if they repeat earlier ones: the messages of steps, and the events that change a log.
    fn important_rows(&self) -> LargeSet<usize> {
        let trace = &*self.recording.trace;
        let is_matched =
            |row: &usize| trace.message(*row).is_some_and(|it| self.matched.contains(&it.address));
        let changes =
            self.logs.iter().filter_map(|(_, log)| Some(trace.rows.get(log.row.checked_sub(1)?)?.event));
        (0..trace.rows.len()).filter(is_matched).chain(changes).collect()
    }
}

/// Returns whether a row only shows how a node works inside, or how a step has made a timer fire.
fn is_mechanism(trace: &Trace, row: usize) -> bool {
    let own = &trace.rows[row];
    match own.kind {
        Kind::Fired if trace.nodes[own.node.index()].tasks.is_some() => true,
        Kind::Fired => own.of.is_some_and(|set| trace.rows[set].number == 0),
        Kind::Fault => matches!(trace.faults[&row], Fault::FireEarly { .. }),
        _ => false,
    }
}
