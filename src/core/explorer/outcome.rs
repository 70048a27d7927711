//! The result of a search: a verdict with its budgets, a counterexample, and statistics.

use super::{Messages, Rules};
use crate::base::caught::{Limit, caught_with_limit};
use crate::base::node::NodeId;
use crate::network::links::Links;
use std::fmt;

/// Whether the properties hold in every run.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(clippy::large_enum_variant, reason = "a search has only one")]
pub enum Verdict {
    /// All states within the [budgets](Explored::budgets) were searched, and all properties hold.
    Holds,
    /// A property is violated.
    Violated(Counterexample),
    /// The search stopped at a bound; see [`Explored::stopped`]. Without one, the budget of timers has ended a run before an
    /// [eventual](super::Exploration::eventually) property held.
    Unknown,
}

/// Why a search stopped early.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bound {
    /// The maximum number of states, or an event has more random outcomes than that.
    States,
    /// The maximum depth.
    Depth,
    /// The maximum memory.
    Memory,
    /// The command was interrupted, or ran out of time.
    Interrupted,
}

impl fmt::Display for Bound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Bound::States => "the bound on states",
            Bound::Depth => "the bound on depth",
            Bound::Memory => "the bound on memory",
            Bound::Interrupted => "an interruption",
        })
    }
}

/// The max numbers of faults and timers in a run of a search. It prints as `no fault was injected; at most 2 timers`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Budgets {
    /// See [`Exploration::crashes`](super::Exploration::crashes).
    pub crashes: u32,
    /// See [`Exploration::partitions`](super::Exploration::partitions).
    pub partitions: u32,
    /// The lost messages, or `None` for any number, as with [`Messages::Set`].
    pub drops: Option<u32>,
    /// The duplicated messages, or `None` for any number.
    pub duplicates: Option<u32>,
    /// The timers that fire, or `None` for any number.
    pub timers: Option<u32>,
}

impl Budgets {
    pub(super) fn of(rules: &Rules) -> Budgets {
        let Rules { messages, crashes, partitions, drops, duplicates, timers, .. } = *rules;
        let (drops, duplicates) = match messages {
            Messages::Set => (None, None),
            Messages::Multiset | Messages::Ordered => (Some(drops), Some(duplicates)),
        };
        Budgets { crashes, partitions, drops, duplicates, timers }
    }
}

impl fmt::Display for Budgets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let faults = [
            (Some(self.crashes), "crash", "crashes"),
            (Some(self.partitions), "partition", "partitions"),
            (self.drops, "loss", "losses"),
            (self.duplicates, "duplicate", "duplicates"),
        ];
        let faults = Vec::from_iter(faults.into_iter().filter(|(max, ..)| *max != Some(0)).map(describe));
        if faults.is_empty() {
            f.write_str("no fault was injected")?;
        } else {
            write!(f, "faults: {}", faults.join(", "))?;
        }

        if self.timers.is_some() {
            write!(f, "; {}", describe((self.timers, "timer", "timers")))?;
        }
        Ok(())
    }
}

fn describe((max, singular, plural): (Option<u32>, &str, &str)) -> String {
    match max {
        None => format!("any {plural}"),
        Some(0) => format!("no {plural}"),
        Some(1) => format!("at most 1 {singular}"),
        Some(max) => format!("at most {max} {plural}"),
    }
}

/// The progress of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The number of distinct states found.
    pub distinct: usize,
    /// The number of states generated.
    pub generated: usize,
    /// The current depth.
    pub depth: usize,
    /// The number of states waiting to be expanded.
    pub frontier: usize,
    /// The estimated memory in use.
    pub bytes: usize,
}

/// Why a path ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PathEnd {
    /// A property does not hold.
    Property,
    /// The property with this name panics.
    PropertyPanics(String),
    HandlerPanics,
    Limit(Limit),
}

/// A violated property.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Violated {
    /// Its name, or the message of a panic.
    pub(super) property: String,
    /// Why it is violated, or an empty string.
    pub(super) reason: String,
    pub(super) cause: PathEnd,
}

impl Violated {
    /// Returns a violation without a reason.
    pub(super) fn new(property: String) -> Self {
        Violated { property, reason: String::new(), cause: PathEnd::Property }
    }

    /// Returns the violation of a handler that panics.
    pub(super) fn panic(message: String, limit: Option<Limit>) -> Box<Self> {
        let cause = limit.map_or(PathEnd::HandlerPanics, PathEnd::Limit);
        Box::new(Violated { cause, ..Violated::new(message) })
    }

    /// Evaluates a property, and returns how it is violated. A property that panics is violated.
    pub(super) fn by(property: &str, holds: impl FnOnce() -> Result<(), String>) -> Option<Self> {
        match caught_with_limit(holds) {
            Ok(Ok(())) => None,
            Ok(Err(reason)) => Some(Violated { reason, ..Violated::new(property.to_string()) }),
            Err((panic, limit)) => Some(Violated {
                cause: limit.map_or_else(|| PathEnd::PropertyPanics(property.to_string()), PathEnd::Limit),
                ..Violated::new(format!("{property} (which panics: {panic})"))
            }),
        }
    }
}

