//! A partitioned log: producers append records to the partitions of a topic, and brokers replicate them.
//!
//! Kreps, Narkhede and Rao, "Kafka: a Distributed Messaging System for Log Processing", NetDB 2011, and the section on
//! replication in the documentation of Apache Kafka. Messages and parameters have the names that they have there. The rules
//! are those of a new cluster of Kafka 4.2, with its improvement proposals (KIP).
//!
//! The *key* of a record decides its partition, and only the records of one partition are in order. Each partition has one
//! *leader*, which appends records, and followers, which fetch them. The *in-sync replicas* (ISR) are the leader and all
//! followers that keep up. A record is *committed* when all of them have it; the *high watermark* is the offset up to which
//! that is so.
//!
//! ```text
//! producer           leader            follower
//!    | Produce         |                  |
//!    |---------------->| append           |
//!    |                 | FetchResponse    |
//!    |                 |----------------->| append
//!    |                 |            Fetch |
//!    |                 |<-----------------| it has all records up to the offset that it asks for
//!    | ProduceResponse | (raise the high watermark)
//!    |<----------------|                  |
//! ```
//!
//! A producer decides when a record is *acknowledged*: as soon as it is sent (`acks = "none"`), when the leader has it, or
//! when it is committed (`"all"`). The leader refuses records that are to be committed, and commits none, while fewer than
//! `min_insync_replicas` are in sync (KIP-966).
//!
//! The *controller* elects a leader among the replicas in sync when the old one sends no heartbeats. While there are fewer than
//! `min_insync_replicas`, replicas that leave the ISR are *eligible leader replicas*: nothing is committed without them, so they
//! may lead when nobody is in sync (KIP-966). A broker that was killed is not eligible, as it may have lost records that were not
//! on its disk yet. If there is no eligible replica, the partition is offline until the last leader is back. So no committed record
//! is lost. An *unclean* election takes any replica that is alive, and the others discard what it does not have.
//!
//! Leaders also change as planned, to stop a broker for an upgrade or to spread the load (`leader_change_interval`). Then, too,
//! the next one is a replica in sync. It may lack records that only the old leader has acknowledged (`acks = "leader"`), and
//! they are lost.
//!
//! **Epochs.** Each leader has an epoch, and its records carry it. Two logs with the same epoch before the same offset agree on
//! all records up to there. A follower sends both with each fetch, and truncates its log to where it diverges from the
//! leader's (KIP-101, KIP-595). The leader asks the controller to change the ISR, and names the version that it knows
//! (KIP-497). Until it has the answer, it counts a follower that joins as in sync.
//!
//! The controller stands for a replicated one (KRaft): it has a disk, and a crash only delays it. A broker syncs its log before
//! it tells anyone. Kafka does not by default, and relies on replicas that do not crash together; `storage.ignore_syncs`
//! shows the difference.
//!
//! **Consumers** form a group, which shares out the partitions. A consumer reads the committed records of its partitions from
//! their leaders, processes them in order, and commits the offset of the next one with its heartbeats to the *group
//! coordinator*. (Kafka has another request for that, and keeps the offsets in a partition of their own.) When consumers come
//! and go, the group [*rebalances*](group): others go on from the committed offsets, and process again what came after them. So
//! every record is processed at least once.
//!
//! **Connections.** All requests travel over [TCP connections](netsplit_models_common::transport), so a short cut makes them late. A
//! broker that is killed closes its connections, and refuses new ones. Nobody tells clients and followers that a broker is frozen or cut
//! off, so they wait for `request_timeout`, and connect again. A broker waits for the controller for half of `broker_session_timeout`.
//! The controller ignores a closed connection: it fences a broker only when its session is over. It sends metadata over the connection
//! of the heartbeats, where Kafka's brokers fetch it over another one.
//!
//! **No quorum guarantees progress.** The last replica in sync may be the one that fails, and a leader that reaches only the controller
//! stays in office. So liveness is checked after all faults are repaired.
//!
//! [`Topic`] adds the brokers to your own simulation.
//!
//! [`kafka_transactions`](crate::kafka_transactions) has transactions. Left out: more brokers than replicas, compaction and
//! retention. The producer's wait for a killed or frozen leader has been compared with a real server, but only with Kafka 0.9.

mod acks;
pub mod broker;
pub mod checks;
mod cluster;
pub mod consumer;
pub mod controller;
pub mod group;
pub mod leaders;
pub mod log;
#[cfg(feature = "models")]
mod model;
pub mod parameters;
pub mod producer;
pub mod replica;
mod topic;

