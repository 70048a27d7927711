//! The members of a group, their sessions and their partitions. The coordinator of [transactions](crate::kafka_transactions) has them, too.

use super::{GroupProtocol, GroupTimer, SessionOver};
use crate::kafka::Partition;
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The options of a group.
#[derive(Clone, Copy, Debug, Hash)]
pub(crate) struct GroupOptions {
    pub(crate) partitions: u64,
    pub(crate) session_timeout: Duration,
    pub(crate) protocol: GroupProtocol,
    pub(crate) static_membership: bool,
}

/// The partitions that a coordinator announces to a consumer.
pub(crate) struct Assignment {
    pub(crate) consumer: NodeId,
    pub(crate) member_epoch: u64,
    pub(crate) partitions: Set<Partition>,
}

/// A consumer, and the epoch in which it has joined.
pub(crate) type MemberId = (NodeId, u64);

/// The members of a group, and their partitions.
#[derive(Clone, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Group {
    /// Counts the assignments.
    epoch: u64,
    members: Map<MemberId, Member>,
    /// The owner of each partition. A revoked partition stays with its member until the member has confirmed that.
    owners: Map<Partition, MemberId>,
    /// All partitions are revoked (`classic`).
    is_rebalancing: bool,
}

#[derive(Clone, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
struct Member {
    /// The epoch of its last assignment.
    epoch: u64,
    /// The last epoch that it has confirmed.
    confirmed: u64,
    assignment: Set<Partition>,
}

impl Group {
    pub(super) fn is_owner(&self, id: MemberId, partition: Partition) -> bool {
        self.owners.get(&partition) == Some(&id)
    }

    /// Returns whether a consumer has a partition, as the member that it is now.
    pub(crate) fn is_owned_by(&self, consumer: NodeId, partition: Partition) -> bool {
        self.last_member(consumer).is_some_and(|id| self.is_owner(id, partition))
    }

    fn last_member(&self, consumer: NodeId) -> Option<MemberId> {
        self.members.range((consumer, 0)..=(consumer, u64::MAX)).next_back().map(|(&id, _)| id)
    }

    /// Returns the member that a heartbeat is from. A consumer without an epoch is new, or has restarted.
    ///
    /// With `group.protocol=consumer`, refuses a static member that has restarted, until its old session is over
    /// (`UNRELEASED_INSTANCE_ID`).
    pub(crate) fn find_or_join(
        &mut self,
        consumer: NodeId,
        epoch: u64,
        options: GroupOptions,
    ) -> Option<MemberId> {
        if let Some(id) = self.last_member(consumer) {
            let has_restarted = epoch == 0 && self.members[&id].confirmed > 0;
            if !has_restarted {
                return Some(id);
            }
            if options.static_membership {
                return (options.protocol == GroupProtocol::Classic).then_some(id);
            }
        }
        self.epoch = self.epoch.max(epoch) + 1;
        let id = (consumer, self.epoch);
        self.members.insert(id, Member { epoch: self.epoch, ..Member::default() });
        if options.protocol == GroupProtocol::Classic {
            self.revoke_all();
        }
        Some(id)
    }

    /// Renews the session of a member that has taken up its assignment of this epoch. Returns the assignments to announce.
    pub(crate) fn on_heartbeat<P: Process<Timer = GroupTimer>>(
        &mut self,
        id: MemberId,
        epoch: u64,
        options: GroupOptions,
        ctx: &mut Context<P>,
    ) -> Vec<Assignment> {
        ctx.set_timer(GroupTimer::Session(SessionOver(id)), options.session_timeout);
        self.confirm(id, epoch);
        if options.protocol == GroupProtocol::Consumer {
            self.reconcile(id, options.partitions);
        }
        let is_shared_out = self.share_out(options.partitions);
        self.assignments(|member| is_shared_out || member == id)
    }

    /// Removes a member whose session is over. Returns the assignments to announce.
    pub(crate) fn leave(&mut self, id: MemberId, options: GroupOptions) -> Vec<Assignment> {
        self.members.remove(&id);
        self.owners.retain(|_, owner| *owner != id);
        if options.protocol == GroupProtocol::Classic && !self.is_rebalancing {
            self.revoke_all();
        }
        let is_shared_out = self.share_out(options.partitions);
        self.assignments(|_| is_shared_out)
    }

    /// Gives all members another session, after a restart of the coordinator.
    pub(crate) fn renew_sessions<P: Process<Timer = GroupTimer>>(
        &self,
        options: GroupOptions,
        ctx: &mut Context<P>,
    ) {
        for &id in self.members.keys() {
            ctx.set_timer(GroupTimer::Session(SessionOver(id)), options.session_timeout);
        }
    }

    fn assignments(&self, is_told: impl Fn(MemberId) -> bool) -> Vec<Assignment> {
        let assignment = |(&(consumer, _), member): (&MemberId, &Member)| Assignment {
            consumer,
            member_epoch: member.epoch,
            partitions: member.assignment.clone(),
        };
        self.members.iter().filter(|(id, _)| is_told(**id)).map(assignment).collect()
    }

    /// A member has taken up the assignment of this epoch, and given up all other partitions.
    fn confirm(&mut self, id: MemberId, epoch: u64) {
        let member = self.members.get_mut(&id).expect("it has joined");
        if member.epoch == epoch {
            member.confirmed = epoch;
            self.owners.retain(|partition, owner| *owner != id || member.assignment.contains(partition));
        }
    }

    /// Returns how many partitions each member is to have.
    fn shares(&self, partitions: u64) -> impl Iterator<Item = usize> + use<> {
        let (partitions, members) = (partitions as usize, self.members.len());
        (0..members).map(move |place| partitions / members + usize::from(place < partitions % members))
    }

    /// Lets a member keep its share of the partitions, or gives it free ones.
    fn reconcile(&mut self, id: MemberId, partitions: u64) {
        let place = self.members.keys().position(|member| *member == id);
        let share = self.shares(partitions).nth(place.expect("it has joined")).expect("each member has one");
        let member = self.members.get_mut(&id).expect("it has joined");
        let free = (0..partitions).filter(|partition| !self.owners.contains_key(partition));
        let assignment: Set<Partition> = member.assignment.iter().copied().chain(free).take(share).collect();
        self.owners.extend(assignment.iter().map(|&partition| (partition, id)));
        if member.assignment != assignment {
            self.epoch += 1;
            (member.epoch, member.assignment) = (self.epoch, assignment);
        }
    }

    fn revoke_all(&mut self) {
        self.is_rebalancing = true;
        self.epoch += 1;
        for member in self.members.values_mut() {
            (member.epoch, member.assignment) = (self.epoch, Set::new());
        }
    }

    /// Enabled when all members have given up their partitions. Each gets consecutive ones. Returns whether it was enabled.
    fn share_out(&mut self, partitions: u64) -> bool {
        if !self.is_rebalancing || self.members.values().any(|member| member.confirmed != member.epoch) {
            return false;
        }
        self.is_rebalancing = false;
        self.epoch += 1;
        let shares = self.shares(partitions);
        let mut partitions = 0..partitions;
        for ((&id, member), share) in self.members.iter_mut().zip(shares) {
            (member.epoch, member.assignment) = (self.epoch, partitions.by_ref().take(share).collect());
            self.owners.extend(member.assignment.iter().map(|&partition| (partition, id)));
        }
        true
    }
}
