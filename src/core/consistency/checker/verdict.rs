//! Results of the checkers, and how much work they may do.

use super::witness::Witness;
use std::fmt;

/// The result of a check.
#[derive(Clone, Debug)]
pub enum Verdict {
    /// The history is consistent.
    Holds,
    /// The history is not consistent, for this reason.
    Violated(Box<Witness>),
    /// The checker reached the limits of its [`Budget`].
    Unknown(Progress),
}

impl Verdict {
    /// Returns the verdict that a history is wrong for this reason, for a [promise](crate::check::Promise::of) of your own.
    pub fn violated(sentence: impl Into<String>) -> Self {
        Verdict::Violated(Box::new(Witness { sentence: sentence.into(), ..Witness::default() }))
    }

    /// Returns whether the history is consistent, or `None` if that is unknown.
    pub fn holds(&self) -> Option<bool> {
        match self {
            Verdict::Holds => Some(true),
            Verdict::Violated(_) => Some(false),
            Verdict::Unknown(_) => None,
        }
    }
}

/// The result of a check before a witness is made.
pub(super) enum Decision {
    Holds,
    Violated(Explained),
    Unknown(Progress),
}

/// How much of a violated history is consistent.
#[derive(Clone, Copy, Default)]
pub(super) struct Explained {
    /// This many responses, from the first, have a valid order.
    pub responses: usize,
    /// Whether they have none together with the next response.
    pub is_last: bool,
    /// The event of a response that probably has no place after them.
    pub suspect: Option<u64>,
}

/// How far a checker got before it reached a limit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The largest number of responses, from the first, for which it found a valid order.
    pub explained: usize,
    /// The number of responses of the object that it was checking.
    pub responses: usize,
    /// The limit that it reached.
    pub spent: Spent,
}

/// A limit of a [`Budget`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Spent {
    /// [`Budget::steps`].
    Steps,
    /// [`Budget::bytes`].
    Memory,
    /// [`Budget::stop`].
    Patience,
}

impl fmt::Display for Progress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Progress { explained, responses, spent } = self;
        let limit = match spent {
            Spent::Steps => "step",
            Spent::Memory => "memory",
            Spent::Patience => "time",
        };
        write!(
            f,
            "the first {explained} of {responses} responses are consistent; stopped at the {limit} limit"
        )
    }
}

/// The limits of a check.
#[derive(Clone, Copy)]
pub struct Budget<'a> {
    /// The number of configurations to visit.
    pub steps: u64,
    /// The memory for visited configurations, in bytes.
    pub bytes: usize,
    /// Called now and then; the checker stops when it returns true. Checkers read no clock, so a caller who wants a
    /// time limit passes one here. If it returns true while a witness is reduced, the witness stays as large as it is.
    pub stop: Option<&'a dyn Fn() -> bool>,
}

impl fmt::Debug for Budget<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Budget { steps, bytes, .. } = self;
        f.debug_struct("Budget").field("steps", steps).field("bytes", bytes).finish_non_exhaustive()
    }
}

impl Default for Budget<'_> {
    /// Twenty million steps and 1 GiB: less than a minute.
    fn default() -> Self {
        Budget { steps: 20_000_000, bytes: 1 << 30, stop: None }
    }
}

impl Budget<'_> {
    /// Returns the limit that a search reaches with its step number `steps`. Memory is checked every 64 steps, because
    /// states can be large, and time every 1024 steps.
    #[inline]
    pub(super) fn limit(&self, steps: u64, bytes: impl FnOnce() -> usize) -> Option<Spent> {
        if steps >= self.steps {
            Some(Spent::Steps)
        } else if steps.is_multiple_of(64) && bytes() > self.bytes {
            Some(Spent::Memory)
        } else {
            let is_over = steps.is_multiple_of(1024) && self.stop.is_some_and(|stop| stop());
            is_over.then_some(Spent::Patience)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_stops_at_the_first_limit_that_it_exceeds() {
        let budget = Budget { steps: 2_000, bytes: 10, stop: Some(&|| true) };
        let limits = [(1_023, 99), (64, 10), (128, 11), (1_024, 10), (2_000, 99), (2_001, 99)];
        let spent = limits.map(|(steps, bytes)| budget.limit(steps, || bytes));
        let [memory, patience, steps] = [Spent::Memory, Spent::Patience, Spent::Steps].map(Some);
        assert_eq!(spent, [None, None, memory, patience, steps, steps]);
        let progress = Progress { explained: 3, responses: 5, spent: Spent::Memory };
        let text = "the first 3 of 5 responses are consistent; stopped at the memory limit";
        assert_eq!(progress.to_string(), text);
    }
}
