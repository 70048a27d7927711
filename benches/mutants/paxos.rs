//! A counter on Multi-Paxos with five servers.

use crate::bugs::bugs;
use netsplit::check::Sweep;
use netsplit::checker::Specification;
use netsplit::{prelude::*, process::Outcome};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

bugs! {
    /// A restart forgets the promise, unless a vote implies it.
    PromiseNotPersisted,
    /// A promise is sent without a sync.
    PromiseNotSynced,
    /// A vote is sent without a sync.
    VoteNotSynced,
    /// A vote in a higher ballot does not raise the promise.
    VoteDoesNotPromise,
    /// An acceptor votes in an empty slot, whatever it has promised.
    EmptySlotIgnoresPromise,
    /// A promise for an earlier ballot counts.
    StalePromises,
    /// Promises are counted, not collected in a set.
    DuplicatePromises,
    /// A vote in an earlier ballot counts.
    StaleVotes,
    /// Votes are counted, not collected in a set.
    DuplicateVotes,
    /// A new leader takes the first value that is reported for a slot, not that of the highest ballot.
    FirstValueWins,
    /// A new leader leaves slots without a reported value empty.
    GapsNotFilled,
    /// A follower takes its vote for chosen, even if that was in another ballot.
    CommitIgnoresBallot,
    /// Only a client's latest number counts as a duplicate.
    DedupOnlyLatest,
    /// A leader answers reads without a slot.
    LocalRead,
    /// A proposal is sent only once.
    NoRetransmission,
}

const QUORUM: usize = 3;

/// A round, and the index of its proposer.
type Ballot = (u64, usize);
/// `None` fills a gap.
type Value = Option<Command>;
type Votes = BTreeMap<usize, (Ballot, Value)>;

#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
enum Op {
    Read,
    Increment,
}

struct Counter;

impl Specification for Counter {
    type State = u64;
    type Operation = Op;
    type Response = u64;

    fn initial(&self) -> u64 {
        0
    }

    fn step(&self, count: &u64, op: &Op, response: Option<&u64>) -> Option<u64> {
        let count = count + u64::from(*op == Op::Increment);
        response.is_none_or(|response| *response == count).then_some(count)
    }
}

#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
struct Command {
    client: NodeId,
    number: u64,
    op: Op,
}

#[derive(Clone, Debug, Hash)]
enum Message {
    Prepare { ballot: Ballot, first: usize },
    Promised { ballot: Ballot, votes: Votes },
    Accept { ballot: Ballot, slot: usize, value: Value },
    Accepted { ballot: Ballot, slot: usize },
    Heartbeat { ballot: Ballot, chosen: usize },
    Fetch { first: usize },
    Chosen { first: usize, values: Vec<Value> },
    Request(Command),
    Done { number: u64, count: u64 },
}
use Message::*;

#[derive(Serialize, Deserialize)]
enum Record {
    Promise(Ballot),
    Vote(usize, Ballot, Value),
}

#[derive(Clone, Debug, Default, Hash)]
enum Role {
    #[default]
    Follower,
    Candidate {
        promises: Vec<NodeId>,
        votes: Votes,
    },
    Leader {
        next: usize,
        open: BTreeMap<usize, (Value, Vec<NodeId>)>,
    },
}

#[derive(Clone, Debug, Default, Hash)]
struct Server {
    all: Vec<NodeId>,
    promised: Ballot,
    votes: Votes,
    /// The ballot of its own last campaign.
    ballot: Ballot,
    role: Role,
    log: Vec<Value>,
    count: u64,
    /// The latest number of each client, and its result.
    latest: BTreeMap<NodeId, (u64, u64)>,
}

impl Server {
    fn reset_timer(&self, ctx: &mut Context<Self>) {
        let after = ctx.span_between(milliseconds(400), milliseconds(800));
        ctx.set_timer((), after);
    }

    fn follow(&mut self, ballot: Ballot, ctx: &mut Context<Self>) {
        if ballot != self.ballot {
            self.role = Role::Follower;
            self.reset_timer(ctx);
        }
    }

    fn promise(&mut self, ballot: Ballot, ctx: &mut Context<Self>) {
        self.promised = ballot;
        ctx.append(&Record::Promise(ballot));
        if !bug(PromiseNotSynced) {
            ctx.sync();
        }
    }

