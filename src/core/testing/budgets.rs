//! The effort that a sweep spends beside its seeds.

use crate::base::time::Time;
use crate::replay::finding::Finding;
use crate::run::experiment::{End, Experiment};

/// A budget of events has those of so many runs up to the repairs or the violation, and at least those of a few whole runs.
const SHRINK_RUNS: u64 = 150;
const MIN_WHOLE_RUNS: u64 = 10;
const MIN_SHRINK_EVENTS: u64 = 300_000;

/// The limits on the search strategies and on shrinking.
#[derive(Clone, Copy, Debug)]
pub struct Budgets {
    /// The max number of states of the first exhaustive search. Zero runs the seeds alone.
    pub search_states: usize,
    /// The max number of runs that shrink a failure.
    pub shrink_runs: u64,
    /// Whether shrinking also ends after a number of events that follows from the failing run.
    pub(super) limits_shrink_events: bool,
}

impl Budgets {
    /// The budgets of a scenario, in the command and in Rust.
    pub const OF_SCENARIO: Budgets =
        Budgets { search_states: 20_000, shrink_runs: 5_000, limits_shrink_events: false };
    /// The budgets of [`check`](crate::check()), whose protocols mostly run unoptimized.
    pub(super) const OF_CODE: Budgets =
        Budgets { search_states: 10_000, limits_shrink_events: true, ..Budgets::OF_SCENARIO };

    /// Returns the events that shrinking may spend without a gain.
    pub(super) fn shrink_events(&self, experiment: &Experiment<'_>, finding: &Finding) -> u64 {
        if !self.limits_shrink_events {
            return u64::MAX;
        }

        // A run that passes ends soon after the faults, and does not wait like one that violates liveness. A long seed gets the budget
        // of a usual one, so that its report takes no longer.
        let (End::At(end) | End::Settled { heal: end, .. }) = experiment.end;
        let first_phase = end - Time::ZERO;
        let length = finding.failure().time - Time::ZERO;
        let before_repair = if length > first_phase { first_phase.div_duration_f64(length) } else { 1.0 };

        let of_run = (finding.events as f64 * before_repair) as u64;
        (SHRINK_RUNS * of_run).max(MIN_WHOLE_RUNS * finding.events).max(MIN_SHRINK_EVENTS)
    }
}
