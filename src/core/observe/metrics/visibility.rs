//! Follows the writes of a key-value store to its replicas: how long they take to become visible, and which of them conflict.

use super::durations::Lapse;
use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::nodes::client::RequestId;
use crate::nodes::timing::Replication;
use std::collections::BTreeMap;

pub(crate) const TIME_UNTIL_VISIBLE: &str = "time until visible";

/// A write that a replica lacks.
#[derive(Clone, Copy, Debug)]
struct Missing {
    id: RequestId,
    version: u64,
    writer: NodeId,
    /// The index of its duration.
    lapse: usize,
}

/// The newest version of a key at a replica, and the writes that the replica lacks.
#[derive(Clone, Debug, Default)]
struct Replicated {
    version: Option<u64>,
    missing: Vec<Missing>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Visibility {
    lapses: Vec<Lapse>,
    /// By replica and key.
    copies: BTreeMap<(NodeId, u64), Replicated>,
}

impl Visibility {
    pub(super) fn lapses(&self) -> (&'static str, &Vec<Lapse>) {
        (TIME_UNTIL_VISIBLE, &self.lapses)
    }

    /// Forgets the durations that are [settled](super::durations::settled_lapses).
    #[cfg(feature = "plot")]
    pub(super) fn forget(&mut self, now: Time) {
        let count = super::durations::settled_lapses(&self.lapses, now).len();
        if count == 0 {
            return;
        }
        self.lapses.drain(..count);
        self.copies.values_mut().flat_map(|copy| &mut copy.missing).for_each(|write| write.lapse -= count);
    }

    /// Records a report of `node`, and returns the writes that it shows to conflict.
    pub(super) fn report(
        &mut self,
        time: Time,
        node: NodeId,
        report: &Replication,
        invoked: impl FnOnce(RequestId) -> Option<Time>,
    ) -> Vec<RequestId> {
        match *report {
            Replication::Write { id, key, version, known, ref replicas } => {
                let view = self.view(node, key, replicas).into_iter().flat_map(|copy| &copy.missing);
                let concurrent = view.filter(|write| write.writer != node && Some(write.version) > known);
                let mut conflicts = Vec::from_iter(concurrent.map(|write| write.id));
                conflicts.extend((!conflicts.is_empty()).then_some(id));

                let start = invoked(id).unwrap_or(time);
                for &replica in replicas {
                    let copy = self.copies.entry((replica, key)).or_default();
                    let is_replaced = copy.version >= Some(version);
                    if !is_replaced {
                        copy.missing.push(Missing { id, version, writer: node, lapse: self.lapses.len() });
                    }
                    self.lapses.push(Lapse { node: replica, start, end: is_replaced.then_some(time) });
                }
                conflicts
            }
            Replication::Stored { key, version } => {
                let copy = self.copies.entry((node, key)).or_default();
                for write in copy.missing.extract_if(.., |write| write.version <= version) {
                    self.lapses[write.lapse].end = Some(time);
                }
                copy.version = copy.version.max(Some(version));
                Vec::new()
            }
        }
    }

    /// Returns the copy of a key that a writer sees. A coordinator that stores nothing is taken to see the newest one.
    fn view(&self, writer: NodeId, key: u64, replicas: &[NodeId]) -> Option<&Replicated> {
        let copy = |replica: &NodeId| self.copies.get(&(*replica, key));
        if replicas.contains(&writer) {
            return copy(&writer);
        }
        replicas.iter().filter_map(copy).max_by_key(|it| it.version)
    }
}
