//! A replica as the coordinator of a client's operation.
//!
//! An operation is a series of [`Step`]s. [`Replica::next_step`] says which one the answers so far allow, and [`Replica::take`] takes it.

use super::asking::{Timer, key_of};
use super::backoff::Question;
use super::{Node, Replica};
use crate::store::{AfterRead, Message, Numbered, Numbers};
use netsplit::client::{KeyValueOperation, KeyValueResponse, RequestId};
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};

/// A step of an operation.
#[derive(Clone, Copy)]
pub(crate) enum Step {
    /// Phase 1: asks a read quorum for its values.
    Query(KeyValueOperation),
    /// Phase 2 of a write: stores a new value at a write quorum.
    Write { key: u64, value: Numbered },
    /// Phase 2 of a consistent read: stores the value that it has found at a write quorum, so that no later read finds an older one.
    WriteBack { key: u64, value: Numbered },
    /// Answers the client.
    Answer(KeyValueResponse),
    /// After a read has its answer: stores the newest value at the replicas that have reported an older one.
    Repair { key: u64, value: Numbered },
    /// Forgets the operation.
    Finish,
}

/// An operation that this node coordinates.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Call {
    pub operation: KeyValueOperation,
    /// The replicas that were asked in this phase.
    pub asked: Vec<NodeId>,
    pub phase: Phase,
}

#[derive(Clone, Debug, Hash)]
pub(crate) enum Phase {
    /// Asks for the stored values. After a read is `answered`, it continues for read repair.
    Query { replies: Map<NodeId, Option<Numbered>>, answered: bool },
    /// Stores `value`, and then sends `response` to the client.
    Store { value: Numbered, stored: Set<NodeId>, response: KeyValueResponse },
}

impl Replica {
    // ---- Which step is next ----

    pub(super) fn on_request(
        &mut self,
        id: RequestId,
        operation: KeyValueOperation,
        ctx: &mut Context<impl Node>,
    ) -> Option<Step> {
        // The network may duplicate a request.
        if !self.seen.insert(id) {
            return None;
        }
        self.backoff.on_operation();
        ctx.set_timer(Timer::GiveUp(id), self.options.give_up);

        // A write that takes its number from the clock needs no query: the last writer wins.
        Some(match operation {
            KeyValueOperation::Write { key, value } if self.options.numbers == Numbers::Clock => {
                Step::Write { key, value: Numbered { number: ctx.now().as_nanoseconds(), value } }
            }
            _ => Step::Query(operation),
        })
    }

    pub(super) fn on_got(&mut self, from: NodeId, id: RequestId, stored: Option<Numbered>) -> Option<Step> {
        self.backoff.on_answer(Question::Get(id), from);
        let Phase::Query { replies, .. } = &mut self.calls.get_mut(&id)?.phase else { return None };
        replies.entry(from).or_insert(stored);
        self.next_step(id)
    }

    pub(super) fn on_stored(&mut self, from: NodeId, id: RequestId, value: Numbered) -> Option<Step> {
        self.backoff.on_answer(Question::Put(id), from);
        match &mut self.calls.get_mut(&id)?.phase {
            Phase::Store { value: current, stored, .. } if *current == value => stored.insert(from),
            _ => return None,
        };
        self.next_step(id)
    }

    /// Returns `None` while the operation waits for more replicas.
    fn next_step(&self, id: RequestId) -> Option<Step> {
        let Call { operation, asked, phase } = self.calls.get(&id)?;
        let (replies, answered) = match phase {
            Phase::Query { replies, answered } if replies.len() >= self.options.read_quorum => {
                (replies, *answered)
            }
            Phase::Store { stored, response, .. } if stored.len() >= self.options.write_quorum => {
                return Some(Step::Answer(*response));
            }
            _ => return None,
        };

        let newest = replies.values().copied().max().flatten();
        let key = match *operation {
            KeyValueOperation::Read { key } => key,
            // If quorums intersect, this number is higher than that of each completed write.
            KeyValueOperation::Write { key, value } => {
                let number = newest.map_or(1, |newest| newest.number + 1);
                return Some(Step::Write { key, value: Numbered { number, value } });
            }
        };

        match (self.options.after_read, newest) {
            (AfterRead::WriteBack, Some(value)) => Some(Step::WriteBack { key, value }),
            _ if !answered => Some(Step::Answer(KeyValueResponse::Read(newest.map(|newest| newest.value)))),
            (AfterRead::Repair, Some(value)) => Some(Step::Repair { key, value }),
            // A replica that has yet to reply may have a value.
            (AfterRead::Repair, None) if replies.len() < asked.len() => None,
            _ => Some(Step::Finish),
        }
    }

