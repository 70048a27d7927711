//! The released part whose messages are numbers. [`MessageQueue`](super::MessageQueue) replaces it, and builds on its request.

use super::{Broker, Guarantee, Message, MessageId, Parameters, Tag, subscription};
use netsplit::client::{Reply, RequestId};
use netsplit::prelude::*;
use netsplit::process::Value;
use netsplit::service::{AnyMessage, Exchange, Node};
use netsplit::simulation::Engine;
use netsplit_models_common::part::expect_valid;

/// Adds a broker called `name`. The parameters of producers and consumers have no effect.
///
/// # Panics
/// Panics if a parameter is out of range, or if the guarantee is exactly once, which only the model's own consumers can keep.
// Inline, so that only its users compile these processes.
#[inline]
#[track_caller]
pub fn add(sim: &mut Engine, name: &str, parameters: &Parameters) -> NodeId {
    let broker = broker(name, parameters);
    sim.add_part(|sim| sim.add(name, broker)).id()
}

#[track_caller]
pub(super) fn broker(name: &str, parameters: &Parameters) -> Broker {
    expect_valid(name, parameters.validate());
    let is_offered = parameters.guarantee != Guarantee::ExactlyOnce;
    assert!(is_offered, "{name}: guarantee is exactly_once: expected at_most_once or at_least_once");
    Broker::new(parameters.broker())
}

/// Returns whether all brokers are up, and all their messages are acknowledged.
pub fn is_empty(world: &World) -> bool {
    let is_empty = |broker: &Broker| broker.line().len() + broker.handed_out().len() == 0;
    world.nodes_of::<Broker>().all(|broker| world.get(broker).is_some_and(is_empty))
}

/// Publishes a message. The attempts of one call add it at most once.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct Publish {
    pub(super) message: u64,
    /// The incarnation of the broker, as far as this call knows it.
    pub(super) incarnation: u64,
}

/// The broker has refused a message, because it is at its capacity.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct Full;

impl std::fmt::Display for Full {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("the queue is full")
    }
}

impl std::error::Error for Full {}

impl Publish {
    /// Returns the request to publish `message`.
    pub fn new(message: u64) -> Self {
        Publish { message, incarnation: 0 }
    }
}

impl Exchange for Publish {
    type Output = Result<(), Full>;

    fn message(&self, RequestId { client, operation: number }: RequestId) -> AnyMessage {
        let id = MessageId { client, operation: self.message };
        AnyMessage::new(Message::Publish { id, number, first_open: 0, incarnation: self.incarnation })
    }

    fn is_reply(message: &AnyMessage) -> bool {
        matches!(
            message.downcast_ref(),
            Some(Message::Confirmed(_) | Message::Rejected(_) | Message::Restarted(_))
        )
    }

    fn reply(&mut self, _: RequestId, broker: NodeId, message: &AnyMessage) -> Option<Reply<AnyMessage>> {
        let reply = match *message.downcast_ref()? {
            Message::Confirmed(id) if id.operation == self.message => Reply::Done(Ok(())),
            Message::Rejected(id) if id.operation == self.message => Reply::Rejected(Err(Full)),
            Message::Restarted(incarnation) if incarnation > self.incarnation => {
                self.incarnation = incarnation;
                Reply::Redirect(broker)
            }
            _ => return None,
        };
        Some(reply.map(AnyMessage::new))
    }
}

/// An async node as a consumer of a broker. A node has one subscription for each broker.
#[derive(Debug)]
pub struct Subscription<S = ()> {
    inner: subscription::Subscription<(), S>,
}

/// A message that a consumer has received, and has not acknowledged.
#[derive(Debug)]
#[must_use = "a message is delivered again unless it is acknowledged"]
pub struct Delivery {
    /// The message.
    pub message: u64,
    tag: Tag,
}

impl<S: Value> Subscription<S> {
    /// Begins a new session with the broker, which takes back the messages of earlier ones. Its number is in the node's record
    /// `queue session`.
    pub async fn new(node: Node<S>, broker: NodeId) -> Self {
        Subscription { inner: subscription::Subscription::new(node, broker).await }
    }

    /// Waits for the next message.
    pub async fn recv(&mut self) -> Delivery {
        let (id, tag, _) = self.inner.next().await;
        Delivery { message: id.operation, tag }
    }

    /// Tells the broker that a message is processed. If this is late or lost, the message is delivered again, unless the guarantee is at
    /// most once.
    pub fn acknowledge(&self, delivery: Delivery) {
        self.inner.node.send(self.inner.broker, Message::Acknowledge(delivery.tag));
    }
}
