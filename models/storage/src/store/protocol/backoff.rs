//! Lengthens the time until a coordinator asks again, if replicas are slow rather than messages lost.
//!
//! A second answer from one replica shows that a resend was needless. Such resends add load just when queues are long, and would keep a
//! busy store overloaded for good.

use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use std::fmt;
use std::hash::{Hash, Hasher};

const MAX_DOUBLINGS: u32 = 6;

/// The number of operations without a needless resend that undo one doubling.
const PERIOD: u32 = 256;

/// A phase of an operation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Question {
    Get(RequestId),
    Put(RequestId),
}

#[derive(Clone, Default)]
pub(crate) struct Backoff {
    doublings: u32,
    operations: u32,
    /// The questions that were resent in this period, with the replicas that have answered since.
    resent: Map<Question, Set<NodeId>>,
}

impl Backoff {
    pub(crate) fn factor(&self) -> u32 {
        1 << self.doublings
    }

    pub(crate) fn on_operation(&mut self) {
        self.operations += 1;
        if self.operations == PERIOD {
            self.begin_period(self.doublings.saturating_sub(1));
        }
    }

    pub(crate) fn on_resend(&mut self, question: Question) {
        self.resent.entry(question).or_default();
    }

    pub(crate) fn on_answer(&mut self, question: Question, from: NodeId) {
        let Some(answered) = self.resent.get_mut(&question) else { return };
        if !answered.insert(from) {
            self.begin_period(MAX_DOUBLINGS.min(self.doublings + 1));
        }
    }

    fn begin_period(&mut self, doublings: u32) {
        *self = Backoff { doublings, ..Backoff::default() };
    }
}

/// It decides only how long a timer runs. A search fires timers at any moment, so this is no part of its states.
impl Hash for Backoff {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl fmt::Debug for Backoff {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Backoff").finish_non_exhaustive()
    }
}
