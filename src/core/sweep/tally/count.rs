//! The tally of a single run.

use super::requests::RequestObserver;
use super::{CheckTally, Coverage, Lack, Tally, Unjudged};
use crate::faults::nemesis::Drawn;
use crate::observe::impact::Impact;
use crate::observe::kinds::Kinds;
use crate::properties::inconclusive::Inconclusive;
use crate::properties::judge::Checked;
use crate::properties::property::When;
use crate::run::experiment::{Experiment, Reporting, Run, Trial};
use crate::simulation::Engine;
use crate::simulation::programs::assertions;

const UNCHECKED_SET_UP: &str = "the set-up runs the simulation, and no check sees those events; move its steps into a `script`, \
     or wait with `set_ready_when`";

impl Tally {
    /// Like [`Experiment::run`], and also returns the tally of the run, whose checks are in the order of the verdicts. Faults count
    /// only on [request](Tally::add_drawn), because observing them takes time.
    ///
    /// # Errors
    /// Returns a failed check if the run cannot be set up.
    pub fn of_trial(
        experiment: &Experiment<'_>,
        trial: &Trial<'_>,
        observe: &mut dyn FnMut(&mut Engine),
    ) -> Result<(Run, Tally), Checked> {
        Tally::of_trial_reporting(experiment, trial, Reporting::AT_END, observe)
    }

    /// Like [`of_trial`](Self::of_trial), for a caller that wants violations earlier, or not all of them.
    pub fn of_trial_reporting(
        experiment: &Experiment<'_>,
        trial: &Trial<'_>,
        reporting: Reporting<'_>,
        observe: &mut dyn FnMut(&mut Engine),
    ) -> Result<(Run, Tally), Checked> {
        let mut requests = None;
        let mut kinds = None;
        let mut begins_fault_free = false;
        let mut has_events_in_set_up = false;
        let (run, evidence) = experiment.run_with_evidence(trial, reporting, &mut |sim| {
            has_events_in_set_up |= sim.stepped;
            begins_fault_free = sim.is_fault_free();
            observe(sim);
            requests = RequestObserver::of(sim.world()).map(|observer| sim.observe(observer));
            // The messages of programs are packets.
            if experiment.faults.nemesis.is_some() && !sim.programs().are_costly {
                kinds = Some(sim.observe(Kinds::default()));
            }
        })?;

        let checks = run.checks.iter().zip(evidence.inconclusive).map(|(check, inconclusive)| {
            if has_events_in_set_up && check.must_hold(When::Always) {
                return (check, Some(Lack::Readable.because(UNCHECKED_SET_UP)));
            }
            (check, inconclusive)
        });
        let tally = Tally {
            requests: requests.map(|it| run.sim.observer(it).requests(run.sim.world())).unwrap_or_default(),
            coverage: kinds.map(|it| Coverage::of(run.sim.observer(it))).unwrap_or_default(),
            fault_free: u64::from(begins_fault_free && run.plan.is_empty() && run.sim.is_fault_free()),
            caveats: run.sim.final_caveats(),
            assertions: assertions(&run.sim),
            absent_types: evidence.absent_types,
            ..Tally::of_run(trial.seed, checks)
        };
        Ok((run, tally))
    }

    fn of_run<'c>(seed: u64, checks: impl Iterator<Item = (&'c Checked, Option<Inconclusive>)>) -> Tally {
        let checks: Vec<_> =
            checks.map(|(check, inconclusive)| CheckTally::of_run(seed, check, inconclusive)).collect();
        let fails = checks.iter().any(|check| check.violated > 0);
        Tally { seeds: 1, failing: fails.into(), planned: checks.len(), checks, ..Tally::default() }
    }

    /// Returns the tally of a run of which only a violation is known.
    pub(crate) fn of_violation(seed: u64, violated: &Checked) -> Tally {
        Tally::of_run(seed, [(violated, None)].into_iter())
    }

    /// Returns for each check of a run why it is inconclusive.
    pub fn reasons(&self) -> Vec<Option<String>> {
        self.checks.iter().map(|check| Some(check.unjudged.as_ref()?.why.clone())).collect()
    }

    /// Adds the faults of a nemesis to the tally of their run.
    pub fn add_drawn(&mut self, drawn: &Drawn, impact: &Impact) {
        for origin in &drawn.origins {
            self.add_fault(&origin.name, impact.of_drawn(origin));
        }
    }

    /// Adds a fault to the tally of its run.
    pub fn add_fault(&mut self, kind: &str, (has_occurred, had_effect): (bool, bool)) {
        let counts = self.faults.entry(kind.to_string()).or_default();
        *counts = (counts.0.max(has_occurred.into()), counts.1.max(had_effect.into()));
    }
}

impl CheckTally {
    fn of_run(seed: u64, check: &Checked, inconclusive: Option<Inconclusive>) -> CheckTally {
        let inconclusive = inconclusive.filter(|_| check.holds());
        CheckTally {
            exercised: inconclusive.is_none().into(),
            violated: (!check.holds()).into(),
            reached: (check.reached && check.must_hold(When::Reachable)).into(),
            lowest_failing: (!check.holds()).then_some(seed),
            unjudged: inconclusive.map(|it| Unjudged { seeds: 1, lowest: seed, lack: it.kind, why: it.why }),
            ..CheckTally::new(&check.name, check.when)
        }
    }
}
