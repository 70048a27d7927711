//! The effects that handlers request, and the environment that answers them during a call.

use super::disk::{Disk, DiskEvent};
use super::forecast::Forecast;
use super::mail::Letter;
use super::request::RequestId;
use super::schedule::Scheduled;
use super::storage::{Storage, Write};
use super::timing::Timing;
use super::value::{AnyValue, Held};
use crate::base::distribution::Distribution;
use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::faults::fault::{Fault, ThreadFault};
use std::cell::Cell;
use std::fmt;
use std::mem::ManuallyDrop;
use std::sync::Arc;
use std::time::Duration;

/// The fact behind [`Context::show_queue_capacity`](super::process::Context::show_queue_capacity).
#[derive(Clone, Debug, Hash)]
pub(crate) struct QueueCapacity(pub u64);

/// The fact behind [`Context::report_progress`](super::process::Context::report_progress).
#[derive(Clone, Debug, Hash)]
pub(crate) struct Progress(pub RequestId, pub String);

/// The fact of where the tasks of an async node wait.
#[derive(Clone, Debug, Hash)]
pub(crate) struct WaitingTasks(pub String);

/// The outcome of a client's operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "data", derive(serde::Serialize))]
#[cfg_attr(feature = "data", serde(rename_all = "lowercase"))]
pub enum Outcome {
    /// The operation took effect.
    Ok,
    /// The operation did not take effect, and never will.
    Failed,
    /// No reply came in time. The operation may have taken effect, or may still do so.
    Unknown,
}

/// A fact about an operation that its invocation and its outcome do not show. See [`Context::mark`](crate::process::Context::mark).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Mark {
    /// The operation was invoked on a schedule, without waiting for earlier ones. A client without this mark stops asking during an
    /// outage, so its availability is measured as a fraction of time.
    OpenLoop,
    /// If the operation [fails](Outcome::Failed), the application has refused it by its own rules, as a bank refuses an overdraft.
    /// It counts as served, while other failures count as unavailable. Set it no later than the handler that records the response.
    Refused,
    /// A consumer is to process the operation later. The producer sets it at the invocation.
    Queued,
    /// A consumer has finished a [queued](Mark::Queued) operation. The first such mark counts.
    Processed,
    /// The operation is a guess, as for encrypted traffic. Measures that include it are labelled as estimates.
    Estimated,
    /// It has turned out to be no operation of its own, such as a statement of a transaction. Measures leave it out.
    Withdrawn,
    /// It is a write, and another write of its key was made without knowledge of it, or the other way round.
    Conflicting,
}

impl Mark {
    /// Refusals count for progress, and a verdict must not depend on observers.
    pub(crate) fn is_recorded(self, is_observed: bool, is_timed: impl FnOnce() -> bool) -> bool {
        is_observed || self == Mark::Refused && is_timed()
    }
}

/// The deadline of operations, unless one is set or their client's timeout is longer.
pub(crate) const DEFAULT_DEADLINE: Duration = Duration::from_secs(1);

/// The time for which a client waits for one attempt of an operation. Observers get it as a fact.
#[derive(Clone, Copy, Debug, Hash)]
pub(crate) struct AttemptTimeout {
    pub operation: u64,
    pub timeout: Duration,
}

/// The attempts after which a client gives up an operation. Observers get it as a fact.
#[derive(Clone, Copy, Debug, Hash)]
pub(crate) struct AttemptLimit {
    pub operation: u64,
    pub attempts: u32,
    pub timeout: Duration,
}

/// The fact that the next invocation of a client is another attempt of an earlier operation.
#[derive(Clone, Copy, Debug, Hash)]
pub(crate) struct Retry {
    pub earlier: u64,
    pub operation: u64,
}

/// The kind of a limit on what a run says about a real system. See [`Context::caveat`](crate::process::Context::caveat).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "data", serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Caveat {
    /// A process used something that the simulator does not support.
    NotSimulated,
    /// A process used something that may differ between runs or machines.
    MayDiffer,
    /// A process wrote a record for a check, such as an assertion, that cannot be read. It may have been a violation.
    Unreadable,
    /// A program has failed, which is no violation because its restart policy starts it again.
    Restarted,
    /// A check may have missed something that a process did, such as output that is still in a buffer.
    NotChecked,
}

