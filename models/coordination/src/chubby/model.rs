//! The lock service as a model for scenarios: its nodes and its properties.

use super::parameters::fairness;
use super::{Chubby, Locks, Parameters, Store, Worker};
use crate::lock::parameters::{one_holds, somebody_writes, tokens_never_fall, tolerance_of_leases};
use crate::raft::{Message, leader_of};
use netsplit::check::Property;
use netsplit::prelude::*;
use netsplit::simulation::Target;
use netsplit_scenario::model::{Model, Setup, Tolerance};
use std::sync::Arc;
use std::time::Duration;

impl Model for Chubby {
    type Message = Message<Locks>;
    type Parameters = Parameters;
    const NAME: &'static str = "chubby";
    const TITLE: &'static str = "Chubby";
    const ABOUT: &'static str = "a consensus-based lock service with sessions and sequencers";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message<Locks>>, String> {
        parameters.validate()?;
        let options = Arc::new(parameters.clone());
        let mut sim = setup.simulation(seed);
        let replicas = parameters.add_replicas(&mut sim, "replica");
        let store = sim.add("store", Store::default()).id();
        sim.add_group("worker", parameters.workers, |_, _| Worker::new(&replicas, store, options.clone()));
        Ok(sim)
    }

    fn warm_up(&self, _: &Parameters) -> Option<Duration> {
        // The cell elects its first master.
        Some(seconds(1))
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(tolerance_of_leases())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            one_holds(Worker::holds),
            Property::always_remembering(
                "nothing is written under an older token than before",
                (0, 0),
                tokens_never_fall,
            ),
            fairness(|_| true),
            Property::always_of_each("no worker waits for itself", |worker: &Worker| {
                !(worker.holds() && worker.waits())
            }),
            Property::progress("somebody gets the lock"),
            somebody_writes(),
        ])
    }

    fn targets(&self) -> Vec<(&'static str, Target)> {
        vec![("leader", leader_of::<Locks>)]
    }

    fn latency(&self, _: &Self::Parameters) -> &'static str {
        "request to lock"
    }
}
