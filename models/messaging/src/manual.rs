//! Messages that a script, a reader in the lab or a `request` fault asks for, on top of a producer's usual load.

use netsplit::client::RequestId;
use netsplit::process::sorted::Set;
use std::hash::{Hash, Hasher};

/// The manual request of all producers.
pub(crate) const PUBLISH: &str = "publish a message";

/// The fact that a consumer has processed a message, for scripts. A mark would change the measures of models without queues.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub(crate) struct WasProcessed(pub(crate) RequestId);

/// The manual requests of a producer.
#[derive(Clone, Debug, Default)]
pub(crate) struct Manual {
    numbers: Set<u64>,
    is_refused: bool,
}

impl Manual {
    /// Returns the requests that the producer takes now.
    pub(crate) fn requests(&self) -> &'static [&'static str] {
        if self.is_refused { &[] } else { &[PUBLISH] }
    }

    /// Takes no more requests, as a producer must that has lost its numbers in a crash.
    pub(crate) fn refuse(&mut self) {
        self.is_refused = true;
    }

    /// Records that the message with this number is a manual request.
    pub(crate) fn add(&mut self, number: u64) {
        self.numbers.insert(number);
    }

    pub(crate) fn contains(&self, number: u64) -> bool {
        self.numbers.contains(&number)
    }

    pub(crate) fn count(&self) -> u64 {
        self.numbers.len() as u64
    }
}

/// Leaves out `is_refused`. Otherwise, a second crash would seem to lose state, and so to have an effect.
impl Hash for Manual {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.numbers.hash(hasher);
    }
}
