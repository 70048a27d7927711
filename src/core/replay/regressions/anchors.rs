//! Anchors: the events that faults and edits hit, in terms that outlast a change of timing.

use crate::base::node::NodeId;
use crate::base::sorted::LargeMap;
use crate::base::time::Time;
use crate::faults::fault::{Edit, Fault};
use crate::network::Address;
use crate::nodes::exchange::Answer;
use crate::nodes::process::AnyValue;
use crate::observe::record::{DropReason, Observer, Record, What, is_name, kind_of, write_kind};
use crate::run::case::FaultInterval;
use std::cmp::Reverse;
use std::sync::Arc;

/// An action of a node. Messages have the node at their other end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Action {
    Sends(NodeId),
    Receives(NodeId),
    Fires,
    Writes,
}

impl Action {
    pub(super) fn verb(self) -> &'static str {
        match self {
            Action::Sends(_) => "sends",
            Action::Receives(_) => "receives",
            Action::Fires => "fires",
            Action::Writes => "writes",
        }
    }
}

/// An event that can occur many times.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Event {
    pub(super) node: NodeId,
    pub(super) action: Action,
    /// The kind of the message or timer, or the name of the record. Empty for the log and for plain data.
    ///
    /// The reply to a call is two events: `Reply`, and one such as `Reply to Charge`, which other requests do not shift.
    pub(super) name: String,
}

/// Begins the name of a reply with its request.
const REPLY_TO: &str = "Reply to ";

impl Event {
    /// Returns the kind of its message.
    pub(super) fn kind(&self) -> &str {
        self.name.split(' ').next().unwrap_or_default()
    }

    fn names_request(&self) -> bool {
        self.name.starts_with(REPLY_TO)
    }
}

/// A time, relative to an occurrence of an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Anchor {
    pub(super) event: Event,
    /// Which occurrence, counted from one.
    pub(super) ordinal: usize,
    /// Nanoseconds after it.
    pub(super) offset: i64,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Occurrence {
    pub(super) time: Time,
    /// For a message, its number on the link.
    pub(super) number: u64,
}

/// An observer that records when each event occurs.
#[derive(Clone, Debug, Default)]
pub(super) struct Timeline {
    occurrences: LargeMap<Event, Vec<Occurrence>>,
    /// The messages that partitions dropped or slow links delayed.
    hit: Vec<(Time, Address)>,
    /// The request of each call, by its client and number.
    requests: LargeMap<(NodeId, u64), Arc<dyn AnyValue>>,
    /// The number of all occurrences.
    pub(super) events: u64,
    now: Time,
    /// A buffer for the next name.
    name: String,
}

impl Observer for Timeline {
    fn observe(&mut self, record: Record<'_>) {
        self.now = record.time;
        match record.what {
            What::Sent { address: Address { from, to, number }, message } => {
                self.add_kind(from, Action::Sends(to), message, number);
            }
            What::Delivered { address: Address { from, to, number }, message, .. } => {
                self.add_kind(to, Action::Receives(from), message, number);
            }
            What::Invoked { client, operation, value } => {
                self.requests.insert((client, operation), value.to_shared());
            }
            What::Fired { node, timer } => self.add_kind(node, Action::Fires, timer, 0),
            What::Dropped { address, reason: DropReason::Partition | DropReason::Loss, .. }
            | What::Slowed { address }
            | What::Duplicated { address } => self.hit.push((record.time, address)),
            _ => {}
        }
    }

    fn observe_write(&mut self, time: Time, node: NodeId, record: Option<&str>) {
        self.now = time;
        self.name.extend(quotable(record.unwrap_or_default()));
        self.add(node, Action::Writes, 0);
        self.events += 1;
    }
}

impl Timeline {
    fn add_kind(&mut self, node: NodeId, action: Action, value: &dyn AnyValue, number: u64) {
        write_kind(value, &mut self.name);
        if !is_name(&self.name) {
            self.name.clear();
        }
        self.add(node, action, number);
        self.events += 1;

        if let Some(Answer { id, .. }) = value.downcast_ref()
            && let Some(request) = self.requests.get(&(id.client, id.operation))
            && let Some(kind) = Some(kind_of(request)).filter(|kind| is_name(kind))
        {
            self.name.extend([REPLY_TO, &kind]);
            self.add(node, action, number);
        }
    }

