//! Phase 2 for several slots in one message (Santos and Schiper, "Tuning Paxos for High-Throughput with Batching and Pipelining", 2012).
//!
//! A leader collects commands while a batch is in phase 2. It proposes them when they fill a batch, or when no other is left.

use super::{Replica, Role};
use crate::multi_paxos::{Command, Message, Slot, Vote};
use crate::paxos::Ballot;
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};

/// The batches of a leader.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Batches {
    collected: Vec<Command>,
    /// Those in phase 2, by their first slot: the commands, and the replicas that have accepted them.
    proposed: Map<Slot, (Vec<Command>, Set<NodeId>)>,
}

impl Batches {
    /// Returns the batch that begins at `first`, if `replica` has not accepted it.
    pub(super) fn awaiting(&self, replica: NodeId, first: Slot) -> Option<&[Command]> {
        let (commands, accepted) = self.proposed.get(&first)?;
        if accepted.contains(&replica) { None } else { Some(commands) }
    }
}

impl Replica {
    /// Enabled for a leader, unless it has this command already.
    pub(super) fn collect(&mut self, command: Command, ctx: &mut Context<Self>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let Batches { collected, proposed } = &mut leadership.batches;
        if !collected.contains(&command)
            && !proposed.values().any(|(commands, _)| commands.contains(&command))
        {
            collected.push(command);
            self.propose_batch(ctx);
        }
    }

    /// Phase 2a: enabled when a batch is full, or the only one.
    fn propose_batch(&mut self, ctx: &mut Context<Self>) {
        let others = self.others(ctx);
        let Role::Leader(leadership) = &mut self.role else { return };
        let Batches { collected, proposed } = &mut leadership.batches;
        if collected.is_empty() || collected.len() < self.batch_size && !proposed.is_empty() {
            return;
        }

        let ballot = leadership.ballot;
        let first = leadership.next;
        let commands = std::mem::take(collected);
        leadership.next += commands.len() as Slot;
        proposed.insert(first, (commands.clone(), Set::new()));
        leadership.ages.on_proposed(first);

        // The others vote while the leader syncs its own votes.
        ctx.broadcast(others, Message::AcceptBatch { ballot, first, commands: commands.clone() });
        self.accept_batch(ballot, first, &commands, ctx);
        self.on_batch_accepted(ctx.id(), first, ctx);
    }

    /// Phase 2b: enabled unless a higher ballot has been promised.
    pub(super) fn on_accept_batch(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        first: Slot,
        commands: &[Command],
        ctx: &mut Context<Self>,
    ) {
        self.follow(ballot, ctx);
        self.accept_batch(ballot, first, commands, ctx);
        ctx.send(from, Message::Accepted { ballot, slot: first });
    }

    /// Votes for each command, and makes all votes durable with one sync.
    fn accept_batch(&mut self, ballot: Ballot, first: Slot, commands: &[Command], ctx: &mut Context<Self>) {
        for (slot, &command) in (first..).zip(commands) {
            self.acceptor.accept(slot, Vote { ballot, command }, ctx);
        }
        self.learner.save(ctx);
        ctx.sync();
    }

    /// Enabled for a leader, in its ballot. A quorum chooses the whole batch.
    pub(super) fn on_batch_accepted(&mut self, from: NodeId, first: Slot, ctx: &mut Context<Self>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some((commands, accepted)) = leadership.batches.proposed.get_mut(&first) else { return };
        accepted.insert(from);
        if accepted.len() < self.quorums.phase_2 {
            return;
        }

        let commands = std::mem::take(commands);
        leadership.batches.proposed.remove(&first);
        leadership.ages.on_chosen(first);
        ctx.broadcast(self.others(ctx), Message::Chosen { first, commands: commands.clone() });
        (first..).zip(commands).for_each(|(slot, command)| self.learn(slot, command, ctx));
        self.propose_batch(ctx);
    }
}
