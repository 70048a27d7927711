//! The broker: keeps messages in line, hands them out, and waits for acknowledgements.
//!
//! The guarantees differ in what a durable broker writes to its log before it hands out a message. At most once: that
//! the message is forgotten. Exactly once: which consumer gets it. At least once: nothing, so after a crash all
//! unacknowledged messages are in line again.

mod delivery;
mod log;

use crate::queue::{BrokerOptions, Confirm, Guarantee, Known, Message, MessageId, Tag, Window};
pub(crate) use log::LogEntry;
use log::{Item, Status};
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, LargeSet, Map};
use std::collections::VecDeque;

/// A process that can run these rules.
pub(crate) trait Node: Process<Message = Message, Timer = BrokerTimer> {
    /// Lets the node look at the broker between an assignment and its sync. No rule depends on it.
    fn on_assigned(broker: &Broker, ctx: &mut Context<Self>);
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
pub(crate) struct Delivery {
    pub item: Item,
    pub consumer: NodeId,
}

/// A consumer that has subscribed.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Subscription {
    session: u64,
    unacknowledged: LargeSet<Tag>,
    /// Whether it has missed a visibility timeout, and has sent nothing since. It may be down.
    is_silent: bool,
}

/// The name of the record with the incarnation.
const INCARNATION: &str = "incarnation";

/// The broker.
#[derive(Clone, Hash)]
pub(crate) struct Broker {
    pub options: BrokerOptions,
    pub incarnation: u64,
    /// The number of tags that this incarnation has used.
    pub tags: u64,
    pub line: VecDeque<Item>,
    pub handed_out: LargeMap<Tag, Delivery>,
    pub consumers: Map<NodeId, Subscription>,
    /// The consumers that it tells of a restart, as a broken connection would. Others subscribe again with their next heartbeat.
    pub connected: Vec<NodeId>,
    pub last_served: Option<NodeId>,
    pub publications: Map<NodeId, Window<u64, Status>>,
    /// Publications that are answered after the next sync.
    pub unanswered: Vec<(MessageId, Status)>,
    /// Whether [`BrokerTimer::Sync`] is set.
    pub syncs_soon: bool,
}

impl Broker {
    /// Creates a broker.
    pub(crate) fn new(options: BrokerOptions) -> Self {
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
        }
    }

    pub(crate) fn is_full(&self) -> bool {
        let held = self.line.len() + self.handed_out.len();
        self.options.capacity > 0 && held >= self.options.capacity
    }

    pub(crate) fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<impl Node>) {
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
    pub(crate) fn on_timer(&mut self, timer: BrokerTimer, ctx: &mut Context<impl Node>) {
        match timer {
            BrokerTimer::VisibilityOver(tag) if self.options.guarantee == Guarantee::ExactlyOnce => {
                self.deliver(vec![tag], ctx);
            }
            BrokerTimer::VisibilityOver(tag) => self.on_visibility_over(tag, ctx),
            BrokerTimer::Sync => self.sync(ctx),
        }
    }

    /// After a crash and [`Broker::recover`], begins a new incarnation, which is stable before it is sent.
    pub(crate) fn begin_incarnation(&mut self, ctx: &mut Context<impl Node>) {
        let last: Option<u64> = ctx.read(INCARNATION).expect("the incarnation was written as a number");
        self.incarnation = last.unwrap_or(0) + 1;
        ctx.write(INCARNATION, &self.incarnation);
        ctx.sync();
        ctx.broadcast(&self.connected, Message::Restarted(self.incarnation));
    }

    /// Enabled in the incarnation that the publication is for. A repetition gets the same answer again, as the first
    /// one may be lost.
    fn on_publish(&mut self, item: Item, first_open: u64, ctx: &mut Context<impl Node>) {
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
    fn on_subscribe(&mut self, consumer: NodeId, session: u64, ctx: &mut Context<impl Node>) {
        if !self.is_new_session(consumer, session) {
            return;
        }

        let tags = self.handed_out_to(consumer);
        let unacknowledged = tags.iter().copied().collect();
        self.consumers.insert(consumer, Subscription { session, unacknowledged, is_silent: false });
        if self.options.guarantee == Guarantee::ExactlyOnce {
            self.deliver(tags, ctx);
        } else {
            for tag in tags.into_iter().rev() {
                self.take_back(tag, ctx);
            }
        }
        self.hand_out(ctx);
    }

    pub(crate) fn is_new_session(&self, consumer: NodeId, session: u64) -> bool {
        self.consumers.get(&consumer).is_none_or(|known| known.session < session)
    }

    /// Returns the deliveries that a consumer has not acknowledged, the oldest first.
    pub(crate) fn handed_out_to(&self, consumer: NodeId) -> Vec<Tag> {
        let deliveries = self.handed_out.iter().filter(|(_, delivery)| delivery.consumer == consumer);
        deliveries.map(|(&tag, _)| tag).collect()
    }

    /// Enabled while the delivery is not acknowledged. The log entry is not synced: if it is lost in a crash, the
    /// message is delivered again, which at least once and exactly once allow. With at most once, the entry was written
    /// when the message was handed out.
    fn on_acknowledge(&mut self, tag: Tag, ctx: &mut Context<impl Node>) {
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

    /// Enabled while the delivery is not acknowledged. Puts the message back at the front of the line. With at most once, it is lost.
    fn take_back(&mut self, tag: Tag, ctx: &mut Context<impl Node>) {
        let Some(Delivery { item, .. }) = self.release(tag, ctx) else { return };
        if self.options.guarantee != Guarantee::AtMostOnce {
            self.line.push_front(item);
        }
    }

    /// Enabled while the delivery is not acknowledged, except with exactly once.
    fn on_visibility_over(&mut self, tag: Tag, ctx: &mut Context<impl Node>) {
        self.begin_silence(tag);
        self.take_back(tag, ctx);
        self.hand_out(ctx);
    }

    /// Notes that the consumer of a delivery has missed its visibility timeout.
    pub(crate) fn begin_silence(&mut self, tag: Tag) {
        let consumer = self.handed_out[&tag].consumer;
        self.consumers.get_mut(&consumer).expect("it has got a delivery").is_silent = true;
    }

    /// Notes a message from a node, and returns whether that is a consumer that was silent.
    fn end_silence(&mut self, from: NodeId) -> bool {
        self.consumers.get_mut(&from).is_some_and(|subscription| std::mem::take(&mut subscription.is_silent))
    }

    /// Ends a delivery, and gives its credit back to the consumer.
    pub(crate) fn release(&mut self, tag: Tag, ctx: &mut Context<impl Node>) -> Option<Delivery> {
        let delivery = self.handed_out.remove(&tag)?;
        ctx.cancel_timer(&BrokerTimer::VisibilityOver(tag));
        if let Some(subscription) = self.consumers.get_mut(&delivery.consumer) {
            subscription.unacknowledged.remove(&tag);
        }
        Some(delivery)
    }
}
