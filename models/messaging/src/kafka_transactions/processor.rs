//! A processor: reads records, processes them, and writes a result for each.

use super::{Cluster, IsolationLevel, Message, ProducerEpoch, TopicPartition};
use crate::kafka::{Offset, Partition};
use netsplit::client::RequestId;
use netsplit::distribution::Distribution;
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit_models_common::transport::{self, Sockets};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// What the processor promises, with the names of Kafka Streams.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProcessingGuarantee {
    /// It writes results, and then commits the offsets.
    AtLeastOnce,
    /// It does both in a transaction.
    ExactlyOnceV2,
}

/// The options of a processor.
#[derive(Clone, Debug, Hash)]
#[allow(missing_docs, reason = "the parameters of the model have them under these names")]
pub struct ProcessorOptions {
    pub partitions: u64,
    pub processing_guarantee: ProcessingGuarantee,
    pub max_poll_records: usize,
    /// The time to process a record.
    pub processing: Distribution,
    pub heartbeat_interval: Duration,
    pub retry_interval: Duration,
    pub request_timeout: Duration,
    /// An injected bug: commits the offsets after the transaction, not in it.
    pub offsets_after_transaction: bool,
}

/// The timers of a processor.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum ProcessorTimer {
    /// The next heartbeat is due.
    Heartbeat,
    /// The records are processed.
    Processed,
    /// Sends the requests without an answer again.
    Retry,
    /// A timer of its connections.
    Transport(transport::Timer),
}

netsplit_models_common::transport_timer!(ProcessorTimer);

/// What it does. It has one request open at a time, except when it writes.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
enum Stage {
    /// Asks for an epoch.
    InitProducerId,
    /// Asks where to go on.
    OffsetFetch,
    Poll,
    Process,
    AddPartitionsToTxn,
    /// Writes results, and the offsets if they are part of the transaction.
    Write,
    EndTxn,
    /// Commits the offsets without a transaction.
    OffsetCommit,
}

/// Records that are processed together.
#[derive(Clone, Debug, Default, Hash)]
struct Batch {
    /// The offset of the next record in their partition.
    offsets: Map<Partition, Offset>,
    results: Map<Partition, Vec<RequestId>>,
    /// The partitions that have not confirmed their part.
    unwritten: Set<TopicPartition>,
}

/// A processor.
#[derive(Clone, Debug, Hash)]
pub struct Processor {
    cluster: Cluster,
    options: ProcessorOptions,
    sockets: Sockets<Message>,
    member_epoch: u64,
    assignment: Set<Partition>,
    /// The latest assignment, while it has records of the last one.
    next_assignment: Option<(u64, Set<Partition>)>,
    /// Identifies the last request for an epoch.
    correlation_id: u64,
    /// The epoch as a producer.
    epoch: u64,
    /// The last sequence number in each partition in this epoch.
    sequences: Map<TopicPartition, u64>,
    positions: Map<Partition, Offset>,
    stage: Stage,
    batch: Batch,
}

impl Processor {
    /// Creates a processor.
    pub fn new(cluster: Cluster, options: ProcessorOptions) -> Self {
        Processor {
            cluster,
            sockets: Sockets::with_timeout(options.request_timeout),
            options,
            member_epoch: 0,
            assignment: Set::new(),
            next_assignment: None,
            correlation_id: 0,
            epoch: 0,
            sequences: Map::new(),
            positions: Map::new(),
            stage: Stage::InitProducerId,
            batch: Batch::default(),
        }
    }

    /// Returns whether it has written results, and not committed its offsets yet.
    pub fn is_writing(&self) -> bool {
        [Stage::Write, Stage::EndTxn, Stage::OffsetCommit].contains(&self.stage)
    }

    /// Returns whether it has partitions.
    pub fn has_partitions(&self) -> bool {
        !self.assignment.is_empty()
    }

    fn is_transactional(&self) -> bool {
        self.options.processing_guarantee == ProcessingGuarantee::ExactlyOnceV2
    }

    fn heartbeat(&mut self, ctx: &mut Context<Self>) {
        self.sockets.request(self.cluster.group, Message::Heartbeat { member_epoch: self.member_epoch }, ctx);
        ctx.set_timer(ProcessorTimer::Heartbeat, self.options.heartbeat_interval);
    }

