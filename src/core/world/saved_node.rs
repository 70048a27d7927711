//! Saves and restores single nodes, for the exhaustive search.

use super::World;
use super::node::Node;
use super::process::CowProcess;
use crate::base::fingerprint::Fingerprinter;
use crate::base::node::NodeId;
use crate::nodes::effect::{Effect, Other};
use crate::nodes::mail::AnyMail;
use std::hash::Hash;

/// The saved state of a node: process, timers, storage, and the effects held back by a sync.
#[derive(Debug)]
pub(crate) struct SavedNode(Node);

impl World {
    /// Returns the state of `node`.
    pub(crate) fn save_node(&mut self, node: NodeId) -> SavedNode {
        let node = &mut self.nodes[node.index()];
        node.process.iter_mut().for_each(CowProcess::share);
        SavedNode(node.clone())
    }

    /// Restores the state of `node`.
    pub(crate) fn restore_node(&mut self, node: NodeId, saved: &SavedNode) {
        self.changes.forget();
        let node = &mut self.nodes[node.index()];
        self.absent = self.absent + usize::from(saved.0.is_absent()) - usize::from(node.is_absent());
        node.clone_from(&saved.0);
    }

    /// Returns a fingerprint of the state of `node`. Under exhaustive search, nodes with equal fingerprints behave
    /// the same.
    pub(crate) fn node_fingerprint(&self, node: NodeId, mail: &dyn AnyMail) -> u128 {
        let mut hasher = Fingerprinter::new();
        node.hash(&mut hasher);
        let node = &self.nodes[node.index()];
        let process = node.process.as_ref().map(|process| process.get().fingerprint());
        (process, &node.storage, node.is_paused()).hash(&mut hasher);

        // A search that continues an observed run may find marks among the held effects.
        let is_state = |effect: &&Effect| {
            !matches!(effect, Effect::Other(Other::Mark(..) | Other::Timeout(_) | Other::Timing(_)))
        };
        let held = node.held().map(|held| held.iter().filter(is_state));
        held.clone().map(Iterator::count).hash(&mut hasher);
        held.into_iter().flatten().for_each(|effect| feed(effect, mail, &mut hasher));
        hasher.finish128()
    }

    /// Returns a fingerprint of all nodes and partitions.
    #[cfg(all(test, debug_assertions))]
    pub(crate) fn fingerprint(&self, mail: &dyn AnyMail) -> u128 {
        let nodes: Vec<u128> = self.ids().map(|node| self.node_fingerprint(node, mail)).collect();
        crate::base::fingerprint::fingerprint(&(nodes, &self.partitions))
    }
}

/// Feeds an effect to a hasher. Includes the message, excludes durations.
fn feed(effect: &Effect, mail: &dyn AnyMail, hasher: &mut Fingerprinter) {
    std::mem::discriminant(effect).hash(hasher);
    match effect {
        Effect::Send { to, letter } => {
            to.hash(hasher);
            mail.stored(*letter).feed(hasher);
        }
        Effect::SetTimer { slot, .. } | Effect::CancelTimer { slot } => slot.hash(hasher),
        Effect::Sync { .. } => {}
        Effect::Other(other) => feed_other(other, hasher),
    }
}

fn feed_other(other: &Other, hasher: &mut Fingerprinter) {
    std::mem::discriminant(other).hash(hasher);
    match other {
        Other::Write(write) => write.hash(hasher),
        Other::Note(text) => text.hash(hasher),
        Other::Invoke { operation, value } => (operation, value.get().fingerprint()).hash(hasher),
        Other::Respond { operation, outcome, value } => {
            (operation, outcome, value.get().fingerprint()).hash(hasher);
        }
        Other::Gauge { name, value, .. } => (name, value).hash(hasher),
        Other::Caveat(kind, what) => (kind, what).hash(hasher),
        Other::Disk(event) => event.hash(hasher),
        Other::Resume | Other::Mark(..) | Other::Timeout(_) | Other::Timing(_) | Other::Fact(_) => {}
    }
}
