//! Viewstamped Replication: Liskov and Cowling, "Viewstamped Replication Revisited", 2012.
//!
//! Replicas take turns as *primary*, one in each *view*. The primary appends an operation to its log and sends it to the others. It is
//! committed when a majority has it. Replicas that do not hear from the primary change to the next view: its primary takes the log
//! of the latest normal view among those of a majority, and of several the longest.
//!
//! The log is in memory only. A replica that restarts *recovers* it from the primary. A replica that has missed operations asks for
//! them, which is called *state transfer*.
//!
//! The paper has two errors that were found later, and both can lose a committed operation:
//!
//! - A replica that hears of a later view removes what it does not know to be committed, and then asks for the rest. If the view
//!   changes before the answer arrives, its short log counts as the latest (Vanlightly, "VR Revisited: An analysis with TLA+",
//!   2022). Here the replica keeps its log until it has the answer.
//! - A replica that has promised to leave a view may forget that in a crash, recover in this view, and help to commit an operation
//!   there. The new view counts on the promise (Michael, Ports, Sharma and Szekeres, "Recovering Shared Objects Without Stable
//!   Storage", DISC 2017). Here the number of the view is on disk.
//!
//! A connected majority with logs commits operations, unless a partition is partial or one-way: a primary that hears nobody stays
//! in office, and a backup that hears nobody forces one view change after another.
//!
//! There are no clients: the primary makes up the operations, one after the other.

pub mod parameters;
mod recovery;
mod view_change;

pub use parameters::{Mistake, Parameters, Viewstamped};

use crate::majority;
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use std::time::Duration;

/// The number of a view.
pub type View = u64;

/// An operation: the view in which it was prepared, and its number there. No two are equal.
pub type Operation = (View, usize);

/// A log, and how many of its operations are known to be committed.
#[derive(Clone, Debug, Default, Hash, PartialEq, Eq)]
pub struct Log {
    operations: Vec<Operation>,
    committed: usize,
}

impl Log {
    /// Returns the operations that are known to be committed.
    pub fn committed(&self) -> &[Operation] {
        &self.operations[..self.committed]
    }

    fn commit(&mut self, count: usize) {
        self.committed = self.committed.max(count.min(self.operations.len()));
    }
}

/// The messages between replicas.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Message {
    /// The last operation of the primary, its place in the log, and the number of committed operations.
    Prepare(View, Operation, usize, usize),
    /// The sender has this many operations.
    PrepareOk(View, usize),
    /// The sender wants to change to this view.
    StartViewChange(View),
    /// The log of the sender, and the last view in which it was normal.
    DoViewChange(View, View, Log),
    /// The view has begun with this log.
    StartView(View, Log),
    /// The sender lacks operations of this view.
    GetState(View),
    /// The log of a replica in this view.
    NewState(View, Log),
    /// The sender has lost its log in this crash. It was in this view or an earlier one.
    Recovery(u64, View),
    /// The answer: the crash that it is for, the view, and the log if the sender is the primary.
    RecoveryResponse(u64, View, Option<Log>),
}

/// What a replica does.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
enum Status {
    /// It takes part in its view.
    Normal,
    /// It waits until its view begins. The set has the others that want to change to this view.
    ViewChange(Set<NodeId>),
    /// It asks the others for its log after this crash. The map has their views and logs.
    Recovering(u64, Map<NodeId, (View, Option<Log>)>),
}

/// The timers of a replica.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// The primary prepares an operation.
    Prepare,
    /// The replica has not heard from the primary, or from those that it has asked for its log.
    Timeout,
}

/// One of the replicas.
#[derive(Clone, Debug, Hash)]
pub struct Replica {
    replicas: Vec<NodeId>,
    interval: Duration,
    timeout: Duration,
    mistake: Mistake,
    view: View,
    status: Status,
    /// The last view in which it was normal.
    last_normal: View,
    log: Log,
    /// For the primary: how many operations each of the others has.
    prepared: Map<NodeId, usize>,
    /// For the next primary: the last normal view and the log of each replica.
    changes: Map<NodeId, (View, Log)>,
}

impl Replica {
    /// Returns its log.
    pub fn log(&self) -> &Log {
        &self.log
    }

    /// Returns whether it takes part in its view.
    pub fn is_normal(&self) -> bool {
        self.status == Status::Normal
    }

    /// Returns whether it has lost its log, and waits for it.
    pub fn is_recovering(&self) -> bool {
        matches!(self.status, Status::Recovering(..))
    }

    fn primary(&self, view: View) -> NodeId {
        self.replicas[(view % self.replicas.len() as u64) as usize]
    }

