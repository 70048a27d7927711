//! A replica of a partition: leads it, or follows its leader.

use super::broker::{Broker, BrokerOptions, BrokerTimer};
use super::log::{Change, Log, OffsetAndEpoch, Record};
use super::{Acks, Message, Offset, Partition, PartitionRegistration};
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit_models_common::transport::Sockets;

/// A replica of a partition.
#[derive(Clone, Debug, Hash)]
pub struct Replica {
    partition: Partition,
    options: BrokerOptions,
    /// As last heard from the controller.
    registration: PartitionRegistration,
    log: Log,
    high_watermark: Offset,
    /// How far consumers have read, as last heard from them or from a leader. A crash loses it.
    consumed: Option<Offset>,
    leadership: Option<Leadership>,
}

/// The state that only a leader has.
#[derive(Clone, Debug, Hash)]
struct Leadership {
    /// The end of the log when the epoch began.
    start: Offset,
    /// The last fetch of each follower and consumer.
    fetches: Map<NodeId, LastFetch>,
    /// Followers that the controller may have added to the ISR.
    joining: Set<NodeId>,
    /// Requests that wait for the high watermark: the offset, the producer, and the sequence number of its last record.
    purgatory: Set<(Offset, NodeId, u64)>,
}

#[derive(Clone, Debug, Hash)]
struct LastFetch {
    position: OffsetAndEpoch,
    /// The end of the leader's log at that time.
    end: Offset,
    is_follower: bool,
    /// It has no answer yet, because there was nothing new.
    waits: bool,
}

impl Replica {
    pub(super) fn new(partition: Partition, options: BrokerOptions) -> Self {
        Replica {
            partition,
            options,
            registration: PartitionRegistration::default(),
            log: Log::default(),
            high_watermark: 0,
            consumed: None,
            leadership: None,
        }
    }

    /// Returns the epoch in which it leads, if it believes so.
    pub fn leads(&self) -> Option<u64> {
        self.leadership.as_ref().map(|_| self.registration.leader_epoch)
    }

    /// Returns the log.
    pub fn log(&self) -> &Log {
        &self.log
    }

    /// Returns the offset up to which records are committed, as far as it knows.
    pub fn high_watermark(&self) -> Offset {
        self.high_watermark
    }

    /// Returns how many committed records no consumer has asked for, according to a leader.
    pub fn lag(&self) -> u64 {
        match (&self.leadership, self.consumed) {
            (Some(_), Some(consumed)) => self.high_watermark.saturating_sub(consumed),
            _ => 0,
        }
    }

    /// Changes the log. Messages that are sent after this wait until the change is durable.
    fn write(&mut self, change: Change, ctx: &mut Context<Broker>) {
        ctx.append(&(self.partition, &change));
        self.log.apply(change);
        ctx.sync();
    }

    /// Reads a change from disk after a crash.
    pub(super) fn recover(&mut self, change: Change) {
        self.log.apply(change);
    }

    /// The controller has changed the partition, or has sent what it knows again.
    pub(super) fn register(
        &mut self,
        registration: PartitionRegistration,
        sockets: &mut Sockets<Message>,
        ctx: &mut Context<Broker>,
    ) {
        if registration.partition_epoch <= self.registration.partition_epoch {
            return;
        }
        let is_new_epoch = registration.leader_epoch > self.registration.leader_epoch;
        self.registration = registration;
        if is_new_epoch {
            match self.registration.leader == Some(ctx.id()) {
                true => self.lead(ctx),
                false => self.follow(sockets, ctx),
            }
        } else if let Some(leadership) = &mut self.leadership {
            // The controller refuses what was asked for under the old partition epoch.
            leadership.joining.clear();
        }
        self.complete(sockets, ctx);
    }

    // ---- Leading ----

    fn lead(&mut self, ctx: &mut Context<Broker>) {
        let epoch = self.registration.leader_epoch;
        ctx.note(format_args!("leads partition {} in epoch {epoch}", self.partition));
        ctx.cancel_timer(&BrokerTimer::Fetch(self.partition));

        // Unless an earlier leader has told it more, it knows only that its own records are unread.
        let start = self.log.end().offset;
        self.consumed = Some(self.consumed.map_or(start, |consumed| consumed.min(start)));

        self.leadership =
            Some(Leadership { start, fetches: Map::new(), joining: Set::new(), purgatory: Set::new() });
        let id = ctx.id();
        for &follower in self.registration.isr.iter().filter(|&&follower| follower != id) {
            ctx.set_timer(BrokerTimer::Lag(self.partition, follower), self.options.replica_lag_time_max);
        }
    }

