//! The operations of a run, as far as liveness properties need them. It is no observer, so that copies of a simulation have it.

use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::observe::record::{is_name, kind_of};
use crate::protocol::process::{AnyValue, Outcome};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A client, and its number for an operation.
type Id = (NodeId, u64);

#[derive(Clone, Default)]
pub(crate) struct Operations {
    open: BTreeMap<Id, Operation>,
    timed_out: BTreeMap<Id, Operation>,
    /// The last outcome of each client.
    pub(crate) last: BTreeMap<NodeId, (Time, Step)>,
    /// The kinds whose last operation has failed or timed out, each with its client.
    pub(crate) failing: Map<String, NodeId>,
    /// The steps that the reader has not taken yet. `None` until there is a reader.
    news: Option<Vec<(Step, Operation)>>,
}

#[derive(Clone)]
pub(crate) struct Operation {
    pub(crate) client: NodeId,
    pub(crate) invoked: Time,
    pub(crate) value: Arc<dyn AnyValue>,
    is_refused: bool,
}

impl Operation {
    /// Returns the name of its type or variant. Numbers and texts are data, and all have the empty kind.
    pub(crate) fn kind(&self) -> String {
        Some(kind_of(&*self.value)).filter(|kind| is_name(kind)).unwrap_or_default()
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Step {
    Invoked,
    Failed,
    TimedOut,
    /// It has succeeded after its timeout.
    Late,
    Refused,
    Succeeded,
}

impl Operations {
    pub(crate) fn open(&self) -> impl Iterator<Item = &Operation> {
        self.open.values()
    }

    /// Returns the nodes that have invoked an operation, some of them repeatedly.
    pub(crate) fn callers(&self) -> impl Iterator<Item = NodeId> {
        self.last.keys().copied().chain(self.open().map(|operation| operation.client))
    }

    /// Returns the steps since the last call.
    pub(crate) fn take_news(&mut self) -> Vec<(Step, Operation)> {
        self.news.replace(Vec::new()).unwrap_or_default()
    }

    pub(super) fn invoke(&mut self, id: Id, value: Arc<dyn AnyValue>, now: Time) {
        let operation = Operation { client: id.0, invoked: now, value, is_refused: false };
        self.tell(Step::Invoked, &operation);
        if let Some(replaced) = self.open.insert(id, operation) {
            self.tell(Step::TimedOut, &replaced);
        }
    }

    pub(super) fn refuse(&mut self, id: Id) {
        self.open.entry(id).and_modify(|operation| operation.is_refused = true);
    }

    pub(super) fn respond(&mut self, id: Id, outcome: Outcome, now: Time) {
        let Some(operation) = self.open.remove(&id) else {
            if let Some(late) = self.timed_out.remove(&id).filter(|_| outcome == Outcome::Ok) {
                self.tell(Step::Late, &late);
            }
            return;
        };

        let step = match outcome {
            Outcome::Ok => Step::Succeeded,
            Outcome::Failed if operation.is_refused => Step::Refused,
            Outcome::Failed => Step::Failed,
            Outcome::Unknown => Step::TimedOut,
        };
        self.tell(step, &operation);
        self.last.insert(id.0, (now, step));

        if matches!(step, Step::Failed | Step::TimedOut) {
            self.failing.insert(operation.kind(), id.0);
        } else if !self.failing.is_empty() {
            self.failing.remove(&operation.kind());
        }
        if step == Step::TimedOut {
            self.timed_out.insert(id, operation);
        }
    }

    /// Forgets the open operations of a process that has ended.
    pub(super) fn abandon(&mut self, client: NodeId) {
        self.open.retain(|(other, _), _| *other != client);
    }

    fn tell(&mut self, step: Step, operation: &Operation) {
        if let Some(news) = &mut self.news {
            news.push((step, operation.clone()));
        }
    }
}
