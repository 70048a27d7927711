//! Locks in Redis: one store with expiry, or a majority of several, called Redlock (Redis documentation, "Distributed Locks with
//! Redis"). This describes Redis 8 and its client library Redisson 4.
//!
//! A worker sets a key at each store if it is absent, with a value that nobody else uses. It holds the lock once a majority has
//! agreed, until the *lease* is over, counted from its request. To release the lock, it deletes the key if it still has that value.
//!
//! ```text
//! worker-0         store-0          store-1          store-2
//!   | Acquire        |                |                |
//!   |--------------->|--------------->|--------------->| (set if absent)
//!   |        Granted |        Granted |        Refused |
//!   |<---------------|<---------------|<---------------|
//!   | (works)        |                |                |
//!   | Release        |                |                |
//!   |--------------->|--------------->|--------------->| (delete if equal)
//! ```
//!
//! - **Fair**: the store remembers who waits, and whoever releases the lock wakes the next one, as in Redisson. A line at each of
//!   several stores could differ, so this needs a single one.
//! - **Re-entrant**: a holder that enters again only counts, as in Apache Curator. It releases the lock when it has left as often.
//! - **Persistent** only on request: by default, Redis writes nothing to disk for an hour, or for a minute under load. A store that
//!   restarts has lost its keys, and grants the lock again. See [`Persistence`].
//! - **Replicated**: when the store fails, a replica takes over, which may lack the lock. See [`sentinel`].
//! - **Renewed**: a *watchdog* extends the lease while the worker works, as Redisson's does for locks without a lease of their own. A
//!   worker that does not reach the store must still stop when its lease is over. Redisson leaves that to the application.
//!
//! Somebody gets the lock as long as one worker reaches a majority of the stores. With replicas, that is checked only while all stores
//! are healthy: Sentinel does not replace a master that is cut off from the workers alone.
//!
//! Nothing protects what is done under the lock. If the holder pauses for longer than its lease, or the clock of a store jumps, two
//! workers hold the lock, and there is no token to tell them apart (Kleppmann, "How to do distributed locking", 2016). See
//! [`lock`](crate::lock) for a lock with fencing tokens.

pub mod parameters;
pub mod sentinel;
mod store;

pub use parameters::{Mistake, Parameters, Persistence, Redlock};
pub use sentinel::{Master, Offset, Sentinel};
pub use store::{Key, Store};

use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit::process::sorted::{Map, Set};
use std::sync::Arc;
use std::time::Duration;

/// The value of a lock's key: a worker, and the number of its request.
pub type Owner = (NodeId, u64);

/// The messages between workers and stores.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Message {
    /// Sets the key if it is absent: `SET key value NX PX lease`.
    Acquire(Owner),
    /// The key has this value now.
    Granted(Owner),
    /// The key has another value, for this time at most.
    Refused(Owner, Duration),
    /// Deletes the key if it has this value.
    Release(Owner),
    /// To the first in line: the key was deleted.
    Released,
    /// Extends the key if it has this value. The worker numbers its renewals.
    Renew(Owner, u64),
    /// The key was extended.
    Renewed(Owner, u64),
    /// From Sentinel: who is the master.
    Master(Master),
    /// To Sentinel, and from a replica to its master: how much a store has.
    Offset(Offset),
    /// From the master to its replicas: the key after this write.
    Replicate(Offset, Option<Key>),
}

/// The operation of a worker: it waits for the lock, and gets it.
#[derive(Clone, Copy, Debug, Hash)]
pub struct Lock;

/// The timers of a worker.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Enters a section that needs the lock.
    Ask,
    /// Not all stores have answered in time.
    GiveUp,
    /// The lease is over.
    LeaseOver,
    /// The watchdog renews the lease.
    Renew,
    /// Leaves the innermost section that needs the lock.
    Leave,
}

/// A worker.
#[derive(Clone, Debug, Hash)]
pub struct Worker {
    options: Arc<Parameters>,
    stores: Vec<NodeId>,
    /// The number of fail-overs that it has heard of.
    epoch: u64,
    request: u64,
    /// The stores that have answered this request, and whether they agree. `None` while it does not ask.
    answers: Option<Map<NodeId, bool>>,
    /// The first request since it last had the lock.
    wanted: Option<u64>,
    /// The number of the last renewal, and the stores that have agreed to it.
    renewed: (u64, Set<NodeId>),
    /// How many sections that need the lock it is in.
    depth: u32,
}

impl Worker {
    /// Returns true if it believes that it holds the lock.
    pub fn holds(&self) -> bool {
        self.depth > 0
    }

    /// Returns true if it waits for the lock.
    pub fn waits(&self) -> bool {
        self.wanted.is_some()
    }

    /// Enters a section that needs the lock. A holder only counts: if it asked, it would wait for itself.
    fn enter(&mut self, ctx: &mut Context<Self>) {
        match self.depth {
            0 => self.ask(ctx),
            _ => self.depth += 1,
        }
    }

