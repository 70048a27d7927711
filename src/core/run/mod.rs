//! One run under checks: its set-up, a test's script, its phases, the decision of liveness, and its verdicts.
//!
//! An [`Experiment`] is a system with its faults and checks. A [`Case`](case::Case) lists the seed, faults and edits of one run.

pub(crate) mod case;
mod early_timers;
#[allow(missing_docs, missing_debug_implementations, reason = "internal")]
pub mod experiment;
#[allow(missing_docs, missing_debug_implementations, reason = "internal")]
pub mod faults;
pub(crate) mod heard;
mod judgement;
mod liveness;
mod naming;
mod phases;
pub(crate) mod pulse;
pub(crate) mod script;
pub(crate) mod start;
pub mod twice;
pub(crate) mod variables;

pub(crate) use judgement::{Judgement, observe_promises};
pub(crate) use naming::Naming;
pub(crate) use phases::{Purpose, Runner};
pub(crate) use start::{Started, healed};

use crate::base::caught::caught;
use crate::base::time::Time;
use crate::observe::record::Observer;
use crate::properties::inconclusive::Lack;
use crate::properties::judge::{Checked, EarlyVerdict, Judge};
use crate::properties::property::{Memory, When};
use crate::run::experiment::{Experiment, Reporting, Run, Stop, Trial};
use crate::simulation::Engine;
use judgement::{Evidence, unrepaired};

impl Experiment<'_> {
    /// Runs the scenario and judges it. `observe` can attach observers before anything is scheduled.
    ///
    /// # Errors
    /// Returns a failed check if setting up the scenario panics or the case does not fit the scenario.
    pub fn run(&self, trial: &Trial<'_>, observe: &mut dyn FnMut(&mut Engine)) -> Result<Run, Checked> {
        self.run_with_evidence(trial, Reporting::AT_END, observe).map(|(run, _)| run)
    }

    pub(crate) fn run_with_evidence(
        &self,
        trial: &Trial<'_>,
        reporting: Reporting<'_>,
        observe: &mut dyn FnMut(&mut Engine),
    ) -> Result<(Run, Evidence), Checked> {
        let Started { mut sim, mut plan, mut drawn, healed } = Started::new(self, trial, observe)?;
        let unmet: Vec<_> = self.properties.iter().map(|it| it.unmet_precondition(sim.world())).collect();
        let Judgement { mut checks, story, mut evidence } =
            Judgement::run_and_name(self, &mut sim, trial, healed, reporting);
        if reporting.on_event.is_none() {
            Naming { experiment: self, reporting }.by_repeating(trial, sim.world(), &mut checks);
        }

        // A precondition counts as met if it holds at the start or at the end. Properties have the first verdicts.
        for ((property, unmet), inconclusive) in
            self.properties.iter().zip(unmet).zip(&mut evidence.inconclusive)
        {
            if let Some(why) = unmet
                && property.unmet_precondition(sim.world()).is_some()
            {
                *inconclusive = Some(Lack::Precondition.because(why));
            }
        }

        plan.extend(&sim.resolved());
        drawn.count_from(sim.world().ready_at().unwrap_or(Time::ZERO));
        drawn.origins.extend(sim.sampled_failures());
        drawn.origins.extend_from_slice(&sim.injected_adaptive_faults().origins);
        Ok((Run { sim, plan, drawn, checks, story }, evidence))
    }

    /// Like [`run`](Self::run), but saves the work of wording reasons with names.
    pub(crate) fn run_with_ids(
        &self,
        trial: &Trial<'_>,
        observe: &mut dyn FnMut(&mut Engine),
    ) -> Result<(Engine, Vec<Checked>), Checked> {
        self.run_with_early_verdict(trial, EarlyVerdict::Never, observe)
    }

    pub(crate) fn run_with_early_verdict(
        &self,
        trial: &Trial<'_>,
        early_verdict: EarlyVerdict,
        observe: &mut dyn FnMut(&mut Engine),
    ) -> Result<(Engine, Vec<Checked>), Checked> {
        let Started { mut sim, healed, .. } = Started::new(self, trial, observe)?;
        let observers = observe_promises(self, &mut sim);
        let mut judge = Judge::new(&self.properties, healed);
        judge.early_verdict = early_verdict;
        let Judgement { checks, .. } =
            Judgement::run_to_end(self, &mut sim, trial, healed, judge, &observers, None);
        Ok((sim, checks))
    }

    /// Runs a simulation to its end and judges it. Everything is repaired at `healed`.
    pub(crate) fn judge(&self, sim: &mut Engine, trial: &Trial<'_>, healed: Time) -> (Vec<Checked>, String) {
        let Judgement { checks, story, .. } =
            Judgement::run_and_name(self, sim, trial, healed, Reporting::AT_END);
        (checks, story)
    }
}

impl Engine {
    /// Replaces all observers by one, which [`find_observer`](Self::find_observer) then returns.
    pub(crate) fn observe_only(&mut self, observer: impl Observer) {
        self.detach_all();
        self.observe(observer);
    }
}

impl Run {
    /// Returns why some checks are not [judged](Checked::is_judged), such as `crash of replica-2 lasts to the end`.
    /// Returns `None` if all are.
    pub(crate) fn unjudged(&self) -> Option<String> {
        let is_partly = !self.checks.iter().all(Checked::is_judged);
        is_partly.then(|| unrepaired(&self.sim).why)
    }
}

/// Runs a simulation up to a known violation, or until `is_over` after an event. Returns the memory with which the property is
/// violated.
pub(crate) fn run_to_violation(
    experiment: &Experiment<'_>,
    sim: &mut Engine,
    healed: Time,
    violated: &Checked,
    is_over: &mut dyn FnMut(&Engine) -> bool,
) -> Memory {
    let name = &violated.name;
    let at = violated.breach.as_ref().map_or(Time::ZERO, |breach| breach.at);
    let mut judge = Judge::new(&experiment.properties, healed);
    let mut before = judge.memory(name);

    let mut watch = |sim: &Engine, judge: &mut Judge<'_>| {
        // A copy for each event would take long: the memory may grow.
        if sim.now() >= at && violated.must_hold(When::Always) {
            before = judge.memory(name);
        }
        judge.ask(sim.world(), sim.now());
        is_over(sim) || judge.is_violated(name)
    };
    let trial = Trial { stop: Stop::At(name), limit: at, ..Trial::of(sim.seed()) };
    _ = caught(|| Runner::new(experiment, &trial, sim, &mut judge, &mut watch, Purpose::Trace).run(healed));

    if violated.must_hold(When::Always) { before } else { judge.memory(name) }
}
