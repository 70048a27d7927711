//! An observer that records only some intervals of a run. Between them, it formats no message.

use super::recording::Recording;
use crate::base::index::Index;
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::faults::fault::Fault;
use crate::network::Address;
use crate::observe::record::{Observer, Record, What};
use crate::protocol::process::{AnyValue, Status};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// An interruption is noticed within so many records.
const RECORDS_PER_POLL: u64 = 64;

/// Stands in for a message that was sent before an excerpt, until it arrives. It prints its own name.
#[derive(Clone, Debug, Hash)]
struct Earlier;

/// Records an excerpt for each of some intervals. An excerpt begins with the earlier events that still matter: faults, statuses,
/// gauges, open operations, and messages in flight.
#[derive(Debug)]
pub struct Excerpts {
    /// The intervals that have not begun, with their indices. The next one is last.
    waiting: Vec<(usize, Range<Time>)>,
    /// The index, the end and the recording of those that have.
    open: Vec<(usize, Time, Recording)>,
    closed: Map<usize, Recording>,
    max_rows: usize,
    /// A recording that has only the nodes.
    blank: Recording,
    /// The earlier events, each with its number and its time.
    past: Index<Topic, (u64, Time, Detail)>,
    records: u64,
    is_complete: Arc<AtomicBool>,
    is_interrupted: fn() -> bool,
}

/// A later event replaces an earlier one with the same topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Topic {
    Start(NodeId),
    Fault(u64),
    Message { address: Address, copy: bool },
    Operation(NodeId, u64),
    Wait(NodeId, u64),
    Gauge(NodeId, &'static str),
    Status(NodeId),
}

#[derive(Debug)]
enum Detail {
    None,
    Fault { fault: Fault, lost_writes: usize, lost_state: bool },
    Operation(Arc<dyn AnyValue>),
    Gauge(u64),
    Status(Option<Status>),
}

impl Excerpts {
    /// Creates an observer whose excerpts end early after `max_rows`. They include both ends of their intervals.
    pub fn new(intervals: impl Iterator<Item = Range<Time>>, max_rows: usize) -> Excerpts {
        let mut waiting = Vec::from_iter(intervals.enumerate());
        waiting.cold_sort_by_key(|(_, interval)| std::cmp::Reverse(interval.start));
        let (closed, blank) = (Map::new(), Recording::without_states());
        Excerpts {
            waiting,
            open: Vec::new(),
            closed,
            max_rows,
            blank,
            past: Index::default(),
            records: 0,
            is_complete: Arc::default(),
            is_interrupted: || false,
        }
    }

    /// Also sets the flag of [`completion`](Self::completion) soon after this function returns true.
    #[doc(hidden)]
    #[must_use]
    pub fn with_interruption(self, is_interrupted: fn() -> bool) -> Excerpts {
        Excerpts { is_interrupted, ..self }
    }

    /// Returns a flag that is set once all excerpts have ended, so that the run can stop.
    pub fn completion(&self) -> Arc<AtomicBool> {
        self.is_complete.clone()
    }

    /// Returns the excerpt at `index` of a run that has ended at `end`, or `None` if the earlier events alone would fill it.
    pub fn get(&self, index: usize, end: Time) -> Option<Recording> {
        let open = self.open.iter().find(|(own, ..)| *own == index).map(|(_, to, it)| (*to, it.clone()));
        let idle = || Some((self.waiting.iter().find(|(own, _)| *own == index)?.1.end, self.begin()?));
        let Some((to, mut recording)) = open.or_else(idle) else { return self.closed.get(&index).cloned() };
        recording.end = to.min(end);
        Some(recording)
    }

    fn begin(&self) -> Option<Recording> {
        if self.past.len() >= self.max_rows {
            return None;
        }
        let mut past = Vec::from_iter(&self.past);
        past.cold_sort_by_key(|(_, (number, ..))| *number);

        let mut recording = self.blank.clone();
        let is_in_flight = |address| self.past.contains_key(&Topic::Message { address, copy: false });
        for (topic, (_, time, detail)) in past {
            let what = match (*topic, detail) {
                (Topic::Start(node), _) => What::Started { node },
                (Topic::Wait(node, _), _) => What::Waits { node },
                (Topic::Message { address, copy: true }, _) if is_in_flight(address) => {
                    What::Duplicated { address }
                }
                (Topic::Message { address, .. }, _) => What::Sent { address, message: &Earlier },
                (Topic::Operation(client, operation), Detail::Operation(value)) => {
                    What::Invoked { client, operation, value: &**value }
                }
                (Topic::Gauge(node, name), &Detail::Gauge(value)) => What::Gauge { node, name, value },
                (Topic::Status(node), Detail::Status(status)) => {
                    What::State { node, state: &(), status: status.as_ref() }
                }
                (_, &Detail::Fault { ref fault, lost_writes, lost_state }) => {
                    What::Fault { fault, lost_writes, lost_state }
                }
                _ => unreachable!("each topic has its own detail"),
            };
            recording.observe(Record { time: *time, what });
        }
        Some(recording)
    }

