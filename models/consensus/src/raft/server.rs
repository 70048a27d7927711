//! A server. Its fields and rules are those of Figure 2 of the paper.

use super::{Entry, Index, Log, Message, Mistake, Parameters, Reads, Rpc, Service, Snapshot, Term};
use crate::key_value::StateMachine;
use crate::lease::Lease;
use crate::majority;
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit_models_common::transport::{self, Framed, Sockets};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

/// The timers of a server. `M` is the message type of the service.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Timer<M> {
    /// A follower or a candidate has not heard from a leader for too long, or a leader checks that a majority still answers.
    Election,
    /// A leader sends new entries or a heartbeat, or a candidate asks again for votes.
    Heartbeat,
    /// The service wants to handle this message now; see [`Effect::Later`](super::Effect::Later).
    Client(M),
    /// A leader answers reads that bypass the log.
    Query,
    /// The lease that began with this round of heartbeats in this term is over.
    LeaseOver(Term, u64),
    /// A leader has waited long enough for its successor.
    Transfer,
    /// A timer of its connections.
    Transport(transport::Timer),
}

/// What a server is in its term.
#[derive(Clone, Debug, Default, Hash)]
pub(super) enum Role {
    #[default]
    Follower,
    /// Asks whether it would be elected. These servers would vote for it.
    PreCandidate(Set<NodeId>),
    /// Has the votes of these servers.
    Candidate(Set<NodeId>),
    Leader(Progress),
}

/// What a leader knows about the others.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Progress {
    /// "For each server, index of the next log entry to send to that server."
    pub(super) next_index: Map<NodeId, Index>,
    /// "For each server, index of highest log entry known to be replicated on server."
    pub(super) match_index: Map<NodeId, Index>,
    /// The servers that have answered since the last election timeout.
    pub(super) heard: Set<NodeId>,
    /// "A new server joins the cluster as a non-voting member", until it has caught up.
    pub(super) newcomer: Option<NodeId>,
    /// The last round of heartbeats that each server has acknowledged.
    pub(super) rounds: Map<NodeId, u64>,
    /// The lease, which numbers these rounds.
    pub(super) lease: Lease,
    /// Whether another server was told to start an election.
    pub(super) has_handed_over: bool,
}

/// How a server begins a run. After a crash, it always waits for a leader.
#[derive(Clone, Copy, Debug, Hash)]
pub(super) enum Start {
    Waits,
    Campaigns,
    /// This server has won the first term before the run.
    LedBy(NodeId),
}

/// A server.
#[derive(Clone, Debug, Hash)]
pub struct Server<S: Service = StateMachine> {
    pub(super) heartbeat_interval: Duration,
    pub(super) election_timeout: Duration,
    pub(super) election_timeout_range: Duration,
    pub(super) pre_vote: bool,
    pub(super) check_quorum: bool,
    pub(super) start: Start,
    /// Whether it appends an empty entry when it is elected.
    pub(super) begins_with_entry: bool,
    /// The number of new entries at which a leader sends them without waiting for more; 0 for no limit.
    pub(super) batch_size: usize,
    /// The first of the initial members, which names the group in measures.
    pub(super) group: Option<NodeId>,
    pub(super) snapshot_interval: usize,
    pub(super) reads: Reads,
    /// The length of a lease.
    pub(super) lease: Duration,
    pub(super) mistake: Mistake,
    pub(super) role: Role,
    /// The leader of this term, until nothing was heard from it for the shortest election timeout.
    pub(super) leader: Option<NodeId>,
    // "Persistent state on all servers (updated on stable storage before responding to RPCs)."
    pub(super) current_term: Term,
    pub(super) voted_for: Option<NodeId>,
    pub(super) log: Log<S>,
    // "Volatile state on all servers."
    pub(super) commit_index: Index,
    pub(super) last_applied: Index,
    pub(super) state_machine: S,
    // Extensions of the dissertation.
    /// The reads that bypass the log, each with the round of heartbeats that it waits for.
    pub(super) queries: Vec<(Option<u64>, S::Command)>,
    /// The target of a transfer of leadership, until it leads.
    pub(super) successor: Option<NodeId>,
    /// The requests that wait for the end of the transfer, and their senders.
    pub(super) held: Vec<(NodeId, S::Message)>,
    /// The term in which it may disrupt a working leader.
    pub(super) may_disrupt: Term,
    /// Whether it may have granted a lease before its crash. It then elects nobody for an election timeout.
    pub(super) may_have_granted: bool,
    /// Its connections, if the service has them.
    pub(super) sockets: Option<Box<Sockets<S::Message>>>,
}

