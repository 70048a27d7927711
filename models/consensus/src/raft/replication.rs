//! Log replication, and the snapshots that replace old entries.

use super::server::{Role, Timer};
use super::{Command, Effect, Entry, Index, Mistake, Reads, Rpc, Server, Service, Snapshot, Term};
use crate::majority;
use netsplit::prelude::*;
use std::sync::Arc;
use std::time::Duration;

impl<S: Service> Server<S> {
    /// "If command received from client: append entry to local log, respond after entry applied to state machine."
    pub(super) fn on_request(&mut self, from: NodeId, message: S::Message, ctx: &mut Context<Self>) {
        if self.must_wait(&message, ctx) {
            self.held.push((from, message));
        } else if self.leads().is_some() {
            let Some(command) = self.state_machine.command(message, ctx) else { return };
            if self.mistake == Mistake::ReadsAlone && self.has_committed_in_term() && S::is_read(&command) {
                return self.carry_out(self.state_machine.query(command), ctx);
            }
            if self.bypasses_log(&command) {
                return self.on_query(command, ctx);
            }
            self.lead_with(Command::Apply(command), ctx);
        } else if let Some(leader) = self.leader
            && !self.log.members().contains(&from)
            && let Some((to, message)) = S::redirect(message, leader)
        {
            self.redirect(to, message, ctx);
        }
    }

    /// Returns true if the leader knows all that earlier leaders have committed.
    pub fn has_committed_in_term(&self) -> bool {
        self.log.term_at(self.commit_index) == Some(self.current_term)
    }

    /// Appends an entry to the leader's log, and makes the next heartbeat due at once, which sends and syncs it. The heartbeat
    /// comes after all events that already wait, so entries that arrive during a sync share the next one (batching, section
    /// 10.2.2 of the dissertation). A batch of `batch_size` entries does not wait for it.
    pub(super) fn lead_with(&mut self, command: Command<S>, ctx: &mut Context<Self>) {
        let Role::Leader(progress) = &self.role else { return };
        let (_, last) = self.log.last();
        let sent = progress.match_index.get(&ctx.id()).copied();
        if sent == Some(last) {
            ctx.set_timer(Timer::Heartbeat, Duration::ZERO);
        }
        self.append(last + 1, Entry { term: self.current_term, command }, ctx);

        if self.batch_size > 0 && sent.is_some_and(|sent| last + 1 - sent >= self.batch_size) {
            self.replicate(ctx);
        }
    }

    /// Sends new entries, or a heartbeat, to all others. The leader writes to its disk while they write to theirs (section
    /// 10.2.1 of the dissertation), and counts itself only when its own entries are stable.
    pub(super) fn replicate(&mut self, ctx: &mut Context<Self>) {
        self.others(ctx).into_iter().for_each(|other| self.replicate_to(other, ctx));
        if self.reads == Reads::Lease || !self.queries.is_empty() {
            self.confirm_leadership(ctx);
        }
        ctx.set_timer(Timer::Heartbeat, self.heartbeat_interval);
        ctx.sync();
        if let Role::Leader(progress) = &mut self.role {
            progress.match_index.insert(ctx.id(), self.log.last().1);
        }
        self.advance_commit_index(ctx);
    }

    /// "Send AppendEntries RPC with log entries starting at nextIndex." Without entries it is a heartbeat. "The leader must
    /// occasionally send snapshots to followers that lag behind."
    pub(super) fn replicate_to(&mut self, other: NodeId, ctx: &mut Context<Self>) {
        // Each request repeats the entries that are not acknowledged, so those that queue up behind a lost one add nothing.
        if self.is_stalled(other, ctx) {
            return;
        }
        let (term, leader_commit, last) = (self.current_term, self.commit_index, self.log.last().1);
        let Role::Leader(progress) = &mut self.role else { return };
        let before = *progress.next_index.entry(other).or_insert(last + 1) - 1;
        let rpc = match (self.log.term_at(before), self.log.entries_after(before)) {
            (Some(prev_term), Some(entries)) => {
                let (prev, entries) = ((prev_term, before), entries.to_vec());
                Rpc::AppendEntries { term, prev, entries, leader_commit }
            }
            _ => Rpc::InstallSnapshot { term, snapshot: self.log.snapshot().clone() },
        };
        self.call(other, rpc, ctx);
    }

    /// "Reply false if log doesn't contain an entry at prevLogIndex whose term matches prevLogTerm. If an existing entry
    /// conflicts with a new one, delete the existing entry and all that follow it. Append any new entries not already in the
    /// log. If leaderCommit > commitIndex, set commitIndex = min(leaderCommit, index of last new entry)."
    pub(super) fn on_append_entries(
        &mut self,
        from: NodeId,
        (term, before): (Term, Index),
        entries: Vec<Entry<S>>,
        leader_commit: Index,
        ctx: &mut Context<Self>,
    ) {
        self.follow(Some(from), ctx);
        // All entries of the snapshot are committed, so they match.
        let start = self.log.snapshot().last_included.1;
        let success = before < start || self.log.term_at(before) == Some(term);
        let index = if success { before + entries.len() } else { self.log.last().1.min(before - 1) };
        for (index, entry) in (before + 1..).zip(entries).filter(|(index, _)| success && *index > start) {
            if self.log.term_at(index) != Some(entry.term) {
                self.append(index, entry, ctx);
            }
        }
        ctx.sync();
        self.reply(from, Rpc::Appended { term: self.current_term, success, index }, ctx);
        if success {
            self.commit(leader_commit.min(index), ctx);
        }
    }

