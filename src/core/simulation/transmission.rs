//! The path of a message: `transmit` sends it through the network, `arrive` passes it to its node, and `deliver` to the
//! process there.

use super::Engine;
use super::fates::{KindDelays, Order};
use super::pending::{Message, Pending};
use crate::base::node::NodeId;
use crate::base::random::Domain;
use crate::base::time::nanoseconds_of;
use crate::faults::event::Verb;
use crate::faults::fault::{Change, FaultKind, LinkFault};
use crate::network::{Address, Block, Counters, Fate, Probability, drawn};
use crate::nodes::mail::{Letter, Mail};
use crate::nodes::process::{AnyMessage, Value};
use crate::observe::kinds::write_class;
use crate::observe::record::{DropReason, Record, What, kind_of};
use crate::observe::trace::HitByFault;
use crate::world::Event;
use std::any::Any;
use std::fmt::Debug;
use std::sync::Arc;

/// Returns whether a message is lost.
pub(super) type Filter = Arc<dyn Fn(&dyn Debug) -> bool>;

/// The state of sending. It is apart from the network, whose settings a shrunk case replaces.
#[derive(Clone, Default)]
pub(super) struct Transmission {
    pub(super) counters: Counters,
    pub(super) order: Order,
    pub(super) kind_delays: KindDelays,
    /// See [`lose_messages_if`].
    pub(super) filter: Option<Filter>,
    /// Whether some links keep order, or a fault alters their messages.
    pub(super) has_unusual_links: bool,
    /// Copies of the messages that were sent before the first step.
    pub(super) sent_before: Vec<(NodeId, NodeId, Letter)>,
}

impl Engine {
    // ---- Sending ----

    /// Sends a message of the scenario.
    #[track_caller]
    pub(crate) fn send_value<M: Value>(&mut self, from: NodeId, to: NodeId, message: M) {
        let letter = match (&mut *self.mail as &mut dyn Any).downcast_mut::<Mail<M>>() {
            Some(mail) => mail.put(message),
            None => self.mail.put_any(AnyMessage::new(message)),
        };
        self.send_letter(from, to, letter);
    }

    #[track_caller]
    pub(super) fn send_letter(&mut self, from: NodeId, to: NodeId, letter: Letter) {
        self.assert_exists(from);
        self.assert_exists(to);
        if !self.stepped {
            self.transmission.sent_before.push((from, to, self.mail.copy(letter)));
        }
        self.transmit(from, to, letter);
    }

    /// Assigns an address to a message and sends it through the network.
    #[inline(always)]
    pub(super) fn transmit(&mut self, from: NodeId, to: NodeId, letter: Letter) {
        let (number, link, first) = self.next_number(from, to);
        let address = Address { from, to, number };
        if !self.observers.is_empty() {
            let what = What::Sent { address, message: self.mail.message(letter) };
            Self::notify(&mut self.observers, Record { time: self.now, what });
            if self.checking.message_faults.as_ref().is_some_and(|it| it.style.has_edits()) {
                self.draw_message_fault(address, letter);
            }
            if self.event_triggers.are_waiting() {
                self.trigger_on_message(Verb::Sends, address, letter);
            }
        }
        let message = Message::new(address, letter);
        if !self.world.connected(from, to) {
            return self.drop_message(message, DropReason::Partition);
        }
        match self.network.plain_delay(first) {
            Some(after) if !self.transmission.has_unusual_links && self.edits.waiting.is_empty() => {
                self.schedule_arrival(message, after);
            }
            _ => self.transmit_unusual(message, link, first),
        }
    }

    /// Returns the number of the next message, the address of its link, and its first random numbers.
    #[inline(always)]
    pub(super) fn next_number(&mut self, from: NodeId, to: NodeId) -> (u64, u64, [u64; 2]) {
        let link = self.world.own_key(from).link(self.world.key(to));
        let sent = &mut self.world.counters_mut(from).sent;
        let (number, first) = self.transmission.counters.next(from, to, sent, &self.random, link);
        (number, link, first)
    }

    /// Returns the number that the next message of a link follows.
    pub(crate) fn last_number(&self, from: NodeId, to: NodeId) -> u64 {
        self.transmission.counters.last(from, to, self.world.counters(from).sent)
    }

    /// Adds an edit for a message that is about to be transmitted, if it gets a message fault.
    #[inline(never)]
    fn draw_message_fault(&mut self, address: Address, letter: Letter) {
        // The scenario's own edit stays.
        if self.edits.waiting.contains_key(&address) {
            return;
        }
        if !self.may_deliver(address.from, address.to) {
            return;
        }
        let Some(mut message_faults) = self.checking.message_faults.take() else { return };
        self.note_kind(address, letter);
        let message = self.mail.message(letter);
        message_faults.class.clear();
        write_class(message, &mut message_faults.class);
        if let Some(edit) =
            message_faults.draw(self.now, address, || kind_of(message), || self.drawn_fate(address))
        {
            self.replace_edit(edit);
        }
        self.checking.message_faults = Some(message_faults);
    }

