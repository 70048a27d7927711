//! The model of the available store: its parameters, its nodes and its properties.

use super::checks::{Told, WRITTEN, can_repair, stays_stored, stored_anywhere, stored_everywhere};
use super::{AfterRead, Contact, Message, Mistake, Numbers, Options, Replica, Requests};
use crate::key_value;
use netsplit::check::{Phase, Promise, Property};
use netsplit::checker::convergence::Convergence;
use netsplit::checker::specifications::Store;
use netsplit::client::{ClientOptions, KeyValueOptions, KeyValueWorkload};
use netsplit::prelude::*;
use netsplit_scenario::model::{DefaultClient, Ended, MainMeasures, Model, Setup, Timer, Tolerance};
use std::time::Duration;

/// When replicas that have missed a write have it. Only reads repair them, and a lost message undoes one repair.
const CONVERGENCE: Convergence = Convergence { within: seconds(1), reads: 20 };

/// The available store, which answers as soon as a few replicas have; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Dynamo;

netsplit_scenario::parameters! {
    /// The parameters of [`Dynamo`].
    pub struct DynamoParameters {
        /// number of replicas
        replicas: usize = 3,
        /// number of clients; each asks another replica first
        clients: usize = 3,
        /// clients: arrivals, timeout, attempts, backoff, operations (0: no limit)
        client: ClientOptions = ClientOptions::default(),
        /// operations: read_share, and keys, uniform or Zipf
        workload: KeyValueOptions = KeyValueOptions::default(),
        /// R, the number of replicas that a read waits for
        read_quorum: usize = 1,
        /// W, the number of replicas that a write waits for
        write_quorum: usize = 1,
        /// whether a read updates replicas with an older value
        read_repair: bool = true,
        /// replicas that a coordinator asks: all, or a random quorum
        contact: Contact = Contact::All,
        /// number of nodes that only coordinate
        #[zero = Special("replicas coordinate")]
        coordinators: usize = 0,
        /// whether values survive a crash of a replica
        durable: bool = true,
        /// time after which a coordinator asks replicas again; it doubles while they turn out to be merely slow
        resend_interval: Duration = milliseconds(50),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
        /// whether a client's next operation after a write is a read of that key
        reads_back: bool = false,
    }
}

impl DynamoParameters {
    fn validate(&self) -> Result<(), String> {
        let &DynamoParameters { replicas, read_quorum, write_quorum, coordinators, .. } = self;
        super::cluster::validate(replicas, self.resend_interval)?;
        for (name, quorum) in [("read_quorum", read_quorum), ("write_quorum", write_quorum)] {
            if !(1..=replicas).contains(&quorum) {
                return Err(format!("{name} is {quorum}: expected 1 to {replicas}, the number of replicas"));
            }
        }
        if coordinators > 0 {
            crate::validate_count("coordinators", coordinators, crate::MOST_MEMBERS)?;
        }
        key_value::validate(self.clients, &self.client, &self.workload)
    }

    /// Returns the options of the replicas.
    pub fn options(&self) -> Options {
        Options {
            read_quorum: self.read_quorum,
            write_quorum: self.write_quorum,
            numbers: Numbers::Clock,
            after_read: if self.read_repair { AfterRead::Repair } else { AfterRead::Nothing },
            contact: self.contact,
            durable: self.durable,
            resend_interval: self.resend_interval,
            give_up: self.client.timeout.saturating_mul(self.client.attempts),
            mistake: self.mistake,
        }
    }
}

impl Model for Dynamo {
    type Message = Message;
    type Parameters = DynamoParameters;
    const NAME: &'static str = "dynamo";
    const TITLE: &'static str = "Dynamo";
    const ABOUT: &'static str = "an available store: N/R/W quorums, the last writer wins, read repair";

    fn simulation(
        &self,
        parameters: &DynamoParameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;
        let DynamoParameters { replicas, clients, client, workload, coordinators, .. } = parameters;
        let options = parameters.options();
        let mut sim = setup.simulation(seed);
        let replicas = super::add_replicas(&mut sim, *replicas, &options);
        if options.contact == Contact::All {
            sim.add_quorum(&replicas, options.read_quorum.max(options.write_quorum));
        }
        let coordinators: Vec<NodeId> = sim
            .add_group("coordinator", *coordinators, |id, _| Replica::new(id, &replicas, options.clone()))
            .into_iter()
            .map(NodeId::from)
            .collect();
        let servers = if coordinators.is_empty() { replicas } else { coordinators };
        let workload = KeyValueWorkload::new(workload);
        let workload = if parameters.reads_back { workload.reading_back() } else { workload };
        key_value::add_clients_with(&mut sim, &Requests, &servers, *clients, client, &workload);
        Ok(sim)
    }

    /// No more than that: a client may read older values than it has written or read before.
    fn promises(&self) -> Vec<Promise<'static>> {
        // Most workloads write too often to exercise it.
        vec![Promise::converges(CONVERGENCE).allow_inconclusive()]
    }

    fn optional_promises(&self) -> Vec<Promise<'static>> {
        vec![Promise::linearizable(Store)]
    }

    fn default_client(&self, parameters: &DynamoParameters) -> Option<DefaultClient> {
        Some(DefaultClient::of(&parameters.client))
    }

    fn timers(&self, parameters: &DynamoParameters) -> Vec<Timer> {
        let asks_others = parameters.read_quorum.max(parameters.write_quorum) > 1
            || parameters.coordinators > 0
            || parameters.contact != Contact::All;
        let messages = if asks_others { 4 } else { 2 };

        // The operations of all clients can wait for the same disk.
        let client = Timer::new("client.timeout").messages(messages).syncs(parameters.clients);
        vec![client, Timer::new("resend_interval")]
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        vec![("contact", "replicas asked"), ("reads_back", "reading back")]
    }

    fn tolerance(&self, _: &DynamoParameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn main_measures(&self, _: &Self::Parameters) -> MainMeasures {
        MainMeasures::StaleReads
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "W replicas store every acknowledged write",
                Told::default(),
                |told, world| stays_stored(told, world, WRITTEN),
            ),
            Property::progress("clients are served"),
            // Repairs need load, and under load some write may always be on its way. So this follows each value separately.
            Property::leads_to_recorded("all replicas store the same", stored_anywhere, stored_everywhere)
                .during(Phase::Load)
                .exercised_if(can_repair),
        ])
    }

    fn label(message: &Message) -> Option<String> {
        Some(super::text::label(message))
    }

    fn outcome(&self, run: &Ended<'_>) -> Vec<String> {
        super::outcome::describe(run)
    }
}