    fn on_promised(&mut self, from: NodeId, reported: Votes, ctx: &mut Context<Self>) {
        let Role::Candidate { promises, votes } = &mut self.role else { return };
        if !promises.contains(&from) || bug(DuplicatePromises) {
            promises.push(from);
        }
        for (slot, vote) in reported {
            let known = votes.entry(slot).or_insert(vote);
            if vote.0 > known.0 && !bug(FirstValueWins) {
                *known = vote;
            }
        }
        if promises.len() < QUORUM {
            return;
        }

        let votes = std::mem::take(votes);
        let next = votes.keys().map(|slot| slot + 1).fold(self.log.len(), usize::max);
        self.role = Role::Leader { next, open: BTreeMap::new() };
        for slot in self.log.len()..next {
            if votes.contains_key(&slot) || !bug(GapsNotFilled) {
                self.propose(slot, votes.get(&slot).and_then(|vote| vote.1), ctx);
            }
        }
        ctx.set_timer((), milliseconds(100));
    }

    fn propose(&mut self, slot: usize, value: Value, ctx: &mut Context<Self>) {
        let Role::Leader { next, open } = &mut self.role else { return };
        *next = (slot + 1).max(*next);
        open.insert(slot, (value, Vec::new()));
        ctx.broadcast(&self.all, Accept { ballot: self.ballot, slot, value });
    }

    fn on_accept(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        slot: usize,
        value: Value,
        ctx: &mut Context<Self>,
    ) {
        let is_free = bug(EmptySlotIgnoresPromise) && !self.votes.contains_key(&slot);
        if ballot < self.promised && !is_free {
            return;
        }
        if !bug(VoteDoesNotPromise) {
            self.promised = self.promised.max(ballot);
        }
        self.follow(ballot, ctx);

        self.votes.insert(slot, (ballot, value));
        ctx.append(&Record::Vote(slot, ballot, value));
        if !bug(VoteNotSynced) {
            ctx.sync();
        }
        ctx.send(from, Accepted { ballot, slot });
    }

    fn on_accepted(&mut self, from: NodeId, slot: usize, ctx: &mut Context<Self>) {
        if let Role::Leader { open, .. } = &mut self.role
            && let Some((_, voters)) = open.get_mut(&slot)
            && (!voters.contains(&from) || bug(DuplicateVotes))
        {
            voters.push(from);
        }

        while let Role::Leader { open, .. } = &mut self.role
            && open.get(&self.log.len()).is_some_and(|(_, voters)| voters.len() >= QUORUM)
            && let Some((value, _)) = open.remove(&self.log.len())
        {
            self.apply(value);
            if let Some(Command { client, .. }) = value {
                let (number, count) = self.latest[&client];
                ctx.send(client, Done { number, count });
            }
        }
    }

    fn on_heartbeat(&mut self, from: NodeId, ballot: Ballot, chosen: usize, ctx: &mut Context<Self>) {
        self.follow(ballot, ctx);
        while self.log.len() < chosen {
            match self.votes.get(&self.log.len()) {
                Some(&(voted, value)) if voted == ballot || bug(CommitIgnoresBallot) => self.apply(value),
                _ => return ctx.send(from, Fetch { first: self.log.len() }),
            }
        }
    }

    fn apply(&mut self, value: Value) {
        self.log.push(value);
        let Some(Command { client, number, op }) = value else { return };
        let latest = self.latest.entry(client).or_default();
        if number > latest.0 || bug(DedupOnlyLatest) && number != latest.0 {
            self.count += u64::from(op == Op::Increment);
            *latest = (number, self.count);
        }
    }
}

impl Process for Server {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        for record in ctx.log::<Record>().flatten() {
            match record {
                Record::Promise(_) if bug(PromiseNotPersisted) => {}
                Record::Promise(ballot) => self.promised = self.promised.max(ballot),
                Record::Vote(slot, ballot, value) => {
                    self.promised = self.promised.max(ballot);
                    self.votes.insert(slot, (ballot, value));
                }
            }
        }
        self.reset_timer(ctx);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        if let Role::Leader { open, .. } = &self.role {
            ctx.broadcast(&self.all, Heartbeat { ballot: self.ballot, chosen: self.log.len() });
            if !bug(NoRetransmission) {
                for (&slot, &(value, _)) in open.iter().take(4) {
                    ctx.broadcast(&self.all, Accept { ballot: self.ballot, slot, value });
                }
            }
            return ctx.set_timer((), milliseconds(100));
        }