impl fmt::Display for Caveat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Caveat::NotSimulated => "not simulated",
            Caveat::MayDiffer => "may differ between runs or machines",
            Caveat::Unreadable => "unreadable",
            Caveat::Restarted => "restarted by policy",
            Caveat::NotChecked => "not checked",
        })
    }
}

/// An effect requested by a handler.
#[derive(Clone, Debug)]
pub(crate) enum Effect {
    Send {
        to: NodeId,
        letter: Letter,
    },
    SetTimer {
        slot: usize,
        after: Duration,
        /// Whether a pause suspends the timer.
        is_work: bool,
    },
    CancelTimer {
        slot: usize,
    },
    /// `writes` is the number of writes to wait for, set by the world. A sync without writes takes no time.
    Sync {
        writes: usize,
    },
    Other(Other),
}

#[derive(Clone, Debug)]
pub(crate) enum Other {
    Write(Write),
    Note(String),
    Fact(Arc<dyn AnyValue>),
    Invoke {
        operation: u64,
        value: Held,
    },
    Respond {
        operation: u64,
        outcome: Outcome,
        value: Held,
    },
    Gauge {
        name: &'static str,
        value: u64,
        is_durable: bool,
    },
    Disk(DiskEvent),
    Caveat(Caveat, String),
    /// The last effect, after a sync that must not block its node. When the sync is complete, the world hands the process the message [`Synced`].
    Resume,
    Mark(RequestId, Mark),
    Timeout(AttemptTimeout),
    Timing(Timing),
}

impl Effect {
    /// Returns true only if it has nothing to drop.
    #[inline]
    pub(crate) fn is_plain(&self) -> bool {
        match self {
            Effect::Send { .. }
            | Effect::SetTimer { .. }
            | Effect::CancelTimer { .. }
            | Effect::Sync { .. } => true,
            Effect::Other(other) => {
                matches!(other, Other::Gauge { .. } | Other::Mark(..) | Other::Timeout(_) | Other::Timing(_))
            }
        }
    }

    pub(crate) fn is_resume(&self) -> bool {
        matches!(self, Effect::Other(Other::Resume))
    }
}

/// See [`Other::Resume`].
#[derive(Clone, Debug, Hash)]
pub(crate) struct Synced;

/// Clocks and random numbers for a running handler.
pub(crate) trait Environment {
    /// Returns the time on the node's wall clock, or `None` under exhaustive search.
    fn now(&self) -> Option<Time>;
    /// Returns the time on the node's monotonic clock, or `None` under exhaustive search.
    fn monotonic(&self) -> Option<Time> {
        self.now()
    }
    /// Returns how long the node has been paused, on its monotonic clock.
    fn paused(&self) -> Duration {
        Duration::ZERO
    }
    /// Like `now`, in nanoseconds, and negative before the start of the run.
    fn signed_now(&self) -> Option<i128> {
        self.now().map(|now| now.as_nanoseconds().into())
    }
    /// Returns how the node's disk behaves now.
    fn disk(&self) -> Disk {
        Disk::default()
    }
    /// See [`ip_faults`](super::process::ip_faults).
    fn ip_faults(&self) -> &[Fault] {
        &[]
    }
    /// See [`thread_faults`](super::process::thread_faults).
    fn thread_faults(&self) -> &[(NodeId, ThreadFault)] {
        &[]
    }
    /// Returns a number below `bound`, which is at least 1.
    fn choose(&mut self, bound: u32) -> u32;
    /// Returns true with probability `numerator / denominator`, which is neither 0 nor 1.
    fn chance(&mut self, numerator: u32, denominator: u32) -> bool {
        self.choose(denominator) < numerator
    }
    /// Returns a span drawn from `distribution`.
    fn sample(&mut self, distribution: &Distribution) -> Duration;
    /// Returns the random number at an address of this node as a client, or `None` under exhaustive search.
    fn client_number(&mut self, address: u64) -> Option<u64>;
    /// Returns this node's first scheduled operation whose number is at least the given one.
    fn next_operation(&self, _: u64) -> Scheduled {
        Scheduled::Unrestricted
    }
    /// Returns whether this node has a schedule whose operations do not wait for earlier ones.
    fn replays_requests(&self) -> bool {
        false
    }
    /// Returns the seed and the true time, or `None` outside a timed simulation.
    fn position(&self) -> Option<(u64, Time)> {
        None
    }
    /// Returns whether clients are to stop.
    fn is_draining(&self) -> bool {
        false
    }
    /// Returns whether notes, gauges and marks are recorded.
    fn observed(&self) -> bool;
    /// Returns whether an observer wants states, as a trace does.
    fn traced(&self) -> bool {
        false
    }

