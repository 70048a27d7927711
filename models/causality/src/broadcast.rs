//! Broadcast: a message to everybody, with five degrees of order.
//!
//! Cachin, Guerraoui and Rodrigues, "Introduction to Reliable and Secure Distributed Programming" (2011), chapters 3 and 6:
//!
//! | guarantee | promises | here |
//! |---|---|---|
//! | `best_effort` | if the sender does not crash, everybody delivers its message | sends it to all (3.1) |
//! | `reliable` | … and what one process delivers, all deliver, even if the sender crashes | passes each message on once (3.3) |
//! | `fifo` | … in the order in which its sender sent them | waits for earlier messages of the sender (3.12) |
//! | `causal` | … and an answer never before its question | waits for all that the sender had delivered (3.15) |
//! | `total` | … and everybody delivers everything in the same order | by Lamport's clocks (CACM 1978) |
//!
//! Only the last one needs links that keep the order of messages. It waits until everybody has been heard of, so one crash stops it. The book uses consensus instead, one instance after
//! the other: that is what a replicated log does, such as Raft.

mod checks;
pub mod parameters;

pub use checks::delivered_in_order;
pub use parameters::{Broadcast, Guarantee, Mistake, Parameters};

use crate::links::{Frame, Links, Resend};
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};

/// The gauge with the number of messages that a process has delivered before one that its sender had already delivered or sent.
pub const TOO_EARLY: &str = "delivered before their causes";

/// A message that everybody gets.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub struct Post {
    /// Who has sent it.
    pub from: NodeId,
    /// Its number among the messages of this process.
    pub number: u64,
    /// How many messages of each process its sender had delivered.
    pub past: Vec<u64>,
    /// The Lamport clock of its sender.
    pub time: u64,
}

/// What travels over a link.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Message {
    /// A message to everybody.
    Post(Post),
    /// Only `total`: the sender will send no message with an earlier time.
    Time(u64),
}

/// The timers of a process.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Sends the next message to everybody.
    Post,
    /// Sends messages over a link again.
    Resend(Resend),
}

impl From<Resend> for Timer {
    fn from(resend: Resend) -> Timer {
        Timer::Resend(resend)
    }
}

/// A process.
#[derive(Clone, Debug, Hash)]
pub struct Member {
    parameters: Parameters,
    /// The number of its own messages.
    posts: u64,
    /// By process: the number of messages that were delivered.
    counts: Vec<u64>,
    /// All of them, in order.
    delivered: Vec<Post>,
    /// The messages that wait for others.
    pending: Vec<Post>,
    /// Those that have arrived, by sender and number.
    known: Set<(NodeId, u64)>,
    /// Its Lamport clock, and the last time that it has heard of each process.
    time: u64,
    heard: Map<NodeId, u64>,
    too_early: u64,
    links: Links<Message>,
    is_out: bool,
}

impl Member {
    fn others(&self, own: NodeId) -> impl Iterator<Item = NodeId> + use<> {
        (0..self.counts.len()).map(NodeId::new).filter(move |other| *other != own)
    }

    fn send(&mut self, message: &Message, ctx: &mut Context<Self>) {
        for other in self.others(ctx.id()) {
            self.links.send(other, message.clone(), ctx);
        }
    }

    fn take(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let time = match &message {
            Message::Post(post) => post.time,
            Message::Time(time) => *time,
        };
        self.time = self.time.max(time) + 1;
        self.heard.insert(from, time);
        if let Message::Post(post) = &message
            && self.known.insert((post.from, post.number))
        {
            match self.parameters.guarantee {
                Guarantee::BestEffort => {}
                Guarantee::Total => self.send(&Message::Time(self.time), ctx),
                _ => self.send(&message, ctx),
            }
            self.pending.push(post.clone());
        }
        self.deliver_ready(ctx);
    }

    fn deliver_ready(&mut self, ctx: &mut Context<Self>) {
        while let Some(place) = self.pending.iter().position(|post| self.is_ready(post, ctx.id())) {
            let post = self.pending.remove(place);
            self.deliver(post, ctx);
        }
    }

    /// Returns whether a message need not wait for others any longer.
    fn is_ready(&self, post: &Post, own: NodeId) -> bool {
        let is_next = post.number == self.counts[post.from.index()] + 1;
        match self.parameters.guarantee {
            Guarantee::BestEffort | Guarantee::Reliable => true,
            Guarantee::Fifo => is_next,
            Guarantee::Causal => {
                let has_past = post.past.iter().zip(&self.counts).all(|(past, count)| past <= count);
                is_next && (has_past || self.parameters.mistake == Mistake::IgnoresOthers)
            }
            Guarantee::Total => {
                let is_first =
                    self.pending.iter().all(|other| (post.time, post.from) <= (other.time, other.from));
                let heard = |other| {
                    self.heard.get(&other).is_some_and(|time| (*time, other) >= (post.time, post.from))
                };
                is_first && self.others(own).all(heard)
            }
        }
    }

    fn deliver(&mut self, post: Post, ctx: &mut Context<Self>) {
        if post.past.iter().zip(&self.counts).any(|(past, count)| past > count) {
            self.too_early += 1;
            ctx.durable_gauge(TOO_EARLY, self.too_early);
        }
        self.counts[post.from.index()] += 1;
        self.delivered.push(post);
    }
}

impl Process for Member {
    type Message = Frame<Message>;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        if self.posts < self.parameters.posts {
            let wait = ctx.sample(&self.parameters.interval);
            ctx.set_timer(Timer::Post, wait);
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Resend(resend) => self.links.resend(resend, ctx),
            Timer::Post if ctx.is_draining() => {}
            Timer::Post => {
                self.posts += 1;
                self.time += 1;
                let (from, number, time) = (ctx.id(), self.posts, self.time);
                let post = Post { from, number, past: self.counts.clone(), time };
                self.known.insert((from, number));
                self.send(&Message::Post(post.clone()), ctx);
                if self.parameters.guarantee == Guarantee::Total {
                    self.pending.push(post);
                    self.deliver_ready(ctx);
                } else {
                    self.deliver(post, ctx);
                }
                self.on_start(ctx);
            }
        }
    }

    fn on_message(&mut self, from: NodeId, frame: Frame<Message>, ctx: &mut Context<Self>) {
        if self.is_out {
            return;
        }
        for message in self.links.receive(from, frame, ctx) {
            self.take(from, message, ctx);
        }
    }

    /// It has forgotten what it knew, and takes no further part.
    fn on_restart(&mut self, _: &mut Context<Self>) {
        self.is_out = true;
    }
}