    fn enter(&mut self, stage: Stage, ctx: &mut Context<Self>) {
        self.stage = stage;
        self.request(ctx);
    }

    /// Sends the requests of this stage that have no answer yet.
    fn request(&mut self, ctx: &mut Context<Self>) {
        let Processor { cluster, epoch, batch, .. } = self;
        let epoch = *epoch;
        match self.stage {
            Stage::Process => return,
            Stage::InitProducerId => {
                let correlation_id = self.correlation_id;
                self.sockets.request(cluster.transactions, Message::InitProducerId { correlation_id }, ctx);
            }
            Stage::OffsetFetch => {
                let partitions = self.assignment.clone();
                self.sockets.request(cluster.group, Message::OffsetFetch { epoch, partitions }, ctx);
            }
            Stage::Poll => {
                for (&partition, &offset) in &self.positions {
                    let partition = TopicPartition::Input(partition);
                    let isolation_level = IsolationLevel::ReadCommitted;
                    self.sockets.request(
                        cluster.leader(partition),
                        Message::Fetch { partition, offset, isolation_level },
                        ctx,
                    );
                }
            }
            Stage::AddPartitionsToTxn => {
                let partitions = batch.unwritten.clone();
                self.sockets.request(
                    cluster.transactions,
                    Message::AddPartitionsToTxn { epoch, partitions },
                    ctx,
                );
            }
            Stage::Write => {
                batch.unwritten.clone().into_iter().for_each(|partition| self.write(partition, ctx))
            }
            Stage::EndTxn => self.sockets.request(cluster.transactions, Message::EndTxn { epoch }, ctx),
            Stage::OffsetCommit => self.commit_offsets(false, ctx),
        }
        ctx.set_timer(ProcessorTimer::Retry, self.options.retry_interval);
    }

    fn write(&mut self, partition: TopicPartition, ctx: &mut Context<Self>) {
        let TopicPartition::Output(number) = partition else { return self.commit_offsets(true, ctx) };
        let message = Message::Produce {
            partition,
            producer: ProducerEpoch { id: ctx.id(), epoch: self.epoch },
            sequence: self.sequences.get(&partition).copied().unwrap_or(0) + 1,
            is_idempotent: true,
            is_transactional: self.is_transactional(),
            records: self.batch.results[&number].clone(),
        };
        self.sockets.request(self.cluster.leader(partition), message, ctx);
    }

    fn commit_offsets(&mut self, is_transactional: bool, ctx: &mut Context<Self>) {
        let (epoch, offsets) = (self.epoch, self.batch.offsets.clone());
        self.sockets.request(
            self.cluster.group,
            Message::OffsetCommit { epoch, is_transactional, offsets },
            ctx,
        );
    }

    /// Between two batches, takes up the latest assignment or polls again.
    fn go_on(&mut self, ctx: &mut Context<Self>) {
        let Some((member_epoch, partitions)) = self.next_assignment.take() else {
            return self.enter(Stage::Poll, ctx);
        };
        (self.member_epoch, self.assignment) = (member_epoch, partitions);
        self.heartbeat(ctx);
        self.start_over(ctx);
    }

    /// Forgets its records. The new epoch aborts the open transaction.
    fn start_over(&mut self, ctx: &mut Context<Self>) {
        ctx.cancel_timer(&ProcessorTimer::Processed);
        self.positions.clear();
        self.correlation_id = ctx.seed();
        self.enter(Stage::InitProducerId, ctx);
    }

    fn on_records(
        &mut self,
        partition: Partition,
        records: &[(Offset, RequestId)],
        next: Offset,
        ctx: &mut Context<Self>,
    ) {
        let taken = records.len().min(self.options.max_poll_records);
        let next = records.get(taken).map_or(next, |(offset, _)| *offset);
        self.batch = Batch { offsets: Map::from([(partition, next)]), ..Batch::default() };
        for &(_, value) in &records[..taken] {
            let output = value.operation % self.options.partitions;
            self.batch.results.entry(output).or_default().push(value);
            self.batch.unwritten.insert(TopicPartition::Output(output));
        }
        if self.is_transactional() && !self.options.offsets_after_transaction {
            self.batch.unwritten.insert(TopicPartition::Offsets);
        }
        self.enter(Stage::Process, ctx);
        let span = (0..taken).map(|_| ctx.sample(&self.options.processing)).sum();
        ctx.start_work(ProcessorTimer::Processed, span);
    }

