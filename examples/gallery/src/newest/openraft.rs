//! `openraft` 0.10.0-alpha.37: five replicas, of which the leader writes every 50 ms.

use crate::common::agree;
use crate::openraft::calls::{Network, Numbered, Wake};
use crate::openraft::runtime::{Moment, Runtime, Sleep, Tasks, TimedOut, Timeout};
use futures_util::{Stream, StreamExt};
use netsplit::check::Sweep;
use netsplit::distribution::uniform;
use netsplit::prelude::*;
use netsplit::process::foreign::{Foreign, Replayed};
use openraft::AsyncRuntime as _;
use openraft_new::async_runtime::watch::WatchReceiver;
use openraft_new::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft_new::network::RPCOption;
use openraft_new::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft_new::storage::{EntryResponder, IOFlushed, RaftLogStorage, RaftStateMachine};
use openraft_new::type_config::alias::{LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf};
use openraft_new::{
    AsyncRuntime, Config, EntryPayload, LogState, OptionalSend, Raft, RaftLogReader, RaftNetworkFactory,
    RaftNetworkV2, RaftSnapshotBuilder, SnapshotPolicy, StoredMembership, TokioRuntime,
};
use rand::RngCore;
use rand_new::SeedableRng;
use std::collections::BTreeMap;
use std::fmt::{self, Debug};
use std::future::Future;
use std::hash::Hash;
use std::io::Result;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};
use std::time::Duration;
use tokio::sync::oneshot;

const REPLICAS: u64 = 5;
/// More entries than leaders can write before the faults end.
const ENTRIES: usize = 500;

openraft_new::declare_raft_types!(
    pub Types: D = u64, R = (), Node = (), AsyncRuntime = NewRuntime
);

type Entry = <Types as openraft_new::RaftTypeConfig>::Entry;

/// The runtime of `openraft` 0.9, with the channels that this version also asks for.
#[derive(Debug)]
pub struct NewRuntime;

impl openraft_new::Instant for Moment {
    fn now() -> Self {
        <Moment as openraft::Instant>::now()
    }
}

impl AsyncRuntime for NewRuntime {
    type JoinError = oneshot::error::RecvError;
    type JoinHandle<T: Send + 'static> = oneshot::Receiver<T>;
    type Sleep = Sleep;
    type Instant = Moment;
    type TimeoutError = TimedOut;
    type Timeout<R, F: Future<Output = R> + Send> = Timeout<F>;
    type ThreadLocalRng = rand_new::rngs::SmallRng;
    type Mpsc = <TokioRuntime as AsyncRuntime>::Mpsc;
    type Watch = <TokioRuntime as AsyncRuntime>::Watch;
    type Oneshot = <TokioRuntime as AsyncRuntime>::Oneshot;
    type Mutex<T: Send + 'static> = <TokioRuntime as AsyncRuntime>::Mutex<T>;

    fn spawn<T: Future<Output: Send + 'static> + Send + 'static>(future: T) -> oneshot::Receiver<T::Output> {
        Runtime::spawn(future)
    }
    fn sleep(span: Duration) -> Sleep {
        Runtime::sleep(span)
    }
    fn sleep_until(moment: Moment) -> Sleep {
        Runtime::sleep_until(moment)
    }
    fn timeout<R, F: Future<Output = R> + Send>(span: Duration, future: F) -> Timeout<F> {
        Runtime::timeout(span, future)
    }
    fn timeout_at<R, F: Future<Output = R> + Send>(moment: Moment, future: F) -> Timeout<F> {
        Runtime::timeout_at(moment, future)
    }
    fn is_panic(_: &Self::JoinError) -> bool {
        false
    }
    fn thread_rng() -> Self::ThreadLocalRng {
        Self::ThreadLocalRng::seed_from_u64(Runtime::thread_rng().next_u64())
    }
    fn new(_: usize) -> Self {
        NewRuntime
    }
    fn block_on<F: Future<Output = T>, T>(&mut self, _: F) -> T {
        unreachable!("only the crate's own tests call this")
    }
}

#[derive(Default)]
struct Stored {
    vote: Option<VoteOf<Types>>,
    log: BTreeMap<u64, Entry>,
    applied: Vec<LogIdOf<Types>>,
    membership: StoredMembershipOf<Types>,
}

/// The log and the state machine of a replica, in memory.
#[derive(Clone, Default)]
struct Store(Arc<Mutex<Stored>>);

