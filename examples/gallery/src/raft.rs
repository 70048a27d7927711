//! `raft` 0.3.0, of TiKV: the leader of three replicas crashes, and sometimes no other replica is ever elected, although
//! two are up. Every write waits until an operator steps in. Only clusters with the option `pre_vote` are affected.
//!
//! Two replicas ask for votes at the same time and reject each other. When they ask again, they still count the old
//! rejections, so neither ever gets a majority. [Fixed in 0.3.1](https://github.com/tikv/raft-rs/pull/83).

use crate::common::agree;
use netsplit::prelude::*;
use netsplit::process::foreign::{ByDebug, Foreign, Replayed};
use netsplit::simulation::time::Time;
use netsplit::{check::Sweep, nemesis};
use raft::StateRole;
use raft::eraftpb::Message;
use raft::prelude::*;
use raft::storage::MemStorage;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Mutex;

/// The node of the crate is not `Sync`, so it is in a mutex, and what others see of it is beside it.
struct Replica {
    raft: Mutex<RawNode<MemStorage>>,
    state: State,
    applied: Vec<Vec<u8>>,
    ticks: u64,
    now: Time,
}

#[derive(Debug, Default, Hash)]
struct State {
    leads: bool,
    term: u64,
    leader: u64,
    applied: usize,
}

impl Replica {
    /// Starts a replica with the hard state and the entries that it finds in storage.
    fn start(replicas: u64, ctx: &mut Context<Replayed<Self>>) -> Self {
        let id = ctx.id().index() as u64 + 1;
        let storage = MemStorage::new();
        if let Some((term, vote, commit)) = ctx.read("hard state").expect("three numbers") {
            let mut state = HardState::new();
            state.set_term(term);
            state.set_vote(vote);
            state.set_commit(commit);
            storage.wl().set_hardstate(state);
        }
        for (term, index, data) in ctx.log().flatten() {
            let mut entry = Entry::new();
            entry.set_term(term);
            entry.set_index(index);
            entry.set_data(data);
            storage.wl().append(&[entry]).expect("an entry follows those before it");
        }
        // Time-outs come from the thread's generator, unless there is only one to choose. Ticks are random instead.
        let timeout = 10 + id as usize;
        let config = Config {
            id,
            peers: (1..=replicas).collect(),
            election_tick: 10,
            heartbeat_tick: 3,
            min_election_tick: timeout,
            max_election_tick: timeout + 1,
            max_size_per_msg: 1 << 20,
            max_inflight_msgs: 256,
            pre_vote: true,
            check_quorum: true,
            ..Config::default()
        };
        ctx.set_timer((), milliseconds(10));
        let raft = RawNode::new(&config, storage, Vec::new()).expect("a valid configuration");
        let (raft, state) = (Mutex::new(raft), State::default());
        Replica { raft, state, applied: Vec::new(), ticks: 0, now: ctx.now() }
    }

    /// Carries out what the crate asks for: it is stored before messages leave.
    fn carry_out(&mut self, ctx: &mut Context<Replayed<Self>>) {
        let raft = self.raft.get_mut().expect("no handler panics");
        while raft.has_ready() {
            let mut ready = raft.ready();
            if let Some(state) = &ready.hs {
                ctx.write("hard state", &(state.get_term(), state.get_vote(), state.get_commit()));
                raft.mut_store().wl().set_hardstate(state.clone());
            }
            for entry in &ready.entries {
                ctx.append(&(entry.get_term(), entry.get_index(), entry.get_data()));
            }
            raft.mut_store().wl().append(&ready.entries).expect("entries in order");
            ctx.sync();
            for message in ready.messages.drain(..) {
                ctx.send(NodeId::new(message.get_to() as usize - 1), ByDebug(message));
            }
            let committed = ready.committed_entries.take().unwrap_or_default();
            self.applied.extend(committed.iter().map(|entry| entry.get_data().to_vec()));
            raft.advance(ready);
        }
        let (leads, term, leader) =
            (raft.raft.state == StateRole::Leader, raft.raft.term, raft.raft.leader_id);
        self.state = State { leads, term, leader, applied: self.applied.len() };
    }
}

impl Foreign for Replica {
    type Message = ByDebug<Message>;
    type Timer = ();

    fn on_message(&mut self, _: NodeId, message: Self::Message, ctx: &mut Context<Replayed<Self>>) {
        // The crate refuses what it does not want.
        let _ = self.raft.get_mut().expect("no handler panics").step(message.0);
        self.carry_out(ctx);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Replayed<Self>>) {
        let raft = self.raft.get_mut().expect("no handler panics");
        raft.tick();
        self.ticks += 1;
        self.now = ctx.now();
        if self.ticks.is_multiple_of(50) && raft.raft.state == StateRole::Leader {
            raft.propose(Vec::new(), self.ticks.to_be_bytes().to_vec()).expect("a leader accepts it");
        }
        self.carry_out(ctx);
        let next = ctx.span_between(milliseconds(8), milliseconds(12));
        ctx.set_timer((), next);
    }

    fn view(&self) -> impl Debug + Hash {
        &self.state
    }
}

fn replicas(world: &World) -> impl Iterator<Item = &Replica> {
    world.each::<Replayed<Replica>>().filter_map(Replayed::node)
}

fn leader(world: &World) -> Option<NodeId> {
    let is_leader = |id: &NodeId| {
        let replica = world.get::<Replayed<Replica>>(*id).and_then(Replayed::node);
        replica.is_some_and(|replica| replica.state.leads)
    };
    world.ids().find(is_leader)
}

fn cluster(seed: u64) -> Simulation<ByDebug<Message>> {
    let mut sim = Simulation::new(seed);
    sim.set_delay(milliseconds(5));
    sim.add_group("replica", 3, |_, _| Replayed::new(|ctx| Replica::start(3, ctx)));
    sim
}

pub fn check() -> Sweep<'static> {
    netsplit::check(cluster)
        .faults(
            nemesis::crashes()
                .at("leader")
                .lasting(seconds(20)..=seconds(30))
                .every(seconds(5))
                .until(seconds(60)),
        )
        .target("leader", leader)
        .always("replicas apply the same entries in the same order", |world| {
            let logs = || replicas(world).map(|replica| &replica.applied);
            logs().all(|one| logs().all(|other| agree(one, other)))
        })
        .always_remembering("two replicas elect a leader within 10 s", Time::ZERO, |since, world| {
            let now = replicas(world).map(|replica| replica.now).max().unwrap_or(*since);
            if leader(world).is_some() || replicas(world).count() < 2 {
                *since = now;
            }
            now < *since + seconds(10)
        })
}

pub fn overhead() -> f64 {
    crate::common::overhead::<Replica>(cluster)
}
