//! Phase 1, for all slots at once: how a replica becomes the leader.

use super::{Ages, Batches, Leadership, Replica, Role, Timer};
use crate::multi_paxos::{Command, Message, Slot, Vote};
use crate::paxos::Ballot;
use netsplit::prelude::*;
use netsplit::process::sorted::Map;

#[derive(Clone, Debug, Hash)]
pub(super) struct Candidacy {
    pub(super) ballot: Ballot,
    /// The replicas that have promised, with the votes they reported.
    promises: Map<NodeId, Map<Slot, Vote>>,
}

impl Replica {
    /// Phase 1a: enabled at any time. Its own promise is durable before it sends the ballot, so that it does not
    /// use the ballot again after a crash.
    pub(super) fn campaign(&mut self, ctx: &mut Context<Self>) {
        self.round += 1;
        let ballot = Ballot { round: self.round, proposer: ctx.id() };
        let first = self.learner.next();
        let promises = Map::from([(ctx.id(), self.acceptor.votes_from(first))]);
        self.take_role(Role::Candidate(Candidacy { ballot, promises }), ctx);
        ctx.cancel_timer(&Timer::Heartbeat);
        self.await_leader(ctx);
        self.acceptor.promise(ballot, ctx);
        ctx.sync();
        ctx.broadcast(self.others(ctx), Message::Prepare { ballot, first });
        self.lead_if_promised(ctx);
    }

    /// The lowest ballot needs no phase 1, since no acceptor can have voted before it. No campaign uses its round.
    pub(super) fn begin_after_election(&mut self, leader: NodeId, ctx: &mut Context<Self>) {
        let ballot = Ballot { round: 0, proposer: leader };
        if leader != ctx.id() {
            return self.follow(ballot, ctx);
        }
        let promises = self.replicas.iter().map(|replica| (*replica, Map::new())).collect();
        self.take_role(Role::Candidate(Candidacy { ballot, promises }), ctx);
        self.acceptor.promise(ballot, ctx);
        self.lead_if_promised(ctx);
    }

    /// Phase 1b: enabled unless a higher ballot has been promised.
    pub(super) fn on_prepare(&mut self, from: NodeId, ballot: Ballot, first: Slot, ctx: &mut Context<Self>) {
        self.follow(ballot, ctx);
        self.acceptor.promise(ballot, ctx);
        ctx.sync();
        ctx.send(from, Message::Promise { ballot, votes: self.acceptor.votes_from(first) });
    }

    pub(super) fn on_promise(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        votes: Map<Slot, Vote>,
        ctx: &mut Context<Self>,
    ) {
        if let Role::Candidate(candidacy) = &mut self.role
            && candidacy.ballot == ballot
        {
            candidacy.promises.insert(from, votes);
            self.lead_if_promised(ctx);
        }
    }

    /// Enabled when a quorum has promised. Proposes again for each slot that may be chosen: the command of the
    /// highest vote that the promises report, or, in a gap, a command that does nothing.
    fn lead_if_promised(&mut self, ctx: &mut Context<Self>) {
        let Role::Candidate(Candidacy { ballot, promises }) = &self.role else { return };
        if promises.len() < self.quorums.phase_1 {
            return;
        }
        let mut highest: Map<Slot, Vote> = Map::new();
        for (&slot, &vote) in promises.values().flatten() {
            highest.entry(slot).and_modify(|known| *known = vote.max(*known)).or_insert(vote);
        }
        let end = highest.last_key_value().map_or(0, |(slot, _)| slot + 1).max(self.learner.end());
        ctx.note(format_args!("leads in {ballot:?}, from slot {end}"));
        let leadership = Leadership {
            ballot: *ballot,
            next: end,
            proposed: Map::new(),
            announced: 0,
            batches: Batches::default(),
            ages: Ages::default(),
        };
        self.take_role(Role::Leader(leadership), ctx);
        ctx.cancel_timer(&Timer::Election);
        let command = |slot| highest.get(&slot).map_or(Command::Nothing, |vote| vote.command);
        let open = (self.learner.next()..end).filter(|slot| !self.learner.chosen().contains_key(slot));
        let proposals: Vec<(Slot, Command)> = open.map(|slot| (slot, command(slot))).collect();
        self.heartbeat(ctx);
        self.propose(&proposals, ctx);
    }

    /// Follows the proposer of `ballot`, the highest so far, and gives up its own leadership or candidacy.
    pub(super) fn follow(&mut self, ballot: Ballot, ctx: &mut Context<Self>) {
        self.step_down(ballot.round, Some(ballot.proposer), ctx);
    }

    fn step_down(&mut self, round: u64, leader: Option<NodeId>, ctx: &mut Context<Self>) {
        self.round = self.round.max(round);
        self.take_role(Role::Follower(leader), ctx);
        ctx.cancel_timer(&Timer::Heartbeat);
        self.await_leader(ctx);
    }

    fn take_role(&mut self, role: Role, ctx: &mut Context<Self>) {
        let has_led = self.leads();
        self.role = role;
        if self.leads() != has_led {
            self.report_leadership(ctx);
        }
    }

    pub(super) fn report_leadership(&self, ctx: &mut Context<Self>) {
        ctx.hold_off_duration(crate::TIME_WITHOUT_LEADER, self.replicas.first(), self.leads().is_some());
    }

    /// The timeout is random, so that replicas rarely campaign at the same time.
    pub(super) fn await_leader(&mut self, ctx: &mut Context<Self>) {
        let shortest = self.options.election_timeout;
        let span = ctx.span_between(shortest, 2 * shortest);
        ctx.set_timer(Timer::Election, span);
    }

    /// Enabled for a candidate or leader whose ballot is refused.
    pub(super) fn on_rejected(&mut self, ballot: Ballot, promised: Ballot, ctx: &mut Context<Self>) {
        let own = match &self.role {
            Role::Candidate(candidacy) => candidacy.ballot,
            Role::Leader(leadership) => leadership.ballot,
            Role::Follower(_) => return,
        };
        if own == ballot {
            self.step_down(promised.round, None, ctx);
        }
    }
}
