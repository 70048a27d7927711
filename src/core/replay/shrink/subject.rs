//! The scenario that is shrunk, and the events that its runs may take.

use crate::base::time::Time;
use crate::faults::fault::Fault;
use crate::properties::property::Phase;
use crate::run::case::{Case, Failure};
use crate::run::heard::Heard;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, PoisonError};

/// How a case is run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    /// Liveness checks wait briefly and histories end early, so a violation needs a full run to confirm it.
    Quick,
    Full,
    /// Like `Full`, and records the run.
    Listening,
}

/// The result of a case.
#[derive(Default)]
pub(crate) struct Ran {
    pub(crate) failure: Option<Failure>,
    /// Empty without [`Mode::Listening`].
    pub(crate) heard: Heard,
    pub(crate) events: u64,
}

impl Ran {
    /// Drops the failure unless it `counts`.
    pub(crate) fn only_if(self, counts: impl Fn(&Failure) -> bool) -> Ran {
        Ran { failure: self.failure.filter(counts), ..self }
    }
}

/// While shrinking gains, it may go on up to so many events.
const MAX_EVENTS_WITH_GAINS: u64 = 3_000_000;

/// A budget of events. Unlike one of time, it gives the same result on each machine.
pub(crate) struct Budget {
    events: u64,
    max: u64,
    spent: AtomicU64,
    spent_at_gain: AtomicU64,
    /// The items and the operations of the smallest case so far.
    smallest: Mutex<(usize, usize)>,
}

impl Budget {
    pub(crate) fn new(events: u64) -> Budget {
        let smallest = Mutex::new((usize::MAX, 0));
        Budget { events, max: events, spent: 0.into(), spent_at_gain: 0.into(), smallest }
    }

    /// Lets gains renew it.
    pub(crate) fn with_gains(self) -> Budget {
        Budget { max: self.events.max(MAX_EVENTS_WITH_GAINS), ..self }
    }

    pub(crate) fn spend(&self, events: u64) {
        self.spent.fetch_add(events, Relaxed);
    }

    /// Renews the budget if a case that fails is the smallest so far.
    pub(super) fn reward(&self, case: &Case) {
        let size = (case.items(), case.operations.values().map(Vec::len).sum());
        let mut smallest = self.smallest.lock().unwrap_or_else(PoisonError::into_inner);
        if size < *smallest {
            *smallest = size;
            self.spent_at_gain.store(self.spent.load(Relaxed), Relaxed);
        }
    }

    pub(crate) fn has_spent(&self, percent: u64) -> bool {
        let spent = self.spent.load(Relaxed);
        let since_gain = spent - self.spent_at_gain.load(Relaxed);
        since_gain >= self.events / 100 * percent || spent >= self.max / 100 * percent
    }
}

/// The scenario to shrink.
#[derive(Clone, Copy)]
pub(crate) struct Subject<'s> {
    /// Runs a case. The caller spends its events, unless it has run the case ahead and in vain.
    /// The search for faults of threads also spends none on the two runs that only list the stalls of a case.
    pub(crate) run: &'s (dyn Fn(&Case, Mode) -> Ran + Sync + 's),
    pub(crate) budget: &'s Budget,
    /// Whether the property is violated by something that never happens. A missing node would then prove nothing.
    pub(crate) is_eventual: bool,
    /// Whether [`Mode::Quick`] saves time.
    pub(crate) waits: bool,
    /// Whether the check needs time to recover, before a fixed end of the run.
    pub(crate) needs_recovery: bool,
    /// The phase of a liveness property.
    pub(crate) phase: Option<Phase>,
    /// Returns whether a fault may take the place of others.
    pub(crate) permits: &'s (dyn Fn(&Fault) -> bool + Sync),
    /// Set if runs are as costly as those of programs. It is told when the next candidates should fail, and can end them sooner.
    pub(crate) expect: Option<&'s (dyn Fn(Time) + Sync)>,
}

impl Subject<'_> {
    /// Runs a case, and spends its events.
    pub(crate) fn spend(&self, case: &Case, mode: Mode) -> Ran {
        let ran = (self.run)(case, mode);
        self.budget.spend(ran.events);
        ran
    }

    pub(super) fn is_costly(&self) -> bool {
        self.expect.is_some()
    }

    pub(super) fn expect(&self, failure: &Failure) {
        self.expect.inspect(|expect| expect(failure.time));
    }
}
