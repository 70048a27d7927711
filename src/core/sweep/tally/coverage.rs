//! How often runs have handled each kind of message and timer. The rarest kinds are the gaps of a pass.

use crate::base::sort::ColdSort;
use crate::base::sorted::Set;
use crate::observe::kinds::Kinds;
use std::collections::BTreeMap;

/// A pass names so many kinds of message, and as many of timer.
const RAREST: usize = 3;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct Coverage {
    messages: BTreeMap<String, u64>,
    timers: BTreeMap<String, u64>,
    /// The kinds of fault and the targets that have had an effect in walks. Seeds count them in their tally.
    #[cfg_attr(feature = "data", serde(skip))]
    pub(crate) effective: Set<String>,
    /// The reachable properties that walks have reached, and the checks of safety that they have exercised.
    #[cfg_attr(feature = "data", serde(skip))]
    pub(crate) reached: Set<String>,
    /// Whether the search has injected the faults that the protocol tolerates.
    #[cfg_attr(feature = "data", serde(skip))]
    pub(crate) has_tolerated_faults: bool,
}

impl Coverage {
    pub(crate) fn of(kinds: &Kinds) -> Coverage {
        let counts = |is_timer| {
            let named = kinds.all.iter().filter(|it| it.is_timer == is_timer && !it.name.is_empty());
            named.map(|it| (it.name.clone(), it.count)).collect()
        };
        Coverage { messages: counts(false), timers: counts(true), ..Coverage::default() }
    }

    pub(crate) fn merge(&mut self, other: &Coverage) {
        for (sums, counts) in [(&mut self.messages, &other.messages), (&mut self.timers, &other.timers)] {
            for (kind, count) in counts {
                *sums.entry(kind.clone()).or_default() += count;
            }
        }
        self.effective.extend(other.effective.iter().cloned());
        self.reached.extend(other.reached.iter().cloned());
        self.has_tolerated_faults |= other.has_tolerated_faults;
    }

    pub(super) fn is_empty(&self) -> bool {
        *self == Coverage::default()
    }
}

impl super::Tally {
    /// Adds the coverage of random walks.
    pub fn add_walked(&mut self, coverage: &Coverage) {
        self.walked.merge(coverage);
        for check in &mut self.checks {
            check.is_reached_in_search |= coverage.reached.contains(&check.name);
        }
    }

    /// Returns whether the search has injected the faults that the protocol tolerates, since the seeds have none.
    pub fn has_tolerated_faults(&self) -> bool {
        self.walked.has_tolerated_faults
    }

    /// Returns whether it has runs, and none of them had a fault.
    pub fn is_fault_free(&self) -> bool {
        self.seeds > 0 && self.fault_free == self.seeds && !self.has_tolerated_faults()
    }

    pub(crate) fn has_walks(&self) -> bool {
        !self.walked.is_empty()
    }

    /// Returns the kinds of `messages` and of `timers` with their counts, the rarest first.
    pub fn handled(&self) -> [(&'static str, Vec<(String, u64)>); 2] {
        let mut all = self.coverage.clone();
        all.merge(&self.walked);

        [("messages", all.messages), ("timers", all.timers)].map(|(noun, counts)| {
            let mut counts = Vec::from_iter(counts);
            counts.cold_sort_by_key(|(_, count)| *count);
            (noun, counts)
        })
    }

    /// Returns a line such as `rarest messages: Install (12), Vote (310)`, and one for timers.
    pub fn describe_rarest(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (noun, counts) in self.handled() {
            let rarest = counts.iter().take(RAREST).map(|(kind, count)| format!("{kind} ({count})"));
            if !counts.is_empty() {
                lines.push(format!("rarest {noun}: {}", Vec::from_iter(rarest).join(", ")));
            }
        }
        lines
    }
}
