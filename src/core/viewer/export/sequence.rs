//! The content of a space-time diagram: the events of an interval, and those before it that still have an effect.

use super::super::recording::Recording;
use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::base::time::{Duration, Time};
use crate::faults::fault::Fault;
use crate::network::links::Links;
use crate::nodes::process::Status;
use crate::observe::record::DropReason;
use crate::observe::state::labelled;
use crate::observe::trace::{Kind, Row, Trace};
use std::ops::{Range, RangeInclusive};

/// An interval of a run.
#[derive(Default)]
pub(crate) struct Sequence<'r> {
    pub names: Vec<&'r str>,
    /// The clients, and other nodes that invoke operations.
    pub clients: Set<NodeId>,
    pub events: Vec<(When, Event)>,
    pub messages: Vec<Message<'r>>,
    /// By the rows that begin them.
    pub periods: Map<usize, Period<'r>>,
    /// The start and the end of each timer that is drawn while it runs out, by the row at which it fires.
    pub countdowns: Map<usize, (Time, Time)>,
    /// The number of [minor](crate::observe::record::is_minor) messages that are left out.
    pub folded: usize,
    /// The number of repeated messages that are left out.
    pub repeated: usize,
    /// Whether nodes that take no part get no lane, even if there is room.
    pub hides_idle: bool,
}

#[derive(Clone, Copy, PartialEq, PartialOrd)]
pub(crate) enum When {
    Earlier,
    At(Time),
    Later,
}

pub(crate) enum Event {
    /// The start of the message with this index.
    Send(usize),
    /// Its end, whatever its fate.
    End(usize),
    /// With its row.
    Mark(NodeId, Mark, usize),
    Note(Note),
}

/// An event without a text.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Mark {
    Synced,
    Timer,
    /// The bar of the operation begins here.
    Invoked,
    /// It ends here.
    Responded,
}

pub(crate) struct Note {
    /// `None` if it concerns the network or the whole run.
    pub node: Option<NodeId>,
    pub topic: Topic,
    pub text: String,
    pub row: Option<usize>,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Topic {
    Timer,
    Status,
    Operation,
    Fault,
    Log,
    Caption,
}

pub(crate) struct Message<'r> {
    pub from: NodeId,
    pub to: NodeId,
    pub text: &'r str,
    pub is_copy: bool,
    /// Whether a script has kept it in the network.
    pub is_held: bool,
    pub fate: Fate,
    /// The rows at which it starts and ends.
    pub rows: (usize, Option<usize>),
    pub times: (When, When),
}

/// The state of a message at the end of the interval.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Fate {
    Delivered,
    Lost,
    /// Lost in a partition.
    Blocked,
    InFlight,
}

/// A condition that lasts from one note to another.
pub(crate) struct Period<'r> {
    pub condition: Condition<'r>,
    /// The row that ends it.
    pub end: Option<usize>,
}

#[derive(Clone, Copy)]
pub(crate) enum Condition<'r> {
    Operation(NodeId),
    Down(NodeId),
    Paused(NodeId),
    Partition(&'r Links),
}

impl Recording {
    /// Returns the distinct times in an interval at which a diagram may have an event.
    pub(crate) fn times(&self, interval: &RangeInclusive<Time>) -> Vec<Time> {
        let rows = self.rows_in(interval).filter(|row| match self.trace.rows[*row].kind {
            Kind::Sent | Kind::Fired | Kind::Delivered => !self.trace.is_minor(*row),
            Kind::Dropped | Kind::Fault | Kind::Invoked | Kind::Responded | Kind::Synced => true,
            _ => false,
        });
        let mut times = Vec::from_iter(rows.map(|row| self.trace.rows[row].time));
        times.dedup();
        times
    }

