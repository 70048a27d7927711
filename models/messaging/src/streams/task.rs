//! A task: runs an operator, with its channels and its snapshots.

use super::{Checkpoint, Element, Message, Mistake, Parameters, Record, Timestamp};
use netsplit::prelude::*;
use netsplit::process::Value;
use netsplit::process::sorted::Map;
use serde::{Serialize, de::DeserializeOwned};
use std::collections::VecDeque;
use std::sync::Arc;

/// An operator. Its value is the state that checkpoints store.
pub trait Operator: Value + Serialize + DeserializeOwned {
    /// Handles an element of an input, and returns what it emits.
    fn process(&mut self, from: NodeId, element: Element, ctx: &mut TaskContext<Self>) -> Vec<Element>;

    /// Sources: asks for more records.
    fn fetch(&self, _: &mut TaskContext<Self>) {}

    /// Sources: handles records, and returns what it emits.
    fn on_fetched(&mut self, _offset: u64, _records: Vec<Record>, _at: Timestamp) -> Vec<Element> {
        Vec::new()
    }

    /// Called before its state is stored.
    fn snapshot_state(&mut self, _: Checkpoint) {}

    /// Called when all tasks have stored their states.
    fn notify_checkpoint_complete(&mut self, _: Checkpoint, _: &mut TaskContext<Self>) {}
}

/// The context of an operator.
pub(super) type TaskContext<'a, O> = Context<'a, Task<O>>;

/// An input channel.
#[derive(Clone, Debug, Default, Hash)]
struct Input {
    /// The number of the next element.
    next: u64,
    /// The checkpoint of the last barrier.
    barrier: Checkpoint,
}

/// An output channel.
#[derive(Clone, Debug, Hash)]
struct Output {
    to: NodeId,
    /// The number of the first element in the buffer.
    first: u64,
    /// The elements that are not acknowledged.
    buffer: VecDeque<Element>,
}

/// With this many elements in the buffer of an output, a task reads no more of its inputs (*backpressure*).
const BUFFER_SIZE: usize = 200;

/// The record with the attempt and the snapshots.
const STATE: &str = "state";

/// A task.
#[derive(Clone, Debug, Hash)]
pub struct Task<O> {
    options: Arc<Parameters>,
    job_manager: NodeId,
    operator: O,
    inputs: Map<NodeId, Input>,
    outputs: Vec<Output>,
    attempt: u64,
    is_running: bool,
    /// The states of the last complete checkpoint, and of later ones.
    snapshots: Map<Checkpoint, O>,
}

impl<O: Operator> Task<O> {
    /// Creates a task that reads from `inputs` and writes to `outputs`.
    pub fn new(
        operator: O,
        inputs: &[NodeId],
        outputs: &[NodeId],
        job_manager: NodeId,
        options: Arc<Parameters>,
    ) -> Self {
        Task {
            options,
            job_manager,
            inputs: inputs.iter().map(|&from| (from, Input::default())).collect(),
            outputs: outputs.iter().map(|&to| Output { to, first: 0, buffer: VecDeque::new() }).collect(),
            attempt: 0,
            is_running: true,
            snapshots: Map::from([(0, operator.clone())]),
            operator,
        }
    }

    /// Returns its parameters.
    pub fn options(&self) -> &Parameters {
        &self.options
    }

    /// Appends elements to the output channels. Each key has its own task; all else goes to all of them.
    fn emit(&mut self, elements: Vec<Element>) {
        for element in elements {
            let count = self.outputs.len();
            match element {
                Element::Record(Record { key, .. }) => {
                    self.outputs[key as usize % count].buffer.push_back(element);
                }
                _ => self.outputs.iter_mut().for_each(|output| output.buffer.push_back(element.clone())),
            }
        }
    }

    /// Returns whether to leave the next element of an input where it is: after a barrier, until the others have theirs.
    fn is_blocked(&self, from: NodeId) -> bool {
        let is_behind = |input: &Input| input.barrier < self.inputs[&from].barrier;
        let aligns = self.options.mistake != Mistake::DoesNotAlign;
        self.is_backpressured() || aligns && self.inputs.values().any(is_behind)
    }

    fn is_backpressured(&self) -> bool {
        self.outputs.iter().any(|output| output.buffer.len() >= BUFFER_SIZE)
    }

    fn on_buffer(&mut self, from: NodeId, first: u64, elements: Vec<Element>, ctx: &mut Context<Self>) {
        for (number, element) in (first..).zip(elements) {
            if number != self.inputs[&from].next || self.is_blocked(from) {
                continue;
            }
            let input = self.inputs.get_mut(&from).expect("it is an input");
            input.next += 1;
            if let Element::Barrier(checkpoint) = element {
                input.barrier = checkpoint;
                if self.inputs.values().all(|input| input.barrier == checkpoint) {
                    self.take_snapshot(checkpoint, ctx);
                }
            } else {
                let emitted = self.operator.process(from, element, ctx);
                self.emit(emitted);
            }
        }
        ctx.send(from, Message::Received { attempt: self.attempt, next: self.inputs[&from].next });
    }