    // ---- What each step does ----

    /// Takes a step of operation `id`. Returns the next one, if that need not wait for a message.
    pub(crate) fn take(&mut self, id: RequestId, step: Step, ctx: &mut Context<impl Node>) -> Option<Step> {
        match step {
            Step::Query(operation) => self.begin_query(id, operation, ctx),
            Step::Write { key, value } => {
                let operation = KeyValueOperation::Write { key, value: value.value };
                self.begin_store(id, operation, value, KeyValueResponse::Written, ctx)
            }
            Step::WriteBack { key, value } => {
                let response = KeyValueResponse::Read(Some(value.value));
                self.begin_store(id, KeyValueOperation::Read { key }, value, response, ctx)
            }
            Step::Answer(response) => self.answer(id, response, ctx),
            Step::Repair { key, value } => self.repair(id, key, value, ctx),
            Step::Finish => {
                self.finish(id, ctx);
                None
            }
        }
    }

    fn begin_query(
        &mut self,
        id: RequestId,
        operation: KeyValueOperation,
        ctx: &mut Context<impl Node>,
    ) -> Option<Step> {
        let asked = self.replicas_to_ask(self.options.read_quorum, ctx);
        let mut replies = Map::new();
        if asked.contains(&ctx.id()) {
            replies.insert(ctx.id(), self.stored(key_of(operation)));
        }

        self.calls.insert(id, Call { operation, asked, phase: Phase::Query { replies, answered: false } });
        self.ask(id, ctx);
        self.next_step(id)
    }

    /// The other replicas store the value while this node syncs its own copy. That copy counts at once, because the
    /// node sends nothing until the sync is complete.
    fn begin_store(
        &mut self,
        id: RequestId,
        operation: KeyValueOperation,
        value: Numbered,
        response: KeyValueResponse,
        ctx: &mut Context<impl Node>,
    ) -> Option<Step> {
        let asked = self.replicas_to_ask(self.options.write_quorum, ctx);
        let mut stored = Set::new();
        let here = asked.contains(&ctx.id());
        if here {
            stored.insert(ctx.id());
        }

        self.calls.insert(id, Call { operation, asked, phase: Phase::Store { value, stored, response } });
        self.ask(id, ctx);
        if here {
            self.store(key_of(operation), value, ctx);
        }
        self.next_step(id)
    }

    fn answer(
        &mut self,
        id: RequestId,
        response: KeyValueResponse,
        ctx: &mut Context<impl Node>,
    ) -> Option<Step> {
        ctx.send(id.client, Message::Done { id, response });

        // Only a query can go on after its answer, for read repair.
        let Phase::Query { answered, .. } = &mut self.calls.get_mut(&id)?.phase else {
            return Some(Step::Finish);
        };
        *answered = true;
        self.next_step(id)
    }

    /// Repairs go on with each late reply, until all replicas have replied.
    fn repair(
        &mut self,
        id: RequestId,
        key: u64,
        newest: Numbered,
        ctx: &mut Context<impl Node>,
    ) -> Option<Step> {
        let Call { asked, phase: Phase::Query { replies, .. }, .. } = self.calls.get_mut(&id)? else {
            return None;
        };
        let is_complete = replies.len() == asked.len();

        // Its own copy comes last, so that the messages do not wait for the sync.
        let mut here = false;
        for (&replica, stored) in replies.iter_mut().filter(|(_, stored)| **stored < Some(newest)) {
            *stored = Some(newest);
            match replica == ctx.id() {
                true => here = true,
                false => ctx.send(replica, Message::Put { id, key, value: newest }),
            }
        }
        if here {
            self.store(key, newest, ctx);
        }

        if is_complete { Some(Step::Finish) } else { None }
    }

    pub(super) fn finish(&mut self, id: RequestId, ctx: &mut Context<impl Node>) {
        self.calls.remove(&id);
        ctx.cancel_timer(&Timer::Resend(id));
        ctx.cancel_timer(&Timer::GiveUp(id));
    }
}
