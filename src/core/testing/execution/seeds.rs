//! Gives the seeds of a [`Sweep`] to the driver, and collects the results.

use crate::base::caught::caught;
use crate::base::sorted::Set;
use crate::faults::nemesis::Nemesis;
use crate::observe::impact::Impact;
use crate::properties::judge::Checked;
use crate::replay::finding::{Finding, Signature};
use crate::replay::report::{ProgressLog, terminal};
use crate::run::experiment::{Run, Stop, Trial};
use crate::run::twice;
use crate::simulation::Engine;
use crate::sweep::driver::{Counted, Driver, Ending, Event, FailFast, Job, Outcome, Remark};
use crate::sweep::search::rounds::Found;
use crate::sweep::tally::Tally;
use crate::testing::{Sweep, harness};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};

/// The results of a sweep.
pub(crate) struct Swept {
    pub(crate) tally: Tally,
    /// The first violation.
    pub(crate) finding: Option<Finding>,
    pub(crate) remarks: Set<Remark>,
    /// The seed that was [stuck](Ending::Stuck) at the time limit.
    pub(crate) stuck: Option<u64>,
}

/// The two runs of a seed under [`Sweep::twice`] differ.
struct Differs {
    seed: u64,
}

impl Sweep<'_> {
    #[track_caller]
    pub(crate) fn sweep(&self, driver: &Driver<'_>) -> Swept {
        self.assert_valid();
        let mut outcome = Outcome::new(&self.experiment);
        outcome.tally.faults.extend(self.counter.kinds().into_iter().map(|kind| (kind, (0, 0))));

        // A test only needs the first failure and one effect of each kind of fault. Runs without observers are faster.
        let counts_all = driver.fail_fast == FailFast::None;
        let counts_faults = AtomicBool::new(true);
        let stop = if counts_all { Stop::Never } else { Stop::AtFirst };
        let run = |_, trial: &Trial<'_>| self.count(&Trial { stop, ..*trial }, counts_faults.load(Relaxed));

        let log = ProgressLog::of_test(harness::label());
        let seeds = AtomicU64::new(0);
        let progress = |_| log.tick(|seconds| format!("{} seeds in {seconds}s", seeds.load(Relaxed)));
        let mut report = |_, event: Event<Counted>| {
            // The summary has the first line of each remark.
            if let Event::Remark(remark) = &event
                && !matches!(remark, Remark::Unsearchable { .. })
            {
                terminal::say(&format!("netsplit: {remark}").into());
            }
            outcome.add(event);
            seeds.store(outcome.tally.seeds, Relaxed);
            counts_faults.store(counts_all || outcome.tally.lacks_effects(), Relaxed);
        };

        let driver = Driver { progress: &progress, ..driver.clone() };
        let ending = driver.run(&[Job::new(&self.experiment, self.seeds.clone())], &run, &mut report);
        if let Err(Differs { seed }) = ending {
            panic!("check: {}", self.describe_nondeterminism(seed));
        }

        let Outcome { tally, found, remarks, left_out } = outcome;
        let finding = found
            .map(|Found { case, violated, way }| Finding::new(&self.experiment, Some(way), case, violated));
        let stuck = matches!(ending, Ok(Ending::Stuck)).then(|| self.seeds.start + tally.seeds);
        Swept { tally, finding, stuck, remarks: remarks.into_iter().chain(left_out).collect() }
    }

    pub(super) fn describe_nondeterminism(&self, seed: u64) -> String {
        let difference = twice::Difference::find(&self.experiment, &Trial::of(seed)).ok().flatten();
        let programs = (self.experiment.scenario)(seed).programs();
        let detail = twice::describe(difference.as_ref(), programs);
        format!("the scenario is not a function of its seed: two runs of seed {seed} differ\n{detail}")
    }

    pub(crate) fn run_seed(&self, seed: u64, observe: &mut dyn FnMut(&mut Engine)) -> Result<Run, Checked> {
        self.experiment.run(&Trial { stop: Stop::AtFirst, ..Trial::of(seed) }, observe)
    }

    #[track_caller]
    pub(super) fn assert_valid(&self) {
        assert!(!self.seeds.is_empty(), "check: the range of seeds {:?} is empty", self.seeds);
        let aimed = Vec::from_iter(self.experiment.faults.nemesis.iter().flat_map(Nemesis::targets));
        if aimed.is_empty() {
            return;
        }

        // If the scenario panics, its runs report that.
        let Ok(sim) = caught(|| (self.experiment.scenario)(0)) else { return };
        for target in aimed {
            assert!(
                sim.target(target).is_some(),
                "check: the nemesis is aimed at `{target}`: no target has this name; \
                 add one with `.target(\"{target}\", find)`"
            );
        }
    }

    fn count(&self, trial: &Trial<'_>, counts_faults: bool) -> Result<Counted, Differs> {
        let seed = trial.seed;
        let mut impact = None;
        let mut digest = None;
        let mut count = None;
        let mut counted = Tally::of_trial(&self.experiment, trial, &mut |sim| {
            sim.detach_all();
            impact = counts_faults.then(|| sim.observe(Impact::default()));
            count = Some(self.counter.attach(sim));
            digest = self.twice.then(|| sim.observe_digest());
        });
        let Ok((run, tally)) = &mut counted else { return Ok(Counted::new(seed, counted)) };
        if digest
            .is_some_and(|digest| self.signature(trial, &|_| {}) != Some(Signature::of(&run.sim, digest)))
            && !trial.is_interrupted()
        {
            return Err(Differs { seed });
        }

        let impact = impact.map(|impact| run.sim.observer(impact));
        if let Some(impact) = impact {
            tally.add_drawn(&run.drawn, impact);
        }
        count.expect("the run has begun")(run, impact, tally);
        Ok(Counted::new(seed, counted))
    }

    pub(super) fn signature(&self, trial: &Trial<'_>, change: &dyn Fn(&mut Engine)) -> Option<Signature> {
        let mut digest = None;
        let run = self.experiment.run(trial, &mut |sim| {
            sim.detach_all();
            change(sim);
            digest = Some(sim.observe_digest());
        });
        Some(Signature::of(&run.ok()?.sim, digest?))
    }
}
