//! The log of a durable broker, from which it recovers after a crash.

use super::{Broker, Delivery};
use crate::queue::{Durability, MessageId, Tag};
use netsplit::prelude::*;
use netsplit::sorted::LargeMap;
use serde::{Deserialize, Serialize};

/// An accepted publication of a message. A repetition with another number is another item.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(in crate::queue) struct Item {
    pub(in crate::queue) id: MessageId,
    pub(super) number: u64,
}

/// An entry in the log of a durable broker.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(in crate::queue) enum LogEntry {
    /// The item is in line.
    Accepted(Item),
    /// The item was handed out to this consumer, under this tag. Only written with exactly once.
    HandedOut(Item, Tag, NodeId),
    /// The item is acknowledged, or given up.
    Forgotten(Item),
}

/// The outcome of a publication.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub(super) enum Status {
    Rejected,
    Accepted,
    /// Accepted, and no longer in line or handed out.
    Done,
}

impl Broker {
    /// Writes to the log of a durable broker. The entry is stable after the next sync.
    pub(super) fn log(&self, entry: LogEntry, ctx: &mut Context<Self>) {
        if self.options.durability == Durability::Durable {
            ctx.append(&entry);
        }
    }

    /// Replays the entries that decode. The others are payloads of a part, or torn: these were never synced, so no message depends on them.
    pub(super) fn recover(&mut self, log: impl Iterator<Item = LogEntry>) {
        let mut order = Vec::new();
        let mut pending: LargeMap<Item, Option<(Tag, NodeId)>> = LargeMap::new();
        for entry in log {
            let (item, status) = match entry {
                LogEntry::Accepted(item) => {
                    order.push(item);
                    pending.insert(item, None);
                    (item, Status::Accepted)
                }
                LogEntry::HandedOut(item, tag, consumer) => {
                    pending.insert(item, Some((tag, consumer)));
                    (item, Status::Accepted)
                }
                LogEntry::Forgotten(item) => {
                    pending.remove(&item);
                    (item, Status::Done)
                }
            };
            self.publications.entry(item.id.client).or_default().set(item.number, status);
        }
        for item in order {
            match pending.remove(&item) {
                Some(None) => self.line.push_back(item),
                Some(Some((tag, consumer))) => {
                    self.handed_out.insert(tag, Delivery { item, consumer });
                }
                None => {}
            }
        }
    }
}
