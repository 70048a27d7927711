//! Moves the faults and edits of a failure to earlier occurrences of their events, to shorten its run.

use super::neighbours::{Bounds, Neighbour, moved};
use super::{Kept, one_line, run_timed};
use crate::base::time::Time;
use crate::run::case::Case;
use crate::run::experiment::{Experiment, Faults, Trial};

/// The percentages of the time before the first fault that are worth trying.
pub(in crate::replay) const EARLIER: [u32; 5] = [0, 10, 25, 50, 75];
/// The max number of runs of an attempt. The first has no faults, and each other has them at the events of the one before.
const ROUNDS: usize = 3;

impl Kept {
    /// Runs a failure as a `trial`, with only `percent` of the time before its first fault, and counts the `runs`. Returns the
    /// case if it violates the same property.
    pub(in crate::replay) fn run_earlier(
        &self,
        experiment: &Experiment<'_>,
        bounds: &Bounds,
        percent: u32,
        trial: &Trial<'_>,
        runs: &mut u64,
    ) -> Option<Case> {
        let mut kept = self.clone();
        let first = kept.case.faults.iter().map(|interval| interval.at).min().unwrap_or(Time::ZERO);
        let earlier = bounds.start + first.since(bounds.start) * percent / 100;
        for interval in &mut kept.case.faults {
            *interval = moved(interval, earlier + interval.at.since(first));
        }
        for edit in &mut kept.case.edits {
            edit.address.number = edit.address.number * u64::from(percent) / 100 + 1;
        }
        kept.case.seed = trial.seed;

        let neighbour = Neighbour::nearest(&kept, bounds);
        let mut case = Case { faults: Vec::new(), edits: Vec::new(), ..kept.case.clone() };
        for _ in 0..ROUNDS {
            *runs += 1;
            let (run, timeline, _) =
                run_timed(experiment, &Trial { faults: Faults::Case(&case), ..*trial }).ok()?;
            if run.checks.iter().any(|check| !check.holds() && one_line(&check.name) == kept.property) {
                return Some(case);
            }
            case = Some(neighbour.anchored(&timeline)).filter(|anchored| *anchored != case)?;
        }
        None
    }
}
