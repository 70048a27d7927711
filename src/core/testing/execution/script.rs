//! Sweeps whose runs begin with a script.

use super::replay::Requested;
use crate::base::time::Duration;
use crate::run::experiment::Experiment;
use crate::run::script::Script;
use crate::testing::Sweep;
use std::fmt;
use std::sync::Arc;

/// The default number of seeds for a script that nothing follows.
const SEEDS: u64 = 20;

/// A script that has passed under all its seeds. With the feature `plot`, it can save a diagram.
#[cfg_attr(not(feature = "plot"), expect(dead_code))]
pub struct Played<'a> {
    /// The experiment and the seed to draw. A replay has none.
    pub(crate) run: Option<(Experiment<'a>, u64)>,
}

impl fmt::Debug for Played<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Played").finish_non_exhaustive()
    }
}

impl<'a> Sweep<'a> {
    /// Runs the sweep, and begins each run with a [`Script`]. It takes the place of [`run`](Self::run).
    ///
    /// The nemesis, the plan and the duration count from the end of the script, and so do random walks and delay perturbation.
    /// Without these, there are 20 seeds by default.
    ///
    /// # Panics
    /// Panics like [`run`](Self::run), and if a step or an assertion of the script fails.
    #[track_caller]
    pub fn script(mut self, steps: impl Fn(&mut Script<'_>) + Send + Sync + 'static) -> Played<'a> {
        let goes_on = self.has_duration || !self.experiment.faults.is_empty();
        self.experiment = self.experiment.with_script(Arc::new(steps), goes_on);
        play(self, goes_on)
    }
}

/// Runs a sweep whose experiment has a script.
#[track_caller]
pub fn play<'a>(mut sweep: Sweep<'a>, goes_on: bool) -> Played<'a> {
    sweep.has_script = true;
    if !goes_on {
        sweep.duration = Duration::ZERO;
        if !sweep.has_seeds && sweep.time_limit.is_none() {
            sweep.seeds = 0..SEEDS;
        }
    }

    if Requested::of_environment().is_some() || sweep.case.is_some() {
        sweep.run();
        return Played { run: None };
    }
    let seed = sweep.run_all();
    Played { run: Some((sweep.experiment, seed)) }
}
