//! `openraft` 0.9.24: a leader of seven replicas confirms a write that fewer than four of them have. If those crash, the
//! write is lost. Uneven delays are enough.
//!
//! The leader keeps the progress of its followers in a sorted list, and reads from it what a majority has. A follower that
//! advances again before a majority has caught up keeps its old place in the list, and the result is too high. [Fixed in
//! 0.9.25](https://github.com/databendlabs/openraft/issues/1802).

pub mod calls;
pub mod runtime;
mod store;

use calls::{Network, Numbered, Wake};
use netsplit::check::Sweep;
use netsplit::distribution::uniform;
use netsplit::prelude::*;
use netsplit::process::foreign::{Foreign, Replayed};
use openraft::error::{InstallSnapshotError, RPCError, RaftError, Unreachable};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::storage::Adaptor;
use openraft::{Config, LogId, Raft, RaftNetwork, RaftNetworkFactory, SnapshotPolicy};
use runtime::{Runtime, Tasks};
use std::fmt::{self, Debug};
use std::hash::Hash;
use std::io::Cursor;
use std::sync::{Arc, Mutex, OnceLock};
use store::Store;

const REPLICAS: u64 = 7;

openraft::declare_raft_types!(
    pub Types: D = u64, R = (), Node = (), AsyncRuntime = Runtime
);

/// A remote call, or the answer to it.
#[derive(Clone, Debug)]
enum Call {
    Append(AppendEntriesRequest<Types>),
    Appended(Arc<AppendEntriesResponse<u64>>),
    Vote(VoteRequest<u64>),
    Voted(VoteResponse<u64>),
}

/// Prints the indices of log entries.
impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let index = |id: Option<LogId<u64>>| id.map_or(0, |id| id.index);
        match self {
            Call::Append(AppendEntriesRequest { prev_log_id, entries, leader_commit, .. }) => {
                let previous = index(*prev_log_id);
                write!(f, "append {}..={}", previous + 1, previous + entries.len() as u64)?;
                write!(f, ", {} are committed", index(*leader_commit))
            }
            Call::Appended(response) => write!(f, "{response}"),
            Call::Vote(request) => write!(f, "vote for {}?", request.vote),
            Call::Voted(response) => write!(f, "vote granted: {}", response.vote_granted),
        }
    }
}

struct Connection {
    network: Network<Call>,
    to: u64,
}

impl RaftNetworkFactory<Types> for Network<Call> {
    type Network = Connection;
    async fn new_client(&mut self, to: u64, (): &()) -> Connection {
        Connection { network: self.clone(), to }
    }
}

type Failure<E = openraft::error::Infallible> = RPCError<u64, (), RaftError<u64, E>>;

impl Connection {
    /// Sends a call and waits for the answer. `openraft` sets the timeout.
    async fn call(&self, call: Call) -> Result<Call, Unreachable> {
        self.network.call(self.to, call).await.map_err(|error| Unreachable::new(&error))
    }
}

