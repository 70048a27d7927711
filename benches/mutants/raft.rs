//! A Raft key-value store with pre-vote, quorum checks, read indexes, duplicate detection and snapshots.

use crate::bugs::bugs;
use netsplit::check::Sweep;
use netsplit::checker::Specification;
use netsplit::{prelude::*, process::Outcome};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

bugs! {
    /// A restart forgets the vote.
    VoteNotPersisted,
    /// A vote is written, and sent without a sync.
    VoteNotSynced,
    /// A follower acknowledges entries without a sync.
    AckNotSynced,
    /// A vote of an earlier term counts.
    StaleVotes,
    /// The longer log wins an election.
    UpToDateByLength,
    /// Only the last terms are compared.
    UpToDateByTerm,
    /// The last term and the length must both be as large.
    UpToDateByBoth,
    /// Entries of earlier terms are committed by counting replicas (figure 8).
    CommitOldTerm,
    /// A follower cuts its log behind each request, even without a conflict.
    AlwaysTruncate,
    /// A conflicting entry is replaced, and those behind it stay.
    NeverTruncate,
    /// A follower commits up to its own last entry, not the last new one.
    CommitPastNewEntries,
    /// An acknowledgement counts for the leader's present log.
    MatchFromLogLength,
    /// A new leader appends no empty entry.
    NoNoop,
    /// A leader answers reads without asking a quorum.
    LocalRead,
    /// A new leader answers reads before it has committed in its term.
    ReadBeforeOwnCommit,
    /// An acknowledgement that was sent before a read confirms it.
    ReadCountsOldAcks,
    /// Duplicates are detected on arrival, and not when they are applied.
    DedupOnArrival,
    /// Only a client's latest number counts as a duplicate.
    DedupOnlyLatest,
    /// The table of duplicates is not in the snapshot.
    DedupNotInSnapshot,
    /// A client gets the result of whatever is applied at its index.
    ReplyByIndex,
    /// A snapshot that is older than the applied state is installed.
    StaleSnapshot,
    /// An empty log has the last term 0, also behind a snapshot.
    LastTermIgnoresSnapshot,
}

const SNAPSHOT_EVERY: u64 = 10;
const BATCH: usize = 4;

#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
enum Op {
    Get(usize),
    Put(usize, u64),
    Add(usize, u64),
}

fn execute(values: &mut [u64; 2], op: Op) -> u64 {
    let (key, value) = match op {
        Op::Get(key) => (key, values[key]),
        Op::Put(key, value) => (key, value),
        Op::Add(key, more) => (key, values[key] + more),
    };
    values[key] = value;
    value
}

struct Kv;
impl Specification for Kv {
    type State = [u64; 2];
    type Operation = Op;
    type Response = u64;
    fn initial(&self) -> [u64; 2] {
        [0; 2]
    }
    fn step(&self, state: &[u64; 2], op: &Op, response: Option<&u64>) -> Option<[u64; 2]> {
        let mut state = *state;
        let value = execute(&mut state, *op);
        response.is_none_or(|response| *response == value).then_some(state)
    }
}

#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
struct Command {
    client: NodeId,
    seq: u64,
    op: Op,
}

#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
struct Entry {
    term: u64,
    command: Option<Command>,
}

#[derive(Clone, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
struct Machine {
    index: u64,
    term: u64,
    values: [u64; 2],
    latest: BTreeMap<NodeId, (u64, u64)>,
}

#[derive(Clone, Debug, Hash)]
enum Message {
    AskVote { term: u64, pre: bool, last_term: u64, last_index: u64 },
    Vote { term: u64, pre: bool, granted: bool },
    Append { term: u64, round: u64, prev: u64, prev_term: u64, entries: Vec<Entry>, commit: u64 },
    Install { term: u64, round: u64, snapshot: Machine },
    Appended { term: u64, round: u64, ok: bool, index: u64 },
    Request { seq: u64, op: Op },
    Done { seq: u64, value: u64 },
    NotLeader { seq: u64, hint: Option<NodeId> },
}
use Message::*;

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
enum Timer {
    Election,
    Heartbeat,
    LeaderSilent,
}

#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq)]
enum Role {
    #[default]
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}

#[derive(Clone, Debug, Default, Hash)]
struct Peer {
    next: u64,
    matched: u64,
    round: u64,
    active: bool,
}

