//! A cache in memory, which hands out leases.

use super::{Invalidation, Message, Value};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use std::time::Duration;

/// A cache. It has nothing after a crash.
#[derive(Clone, Debug, Hash)]
pub struct Memcache {
    pub(super) invalidation: Invalidation,
    pub(super) time_to_live: Duration,
    pub(super) values: Map<u64, Value>,
    /// The lease of each key that was deleted. The others have the `first` one.
    pub(super) leases: Map<u64, u64>,
    pub(super) first: u64,
}

impl Process for Memcache {
    type Message = Message;
    type Timer = u64;

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let lease = |key| self.leases.get(&key).copied().unwrap_or(self.first);
        match message {
            Message::Get(id, key) => match self.values.get(&key) {
                Some(value) => ctx.send(from, Message::Hit(id, *value)),
                None => ctx.send(from, Message::Miss(id, lease(key))),
            },
            Message::Fill(key, value, with)
                if self.invalidation != Invalidation::Lease || with == lease(key) =>
            {
                self.values.insert(key, value);
                ctx.set_timer(key, self.time_to_live);
            }
            Message::Delete(id, key) => {
                self.leases.insert(key, lease(key) + 1);
                self.values.remove(&key);
                ctx.cancel_timer(&key);
                ctx.send(from, Message::Deleted(id));
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, key: u64, _: &mut Context<Self>) {
        self.values.remove(&key);
    }

    /// Leases from before the crash are not valid any more.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.first = ctx.now().as_nanoseconds();
    }
}
