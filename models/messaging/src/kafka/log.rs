//! The log of a partition on one broker.

use super::Offset;
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit_models_common::at;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A record. Displayed as `n4/1@2`: record 1 of producer n4, appended in epoch 2.
#[derive(Clone, Copy, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    /// The producer, and the sequence number that it gave the record.
    pub id: RequestId,
    /// Decides the partition.
    pub key: u64,
    /// The epoch of the leader that appended it. Set by the leader.
    pub leader_epoch: u64,
}

/// A position in a log: an offset, and the epoch of the record before it. Logs that have the same position agree on all records
/// before it. Displayed as `5@2`: offset 5, after a record of epoch 2.
#[derive(Clone, Copy, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub struct OffsetAndEpoch {
    pub offset: Offset,
    pub epoch: u64,
}

impl fmt::Debug for Record {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}{}{}", self.id, at(" of epoch "), self.leader_epoch)
    }
}

impl fmt::Debug for OffsetAndEpoch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}{}", self.offset, at(" of epoch "), self.epoch)
    }
}

/// A change to a log, as it is on disk.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Change {
    Append(Vec<Record>),
    Truncate(Offset),
}

/// The records of a partition. Their epochs never decrease.
#[derive(Clone, Debug, Default, Hash)]
pub struct Log {
    records: Vec<Record>,
    truncated: u64,
}

impl Log {
    /// Returns the records, in order.
    pub fn records(&self) -> &[Record] {
        &self.records
    }

    /// Returns how many records were discarded, because a leader did not have them.
    pub fn truncated(&self) -> u64 {
        self.truncated
    }

    /// Returns the position after the last record.
    pub fn end(&self) -> OffsetAndEpoch {
        self.position(self.records.len())
    }

    fn position(&self, offset: usize) -> OffsetAndEpoch {
        let epoch = self.records[..offset].last().map_or(0, |record| record.leader_epoch);
        OffsetAndEpoch { offset: offset as Offset, epoch }
    }

    /// Returns whether this log has all records before `position`.
    pub fn contains(&self, position: OffsetAndEpoch) -> bool {
        position.offset <= self.end().offset && self.position(position.offset as usize) == position
    }

    /// Returns the last position that this log can have in common with one that has `other`.
    pub fn last_common(&self, other: OffsetAndEpoch) -> OffsetAndEpoch {
        let later = self.records.partition_point(|record| record.leader_epoch <= other.epoch);
        self.position(later.min(other.offset as usize))
    }

    /// Returns the records between two offsets.
    pub fn between(&self, start: Offset, end: Offset) -> Vec<Record> {
        self.records[start as usize..end as usize].to_vec()
    }

    /// Returns the sequence number of the last record from `producer`.
    pub fn last_sequence(&self, producer: NodeId) -> Option<u64> {
        let last = self.records.iter().rev().find(|record| record.id.client == producer);
        last.map(|record| record.id.operation)
    }

    pub(super) fn apply(&mut self, change: Change) {
        match change {
            Change::Append(records) => self.records.extend(records),
            Change::Truncate(end) => {
                self.truncated += self.end().offset - end;
                self.records.truncate(end as usize);
            }
        }
    }
}