    fn on_written(&mut self, partition: TopicPartition, sequence: u64, ctx: &mut Context<Self>) {
        if self.stage == Stage::Write && self.batch.unwritten.remove(&partition) {
            self.sequences.insert(partition, sequence);
            if self.batch.unwritten.is_empty() {
                let next = if self.is_transactional() { Stage::EndTxn } else { Stage::OffsetCommit };
                self.enter(next, ctx);
            }
        }
    }

    fn on_committed(&mut self, ctx: &mut Context<Self>) {
        self.positions.extend(std::mem::take(&mut self.batch).offsets);
        self.go_on(ctx);
    }

    fn on_response(&mut self, message: Message, ctx: &mut Context<Self>) {
        match (self.stage, message) {
            (stage, Message::Assignment { member_epoch, partitions }) if member_epoch > self.member_epoch => {
                self.next_assignment = Some((member_epoch, partitions));
                if [Stage::InitProducerId, Stage::OffsetFetch, Stage::Poll].contains(&stage) {
                    self.go_on(ctx);
                }
            }
            (Stage::InitProducerId, Message::InitProducerIdResponse { correlation_id, epoch })
                if correlation_id == self.correlation_id =>
            {
                self.epoch = epoch;
                self.sequences.clear();
                self.enter(Stage::OffsetFetch, ctx);
            }
            (Stage::OffsetFetch, Message::OffsetFetchResponse { epoch, offsets }) if epoch == self.epoch => {
                self.positions = offsets;
                self.enter(Stage::Poll, ctx);
            }
            (
                Stage::Poll,
                Message::FetchResponse { partition: TopicPartition::Input(number), offset, records, next },
            ) if self.positions.get(&number) == Some(&offset) => {
                self.on_records(number, &records, next, ctx);
            }
            (Stage::AddPartitionsToTxn, Message::AddPartitionsToTxnResponse { epoch })
                if epoch == self.epoch =>
            {
                self.enter(Stage::Write, ctx);
            }
            (Stage::Write, Message::ProduceResponse { partition, epoch, sequence })
                if epoch == self.epoch =>
            {
                self.on_written(partition, sequence, ctx);
            }
            (Stage::Write, Message::OffsetCommitResponse { epoch }) if epoch == self.epoch => {
                self.on_written(TopicPartition::Offsets, 0, ctx);
            }
            (Stage::EndTxn, Message::EndTxnResponse { epoch, next_epoch }) if epoch == self.epoch => {
                self.epoch = next_epoch;
                self.sequences.clear();
                match self.options.offsets_after_transaction {
                    true => self.enter(Stage::OffsetCommit, ctx),
                    false => self.on_committed(ctx),
                }
            }
            (Stage::OffsetCommit, Message::OffsetCommitResponse { epoch }) if epoch == self.epoch => {
                self.on_committed(ctx);
            }
            // Others have its partitions. The heartbeat brings the new assignment.
            (_, Message::Fenced { epoch }) if epoch == self.epoch => {
                self.heartbeat(ctx);
                self.start_over(ctx);
            }
            _ => {}
        }
    }
}

impl Process for Processor {
    type Message = Message;
    type Timer = ProcessorTimer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.heartbeat(ctx);
        self.start_over(ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        for message in self.sockets.responses(from, message, ctx) {
            self.on_response(message, ctx);
        }
    }

    fn on_timer(&mut self, timer: ProcessorTimer, ctx: &mut Context<Self>) {
        match timer {
            ProcessorTimer::Heartbeat => self.heartbeat(ctx),
            ProcessorTimer::Retry => self.request(ctx),
            ProcessorTimer::Transport(timer) => _ = self.sockets.on_timer(timer, ctx),
            ProcessorTimer::Processed => {
                let next = if self.is_transactional() { Stage::AddPartitionsToTxn } else { Stage::Write };
                self.enter(next, ctx);
            }
        }
    }

    netsplit_models_common::close_on_kill!(sockets);

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.sockets.restart(ctx);
        self.on_start(ctx);
    }

    fn status(&self) -> Option<Status> {
        let partitions: Vec<String> = self.assignment.iter().map(Partition::to_string).collect();
        let first = self.assignment.first()?;
        Some(Status::new(format_args!("has partitions {}", partitions.join(", ")), *first))
    }
}
