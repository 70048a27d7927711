//! Runs cases that are to show a known violation again, for the shrinker and for explanations.

mod candidates;
mod services;
mod triggers;
mod walks;

use crate::base::caught::caught;
use crate::base::time::{Time, seconds};
use crate::properties::judge::{Checked, EarlyVerdict, violation_of};
use crate::properties::property::When;
use crate::replay::programs::memo::Memo;
use crate::replay::programs::threads;
use crate::replay::shrink::{Budget, Mode, Ran, Shrinking, Shrunk, Subject, shrink};
use crate::run::case::{Case, Failure};
use crate::run::experiment::{End, Experiment, Stop, Trial};
use crate::run::heard::{Heard, Listener};
use crate::simulation::Engine;
use crate::sweep::search::Watchdog;
use candidates::Candidates;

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
        let limit = self.unsafe_at().map_or(Time::MAX, limit_after);
        Trial { stop: Stop::At(&self.violated.name), limit, ..Trial::case(case) }
    }

    /// Returns the time of the violation, if the property must always hold.
    fn unsafe_at(&self) -> Option<Time> {
        if !self.violated.must_hold(When::Always) {
            return None;
        }
        Some(self.violated.breach.as_ref()?.at)
    }

    /// Runs a case. Returns how it violates the check, if it does, and a recording of the run if `listens`. The reason
    /// has ids.
    pub(super) fn repeat(&self, case: &Case, listens: bool) -> (Option<Failure>, Heard) {
        let mode = if listens { Mode::Listening } else { Mode::Full };
        let ran = self.repeat_trial(&self.trial(case), mode, &|_| {});
        (ran.failure, ran.heard)
    }

    /// Runs a trial, and shows the end of the run to `inspect`.
    fn repeat_trial(&self, trial: &Trial<'_>, mode: Mode, inspect: &dyn Fn(&Engine)) -> Ran {
        let watchdog = Watchdog::new(&|| true);
        let count = || watchdog.tick() || trial.is_interrupted();
        let counted = Trial { interrupted: Some(&count), ..*trial };
        let early_verdict = if mode == Mode::Quick { EarlyVerdict::Always } else { EarlyVerdict::Never };

        let run = self.experiment.run_with_early_verdict(&counted, early_verdict, &mut |sim| {
            sim.detach_all();
            if mode == Mode::Listening {
                sim.observe(Listener::default());
            }
        });
        let Ok((sim, checks)) = run else { return Default::default() };
        inspect(&sim);
        let same = violation_of(&checks, &self.violated.name);
        let heard = if mode == Mode::Listening { Heard::of(&sim) } else { Heard::default() };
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

        // A run that goes on after its violation has more aimed faults than one that stops, but must shrink alike.
        let mut case = case.clone();
        if let Some(at) = self.unsafe_at() {
            case.faults.retain(|interval| interval.at <= at);
        }

        let budget = Budget::new(shrinking.events).with_gains();
        let is_stopped = || budget.has_spent(100) || (shrinking.is_stopped)();
        let shrinking = &Shrinking { is_stopped: &is_stopped, ..*shrinking };

        let sim = caught(|| (experiment.scenario)(case.seed)).ok()?;
        let candidates = Candidates::new(*self, &case, &sim, shrinking, memo);
        let allowed = experiment.faults.allowed(sim.world());
        let allowed = allowed.with_targets_of(experiment.faults.nemesis.as_ref(), &case.plan());

        let is_costly = sim.programs().are_costly;
        let subject = Subject {
            run: &|case, mode| candidates.run(case, mode),
            budget: &budget,
            is_eventual: !violated.must_hold(When::Always),
            waits: (violated.must_hold(When::EventuallyAfterHeal) || candidates.is_of_history) && !is_costly,
            needs_recovery: self.needs_recovery(),
            phase: experiment.phase_of(&violated.name),
            permits: &|fault| allowed.permits(fault),
            expect: if is_costly { Some(&|at| candidates.expect_violation(at)) } else { None },
        };
        let mut shrunk = self.minimize(subject, &case, &sim, shrinking)?;

        let trial = Trial { interrupted: Some(shrinking.is_cancelled), ..self.trial(&shrunk.case) };
        if let Some(named) = memo.reuse(|| self.named_failure(&trial))
            && !(shrinking.is_cancelled)()
        {
            shrunk.failure = named;
        }
        Some(shrunk)
    }

    /// Shrinks in the stages that the nodes of `sim` need: triggers around threads around all else.
    fn minimize(
        self,
        subject: Subject<'_>,
        case: &Case,
        sim: &Engine,
        shrinking: &Shrinking<'_>,
    ) -> Option<Shrunk> {
        let shrink_rest = |subject: Subject<'_>, case: &Case, shrinking: &Shrinking<'_>| {
            if sim.world().has_async_nodes() {
                return services::shrink(self, subject, case, sim, shrinking);
            }
            shrink(&subject, case, shrinking.options, shrinking.is_stopped)
        };
        let shrink_threads = |case: &Case| {
            if sim.programs().have_kernel {
                return threads::shrink(subject, case, shrinking, &shrink_rest);
            }
            shrink_rest(subject, case, shrinking)
        };

        if sim.has_triggers() && case.redrawn_from().is_none() {
            return triggers::shrink(self, case, &shrink_threads);
        }
        shrink_threads(case)
    }

    /// Returns whether the check needs time to recover, before a fixed end of the run.
    fn needs_recovery(&self) -> bool {
        let mut own = self.experiment.promises.iter().filter(|promise| promise.name() == self.violated.name);
        let waits = own.any(|promise| !promise.watch.is_zero());
        matches!(self.experiment.end, End::At(_))
            && (waits || self.violated.must_hold(When::EventuallyAfterHeal))
    }
}

/// Returns the end of a run that is to repeat a violation of this time.
fn limit_after(violation: Time) -> Time {
    violation + violation.since(Time::ZERO) / 2 + seconds(1)
}
