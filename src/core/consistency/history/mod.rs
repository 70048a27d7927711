//! Histories: the operations of clients, their responses, and the order of both. (Feature `checker`.)
//!
//! An [`Operation`] has one invocation and at most one response. It took place between the two, or it failed and did
//! not take place, or its outcome is unknown: then it may take effect at any time after its invocation, or never. A
//! client does one operation at a time; after an unknown outcome it continues under a new client number, as in Jepsen.
//!
//! A history comes from a run, as an [`Observer`] of its clients; from a file ([`recorded`]); or from calls of
//! [`invoke`](History::invoke) and [`respond`](History::respond). The `checker` decides whether it is consistent.

mod calls;
mod datum;
mod event;
mod keys;
mod maps;
mod notation;
mod order;
pub mod recorded;
mod text_log;

pub use datum::Datum;
#[doc(no_inline)]
pub use recorded::{Kind, Recorded, RecordedHistory};

use crate::base::names;
use crate::base::node::NodeId;
use crate::base::sorted::{LargeMap, Set};
use crate::base::time::Time;
use crate::nodes::process::{AnyMessage, AnyValue, Outcome};
use crate::observe::record::{ClientNumbers, Observer, Record, What};
use std::any::{Any, TypeId};
use std::fmt;

/// A client, which does one operation at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ClientId {
    /// The index of the node, or the process in a recorded history.
    pub node: u64,
    /// The client number on the node: 0 until an outcome is unknown or operations overlap.
    pub number: u32,
}

impl From<u64> for ClientId {
    fn from(node: u64) -> Self {
        ClientId { node, number: 0 }
    }
}

impl ClientId {
    /// Returns the name of the client's node, in a failure report.
    pub(crate) fn node_name(self) -> Option<String> {
        names::mention(usize::try_from(self.node).ok()?, str::to_string)
    }

    /// Returns the client as the subject of a sentence: its name, or `client 3`.
    pub(crate) fn label(self) -> String {
        if self.node_name().is_some() { self.to_string() } else { format!("client {self}") }
    }
}

/// `3` for client number 0 of node 3, `3.1` for number 1. Failure reports have the name of the node.
impl fmt::Display for ClientId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.node_name(), self.number) {
            (Some(name), 0) => f.write_str(&name),
            (Some(name), number) => write!(f, "{name} (session {})", u64::from(number) + 1),
            (None, 0) => write!(f, "{}", self.node),
            (None, number) => write!(f, "{}.{number}", self.node),
        }
    }
}

/// The moment of an event in a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Moment {
    /// The position of the event in the history, from one.
    pub order: u64,
    /// The time, if it is known.
    pub time: Option<Time>,
}

/// `4.2s`, cut to microseconds, or `event 12` if the time is not known.
impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.time {
            Some(time) => write!(f, "{}", Time::from_nanoseconds(time.as_nanoseconds() / 1000 * 1000)),
            None => write!(f, "event {}", self.order),
        }
    }
}

/// One operation of one client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation<O, R> {
    /// The client that invoked it.
    pub client: ClientId,
    /// The operation with its arguments.
    pub operation: O,
    /// The response, if the operation took place and the response is known.
    pub response: Option<R>,
    /// The outcome; unknown while there is no response.
    pub outcome: Outcome,
    /// The moment of the invocation.
    pub invoked: Moment,
    /// The moment of the response; `None` if the outcome is unknown.
    pub responded: Option<Moment>,
}

/// The operations of all clients, in the order of invocation. As an observer of a run it keeps the operations of type
/// `O` with the responses of type `R`. [`AnyMessage`] stands for all types.
///
/// If the run has [clients](crate::world::World::is_client), the operations of other nodes are left out; see
/// [`with_server_calls`](Self::with_server_calls).
#[derive(Clone, Debug)]
pub struct History<O, R> {
    operations: Vec<Operation<O, R>>,
    events: u64,
    /// The open operations of a run, by node and operation number.
    open: LargeMap<(NodeId, u64), usize>,
    numbers: ClientNumbers,
    /// The nodes of a run that are not clients.
    servers: Set<NodeId>,
    has_clients: bool,
    keeps_server_calls: bool,
}

impl<O, R> Default for History<O, R> {
    fn default() -> Self {
        History {
            operations: Vec::new(),
            events: 0,
            open: LargeMap::new(),
            numbers: ClientNumbers::default(),
            servers: Set::new(),
            has_clients: false,
            keeps_server_calls: false,
        }
    }
}

impl<O, R> History<O, R> {
    /// Creates an empty history.
    pub fn new() -> Self {
        History::default()
    }

    /// Also observes the operations of nodes that are not clients, such as the calls of a gateway to its store.
    #[must_use]
    pub fn with_server_calls(self) -> Self {
        History { keeps_server_calls: true, ..self }
    }

    /// Returns the operations, in the order of invocation.
    pub fn operations(&self) -> &[Operation<O, R>] {
        &self.operations
    }

    /// Returns the number of operations.
    pub fn len(&self) -> usize {
        self.operations.len()
    }

    /// Returns whether there are no operations.
    pub fn is_empty(&self) -> bool {
        self.operations.is_empty()
    }

    fn moment(&mut self, time: Option<Time>) -> Moment {
        self.events += 1;
        Moment { order: self.events, time }
    }

