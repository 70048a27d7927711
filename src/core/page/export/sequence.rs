//! The content of a space-time diagram: the events of an interval, and those before it that still have an effect.

use super::super::recording::{Kind, Recording, Row};
use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::base::time::{Duration, Time};
use crate::faults::fault::Fault;
use crate::network::links::Links;
use crate::protocol::process::Status;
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
    /// The number of [minor](crate::record::is_minor) messages that are left out.
    pub folded: usize,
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
}

pub(crate) struct Message<'r> {
    pub from: NodeId,
    pub to: NodeId,
    pub text: &'r str,
    /// The model's words for it, if it has any.
    pub label: Option<&'r str>,
    pub is_copy: bool,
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
        let rows = self.rows[self.rows_in(interval)].iter().filter(|row| match (row.kind, row.of) {
            (Kind::Sent | Kind::Fired, _) => !self.minor.contains(&row.text),
            (Kind::Delivered, Some(sent)) => !self.minor.contains(&self.rows[sent].text),
            (Kind::Dropped | Kind::Fault | Kind::Invoked | Kind::Responded | Kind::Synced, _) => true,
            _ => false,
        });
        let mut times = Vec::from_iter(rows.map(|row| row.time));
        times.dedup();
        times
    }

    pub(crate) fn sequence(&self, interval: &RangeInclusive<Time>) -> Sequence<'_> {
        let rows = self.rows_in(interval);
        let clients = (0..self.nodes.len()).filter(|node| self.nodes[*node].is_client).map(NodeId::new);
        let clients =
            clients.chain(self.rows.iter().filter(|row| row.kind == Kind::Invoked).map(|row| row.node));
        let sequence = Sequence { names: self.names(), clients: clients.collect(), ..Sequence::default() };
        let dropped = self.rows[rows.clone()].iter().filter(|row| row.kind == Kind::Dropped);
        let statuses = self.rows.iter().filter(|row| row.kind == Kind::Status);
        let mut reader = Reader {
            recording: self,
            sequence,
            dropped: dropped.filter_map(|row| row.of).collect(),
            in_flight: Map::new(),
            described: statuses.map(|row| row.node).collect(),
        };

        for row in self.lasting_at(rows.start) {
            reader.read(row, When::Earlier);
        }
        for row in rows {
            reader.read(row, When::At(self.rows[row].time));
        }
        let later = reader.in_flight.into_values().map(|message| (When::Later, Event::End(message)));
        reader.sequence.events.extend(later);
        reader.sequence
    }

    fn rows_in(&self, interval: &RangeInclusive<Time>) -> Range<usize> {
        let start = self.rows.partition_point(|row| row.time < *interval.start());
        start..self.rows.partition_point(|row| row.time <= *interval.end()).max(start)
    }

    /// Returns the rows of the messages in flight, the open operations, the faults in force and the statuses before a row.
    fn lasting_at(&self, first: usize) -> Set<usize> {
        let (mut lasting, mut messages, mut statuses) = (Set::new(), Map::new(), Map::new());
        for (index, row) in self.rows[..first].iter().enumerate() {
            match (row.kind, row.of) {
                (Kind::Sent, _) => _ = messages.insert((index, false), index),
                (Kind::Duplicated, Some(sent)) => _ = messages.insert((sent, true), index),
                (Kind::Delivered | Kind::Dropped, Some(sent)) => {
                    _ = messages.remove(&(sent, row.number == 1))
                }
                (Kind::Invoked, _) => _ = lasting.insert(index),
                (Kind::Responded, Some(invoked)) => _ = lasting.remove(&invoked),
                (Kind::Status, _) => _ = statuses.insert(row.node, index),
                (Kind::Fault, _) if self.faults[&index].is_fatal() => _ = statuses.remove(&row.node),
                _ => {}
            }
        }

        let faults = self.faults.range(..first).filter(|(_, it)| it.fault.kind().is_some());
        lasting.extend(faults.filter(|(_, it)| it.end.is_none_or(|end| end >= first)).map(|(row, _)| *row));
        lasting.extend(messages.into_values().chain(statuses.into_values()));
        lasting
    }
}

/// Turns rows into events.
struct Reader<'r> {
    recording: &'r Recording,
    sequence: Sequence<'r>,
    /// The rows that sent the messages which are lost in the interval.
    dropped: Set<usize>,
    /// The indices of messages, by the row that sent them and whether they are its copy.
    in_flight: Map<(usize, bool), usize>,
    /// The nodes with statuses. These and the arrows tell their operations, in the words of the model.
    described: Set<NodeId>,
}

