//! Perfect links: every message arrives once, unless its sender or its receiver crashes.
//!
//! Cachin, Guerraoui and Rodrigues, modules 2.3 and 2.11. A message is sent again until it is acknowledged. Its number says whether it
//! is new and, for links that keep the order of messages, whether one before it is missing.

use netsplit::prelude::*;
use netsplit::process::Value;
use netsplit::process::sorted::Map;
use std::collections::VecDeque;
use std::fmt;
use std::time::Duration;

/// The pause before messages are sent again.
const PAUSE: Duration = milliseconds(200);

/// What travels over a link.
#[derive(Clone, Hash, PartialEq)]
pub enum Frame<M> {
    /// A message with its number on this link.
    Message(u64, M),
    /// All messages up to this number have arrived.
    Received(u64),
}

/// The message comes first, so that frames are counted by what they carry.
impl<M: fmt::Debug> fmt::Debug for Frame<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Frame::Message(number, message) => write!(f, "{message:?} #{number}"),
            Frame::Received(number) => write!(f, "Received({number})"),
        }
    }
}

/// The timer after which messages to a process are sent again.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct Resend(pub NodeId);

/// The links of a process to all others.
#[derive(Clone, Debug, Hash)]
pub struct Links<M> {
    /// Delivers messages as they come.
    is_unordered: bool,
    outgoing: Map<NodeId, Outgoing<M>>,
    incoming: Map<NodeId, Incoming<M>>,
}

#[derive(Clone, Debug, Hash)]
struct Outgoing<M> {
    /// The messages that are not acknowledged, oldest first.
    messages: VecDeque<M>,
    acknowledged: u64,
}

#[derive(Clone, Debug, Hash)]
struct Incoming<M> {
    /// The number of messages that have arrived, with all before them.
    received: u64,
    /// Those that have arrived before an earlier one. `None` was delivered at once.
    early: Map<u64, Option<M>>,
}

impl<M: Value> Links<M> {
    /// Creates links that keep the order of messages, unless `is_unordered`.
    pub fn new(is_unordered: bool) -> Self {
        Links { is_unordered, outgoing: Map::new(), incoming: Map::new() }
    }

    /// Sends a message.
    pub fn send<P>(&mut self, to: NodeId, message: M, ctx: &mut Context<P>)
    where
        P: Process<Message = Frame<M>, Timer: From<Resend>>,
    {
        let link = self
            .outgoing
            .entry(to)
            .or_insert_with(|| Outgoing { messages: VecDeque::new(), acknowledged: 0 });
        link.messages.push_back(message.clone());
        let number = link.acknowledged + link.messages.len() as u64;
        if link.messages.len() == 1 {
            ctx.set_timer(Resend(to).into(), PAUSE);
        }
        ctx.send(to, Frame::Message(number, message));
    }

    /// Takes a frame, and returns the messages that are delivered now.
    pub fn receive<P>(&mut self, from: NodeId, frame: Frame<M>, ctx: &mut Context<P>) -> Vec<M>
    where
        P: Process<Message = Frame<M>, Timer: From<Resend>>,
    {
        let (number, message) = match frame {
            Frame::Message(number, message) => (number, message),
            Frame::Received(number) => {
                if let Some(link) = self.outgoing.get_mut(&from) {
                    let new = number.saturating_sub(link.acknowledged).min(link.messages.len() as u64);
                    link.messages.drain(..new as usize);
                    link.acknowledged += new;
                    if link.messages.is_empty() {
                        ctx.cancel_timer(&Resend(from).into());
                    }
                }
                return Vec::new();
            }
        };
        let link = self.incoming.entry(from).or_insert_with(|| Incoming { received: 0, early: Map::new() });
        let mut delivered = Vec::new();
        if number > link.received && !link.early.contains_key(&number) {
            let held = if self.is_unordered {
                delivered.push(message);
                None
            } else {
                Some(message)
            };
            link.early.insert(number, held);
        }
        while let Some(message) = link.early.remove(&(link.received + 1)) {
            link.received += 1;
            delivered.extend(message);
        }
        ctx.send(from, Frame::Received(link.received));
        delivered
    }

    /// Sends what a process has not acknowledged again.
    pub fn resend<P>(&mut self, Resend(to): Resend, ctx: &mut Context<P>)
    where
        P: Process<Message = Frame<M>, Timer: From<Resend>>,
    {
        let Some(link) = self.outgoing.get(&to).filter(|link| !link.messages.is_empty()) else { return };
        for (message, number) in link.messages.iter().zip(link.acknowledged + 1..) {
            ctx.send(to, Frame::Message(number, message.clone()));
        }
        ctx.set_timer(Resend(to).into(), PAUSE);
    }
}
