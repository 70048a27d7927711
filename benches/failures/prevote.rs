//! Raft with pre-vote, in which a quorum never elects a leader: etcd issue 8243.
//! A log is reduced to its last (term, index), and a heartbeat carries all of it.

use netsplit::client::{Arrivals, Client, ClientOptions, Protocol, Reply, RequestId};
use netsplit::{nemesis, prelude::*};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Copy, Debug, Hash, PartialEq)]
enum Version {
    /// A granted pre-vote carries the voter's own term, so a candidate with a higher term ignores it.
    Issue8243,
    Fixed,
}

type Last = (u64, u64);

#[derive(Clone, Debug, Hash)]
enum Message {
    Write(RequestId),
    Written(RequestId),
    PreVote { term: u64, last: Last },
    PreVoted { term: u64, granted: bool },
    Vote { term: u64, last: Last },
    Voted { term: u64, granted: bool },
    Append { term: u64, last: Last },
    Appended { term: u64, last: Last },
}
use Message::{Append, Appended, PreVote, PreVoted, Vote, Voted, Write, Written};

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
enum Timer {
    Election,
    Heartbeat,
}

#[derive(Clone, Debug, Hash, PartialEq)]
enum Role {
    Follower,
    PreCandidate(BTreeSet<NodeId>),
    Candidate(BTreeSet<NodeId>),
    Leader,
}

#[derive(Clone, Debug, Hash)]
struct Replica {
    version: Version,
    others: Vec<NodeId>,
    term: u64,
    vote: Option<usize>,
    last: Last,
    role: Role,
    /// Whether a follower has answered since the last election timeout.
    is_heard: bool,
    waiting: BTreeMap<u64, (NodeId, RequestId)>,
}

impl Replica {
    fn store(&self, ctx: &mut Context<Self>) {
        ctx.write("state", &(self.term, self.vote, self.last));
        ctx.sync();
    }
    fn wait(&self, ctx: &mut Context<Self>) {
        let timeout = ctx.span_between(milliseconds(300), milliseconds(600));
        ctx.set_timer(Timer::Election, timeout);
    }
    fn follow(&mut self, term: u64, ctx: &mut Context<Self>) {
        (self.term, self.vote, self.role) = (term, None, Role::Follower);
        self.waiting.clear();
        self.store(ctx);
        self.wait(ctx);
    }
    fn append(&mut self, ctx: &mut Context<Self>) {
        self.last = (self.term, self.last.1 + 1);
        self.store(ctx);
        self.on_timer(Timer::Heartbeat, ctx);
    }
}

