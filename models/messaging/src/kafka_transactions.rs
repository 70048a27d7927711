//! Exactly once: programs that read records, write results, and commit both in one transaction.
//!
//! Transactions of Kafka 4.2: KIP-98, with the fencing of KIP-447 and the epochs of KIP-890. Messages and parameters have Kafka's
//! names. The loop of the [`Processor`] is the one in the documentation of `KafkaProducer`: poll, process, send the results, send
//! the offsets to the transaction, commit.
//!
//! ```text
//! processor         transaction coordinator      leaders of the output      group coordinator
//!    | AddPartitionsToTxn |                             |                          |
//!    |------------------->| remember them               |                          |
//!    | Produce            |                             |                          |
//!    |------------------------------------------------->| append                   |
//!    | OffsetCommit       |                             |                          |
//!    |---------------------------------------------------------------------------->| keep as pending
//!    | EndTxn             |                             |                          |
//!    |------------------->| decide: from here on, the transaction is committed     |
//!    |                    | WriteTxnMarkers             |                          |
//!    |                    |---------------------------->| append a marker          |
//!    |                    |------------------------------------------------------->| the offsets are committed
//! ```
//!
//! **Idempotence.** A producer numbers its records, and a leader skips those that it has. So a request can be sent again.
//!
//! **Fencing.** Each transaction has an *epoch* of its producer. The marker that ends it has the next one, and a leader that has
//! seen it refuses late requests of earlier epochs. A producer that starts asks for a new epoch (`InitProducerId`), which aborts
//! what it had left open. A *zombie* that is only slow is fenced by the group: when its session is over, others have its
//! partitions, and the group coordinator no longer takes its offsets.
//!
//! **Isolation.** Readers with `isolation.level=read_committed` read up to the first record of an open transaction, the *last stable
//! offset*, and skip what was aborted. Others (Kafka's default) read all records, also aborted ones.
//!
//! **Clients** write inputs and read the results, so the latency of an operation is from the input until its result is readable.
//!
//! Partitions are not replicated here, nor are the coordinators: they have disks, and a crash only delays them.
//! [`kafka`](crate::kafka) shows what replication adds. The processor adds the partitions to its transaction. With Kafka's newer
//! clients their leaders do.
//!
//! A processor that reaches only the group coordinator keeps its partitions. So liveness is checked after all faults are repaired.
//!
//! **Connections.** Clients, processors and the transaction coordinator send their requests over
//! [TCP connections](netsplit_models_common::transport), and give up silent ones after `request_timeout`. An error that asks for a retry
//! is no answer here, so they repeat a request until it has one.

pub mod broker;
pub mod client;
pub mod coordinator;
pub mod group;
pub mod log;
pub mod parameters;
pub mod processor;

pub use broker::Broker;
pub use client::Client;
pub use coordinator::TransactionCoordinator;
pub use group::GroupCoordinator;
pub use log::{IsolationLevel, Log, ProducerEpoch};
pub use parameters::{KafkaTransactions, Mistake, Parameters};
pub use processor::{ProcessingGuarantee, Processor};

use crate::kafka::{Offset, Partition};
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit_models_common::transport::Frame;
use serde::{Deserialize, Serialize};

/// A partition of a topic.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum TopicPartition {
    /// A partition of the topic with the inputs.
    Input(Partition),
    /// A partition of the topic with the results.
    Output(Partition),
    /// `__consumer_offsets`, which the group coordinator leads.
    Offsets,
}