    /// Adds an occurrence of the event whose name is in the buffer, and clears that.
    fn add(&mut self, node: NodeId, action: Action, number: u64) {
        let event = Event { node, action, name: std::mem::take(&mut self.name) };
        let occurrence = Occurrence { time: self.now, number };
        match self.occurrences.get_mut(&event) {
            Some(all) => all.push(occurrence),
            None => drop(self.occurrences.insert(event.clone(), vec![occurrence])),
        }
        self.name = event.name;
        self.name.clear();
    }

    /// Returns the occurrences of an event, in order.
    pub(super) fn of(&self, event: &Event) -> &[Occurrence] {
        self.occurrences.get(event).map_or(&[], Vec::as_slice)
    }

    /// Returns whether any node uses the name in an anchor.
    pub(super) fn has_name(&self, Anchor { event, .. }: &Anchor) -> bool {
        let is_record = |event: &Event| event.action == Action::Writes;
        let is_same = |other: &Event| other.name == event.name && is_record(other) == is_record(event);
        event.name.is_empty() || self.occurrences.keys().any(is_same)
    }

    /// Anchors a fault of links to the first message that it hit, and a fault of a node to the last event of
    /// that node.
    pub(super) fn anchor_fault(&self, FaultInterval { at, until, fault }: &FaultInterval) -> Option<Anchor> {
        let (event, index) = match fault {
            Fault::Partition(links) | Fault::SlowLinks { links, .. } | Fault::Link { links, .. } => {
                let is_hit = |(time, address): &&(Time, Address)| {
                    (*at..until.unwrap_or(Time::MAX)).contains(time)
                        && links.contains(address.from, address.to)
                };
                self.sending(self.hit.iter().find(is_hit)?.1)?
            }
            _ => self.last_before(fault.node()?, *at)?,
        };
        let offset =
            i128::from(at.as_nanoseconds()) - i128::from(self.of(event)[index].time.as_nanoseconds());
        Some(Anchor { event: event.clone(), ordinal: index + 1, offset: offset.try_into().ok()? })
    }

    /// Anchors an edit to its message. If that has another kind by now, anchors it to the last message of the
    /// right kind before.
    pub(super) fn anchor_edit(&self, Edit { address, kind, .. }: &Edit) -> Option<Anchor> {
        let sent = self.sending(*address).map(|(event, _)| event);
        let event = match kind.clone().filter(|kind| is_name(kind)) {
            Some(name) if sent.is_none_or(|sent| sent.kind() != name) => {
                Event { node: address.from, action: Action::Sends(address.to), name }
            }
            _ => sent?.clone(),
        };
        let ordinal = self.of(&event).partition_point(|sent| sent.number <= address.number).max(1);
        Some(Anchor { event, ordinal, offset: 0 })
    }

    /// Returns the event that sent a message, and the index of the occurrence.
    fn sending(&self, Address { from, to, number }: Address) -> Option<(&Event, usize)> {
        let on_link = |(event, _): &(&Event, _)| event.node == from && event.action == Action::Sends(to);
        let events = self.occurrences.iter().filter(on_link).filter_map(|(event, all)| {
            Some((event, all.binary_search_by_key(&number, |sent| sent.number).ok()?))
        });
        events.max_by_key(|(event, _)| event.names_request())
    }

    /// Returns the last event of a node before `time`, and the index of the occurrence. Of simultaneous events, it prefers
    /// writes, which a crash can lose, and then rare events, whose ordinals depend least on timing.
    fn last_before(&self, node: NodeId, time: Time) -> Option<(&Event, usize)> {
        let own = self.occurrences.iter().filter(|(event, _)| event.node == node);
        let last = own.filter_map(|(event, all)| {
            Some((event, all.partition_point(|occurrence| occurrence.time < time).checked_sub(1)?))
        });
        last.max_by_key(|&(event, index)| {
            let is_write = event.action == Action::Writes;
            (self.of(event)[index].time, is_write, Reverse(index), event.names_request())
        })
    }
}

/// Returns a name as it is written between backticks.
pub(super) fn quotable(name: &str) -> impl Iterator<Item = char> {
    name.chars().flat_map(|c| {
        let is_plain = c != '`' && !c.is_control();
        is_plain.then_some(c).into_iter().chain(c.escape_unicode().filter(move |_| !is_plain))
    })
}