/// The name of the record with the current term and the vote.
const VOTE: &str = "vote";

/// The name of the record with the last snapshot.
const SNAPSHOT: &str = "snapshot";

/// An entry in the log of the node.
#[derive(Serialize, Deserialize)]
#[serde(bound = "")]
enum Stored<S: Service> {
    /// Replaces an earlier entry with the same index, and all that follow it.
    Entry(Index, Entry<S>),
    /// The log begins again after this term and index: the leader's snapshot has replaced it.
    Begins(Term, Index),
}

impl Server {
    /// Creates a server of a key-value store. It knows which servers are members at first.
    pub fn new(members: &[NodeId], parameters: &Parameters) -> Self {
        Server::of(StateMachine::default(), members, parameters)
    }
}

impl<S: Service> Server<S> {
    /// Creates a server of any service.
    pub fn of(state_machine: S, members: &[NodeId], parameters: &Parameters) -> Self {
        let &Parameters { heartbeat_interval, election_timeout, election_timeout_range, .. } = parameters;
        let &Parameters { pre_vote, snapshot_interval, reads, mistake, .. } = parameters;
        let (members, initial) = (members.to_vec(), state_machine.clone());
        let timeout = S::CONNECTIONS.map(|connections| (connections.timeout)(&state_machine));
        Server {
            heartbeat_interval,
            election_timeout,
            election_timeout_range,
            pre_vote,
            check_quorum: parameters.check_quorum && pre_vote,
            start: Start::Waits,
            begins_with_entry: parameters.no_op,
            batch_size: parameters.batch_size,
            group: members.first().copied(),
            snapshot_interval,
            reads,
            lease: parameters.lease(),
            mistake,
            role: Role::Follower,
            leader: None,
            current_term: 0,
            voted_for: None,
            log: Log::after(Snapshot { last_included: (0, 0), members, state_machine: initial }),
            commit_index: 0,
            last_applied: 0,
            state_machine,
            queries: Vec::new(),
            successor: None,
            held: Vec::new(),
            may_disrupt: 0,
            may_have_granted: false,
            sockets: timeout.map(|timeout| Box::new(Sockets::with_timeout(timeout))),
        }
    }

    /// Returns its term, if it leads.
    pub fn leads(&self) -> Option<Term> {
        matches!(self.role, Role::Leader(_)).then_some(self.current_term)
    }

    /// Returns its term.
    pub fn term(&self) -> Term {
        self.current_term
    }

    /// Returns the leader of its term, if it knows one.
    pub fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    /// Returns its log.
    pub fn log(&self) -> &Log<S> {
        &self.log
    }

    /// Returns the index up to which it knows the log to be committed.
    pub fn commit_index(&self) -> Index {
        self.commit_index
    }

    /// Returns the state that it has built from the log.
    pub fn state_machine(&self) -> &S {
        &self.state_machine
    }

    /// Changes its role, and tells the measures if it has begun or ceased to lead.
    pub(super) fn take_role(&mut self, role: Role, ctx: &mut Context<Self>) {
        let has_led = self.leads().is_some();
        self.role = role;
        if self.leads().is_some() != has_led {
            ctx.hold_off_duration(crate::TIME_WITHOUT_LEADER, self.group, !has_led);
        }
    }