    /// Returns whether the run is compared with another one, step by step.
    fn compared(&self) -> bool {
        false
    }
    /// Updates the forecast of an earlier event to the answers that this environment is going to give.
    fn forecast(&self, _: &mut Forecast) {
        unreachable!("only async nodes ask, and they run in no other process")
    }
}

/// The names of all nodes.
pub(crate) trait Names: Send + Sync {
    fn name(&self, node: NodeId) -> String;
    fn share(&self) -> Arc<dyn Names>;
}

/// Nodes that are called by their ids, outside the simulator.
pub(crate) struct Nameless;

impl Names for Nameless {
    fn name(&self, node: NodeId) -> String {
        node.to_string()
    }
    fn share(&self) -> Arc<dyn Names> {
        Arc::new(Nameless)
    }
}

/// The part of a [`Context`](crate::process::Context) that does not depend on the process.
pub(crate) struct Core<'a> {
    pub(crate) id: NodeId,
    pub(crate) environment: &'a mut dyn Environment,
    pub(crate) storage: &'a mut Arc<Storage>,
    pub(crate) effects: &'a mut Vec<Effect>,
    /// The number of nodes.
    pub(crate) count: usize,
    pub(crate) names: &'a dyn Names,
    /// Whether the handler has written or requested a sync.
    pub(crate) stores: &'a Cell<bool>,
}

impl Core<'_> {
    /// Returns a core to lend to a handler, which keeps it for its whole lifetime.
    pub(crate) fn reborrow(&mut self) -> Core<'_> {
        let Core { id, count, names, stores, .. } = *self;
        let environment = &mut *self.environment;
        Core { id, environment, storage: self.storage, effects: self.effects, count, names, stores }
    }

    #[inline]
    pub(crate) fn mark(&mut self, operation: RequestId, mark: Mark) {
        if mark.is_recorded(self.environment.observed(), || self.environment.position().is_some()) {
            self.request(Other::Mark(operation, mark));
        }
    }

    #[cold]
    pub(crate) fn report_attempt_limit(&mut self, limit: AttemptLimit) {
        if self.environment.observed() {
            self.request(Other::Fact(Arc::new(limit)));
        }
    }

    #[cold]
    pub(crate) fn report_retry(&mut self, retry: Retry) {
        if self.environment.observed() {
            self.request(Other::Fact(Arc::new(retry)));
        }
    }

    #[inline]
    pub(crate) fn report_timeout(&mut self, operation: u64, timeout: Duration) {
        if timeout > DEFAULT_DEADLINE && self.environment.observed() {
            self.request(Other::Timeout(AttemptTimeout { operation, timeout }));
        }
    }

    pub(crate) fn store(&mut self, write: Write) {
        self.stores.set(true);
        Arc::make_mut(self.storage).show(write.clone());
        self.request(Other::Write(write));
    }

    #[inline(always)]
    pub(crate) fn request(&mut self, other: Other) {
        self.push(Effect::Other(other));
    }

    /// Appends an effect. `Vec::push` would build it on the stack, to drop it if growing panics, and copying it from there stalls the CPU.
    #[inline(always)]
    pub(crate) fn push(&mut self, effect: Effect) {
        let effect = ManuallyDrop::new(effect);
        let effects = &mut *self.effects;
        // Unlike `if`, this tells the compiler that there is room.
        while effects.len() == effects.capacity() {
            grow(effects);
        }
        effects.push(ManuallyDrop::into_inner(effect));
    }
}

#[cold]
fn grow(effects: &mut Vec<Effect>) {
    effects.reserve(1);
}
