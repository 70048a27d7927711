//! A store, which is a Redis server with a single key: the lock. It is a master, or the replica of one.

use super::{Master, Message, Mistake, Offset, Owner, Parameters, Persistence};
use netsplit::prelude::*;
use netsplit::process::sorted::Set;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

/// The key of a lock, with the time at which it expires.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub struct Key {
    pub owner: Owner,
    pub expires: u64,
}

/// The interval between two syncs with `appendfsync everysec`, and after which a master repeats its last write.
const SECOND: Duration = Duration::from_secs(1);

/// The name of the record with the key and the line.
const DATA: &str = "data";

/// A store. Keys expire by its wall clock.
#[derive(Clone, Debug, Hash)]
pub struct Store {
    options: Arc<Parameters>,
    key: Option<Key>,
    /// The workers that wait, with the time of their last request. Empty if the lock is not fair.
    line: Vec<(NodeId, u64)>,
    master: Master,
    /// The other stores that replicate the same master.
    others: Vec<NodeId>,
    offset: Offset,
    /// The replicas that have the last write.
    synced: Set<NodeId>,
    /// The answer to the last write, until enough replicas have it.
    answer: Option<(NodeId, Message)>,
}

impl Store {
    /// Creates a store that replicates the master, or is the master itself.
    pub(super) fn new(options: Arc<Parameters>, master: NodeId, others: Vec<NodeId>) -> Self {
        let (master, synced) = (Master { epoch: 0, node: master }, Set::new());
        Store { options, key: None, line: Vec::new(), master, others, offset: (0, 0), synced, answer: None }
    }

    /// Returns who has the lock here, even if the key has expired, and who is first in line.
    pub fn line(&self) -> (Option<Owner>, Option<NodeId>) {
        (self.key.map(|key| key.owner), self.line.first().map(|(worker, _)| *worker))
    }

    /// Returns the master that this store knows.
    pub fn master(&self) -> Master {
        self.master
    }

    /// Writes the data to the append-only file, if there is one.
    fn save(&self, ctx: &mut Context<Self>) {
        if self.options.persistence != Persistence::None {
            ctx.write(DATA, &(self.key, &self.line));
        }
        if self.options.persistence == Persistence::Always {
            ctx.sync();
        }
    }

    /// Changes the key here, and then at the replicas. The worker gets its answer when as many have it as it waits for.
    fn write(&mut self, key: Option<Key>, answer: Option<(NodeId, Message)>, ctx: &mut Context<Self>) {
        (self.key, self.answer) = (key, answer);
        self.save(ctx);
        self.offset.1 += 1;
        self.synced.clear();
        ctx.broadcast(&self.others, Message::Replicate(self.offset, key));
        self.answer(ctx);
    }

    fn answer(&mut self, ctx: &mut Context<Self>) {
        if self.synced.len() >= self.options.wait
            && let Some((worker, answer)) = self.answer.take()
        {
            ctx.send(worker, answer);
        }
    }

    /// Sets the key if it is absent or has expired. With a fair lock, the worker must also be first in line.
    fn on_acquire(&mut self, owner: Owner, ctx: &mut Context<Self>) {
        let (now, lease) = (ctx.now().as_nanoseconds(), self.options.lease.as_nanos() as u64);
        let key = self.key.filter(|key| key.expires > now);
        if self.options.fair {
            // Workers ask at least once in a lease. Those that do not have given up; Redisson forgets them after five minutes.
            self.line.retain(|(_, asked)| now.saturating_sub(*asked) < 2 * lease);
            match self.line.iter_mut().find(|(worker, _)| *worker == owner.0) {
                Some((_, asked)) => *asked = now,
                None => self.line.push((owner.0, now)),
            }
        }
        let is_next = self.line.first().is_none_or(|(first, _)| *first == owner.0);
        if key.is_none() && is_next {
            self.line.retain(|(worker, _)| *worker != owner.0);
            let key = Key { owner, expires: now + lease };
            self.write(Some(key), Some((owner.0, Message::Granted(owner))), ctx);
        } else {
            if self.options.fair {
                self.save(ctx);
            }
            let left = key.map_or(lease, |key| key.expires - now);
            ctx.send(owner.0, Message::Refused(owner, Duration::from_nanos(left)));
        }
    }