    /// Returns whether `does` is true for a majority of the members.
    pub(super) fn majority(&self, does: impl Fn(&NodeId) -> bool) -> bool {
        let members = self.log.members();
        members.iter().filter(|member| does(member)).count() >= majority(members.len())
    }

    /// Returns the other members, and the newcomer.
    pub(super) fn others(&self, ctx: &Context<Self>) -> Vec<NodeId> {
        let newcomer = if let Role::Leader(progress) = &self.role { progress.newcomer } else { None };
        let newcomer = newcomer.filter(|server| !self.log.members().contains(server));
        self.log.members().iter().copied().chain(newcomer).filter(|&id| id != ctx.id()).collect()
    }

    // ---- Storage: all of this is stable after the next sync ----

    /// Votes for a candidate of the current term, or for none.
    pub(super) fn vote(&mut self, candidate: Option<NodeId>, ctx: &mut Context<Self>) {
        self.voted_for = candidate;
        let stored = candidate.filter(|_| self.mistake != Mistake::ForgetsVote);
        ctx.write(VOTE, &(self.current_term, stored));
    }

    /// Puts an entry at `index`, and deletes those that follow.
    pub(super) fn append(&mut self, index: Index, entry: Entry<S>, ctx: &mut Context<Self>) {
        ctx.append(&Stored::Entry(index, entry.clone()));
        self.log.append(index, entry);
    }

    /// Replaces the beginning of the log.
    pub(super) fn install(&mut self, snapshot: Arc<Snapshot<S>>, ctx: &mut Context<Self>) {
        let (term, index) = snapshot.last_included;
        ctx.write(SNAPSHOT, &*snapshot);
        if !self.log.install(snapshot) {
            ctx.append(&Stored::<S>::Begins(term, index));
        }
    }

    // ---- Messages ----

    pub(super) fn on_rpc(&mut self, from: NodeId, rpc: Rpc<S>, ctx: &mut Context<Self>) {
        if self.ignores(&rpc) {
            return;
        }
        if let Some(term) = rpc.term().filter(|term| *term > self.current_term) {
            self.enter(term, ctx);
        }
        let is_current = rpc.term() == Some(self.current_term);
        match rpc {
            Rpc::RequestPreVote { term, last } => self.on_request_pre_vote(from, term, last, ctx),
            Rpc::PreVote { granted: true, .. } if is_current => self.on_pre_vote(from, ctx),
            Rpc::RequestVote { term, last } | Rpc::RequestVoteNow { term, last } => {
                self.on_request_vote(from, term, last, ctx);
            }
            Rpc::Vote { granted: true, .. } if is_current => self.on_vote(from, ctx),
            Rpc::AppendEntries { prev, entries, leader_commit, .. } if is_current => {
                self.on_append_entries(from, prev, entries, leader_commit, ctx);
            }
            Rpc::InstallSnapshot { snapshot, .. } if is_current => {
                self.on_install_snapshot(from, snapshot, ctx);
            }
            Rpc::Heartbeat { round, .. } if is_current => self.on_heartbeat(from, round, ctx),
            // "Reply false if term < currentTerm", so that the old leader hears of the new term.
            Rpc::AppendEntries { .. } | Rpc::InstallSnapshot { .. } | Rpc::Heartbeat { .. } => {
                ctx.sync();
                self.reply(from, Rpc::Appended { term: self.current_term, success: false, index: 0 }, ctx);
            }
            Rpc::Appended { success, index, .. } if is_current => {
                self.on_appended(from, success, index, ctx);
            }
            Rpc::HeartbeatAcknowledged { round, .. } if is_current => {
                self.on_heartbeat_acknowledged(from, round, ctx);
            }
            Rpc::ChangeMembers(change) => self.on_change_members(from, change, ctx),
            Rpc::TransferLeadership(target) => self.on_transfer_leadership(target, ctx),
            Rpc::TimeoutNow { .. } if is_current => self.on_timeout_now(ctx),
            _ => {}
        }
    }
}

