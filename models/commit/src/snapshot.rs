//! Transactions on a store that keeps old versions: snapshot isolation (Berenson et al., "A Critique of ANSI SQL Isolation
//! Levels", SIGMOD 1995, section 4.2).
//!
//! A transaction reads from the *snapshot* of the store at its first read, so readers never wait for writers. It writes when it
//! commits, all at once. If another transaction has written the same key since the snapshot, it aborts: the first committer
//! wins, and no update is lost.
//!
//! That is not serializable. Two transactions can read the same keys and write different ones, and neither sees the write of the
//! other: *write skew*. If each checks a rule about all keys first, such as "another doctor is on call", both keep it, and
//! together they break it. Yabandeh and Gómez Ferro ("A Critique of Snapshot Isolation", EuroSys 2012) change one word: a
//! transaction aborts if another one has written a key that it has *read*. This is serializable, and aborts more transactions.
//!
//! PostgreSQL aborts fewer (Ports and Grittner, "Serializable Snapshot Isolation in PostgreSQL", VLDB 2012). A transaction *misses*
//! another one if it has read a version that the other one replaces. Whenever the result is not serializable, a first transaction has
//! missed a second one, which has missed a third one, and the third one has committed before both. The first and the third may be
//! the same. Only a transaction that would complete such a chain aborts.
//!
//! ```text
//! client      worker             store
//!   | Run       | Get x, latest    |
//!   |---------->|----------------->|
//!   |           |      Got x, at 7 |
//!   |           |<-----------------|
//!   |           | Get y, at 7      |
//!   |           |----------------->|
//!   |           |            Got y |
//!   |           |<-----------------|
//!   |           | Commit           |
//!   |           |----------------->| log
//!   |     Reply |             Done |
//!   |<----------|<-----------------|
//! ```

pub mod parameters;

pub use parameters::{Parameters, SnapshotStore};

use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, Map};
use serde::{Deserialize, Serialize};

/// A key of the store.
pub type Key = u64;

/// The number of a commit. The snapshot 0 is empty.
pub type Timestamp = u64;

/// Keys with the transaction that wrote the version that was read, if any.
pub type Reads = Vec<(Key, Option<RequestId>)>;

/// When a transaction conflicts with those that have committed since its snapshot.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Isolation {
    /// If they have written what it writes.
    Snapshot,
    /// If they have written what it has read.
    Serializable,
    /// If they have written what it writes, or if three have missed one another, as in PostgreSQL.
    SerializableSnapshot,
}

/// What a transaction does. The version that it writes is its own number.
#[derive(Clone, Debug, Hash, PartialEq)]
pub struct Plan {
    /// The keys to read, in this order.
    pub reads: Vec<Key>,
    /// The keys to write.
    pub writes: Vec<Key>,
}

/// The messages between clients, workers and the store.
#[derive(Clone, Debug, Hash, PartialEq)]
pub enum Message {
    /// A client asks a worker for a transaction.
    Run(RequestId, Plan),
    /// Reads a key, from the latest snapshot if there is none yet.
    Get(RequestId, Key, Option<Timestamp>),
    /// The version of the key in the snapshot.
    Got(RequestId, Key, Option<RequestId>, Timestamp),
    /// Writes, unless there is a conflict.
    Commit(RequestId, Timestamp, Reads, Vec<Key>),
    /// The transaction has committed with these reads, or it has aborted.
    Done(RequestId, Vec<Key>, Option<Reads>),
    /// The same, for the client.
    Reply(RequestId, Vec<Key>, Option<Reads>),
}

/// Runs transactions for clients. A client that gets no answer asks another worker.
#[derive(Clone, Debug, Hash)]
pub struct Worker {
    store: NodeId,
    running: Map<RequestId, Running>,
}

/// A transaction that has not asked to commit yet.
#[derive(Clone, Debug, Hash)]
struct Running {
    plan: Plan,
    reads: Reads,
    /// The snapshot of its first read.
    snapshot: Option<Timestamp>,
}

impl Worker {
    /// Reads the next key, or commits.
    fn proceed(&mut self, id: RequestId, ctx: &mut Context<Self>) {
        let Some(Running { plan, reads, snapshot }) = self.running.get(&id) else { return };
        let next = match plan.reads.get(reads.len()) {
            Some(key) => Message::Get(id, *key, *snapshot),
            None => Message::Commit(id, snapshot.unwrap_or_default(), reads.clone(), plan.writes.clone()),
        };
        ctx.send(self.store, next);
    }
}

