//! Runs cases that are to show a known violation again, for the shrinker and for explanations.

use super::experiment::{End, Experiment, Stop, Trial};
use super::finding::Memo;
use super::shrink::{Case, Failure, Heard, Listener, Options, Progress, Shrinking, Shrunk, Subject, shrink};
use super::threads::{self, Happened};
use crate::base::caught::caught;
use crate::base::time::{Time, seconds};
use crate::faults::fault::FaultKind;
use crate::judging::judge::Checked;
use crate::judging::promise::Promise;
use crate::judging::property::When;
use crate::simulation::Engine;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

impl Experiment<'_> {
    /// Returns the parameters of a run that is to violate `violated` again. If the property must always hold, the run ends
    /// when it is violated, or some time after the original violation.
    pub(super) fn trial_of<'t>(&self, case: &'t Case, violated: &'t Checked) -> Trial<'t> {
        let breach = violated.breach.as_ref().filter(|_| violated.must_hold(When::Always));
        let limit = breach.map_or(Time::MAX, |breach| limit_after(breach.at));
        Trial { stop: Stop::At(&violated.name), limit, ..Trial::case(case) }
    }

    /// Runs a case. Returns how it violates `violated`, if it does, and a recording of the run if `listens`. The reason
    /// has ids.
    pub(super) fn repeat(&self, case: &Case, violated: &Checked, listens: bool) -> (Option<Failure>, Heard) {
        self.repeat_trial(&self.trial_of(case, violated), violated, listens)
    }

    pub(super) fn repeat_trial(
        &self,
        trial: &Trial<'_>,
        violated: &Checked,
        listens: bool,
    ) -> (Option<Failure>, Heard) {
        self.repeat_and_inspect(trial, violated, listens, &|_| {}).0
    }

    /// Like [`repeat_trial`](Self::repeat_trial), but also returns the faults of threads, and shows the end of the run to `inspect`.
    fn repeat_and_inspect(
        &self,
        trial: &Trial<'_>,
        violated: &Checked,
        listens: bool,
        inspect: &dyn Fn(&Engine),
    ) -> ((Option<Failure>, Heard), Happened) {
        let mut listener = None;
        let run = self.run_with_ids(trial, &mut |sim| {
            sim.detach_all();
            listener = listens.then(|| sim.observe(Listener::default()));
        });
        let Ok((sim, checks)) = run else { return Default::default() };
        inspect(&sim);
        let same = checks.iter().find(|check| check.name == violated.name && !check.holds());
        let listener = listener.map(|listener| sim.observer(listener));
        let (heard, happened) = listener.map(|it| (it.heard(&sim), it.threads.clone())).unwrap_or_default();
        ((same.map(Failure::of), heard), happened)
    }

    /// Shrinks a case that violates `violated`. Returns `None` if the violation does not occur again.
    pub fn shrink(
        &self,
        case: &Case,
        violated: &Checked,
        options: Options,
        progress: &(dyn Fn(Progress) + Sync),
        interrupted: &(dyn Fn() -> bool + Sync),
    ) -> Option<Shrunk> {
        self.shrink_within(
            case,
            violated,
            &Shrinking { progress, is_stopped: interrupted, ..Shrinking::new(options) },
            &Memo::default(),
        )
    }

    pub(super) fn shrink_within(
        &self,
        case: &Case,
        violated: &Checked,
        shrinking: &Shrinking<'_>,
        memo: &Memo,
    ) -> Option<Shrunk> {
        let is_cancelled = shrinking.is_cancelled;

        // A fault that moves into the start-up may cause another failure. The first run, of the whole case, shows when that ends.
        let (first, earliest) = (first_fault(case), OnceLock::new());
        let inspect = |sim: &Engine| {
            let is_spared = sim.spares_start_up() || sim.world().has_programs();
            let ready = sim.world().ready_at().filter(|ready| is_spared && *ready <= first);
            earliest.get_or_init(|| ready.unwrap_or(Time::ZERO));
        };
        let limit = AtomicU64::new(u64::MAX);
        let expect = |at: Time| {
            if violated.must_hold(When::Always) {
                limit.store(limit_after(at).as_nanoseconds(), Relaxed);
            }
        };
        let repeat = |case: &Case, listens: bool| -> ((Option<Failure>, Heard), Happened) {
            if earliest.get().is_some_and(|earliest| first_fault(case) < *earliest) {
                return Default::default();
            }
            let mut trial = Trial { interrupted: Some(is_cancelled), ..self.trial_of(case, violated) };
            trial.limit = trial.limit.min(Time::from_nanoseconds(limit.load(Relaxed)));
            let ((failure, heard), happened) =
                memo.reuse(|| self.repeat_and_inspect(&trial, violated, listens, &inspect));
            ((failure.filter(|_| !is_cancelled()), heard), happened)
        };
        let run = |case: &Case, listens: bool| repeat(case, listens).0;
        let watch = |case: &Case| {
            let ((failure, _), happened) = repeat(case, true);
            (failure, happened)
        };

        let is_eventual = !violated.must_hold(When::Always);
        let sim = caught(|| (self.scenario)(case.seed)).ok()?;
        let allowed = self.faults.allowed(sim.world());
        let allowed = allowed.with_targets_of(self.faults.nemesis.as_ref(), &case.plan());
        let permits = |fault: &_| allowed.permits(fault);
        let waits = |promise: &Promise<'_>| promise.name() == violated.name && !promise.watch().is_zero();
        let needs_recovery = matches!(self.end, End::At(_))
            && (violated.must_hold(When::EventuallyAfterHeal) || self.promises.iter().any(waits));
        let phase = self.phase_of(&violated.name);
        let expect = sim.world().has_programs().then_some(&expect as _);
        let subject = Subject { run: &run, is_eventual, needs_recovery, phase, permits: &permits, expect };

        let shrink_rest = |subject: Subject<'_>, case: &Case, shrinking: &Shrinking<'_>| match sim
            .world()
            .has_async_nodes()
        {
            true => self.shrink_service(subject, case, violated, &sim, shrinking),
            false => shrink(&subject, case, shrinking.options, shrinking.progress, shrinking.is_stopped),
        };
        let minimize = |case: &Case| match sim.world().has_programs() {
            true => threads::shrink(subject, &watch, case, shrinking, &shrink_rest),
            false => shrink_rest(subject, case, shrinking),
        };
        let shrunk = match sim.has_triggers() && case.redrawn_from().is_none() {
            true => self.shrink_with_triggers(case, violated, &minimize)?,
            false => minimize(case)?,
        };

        let trial = Trial { interrupted: Some(is_cancelled), ..self.trial_of(&shrunk.case, violated) };
        let named = memo.reuse(|| self.named_failure(&trial, violated)).filter(|_| !is_cancelled());
        Some(Shrunk { failure: named.unwrap_or(shrunk.failure), ..shrunk })
    }
}

/// Returns the end of a run that is to repeat a violation of this time.
fn limit_after(violation: Time) -> Time {
    violation + violation.since(Time::ZERO) / 2 + seconds(1)
}

fn first_fault(case: &Case) -> Time {
    let timed = case.faults.iter().filter(|spell| spell.fault.kind() != Some(FaultKind::Threads));
    timed.map(|spell| spell.at).min().unwrap_or(Time::MAX)
}