impl<S: Service> Process for Server<S> {
    type Message = Message<S>;
    type Timer = Timer<S::Message>;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.hold_off_duration(crate::TIME_WITHOUT_LEADER, self.group, false);
        match self.start {
            Start::Waits => self.await_leader(ctx),
            Start::Campaigns => self.start_election(ctx),
            Start::LedBy(leader) => self.begin_after_election(leader, ctx),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message<S>, ctx: &mut Context<Self>) {
        match message {
            Message::Rpc(rpc) => self.on_rpc(from, rpc, ctx),
            Message::Client(message) => self.on_service_message(from, message, ctx),
        }
    }

    fn on_timer(&mut self, timer: Self::Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Election => self.on_election_timeout(ctx),
            Timer::Heartbeat if self.leads().is_some() => self.replicate(ctx),
            Timer::Heartbeat => self.request_votes(ctx),
            Timer::Client(message) => self.on_request(ctx.id(), message, ctx),
            Timer::Query => self.serve_queries(ctx),
            Timer::LeaseOver(term, round) => self.on_lease_over(term, round),
            Timer::Transfer => self.end_transfer(ctx),
            Timer::Transport(timer) => self.on_transport_timer(timer, ctx),
        }
    }

    /// A torn entry was never synced, so this server has neither acknowledged nor counted it. It is skipped.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        let vote = ctx.read(VOTE).expect("the vote was written with its term");
        let first_term = Term::from(matches!(self.start, Start::LedBy(_)));
        (self.current_term, self.voted_for) = vote.unwrap_or((first_term, None));
        let snapshot = ctx.read::<Snapshot<S>>(SNAPSHOT).expect("a snapshot was written");
        let replaced = snapshot.as_ref().map_or(0, |snapshot| snapshot.last_included.1);
        for stored in stored_since(replaced, ctx) {
            match stored {
                Stored::Entry(index, entry) => self.log.append(index, entry),
                Stored::Begins(term, index) => {
                    let before = Snapshot::clone(self.log.snapshot());
                    self.log = Log::after(Snapshot { last_included: (term, index), ..before });
                }
            }
        }
        if let Some(snapshot) = snapshot {
            self.restore(&snapshot);
            self.install(Arc::new(snapshot), ctx);
        }
        self.may_have_granted = self.reads == Reads::Lease;
        self.sockets.iter_mut().for_each(|sockets| sockets.restart(ctx));
        self.await_leader(ctx);
    }

    fn on_kill(&mut self, ctx: &mut Context<Self>) {
        self.sockets.iter_mut().for_each(|sockets| sockets.abort(ctx));
    }

    fn refuse(message: &Message<S>) -> Option<Message<S>> {
        S::CONNECTIONS.and_then(|_| message.refuse())
    }

    #[cfg(feature = "stories")]
    fn shown_log(&self) -> Option<String> {
        Some(super::text::shown(&self.log))
    }

    fn status(&self) -> Option<Status> {
        let term = self.current_term;
        match self.role {
            Role::Leader(_) => Some(Status::new(format_args!("leads in term {term}"), term)),
            Role::Candidate(_) => Some(Status::new(format_args!("campaigns in term {term}"), term)),
            _ => None,
        }
    }
}

/// Returns the end of what a server has stored, from its last record at or before the index of its snapshot. Reading all of it would make
/// a run with many restarts quadratic.
fn stored_since<S: Service>(index: Index, ctx: &Context<Server<S>>) -> Vec<Stored<S>> {
    let mut newest_first = Vec::new();
    for stored in ctx.log::<Stored<S>>().rev().flatten() {
        let begins = match stored {
            Stored::Entry(at, _) if at <= index => Some(Stored::Begins(0, at - 1)),
            _ => None,
        };
        let is_first = begins.is_some() || matches!(stored, Stored::Begins(..));
        newest_first.push(stored);
        newest_first.extend(begins);
        if is_first {
            break;
        }
    }
    newest_first.into_iter().rev().collect()
}
