//! Running and judging a scenario. Sweeps, the command line and the shrinker all call [`Experiment::run`].

use super::faults::{Aimed, FaultSchedule};
use super::overtime::{CLIENTS_FINISH, IsOver, STAGES, ending, finish_clients, run_on, threads};
use super::shrink::{Case, Failure};
use crate::base::caught::caught;
use crate::base::sorted::Set;
use crate::base::time::{Duration, Time, format_span};
use crate::faults::fault::{Edit, FaultPlan};
use crate::faults::nemesis::Drawn;
use crate::judging::inconclusive::{Inconclusive, Lack};
use crate::judging::judge::{Breach, CUT, Checked, Judge, first_violated};
use crate::judging::promise::{Ended, Promise};
use crate::judging::property::liveness::{Decision, Phase};
use crate::judging::property::{Property, When};
use crate::simulation::Engine;
use crate::simulation::programs::Programs;
use crate::world::{Lookups, World};
use std::any::Any;

/// A scenario with its faults and with what must hold.
pub struct Experiment<'a> {
    /// Returns the simulation for a seed.
    pub scenario: Box<dyn Fn(u64) -> Engine + Sync + 'a>,
    /// The faults of every run.
    pub faults: FaultSchedule,
    /// The conditions on the state.
    pub properties: Vec<Property<'a>>,
    /// The conditions on the history of the run.
    pub promises: Vec<Promise<'a>>,
    /// When a run ends.
    pub end: End,
}

/// When a run ends, unless it is stopped earlier.
#[derive(Clone, Copy, Debug)]
pub enum End {
    /// At this time.
    At(Time),
    /// Everything is repaired at `heal` or after the last planned fault, whichever is later. The run ends `within`
    /// later, or as soon as all eventual properties hold and the promises have seen enough.
    Settled {
        /// The earliest time of the repairs.
        heal: Time,
        /// How long eventual properties may take from then on.
        within: Duration,
    },
}

/// The parameters of a run.
#[derive(Clone, Copy)]
pub struct Trial<'t> {
    /// The seed of the run.
    pub seed: u64,
    /// Where its faults come from.
    pub faults: Faults<'t>,
    /// Whether a violation ends it.
    pub stop: Stop<'t>,
    /// The run ends at this time at the latest.
    pub limit: Time,
    /// If it returns true, the run ends after the current event. Eventual properties are then not judged.
    pub interrupted: Option<&'t (dyn Fn() -> bool + Sync)>,
}

/// The faults of a run.
#[derive(Clone, Copy)]
pub enum Faults<'t> {
    /// The faults of the scenario, including those that the seed draws.
    Scheduled,
    /// This plan, and nothing else.
    Plan(&'t FaultPlan),
    /// The faults and edits of a shrunk or saved case.
    Case(&'t Case),
}

/// Which violations of properties that must always hold end the run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Stop<'t> {
    /// No violation.
    Never,
    /// The first violation.
    AtFirst,
    /// A violation of the property with this name.
    At(&'t str),
}

/// How the caller of a run learns of its violations.
#[derive(Clone, Copy)]
pub struct Reporting<'r> {
    /// Returns whether the caller would print a violation of this check. Wording one with names may take a second run.
    pub is_wanted: &'r dyn Fn(&str) -> bool,
    /// Receives a wanted violation of a state as it happens, since the run may never end.
    pub at_once: Option<&'r dyn Fn(Checked)>,
}

impl Reporting<'_> {
    /// All violations, in the verdicts of the run.
    pub const AT_END: Reporting<'static> = Reporting { is_wanted: &|_| true, at_once: None };
}

/// A finished run and its verdicts.
pub struct Run {
    /// The simulation at the end of the run.
    pub sim: Engine,
    /// All faults: planned, drawn, and aimed ones as what they hit.
    pub plan: FaultPlan,
    /// The faults that the nemesis drew.
    pub drawn: Drawn,
    /// The verdicts on all properties and promises.
    pub checks: Vec<Checked>,
    /// A drawing of the last messages before the first violation. Empty if the built-in observer was detached.
    pub story: String,
}

