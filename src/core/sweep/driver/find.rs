//! Sweeps that look for a violation, and measure nothing.

use super::{Driver, Event, Job, Remark};
use crate::properties::judge::Checked;
use crate::run::case::Case;
use crate::run::experiment::{Experiment, Run, Stop, Trial};
use crate::simulation::Engine;
use crate::sweep::Way;
use crate::sweep::search::rounds::Found;
use crate::sweep::tally::Tally;
use std::convert::Infallible;
use std::ops::Range;

/// The results of a job.
#[non_exhaustive]
pub struct Outcome {
    pub tally: Tally,
    /// The first violation, of a seed or of the search.
    pub found: Option<Found>,
    pub remarks: Vec<Remark>,
    pub(crate) left_out: Option<Remark>,
}

/// The results of a seed.
pub(crate) struct Counted {
    tally: Tally,
    found: Option<Found>,
}

impl Driver<'_> {
    /// Sweeps the jobs without observers. Each run ends at its first violation.
    pub fn find(&self, jobs: &[Job<'_>]) -> Vec<Outcome> {
        let run = |index: usize, trial: &Trial<'_>| {
            let trial = Trial { stop: Stop::AtFirst, ..*trial };
            let counted = Tally::of_trial(jobs[index].experiment, &trial, &mut Engine::detach_all);
            Ok::<_, Infallible>(Counted::new(trial.seed, counted))
        };

        let mut outcomes: Vec<Outcome> = jobs.iter().map(|job| Outcome::new(job.experiment)).collect();
        // Without an observer, no fault would seem to have an effect.
        outcomes.iter_mut().for_each(|outcome| outcome.tally.faults.clear());
        let Ok(_) = self.run(jobs, &run, &mut |index, event| outcomes[index].add(event));
        outcomes
    }

    /// Like [`find`](Self::find), for a single job.
    pub fn find_in(&self, experiment: &Experiment<'_>, seeds: Range<u64>) -> Outcome {
        self.find(&[Job::new(experiment, seeds)]).remove(0)
    }
}

impl Outcome {
    pub(crate) fn new(experiment: &Experiment<'_>) -> Outcome {
        Outcome { tally: Tally::new(experiment), found: None, remarks: Vec::new(), left_out: None }
    }

    pub(crate) fn add(&mut self, event: Event<Counted>) {
        match event {
            Event::Ran { run, .. } => {
                self.tally.merge(&run.tally);
                self.found = self.found.take().or(run.found);
            }
            Event::FailedAhead { run, .. } => {
                run.found.into_iter().for_each(|found| self.add(Event::Found(found)))
            }
            Event::Found(found) => {
                self.tally.add_uncounted(&found.violated);
                self.found.get_or_insert(found);
            }
            Event::Walked(coverage) => self.tally.add_walked(&coverage),
            Event::Remark(remark) => {
                remark.add_to(&mut self.tally);
                self.remarks.push(remark);
            }
            Event::LeftOut(remark) => self.left_out = Some(remark),
        }
    }
}

impl Counted {
    /// Takes the result of [`Tally::of_trial`]. A scenario that cannot be set up is a violation.
    pub(crate) fn new(seed: u64, counted: Result<(Run, Tally), Checked>) -> Counted {
        let (tally, violated, plan) = match counted {
            Ok((run, tally)) => (tally, run.violated().cloned(), run.plan),
            Err(violated) => (Tally::of_violation(seed, &violated), Some(violated), Default::default()),
        };
        let found = |violated| Found { case: Case::new(seed, &plan, &[]), violated, way: Way::Seed };
        Counted { tally, found: violated.map(found) }
    }
}

impl AsRef<Tally> for Counted {
    fn as_ref(&self) -> &Tally {
        &self.tally
    }
}
