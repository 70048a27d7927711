//! Runs cases that are to show a known violation again, for the shrinker and for explanations.

mod services;
mod smallest;
mod triggers;
mod walks;

use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::base::time::{Time, seconds};
use crate::faults::fault::{Fault, FaultKind};
use crate::properties::judge::{CheckKind, Checked, EarlyVerdict, violation_of};
use crate::properties::promise::Promise;
use crate::properties::property::When;
use crate::replay::programs::memo::Memo;
use crate::replay::programs::threads;
use crate::replay::shrink::{Budget, Mode, Ran, Shrinking, Shrunk, Subject, shrink};
use crate::run::case::{Case, Failure, FaultInterval};
use crate::run::experiment::{End, Experiment, Stop, Trial};
use crate::run::heard::{Heard, Listener};
use crate::simulation::Engine;
use crate::sweep::search::{Watchdog, is_unsafe};
use smallest::Smallest;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// A violation that further runs are to show.
#[derive(Clone, Copy)]
pub(crate) struct Reproduction<'r> {
    pub(super) experiment: &'r Experiment<'r>,
    pub(super) violated: &'r Checked,
}

impl<'r> Reproduction<'r> {
    pub(crate) fn new(experiment: &'r Experiment<'r>, violated: &'r Checked) -> Self {
        Reproduction { experiment, violated }
    }

    /// Returns the parameters of a run that is to violate the check again. If the property must always hold, the run ends
    /// when it is violated, or some time after the original violation.
    pub(super) fn trial<'t>(&'t self, case: &'t Case) -> Trial<'t> {
        let violated = self.violated;
        let breach = violated.breach.as_ref().filter(|_| violated.must_hold(When::Always));
        let limit = breach.map_or(Time::MAX, |breach| limit_after(breach.at));
        Trial { stop: Stop::At(&violated.name), limit, ..Trial::case(case) }
    }

    /// Runs a case. Returns how it violates the check, if it does, and a recording of the run if `listens`. The reason
    /// has ids.
    pub(super) fn repeat(&self, case: &Case, listens: bool) -> (Option<Failure>, Heard) {
        let ran = self.repeat_trial(&self.trial(case), if listens { Mode::Listening } else { Mode::Full });
        (ran.failure, ran.heard)
    }

    pub(super) fn repeat_trial(&self, trial: &Trial<'_>, mode: Mode) -> Ran {
        self.repeat_and_inspect(trial, mode, &|_| {})
    }

    /// Like [`repeat_trial`](Self::repeat_trial), but shows the end of the run to `inspect`.
    fn repeat_and_inspect(&self, trial: &Trial<'_>, mode: Mode, inspect: &dyn Fn(&Engine)) -> Ran {
        let watchdog = Watchdog::new(&|| true);
        let count = || watchdog.tick() || trial.is_interrupted();
        let counted = Trial { interrupted: Some(&count), ..*trial };
        let early_verdict = if mode == Mode::Quick { EarlyVerdict::Always } else { EarlyVerdict::Never };

        let mut listener = None;
        let run = self.experiment.run_with_early_verdict(&counted, early_verdict, &mut |sim| {
            sim.detach_all();
            listener = (mode == Mode::Listening).then(|| sim.observe(Listener::default()));
        });
        let Ok((sim, checks)) = run else { return Default::default() };
        inspect(&sim);
        let same = violation_of(&checks, &self.violated.name);
        let heard = listener.map(|listener| sim.observer(listener).heard(&sim)).unwrap_or_default();
        Ran { failure: same.map(Failure::from), heard, events: watchdog.events() }
    }

    /// Returns how a case violates the check, with names.
    pub(super) fn named_failure(&self, trial: &Trial<'_>) -> Option<Failure> {
        let run = self.experiment.run(trial, &mut Engine::detach_all).ok()?;
        violation_of(&run.checks, &self.violated.name).map(Failure::from)
    }

