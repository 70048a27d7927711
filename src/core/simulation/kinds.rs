//! Kinds of messages that have a delay of their own.

use super::Engine;
use crate::base::distribution::Distribution;
use crate::base::sorted::{LargeMap, Map};
use crate::network::{Address, Block, Fate, drawn};
use crate::nodes::mail::Letter;
use crate::observe::record::kind_of;

#[derive(Clone, Debug, Default)]
pub(super) struct KindDelays {
    by_kind: Map<String, Distribution>,
    /// The messages of these kinds so far. Shrinking asks for the fate of a message by its address.
    sent: LargeMap<Address, Distribution>,
}

impl KindDelays {
    pub(super) fn is_empty(&self) -> bool {
        self.by_kind.is_empty()
    }
}

impl Engine {
    /// Gives the messages of one kind their own delay, in place of that of their link or regions. The kind of a message is the first word
    /// of its `Debug` output: `sim.set_delay_of_kind("Put", exponential(milliseconds(10)))`.
    pub fn set_delay_of_kind(&mut self, kind: &str, delay: impl Into<Distribution>) {
        self.transmission.kind_delays.by_kind.insert(kind.to_string(), delay.into());
        self.transmission.has_unusual_links = true;
    }

    /// Remembers a message that is being sent, if its kind has a delay.
    pub(super) fn note_kind(&mut self, address: Address, letter: Letter) {
        if !self.transmission.kind_delays.is_empty()
            && let Some(delay) =
                self.transmission.kind_delays.by_kind.get(&kind_of(self.mail.message(letter)))
        {
            self.transmission.kind_delays.sent.insert(address, delay.clone());
        }
    }

    /// Returns the delay of a message or of its copy, if its kind has one.
    pub(super) fn delay_of_kind(&self, address: Address, block: Block) -> Option<u64> {
        let delay = self.transmission.kind_delays.sent.get(&address)?;
        let link = self.world.key(address.from).link(self.world.key(address.to));
        Some(delay.nanoseconds(drawn(&self.random, link, address.number, block)[1]))
    }

    /// Replaces the delays of a message's fate by those of its kind.
    pub(super) fn apply_kind(&self, address: Address, fate: Fate) -> Fate {
        match (fate, self.delay_of_kind(address, Block::First)) {
            (Fate::Arrives { copy_after, .. }, Some(after)) => Fate::Arrives {
                after,
                copy_after: copy_after.and_then(|_| self.delay_of_kind(address, Block::Second)),
            },
            _ => fate,
        }
    }
}
