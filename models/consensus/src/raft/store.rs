//! Raft as a part of your own simulation.

use super::checks::{leader_among, safety};
use super::table::{Call, Operation, Response, Table, TableMessage};
use super::{Message, Parameters, Server};
use netsplit::check::Promise;
use netsplit::checker::{MapAccess, MapCalls};
use netsplit::client::{Reply, RequestId};
use netsplit::prelude::*;
use netsplit::process::Value;
use netsplit::service::{AnyMessage, Exchange, Node, PendingCall};
use netsplit::simulation::{Checks, Engine, Group, Nodes};
use netsplit_models_common::part::{self, Data};
use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;

type Replica<K, V> = Server<Table<K, V>>;

/// The handle of a replicated map with keys `K` and values `V`. The attempts of one call take effect at most once.
///
/// ```
/// use netsplit::prelude::*;
/// use netsplit_models_consensus::raft::{Parameters, Store};
///
/// let mut sim = Simulation::new(1);
/// let names = Store::<u64, String>::add(&mut sim, "names", &Parameters::default());
/// sim.run_client("user", async move |node| {
///     // The first attempts time out, until a leader is elected.
///     names.put(node, 1, "Ada".into()).attempts(5).await.unwrap();
///     assert_eq!(names.get(node, 1).await, Ok(Some("Ada".into())));
/// });
/// ```
#[derive(Clone, Debug, Hash)]
pub struct Store<K, V> {
    replicas: Group,
    types: PhantomData<(K, V)>,
}

impl<K: Clone, V: Clone> Copy for Store<K, V> {}

impl<K, V> Nodes for Store<K, V> {
    fn ids(&self) -> Vec<NodeId> {
        self.replicas.ids()
    }
}

impl<K: Data + Ord, V: Data + Eq> Store<K, V> {
    /// Adds the replicas `name-0`, `name-1` and so on. They bring Raft's safety properties, the check that calls are linearizable, and
    /// the target `name-leader`. The parameters of clients, spares and the operator have no effect.
    ///
    /// # Panics
    /// Panics if a parameter is out of range, or if another part has this name.
    #[track_caller]
    pub fn add(sim: &mut Engine, name: &str, parameters: &Parameters) -> Self {
        part::expect_valid(name, parameters.validate());
        let seed = sim.seed();
        let replica = |id, all: &[NodeId]| Server {
            start: parameters.start(id, all, seed),
            ..Replica::<K, V>::of(Table::new(), all, parameters)
        };
        let replicas = Group::new(sim.add_part(|sim| sim.add_group(name, parameters.replicas, replica)));

        let store = Store { replicas, types: PhantomData };
        sim.declare_part(name, store, move || store.checks());
        store
    }

    /// Reads the value of a key.
    #[track_caller]
    pub fn get<S: Value>(self, node: Node<S>, key: K) -> PendingCall<StoreCall<K, V, Option<V>>> {
        self.call(node, Operation::Get(key))
    }

    /// Sets a key to a value.
    #[track_caller]
    pub fn put<S: Value>(self, node: Node<S>, key: K, value: V) -> PendingCall<StoreCall<K, V, ()>> {
        self.call(node, Operation::Put(key, value))
    }

    /// Sets a key to `new` if it has the value `old`, and returns whether it had. `None` stands for an absent key.
    #[track_caller]
    pub fn compare_and_set<S: Value>(
        self,
        node: Node<S>,
        key: K,
        old: Option<V>,
        new: Option<V>,
    ) -> PendingCall<StoreCall<K, V, bool>> {
        self.call(node, Operation::CompareAndSet(key, old, new))
    }

    /// Removes a key.
    #[track_caller]
    pub fn delete<S: Value>(self, node: Node<S>, key: K) -> PendingCall<StoreCall<K, V, ()>> {
        self.call(node, Operation::Delete(key))
    }

    #[track_caller]
    fn call<S: Value, T: Value>(
        self,
        node: Node<S>,
        operation: Operation<K, V>,
    ) -> PendingCall<StoreCall<K, V, T>> {
        let invocation = Invocation { replicas: self.replicas, operation };
        node.call(self, StoreCall { invocation, output: PhantomData })
    }

