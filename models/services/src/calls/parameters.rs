//! The model of calls: its parameters, its nodes and its properties.

use super::{Message, Service, StatusCode};
use netsplit::check::{Phase, Property};
use netsplit::client::{Arrivals, Backoff, Client, ClientOptions, Protocol, Reply, RequestId};
use netsplit::distribution::{Decimal, Distribution, constant, exponential};
use netsplit::prelude::*;
use netsplit::process::station::{Order, Station};
use netsplit::simulation::Handle;
use netsplit_scenario::model::{Model, Setup, Timer, Tolerance};
use std::sync::Arc;
use std::time::Duration;

netsplit_scenario::parameters! {
    /// The parameters of [`Calls`].
    #[derive(Hash)]
    pub struct Parameters {
        /// number of clients
        clients: usize = 2,
        /// time between two requests of a client
        arrivals: Distribution = exponential(milliseconds(50)),
        /// length of the chain of services that call one another
        chain: usize = 1,
        /// number of services that a request needs at each step of the chain; they are called at once
        fan_out: usize = 1,
        /// requests that a service works on at once
        #[zero = Unlimited("no limit")]
        threads: usize = 4,
        /// requests that may wait for a thread; a service refuses more
        #[zero = Unlimited("no limit")]
        backlog: usize = 0,
        /// time that a service works on a request itself
        work: Distribution = exponential(milliseconds(40)),
        /// fraction of requests that a service answers with an error
        error_rate: Decimal = Decimal::default(),
        /// time after which a call fails, including all attempts; clients wait twice as long
        deadline: Duration = seconds(3),
        /// time after which an attempt fails
        timeout: Duration = milliseconds(500),
        /// attempts of a call, including the first
        max_attempts: u32 = 3,
        /// pause before the second attempt; it doubles before each further one
        initial_backoff: Duration = milliseconds(50),
        /// longest pause between two attempts
        max_backoff: Duration = seconds(1),
        /// random fraction of the pause, from 0 to 1
        jitter: Decimal = Decimal::ONE,
        /// time after which the next attempt begins although the last one is open
        #[zero = Unlimited("no hedging")]
        hedging_delay: Duration = Duration::ZERO,
        /// tokens for retries: a failure costs one, and retries stop while half are spent
        #[zero = Unlimited("no throttling")]
        max_tokens: u32 = 10,
        /// fraction of a token that a success returns
        token_ratio: Decimal = Decimal::from_millionths(100_000),
        /// failures in a row that open the circuit breaker
        #[zero = Special("none")]
        breaker_failures: u32 = 0,
        /// time for which it stays open
        breaker_pause: Duration = seconds(1),
        /// tell a service when nobody waits for its response any more
        cancels: bool = true,
        /// order of the backlog: first_come, last_come, processor_sharing, shortest_first, shortest_remaining, or priority for first attempts
        order: Order = Order::FirstCome,
        /// waiting requests that a thread takes at once; they share one time of work
        batch_size: usize = 1,
    }
}

impl Parameters {
    pub(super) fn backoff(&self) -> Backoff {
        Backoff { initial: self.initial_backoff, maximum: self.max_backoff, jitter: self.jitter }
    }

    fn validate(&self) -> Result<(), String> {
        crate::validate_count("clients", self.clients, crate::MOST_NODES)?;
        crate::validate_count("chain", self.chain, 10)?;
        crate::validate_count("fan_out", self.fan_out, 1000)?;
        let spans =
            [("arrivals", self.arrivals.mean()), ("deadline", self.deadline), ("timeout", self.timeout)];
        for (name, span) in spans {
            crate::validate_span(name, span)?;
        }
        if self.max_attempts == 0 {
            return Err("max_attempts is 0: expected at least 1".to_string());
        }
        for (name, share) in [("error_rate", self.error_rate), ("jitter", self.jitter)] {
            if share > Decimal::ONE {
                return Err(format!("{name} is {share}: expected 0 to 1"));
            }
        }
        Station::<RequestId>::new(1).configure(self.order, self.batch_size)?;
        if self.threads == 0 && (self.order != Order::FirstCome || self.batch_size != 1) {
            return Err("threads is 0: expected a limit, without which order and batch_size have no effect"
                .to_string());
        }
        Ok(())
    }
}

