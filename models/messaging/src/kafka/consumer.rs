//! A consumer: fetches the records of the partitions that its group has given it, and processes one after the other.

use super::leaders::Leaders;
use super::{Message, Offset, OffsetAndEpoch, Partition, Record};
use crate::manual::WasProcessed;
use netsplit::distribution::Distribution;
use netsplit::prelude::*;
use netsplit::process::Mark;
use netsplit::process::sorted::Map;
use netsplit_models_common::transport::{self, Sockets};
use std::collections::VecDeque;
use std::time::Duration;

/// The options of a consumer.
#[derive(Clone, Debug, Hash)]
#[allow(missing_docs, reason = "Kafka's documentation has most of them under these names")]
pub struct ConsumerOptions {
    pub coordinator: NodeId,
    /// The interval between heartbeats, which also commit its offsets.
    pub heartbeat_interval: Duration,
    pub fetch_max_wait: Duration,
    /// The time to process a record.
    pub processing: Distribution,
    /// An injected bug: commits the offsets of records that it has fetched, and not yet processed.
    pub commits_fetched: bool,
}

/// The timers of a consumer.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum ConsumerTimer {
    /// The next heartbeat is due.
    Heartbeat,
    /// Asks for the records of this partition again.
    Fetch(Partition),
    /// The first record of this partition is processed.
    Processed(Partition),
    /// A timer of its connections.
    Transport(transport::Timer),
}

netsplit_models_common::transport_timer!(ConsumerTimer);

/// The time after which a silent connection is given up: Kafka's default for `request.timeout.ms`.
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// A partition that the group has given to this consumer.
#[derive(Clone, Debug, Default, Hash)]
struct Assigned {
    /// The position of the next record to process.
    position: OffsetAndEpoch,
    /// Fetched and not processed.
    records: VecDeque<Record>,
}

impl Assigned {
    fn end(&self) -> OffsetAndEpoch {
        let last = self.records.back();
        last.map_or(self.position, |last| OffsetAndEpoch {
            offset: self.position.offset + self.records.len() as Offset,
            epoch: last.leader_epoch,
        })
    }
}

/// A consumer.
#[derive(Clone, Debug, Hash)]
pub struct Consumer {
    pub(super) options: ConsumerOptions,
    leaders: Leaders,
    pub(super) sockets: Sockets<Message>,
    member_epoch: u64,
    assignment: Map<Partition, Assigned>,
    /// The partition of the record that it is processing.
    busy: Option<Partition>,
}

impl Consumer {
    /// Creates a consumer.
    pub fn new(brokers: &[NodeId], partitions: u64, options: ConsumerOptions) -> Self {
        Consumer {
            options,
            leaders: Leaders::new(brokers, partitions),
            sockets: Sockets::with_timeout(REQUEST_TIMEOUT),
            member_epoch: 0,
            assignment: Map::new(),
            busy: None,
        }
    }

    /// Returns its partitions, each with the offset of the next record to process.
    pub fn offsets(&self) -> impl Iterator<Item = (Partition, Offset)> {
        self.assignment.iter().map(|(&partition, assigned)| (partition, assigned.position.offset))
    }

    fn heartbeat(&mut self, ctx: &mut Context<Self>) {
        let position = |assigned: &Assigned| match self.options.commits_fetched {
            true => assigned.end(),
            false => assigned.position,
        };
        let offsets = self.assignment.iter().map(|(&partition, assigned)| (partition, position(assigned)));
        let message =
            Message::ConsumerGroupHeartbeat { member_epoch: self.member_epoch, offsets: offsets.collect() };
        self.sockets.request(self.options.coordinator, message, ctx);
        ctx.set_timer(ConsumerTimer::Heartbeat, self.options.heartbeat_interval);
    }

    /// Enabled for a new assignment. Confirms it with the last offsets of all partitions that it had.
    fn on_assignment(
        &mut self,
        member_epoch: u64,
        committed: Map<Partition, OffsetAndEpoch>,
        ctx: &mut Context<Self>,
    ) {
        if member_epoch <= self.member_epoch {
            return;
        }
        self.member_epoch = member_epoch;
        self.heartbeat(ctx);
        self.assignment.retain(|partition, _| committed.contains_key(partition));
        for (partition, position) in committed {
            // Others have processed more if its session was over.
            if self.assignment.get(&partition).is_none_or(|known| known.position.offset < position.offset) {
                self.assignment.insert(partition, Assigned { position, records: VecDeque::new() });
                self.fetch(partition, ctx);
            }
        }
        if let Some(partition) = self.busy.take() {
            ctx.cancel_timer(&ConsumerTimer::Processed(partition));
        }
        self.process(ctx);
    }