    /// Begins and ends the excerpts that are due.
    fn advance(&mut self, now: Time) {
        while let Some((index, interval)) = self.waiting.pop_if(|(_, next)| next.start <= now) {
            self.open.extend(self.begin().map(|recording| (index, interval.end, recording)));
        }

        let is_over = |(_, to, recording): &mut (usize, Time, Recording)| {
            *to < now || recording.rows.len() >= self.max_rows
        };
        for (index, to, mut recording) in self.open.extract_if(.., is_over) {
            recording.end = to.min(now);
            self.closed.insert(index, recording);
        }
    }

    fn remember(&mut self, record: Record<'_>) {
        self.records += 1;
        let (topic, detail) = match record.what {
            What::Added { .. } => return self.blank.observe(record),
            What::Started { node } if !self.past.contains_key(&Topic::Start(node)) => {
                (Topic::Start(node), Detail::None)
            }
            What::Sent { address, .. } => (Topic::Message { address, copy: false }, Detail::None),
            What::Duplicated { address } => (Topic::Message { address, copy: true }, Detail::None),
            What::Waits { node } => (Topic::Wait(node, self.records), Detail::None),
            What::Gauge { node, name, value } => (Topic::Gauge(node, name), Detail::Gauge(value)),
            What::Fault { fault, lost_writes, lost_state } => {
                (Topic::Fault(self.records), Detail::Fault { fault: fault.clone(), lost_writes, lost_state })
            }
            What::Invoked { client, operation, value } => {
                (Topic::Operation(client, operation), Detail::Operation(value.to_shared()))
            }
            What::State { node, status, .. } => {
                // An excerpt shows no routine status.
                let status = status.filter(|status| status.key != Status::ROUTINE);
                match self.past.get(&Topic::Status(node)) {
                    Some((.., Detail::Status(known))) if known.as_ref() == status => return,
                    _ => (Topic::Status(node), Detail::Status(status.cloned())),
                }
            }
            _ => return,
        };
        self.past.insert(topic, (self.records, record.time, detail));
    }

    fn forget(&mut self, what: What<'_>) {
        match what {
            What::Delivered { address, copy, .. } | What::Dropped { address, copy, .. } => {
                self.past.remove(&Topic::Message { address, copy });
            }
            What::Responded { client, operation, .. } => {
                _ = self.past.remove(&Topic::Operation(client, operation))
            }
            What::Fault { fault: Fault::Resume(node) | Fault::Crash(node) | Fault::Kill(node), .. } => {
                self.past.retain(|topic, _| !matches!(topic, Topic::Wait(own, _) if own == node));
            }
            _ => {}
        }
    }
}

impl Observer for Excerpts {
    fn observe(&mut self, record: Record<'_>) {
        let is_due = self.waiting.last().is_none_or(|(_, next)| next.start <= record.time);
        if is_due || !self.open.is_empty() {
            self.advance(record.time);
        }
        let is_interrupted = self.records.is_multiple_of(RECORDS_PER_POLL) && (self.is_interrupted)();
        if self.open.is_empty() && self.waiting.is_empty() || is_interrupted {
            return self.is_complete.store(true, Ordering::Relaxed);
        }

        for (.., recording) in &mut self.open {
            // The text of an earlier message becomes known when it arrives.
            if let What::Delivered { address, message, .. } | What::Dropped { address, message, .. } =
                record.what
                && let Some(&row) = recording.sent.get(&address)
                && *recording.texts.all[recording.rows[row].text as usize] == *"Earlier"
            {
                Arc::make_mut(&mut recording.rows)[row].text = recording.text_of_event(message);
            }
            recording.observe(record);
        }
        self.forget(record.what);
        self.remember(record);
    }

    fn observe_fact(&mut self, time: Time, node: NodeId, fact: &dyn AnyValue) {
        self.blank.observe_fact(time, node, fact);
        for (.., recording) in &mut self.open {
            recording.observe_fact(time, node, fact);
        }
    }

    fn wants_logs(&self) -> bool {
        true
    }

    fn wants_states(&self) -> bool {
        true
    }
}