/// The evidence for the verdicts of a run.
#[derive(Default)]
pub(crate) struct Evidence {
    /// For each verdict, why the run has not exercised its check.
    pub(crate) inconclusive: Vec<Option<Inconclusive>>,
    /// The process types that properties have looked up in vain.
    pub(crate) absent_types: Set<&'static str>,
}

/// The verdicts of a run; see [`Run`].
pub(crate) struct Judgement {
    pub(crate) checks: Vec<Checked>,
    story: String,
    evidence: Evidence,
}

/// The name of the check that fails if a handler panics.
pub const NO_PANIC: &str = "nothing panics";
/// The name of the check that fails if the start-up does not end. See [`Engine::set_ready_when`].
pub const BECOMES_READY: &str = "all nodes become ready";
/// The name of the check that fails if a thread of a program makes no more syscalls.
pub(super) const NO_SPIN: &str = "no thread spins forever";
/// Appended to the name of a property that panics. The result names a check in failure files and kept failures, so it cannot change.
pub(crate) const PANICS: &str = " (which panics)";
/// The name of the check that fails if a case does not fit the scenario.
pub(super) const CASE_FITS: &str = "the case fits the scenario";

impl<'t> Trial<'t> {
    /// A complete run of a seed.
    pub fn of(seed: u64) -> Self {
        let limit = Time::MAX;
        Trial { seed, faults: Faults::Scheduled, stop: Stop::Never, limit, interrupted: None }
    }

    /// A complete run of a case.
    pub fn case(case: &'t Case) -> Self {
        Trial { faults: Faults::Case(case), ..Trial::of(case.seed) }
    }

    #[inline]
    pub(super) fn is_interrupted(&self) -> bool {
        self.interrupted.is_some_and(|interrupted| interrupted())
    }

    /// Returns the case that is run, if it is one.
    pub fn as_case(&self) -> Option<&'t Case> {
        match self.faults {
            Faults::Case(case) => Some(case),
            Faults::Scheduled | Faults::Plan(_) => None,
        }
    }
}

