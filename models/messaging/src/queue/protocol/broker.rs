//! The broker: keeps messages in line, hands them out, and waits for acknowledgements.
//!
//! The guarantees differ in what a durable broker writes to its log before it hands out a message. At most once: that
//! the message is forgotten. Exactly once: which consumer gets it. At least once: nothing, so after a crash all
//! unacknowledged messages are in line again.
//!
//! Its gauges are [`LINE`] and [`HANDED_OUT`]. While the broker is down they keep their last values.

mod delivery;
mod log;

use crate::queue::{Confirm, Durability, Guarantee, Known, Message, MessageId, Tag, Window};
pub(in crate::queue) use log::LogEntry;
use log::{Item, Status};
use netsplit::prelude::*;
use netsplit::sorted::{LargeMap, LargeSet, Map};
use netsplit_models_common::part::Relay;
use std::collections::VecDeque;
use std::time::Duration;

/// The options of a broker.
#[derive(Clone, Debug, Hash)]
pub struct BrokerOptions {
    /// How often a message may take effect.
    pub guarantee: Guarantee,
    /// What it keeps through a crash.
    pub durability: Durability,
    /// Whether publications that arrive during a sync share the next one.
    pub group_commit: bool,
    /// When it confirms a message.
    pub confirm: Confirm,
    /// The largest number of messages in line and unacknowledged; zero for no limit.
    pub capacity: usize,
    /// The largest number of unacknowledged messages of a consumer.
    pub prefetch: usize,
    /// How long a consumer has to acknowledge a message.
    pub visibility_timeout: Duration,
    /// Puts a message that is taken back from a consumer at the end of the line, and not at the front.
    pub requeues_last: bool,
}

/// The timers of a broker.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum BrokerTimer {
    /// The visibility timeout of a delivery is over.
    VisibilityOver(Tag),
    /// Syncs the log once for all publications and deliveries that wait for it.
    Sync,
}

#[derive(Clone, Debug, Hash)]
struct Delivery {
    item: Item,
    consumer: NodeId,
}

/// A consumer that has subscribed.
#[derive(Clone, Debug, Hash)]
struct Subscription {
    session: u64,
    unacknowledged: LargeSet<Tag>,
    /// Whether it has missed a visibility timeout, and has sent nothing since. It may be down.
    is_silent: bool,
}

/// The gauge with the number of messages in line.
pub const LINE: &str = "line";

/// The gauge with the number of unacknowledged messages.
pub const HANDED_OUT: &str = "handed out";

/// The name of the record with the incarnation.
const INCARNATION: &str = "incarnation";

/// The broker.
#[derive(Clone, Debug, Hash)]
pub struct Broker {
    options: BrokerOptions,
    incarnation: u64,
    /// The number of tags that this incarnation has used.
    tags: u64,
    line: VecDeque<Item>,
    handed_out: LargeMap<Tag, Delivery>,
    consumers: Map<NodeId, Subscription>,
    /// The consumers that it tells of a restart, as a broken connection would. Others subscribe again with their next heartbeat.
    connected: Vec<NodeId>,
    last_served: Option<NodeId>,
    publications: Map<NodeId, Window<u64, Status>>,
    /// Publications that are answered after the next sync.
    unanswered: Vec<(MessageId, Status)>,
    /// Whether [`BrokerTimer::Sync`] is set.
    syncs_soon: bool,
    repeated: u64,
    dropped: u64,
}

impl Broker {
    /// Creates a broker.
    pub fn new(options: BrokerOptions) -> Self {
        Broker {
            options,
            incarnation: 0,
            tags: 0,
            line: VecDeque::new(),
            handed_out: LargeMap::new(),
            consumers: Map::new(),
            connected: Vec::new(),
            last_served: None,
            publications: Map::new(),
            unanswered: Vec::new(),
            syncs_soon: false,
            repeated: 0,
            dropped: 0,
        }
    }

    pub(in crate::queue) fn connected_to(self, connected: Vec<NodeId>) -> Self {
        Broker { connected, ..self }
    }

