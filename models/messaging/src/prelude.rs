//! The imports of a [story](netsplit::guide::stories) about queues.

// The list of the public API would name these items by their paths here.
#[cfg(not(api_listing))]
#[doc(no_inline)]
pub use crate::queue::{self, Broker, Consumer, Guarantee, Producer, Queue, QueueSteps};
#[doc(no_inline)]
pub use netsplit_scenario::prelude::*;

netsplit_scenario::define_scenario!(crate::models);
