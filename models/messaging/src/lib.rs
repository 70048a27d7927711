//! Queues, brokers, logs and streams for the netsplit simulator.
//!
//! Without the default feature `models`, this crate has only [`queue`] and [`kafka`], for use as parts of your own simulation.

#![warn(missing_debug_implementations, unreachable_pub)]
// The build with all features finds unused code.
#![cfg_attr(not(feature = "models"), allow(dead_code, unused_imports))]

pub mod kafka;
#[cfg(feature = "models")]
pub mod kafka_transactions;
mod manual;
#[cfg(feature = "models")]
pub mod mqtt;
#[cfg(feature = "stories")]
pub mod prelude;
#[cfg(feature = "models")]
pub mod pubsub;
pub mod queue;
#[cfg(feature = "models")]
pub mod rabbitmq;
#[cfg(feature = "models")]
pub mod streams;

#[cfg(feature = "stories")]
#[doc(no_inline)]
pub use netsplit_scenario::test::Scenario;

use netsplit_models_common::{
    MOST_MEMBERS, MOST_NODES, validate_count, validate_span, with_optional_liveness,
};
#[cfg(feature = "models")]
use netsplit_models_consensus::raft;

/// These models with their scenarios, for the command.
#[cfg(feature = "stories")]
#[inline] // The caller compiles the reading of parameters, and need not optimize it.
pub fn models() -> netsplit_scenario::Models {
    let models = netsplit_scenario::Models::default().topic("Queues, logs and streams").with(queue::Queue);
    #[cfg(feature = "models")]
    let models = models
        .with(rabbitmq::RabbitMq)
        .with(kafka::Kafka)
        .with(kafka_transactions::KafkaTransactions)
        .with(mqtt::Mqtt)
        .with(pubsub::Nats)
        .with(pubsub::JetStream)
        .with(pubsub::ZeroMq)
        .with(streams::Streams);
    models.with_scenarios(SCENARIOS)
}

/// The files of `scenarios/`.
#[cfg(feature = "stories")]
const SCENARIOS: &[(&str, &str)] = netsplit_scenario::scenarios![
    "jetstream_nemesis.toml",
    "kafka_acks.toml",
    "kafka_exactly_once.toml",
    "kafka_nemesis.toml",
    "kafka_rebalance.toml",
    "kafka_transactions_nemesis.toml",
    "messaging_outage.toml",
    "mqtt_breaks.toml",
    "mqtt_nemesis.toml",
    "nats_nemesis.toml",
    "queue_broker_crash.toml",
    "queue_bursts.toml",
    "queue_latency.toml",
    "queue_load.toml",
    "queue_message.toml",
    "queue_nemesis.toml",
    "queue_outage.toml",
    "queue_pause.toml",
    "rabbitmq_consumers.toml",
    "rabbitmq_failover.toml",
    "rabbitmq_nemesis.toml",
    "streams_late.toml",
    "streams_nemesis.toml",
    "streams_restart.toml",
    "zeromq_nemesis.toml",
];

/// Returns the warm-up of a product, in which its clients connect. It is the same for all, so that they can be
/// compared. `messages` limits those of each client, unless it is zero.
fn warm_up(messages: u64) -> Option<std::time::Duration> {
    if messages > 0 { None } else { Some(std::time::Duration::from_secs(1)) }
}