    /// Enabled for a leader, with enough replicas in sync if all must have the records.
    pub(super) fn on_produce(
        &mut self,
        producer: NodeId,
        acks: Acks,
        is_idempotent: bool,
        mut records: Vec<Record>,
        sockets: &mut Sockets<Message>,
        ctx: &mut Context<Broker>,
    ) {
        let partition = self.partition;
        let registration = &self.registration;
        let (Some(leadership), Some(last)) = (&mut self.leadership, records.last()) else {
            let leader = registration.leader;
            return sockets.answer(producer, Message::NotLeaderOrFollower { partition, leader }, ctx);
        };
        if acks == Acks::All && registration.isr.len() < self.options.min_insync_replicas {
            return sockets.answer(producer, Message::NotEnoughReplicas { partition }, ctx);
        }

        let sequence = last.id.operation;
        if is_idempotent && let Some(known) = self.log.last_sequence(producer) {
            records.retain(|record| record.id.operation > known);
        }
        records.iter_mut().for_each(|record| record.leader_epoch = registration.leader_epoch);

        if acks == Acks::All {
            let end = self.log.end().offset + records.len() as Offset;
            leadership.purgatory.insert((end, producer, sequence));
        }
        if !records.is_empty() {
            self.write(Change::Append(records), ctx);
        }
        if acks == Acks::Leader {
            sockets.answer(producer, Message::ProduceResponse { partition, sequence }, ctx);
        }
        self.complete(sockets, ctx);
    }

    /// Enabled for a leader. A follower joins the ISR when it has all committed records. Those of earlier epochs may lie above
    /// the leader's high watermark, so the follower must also have the records with which the epoch began (KAFKA-7128).
    pub(super) fn on_fetch(
        &mut self,
        from: NodeId,
        of_epoch: Option<u64>,
        position: OffsetAndEpoch,
        sockets: &mut Sockets<Message>,
        ctx: &mut Context<Broker>,
    ) {
        let partition = self.partition;
        let leader_epoch = self.registration.leader_epoch;
        let Some(leadership) = &mut self.leadership else {
            let leader = self.registration.leader;
            return sockets.answer(from, Message::NotLeaderOrFollower { partition, leader }, ctx);
        };
        if of_epoch.is_some_and(|epoch| epoch != leader_epoch) {
            return;
        }
        if !self.log.contains(position) {
            let end = self.log.last_common(position);
            let response = Message::DivergingEpoch { partition, leader_epoch, position, end };
            return sockets.answer(from, response, ctx);
        }

        let is_follower = of_epoch.is_some();
        let end = self.log.end().offset;
        let last = leadership.fetches.insert(from, LastFetch { position, end, is_follower, waits: true });
        if is_follower {
            if last.is_none_or(|last| position.offset >= last.end) {
                ctx.set_timer(BrokerTimer::Lag(partition, from), self.options.replica_lag_time_max);
            }
            let needed = self.high_watermark.max(leadership.start);
            if position.offset >= needed && !self.registration.isr.contains(&from) {
                leadership.joining.insert(from);
                self.alter_isr(None, sockets, ctx);
            }
        } else {
            let of_consumers = leadership.fetches.values().filter(|fetch| !fetch.is_follower);
            self.consumed = of_consumers.map(|fetch| fetch.position.offset).max();
        }
        self.complete(sockets, ctx);
    }

    /// Enabled when a follower has not caught up for too long. Asks again until the controller has answered.
    pub(super) fn on_lag(
        &mut self,
        follower: NodeId,
        sockets: &mut Sockets<Message>,
        ctx: &mut Context<Broker>,
    ) {
        let Some(leadership) = &self.leadership else { return };
        if self.registration.isr.contains(&follower) || leadership.joining.contains(&follower) {
            self.alter_isr(Some(follower), sockets, ctx);
            ctx.set_timer(BrokerTimer::Lag(self.partition, follower), self.options.replica_lag_time_max);
        }
    }

    /// Asks the controller to add the joining followers to the ISR, and to remove `lagging`.
    fn alter_isr(&self, lagging: Option<NodeId>, sockets: &mut Sockets<Message>, ctx: &mut Context<Broker>) {
        let joining = self.leadership.iter().flat_map(|leadership| &leadership.joining);
        let isr = self.registration.isr.iter().chain(joining).copied().filter(|&id| Some(id) != lagging);
        let message = Message::AlterPartition {
            partition: self.partition,
            partition_epoch: self.registration.partition_epoch,
            isr: isr.collect(),
        };
        sockets.request(self.options.controller, message, ctx);
    }

