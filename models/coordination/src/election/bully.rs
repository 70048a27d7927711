//! The bully algorithm: the highest node that is up makes all others follow it.
//!
//! Garcia-Molina, "Elections in a Distributed Computing System", IEEE Transactions on Computers, 1982, section III and
//! appendix I; names and rules are those of the paper.
//!
//! ```text
//! n0                n1                n2                (n3 is down)
//!   |                 | AreYouThere     |
//!   |                 |---------------->|
//!   |                 |          Answer | gives up
//!   |                 |<----------------|
//!   |                 |                 | AreYouThere ---> n3: no answer
//!   |            Halt |            Halt |
//!   |<----------------------------------|  and then NewCoordinator, and then Ready
//! ```
//!
//! A node first asks all higher ones whether they are there. If nobody answers, it *halts* the lower ones, and announces itself
//! only when all of them have stopped. Most textbooks leave out this step. Then some still follow the old coordinator while
//! others already follow the new one. The highest is halted first, so that no node is halted by two others at once.
//!
//! Assumed: a node that does not answer within the timeout is down. The calls of a loop in the paper are made at once here. To
//! heal after a partition, a node is normal only to its own coordinator.

mod procedure;

use super::parameters::{BullyParameters as Parameters, Mistake};
use super::{Elector, LEADERS};
use netsplit::prelude::*;
use netsplit::process::sorted::Set;
use procedure::Asks;
use std::time::Duration;

/// A call with its number, or the answer to one.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Message {
    /// "Used by remote nodes to discover if node i is operating."
    AreYouThere(u64),
    /// "Called by coordinators to discover the state of a node."
    AreYouNormal(u64),
    /// "Node j is trying to become coordinator."
    Halt(u64),
    /// "Node j has become coordinator."
    NewCoordinator(u64),
    /// "Coordinator j uses this procedure to distribute the new task description."
    Ready(u64),
    /// The answer to the call with this number.
    Answer(u64, bool),
}

/// The timers of a node.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Who has not answered by now is down.
    Answers,
    /// "Called periodically by the operating system."
    Check,
    /// "Called automatically when node i has not heard from the coordinator in a long time."
    Timeout,
}

/// The status S(i).s of a node that is not down.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq)]
pub enum Status {
    /// Waits for a coordinator, and does nothing else.
    #[default]
    Election,
    /// Knows its coordinator, and not its task.
    Reorganization,
    /// Works.
    Normal,
}

/// A node.
#[derive(Clone, Debug, Hash)]
pub struct Bully {
    id: NodeId,
    /// All nodes.
    nodes: Vec<NodeId>,
    /// "T": the time within which a node answers.
    timeout: Duration,
    /// The time between two checks of the coordinator.
    check_interval: Duration,
    /// Announces itself without halting the others first.
    skips_halt: bool,
    /// S(i).s
    status: Status,
    /// S(i).c
    coordinator: Option<NodeId>,
    /// S(i).h: "the identity of the last node which caused node i to halt".
    halted_by: Option<NodeId>,
    /// S(i).Up: "the nodes that node i believes are in operation".
    up: Vec<NodeId>,
    call: u64,
    asks: Asks,
    silent: Set<NodeId>,
}

impl Bully {
    /// Creates a node.
    pub fn new(id: NodeId, nodes: &[NodeId], parameters: &Parameters) -> Self {
        let &Parameters { timeout, check_interval, mistake, .. } = parameters;
        Bully {
            id,
            nodes: nodes.to_vec(),
            timeout,
            check_interval,
            skips_halt: mistake == Mistake::SkipsHalt,
            status: Status::default(),
            coordinator: None,
            halted_by: None,
            up: Vec::new(),
            call: 0,
            asks: Asks::default(),
            silent: Set::new(),
        }
    }

    /// Returns its coordinator, if it is normal or in reorganization.
    pub fn coordinator(&self) -> Option<NodeId> {
        self.coordinator.filter(|_| self.status != Status::Election)
    }

    fn set(&mut self, status: Status, ctx: &mut Context<Self>) {
        self.status = status;
        ctx.gauge(LEADERS, self.leads().into());
    }
}

impl Process for Bully {
    type Message = Message;
    type Timer = Timer;

    /// Also called when the node recovers: "set S(i).h to undefined, and call Election(i)".
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.set(Status::Election, ctx);
        ctx.set_timer(Timer::Check, self.check_interval);
        ctx.set_timer(Timer::Timeout, 3 * self.check_interval);
        self.elect(ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let mut answer = true;
        let call = match message {
            Message::Answer(call, answer) => return self.on_answer(from, call, answer, ctx),
            Message::AreYouThere(call) => call,
            Message::AreYouNormal(call) => {
                answer = self.status == Status::Normal && self.coordinator == Some(from);
                call
            }
            Message::Halt(call) => {
                self.stop(ctx);
                self.halted_by = Some(from);
                self.set(Status::Election, ctx);
                call
            }
            Message::NewCoordinator(call) => {
                if self.skips_halt || self.halted_by == Some(from) && self.status == Status::Election {
                    self.coordinator = Some(from);
                    self.set(Status::Reorganization, ctx);
                }
                call
            }
            Message::Ready(call) => {
                if self.coordinator == Some(from) && self.status == Status::Reorganization {
                    self.set(Status::Normal, ctx);
                }
                call
            }
        };
        if from > self.id {
            ctx.set_timer(Timer::Timeout, 3 * self.check_interval);
        }
        ctx.send(from, Message::Answer(call, answer));
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        let own = self.id;
        match timer {
            Timer::Answers => self.proceed(ctx),
            // "I am coordinator. Check if everyone else is normal."
            Timer::Check => {
                ctx.set_timer(Timer::Check, self.check_interval);
                if self.leads() && self.asks == Asks::Nothing {
                    let others = self.nodes.iter().copied().filter(|&node| node != own).collect();
                    self.ask(Asks::WhetherNormal, others, Message::AreYouNormal, ctx);
                }
            }
            Timer::Timeout => {
                ctx.set_timer(Timer::Timeout, 3 * self.check_interval);
                match self.coordinator() {
                    Some(coordinator) if coordinator == own => {}
                    // "Check if coordinator is up."
                    Some(coordinator) => {
                        let asks = Asks::WhetherCoordinatorIsThere;
                        self.ask(asks, vec![coordinator], Message::AreYouThere, ctx);
                    }
                    None => self.elect(ctx),
                }
            }
        }
    }

    fn status(&self) -> Option<netsplit::process::Status> {
        self.leads().then(|| netsplit::process::Status::new("leads", self.id.index() as u64))
    }
}

impl Elector for Bully {
    fn leads(&self) -> bool {
        self.leader() == Some(self.id)
    }

    fn leader(&self) -> Option<NodeId> {
        self.coordinator.filter(|_| self.status == Status::Normal)
    }
}
