//! The options and results of shrinking.

use crate::run::case::{Case, Failure};
use std::thread;

/// The limits of a search.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// The largest number of runs.
    pub runs: u64,
    /// The number of runs in parallel.
    pub threads: usize,
}

impl Default for Options {
    /// Twenty thousand runs, and one thread for each processor.
    fn default() -> Self {
        Options { runs: 20_000, threads: thread::available_parallelism().map_or(1, usize::from) }
    }
}

/// The limits of a search, and how its caller follows it.
#[allow(missing_docs, missing_debug_implementations, reason = "internal")]
pub struct Shrinking<'s> {
    pub options: Options,
    /// The max number of events that its runs take without a gain.
    pub events: u64,
    /// Is called after each run, with the smallest case so far.
    pub progress: &'s (dyn Fn(Progress, &Case) + Sync),
    /// Ends it with the smallest case so far.
    pub is_stopped: &'s (dyn Fn() -> bool + Sync),
    /// Also ends the runs in progress. It is asked after each event.
    pub is_cancelled: &'s (dyn Fn() -> bool + Sync),
}

impl Shrinking<'_> {
    pub(crate) fn new(options: Options) -> Self {
        let never = &|| false;
        Shrinking { options, events: u64::MAX, progress: &|_, _| {}, is_stopped: never, is_cancelled: never }
    }
}

/// The progress of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The number of runs so far.
    pub runs: u64,
    /// The number of faults and edits in the smallest case so far.
    pub items: usize,
}

/// The size of a failing run, up to its violation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Size {
    /// The number of faults, including nodes that must be down from the start.
    pub faults: usize,
    /// The number of messages that are explicitly dropped, delayed or duplicated.
    pub edits: usize,
    /// The number of operations that clients invoke.
    pub operations: usize,
    /// The number of clients that take part.
    pub clients: usize,
    /// The number of other nodes that take part.
    pub nodes: usize,
}

impl Size {
    /// Returns the number of faults and edits.
    pub fn items(&self) -> usize {
        self.faults + self.edits
    }
}

/// A shrunk failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shrunk {
    /// The smallest case found.
    pub case: Case,
    /// How the case fails, which is like the original failure.
    pub failure: Failure,
    /// The size of the original run.
    pub before: Size,
    /// The size of the smallest case.
    pub after: Size,
    /// The number of runs that the search took.
    pub runs: u64,
    /// Whether no single item can be removed. If not, the search has ended early.
    pub is_minimal: bool,
}
