//! Divides operations into groups, which figures show as lines or panels, like the values of a varied key.

use super::pool::Pool;
use crate::observe::metrics::{CONFIRMATION, PROCESSING};
use std::collections::BTreeMap;

/// The groups of [`Grouping::Stage`] in a queue. Each other named duration is such a group, too.
pub(crate) const STAGES: [&str; 2] = [CONFIRMATION, PROCESSING];
/// The name of the first stage outside of queues.
pub(crate) const LATENCY: &str = "latency";

/// A way to divide operations. Saved parts depend on the order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Grouping {
    Region,
    Side,
    Operation,
    Stage,
}

impl Grouping {
    pub(crate) const ALL: [Grouping; 4] =
        [Grouping::Region, Grouping::Side, Grouping::Operation, Grouping::Stage];

    pub(crate) fn name(self) -> &'static str {
        ["region", "side", "operation", "stage"][self as usize]
    }

    /// Returns what runs must have for there to be groups.
    pub(crate) fn needs(self) -> &'static str {
        match self {
            Grouping::Region => "clients that a topology places in regions",
            Grouping::Side => "a partition that separates clients",
            Grouping::Operation => "operations of clients",
            Grouping::Stage => "a queue with consumers, or a model that reports named durations",
        }
    }
}

/// The kinds of groups of [`Grouping::Stage`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    Latency,
    Confirmation,
    Processing,
    NamedDuration,
}

/// One group of operations, with its sums.
pub(crate) struct Group<'p> {
    pub grouping: Grouping,
    pub name: &'p str,
    pub pool: &'p Pool,
    pub has_all_operations: bool,
}

impl Group<'_> {
    pub(super) fn stage(&self) -> Option<Stage> {
        match (self.grouping, self.name) {
            (Grouping::Stage, LATENCY) => Some(Stage::Latency),
            (Grouping::Stage, CONFIRMATION) => Some(Stage::Confirmation),
            (Grouping::Stage, PROCESSING) => Some(Stage::Processing),
            (Grouping::Stage, _) => Some(Stage::NamedDuration),
            _ => None,
        }
    }
}

/// More groups would fill memory, and no figure could show them.
pub(crate) const MAX_GROUPS: usize = 32;

/// The groups of [`Grouping::Side`], in the order of [`sides`](crate::observe::metrics::Metrics::sides).
pub(crate) const SIDES: [&str; 2] = ["smaller side", "larger side"];

/// The groups of one [`Grouping`].
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "data", serde(rename_all = "snake_case"))]
pub(crate) enum Groups {
    /// All operations are in the group with this name, so it needs no sums of its own.
    One(String),
    Named(BTreeMap<String, Pool>),
    TooMany,
}

impl Default for Groups {
    fn default() -> Self {
        Groups::Named(BTreeMap::new())
    }
}

impl Groups {
    /// Returns the sums of each group, given those of `all` operations, or `None` if there are too many.
    pub(crate) fn each<'a>(&'a self, all: &'a Pool) -> Option<Vec<(&'a str, &'a Pool)>> {
        match self {
            Groups::One(name) => Some(vec![(name, all)]),
            Groups::Named(groups) => Some(groups.iter().map(|(name, pool)| (name.as_str(), pool)).collect()),
            Groups::TooMany => None,
        }
    }

    pub(crate) fn names(&self) -> Vec<&str> {
        let Groups::Named(groups) = self else { return Vec::new() };
        groups.keys().map(String::as_str).collect()
    }

    pub(crate) fn get(&self, name: &str) -> Option<&Pool> {
        if let Groups::Named(groups) = self { groups.get(name) } else { None }
    }

    /// Adds the groups of other runs. `all` and `all_others` are the sums of all operations on either side, before they are merged.
    pub(crate) fn merge(&mut self, all: &Pool, others: &Groups, all_others: &Pool) {
        let is_empty = |groups: &Groups| matches!(groups, Groups::Named(named) if named.is_empty());
        if is_empty(others) || (matches!(others, Groups::One(_)) && self == others) {
            return;
        }
        if is_empty(self) || *others == Groups::TooMany {
            return self.clone_from(others);
        }

        let mut groups = match std::mem::replace(self, Groups::TooMany) {
            Groups::One(name) => BTreeMap::from([(name, all.clone())]),
            Groups::Named(groups) => groups,
            Groups::TooMany => return,
        };
        for (name, pool) in others.each(all_others).into_iter().flatten() {
            groups.entry(name.to_string()).or_default().merge(pool);
        }
        *self = if groups.len() > MAX_GROUPS { Groups::TooMany } else { Groups::Named(groups) };
    }
}