    fn others(&self, ctx: &Context<Self>) -> Vec<NodeId> {
        self.replicas.iter().copied().filter(|replica| *replica != ctx.id()).collect()
    }

    fn await_primary(&self, ctx: &mut Context<Self>) {
        let span = ctx.span_between(self.timeout, 2 * self.timeout);
        ctx.set_timer(Timer::Timeout, span);
    }

    /// Takes part in a view with this log.
    fn join(&mut self, view: View, log: Log, ctx: &mut Context<Self>) {
        self.set_view(view, ctx);
        self.status = Status::Normal;
        self.last_normal = view;
        let committed = self.log.committed;
        self.log = log;
        self.log.commit(committed);
        self.changes.clear();
        if self.primary(view) == ctx.id() {
            ctx.note(format_args!("is the primary of view {view}"));
            self.prepared.clear();
            ctx.cancel_timer(&Timer::Timeout);
            ctx.set_timer(Timer::Prepare, self.interval);
        } else {
            ctx.cancel_timer(&Timer::Prepare);
            self.await_primary(ctx);
        }
    }

    /// Prepares the next operation, or the last one again if it is not committed.
    fn prepare(&mut self, ctx: &mut Context<Self>) {
        let count = self.log.operations.len();
        if self.log.committed == count {
            self.log.operations.push((self.view, count));
        }
        let (number, last) = (self.log.operations.len(), self.log.operations[self.log.operations.len() - 1]);
        ctx.broadcast(self.others(ctx), Message::Prepare(self.view, last, number, self.log.committed));
        ctx.set_timer(Timer::Prepare, self.interval);
    }

    fn on_prepare(
        &mut self,
        from: NodeId,
        view: View,
        (operation, number, committed): (Operation, usize, usize),
        ctx: &mut Context<Self>,
    ) {
        if view > self.view && self.mistake == Mistake::TruncatesLog {
            let committed = self.log.committed;
            self.log.operations.truncate(committed);
            self.join(view, self.log.clone(), ctx);
            return ctx.send(from, Message::GetState(view));
        }
        let count = self.log.operations.len();
        if view > self.view || !self.is_normal() || number > count + 1 {
            return ctx.send(from, Message::GetState(view));
        }
        if number == count + 1 {
            self.log.operations.push(operation);
        }
        self.log.commit(committed);
        self.await_primary(ctx);
        ctx.send(from, Message::PrepareOk(view, self.log.operations.len()));
    }

    fn on_prepare_ok(&mut self, from: NodeId, count: usize, ctx: &Context<Self>) {
        let known = self.prepared.entry(from).or_default();
        *known = count.max(*known);
        let mut counts: Vec<usize> =
            self.others(ctx).iter().filter_map(|id| self.prepared.get(id).copied()).collect();
        counts.sort_unstable_by(|one, other| other.cmp(one));
        // The primary itself has them all.
        if let Some(count) = counts.get(majority(self.replicas.len()) - 2) {
            self.log.commit(*count);
        }
    }
}

impl Process for Replica {
    type Message = Message;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.join(0, Log::default(), ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        if let Status::Recovering(..) = self.status {
            if let Message::RecoveryResponse(crash, view, log) = message {
                self.on_recovery_response(from, crash, (view, log), ctx);
            }
            return;
        }
        let is_current = |view| self.is_normal() && view == self.view;
        match message {
            Message::Prepare(view, operation, number, committed) if view >= self.view => {
                self.on_prepare(from, view, (operation, number, committed), ctx);
            }
            Message::PrepareOk(view, count) if is_current(view) => self.on_prepare_ok(from, count, ctx),
            Message::StartViewChange(view) => self.on_start_view_change(from, view, ctx),
            Message::DoViewChange(view, last_normal, log) => {
                self.on_do_view_change(from, view, (last_normal, log), ctx);
            }
            Message::StartView(view, log) if view > self.view || view == self.view && !self.is_normal() => {
                self.join(view, log, ctx);
            }
            Message::GetState(view) if is_current(view) => {
                ctx.send(from, Message::NewState(view, self.log.clone()))
            }
            Message::NewState(view, log) => {
                let is_longer = log.operations.len() > self.log.operations.len();
                if view > self.view || view == self.view && (!self.is_normal() || is_longer) {
                    self.join(view, log, ctx);
                }
            }
            Message::Recovery(crash, view) => self.on_recovery(from, crash, view, ctx),
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Prepare => self.prepare(ctx),
            Timer::Timeout if self.is_recovering() => self.recover(ctx),
            Timer::Timeout => self.change_view(self.view + 1, ctx),
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.begin_recovery(ctx);
    }
}
