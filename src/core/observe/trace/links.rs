//! Turns records into rows, and links each end with its beginning.

use super::earlier::UNSEEN;
use super::{Detail, Kind, Label, Node, Row, Trace};
use crate::base::node::NodeId;
use crate::base::time::{Time, nanoseconds_of};
use crate::network::Address;
use crate::nodes::client::RequestId;
use crate::nodes::effect::{Progress, QueueCapacity, WaitingTasks};
use crate::nodes::process::{AnyValue, Mark, Outcome};
use crate::observe::record::{DropReason, Observer, Record, What};
use std::any::{Any, TypeId};

/// The trace of a page ends after about this many rows, or bytes of text. A browser can still open it then.
const MAX_ROWS: usize = 1_000_000;
const MAX_TEXT: usize = 50_000_000;

/// The note that ends such a trace.
const FULL: &str = "the recording is full: the run continues, but the trace viewer does not show the rest";

/// The fact that the process of a node is gone.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Stopped;

/// The fact that a fault of its link loses the message that was sent last, which the network itself would have delivered.
#[derive(Clone, Debug, Hash)]
pub(crate) struct HitByFault;

/// The fact that a message has arrived, and waits for its node.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Deferred {
    pub(crate) address: Address,
    pub(crate) is_copy: bool,
    /// If so, the fact follows a [`What::Waits`].
    pub(crate) is_paused: bool,
}

impl Trace {
    pub(super) fn add(
        &mut self,
        kind: Kind,
        node: NodeId,
        of: Option<usize>,
        text: u32,
        number: u64,
    ) -> usize {
        let index = self.rows.len();
        let current = self.rows.last().map_or(0, |last| last.event);
        let is_effect = |event: &Row| match kind {
            Kind::Started | Kind::Delivered | Kind::Fired | Kind::Synced | Kind::Fault | Kind::Waits => false,
            // A message can be lost while its sender's event goes on.
            Kind::Dropped => of >= Some(current),
            _ => event.node == node || event.kind == Kind::Fault,
        };
        let is_effect =
            self.rows.get(current).is_some_and(|event| event.time == self.end && is_effect(event));
        let event = if is_effect { current } else { index };

        self.rows.push(Row { time: self.end, kind, node, of, text, number, lost: None, end: None, event });
        index
    }

    /// Adds a row that ends the row `begun`. A late response is not the end of its operation.
    fn add_end(&mut self, kind: Kind, node: NodeId, begun: Option<usize>, text: u32, number: u64) {
        let row = self.add(kind, node, begun, text, number);
        if let Some(begun) = begun {
            self.rows[begun].end.get_or_insert(row);
        }
    }

    fn send(&mut self, address: Address, message: &dyn AnyValue) -> usize {
        let row = self.add(Kind::Sent, address.from, Some(address.to.index()), 0, address.number);
        self.describe_message(row, [address.from, address.to], message);
        self.sent.insert(address, row);
        row
    }

    fn end_message(
        &mut self,
        address: Address,
        is_copy: bool,
        message: &dyn AnyValue,
        lost: Option<DropReason>,
    ) {
        // The trace may have begun while the message was in flight.
        let sent = self.sent.get(&address).copied().unwrap_or_else(|| self.send(address, message));
        if self.text(sent) == UNSEEN {
            self.describe_message(sent, [address.from, address.to], message);
        }

        let kind = if lost.is_some() { Kind::Dropped } else { Kind::Delivered };
        let reason = lost.map_or(0, |reason| self.texts.number(reason.word()));
        let row = self.add(kind, address.to, Some(sent), reason, is_copy.into());
        self.rows[row].lost = lost;

        let begun = self.beginning(sent, is_copy);
        self.rows[begun].end = Some(row);
    }

    /// Returns the row that has sent a message, or that has made its copy. That is the next one, unless a script has made it.
    fn beginning(&self, sent: usize, is_copy: bool) -> usize {
        if !is_copy {
            return sent;
        }
        let duplicates = |row: &Row| row.kind == Kind::Duplicated && row.of == Some(sent);
        sent + self.rows[sent..].iter().position(duplicates).unwrap_or(0)
    }

    fn defer(&mut self, time: Time, message: &Deferred) {
        let Some(&sent) = self.sent.get(&message.address) else { return };
        let begun = self.beginning(sent, message.is_copy);
        self.deferred.insert(begun, time);
        if message.is_paused
            && let Some(waits) = self.rows.last_mut()
        {
            waits.of = Some(begun);
        }
    }

    pub(super) fn follow_start_up(&mut self, time: Time, what: &What<'_>) {
        match *what {
            What::Set { node, .. } if time == Time::ZERO && !self.is_client(node) => self.ready = Time::MAX,
            What::Responded { outcome: Outcome::Ok, .. } => self.ready = self.ready.min(time),
            _ => {}
        }
    }