    // ---- In the network ----

    /// Transmits a message that may be lost, duplicated, edited or slowed down.
    #[inline(never)]
    fn transmit_unusual(&mut self, message: Message, link: u64, first: [u64; 2]) {
        let Message { address, letter, .. } = message;
        let Address { from, to, number } = address;
        let drawn = self.network.fate(from, to, first, || drawn(&self.random, link, number, Block::Second));
        let (fate, reason) = if self.transmission.has_unusual_links {
            if self.transmission.filter.as_ref().is_some_and(|is_lost| is_lost(self.mail.message(letter))) {
                return self.drop_message(message, DropReason::Loss);
            }
            self.note_kind(address, letter);
            let drawn = self.apply_kind(address, drawn);
            let faulty = self.apply_slowdown(address, self.apply_link_faults(address, link, drawn));
            if faulty == Fate::Lost && drawn != Fate::Lost {
                self.record_fact(from, &HitByFault);
            }
            let (edited, reason) = self.apply_edit(address, letter, faulty);
            self.note_delay(drawn, edited);
            (self.transmission.order.apply(address, self.now, edited), reason)
        } else {
            let (edited, reason) = self.apply_edit(address, letter, drawn);
            self.note_delay(drawn, edited);
            (edited, reason)
        };

        let Fate::Arrives { after, copy_after } = fate else {
            return self.drop_message(message, reason);
        };
        if let Some(copy_after) = copy_after {
            let copy = self.duplicate(message);
            self.schedule_arrival(copy, copy_after);
            self.check_pending();
        }
        self.schedule_arrival(message, after);
    }

    /// Returns the copy of a message.
    pub(crate) fn duplicate(&mut self, message: Message) -> Message {
        self.record(What::Duplicated { address: message.address });
        Message { letter: self.mail.copy(message.letter), is_copy: true, ..message }
    }

    /// Notes it if a fault or an edit has changed when a message arrives.
    #[inline]
    fn note_delay(&mut self, drawn: Fate, changed: Fate) {
        if let Fate::Arrives { after, .. } = changed
            && self.checking.operations.is_some()
            && changed != drawn
        {
            self.disturb_until(self.now.after(after));
        }
    }

    /// Returns whether a link is neither cut nor loses every message.
    pub fn may_deliver(&self, from: NodeId, to: NodeId) -> bool {
        let losses = self.world.link_faults(from, to).filter(|fault| fault.kind() == FaultKind::Loss);
        self.world.connected(from, to)
            && !self.network.loses_all(from, to)
            && !LinkFault::any_of(losses).is_certain()
    }