    /// Deletes the key if it has the worker's value, and wakes the first in line.
    fn on_release(&mut self, owner: Owner, ctx: &mut Context<Self>) {
        if self.key.is_some_and(|key| key.owner == owner) || self.options.mistake == Mistake::ReleasesAny {
            let first = self.line.first().map(|(first, _)| (*first, Message::Released));
            self.write(None, first, ctx);
        }
    }

    /// Extends the key if it has the worker's value.
    fn on_renew(&mut self, owner: Owner, number: u64, ctx: &mut Context<Self>) {
        let now = ctx.now();
        if self.key.is_some_and(|key| key.owner == owner && key.expires > now.as_nanoseconds()) {
            let key = Key { owner, expires: (now + self.options.lease).as_nanoseconds() };
            self.write(Some(key), Some((owner.0, Message::Renewed(owner, number))), ctx);
        }
    }

    fn is_master(&self, ctx: &Context<Self>) -> bool {
        self.master.node == ctx.id()
    }

    /// Follows Sentinel's decision. A new master counts its own writes, and an old one forgets what nobody else has.
    fn on_master(&mut self, sentinel: NodeId, master: Master, ctx: &mut Context<Self>) {
        if master.epoch > self.master.epoch {
            let was_master = self.is_master(ctx);
            self.master = master;
            if self.is_master(ctx) {
                self.offset = (master.epoch, ctx.now().as_nanoseconds());
            } else if was_master {
                self.offset = (0, 0);
            }
        }
        ctx.send(sentinel, Message::Offset(self.offset));
    }

    fn on_replicate(&mut self, offset: Offset, key: Option<Key>, ctx: &mut Context<Self>) {
        if offset > self.offset {
            (self.offset, self.key) = (offset, key);
            self.save(ctx);
        }
        ctx.send(self.master.node, Message::Offset(self.offset));
    }
}

impl Process for Store {
    type Message = Message;
    /// A second is over.
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        if self.options.persistence == Persistence::Everysec || !self.others.is_empty() {
            ctx.set_timer((), SECOND);
        }
    }

    /// A replica takes writes from its master only.
    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Master(master) => self.on_master(from, master, ctx),
            Message::Replicate(offset, key) if from == self.master.node => {
                self.on_replicate(offset, key, ctx)
            }
            _ if !self.is_master(ctx) => {}
            Message::Acquire(owner) => self.on_acquire(owner, ctx),
            Message::Renew(owner, number) => self.on_renew(owner, number, ctx),
            Message::Release(owner) => self.on_release(owner, ctx),
            Message::Offset(offset) if offset == self.offset => {
                self.synced.insert(from);
                self.answer(ctx);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        ctx.sync();
        if self.is_master(ctx) {
            // Replication runs over TCP, which sends again what is lost.
            ctx.broadcast(&self.others, Message::Replicate(self.offset, self.key));
        }
        self.on_start(ctx);
    }

    /// Connection refused. Redisson asks again after one to two seconds.
    fn refuse(message: &Message) -> Option<Message> {
        match message {
            Message::Acquire(owner) => Some(Message::Refused(*owner, SECOND)),
            _ => None,
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        (self.key, self.line) = ctx.read(DATA).expect("it was written as key and line").unwrap_or_default();
        let now = ctx.now();
        if self.options.delayed_restart {
            // By then, whoever had the lock has lost it.
            let expires = (now + self.options.lease).as_nanoseconds();
            (self.key, self.line) = (Some(Key { owner: (ctx.id(), 0), expires }), Vec::new());
        }
        if self.is_master(ctx) {
            self.offset.1 = now.as_nanoseconds();
        }
        self.on_start(ctx);
    }
}
