//! A replica: stores values, and coordinates the operations of clients.

mod backoff;
mod seen;
mod status;

use backoff::{Backoff, Question};
use seen::Seen;

use super::{AfterRead, Contact, Message, Mistake, Numbered, Numbers, Options};
use netsplit::client::{KeyValueOperation, KeyValueResponse, RequestId};
use netsplit::prelude::*;
use netsplit::sorted::{Map, Set};
use netsplit::storage::StorageError;

/// The timers of a coordinator.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Asks again for this operation.
    Resend(RequestId),
    /// Gives up this operation.
    GiveUp(RequestId),
}

/// An operation that this node coordinates.
#[derive(Clone, Debug, Hash)]
struct Call {
    operation: KeyValueOperation,
    /// The replicas that were asked in this phase.
    asked: Vec<NodeId>,
    phase: Phase,
}

#[derive(Clone, Debug, Hash)]
enum Phase {
    /// Asks for the stored values. After a read is `answered`, it continues for read repair.
    Query { replies: Map<NodeId, Option<Numbered>>, answered: bool },
    /// Stores `value`, and then sends `response` to the client.
    Store { value: Numbered, stored: Set<NodeId>, response: KeyValueResponse },
}

/// A replica, or a node that only coordinates if it is not one of `replicas`.
#[derive(Clone, Debug, Hash)]
pub struct Replica {
    replicas: Vec<NodeId>,
    options: Options,
    is_member: bool,
    stored: Map<u64, Numbered>,
    calls: Map<RequestId, Call>,
    /// All requests since its start, to recognise copies. After a restart, the writes that it stores.
    seen: Seen,
    backoff: Backoff,
}

fn key_of(operation: KeyValueOperation) -> u64 {
    match operation {
        KeyValueOperation::Read { key } | KeyValueOperation::Write { key, .. } => key,
    }
}

/// Adds an entry of the log to the stored values and their writes. A torn entry was never acknowledged, so it is skipped.
fn replay((stored, writes): &mut (Map<u64, Numbered>, Seen), entry: Result<(u64, Numbered), StorageError>) {
    let Ok((key, value)) = entry else { return };
    writes.insert(value.value);
    let newest = stored.entry(key).or_insert(value);
    *newest = value.max(*newest);
}

impl Replica {
    /// Creates the node `id` of a store with these `replicas`.
    pub fn new(id: NodeId, replicas: &[NodeId], options: Options) -> Self {
        Replica {
            replicas: replicas.to_vec(),
            options,
            is_member: replicas.contains(&id),
            stored: Map::new(),
            calls: Map::new(),
            seen: Seen::default(),
            backoff: Backoff::default(),
        }
    }

    /// Returns its options.
    pub fn options(&self) -> &Options {
        &self.options
    }

    /// Returns the replicas of the store.
    pub fn replicas(&self) -> &[NodeId] {
        &self.replicas
    }

    /// Returns false if it only coordinates.
    pub fn is_member(&self) -> bool {
        self.is_member
    }

    /// Returns the value that it stores under `key`.
    pub fn stored(&self, key: u64) -> Option<Numbered> {
        self.stored.get(&key).copied()
    }

    /// Returns the values that it stores, by key.
    pub fn all_stored(&self) -> &Map<u64, Numbered> {
        &self.stored
    }

    // ---- Storing ----

    /// Enabled at any time. Only stores a newer value, and syncs it.
    fn store(&mut self, key: u64, value: Numbered, ctx: &mut Context<Self>) {
        if self.stored(key) < Some(value) {
            self.stored.insert(key, value);
            if self.options.durable {
                ctx.append(&(key, value));
                ctx.sync();
            }
            ctx.report_stored(key, value.number);
        }
    }

    // ---- Coordinating ----

