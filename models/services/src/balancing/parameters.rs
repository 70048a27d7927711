//! The model of load balancing: its parameters, its nodes, its properties and its injected bug.

use super::{Balancer, Policy};
use crate::calls::{self, Message, Rpc, Service};
use crate::hashing::{Hashing, Placement};
use netsplit::check::Property;
use netsplit::client::{Arrivals, Client, ClientOptions};
use netsplit::distribution::{Decimal, Distribution, exponential};
use netsplit::prelude::*;
use netsplit::process::sorted::LargeMap;
use netsplit_scenario::model::{Model, Setup, Timer, Tolerance};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// A request that has timed out counts as open for ever.
    ForgetsTimeOuts,
}

/// Load balancing; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Balancing;

netsplit_scenario::parameters! {
    /// The parameters of [`Balancing`].
    pub struct Parameters {
        /// how a balancer chooses a server: random, round_robin, least_loaded, two_choices, modulo, ring, rendezvous or jump
        policy: Policy = Policy::TwoChoices,
        /// number of servers; each works on a request at a time
        servers: usize = 10,
        /// number of balancers; each client has one
        balancers: usize = 1,
        /// number of clients
        clients: usize = 10,
        /// time between two requests of a client
        arrivals: Distribution = exponential(milliseconds(20)),
        /// time that a server works on a request
        work: Distribution = exponential(milliseconds(10)),
        /// with a ring: number of virtual nodes of each server
        points: u32 = 100,
        /// with a ring: max open requests of a server, as a multiple of the average
        #[zero = Unlimited("no limit")]
        bound: Decimal = Decimal::default(),
        /// time after which a balancer gives up a request
        timeout: Duration = seconds(1),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

impl Parameters {
    fn validate(&self) -> Result<(), String> {
        let &Parameters { servers, balancers, clients, .. } = self;
        for (name, count) in [("servers", servers), ("balancers", balancers), ("clients", clients)] {
            crate::validate_count(name, count, crate::MOST_MEMBERS)?;
        }
        for (name, span) in [("arrivals", self.arrivals.mean()), ("timeout", self.timeout)] {
            crate::validate_span(name, span)?;
        }
        if self.bound != Decimal::default() && self.bound <= Decimal::ONE {
            return Err(format!("bound is {}: expected 0, or more than 1", self.bound));
        }
        if !(1..=10_000).contains(&self.points) {
            return Err(format!("points is {}: expected 1 to 10000", self.points));
        }
        Ok(())
    }
}

/// A server that has nothing to do counts as idle at every balancer. Otherwise it gets too few requests.
fn idle_servers_count_as_idle(world: &World) -> Result<(), String> {
    for server in world.nodes_of::<Service>().filter(|server| world[*server].is_idle()) {
        let load: u64 = world.each::<Balancer>().map(|balancer| balancer.load(server.id())).sum();
        if load > 0 {
            return Err(format!("{} is idle, and counts as busy with {load} requests", server.id()));
        }
    }
    Ok(())
}

impl Model for Balancing {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "balancing";
    const TITLE: &'static str = "load balancing";
    const ABOUT: &'static str = "load balancing: random, round-robin, least loaded, two choices, or hashing";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;
        let &Parameters { policy, servers, balancers, clients, timeout, mistake, .. } = parameters;
        let service = Arc::new(calls::Parameters {
            threads: 1,
            work: parameters.work.clone(),
            ..calls::Parameters::default()
        });
        let mut sim = setup.simulation(seed);
        let servers = sim.add_group("server", servers, |_, _| Service::new(service.clone(), Vec::new()));
        let servers: Vec<NodeId> = servers.into_iter().map(NodeId::from).collect();
        let hashing = match policy {
            Policy::Ring => Hashing::Ring,
            Policy::Rendezvous => Hashing::Rendezvous,
            Policy::Jump => Hashing::Jump,
            _ => Hashing::Modulo,
        };
        let balancer = Balancer {
            policy,
            placement: Placement::new(hashing, &servers, parameters.points),
            bound: parameters.bound.millionths() / 10_000,
            timeout,
            mistake,
            load: servers.iter().map(|server| (*server, 0)).collect(),
            open: LargeMap::new(),
            last: 0,
        };
        let balancers = sim.add_group("balancer", balancers, |_, _| balancer.clone());
        let mut balancers: Vec<NodeId> = balancers.into_iter().map(NodeId::from).collect();
        let options = ClientOptions {
            arrivals: Arrivals::Open(parameters.arrivals.clone()),
            timeout: 2 * timeout,
            ..ClientOptions::default()
        };
        sim.add_clients("client", clients, |_, _| {
            balancers.rotate_left(1);
            Client::new(Rpc, balancers.clone(), options.clone())
        });
        Ok(sim)
    }

    fn timers(&self, parameters: &Parameters) -> Vec<Timer> {
        // A request often waits for another one.
        vec![Timer::new("timeout").messages(2).work(2, parameters.work.clone())]
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        vec![("work", "service time"), ("points", "virtual nodes"), ("bound", "load bound")]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::converges("idle servers count as idle", idle_servers_count_as_idle),
            Property::progress("clients are served"),
        ])
    }
}
