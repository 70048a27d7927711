//! Reads without the log (section 6.4 of the dissertation).

use super::server::{Role, Timer};
use super::{Reads, Rpc, Server, Service, Term};
use crate::majority;
use netsplit::prelude::*;
use std::time::Duration;

impl<S: Service> Server<S> {
    /// Returns whether a command needs no entry in the log. "If the leader has not yet marked an entry from its current term
    /// committed, it waits until it has done so": here, the read follows this entry in the log.
    pub(super) fn bypasses_log(&self, command: &S::Command) -> bool {
        self.reads != Reads::Log && S::is_read(command) && self.has_committed_in_term()
    }

    /// Accepts a read. The timer expires after all events that already wait. After a pause of this server, the end of its lease
    /// may be one of them.
    pub(super) fn on_query(&mut self, query: S::Command, ctx: &mut Context<Self>) {
        self.queries.push((None, query));
        ctx.set_timer(Timer::Query, Duration::ZERO);
    }

    /// "While the leader held its lease, it would service read-only queries without communication." Without a lease, it "issues a
    /// new round of heartbeats".
    pub(super) fn serve_queries(&mut self, ctx: &mut Context<Self>) {
        if self.has_lease() {
            self.answer_queries(|_| true, ctx);
        } else {
            self.confirm_leadership(ctx);
        }
    }

    /// Returns whether no other server can have become leader.
    fn has_lease(&self) -> bool {
        let Role::Leader(progress) = &self.role else { return false };
        self.reads == Reads::Lease && progress.lease.is_valid() && !self.may_be_replaced()
    }

    /// Sends a round of heartbeats. If a majority acknowledges it, this server was still the leader when it sent them, and "it
    /// extends its lease to start + election timeout / clock drift bound".
    pub(super) fn confirm_leadership(&mut self, ctx: &mut Context<Self>) {
        let (term, others) = (self.current_term, self.others(ctx));
        let Role::Leader(progress) = &mut self.role else { return };
        let round = progress.lease.call();
        self.queries.iter_mut().for_each(|(waits_for, _)| *waits_for = waits_for.or(Some(round)));
        if self.reads == Reads::Lease {
            ctx.set_timer(Timer::LeaseOver(term, round), self.lease);
        }
        self.call_all(others, Rpc::Heartbeat { term, round }, ctx);
        self.on_heartbeat_acknowledged(ctx.id(), round, ctx);
    }

    pub(super) fn on_heartbeat(&mut self, from: NodeId, round: u64, ctx: &mut Context<Self>) {
        self.follow(Some(from), ctx);
        self.reply(from, Rpc::HeartbeatAcknowledged { term: self.current_term, round }, ctx);
    }

    pub(super) fn on_heartbeat_acknowledged(&mut self, from: NodeId, round: u64, ctx: &mut Context<Self>) {
        let Role::Leader(progress) = &mut self.role else { return };
        progress.heard.insert(from);
        let known = progress.rounds.entry(from).or_default();
        *known = round.max(*known);
        // The last round that a majority has acknowledged.
        let members = self.log.members();
        let mut rounds: Vec<u64> =
            members.iter().map(|member| progress.rounds.get(member).copied().unwrap_or(0)).collect();
        rounds.sort_unstable();
        let confirmed = rounds[members.len() - majority(members.len())];
        progress.lease.answer(confirmed);
        self.answer_queries(|round| round.is_some_and(|round| round <= confirmed), ctx);
    }

    pub(super) fn on_lease_over(&mut self, term: Term, round: u64) {
        if let Role::Leader(progress) = &mut self.role
            && term == self.current_term
        {
            progress.lease.expire(round);
        }
    }

    /// Answers the reads that wait for such a round, or for none yet. The state machine has applied everything that is committed,
    /// so it is at the *readIndex* or later.
    fn answer_queries(&mut self, is_confirmed: impl Fn(Option<u64>) -> bool, ctx: &mut Context<Self>) {
        let queries = std::mem::take(&mut self.queries);
        let (ready, waiting) = queries.into_iter().partition(|(round, _)| is_confirmed(*round));
        self.queries = waiting;
        let ready: Vec<(Option<u64>, S::Command)> = ready;
        for (_, query) in ready {
            self.carry_out(self.state_machine.query(query), ctx);
        }
    }
}
