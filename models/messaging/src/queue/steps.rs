//! Publications in scripts.

use super::{Consumer, MessageId, Processed, Producer};
use crate::kafka;
use crate::manual::{PUBLISH, WasProcessed};
#[cfg(feature = "models")]
use crate::{kafka_transactions, mqtt, pubsub, rabbitmq};
use netsplit::check::Script;
use netsplit::prelude::*;

/// The requests of all models of this crate, except for `streams`.
///
/// In a script that publishes, producers make only the requests that it asks for. In other scripts they keep their usual load, except
/// for those of the queue.
pub trait QueueSteps {
    /// Lets a producer publish a message, without waiting. [`Script::outcome`] waits for the confirmation.
    #[track_caller]
    fn publish(&mut self, producer: &str) -> MessageId;

    /// Returns how often consumers have processed a message so far, all of them together. In `kafka-transactions`, this is the number of
    /// its results that the client has read.
    #[track_caller]
    fn times_processed(&self, message: MessageId) -> u64;
}

impl QueueSteps for Script<'_> {
    fn publish(&mut self, producer: &str) -> MessageId {
        self.name_step(&format!("publish({producer:?})"));
        self.request(producer, PUBLISH)
    }

    fn times_processed(&self, message: MessageId) -> u64 {
        let world = self.world();
        let reported = self.facts::<WasProcessed>().filter(|it| it.0 == message).count() as u64;
        if runs::<kafka::Producer>(world, message) {
            return reported;
        }

        #[cfg(feature = "models")]
        if runs::<mqtt::Client>(world, message) {
            return mqtt::steps::times_processed(self, message) as u64;
        } else if runs::<rabbitmq::Publisher>(world, message)
            || runs::<kafka_transactions::Client>(world, message)
            || runs::<pubsub::Client>(world, message)
            || runs::<pubsub::Hub>(world, message)
        {
            return reported;
        }

        let is_queue = runs::<Producer>(world, message) || world.nodes_of::<Consumer>().next().is_some();
        assert!(
            is_queue,
            "{} publishes no messages that `times_processed` can count,",
            world.name(message.client)
        );
        let is_logged = world.each::<Producer>().all(|it| it.options().audit);
        assert!(is_logged, "consumers keep no record of their work with audit=false,");

        // Its logs also have the effects that outlast a crash during their sync.
        let mut processed = Processed::default();
        processed.update(world);
        processed.times(message)
    }
}

/// Returns whether the producer of a message runs `P`, even if it is down.
fn runs<P: Process>(world: &World, message: MessageId) -> bool {
    world.nodes_of::<P>().any(|node| node.id() == message.client)
}
