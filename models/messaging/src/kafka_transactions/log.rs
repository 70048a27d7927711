//! The log of a partition: records, and the markers that end transactions.

use crate::kafka::Offset;
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit_models_common::at;
use serde::{Deserialize, Serialize};
use std::fmt;

/// Which records a consumer reads.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum IsolationLevel {
    /// All. Kafka's default.
    ReadUncommitted,
    /// Those of committed transactions, and those without a transaction.
    ReadCommitted,
}

/// A producer in one epoch. It has one transaction in each. Displayed as `n5@3`.
#[derive(Clone, Copy, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub struct ProducerEpoch {
    pub id: NodeId,
    pub epoch: u64,
}

impl fmt::Debug for ProducerEpoch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}{}", self.id, at(" in epoch "), self.epoch)
    }
}

/// An entry of a log.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub enum Entry {
    /// The result of an input, or the input itself.
    Record { producer: ProducerEpoch, sequence: u64, is_transactional: bool, value: RequestId },
    /// Ends the transaction of the epoch before.
    Marker { producer: ProducerEpoch, commits: bool },
}

/// The log of a partition, and what its leader derives from it.
#[derive(Clone, Debug, Default, Hash)]
pub struct Log {
    entries: Vec<Entry>,
    /// The last epoch of each producer, and its last sequence number there.
    producers: Map<NodeId, (u64, u64)>,
    /// The open transactions, with their first offsets.
    open: Map<ProducerEpoch, Offset>,
    aborted: Set<ProducerEpoch>,
}

impl Log {
    /// Returns the last epoch of a producer, and its last sequence number there.
    pub fn last(&self, producer: NodeId) -> (u64, u64) {
        self.producers.get(&producer).copied().unwrap_or_default()
    }

    pub(super) fn append(&mut self, entry: Entry) {
        match entry {
            Entry::Record { producer, sequence, is_transactional, .. } => {
                self.producers.insert(producer.id, (producer.epoch, sequence));
                if is_transactional {
                    self.open.entry(producer).or_insert(self.entries.len() as Offset);
                }
            }
            Entry::Marker { producer, commits } => {
                self.producers.insert(producer.id, (producer.epoch, 0));
                let ended = self.open.keys().copied().find(|open| open.id == producer.id);
                if let Some(ended) = ended {
                    self.open.remove(&ended);
                    if !commits {
                        self.aborted.insert(ended);
                    }
                }
            }
        }
        self.entries.push(entry);
    }

    /// Returns a producer with an open transaction.
    pub fn first_open(&self) -> Option<NodeId> {
        self.open.keys().next().map(|producer| producer.id)
    }

    /// Returns the offset before which all transactions are over.
    pub fn last_stable_offset(&self) -> Offset {
        self.open.values().copied().min().unwrap_or(self.entries.len() as Offset)
    }

    /// Returns the readable records from `offset` on, with their offsets, and where to go on.
    pub fn read(
        &self,
        offset: Offset,
        isolation_level: IsolationLevel,
    ) -> (Vec<(Offset, RequestId)>, Offset) {
        let reads_all = isolation_level == IsolationLevel::ReadUncommitted;
        let end = if reads_all { self.entries.len() as Offset } else { self.last_stable_offset() };
        let readable = |offset: Offset| match self.entries[offset as usize] {
            Entry::Record { producer, value, .. } if reads_all || !self.aborted.contains(&producer) => {
                Some((offset, value))
            }
            _ => None,
        };
        ((offset..end).filter_map(readable).collect(), end.max(offset))
    }
}