    pub(crate) fn sequence(&self, interval: &RangeInclusive<Time>) -> Sequence<'_> {
        self.sequence_of(self.rows_in(interval), &|_| false)
    }

    pub(crate) fn sequence_of(&self, rows: Range<usize>, is_hidden: &dyn Fn(usize) -> bool) -> Sequence<'_> {
        let trace = &*self.trace;
        let nodes_with = |kind| trace.rows_of(kind).map(|(_, row)| row.node);
        let clients = (0..trace.nodes.len()).map(NodeId::new).filter(|node| trace.is_client(*node));
        let clients = clients.chain(nodes_with(Kind::Invoked)).collect();
        let sequence = Sequence { names: self.names(), clients, ..Sequence::default() };
        let described = nodes_with(Kind::Status).collect();
        let mut reader = Reader { trace, sequence, end: rows.end, arriving: Map::new(), described };

        for (index, row) in trace.rows[..rows.start].iter().enumerate() {
            let can_last = matches!(row.kind, Kind::Sent | Kind::Duplicated | Kind::Invoked | Kind::Status)
                || trace.faults.get(&index).is_some_and(|fault| fault.kind().is_some());
            if can_last && row.end.is_none_or(|end| end >= rows.start) && !is_hidden(index) {
                reader.read(index, When::Earlier);
            }
        }
        for row in rows.filter(|row| !is_hidden(*row)) {
            reader.read(row, When::At(trace.rows[row].time));
        }

        let Sequence { events, messages, .. } = &mut reader.sequence;
        let later = (0..messages.len()).filter(|message| messages[*message].fate == Fate::InFlight);
        events.extend(later.map(|message| (When::Later, Event::End(message))));
        reader.sequence
    }

    fn rows_in(&self, interval: &RangeInclusive<Time>) -> Range<usize> {
        let start = self.trace.rows.partition_point(|row| row.time < *interval.start());
        start..self.trace.rows_until(*interval.end()).max(start)
    }
}

/// Turns rows into events.
struct Reader<'r> {
    trace: &'r Trace,
    sequence: Sequence<'r>,
    /// The first row after the interval.
    end: usize,
    /// The indices of messages, by the rows that end them.
    arriving: Map<usize, usize>,
    /// The nodes with statuses. These and the arrows tell their operations, in the words of the model.
    described: Set<NodeId>,
}

impl Reader<'_> {
    fn read(&mut self, index: usize, when: When) {
        let trace = self.trace;
        let row = &trace.rows[index];
        let text = trace.text(index);
        let note = |topic, text| Event::Note(Note { node: Some(row.node), topic, text, row: Some(index) });

        let event = match (row.kind, row.of) {
            (Kind::Sent | Kind::Duplicated, _) => self.send(index, when),
            (Kind::Delivered | Kind::Dropped, _) => self.arriving.remove(&index).map(Event::End),
            (Kind::Synced, _) => Some(Event::Mark(row.node, Mark::Synced, index)),
            (Kind::Fault, _) => Some(self.fault(index)),
            // Source locations belong to the debugger.
            (Kind::Fired, _) if trace.located.contains(&row.text) => {
                Some(note(Topic::Timer, with_value("timer", &trace.kind_of(index))))
            }
            (Kind::Fired, _) if !trace.is_minor(index) => Some(note(Topic::Timer, with_value("timer", text))),
            (Kind::Field, _) => self.declared_state(index).map(|text| note(Topic::Status, text)),
            (Kind::Invoked, _) => {
                // Neither the timer that paces a client nor its new status says more than the operation.
                let is_described = self.described.contains(&row.node);
                let events = &mut self.sequence.events;
                if is_described {
                    events.pop_if(|last| last.0 == when && last.1.is_note(row.node, Topic::Status));
                }
                events.pop_if(|last| last.0 == when && last.1.is_note(row.node, Topic::Timer));
                let end = row.end.filter(|end| *end < self.end);
                let condition = Condition::Operation(row.node);
                self.sequence.periods.insert(index, Period { condition, end });
                Some(match is_described {
                    true => Event::Mark(row.node, Mark::Invoked, index),
                    false => note(Topic::Operation, with_value("invoke", text)),
                })
            }
            (Kind::Responded, invoked) => {
                let text = match invoked.filter(|_| self.described.contains(&row.node)) {
                    Some(invoked) => {
                        let words = ["took", "failed after", "no result after"][row.number as usize];
                        format!("{words} {}", rounded(row.time - trace.rows[invoked].time))
                    }
                    None => with_value(["ok", "failed", "unknown"][row.number as usize], text),
                };
                Some(note(Topic::Operation, text))
            }
            (Kind::Status, _) => return self.status(row, when, note(Topic::Status, text.to_string())),
            _ => None,
        };
        self.sequence.events.extend(event.map(|event| (when, event)));
    }

    fn send(&mut self, index: usize, when: When) -> Option<Event> {
        if self.trace.is_minor(index) {
            self.sequence.folded += 1;
            return None;
        }

        let sent = self.trace.message(index)?;
        let end = sent.end.filter(|end| *end < self.end);
        let message = self.sequence.messages.len();
        self.arriving.extend(end.map(|end| (end, message)));
        self.sequence.messages.push(Message {
            from: sent.address.from,
            to: sent.address.to,
            text: sent.text,
            is_copy: sent.is_copy,
            is_held: false,
            fate: match sent.lost {
                _ if end.is_none() => Fate::InFlight,
                None => Fate::Delivered,
                Some(DropReason::Partition) => Fate::Blocked,
                Some(_) => Fate::Lost,
            },
            rows: (index, end),
            times: (when, end.map_or(When::Later, |end| When::At(self.trace.rows[end].time))),
        });
        Some(Event::Send(message))
    }

    /// At the first field that an event changes in an async node without statuses, returns all of them.
    fn declared_state(&self, first: usize) -> Option<String> {
        let Trace { rows, nodes, texts, .. } = self.trace;
        let Row { node, event, .. } = rows[first];
        let is_shown = nodes[node.index()].tasks.is_some() && !self.described.contains(&node);
        if !is_shown || rows[event].kind == Kind::Started || rows[first - 1].kind == Kind::Field {
            return None;
        }

        let fields = rows[first..].iter().take_while(|row| row.kind == Kind::Field);
        let fields =
            fields.filter_map(|row| Some(labelled(&texts.all[row.of?], &texts.all[row.text as usize])));
        Some(Vec::from_iter(fields).join(", "))
    }

    fn fault(&mut self, row: usize) -> Event {
        let fault = &self.trace.faults[&row];
        let end = self.trace.rows[row].end;
        let condition = match fault {
            Fault::Crash(node) | Fault::Kill(node) => Some(Condition::Down(*node)),
            Fault::Pause(node) => Some(Condition::Paused(*node)),
            Fault::Partition(links) => Some(Condition::Partition(links)),
            _ => None,
        };
        self.sequence.periods.extend(condition.map(|condition| (row, Period { condition, end })));

        let text = self.trace.sentence(row, 0);
        Event::Note(Note { node: fault.node(), topic: Topic::Fault, text, row: Some(row) })
    }

    /// Adds a status, in place of one that has lasted no time.
    fn status(&mut self, row: &Row, when: When, status: Event) {
        let events = &mut self.sequence.events;
        let instant = events.iter().rposition(|(at, _)| *at != when).map_or(0, |before| before + 1);
        let is_own = |at: &usize| events[*at].1.is_note(row.node, Topic::Status);
        if let Some(replaced) = (instant..events.len()).find(is_own) {
            events.remove(replaced);
        }

        // Routine statuses add nothing to the start of a run.
        let is_obvious = row.number == Status::ROUTINE && row.time == Time::ZERO;
        if row.text != 0 && !is_obvious {
            events.push((when, status));
        }
    }
}

