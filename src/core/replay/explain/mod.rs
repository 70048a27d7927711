//! Explaining a run: which single faults it does not survive, what caused its failure, how it differs from another, and when
//! its failure was decided.
//!
//! Each question is answered by running the same [`Case`] with one change. Random numbers are
//! addressed, so everything that the change does not cause stays as it was.

mod branches;
mod causes;
mod comparison;
mod decided;
pub(crate) mod explanation;
mod log;
mod single;

use crate::run::experiment::Experiment;
pub use causes::{Cause, Causes, Suspect};
pub use comparison::{Comparison, Row};
pub use decided::{Decided, Moment};
pub use explanation::{Explained, Explanation};
pub use log::Event;
pub use single::{SingleFault, SingleFaults, Weakness};

use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::faults::fault::Edit;
use crate::run::case::{Case, FaultInterval, Redraw};
use crate::sweep::seeds::in_parallel;
use std::fmt;
use std::sync::{Mutex, PoisonError};

/// How the runs of an explanation are executed.
#[derive(Clone, Copy)]
pub struct Effort<'e> {
    /// The number of threads. The result does not depend on it.
    pub threads: usize,
    /// Called before each run. The search ends early if it returns false.
    pub goes_on: &'e (dyn Fn() -> bool + Sync),
}

impl fmt::Debug for Effort<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Effort").field("threads", &self.threads).finish_non_exhaustive()
    }
}

/// Answers questions about the runs of an experiment. Each question has a file.
pub(crate) struct Explainer<'e> {
    pub(crate) experiment: &'e Experiment<'e>,
    pub(crate) effort: Effort<'e>,
}

/// Returns a time rounded down to microseconds, for people to read.
fn readable(time: Time) -> Time {
    Time::from_nanoseconds(time.as_nanoseconds() / 1_000 * 1_000)
}

impl Effort<'_> {
    /// Calls `task` for each item, on all threads, and returns the results in order. After an early end, the last ones are
    /// missing.
    fn map<I: Sync, T: Send>(&self, items: &[I], task: impl Fn(&I) -> T + Sync) -> Vec<T> {
        let results = Mutex::new(Map::new());
        in_parallel(items.len() as u64, self.threads, &|_| (self.goes_on)(), &|number| {
            let result = task(&items[number as usize]);
            results.lock().unwrap_or_else(PoisonError::into_inner).insert(number, result);
        });
        results.into_inner().unwrap_or_else(PoisonError::into_inner).into_values().collect()
    }
}

/// A change of a case in one line.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Alteration {
    /// Another fault happens.
    Fault(FaultInterval),
    /// The fault at this place of the case is replaced, or does not happen.
    Replace(usize, Option<FaultInterval>),
    /// A message has another fate.
    Edit(Edit),
    /// A random choice is drawn from another seed.
    Redraw(Redraw),
}

impl Alteration {
    /// Returns the changed case.
    fn apply(&self, case: &Case) -> Case {
        let mut case = case.clone();
        match self {
            Alteration::Fault(interval) => case.faults.push(interval.clone()),
            Alteration::Replace(place, by) => {
                case.faults.splice(*place..=*place, by.clone());
            }
            Alteration::Edit(edit) => {
                case.edits.retain(|other| other.address != edit.address);
                case.edits.push(edit.clone());
            }
            Alteration::Redraw(redraw) => case.redraws.push(*redraw),
        }
        case
    }
}
