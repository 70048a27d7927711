//! An async node as a consumer.

use super::{Known, Message, Tag, Window};
use netsplit::prelude::*;
use netsplit::process::Value;
use netsplit::service::Node;
use netsplit_models_common::part::Parcel;
use std::marker::PhantomData;
use std::time::Duration;

/// The interval at which an idle consumer subscribes again: a broker forgets its consumers in a crash.
const HEARTBEAT: Duration = milliseconds(500);

/// The name of the record with the node's last session.
const SESSION: &str = "queue session";

/// Receives the messages `M` of a queue on a node with the state `S`. See [`MessageQueue::subscribe`](super::MessageQueue::subscribe).
#[derive(Debug)]
pub struct Subscription<M, S = ()> {
    node: Node<S>,
    broker: NodeId,
    session: u64,
    /// Recognises the copies that the network makes.
    deliveries: Window<Tag, ()>,
    messages: PhantomData<M>,
}

/// A message that a consumer has received, and has not acknowledged.
#[derive(Debug)]
#[must_use = "a message is delivered again unless it is acknowledged"]
pub struct Delivery<M> {
    /// The message.
    pub message: M,
    broker: NodeId,
    tag: Tag,
}

impl<M: Value, S: Value> Subscription<M, S> {
    pub(super) async fn new(node: Node<S>, broker: NodeId) -> Self {
        let session = node.read(SESSION).expect("the session was written as a number").unwrap_or(0u64) + 1;
        node.write(SESSION, &session);
        node.sync().await;

        node.send(broker, Message::Subscribe(session));
        Subscription { node, broker, session, deliveries: Window::default(), messages: PhantomData }
    }

    /// Waits for the next message.
    pub async fn recv(&mut self) -> Delivery<M> {
        let Subscription { node, broker, .. } = *self;
        loop {
            let Ok((_, packed)) = node.timeout(HEARTBEAT, node.recv_if(move |from, _| from == broker)).await
            else {
                node.send(broker, Message::Subscribe(self.session));
                continue;
            };

            if let Some((&Message::Deliver { tag, first_open, session, .. }, payloads)) =
                Parcel::<_, M>::unpack(&packed)
                && session == self.session
            {
                self.deliveries.settle_below(first_open);
                if self.deliveries.get(tag) == Known::New {
                    self.deliveries.set(tag, ());
                    let (_, message) = payloads.first().expect("it was published through the handle");
                    return Delivery { message: message.clone(), broker, tag };
                }
            }
        }
    }

    /// Tells the broker that a message is processed. If this is late or lost, the message is delivered again, unless the guarantee is at
    /// most once.
    pub fn acknowledge(&self, delivery: Delivery<M>) {
        self.node.send(delivery.broker, Message::Acknowledge(delivery.tag));
    }
}