impl Store {
    fn lock(&self) -> MutexGuard<'_, Stored> {
        self.0.lock().expect("no task panics")
    }
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: R,
    ) -> Result<Vec<Entry>> {
        Ok(self.lock().log.range(range).map(|(_, entry)| entry.clone()).collect())
    }
    async fn read_vote(&mut self) -> Result<Option<VoteOf<Types>>> {
        Ok(self.lock().vote)
    }
}

impl RaftLogStorage<Types> for Store {
    type LogReader = Store;

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        let last_log_id = self.lock().log.last_key_value().map(|(_, entry)| entry.log_id);
        Ok(LogState { last_purged_log_id: None, last_log_id })
    }
    async fn get_log_reader(&mut self) -> Store {
        self.clone()
    }
    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> Result<()> {
        self.lock().vote = Some(*vote);
        Ok(())
    }
    async fn append<I: IntoIterator<Item = Entry, IntoIter: OptionalSend> + OptionalSend>(
        &mut self,
        entries: I,
        written: IOFlushed<Types>,
    ) -> Result<()> {
        self.lock().log.extend(entries.into_iter().map(|entry| (entry.log_id.index, entry)));
        written.io_completed(Ok(()));
        Ok(())
    }
    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> Result<()> {
        self.lock().log.split_off(&last.map_or(0, |last| last.index + 1));
        Ok(())
    }
    async fn purge(&mut self, _: LogIdOf<Types>) -> Result<()> {
        unreachable!("logs are purged after snapshots")
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    type SnapshotData = ();
    async fn build_snapshot(&mut self) -> Result<SnapshotOf<Types, ()>> {
        unreachable!("there are no snapshots")
    }
}

impl RaftStateMachine<Types> for Store {
    type SnapshotData = ();
    type SnapshotBuilder = Store;

    async fn applied_state(&mut self) -> Result<(Option<LogIdOf<Types>>, StoredMembershipOf<Types>)> {
        let stored = self.lock();
        Ok((stored.applied.last().copied(), stored.membership.clone()))
    }
    async fn apply<S: Stream<Item = Result<EntryResponder<Types>>> + Unpin + OptionalSend>(
        &mut self,
        mut entries: S,
    ) -> Result<()> {
        while let Some(entry) = entries.next().await {
            let (entry, responder) = entry?;
            let mut stored = self.lock();
            stored.applied.push(entry.log_id);
            if let EntryPayload::Membership(membership) = entry.payload {
                stored.membership = StoredMembership::new(Some(entry.log_id), membership);
            }
            drop(stored);
            if let Some(responder) = responder {
                responder.send(());
            }
        }
        Ok(())
    }
    async fn get_snapshot_builder(&mut self) -> Store {
        self.clone()
    }
    async fn install_snapshot(&mut self, _: &SnapshotMetaOf<Types>, (): ()) -> Result<()> {
        unreachable!("there are no snapshots")
    }
    async fn get_current_snapshot(&mut self) -> Result<Option<SnapshotOf<Types, ()>>> {
        Ok(None)
    }
}

/// A remote call, or the answer to it.
#[derive(Clone, Debug)]
enum Call {
    Append(AppendEntriesRequest<Types>),
    Appended(AppendEntriesResponse<Types>),
    Vote(VoteRequest<Types>),
    PreVote(VoteRequest<Types>),
    Voted(VoteResponse<Types>),
}

impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Call::Append(request) => write!(f, "append {request}"),
            Call::Appended(response) => write!(f, "{response}"),
            Call::Vote(request) => write!(f, "vote for {}?", request.vote),
            Call::PreVote(request) => write!(f, "would you vote for {}?", request.vote),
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

type Answer<T> = std::result::Result<T, RPCError<Types>>;

impl Connection {
    /// Sends a call and waits for the answer, for as long as `openraft` says.
    async fn call(&self, call: Call, option: RPCOption) -> Answer<Call> {
        let answer = Runtime::timeout(option.hard_ttl(), self.network.call(self.to, call)).await;
        let answer = answer.map_err(|error| Unreachable::new(&std::io::Error::other(error.to_string())))?;
        Ok(answer.map_err(|error| Unreachable::new(&error))?)
    }

    async fn ask(&self, call: Call, option: RPCOption) -> Answer<VoteResponse<Types>> {
        let Call::Voted(response) = self.call(call, option).await? else { unreachable!("it answers this") };
        Ok(response)
    }
}

