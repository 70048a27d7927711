//! The model of shards that move: its parameters, its nodes, its promise and its injected bug.

use super::controller::Controller;
use super::server::Server;
use super::{Message, Requests, Shard};
use crate::hashing::Hashing;
use crate::key_value;
use netsplit::check::{Promise, Property};
use netsplit::checker::specifications::Store;
use netsplit::client::{ClientOptions, KeyValueOptions};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit::simulation::Checkpoint;
use netsplit_scenario::model::{DefaultClient, Model, Setup, Timer, Tolerance};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// A server goes on serving a shard that it has handed over, until it is told to delete it.
    ServesFrozen,
}

/// A key-value store in shards; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Sharding;

netsplit_scenario::parameters! {
    /// The parameters of [`Sharding`].
    pub struct Parameters {
        /// number of servers
        servers: usize = 4,
        /// number of shards
        shards: usize = 12,
        /// how shards are assigned to servers: modulo, ring, rendezvous or jump
        hashing: Hashing = Hashing::Rendezvous,
        /// number of clients; each asks another server first
        clients: usize = 3,
        /// clients: arrivals, timeout, attempts, backoff, operations (0: no limit)
        client: ClientOptions = ClientOptions::default(),
        /// operations: read_share, and keys, uniform or Zipf
        workload: KeyValueOptions = KeyValueOptions::default(),
        /// interval at which a server leaves or joins, one after the other
        change_interval: Duration = seconds(1),
        /// time after which the controller resends unanswered commands
        resend_interval: Duration = milliseconds(100),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

impl Parameters {
    fn validate(&self) -> Result<(), String> {
        let &Parameters { servers, shards, clients, change_interval, resend_interval, .. } = self;
        crate::validate_count("shards", shards, 10_000)?;
        if !(2..=1000).contains(&servers) {
            return Err(format!("servers is {servers}: expected 2 to 1000, as one of them can leave"));
        }
        for (name, span) in [("change_interval", change_interval), ("resend_interval", resend_interval)] {
            crate::validate_span(name, span)?;
        }
        key_value::validate(clients, &self.client, &self.workload)
    }
}

/// Returns how many of the servers that are up serve each shard.
fn servers_of_shards(world: &World) -> Vec<usize> {
    let Some(controller) = world.each::<Controller>().next() else { return Vec::new() };
    let mut servers = vec![0; controller.config().shards.len()];
    world.each::<Server>().flat_map(Server::serves).for_each(|shard| servers[shard] += 1);
    servers
}

/// At most one server serves a shard. `serving` are the shards of each server at the last call.
fn one_serves(
    (serving, seen): &mut (Map<NodeId, Vec<Shard>>, Checkpoint),
    world: &World,
) -> Result<(), String> {
    let mut has_changed = false;
    for server in world.changed::<Server>(seen) {
        let known = serving.entry(server.id()).or_default();
        let now = || world.get(server).into_iter().flat_map(Server::serves);
        if !now().eq(known.iter().copied()) {
            (*known, has_changed) = (now().collect(), true);
        }
    }
    if !has_changed {
        return Ok(());
    }
    match servers_of_shards(world).iter().position(|servers| *servers > 1) {
        Some(shard) => Err(format!("several servers serve shard {shard}")),
        None => Ok(()),
    }
}

impl Model for Sharding {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "sharding";
    const TITLE: &'static str = "sharded store";
    const ABOUT: &'static str = "a sharded store, whose shards move when servers leave and join";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;
        let &Parameters { servers, clients, mistake, .. } = parameters;
        let mut sim = setup.simulation(seed);
        let servers: Vec<NodeId> = (0..servers).map(NodeId::new).collect();
        let controller = Controller::new(&servers, parameters);
        sim.add_group("server", servers.len(), |id, _| {
            Server::new(id, controller.config().clone(), mistake == Mistake::ServesFrozen)
        });
        sim.add("controller", controller);
        let Parameters { client, workload, .. } = parameters;
        key_value::add_clients(&mut sim, &Requests, &servers, clients, client, workload);
        Ok(sim)
    }

    fn promises(&self) -> Vec<Promise<'static>> {
        vec![Promise::linearizable(Store)]
    }

    fn default_client(&self, parameters: &Parameters) -> Option<DefaultClient> {
        Some(DefaultClient::of(&parameters.client))
    }

    fn timers(&self, parameters: &Parameters) -> Vec<Timer> {
        vec![
            Timer::new("client.timeout").messages(4).syncs(parameters.clients.saturating_add(1)),
            Timer::new("resend_interval"),
            Timer::new("change_interval"),
        ]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering("at most one server serves a shard", Default::default(), one_serves),
            Property::converges("every shard is served", |world| {
                servers_of_shards(world).iter().all(|servers| *servers == 1)
            }),
            Property::converges("every move ends", |world| !world.each().any(Controller::is_moving)),
            Property::progress("clients are served"),
        ])
    }
}
