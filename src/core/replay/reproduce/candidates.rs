//! Runs the smaller cases that the shrinker proposes, and rejects those that could fail for another reason.

use super::{Reproduction, limit_after};
use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::faults::fault::{Fault, FaultKind};
use crate::properties::judge::CheckKind;
use crate::properties::property::When;
use crate::replay::programs::memo::Memo;
use crate::replay::shrink::{Mode, Progress, Ran, Shrinking};
use crate::run::case::{Base, Case, Failure, FaultInterval};
use crate::run::experiment::{End, Trial};
use crate::simulation::Engine;
use crate::sweep::search::is_unsafe;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, OnceLock, PoisonError};
use std::thread::{self, ThreadId};

pub(super) struct Candidates<'c> {
    reproduction: Reproduction<'c>,
    original: &'c Case,
    shrinking: &'c Shrinking<'c>,
    memo: &'c Memo,
    smallest: Smallest<'c>,
    /// The nodes that no candidate may remove for good.
    needed: Vec<NodeId>,
    /// No fault may begin earlier. The first run, of the original case, shows when the start-up ends.
    earliest: OnceLock<Time>,
    /// The time at which runs end, in nanoseconds.
    limit: AtomicU64,
    /// Whether a history violates safety. It is checked at the end, but the liveness phases add nothing to it.
    pub(super) is_of_history: bool,
}

impl<'c> Candidates<'c> {
    /// `sim` is the simulation after its set-up.
    pub(super) fn new(
        reproduction: Reproduction<'c>,
        original: &'c Case,
        sim: &Engine,
        shrinking: &'c Shrinking<'c>,
        memo: &'c Memo,
    ) -> Self {
        // A node that has run in the set-up or in a script cannot be left out.
        let has_run = sim.stepped || sim.stage.is_some();
        let mut needed =
            if has_run { sim.world().ids().collect() } else { sim.checking.kept_in_shrinking.clone() };
        needed.retain(|node| !removes_for_good(original, *node));

        let Reproduction { experiment, violated } = reproduction;
        Candidates {
            reproduction,
            original,
            shrinking,
            memo,
            smallest: Smallest::new(shrinking),
            needed,
            earliest: OnceLock::new(),
            limit: AtomicU64::new(u64::MAX),
            is_of_history: violated.when == CheckKind::History
                && is_unsafe(experiment, violated)
                && matches!(experiment.end, End::Settled { .. }),
        }
    }

    pub(super) fn run(&self, case: &Case, mode: Mode) -> Ran {
        let is_too_early = self.earliest.get().is_some_and(|earliest| first_fault(case) < *earliest);
        if is_too_early || self.needed.iter().any(|node| removes_for_good(case, *node)) {
            return Ran::default();
        }

        let is_cancelled = self.shrinking.is_cancelled;
        let mut trial = Trial { interrupted: Some(is_cancelled), ..self.reproduction.trial(case) };
        trial.limit = if self.is_of_history && mode == Mode::Quick {
            limit_after(Failure::from(self.reproduction.violated).time)
        } else {
            trial.limit.min(Time::from_nanoseconds(self.limit.load(Relaxed)))
        };

        let inspect = |sim: &Engine| _ = self.earliest.get_or_init(|| self.end_of_start_up(sim));
        let ran = self.memo.reuse(|| self.reproduction.repeat_trial(&trial, mode, &inspect));
        let ran = ran.only_if(|_| !is_cancelled());
        self.smallest.add(case, mode, &ran);
        ran
    }

    /// Ends the next runs soon after this time, if the property must always hold.
    pub(super) fn expect_violation(&self, at: Time) {
        if self.reproduction.violated.must_hold(When::Always) {
            self.limit.store(limit_after(at).as_nanoseconds(), Relaxed);
        }
    }

    /// Returns the end of a start-up that the original faults spare. A fault there may cause another failure.
    fn end_of_start_up(&self, sim: &Engine) -> Time {
        let is_spared = sim.spares_start_up() || sim.programs().have_kernel;
        match sim.world().ready_at() {
            Some(ready) if is_spared && ready <= first_fault(self.original) => ready,
            _ => Time::ZERO,
        }
    }
}

/// Returns whether a case leaves a node out, or stops it without a repair.
fn removes_for_good(case: &Case, node: NodeId) -> bool {
    let stops = |FaultInterval { until, fault, .. }: &FaultInterval| {
        until.is_none()
            && matches!(fault, Fault::Crash(hit) | Fault::Kill(hit) | Fault::Pause(hit) if *hit == node)
    };
    case.absent.contains(&node) || case.faults.iter().any(stops)
}

fn first_fault(case: &Case) -> Time {
    let timed = case.faults.iter().filter(|interval| interval.fault.kind() != Some(FaultKind::Threads));
    timed.map(|interval| interval.at).min().unwrap_or(Time::MAX)
}

/// The smallest case that shrinking has seen to fail, for its progress. Shrinking has several stages and starts, each with a best
/// case of its own. This one never grows.
struct Smallest<'s> {
    shrinking: &'s Shrinking<'s>,
    /// Only this thread reports, because it has the name of the test.
    caller: ThreadId,
    known: Mutex<Option<Known>>,
}

struct Known {
    progress: Progress,
    case: Case,
    target: Failure,
    /// The number of messages that the first run has lost or duplicated at random. They count as long as a case does not list them.
    unlisted: usize,
}

impl<'s> Smallest<'s> {
    fn new(shrinking: &'s Shrinking<'s>) -> Self {
        Smallest { shrinking, caller: thread::current().id(), known: Mutex::new(None) }
    }

    /// Counts a run, and reports the progress. The first run is that of the original case.
    fn add(&self, case: &Case, mode: Mode, ran: &Ran) {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        if known.is_none() {
            *known = ran.failure.clone().map(|target| Known {
                progress: Progress { runs: 0, items: usize::MAX },
                case: case.clone(),
                target,
                unlisted: ran.heard.unusual.len(),
            });
        }
        let Some(known) = &mut *known else { return };

        let items = case.items() + if case.base == Base::Drawn { known.unlisted } else { 0 };
        let fails = mode != Mode::Quick && ran.failure.as_ref().is_some_and(|it| it.is_like(&known.target));
        if fails && items <= known.progress.items {
            known.progress.items = items;
            known.case = case.clone();
        }

        // Runs that threads have made in vain count, too.
        known.progress.runs = (known.progress.runs + 1).min(self.shrinking.options.runs);
        if thread::current().id() == self.caller {
            (self.shrinking.progress)(known.progress, &known.case);
        }
    }
}
