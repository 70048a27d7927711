//! The verdicts at the end of a run, and the evidence for them.

use super::naming::Naming;
use super::phases::{Purpose, Runner};
use crate::base::caught::{Panic, caught};
use crate::base::sorted::Set;
use crate::base::time::{Time, format_span};
use crate::properties::inconclusive::{Inconclusive, Lack};
use crate::properties::judge::{
    Breach, CUT, CheckKind, Checked, Conclusion, EarlyVerdict, Judge, NAMES_LIMIT,
};
use crate::properties::origin::{Origin, ViolationKind};
use crate::properties::promise::{Ended, Promise};
use crate::properties::property::{Property, When};
use crate::run::experiment::{
    BECOMES_READY, End, Experiment, NO_PANIC, NO_SPIN, OnEvent, Reporting, SCRIPT_PASSES, Stop, Trial,
};
use crate::simulation::Engine;
use crate::world::World;
use std::any::Any;

/// The verdicts of a run: those of properties, then built-in ones, then those of promises.
pub(crate) struct Judgement {
    pub(crate) checks: Vec<Checked>,
    /// See [`Run::story`](crate::run::experiment::Run::story).
    pub(super) story: String,
    pub(crate) evidence: Evidence,
}

/// The evidence for the verdicts of a run.
#[derive(Default)]
pub(crate) struct Evidence {
    /// For each verdict, why the run has not exercised its check.
    pub(crate) inconclusive: Vec<Option<Inconclusive>>,
    /// The process types that properties have looked up in vain.
    pub(crate) absent_types: Set<&'static str>,
}

/// A verdict, and why the run has not exercised its check.
struct Verdict {
    check: Checked,
    inconclusive: Option<Inconclusive>,
}

/// Attaches the observers of the promises, and returns their indices.
pub(crate) fn observe_promises(experiment: &Experiment<'_>, sim: &mut Engine) -> Vec<usize> {
    sim.checking.has_partial_history = sim.checking.has_invoked;
    experiment.promises.iter().map(|promise| sim.observe_any(promise.observer())).collect()
}

impl Judgement {
    /// Runs a new simulation to its end, and puts the names of nodes into the reasons that its last state shows.
    pub(super) fn run_and_name(
        experiment: &Experiment<'_>,
        sim: &mut Engine,
        trial: &Trial<'_>,
        planned_repair: Time,
        reporting: Reporting<'_>,
    ) -> Judgement {
        let naming = Naming { experiment, reporting };
        let is_cancelled = sim.programs().is_cancelled;
        let on_violation = |mut violated: Checked, world: &World| {
            if let Some(at_once) = reporting.at_once
                && (reporting.is_wanted)(&violated.name)
                && !is_cancelled()
            {
                naming.in_state(world, &mut violated);
                at_once(violated);
            }
        };
        let mut judge = Judge::new(&experiment.properties, planned_repair);
        judge.on_violation = Some(&on_violation);

        let observers = observe_promises(experiment, sim);
        let on_event = reporting.on_event;
        let mut judgement =
            Judgement::run_to_end(experiment, sim, trial, planned_repair, judge, &observers, on_event);
        naming.at_end(sim, planned_repair, &observers, &mut judgement.checks);
        judgement
    }

    /// Runs a simulation on to its end. Reasons have the ids of nodes.
    /// `judge` has judged the run so far, and `observers` are the indices from [`observe_promises`].
    pub(crate) fn run_to_end(
        experiment: &Experiment<'_>,
        sim: &mut Engine,
        trial: &Trial<'_>,
        planned_repair: Time,
        mut judge: Judge<'_>,
        observers: &[usize],
        on_event: Option<OnEvent<'_>>,
    ) -> Judgement {
        let is_cancelled = sim.programs().is_cancelled;
        let interrupted = || is_cancelled() || trial.is_interrupted();
        let cancellable = Trial { interrupted: Some(&interrupted), ..*trial };
        // Only runs of programs are slow enough to be worth a check for cancellation after each event.
        let trial = if sim.programs().are_costly { &cancellable } else { trial };

        let mut story = String::new();
        let mut is_stopped = false;
        let mut is_over = |sim: &Engine, judge: &mut Judge<'_>| {
            if let Some(OnEvent(on_event)) = on_event {
                on_event(sim, judge);
            }
            if !judge.ask(sim.world(), sim.now()) {
                is_stopped |= trial.is_interrupted();
                return is_stopped;
            }
            if story.is_empty() {
                story = sim.story();
            }
            is_stopped = match trial.stop {
                Stop::Never => false,
                Stop::AtFirst => true,
                Stop::At(name) => judge.is_violated(name),
            };
            is_stopped
        };
        let mut runner = Runner::new(experiment, trial, sim, &mut judge, &mut is_over, Purpose::Verdicts);
        let panic = caught(|| runner.run(planned_repair)).err();
        let spinner = runner.spinner.take();
        drop(runner);
        if panic.is_some() && sim.detail.wants_states {
            _ = caught(|| sim.record_states());
        }

