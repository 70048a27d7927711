//! Independent failures: scheduled by a set-up, or declared by a scenario file for its experiment to schedule.

use super::Engine;
use crate::base::random::Random;
use crate::base::time::{Duration, Time};
use crate::faults::fault::failures::flaw_of_failures;
use crate::faults::fault::{Failures, FaultPlan};
use crate::faults::nemesis::SampledFault;

#[derive(Clone, Default)]
pub(super) struct Failing {
    /// The time up to which failures can begin.
    until: Option<Time>,
    /// Failures with their names and durations.
    declared: Vec<(String, Failures, Duration)>,
    /// The faults sampled from `declared`. Their times count from the end of the start-up.
    origins: Vec<SampledFault>,
}

impl Engine {
    /// Schedules independent failures for `duration` from now, sampled from the seed. The last repairs may come later.
    ///
    /// This is for measuring availability. To find bugs, use a [nemesis](crate::nemesis), and for a single fault,
    /// [`schedule`](Self::schedule).
    ///
    /// `sim.schedule_failures(&Failures::new(seconds(40), seconds(10)).crash(&replicas), seconds(600))`
    ///
    /// # Panics
    /// Panics if no node or link is to fail, a node does not exist, or more than 100,000 failures are expected.
    #[track_caller]
    pub fn schedule_failures(&mut self, failures: &Failures, duration: Duration) {
        if let Some(flaw) = flaw_of_failures(failures, duration) {
            panic!("schedule_failures: {flaw}");
        }
        for node in failures.faults().flat_map(|fault| fault.nodes()) {
            self.assert_exists(node);
        }

        let end = self.now + duration;
        self.schedule_plan(&failures.sample(&self.random, &|node| self.world.key(node), self.now, end));
        self.faults.failing.until = self.faults.failing.until.max(failures.can_occur().then_some(end));
    }

    /// Samples the declared failures from `seed`.
    pub(crate) fn sample_failures(&mut self, seed: u64) -> FaultPlan {
        let mut all = FaultPlan::default();
        for (name, failures, duration) in &self.faults.failing.declared {
            let key = |node| self.world.key(node);
            let plan = failures.sample(&Random::new(seed), &key, Time::ZERO, Time::ZERO + *duration);
            self.faults.failing.origins.extend(plan.iter().filter_map(|planned| {
                let (kind, fault) = (planned.fault.kind()?, Some(planned.fault.clone()));
                Some(SampledFault { name: name.clone(), at: planned.at, kind, fault })
            }));
            all.extend(&plan);
        }
        all
    }

    /// Returns the faults of [`sample_failures`](Self::sample_failures), at their times in the run.
    pub(crate) fn sampled_failures(&self) -> impl Iterator<Item = SampledFault> {
        let start_up = self.world.ready_at().unwrap_or(self.now) - Time::ZERO;
        let origins = self.faults.failing.origins.iter();
        origins.map(move |origin| SampledFault { at: origin.at + start_up, ..origin.clone() })
    }

    /// Returns whether independent failures go on, so that the system may have had no time to recover.
    pub(crate) fn keeps_failing(&self) -> bool {
        self.faults.failing.until.is_some_and(|until| self.now <= until)
    }
}

/// Declares failures that an experiment adds to the plan of a seed, so that they are saved and shrunk like other faults.
pub fn declare_failures(sim: &mut Engine, name: &str, failures: &Failures, duration: Duration) {
    if failures.can_occur() {
        sim.faults.failing.declared.push((name.to_string(), failures.clone(), duration));
        sim.faults.failing.until = Some(Time::MAX);
    }
}
