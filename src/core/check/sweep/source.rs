//! Sweeps of scenario files, whose seeds the command's code runs and judges.

use super::place::Place;
use crate::base::time::Time;
use crate::check::Sweep;
use crate::check::experiment::{End, Experiment, Trial};
use crate::check::tally::{Extent, Tally, Verdicts};
use crate::check::variables::is_single_run;
use crate::faults::fault::FaultPlan;
use crate::judging::judge::Checked;
use std::panic::Location;

/// The parts of a sweep that a scenario file decides.
#[doc(hidden)]
pub trait Source: Sync {
    /// Returns the tally of no runs.
    fn tally(&self) -> Tally;
    /// Returns the tally of a run, its first violation and its faults, or `None` if it cannot be set up.
    fn count(&self, trial: &Trial<'_>) -> Option<(Tally, Option<Checked>, FaultPlan)>;
    fn verdicts<'t>(&self, tally: &'t Tally, extent: Extent) -> Verdicts<'t>;
}

impl<'a> Sweep<'a> {
    /// Creates the sweep of a scenario file. `experiment` must equal the one that `source` runs.
    #[doc(hidden)]
    #[track_caller]
    pub fn of_source(experiment: Experiment<'a>, source: Box<dyn Source + 'a>) -> Self {
        let Experiment { scenario, faults, properties, promises, end } = experiment;
        let mut sweep = Sweep::new(scenario, "");
        sweep.experiment =
            Experiment { scenario: sweep.experiment.scenario, faults, properties, promises, end };
        sweep.source = Some(source);

        let (End::At(end) | End::Settled { heal: end, .. }) = end;
        sweep.duration = end - Time::ZERO;
        sweep
    }

    /// Like [`run`](Self::run), for a caller that has run the seeds itself and seen them pass.
    #[doc(hidden)]
    #[track_caller]
    pub fn run_without_seeds(self) {
        if is_single_run() {
            return self.run();
        }
        self.run_regressions(&Place::of(Location::caller()));
    }

    /// Returns whether it is the sweep of a scenario file.
    pub(super) fn has_fixed_end(&self) -> bool {
        matches!(self.experiment.end, End::At(_))
    }
}
