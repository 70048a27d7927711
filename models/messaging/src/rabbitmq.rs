//! A routing broker: publishers send messages to an exchange, which routes them to queues, and consumers acknowledge them.
//!
//! The protocol is AMQP 0-9-1 with the extensions of RabbitMQ 4.3; names are theirs. A publisher does not know the queues. It
//! gives each message a *routing key*, and [`ExchangeType`] says which *binding keys* match it. Each queue that is bound with
//! one of them gets a copy.
//!
//! ```text
//! publisher         node (leader)          followers         consumer
//!    | Publish         |                       |                |
//!    |---------------->| AppendEntries         |                |
//!    |                 |---------------------->|                |
//!    |                 |              Appended |                |
//!    |         Confirm |<----------------------|                |
//!    |<----------------| Deliver               |                |
//!    |                 |--------------------------------------->| (processing)
//!    |                 |                       |            Ack |
//!    |                 |<---------------------------------------|
//! ```
//!
//! **Quorum queues.** Every node of the cluster has a replica of the queues. They are a state machine over a replicated log,
//! as in RabbitMQ: [`VirtualHost`] applies the commands of `rabbit_fifo`, and [`raft`] replicates them. A message is confirmed
//! when a majority has it, so it survives the loss of any minority. With one node, this is a durable classic queue: while the
//! node is down, nobody can use it.
//!
//! **Acknowledgement.** At most `prefetch` messages of a consumer are unacknowledged. They return to the queue when its connection
//! is lost, or when it refuses them with `requeue`. The two types of queues treat them differently:
//!
//! | | quorum queue | classic queue |
//! |---|---|---|
//! | order | first, in the order of their return | at their old positions |
//! | after more than `delivery_limit` failed deliveries | becomes a dead letter | is delivered again |
//! | not acknowledged within `consumer_timeout` | returns, and the consumer is cancelled | stays with its consumer |
//!
//! A refusal with `basic.reject` is a failed delivery, and so is a lost connection; `basic.nack` is none. RabbitMQ 4.2 counts every
//! return, and closes the channel of a consumer after the timeout, which returns all its messages: see [`Version`].
//!
//! **Connections.** Publishers and consumers have [TCP connections](netsplit_models_common::transport) to the nodes, so a short cut
//! makes messages late. When the process of a consumer is killed, its operating system closes the connection, and its messages return
//! at once. When it is frozen, its machine is gone or the network is cut, the broker hears nothing, and waits for two to three times
//! `heartbeat`, which is 60 s. When a node is killed, its publishers send their unconfirmed messages to the next one, and the other
//! nodes elect a leader at once. When it falls silent, publishers wait for `confirm_timeout`, and nodes for `election_timeout`. Nodes
//! talk to each other over TCP, too, and replace a silent connection after `net_ticktime`. Until then, a node that was cut off hears
//! from the others only with their next retransmission.
//!
//! **Limits.** A queue with `max_length` drops its oldest message when it is full, or refuses new ones, so that their publisher tries
//! again later. With `single_active_consumer`, one consumer gets all messages of a queue, and the others wait until it is gone. Without a
//! prefetch limit, the first consumer gets the whole backlog, and may run out of `memory`.
//!
//! **Automatic acknowledgement** has no prefetch limit, either, and loses what a consumer has not processed when it fails.
//!
//! **Dead letters** are messages that fail too often, expire in the queue, are refused for good, or do not fit in any more. They move to the dead-letter
//! queue, if there is one, or are dropped.
//!
//! **Liveness.** A connected majority of the nodes keeps confirming messages. After all repairs, the other nodes catch up, and every
//! message leaves its queue.
//!
//! **At least once.** A publisher that gets no confirm publishes again, and the queue may have the message twice. A consumer
//! whose acknowledgement is lost gets the message again.
//!
//! **Unroutable messages** are confirmed, too: the broker has done all it can. With `mandatory`, the publisher gets them back
//! instead. (RabbitMQ returns and confirms them.)
//!
//! Here all queues share one log and one leader, so a dead letter moves in one step. RabbitMQ has a log for each queue, and by
//! default can lose a dead letter on its way. A client is connected to all nodes, and the leader answers it. A real one is
//! connected to one node, which passes on all messages, and holds them while there is no leader.
//! Two nodes have a connection for the requests of each, where Erlang has one for both.
//!
//! Sources: the specification of AMQP 0-9-1, section 3.1.3 on exchanges; the guides of RabbitMQ 4.3 to confirms, consumers, quorum
//! queues, heartbeats, net ticks, queue length limits and dead letter exchanges; `rabbit_fifo.erl`, and `ra_server_proc.erl` of its
//! library `ra`.
//!
//! Left out: streams, priorities and transactions.

mod checks;
mod consumer;
mod exchange;
pub mod parameters;
mod publisher;
mod queue;
mod virtual_host;

