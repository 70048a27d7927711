//! The Paxos Commit model: its parameters, its nodes, its properties and its injected bug.

use super::{Acceptor, Decision, Message, ResourceManager, TransactionId};
use crate::two_phase_commit::clients::{ClientMessage, add_clients, default_options};
use crate::two_phase_commit::{
    Ledger, Locks, Outcomes, TIME_IN_DOUBT, agree, nobody_is_in_doubt, validate_locks,
};
use netsplit::check::{Phase, Property};
use netsplit::client::ClientOptions;
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, Map, Set};
use netsplit_scenario::model::{DefaultClient, MainMeasures, Model, Setup, Timer, Tolerance};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// A new leader proposes to abort, although others may have accepted the votes.
    IgnoresAccepted,
}

netsplit_scenario::parameters! {
    /// The parameters of [`PaxosCommit`].
    pub struct Parameters {
        /// number of resource managers, which take part in every transaction
        participants: usize = 3,
        /// number F of crashes that the acceptors survive; there are 2F+1
        tolerated_faults: usize = 1,
        /// interval at which a resource manager in doubt asks for the outcome; it doubles after every third question
        inquiry_interval: Duration = milliseconds(200),
        /// number of clients
        clients: usize = 2,
        /// options of each client; keys that a table omits are a closed loop of 10ms, a timeout of 200ms and 1 attempt
        client: ClientOptions = default_options(),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
        /// keys of each participant; a transaction locks a random one at each
        #[zero = Unlimited("no locks")]
        keys: u64 = 0,
        /// a transaction waits for a lock for half to all of this time, and then aborts, which ends deadlocks
        #[zero = Special("no wait")]
        lock_timeout: Duration = Duration::ZERO,
    }
}

impl Parameters {
    fn validate(&self) -> Result<(), String> {
        crate::validate_count("participants", self.participants, crate::MOST_MEMBERS)?;
        crate::validate_count("clients", self.clients, crate::MOST_NODES)?;
        self.client.validate().map_err(|error| format!("client.{error}"))?;
        if self.tolerated_faults > 100 {
            return Err(format!("tolerated_faults is {}: expected 0 to 100", self.tolerated_faults));
        }
        crate::validate_span("inquiry_interval", self.inquiry_interval)?;
        validate_locks(self.keys, self.lock_timeout, ("inquiry_interval", self.inquiry_interval))
    }
}

impl ClientMessage for Message {
    fn begin(transaction: TransactionId) -> Self {
        Message::Begin(transaction)
    }

    fn answer(&self) -> Option<(TransactionId, Decision)> {
        match *self {
            Message::Reply(transaction, decision) => Some((transaction, decision)),
            _ => None,
        }
    }
}

impl ResourceManager {
    /// Returns its votes, and the outcomes that it knows.
    pub fn ledger(&self) -> &Ledger {
        &self.ledger
    }
}

/// Adds the acceptors n0, n1, ... and then the resource managers to an empty simulation. Returns the resource managers.
pub fn add_nodes(sim: &mut Simulation<Message>, parameters: &Parameters) -> Vec<NodeId> {
    let count = 2 * parameters.tolerated_faults + 1;
    let acceptors: Vec<NodeId> = (0..count).map(NodeId::new).collect();
    let resources: Vec<NodeId> = (count..count + parameters.participants).map(NodeId::new).collect();
    let acceptor = Acceptor {
        acceptors: acceptors.clone(),
        resources: resources.clone(),
        accepted: LargeMap::new(),
        leads: LargeMap::new(),
        decided: LargeMap::new(),
        mistake: parameters.mistake,
    };
    sim.add("coordinator", acceptor.clone());
    sim.add_group("acceptor", count - 1, |_, _| acceptor.clone());
    sim.add_group("participant", parameters.participants, |_, _| ResourceManager {
        acceptors: acceptors.clone(),
        inquiry_interval: parameters.inquiry_interval,
        locks: Locks::new(parameters.keys, parameters.lock_timeout),
        ledger: Ledger::default(),
        asked: Set::new(),
        inquiries: 0,
        unanswered: Map::new(),
    });
    resources
}

/// Returns the transactions that some resource manager knows.
fn begun(world: &World) -> Vec<TransactionId> {
    let mut known = Vec::new();
    for ResourceManager { ledger, .. } in world.each() {
        known.extend(ledger.decisions().map(|(transaction, _)| transaction).chain(ledger.in_doubt()));
    }
    known.sort();
    known.dedup();
    known
}

/// Returns those of them that no resource manager is in doubt about.
fn ended(world: &World) -> Vec<TransactionId> {
    let open = Set::from_iter(world.each::<ResourceManager>().flat_map(|it| it.ledger.in_doubt()));
    begun(world).into_iter().filter(|transaction| !open.contains(transaction)).collect()
}

/// Paxos Commit; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct PaxosCommit;

impl Model for PaxosCommit {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "paxos-commit";
    const TITLE: &'static str = "Paxos Commit";
    const ABOUT: &'static str = "Paxos Commit: without the coordinator, prepared participants do not block, but new transactions fail";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;

        let mut sim = setup.simulation(seed);
        let resources = add_nodes(&mut sim, parameters);
        let acceptors = Vec::from_iter(sim.world().nodes_of::<Acceptor>());
        sim.add_quorum(&acceptors, parameters.tolerated_faults + 1);
        add_clients(&mut sim, resources, parameters.clients, &parameters.client);
        Ok(sim)
    }

    fn default_client(&self, parameters: &Parameters) -> Option<DefaultClient> {
        // After a fault, each transaction in doubt starts ballots until it ends. Under more load, their syncs pile up for good.
        Some(DefaultClient::of(&parameters.client).syncs(115))
    }

    fn timers(&self, _: &Parameters) -> Vec<Timer> {
        vec![
            Timer::new("inquiry_interval").messages(4).syncs(3),
            // Two transactions can meet at one disk.
            Timer::new("inquiry_interval").syncs(4),
            Timer::new("client.timeout").messages(7).syncs(4),
            Timer::new("deadline").with("client.timeout"),
        ]
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        crate::WORDS.into()
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn main_measures(&self, _: &Self::Parameters) -> MainMeasures {
        MainMeasures::Blocking(TIME_IN_DOUBT)
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "no transaction commits at one node and aborts at another",
                Outcomes::default(),
                |outcomes, world| {
                    let resources = world.changed::<ResourceManager>(&mut outcomes.seen[0]);
                    agree(outcomes, world, resources.map(NodeId::from))
                },
            ),
            nobody_is_in_doubt(ResourceManager::ledger),
            Property::leads_to_recorded("every transaction ends", begun, ended).during(Phase::Faults),
            Property::progress("transactions commit").during(Phase::Load),
        ])
    }
}