    /// Enabled once for each request, as the network may duplicate it.
    fn on_request(&mut self, id: RequestId, operation: KeyValueOperation, ctx: &mut Context<Self>) {
        if !self.seen.insert(id) {
            return;
        }
        self.backoff.on_operation();
        ctx.set_timer(Timer::GiveUp(id), self.options.give_up);
        match operation {
            KeyValueOperation::Write { key, value } if self.options.numbers == Numbers::Clock => {
                let number = ctx.now().as_nanoseconds();
                ctx.report_write(id, key, number, self.stored(key).map(|known| known.number), &self.replicas);
                self.begin_store(id, operation, Numbered { number, value }, KeyValueResponse::Written, ctx);
            }
            _ => self.begin_query(id, operation, ctx),
        }
    }

    fn begin_query(&mut self, id: RequestId, operation: KeyValueOperation, ctx: &mut Context<Self>) {
        let asked = self.replicas_to_ask(self.options.read_quorum, ctx);
        let key = key_of(operation);
        let mut replies = Map::new();
        if asked.contains(&ctx.id()) {
            replies.insert(ctx.id(), self.stored(key));
        }
        self.calls.insert(id, Call { operation, asked, phase: Phase::Query { replies, answered: false } });
        self.ask(id, ctx);
        self.advance(id, ctx);
    }

    /// The other replicas store the value while this node syncs its own copy. That copy counts at once, because the
    /// node sends nothing until the sync is complete.
    fn begin_store(
        &mut self,
        id: RequestId,
        operation: KeyValueOperation,
        value: Numbered,
        response: KeyValueResponse,
        ctx: &mut Context<Self>,
    ) {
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
        self.advance(id, ctx);
    }

    /// Returns the replicas to ask, of which `quorum` must answer.
    fn replicas_to_ask(&self, quorum: usize, ctx: &mut Context<Self>) -> Vec<NodeId> {
        let mut replicas = self.replicas.clone();
        if self.options.contact == Contact::Quorum {
            for place in 0..quorum {
                let chosen = place + ctx.choose((replicas.len() - place) as u32) as usize;
                replicas.swap(place, chosen);
            }
            replicas.truncate(quorum);
        }
        replicas
    }

    /// Asks the replicas that have not answered in this phase, and sets the timer to ask again. Does nothing if only
    /// read repair is left.
    fn ask(&self, id: RequestId, ctx: &mut Context<Self>) {
        let Some(Call { operation, asked, phase }) = self.calls.get(&id) else { return };
        if let Phase::Query { answered: true, .. } = phase {
            return;
        }
        ctx.set_timer(Timer::Resend(id), self.options.resend_interval.saturating_mul(self.backoff.factor()));
        let key = key_of(*operation);
        for &replica in asked {
            match phase {
                Phase::Query { replies, .. } if !replies.contains_key(&replica) => {
                    ctx.send(replica, Message::Get { id, key });
                }
                Phase::Store { value, stored, .. } if !stored.contains(&replica) => {
                    ctx.send(replica, Message::Put { id, key, value: *value });
                }
                _ => {}
            }
        }
    }

    fn ask_again(&mut self, id: RequestId, ctx: &mut Context<Self>) {
        let Some(call) = self.calls.get(&id) else { return };
        self.backoff.on_resend(match call.phase {
            Phase::Query { .. } => Question::Get(id),
            Phase::Store { .. } => Question::Put(id),
        });
        self.ask(id, ctx);
    }

