//! The parameters of the queue, and its nodes in a simulation.

use super::{
    Broker, BrokerOptions, Confirm, Consumer, ConsumerOptions, Durability, Guarantee, Message, Producer,
    ProducerOptions,
};
use netsplit::client::Arrivals;
use netsplit::distribution::{Distribution, constant, exponential};
use netsplit::prelude::*;
use netsplit::simulation::Handle;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// A consumer acknowledges a message before it has processed it.
    AcknowledgesFirst,
    /// A consumer forgets in a crash which messages it has processed.
    ForgetsProcessed,
    /// The broker puts a message that is taken back from a consumer at the end of the line.
    RedeliversLast,
}

netsplit_models_common::parameters! {
    /// The parameters of [`Queue`].
    pub struct Parameters {
        /// number of producers
        producers: usize = 2,
        /// time between two messages of a producer
        arrivals: Distribution = exponential(milliseconds(50)),
        /// duration of a producer's bursts
        on: Distribution = constant(seconds(1)),
        /// pause between two bursts
        #[zero = Special("no bursts, producers are always on")]
        off: Distribution = constant(Duration::ZERO),
        /// messages per producer
        #[zero = Unlimited("no limit")]
        messages: u64 = 0,
        /// time after which a producer publishes an unconfirmed message again
        publish_timeout: Duration = milliseconds(500),
        /// how often a producer publishes a message again; ignored with at_most_once
        retries: u32 = 3,
        /// number of consumers; each serves one message at a time
        consumers: usize = 3,
        /// service time of a message
        service: Distribution = exponential(milliseconds(40)),
        /// max number of unacknowledged messages per consumer
        prefetch: usize = 1,
        /// interval between subscriptions of a consumer
        heartbeat_interval: Duration = milliseconds(100),
        /// max number of messages at the broker, including unacknowledged ones
        #[zero = Unlimited("no limit")]
        capacity: usize = 0,
        /// delivery guarantee: at_most_once, at_least_once or exactly_once
        guarantee: Guarantee = Guarantee::AtLeastOnce,
        /// whether messages survive a crash of the broker: volatile or durable; exactly_once needs durable
        durability: Durability = Durability::Durable,
        /// whether publications that arrive while a durable broker writes to its disk are written together
        group_commit: bool = true,
        /// when the broker confirms a message to its producer: accepted or processed
        confirm: Confirm = Confirm::Accepted,
        /// time after which the broker delivers an unacknowledged message again
        visibility_timeout: Duration = seconds(1),
        /// check that confirmed messages are processed; false saves memory in long runs
        audit: bool = true,
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

impl Parameters {
    /// Returns the options of the broker.
    pub fn broker(&self) -> BrokerOptions {
        BrokerOptions {
            guarantee: self.guarantee,
            durability: self.durability,
            group_commit: self.group_commit,
            confirm: self.confirm,
            capacity: self.capacity,
            prefetch: self.prefetch,
            visibility_timeout: self.visibility_timeout,
            requeues_last: self.mistake == Mistake::RedeliversLast,
        }
    }

    /// Returns the options of each consumer.
    pub fn consumer(&self) -> ConsumerOptions {
        ConsumerOptions {
            service: self.service.clone(),
            heartbeat_interval: self.heartbeat_interval,
            guarantee: match self.mistake {
                Mistake::ForgetsProcessed => Guarantee::AtLeastOnce,
                _ => self.guarantee,
            },
            audit: self.audit,
            acknowledges_first: self.mistake == Mistake::AcknowledgesFirst,
        }
    }

    /// Returns the options of each producer.
    pub fn producer(&self) -> ProducerOptions {
        let &Parameters { messages, publish_timeout: timeout, retries, guarantee, audit, .. } = self;
        let (interval, on, off) = (self.arrivals.clone(), self.on.clone(), self.off.clone());
        let arrivals = match off.mean().is_zero() {
            true => Arrivals::Open(interval),
            false => Arrivals::Bursty { interval, on, off },
        };
        ProducerOptions { arrivals, messages, timeout, retries, guarantee, audit }
    }

    pub(super) fn validate(&self) -> Result<(), String> {
        crate::validate_count("producers", self.producers, crate::MOST_NODES)?;
        crate::validate_count("consumers", self.consumers, crate::MOST_NODES)?;
        if self.prefetch == 0 {
            return Err("prefetch is 0: expected at least 1".to_string());
        }
        if self.arrivals.mean().is_zero() {
            return Err("arrivals is zero: expected a positive mean".to_string());
        }
        if self.on.mean().is_zero() {
            return Err("on is zero: expected a positive mean".to_string());
        }
        for (name, span) in [
            ("publish_timeout", self.publish_timeout),
            ("heartbeat_interval", self.heartbeat_interval),
            ("visibility_timeout", self.visibility_timeout),
        ] {
            crate::validate_span(name, span)?;
        }
        if self.guarantee == Guarantee::ExactlyOnce && self.durability == Durability::Volatile {
            return Err("guarantee is exactly_once: expected durability = \"durable\"".to_string());
        }
        Ok(())
    }
}

/// The nodes of one queue.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// The broker.
    pub broker: Handle<Broker>,
    /// The consumers.
    pub consumers: Vec<Handle<Consumer>>,
    /// The producers, which are clients.
    pub producers: Vec<Handle<Producer>>,
}

/// Adds a broker, its consumers and its producers to `sim`. In an empty simulation the broker is n0, and the consumers
/// are n1, n2, ...
pub fn add_cluster(sim: &mut Simulation<Message>, parameters: &Parameters) -> Cluster {
    let (consumer, producer) = (parameters.consumer(), parameters.producer());
    let first = sim.world().ids().count();
    let ids = (1..=parameters.consumers).map(|index| NodeId::new(first + index)).collect();
    let broker = sim.add("broker", Broker::new(parameters.broker()).connected_to(ids));
    let consumers =
        sim.add_group("consumer", parameters.consumers, |_, _| Consumer::new(broker.id(), consumer.clone()));
    sim.number_operations("producer", "m");
    let producers = sim
        .add_clients("producer", parameters.producers, |_, _| Producer::new(broker.id(), producer.clone()));
    Cluster { broker, consumers, producers }
}

/// A message queue; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Queue;