impl Experiment<'_> {
    /// Sets up a run and schedules its faults. Returns the simulation, the plan without aimed faults, the faults that the
    /// nemesis drew, and when everything is repaired.
    pub(super) fn start(
        &self,
        trial: &Trial<'_>,
        observe: &mut dyn FnMut(&mut Engine),
    ) -> Result<(Engine, FaultPlan, Drawn, Time), Checked> {
        let failed = |name, how| Checked::violated(name, When::Always.word(), how, Time::ZERO);
        let mut sim = caught(|| (self.scenario)(trial.seed))
            .map_err(|panic| failed("the scenario can be set up", format!("it panicked: {panic}")))?;
        let actual = sim.seed();
        assert!(
            actual == trial.seed,
            "check: given seed {}, the scenario made a simulation with seed {actual}; pass the seed on \
             to Simulation::new",
            trial.seed
        );

        observe(&mut sim);
        self.prepare_overtime(&mut sim);

        let may_last = self.has_phase(Phase::Faults);
        let (plan, drawn) = match trial.faults {
            Faults::Scheduled => self.faults.schedule(&mut sim, Time::ZERO, trial.seed, may_last),
            Faults::Plan(plan) => {
                sim.schedule_plan(plan);
                (plan.clone(), Drawn::default())
            }
            Faults::Case(case) => {
                case.apply(&mut sim).map_err(|problem| failed(CASE_FITS, problem))?;
                let later = case
                    .redrawn_from()
                    .map(|(from, seed)| self.faults.schedule(&mut sim, from, seed, may_last));
                let (mut plan, drawn) = later.unwrap_or_default();
                plan.extend(&case.plan());
                (plan, drawn)
            }
        };
        let healed = self.healed(&plan, &drawn, trial);
        Ok((sim, plan, drawn, healed))
    }

    /// Runs the scenario and judges it. `observe` can attach observers before anything is scheduled.
    ///
    /// # Errors
    /// Returns a failed check if setting up the scenario panics or the case does not fit the scenario.
    pub fn run(&self, trial: &Trial<'_>, observe: &mut dyn FnMut(&mut Engine)) -> Result<Run, Checked> {
        self.run_with_evidence(trial, Reporting::AT_END, observe).map(|(run, _)| run)
    }

    pub(super) fn run_with_evidence(
        &self,
        trial: &Trial<'_>,
        reporting: Reporting<'_>,
        observe: &mut dyn FnMut(&mut Engine),
    ) -> Result<(Run, Evidence), Checked> {
        let (mut sim, mut plan, mut drawn, healed) = self.start(trial, observe)?;
        let unmet: Vec<_> = self.properties.iter().map(|it| it.unmet_precondition(sim.world())).collect();
        let Judgement { mut checks, story, mut evidence } =
            self.judgement(&mut sim, trial, healed, reporting);
        self.name_by_repeating(trial, sim.world(), &mut checks, reporting);

        for ((property, unmet), inconclusive) in
            self.properties.iter().zip(unmet).zip(&mut evidence.inconclusive)
        {
            if let Some(why) = unmet.filter(|_| property.unmet_precondition(sim.world()).is_some()) {
                *inconclusive = Some(Lack::Precondition.because(why));
            }
        }

        plan.extend(&sim.resolved());
        drawn.count_from(sim.world().ready_at().unwrap_or(Time::ZERO));
        drawn.origins.extend(sim.sampled_failures());
        drawn.origins.extend_from_slice(&sim.ambushed().origins);
        Ok((Run { sim, plan, drawn, checks, story }, evidence))
    }

    /// Runs a simulation to its end and judges it. Everything is repaired at `healed`.
    pub fn judge(&self, sim: &mut Engine, trial: &Trial<'_>, healed: Time) -> (Vec<Checked>, String) {
        let Judgement { checks, story, .. } = self.judgement(sim, trial, healed, Reporting::AT_END);
        (checks, story)
    }

    fn judgement(
        &self,
        sim: &mut Engine,
        trial: &Trial<'_>,
        healed: Time,
        reporting: Reporting<'_>,
    ) -> Judgement {
        let on_violation = |mut violated: Checked, world: &World| {
            if let Some(at_once) = reporting.at_once
                && (reporting.is_wanted)(&violated.name)
                && !Programs::of(world).is_some_and(|programs| (programs.is_cancelled)())
            {
                self.name_in(world, &mut violated);
                at_once(violated);
            }
        };
        let judge = Judge::new(&self.properties, healed).on_violation(&on_violation);

        let seen = self.observe_promises(sim);
        let mut judgement = self.judge_with_ids(sim, trial, healed, judge, &seen);
        self.name_at_end(sim, healed, &seen, &mut judgement.checks, reporting);
        judgement
    }

    /// Like [`run`](Self::run), but saves the work of wording reasons with names.
    pub(super) fn run_with_ids(
        &self,
        trial: &Trial<'_>,
        observe: &mut dyn FnMut(&mut Engine),
    ) -> Result<(Engine, Vec<Checked>), Checked> {
        let (mut sim, _, _, healed) = self.start(trial, observe)?;
        let seen = self.observe_promises(&mut sim);
        let judge = Judge::new(&self.properties, healed);
        let Judgement { checks, .. } = self.judge_with_ids(&mut sim, trial, healed, judge, &seen);
        Ok((sim, checks))
    }

    pub(super) fn observe_promises(&self, sim: &mut Engine) -> Vec<usize> {
        self.promises.iter().map(|promise| sim.observe_any(promise.observer())).collect()
    }

    fn judge_with_ids(
        &self,
        sim: &mut Engine,
        trial: &Trial<'_>,
        healed: Time,
        judge: Judge<'_>,
        seen: &[usize],
    ) -> Judgement {
        let Some(Programs { is_cancelled, .. }) = Programs::of(sim.world()) else {
            return self.finish(sim, trial, healed, judge, seen);
        };

        let interrupted = || is_cancelled() || trial.is_interrupted();
        let trial = Trial { interrupted: Some(&interrupted), ..*trial };
        let mut judgement = self.finish(sim, &trial, healed, judge, seen);
        // The programs were stopped in the middle of a turn, so the end of the run proves nothing.
        if is_cancelled() {
            judgement.checks.iter_mut().for_each(|check| (check.breach, check.reached) = (None, false));
        }
        judgement
    }

    /// Runs a simulation on to its end. `judge` has judged what has happened so far, and `seen` are the observers of the
    /// promises.
    pub(super) fn finish(
        &self,
        sim: &mut Engine,
        trial: &Trial<'_>,
        healed: Time,
        mut judge: Judge<'_>,
        seen: &[usize],
    ) -> Judgement {
        let (mut story, mut cut) = (String::new(), false);
        let mut watch = |sim: &Engine, judge: &mut Judge<'_>| {
            if !judge.ask(sim.world(), sim.now()) {
                cut |= trial.is_interrupted();
                return cut;
            }
            if story.is_empty() {
                story = sim.story();
            }
            cut = match trial.stop {
                Stop::Never => false,
                Stop::AtFirst => true,
                Stop::At(name) => judge.is_violated(name),
            };
            cut
        };

        let ran = caught(|| self.drive(sim, trial.limit, healed, &mut judge, &mut watch));
        if ran.is_ok() && !cut && sim.world().ready_at().is_some() {
            self.run_on_copies(sim, trial, &mut judge);
        }

        let (now, world, is_late) = (sim.now(), sim.world(), sim.now() >= healed + sim.start_up_limit());
        let (is_starting, healed) = (world.ready_at().is_none(), sim.quiet_from(healed));
        let healed = if is_starting { now } else { healed.max(self.last_cued(sim).unwrap_or(healed)) };
        let is_cut =
            cut || ran.is_err() || is_starting || sim.keeps_failing() || self.last_cued(sim) > Some(now);
        let (lookups, is_deserted, undecided) = (judge.lookups(), judge.is_deserted(), judge.inconclusive());
        let stuck = [(CLIENTS_FINISH, judge.stuck.take()), (NO_SPIN, judge.spinner.take())];
        let mut checks = judge.conclude(world, now, is_cut, &|held| self.never(sim, healed, held));
        for (name, how) in stuck {
            checks.extend(how.map(|how| Checked::violated(name, When::EventuallyAfterHeal.word(), how, now)));
        }
        if let Some(why) = (is_starting && is_late && world.is_whole()).then(|| sim.why_not_ready()).flatten()
        {
            let how = format!("not ready at {now}: {why}");
            checks.push(Checked::violated(BECOMES_READY, When::EventuallyAfterHeal.word(), how, now));
        }

        if let Err(panic) = ran {
            // To tell a property that panics from a handler, evaluate all properties again.
            let panics = |property: &&Property<'_>| caught(|| property.holds(world)).is_err();
            let property = self.properties.iter().find(panics).map(|property| property.name.clone() + PANICS);
            let name = property.unwrap_or_else(|| NO_PANIC.to_string());
            checks.push(Checked::violated(&name, When::Always.word(), panic, now));
        }

        let mut evidence = Evidence::of_properties(&checks, &lookups, &undecided, is_deserted, sim);
        for (promise, seen) in self.promises.iter().zip(seen) {
            let (check, inconclusive) =
                judge_promise(promise, sim.observer_at(*seen), sim, self.healed_for_promises(sim, healed));
            checks.push(check);
            evidence.inconclusive.push(inconclusive);
        }

        if story.is_empty() && !checks.iter().all(Checked::holds) {
            story = sim.story();
        }
        Judgement { checks, story, evidence }
    }

    /// Runs a simulation to its end, or to `limit`. After each event, `is_over` asks the judge and returns whether the run
    /// ends early.
    pub(super) fn drive(
        &self,
        sim: &mut Engine,
        limit: Time,
        healed: Time,
        judge: &mut Judge<'_>,
        is_over: &mut IsOver<'_>,
    ) {
        self.prepare_overtime(sim);
        if !sim.become_ready() {
            let end = (healed + sim.start_up_limit()).min(limit);
            *judge = judge.healed_at(Time::MAX);
            while !sim.become_ready() {
                if !sim.step_before(end) {
                    return sim.run_for(end - sim.now());
                }
                if is_over(sim, judge) {
                    return;
                }
            }
            *judge = judge.healed_at(sim.quiet_from(healed));
        }

        let healed = sim.quiet_from(healed);
        let end = self.end_of_faults(sim, healed).min(limit);
        while sim.step_before(end) {
            if let Some(at) = self.last_cued(sim) {
                judge.expect_fault(at);
            }
            if is_over(sim, judge) {
                return;
            }
        }
        judge.expect_end();
        if is_over(sim, judge) {
            return;
        }

        if sim.now() == Time::ZERO && !sim.is_at_rest() {
            let why = Lack::Precondition.because("the run ends before any message or timer is due");
            for index in judge.undecided(&STAGES.concat()) {
                judge.decide(index, Decision::Inconclusive(why.clone()), end);
            }
        }
        sim.run_for(end - sim.now());

        match self.end {
            _ if limit < self.end_of_faults(sim, healed) => {}
            End::At(_) => _ = ending::run(sim, judge, limit, is_over),
            End::Settled { within, .. } => {
                self.settle(sim, within, judge, &mut |sim, judge| is_over(sim, judge) || sim.now() > limit);
            }
        }
        threads::run(sim, judge, limit, is_over);
    }

    /// Repairs everything, and runs on until all eventual properties are judged and the promises have seen enough.
    fn settle(&self, sim: &mut Engine, within: Duration, judge: &mut Judge<'_>, is_over: &mut IsOver<'_>) {
        let keeps_faults = !sim.world().is_whole() && sim.world().core(&sim.quorums).is_some();
        if keeps_faults && !run_on(sim, judge, &[Phase::Faults], is_over) {
            return;
        }

        sim.schedule_repairs();
        let healed = sim.now();
        let watch = self.promises.iter().map(Promise::watch).max().unwrap_or_default();
        let mut is_last = false;
        loop {
            if is_over(sim, judge) {
                return;
            }
            if is_last || judge.is_settled() && sim.now().since(healed) >= watch {
                break;
            }
            if !sim.step_before(healed + within) {
                judge.expect_end();
                is_last = true;
            }
        }

        // Overtime must not extend the deadline of `eventually_after_heal`.
        if !judge.is_settled() && sim.world().is_whole() {
            return;
        }
        if ending::run(sim, judge, Time::MAX, is_over)
            && STAGES.iter().all(|phases| run_on(sim, judge, phases, is_over))
        {
            finish_clients(sim, within, judge, is_over);
        }
    }

    /// Returns when the last fault has really ended. In Rust, `healed` is the end of the first phase, which may be long after the
    /// last operation.
    pub(super) fn healed_for_promises(&self, sim: &Engine, healed: Time) -> Time {
        match (self.end, sim.world().ready_at()) {
            (End::Settled { .. }, Some(ready)) if sim.now() >= healed => {
                sim.last_fault_change.max(ready).max(sim.last_cued().unwrap_or(ready).min(sim.now()))
            }
            _ => healed,
        }
    }

    /// Returns the last fault or repair at an event so far, unless everything is repaired at a fixed time.
    fn last_cued(&self, sim: &Engine) -> Option<Time> {
        sim.last_cued().filter(|_| matches!(self.end, End::At(_)))
    }

    /// Returns when the run ends, or when everything is repaired if it goes on after that.
    pub(super) fn end_of_faults(&self, sim: &Engine, healed: Time) -> Time {
        match self.end {
            End::At(end) => end + (sim.world().ready_at().unwrap_or(Time::ZERO) - Time::ZERO),
            End::Settled { .. } => healed,
        }
    }

    /// Returns when the last fault or repair happens. Eventual properties are evaluated from then on.
    pub(super) fn healed(&self, plan: &FaultPlan, drawn: &Drawn, trial: &Trial<'_>) -> Time {
        let last = |plan: &FaultPlan| plan.iter().map(|planned| planned.at).max().unwrap_or(Time::ZERO);
        if let End::Settled { heal, .. } = self.end {
            return heal.max(last(&self.faults.plan));
        }
        if matches!(trial.faults, Faults::Case(case) if case.redrawn_from().is_none()) {
            return last(plan);
        }
        let written = self.faults.aimed.iter().map(|Aimed { at, until, .. }| until.unwrap_or(*at));
        let drawn = drawn.aimed.iter().map(|fault| fault.until);
        written.chain(drawn).max().unwrap_or(Time::ZERO).max(last(plan))
    }

    /// Returns why an eventual property is violated. `held` says whether it has held, but not together with the
    /// others.
    fn never(&self, sim: &Engine, healed: Time, held: bool) -> String {
        let together = if held { " together with the other eventual checks" } else { "" };
        let why = match self.end {
            End::Settled { .. } if sim.is_at_rest() => {
                format!("it does not hold{together}, and nothing is pending")
            }
            End::Settled { within, .. } => {
                format!("it does not hold{together} within {} of healing", format_span(within))
            }
            End::At(_) => {
                format!("never held{together} after the last fault, from {healed} to {}", sim.now())
            }
        };
        match sim.overload() {
            Some(overload) => format!("{why}; {overload}"),
            None => why,
        }
    }
}

