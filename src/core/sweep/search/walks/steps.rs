//! Sums up the records of each event as a [`Step`].

use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::faults::fault::Fault;
use crate::faults::nemesis::Step;
use crate::network::Address;
use crate::observe::kinds::Kinds;
use crate::observe::record::{Observer, Record, What};

/// Tells steps apart: the kind that was handled, whether its sync has ended, whether another is pending, and a bit for each kind that
/// was sent.
type Signature = (usize, bool, bool, u64);

#[derive(Default)]
pub(super) struct Steps {
    /// For each node, whether its messages count for rounds.
    pub(super) is_inner: Vec<bool>,
    pub(super) kinds: Kinds,
    /// By the signature, and whether the step has begun a sync.
    counts: Map<(Signature, bool), u64>,
    /// The kind that has begun the sync of each node. An async node handles other events meanwhile.
    syncing: Map<NodeId, usize>,
    latest: Option<(Step, Signature)>,
}

impl Steps {
    pub(super) fn take(&mut self) -> Option<Step> {
        let (step, signature) = self.latest.take()?;
        let count = self.counts.entry((signature, step.begins_sync)).or_default();
        *count += 1;
        Some(Step { count: *count, ..step })
    }
}

impl Observer for Steps {
    fn observe(&mut self, record: Record<'_>) {
        let is_inner =
            |Address { from, to, .. }| from != to && self.is_inner[from.index()] && self.is_inner[to.index()];
        let begin = |node, sender, kind, is_synced: bool| {
            let step = Step { node, count: 0, sender, sent: 0, begins_sync: false };
            Some((step, (kind, is_synced, !is_synced && self.syncing.contains_key(&node), 0)))
        };

        match (record.what, &mut self.latest) {
            (What::Delivered { address, message, copy }, latest) => {
                let sender = (is_inner(address) && !copy).then_some(address.from);
                *latest = begin(address.to, sender, self.kinds.add(message, false, 1), false);
            }
            (What::Fired { node, timer }, latest) => {
                *latest = begin(node, None, self.kinds.add(timer, true, 1), false)
            }
            (What::Synced { node }, latest) => {
                *latest = begin(node, None, self.syncing.get(&node).copied().unwrap_or(0), true);
                self.syncing.remove(&node);
            }
            (What::Fault { fault: Fault::Restart(node), .. }, _) => _ = self.syncing.remove(node),
            (What::Syncing { node, .. }, Some((step, (kind, ..)))) => {
                step.begins_sync = true;
                self.syncing.insert(node, *kind);
            }
            (What::Sent { address, message }, Some((step, (.., sent)))) => {
                step.sent += u64::from(is_inner(address));
                *sent |= 1 << (self.kinds.add(message, false, 0) % 64);
            }
            _ => {}
        }
    }
}
