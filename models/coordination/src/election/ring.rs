//! Election on a ring: each node passes on what comes from one neighbour to the other one, and the highest identity that comes
//! back to its owner wins.
//!
//! Chang and Roberts, "An improved algorithm for decentralized extrema-finding in circular configurations of processes", CACM
//! 1979. A node passes on a greater identity than its own and drops a smaller one, so that only the greatest gets around. If all
//! n nodes start at once, and identities are in random order, that takes n H_n messages on average, where H_n is the sum of 1/k
//! for k up to n. In the worst order, it takes n (n + 1) / 2.
//!
//! ```text
//! n2              n0              n3              n1              n2
//!   | Candidate n2  |               |               |               |
//!   |-------------->| Candidate n2  |               |               |
//!   |               |-------------->| drops it      |               |
//!   |               |               | Candidate n3  |               |
//!   |               |               |-------------->| Candidate n3  |
//!   |               |               |               |-------------->| and so on, back to n3
//! ```
//!
//! The paper assumes that nobody fails. Here a receiver acknowledges each message, and a sender that waits in vain for that turns
//! to the next node on the ring. The winner announces itself at intervals, and nodes that miss it start again.

use super::parameters::{RingMistake, RingParameters};
use super::{Elector, LEADERS};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use std::time::Duration;

/// The messages between neighbours.
#[derive(Clone, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub enum Message {
    /// The identity of a node that wants to lead.
    Candidate(NodeId),
    /// The identity of the winner.
    Elected(NodeId),
    /// This message has arrived.
    Received(Box<Message>),
}

/// The timers of a node.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// The neighbour has not acknowledged this message.
    Unanswered(Message),
    /// The leader announces itself again.
    Announce,
    /// No leader was announced for too long.
    Silence,
}

/// A node on the ring.
#[derive(Clone, Debug, Hash)]
pub struct Ring {
    id: NodeId,
    /// The other nodes, beginning with the next one.
    others: Vec<NodeId>,
    timeout: Duration,
    announce_interval: Duration,
    mistake: RingMistake,
    /// The greatest candidate since the last announcement. This is what makes a node a participant.
    greatest: Option<NodeId>,
    leader: Option<NodeId>,
    /// How many nodes were skipped for each message that is not acknowledged.
    skipped: Map<Message, usize>,
    /// The number of candidates that it has sent or passed on.
    candidates: u64,
}

impl Ring {
    /// Creates a node. `ring` has all nodes in their order on the ring.
    pub fn new(id: NodeId, ring: &[NodeId], parameters: &RingParameters) -> Self {
        let &RingParameters { timeout, announce_interval, mistake, .. } = parameters;
        let place = ring.iter().position(|&node| node == id).expect("the node is on the ring");
        let others = ring[place + 1..].iter().chain(&ring[..place]).copied().collect();
        let (greatest, leader) = (None, None);
        Ring {
            id,
            others,
            timeout,
            announce_interval,
            mistake,
            greatest,
            leader,
            skipped: Map::new(),
            candidates: 0,
        }
    }

    /// Returns how many candidates it has sent or passed on.
    pub fn candidates(&self) -> u64 {
        self.candidates
    }

    /// Sends a message to the next node that is up.
    fn pass(&mut self, message: Message, ctx: &mut Context<Self>) {
        let skipped = *self.skipped.entry(message.clone()).or_default();
        match self.others.get(skipped) {
            Some(&next) => {
                self.candidates += u64::from(matches!(message, Message::Candidate(_)));
                ctx.send(next, message.clone());
                ctx.set_timer(Timer::Unanswered(message), self.timeout);
            }
            // All others are down.
            None => {
                self.skipped.remove(&message);
                self.receive(message, ctx);
            }
        }
    }

    /// Turns to the next node. Only its owner takes a message off the ring, so one that skipped its owner would circle for ever.
    fn skip(&mut self, message: Message, ctx: &mut Context<Self>) {
        let skipped = self.skipped.remove(&message).unwrap_or_default();
        let silent = self.others[skipped];
        if message != Message::Candidate(silent) && message != Message::Elected(silent) {
            self.skipped.insert(message.clone(), skipped + 1);
            self.pass(message, ctx);
        }
    }

    fn start(&mut self, ctx: &mut Context<Self>) {
        self.greatest = Some(self.id);
        ctx.set_timer(Timer::Silence, 5 * self.announce_interval);
        self.pass(Message::Candidate(self.id), ctx);
    }

    fn follow(&mut self, leader: Option<NodeId>, ctx: &mut Context<Self>) {
        self.leader = leader;
        ctx.gauge(LEADERS, self.leads().into());
    }

    /// Leads, unless someone greater has started since, or has won: its candidate may be left over from an earlier election.
    fn win(&mut self, ctx: &mut Context<Self>) {
        let has_won = self.greatest == Some(self.id) && self.leader.is_none_or(|leader| leader == self.id);
        if has_won || self.mistake == RingMistake::PassesAll {
            self.follow(Some(self.id), ctx);
            self.announce(ctx);
        }
    }

    fn receive(&mut self, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Candidate(own) if own == self.id => self.win(ctx),
            Message::Candidate(other) if other > self.id => {
                self.greatest = self.greatest.max(Some(other));
                self.follow(None, ctx);
                self.pass(message, ctx);
            }
            Message::Candidate(_) if self.mistake == RingMistake::PassesAll => self.pass(message, ctx),
            // It drops a smaller one, and takes part itself.
            Message::Candidate(_) if self.greatest.is_none() => self.start(ctx),
            Message::Elected(leader) if leader >= self.id => {
                self.greatest = None;
                ctx.set_timer(Timer::Silence, 5 * self.announce_interval);
                if leader != self.id {
                    self.follow(Some(leader), ctx);
                    self.pass(message, ctx);
                }
            }
            // This node was down during the election.
            Message::Elected(_) => self.start(ctx),
            _ => {}
        }
    }

    fn announce(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer(Timer::Announce, self.announce_interval);
        self.pass(Message::Elected(self.id), ctx);
    }
}

impl Process for Ring {
    type Message = Message;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.follow(None, ctx);
        self.start(ctx);
    }

    /// Takes part again after the next announcement or silence. Until then, its candidate of before may still be on the way.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.greatest = self.others.first().copied();
        self.follow(None, ctx);
        ctx.set_timer(Timer::Silence, 5 * self.announce_interval);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        if let Message::Received(message) = message {
            self.skipped.remove(&message);
            return ctx.cancel_timer(&Timer::Unanswered(*message));
        }
        ctx.send(from, Message::Received(Box::new(message.clone())));
        self.receive(message, ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Unanswered(message) => self.skip(message, ctx),
            Timer::Announce if self.leads() => self.announce(ctx),
            Timer::Announce => {}
            Timer::Silence => {
                self.follow(None, ctx);
                self.start(ctx);
            }
        }
    }

    fn status(&self) -> Option<netsplit::process::Status> {
        self.leads().then(|| netsplit::process::Status::new("leads", self.id.index() as u64))
    }
}

impl Elector for Ring {
    fn leads(&self) -> bool {
        self.leader == Some(self.id)
    }

    fn leader(&self) -> Option<NodeId> {
        self.leader
    }
}
