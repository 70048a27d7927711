//! The states of the broker, the consumers and the producers in words.

use super::{Broker, Consumer, Producer};
use netsplit::prelude::*;
use netsplit_models_common::words::counted;

pub(super) fn of_broker(broker: &Broker) -> Status {
    let (waiting, handed_out) = (broker.line().len(), broker.handed_out().len());
    if waiting + handed_out == 0 {
        return Status::routine("has an empty queue");
    }

    let verb = if broker.protocol.is_full() { "is full:" } else { "has" };
    Status::routine(format_args!("{verb} {} waiting, {handed_out} handed out", counted(waiting, "message")))
}

pub(super) fn of_consumer(consumer: &Consumer) -> Status {
    let Some((_, served)) = consumer.protocol.in_hand.front() else { return Status::routine("is ready") };
    let prefetched = consumer.protocol.in_hand.len() - 1;

    let mut text = format!("works on {served:?}");
    text.extend((prefetched > 0).then(|| format!(", holds {prefetched} more")));
    Status::routine(text)
}

pub(super) fn of_producer(producer: &Producer) -> Status {
    Status::routine(match producer.open().len() {
        0 => "is idle".to_string(),
        count => format!("waits for {}", counted(count, "confirmation")),
    })
}
