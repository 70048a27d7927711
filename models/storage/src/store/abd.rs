//! The model of the consistent store: its parameters, its nodes and its properties.

use super::checks::{READ, Told, WRITTEN, stays_stored};
use super::{AfterRead, Contact, Message, Mistake, Numbers, Options, Requests};
use crate::{key_value, majority};
use netsplit::check::{Promise, Property};
use netsplit::checker::specifications::Store;
use netsplit::client::{ClientOptions, KeyValueOptions};
use netsplit::prelude::*;
use netsplit_scenario::model::{DefaultClient, Ended, MainMeasures, Model, Setup, Timer, Tolerance};
use std::time::Duration;

/// The consistent store, which reads and writes at majorities; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Abd;

netsplit_scenario::parameters! {
    /// The parameters of [`Abd`].
    pub struct AbdParameters {
        /// number of replicas
        replicas: usize = 3,
        /// number of clients; each asks another replica first
        clients: usize = 3,
        /// clients: arrivals, timeout, attempts, backoff, operations (0: no limit)
        client: ClientOptions = ClientOptions::default(),
        /// operations: read_share, and keys, uniform or Zipf
        workload: KeyValueOptions = KeyValueOptions::default(),
        /// whether a read writes the value back to a majority before it answers
        write_back: bool = true,
        /// source of a write's version number: quorum, or the coordinator's clock
        numbers: Numbers = Numbers::Quorum,
        /// whether values survive a crash of a replica
        durable: bool = true,
        /// time after which a coordinator asks replicas again; it doubles while they turn out to be merely slow
        resend_interval: Duration = milliseconds(50),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

impl AbdParameters {
    fn validate(&self) -> Result<(), String> {
        super::cluster::validate(self.replicas, self.resend_interval)?;
        key_value::validate(self.clients, &self.client, &self.workload)
    }

    /// Returns the options of the replicas.
    pub fn options(&self) -> Options {
        Options {
            read_quorum: majority(self.replicas),
            write_quorum: majority(self.replicas),
            numbers: self.numbers,
            after_read: if self.write_back { AfterRead::WriteBack } else { AfterRead::Nothing },
            contact: Contact::All,
            durable: self.durable,
            resend_interval: self.resend_interval,
            give_up: self.client.timeout.saturating_mul(self.client.attempts),
            mistake: self.mistake,
        }
    }
}

impl Model for Abd {
    type Message = Message;
    type Parameters = AbdParameters;
    const NAME: &'static str = "abd";
    const TITLE: &'static str = "ABD";
    const ABOUT: &'static str = "a consistent store: a register per key, read and written at majorities";

    fn simulation(
        &self,
        parameters: &AbdParameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;
        let AbdParameters { replicas, clients, client, workload, .. } = parameters;
        let mut sim = setup.simulation(seed);
        let replicas = super::add_replicas(&mut sim, *replicas, &parameters.options());
        sim.add_quorum(&replicas, majority(replicas.len()));
        key_value::add_clients(&mut sim, &Requests, &replicas, *clients, client, workload);
        Ok(sim)
    }

    fn promises(&self) -> Vec<Promise<'static>> {
        vec![Promise::linearizable(Store)]
    }

    fn default_client(&self, parameters: &AbdParameters) -> Option<DefaultClient> {
        Some(DefaultClient::of(&parameters.client))
    }

    fn timers(&self, parameters: &AbdParameters) -> Vec<Timer> {
        // The operations of all clients can wait for the same disk.
        let client = Timer::new("client.timeout");
        vec![
            client.clone().messages(6).syncs(parameters.clients),
            client.syncs(parameters.clients.saturating_add(1)),
            Timer::new("resend_interval"),
        ]
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        vec![("write_back", "write-back"), ("numbers", "source of version numbers")]
    }

    fn tolerance(&self, _: &AbdParameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn main_measures(&self, _: &Self::Parameters) -> MainMeasures {
        MainMeasures::StaleReads
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "a majority stores every acknowledged write",
                Told::default(),
                |told, world| stays_stored(told, world, WRITTEN),
            ),
            Property::always_remembering(
                "a majority stores every value that was read",
                Told::default(),
                |told, world| stays_stored(told, world, READ),
            ),
            Property::progress("clients are served"),
        ])
    }

    fn label(message: &Message) -> Option<String> {
        Some(super::text::label(message))
    }

    fn outcome(&self, run: &Ended<'_>) -> Vec<String> {
        super::outcome::describe(run)
    }
}