    /// Returns its options.
    pub fn options(&self) -> &BrokerOptions {
        &self.options
    }

    /// Returns the messages in line, the next one first.
    pub fn line(&self) -> impl ExactSizeIterator<Item = MessageId> {
        self.line.iter().map(|item| item.id)
    }

    /// Returns the unacknowledged messages, each with its consumer.
    pub fn handed_out(&self) -> impl ExactSizeIterator<Item = (MessageId, NodeId)> {
        self.handed_out.values().map(|delivery| (delivery.item.id, delivery.consumer))
    }

    /// Returns the messages that are unacknowledged or in line.
    pub(in crate::queue) fn held(&self) -> impl Iterator<Item = MessageId> {
        self.handed_out().map(|(id, _)| id).chain(self.line())
    }

    /// Returns how often it has delivered a message again or put it back in line, since its last start.
    pub fn repeated(&self) -> u64 {
        self.repeated
    }

    /// Returns how many messages it has given up since its last start: handed out at most once and not acknowledged.
    pub fn dropped(&self) -> u64 {
        self.dropped
    }

    /// Returns whether its log can have publications that a crash loses.
    pub(in crate::queue) fn syncs_soon(&self) -> bool {
        self.syncs_soon
    }

    pub(in crate::queue) fn is_full(&self) -> bool {
        let held = self.line.len() + self.handed_out.len();
        self.options.capacity > 0 && held >= self.options.capacity
    }

    /// Enabled in the incarnation that the publication is for. A repetition gets the same answer again, as the first
    /// one may be lost.
    fn on_publish(&mut self, item: Item, first_open: u64, ctx: &mut Context<Self>) {
        let Item { id, number } = item;
        let full = self.is_full();
        let publications = self.publications.entry(id.client).or_default();
        publications.settle_below(first_open);
        let status = match publications.get(number) {
            Known::Settled => return,
            Known::Seen(status) => status,
            Known::New if full => {
                publications.set(number, Status::Rejected);
                Status::Rejected
            }
            Known::New => {
                publications.set(number, Status::Accepted);
                self.line.push_back(item);
                self.log(LogEntry::Accepted(item), ctx);
                Status::Accepted
            }
        };
        if status == Status::Rejected {
            return ctx.send(id.client, Message::Rejected(id));
        }
        self.unanswered.push((id, status));
        self.sync_soon(ctx);
    }

    /// Enabled when the session is new. Takes back the messages of the earlier session. With exactly once, delivers
    /// them to the same consumer again, because only it knows whether it has processed them.
    fn on_subscribe(&mut self, consumer: NodeId, session: u64, ctx: &mut Context<Self>) {
        if self.consumers.get(&consumer).map(|known| known.session) >= Some(session) {
            return;
        }
        let of_this = |(&tag, delivery): (&Tag, &Delivery)| (delivery.consumer == consumer).then_some(tag);
        let tags: Vec<Tag> = self.handed_out.iter().filter_map(of_this).collect();
        let unacknowledged = tags.iter().copied().collect();
        self.consumers.insert(consumer, Subscription { session, unacknowledged, is_silent: false });
        if self.options.guarantee == Guarantee::ExactlyOnce {
            self.repeated += tags.len() as u64;
            self.deliver(tags, ctx);
        } else {
            for tag in tags.into_iter().rev() {
                self.take_back(tag, ctx);
            }
        }
        self.hand_out(ctx);
    }

    /// Enabled while the delivery is not acknowledged. The log entry is not synced: if it is lost in a crash, the
    /// message is delivered again, which at least once and exactly once allow. With at most once, the entry was written
    /// when the message was handed out.
    fn on_acknowledge(&mut self, tag: Tag, ctx: &mut Context<Self>) {
        let Some(Delivery { item, .. }) = self.release(tag, ctx) else { return };
        if self.options.guarantee != Guarantee::AtMostOnce {
            self.log(LogEntry::Forgotten(item), ctx);
        }
        if self.options.confirm == Confirm::Processed {
            let Item { id, number } = item;
            self.publications.entry(id.client).or_default().set(number, Status::Done);
            ctx.send(id.client, Message::Confirmed(id));
        }
        self.hand_out(ctx);
    }

