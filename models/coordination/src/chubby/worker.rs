//! A worker: keeps a session, acquires the lock, and writes to the store under it.

use super::{Call, Locks, Message, Mistake, Parameters, Request};
use crate::lease::Lease;
use crate::raft;
use crate::redlock::Lock;
use netsplit::prelude::*;
use netsplit::process::Outcome;
use std::sync::Arc;

/// The timers of a worker.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Wants the lock.
    Want,
    /// Sends the next call.
    Call,
    /// The lease that this call can have got is over.
    LeaseOver(u64),
    /// It no longer hopes that its session is alive.
    GraceOver,
    /// Leaves the innermost section that needs the lock.
    // Not `start_work`: after a pause, the lease would always end first, and no late write would test the sequencer.
    Leave,
}

/// The name of the record with the number of restarts.
const RESTARTS: &str = "restarts";

/// A worker. It writes to the store whenever it leaves a section.
#[derive(Clone, Debug, Hash)]
pub struct Worker {
    options: Arc<Parameters>,
    replicas: Vec<NodeId>,
    store: NodeId,
    lease: Lease,
    /// The first call that asks for the lock, while it waits.
    wanted: Option<u64>,
    sequencer: u64,
    /// How many sections that need the lock it is in.
    depth: u32,
    /// How many it goes back to if its session is still alive.
    suspended: u32,
}

impl Worker {
    /// Creates a worker.
    pub fn new(replicas: &[NodeId], store: NodeId, options: Arc<Parameters>) -> Self {
        Worker {
            options,
            replicas: replicas.to_vec(),
            store,
            lease: Lease::default(),
            wanted: None,
            sequencer: 0,
            depth: 0,
            suspended: 0,
        }
    }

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
        if self.holds() {
            self.depth += 1;
            return;
        }
        let number = self.call(self.acquire(), ctx);
        self.wanted = Some(number);
        ctx.invoke(number, Lock);
    }

    /// Asks all replicas, of which only the leader answers. Returns the number of the call.
    fn call(&mut self, call: Call, ctx: &mut Context<Self>) -> u64 {
        let (worker, number, lease) = (ctx.id(), self.lease.call(), self.options.lease);
        let request = Request { worker, number, call, lease };
        ctx.broadcast(&self.replicas, raft::Message::Client(Message::Call(request)));
        // The lease ends early here, as clocks drift.
        ctx.set_timer(Timer::LeaseOver(number), lease * 98 / 100);
        ctx.set_timer(Timer::Call, self.options.keep_alive_interval);
        number
    }

    /// Returns the call that asks for the lock.
    fn acquire(&self) -> Call {
        if self.options.fair { Call::Acquire } else { Call::TryAcquire }
    }

    /// Goes on with the work that it has stopped when its lease was over, or wants the lock again if it has lost it.
    fn hear(&mut self, still_holds: bool, ctx: &mut Context<Self>) {
        ctx.cancel_timer(&Timer::GraceOver);
        let suspended = std::mem::take(&mut self.suspended);
        if still_holds {
            self.depth = suspended;
            ctx.set_timer(Timer::Leave, self.options.work);
        } else {
            self.pause(Timer::Want, ctx);
        }
    }

    fn pause(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        let wait = ctx.span_between(milliseconds(1), self.options.pause);
        ctx.set_timer(timer, wait);
    }
}

impl Process for Worker {
    type Message = raft::Message<Locks>;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.pause(Timer::Want, ctx);
    }

    /// Enabled until the lease of the answered call is over.
    fn on_message(&mut self, _: NodeId, message: Self::Message, ctx: &mut Context<Self>) {
        let raft::Message::Client(Message::Answer { number, sequencer }) = message else { return };
        if !self.lease.is_open(number) && self.options.mistake != Mistake::IgnoresLease {
            return;
        }
        self.lease.answer(number);
        if self.suspended > 0 {
            return self.hear(sequencer == Some(self.sequencer), ctx);
        }
        let Some(wanted) = self.wanted.filter(|wanted| number >= *wanted) else { return };
        if let Some(sequencer) = sequencer {
            self.wanted = None;
            ctx.respond(wanted, Outcome::Ok, Lock);
            (self.sequencer, self.depth) = (sequencer, 1);
            (1..self.options.depth).for_each(|_| self.enter(ctx));
            ctx.set_timer(Timer::Leave, self.options.work);
        } else if !self.options.fair {
            self.pause(Timer::Call, ctx);
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Want if ctx.is_draining() => {}
            Timer::Want => self.enter(ctx),
            Timer::Call => {
                let call = if self.wanted.is_some() { self.acquire() } else { Call::KeepAlive };
                self.call(call, ctx);
            }
            Timer::LeaseOver(number) => {
                self.lease.expire(number);
                if self.holds() && !self.lease.is_valid() {
                    self.suspended = std::mem::take(&mut self.depth);
                    ctx.cancel_timer(&Timer::Leave);
                    ctx.set_timer(Timer::GraceOver, self.options.grace_period);
                }
            }
            Timer::GraceOver => self.hear(false, ctx),
            Timer::Leave => {
                let write = Message::Write { sequencer: self.sequencer };
                ctx.send(self.store, raft::Message::Client(write));
                self.depth -= 1;
                if self.holds() {
                    ctx.set_timer(Timer::Leave, self.options.work);
                } else {
                    self.call(Call::Release, ctx);
                    self.pause(Timer::Want, ctx);
                }
            }
        }
    }

    /// Continues with numbers that it has not used.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        let restarts = ctx.read(RESTARTS).expect("it was written as a number").unwrap_or(0) + 1;
        ctx.write(RESTARTS, &restarts);
        ctx.sync();
        self.lease = Lease::after(restarts);
        self.on_start(ctx);
    }

    fn status(&self) -> Option<Status> {
        let text = format_args!("holds the lock, sequencer {}", self.sequencer);
        self.holds().then(|| Status::new(text, self.sequencer))
    }
}