/// Judges the history that the observer of a promise has `seen`.
fn judge_promise(
    promise: &Promise<'_>,
    seen: &dyn Any,
    sim: &Engine,
    healed: Time,
) -> (Checked, Option<Inconclusive>) {
    let (world, now) = (sim.world(), sim.now());
    let judge = |healed| promise.judge(seen, &Ended { world, now, healed });
    let verdict = |breach| Checked::new(promise.name(), Promise::WHEN, breach);
    let unjudged = |why| (Checked { reached: false, ..verdict(None) }, Some(why));

    // While a fault is in force, only a violation counts that does not depend on the repairs.
    let is_repaired = world.is_whole() && !sim.keeps_failing();
    let counts = || promise.holds_before() || is_repaired || matches!(judge(now), Ok(Some(_)));
    match judge(healed) {
        Ok(None) if !promise.is_exercised(seen) => (
            verdict(None),
            Some(Lack::Operations.because("the history has no finished operation for it to check")),
        ),
        Ok(Some(_)) if !counts() => unjudged(unrepaired(sim)),
        Ok(breach) => (verdict(breach), None),
        Err(gave_up) => unjudged(gave_up),
    }
}

/// Returns why a run has had no time after its last fault.
fn unrepaired(sim: &Engine) -> Inconclusive {
    let otherwise = if sim.keeps_failing() { "failures go on to the end" } else { CUT };
    Lack::Repair.because(sim.world().lasting_faults().unwrap_or_else(|| otherwise.to_string()))
}