    /// "If successful: update nextIndex and matchIndex for follower. If AppendEntries fails because of log inconsistency:
    /// decrement nextIndex and retry."
    pub(super) fn on_appended(&mut self, from: NodeId, success: bool, index: Index, ctx: &mut Context<Self>) {
        let Role::Leader(progress) = &mut self.role else { return };
        progress.heard.insert(from);
        let known = progress.match_index.entry(from).or_default();
        if success {
            *known = index.max(*known);
            progress.next_index.insert(from, *known + 1);
            self.advance_commit_index(ctx);
            self.hand_over(from, ctx);
        } else {
            // A late or duplicated answer changes nothing. If it sent the entries again, too, their number would grow with each
            // step back. Without any entry, the follower needs all of them, or a snapshot.
            let next = index.max(*known) + 1;
            if next == 1 || progress.next_index.get(&from).is_none_or(|last| next < *last) {
                progress.next_index.insert(from, next);
                self.replicate_to(from, ctx);
            }
        }
    }

    /// "If there exists an N such that N > commitIndex, a majority of matchIndex[i] >= N, and log[N].term == currentTerm: set
    /// commitIndex = N."
    fn advance_commit_index(&mut self, ctx: &mut Context<Self>) {
        let Role::Leader(progress) = &self.role else { return };
        let own = ctx.id();
        let stores = |server: &NodeId, index| {
            let server = if self.mistake == Mistake::CommitsAlone { &own } else { server };
            progress.match_index.get(server) >= Some(&index)
        };
        let counts = |index| {
            self.log.term_at(index) == Some(self.current_term) || self.mistake == Mistake::CountsOldTerms
        };
        // In a large cluster most acknowledgements come too early. This tells them apart without looking up every member.
        let enough = majority(self.log.members().len());
        let may_have_majority = |index| {
            self.mistake == Mistake::CommitsAlone
                || progress.match_index.values().filter(|known| **known >= index).count() >= enough
        };
        let mut later = (self.commit_index + 1..=self.log.last().1).rev();
        let committed = later.find(|&index| {
            counts(index) && may_have_majority(index) && self.majority(|server| stores(server, index))
        });
        if let Some(index) = committed {
            self.commit(index, ctx);
        }
    }

    /// "If commitIndex > lastApplied: increment lastApplied, apply log[lastApplied] to state machine." The leader answers the
    /// client.
    fn commit(&mut self, index: Index, ctx: &mut Context<Self>) {
        self.take_snapshot(ctx);
        self.commit_index = index.max(self.commit_index);
        while self.last_applied < self.commit_index {
            self.last_applied += 1;
            let entry =
                self.log.get(self.last_applied).expect("a committed entry that is not applied").clone();
            let effects = match entry.command {
                Command::Apply(command) => self.state_machine.apply(command),
                Command::Nothing if self.leads() == Some(entry.term) => self.state_machine.resume(),
                Command::Nothing | Command::Members(_) => Vec::new(),
            };
            if self.leads().is_some() {
                self.carry_out(effects, ctx);
            }
            if self.log.members().first() == Some(&ctx.id()) {
                for (name, value) in self.state_machine.gauges() {
                    ctx.durable_gauge(name, value);
                }
            }
        }
        self.step_down_if_removed(ctx);
    }

    pub(super) fn carry_out(&mut self, effects: Vec<Effect<S::Message>>, ctx: &mut Context<Self>) {
        for effect in effects {
            match effect {
                Effect::Send(client, message) => self.send_to_client(client, message, ctx),
                Effect::Later(after, message) => ctx.set_timer(Timer::Client(message), after),
            }
        }
    }

    /// "Each server takes snapshots independently, covering just the committed entries in its log."
    fn take_snapshot(&mut self, ctx: &mut Context<Self>) {
        let (interval, index) = (self.snapshot_interval, self.last_applied);
        if interval > 0 && index >= self.log.snapshot().last_included.1 + interval {
            let term = self.log.term_at(index).expect("the entry was applied");
            let (members, mut state_machine) =
                (self.log.members_at(index).to_vec(), self.state_machine.clone());
            if self.mistake == Mistake::ForgetsResponses {
                state_machine.forget_responses();
            }
            let last_included = (term, index);
            self.install(Arc::new(Snapshot { last_included, members, state_machine }), ctx);
        }
    }

    /// "If existing log entry has same index and term as snapshot's last included entry, retain log entries following it and
    /// reply. Discard the entire log. Reset state machine using snapshot contents."
    pub(super) fn on_install_snapshot(
        &mut self,
        from: NodeId,
        snapshot: Arc<Snapshot<S>>,
        ctx: &mut Context<Self>,
    ) {
        self.follow(Some(from), ctx);
        let (_, index) = snapshot.last_included;
        if index > self.commit_index {
            self.restore(&snapshot);
            self.install(snapshot, ctx);
        }
        ctx.sync();
        self.reply(from, Rpc::Appended { term: self.current_term, success: true, index }, ctx);
    }

    /// Sets the state to that of a snapshot.
    pub(super) fn restore(&mut self, snapshot: &Snapshot<S>) {
        let (_, index) = snapshot.last_included;
        (self.commit_index, self.last_applied) = (index, index);
        self.state_machine.restore(&snapshot.state_machine);
    }
}