    fn ask(&mut self, ctx: &mut Context<Self>) {
        self.request += 1;
        self.answers = Some(Map::new());
        if self.wanted.is_none() {
            self.wanted = Some(self.request);
            ctx.invoke(self.request, Lock);
            ctx.report_timeout(self.request, self.options.patience);
        }
        ctx.broadcast(self.stores.clone(), Message::Acquire((ctx.id(), self.request)));
        ctx.set_timer(Timer::GiveUp, self.options.patience);
        // The lease counts from the request, and ends early, as clocks drift.
        ctx.set_timer(Timer::LeaseOver, self.options.lease * 98 / 100);
    }

    /// Enabled while it asks.
    fn on_answer(&mut self, store: NodeId, agrees: bool, ctx: &mut Context<Self>) {
        let Some(answers) = &mut self.answers else { return };
        answers.insert(store, agrees);
        if answers.len() == self.stores.len() {
            self.decide(ctx);
        }
    }

    /// Takes the lock if a majority has agreed. Otherwise releases it wherever it may have it.
    fn decide(&mut self, ctx: &mut Context<Self>) {
        let answers = self.answers.take().unwrap_or_default();
        ctx.cancel_timer(&Timer::GiveUp);
        if answers.values().filter(|agrees| **agrees).count() <= self.stores.len() / 2 {
            let may_have = self.stores.iter().filter(|store| answers.get(*store) != Some(&false));
            return self.release(may_have.copied().collect(), ctx);
        }
        if let Some(wanted) = self.wanted.take() {
            ctx.respond(wanted, Outcome::Ok, Lock);
        }
        self.depth = 1;
        (1..self.options.depth).for_each(|_| self.enter(ctx));
        ctx.start_work(Timer::Leave, self.options.work);
        if self.options.watchdog {
            ctx.set_timer(Timer::Renew, self.options.lease / 3);
        }
    }

    /// Renews the lease, as Redisson does after each third of it.
    fn renew(&mut self, ctx: &mut Context<Self>) {
        self.renewed = (self.renewed.0 + 1, Set::new());
        ctx.broadcast(self.stores.clone(), Message::Renew((ctx.id(), self.request), self.renewed.0));
        ctx.set_timer(Timer::Renew, self.options.lease / 3);
    }

    /// Enabled for answers to the last renewal. They take less than a third of a lease, as the next renewal begins then.
    fn on_renewed(&mut self, store: NodeId, number: u64, ctx: &mut Context<Self>) {
        let (last, renewed) = &mut self.renewed;
        if self.depth > 0
            && number == *last
            && renewed.insert(store)
            && renewed.len() == self.stores.len() / 2 + 1
        {
            ctx.set_timer(Timer::LeaseOver, self.options.lease * 98 / 100 - self.options.lease / 3);
        }
    }

    /// Releases the lock at these stores, and waits for a random time.
    fn release(&mut self, stores: Vec<NodeId>, ctx: &mut Context<Self>) {
        self.depth = 0;
        [Timer::LeaseOver, Timer::Renew, Timer::Leave].iter().for_each(|timer| ctx.cancel_timer(timer));
        ctx.broadcast(stores, Message::Release((ctx.id(), self.request)));
        self.pause(ctx);
    }

    fn pause(&mut self, ctx: &mut Context<Self>) {
        let wait = ctx.span_between(milliseconds(1), self.options.pause);
        ctx.set_timer(Timer::Ask, wait);
    }
}

impl Process for Worker {
    type Message = Message;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.pause(ctx);
    }

    /// Enabled for answers to its last request, and while it waits in line.
    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let own = (ctx.id(), self.request);
        match message {
            Message::Granted(owner) if owner == own => self.on_answer(from, true, ctx),
            Message::Refused(owner, left) if owner == own && self.answers.is_some() => {
                self.on_answer(from, false, ctx);
                if self.options.fair {
                    // It waits in line until it is woken. Nobody wakes it if the key expires.
                    ctx.set_timer(Timer::Ask, left);
                }
            }
            Message::Renewed(owner, number) if owner == own => self.on_renewed(from, number, ctx),
            Message::Master(Master { epoch, node }) if epoch > self.epoch => {
                (self.epoch, self.stores) = (epoch, vec![node]);
            }
            Message::Released if self.waits() && self.answers.is_none() => {
                ctx.cancel_timer(&Timer::Ask);
                self.ask(ctx);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Ask if ctx.is_draining() && !self.waits() => {}
            Timer::Ask => self.enter(ctx),
            Timer::Renew => self.renew(ctx),
            Timer::GiveUp => self.decide(ctx),
            Timer::LeaseOver if self.options.mistake == Mistake::TrustsWatchdog => {}
            Timer::LeaseOver => self.release(self.stores.clone(), ctx),
            Timer::Leave if self.depth == 1 => self.release(self.stores.clone(), ctx),
            Timer::Leave => {
                self.depth -= 1;
                ctx.start_work(Timer::Leave, self.options.work);
            }
        }
    }

    /// Continues with a request number that it has not used.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.request = ctx.now().as_nanoseconds();
        self.on_start(ctx);
    }

    fn status(&self) -> Option<Status> {
        self.holds().then(|| Status::new("holds the lock", self.request))
    }
}