#[derive(Clone, Debug, Default, Hash)]
struct Server {
    others: Vec<NodeId>,
    term: u64,
    voted: Option<NodeId>,
    snapshot: Machine,
    log: Vec<Entry>,
    role: Role,
    leader: Option<NodeId>,
    votes: Vec<NodeId>,
    commit: u64,
    machine: Machine,
    peers: BTreeMap<NodeId, Peer>,
    round: u64,
    reads: Vec<(u64, Command)>,
    waiting: BTreeMap<u64, Command>,
}

impl Server {
    fn is_majority(&self, count: usize) -> bool {
        2 * count > self.others.len() + 1
    }
    fn last_index(&self) -> u64 {
        self.snapshot.index + self.log.len() as u64
    }
    fn entry(&self, index: u64) -> Option<&Entry> {
        self.log.get(index.checked_sub(self.snapshot.index + 1)? as usize)
    }
    fn term_at(&self, index: u64) -> Option<u64> {
        if index == self.snapshot.index {
            Some(self.snapshot.term)
        } else {
            self.entry(index).map(|entry| entry.term)
        }
    }
    fn last_term(&self) -> u64 {
        self.log
            .last()
            .map_or(if bug(LastTermIgnoresSnapshot) { 0 } else { self.snapshot.term }, |entry| entry.term)
    }
    fn save(&self, sync: bool, ctx: &mut Context<Self>) {
        ctx.write("state", &(self.term, self.voted, &self.snapshot, &self.log));
        if sync {
            ctx.sync();
        }
    }
    fn reset_timer(&self, ctx: &mut Context<Self>) {
        let after = ctx.span_between(milliseconds(300), milliseconds(600));
        ctx.set_timer(Timer::Election, after);
    }

    fn step_down(&mut self, term: u64, ctx: &mut Context<Self>) {
        self.role = Role::Follower;
        self.leader = None;
        self.reads.clear();
        if term > self.term {
            (self.term, self.voted) = (term, None);
            self.save(true, ctx);
        }
    }

    fn campaign(&mut self, pre: bool, ctx: &mut Context<Self>) {
        self.role = if pre { Role::PreCandidate } else { Role::Candidate };
        self.leader = None;
        self.votes = vec![ctx.id()];
        let term = self.term + 1;
        if !pre {
            (self.term, self.voted) = (term, Some(ctx.id()));
            self.save(true, ctx);
        }
        ctx.broadcast(
            &self.others,
            AskVote { term, pre, last_term: self.last_term(), last_index: self.last_index() },
        );
        self.reset_timer(ctx);
    }

    fn lead(&mut self, ctx: &mut Context<Self>) {
        (self.role, self.leader) = (Role::Leader, Some(ctx.id()));
        let next = self.last_index() + 1;
        for other in &self.others {
            self.peers.insert(*other, Peer { next, ..Peer::default() });
        }
        if !bug(NoNoop) {
            self.log.push(Entry { term: self.term, command: None });
            self.save(true, ctx);
        }
        ctx.cancel_timer(&Timer::LeaderSilent);
        self.reset_timer(ctx);
        self.replicate_all(ctx);
    }

    fn replicate_all(&mut self, ctx: &mut Context<Self>) {
        for other in &self.others {
            self.replicate(*other, ctx);
        }
        ctx.set_timer(Timer::Heartbeat, milliseconds(100));
    }

    fn replicate(&self, to: NodeId, ctx: &mut Context<Self>) {
        let Server { term, round, .. } = *self;
        let prev = (self.peers[&to].next - 1).min(self.last_index());
        let Some(prev_term) = self.term_at(prev) else {
            return ctx.send(to, Install { term, round, snapshot: self.snapshot.clone() });
        };
        let entries = self.log[(prev - self.snapshot.index) as usize..].iter().take(BATCH).copied().collect();
        ctx.send(to, Append { term, round, prev, prev_term, entries, commit: self.commit });
    }

    fn follow(&mut self, leader: NodeId, ctx: &mut Context<Self>) {
        self.step_down(self.term, ctx);
        self.leader = Some(leader);
        ctx.set_timer(Timer::LeaderSilent, milliseconds(250));
        self.reset_timer(ctx);
    }

