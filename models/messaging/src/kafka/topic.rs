//! Kafka as a part of your own simulation.

use super::cluster::Cluster;
use super::{Acks, Broker, Message, OffsetAndEpoch, Parameters, Partition, Record};
use netsplit::client::{Reply, RequestId};
use netsplit::prelude::*;
use netsplit::process::Value;
use netsplit::service::{AnyMessage, Exchange, Node, PendingCall};
use netsplit::simulation::{Engine, Group, Nodes};
use netsplit_models_common::part::{self, Carrier, Data, Parcel};
use std::fmt;
use std::marker::PhantomData;

/// The handle of a Kafka cluster with one topic of records `M`.
///
/// Calls use no TCP connections and no consumer group: a consumer keeps its own position. A broker panics if it has no such partition.
#[derive(Clone, Debug, Hash)]
pub struct Topic<M> {
    brokers: Group,
    records: PhantomData<M>,
}

impl<M: Clone> Copy for Topic<M> {}

/// The brokers.
impl<M> Nodes for Topic<M> {
    fn ids(&self) -> Vec<NodeId> {
        self.brokers.ids()
    }
}

impl<M: Data> Topic<M> {
    /// Adds the brokers `name-0`, `name-1` and so on, and `name-controller`. They bring the check that no acknowledged record is lost, and
    /// the target `name-leader` for the first partition. The parameters of producers and consumers have no effect.
    ///
    /// # Panics
    /// Panics if a parameter is out of range, or if another part has this name.
    #[track_caller]
    pub fn add(sim: &mut Engine, name: &str, parameters: &Parameters) -> Self {
        part::expect_valid(name, parameters.validate());
        let brokers = parameters.add_brokers(sim, name, &format!("{name}-controller"), Carrier::<_, M>::new);
        let cluster = Cluster { controller: sim.world().ids().last(), broker: Self::broker };

        let nodes: Vec<NodeId> = brokers.iter().copied().chain(cluster.controller).collect();
        sim.declare_part(name, nodes, move || {
            let mut checks = cluster.checks();
            checks.add_target("leader", move |world| cluster.elected(world, 0));
            checks
        });
        Topic { brokers: Group::new(brokers), records: PhantomData }
    }

    /// Appends a record to a partition, and returns when it is committed (`acks=all`). A retry may append it again.
    #[track_caller]
    pub fn produce<S: Value>(
        self,
        node: Node<S>,
        partition: Partition,
        record: M,
    ) -> PendingCall<ProduceCall<M>> {
        node.call(self, ProduceCall { partition, record })
    }

    /// Reads the committed records of a partition from a position on, and returns them with the next position. The first position is the
    /// default one. The call times out if there are no such records.
    #[track_caller]
    pub fn fetch<S: Value>(
        self,
        node: Node<S>,
        partition: Partition,
        position: OffsetAndEpoch,
    ) -> PendingCall<FetchCall<M>> {
        node.call(self, FetchCall { partition, position, records: PhantomData })
    }

    /// Returns the topic called `name`, for properties.
    ///
    /// # Panics
    /// Panics if no topic has this name and this type.
    #[track_caller]
    pub fn find(world: &World, name: &str) -> Self {
        Topic { brokers: part::find::<Self, Carrier<Broker, M>>(world, name), records: PhantomData }
    }

    /// Returns the leader of a partition, as the controller knows it.
    pub fn leader(self, world: &World, partition: Partition) -> Option<NodeId> {
        self.cluster().elected(world, partition)
    }

    /// Returns the records that consumers can fetch from a partition, or `None` while its leader or the controller is missing. A new
    /// leader lacks the latest ones until its followers have fetched.
    pub fn records(self, world: &World, partition: Partition) -> Option<Vec<&M>> {
        let (leader, replica) = self.cluster().leader(world, partition)?;
        let broker = world.get::<Carrier<Broker, M>>(leader)?;
        let committed = &replica.log().records()[..replica.high_watermark() as usize];
        Some(committed.iter().filter_map(|record| broker.payload(record.id)).collect())
    }

    fn broker(world: &World, node: NodeId) -> Option<&Broker> {
        world.get(node).map(Carrier::<Broker, M>::process)
    }

    fn cluster(self) -> Cluster {
        // The controller is added right after the brokers.
        let controller = self.ids().last().map(|last| NodeId::new(last.index() + 1));
        Cluster { controller, broker: Self::broker }
    }
}

/// The request of [`Topic::produce`].
#[derive(Clone, Hash)]
pub struct ProduceCall<M> {
    partition: Partition,
    record: M,
}

impl<M: fmt::Debug> fmt::Debug for ProduceCall<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Produce").field(&self.partition).field(&self.record).finish()
    }
}

impl<M: Value> Exchange for ProduceCall<M> {
    type Output = ();

    fn message(&self, id: RequestId) -> AnyMessage {
        let records = vec![Record { id, key: 0, leader_epoch: 0 }];
        let produce =
            Message::Produce { partition: self.partition, acks: Acks::All, is_idempotent: false, records };
        Parcel::pack(produce, vec![(id, self.record.clone())])
    }

    fn is_reply(message: &AnyMessage) -> bool {
        message.downcast_ref::<Message>().is_some()
    }

    fn reply(&mut self, id: RequestId, _: NodeId, message: &AnyMessage) -> Option<Reply<AnyMessage>> {
        match message.downcast_ref()? {
            Message::ProduceResponse { sequence, .. } if *sequence == id.operation => {
                Some(Reply::Done(AnyMessage::new(())))
            }
            other => redirect(self.partition, other),
        }
    }
}

/// The request of [`Topic::fetch`].
#[derive(Clone, Hash)]
pub struct FetchCall<M> {
    partition: Partition,
    position: OffsetAndEpoch,
    records: PhantomData<M>,
}

impl<M> fmt::Debug for FetchCall<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Fetch").field(&self.partition).field(&self.position).finish()
    }
}

impl<M: Value> Exchange for FetchCall<M> {
    type Output = (Vec<M>, OffsetAndEpoch);

    fn message(&self, _: RequestId) -> AnyMessage {
        let FetchCall { partition, position, .. } = *self;
        AnyMessage::new(Message::Fetch { partition, leader_epoch: None, position })
    }

    fn is_reply(packed: &AnyMessage) -> bool {
        Parcel::<Message, M>::unpack(packed).is_some()
    }

    fn reply(&mut self, _: RequestId, _: NodeId, packed: &AnyMessage) -> Option<Reply<AnyMessage>> {
        let (message, payloads) = Parcel::<Message, M>::unpack(packed)?;
        let asked = (&self.partition, &self.position);
        let next = match message {
            Message::FetchResponse { partition, position, records, .. } if (partition, position) == asked => {
                let offset = position.offset + records.len() as u64;
                OffsetAndEpoch { offset, epoch: records.last()?.leader_epoch }
            }
            // After an unclean election, the consumer goes back to the last record that the leader has, too.
            Message::DivergingEpoch { partition, position, end, .. } if (partition, position) == asked => {
                *end
            }
            other => return redirect(self.partition, other),
        };

        let records: Vec<M> = payloads.iter().map(|(_, record)| record.clone()).collect();
        Some(Reply::Done(AnyMessage::new((records, next))))
    }
}

/// Returns the redirect in a message about a partition.
fn redirect<T>(of: Partition, message: &Message) -> Option<Reply<T>> {
    match *message {
        Message::NotLeaderOrFollower { partition, leader } if partition == of => leader.map(Reply::Redirect),
        _ => None,
    }
}
