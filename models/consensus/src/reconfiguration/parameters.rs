//! The model of MongoDB's reconfiguration: its parameters, its nodes, its properties and its injected bugs.

use super::{Configuration, Message, Role, Server, Term};
use netsplit::check::{Phase, Property};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit_scenario::model::{Model, Setup, Timer, Tolerance};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None: this is the protocol of the paper.
    #[default]
    None,
    /// A primary does not wait until a majority has installed its last change.
    SkipsInstallation,
}

/// MongoDB's reconfiguration; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Reconfiguration;

netsplit_scenario::parameters! {
    /// The parameters of [`Reconfiguration`].
    pub struct Parameters {
        /// number of servers that are members at first
        members: usize = 3,
        /// number of spare servers
        spares: usize = 1,
        /// interval between heartbeats of the primary
        heartbeat_interval: Duration = milliseconds(50),
        /// shortest time without a heartbeat before an election; the longest is twice as long
        election_timeout: Duration = milliseconds(150),
        /// interval between two changes of the members
        change_interval: Duration = milliseconds(200),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

impl Model for Reconfiguration {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "reconfiguration";
    const ABOUT: &'static str =
        "MongoDB's reconfiguration: the members of a replica set change without a log";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        let &Parameters { members, spares, heartbeat_interval, election_timeout, change_interval, mistake } =
            parameters;
        crate::validate_count("members", members, crate::MOST_MEMBERS)?;
        if spares > crate::MOST_MEMBERS {
            return Err(format!("spares is {spares}: expected 0 to {}", crate::MOST_MEMBERS));
        }
        crate::validate_timeouts(heartbeat_interval, election_timeout)?;
        crate::validate_span("change_interval", change_interval)?;
        let mut sim = setup.simulation(seed);
        let count = members + spares;
        sim.add_group("server", count, |_, all| Server {
            count,
            term: 0,
            configuration: Configuration { term: 0, version: 0, members: all[..members].to_vec() },
            role: Role::Secondary,
            heartbeat_interval,
            election_timeout,
            change_interval,
            mistake,
        });
        Ok(sim)
    }

    fn timers(&self, _: &Parameters) -> Vec<Timer> {
        vec![
            Timer::new("election_timeout").messages(2).syncs(1),
            Timer::new("heartbeat_interval").within("election_timeout"),
            Timer::new("change_interval"),
        ]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "at most one primary is elected in a term",
                Map::<Term, NodeId>::new(),
                |primaries, world| {
                    for node in world.nodes_of::<Server>() {
                        let Some(term) = world.get(node).and_then(Server::leads) else { continue };
                        let first = *primaries.entry(term).or_insert(node.id());
                        if first != node.id() {
                            return Err(format!("{first} and {} lead in term {term}", node.id()));
                        }
                    }
                    Ok(())
                },
            ),
            recurs("there is a primary", |world| {
                world.each::<Server>().any(|server| server.leads().is_some())
            }),
            recurs("a primary may change the members", |world| {
                world
                    .nodes_of::<Server>()
                    .any(|node| world.get::<Server>(node).is_some_and(|server| server.can_change(node.id())))
            }),
        ])
    }
}

/// Creates a property that becomes true again whenever it is false.
fn recurs(name: &str, holds: fn(&World) -> bool) -> Property<'static> {
    #[derive(Clone, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
    struct Recovery;

    let awaited = move |world: &World| if holds(world) { Vec::new() } else { vec![Recovery] };
    Property::leads_to(name, awaited, move |world, _| holds(world)).during(Phase::Load)
}