    fn apply(&mut self, ctx: &mut Context<Self>) {
        while self.machine.index < self.commit {
            let Some(&Entry { term, command }) = self.entry(self.machine.index + 1) else { break };
            (self.machine.index, self.machine.term) = (self.machine.index + 1, term);
            let waiter = self.waiting.remove(&self.machine.index);
            let Some(command) = command else { continue };
            let latest = self.machine.latest.entry(command.client).or_default();
            if command.seq > latest.0
                || bug(DedupOnArrival)
                || bug(DedupOnlyLatest) && command.seq != latest.0
            {
                *latest = (command.seq, execute(&mut self.machine.values, command.op));
            }
            if let Some(waiter) = waiter.filter(|waiter| *waiter == command || bug(ReplyByIndex)) {
                ctx.send(waiter.client, Done { seq: waiter.seq, value: latest.1 });
            }
        }
        if self.machine.index >= self.snapshot.index + SNAPSHOT_EVERY {
            self.log.drain(..(self.machine.index - self.snapshot.index) as usize);
            self.snapshot = self.machine.clone();
            if bug(DedupNotInSnapshot) {
                self.snapshot.latest.clear();
            }
            self.save(true, ctx);
        }
    }

    fn serve_reads(&mut self, ctx: &mut Context<Self>) {
        if self.term_at(self.commit) != Some(self.term) && !bug(ReadBeforeOwnCommit) {
            return;
        }
        for (round, read) in std::mem::take(&mut self.reads) {
            if bug(LocalRead)
                || self.is_majority(1 + self.peers.values().filter(|peer| peer.round >= round).count())
            {
                ctx.send(
                    read.client,
                    Done { seq: read.seq, value: execute(&mut self.machine.values, read.op) },
                );
            } else {
                self.reads.push((round, read));
            }
        }
    }

    fn on_ask_vote(
        &mut self,
        from: NodeId,
        term: u64,
        pre: bool,
        last_term: u64,
        last_index: u64,
        ctx: &mut Context<Self>,
    ) {
        let is_current = match () {
            _ if bug(UpToDateByLength) => last_index >= self.last_index(),
            _ if bug(UpToDateByTerm) => last_term >= self.last_term(),
            _ if bug(UpToDateByBoth) => last_term >= self.last_term() && last_index >= self.last_index(),
            _ => (last_term, last_index) >= (self.last_term(), self.last_index()),
        };
        let is_free = match pre {
            true => term > self.term && self.leader.is_none(),
            false => term == self.term && self.voted.is_none_or(|voted| voted == from),
        };
        let granted = is_current && is_free;
        if granted && !pre {
            self.voted = Some(from);
            self.save(!bug(VoteNotSynced), ctx);
            self.reset_timer(ctx);
        }
        ctx.send(from, Vote { term: if granted { term } else { self.term }, pre, granted });
    }

    fn on_vote(&mut self, from: NodeId, term: u64, pre: bool, granted: bool, ctx: &mut Context<Self>) {
        let is_awaited = match pre {
            true => self.role == Role::PreCandidate && term == self.term + 1,
            false => self.role == Role::Candidate && (term == self.term || bug(StaleVotes)),
        };
        if granted && is_awaited && !self.votes.contains(&from) {
            self.votes.push(from);
            if self.is_majority(self.votes.len()) {
                if pre { self.campaign(false, ctx) } else { self.lead(ctx) }
            }
        }
    }

    fn on_install(
        &mut self,
        from: NodeId,
        term: u64,
        round: u64,
        snapshot: Machine,
        ctx: &mut Context<Self>,
    ) {
        self.follow(from, ctx);
        let index = snapshot.index;
        if index > self.commit || bug(StaleSnapshot) {
            if self.term_at(index) == Some(snapshot.term) {
                self.log.drain(..(index - self.snapshot.index) as usize);
            } else {
                self.log.clear();
            }
            (self.commit, self.machine, self.snapshot) = (index, snapshot.clone(), snapshot);
            self.waiting.retain(|waited, _| *waited > index);
            self.save(true, ctx);
        }
        ctx.send(from, Appended { term, round, ok: true, index });
    }

