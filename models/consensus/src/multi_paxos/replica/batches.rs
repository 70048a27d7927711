//! Phase 2 for several slots in one message (Santos and Schiper, "Tuning Paxos for High-Throughput with Batching and Pipelining", 2012).
//!
//! A leader collects commands while a batch is in phase 2. It proposes them when they fill a batch, or when no other is left.

use super::{Replica, Role};
use crate::multi_paxos::{Command, Message, Slot, Vote};
use crate::paxos::Ballot;
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};

/// Phase 2a: asks for these votes. One `Accepted` for the first slot answers it.
///
/// The released `Message` cannot get another variant. So it travels as a `Promise`, which has these fields and otherwise never comes from
/// the proposer of its ballot.
#[derive(Clone, Debug, Hash)]
pub(super) struct AcceptBatch {
    pub ballot: Ballot,
    pub votes: Map<Slot, Vote>,
}

impl AcceptBatch {
    fn new(ballot: Ballot, first: Slot, commands: &[Command]) -> AcceptBatch {
        let votes = (first..).zip(commands).map(|(slot, &command)| (slot, Vote { ballot, command }));
        AcceptBatch { ballot, votes: votes.collect() }
    }

    pub fn send(&self, to: NodeId, ctx: &mut Context<Replica>) {
        ctx.send_labelled(
            to,
            Message::Promise { ballot: self.ballot, votes: self.votes.clone() },
            self.clone(),
        );
    }
}

/// The batches of a leader.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Batches {
    collected: Vec<Command>,
    /// Those in phase 2, by their first slot: the commands, and the replicas that have accepted them.
    proposed: Map<Slot, (Vec<Command>, Set<NodeId>)>,
}

impl Batches {
    /// Returns the batch that begins at `first`, if `replica` has not accepted it.
    pub fn awaiting(&self, replica: NodeId, ballot: Ballot, first: Slot) -> Option<AcceptBatch> {
        let (commands, accepted) = self.proposed.get(&first)?;
        if accepted.contains(&replica) { None } else { Some(AcceptBatch::new(ballot, first, commands)) }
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

        let first = leadership.next;
        let batch = AcceptBatch::new(leadership.ballot, first, collected);
        leadership.next += collected.len() as Slot;
        proposed.insert(first, (std::mem::take(collected), Set::new()));
        leadership.ages.on_proposed(first);

        others.into_iter().for_each(|other| batch.send(other, ctx));
        batch.votes.into_iter().for_each(|(slot, vote)| self.acceptor.accept(slot, vote, ctx));
        ctx.sync();
        self.on_batch_accepted(ctx.id(), first, ctx);
    }

    /// Phase 2b: enabled unless a higher ballot has been promised.
    pub(super) fn on_accept_batch(
        &mut self,
        AcceptBatch { ballot, votes }: AcceptBatch,
        ctx: &mut Context<Self>,
    ) {
        if let Some(promised) = self.acceptor.refuses(ballot) {
            return ctx.send(ballot.proposer, Message::Rejected { ballot, promised });
        }
        let Some(&first) = votes.keys().next() else { return };

        self.follow(ballot, ctx);
        votes.into_iter().for_each(|(slot, vote)| self.acceptor.accept(slot, vote, ctx));
        ctx.sync();
        ctx.send(ballot.proposer, Message::Accepted { ballot, slot: first });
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