    /// Enabled while the delivery is not acknowledged. Gives up the message, or puts it back in line.
    fn take_back(&mut self, tag: Tag, ctx: &mut Context<Self>) {
        let Some(Delivery { item, .. }) = self.release(tag, ctx) else { return };
        match self.options.guarantee {
            Guarantee::AtMostOnce => self.dropped += 1,
            Guarantee::AtLeastOnce | Guarantee::ExactlyOnce => {
                self.repeated += 1;
                match self.options.requeues_last {
                    true => self.line.push_back(item),
                    false => self.line.push_front(item),
                }
            }
        }
    }

    /// Enabled while the delivery is not acknowledged, except with exactly once.
    fn on_visibility_over(&mut self, tag: Tag, ctx: &mut Context<Self>) {
        let consumer = self.handed_out[&tag].consumer;
        self.consumers.get_mut(&consumer).expect("it has got a delivery").is_silent = true;
        self.take_back(tag, ctx);
        self.hand_out(ctx);
    }

    /// Notes a message from a node, and returns whether that is a consumer that was silent.
    fn end_silence(&mut self, from: NodeId) -> bool {
        self.consumers.get_mut(&from).is_some_and(|subscription| std::mem::take(&mut subscription.is_silent))
    }

    fn release(&mut self, tag: Tag, ctx: &mut Context<Self>) -> Option<Delivery> {
        let delivery = self.handed_out.remove(&tag)?;
        ctx.cancel_timer(&BrokerTimer::VisibilityOver(tag));
        if let Some(subscription) = self.consumers.get_mut(&delivery.consumer) {
            subscription.unacknowledged.remove(&tag);
        }
        Some(delivery)
    }
}

impl Relay for Broker {
    fn ids(message: &Message) -> Vec<MessageId> {
        if let Message::Deliver { id, .. } = message { vec![*id] } else { Vec::new() }
    }

    fn is_durable(&self) -> bool {
        self.options.durability == Durability::Durable
    }
}

impl Process for Broker {
    type Message = Message;
    type Timer = BrokerTimer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.report_capacity(ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let was_silent = self.end_silence(from);
        match message {
            Message::Publish { incarnation, .. } if incarnation != self.incarnation => {
                ctx.send(from, Message::Restarted(self.incarnation));
            }
            Message::Publish { id, number, first_open, .. } => {
                self.on_publish(Item { id, number }, first_open, ctx);
            }
            Message::Subscribe(session) => self.on_subscribe(from, session, ctx),
            Message::Acknowledge(tag) => self.on_acknowledge(tag, ctx),
            _ => {}
        }
        if was_silent {
            self.hand_out(ctx);
        }
    }

    /// [`BrokerTimer::VisibilityOver`] is enabled while the delivery is not acknowledged.
    fn on_timer(&mut self, timer: BrokerTimer, ctx: &mut Context<Self>) {
        match timer {
            BrokerTimer::VisibilityOver(tag) if self.options.guarantee == Guarantee::ExactlyOnce => {
                self.repeated += 1;
                self.deliver(vec![tag], ctx);
            }
            BrokerTimer::VisibilityOver(tag) => self.on_visibility_over(tag, ctx),
            BrokerTimer::Sync => self.sync(ctx),
        }
    }

    /// The new incarnation is stable before it is sent.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        let last: Option<u64> = ctx.read(INCARNATION).expect("the incarnation was written as a number");
        self.incarnation = last.unwrap_or(0) + 1;
        self.recover(ctx);
        self.report_capacity(ctx);
        self.report_gauges(ctx);
        ctx.write(INCARNATION, &self.incarnation);
        ctx.sync();
        ctx.broadcast(&self.connected, Message::Restarted(self.incarnation));
    }

    fn status(&self) -> Option<netsplit::process::Status> {
        Some(crate::queue::status::of_broker(self))
    }
}
