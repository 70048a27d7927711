//! Fast-HotStuff: arXiv 2010.11454, 2020, after the simulator of Bano et al., "Twins: BFT Systems Made Robust",
//! OPODIS 2021.
//!
//! Replicas take turns as *leader*, one in each *view*. The leader proposes a *block* that extends the highest certified block that it
//! knows. Replicas send their votes to the next leader, and the votes of more than two thirds are the *certificate* of the block.
//! Replicas that hear nothing move to the next view, and tell their highest certificate. The leader of this view waits for a
//! quorum of them.
//!
//! A block is committed when its child is certified: a *two-chain*. The first version of the protocol asks for no more, and Bano et al.
//! show that it is unsafe. The child must be from the very next view. Otherwise a rival block can be certified between the two, and
//! later leaders prefer it, because it is higher.
//!
//! The flaw needs no liar, so the model has none: there are no signatures, a view has one block, and a replica follows any other
//! one into a later view. Blocks have no content.

pub mod parameters;

pub use parameters::{HotStuff, Parameters};

use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::time::Duration;

/// The number of a view.
pub type View = u64;

/// The name of a block: the view in which it was proposed. Displayed as `b7`. All replicas begin with `b0`.
#[derive(Clone, Copy, Default, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Name(pub View);

impl fmt::Debug for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "b{}", self.0)
    }
}

/// A block. Displayed as `b7(parent b5)`.
#[derive(Clone, Copy, Default, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Block {
    /// Its name; compared first.
    pub name: Name,
    /// The block that it extends.
    pub parent: Name,
}

impl fmt::Debug for Block {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}(parent {:?})", self.name, self.parent)
    }
}

/// The messages between replicas.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Message {
    /// The leader of this view proposes a child of this certified block.
    Propose(View, Block),
    /// The sender votes for this block.
    Vote(Block),
    /// The sender has given up all views before this one. The block is the highest certified one that it knows.
    NewView(View, Block),
}

/// The timers of a replica.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// The leader proposes its block.
    Propose(View),
    /// The replica gives up its view.
    Timeout,
}

/// The name of the record with the view, the highest certified block, and the last view in which the replica has led.
const STATE: &str = "state";

/// One of the replicas.
#[derive(Clone, Debug, Hash)]
pub struct Replica {
    replicas: Vec<NodeId>,
    interval: Duration,
    timeout: Duration,
    consecutive_views: bool,
    /// The lowest view in which it may still vote.
    view: View,
    /// The highest block whose certificate it knows.
    certified: Block,
    /// The highest committed block.
    committed: Name,
    /// The last view in which it had a quorum as leader.
    led: View,
    /// For views that it will lead: who has voted in the view before.
    votes: Map<View, Set<NodeId>>,
    /// For views that it will lead: who has given up the views before.
    new_views: Map<View, Set<NodeId>>,
}

impl Replica {
    /// Returns the highest block whose certificate it knows.
    pub fn certified(&self) -> Block {
        self.certified
    }

    /// Returns the highest committed block. Its ancestors are committed, too.
    pub fn committed(&self) -> Name {
        self.committed
    }

    fn leader(&self, view: View) -> NodeId {
        self.replicas[(view % self.replicas.len() as u64) as usize]
    }

    fn quorum(&self) -> usize {
        2 * self.replicas.len() / 3 + 1
    }

    /// Persists the state. Messages sent after this wait until it is durable.
    fn store(&self, ctx: &mut Context<Self>) {
        ctx.write(STATE, &(self.view, self.certified, self.led));
        ctx.sync();
    }

    /// Learns that a block is certified, which may commit its parent.
    fn learn(&mut self, block: Block) {
        self.certified = self.certified.max(block);
        if block.name.0 == block.parent.0 + 1 || !self.consecutive_views {
            self.committed = self.committed.max(block.parent);
        }
    }

    fn enter(&mut self, view: View, ctx: &mut Context<Self>) {
        self.view = view;
        self.store(ctx);
        ctx.set_timer(Timer::Timeout, self.timeout);
    }

    /// Gives up all views before this one.
    fn change_view(&mut self, view: View, ctx: &mut Context<Self>) {
        self.enter(view, ctx);
        ctx.broadcast(&self.replicas, Message::NewView(view, self.certified));
    }

    /// A quorum lets it propose in this view.
    fn lead(&mut self, view: View, ctx: &mut Context<Self>) {
        self.led = view;
        self.votes.retain(|other, _| *other > view);
        self.new_views.retain(|other, _| *other > view);
        self.store(ctx);
        ctx.set_timer(Timer::Propose(view), self.interval);
    }
}

/// Adds a replica to those of a view, and returns their number.
fn count(senders: &mut Map<View, Set<NodeId>>, view: View, from: NodeId) -> usize {
    let senders = senders.entry(view).or_default();
    senders.insert(from);
    senders.len()
}

impl Process for Replica {
    type Message = Message;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.enter(1, ctx);
        if self.leader(1) == ctx.id() {
            self.lead(1, ctx);
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Propose(view, parent) => {
                self.learn(parent);
                if view >= self.view {
                    self.enter(view + 1, ctx);
                    let block = Block { name: Name(view), parent: parent.name };
                    ctx.send(self.leader(view + 1), Message::Vote(block));
                }
            }
            Message::Vote(block) => {
                let view = block.name.0 + 1;
                if view > self.led && count(&mut self.votes, view, from) == self.quorum() {
                    self.learn(block);
                    self.lead(view, ctx);
                }
            }
            Message::NewView(view, block) => {
                if view > self.view {
                    self.change_view(view, ctx);
                }
                if self.leader(view) == ctx.id() && view > self.led {
                    self.learn(block);
                    if count(&mut self.new_views, view, from) == self.quorum() {
                        self.lead(view, ctx);
                    }
                }
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Propose(view) if self.certified.name.0 < view => {
                ctx.broadcast(&self.replicas, Message::Propose(view, self.certified));
            }
            // Others have passed this view.
            Timer::Propose(_) => {}
            Timer::Timeout => self.change_view(self.view + 1, ctx),
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        let state = ctx.read(STATE).expect("it was written as a state");
        (self.view, self.certified, self.led) = state.unwrap_or_default();
        self.change_view(self.view + 1, ctx);
    }
}