    /// Enabled while it has no records of the partition. A leader without new records does not answer, so the consumer forgets
    /// who it is until a broker says it again.
    fn fetch(&mut self, partition: Partition, ctx: &mut Context<Self>) {
        let Some(Assigned { position, records }) = self.assignment.get(&partition) else { return };
        if records.is_empty() {
            let leader = self.leaders.find(partition, ctx);
            self.leaders.set(partition, None);
            let fetch = Message::Fetch { partition, leader_epoch: None, position: *position };
            self.sockets.request(leader, fetch, ctx);
            ctx.set_timer(ConsumerTimer::Fetch(partition), self.options.fetch_max_wait);
        }
    }

    /// Returns the partition if an answer to a fetch from `position` is for its present state.
    fn awaits(&mut self, partition: Partition, position: OffsetAndEpoch) -> Option<&mut Assigned> {
        let assigned = self.assignment.get_mut(&partition);
        assigned.filter(|assigned| assigned.records.is_empty() && assigned.position == position)
    }

    /// Enabled when it has a record and is not processing any. Takes one from the partition with the most.
    fn process(&mut self, ctx: &mut Context<Self>) {
        let waiting = self.assignment.iter().filter(|(_, assigned)| !assigned.records.is_empty());
        if let (None, Some((&partition, _))) =
            (self.busy, waiting.max_by_key(|(_, assigned)| assigned.records.len()))
        {
            self.busy = Some(partition);
            let span = ctx.sample(&self.options.processing);
            ctx.start_work(ConsumerTimer::Processed(partition), span);
        }
    }

    fn on_processed(&mut self, partition: Partition, ctx: &mut Context<Self>) {
        self.busy = None;
        let assigned = self.assignment.get_mut(&partition).expect("a revoked partition stops the processing");
        let record = assigned.records.pop_front().expect("the record stays until it is processed");
        ctx.mark(record.id, Mark::Processed);
        ctx.report_fact(WasProcessed(record.id));
        assigned.position =
            OffsetAndEpoch { offset: assigned.position.offset + 1, epoch: record.leader_epoch };
        self.fetch(partition, ctx);
        self.process(ctx);
    }

    fn on_response(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::ConsumerGroupHeartbeatResponse { member_epoch, assignment } => {
                self.on_assignment(member_epoch, assignment, ctx);
            }
            Message::FetchResponse { partition, position, records, .. } => {
                self.leaders.set(partition, Some(from));
                if let Some(assigned) = self.awaits(partition, position) {
                    assigned.records = records.into();
                    ctx.cancel_timer(&ConsumerTimer::Fetch(partition));
                    self.process(ctx);
                }
            }
            Message::NotLeaderOrFollower { partition, leader } => self.leaders.set(partition, leader),
            // An unclean election has removed records that it has processed.
            Message::DivergingEpoch { partition, position, end, .. } => {
                if let Some(assigned) = self.awaits(partition, position) {
                    assigned.position = end;
                    self.fetch(partition, ctx);
                }
            }
            _ => {}
        }
    }
}

impl Process for Consumer {
    type Message = Message;
    type Timer = ConsumerTimer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.heartbeat(ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        for message in self.sockets.responses(from, message, ctx) {
            self.on_response(from, message, ctx);
        }
    }

    fn on_timer(&mut self, timer: ConsumerTimer, ctx: &mut Context<Self>) {
        match timer {
            ConsumerTimer::Heartbeat => self.heartbeat(ctx),
            ConsumerTimer::Fetch(partition) => self.fetch(partition, ctx),
            ConsumerTimer::Processed(partition) => self.on_processed(partition, ctx),
            ConsumerTimer::Transport(timer) => _ = self.sockets.on_timer(timer, ctx),
        }
    }

    netsplit_models_common::close_on_kill!(sockets);

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.sockets.restart(ctx);
        self.heartbeat(ctx);
    }

    fn status(&self) -> Option<Status> {
        let partitions: Vec<String> = self.assignment.keys().map(Partition::to_string).collect();
        let first = self.assignment.keys().next()?;
        Some(Status::new(format_args!("has partitions {}", partitions.join(", ")), *first))
    }
}