pub use broker::Broker;
pub use consumer::Consumer;
pub use controller::Controller;
pub use group::{GroupCoordinator, GroupProtocol};
pub use log::{OffsetAndEpoch, Record};
pub use parameters::{Kafka, Mistake, Parameters};
pub use producer::Producer;
pub use replica::Replica;
pub use topic::{FetchCall, ProduceCall, Topic};

use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit_models_common::transport::Frame;
use serde::{Deserialize, Serialize};

/// The number of a partition, from zero.
pub type Partition = u64;

/// The place of a record in its partition, from zero.
pub type Offset = u64;

/// When a record is acknowledged.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Acks {
    /// When it is sent. Nobody answers the producer (`acks=0`).
    None,
    /// When the leader has it (`acks=1`).
    Leader,
    /// When all replicas in sync have it.
    All,
}

/// What the controller knows of a partition.
#[derive(Clone, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionRegistration {
    /// The brokers that have a replica. The first one that can lead does.
    pub replicas: Vec<NodeId>,
    /// The replicas in sync.
    pub isr: Set<NodeId>,
    /// The leader; none while the partition is offline.
    pub leader: Option<NodeId>,
    /// Counts the leaders.
    pub leader_epoch: u64,
    /// Counts all changes.
    pub partition_epoch: u64,
}

/// The messages between producers, brokers, consumers, the controller and the group coordinator.
#[derive(Clone, Hash, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub enum Message {
    /// From a producer. The leader skips records that it has, if the producer is idempotent.
    Produce { partition: Partition, acks: Acks, is_idempotent: bool, records: Vec<Record> },
    /// To a producer: its records up to this sequence number are acknowledged.
    ProduceResponse { partition: Partition, sequence: u64 },
    /// To a producer: its records are refused, as too few replicas are in sync.
    NotEnoughReplicas { partition: Partition },
    /// To a client: somebody else leads.
    NotLeaderOrFollower { partition: Partition, leader: Option<NodeId> },
    /// To the leader: asks for the records from a position on. Only followers name the leader's epoch.
    Fetch { partition: Partition, leader_epoch: Option<u64>, position: OffsetAndEpoch },
    /// The records from the position on.
    FetchResponse {
        partition: Partition,
        leader_epoch: u64,
        position: OffsetAndEpoch,
        records: Vec<Record>,
        high_watermark: Offset,
        /// How far consumers have read. Kafka does not send this: it lets the next leader report their lag.
        consumed: Offset,
    },
    /// The leader's log does not have the position. The records of that epoch, or of the last one before, end here.
    DivergingEpoch { partition: Partition, leader_epoch: u64, position: OffsetAndEpoch, end: OffsetAndEpoch },
    /// To the controller: the leader asks for other replicas in sync.
    AlterPartition { partition: Partition, partition_epoch: u64, isr: Set<NodeId> },
    /// To the controller: the broker is alive. The incarnation counts its restarts.
    BrokerHeartbeat { incarnation: u64 },
    /// To a broker in this incarnation.
    Metadata { incarnation: u64, partitions: Map<Partition, PartitionRegistration> },
    /// To the group coordinator: a consumer is alive, has taken up its assignment of this epoch, and commits its offsets.
    ConsumerGroupHeartbeat { member_epoch: u64, offsets: Map<Partition, OffsetAndEpoch> },
    /// To a consumer: its partitions, with their committed offsets.
    ConsumerGroupHeartbeatResponse { member_epoch: u64, assignment: Map<Partition, OffsetAndEpoch> },
    /// One of the others, on a connection.
    Frame(Box<Frame<Message>>),
}

netsplit_models_common::framed!(Message:
    Produce { partition, acks, is_idempotent, records }, ProduceResponse { partition, sequence }, NotEnoughReplicas { partition },
    NotLeaderOrFollower { partition, leader }, Fetch { partition, leader_epoch, position },
    FetchResponse { partition, leader_epoch, position, records, high_watermark, consumed },
    DivergingEpoch { partition, leader_epoch, position, end }, AlterPartition { partition, partition_epoch, isr },
    BrokerHeartbeat { incarnation }, Metadata { incarnation, partitions }, ConsumerGroupHeartbeat { member_epoch, offsets },
    ConsumerGroupHeartbeatResponse { member_epoch, assignment },
);
