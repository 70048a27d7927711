//! Elections, with the pre-votes of section 9.6 of the dissertation: a server starts an election only if a majority would
//! vote for it. Otherwise a server that was cut off would come back with a higher term, and depose a working leader.

use super::server::{Progress, Role, Timer};
use super::{Command, Index, Mistake, Reads, Rpc, Server, Service, Term};
use netsplit::prelude::*;
use netsplit::process::sorted::Set;
use std::time::Duration;

/// How long a server without a leader waits if [connections](Service::CONNECTIONS) tell it that the leader is gone: the short timeout of
/// RabbitMQ's library `ra`.
const WITHOUT_LEADER: [Duration; 2] = [Duration::from_millis(100), Duration::from_millis(600)];

impl<S: Service> Server<S> {
    /// "If RPC request or response contains term T > currentTerm: set currentTerm = T, convert to follower."
    ///
    /// The election timer goes on, as only a vote or a leader resets it. It starts anew if it was not a random one: that of a
    /// leader, or the first part of a follower's; see [`Server::await_leader`].
    pub(super) fn enter(&mut self, term: Term, ctx: &mut Context<Self>) {
        let waits_anew = self.leads().is_some() || self.pre_vote && self.leader.is_some();
        self.take_role(Role::Follower, ctx);
        (self.leader, self.current_term) = (None, term);
        self.vote(None, ctx);
        ctx.cancel_timer(&Timer::Heartbeat);
        if waits_anew {
            self.await_leader(ctx);
        }
    }

    /// Becomes a follower. `leader` is the leader of this term, if it is known.
    pub(super) fn follow(&mut self, leader: Option<NodeId>, ctx: &mut Context<Self>) {
        self.take_role(Role::Follower, ctx);
        self.leader = leader;
        ctx.cancel_timer(&Timer::Heartbeat);
        self.await_leader(ctx);
        if leader.is_some() {
            self.end_transfer(ctx);
        }
    }

    /// "Raft uses randomized election timeouts to ensure that split votes are rare." With pre-votes, a follower
    /// waits in two parts: after the shortest timeout, it no longer believes in its leader and may vote for others. After a random
    /// rest, it asks for votes itself.
    pub(super) fn await_leader(&mut self, ctx: &mut Context<Self>) {
        let shortest = self.election_timeout;
        let span = match self.leader {
            Some(_) if self.pre_vote => shortest,
            None if S::CONNECTIONS.is_some() => ctx.span_between(WITHOUT_LEADER[0], WITHOUT_LEADER[1]),
            _ => ctx.span_between(shortest, shortest + self.election_timeout_range),
        };
        ctx.set_timer(Timer::Election, span);
    }

    pub(super) fn on_election_timeout(&mut self, ctx: &mut Context<Self>) {
        if let Role::Leader(progress) = &mut self.role {
            let heard = std::mem::take(&mut progress.heard);
            return self.check_quorum(&heard, ctx);
        }
        self.may_have_granted = false;
        if self.pre_vote && self.leader.take().is_some() {
            let rest = ctx.span_between(Duration::ZERO, self.election_timeout_range);
            ctx.continue_timer(Timer::Election, rest);
        } else if !self.is_needed(ctx) {
            // It was removed, or not yet added.
        } else if self.pre_vote {
            self.await_leader(ctx);
            self.role = Role::PreCandidate(Set::new());
            let last = self.log.last();
            self.call_all(self.others(ctx), Rpc::RequestPreVote { term: self.current_term, last }, ctx);
            self.on_pre_vote(ctx.id(), ctx);
        } else {
            self.start_election(ctx);
        }
    }

    /// "A leader in Raft steps down if an election timeout elapses without a successful round of heartbeats to a majority of its
    /// cluster" (section 6.2 of the dissertation).
    fn check_quorum(&mut self, heard: &Set<NodeId>, ctx: &mut Context<Self>) {
        let own = ctx.id();
        if self.majority(|member| *member == own || heard.contains(member)) {
            ctx.set_timer(Timer::Election, self.election_timeout);
        } else {
            ctx.note("has lost its majority");
            self.follow(None, ctx);
        }
    }

    /// "If a server receives a RequestVote request within the minimum election timeout of hearing from a current leader, it
    /// does not update its term or grant its vote."
    pub(super) fn ignores(&self, message: &Rpc<S>) -> bool {
        let is_request = matches!(message, Rpc::RequestVote { .. } | Rpc::RequestPreVote { .. });
        is_request && self.ignores_candidates()
    }

    pub(crate) fn ignores_candidates(&self) -> bool {
        self.pre_vote && (self.leader.is_some() || self.may_have_granted)
    }

    /// Returns whether it can be elected while another server leads. That would break a lease.
    pub(crate) fn may_be_disruptive(&self) -> bool {
        self.reads != Reads::Lease
    }