    /// Returns the store called `name`, for properties.
    ///
    /// # Panics
    /// Panics if no store has this name and these types.
    #[track_caller]
    pub fn find(world: &World, name: &str) -> Self {
        Store { replicas: part::find::<Self, Replica<K, V>>(world, name), types: PhantomData }
    }

    /// Returns the leader of the highest term among the replicas that are up.
    pub fn leader(self, world: &World) -> Option<NodeId> {
        leader_among::<Table<K, V>>(self.replicas, world)
    }

    /// Returns the committed keys and values, which include every acknowledged write. Returns `None` while no replica is sure to have
    /// them, as during an election or a sync of the leader.
    pub fn entries(self, world: &World) -> Option<&BTreeMap<K, V>> {
        let replica = |node| world.get::<Replica<K, V>>(node);
        let leader = replica(self.leader(world).filter(|leader| !world.is_syncing(*leader))?)?;

        let is_in_term = |node: &NodeId| replica(*node).is_some_and(|it| it.term() == leader.term());
        let is_current = leader.has_committed_in_term() && leader.majority(is_in_term);
        is_current.then(|| &leader.state_machine().entries)
    }

    fn checks(self) -> Checks {
        let access = move |Invocation { replicas, operation }, response| {
            access::<K, V>(operation, response).filter(|_| replicas == self.replicas)
        };
        let linearizable = Promise::linearizable_as(|| MapCalls::default().with_operations(access))
            .named("the history is linearizable")
            .with_server_calls()
            .allow_empty_history();

        let mut checks = Checks::default();
        checks.properties = safety::<Table<K, V>>(move |node| self.replicas.contains(node));
        checks.promises.push(linearizable);
        checks.add_target("leader", move |world| self.leader(world));
        checks
    }
}

fn access<K, V: Value>(operation: Operation<K, V>, output: Option<AnyMessage>) -> Option<MapAccess<K, V>> {
    Some(match operation {
        Operation::Get(key) => MapAccess::Read(key, output?.downcast().ok()?),
        Operation::Put(key, value) => MapAccess::Write(key, Some(value)),
        Operation::Delete(key) => MapAccess::Write(key, None),
        Operation::CompareAndSet(key, old, new) => {
            MapAccess::CompareAndSet(key, old, new, output.and_then(|is_set| is_set.downcast().ok()))
        }
    })
}

/// An operation as histories record it. The replicas tell apart stores of the same types.
#[derive(Clone, Hash)]
struct Invocation<K, V> {
    replicas: Group,
    operation: Operation<K, V>,
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for Invocation<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.operation.fmt(f)
    }
}

/// A request to a [`Store`] with the output `T`.
#[derive(Clone, Debug, Hash)]
pub struct StoreCall<K, V, T> {
    invocation: Invocation<K, V>,
    output: PhantomData<T>,
}

impl<K: Data + Ord, V: Data + Eq, T: Value> Exchange for StoreCall<K, V, T> {
    type Output = T;

    fn operation(&self) -> AnyMessage {
        AnyMessage::new(self.invocation.clone())
    }

    fn message(&self, id: RequestId) -> AnyMessage {
        let call = Call { id, operation: self.invocation.operation.clone() };
        AnyMessage::new(Message::<Table<K, V>>::Client(TableMessage::Call(call)))
    }

    fn is_reply(message: &AnyMessage) -> bool {
        message.downcast_ref::<Message<Table<K, V>>>().is_some()
    }

    fn reply(&mut self, id: RequestId, _: NodeId, message: &AnyMessage) -> Option<Reply<AnyMessage>> {
        let Message::<Table<K, V>>::Client(message) = message.downcast_ref()? else { return None };
        let response = match message {
            TableMessage::Reply(call, response) if *call == id => response,
            TableMessage::Redirect(call, leader) if *call == id => return Some(Reply::Redirect(*leader)),
            _ => return None,
        };

        Some(Reply::Done(match (&self.invocation.operation, response) {
            (_, Response::Value(value)) => AnyMessage::new(value.clone()),
            (Operation::CompareAndSet(..), _) => AnyMessage::new(*response == Response::Written),
            _ => AnyMessage::new(()),
        }))
    }
}
