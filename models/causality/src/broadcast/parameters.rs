//! The model of broadcast: its parameters, its processes and its properties.

use super::checks::{all_deliver, delivered_in_order, one_order};
use super::{Member, Message, TOO_EARLY};
use crate::links::{Frame, Links};
use netsplit::check::Property;
use netsplit::distribution::{Distribution, exponential};
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit_scenario::model::{Model, Setup, Tolerance};
use serde::{Deserialize, Serialize};

/// What is promised of messages to everybody. Each guarantee includes those before it.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Guarantee {
    /// They arrive unless their sender crashes.
    BestEffort,
    /// All processes deliver the same messages.
    Reliable,
    /// … those of each sender in their order.
    Fifo,
    /// … and each after those that its sender had delivered.
    #[default]
    Causal,
    /// … and all in one order.
    Total,
}

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// With `causal`, a message only waits for earlier ones of the same sender.
    IgnoresOthers,
}

netsplit_scenario::parameters! {
    /// The parameters of [`Broadcast`].
    #[derive(Hash)]
    pub struct Parameters {
        /// number of processes
        processes: usize = 4,
        /// delivery guarantee: best_effort, reliable, fifo, causal or total
        guarantee: Guarantee = Guarantee::Causal,
        /// number of messages that each process sends to all
        posts: u64 = 20,
        /// time between two messages of a process
        interval: Distribution = exponential(milliseconds(200)),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

/// Broadcast; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Broadcast;

impl Model for Broadcast {
    type Message = Frame<Message>;
    type Parameters = Parameters;
    const NAME: &'static str = "broadcast";
    const ABOUT: &'static str = "broadcast: best-effort, reliable, FIFO, causal or total order";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Frame<Message>>, String> {
        crate::validate_count("processes", parameters.processes, crate::MOST_PROCESSES)?;
        if parameters.posts > 10_000 {
            return Err(format!("posts is {}: expected 10000 or less", parameters.posts));
        }
        let mut sim = setup.simulation(seed);
        sim.add_group("process", parameters.processes, |_, all| Member {
            parameters: parameters.clone(),
            posts: 0,
            counts: vec![0; all.len()],
            delivered: Vec::new(),
            pending: Vec::new(),
            known: Set::new(),
            time: 0,
            heard: Map::new(),
            too_early: 0,
            links: Links::new(parameters.guarantee != Guarantee::Total),
            is_out: false,
        });
        Ok(sim)
    }

    fn anomaly_gauges(&self) -> Vec<&'static str> {
        vec![TOO_EARLY]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        netsplit_models_common::with_optional_liveness([
            Property::always_of_each("messages are delivered in the promised order", delivered_in_order),
            Property::always("all deliver in one order, if that is promised", one_order),
            all_deliver(),
        ])
    }
}
