//! The two-phase commit model: its parameters, its nodes, its clients and its properties.

use super::clients::{ClientMessage, add_clients};
use super::protocol::Variant;
use super::{
    Coordinator, Decision, Locks, Message, Mistake, Outcomes, Participant, TransactionId, atomic,
    nobody_is_in_doubt, validate_locks,
};
use netsplit::check::Property;
use netsplit::client::{Arrivals, ClientOptions};
use netsplit::prelude::*;
use netsplit::simulation::Handle;
use netsplit_scenario::model::{
    DefaultClient, Ended, GivenKeys, MainMeasures, Model, Setup, Timer, Tolerance,
};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The node that a client asks for a transaction.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StartAt {
    /// A participant: a different one for each client, and the next one if it does not answer.
    Participant,
    /// The coordinator.
    Coordinator,
}

/// If set, these options replace `think_time`, `client_timeout`, `attempts` and `operations`.
pub type ClientOverride = Option<ClientOptions>;

/// The keys of the table `client` that another parameter sets, too, each with that parameter.
const CLIENT_SYNONYMS: [(&str, &str); 4] = [
    ("arrivals", "think_time"),
    ("timeout", "client_timeout"),
    ("attempts", "attempts"),
    ("operations", "operations"),
];

netsplit_scenario::parameters! {
    /// The parameters of the model.
    pub struct Parameters {
        /// number of nodes that take part in every transaction
        participants: usize = 3,
        /// percentage of transactions that a participant refuses, 0 to 100
        refusal_percent: u32 = 0,
        /// time after which the coordinator aborts if votes are missing
        vote_timeout: Duration = milliseconds(100),
        /// interval at which a participant in doubt asks for the outcome
        inquiry_interval: Duration = milliseconds(200),
        /// number of clients
        clients: usize = 2,
        /// node that a client asks: participant or coordinator
        start_at: StartAt = StartAt::Participant,
        /// transactions per client
        #[zero = Unlimited("no limit")]
        operations: u64 = 0,
        /// if set, clients wait for each answer, and pause this long before their next transaction
        think_time: Duration = milliseconds(50),
        /// time after which a client asks again
        client_timeout: Duration = milliseconds(500),
        /// how often a client asks before it gives up
        attempts: u32 = 2,
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
        /// options of each client
        client: ClientOverride = None,
        /// keys of each participant; a transaction locks a random one at each
        #[zero = Unlimited("no locks")]
        keys: u64 = 0,
        /// a transaction waits for a lock for half to all of this time, and then aborts, which ends deadlocks
        #[zero = Special("no wait")]
        lock_timeout: Duration = Duration::ZERO,
        /// basic has no acknowledgements; in the presumed variants, a participant passes a client's request to the coordinator
        variant: Variant = Variant::Basic,
    }
}

impl Parameters {
    /// Returns the options that apply where `client` is not set.
    fn client_defaults(&self) -> ClientOptions {
        ClientOptions {
            arrivals: Arrivals::Closed(self.think_time.into()),
            timeout: self.client_timeout,
            attempts: self.attempts,
            operations: self.operations,
            ..ClientOptions::default()
        }
    }

    fn validate(&self) -> Result<(), String> {
        crate::validate_count("participants", self.participants, crate::MOST_MEMBERS)?;
        if self.clients > 0 {
            crate::validate_count("clients", self.clients, crate::MOST_NODES)?;
        }
        if self.attempts == 0 {
            return Err("attempts is 0: expected at least 1".to_string());
        }
        crate::validate_span("vote_timeout", self.vote_timeout)?;
        crate::validate_span("inquiry_interval", self.inquiry_interval)?;
        crate::validate_span("client_timeout", self.client_timeout)?;
        if self.refusal_percent > 100 {
            return Err(format!("refusal_percent is {}: expected 0 to 100", self.refusal_percent));
        }
        validate_locks(self.keys, self.lock_timeout, ("vote_timeout", self.vote_timeout))
    }
}

