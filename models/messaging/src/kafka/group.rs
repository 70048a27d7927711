//! The group coordinator: shares out the partitions among the consumers of a group, and keeps their committed offsets.
//!
//! When consumers come and go, partitions change hands in one of two ways:
//!
//! - `group.protocol=classic`, the default: the coordinator revokes all partitions, waits until each member has confirmed that
//!   with its next heartbeat, and shares them out anew. (The requests are called `JoinGroup` and `SyncGroup`.)
//! - `group.protocol=consumer` (KIP-848): it revokes only the partitions that another member is to have. That one gets each as soon
//!   as the old owner has confirmed it.
//!
//! A member that sends no heartbeats keeps its partitions until its session is over. A consumer that restarts is a new member, and
//! the old one still counts until then. With *static membership* (`group.instance.id`, KIP-345), it is the same member and goes
//! on with its partitions, but only with `classic`: `consumer` refuses it until the old session is over, and it asks again.

mod membership;

pub(crate) use membership::{Assignment, Group, GroupOptions};

use super::{Message, OffsetAndEpoch, Partition};
use membership::MemberId;
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit_models_common::transport::{self, Sockets};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// How partitions change hands.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GroupProtocol {
    /// All at once, while nobody processes records.
    Classic,
    /// One by one (KIP-848).
    Consumer,
}

/// The name of the record with the group.
const GROUP: &str = "group";

/// Ends the session of a member that sends no heartbeats.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub struct SessionOver(pub(crate) MemberId);

/// The timers of a group coordinator.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum GroupTimer {
    /// The session of a member is over.
    Session(SessionOver),
    /// A timer of its connections.
    Transport(transport::Timer),
}

netsplit_models_common::transport_timer!(GroupTimer);

/// The coordinator of one group. The group and its offsets are on disk before anybody hears of them.
#[derive(Clone, Debug, Hash)]
pub struct GroupCoordinator {
    pub(super) options: GroupOptions,
    group: Group,
    offsets: Map<Partition, OffsetAndEpoch>,
    sockets: Sockets<Message>,
}

impl GroupCoordinator {
    /// Creates the coordinator of an empty group with static members and `group.protocol=consumer`.
    pub fn new(partitions: u64, session_timeout: Duration) -> Self {
        GroupCoordinator {
            options: GroupOptions {
                partitions,
                session_timeout,
                protocol: GroupProtocol::Consumer,
                static_membership: true,
            },
            group: Group::default(),
            offsets: Map::new(),
            sockets: Sockets::default(),
        }
    }

    /// Returns the committed position of each partition. The group has processed all records before it.
    pub fn offsets(&self) -> &Map<Partition, OffsetAndEpoch> {
        &self.offsets
    }

    fn on_heartbeat(
        &mut self,
        consumer: NodeId,
        member_epoch: u64,
        offsets: Map<Partition, OffsetAndEpoch>,
        ctx: &mut Context<Self>,
    ) {
        let (group, committed) = (self.group.clone(), self.offsets.clone());
        let Some(id) = self.group.find_or_join(consumer, member_epoch, self.options) else { return };
        let owned = offsets.into_iter().filter(|(partition, _)| self.group.is_owner(id, *partition));
        self.offsets.extend(owned);
        let assignments = self.group.on_heartbeat(id, member_epoch, self.options, ctx);
        if (&group, &committed) != (&self.group, &self.offsets) {
            self.save(ctx);
        }
        self.announce(assignments, ctx);
    }

    fn save(&self, ctx: &mut Context<Self>) {
        ctx.write(GROUP, &(&self.group, &self.offsets));
        ctx.sync();
    }

    fn announce(&mut self, assignments: Vec<Assignment>, ctx: &mut Context<Self>) {
        let committed = |partition| (partition, self.offsets.get(&partition).copied().unwrap_or_default());
        for Assignment { consumer, member_epoch, partitions } in assignments {
            let assignment = partitions.into_iter().map(committed).collect();
            let response = Message::ConsumerGroupHeartbeatResponse { member_epoch, assignment };
            self.sockets.answer(consumer, response, ctx);
        }
    }
}

impl Process for GroupCoordinator {
    type Message = Message;
    type Timer = GroupTimer;

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        for message in self.sockets.requests(from, message, ctx) {
            if let Message::ConsumerGroupHeartbeat { member_epoch, offsets } = message {
                self.on_heartbeat(from, member_epoch, offsets, ctx);
            }
        }
    }

    fn on_timer(&mut self, timer: GroupTimer, ctx: &mut Context<Self>) {
        match timer {
            GroupTimer::Session(SessionOver(id)) => {
                let assignments = self.group.leave(id, self.options);
                self.save(ctx);
                self.announce(assignments, ctx);
            }
            GroupTimer::Transport(timer) => _ = self.sockets.on_timer(timer, ctx),
        }
    }

    netsplit_models_common::close_on_kill!(sockets);

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.sockets.restart(ctx);
        let saved = ctx.read(GROUP).expect("the group was written as one");
        (self.group, self.offsets) = saved.unwrap_or_default();
        self.group.renew_sessions(self.options, ctx);
    }
}