impl Reader<'_> {
    fn read(&mut self, index: usize, when: When) {
        let row = &self.recording.rows[index];
        let text = self.recording.text_of(row);
        let note = |topic, text| Event::Note(Note { node: Some(row.node), topic, text, row: Some(index) });

        let event = match (row.kind, row.of) {
            (Kind::Sent, _) => self.send(index, index, when),
            (Kind::Duplicated, Some(sent)) => self.send(sent, index, when),
            (Kind::Delivered | Kind::Dropped, Some(sent)) => self.end(sent, index, when),
            (Kind::Synced, _) => Some(Event::Mark(row.node, Mark::Synced, index)),
            (Kind::Fault, _) => Some(self.fault(index)),
            (Kind::Fired, _) if !self.recording.minor.contains(&row.text) => {
                Some(note(Topic::Timer, with_value("timer", text)))
            }
            (Kind::Invoked, _) => {
                // Neither the timer that paces a client nor its new status says more than the operation.
                for topic in [Topic::Status, Topic::Timer] {
                    self.sequence.events.pop_if(|last| last.0 == when && last.1.is_note(row.node, topic));
                }
                let period = Period { condition: Condition::Operation(row.node), end: None };
                self.sequence.periods.insert(index, period);
                Some(match self.described.contains(&row.node) {
                    true => Event::Mark(row.node, Mark::Invoked, index),
                    false => note(Topic::Operation, with_value("invoke", text)),
                })
            }
            (Kind::Responded, invoked) => {
                if let Some(period) = invoked.and_then(|row| self.sequence.periods.get_mut(&row)) {
                    period.end.get_or_insert(index);
                }
                let text = match invoked.filter(|_| self.described.contains(&row.node)) {
                    Some(invoked) => {
                        let words = ["took", "failed after", "no result after"][row.number as usize];
                        format!("{words} {}", rounded(row.time - self.recording.rows[invoked].time))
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

    /// `index` is the row `sent` itself, or the one that duplicates it.
    fn send(&mut self, sent: usize, index: usize, when: When) -> Option<Event> {
        let (row, is_copy) = (&self.recording.rows[sent], index != sent);
        if self.recording.minor.contains(&row.text) && !self.dropped.contains(&sent) {
            self.sequence.folded += 1;
            return None;
        }

        let (to, text) = (NodeId::new(row.of?), self.recording.text_of(row));
        let message = self.sequence.messages.len();
        self.sequence.messages.push(Message {
            from: row.node,
            to,
            text,
            label: self.recording.labels.get(&row.text).map(String::as_str),
            is_copy,
            fate: Fate::InFlight,
            rows: (index, None),
            times: (when, When::Later),
        });
        self.in_flight.insert((sent, is_copy), message);
        Some(Event::Send(message))
    }

    fn end(&mut self, sent: usize, index: usize, when: When) -> Option<Event> {
        let row = &self.recording.rows[index];
        let message = self.in_flight.remove(&(sent, row.number == 1))?;
        let Message { fate, rows, times, .. } = &mut self.sequence.messages[message];
        (rows.1, times.1) = (Some(index), when);
        *fate = match (row.kind, self.recording.text_of(row)) {
            (Kind::Delivered, _) => Fate::Delivered,
            (_, "partition") => Fate::Blocked,
            _ => Fate::Lost,
        };
        Some(Event::End(message))
    }

    fn fault(&mut self, row: usize) -> Event {
        let recorded = &self.recording.faults[&row];
        let condition = match &recorded.fault {
            Fault::Crash(node) | Fault::Kill(node) => Some(Condition::Down(*node)),
            Fault::Pause(node) => Some(Condition::Paused(*node)),
            Fault::Partition(links) => Some(Condition::Partition(links)),
            _ => None,
        };
        self.sequence
            .periods
            .extend(condition.map(|condition| (row, Period { condition, end: recorded.end })));

        let text = self.recording.naming().scope(|| in_words(&recorded.fault));
        Event::Note(Note { node: recorded.fault.node(), topic: Topic::Fault, text, row: Some(row) })
    }

    /// Adds a status, in place of one that has lasted no time.
    fn status(&mut self, row: &Row, when: When, status: Event) {
        let events = &mut self.sequence.events;
        let instant = events.iter().rposition(|(at, _)| *at != when).map_or(0, |before| before + 1);
        if let Some(replaced) =
            (instant..events.len()).find(|at| events[*at].1.is_note(row.node, Topic::Status))
        {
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
    pub fn hide_statuses(&mut self) {
        self.events.retain(|(_, event)| !matches!(event, Event::Note(Note { topic: Topic::Status, .. })));
    }

    /// Draws timers without their names, which only a reader of the source knows.
    pub fn hide_names_of_timers(&mut self) {
        for (_, event) in &mut self.events {
            if let Event::Note(Note { topic: Topic::Timer, node: Some(node), row: Some(row), .. }) = *event {
                *event = Event::Mark(node, Mark::Timer, row);
            }
        }
    }

    /// Returns the row of an event. The end of a message in flight has none.
    pub fn row_of(&self, event: &Event) -> Option<usize> {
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

fn rounded(latency: Duration) -> String {
    match latency.as_micros() {
        ..1_000 => format!("{} µs", latency.as_micros()),
        microseconds => format!("{} ms", (microseconds + 500) / 1_000),
    }
}

fn in_words(fault: &Fault) -> String {
    let listed = |side: &[NodeId]| Vec::from_iter(side.iter().map(NodeId::to_string)).join(", ");
    match fault {
        Fault::Crash(node) => format!("{node} crashes"),
        Fault::Restart(node) => format!("{node} restarts"),
        Fault::Pause(node) => format!("{node} pauses"),
        Fault::Resume(node) => format!("{node} resumes"),
        Fault::Request { node, request } => match request.strip_suffix(" key 0") {
            Some(verb @ ("read" | "write")) => format!("{node} is asked to {verb} x"),
            _ => format!("{node} is asked to {request}"),
        },
        Fault::FireEarly { node, .. } => format!("a timer of {node} runs out early"),
        Fault::Partition(Links { from, to, one_way: false }) => {
            format!("a partition separates {} from {}", listed(from), listed(to))
        }
        Fault::HealPartition(_) => "the partition heals".to_string(),
        _ => fault.to_string(),
    }
}
