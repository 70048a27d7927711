//! The model of replication: its parameters, its nodes, its promises and its injected bug.

use super::leaderless::Leaderless;
use super::master::Master;
use super::replica::Replica;
use super::{Message, Requests, Scheme};
use crate::crdt::Data;
use crate::key_value;
use netsplit::check::{Promise, Property};
use netsplit::checker::convergence::Convergence;
use netsplit::checker::sessions::Guarantee;
use netsplit::checker::specifications::Store;
use netsplit::client::{ClientOptions, KeyValueOptions};
use netsplit::distribution::Decimal;
use netsplit::prelude::*;
use netsplit::simulation::{Checkpoint, Target};
use netsplit_scenario::model::{DefaultClient, MainMeasures, Model, Setup, Timer, Tolerance};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// A replica serves clients until it hears of another view.
    IgnoresLease,
    /// Without a leader: a replica takes over what others have added, and not what they have removed.
    ForgetsRemovals,
}

/// Replication of a key-value store; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Replication;

netsplit_scenario::parameters! {
    /// The parameters of [`Replication`].
    #[derive(Hash)]
    pub struct Parameters {
        /// replication scheme: asynchronous, synchronous, chain or leaderless
        scheme: Scheme = Scheme::Chain,
        /// number of replicas
        replicas: usize = 3,
        /// number of clients; each asks another replica first
        clients: usize = 3,
        /// clients: arrivals, timeout, attempts, backoff, operations (0: no limit)
        client: ClientOptions = ClientOptions::default(),
        /// operations: read_share, and keys, uniform or Zipf
        workload: KeyValueOptions = KeyValueOptions::default(),
        /// interval at which a replica tells the master that it is up
        ping_interval: Duration = milliseconds(100),
        /// time after an answered ping for which a replica serves clients
        lease: Duration = milliseconds(400),
        /// time after which the master goes on without a replica that is silent
        timeout: Duration = milliseconds(600),
        /// time after which a replica resends unacknowledged writes
        resend_interval: Duration = milliseconds(50),
        /// interval at which replicas tell each other about writes, if there is no leader
        gossip_interval: Duration = milliseconds(50),
        /// without a leader: what is stored, a register for each key, or a counter, set or sequence, which clients only write
        data: Data = Data::Register,
        /// without a leader: whether a client stays at its replica, or a load balancer chooses one for each request
        sticky: bool = true,
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

impl Parameters {
    fn validate(&self) -> Result<(), String> {
        crate::validate_count("replicas", self.replicas, 1000)?;
        let spans = [
            ("ping_interval", self.ping_interval, "zero", Duration::ZERO),
            ("lease", self.lease, "ping_interval", self.ping_interval),
            ("timeout", self.timeout, "lease", self.lease),
            ("resend_interval", self.resend_interval, "zero", Duration::ZERO),
            ("gossip_interval", self.gossip_interval, "zero", Duration::ZERO),
        ];
        for (name, span, shorter, than) in spans {
            if span <= than {
                return Err(format!("{name} is {span:?}: expected more than {shorter}, {than:?}"));
            }
        }
        let is_written = self.scheme == Scheme::Leaderless && self.workload.read_share == Decimal::default();
        if self.data != Data::Register && !is_written {
            return Err(
                "data is not register: expected scheme=leaderless and workload.read_share=0".to_string()
            );
        }
        key_value::validate(self.clients, &self.client, &self.workload)
    }
}

/// Returns true if all replicas store the same.
fn converged(world: &World) -> bool {
    let mut states = world.each::<Replica>().map(Replica::state);
    let first = states.next();
    let mut leaderless = world.each::<Leaderless>().map(Leaderless::state);
    let other = leaderless.next();
    first != Some(None)
        && states.all(|state| Some(state) == first)
        && leaderless.all(|state| Some(state) == other)
}

/// Strong eventual convergence: replicas that have received the same changes are equal, and need not agree on anything first.
fn same_changes_same_state(seen: &mut Checkpoint, world: &World) -> Result<(), String> {
    for node in world.changed::<Leaderless>(seen) {
        let Some(here) = world.get::<Leaderless>(node) else { continue };
        for other in world.nodes_of::<Leaderless>() {
            let Some(there) = world.get::<Leaderless>(other) else { continue };
            if here.has_told(other.id()) && there.has_told(node.id()) && here.state() != there.state() {
                let (first, second) = (node.id().min(other.id()), node.id().max(other.id()));
                return Err(format!("{first} and {second} have told each other everything, and differ"));
            }
        }
    }
    Ok(())
}

/// Returns the replica that orders the writes.
fn first(world: &World) -> Option<NodeId> {
    world.each::<Master>().next()?.view().members.first().map(|(node, _)| *node)
}

impl Model for Replication {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "replication";
    const ABOUT: &'static str = "replication: primary-backup, chain or leaderless";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;
        let &Parameters { scheme, replicas, clients, timeout, .. } = parameters;
        let options = Arc::new(parameters.clone());
        let mut sim = setup.simulation(seed);
        let ids: Vec<NodeId> = match scheme {
            Scheme::Leaderless => {
                let add = |id, all: &[NodeId]| Leaderless::new(id, all, options.clone());
                let replicas = sim.add_group("replica", replicas, add);
                sim.add_quorum(&replicas, 1);
                replicas.into_iter().map(NodeId::from).collect()
            }
            _ => {
                let master = NodeId::new(replicas);
                let add = |_, _: &[NodeId]| Replica::new(master, options.clone());
                let ids: Vec<NodeId> =
                    sim.add_group("replica", replicas, add).into_iter().map(NodeId::from).collect();
                sim.add("master", Master::new(&ids, timeout));
                ids
            }
        };
        let Parameters { client, workload, .. } = parameters;
        key_value::add_clients(&mut sim, &Requests, &ids, clients, client, workload);
        Ok(sim)
    }

    /// All hold for the synchronous scheme and the chain. The asynchronous scheme keeps the last one, and so does the leaderless
    /// one, which also keeps the others but the first while clients stay at their replica.
    fn promises(&self) -> Vec<Promise<'static>> {
        vec![
            Promise::linearizable(Store),
            Promise::keeps(Guarantee::ReadYourWrites),
            Promise::keeps(Guarantee::MonotonicReads),
            Promise::converges(Convergence { within: seconds(1), reads: 1 }).allow_inconclusive(),
        ]
    }

    fn default_client(&self, parameters: &Parameters) -> Option<DefaultClient> {
        Some(DefaultClient::of(&parameters.client))
    }

    fn timers(&self, parameters: &Parameters) -> Vec<Timer> {
        let steps = match parameters.scheme {
            Scheme::Chain => parameters.replicas.saturating_add(2),
            Scheme::Synchronous => 5,
            Scheme::Asynchronous | Scheme::Leaderless => 3,
        };
        vec![
            Timer::new("client.timeout").messages(steps).syncs(steps.max(parameters.clients)),
            Timer::new("timeout").messages(2),
            Timer::new("lease").messages(2).within("timeout"),
            Timer::new("ping_interval").within("lease"),
            Timer::new("resend_interval"),
            Timer::new("gossip_interval"),
        ]
    }

    fn warm_up(&self, parameters: &Parameters) -> Option<Duration> {
        if parameters.client.operations > 0 {
            return None;
        }

        // Replicas serve clients once the master has given them a lease.
        Some(parameters.lease)
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn main_measures(&self, _: &Self::Parameters) -> MainMeasures {
        MainMeasures::StaleReads
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "replicas with the same changes are equal",
                Checkpoint::default(),
                same_changes_same_state,
            )
            .allow_absent_types(),
            Property::progress("clients are served"),
            Property::converges("all replicas store the same", converged),
        ])
    }

    fn targets(&self) -> Vec<(&'static str, Target)> {
        vec![("leader", first)]
    }
}