    fn add_record(&mut self, what: What<'_>) {
        match what {
            What::Added { node, name, client } => {
                self.naming.take();
                self.nodes.resize_with(self.nodes.len().max(node.index() + 1), Node::default);
                self.nodes[node.index()] =
                    Node { name: name.to_string(), is_client: client, ..Node::default() };
            }
            What::Started { node } => _ = self.add(Kind::Started, node, None, 0, 0),
            What::Waits { node } => _ = self.add(Kind::Waits, node, None, 0, 0),
            What::Sent { address, message } => _ = self.send(address, message),
            What::Duplicated { address } => {
                self.add(Kind::Duplicated, address.from, self.sent.get(&address).copied(), 0, 0);
            }
            What::Dropped { address, copy, message, reason } => {
                self.end_message(address, copy, message, Some(reason))
            }
            What::Delivered { address, copy, message } => self.end_message(address, copy, message, None),
            What::Set { node, timer, after } => {
                let text = self.intern_timer(timer);
                let row = self.add(Kind::Set, node, None, text, nanoseconds_of(after));
                self.timers.insert(identity(node, timer), row);
            }
            What::Fired { node, timer } => {
                let set = self.timers.remove(&identity(node, timer));
                let text = set.map(|set| self.rows[set].text).unwrap_or_else(|| self.intern_timer(timer));
                self.add_end(Kind::Fired, node, set, text, 0);
            }
            What::Syncing { node, writes } => {
                self.nodes[node.index()].syncing =
                    Some(self.add(Kind::Syncing, node, None, 0, writes as u64));
            }
            What::Synced { node } => self.add_end(Kind::Synced, node, self.nodes[node.index()].syncing, 0, 0),
            What::Fault { fault, lost_writes, .. } => {
                let text = self.texts.number(&fault.to_string());
                let node = fault.nodes().first().copied().unwrap_or(NodeId::new(0));
                let row = self.add(Kind::Fault, node, None, text, lost_writes as u64);
                self.faults.insert(row, fault.clone());
                for begun in self.in_force.happen(fault, row) {
                    self.rows[begun].end = Some(row);
                }
            }
            What::Noted { node, text } => {
                let text = self.intern(&format_args!("{text}"));
                self.add(Kind::Noted, node, None, text, 0);
            }
            What::Invoked { client, operation, value } => {
                let text = self.intern(value);
                let row = self.add(Kind::Invoked, client, None, text, operation);
                self.invoked.insert(RequestId { client, operation }, row);
            }
            What::Responded { client, operation, outcome, value } => {
                let text = self.intern(value);
                let invoked = self.invoked.get(&RequestId { client, operation }).copied();
                self.add_end(Kind::Responded, client, invoked, text, outcome as u64);
            }
            What::Gauge { node, name, value } => {
                let text = self.texts.number(name);
                self.add(Kind::Gauge, node, None, text, value);
            }
            What::State { node, state, status } => self.set_state(node, Some(state), status),
            What::Misled { .. } | What::Slowed { .. } | What::Drew { .. } => {}
        }
    }
}

/// Tells timers apart, also those of async tasks that print alike.
fn identity(node: NodeId, timer: &dyn AnyValue) -> (NodeId, TypeId, u128) {
    (node, (timer as &dyn Any).type_id(), timer.fingerprint())
}

impl Observer for Trace {
    fn observe(&mut self, Record { time, what }: Record<'_>) {
        self.end = time;
        let is_large = self.rows.len() >= MAX_ROWS || self.texts.bytes >= MAX_TEXT;
        if is_large && self.full.is_none() && !matches!(self.detail, Detail::Whole { .. }) {
            self.full = Some(time);
            self.add_record(What::Noted { node: NodeId::new(0), text: FULL });
        }

        if self.full.is_none() {
            self.follow_start_up(time, &what);
            self.add_record(what);
            if what.is_event() {
                self.events.push(self.rows.len() - 1);
            }
        } else if let What::Fault { fault, .. } = what {
            self.in_force.happen(fault, self.rows.len());
        }
    }

    fn observe_mark(&mut self, _: Time, operation: RequestId, mark: Mark) {
        if mark == Mark::Processed
            && self.full.is_none()
            && let Some(last) = self.rows.last()
        {
            self.processed.entry(operation).or_insert(last.event);
        }
    }

    fn observe_fact(&mut self, time: Time, node: NodeId, fact: &dyn AnyValue) {
        let fact = fact as &dyn Any;
        if self.full.is_some() {
            return;
        }

        if let Some(Progress(operation, text)) = fact.downcast_ref() {
            if self.invoked.get(operation).is_some_and(|row| self.rows[*row].end.is_none()) {
                self.progress.insert(*operation, (node, text.clone()));
            }
        } else if let Some(WaitingTasks(tasks)) = fact.downcast_ref() {
            let text = self.texts.number(tasks);
            if self.nodes[node.index()].tasks.replace(text) != Some(text) {
                self.add(Kind::Tasks, node, None, text, 0);
            }
        } else if let Some(message) = fact.downcast_ref() {
            self.defer(time, message);
        } else if fact.is::<HitByFault>() {
            self.hit.extend(self.rows.len().checked_sub(1));
        } else if fact.is::<Stopped>() {
            self.end = time;
            self.set_state(node, None, None);
        } else if let Some(&QueueCapacity(capacity)) = fact.downcast_ref() {
            self.nodes[node.index()].queue_capacity = Some(capacity);
        } else if let Some(&label) = fact.downcast_ref::<Label>() {
            self.label = Some(label);
        } else if let Some(prefixes) = fact.downcast_ref() {
            self.naming.take();
            self.prefixes.clone_from(prefixes);
        }
    }

    fn wants_logs(&self) -> bool {
        !self.ignores_logs
    }

    fn wants_states(&self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_run_is_recorded_up_to_a_bound() {
        let mut trace = Trace::default();
        for time in (0..MAX_ROWS as u64 + 10).map(Time::from_nanoseconds) {
            trace.observe(Record { time, what: What::Waits { node: NodeId::new(0) } });
        }
        assert_eq!((trace.rows.len(), trace.text(MAX_ROWS)), (MAX_ROWS + 1, FULL));
        assert_eq!(trace.full, Some(trace.rows[MAX_ROWS].time));
        assert!(Some(trace.end) > trace.full);
    }
}