        let ending = Ending { experiment, sim, is_stopped, panic, spinner };
        let (verdicts, absent_types) = ending.conclude(judge, planned_repair, observers);
        let (mut checks, inconclusive): (Vec<_>, Vec<_>) =
            verdicts.into_iter().map(|verdict| (verdict.check, verdict.inconclusive)).unzip();
        if story.is_empty() && !checks.iter().all(Checked::holds) {
            story = sim.story();
        }

        // The programs were stopped in the middle of a turn, so the end of the run proves nothing.
        if is_cancelled() {
            for check in &mut checks {
                check.breach = None;
                check.reached = false;
            }
        }
        Judgement { checks, story, evidence: Evidence { inconclusive, absent_types } }
    }
}

/// How a run has ended.
struct Ending<'e> {
    experiment: &'e Experiment<'e>,
    sim: &'e Engine,
    /// Whether a violation or an interruption has ended it.
    is_stopped: bool,
    panic: Option<Panic>,
    /// Describes a thread that spins.
    spinner: Option<String>,
}

impl Ending<'_> {
    /// Returns the verdicts, and the process types that properties have looked up in vain.
    fn conclude(
        &self,
        judge: Judge<'_>,
        planned_repair: Time,
        observers: &[usize],
    ) -> (Vec<Verdict>, Set<&'static str>) {
        let Ending { experiment, sim, .. } = *self;
        let now = sim.now();
        let last_triggered = experiment.end.last_triggered(sim);
        let is_starting = sim.world().ready_at().is_none();
        let last_fault = sim.quiet_from(planned_repair).max(last_triggered.unwrap_or(Time::ZERO));
        let quiet_from = if is_starting { now } else { last_fault };

        let servers_never_ran = judge.servers_never_ran;
        let skips_minimizing = judge.early_verdict != EarlyVerdict::Never;
        let expects_faults = is_starting || sim.keeps_failing() || last_triggered > Some(now);
        let is_cut = self.is_stopped || self.panic.is_some() || expects_faults;
        let why_never = |held| never(experiment.end, sim, quiet_from, held);

        let mut verdicts = Vec::new();
        let mut absent_types = Set::new();
        for conclusion in judge.conclude(sim.world(), now, is_cut, &why_never) {
            absent_types.extend(conclusion.lookups.absent.iter().copied());
            verdicts.push(property_verdict(conclusion, servers_never_ran, sim));
        }
        for check in self.built_in_violations(planned_repair) {
            verdicts.push(Verdict { check, inconclusive: None });
        }

        let promises_from = experiment.end.for_promises(sim, quiet_from);
        for (promise, index) in experiment.promises.iter().zip(observers) {
            let observer = sim.observer_at(*index);
            verdicts.push(judge_promise(promise, observer, sim, promises_from, skips_minimizing));
        }
        (verdicts, absent_types)
    }

    fn built_in_violations(&self, planned_repair: Time) -> Vec<Checked> {
        let now = self.sim.now();
        let world = self.sim.world();
        let mut checks = Vec::new();
        if let Some(how) = self.spinner.clone() {
            let breach = Breach::new(Origin::new(ViolationKind::EndlessLoop), how, now);
            checks.push(Checked::violated(NO_SPIN, When::EventuallyAfterHeal, breach));
        }

        // Nodes that restart at the last repair need time to start before they can be blamed.
        let is_late = now >= planned_repair + self.sim.start_up_limit();
        if world.ready_at().is_none()
            && is_late
            && !self.is_stopped
            && self.panic.is_none()
            && (world.is_whole() || self.sim.stage.is_some())
            && let Some(why) = self.sim.why_not_ready()
        {
            let how = format!("not ready at {now}: {why}");
            let breach = Breach::new(Origin::new(ViolationKind::Liveness), how, now);
            checks.push(Checked::violated(BECOMES_READY, When::EventuallyAfterHeal, breach));
        }

        if let Some(panic) = self.panic.clone() {
            // To tell a property that panics from a handler, evaluate all properties again.
            let panics = |property: &&Property<'_>| caught(|| property.holds(world)).is_err();
            let property = self.experiment.properties.iter().find(panics);
            let is_of_script = self.sim.stage.as_ref().is_some_and(|stage| stage.is_acting);
            let breach = Breach::new(Origin::of_panic(&panic), panic.text, now);
            checks.push(match property {
                Some(property) => Checked::of_panic(&property.name, breach),
                None if is_of_script => Checked::violated(SCRIPT_PASSES, When::Always, breach),
                None => Checked::violated(NO_PANIC, When::Always, breach),
            });
        }
        checks
    }
}