        self.ballot = (self.promised.0 + 1, ctx.id().index());
        self.role = Role::Candidate { promises: Vec::new(), votes: Votes::new() };
        self.promise(self.ballot, ctx);
        ctx.broadcast(&self.all, Prepare { ballot: self.ballot, first: self.log.len() });
        self.reset_timer(ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match (message, &self.role) {
            (Prepare { ballot, first }, _) if ballot >= self.promised => {
                self.follow(ballot, ctx);
                self.promise(ballot, ctx);
                let votes = self.votes.range(first..).map(|(slot, vote)| (*slot, *vote)).collect();
                ctx.send(from, Promised { ballot, votes });
            }
            (Promised { ballot, votes }, _) if ballot == self.ballot || bug(StalePromises) => {
                self.on_promised(from, votes, ctx)
            }
            (Accept { ballot, slot, value }, _) => self.on_accept(from, ballot, slot, value, ctx),
            (Accepted { ballot, slot }, _) if ballot == self.ballot || bug(StaleVotes) => {
                self.on_accepted(from, slot, ctx)
            }
            (Heartbeat { ballot, chosen }, _) if ballot >= self.promised => {
                self.on_heartbeat(from, ballot, chosen, ctx)
            }
            (Fetch { first }, _) => {
                ctx.send(from, Chosen { first, values: self.log.iter().skip(first).copied().collect() })
            }
            (Chosen { first, values }, Role::Follower) if first == self.log.len() => {
                values.into_iter().for_each(|value| self.apply(value))
            }
            (Request(Command { number, op: Op::Read, .. }), Role::Leader { open, .. })
                if bug(LocalRead) && open.is_empty() =>
            {
                ctx.send(from, Done { number, count: self.count });
            }
            (Request(command), &Role::Leader { next, .. }) => self.propose(next, Some(command), ctx),
            _ => {}
        }
    }
}

/// Has one operation open, and sends it to all servers until it is answered.
#[derive(Clone, Debug, Hash)]
struct Clerk {
    servers: Vec<NodeId>,
    number: u64,
    open: Option<Op>,
}

impl Process for Clerk {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        let pause = ctx.span_between(milliseconds(50), milliseconds(400));
        ctx.set_timer((), pause);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        if self.open.is_none() && !ctx.is_draining() {
            let op = if ctx.choose(2) == 0 { Op::Read } else { Op::Increment };
            self.number += 1;
            self.open = Some(op);
            ctx.invoke(self.number, op);
        }

        let Some(op) = self.open else { return };
        ctx.broadcast(&self.servers, Request(Command { client: ctx.id(), number: self.number, op }));
        ctx.set_timer((), milliseconds(400));
    }

    fn on_message(&mut self, _: NodeId, message: Message, ctx: &mut Context<Self>) {
        if let Done { number, count } = message
            && number == self.number
            && self.open.take().is_some()
        {
            ctx.respond(number, Outcome::Ok, count);
            self.on_start(ctx);
        }
    }
}

fn cluster(seed: u64) -> Simulation<Message> {
    let mut sim = Simulation::new(seed);
    let servers = sim.add_group("server", 5, |_, all| Server { all: all.to_vec(), ..Server::default() });
    let servers = Vec::from_iter(servers.into_iter().map(NodeId::from));
    for name in ["clerk-0", "clerk-1"] {
        sim.add_client_running(name, Clerk { servers: servers.clone(), number: 0, open: None });
    }
    sim
}

fn logs_agree(chosen: &mut Vec<Value>, world: &World) -> Result<(), String> {
    for server in world.each::<Server>() {
        if let Some(slot) = chosen.iter().zip(&server.log).position(|(first, other)| first != other) {
            return Err(format!("slot {slot} has two values"));
        }
        chosen.extend(server.log.iter().skip(chosen.len()));
    }
    Ok(())
}

pub fn engine(seed: u64) -> netsplit::simulation::Engine {
    cluster(seed).into()
}

pub fn sweep() -> Sweep<'static> {
    netsplit::check(cluster)
        .always_remembering("a slot has one value", Vec::new(), logs_agree)
        .linearizable(Counter)
        .progress("operations succeed")
}
