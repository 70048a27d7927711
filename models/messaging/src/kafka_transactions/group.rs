//! The group coordinator: shares out the inputs among the processors, and keeps their offsets.
//!
//! Offsets are records in a partition of its own, so they can be part of a transaction. Then they are *pending* until the
//! transaction ends, and nobody gets them meanwhile.

use super::{Message, ProducerEpoch, TopicPartition};
use crate::kafka::group::{Assignment, Group, GroupOptions, GroupTimer, SessionOver};
use crate::kafka::{GroupProtocol, Offset, Partition};
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit_models_common::transport::Sockets;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// What the coordinator knows. It is on disk before anybody hears of it.
#[derive(Clone, Debug, Default, Hash, Serialize, Deserialize)]
struct State {
    group: Group,
    offsets: Map<Partition, Offset>,
    /// The offsets in open transactions.
    pending: Map<NodeId, Map<Partition, Offset>>,
    /// The last epoch of each producer.
    epochs: Map<NodeId, u64>,
}

/// The name of the record with the state.
const STATE: &str = "state";

/// The coordinator of one group, with `group.protocol=classic`.
#[derive(Clone, Debug, Hash)]
pub struct GroupCoordinator {
    options: GroupOptions,
    /// Whether it takes offsets only from the member that has the partition. To take all is an injected bug.
    fences: bool,
    state: State,
    sockets: Sockets<Message>,
}

impl GroupCoordinator {
    /// Creates the coordinator of an empty group.
    pub fn new(partitions: u64, session_timeout: Duration, fences: bool) -> Self {
        GroupCoordinator {
            options: GroupOptions {
                partitions,
                session_timeout,
                protocol: GroupProtocol::Classic,
                static_membership: false,
            },
            fences,
            state: State::default(),
            sockets: Sockets::default(),
        }
    }

    /// Returns the committed offset of each partition.
    pub fn offsets(&self) -> &Map<Partition, Offset> {
        &self.state.offsets
    }

    fn save(&self, ctx: &mut Context<Self>) {
        ctx.write(STATE, &self.state);
        ctx.sync();
    }

    fn on_heartbeat(&mut self, from: NodeId, member_epoch: u64, ctx: &mut Context<Self>) {
        let group = &mut self.state.group;
        let before = group.clone();
        let Some(id) = group.find_or_join(from, member_epoch, self.options) else { return };
        let assignments = group.on_heartbeat(id, member_epoch, self.options, ctx);
        if *group != before {
            self.save(ctx);
        }
        self.announce(assignments, ctx);
    }

    fn announce(&mut self, assignments: Vec<Assignment>, ctx: &mut Context<Self>) {
        for Assignment { consumer, member_epoch, partitions } in assignments {
            self.sockets.answer(consumer, Message::Assignment { member_epoch, partitions }, ctx);
        }
    }

    /// Enabled when no open transaction has offsets of these partitions. Otherwise the member asks again
    /// (`UNSTABLE_OFFSET_COMMIT`).
    fn on_fetch(&mut self, from: NodeId, epoch: u64, partitions: &Set<Partition>, ctx: &mut Context<Self>) {
        let is_pending = |partition: &Partition| {
            self.state.pending.values().any(|offsets| offsets.contains_key(partition))
        };
        if !partitions.iter().any(is_pending) {
            let offset = |&partition: &Partition| {
                (partition, self.state.offsets.get(&partition).copied().unwrap_or_default())
            };
            let offsets = partitions.iter().map(offset).collect();
            self.sockets.answer(from, Message::OffsetFetchResponse { epoch, offsets }, ctx);
        }
    }

    fn on_commit(
        &mut self,
        from: NodeId,
        epoch: u64,
        is_transactional: bool,
        offsets: Map<Partition, Offset>,
        ctx: &mut Context<Self>,
    ) {
        let State { group, offsets: committed, pending, epochs } = &mut self.state;
        let is_owner = |partition: &Partition| group.is_owned_by(from, *partition);
        let is_zombie = self.fences && !offsets.keys().all(is_owner);
        if is_zombie || epochs.get(&from).is_some_and(|&last| epoch < last) {
            return self.sockets.answer(from, Message::Fenced { epoch }, ctx);
        }
        match is_transactional {
            true => _ = pending.insert(from, offsets),
            false => committed.extend(offsets),
        }
        self.save(ctx);
        self.sockets.answer(from, Message::OffsetCommitResponse { epoch }, ctx);
    }

    fn on_marker(&mut self, from: NodeId, producer: ProducerEpoch, commits: bool, ctx: &mut Context<Self>) {
        let State { offsets, pending, epochs, .. } = &mut self.state;
        if epochs.get(&producer.id).is_none_or(|&last| last < producer.epoch) {
            epochs.insert(producer.id, producer.epoch);
            offsets.extend(pending.remove(&producer.id).filter(|_| commits).unwrap_or_default());
            self.save(ctx);
        }
        let partition = TopicPartition::Offsets;
        self.sockets.answer(from, Message::WriteTxnMarkersResponse { partition, producer }, ctx);
    }
}

impl Process for GroupCoordinator {
    type Message = Message;
    type Timer = GroupTimer;

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        for message in self.sockets.requests(from, message, ctx) {
            match message {
                Message::Heartbeat { member_epoch } => self.on_heartbeat(from, member_epoch, ctx),
                Message::OffsetFetch { epoch, partitions } => self.on_fetch(from, epoch, &partitions, ctx),
                Message::OffsetCommit { epoch, is_transactional, offsets } => {
                    self.on_commit(from, epoch, is_transactional, offsets, ctx);
                }
                Message::WriteTxnMarkers { producer, commits, .. } => {
                    self.on_marker(from, producer, commits, ctx)
                }
                _ => {}
            }
        }
    }

    fn on_timer(&mut self, timer: GroupTimer, ctx: &mut Context<Self>) {
        match timer {
            GroupTimer::Session(SessionOver(id)) => {
                let assignments = self.state.group.leave(id, self.options);
                self.save(ctx);
                self.announce(assignments, ctx);
            }
            GroupTimer::Transport(timer) => _ = self.sockets.on_timer(timer, ctx),
        }
    }

    netsplit_models_common::close_on_kill!(sockets);

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.sockets.restart(ctx);
        self.state = ctx.read(STATE).expect("the state was written as one").unwrap_or_default();
        self.state.group.renew_sessions(self.options, ctx);
    }
}
