//! Publications in scripts.

use super::{MessageId, Processed, Producer};
use netsplit::check::Script;

/// The requests of the queue.
pub trait QueueSteps {
    /// Lets a producer publish a message, without waiting. [`Script::outcome`] waits for the confirmation.
    #[track_caller]
    fn publish(&mut self, producer: &str) -> MessageId;

    /// Returns how often consumers have processed a message so far.
    #[track_caller]
    fn times_processed(&self, message: MessageId) -> u64;
}

impl QueueSteps for Script<'_> {
    fn publish(&mut self, producer: &str) -> MessageId {
        self.name_step(&format!("publish({producer:?})"));
        self.request(producer, "publish a message")
    }

    fn times_processed(&self, message: MessageId) -> u64 {
        let is_logged = self.world().each::<Producer>().all(|it| it.options().audit);
        assert!(is_logged, "consumers keep no record of their work with audit=false,");

        let mut processed = Processed::default();
        processed.update(self.world());
        processed.times(message)
    }
}