    fn on_appended(
        &mut self,
        from: NodeId,
        term: u64,
        round: u64,
        ok: bool,
        index: u64,
        ctx: &mut Context<Self>,
    ) {
        if self.role != Role::Leader || term < self.term {
            return;
        }
        let last = self.last_index();
        let peer = self.peers.get_mut(&from).unwrap();
        let before = peer.next;
        peer.active = true;
        peer.round = peer.round.max(if bug(ReadCountsOldAcks) { self.round } else { round });
        if ok {
            peer.matched = peer.matched.max(if bug(MatchFromLogLength) { last } else { index });
            peer.next = peer.next.max(peer.matched + 1);
        } else {
            peer.next = index + 1;
        }
        if peer.next != before && peer.next <= last {
            self.replicate(from, ctx);
        }
        for index in self.commit + 1..=last {
            let copies = 1 + self.peers.values().filter(|peer| peer.matched >= index).count();
            if self.is_majority(copies) && (self.term_at(index) == Some(self.term) || bug(CommitOldTerm)) {
                self.commit = index;
            }
        }
        self.apply(ctx);
        self.serve_reads(ctx);
    }

    fn on_request(&mut self, from: NodeId, seq: u64, op: Op, ctx: &mut Context<Self>) {
        let command = Command { client: from, seq, op };
        let (latest, value) = self.machine.latest.get(&from).copied().unwrap_or_default();
        if let Op::Get(_) = op {
            self.round += 1;
            self.reads.push((self.round, command));
            self.serve_reads(ctx);
        } else if seq == latest || seq < latest && !bug(DedupOnlyLatest) {
            return ctx.send(from, Done { seq: latest, value });
        } else {
            self.log.push(Entry { term: self.term, command: Some(command) });
            self.waiting.insert(self.last_index(), command);
            self.save(true, ctx);
        }
        self.replicate_all(ctx);
    }
}

impl Process for Server {
    type Message = Message;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        if let Some(state) = ctx.read("state").expect("a readable state") {
            (self.term, self.voted, self.snapshot, self.log) = state;
        }
        if bug(VoteNotPersisted) {
            self.voted = None;
        }
        (self.commit, self.machine) = (self.snapshot.index, self.snapshot.clone());
        self.reset_timer(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match (timer, self.role) {
            (Timer::Heartbeat, Role::Leader) => self.replicate_all(ctx),
            (Timer::Heartbeat, _) => {}
            (Timer::LeaderSilent, _) => self.leader = None,
            (Timer::Election, Role::Leader) => {
                let active: usize =
                    self.peers.values_mut().map(|peer| std::mem::take(&mut peer.active) as usize).sum();
                if !self.is_majority(1 + active) {
                    self.step_down(self.term, ctx);
                }
                self.reset_timer(ctx);
            }
            (Timer::Election, _) => self.campaign(true, ctx),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            AskVote { pre: true, .. } | Vote { pre: true, granted: true, .. } => {}
            AskVote { term, .. }
            | Vote { term, .. }
            | Append { term, .. }
            | Install { term, .. }
            | Appended { term, .. }
                if term > self.term =>
            {
                self.step_down(term, ctx)
            }
            _ => {}
        }
        match message {
            AskVote { term, pre, last_term, last_index } => {
                self.on_ask_vote(from, term, pre, last_term, last_index, ctx)
            }
            Vote { term, pre, granted } => self.on_vote(from, term, pre, granted, ctx),
            Append { term, .. } | Install { term, .. } if term < self.term => {
                ctx.send(from, Appended { term: self.term, round: 0, ok: false, index: self.commit });
            }
            Append { term, round, prev, prev_term, entries, commit } => {
                self.follow(from, ctx);
                let matches = prev < self.snapshot.index || self.term_at(prev) == Some(prev_term);
                if !matches {
                    return ctx.send(from, Appended { term, round, ok: false, index: self.commit });
                }
                let last_new = prev + entries.len() as u64;
                let before = self.log.clone();
                if bug(AlwaysTruncate) && prev >= self.snapshot.index {
                    self.log.truncate((prev - self.snapshot.index) as usize);
                }
                for (index, entry) in (prev + 1..).zip(entries) {
                    if index > self.snapshot.index && self.term_at(index) != Some(entry.term) {
                        let place = (index - self.snapshot.index - 1) as usize;
                        if bug(NeverTruncate) && place < self.log.len() {
                            self.log[place] = entry;
                        } else {
                            self.log.truncate(place);
                            self.log.push(entry);
                        }
                    }
                }
                if self.log != before {
                    self.save(!bug(AckNotSynced), ctx);
                }
                self.commit = self.commit.max(commit.min(if bug(CommitPastNewEntries) {
                    self.last_index()
                } else {
                    last_new
                }));
                ctx.send(from, Appended { term, round, ok: true, index: last_new });
                self.apply(ctx);
            }
            Install { term, round, snapshot } => self.on_install(from, term, round, snapshot, ctx),
            Appended { term, round, ok, index } => self.on_appended(from, term, round, ok, index, ctx),
            Request { seq, .. } if self.role != Role::Leader => {
                ctx.send(from, NotLeader { seq, hint: self.leader })
            }
            Request { seq, op } => self.on_request(from, seq, op, ctx),
            Done { .. } | NotLeader { .. } => {}
        }
    }
}

