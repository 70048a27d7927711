//! Overrides of the fates that the network samples: edits of single messages, delays of kinds of messages, and ordered links.

use super::Engine;
use crate::base::distribution::Distribution;
use crate::base::node::{NodeId, Nodes};
use crate::base::sorted::{LargeMap, Map};
use crate::base::time::{Time, nanoseconds_of};
use crate::faults::fault::Edit;
use crate::network::links::Links;
use crate::network::{Address, Block, Fate, drawn};
use crate::nodes::mail::Letter;
use crate::observe::record::kind_of;
use std::collections::BTreeMap;
use std::panic::Location;

#[derive(Clone, Default)]
pub(super) struct Edits {
    /// Edits whose messages have not been sent yet.
    pub(super) waiting: BTreeMap<Address, Edit>,
    /// Edits that changed nothing.
    pub(super) inert: Vec<Edit>,
    /// The line of Rust that has made each edit.
    pub(super) callers: BTreeMap<Address, &'static Location<'static>>,
}

/// The kinds of messages that have a delay of their own.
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

/// The links that deliver in the order of sending. Not a part of the network, whose settings a shrunk case replaces.
#[derive(Clone, Default)]
pub(super) struct Order {
    is_everywhere: bool,
    links: Vec<Links>,
    /// The time at which the latest message of each link arrives.
    last_arrivals: BTreeMap<(NodeId, NodeId), Time>,
}

impl Order {
    fn contains(&self, from: NodeId, to: NodeId) -> bool {
        self.is_everywhere || self.links.iter().any(|links| links.contains(from, to))
    }

    /// Delays a message and its copy until the earlier messages of their link have arrived.
    pub(super) fn apply(&mut self, Address { from, to, .. }: Address, now: Time, fate: Fate) -> Fate {
        let (true, Fate::Arrives { after, copy_after }) = (self.contains(from, to), fate) else {
            return fate;
        };

        let last = self.last_arrivals.entry((from, to)).or_insert(now);
        let min = nanoseconds_of(last.since(now));
        let (after, copy_after) = (after.max(min), copy_after.map(|after| after.max(min)));
        *last = now.after(after.max(copy_after.unwrap_or(0)));
        Fate::Arrives { after, copy_after }
    }
}

impl Engine {
    /// Overrides the fate of a message that has not been sent yet.
    ///
    /// # Panics
    /// Panics if there is already an edit of this message.
    #[track_caller]
    pub fn edit(&mut self, edit: Edit) {
        let address = edit.address;
        assert!(self.edits.waiting.insert(address, edit).is_none(), "there is an edit of {address} already");
        self.edits.callers.insert(address, Location::caller());
    }

    /// Like [`edit`](Self::edit), for the edit of a case. It is inert if the scenario edits the same message.
    pub(crate) fn edit_unless_edited(&mut self, edit: Edit) {
        if self.edits.waiting.contains_key(&edit.address) {
            self.edits.inert.push(edit);
        } else {
            self.replace_edit(edit);
        }
    }

    /// Returns the edits that changed nothing: their message was of another kind, was lost anyway, or has not
    /// been sent.
    pub fn inert_edits(&self) -> impl Iterator<Item = &Edit> {
        self.edits.inert.iter().chain(self.edits.waiting.values())
    }

    /// Like [`edit`](Self::edit), but replaces an existing edit of the same message.
    pub(crate) fn replace_edit(&mut self, edit: Edit) {
        self.edits.waiting.insert(edit.address, edit);
    }

    /// Gives the messages of one kind their own delay, in place of that of their link or regions. The kind of a message is the first word
    /// of its `Debug` output: `sim.set_delay_of_kind("Put", exponential(milliseconds(10)))`.
    pub fn set_delay_of_kind(&mut self, kind: &str, delay: impl Into<Distribution>) {
        self.transmission.kind_delays.by_kind.insert(kind.to_string(), delay.into());
        self.transmission.has_unusual_links = true;
    }

    /// Remembers a message that is being sent, if its kind has a delay.
    pub(super) fn note_kind(&mut self, address: Address, letter: Letter) {
        let KindDelays { by_kind, sent } = &mut self.transmission.kind_delays;
        if !by_kind.is_empty()
            && let Some(delay) = by_kind.get(&kind_of(self.mail.message(letter)))
        {
            sent.insert(address, delay.clone());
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

    /// Makes all links deliver their messages in the order of sending: a message waits for slower ones before it. Messages can
    /// still be lost or duplicated.
    pub fn keep_order(&mut self) {
        self.transmission.order.is_everywhere = true;
        self.transmission.has_unusual_links = true;
    }

    /// Like [`keep_order`](Self::keep_order), for the links from each node in `from` to each node in `to`.
    pub fn keep_order_of(&mut self, from: impl Nodes, to: impl Nodes) {
        let links = Links { from: from.ids(), to: to.ids(), one_way: true };
        self.transmission.order.links.push(links.normalized());
        self.transmission.has_unusual_links = true;
    }

    #[cfg(feature = "explorer")]
    pub(crate) fn keeps_order(&self, from: NodeId, to: NodeId) -> bool {
        self.transmission.order.contains(from, to)
    }

    pub(crate) fn has_ordered_links(&self) -> bool {
        self.transmission.order.is_everywhere || !self.transmission.order.links.is_empty()
    }
}
