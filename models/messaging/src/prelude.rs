//! The imports of a [story](netsplit::guide::stories) about queues.

#[doc(no_inline)]
pub use crate::queue::{self, Broker, Consumer, Guarantee, Producer, Queue, QueueSteps};
#[cfg(feature = "models")]
#[doc(no_inline)]
pub use crate::{
    kafka::{self, Kafka},
    kafka_transactions::{self, KafkaTransactions},
    mqtt::{self, Mqtt},
    pubsub::{self, JetStream, Nats, ZeroMq},
    rabbitmq::{self, RabbitMq},
    streams::{self, Streams},
};
#[doc(no_inline)]
pub use netsplit_scenario::prelude::*;

netsplit_scenario::define_scenario!(crate::models);
