//! The log of a durable broker, from which it recovers after a crash.

use super::{Broker, Delivery, Node};
use crate::queue::{Durability, MessageId, Tag, Window};
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, Map};
use netsplit::process::storage::StorageError;
use serde::{Deserialize, Serialize};

/// An accepted publication of a message. A repetition with another number is another item.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Item {
    pub id: MessageId,
    pub(super) number: u64,
}

/// An entry in the log of a durable broker.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) enum LogEntry {
    /// The item is in line.
    Accepted(Item),
    /// The item was handed out to this consumer, under this tag. Only written with exactly once.
    HandedOut(Item, Tag, NodeId),
    /// The item is acknowledged, or given up.
    Forgotten(Item),
}

/// The outcome of a publication.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub(crate) enum Status {
    Rejected,
    Accepted,
    /// Accepted, and no longer in line or handed out.
    Done,
}

/// The state of a broker according to its log.
#[derive(Clone, Default)]
struct Replay {
    publications: Map<NodeId, Window<u64, Status>>,
    /// The order in which the items were first accepted.
    first_accepted: LargeMap<Item, usize>,
    /// The items that are not forgotten, with their consumer if they are handed out.
    pending: LargeMap<Item, Option<(Tag, NodeId)>>,
}

impl Replay {
    fn apply(&mut self, entry: Result<LogEntry, StorageError>) {
        // A torn entry was never synced, so no message depends on it. The contents of messages are entries of another type.
        let Ok(entry) = entry else { return };
        let (item, status) = match entry {
            LogEntry::Accepted(item) => {
                let position = self.first_accepted.len();
                self.first_accepted.entry(item).or_insert(position);
                self.pending.insert(item, None);
                (item, Status::Accepted)
            }
            LogEntry::HandedOut(item, tag, consumer) => {
                self.pending.insert(item, Some((tag, consumer)));
                (item, Status::Accepted)
            }
            LogEntry::Forgotten(item) => {
                self.pending.remove(&item);
                (item, Status::Done)
            }
        };
        self.publications.entry(item.id.client).or_default().set(item.number, status);
    }
}

impl Broker {
    /// Writes to the log of a durable broker. The entry is stable after the next sync.
    pub(super) fn log(&self, entry: LogEntry, ctx: &mut Context<impl Node>) {
        if self.options.durability == Durability::Durable {
            ctx.append(&entry);
        }
    }

    /// After a crash, restores the publications, the queue and the deliveries from the log.
    pub(crate) fn recover(&mut self, ctx: &Context<impl Node>) {
        let Replay { publications, first_accepted, pending } = ctx.fold_log(Replay::apply);
        self.publications = publications;

        let in_order =
            pending.iter().filter_map(|(item, state)| Some((*first_accepted.get(item)?, (*item, *state))));
        for (item, state) in in_order.collect::<LargeMap<_, _>>().values().copied() {
            match state {
                None => self.line.push_back(item),
                Some((tag, consumer)) => {
                    self.handed_out.insert(tag, Delivery { item, consumer });
                }
            }
        }
    }
}
