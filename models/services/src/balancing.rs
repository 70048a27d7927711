//! Load balancers in front of servers, with eight ways to choose a server.
//!
//! | policy | chooses |
//! |---|---|
//! | random, round robin | without looking at the load |
//! | least loaded | the server with the fewest open requests |
//! | two choices | the less loaded one of two random servers (Mitzenmacher, "The Power of Two Choices in Randomized Load Balancing", TPDS 2001) |
//! | modulo, ring, rendezvous, jump | always the same server for a client, by [`hashing`](crate::hashing) |
//!
//! The servers are those of [`calls`](crate::calls): each works on a request at a time, and the others wait. A balancer knows only
//! the requests that it has passed on itself. If there are several balancers, "least loaded" is a guess.
//!
//! ```text
//! client          balancer         server-0
//!   | Request        |                |
//!   |--------------->| Request        |
//!   |                |--------------->| (waits, works)
//!   |       Response |       Response |
//!   |<---------------|<---------------|
//! ```

pub mod parameters;

pub use parameters::{Balancing, Mistake, Parameters};

use crate::calls::{Message, StatusCode};
use crate::hashing::Placement;
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, Map};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// How a balancer chooses a server.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Policy {
    /// Any server.
    Random,
    /// One after the other.
    RoundRobin,
    /// The one with the fewest open requests.
    LeastLoaded,
    /// The less loaded one of two random servers.
    TwoChoices,
    /// By the client, modulo the number of servers.
    Modulo,
    /// By the client, on a ring.
    Ring,
    /// By the client, with the highest hash of both.
    Rendezvous,
    /// By the client, with jump consistent hash.
    Jump,
}

/// A load balancer.
#[derive(Clone, Debug, Hash)]
pub struct Balancer {
    policy: Policy,
    placement: Placement,
    /// The most open requests of a server, in percent of the average, for a ring with bounded load; 0: no bound.
    bound: u64,
    timeout: Duration,
    mistake: Mistake,
    /// The number of open requests of each server.
    load: Map<NodeId, u64>,
    /// The open requests by their numbers, each with its server.
    open: LargeMap<u64, (RequestId, NodeId)>,
    last: u64,
}

impl Balancer {
    /// Returns how many of its requests are open at this server.
    pub fn load(&self, server: NodeId) -> u64 {
        self.load[&server]
    }

    fn nth(&self, place: usize) -> NodeId {
        *self.load.keys().nth(place).expect("a place among the servers")
    }

    fn choose(&self, client: NodeId, ctx: &mut Context<Self>) -> NodeId {
        let servers = self.load.len();
        let key = client.index() as u64;
        match self.policy {
            Policy::Random => self.nth(ctx.choose(servers as u32) as usize),
            Policy::RoundRobin => self.nth(self.last as usize % servers),
            Policy::LeastLoaded => {
                let least = self.load.values().min().copied();
                let candidates: Vec<NodeId> = self
                    .load
                    .iter()
                    .filter(|(_, load)| Some(**load) == least)
                    .map(|(node, _)| *node)
                    .collect();
                candidates[ctx.choose(candidates.len() as u32) as usize]
            }
            Policy::TwoChoices => {
                let [first, second] = [0; 2].map(|_| self.nth(ctx.choose(servers as u32) as usize));
                if self.load[&second] < self.load[&first] { second } else { first }
            }
            Policy::Ring if self.bound > 0 => {
                let most = (self.open.len() as u64 + 1) * self.bound;
                let has_room = |server: &NodeId| self.load[server] * 100 * (servers as u64) < most;
                self.placement.clockwise(key).find(has_room).expect("the average is below the bound")
            }
            Policy::Modulo | Policy::Ring | Policy::Rendezvous | Policy::Jump => self.placement.server(key),
        }
    }

    /// A request is over. Tells its client, and counts it no more.
    fn end(&mut self, request: u64, status: StatusCode, ctx: &mut Context<Self>) {
        let Some((id, server)) = self.open.remove(&request) else { return };
        ctx.cancel_timer(&request);
        ctx.send(id.client, Message::Response(id, status));
        if self.mistake != Mistake::ForgetsTimeOuts || status != StatusCode::DeadlineExceeded {
            *self.load.entry(server).or_default() -= 1;
        }
    }
}

impl Process for Balancer {
    type Message = Message;
    type Timer = u64;

    fn on_message(&mut self, _: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Request(id) => {
                let server = self.choose(id.client, ctx);
                self.last += 1;
                self.open.insert(self.last, (id, server));
                *self.load.entry(server).or_default() += 1;
                ctx.send(server, Message::Request(RequestId { client: ctx.id(), operation: self.last }));
                ctx.set_timer(self.last, self.timeout);
            }
            Message::Response(id, status) => self.end(id.operation, status, ctx),
            Message::Cancel(_) | Message::Frame(_) => {}
        }
    }

    /// There is no response in time. The server need not work on the request any more.
    fn on_timer(&mut self, request: u64, ctx: &mut Context<Self>) {
        let cancel = Message::Cancel(RequestId { client: ctx.id(), operation: request });
        ctx.send(self.open[&request].1, cancel);
        self.end(request, StatusCode::DeadlineExceeded, ctx);
    }

    /// Late responses to earlier requests must not be taken for those to new ones.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.last = ctx.now().as_nanoseconds();
    }
}