    /// Raises the high watermark to the end of the shortest log in sync, and answers those who wait for records.
    fn complete(&mut self, sockets: &mut Sockets<Message>, ctx: &mut Context<Broker>) {
        let partition = self.partition;
        let end = self.log.end().offset;
        let Some(Leadership { fetches, joining, purgatory, .. }) = &mut self.leadership else { return };
        let isr = &self.registration.isr;
        if isr.len() >= self.options.min_insync_replicas {
            let fetched = |id: &NodeId| fetches.get(id).map_or(0, |fetch| fetch.position.offset);
            let followers = || isr.iter().chain(&*joining).filter(|&&id| id != ctx.id()).map(fetched);
            // Most fetches raise nothing, as another follower is still behind.
            if followers().all(|offset| offset > self.high_watermark) {
                self.high_watermark = followers().fold(end, Offset::min).max(self.high_watermark);
            }
        }

        let high_watermark = self.high_watermark;
        while let Some(&(offset, producer, sequence)) = purgatory.first()
            && offset <= high_watermark
        {
            purgatory.pop_first();
            sockets.answer(producer, Message::ProduceResponse { partition, sequence }, ctx);
        }

        for (&id, LastFetch { position, is_follower, waits, .. }) in fetches {
            let end = if *is_follower { end } else { high_watermark };
            if *waits && position.offset < end {
                *waits = false;
                let response = Message::FetchResponse {
                    partition,
                    leader_epoch: self.registration.leader_epoch,
                    position: *position,
                    records: self.log.between(position.offset, end),
                    high_watermark,
                    consumed: self.consumed.expect("it is set when an epoch begins"),
                };
                sockets.answer(id, response, ctx);
            }
        }
    }

    // ---- Following ----

    fn follow(&mut self, sockets: &mut Sockets<Message>, ctx: &mut Context<Broker>) {
        self.leadership = None;
        if self.options.truncates_to_high_watermark {
            self.write(Change::Truncate(self.high_watermark), ctx);
        }
        self.fetch(sockets, ctx);
    }

    /// Asks the leader for the next records. This also tells it which ones the follower has.
    pub(super) fn fetch(&mut self, sockets: &mut Sockets<Message>, ctx: &mut Context<Broker>) {
        let Some(leader) = self.registration.leader else { return };
        let partition = self.partition;
        let leader_epoch = Some(self.registration.leader_epoch);
        sockets.request(leader, Message::Fetch { partition, leader_epoch, position: self.log.end() }, ctx);
        ctx.set_timer(BrokerTimer::Fetch(partition), self.options.replica_fetch_wait_max);
    }

    /// Returns whether an answer to a fetch is for this state of the log.
    fn is_awaited(&self, leader_epoch: u64, position: OffsetAndEpoch) -> bool {
        self.leadership.is_none()
            && leader_epoch == self.registration.leader_epoch
            && position == self.log.end()
    }

    /// Notes how far consumers have read, according to the leader of an epoch.
    pub(super) fn on_consumed(&mut self, leader_epoch: u64, consumed: Offset) {
        if self.leadership.is_none() && leader_epoch == self.registration.leader_epoch {
            self.consumed = Some(consumed);
        }
    }

    pub(super) fn on_records(
        &mut self,
        leader_epoch: u64,
        position: OffsetAndEpoch,
        records: Vec<Record>,
        high_watermark: Offset,
        sockets: &mut Sockets<Message>,
        ctx: &mut Context<Broker>,
    ) {
        if self.is_awaited(leader_epoch, position) {
            self.write(Change::Append(records), ctx);
            self.high_watermark = high_watermark.min(self.log.end().offset);
            self.fetch(sockets, ctx);
        }
    }

    /// Truncates the log to the last position that the leader may have, too, and asks again.
    pub(super) fn on_diverging(
        &mut self,
        leader_epoch: u64,
        position: OffsetAndEpoch,
        end: OffsetAndEpoch,
        sockets: &mut Sockets<Message>,
        ctx: &mut Context<Broker>,
    ) {
        if self.is_awaited(leader_epoch, position) {
            let end = self.log.last_common(end).offset;
            self.write(Change::Truncate(end), ctx);
            self.high_watermark = self.high_watermark.min(end);
            self.fetch(sockets, ctx);
        }
    }
}
