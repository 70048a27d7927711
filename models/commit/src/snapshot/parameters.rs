//! The model of a multi-version store: its parameters, its nodes, its clients and its promises.

use super::{Isolation, Key, Message, Plan, Reads, Store, Worker};
use netsplit::check::{Promise, Property};
use netsplit::checker::history::Datum;
use netsplit::checker::transactions::{self, Action, Step};
use netsplit::client::{Client, ClientOptions, Draws, Protocol, Reply, RequestId, Workload};
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, Map};
use netsplit_scenario::model::{DefaultClient, Model, Setup, Timer, Tolerance};

netsplit_scenario::parameters! {
    /// The parameters of [`SnapshotStore`].
    pub struct Parameters {
        /// isolation level: snapshot (write conflicts abort), serializable (read conflicts abort), or
        /// serializable_snapshot (as in PostgreSQL)
        isolation: Isolation = Isolation::Serializable,
        /// number of workers, which run the transactions
        workers: usize = 2,
        /// number of keys; a transaction reads two of them and writes one of these
        keys: u64 = 10,
        /// number of clients
        clients: usize = 4,
        /// options of each client
        client: ClientOptions = ClientOptions::default(),
    }
}

/// Transactions that read two random keys and write the first of them.
#[derive(Clone, Debug, Hash)]
struct ReadTwoWriteOne {
    keys: u64,
}

impl Workload for ReadTwoWriteOne {
    type Operation = Vec<Step>;

    fn next(&mut self, id: RequestId, draws: &mut Draws<'_>) -> Vec<Step> {
        let first = draws.below(self.keys);
        let second = (first + 1 + draws.below(self.keys - 1)) % self.keys;
        steps(id, &[(first, None), (second, None)], &[first])
    }
}

/// Returns a transaction as the checker sees it.
fn steps(id: RequestId, reads: &[(Key, Option<RequestId>)], writes: &[Key]) -> Vec<Step> {
    let version = |id: RequestId| Datum::from(format!("{id:?}").as_str());
    let reads = reads.iter().map(|(key, value)| Step::read(*key, value.map_or(Datum::Nil, version)));
    reads.chain(writes.iter().map(|key| Step::write(*key, version(id)))).collect()
}

/// The protocol between clients and workers.
#[derive(Clone, Debug, Hash)]
struct Requests;

impl Protocol for Requests {
    type Message = Message;
    type Operation = Vec<Step>;
    type Response = Vec<Step>;

    fn request(&self, id: RequestId, operation: &Vec<Step>) -> Message {
        let keys = |reads: bool| {
            let steps = operation.iter().filter(|step| (step.action == Action::Read) == reads);
            steps.filter_map(|step| Key::try_from(step.key.int()?).ok()).collect()
        };
        Message::Run(id, Plan { reads: keys(true), writes: keys(false) })
    }

    fn reply(message: &Message) -> Option<(RequestId, Reply<Vec<Step>>)> {
        let Message::Reply(id, writes, reads) = message else { return None };
        let reply = match reads {
            Some(reads) => Reply::Done(steps(*id, reads, writes)),
            None => Reply::Rejected(steps(*id, &Reads::new(), writes)),
        };
        Some((*id, reply))
    }

    /// Only a conflict aborts a transaction.
    fn is_refusal(_: &Vec<Step>) -> bool {
        true
    }
}

/// A multi-version store; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct SnapshotStore;

impl Model for SnapshotStore {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "snapshot";
    const TITLE: &'static str = "multi-version store";
    const ABOUT: &'static str = "transactions on a multi-version store: snapshot isolation, or serializable";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        crate::validate_count("workers", parameters.workers, crate::MOST_NODES)?;
        crate::validate_count("clients", parameters.clients, crate::MOST_NODES)?;
        parameters.client.validate().map_err(|error| format!("client.{error}"))?;
        if parameters.keys < 2 {
            return Err(format!("keys is {}: expected at least 2", parameters.keys));
        }
        let mut sim = setup.simulation(seed);
        let store = Store {
            isolation: parameters.isolation,
            latest: 0,
            versions: Map::new(),
            committed: Vec::new(),
            outcomes: LargeMap::new(),
        };
        let store = sim.add("store", store).id();
        let workers =
            sim.add_group("worker", parameters.workers, |_, _| Worker { store, running: Map::new() });
        let mut workers: Vec<NodeId> = workers.into_iter().map(NodeId::from).collect();
        sim.add_quorum(&workers, 1);
        sim.add_clients("client", parameters.clients, |_, _| {
            let workload = ReadTwoWriteOne { keys: parameters.keys };
            let client =
                Client::with_workload(Requests, workload, workers.clone(), parameters.client.clone());
            workers.rotate_left(1);
            client
        });
        Ok(sim)
    }

    fn default_client(&self, parameters: &Parameters) -> Option<DefaultClient> {
        Some(DefaultClient::of(&parameters.client))
    }

    fn timers(&self, parameters: &Parameters) -> Vec<Timer> {
        vec![Timer::new("client.timeout").messages(8).syncs(parameters.clients.saturating_add(2))]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([Property::progress("transactions commit")])
    }

    fn promises(&self) -> Vec<Promise<'static>> {
        vec![
            Promise::isolated(transactions::Isolation::Snapshot),
            Promise::isolated(transactions::Isolation::Serializable),
        ]
    }
}