/// The messages between all nodes. Answers repeat the epoch of the producer.
#[derive(Clone, Hash, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub enum Message {
    /// To a leader. The sequence number is that of the first record.
    Produce {
        partition: TopicPartition,
        producer: ProducerEpoch,
        sequence: u64,
        is_idempotent: bool,
        is_transactional: bool,
        records: Vec<RequestId>,
    },
    /// The records up to this sequence number are in the log.
    ProduceResponse { partition: TopicPartition, epoch: u64, sequence: u64 },
    /// To a leader, which answers as soon as there is something to read.
    Fetch { partition: TopicPartition, offset: Offset, isolation_level: IsolationLevel },
    /// Records with their offsets, and where to go on.
    FetchResponse {
        partition: TopicPartition,
        offset: Offset,
        records: Vec<(Offset, RequestId)>,
        next: Offset,
    },
    /// To the transaction coordinator: a producer starts.
    InitProducerId { correlation_id: u64 },
    /// The producer has this epoch, and no open transaction.
    InitProducerIdResponse { correlation_id: u64, epoch: u64 },
    /// To the transaction coordinator, before records are written to these partitions.
    AddPartitionsToTxn { epoch: u64, partitions: Set<TopicPartition> },
    /// They are part of the transaction.
    AddPartitionsToTxnResponse { epoch: u64 },
    /// To the transaction coordinator: commits the transaction.
    EndTxn { epoch: u64 },
    /// It is committed, and the next one has this epoch.
    EndTxnResponse { epoch: u64, next_epoch: u64 },
    /// To the leaders of all partitions of a transaction, with the next epoch of its producer.
    WriteTxnMarkers { partition: TopicPartition, producer: ProducerEpoch, commits: bool },
    /// The marker is in the log.
    WriteTxnMarkersResponse { partition: TopicPartition, producer: ProducerEpoch },
    /// To the group coordinator: a member is alive, and has taken up its assignment of this epoch.
    Heartbeat { member_epoch: u64 },
    /// To a member: its partitions.
    Assignment { member_epoch: u64, partitions: Set<Partition> },
    /// To the group coordinator, which answers when no open transaction has offsets of these partitions.
    OffsetFetch { epoch: u64, partitions: Set<Partition> },
    /// The offsets of the next records to process.
    OffsetFetchResponse { epoch: u64, offsets: Map<Partition, Offset> },
    /// To the group coordinator: everything before these offsets is processed (`TxnOffsetCommit` in a transaction).
    OffsetCommit { epoch: u64, is_transactional: bool, offsets: Map<Partition, Offset> },
    /// The offsets are committed, or will be with the transaction.
    OffsetCommitResponse { epoch: u64 },
    /// The sender has a newer epoch (`PRODUCER_FENCED`), or others have its partitions (`ILLEGAL_GENERATION`).
    Fenced { epoch: u64 },
    /// One of the others, on a connection.
    Frame(Box<Frame<Message>>),
}

netsplit_models_common::framed!(Message:
    Produce { partition, producer, sequence, is_idempotent, is_transactional, records }, ProduceResponse { partition, epoch, sequence },
    Fetch { partition, offset, isolation_level }, FetchResponse { partition, offset, records, next },
    InitProducerId { correlation_id }, InitProducerIdResponse { correlation_id, epoch },
    AddPartitionsToTxn { epoch, partitions }, AddPartitionsToTxnResponse { epoch }, EndTxn { epoch }, EndTxnResponse { epoch, next_epoch },
    WriteTxnMarkers { partition, producer, commits }, WriteTxnMarkersResponse { partition, producer },
    Heartbeat { member_epoch }, Assignment { member_epoch, partitions },
    OffsetFetch { epoch, partitions }, OffsetFetchResponse { epoch, offsets },
    OffsetCommit { epoch, is_transactional, offsets }, OffsetCommitResponse { epoch }, Fenced { epoch },
);

/// The leaders of all partitions.
#[derive(Clone, Debug, Hash)]
pub struct Cluster {
    /// The brokers. Partitions are led by each in turn.
    pub brokers: Vec<NodeId>,
    /// The transaction coordinator.
    pub transactions: NodeId,
    /// The group coordinator.
    pub group: NodeId,
}

impl Cluster {
    /// Returns the leader of a partition.
    pub fn leader(&self, partition: TopicPartition) -> NodeId {
        match partition {
            TopicPartition::Offsets => self.group,
            TopicPartition::Input(number) | TopicPartition::Output(number) => {
                self.brokers[number as usize % self.brokers.len()]
            }
        }
    }
}
