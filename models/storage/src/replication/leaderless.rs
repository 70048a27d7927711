//! A replica without a leader: answers from what it has, and tells the others later.
//!
//! Replicas exchange changes, and not their whole state: "causal consistent δ-CRDTs", Algorithm 2 of Almeida, Shoker and Baquero,
//! "Delta State Replicated Data Types", JPDC 2018. Each keeps the deltas that another one has not acknowledged.

use super::{Message, Mistake, Parameters};
use crate::crdt::{Causal, Data, Item};
use netsplit::client::{KeyValueOperation, KeyValueResponse, RequestId};
use netsplit::prelude::*;
use netsplit::process::Mark;
use netsplit::process::sorted::Map;
use std::sync::Arc;

/// The most deltas that a replica keeps. The whole state is smaller than many of them.
const MOST_DELTAS: usize = 20;

/// The gauge with what a counter shows, or with the number of elements of a set or sequence.
const CONTENT: &str = "content";

/// A replica.
#[derive(Clone, Debug, Hash)]
pub struct Leaderless {
    options: Arc<Parameters>,
    others: Vec<NodeId>,
    state: Causal,
    /// The number of deltas since the beginning. All are in the log.
    count: u64,
    /// Deltas that others may lack, by their number.
    deltas: Map<u64, Causal>,
    /// The number of deltas that each of the others has.
    acked: Map<NodeId, u64>,
    /// The last write of each client, to recognise copies.
    last: Map<NodeId, u64>,
}

impl Leaderless {
    /// Creates a replica.
    pub fn new(id: NodeId, replicas: &[NodeId], options: Arc<Parameters>) -> Self {
        let others = replicas.iter().copied().filter(|other| *other != id).collect();
        Leaderless {
            options,
            others,
            state: Causal::default(),
            count: 0,
            deltas: Map::new(),
            acked: Map::new(),
            last: Map::new(),
        }
    }

    /// Returns what it has.
    pub fn state(&self) -> &Causal {
        &self.state
    }

    /// Returns true if the other replica has acknowledged all that this one has.
    pub fn has_told(&self, other: NodeId) -> bool {
        self.acked.get(&other).copied().unwrap_or(0) == self.count
    }

    fn merge(&mut self, delta: Causal, ctx: &mut Context<Self>) {
        if self.state.merge(&delta) {
            ctx.append(&delta);
            ctx.sync();
            self.mark_conflicts(&delta, ctx);
            self.count += 1;
            self.deltas.insert(self.count, delta);
            if self.deltas.len() > MOST_DELTAS {
                self.deltas.pop_first();
            }
            self.report_content(ctx);
        }
    }

    fn report_content(&self, ctx: &mut Context<Self>) {
        match self.options.data {
            Data::Register => {}
            Data::Counter => ctx.durable_gauge(CONTENT, self.state.total().max(0) as u64),
            Data::Set | Data::Sequence => ctx.durable_gauge(CONTENT, self.state.items().count() as u64),
        }
    }

    /// The values of a register that none of them has replaced were written concurrently.
    fn mark_conflicts(&self, delta: &Causal, ctx: &mut Context<Self>) {
        for item in delta.items().filter(|_| self.options.data == Data::Register) {
            if let Item::Value(key, _) = *item
                && self.state.siblings(key).nth(1).is_some()
            {
                self.state.siblings(key).for_each(|(_, write)| ctx.mark(write, Mark::Conflicting));
            }
        }
    }

    /// Returns what a write changes. Clients only write, so every fourth write to a counter, set or sequence removes something.
    fn written(&self, node: NodeId, key: u64, value: RequestId) -> Causal {
        match self.options.data {
            Data::Register => self.state.insert(Data::Register, node, key, value),
            data if value.operation.is_multiple_of(4) => self.state.remove(data, node, key),
            data => self.state.insert(data, node, key, value),
        }
    }

    /// Sends each of the others what it has not acknowledged: some deltas, or everything if they are gone.
    fn gossip(&mut self, ctx: &mut Context<Self>) {
        for &other in &self.others {
            let acked = self.acked.get(&other).copied().unwrap_or(0);
            if self.has_told(other) {
                continue;
            }
            let delta = match self.deltas.contains_key(&(acked + 1)) {
                true => Causal::merged(self.deltas.range(acked + 1..).map(|(_, delta)| delta)),
                false => self.state.clone(),
            };
            ctx.send(other, Message::Delta(delta, self.count));
        }
        ctx.set_timer((), self.options.gossip_interval);
    }

    fn on_request(
        &mut self,
        from: NodeId,
        id: RequestId,
        operation: KeyValueOperation,
        ctx: &mut Context<Self>,
    ) {
        let place = if self.options.sticky { 0 } else { ctx.choose(self.others.len() as u32 + 1) as usize };
        if from == id.client && place > 0 {
            return ctx.send(self.others[place - 1], Message::Request(id, operation));
        }
        let response = match operation {
            KeyValueOperation::Read { key } => {
                KeyValueResponse::Read(self.state.siblings(key).max().map(|(_, value)| value))
            }
            KeyValueOperation::Write { key, value } => {
                let last = self.last.entry(id.client).or_default();
                if id.operation > *last {
                    *last = id.operation;
                    self.merge(self.written(ctx.id(), key, value), ctx);
                }
                KeyValueResponse::Written
            }
        };
        ctx.send(id.client, Message::Done(id, response));
    }
}

impl Process for Leaderless {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), self.options.gossip_interval);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Request(id, operation) => self.on_request(from, id, operation, ctx),
            Message::Delta(delta, count) => {
                let forgets = self.options.mistake == Mistake::ForgetsRemovals;
                self.merge(if forgets { delta.additions() } else { delta }, ctx);
                ctx.send(from, Message::Merged(count));
            }
            Message::Merged(count) => {
                let acked = self.acked.entry(from).or_default();
                *acked = count.max(*acked);
                let least = self.others.iter().map(|other| self.acked.get(other).copied().unwrap_or(0)).min();
                self.deltas = self.deltas.split_off(&(least.unwrap_or(self.count) + 1));
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, _: (), ctx: &mut Context<Self>) {
        self.gossip(ctx);
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        let log: Vec<Causal> = ctx.log().flatten().collect();
        self.count = log.len() as u64;
        self.state = Causal::merged(&log);
        self.report_content(ctx);
        self.on_start(ctx);
    }
}
