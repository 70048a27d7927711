//! A replica: proposer, acceptor and learner in one process.

mod ages;
mod batches;
mod election;
mod mistakes;
mod status;
mod text;

use super::acceptor::Acceptor;
use super::learner::Learner;
use super::{Command, Message, Slot, Vote};
use crate::paxos::{Ballot, Quorums};
use ages::Ages;
use batches::Batches;
use election::Candidacy;
use netsplit::client::{KeyValueOperation, RequestId};
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use std::time::Duration;

/// The options of a replica.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub struct Options {
    /// Campaigns as soon as it starts, but not after a crash.
    pub campaigns_at_start: bool,
    /// The interval between heartbeats of a leader.
    pub heartbeat_interval: Duration,
    /// The shortest time without a heartbeat before it campaigns. The longest is twice that.
    pub election_timeout: Duration,
    /// Answers reads from its own state while it believes that it leads. Such reads can be stale.
    pub reads_locally: bool,
    /// Applies a request again if it is chosen for a second slot.
    pub applies_retries: bool,
}

/// The timers of a replica.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// No leader was heard of for too long.
    Election,
    /// The next heartbeat is due.
    Heartbeat,
}

/// The role of a replica. Candidates and leaders have promised their own ballot.
#[derive(Clone, Debug, Hash)]
enum Role {
    /// Follows the proposer of the highest ballot that it has heard of, if any.
    Follower(Option<NodeId>),
    /// Phase 1 is under way.
    Candidate(Candidacy),
    /// Phase 1 is complete, for this slot and all that follow.
    Leader(Leadership),
}

#[derive(Clone, Debug, Hash)]
struct Leadership {
    ballot: Ballot,
    /// The first slot for which it has proposed nothing.
    next: Slot,
    /// The slots in phase 2: the command, and the replicas that have accepted it.
    proposed: Map<Slot, (Command, Set<NodeId>)>,
    /// All slots below this one were chosen at the last heartbeat.
    announced: Slot,
    batches: Batches,
    ages: Ages,
}

/// A replica of the log.
#[derive(Clone, Hash)]
pub struct Replica {
    replicas: Vec<NodeId>,
    quorums: Quorums,
    batch_size: usize,
    /// The replica that leads from the start, if any.
    first_leader: Option<NodeId>,
    options: Options,
    role: Role,
    /// The highest round that it has heard of.
    round: u64,
    acceptor: Acceptor,
    learner: Learner,
}

impl Replica {
    /// Creates one of `replicas`.
    pub fn new(replicas: Vec<NodeId>, options: Options) -> Self {
        let learner = Learner::new(options.applies_retries);
        Replica {
            quorums: Quorums::majorities(replicas.len()),
            batch_size: 1,
            first_leader: None,
            replicas,
            options,
            role: Role::Follower(None),
            round: 0,
            acceptor: Acceptor::default(),
            learner,
        }
    }

    pub(super) fn tuned(self, quorums: Quorums, batch_size: usize, first_leader: Option<NodeId>) -> Self {
        Replica { quorums, batch_size, first_leader, ..self }
    }

    /// Returns whether its own vote chooses a command.
    pub(super) fn chooses_alone(&self) -> bool {
        self.quorums.phase_2 == 1
    }

    /// Returns the ballot in which it leads, if it does.
    pub fn leads(&self) -> Option<Ballot> {
        match &self.role {
            Role::Leader(leadership) => Some(leadership.ballot),
            _ => None,
        }
    }

    pub(crate) fn campaigns(&self) -> bool {
        matches!(self.role, Role::Candidate(_))
    }

    pub(crate) fn stored(&self, key: u64) -> Option<RequestId> {
        self.learner.stored(key)
    }

    /// Returns the replica that it follows, if any.
    pub fn follows(&self) -> Option<NodeId> {
        match self.role {
            Role::Follower(leader) => leader,
            _ => None,
        }
    }

    /// Returns the highest ballot that it has promised.
    pub fn promised(&self) -> Option<Ballot> {
        self.acceptor.promised()
    }

    /// Returns the chosen commands that it knows.
    pub fn chosen(&self) -> &Map<Slot, Command> {
        self.learner.chosen()
    }

    /// Returns the requests that it has applied, in order.
    pub fn applied(&self) -> &[RequestId] {
        self.learner.applied()
    }

    /// Returns the number of distinct requests that it has applied.
    pub fn distinct(&self) -> usize {
        self.learner.distinct()
    }

    /// Returns true if it has applied `request`.
    pub fn has_applied(&self, request: RequestId) -> bool {
        self.learner.response(request).is_some()
    }