    /// Adds an invocation after all events so far. Returns its index, for [`respond`](Self::respond).
    pub fn invoke(&mut self, client: impl Into<ClientId>, operation: O, time: Option<Time>) -> usize {
        let invoked = self.moment(time);
        let (client, outcome, response, responded) = (client.into(), Outcome::Unknown, None, None);
        self.operations.push(Operation { client, operation, response, outcome, invoked, responded });
        self.operations.len() - 1
    }

    /// Adds the response to the operation with this index after all events so far. An unknown outcome adds nothing.
    ///
    /// # Panics
    /// Panics if there is no such operation or if it has a response.
    #[track_caller]
    pub fn respond(&mut self, index: usize, outcome: Outcome, response: Option<R>, time: Option<Time>) {
        assert!(index < self.operations.len(), "history: there is no operation {index}");
        assert!(self.operations[index].responded.is_none(), "history: operation {index} has a response");
        if outcome == Outcome::Unknown {
            return;
        }
        let moment = self.moment(time);
        let operation = &mut self.operations[index];
        operation.outcome = outcome;
        operation.response = response.filter(|_| outcome == Outcome::Ok);
        operation.responded = Some(moment);
    }

    /// Returns the history with changed operations and responses. Removes those for which `change` returns `None`.
    pub fn map<P, S>(
        &self,
        mut change: impl FnMut(&Operation<O, R>) -> Option<(P, Option<S>)>,
    ) -> History<P, S> {
        let mut changed = History { events: self.events, ..History::default() };
        for old in &self.operations {
            let Some((operation, response)) = change(old) else { continue };
            let Operation { client, outcome, invoked, responded, .. } = *old;
            let response = response.filter(|_| outcome == Outcome::Ok);
            changed.operations.push(Operation { client, operation, response, outcome, invoked, responded });
        }
        changed
    }
}

impl<O: Clone + 'static, R: Clone + 'static> Observer for History<O, R> {
    fn observe(&mut self, record: Record<'_>) {
        match record.what {
            What::Added { .. } if self.keeps_server_calls => {}
            What::Added { node, client: false, .. } => _ = self.servers.insert(node),
            What::Added { client: true, .. } if !self.has_clients => {
                // The first client may be added during the run, after servers have made calls.
                self.has_clients = true;
                self.operations
                    .retain(|it| self.servers.iter().all(|node| node.index() as u64 != it.client.node));
                self.open.clear();
            }
            What::Invoked { client, .. } if self.has_clients && self.servers.contains(&client) => {}
            What::Invoked { client, operation, value } => {
                let Some(value) = copy_as::<O>(value) else { return };
                let number = self.numbers.invoked(client, operation);
                let id = ClientId { node: client.index() as u64, number };
                let index = self.invoke(id, value, Some(record.time));
                self.open.insert((client, operation), index);
            }
            What::Responded { client, operation, outcome, value } => {
                // Only the first response counts.
                let Some(index) = self.open.remove(&(client, operation)) else { return };
                self.numbers.responded(client, operation, outcome);
                self.respond(index, outcome, copy_as(value), Some(record.time));
            }
            _ => {}
        }
    }
}

fn copy_as<T: Clone + 'static>(value: &dyn AnyValue) -> Option<T> {
    if TypeId::of::<T>() == TypeId::of::<AnyMessage>() {
        return (&AnyMessage(value.to_shared()) as &dyn Any).downcast_ref().cloned();
    }
    value.downcast_ref().cloned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn observe(history: &mut History<u8, u16>, at: u64, what: What<'_>) {
        history.observe(Record { time: Time::from_nanoseconds(at), what });
    }

    #[test]
    fn a_history_keeps_the_operations_of_its_types_with_their_first_outcome() {
        let (mut history, client) = (History::<u8, u16>::new(), NodeId::new(4));
        assert!(history.is_empty());
        observe(&mut history, 1, What::Invoked { client, operation: 1, value: &7_u8 });
        observe(&mut history, 2, What::Invoked { client: NodeId::new(5), operation: 1, value: &"another" });
        let outcome = Outcome::Unknown;
        observe(&mut history, 3, What::Responded { client, operation: 1, outcome, value: &"no reply" });
        observe(&mut history, 4, What::Invoked { client, operation: 2, value: &8_u8 });
        let outcome = Outcome::Ok;
        observe(&mut history, 5, What::Responded { client, operation: 1, outcome, value: &70_u16 });
        observe(&mut history, 6, What::Responded { client, operation: 2, outcome, value: &80_u16 });
        assert!(!history.is_empty());
        let [first, second] = history.operations() else { panic!("two operations: {history:?}") };
        assert_eq!((first.operation, first.response, first.outcome), (7, None, Outcome::Unknown));
        assert_eq!((second.operation, second.response, second.outcome), (8, Some(80), Outcome::Ok));
        assert_eq!([first.client, second.client].map(|client| client.to_string()), ["4", "4.1"]);
        assert_eq!(second.responded.map(|moment| moment.to_string()), Some("0s".to_string()));
    }

    #[test]
    fn a_changed_history_goes_on_after_the_last_event() {
        let mut history = History::<u8, u16>::new();
        let first = history.invoke(1, 7, None);
        history.respond(first, Outcome::Ok, Some(70), None);
        let mut changed = history.map(|operation| Some((operation.operation, operation.response)));
        changed.invoke(1, 8, None);
        let [first, second] = changed.operations() else { panic!("two operations: {changed:?}") };
        assert!(first.responded < Some(second.invoked), "{changed:?}");
    }
}