pub use checks::{
    Confirmed, Hands, confirmed_messages_stay, consumers_lose_nothing, count_lost, count_repeated,
};
pub use consumer::Consumer;
pub use exchange::ExchangeType;
pub use parameters::{Mistake, Overflow, Parameters, RabbitMq, Version};
pub use publisher::Publisher;
pub use virtual_host::{Command, READY, VirtualHost};

use crate::raft;
use netsplit::client::{Protocol, Reply, RequestId, Workload};
use netsplit::prelude::*;
use netsplit_models_common::transport::Frame;
use std::sync::Arc;

/// Identifies a delivery of a message to a consumer. Later ones have greater tags.
pub type DeliveryTag = u64;

/// The messages between publishers, consumers and nodes. The first ones are methods of AMQP's class `basic`.
#[derive(Clone, Hash, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub enum Message {
    /// `basic.publish`
    Publish { id: RequestId, routing_key: String },
    /// `basic.ack` to a publisher: a majority of the nodes has the message, in each queue that gets it.
    Confirm(RequestId),
    /// `basic.nack` to a publisher: a queue is full. It publishes the message again after `confirm_timeout`.
    Full(RequestId),
    /// `basic.return`: no queue gets the message, and it is mandatory.
    Return(RequestId),
    /// `basic.consume`: asks for the messages of a queue, on a channel. Sent again and again.
    Consume { consumer: NodeId, channel: u64, queue: String },
    /// `basic.deliver`
    Deliver { delivery_tag: DeliveryTag, redelivered: bool, channel: u64, id: RequestId },
    /// `basic.ack` from a consumer: it has processed the message.
    Ack(DeliveryTag),
    /// `basic.nack`: it cannot process the message.
    Nack { delivery_tag: DeliveryTag, requeue: bool },
    /// `basic.reject`: it has failed to process the message.
    Reject { delivery_tag: DeliveryTag, requeue: bool },
    /// From the operating system of a consumer that was to get this delivery: its process has ended, and its connection is closed.
    Closed(DeliveryTag),
    /// From the leader to itself: its connection with this client is over.
    Disconnected(NodeId),
    /// A heartbeat frame: the connection of this client works.
    Heartbeat(NodeId),
    /// From the leader to itself: this delivery should be acknowledged by now.
    ConsumerTimeout(DeliveryTag),
    /// From the leader to itself: this consumer should have sent a heartbeat by now.
    HeartbeatTimeout(NodeId),
    /// From the leader to itself: the time to live of the message with this position is over.
    Expired(u64),
    /// A request or an answer of Raft, on the connection between two nodes.
    Raft(Box<raft::Rpc<VirtualHost>>),
    /// One of the others, on a connection.
    Frame(Box<Frame<Message>>),
}

netsplit_models_common::framed!(Message:
    Publish { id, routing_key }, Confirm(id), Full(id), Return(id), Consume { consumer, channel, queue },
    Deliver { delivery_tag, redelivered, channel, id }, Ack(tag), Nack { delivery_tag, requeue }, Reject { delivery_tag, requeue },
    Closed(tag), Disconnected(client), Heartbeat(client), ConsumerTimeout(tag), HeartbeatTimeout(consumer),
    Expired(position); transparent Raft
);

/// A node of the cluster, with a replica of all queues.
pub type Node = raft::Server<VirtualHost>;

/// Publisher confirms, for a [`Client`](netsplit::client::Client) that publishes without a connection.
#[derive(Clone, Debug, Hash)]
pub struct Confirms;

impl Protocol for Confirms {
    type Message = raft::Message<VirtualHost>;
    type Operation = String;
    type Response = RequestId;

    fn request(&self, id: RequestId, routing_key: &String) -> Self::Message {
        raft::Message::Client(Message::Publish { id, routing_key: routing_key.clone() })
    }

    fn reply(message: &Self::Message) -> Option<(RequestId, Reply<RequestId>)> {
        match *message {
            raft::Message::Client(Message::Confirm(id)) => Some((id, Reply::Done(id))),
            raft::Message::Client(Message::Return(id)) => Some((id, Reply::Rejected(id))),
            _ => None,
        }
    }

    /// A message is returned only if no binding matches it.
    fn is_refusal(_: &RequestId) -> bool {
        true
    }
}

/// Messages with the routing keys of the parameters.
#[derive(Clone, Debug, Hash)]
pub struct RoutingKeys(Arc<Parameters>);

impl RoutingKeys {
    /// Creates the workload.
    pub fn new(options: Arc<Parameters>) -> Self {
        RoutingKeys(options)
    }
}

impl Workload for RoutingKeys {
    type Operation = String;

    fn next(&mut self, id: RequestId, _: &mut netsplit::client::Draws<'_>) -> String {
        self.0.routing_key(id).clone()
    }
}
