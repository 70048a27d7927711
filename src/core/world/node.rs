//! The state of one node.

use super::process::CowProcess;
use crate::base::node::NodeKey;
use crate::nodes::effect::{Effect, Other};
use crate::nodes::storage::Storage;
use std::sync::Arc;

/// Everything that handling a message needs fits in one cache line. With many nodes, cache misses dominate.
#[derive(Clone, Debug)]
#[repr(align(64))]
pub(super) struct Node {
    /// `None` while the node is crashed.
    pub(super) process: Option<CowProcess>,
    pub(super) storage: Arc<Storage>,
    /// `None` if the node is neither paused nor waiting for a sync.
    blocked: Option<Arc<Blocked>>,
    pub(super) key: NodeKey,
    pub(super) counters: NodeCounters,
}

/// Why a node that is up cannot handle events.
#[derive(Clone, Debug)]
struct Blocked {
    paused: bool,
    /// The effects held back by a sync; `None` if the node does not wait for one.
    held: Option<Vec<Effect>>,
}

/// The simulation's counters of a node, which address random numbers and messages. They survive a crash and
/// are unused under exhaustive search.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct NodeCounters {
    /// The number of random numbers drawn by the node.
    pub(crate) draws: u64,
    /// The number of messages sent by the node.
    pub(crate) sent: u64,
}

impl Node {
    pub(super) fn new(process: CowProcess, storage: Arc<Storage>, key: NodeKey) -> Self {
        Node { process: Some(process), storage, blocked: None, key, counters: NodeCounters::default() }
    }

    /// Returns whether the node is not crashed, paused or waiting for a sync.
    #[inline(always)]
    pub(super) fn is_ready(&self) -> bool {
        self.process.is_some() && self.blocked.is_none()
    }

    /// Returns whether the node is crashed or paused.
    pub(super) fn is_absent(&self) -> bool {
        self.process.is_none() || self.is_paused()
    }

    pub(super) fn is_paused(&self) -> bool {
        self.blocked.as_ref().is_some_and(|blocked| blocked.paused)
    }

    /// Returns the effects held back by a sync.
    pub(super) fn held(&self) -> Option<&Vec<Effect>> {
        self.blocked.as_ref()?.held.as_ref()
    }

    /// Ends the process, and loses the unsynced writes after the first `kept`. See [`Storage::crash`].
    pub(super) fn crash(&mut self, kept: usize, torn: bool) {
        Arc::make_mut(&mut self.storage).crash(kept, torn);
        (self.process, self.blocked) = (None, None);
    }

    pub(super) fn set_paused(&mut self, paused: bool) {
        let held = self.release();
        self.block(paused, held);
    }

    /// Ends the wait for a sync. Returns the effects that were held back.
    pub(super) fn synced(&mut self) -> Option<Vec<Effect>> {
        let paused = self.is_paused();
        let held = self.release();
        self.block(paused, None);
        held
    }

    fn release(&mut self) -> Option<Vec<Effect>> {
        Arc::unwrap_or_clone(self.blocked.take()?).held
    }

    fn block(&mut self, paused: bool, held: Option<Vec<Effect>>) {
        self.blocked = (paused || held.is_some()).then(|| Arc::new(Blocked { paused, held }));
    }

    /// Applies the writes among the effects from `first` on. Stops at a sync that has writes to wait for, and
    /// holds back the effects after it. The sync of an async node comes last, and blocks nothing.
    pub(super) fn apply_writes(&mut self, effects: &mut Vec<Effect>, first: usize, ignores_syncs: bool) {
        for at in first..effects.len() {
            match &mut effects[at] {
                Effect::Other(Other::Write(write)) => Arc::make_mut(&mut self.storage).issue(write.clone()),
                Effect::Sync { writes } if !ignores_syncs && self.storage.unsynced() > 0 => {
                    *writes = self.storage.unsynced();
                    match effects.pop_if(|last| last.is_resume()) {
                        Some(_) => Arc::make_mut(&mut self.storage).begin_sync(),
                        None => self.block(self.is_paused(), Some(effects.split_off(at + 1))),
                    }
                    return;
                }
                _ => {}
            }
        }
    }
}