/// Returns why an eventual property is violated. `held` says whether it has held, but not together with the
/// others.
fn never(end: End, sim: &Engine, quiet_from: Time, held: bool) -> String {
    let together = if held { " together with the other eventual checks" } else { "" };
    let why = match end {
        End::Settled { .. } if sim.is_at_rest() => {
            format!("the condition does not hold{together}, and nothing is pending")
        }
        End::Settled { within, .. } => {
            let within = format_span(within);
            format!("the condition does not hold{together} within {within} of healing{NAMES_LIMIT}")
        }
        End::At(_) => {
            let interval = format!("from {} to {}", quiet_from.brief(), sim.now().brief());
            format!("the condition never held{together} after the last fault, {interval}")
        }
    };
    match sim.overload() {
        Some(overload) => format!("{why}; {overload}"),
        None => why,
    }
}

/// Completes the verdict on a property with the reason why the run has not exercised it.
fn property_verdict(conclusion: Conclusion, servers_never_ran: bool, sim: &Engine) -> Verdict {
    let Conclusion { check, lookups, undecided } = conclusion;
    let inconclusive = if !lookups.found && !lookups.absent.is_empty() {
        let types = Vec::from_iter(lookups.absent.iter().copied()).join("`, `");
        Some(Lack::Nodes.because(format!("it is about `{types}`, which no node runs")))
    } else if servers_never_ran && check.must_hold(When::Always) {
        Some(Lack::Precondition.because("all nodes but clients are down for the whole run"))
    } else if check.is_judged() {
        None
    } else {
        Some(undecided.unwrap_or_else(|| unrepaired(sim)))
    };
    Verdict { check, inconclusive }
}

/// Judges the history that the `observer` of a promise has recorded.
fn judge_promise(
    promise: &Promise<'_>,
    observer: &dyn Any,
    sim: &Engine,
    promises_from: Time,
    skips_minimizing: bool,
) -> Verdict {
    let world = sim.world();
    let now = sim.now();
    let judge = |healed| promise.judge(observer, &Ended { world, now, healed, skips_minimizing });
    let checked = |breach| Checked::new(promise.name(), CheckKind::History, breach);
    let unjudged =
        |why| Verdict { check: Checked { reached: false, ..checked(None) }, inconclusive: Some(why) };

    if sim.checking.has_partial_history {
        return unjudged(Lack::Readable.because(
            "the history lacks the operations of the set-up; let clients begin after the set-up, or wait with `set_ready_when`",
        ));
    }

    // While a fault is in force, only a violation counts that does not depend on the repairs.
    let is_repaired = world.is_whole() && !sim.keeps_failing();
    let counts = || promise.holds_before() || is_repaired || matches!(judge(now), Ok(Some(_)));
    match judge(promises_from) {
        Ok(None) if !promise.is_exercised(observer, promises_from) => {
            // No later error explains what an optional promise needs.
            let needs =
                if promise.is_optional { &promise.needs } else { "finished operation for it to compare" };
            let why = Lack::Operations.because(format!("the history has no {needs}"));
            Verdict { check: checked(None), inconclusive: Some(why) }
        }
        Ok(Some(_)) if !counts() => unjudged(unrepaired(sim)),
        Ok(breach) => Verdict { check: checked(breach), inconclusive: None },
        Err(gave_up) => unjudged(gave_up),
    }
}

/// Returns why a run has had no time after its last fault.
pub(super) fn unrepaired(sim: &Engine) -> Inconclusive {
    let otherwise = if sim.keeps_failing() { "failures go on to the end" } else { CUT };
    Lack::Repair.because(sim.world().lasting_faults().unwrap_or_else(|| otherwise.to_string()))
}