/// The nodes of the model, without its clients.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// The services, those at the beginning of the chain first.
    pub services: Vec<Handle<Service>>,
    /// The service that clients ask. It has no work of its own and any number of threads.
    pub frontend: Handle<Service>,
}

/// Adds the services and the frontend to `sim`. In an empty simulation the services are n0, n1, ...
pub fn add_cluster(sim: &mut Simulation<Message>, parameters: &Parameters) -> Cluster {
    let &Parameters { chain, fan_out, .. } = parameters;
    let options = Arc::new(parameters.clone());
    let mut next_step = 0;
    let services = sim.add_group("service", chain * fan_out, |id, all| {
        if id.index() - all[0].index() == next_step {
            next_step += fan_out;
        }
        let callees = all[next_step..].iter().copied().take(fan_out).collect();
        Service::new(options.clone(), callees).over_tcp()
    });
    let unlimited = Parameters {
        threads: 0,
        backlog: 0,
        batch_size: 1,
        work: constant(Duration::ZERO),
        error_rate: Decimal::default(),
        ..parameters.clone()
    };
    let first = services[..fan_out].iter().map(|service| service.id()).collect();
    let frontend = Service::new(Arc::new(unlimited), first).over_tcp();
    Cluster { services, frontend: sim.add("frontend", frontend) }
}

/// The protocol between clients and the frontend.
#[derive(Clone, Debug, Hash)]
pub struct Rpc;

/// A client's operation: a request, whose content does not matter.
#[derive(Clone, Copy, Debug, Default, Hash)]
pub struct Ask;

impl Protocol for Rpc {
    type Message = Message;
    type Operation = Ask;
    type Response = StatusCode;

    fn request(&self, id: RequestId, _: &Ask) -> Message {
        Message::Request(id)
    }

    fn reply(message: &Message) -> Option<(RequestId, Reply<StatusCode>)> {
        match *message {
            Message::Response(id, StatusCode::Ok) => Some((id, Reply::Done(StatusCode::Ok))),
            Message::Response(id, status) => Some((id, Reply::Rejected(status))),
            _ => None,
        }
    }
}

/// Services that call one another; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Calls;

fn has_backlog(world: &World, node: NodeId) -> bool {
    world.get::<Service>(node).is_some_and(|service| service.backlog.queue_length() > 0)
}

/// Each backlog empties while clients go on. Without their load, even a metastable failure would end.
fn backlogs_empty() -> Property<'static> {
    let busy = |world: &World| {
        let services = world.nodes_of::<Service>().map(NodeId::from);
        services.filter(|node| has_backlog(world, *node)).collect()
    };
    Property::leads_to("no request waits for a thread", busy, |world, node| !has_backlog(world, *node))
        .during(Phase::Load)
}

impl Model for Calls {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "calls";
    const TITLE: &'static str = "service calls";
    const ABOUT: &'static str =
        "services that call one another: timeouts, retries, hedging, circuit breakers";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;

        let mut sim = setup.simulation(seed);
        let Cluster { frontend, .. } = add_cluster(&mut sim, parameters);
        let options = ClientOptions {
            arrivals: Arrivals::Open(parameters.arrivals.clone()),
            timeout: 2 * parameters.deadline,
            ..ClientOptions::default()
        };
        sim.add_clients("client", parameters.clients, |_, _| Client::new(Rpc, frontend, options.clone()));
        Ok(sim)
    }

    fn anomaly_gauges(&self) -> Vec<&'static str> {
        vec![super::BACKLOG]
    }

    fn timers(&self, parameters: &Parameters) -> Vec<Timer> {
        let messages = parameters.chain.saturating_mul(2);
        let timeout = Timer::new("timeout").within("parameters.deadline");
        vec![
            Timer::new("parameters.deadline"),
            timeout.clone().messages(messages).work(parameters.chain, parameters.work.clone()),
            // The first call waits for a handshake.
            timeout.messages(messages.saturating_mul(2)),
            Timer::new("max_backoff").with("timeout"),
            Timer::new("initial_backoff").with("max_backoff"),
        ]
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        [("fan_out", "fan-out"), ("chain", "length of the chain"), ("work", "service time")]
            .into_iter()
            .chain(crate::ORDER_WORDS)
            .collect()
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    /// An overload that outlives the faults violates both.
    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([backlogs_empty(), Property::progress("clients are served")])
    }
}
