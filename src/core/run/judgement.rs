//! The verdicts at the end of a run, and the evidence for them.

use super::naming::Naming;
use super::phases::{Purpose, Runner};
use crate::base::caught::{Panic, caught};
use crate::base::sorted::Set;
use crate::base::time::{Time, format_span};
use crate::properties::inconclusive::{Inconclusive, Lack};
use crate::properties::judge::{Breach, CUT, CheckKind, Checked, EarlyVerdict, Judge, NAMES_LIMIT};
use crate::properties::origin::{Origin, ViolationKind};
use crate::properties::promise::{Ended, Promise};
use crate::properties::property::{Property, When};
use crate::run::experiment::{
    BECOMES_READY, End, Experiment, NO_PANIC, NO_SPIN, OnEvent, Reporting, SCRIPT_PASSES, Stop, Trial,
};
use crate::simulation::Engine;
use crate::world::{Lookups, World};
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

/// Attaches the observers of the promises, and returns their indices.
pub(crate) fn observe_promises(experiment: &Experiment<'_>, sim: &mut Engine) -> Vec<usize> {
    sim.checking.has_partial_history = sim.checking.has_invoked;
    experiment.promises.iter().map(|promise| sim.observe_any(promise.observer())).collect()
}

impl Judgement {
    /// Runs a new simulation to its end. The reasons that its last state still shows have the names of nodes.
    pub(super) fn named(
        experiment: &Experiment<'_>,
        sim: &mut Engine,
        trial: &Trial<'_>,
        healed: Time,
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
        let mut judge = Judge::new(&experiment.properties, healed);
        judge.on_violation = Some(&on_violation);

        let seen = observe_promises(experiment, sim);
        let mut judgement =
            Judgement::with_ids(experiment, sim, trial, healed, judge, &seen, reporting.on_event);
        naming.at_end(sim, healed, &seen, &mut judgement.checks);
        judgement
    }

