//! Tells a proposal that is lost from one that is in flight, or waits in a queue.
//!
//! To resend the latter would add load just when the leader is slow. So a proposal is *overdue* only when it has taken a whole heartbeat
//! interval longer than the last one that was chosen.

use crate::multi_paxos::Slot;
use netsplit::process::sorted::Map;

/// After so many heartbeats, a proposal is overdue however slow the others were.
const MAX_AGE: u32 = 32;

/// The ages of a leader's proposals, in heartbeats.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Ages {
    /// By the first slot of each open proposal. One that was resent has none: its age says nothing about a round trip (Karn's rule).
    open: Map<Slot, Option<u32>>,
    /// The age at which the last proposal was chosen.
    usual: u32,
}

impl Ages {
    pub(super) fn on_proposed(&mut self, slot: Slot) {
        self.open.insert(slot, Some(0));
    }

    pub(super) fn on_heartbeat(&mut self) {
        for age in self.open.values_mut().flatten() {
            *age = MAX_AGE.min(*age + 1);
        }
    }

    pub(super) fn on_resent(&mut self, slot: Slot) {
        self.open.insert(slot, None);
    }

    pub(super) fn on_chosen(&mut self, slot: Slot) {
        if let Some(Some(age)) = self.open.remove(&slot) {
            self.usual = age;
        }
    }

    /// Returns the overdue proposals, in order.
    pub(super) fn overdue(&self) -> impl Iterator<Item = Slot> {
        // Two proposals that take equally long can differ by one heartbeat.
        let limit = MAX_AGE.min(self.usual + 2);
        self.open.iter().filter(move |(_, age)| age.is_none_or(|age| age >= limit)).map(|(slot, _)| *slot)
    }
}
