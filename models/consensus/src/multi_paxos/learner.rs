//! The learner of a replica: the chosen commands, and the key-value store that results from them.
//!
//! A request can be chosen for two slots, if its client retried and a new leader did not know the first one. It is
//! applied at the first of them only.

use super::log::Entry;
use super::{Command, Replica, Slot};
use netsplit::client::{KeyValueOperation, KeyValueResponse, RequestId};
use netsplit::process::Context;
use netsplit::process::sorted::{LargeMap, Map};
use std::fmt;

/// The largest number of commands in one answer to a replica that catches up, and in one entry of the log.
const BATCH: usize = 100;
/// More applied requests print only as their number, since a trace prints them after each event.
const MAX_PRINTED: usize = 120;

/// The known part of the log, and the state that results from it.
#[derive(Clone, Debug, Hash, Default)]
pub(super) struct Learner {
    chosen: Map<Slot, Command>,
    /// The first slot whose command is unknown. All commands below it are applied.
    next: Slot,
    /// The commands below this slot are in the log.
    saved: Slot,
    applied: Applied,
    store: Map<u64, RequestId>,
    /// The response to each applied request.
    responses: LargeMap<RequestId, KeyValueResponse>,
    applies_retries: bool,
}

/// The applied requests, in order.
#[derive(Clone, Hash, Default)]
struct Applied(Vec<RequestId>);

impl fmt::Debug for Applied {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0.len() {
            count if count > MAX_PRINTED => write!(f, "{count} requests"),
            _ => self.0.fmt(f),
        }
    }
}

impl Learner {
    /// Creates a learner with an empty log.
    pub(super) fn new(applies_retries: bool) -> Self {
        Learner { applies_retries, ..Learner::default() }
    }

    /// Reads the chosen commands from storage after a crash.
    pub(super) fn recover(&mut self, ctx: &Context<Replica>) {
        for entry in ctx.log().flatten() {
            let Entry::Chosen(first, commands) = entry else { continue };
            for (slot, command) in (first..).zip(commands) {
                self.learn(slot, command);
            }
        }
        self.saved = self.next;
    }

    /// Appends each full batch of chosen commands to the log. Without them, a replica that restarts would learn the
    /// whole log again, and propose it again as a leader. Call it before a sync, so that it needs none of its own.
    pub(super) fn save(&mut self, ctx: &mut Context<Replica>) {
        while self.next >= self.saved + BATCH as Slot {
            ctx.append(&Entry::Chosen(self.saved, self.batch(self.saved)));
            self.saved += BATCH as Slot;
        }
    }

    /// Returns the value that is stored under `key`.
    pub(super) fn stored(&self, key: u64) -> Option<RequestId> {
        self.store.get(&key).copied()
    }

    /// Returns the chosen commands that are known.
    pub(super) fn chosen(&self) -> &Map<Slot, Command> {
        &self.chosen
    }

    /// Returns the first slot whose command is unknown.
    pub(super) fn next(&self) -> Slot {
        self.next
    }

    /// Returns the slot after the last one whose command is known.
    pub(super) fn end(&self) -> Slot {
        self.chosen.last_key_value().map_or(0, |(slot, _)| slot + 1)
    }

    /// Returns the applied requests, in order.
    pub(super) fn applied(&self) -> &[RequestId] {
        &self.applied.0
    }

    /// Returns the response to `request`, if it is applied.
    pub(super) fn response(&self, request: RequestId) -> Option<KeyValueResponse> {
        self.responses.get(&request).copied()
    }

    /// Returns the number of distinct requests that are applied.
    pub(super) fn distinct(&self) -> usize {
        self.responses.len()
    }

    /// Learns that `command` is chosen for `slot`, and applies all commands up to the next gap. Returns their
    /// requests.
    ///
    /// # Panics
    /// Panics if another command is known for `slot`, which intersecting quorums rule out.
    pub(super) fn learn(&mut self, slot: Slot, command: Command) -> Vec<RequestId> {
        let known = *self.chosen.entry(slot).or_insert(command);
        assert!(known == command, "two commands are chosen for slot {slot}");
        let mut requests = Vec::new();
        while let Some(&command) = self.chosen.get(&self.next) {
            self.next += 1;
            if let Command::Apply(request, operation) = command {
                self.apply(request, operation);
                requests.push(request);
            }
        }
        requests
    }

    fn apply(&mut self, request: RequestId, operation: KeyValueOperation) {
        if self.responses.contains_key(&request) && !self.applies_retries {
            return;
        }
        let response = match operation {
            KeyValueOperation::Read { key } => KeyValueResponse::Read(self.store.get(&key).copied()),
            KeyValueOperation::Write { key, value } => {
                self.store.insert(key, value);
                KeyValueResponse::Written
            }
        };
        self.responses.insert(request, response);
        self.applied.0.push(request);
    }

    /// Returns the commands from `first` on, up to the next gap or the size of a batch.
    pub(super) fn batch(&self, first: Slot) -> Vec<Command> {
        let up_to_gap = first..self.next.max(first);
        self.chosen.range(up_to_gap).take(BATCH).map(|(_, &command)| command).collect()
    }
}
