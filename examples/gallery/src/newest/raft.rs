//! `raft` 0.7.0, of TiKV: replicas crash, and the network loses, delays, doubles and reorders messages. Leaders hand over to
//! others, and answer reads without writing to the log.

use crate::common::agree;
use netsplit::check::Sweep;
use netsplit::distribution::uniform;
use netsplit::prelude::*;
use netsplit::process::foreign::{ByDebug, Foreign, Replayed};
use raft::eraftpb::{Entry, HardState, Message};
use raft::storage::MemStorage;
use raft::{Config, RawNode, StateRole};
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Mutex;

const REPLICAS: u64 = 3;

/// A log entry: term, vote and commit index, if they have changed, and new entries with term, index and data.
type Stored = (Option<(u64, u64, u64)>, Vec<(u64, u64, Vec<u8>)>);

/// The node of the crate is not `Sync`, so it is in a mutex, and what others see of it is beside it.
struct Replica {
    raft: Mutex<RawNode<MemStorage>>,
    state: State,
    /// The term and the data of each entry that was applied.
    applied: Vec<(u64, Vec<u8>)>,
    ticks: u64,
}

#[derive(Debug, Default, Hash)]
struct State {
    leads: bool,
    term: u64,
    applied: u64,
    /// The last read that was asked for, and the last that was answered, with the index that it must see.
    asked: u64,
    answered: (u64, u64),
}

impl Replica {
    fn start(ctx: &mut Context<Replayed<Self>>) -> Self {
        let id = ctx.id().index() as u64 + 1;
        let storage = MemStorage::new_with_conf_state(((1..=REPLICAS).collect::<Vec<_>>(), vec![]));
        // Skip torn writes: they were never synced.
        for (state, entries) in ctx.log::<Stored>().flatten() {
            let entry = |(term, index, data): (u64, u64, Vec<u8>)| Entry {
                term,
                index,
                data: data.into(),
                ..Entry::default()
            };
            let entries: Vec<Entry> = entries.into_iter().map(entry).collect();
            storage.wl().append(&entries).expect("an entry follows those before it");
            if let Some((term, vote, commit)) = state {
                storage.wl().set_hardstate(HardState { term, vote, commit, ..HardState::default() });
            }
        }
        // Time-outs come from the thread's generator, unless there is only one to choose. Ticks are random instead.
        let timeout = 10 + id as usize;
        let config = Config {
            id,
            election_tick: 10,
            heartbeat_tick: 3,
            min_election_tick: timeout,
            max_election_tick: timeout + 1,
            pre_vote: true,
            check_quorum: true,
            ..Config::default()
        };
        ctx.set_timer((), milliseconds(10));
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let raft = RawNode::new(&config, storage, &logger).expect("a valid configuration");
        Replica { raft: Mutex::new(raft), state: State::default(), applied: Vec::new(), ticks: 0 }
    }

    /// Carries out what the crate asks for, in its order.
    fn carry_out(&mut self, ctx: &mut Context<Replayed<Self>>) {
        let raft = self.raft.get_mut().expect("no handler panics");
        let send = |messages: Vec<Message>, ctx: &mut Context<Replayed<Self>>| {
            for message in messages {
                ctx.send(NodeId::new(message.to as usize - 1), ByDebug(message));
            }
        };
        let mut apply = |entries: Vec<Entry>| {
            for entry in entries {
                self.applied.push((entry.term, entry.data.to_vec()));
                self.state.applied = entry.index;
                assert_eq!(self.applied.len() as u64, entry.index, "entries are applied in order");
            }
        };
        while raft.has_ready() {
            let mut ready = raft.ready();
            send(ready.take_messages(), ctx);
            apply(ready.take_committed_entries());
            for read in ready.take_read_states() {
                let number = u64::from_be_bytes(read.request_ctx[..].try_into().expect("a number"));
                self.state.answered = (number, read.index);
            }
            let entries = ready.take_entries();
            let state = ready.hs().cloned();
            if state.is_some() || !entries.is_empty() {
                let of_entry = |entry: &Entry| (entry.term, entry.index, entry.data.to_vec());
                let stored: Stored = (
                    state.as_ref().map(|state| (state.term, state.vote, state.commit)),
                    entries.iter().map(of_entry).collect(),
                );
                ctx.append(&stored);
                if ready.must_sync() {
                    ctx.sync();
                }
                raft.store().wl().append(&entries).expect("entries in order");
                state.into_iter().for_each(|state| raft.store().wl().set_hardstate(state));
            }
            send(ready.take_persisted_messages(), ctx);
            let mut rest = raft.advance(ready);
            if let Some(commit) = rest.commit_index() {
                raft.store().wl().mut_hard_state().commit = commit;
            }
            send(rest.take_messages(), ctx);
            apply(rest.take_committed_entries());
            raft.advance_apply();
        }
        (self.state.leads, self.state.term) = (raft.raft.state == StateRole::Leader, raft.raft.term);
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
        if raft.raft.state == StateRole::Leader && self.ticks.is_multiple_of(20) {
            // It refuses while it hands over.
            let _ = raft.propose(
                Vec::new(),
                (ctx.id().index() as u64 * 1_000_000 + self.ticks).to_be_bytes().to_vec(),
            );
            if ctx.chance(1, 20) {
                raft.transfer_leader(1 + u64::from(ctx.choose(REPLICAS as u32)));
            }
        }
        if self.ticks.is_multiple_of(17) {
            self.state.asked = ctx.seed();
            raft.read_index(self.state.asked.to_be_bytes().to_vec());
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

fn cluster(seed: u64) -> Simulation<ByDebug<Message>> {
    let mut sim = Simulation::new(seed);
    sim.set_delay(uniform(milliseconds(1)..=milliseconds(20)));
    sim.set_loss(0.01);
    sim.set_duplication(0.01);
    sim.add_group("replica", REPLICAS as usize, |_, _| Replayed::new(Replica::start));
    sim
}

/// For each replica: the last read that it asked for, and what was applied anywhere at that time.
type Reads = Vec<(u64, u64)>;

pub fn check() -> Sweep<'static> {
    netsplit::check(cluster)
        .always("replicas apply the same entries in the same order", |world| {
            let logs = || replicas(world).map(|replica| &replica.applied);
            logs().all(|one| logs().all(|other| agree(one, other)))
        })
        .always("a term has one leader", |world| {
            let leaders = || replicas(world).map(|replica| &replica.state).filter(|state| state.leads);
            leaders().all(|one| leaders().filter(|other| other.term == one.term).count() == 1)
        })
        .always_remembering("reads see all that was applied before", Reads::new(), |reads, world| {
            let applied = replicas(world).map(|replica| replica.state.applied).max().unwrap_or(0);
            reads.resize(REPLICAS as usize, (0, 0));
            world.nodes_of::<Replayed<Replica>>().zip(reads).all(|(id, read)| {
                let replica = world.get::<Replayed<Replica>>(id).and_then(Replayed::node);
                let Some(Replica { state, .. }) = replica else { return true };
                let sees = state.answered.0 != read.0 || state.answered.1 >= read.1 || read.0 == 0;
                if state.asked != read.0 {
                    *read = (state.asked, applied);
                }
                sees
            })
        })
        .eventually_after_heal("all have applied an entry of the leader's term", |world| {
            let leader = replicas(world).find(|replica| replica.state.leads);
            leader.is_some_and(|leader| {
                let term = |replica: &Replica| replica.applied.last().map(|entry| entry.0);
                replicas(world).all(|replica| term(replica) == Some(leader.state.term))
            })
        })
}

pub fn overhead() -> f64 {
    crate::common::overhead::<Replica>(cluster)
}
