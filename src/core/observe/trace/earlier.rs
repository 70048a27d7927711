//! Records that are kept without formatting, for a trace that is made later.

use super::{Deferred, Detail, Stopped, Trace};
use crate::base::index::Index;
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::time::Time;
use crate::faults::fault::{Fault, InForce};
use crate::network::Address;
use crate::nodes::effect::WaitingTasks;
use crate::nodes::process::{AnyValue, Status};
use crate::observe::record::{DropReason, Observer, Record, What};
use std::any::Any;
use std::collections::VecDeque;
use std::sync::Arc;

/// An excerpt begins with so many repairs and their faults, beside the faults in force.
const MAX_REPAIRS: usize = 32;

/// Stands in for a message until it arrives. It prints as [`UNSEEN`].
#[derive(Clone, Debug, Hash)]
struct SentEarlier;
pub(super) const UNSEEN: &str = "SentEarlier";

/// A record that owns its values.
#[derive(Clone, Debug)]
pub(crate) enum Kept {
    Started(NodeId),
    Sent(Address),
    Duplicated(Address),
    Waits(Deferred),
    /// With whether it is a copy.
    Ended(Address, bool, Arc<dyn AnyValue>, Option<DropReason>),
    Fired(NodeId, Arc<dyn AnyValue>),
    Synced(NodeId),
    Noted(NodeId, String),
    /// With the number of lost writes.
    Fault(Box<Fault>, usize),
    Invoked(NodeId, u64, Arc<dyn AnyValue>),
    Gauge(NodeId, &'static str, u64),
    Status(NodeId, Status),
}

impl Kept {
    pub(crate) fn add_to(&self, trace: &mut Trace, time: Time) {
        let what = match *self {
            Kept::Started(node) => What::Started { node },
            Kept::Sent(address) => What::Sent { address, message: &SentEarlier },
            Kept::Duplicated(address) => What::Duplicated { address },
            Kept::Waits(ref message) => {
                trace.observe(Record { time, what: What::Waits { node: message.address.to } });
                return trace.observe_fact(time, message.address.to, message);
            }
            Kept::Ended(address, copy, ref message, lost) => match lost {
                Some(reason) => What::Dropped { address, copy, message: &**message, reason },
                None => What::Delivered { address, copy, message: &**message },
            },
            Kept::Fired(node, ref timer) => What::Fired { node, timer: &**timer },
            Kept::Synced(node) => What::Synced { node },
            Kept::Noted(node, ref text) => What::Noted { node, text },
            Kept::Fault(ref fault, lost_writes) => What::Fault { fault, lost_writes, lost_state: false },
            Kept::Invoked(client, operation, ref it) => What::Invoked { client, operation, value: &**it },
            Kept::Gauge(node, name, value) => What::Gauge { node, name, value },
            Kept::Status(node, ref status) => What::State { node, state: &(), status: Some(status) },
        };
        trace.observe(Record { time, what });
    }
}

/// The records so far that still matter: faults, statuses, gauges, open operations, and messages in flight.
#[derive(Debug)]
pub(crate) struct Earlier {
    /// A trace that has only the nodes.
    blank: Trace,
    /// Each has its place in the run, and its time.
    records: Index<Topic, (u64, Time, Kept)>,
    pub(crate) count: u64,
    in_force: InForce<u64>,
    /// The places of each recent repair and of its faults.
    repairs: VecDeque<Vec<u64>>,
}

/// A later record replaces an earlier one with the same topic.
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

impl Earlier {
    pub(crate) fn new() -> Earlier {
        Earlier {
            blank: Trace::new(Detail::Statuses),
            records: Index::default(),
            count: 0,
            in_force: InForce::default(),
            repairs: VecDeque::new(),
        }
    }

    /// Returns a trace that begins with these records, unless they alone have `max_rows`.
    pub(crate) fn trace(&self, max_rows: usize) -> Option<Trace> {
        if self.records.len() >= max_rows {
            return None;
        }
        let mut records = Vec::from_iter(self.records.values());
        records.cold_sort_by_key(|(place, ..)| *place);

        let mut trace = self.blank.clone();
        for (_, time, record) in records {
            match *record {
                // A copy that outlasts its original stands in for it.
                Kept::Duplicated(address) if !trace.sent.contains_key(&address) => {
                    Kept::Sent(address).add_to(&mut trace, *time)
                }
                _ => record.add_to(&mut trace, *time),
            }
        }
        Some(trace)
    }

    fn follow_fault(&mut self, fault: &Fault) {
        let mut ended = Vec::from_iter(self.in_force.happen(fault, self.count));
        if ended.is_empty() {
            return;
        }
        if fault.kind().is_none() {
            ended.push(self.count);
        }

        self.repairs.push_back(ended);
        let old = self.repairs.len().saturating_sub(MAX_REPAIRS);
        for place in self.repairs.drain(..old).flatten() {
            self.records.remove(&Topic::Fault(place));
        }
    }

    fn end_waits(&mut self, node: NodeId) {
        self.records.retain(|topic, _| !matches!(topic, Topic::Wait(own, _) if *own == node));
    }
}

impl Observer for Earlier {
    fn observe(&mut self, record: Record<'_>) {
        self.count += 1;
        self.blank.follow_start_up(record.time, &record.what);
        let (topic, kept) = match record.what {
            What::Added { .. } => return self.blank.observe(record),
            What::Started { node } => (Topic::Start(node), Kept::Started(node)),
            What::Sent { address, .. } => (Topic::Message { address, copy: false }, Kept::Sent(address)),
            What::Duplicated { address } => {
                (Topic::Message { address, copy: true }, Kept::Duplicated(address))
            }
            What::Delivered { address, copy, .. } | What::Dropped { address, copy, .. } => {
                return drop(self.records.remove(&Topic::Message { address, copy }));
            }
            What::Invoked { client, operation, value } => {
                (Topic::Operation(client, operation), Kept::Invoked(client, operation, value.to_shared()))
            }
            What::Responded { client, operation, .. } => {
                return drop(self.records.remove(&Topic::Operation(client, operation)));
            }
            What::Gauge { node, name, value } => (Topic::Gauge(node, name), Kept::Gauge(node, name, value)),
            What::Fault { fault, lost_writes, .. } => {
                if let Fault::Resume(node) = *fault {
                    self.end_waits(node);
                }
                self.follow_fault(fault);
                (Topic::Fault(self.count), Kept::Fault(Box::new(fault.clone()), lost_writes))
            }
            What::State { node, status, .. } => match (status, self.records.get(&Topic::Status(node))) {
                (None, None) => return,
                (None, Some(_)) => return drop(self.records.remove(&Topic::Status(node))),
                (Some(status), Some((.., Kept::Status(_, known)))) if status == known => return,
                (Some(status), _) => (Topic::Status(node), Kept::Status(node, status.clone())),
            },
            _ => return,
        };
        self.records.insert(topic, (self.count, record.time, kept));
    }

    fn observe_fact(&mut self, time: Time, node: NodeId, fact: &dyn AnyValue) {
        let any = fact as &dyn Any;
        if let Some(message @ Deferred { is_paused: true, .. }) = any.downcast_ref() {
            self.records
                .insert(Topic::Wait(node, self.count), (self.count, time, Kept::Waits(message.clone())));
        } else if any.is::<Stopped>() {
            self.end_waits(node);
            self.records.remove(&Topic::Status(node));
        } else if !any.is::<WaitingTasks>() {
            self.blank.observe_fact(time, node, fact);
        }
    }
}
