//! The model of a serverless platform: its parameters, its nodes, its properties and its injected bug.

use super::Platform;
use crate::calls::{self, Message, Rpc, Service};
use netsplit::check::Property;
use netsplit::client::{Arrivals, Client, ClientOptions};
use netsplit::distribution::{Distribution, constant, exponential};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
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
    /// The keep-alive time of an instance goes on while it works.
    StopsBusy,
}

/// A serverless platform; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Serverless;

netsplit_scenario::parameters! {
    /// The parameters of [`Serverless`].
    #[derive(Hash)]
    pub struct Parameters {
        /// number of platforms; each client has one
        platforms: usize = 1,
        /// number of clients
        clients: usize = 4,
        /// time between two requests of a client
        arrivals: Distribution = exponential(seconds(1)),
        /// time that an instance takes to start
        start: Distribution = constant(milliseconds(500)),
        /// time that a function works itself
        work: Distribution = exponential(milliseconds(20)),
        /// number of queries that a function makes, one after the other
        queries: u32 = 1,
        /// time after which an idle instance stops
        keep_alive: Duration = seconds(10),
        /// max instances of a platform; it refuses more requests
        concurrency: usize = 100,
        /// time after which a function repeats a query
        retry_interval: Duration = seconds(1),
        /// time after which a client gives up a request
        timeout: Duration = seconds(5),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

impl Parameters {
    fn validate(&self) -> Result<(), String> {
        let &Parameters { platforms, clients, concurrency, .. } = self;
        for (name, count) in [("platforms", platforms), ("clients", clients), ("concurrency", concurrency)] {
            crate::validate_count(name, count, crate::MOST_NODES)?;
        }
        let spans = [
            ("arrivals", self.arrivals.mean()),
            ("retry_interval", self.retry_interval),
            ("timeout", self.timeout),
        ];
        for (name, span) in spans {
            crate::validate_span(name, span)?;
        }
        Ok(())
    }
}

impl Model for Serverless {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "serverless";
    const TITLE: &'static str = "serverless functions";
    const ABOUT: &'static str = "functions on demand: cold starts, keep-alive, scaling to zero, and the edge";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;
        let mut sim = setup.simulation(seed);
        let options = Arc::new(parameters.clone());
        let service =
            calls::Parameters { threads: 0, work: constant(milliseconds(1)), ..calls::Parameters::default() };
        let database = sim.add("database", Service::new(Arc::new(service), Vec::new())).id();
        let platforms = sim.add_group("platform", parameters.platforms, |_, _| Platform {
            options: options.clone(),
            database,
            instances: Map::new(),
            open: Map::new(),
            last: 0,
        });
        let mut platforms: Vec<NodeId> = platforms.into_iter().map(NodeId::from).collect();
        let options = ClientOptions {
            arrivals: Arrivals::Open(parameters.arrivals.clone()),
            timeout: parameters.timeout,
            ..ClientOptions::default()
        };
        sim.add_clients("client", parameters.clients, |_, _| {
            let client = Client::new(Rpc, platforms.clone(), options.clone());
            platforms.rotate_left(1);
            client
        });
        Ok(sim)
    }

    fn timers(&self, parameters: &Parameters) -> Vec<Timer> {
        let request = Timer::new("timeout").messages(4 + 2 * parameters.queries as usize);
        let request = request.work(1, parameters.start.clone()).work(1, parameters.work.clone());
        vec![request, Timer::new("retry_interval").messages(2)]
    }

    fn warm_up(&self, parameters: &Parameters) -> Option<Duration> {
        // All instances are cold at first.
        Some(parameters.start.mean().saturating_mul(4))
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        vec![("start", "start-up time"), ("work", "service time"), ("keep_alive", "keep-alive")]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_of_each("every request has an instance", |platform: &Platform| {
                match platform.lost() {
                    Some(id) => Err(format!("the instance of {id:?} has stopped")),
                    None => Ok(()),
                }
            }),
            Property::progress("clients are served"),
        ])
    }
}
