//! A replica with a place in the order: stores writes, and passes them on.

mod updates;

use super::{Message, Mistake, Parameters, Scheme, View};
use crate::key_value::StateMachine;
use crate::lease::Lease;
use netsplit::client::{KeyValueOperation, KeyValueResponse, RequestId};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use std::sync::Arc;

/// The timers of a replica.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Sends the next ping.
    Ping,
    /// The lease that this ping can have got is over.
    LeaseOver(u64),
    /// Sends again what was not acknowledged.
    Resend,
}

/// The name of the record with a state and the view that began with it. The log has the updates since then.
const STATE: &str = "state";

/// The name of the record with the number of restarts.
const RESTARTS: &str = "restarts";

/// A replica.
#[derive(Clone, Debug, Hash)]
pub struct Replica {
    options: Arc<Parameters>,
    master: NodeId,
    restarts: u64,
    lease: Lease,
    view: View,
    previous: Option<NodeId>,
    /// The replicas to which this one sends updates.
    next: Vec<NodeId>,
    /// The last view whose state it has.
    synced: u64,
    state: StateMachine,
    /// The number of updates since the beginning of the view.
    index: u64,
    /// Updates that are too early, or that not all of `next` have.
    updates: Map<u64, (RequestId, KeyValueOperation)>,
    acked: Map<NodeId, u64>,
    /// Responses to clients that wait until this update is stored everywhere.
    waiting: Vec<(u64, RequestId, KeyValueResponse)>,
}

impl Replica {
    /// Creates a replica that asks `master` for its place.
    pub fn new(master: NodeId, options: Arc<Parameters>) -> Self {
        Replica {
            options,
            master,
            restarts: 0,
            lease: Lease::default(),
            view: View::default(),
            previous: None,
            next: Vec::new(),
            synced: 0,
            state: StateMachine::default(),
            index: 0,
            updates: Map::new(),
            acked: Map::new(),
            waiting: Vec::new(),
        }
    }

    /// Returns the state, if it has that of the current view.
    pub fn state(&self) -> Option<&StateMachine> {
        (self.synced == self.view.number).then_some(&self.state)
    }

    /// Whether the master still waits for it.
    fn is_leased(&self) -> bool {
        self.lease.is_valid() || self.options.mistake == Mistake::IgnoresLease
    }

    // ---- Views ----

    fn on_view(&mut self, view: View, ctx: &mut Context<Self>) {
        if view.number <= self.view.number {
            return;
        }
        self.view = view;
        (self.previous, self.next) = (None, Vec::new());
        self.updates.clear();
        self.acked.clear();
        self.waiting.clear();
        let members = &self.view.members;
        let Some(place) = members.iter().position(|member| *member == (ctx.id(), self.restarts)) else {
            return;
        };
        let nodes = |members: &[(NodeId, u64)]| members.iter().map(|(node, _)| *node).collect();
        match self.options.scheme {
            Scheme::Chain => {
                self.previous = place.checked_sub(1).map(|previous| members[previous].0);
                self.next = nodes(&members[place + 1..members.len().min(place + 2)]);
            }
            _ if place == 0 => self.next = nodes(&members[1..]),
            _ => self.previous = Some(members[0].0),
        }
        if place == 0 {
            self.adopt(0, self.state.clone(), ctx);
        }
    }

    /// Begins the view with this state, and passes it on.
    fn adopt(&mut self, index: u64, state: StateMachine, ctx: &mut Context<Self>) {
        (self.synced, self.index, self.state) = (self.view.number, index, state);
        ctx.write(STATE, &(self.synced, &self.state));
        ctx.sync();
        self.resend(ctx);
        self.store_updates(ctx);
    }

    // ---- Clients ----

    /// Enabled at the first replica for writes, and at the one that knows what is stored everywhere for reads.
    fn on_request(
        &mut self,
        from: NodeId,
        id: RequestId,
        operation: KeyValueOperation,
        ctx: &mut Context<Self>,
    ) {
        let members = &self.view.members;
        let server = match (self.options.scheme, operation) {
            (Scheme::Chain, KeyValueOperation::Read { .. }) => members.last(),
            _ => members.first(),
        };
        match server {
            Some(&(server, restarts)) if (server, restarts) == (ctx.id(), self.restarts) => {}
            Some(&(server, _)) if from == id.client => {
                return ctx.send(server, Message::Request(id, operation));
            }
            _ => return,
        }
        if self.synced != self.view.number || !self.is_leased() {
            return;
        }
        match operation {
            KeyValueOperation::Read { key } => {
                self.waiting.push((self.index, id, self.state.read(key)));
                self.settle(ctx);
            }
            KeyValueOperation::Write { .. } => {
                self.updates.insert(self.index + 1, (id, operation));
                self.store_updates(ctx);
            }
        }
    }
}

impl Process for Replica {
    type Message = Message;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.on_timer(Timer::Ping, ctx);
        ctx.set_timer(Timer::Resend, self.options.resend_interval);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        // A replica that has restarted is another member, even if it has the state of the view.
        let is_member = self.view.members.contains(&(ctx.id(), self.restarts));
        let current = if is_member { self.view.number } else { 0 };
        match message {
            Message::Request(id, operation) => self.on_request(from, id, operation, ctx),
            Message::Current { ping, view } => {
                self.lease.answer(ping);
                self.on_view(view, ctx);
            }
            Message::State { view, index, state } if view == current => match self.synced == view {
                true => self.settle(ctx),
                false => self.adopt(index, state, ctx),
            },
            Message::Update { view, index, id, operation } if view == current => {
                if index > self.index || self.synced != view {
                    self.updates.insert(index, (id, operation));
                }
                self.store_updates(ctx);
            }
            Message::Ack { view, index } if view == current => {
                let acked = self.acked.entry(from).or_default();
                *acked = index.max(*acked);
                self.settle(ctx);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Ping => {
                let (ping, restarts, synced) = (self.lease.call(), self.restarts, self.synced);
                ctx.send(self.master, Message::Ping { ping, restarts, synced });
                ctx.set_timer(Timer::LeaseOver(ping), self.options.lease);
                ctx.set_timer(Timer::Ping, self.options.ping_interval);
            }
            Timer::LeaseOver(ping) => self.lease.expire(ping),
            Timer::Resend => {
                if self.synced == self.view.number {
                    self.resend(ctx);
                }
                ctx.set_timer(Timer::Resend, self.options.resend_interval);
            }
        }
    }

    /// Waits for a new view, as others may have gone on without it.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.restarts = ctx.read(RESTARTS).expect("it was written as a number").unwrap_or(0) + 1;
        ctx.write(RESTARTS, &self.restarts);
        ctx.sync();
        self.lease = Lease::after(self.restarts);
        (self.synced, self.state) = ctx.read(STATE).expect("it was written as a state").unwrap_or_default();
        let log: Vec<(u64, RequestId, KeyValueOperation)> = ctx.log().flatten().collect();
        for (_, id, operation) in log.into_iter().filter(|(view, ..)| *view == self.synced) {
            self.state.apply(id, operation);
        }
        self.on_start(ctx);
    }

    fn status(&self) -> Option<Status> {
        let View { number, members } = &self.view;
        let text = match (&self.previous, self.next.is_empty()) {
            _ if members.is_empty() || self.synced != *number => return None,
            (None, _) => "first",
            (Some(_), true) => "last",
            _ => "between",
        };
        Some(Status::new(format_args!("{text} in view {number}"), *number))
    }
}