/// Has one operation open, and repeats it until it is answered.
#[derive(Clone, Debug, Hash)]
struct Clerk {
    servers: Vec<NodeId>,
    target: Option<NodeId>,
    seq: u64,
    open: Option<Op>,
}

impl Process for Clerk {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), milliseconds(100));
    }

    fn on_timer(&mut self, _: (), ctx: &mut Context<Self>) {
        if self.open.is_none() && !ctx.is_draining() {
            self.seq += 1;
            let key = ctx.choose(2) as usize;
            let op = match ctx.choose(4) {
                0 => Op::Put(key, 1000 * self.seq + 100 * ctx.id().index() as u64),
                1 => Op::Add(key, 1),
                _ => Op::Get(key),
            };
            self.open = Some(op);
            ctx.invoke(self.seq, op);
        }
        let Some(op) = self.open else { return };
        let any = self.servers[ctx.choose(self.servers.len() as _) as usize];
        ctx.send(self.target.take().unwrap_or(any), Request { seq: self.seq, op });
        ctx.set_timer((), milliseconds(300));
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Done { seq, value } if seq == self.seq && self.open.is_some() => {
                (self.open, self.target) = (None, Some(from));
                ctx.respond(seq, Outcome::Ok, value);
                let pause = ctx.span_between(milliseconds(10), milliseconds(300));
                ctx.set_timer((), pause);
            }
            NotLeader { seq, hint } if seq == self.seq && self.open.is_some() => {
                self.target = hint;
                ctx.set_timer((), milliseconds(50));
            }
            _ => {}
        }
    }
}

fn cluster(seed: u64) -> Simulation<Message> {
    let mut sim = Simulation::new(seed);
    let servers = sim.add_group("server", 3, |id, all| Server {
        others: all.iter().copied().filter(|other| *other != id).collect(),
        ..Server::default()
    });
    sim.add_quorum(&servers, 2);
    let servers: Vec<NodeId> = servers.into_iter().map(NodeId::from).collect();
    for index in 0..3 {
        sim.add_client_running(
            &format!("clerk-{index}"),
            Clerk { servers: servers.clone(), target: None, seq: 0, open: None },
        );
    }
    sim
}

fn one_leader(leaders: &mut BTreeMap<u64, NodeId>, world: &World) -> Result<(), String> {
    for server in world.each::<Server>().filter(|server| server.role == Role::Leader) {
        let term = server.term;
        let id = server.leader.unwrap();
        let first = *leaders.entry(term).or_insert(id);
        if first != id {
            return Err(format!("{first:?} and {id:?} both lead term {term}"));
        }
    }
    Ok(())
}

fn commits_agree(committed: &mut BTreeMap<u64, Entry>, world: &World) -> Result<(), String> {
    for server in world.each::<Server>() {
        for (index, entry) in (server.snapshot.index + 1..=server.commit).zip(&server.log) {
            let first = committed.entry(index).or_insert(*entry);
            if first != entry {
                return Err(format!(
                    "index {index} is committed in term {} and in term {}",
                    first.term, entry.term
                ));
            }
        }
    }
    Ok(())
}

fn same_state(world: &World) -> bool {
    BTreeSet::from_iter(world.each::<Server>().map(|server| (server.machine.index, server.machine.values)))
        .len()
        == 1
}

pub fn engine(seed: u64) -> netsplit::simulation::Engine {
    cluster(seed).into()
}

pub fn sweep() -> Sweep<'static> {
    netsplit::check(cluster)
        .always_remembering("a term has one leader", BTreeMap::new(), one_leader)
        .always_remembering("committed entries agree", BTreeMap::new(), commits_agree)
        .linearizable(Kv)
        .progress("operations succeed")
        .converges_to("all servers apply the same", same_state)
}
