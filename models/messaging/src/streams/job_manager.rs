//! The job manager: triggers checkpoints, and restarts the job from the last one that is complete.

use super::{Checkpoint, Message};
use netsplit::prelude::*;
use netsplit::process::sorted::Set;
use std::time::Duration;

/// The record with the attempt and the last complete checkpoint.
const JOB: &str = "job";

/// The job manager.
#[derive(Clone, Debug, Hash)]
pub struct JobManager {
    tasks: Vec<NodeId>,
    checkpoint_interval: Duration,
    attempt: u64,
    /// The last complete checkpoint.
    complete: Checkpoint,
    /// The last one that was triggered.
    triggered: Checkpoint,
    /// The tasks that have acknowledged it.
    acknowledged: Set<NodeId>,
}

impl JobManager {
    /// Creates the manager of a job with these tasks.
    pub fn new(tasks: Vec<NodeId>, checkpoint_interval: Duration) -> Self {
        let acknowledged = Set::new();
        JobManager { tasks, checkpoint_interval, attempt: 0, complete: 0, triggered: 0, acknowledged }
    }

    /// Returns how often the job was restarted.
    pub fn restarts(&self) -> u64 {
        self.attempt
    }

    /// Returns the last complete checkpoint.
    pub fn complete(&self) -> Checkpoint {
        self.complete
    }

    fn store(&self, ctx: &mut Context<Self>) {
        ctx.write(JOB, &(self.attempt, self.complete));
        ctx.sync();
    }

    fn on_acknowledge(&mut self, by: NodeId, ctx: &mut Context<Self>) {
        self.acknowledged.insert(by);
        if self.acknowledged.len() == self.tasks.len() && self.complete < self.triggered {
            self.complete = self.triggered;
            self.store(ctx);
            let (attempt, checkpoint) = (self.attempt, self.complete);
            ctx.broadcast(&self.tasks, Message::CheckpointComplete { attempt, checkpoint });
        }
    }

    /// Begins a new attempt, from the last complete checkpoint.
    fn restart(&mut self, ctx: &mut Context<Self>) {
        self.attempt += 1;
        self.triggered = self.complete;
        self.store(ctx);
        ctx.broadcast(&self.tasks, self.deployment());
    }

    fn deployment(&self) -> Message {
        Message::Deploy { attempt: self.attempt, checkpoint: self.complete }
    }
}

impl Process for JobManager {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), self.checkpoint_interval);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::AcknowledgeCheckpoint { attempt, checkpoint }
                if (attempt, checkpoint) == (self.attempt, self.triggered) =>
            {
                self.on_acknowledge(from, ctx);
            }
            Message::TaskFailed { attempt } if attempt == self.attempt => self.restart(ctx),
            // It has missed the deployment.
            Message::TaskFailed { .. } => ctx.send(from, self.deployment()),
            _ => {}
        }
    }

    /// Begins the next checkpoint, or asks again for what is missing of the last one.
    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        if self.triggered == self.complete {
            self.triggered += 1;
            self.acknowledged.clear();
        }
        let (attempt, checkpoint) = (self.attempt, self.triggered);
        ctx.broadcast(&self.tasks, Message::TriggerCheckpoint { attempt, checkpoint });
        self.on_start(ctx);
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        let stored = ctx.read(JOB).expect("it was written as an attempt and a checkpoint");
        (self.attempt, self.complete) = stored.unwrap_or_default();
        self.restart(ctx);
        self.on_start(ctx);
    }
}
