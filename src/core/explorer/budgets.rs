//! The budgets of a search, which its verdict names.

use super::{Messages, Rules};
use std::fmt;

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
