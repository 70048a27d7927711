//! The state machine: who holds the lock, and who waits for it.

use super::{Call, Message, Request};
use crate::raft::{Effect, Server, Service};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::time::Duration;

/// A call, and the time at which the leader has received it, in nanoseconds. Displayed as `n7/3`.
#[derive(Clone, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub struct Received(pub Request, pub u64);

impl fmt::Debug for Received {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.0.worker, self.0.number)
    }
}

/// The state of the lock service, which each replica builds from the log.
#[derive(Clone, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub struct Locks {
    /// The latest time of any leader, in nanoseconds.
    time: u64,
    /// The last call of each worker, and the end of its session.
    sessions: Map<NodeId, (u64, u64)>,
    /// The holder of the lock, and then those that wait. Each with the call by which it has joined.
    line: Vec<(NodeId, u64)>,
    /// How often the lock was acquired.
    sequencer: u64,
    /// How long the lock stays taken after the session of its holder is over, in nanoseconds.
    lock_delay: u64,
}

impl Locks {
    /// Creates a lock that stays taken for this time after the session of its holder is over.
    pub fn with_lock_delay(lock_delay: Duration) -> Self {
        Locks { lock_delay: lock_delay.as_nanos() as u64, ..Locks::default() }
    }

    /// Returns the sequencer, and the line: the holder of the lock, and then those that wait.
    pub fn line(&self) -> (u64, &[(NodeId, u64)]) {
        (self.sequencer, &self.line)
    }

    fn answer(&self, worker: NodeId) -> Effect<Message> {
        let holds = self.line.first().is_some_and(|(holder, _)| *holder == worker);
        let sequencer = holds.then_some(self.sequencer);
        Effect::Send(worker, Message::Answer { number: self.sessions[&worker].0, sequencer })
    }
}

impl Service for Locks {
    type Command = Received;
    type Message = Message;

    fn command(&self, message: Message, ctx: &Context<Server<Self>>) -> Option<Received> {
        match message {
            Message::Call(request) => Some(Received(request, ctx.now().as_nanoseconds())),
            _ => None,
        }
    }

    /// Answers the caller, and a new holder of the lock.
    fn apply(&mut self, Received(request, time): Received) -> Vec<Effect<Message>> {
        let Request { worker, number, call, lease } = request;
        let holder = self.line.first().copied();
        let lease = lease.as_nanos() as u64;
        // Workers call often, so there was no leader. The new one extends all sessions.
        if time > self.time + lease / 2 {
            self.sessions.values_mut().for_each(|(_, end)| *end = time + lease);
        }
        // The clocks of two leaders may differ.
        self.time = time.max(self.time);
        // It is faster to look at all sessions than to find those in line, and few calls end one.
        if self.sessions.values().any(|(_, end)| *end <= self.time) {
            let delay =
                |worker| if holder.is_some_and(|(holder, _)| holder == worker) { self.lock_delay } else { 0 };
            self.line.retain(|&(worker, _)| self.sessions[&worker].1 + delay(worker) > self.time);
        }
        let (last, end) = self.sessions.entry(worker).or_default();
        if number > *last {
            (*last, *end) = (number, self.time + lease);
            let is_in_line = self.line.iter().any(|(other, _)| *other == worker);
            match call {
                Call::Acquire if !is_in_line => self.line.push((worker, number)),
                Call::TryAcquire if self.line.is_empty() => self.line.push((worker, number)),
                Call::Release => self.line.retain(|(other, _)| *other != worker),
                _ => {}
            }
        }
        let next = self.line.first().copied().filter(|next| Some(*next) != holder);
        self.sequencer += u64::from(next.is_some());
        let next = next.map(|(next, _)| next).filter(|next| *next != worker);
        [worker].into_iter().chain(next).map(|worker| self.answer(worker)).collect()
    }
}