/// The nodes of one two-phase commit.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// The coordinator.
    pub coordinator: Handle<Coordinator>,
    /// The participants.
    pub participants: Vec<Handle<Participant>>,
}

/// Adds a coordinator and its participants to `sim`. In an empty simulation the coordinator is n0, and the
/// participants are n1, n2, ...
pub fn add_cluster(sim: &mut Simulation<Message>, parameters: &Parameters) -> Cluster {
    let first = sim.world().ids().count();
    let ids = (1..=parameters.participants).map(|index| NodeId::new(first + index)).collect();
    let &Parameters { vote_timeout, inquiry_interval, refusal_percent, variant, mistake, .. } = parameters;
    let mut coordinator = Coordinator::new(ids, vote_timeout);
    coordinator.protocol.variant = variant;
    coordinator.mistake = mistake;
    let coordinator = sim.add("coordinator", coordinator);
    let participants = sim.add_group("participant", parameters.participants, |id, all| {
        let others = all.iter().copied().filter(|&other| other != id).collect();
        let mut participant = Participant::new(coordinator.id(), others, inquiry_interval, refusal_percent);
        participant.protocol.variant = variant;
        participant.locks = Locks::new(parameters.keys, parameters.lock_timeout);
        participant.mistake = mistake;
        participant
    });
    Cluster { coordinator, participants }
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

/// Two-phase commit; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct TwoPhaseCommit;

impl Model for TwoPhaseCommit {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "two-phase-commit";
    const TITLE: &'static str = "two-phase commit";
    const ABOUT: &'static str = "two-phase commit with logs, timeouts, recovery and cooperative termination";

    fn resolve(&self, parameters: &mut Parameters, given: &GivenKeys<'_>) -> Result<(), String> {
        let table = parameters.client.take().unwrap_or_default();
        let client = given.merge_client(table, parameters.client_defaults(), &CLIENT_SYNONYMS)?;
        parameters.client = Some(client);
        Ok(())
    }

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;
        let client = parameters.client.clone().unwrap_or_else(|| parameters.client_defaults());
        client.validate().map_err(|error| format!("client.{error}"))?;

        let mut sim = setup.simulation(seed);
        let cluster = add_cluster(&mut sim, parameters);
        let servers = match parameters.start_at {
            StartAt::Participant => cluster.participants.iter().map(|participant| participant.id()).collect(),
            StartAt::Coordinator => vec![cluster.coordinator.id()],
        };
        add_clients(&mut sim, servers, parameters.clients, &client);
        Ok(sim)
    }

    fn default_client(&self, parameters: &Parameters) -> Option<DefaultClient> {
        Some(DefaultClient::of(parameters.client.as_ref()?).synonyms(&CLIENT_SYNONYMS))
    }

    fn timers(&self, parameters: &Parameters) -> Vec<Timer> {
        let syncs = crate::queued_syncs(parameters.clients, parameters.participants);
        vec![
            Timer::new("vote_timeout").messages(2).syncs(syncs),
            Timer::new("client_timeout").messages(6).syncs(syncs.saturating_mul(2)).with("client.timeout"),
            // A participant that is asked before it has voted refuses.
            Timer::new("inquiry_interval").messages(2).syncs(syncs),
            Timer::new("deadline").with("client_timeout"),
        ]
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        let own = [("refusal_percent", "chance of a no vote (%)"), ("start_at", "first recipient")];
        [&crate::WORDS[..], &own].concat()
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn main_measures(&self, _: &Self::Parameters) -> MainMeasures {
        MainMeasures::Blocking(super::TIME_IN_DOUBT)
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "no transaction commits at one node and aborts at another",
                Outcomes::default(),
                atomic,
            ),
            nobody_is_in_doubt(Participant::ledger),
            Property::progress("transactions commit"),
        ])
    }

    fn outcome(&self, run: &Ended<'_>) -> Vec<String> {
        super::outcome::describe(run)
    }
}
