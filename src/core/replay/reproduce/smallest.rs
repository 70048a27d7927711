//! The smallest case that shrinking has seen to fail, for its progress.

use crate::replay::shrink::{Mode, Progress, Ran, Shrinking};
use crate::run::case::{Base, Case, Failure};
use std::sync::{Mutex, PoisonError};
use std::thread::{self, ThreadId};

/// Shrinking has several stages and starts, each with a best case of its own. This one never grows.
pub(super) struct Smallest<'s> {
    shrinking: &'s Shrinking<'s>,
    /// Only this thread reports, because it has the name of the test.
    caller: ThreadId,
    known: Mutex<Option<Known>>,
}

struct Known {
    progress: Progress,
    case: Case,
    target: Failure,
    /// The number of messages that the first run has lost or duplicated at random. They count as long as a case does not list them.
    unlisted: usize,
}

impl<'s> Smallest<'s> {
    pub(in crate::replay) fn new(shrinking: &'s Shrinking<'s>) -> Self {
        Smallest { shrinking, caller: thread::current().id(), known: Mutex::new(None) }
    }

    /// Counts a run, and reports the progress. The first run is that of the original case.
    pub(super) fn add(&self, case: &Case, mode: Mode, ran: &Ran) {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        if known.is_none() {
            *known = ran.failure.clone().map(|target| Known {
                progress: Progress { runs: 0, items: usize::MAX },
                case: case.clone(),
                target,
                unlisted: ran.heard.unusual.len(),
            });
        }
        let Some(known) = &mut *known else { return };

        let items = case.items() + if case.base == Base::Drawn { known.unlisted } else { 0 };
        let fails = mode != Mode::Quick && ran.failure.as_ref().is_some_and(|it| it.is_like(&known.target));
        if fails && items <= known.progress.items {
            known.progress.items = items;
            known.case = case.clone();
        }

        // Runs that threads have made in vain count, too.
        known.progress.runs = (known.progress.runs + 1).min(self.shrinking.options.runs);
        if thread::current().id() == self.caller {
            (self.shrinking.progress)(known.progress, &known.case);
        }
    }
}