impl Evidence {
    /// The `lookups` and `undecided` belong to the first checks. The others are built in.
    fn of_properties(
        checks: &[Checked],
        lookups: &[Lookups],
        undecided: &[Option<Inconclusive>],
        is_deserted: bool,
        sim: &Engine,
    ) -> Evidence {
        let inconclusive = |(index, check): (usize, &Checked)| match lookups.get(index) {
            Some(Lookups { found: false, absent }) if !absent.is_empty() => {
                let types = Vec::from_iter(absent.iter().copied()).join("`, `");
                Some(Lack::Nodes.because(format!("it is about `{types}`, which no node runs")))
            }
            Some(_) if is_deserted && check.must_hold(When::Always) => {
                Some(Lack::Precondition.because("all nodes but clients are down for the whole run"))
            }
            _ => (!check.is_judged())
                .then(|| undecided.get(index).cloned().flatten().unwrap_or_else(|| unrepaired(sim))),
        };
        Evidence {
            inconclusive: checks.iter().enumerate().map(inconclusive).collect(),
            absent_types: lookups.iter().flat_map(|lookups| lookups.absent.iter().copied()).collect(),
        }
    }
}

impl Run {
    /// Returns the violation to report.
    pub fn violated(&self) -> Option<&Checked> {
        first_violated(&self.checks)
    }

    /// Returns why some checks are not [judged](Checked::is_judged), such as `crash of replica-2 lasts to the end`.
    /// Returns `None` if all are.
    pub fn unjudged(&self) -> Option<String> {
        let is_partly = !self.checks.iter().all(Checked::is_judged);
        is_partly.then(|| unrepaired(&self.sim).why)
    }

    /// Returns the edits that changed nothing.
    pub fn stale(&self) -> Vec<Edit> {
        self.sim.inert_edits().cloned().collect()
    }
}

impl Failure {
    /// Returns a violated check as the failure to shrink or to print.
    #[doc(hidden)]
    pub fn of(check: &Checked) -> Failure {
        let Breach { how, at, drawing, .. } = check.breach.clone().unwrap_or_default();
        let how = if drawing.is_empty() { how } else { format!("{how}\n{drawing}") };
        Failure { property: check.name.clone(), how, time: at }
    }
}