    /// Returns the first slot whose chosen command it does not know.
    pub fn next(&self) -> Slot {
        self.learner.next()
    }

    /// Returns the slot below which all were chosen at its last heartbeat, if it leads.
    pub fn announced(&self) -> Option<Slot> {
        match &self.role {
            Role::Leader(leadership) => Some(leadership.announced),
            _ => None,
        }
    }

    /// Returns the first slot for which it has proposed nothing, if it leads.
    pub(super) fn free_slot(&self) -> Option<Slot> {
        let Role::Leader(leadership) = &self.role else { return None };
        Some(leadership.next)
    }

    fn others(&self, ctx: &Context<Self>) -> Vec<NodeId> {
        self.replicas.iter().copied().filter(|&id| id != ctx.id()).collect()
    }

    /// Enabled for a leader. Answers a request that it has applied again, and proposes a new one for the next slot.
    fn on_request(&mut self, request: RequestId, operation: KeyValueOperation, ctx: &mut Context<Self>) {
        let leadership = match &self.role {
            Role::Leader(leadership) => leadership,
            Role::Follower(Some(leader)) => {
                return ctx.send(request.client, Message::Redirect { request, leader: *leader });
            }
            Role::Follower(None) | Role::Candidate(_) => return,
        };
        let command = Command::Apply(request, operation);
        if self.has_applied(request) && !self.options.applies_retries {
            self.answer(request, ctx);
        } else if !leadership.proposed.values().any(|(proposed, _)| *proposed == command) {
            match self.batch_size {
                1 => self.propose(&[(leadership.next, command)], ctx),
                _ => self.collect(command, ctx),
            }
        }
    }

    /// Phase 2a: enabled for a leader, once for each slot. The others vote while the leader syncs its own vote. That
    /// vote counts at once, because the leader handles no messages and sends none until the sync is complete.
    fn propose(&mut self, proposals: &[(Slot, Command)], ctx: &mut Context<Self>) {
        let others = self.others(ctx);
        let Role::Leader(leadership) = &mut self.role else { return };
        let ballot = leadership.ballot;
        for &(slot, command) in proposals {
            ctx.broadcast(&others, Message::Accept { slot, vote: Vote { ballot, command } });
            self.acceptor.accept(slot, Vote { ballot, command }, ctx);
            leadership.proposed.insert(slot, (command, Set::from([ctx.id()])));
            leadership.ages.on_proposed(slot);
            leadership.next = leadership.next.max(slot + 1);
        }
        self.learner.save(ctx);
        ctx.sync();
        for &(slot, _) in proposals {
            self.choose_if_accepted(slot, ctx);
        }
    }

    /// Phase 2b: enabled unless a higher ballot has been promised.
    fn on_accept(&mut self, from: NodeId, slot: Slot, vote: Vote, ctx: &mut Context<Self>) {
        self.follow(vote.ballot, ctx);
        self.acceptor.accept(slot, vote, ctx);
        self.learner.save(ctx);
        ctx.sync();
        ctx.send(from, Message::Accepted { ballot: vote.ballot, slot });
    }

    fn on_accepted(&mut self, from: NodeId, ballot: Ballot, slot: Slot, ctx: &mut Context<Self>) {
        if let Role::Leader(leadership) = &mut self.role
            && leadership.ballot == ballot
        {
            let Some((_, accepted)) = leadership.proposed.get_mut(&slot) else {
                return self.on_batch_accepted(from, slot, ctx);
            };
            accepted.insert(from);
            self.choose_if_accepted(slot, ctx);
        }
    }

    /// Enabled when a quorum has accepted.
    fn choose_if_accepted(&mut self, slot: Slot, ctx: &mut Context<Self>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some((command, accepted)) = leadership.proposed.get(&slot) else { return };
        if accepted.len() >= self.quorums.phase_2 {
            let command = *command;
            leadership.proposed.remove(&slot);
            leadership.ages.on_chosen(slot);
            ctx.broadcast(self.others(ctx), Message::Chosen { first: slot, commands: vec![command] });
            self.learn(slot, command, ctx);
        }
    }

    // ---- Learning ----

    /// Enabled when `command` is chosen for `slot`. A leader answers the clients whose requests it applies.
    fn learn(&mut self, slot: Slot, command: Command, ctx: &mut Context<Self>) {
        for request in self.learner.learn(slot, command) {
            if self.leads().is_some() {
                self.answer(request, ctx);
            }
        }
    }

    /// Enabled when `request` has been applied.
    fn answer(&mut self, request: RequestId, ctx: &mut Context<Self>) {
        if let Some(response) = self.learner.response(request) {
            ctx.send(request.client, Message::Done { request, response });
        }
    }