impl Process for Replica {
    type Message = Message;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.wait(ctx);
    }
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        (self.term, self.vote, self.last) = ctx.read("state").unwrap().unwrap_or_default();
        self.wait(ctx);
    }
    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match (timer, self.role == Role::Leader) {
            (Timer::Heartbeat, true) => {
                ctx.broadcast(&self.others, Append { term: self.term, last: self.last });
                ctx.set_timer(Timer::Heartbeat, milliseconds(100));
            }
            (Timer::Election, false) => {
                self.role = Role::PreCandidate(BTreeSet::new());
                ctx.broadcast(&self.others, PreVote { term: self.term + 1, last: self.last });
                self.wait(ctx);
            }
            (Timer::Election, true) => {
                if !std::mem::take(&mut self.is_heard) {
                    self.role = Role::Follower;
                    self.waiting.clear();
                }
                self.wait(ctx);
            }
            _ => {}
        }
    }
    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            PreVote { term, .. } if term < self.term => {
                if self.version == Version::Fixed {
                    ctx.send(from, PreVoted { term: self.term, granted: false });
                }
                return;
            }
            PreVoted { term, .. } | Vote { term, .. } | Voted { term, .. } | Appended { term, .. }
                if term < self.term =>
            {
                return;
            }
            Append { term, last } if term < self.term => {
                return ctx.send(from, Appended { term: self.term, last });
            }
            PreVoted { granted: true, .. } => {}
            PreVoted { term, .. }
            | Vote { term, .. }
            | Voted { term, .. }
            | Append { term, .. }
            | Appended { term, .. }
                if term > self.term =>
            {
                self.follow(term, ctx)
            }
            _ => {}
        }
        match (message, &mut self.role) {
            (Write(id), Role::Leader) => {
                self.waiting.insert(self.last.1 + 1, (from, id));
                self.append(ctx);
            }
            (PreVote { term, last }, _) => {
                let granted = term > self.term && last >= self.last;
                let term = if granted && self.version != Version::Issue8243 { term } else { self.term };
                ctx.send(from, PreVoted { term, granted });
            }
            (PreVoted { granted: true, .. }, Role::PreCandidate(votes)) => {
                votes.insert(from);
                if votes.len() >= self.others.len() / 2 {
                    (self.term, self.vote, self.role) =
                        (self.term + 1, Some(ctx.id().index()), Role::Candidate(BTreeSet::new()));
                    self.store(ctx);
                    ctx.broadcast(&self.others, Vote { term: self.term, last: self.last });
                }
            }
            (Vote { term, last }, _) => {
                let granted = self.vote.is_none_or(|vote| vote == from.index()) && last >= self.last;
                if granted {
                    self.vote = Some(from.index());
                    self.store(ctx);
                    self.wait(ctx);
                }
                ctx.send(from, Voted { term, granted });
            }
            (Voted { granted: true, .. }, Role::Candidate(votes)) => {
                votes.insert(from);
                if votes.len() >= self.others.len() / 2 {
                    (self.role, self.is_heard) = (Role::Leader, true);
                    self.append(ctx);
                }
            }
            (Append { term, last }, _) => {
                self.role = Role::Follower;
                if last > self.last {
                    self.last = last;
                    self.store(ctx);
                }
                self.wait(ctx);
                ctx.send(from, Appended { term, last });
            }
            (Appended { last, .. }, Role::Leader) if last.0 == self.term => {
                self.is_heard = true;
                let later = self.waiting.split_off(&(last.1 + 1));
                for (client, id) in std::mem::replace(&mut self.waiting, later).into_values() {
                    ctx.send(client, Written(id));
                }
            }
            _ => {}
        }
    }
}

#[derive(Clone, Debug, Hash)]
struct Writes;
impl Protocol for Writes {
    type Message = Message;
    type Operation = ();
    type Response = ();
    fn request(&self, id: RequestId, _: &()) -> Message {
        Write(id)
    }
    fn reply(message: &Message) -> Option<(RequestId, Reply<()>)> {
        if let Written(id) = message { Some((*id, Reply::Done(()))) } else { None }
    }
}

fn add_nodes(sim: &mut Simulation<Message>, version: Version) {
    let replicas = sim.add_group("replica", 3, |id, all| Replica {
        version,
        others: all.iter().copied().filter(|other| *other != id).collect(),
        term: 0,
        vote: None,
        last: (0, 0),
        role: Role::Follower,
        is_heard: false,
        waiting: BTreeMap::new(),
    });
    sim.add_quorum(&replicas, 2);
    let options =
        ClientOptions { arrivals: Arrivals::Closed(milliseconds(200).into()), ..ClientOptions::default() };
    sim.add_client_running("client", Client::new(Writes, &replicas, options));
}

fn cluster(version: Version) -> impl Fn(u64) -> Simulation<Message> + Sync {
    move |seed| {
        let mut sim = Simulation::new(seed);
        add_nodes(&mut sim, version);
        sim
    }
}

fn one_leader_in_a_term(world: &World) -> bool {
    let terms: Vec<u64> =
        world.each::<Replica>().filter(|r| r.role == Role::Leader).map(|r| r.term).collect();
    BTreeSet::from_iter(&terms).len() == terms.len()
}

fn sweep(version: Version) -> netsplit::check::Sweep<'static> {
    netsplit::check(cluster(version))
        .faults(nemesis::all())
        .always("one leader in a term", one_leader_in_a_term)
        .progress("writes succeed")
}

#[test]
fn bug() {
    sweep(Version::Issue8243).run();
}

#[test]
fn fixed() {
    sweep(Version::Fixed).run();
}