    fn on_received(&mut self, by: NodeId, next: u64) {
        let output = self.outputs.iter_mut().find(|output| output.to == by).expect("it is an output");
        while output.first < next {
            output.buffer.pop_front();
            output.first += 1;
        }
    }

    /// Stores the state, acknowledges it, and passes the barrier on.
    fn take_snapshot(&mut self, checkpoint: Checkpoint, ctx: &mut Context<Self>) {
        self.operator.snapshot_state(checkpoint);
        self.snapshots.insert(checkpoint, self.operator.clone());
        ctx.write(STATE, &(self.attempt, &self.snapshots));
        ctx.sync();
        self.emit(vec![Element::Barrier(checkpoint)]);
        ctx.send(self.job_manager, Message::AcknowledgeCheckpoint { attempt: self.attempt, checkpoint });
    }

    /// Sources begin with the checkpoint. Other tasks wait for barriers. An acknowledgement may have been lost.
    fn on_trigger(&mut self, checkpoint: Checkpoint, ctx: &mut Context<Self>) {
        let is_stored = self.snapshots.last_key_value().is_some_and(|(&last, _)| last >= checkpoint);
        if is_stored {
            ctx.send(self.job_manager, Message::AcknowledgeCheckpoint { attempt: self.attempt, checkpoint });
        } else if self.inputs.is_empty() {
            self.take_snapshot(checkpoint, ctx);
        }
    }

    fn on_complete(&mut self, checkpoint: Checkpoint, ctx: &mut Context<Self>) {
        self.snapshots = self.snapshots.split_off(&checkpoint);
        self.operator.notify_checkpoint_complete(checkpoint, ctx);
    }

    /// Returns to the state of a checkpoint. The attempt is stored first, so that after a crash nobody takes this task for one
    /// that has not begun with it.
    fn deploy(&mut self, attempt: u64, checkpoint: Checkpoint, ctx: &mut Context<Self>) {
        (self.attempt, self.is_running) = (attempt, true);
        self.snapshots.retain(|&stored, _| stored <= checkpoint);
        ctx.write(STATE, &(attempt, &self.snapshots));
        ctx.sync();
        self.operator = self.snapshots[&checkpoint].clone();
        self.inputs.values_mut().for_each(|input| *input = Input { next: 0, barrier: checkpoint });
        self.outputs.iter_mut().for_each(|output| (output.first, output.buffer) = (0, VecDeque::new()));
        self.operator.notify_checkpoint_complete(checkpoint, ctx);
    }
}

impl<O: Operator> Process for Task<O> {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), self.options.buffer_timeout);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Deploy { attempt, checkpoint } if attempt > self.attempt => {
                return self.deploy(attempt, checkpoint, ctx);
            }
            // It has missed the deployment.
            _ if message.attempt() > Some(self.attempt) => {
                return ctx.send(self.job_manager, Message::TaskFailed { attempt: self.attempt });
            }
            _ if !self.is_running || message.attempt().is_some_and(|attempt| attempt < self.attempt) => {
                return;
            }
            _ => {}
        }
        match message {
            Message::Buffer { first, elements, .. } => self.on_buffer(from, first, elements, ctx),
            Message::Received { next, .. } => self.on_received(from, next),
            Message::Fetched { offset, records, at } => {
                let emitted = self.operator.on_fetched(offset, records, at);
                self.emit(emitted);
            }
            Message::TriggerCheckpoint { checkpoint, .. } => self.on_trigger(checkpoint, ctx),
            Message::CheckpointComplete { checkpoint, .. } => self.on_complete(checkpoint, ctx),
            _ => {}
        }
    }

    /// Sends what is in the buffers, until it is acknowledged. A task that has failed waits for the next attempt.
    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        let attempt = self.attempt;
        if !self.is_running {
            ctx.send(self.job_manager, Message::TaskFailed { attempt });
        } else if !self.is_backpressured() {
            self.operator.fetch(ctx);
        }
        for &Output { to, first, ref buffer } in
            self.outputs.iter().filter(|output| !output.buffer.is_empty())
        {
            let elements = buffer.iter().cloned().collect();
            ctx.send(to, Message::Buffer { attempt, first, elements });
        }
        self.on_start(ctx);
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        let stored = ctx.read(STATE).expect("it was written as an attempt and its snapshots");
        if let Some((attempt, snapshots)) = stored {
            (self.attempt, self.snapshots) = (attempt, snapshots);
        }
        self.is_running = false;
        self.on_start(ctx);
    }
}