impl RaftNetworkV2<Types> for Connection {
    type SnapshotData = ();

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Answer<AppendEntriesResponse<Types>> {
        let Call::Appended(response) = self.call(Call::Append(request), option).await? else {
            unreachable!("it answers this")
        };
        Ok(response)
    }
    async fn vote(&mut self, request: VoteRequest<Types>, option: RPCOption) -> Answer<VoteResponse<Types>> {
        self.ask(Call::Vote(request), option).await
    }
    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Answer<VoteResponse<Types>> {
        self.ask(Call::PreVote(request), option).await
    }
    async fn full_snapshot(
        &mut self,
        _: VoteOf<Types>,
        _: SnapshotOf<Types, ()>,
        _: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _: RPCOption,
    ) -> std::result::Result<SnapshotResponse<Types>, StreamingError<Types>> {
        unreachable!("there are no snapshots")
    }
}

struct Replica {
    tasks: Mutex<Tasks>,
    network: Network<Call>,
    raft: Arc<OnceLock<Raft<Types, Store>>>,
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
            enable_pre_vote: Some(ctx.choose(2) == 1),
            ..Config::default()
        };
        let config = Arc::new(config.validate().expect("a valid configuration"));
        let (network, raft, store) = (Network::default(), Arc::new(OnceLock::new()), Store::default());
        let (id, factory, started) = (ctx.id().index() as u64, network.clone(), raft.clone());
        let (log, machine) = (store.clone(), store.clone());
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
        ctx.set_timer(Wake::Write, milliseconds(50));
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
        if let Call::Appended(_) | Call::Voted(_) = call {
            network.receive(number, call);
        } else {
            self.tasks.get_mut().expect("no task panics").spawn(async move {
                let answer = match call {
                    Call::Append(request) => raft.append_entries(request).await.map(Call::Appended),
                    Call::Vote(request) => raft.vote(request).await.map(Call::Voted),
                    Call::PreVote(request) => raft.pre_vote(request).await.map(Call::Voted),
                    Call::Appended(_) | Call::Voted(_) => unreachable!("these are answers"),
                };
                network.answer(from, number, answer.expect("it runs"));
            });
        }
        self.run(ctx);
    }

    fn on_timer(&mut self, wake: Wake, ctx: &mut Context<Replayed<Self>>) {
        if wake == Wake::Write {
            ctx.set_timer(Wake::Write, milliseconds(50));
            let id = ctx.id().index() as u64;
            let leads =
                |raft: &&Raft<Types, Store>| raft.metrics().borrow_watched().current_leader == Some(id);
            if let Some(raft) = self.raft.get().filter(leads).cloned() {
                let tasks = self.tasks.get_mut().expect("no task panics");
                // The leader may change meanwhile.
                tasks.spawn(async move { drop(raft.client_write(1).await) });
            }
        }
        self.run(ctx);
    }

    fn view(&self) -> impl Debug + Hash {
        #[derive(Debug, Hash)]
        struct Replica {
            stored: u64,
            applied: usize,
        }
        let stored = self.store.lock();
        Replica {
            stored: stored.log.last_key_value().map_or(0, |(index, _)| *index),
            applied: stored.applied.len(),
        }
    }
}

fn stores(world: &World) -> impl Iterator<Item = MutexGuard<'_, Stored>> {
    world.each::<Replayed<Replica>>().filter_map(Replayed::node).map(|replica| replica.store.lock())
}

fn cluster(seed: u64) -> Simulation<Numbered<Call>> {
    let mut sim = Simulation::new(seed);
    sim.set_delay(uniform(milliseconds(1)..=milliseconds(39)));
    sim.add_group("replica", REPLICAS as usize, |_, _| Replayed::new(Replica::start));
    sim
}

pub fn check() -> Sweep<'static> {
    netsplit::check(cluster)
        .within(seconds(600))
        .always("replicas apply the same", |world| {
            let all: Vec<_> = stores(world).collect();
            all.iter().all(|one| all.iter().all(|other| agree(&one.applied, &other.applied)))
        })
        .always("a majority has what is applied", |world| {
            let applied = stores(world).filter_map(|stored| stored.applied.last().copied()).max();
            let Some(applied) = applied else { return true };
            let has =
                |stored: &Stored| stored.log.get(&applied.index).is_some_and(|entry| entry.log_id == applied);
            stores(world).filter(|stored| has(stored)).count() as u64 > REPLICAS / 2
        })
        .eventually_after_heal("all replicas apply new entries", |world| {
            stores(world).all(|stored| stored.applied.len() >= ENTRIES)
        })
}

pub fn overhead() -> f64 {
    crate::common::overhead::<Replica>(cluster)
}
