//! The log of a server: a snapshot, and the entries after it.

use super::{Command, Entry, Index, Service, Term};
use crate::key_value::StateMachine;
use netsplit::prelude::*;
use netsplit_models_common::at;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::Arc;

/// "The snapshot replaces all entries up through and including this index."
#[derive(Clone, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Snapshot<S: Service = StateMachine> {
    /// The term and the index of the last entry that it replaces.
    pub last_included: (Term, Index),
    /// "The latest configuration in the log as of last included index."
    pub members: Vec<NodeId>,
    /// The state after that entry.
    pub state_machine: S,
}

/// Displayed without the state, which is long.
impl<S: Service> fmt::Debug for Snapshot<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (term, index) = self.last_included;
        write!(f, "1..={index}{}{term}", at(" of term "))
    }
}

/// The log of a server.
#[derive(Clone, Hash)]
pub struct Log<S: Service = StateMachine> {
    snapshot: Arc<Snapshot<S>>,
    entries: Vec<Entry<S>>,
    /// The indexes of the entries that change the members.
    changes: Vec<Index>,
}

/// A longer log is displayed with only this many entries, so that pages can draw its end.
const DISPLAYED: usize = 12;

impl<S: Service> fmt::Debug for Log<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let omitted = self.entries.len().saturating_sub(DISPLAYED);
        f.debug_struct("Log")
            .field("snapshot", &self.snapshot)
            .field("omitted", &omitted)
            .field("entries", &&self.entries[omitted..])
            .field("changes", &self.changes)
            .finish()
    }
}

impl<S: Service> Log<S> {
    /// Creates a log that begins after a snapshot.
    pub fn after(snapshot: Snapshot<S>) -> Self {
        Log { snapshot: Arc::new(snapshot), entries: Vec::new(), changes: Vec::new() }
    }

    /// Returns the snapshot before the first entry. If there is none yet, it has index zero.
    pub fn snapshot(&self) -> &Arc<Snapshot<S>> {
        &self.snapshot
    }

    fn start(&self) -> Index {
        self.snapshot.last_included.1
    }

    /// Returns the term and the index of the last entry. Of two logs, the one with the higher pair is more up-to-date.
    pub fn last(&self) -> (Term, Index) {
        let term = self.entries.last().map_or(self.snapshot.last_included.0, |entry| entry.term);
        (term, self.start() + self.entries.len())
    }

    /// Returns an entry, unless the snapshot has replaced it.
    pub fn get(&self, index: Index) -> Option<&Entry<S>> {
        self.entries.get(index.checked_sub(self.start() + 1)?)
    }

    /// Returns the entries after `index`, unless the snapshot has replaced some of them.
    pub fn entries_after(&self, index: Index) -> Option<&[Entry<S>]> {
        self.entries.get(index.checked_sub(self.start())?..)
    }

    /// Returns the term of an entry, also of the last one that the snapshot has replaced.
    pub fn term_at(&self, index: Index) -> Option<Term> {
        let (term, last) = self.snapshot.last_included;
        if index == last { Some(term) } else { self.get(index).map(|entry| entry.term) }
    }

    /// Puts an entry at `index`, and deletes those that follow.
    pub fn append(&mut self, index: Index, entry: Entry<S>) {
        self.entries.truncate(index - self.start() - 1);
        self.changes.retain(|change| *change < index);
        self.changes.extend(matches!(entry.command, Command::Members(_)).then_some(index));
        self.entries.push(entry);
    }

    /// Returns the members as of `index`.
    pub fn members_at(&self, index: Index) -> &[NodeId] {
        let change = self.changes.iter().rfind(|change| **change <= index);
        match change.and_then(|change| self.get(*change)) {
            Some(Entry { command: Command::Members(members), .. }) => members,
            _ => &self.snapshot.members,
        }
    }

    /// "Servers always use the latest configuration in their logs, regardless of whether that configuration entry has been
    /// committed."
    pub fn members(&self) -> &[NodeId] {
        self.members_at(Index::MAX)
    }

    /// Returns the index of the last change of the members.
    pub fn last_change(&self) -> Index {
        self.changes.last().copied().unwrap_or(self.start())
    }

    /// "If existing log entry has same index and term as snapshot's last included entry, retain log entries following it."
    /// If not, "discard the entire log", and return false.
    pub fn install(&mut self, snapshot: Arc<Snapshot<S>>) -> bool {
        let (term, index) = snapshot.last_included;
        let retains = self.term_at(index) == Some(term);
        let replaced = if retains { index - self.start() } else { self.entries.len() };
        self.entries.drain(..replaced);
        self.changes.retain(|change| retains && *change > index);
        self.snapshot = snapshot;
        retains
    }
}