    /// Says whether the network has links that lose every message. No fault shows them, and they never heal.
    pub(crate) fn describe_total_loss(&self) -> Option<&'static str> {
        if self.network.losses().all(Probability::is_certain) {
            return Some("the network loses 100 % of messages");
        }
        self.network.losses().any(Probability::is_certain).then_some("some links lose 100 % of messages")
    }

    /// Loses or duplicates a message, if a fault of its link hits it.
    fn apply_link_faults(&self, address: Address, link: u64, fate: Fate) -> Fate {
        let faults = || self.world.link_faults(address.from, address.to);
        let (Some(_), Fate::Arrives { after, copy_after }) = (faults().next(), fate) else { return fate };
        let hits =
            |kind, number| LinkFault::any_of(faults().filter(|it| it.kind() == kind)).holds_for(number);

        let [loss, duplication] = drawn(&self.random, link, address.number, Block::Faults);
        if hits(FaultKind::Loss, loss) {
            return Fate::Lost;
        }
        let copy = hits(FaultKind::Duplication, duplication).then(|| self.delay_of_copy(address));
        Fate::Arrives { after, copy_after: copy_after.or(copy) }
    }

    /// Adds the extra delay of a slow link to the fate of a message.
    fn apply_slowdown(&mut self, address: Address, drawn: Fate) -> Fate {
        let by = self.world.slowdown(address.from, address.to);
        match drawn {
            Fate::Arrives { after, copy_after } if !by.is_zero() => {
                self.record(What::Slowed { address });
                let later = |after: u64| after.saturating_add(nanoseconds_of(by));
                Fate::Arrives { after: later(after), copy_after: copy_after.map(later) }
            }
            _ => drawn,
        }
    }

    /// Applies the edit of a message to its fate, unless the edit is meant for another kind of message.
    fn apply_edit(&mut self, address: Address, letter: Letter, drawn: Fate) -> (Fate, DropReason) {
        let Some(edit) = self.edits.waiting.remove(&address) else { return (drawn, DropReason::Loss) };
        let message = self.mail.message(letter);
        let is_other = |kind: &String| *kind != kind_of(message) && *kind != kind_of(message.unlabelled());
        let stale = edit.kind.as_ref().is_some_and(is_other);
        if stale || edit.change == Change::Drop && drawn == Fate::Lost {
            self.edits.inert.push(edit);
            return (drawn, DropReason::Loss);
        }
        let fate = match (edit.change, drawn) {
            (Change::Drop, _) => Fate::Lost,
            (Change::Delay(after), Fate::Arrives { copy_after, .. }) => {
                Fate::Arrives { after: nanoseconds_of(after), copy_after }
            }
            (Change::Duplicate(copy), Fate::Arrives { after, .. }) => {
                Fate::Arrives { after, copy_after: Some(nanoseconds_of(copy)) }
            }
            (Change::Delay(after) | Change::Duplicate(after), Fate::Lost) => {
                Fate::Arrives { after: nanoseconds_of(after), copy_after: None }
            }
        };
        (fate, DropReason::Edit)
    }

    #[inline(always)]
    fn schedule_arrival(&mut self, message: Message, after: u64) {
        self.scheduler.schedule(self.now.after(after), Pending::Message(message));
    }

    // ---- At the receiver ----

    /// Passes a message to its node, or defers it until the node is ready. On its arrival, a partition or a crash of the
    /// receiver drops it. If only the process is gone, its operating system may refuse the message.
    #[inline(always)]
    pub(super) fn arrive(&mut self, message: Message) {
        let Address { from, to, .. } = message.address;
        if !message.has_arrived && !self.world.connected(from, to) {
            self.drop_message(message, DropReason::Partition);
        } else if !self.must_wait(to) {
            match self.backlogs.takes_time(to) {
                true => self.start_processing(message),
                false => self.deliver(message),
            }
        } else if self.world.is_up(to) {
            self.defer(to, Pending::Message(Message { has_arrived: true, ..message }));
        } else {
            let refusal = self.world.refuse(to, message.letter, &mut *self.mail);
            self.drop_message(message, DropReason::Crash);
            if let Some(letter) = refusal {
                self.transmit(to, from, letter);
            }
        }
    }

    /// Starts processing a message, which occupies its node for a while before it is delivered.
    fn start_processing(&mut self, message: Message) {
        let node = message.address.to;
        let key = self.world.key(node);
        let line = self.backlogs.of(node);
        line.processed += 1;
        let number = self.random.at(Domain::Processing, key.place(), line.processed)[0];
        let span = line.processing.as_ref().map_or(0, |time| time.nanoseconds(number));
        line.in_process = Some(message);
        *self.backlogs.awaited(node) =
            Some(self.scheduler.schedule(self.now.after(span), Pending::Processed(node)));
    }

    /// Passes a message to the process of its node.
    #[inline(always)]
    pub(super) fn deliver(&mut self, message: Message) {
        let Message { address, letter, is_copy: copy, .. } = message;
        if !self.observers.is_empty() || self.checking.operations.is_some() {
            self.note_delivery(address, letter, copy);
        }
        let Address { from, to, .. } = address;
        self.transition_of(to, Event::Message { from, to, letter });
    }

    #[inline(never)]
    fn note_delivery(&mut self, address: Address, letter: Letter, copy: bool) {
        if let Some(operations) = &mut self.checking.operations {
            operations.deliver(address.to);
        }
        if !self.observers.is_empty() {
            let what = What::Delivered { address, copy, message: self.mail.message(letter) };
            Self::notify(&mut self.observers, Record { time: self.now, what });
            if self.event_triggers.are_waiting() {
                self.trigger_on_message(Verb::Receives, address, letter);
            }
        }
    }

    /// Drops a message, on any part of its path.
    pub(crate) fn drop_message(&mut self, message: Message, reason: DropReason) {
        let Message { address, letter, is_copy: copy, .. } = message;
        if !self.observers.is_empty() {
            let what = What::Dropped { address, copy, message: self.mail.message(letter), reason };
            Self::notify(&mut self.observers, Record { time: self.now, what });
        }
        self.mail.discard(letter);
        self.disturb_until(self.now);
    }
}

/// Loses all messages that `is_lost` selects. It is no fault and has no repair, so it shows whether checks notice a broken protocol.
pub fn lose_messages_if(sim: &mut Engine, is_lost: impl Fn(&dyn Debug) -> bool + 'static) {
    sim.transmission.filter = Some(Arc::new(is_lost));
    sim.transmission.has_unusual_links = true;
}
