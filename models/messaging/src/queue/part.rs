//! The queue as a part of your own simulation: [`add`] its broker, call it with [`Publish`], and consume with a [`Subscription`].
//!
//! A message is a number that identifies it, such as the number of an order. The properties of the model are about its own producers and
//! consumers, so the part brings none. [`is_empty`] helps to write yours.

use super::{Broker, Guarantee, Known, Message, MessageId, Parameters, Tag, Window};
use netsplit::client::{Reply, RequestId};
use netsplit::prelude::*;
use netsplit::process::Value;
use netsplit::service::{AnyMessage, Exchange, Node};
use netsplit::simulation::Engine;
use std::time::Duration;

/// Adds a broker called `name`. The parameters of producers and consumers have no effect.
///
/// # Panics
/// Panics if a parameter is out of range, or if the guarantee is exactly once, which only the model's own consumers can keep.
#[track_caller]
pub fn add(sim: &mut Engine, name: &str, parameters: &Parameters) -> NodeId {
    if let Err(error) = parameters.validate() {
        panic!("{name}: {error}");
    }
    let is_offered = parameters.guarantee != Guarantee::ExactlyOnce;
    assert!(is_offered, "{name}: guarantee is exactly_once: expected at_most_once or at_least_once");
    sim.add_part(|sim| sim.add(name, Broker::new(parameters.broker()))).id()
}

/// Returns whether all brokers are up, and all their messages are acknowledged.
pub fn is_empty(world: &World) -> bool {
    let is_empty = |broker: &Broker| broker.line().len() + broker.handed_out().len() == 0;
    world.nodes_of::<Broker>().all(|broker| world.get(broker).is_some_and(is_empty))
}

/// Publishes a message. The attempts of one call add it at most once.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct Publish {
    message: u64,
    /// The incarnation of the broker, as far as this call knows it.
    incarnation: u64,
}

/// The broker has refused a message, because it is at its capacity.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct Full;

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
    node: Node<S>,
    broker: NodeId,
    session: u64,
    /// Recognises the copies that the network makes.
    deliveries: Window<Tag, ()>,
}

/// A message that a consumer has received, and has not acknowledged.
#[derive(Debug)]
#[must_use = "a message is delivered again unless it is acknowledged"]
pub struct Delivery {
    /// The message.
    pub message: u64,
    tag: Tag,
}

/// The interval at which an idle consumer subscribes again: a broker forgets its consumers in a crash.
const HEARTBEAT: Duration = milliseconds(500);

impl<S: Value> Subscription<S> {
    /// Begins a new session with the broker, which takes back the messages of earlier ones. Its number is in the node's record
    /// `queue session`.
    pub async fn new(node: Node<S>, broker: NodeId) -> Self {
        const SESSION: &str = "queue session";
        let session = node.read(SESSION).expect("the session was written as a number").unwrap_or(0u64) + 1;
        node.write(SESSION, &session);
        node.sync().await;
        node.send(broker, Message::Subscribe(session));
        Subscription { node, broker, session, deliveries: Window::default() }
    }

    /// Waits for the next message.
    pub async fn recv(&mut self) -> Delivery {
        let Subscription { node, broker, .. } = *self;
        loop {
            match node.timeout(HEARTBEAT, node.recv_if(move |from, _| from == broker)).await {
                Ok((_, Message::Deliver { id, tag, first_open, session })) if session == self.session => {
                    self.deliveries.settle_below(first_open);
                    if self.deliveries.get(tag) == Known::New {
                        self.deliveries.set(tag, ());
                        return Delivery { message: id.operation, tag };
                    }
                }
                Ok(_) => {}
                Err(_) => node.send(broker, Message::Subscribe(self.session)),
            }
        }
    }

    /// Tells the broker that a message is processed. If this is late or lost, the message is delivered again, unless the guarantee is at
    /// most once.
    pub fn acknowledge(&self, delivery: Delivery) {
        self.node.send(self.broker, Message::Acknowledge(delivery.tag));
    }
}
