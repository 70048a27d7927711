//! Bugs that can be injected into the queue, for `netsplit zoo`. Each replaces a rule of the protocol with a faulty one.
//!
//! `parameters.rs` lists them, and they reach the nodes as options. A consumer that forgets what it has processed simply runs the rules of at least once.

use super::protocol::broker::{self, Broker};
use super::protocol::consumer::{self, Consumer};
use super::{BrokerTimer, Guarantee, Known, Message, Tag};
use netsplit::prelude::*;

/// Lets a consumer handle a message, with the bug `AcknowledgesFirst` if its options say so.
pub(super) fn deliver_to_consumer(
    consumer: &mut Consumer,
    message: Message,
    ctx: &mut Context<impl consumer::Node>,
) {
    if consumer.options.acknowledges_first
        && let Message::Deliver { tag, session, .. } = message
        && session == consumer.session
        && consumer.deliveries.get(tag) == Known::New
    {
        ctx.send(consumer.broker, Message::Acknowledge(tag));
    }
    consumer.on_message(message, ctx);
}

/// Lets a broker handle a message, with the bug `RedeliversLast` if its options say so.
pub(super) fn deliver_to_broker(
    broker: &mut Broker,
    from: NodeId,
    message: Message,
    ctx: &mut Context<impl broker::Node>,
) {
    if requeues_last(broker)
        && let Message::Subscribe(session) = message
        && broker.is_new_session(from, session)
    {
        // The correct rule then finds nothing to take back.
        for tag in broker.handed_out_to(from).into_iter().rev() {
            requeue_last(broker, tag, ctx);
        }
    }
    broker.on_message(from, message, ctx);
}

/// The same for a timer.
pub(super) fn wake_broker(broker: &mut Broker, timer: BrokerTimer, ctx: &mut Context<impl broker::Node>) {
    match timer {
        BrokerTimer::VisibilityOver(tag) if requeues_last(broker) => {
            broker.begin_silence(tag);
            requeue_last(broker, tag, ctx);
            broker.hand_out(ctx);
        }
        _ => broker.on_timer(timer, ctx),
    }
}

/// The other guarantees never put a message back in line.
fn requeues_last(broker: &Broker) -> bool {
    broker.options.requeues_last && broker.options.guarantee == Guarantee::AtLeastOnce
}

fn requeue_last(broker: &mut Broker, tag: Tag, ctx: &mut Context<impl broker::Node>) {
    let delivery = broker.release(tag, ctx).expect("it is not acknowledged");
    broker.line.push_back(delivery.item);
}