    pub(crate) fn campaigns(&self) -> bool {
        matches!(self.role, Role::PreCandidate(_) | Role::Candidate(_))
    }

    /// Answers whether it would vote for the sender in the next term.
    pub(super) fn on_request_pre_vote(
        &mut self,
        from: NodeId,
        term: Term,
        last: (Term, Index),
        ctx: &mut Context<Self>,
    ) {
        let granted = term == self.current_term && last >= self.log.last();
        ctx.sync();
        self.reply(from, Rpc::PreVote { term: self.current_term, granted }, ctx);
    }

    /// "A candidate only increments its term if it first learns from a majority of the cluster that they would be willing to
    /// grant the candidate their votes."
    pub(super) fn on_pre_vote(&mut self, from: NodeId, ctx: &mut Context<Self>) {
        let Role::PreCandidate(votes) = &mut self.role else { return };
        votes.insert(from);
        let votes = votes.clone();
        if self.majority(|member| votes.contains(member)) {
            self.start_election(ctx);
        }
    }

    /// "On conversion to candidate, start election: increment currentTerm, vote for self, reset election timer, send
    /// RequestVote RPCs to all other servers."
    pub(super) fn start_election(&mut self, ctx: &mut Context<Self>) {
        self.enter(self.current_term + 1, ctx);
        self.vote(Some(ctx.id()), ctx);
        self.await_leader(ctx);
        ctx.sync();
        self.role = Role::Candidate(Set::from([ctx.id()]));
        self.request_votes(ctx);
        self.on_vote(ctx.id(), ctx);
    }

    /// Enters the first term, in which all servers have voted for `leader`.
    pub(super) fn begin_after_election(&mut self, leader: NodeId, ctx: &mut Context<Self>) {
        self.current_term = 1;
        self.vote(Some(leader), ctx);
        if leader != ctx.id() {
            return self.follow(Some(leader), ctx);
        }
        self.role = Role::Candidate(self.others(ctx).into_iter().collect());
        self.on_vote(leader, ctx);
    }

    /// "Servers retry RPCs if they do not receive a response in a timely manner."
    pub(super) fn request_votes(&mut self, ctx: &mut Context<Self>) {
        let Role::Candidate(votes) = &self.role else { return };
        let mut silent = self.others(ctx);
        silent.retain(|server| !votes.contains(server));
        let (term, last) = (self.current_term, self.log.last());
        let rpc = match self.may_disrupt == term {
            true => Rpc::RequestVoteNow { term, last },
            false => Rpc::RequestVote { term, last },
        };
        self.call_all(silent, rpc, ctx);
        ctx.set_timer(Timer::Heartbeat, self.heartbeat_interval);
    }

    /// "If votedFor is null or candidateId, and candidate's log is at least as up-to-date as receiver's log, grant vote."
    pub(super) fn on_request_vote(
        &mut self,
        from: NodeId,
        term: Term,
        last: (Term, Index),
        ctx: &mut Context<Self>,
    ) {
        let is_free = self.voted_for.is_none_or(|candidate| candidate == from);
        let granted = term == self.current_term && is_free && last >= self.log.last();
        if granted {
            self.vote(Some(from), ctx);
            self.await_leader(ctx);
        }
        ctx.sync();
        self.reply(from, Rpc::Vote { term: self.current_term, granted }, ctx);
    }

    /// "If votes received from majority of servers: become leader."
    pub(super) fn on_vote(&mut self, from: NodeId, ctx: &mut Context<Self>) {
        let Role::Candidate(votes) = &mut self.role else { return };
        votes.insert(from);
        let votes = votes.clone();
        if self.majority(|member| votes.contains(member)) {
            ctx.note(format_args!("leads in term {}", self.current_term));
            // "Initialized to leader last log index + 1."
            let (_, last) = self.log.last();
            let next_index = self.others(ctx).into_iter().map(|other| (other, last + 1)).collect();
            let match_index = [(ctx.id(), last)].into();
            let progress = Progress { next_index, match_index, ..Progress::default() };
            self.queries.clear();
            self.successor = None;
            self.take_role(Role::Leader(progress), ctx);
            self.leader = Some(ctx.id());
            match self.check_quorum {
                true => ctx.set_timer(Timer::Election, self.election_timeout),
                false => ctx.cancel_timer(&Timer::Election),
            }
            // With this entry, it commits those of earlier terms.
            if self.begins_with_entry && self.mistake != Mistake::CountsOldTerms {
                self.lead_with(Command::Nothing, ctx);
            }
            // "Upon election: send initial empty AppendEntries RPCs (heartbeat) to each server." Here they carry this entry.
            self.replicate(ctx);
        }
    }
}
