//! When a failure was decided: how likely it is if everything after a moment is drawn again, over all moments.

use super::log::events;
use super::{Event, Explainer, readable};
use crate::base::sort::ColdSort;
use crate::base::time::Time;
use crate::properties::judge::Checked;
use crate::replay::reproduce::Reproduction;
use crate::run::case::{Case, Drawn, Failure, Redraw};
use crate::run::experiment::Trial;
use std::fmt;

/// The probability of a failure over the time from which everything is drawn again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decided {
    /// The failure.
    pub failure: Failure,
    /// The moments that were tried, in order.
    pub moments: Vec<Moment>,
    /// The events of the run at which the probability rises most, from one moment to the next.
    pub events: Vec<Event>,
}

/// A moment of a failing run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Moment {
    /// The time.
    pub at: Time,
    /// The number of runs in which everything was drawn again from then on.
    pub runs: usize,
    /// The number of these runs with the same failure.
    pub failed: usize,
}

/// The number of moments to begin with, at equal distances.
const MOMENTS: u64 = 20;
/// How often the interval with the steepest rise is bisected.
const REFINEMENTS: usize = 8;
/// The number of runs for each moment.
const RUNS: u64 = 40;

impl Explainer<'_> {
    /// Runs a case that violates `violated` many times, and draws everything again from some moment on. Returns `None` if
    /// the case does not violate it.
    pub(crate) fn decided(&self, case: &Case, violated: &Checked) -> Option<Decided> {
        let reproduction = Reproduction::new(self.experiment, violated);
        let failure = reproduction.named_failure(&reproduction.trial(case))?;
        let end = failure.time.as_nanoseconds();
        let times = (0..=MOMENTS).map(|place| Time::from_nanoseconds(end / MOMENTS * place));
        let mut moments = self.moments(case, violated, times.collect());
        for _ in 0..REFINEMENTS {
            let Some([before, after]) = steepest(&moments) else { break };
            let middle = before.at + (after.at - before.at) / 2;
            if middle == before.at {
                break;
            }
            moments.extend(self.moments(case, violated, vec![middle]));
            moments.cold_sort_by_key(|moment| moment.at);
        }
        let log = events(self.experiment, &Trial::case(case)).ok()?.into_iter().map(|(_, event, _)| event);
        let mut decided = Decided { failure, moments, events: Vec::new() };
        if let Some([before, after]) = decided.between() {
            decided.events = log.filter(|event| (before.at..after.at).contains(&event.time)).collect();
        }
        Some(decided)
    }

    fn moments(&self, case: &Case, violated: &Checked, times: Vec<Time>) -> Vec<Moment> {
        let redrawn = |at: Time, more: u64| {
            let mut case = case.clone();
            case.faults.retain(|interval| interval.at < at);
            case.redraws.push(Redraw { what: Drawn::From(at), seed: case.seed.wrapping_add(more) });
            case
        };
        let cases: Vec<Case> =
            times.iter().flat_map(|at| (1..=RUNS).map(|more| redrawn(*at, more))).collect();
        let reproduction = Reproduction::new(self.experiment, violated);
        let failed = self.effort.map(&cases, |case| reproduction.repeat(case, false).0.is_some());
        let all = times.iter().zip(failed.chunks(RUNS as usize));
        let count = |failed: &[bool]| failed.iter().filter(|failed| **failed).count();
        all.map(|(at, failed)| Moment { at: *at, runs: failed.len(), failed: count(failed) }).collect()
    }
}

/// Returns the two moments in succession between which the probability of the failure rises most.
fn steepest(moments: &[Moment]) -> Option<[Moment; 2]> {
    let rise = |[before, after]: &[Moment; 2]| after.failed.saturating_sub(before.failed);
    // Of equal ones, `max_by_key` returns the last.
    moments.array_windows().copied().max_by_key(rise)
}

impl Decided {
    /// Returns the two moments between which the failure was decided: its probability rises most from one to the other.
    /// Returns `None` if it rises by less than a quarter, because it is likely from the beginning or becomes so step by step.
    pub fn between(&self) -> Option<[Moment; 2]> {
        steepest(&self.moments)
            .filter(|[before, after]| 4 * after.failed.saturating_sub(before.failed) >= after.runs)
    }
}

/// The number of events that are printed.
const SHOWN: usize = 8;

impl fmt::Display for Decided {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.moments.is_empty() && self.moments.iter().all(|moment| moment.failed == moment.runs) {
            let runs: usize = self.moments.iter().map(|moment| moment.runs).sum();
            return write!(f, "fails with every timing tried ({runs} runs)");
        }

        let mut moments: Vec<Moment> = self.moments.first().copied().into_iter().collect();
        match self.between() {
            Some([before, after]) => {
                write!(f, "decided at {}", readable(after.at))?;
                moments.extend([before, after]);
            }
            None => {
                f.write_str("no single moment decides it")?;
                moments.extend(self.moments.get(self.moments.len() / 2));
            }
        }
        moments.dedup();
        f.write_str(": runs that are the same up to a time, and random after it")?;
        for Moment { at, runs, failed } in moments {
            write!(f, "\n  {failed:>3} of {runs:>2} fail if they are the same up to {}", readable(at))?;
        }
        if !self.events.is_empty() {
            write!(f, "\nevents between the last two times")?;
        }
        for Event { time, text, .. } in self.events.iter().take(SHOWN) {
            write!(f, "\n    {:<10} {text}", readable(*time))?;
        }
        match self.events.len().checked_sub(SHOWN) {
            None | Some(0) => Ok(()),
            Some(more) => write!(f, "\n    and {more} more events"),
        }
    }
}
