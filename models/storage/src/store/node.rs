//! The node that runs the rules of `protocol.rs`. It adds injected bugs, the status, and the reports for measures and explanations.

use super::protocol::{self, Step};
use super::{Message, Numbered, Numbers, Options, Timer, status};
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::Map;

/// A replica, or a node that only coordinates if it is not one of `replicas`.
#[derive(Clone, Hash)]
pub struct Replica {
    pub(super) protocol: protocol::Replica,
    is_member: bool,
}

impl Replica {
    /// Creates the node `id` of a store with these `replicas`.
    pub fn new(id: NodeId, replicas: &[NodeId], options: Options) -> Self {
        Replica {
            protocol: protocol::Replica::new(replicas.to_vec(), options),
            is_member: replicas.contains(&id),
        }
    }

    /// Returns its options.
    pub fn options(&self) -> &Options {
        &self.protocol.options
    }

    /// Returns the replicas of the store.
    pub fn replicas(&self) -> &[NodeId] {
        &self.protocol.replicas
    }

    /// Returns false if it only coordinates.
    pub fn is_member(&self) -> bool {
        self.is_member
    }

    /// Returns the value that it stores under `key`.
    pub fn stored(&self, key: u64) -> Option<Numbered> {
        self.protocol.stored(key)
    }

    /// Returns the values that it stores, by key.
    pub fn all_stored(&self) -> &Map<u64, Numbered> {
        &self.protocol.stored
    }

    /// Takes a step of an operation, reports what that does, and returns the next step.
    fn take(&mut self, id: RequestId, step: Step, ctx: &mut Context<Self>) -> Option<Step> {
        if let Step::Write { key, value } = step {
            self.report_write(id, key, value, ctx);
        }

        let (Step::Write { key, .. } | Step::WriteBack { key, .. } | Step::Repair { key, .. }) = step else {
            return self.protocol.take(id, step, ctx);
        };
        let before = self.stored(key);
        let next = self.protocol.take(id, step, ctx);
        self.report_stored(key, before, ctx);
        next
    }

    fn report_write(&self, id: RequestId, key: u64, value: Numbered, ctx: &mut Context<Self>) {
        // Without a query, a write knows only the value at its coordinator.
        let known = match self.options().numbers {
            Numbers::Quorum => Some(value.number - 1),
            Numbers::Clock => self.stored(key).map(|known| known.number),
        };
        ctx.report_write(id, key, value.number, known, self.replicas());
    }

    /// Reports the value of a key, if it has changed from `before`.
    fn report_stored(&self, key: u64, before: Option<Numbered>, ctx: &mut Context<Self>) {
        if let Some(value) = self.stored(key)
            && Some(value) != before
        {
            ctx.report_stored(key, value.number);
        }
    }

    fn report_progress(&self, id: RequestId, ctx: &mut Context<Self>) {
        if let Some(call) = self.protocol.calls.get(&id) {
            ctx.report_progress(id, || status::progress(&self.protocol, call));
        }
    }
}

impl netsplit_models_common::key_value::StoredValue for Replica {
    fn value(&self) -> Option<RequestId> {
        self.stored(0).map(|stored| stored.value)
    }
}

impl Process for Replica {
    type Message = Message;
    type Timer = Timer;

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let mistake = self.options().mistake;
        match message {
            // These belong to an operation that this node coordinates. It goes on until it has to wait.
            Message::Request { id, .. } | Message::Got { id, .. } | Message::Stored { id, .. } => {
                let mut next = mistake.deliver(&mut self.protocol, from, message, ctx);
                self.report_progress(id, ctx);
                while let Some(step) = next {
                    next = self.take(id, mistake.step(step, ctx), ctx);
                    self.report_progress(id, ctx);
                }
            }
            Message::Put { key, .. } => {
                let before = self.stored(key);
                mistake.deliver(&mut self.protocol, from, message, ctx);
                self.report_stored(key, before, ctx);
            }
            Message::Get { .. } | Message::Done { .. } => {
                mistake.deliver(&mut self.protocol, from, message, ctx);
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        self.protocol.on_timer(timer, ctx);
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.protocol.on_restart(ctx);
    }

    fn status(&self) -> Option<Status> {
        Some(status::of(&self.protocol, self.is_member))
    }
}
