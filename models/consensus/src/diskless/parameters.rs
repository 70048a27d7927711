//! The model of replicas without disks: its parameters, its nodes and its properties.

use super::{Answers, Message, Replica, Writer};
use crate::majority;
use crate::preconditions::can_recover;
use netsplit::check::Property;
use netsplit::prelude::*;
use netsplit_scenario::model::{Model, Setup, Timer, Tolerance};
use std::time::Duration;

/// Replicas without disks; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Diskless;

netsplit_scenario::parameters! {
    /// The parameters of [`Diskless`].
    pub struct Parameters {
        /// number of replicas
        replicas: usize = 3,
        /// time after which a request is sent again
        timeout: Duration = milliseconds(100),
        /// whether a majority must be crash-consistent
        crash_vectors: bool = true,
    }
}

impl Model for Diskless {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "diskless";
    const TITLE: &'static str = "diskless recovery";
    const ABOUT: &'static str = "diskless replicas, which recover their state from each other";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        let &Parameters { replicas, timeout, crash_vectors } = parameters;
        crate::validate_count("replicas", replicas, crate::MOST_MEMBERS)?;
        crate::validate_span("timeout", timeout)?;
        let ignores_crashes = !crash_vectors;
        let mut sim = setup.simulation(seed);
        let replicas = sim.add_group("replica", replicas, |_, all| Replica {
            replicas: all.to_vec(),
            timeout,
            value: 0,
            crashes: vec![0; all.len()],
            recovering: None,
            ignores_crashes,
        });
        let replicas: Vec<NodeId> = replicas.into_iter().map(NodeId::from).collect();
        let answers = Answers { ignores_crashes, ..Answers::default() };
        let writer = sim.add_clients("writer", 1, |_, _| Writer {
            replicas: replicas.clone(),
            timeout,
            next: 1,
            answers: answers.clone(),
        });

        sim.add_quorum(&replicas, majority(replicas.len()));
        sim.add_quorum(&writer, 1);
        Ok(sim)
    }

    fn timers(&self, _: &Parameters) -> Vec<Timer> {
        vec![Timer::new("timeout").messages(2)]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always("no majority serves without the last stored value", |world| {
                let count = world.nodes_of::<Replica>().count();
                let stored = world.each().map(Writer::stored).max().unwrap_or(0);
                let old = world.each().filter_map(Replica::value).filter(|value| *value < stored).count();
                match old < majority(count) {
                    true => Ok(()),
                    false => Err(format!("{old} of {count} replicas serve without {stored}")),
                }
            }),
            // Who recovers needs a majority that serves.
            Property::converges("all replicas serve, or no majority is left to recover from", |world| {
                let count = world.nodes_of::<Replica>().count();
                let serving = world.each().filter_map(Replica::value).count();
                serving == count || serving < majority(count)
            }),
            Property::progress_of("values are stored", |world| world.each().map(Writer::stored).sum())
                .exercised_if(|world| can_recover(world, |replica: &Replica| replica.recovering.is_some())),
        ])
    }
}
