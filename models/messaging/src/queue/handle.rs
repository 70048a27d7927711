//! The queue as a part of your own simulation.

use super::{Broker, Guarantee, Message, Parameters, Subscription, guarantees};
use netsplit::client::{Reply, RequestId};
use netsplit::prelude::*;
use netsplit::process::Value;
use netsplit::service::{AnyMessage, Exchange, Node, PendingCall};
use netsplit::simulation::{Engine, Nodes};
use netsplit_models_common::part::{self, Carrier, Data, Parcel};
use std::fmt;
use std::marker::PhantomData;

/// The handle of a broker with messages `M`.
#[derive(Clone, Debug, Hash)]
pub struct MessageQueue<M> {
    broker: NodeId,
    messages: PhantomData<M>,
}

impl<M: Clone> Copy for MessageQueue<M> {}

impl<M> Nodes for MessageQueue<M> {
    fn ids(&self) -> Vec<NodeId> {
        vec![self.broker]
    }
}

impl<M: Data> MessageQueue<M> {
    /// Adds a broker called `name`, with the checks of its guarantee. The parameters of producers and consumers have no effect.
    ///
    /// # Panics
    /// Panics if a parameter is out of range, if another part has this name, or if the guarantee is exactly once, which only the model's
    /// own consumers can keep.
    #[track_caller]
    pub fn add(sim: &mut Engine, name: &str, parameters: &Parameters) -> Self {
        part::expect_valid(name, parameters.validate());
        let is_offered = parameters.guarantee != Guarantee::ExactlyOnce;
        assert!(is_offered, "{name}: guarantee is exactly_once: expected at_most_once or at_least_once");

        let process = Carrier::<_, M>::new(Broker::new(parameters.broker()));
        let broker = sim.add_part(|sim| sim.add(name, process)).id();

        let options = parameters.broker();
        sim.declare_part(name, broker, move || guarantees::checks::<M>(broker, &options));
        MessageQueue { broker, messages: PhantomData }
    }

    /// Publishes a message, and returns `Ok(())` or `Err(`[`Full`]`)`. The attempts of one call add it at most once, unless a volatile
    /// broker crashes between them.
    #[track_caller]
    pub fn publish<S: Value>(self, node: Node<S>, message: M) -> PendingCall<Publication<M>> {
        node.call(self, Publication { message, incarnation: 0 })
    }

    /// Makes the node a consumer. This ends its earlier subscription to the queue, whose messages the broker takes back. It uses the
    /// record `queue session` in the node's storage.
    pub async fn subscribe<S: Value>(self, node: Node<S>) -> Subscription<M, S> {
        Subscription::new(node, self.broker).await
    }

    /// Returns the queue called `name`, for properties.
    ///
    /// # Panics
    /// Panics if no queue has this name and this type.
    #[track_caller]
    pub fn find(world: &World, name: &str) -> Self {
        let broker = part::find::<Self, Carrier<Broker, M>>(world, name).ids()[0];
        MessageQueue { broker, messages: PhantomData }
    }

    /// Returns the node of the broker.
    pub fn broker(self) -> NodeId {
        self.broker
    }

    /// Returns the unacknowledged messages and then those that wait, or `None` while the broker is down.
    pub fn messages(self, world: &World) -> Option<Vec<&M>> {
        let broker = world.get::<Carrier<Broker, M>>(self.broker)?;
        Some(broker.process().held().filter_map(|id| broker.payload(id)).collect())
    }
}

/// The broker has refused a message, because it is at its capacity.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct Full;

impl fmt::Display for Full {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the queue is full")
    }
}

impl std::error::Error for Full {}

/// The request of [`MessageQueue::publish`].
#[derive(Clone, Hash)]
pub struct Publication<M> {
    message: M,
    /// The incarnation of the broker, as far as this call knows it.
    incarnation: u64,
}

impl<M: fmt::Debug> fmt::Debug for Publication<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Publish").field(&self.message).finish()
    }
}

impl<M: Value> Exchange for Publication<M> {
    type Output = Result<(), Full>;

    fn message(&self, id: RequestId) -> AnyMessage {
        let publish =
            Message::Publish { id, number: id.operation, first_open: 0, incarnation: self.incarnation };
        Parcel::pack(publish, vec![(id, self.message.clone())])
    }

    fn is_reply(message: &AnyMessage) -> bool {
        matches!(
            message.downcast_ref(),
            Some(Message::Confirmed(_) | Message::Rejected(_) | Message::Restarted(_))
        )
    }

    fn reply(&mut self, id: RequestId, broker: NodeId, message: &AnyMessage) -> Option<Reply<AnyMessage>> {
        let reply = match *message.downcast_ref()? {
            Message::Confirmed(answered) if answered.operation == id.operation => Reply::Done(Ok(())),
            Message::Rejected(answered) if answered.operation == id.operation => Reply::Rejected(Err(Full)),
            Message::Restarted(incarnation) if incarnation > self.incarnation => {
                self.incarnation = incarnation;
                Reply::Redirect(broker)
            }
            _ => return None,
        };
        Some(reply.map(AnyMessage::new))
    }
}