    /// Enabled when a replica has answered in operation `id`. Continues the operation if a quorum has.
    fn advance(&mut self, id: RequestId, ctx: &mut Context<Self>) {
        self.report_progress(id, ctx);
        let Some(Call { operation, asked, phase }) = self.calls.get_mut(&id) else { return };
        let (operation, all) = (*operation, asked.len());
        match phase {
            Phase::Store { stored, response, .. } if stored.len() >= self.options.write_quorum => {
                ctx.send(id.client, Message::Done { id, response: *response });
                self.finish(id, ctx);
            }
            Phase::Query { replies, answered } if replies.len() >= self.options.read_quorum => {
                let newest = replies.values().copied().max().flatten();
                match (operation, newest, self.options.after_read) {
                    (KeyValueOperation::Write { key, value }, ..) => {
                        let number = newest.map_or(1, |newest| newest.number + 1);
                        ctx.report_write(id, key, number, Some(number - 1), &self.replicas);
                        let value = Numbered { number, value };
                        self.begin_store(id, operation, value, KeyValueResponse::Written, ctx);
                    }
                    (KeyValueOperation::Read { .. }, Some(value), AfterRead::WriteBack) => {
                        let response = KeyValueResponse::Read(Some(value.value));
                        self.begin_store(id, operation, value, response, ctx);
                    }
                    (KeyValueOperation::Read { key }, newest, after) => {
                        let first = !std::mem::replace(answered, true);
                        let is_over = after != AfterRead::Repair || replies.len() == all;
                        if first {
                            let response = KeyValueResponse::Read(newest.map(|newest| newest.value));
                            ctx.send(id.client, Message::Done { id, response });
                            self.report_progress(id, ctx);
                        }
                        if let (Some(mut newest), AfterRead::Repair) = (newest, after) {
                            if self.options.mistake == Mistake::RepairsAsNew {
                                newest.number = ctx.now().as_nanoseconds();
                            }
                            self.repair(id, key, newest, ctx);
                        }
                        if is_over {
                            self.finish(id, ctx);
                        }
                    }
                }
            }
            _ => {}
        }
    }

    /// Stores `newest` at every replica that has reported an older value.
    fn repair(&mut self, id: RequestId, key: u64, newest: Numbered, ctx: &mut Context<Self>) {
        let Some(Call { phase: Phase::Query { replies, .. }, .. }) = self.calls.get_mut(&id) else { return };
        let behind = replies.iter_mut().filter(|(_, stored)| **stored < Some(newest));
        let mut here = false;
        for (&replica, stored) in behind {
            *stored = Some(newest);
            match replica == ctx.id() {
                true => here = true,
                false => ctx.send(replica, Message::Put { id, key, value: newest }),
            }
        }
        if here {
            self.store(key, newest, ctx);
        }
    }

    fn finish(&mut self, id: RequestId, ctx: &mut Context<Self>) {
        self.calls.remove(&id);
        ctx.cancel_timer(&Timer::Resend(id));
        ctx.cancel_timer(&Timer::GiveUp(id));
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
        match message {
            Message::Request { id, operation } => self.on_request(id, operation, ctx),
            Message::Get { id, key } => ctx.send(from, Message::Got { id, stored: self.stored(key) }),
            Message::Put { id, key, value } if self.options.mistake == Mistake::AnnouncesFirst => {
                ctx.send(from, Message::Stored { id, value });
                self.store(key, value, ctx);
            }
            Message::Put { id, key, value } => {
                self.store(key, value, ctx);
                ctx.send(from, Message::Stored { id, value });
            }
            Message::Got { id, stored } => {
                self.backoff.on_answer(Question::Get(id), from);
                if let Some(Call { phase: Phase::Query { replies, .. }, .. }) = self.calls.get_mut(&id) {
                    replies.entry(from).or_insert(stored);
                    self.advance(id, ctx);
                }
            }
            Message::Stored { id, value } => {
                self.backoff.on_answer(Question::Put(id), from);
                let Some(Call { phase, .. }) = self.calls.get_mut(&id) else { return };
                if let Phase::Store { value: current, stored, .. } = phase
                    && *current == value
                {
                    stored.insert(from);
                    self.advance(id, ctx);
                }
            }
            Message::Done { .. } => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Resend(id) => self.ask_again(id, ctx),
            Timer::GiveUp(id) => self.finish(id, ctx),
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        (self.stored, self.seen) = ctx.fold_log(replay);
    }

    fn status(&self) -> Option<Status> {
        Some(status::of(self))
    }
}
