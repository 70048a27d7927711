//! The handshake of Needham and Schroeder, "Using Encryption for Authentication in Large Networks of Computers", CACM 1978, with
//! public keys.
//!
//! An initiator sends a *nonce*, a number that nobody can guess, and its name to a responder. The responder answers with this nonce
//! and one of its own, and the initiator returns that. Every message is encrypted for its receiver, so that nobody else can read
//! it. Each of the two then believes that it talks to the other.
//!
//! It took 17 years until Lowe showed that the responder may be wrong ("An Attack on the Needham-Schroeder Public-Key Authentication
//! Protocol", 1995): somebody to whom the initiator wants to talk can pass its messages on, and so talk to others in its name. In
//! Lowe's correction, the answer has the name of the responder.
//!
//! Here a liar takes part. It reads what is encrypted for it, and sends what it has read or received to anybody, encrypted for anybody.

pub mod parameters;

pub use parameters::{Handshake, Parameters};

use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use std::time::Duration;

/// A random number: the agent that drew it, and its count there.
pub type Nonce = (NodeId, u32);

/// The content of a message.
#[derive(Clone, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub enum Text {
    /// An agent with this name begins.
    Begin(Nonce, NodeId),
    /// The nonce of the initiator, one of the responder, and in Lowe's correction the name of the responder.
    Answer(Nonce, Nonce, Option<NodeId>),
    /// The nonce of the responder.
    Confirm(Nonce),
}

/// A text that only one agent can read.
#[derive(Clone, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub struct Message {
    /// Who has the key.
    pub reader: NodeId,
    /// What it reads.
    pub text: Text,
}

/// An honest agent, which begins handshakes and answers those of others.
#[derive(Clone, Debug, Hash)]
pub struct Agent {
    everybody: Vec<NodeId>,
    interval: Duration,
    names_responder: bool,
    drawn: u32,
    /// For each nonce of its own, the agent for which it is.
    partners: Map<Nonce, NodeId>,
    /// The nonces that have come back: whom it talks to.
    confirmed: Set<Nonce>,
}

impl Agent {
    /// Returns the agents that it believes to have begun a handshake with it, by its nonces.
    fn visitors(&self, own: NodeId) -> impl Iterator<Item = NodeId> {
        let answered = self.confirmed.iter().filter(move |nonce| nonce.0 == own && nonce.1 % 2 == 1);
        answered.map(|nonce| self.partners[nonce])
    }

    /// Returns whether it has begun a handshake with `other`.
    fn has_called(&self, other: NodeId) -> bool {
        self.partners.iter().any(|((_, count), partner)| count % 2 == 0 && *partner == other)
    }

    /// Draws a nonce for an agent. Even ones begin a handshake, odd ones answer.
    fn draw(&mut self, partner: NodeId, answers: bool, ctx: &Context<Self>) -> Nonce {
        self.drawn += 1;
        let nonce = (ctx.id(), 2 * self.drawn + u32::from(answers));
        self.partners.insert(nonce, partner);
        nonce
    }
}

impl Process for Agent {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        let span = ctx.span_between(self.interval / 2, self.interval);
        ctx.set_timer((), span);
    }

    fn on_message(&mut self, from: NodeId, Message { reader, text }: Message, ctx: &mut Context<Self>) {
        if reader != ctx.id() {
            return;
        }
        match text {
            Text::Begin(nonce, name) if name != ctx.id() => {
                let own = self.draw(name, true, ctx);
                let responder = self.names_responder.then_some(ctx.id());
                // The answer goes back the way that the message has come.
                ctx.send(from, Message { reader: name, text: Text::Answer(nonce, own, responder) });
            }
            Text::Answer(own, nonce, responder) => {
                let Some(&partner) = self.partners.get(&own) else { return };
                if responder.is_none_or(|responder| responder == partner) && self.confirmed.insert(own) {
                    ctx.send(from, Message { reader: partner, text: Text::Confirm(nonce) });
                }
            }
            Text::Confirm(own) if self.partners.contains_key(&own) => {
                self.confirmed.insert(own);
            }
            Text::Begin(..) | Text::Confirm(_) => {}
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        if ctx.is_draining() {
            return;
        }

        let partner = self.everybody[ctx.choose(self.everybody.len() as u32) as usize];
        if partner != ctx.id() {
            let nonce = self.draw(partner, false, ctx);
            ctx.send(partner, Message { reader: partner, text: Text::Begin(nonce, ctx.id()) });
        }
        self.on_start(ctx);
    }
}

/// Takes part, and sends whatever it can.
#[derive(Clone, Debug, Hash)]
pub struct Liar {
    everybody: Vec<NodeId>,
}

impl Process for Liar {
    type Message = Message;
    type Timer = ();

    /// Passes a message on to anybody. If it can read the message, it encrypts it for the receiver.
    fn on_message(&mut self, _: NodeId, Message { reader, text }: Message, ctx: &mut Context<Self>) {
        let to = self.everybody[ctx.choose(self.everybody.len() as u32) as usize];
        if to != ctx.id() {
            let reader = if reader == ctx.id() { to } else { reader };
            ctx.send(to, Message { reader, text });
        }
    }
}