impl Sequence<'_> {
    /// Leaves out the statuses, which would give away the answers of an exam.
    pub(crate) fn hide_statuses(&mut self) {
        self.events.retain(|(_, event)| !matches!(event, Event::Note(Note { topic: Topic::Status, .. })));
    }

    /// Draws timers while they run out, and without their names, which only a reader of the source knows.
    pub(crate) fn count_timers_down(&mut self, trace: &Trace) {
        for (_, event) in &mut self.events {
            if let Event::Note(Note { topic: Topic::Timer, node: Some(node), row: Some(row), .. }) = *event {
                *event = Event::Mark(node, Mark::Timer, row);
                let Row { of: set, time, .. } = trace.rows[row];
                self.countdowns.insert(row, (set.map_or(time, |set| trace.rows[set].time), time));
            }
        }
    }

    /// Returns the row of an event. The end of a message in flight has none.
    pub(crate) fn row_of(&self, event: &Event) -> Option<usize> {
        match event {
            Event::Send(message) => Some(self.messages[*message].rows.0),
            Event::End(message) => self.messages[*message].rows.1,
            Event::Mark(.., row) => Some(*row),
            Event::Note(note) => note.row,
        }
    }
}

impl Event {
    fn is_note(&self, node: NodeId, topic: Topic) -> bool {
        matches!(self, Event::Note(note) if note.node == Some(node) && note.topic == topic)
    }
}

fn with_value(word: &str, value: &str) -> String {
    if value == "()" { word.to_string() } else { format!("{word}: {value}") }
}

pub(crate) fn rounded(latency: Duration) -> String {
    match latency.as_micros() {
        ..1_000 => format!("{} µs", latency.as_micros()),
        microseconds => format!("{} ms", (microseconds + 500) / 1_000),
    }
}