/// A path to a violation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Counterexample {
    /// The violated property, or the panic message.
    pub property: String,
    /// Why it is violated, if the property says so, or an empty string.
    pub reason: String,
    /// The nodes involved in the last state, with what the last step changed; a line or more for each.
    pub state: String,
    /// The steps from the initial state, as text.
    pub steps: Vec<String>,
    /// For an eventual property: the index of the step from which on the path repeats forever, if it does.
    pub cycle: Option<usize>,
    /// A drawing with a column for each node, a row for each step, and an arrow for each message.
    pub drawing: String,
    /// The steps, for a replay in the timed simulation.
    pub(crate) trail: Trail,
    pub(crate) cause: PathEnd,
}

impl Counterexample {
    /// Returns a path without steps.
    pub(super) fn new(Violated { property, reason, cause }: Violated) -> Self {
        Counterexample {
            property,
            reason,
            state: String::new(),
            steps: Vec::new(),
            cycle: None,
            drawing: String::new(),
            trail: Trail::default(),
            cause,
        }
    }

    /// Returns whether the search failed because a process needs something that exhaustive search lacks, such as a
    /// clock. This says nothing about the scenario.
    pub fn needs_time(&self) -> bool {
        self.cause == PathEnd::Limit(Limit::Time)
    }
}

impl fmt::Display for Counterexample {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Counterexample { property, reason, state, steps, .. } = self;
        let colon = if reason.is_empty() { "" } else { ": " };
        writeln!(f, "`{property}` is violated after {} steps{colon}{reason}", steps.len())?;
        if !state.is_empty() {
            writeln!(f, "  state of the nodes involved, with what the last step changed:\n{state}")?;
        }
        writeln!(f, "  the steps:")?;
        for (number, step) in self.steps.iter().enumerate() {
            if self.cycle == Some(number) {
                writeln!(f, "  repeated forever:")?;
            }
            writeln!(f, "  {:>3}  {step}", number + 1)?;
        }
        if !self.drawing.is_empty() {
            writeln!(f, "\n{}", self.drawing)?;
        }
        Ok(())
    }
}

/// The result of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct Explored {
    /// The number of distinct states.
    pub distinct: usize,
    /// The number of states generated, including the initial ones and duplicates.
    pub generated: usize,
    /// The largest distance of a state from an initial state, which is at depth 1.
    pub depth: usize,
    /// Whether the properties hold.
    pub verdict: Verdict,
    /// The faults and timers of the runs that the verdict is about.
    pub budgets: Budgets,
    /// The bound that stopped the search.
    pub stopped: Option<Bound>,
    /// The reachable properties that hold in no state, and the promises that check nothing because only servers have their operations.
    pub unreached: Vec<String>,
    /// The estimated peak memory.
    pub bytes: usize,
}

impl Explored {
    /// Asserts that all properties hold and that all reachable properties were reached. Prints the budgets that this holds for.
    ///
    /// # Panics
    /// Panics otherwise, with the counterexample if there is one.
    #[track_caller]
    pub fn assert_holds(&self) {
        match (&self.verdict, self.stopped) {
            (Verdict::Holds, _) => {}
            (Verdict::Violated(path), _) => panic!("{path}"),
            (Verdict::Unknown, Some(bound)) => panic!("{bound} was reached after {} states", self.distinct),
            (Verdict::Unknown, None) => panic!(
                "no verdict after {} states: the budget of timers ends a run before an eventual property holds; raise it, or leave it out if the states are finite without it",
                self.distinct
            ),
        }
        assert!(self.unreached.is_empty(), "no state reaches {:?}", self.unreached);
        eprintln!("netsplit: the checks hold in all {} states; {}", self.distinct, self.budgets);
    }
}

/// The steps of a path, for a replay in the timed simulation. Processes, messages and timers are given by fingerprints.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Trail {
    /// The state of each node after its start.
    pub(crate) started: Vec<u128>,
    pub(crate) steps: Vec<PathStep>,
}

/// A step of a [`Trail`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PathStep {
    pub(crate) act: PathEvent,
    /// The state afterwards of the node whose handler ran. None if no handler ran, or if it panicked.
    pub(crate) after: Option<u128>,
}

/// The event of a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PathEvent {
    /// A message arrives, possibly at a node that is down.
    Deliver(u128),
    /// A message is lost, or cut by a partition.
    Lose(u128),
    Duplicate,
    Fire(NodeId, u128),
    Sync(NodeId),
    Crash(NodeId),
    Restart(NodeId),
    Partition(Links),
    Heal,
}