    /// Shrinks a case. Returns `None` if the violation does not occur again.
    pub(crate) fn shrink(&self, case: &Case, shrinking: &Shrinking<'_>, memo: &Memo) -> Option<Shrunk> {
        let Reproduction { experiment, violated } = *self;
        let case = &up_to_violation(case, violated);
        let is_cancelled = shrinking.is_cancelled;
        let budget = Budget::new(shrinking.events).with_gains();
        let is_stopped = || budget.has_spent(100) || (shrinking.is_stopped)();
        let shrinking = &Shrinking { is_stopped: &is_stopped, ..*shrinking };
        let smallest = Smallest::new(shrinking);

        let sim = caught(|| (experiment.scenario)(case.seed)).ok()?;
        let programs = sim.programs();
        // A node that has run in the set-up or in a script cannot be left out.
        let has_run = sim.stepped || sim.stage.is_some();
        let kept =
            &if has_run { sim.world().ids().collect() } else { sim.checking.kept_in_shrinking.clone() };
        let removed = removed_for_good(case, kept);

        // A fault that moves into the start-up may cause another failure. The first run, of the whole case, shows when that ends.
        let (first, earliest) = (first_fault(case), OnceLock::new());
        let inspect = |sim: &Engine| {
            let is_spared = sim.spares_start_up() || programs.have_kernel;
            let ready = sim.world().ready_at().filter(|ready| is_spared && *ready <= first);
            earliest.get_or_init(|| ready.unwrap_or(Time::ZERO));
        };
        // A history is checked at the end of its run, but the liveness phases add nothing to its violation.
        let is_of_history = violated.when == CheckKind::History
            && is_unsafe(experiment, violated)
            && matches!(experiment.end, End::Settled { .. });
        let limit = AtomicU64::new(u64::MAX);
        let expect = |at: Time| {
            if violated.must_hold(When::Always) {
                limit.store(limit_after(at).as_nanoseconds(), Relaxed);
            }
        };
        let run = |case: &Case, mode: Mode| -> Ran {
            let is_too_early = earliest.get().is_some_and(|earliest| first_fault(case) < *earliest);
            if is_too_early || removed_for_good(case, kept).iter().any(|node| !removed.contains(node)) {
                return Default::default();
            }
            let mut trial = Trial { interrupted: Some(is_cancelled), ..self.trial(case) };
            trial.limit = trial.limit.min(Time::from_nanoseconds(limit.load(Relaxed)));
            if is_of_history && mode == Mode::Quick {
                trial.limit = limit_after(Failure::from(violated).time);
            }
            let ran = memo.reuse(|| self.repeat_and_inspect(&trial, mode, &inspect));
            let ran = ran.only_if(|_| !is_cancelled());
            smallest.add(case, mode, &ran);
            ran
        };

        let is_eventual = !violated.must_hold(When::Always);
        let allowed = experiment.faults.allowed(sim.world());
        let allowed = allowed.with_targets_of(experiment.faults.nemesis.as_ref(), &case.plan());
        let permits = |fault: &_| allowed.permits(fault);
        let waits = |promise: &Promise<'_>| promise.name() == violated.name && !promise.watch().is_zero();
        let needs_recovery = matches!(experiment.end, End::At(_))
            && (violated.must_hold(When::EventuallyAfterHeal) || experiment.promises.iter().any(waits));
        let phase = experiment.phase_of(&violated.name);
        let expect = programs.are_costly.then_some(&expect as _);
        let subject = Subject {
            run: &run,
            budget: &budget,
            is_eventual,
            waits: (violated.must_hold(When::EventuallyAfterHeal) || is_of_history) && !programs.are_costly,
            needs_recovery,
            phase,
            permits: &permits,
            expect,
        };

        let shrink_rest = |subject: Subject<'_>, case: &Case, shrinking: &Shrinking<'_>| match sim
            .world()
            .has_async_nodes()
        {
            true => services::shrink(*self, subject, case, &sim, shrinking),
            false => shrink(&subject, case, shrinking.options, shrinking.is_stopped),
        };
        let minimize = |case: &Case| match programs.have_kernel {
            true => threads::shrink(subject, case, shrinking, &shrink_rest),
            false => shrink_rest(subject, case, shrinking),
        };
        let shrunk = match sim.has_triggers() && case.redrawn_from().is_none() {
            true => triggers::shrink(*self, case, &minimize)?,
            false => minimize(case)?,
        };

        let trial = Trial { interrupted: Some(is_cancelled), ..self.trial(&shrunk.case) };
        let named = memo.reuse(|| self.named_failure(&trial)).filter(|_| !is_cancelled());
        Some(Shrunk { failure: named.unwrap_or(shrunk.failure), ..shrunk })
    }
}

/// Leaves out the faults after a violation of safety. A run that goes on has aimed faults there, which one that stops has not, and both
/// must shrink alike.
fn up_to_violation(case: &Case, violated: &Checked) -> Case {
    let mut case = case.clone();
    if let Some(breach) = &violated.breach
        && violated.must_hold(When::Always)
    {
        case.faults.retain(|interval| interval.at <= breach.at);
    }
    case
}

/// Returns the [kept](Engine::keep_in_shrinking) nodes that a case leaves out, or stops without a repair.
fn removed_for_good(case: &Case, kept: &[NodeId]) -> Vec<NodeId> {
    let stops = |interval: &&FaultInterval| {
        matches!(interval.fault, Fault::Crash(_) | Fault::Kill(_) | Fault::Pause(_))
    };
    let stopped = case.faults.iter().filter(stops).filter(|interval| interval.until.is_none());
    let removed = stopped.filter_map(|interval| interval.fault.node()).chain(case.absent.iter().copied());
    removed.filter(|node| kept.contains(node)).collect()
}

/// Returns the end of a run that is to repeat a violation of this time.
fn limit_after(violation: Time) -> Time {
    violation + violation.since(Time::ZERO) / 2 + seconds(1)
}

fn first_fault(case: &Case) -> Time {
    let timed = case.faults.iter().filter(|interval| interval.fault.kind() != Some(FaultKind::Threads));
    timed.map(|interval| interval.at).min().unwrap_or(Time::MAX)
}