    /// Runs a simulation on to its end. `judge` has judged what has happened so far, and `seen` are the observers of the promises.
    pub(crate) fn with_ids(
        experiment: &Experiment<'_>,
        sim: &mut Engine,
        trial: &Trial<'_>,
        healed: Time,
        mut judge: Judge<'_>,
        seen: &[usize],
        on_event: Option<OnEvent<'_>>,
    ) -> Judgement {
        let is_cancelled = sim.programs().is_cancelled;
        let interrupted = || is_cancelled() || trial.is_interrupted();
        let cancellable = Trial { interrupted: Some(&interrupted), ..*trial };
        // Other runs save that call after each event.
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
        let panic = caught(|| runner.run(healed)).err();
        let spinner = runner.spinner.take();
        drop(runner);
        if panic.is_some() && sim.detail.wants_states {
            _ = caught(|| sim.record_states());
        }

        let ending = Ending { experiment, sim, is_stopped, panic, spinner };
        let (mut checks, evidence) = ending.conclude(judge, healed, seen);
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
        Judgement { checks, story, evidence }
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
    fn conclude(&self, judge: Judge<'_>, planned_repair: Time, seen: &[usize]) -> (Vec<Checked>, Evidence) {
        let Ending { experiment, sim, .. } = *self;
        let now = sim.now();
        let last_triggered = experiment.end.last_triggered(sim);
        let is_starting = sim.world().ready_at().is_none();
        let quiet_from = sim.quiet_from(planned_repair).max(last_triggered.unwrap_or(Time::ZERO));
        let healed = if is_starting { now } else { quiet_from };

        let lookups = judge.lookups();
        let servers_never_ran = judge.servers_never_ran;
        let skips_minimizing = judge.early_verdict != EarlyVerdict::Never;
        let undecided = judge.inconclusive();
        let expects_faults = is_starting || sim.keeps_failing() || last_triggered > Some(now);
        let is_cut = self.is_stopped || self.panic.is_some() || expects_faults;
        let mut checks =
            judge.conclude(sim.world(), now, is_cut, &|held| never(experiment.end, sim, healed, held));
        checks.extend(self.built_in_violations(planned_repair));

        let mut evidence = Evidence::of_properties(&checks, &lookups, &undecided, servers_never_ran, sim);
        let healed = experiment.end.for_promises(sim, healed);
        for (promise, seen) in experiment.promises.iter().zip(seen) {
            let (check, inconclusive) =
                judge_promise(promise, sim.observer_at(*seen), sim, healed, skips_minimizing);
            checks.push(check);
            evidence.inconclusive.push(inconclusive);
        }
        (checks, evidence)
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
fn never(end: End, sim: &Engine, healed: Time, held: bool) -> String {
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
            let interval = format!("from {} to {}", healed.brief(), sim.now().brief());
            format!("the condition never held{together} after the last fault, {interval}")
        }
    };
    match sim.overload() {
        Some(overload) => format!("{why}; {overload}"),
        None => why,
    }
}

/// Judges the history that the observer of a promise has `seen`.
fn judge_promise(
    promise: &Promise<'_>,
    seen: &dyn Any,
    sim: &Engine,
    healed: Time,
    skips_minimizing: bool,
) -> (Checked, Option<Inconclusive>) {
    let world = sim.world();
    let now = sim.now();
    let judge = |healed| promise.judge(seen, &Ended { world, now, healed, skips_minimizing });
    let verdict = |breach| Checked::new(promise.name(), CheckKind::History, breach);
    let unjudged = |why| (Checked { reached: false, ..verdict(None) }, Some(why));

    if sim.checking.has_partial_history {
        return unjudged(Lack::Readable.because(
            "the history lacks the operations of the set-up; let clients begin after the set-up, or wait with `set_ready_when`",
        ));
    }

    // While a fault is in force, only a violation counts that does not depend on the repairs.
    let is_repaired = world.is_whole() && !sim.keeps_failing();
    let counts = || promise.holds_before() || is_repaired || matches!(judge(now), Ok(Some(_)));
    match judge(healed) {
        Ok(None) if !promise.is_exercised(seen, healed) => {
            // No later error explains what an optional promise needs.
            let needs =
                if promise.is_optional { &promise.needs } else { "finished operation for it to compare" };
            (verdict(None), Some(Lack::Operations.because(format!("the history has no {needs}"))))
        }
        Ok(Some(_)) if !counts() => unjudged(unrepaired(sim)),
        Ok(breach) => (verdict(breach), None),
        Err(gave_up) => unjudged(gave_up),
    }
}

/// Returns why a run has had no time after its last fault.
pub(super) fn unrepaired(sim: &Engine) -> Inconclusive {
    let otherwise = if sim.keeps_failing() { "failures go on to the end" } else { CUT };
    Lack::Repair.because(sim.world().lasting_faults().unwrap_or_else(|| otherwise.to_string()))
}

impl Evidence {
    /// The `lookups` and `undecided` belong to the first checks. The others are built in.
    fn of_properties(
        checks: &[Checked],
        lookups: &[Lookups],
        undecided: &[Option<Inconclusive>],
        servers_never_ran: bool,
        sim: &Engine,
    ) -> Evidence {
        let inconclusive = |(index, check): (usize, &Checked)| match lookups.get(index) {
            Some(Lookups { found: false, absent }) if !absent.is_empty() => {
                let types = Vec::from_iter(absent.iter().copied()).join("`, `");
                Some(Lack::Nodes.because(format!("it is about `{types}`, which no node runs")))
            }
            Some(_) if servers_never_ran && check.must_hold(When::Always) => {
                Some(Lack::Precondition.because("all nodes but clients are down for the whole run"))
            }
            _ if check.is_judged() => None,
            _ => Some(undecided.get(index).cloned().flatten().unwrap_or_else(|| unrepaired(sim))),
        };
        Evidence {
            inconclusive: checks.iter().enumerate().map(inconclusive).collect(),
            absent_types: lookups.iter().flat_map(|lookups| lookups.absent.iter().copied()).collect(),
        }
    }
}
