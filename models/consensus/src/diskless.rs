//! Replicas that lose everything in a crash, and recover it from the others: Michael, Ports, Sharma and Szekeres, "Recovering Shared
//! Objects Without Stable Storage", DISC 2017.
//!
//! A writer sends each value to all replicas, and has stored it when a majority has acknowledged it. A replica that restarts asks
//! the others, and serves again when a majority has answered. That a majority has acknowledged a value is not enough: one of them
//! may have crashed after its acknowledgement, and recovered from replicas that got the value only later.
//!
//! So each replica keeps a *crash vector*: how often each replica has crashed, as far as it knows. Answers carry it. A majority
//! counts only if it is *crash-consistent*: nobody in it knows of a later crash of another member than the one it answered after.
//!
//! The number of its crashes is the only thing that a replica reads from its disk.

pub mod parameters;

pub use parameters::{Diskless, Parameters};

use crate::majority;
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use std::time::Duration;

/// A value. The writer counts.
pub type Value = u64;

/// How often each replica has crashed, by the order of the replicas.
pub type CrashVector = Vec<u64>;

/// The messages between the writer and the replicas.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Message {
    /// Store this value.
    Write(Value),
    /// The value is stored.
    Written(Value, CrashVector),
    /// The sender has crashed so many times, and has forgotten everything.
    Recover(u64),
    /// The answer: the crash that it is for, the value, and what the sender knows of crashes.
    State(u64, Value, CrashVector),
}

/// The answers to a request, which count only if they are crash-consistent.
#[derive(Clone, Debug, Default, Hash)]
struct Answers {
    of: Map<usize, (Value, CrashVector)>,
    /// Whether to count answers from before a crash, too.
    ignores_crashes: bool,
}

impl Answers {
    /// Adds the answer of a replica. Removes those of replicas that have crashed since, as far as any of them knows.
    fn add(&mut self, replica: usize, value: Value, crashes: CrashVector) {
        self.of.insert(replica, (value, crashes));
        if !self.ignores_crashes {
            let latest = |replica: usize| self.of.values().map(|(_, crashes)| crashes[replica]).max();
            let is_old = |replica: usize, own: &CrashVector| latest(replica) > Some(own[replica]);
            let old = self.of.iter().filter(|(replica, (_, own))| is_old(**replica, own));
            for replica in old.map(|(replica, _)| *replica).collect::<Vec<_>>() {
                self.of.remove(&replica);
            }
        }
    }
}

/// Keeps the last value in memory.
#[derive(Clone, Debug, Hash)]
pub struct Replica {
    replicas: Vec<NodeId>,
    timeout: Duration,
    value: Value,
    crashes: CrashVector,
    /// The answers of the others, while it recovers.
    recovering: Option<Answers>,
    ignores_crashes: bool,
}

impl Replica {
    /// Returns its value, if it serves.
    pub fn value(&self) -> Option<Value> {
        self.recovering.is_none().then_some(self.value)
    }

    fn place(&self, node: NodeId) -> usize {
        self.replicas.iter().position(|replica| *replica == node).expect("the node is a replica")
    }

    fn learn(&mut self, crashes: &CrashVector) {
        for (known, heard) in self.crashes.iter_mut().zip(crashes) {
            *known = (*known).max(*heard);
        }
    }

    /// Asks the others for what it has lost.
    fn recover(&self, ctx: &mut Context<Self>) {
        let others: Vec<NodeId> = self.replicas.iter().copied().filter(|node| *node != ctx.id()).collect();
        ctx.broadcast(others, Message::Recover(self.crashes[self.place(ctx.id())]));
        ctx.set_timer((), self.timeout);
    }
}

impl Process for Replica {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Write(value) if self.recovering.is_none() => {
                self.value = self.value.max(value);
                ctx.send(from, Message::Written(value, self.crashes.clone()));
            }
            Message::Recover(count) if self.recovering.is_none() => {
                let place = self.place(from);
                self.crashes[place] = self.crashes[place].max(count);
                ctx.send(from, Message::State(count, self.value, self.crashes.clone()));
            }
            Message::State(count, value, crashes) if count == self.crashes[self.place(ctx.id())] => {
                let place = self.place(from);
                self.learn(&crashes);
                let Some(answers) = &mut self.recovering else { return };
                answers.add(place, value, crashes);
                if answers.of.len() >= majority(self.replicas.len()) {
                    self.value = answers.of.values().map(|(value, _)| *value).max().unwrap_or(0);
                    self.recovering = None;
                    ctx.cancel_timer(&());
                }
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.recover(ctx);
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        let count = ctx.read("crashes").expect("it was written as a number").unwrap_or(0) + 1;
        ctx.write("crashes", &count);
        ctx.sync();
        let place = self.place(ctx.id());
        self.crashes[place] = count;
        self.recovering = Some(Answers { ignores_crashes: self.ignores_crashes, ..Answers::default() });
        self.recover(ctx);
    }
}

/// Stores one value after the other.
#[derive(Clone, Debug, Hash)]
pub struct Writer {
    replicas: Vec<NodeId>,
    timeout: Duration,
    /// The value that it stores now.
    next: Value,
    answers: Answers,
}

impl Writer {
    /// Returns the last value that is stored.
    pub fn stored(&self) -> Value {
        self.next - 1
    }

    fn write(&self, ctx: &mut Context<Self>) {
        ctx.broadcast(&self.replicas, Message::Write(self.next));
        ctx.set_timer((), self.timeout);
    }
}

impl Process for Writer {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.write(ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let Message::Written(value, crashes) = message else { return };
        let place = self.replicas.iter().position(|replica| *replica == from);
        if let Some(place) = place.filter(|_| value == self.next) {
            self.answers.add(place, value, crashes);
            if self.answers.of.len() >= majority(self.replicas.len()) {
                self.answers.of.clear();
                self.next += 1;
                match ctx.is_draining() {
                    true => ctx.cancel_timer(&()),
                    false => self.write(ctx),
                }
            }
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.write(ctx);
    }
}
