//! The model of the handshake: its parameters, its nodes and its properties.

use super::{Agent, Liar, Message};
use netsplit::check::Property;
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit_scenario::model::{Model, Setup, Tolerance};
use std::time::Duration;

/// The handshake of Needham and Schroeder; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Handshake;

netsplit_scenario::parameters! {
    /// The parameters of [`Handshake`].
    pub struct Parameters {
        /// number of honest agents
        agents: usize = 2,
        /// longest time between two handshakes that an agent begins; the shortest is half of it
        interval: Duration = seconds(1),
        /// whether an answer has the name of the responder, as Lowe proposes
        names_responder: bool = true,
    }
}

/// Returns the number of handshakes whose last message has arrived.
fn completed(world: &World) -> u64 {
    let visitors = |node| world.get::<Agent>(node).map_or(0, |agent| agent.visitors(node).count() as u64);
    world.ids().map(visitors).sum()
}

impl Model for Handshake {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "handshake";
    const TITLE: &'static str = "Needham–Schroeder handshake";
    const ABOUT: &'static str = "the Needham-Schroeder public-key handshake, with a man in the middle";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        let &Parameters { agents, interval, names_responder } = parameters;
        crate::validate_count("agents", agents, crate::MOST_MEMBERS)?;
        netsplit_models_common::validate_span("interval", interval)?;
        let mut sim = setup.simulation(seed);
        let everybody: Vec<NodeId> = (0..=agents).map(NodeId::new).collect();
        sim.add_group("agent", agents, |_, _| Agent {
            everybody: everybody.clone(),
            interval,
            names_responder,
            drawn: 0,
            partners: Map::new(),
            confirmed: Set::new(),
        });
        sim.add("liar", Liar { everybody });
        Ok(sim)
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all().without(
            nemesis::crashes().and(nemesis::kills()),
            "a restarted agent reuses its nonces, and forgets whom it called",
        ))
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always("nobody is mistaken for an honest agent", |world| {
                for node in world.nodes_of::<Agent>() {
                    let Some(agent) = world.get::<Agent>(node) else { continue };
                    for visitor in agent.visitors(node.id()) {
                        let is_fooled = |other: &Agent| !other.has_called(node.id());
                        if world.get::<Agent>(visitor).is_some_and(is_fooled) {
                            return Err(format!("{} believes that {visitor} has called it", node.id()));
                        }
                    }
                }
                Ok(())
            }),
            Property::progress_of("handshakes are completed", completed).exercised_if(|world| {
                match world.nodes_of::<Agent>().count() {
                    1 => Err("there is only one agent".to_string()),
                    _ => Ok(()),
                }
            }),
        ])
    }
}