impl Process for Worker {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, _: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Run(id, plan) => {
                self.running.insert(id, Running { plan, reads: Vec::new(), snapshot: None });
                self.proceed(id, ctx);
            }
            Message::Got(id, key, version, at) => {
                let Some(Running { plan, reads, snapshot }) = self.running.get_mut(&id) else { return };
                // A late answer has another key, or it belongs to an earlier attempt with another snapshot.
                if plan.reads.get(reads.len()) == Some(&key) && *snapshot.get_or_insert(at) == at {
                    reads.push((key, version));
                    self.proceed(id, ctx);
                }
            }
            Message::Done(id, writes, reads) => {
                self.running.remove(&id);
                ctx.send(id.client, Message::Reply(id, writes, reads));
            }
            _ => {}
        }
    }

    fn on_restart(&mut self, _: &mut Context<Self>) {
        self.running.clear();
    }
}

/// The outcome of a transaction, as an entry of the log.
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
struct Outcome {
    id: RequestId,
    writes: Vec<Key>,
    /// `None` if it has aborted.
    reads: Option<Reads>,
    /// Whether it has missed a transaction that has committed before.
    has_missed: bool,
}

/// The store, with all versions of all keys.
#[derive(Clone, Debug, Hash)]
pub struct Store {
    isolation: Isolation,
    latest: Timestamp,
    versions: Map<Key, Map<Timestamp, RequestId>>,
    /// The transactions that have committed, in their order.
    committed: Vec<RequestId>,
    /// Requests arrive again if an answer is late.
    outcomes: LargeMap<RequestId, Outcome>,
}

impl Store {
    /// Returns the version of a key in a snapshot.
    fn version(&self, key: Key, snapshot: Timestamp) -> Option<RequestId> {
        let (_, version) = self.versions.get(&key)?.range(..=snapshot).next_back()?;
        Some(*version)
    }

    fn has_changed(&self, key: Key, snapshot: Timestamp) -> bool {
        self.version(key, snapshot) != self.version(key, self.latest)
    }

    /// Returns whether a transaction has missed one that has committed since its snapshot, and whether it completes a chain of two
    /// such misses.
    fn misses(&self, snapshot: Timestamp, reads: &Reads, writes: &[Key]) -> (bool, bool) {
        let (mut has_missed, mut is_third) = (false, false);
        for id in self.committed.iter().skip(snapshot as usize) {
            let other = &self.outcomes[id];
            if reads.iter().any(|(key, _)| other.writes.contains(key)) {
                has_missed = true;
                is_third |= other.has_missed;
            }
            let mut others_reads = other.reads.iter().flatten();
            is_third |= has_missed && others_reads.any(|(key, _)| writes.contains(key));
        }
        (has_missed, is_third)
    }

    /// Commits or aborts a transaction, unless it has done so before.
    fn on_commit(
        &mut self,
        id: RequestId,
        snapshot: Timestamp,
        reads: Reads,
        writes: Vec<Key>,
        ctx: &mut Context<Self>,
    ) {
        if self.outcomes.contains_key(&id) {
            return;
        }
        let (has_missed, is_third) = self.misses(snapshot, &reads, &writes);
        let overwrites = writes.iter().any(|key| self.has_changed(*key, snapshot));
        let conflicts = match self.isolation {
            Isolation::Snapshot => overwrites,
            Isolation::Serializable => has_missed,
            Isolation::SerializableSnapshot => overwrites || is_third,
        };
        let outcome = Outcome { id, writes, reads: (!conflicts).then_some(reads), has_missed };
        ctx.append(&outcome);
        ctx.sync();
        self.enter(outcome);
    }

    fn enter(&mut self, outcome: Outcome) {
        if outcome.reads.is_some() {
            self.latest += 1;
            self.committed.push(outcome.id);
            for key in &outcome.writes {
                self.versions.entry(*key).or_default().insert(self.latest, outcome.id);
            }
        }
        self.outcomes.insert(outcome.id, outcome);
    }
}

impl Process for Store {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Get(id, key, snapshot) => {
                let snapshot = snapshot.unwrap_or(self.latest);
                ctx.send(from, Message::Got(id, key, self.version(key, snapshot), snapshot));
            }
            Message::Commit(id, snapshot, reads, writes) => {
                self.on_commit(id, snapshot, reads, writes, ctx);
                let Outcome { writes, reads, .. } = self.outcomes[&id].clone();
                ctx.send(from, Message::Done(id, writes, reads));
            }
            _ => {}
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        (self.latest, self.versions, self.outcomes) = (0, Map::new(), LargeMap::new());
        self.committed.clear();
        let log: Vec<Outcome> = ctx.log().flatten().collect();
        log.into_iter().for_each(|outcome| self.enter(outcome));
    }
}
