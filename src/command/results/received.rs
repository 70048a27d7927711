//! The messages that nodes have received, by kind, in one run or in many.

use super::operations::{Operations, three_digits};
use netsplit::observe::metrics::Metrics;
use netsplit::simulation::role_of;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The largest number of nodes of a role that are listed one by one.
const MOST_LISTED: usize = 10;

/// For each node but clients, the number of messages by kind. The nodes of a larger role have one entry, such as `replica-*`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Received(BTreeMap<String, BTreeMap<String, u64>>);

impl Received {
    pub(crate) fn of(metrics: &Metrics) -> Received {
        let mut sizes: BTreeMap<&str, usize> = BTreeMap::new();
        if metrics.received().count() > MOST_LISTED {
            metrics.received().for_each(|(node, _)| *sizes.entry(role_of(node)).or_default() += 1);
        }

        let mut received = Received::default();
        for (node, kinds) in metrics.received() {
            let is_large = !sizes.is_empty() && sizes[role_of(node)] > MOST_LISTED;
            if is_large {
                received.add(&format!("{}-*", role_of(node)), kinds);
            } else {
                received.add(node, kinds);
            }
        }
        received
    }

    /// A sweep does this for each node of each run, so known names are not copied.
    fn add(&mut self, node: &str, kinds: &BTreeMap<String, u64>) {
        let Some(known) = self.0.get_mut(node) else {
            self.0.insert(node.to_string(), kinds.clone());
            return;
        };
        for (kind, count) in kinds {
            if let Some(sum) = known.get_mut(kind) {
                *sum += count;
            } else {
                known.insert(kind.clone(), *count);
            }
        }
    }

    pub(crate) fn merge(&mut self, others: &Received) {
        others.0.iter().for_each(|(node, kinds)| self.add(node, kinds));
    }

    /// Returns the node, the kind and the number of messages.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&str, &str, u64)> {
        self.0.iter().flat_map(|(node, kinds)| {
            kinds.iter().map(move |(kind, count)| (node.as_str(), kind.as_str(), *count))
        })
    }

    pub(crate) fn get(&self, node: &str, kind: &str) -> Option<u64> {
        self.0.get(node)?.get(kind).copied()
    }

    /// Returns a heading, and a line for each node.
    pub(crate) fn lines(&self, per: Per) -> Vec<String> {
        let received = || self.0.iter().filter(|(_, kinds)| !kinds.is_empty());
        let width = received().map(|(node, _)| node.len()).max().unwrap_or_default();
        let line = |(node, kinds): (&String, &BTreeMap<String, u64>)| {
            let kinds = kinds.iter().map(|(kind, count)| format!("{kind} {}", per.divide(*count)));
            format!("{node:<width$}  {}", kinds.collect::<Vec<_>>().join(", "))
        };
        let heading = received().next().map(|_| format!("messages per {}", per.name()));
        heading.into_iter().chain(received().map(line)).collect()
    }
}

/// What numbers of messages are divided by, so that they can be compared.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Per {
    Run(u64),
    Operation(u64),
}

impl Per {
    /// Returns the number of finished operations, or of runs if there are none.
    pub(crate) fn of(operations: Operations, runs: u64) -> Per {
        match operations.ok + operations.failed + operations.unknown {
            0 => Per::Run(runs),
            finished => Per::Operation(finished),
        }
    }

    pub(crate) fn name(self) -> &'static str {
        match self {
            Per::Run(_) => "run",
            Per::Operation(_) => "finished operation",
        }
    }

    pub(crate) fn divide(self, count: u64) -> String {
        let (Per::Run(by) | Per::Operation(by)) = self;
        match count % by.max(1) {
            0 => (count / by.max(1)).to_string(),
            _ => three_digits(count as f64 / by as f64),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_means_over_finished_operations_or_else_over_runs() {
        let operations = Operations { failed: 5, open: 1, ..Operations::default() };
        let per = Per::of(operations, 2);
        assert_eq!([135, 12, 0].map(|count| per.divide(count)), ["27", "2.40", "0"]);
        let per = Per::of(Operations { open: 1, ..Operations::default() }, 2);
        assert_eq!((per.name(), per.divide(3)), ("run", "1.50".to_string()));
    }
}