impl RaftNetwork<Types> for Connection {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, Failure> {
        let Call::Appended(response) = self.call(Call::Append(request)).await? else {
            unreachable!("it answers this")
        };
        Ok(match &*response {
            AppendEntriesResponse::Success => AppendEntriesResponse::Success,
            AppendEntriesResponse::PartialSuccess(matching) => {
                AppendEntriesResponse::PartialSuccess(*matching)
            }
            AppendEntriesResponse::Conflict => AppendEntriesResponse::Conflict,
            AppendEntriesResponse::HigherVote(vote) => AppendEntriesResponse::HigherVote(*vote),
        })
    }
    async fn install_snapshot(
        &mut self,
        _: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Result<InstallSnapshotResponse<u64>, Failure<InstallSnapshotError>> {
        unreachable!("there are no snapshots")
    }
    async fn vote(&mut self, request: VoteRequest<u64>, _: RPCOption) -> Result<VoteResponse<u64>, Failure> {
        let Call::Voted(response) = self.call(Call::Vote(request)).await? else {
            unreachable!("it answers this")
        };
        Ok(response)
    }
}

struct Replica {
    tasks: Mutex<Tasks>,
    network: Network<Call>,
    raft: Arc<OnceLock<Raft<Types>>>,
    store: Store,
}

impl Replica {
    fn start(ctx: &mut Context<Replayed<Self>>) -> Self {
        let config = Config {
            heartbeat_interval: 200,
            election_timeout_min: 1000,
            election_timeout_max: 2000,
            snapshot_policy: SnapshotPolicy::Never,
            max_payload_entries: 3,
            ..Config::default()
        };
        let config = Arc::new(config.validate().expect("a valid configuration"));
        let (network, raft, store) = (Network::default(), Arc::new(OnceLock::new()), Store::default());
        let (id, factory, started) = (ctx.id().index() as u64, network.clone(), raft.clone());
        let (log, machine) = Adaptor::new(store.clone());
        let mut tasks = Tasks::new(ctx.seed());
        tasks.spawn(async move {
            let raft = Raft::new(id, config, factory, log, machine).await.expect("it starts");
            if id == 0 {
                let all = (0..REPLICAS).collect::<std::collections::BTreeSet<u64>>();
                raft.initialize(all).await.expect("it is new");
            }
            assert!(started.set(raft).is_ok(), "it starts once");
        });
        let mut replica = Replica { tasks: Mutex::new(tasks), network, raft, store };
        ctx.set_timer(Wake::Write, seconds(5));
        replica.run(ctx);
        replica
    }

    fn run(&mut self, ctx: &mut Context<Replayed<Self>>) {
        self.network.run(self.tasks.get_mut().expect("no task panics"), ctx);
    }
}

impl Foreign for Replica {
    type Message = Numbered<Call>;
    type Timer = Wake;

    fn on_message(
        &mut self,
        from: NodeId,
        Numbered(number, call): Numbered<Call>,
        ctx: &mut Context<Replayed<Self>>,
    ) {
        let (from, network) = (from.index() as u64, self.network.clone());
        let Some(raft) = self.raft.get().cloned() else { return };
        let tasks = self.tasks.get_mut().expect("no task panics");
        match call {
            Call::Append(request) => tasks.spawn(async move {
                let response = raft.append_entries(request).await.expect("it runs");
                network.answer(from, number, Call::Appended(Arc::new(response)));
            }),
            Call::Vote(request) => tasks.spawn(async move {
                let response = raft.vote(request).await.expect("it runs");
                network.answer(from, number, Call::Voted(response));
            }),
            answer => network.receive(number, answer),
        }
        self.run(ctx);
    }

    fn on_timer(&mut self, wake: Wake, ctx: &mut Context<Replayed<Self>>) {
        if wake == Wake::Write {
            ctx.set_timer(Wake::Write, milliseconds(7));
            let leads =
                |raft: &&Raft<Types>| raft.metrics().borrow().current_leader == Some(ctx.id().index() as u64);
            if let Some(raft) = self.raft.get().filter(leads).cloned() {
                // The leader may change meanwhile.
                self.tasks
                    .get_mut()
                    .expect("no task panics")
                    .spawn(async move { drop(raft.client_write(1).await) });
            }
        }
        self.run(ctx);
    }

    fn view(&self) -> impl Debug + Hash {
        #[derive(Debug, Hash)]
        struct Replica {
            stored: u64,
            applied: u64,
        }
        Replica { stored: self.store.last(), applied: self.store.applied() }
    }
}

fn cluster(seed: u64) -> Simulation<Numbered<Call>> {
    let mut sim = Simulation::new(seed);
    sim.set_delay(uniform(milliseconds(1)..=milliseconds(39)));
    sim.add_group("replica", REPLICAS as usize, |_, _| Replayed::new(Replica::start));
    sim
}

pub fn check() -> Sweep<'static> {
    netsplit::check(cluster).duration(seconds(8)).always("a majority has what is applied", |world| {
        let replicas = || world.each::<Replayed<Replica>>().filter_map(Replayed::node);
        let applied = replicas().map(|replica| replica.store.applied()).max().unwrap_or(0);
        replicas().filter(|replica| replica.store.last() >= applied).count() as u64 > REPLICAS / 2
            || applied == 0
    })
}

pub fn overhead() -> f64 {
    crate::common::overhead::<Replica>(cluster)
}