    // ---- Leading and following ----

    /// Enabled for a leader. Heartbeats also tell which commands a follower should have learned by now.
    fn heartbeat(&mut self, ctx: &mut Context<Self>) {
        let others = self.others(ctx);
        let Role::Leader(Leadership { ballot, next, announced, ages, .. }) = &mut self.role else { return };
        ages.on_heartbeat();

        // An overdue proposal also needs the votes of followers that have learned its slot from an earlier leader. So all must ask.
        let expected = if ages.overdue().next().is_some() { *next + 1 } else { *announced };
        ctx.broadcast(others, Message::Heartbeat { ballot: *ballot, next: expected });

        *announced = self.learner.next();
        ctx.set_timer(Timer::Heartbeat, self.options.heartbeat_interval);
    }

    /// Enabled unless a higher ballot has been promised. A follower asks for commands that it has not learned.
    fn on_heartbeat(&mut self, from: NodeId, ballot: Ballot, next: Slot, ctx: &mut Context<Self>) {
        self.follow(ballot, ctx);
        if self.learner.next() < next {
            ctx.send(from, Message::CatchUp { first: self.learner.next() });
        }
    }

    /// Sends chosen commands, and the overdue proposals that this replica has not accepted. Replicas that
    /// cannot be reached do not ask, so a leader that is cut off sends them nothing twice.
    fn on_catch_up(&mut self, from: NodeId, first: Slot, ctx: &mut Context<Self>) {
        let commands = self.learner.batch(first);
        if !commands.is_empty() {
            ctx.send(from, Message::Chosen { first, commands });
        }

        let Role::Leader(Leadership { ballot, proposed, batches, ages, .. }) = &mut self.role else { return };
        for slot in Vec::from_iter(ages.overdue()) {
            if let Some((command, accepted)) = proposed.get(&slot)
                && !accepted.contains(&from)
            {
                ctx.send(from, Message::Accept { slot, vote: Vote { ballot: *ballot, command: *command } });
                ages.on_resent(slot);
            } else if let Some(commands) = batches.awaiting(from, slot) {
                ctx.send(
                    from,
                    Message::AcceptBatch { ballot: *ballot, first: slot, commands: commands.to_vec() },
                );
                ages.on_resent(slot);
            }
        }
    }
}

impl Process for Replica {
    type Message = Message;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.report_leadership(ctx);
        match self.first_leader {
            Some(leader) => self.begin_after_election(leader, ctx),
            None if self.options.campaigns_at_start => self.campaign(ctx),
            None => self.await_leader(ctx),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        if self.misbehaves(&message, ctx) {
            return;
        }
        if let Some(ballot) = message.refusable()
            && let Some(promised) = self.acceptor.refuses(ballot)
        {
            return ctx.send(from, Message::Rejected { ballot, promised });
        }
        match message {
            Message::Prepare { ballot, first } => self.on_prepare(from, ballot, first, ctx),
            Message::Promise { ballot, votes } => self.on_promise(from, ballot, votes, ctx),
            Message::Accept { slot, vote } => self.on_accept(from, slot, vote, ctx),
            Message::AcceptBatch { ballot, first, commands } => {
                self.on_accept_batch(from, ballot, first, &commands, ctx)
            }
            Message::Accepted { ballot, slot } => self.on_accepted(from, ballot, slot, ctx),
            Message::Rejected { ballot, promised } => self.on_rejected(ballot, promised, ctx),
            Message::Heartbeat { ballot, next } => self.on_heartbeat(from, ballot, next, ctx),
            Message::Chosen { first, commands } => {
                for (slot, command) in (first..).zip(commands) {
                    self.learn(slot, command, ctx);
                }
            }
            Message::CatchUp { first } => self.on_catch_up(from, first, ctx),
            Message::Request { request, operation } => self.on_request(request, operation, ctx),
            Message::Done { .. } | Message::Redirect { .. } => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Election => self.campaign(ctx),
            Timer::Heartbeat => self.heartbeat(ctx),
        }
    }

    /// Reads its promise, its votes and the chosen commands that it has saved. It learns later ones from the leader.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.acceptor = Acceptor::recovered(ctx);
        self.learner.recover(ctx);
        self.round = self.promised().map_or(0, |ballot| ballot.round);
        self.await_leader(ctx);
    }

    fn shown_log(&self) -> Option<String> {
        Some(super::labels::shown(self.acceptor.votes(), self.chosen()))
    }

    fn status(&self) -> Option<Status> {
        Some(status::of(self))
    }
}
