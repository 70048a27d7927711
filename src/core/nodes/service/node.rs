//! [`Node`]: everything that the tasks of an async node can do.

use super::call::PendingCall;
use super::combinators::select;
use super::inbox::{Accepts, Wanted};
use super::runtime::{Action, Kind, Place, Purpose, Receiving, Runtime, Waiting, Wakeup, with};
use super::task::Task;
use crate::base::caught::expect_time;
use crate::base::distribution::Distribution;
use crate::base::names;
use crate::base::node::{NodeId, Nodes};
use crate::base::time::Time;
use crate::nodes::effect::{Mark, Other, QueueCapacity};
use crate::nodes::exchange::{Answer, Call, Exchange, Request, TimedOut};
use crate::nodes::request::RequestId;
use crate::nodes::storage::{StorageError, Write, encode};
use crate::nodes::timing::{Edge, Timing};
use crate::nodes::value::{AnyMessage, AnyValue, Value};
use serde::{Serialize, de::DeserializeOwned};
use std::any::{Any, TypeId, type_name};
use std::fmt::{self, Display};
use std::future::poll_fn;
use std::hash::Hash;
use std::marker::PhantomData;
use std::panic::Location;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

/// A task's access to its node: messages, calls, time, random numbers, storage, and the declared state `S`.
///
/// It is `Copy`, so tasks and closures can share it. Its methods panic outside the tasks of an [`Async`](super::Async) node. As in tokio,
/// sleeps and timeouts begin when they are created, and its other futures when they are first polled. Dropping one loses no message.
pub struct Node<S = ()>(PhantomData<fn() -> S>);

impl<S> Clone for Node<S> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<S> Copy for Node<S> {}

impl<S> fmt::Debug for Node<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Node")
    }
}

impl<S: Value> Node<S> {
    pub(super) fn new() -> Self {
        Node(PhantomData)
    }

    /// Returns the id of this node.
    #[inline]
    #[track_caller]
    pub fn id(self) -> NodeId {
        with(|runtime| runtime.id)
    }

    /// Returns the node with this name, such as `replica-0`. It may have been added after this one. Of several, it is the latest.
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub fn find(self, name: &str) -> NodeId {
        let found = with(|it| (0..it.nodes).map(NodeId::new).rfind(|node| it.names.name(*node) == name));
        let Some(node) = found else { panic!("find: no node is called `{name}`") };
        node
    }

    /// Reads or changes the declared state: `node.state(|counter| counter.total += 1)`.
    ///
    /// # Panics
    /// Panics if `access` calls this method again.
    #[inline]
    #[track_caller]
    pub fn state<T>(self, access: impl FnOnce(&mut S) -> T) -> T {
        let mut lent = LentState::take();
        access(lent.get().downcast_mut().expect("a `Node` is used in the node that it was made for"))
    }

    /// Declares that the local variables of this task do not matter here, such as at the top of its loop: from here on it behaves the
    /// same whenever the declared state and the storage are the same.
    ///
    /// Exhaustive search cannot see local variables, so it tells nodes apart by all events that they have handled. It merges them again
    /// when every task waits right after a checkpoint. A wrong declaration makes it miss states. Timed runs ignore checkpoints.
    #[inline]
    #[track_caller]
    pub fn checkpoint(self) {
        let at = Location::caller();
        with(|runtime| runtime.checkpoint = Some(at));
    }

    /// Returns this node's value of type `T`, and creates it at the first call after each start.
    #[track_caller]
    pub fn local<T: Clone + Send + Sync + 'static>(self, create: impl FnOnce() -> T) -> T {
        let known = learn(|runtime| runtime.locals.iter().find_map(|local| local.downcast_ref().cloned()));
        known.unwrap_or_else(|| {
            let local = create();
            with(|runtime| runtime.locals.push(Arc::new(local.clone())));
            local
        })
    }

    // ---- Messages and calls ----

    /// Sends a message of any type.
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[inline]
    #[track_caller]
    pub fn send(self, to: impl Into<NodeId>, message: impl Value) {
        send(to.into(), AnyMessage::new(message));
    }

    /// Waits for the next message of type `M`, and returns it with its sender. Messages of other types stay in the inbox.
    /// [`AnyMessage`] matches all types.
    #[inline]
    #[track_caller]
    pub fn recv<M: Value>(self) -> impl Future<Output = (NodeId, M)> + Send + Unpin {
        receive::<M, false>(|_, _| true, Location::caller())
    }

    /// Waits for the first message of type `M` for which `accepts`, which also gets the sender, returns true. All others stay in the inbox.
    #[inline]
    #[track_caller]
    pub fn recv_if<M: Value>(
        self,
        accepts: impl Fn(NodeId, &M) -> bool + Send + Unpin,
    ) -> impl Future<Output = (NodeId, M)> + Send + Unpin {
        receive::<M, true>(accepts, Location::caller())
    }

    /// Sends a request, and waits for its response: `node.call(server, request).attempts(3).await`.
    ///
    /// `servers` is one node or several. The node keeps asking one of them until an attempt times out or is redirected. Each call is an
    /// operation in metrics and histories.
    ///
    /// # Panics
    /// Panics if `servers` is empty or has a node that does not exist.
    #[track_caller]
    pub fn call<R: Exchange>(self, servers: impl Nodes, request: R) -> PendingCall<R> {
        PendingCall::new(servers, request)
    }

    /// Sends the response to a call.
    #[track_caller]
    pub fn reply<R: Request>(self, call: &Call<R>, response: R::Response) {
        send(call.id.client, Answer::message(call.id, response));
    }

    // ---- Tasks and time ----

    /// Starts a task. It runs when this one waits, and goes on after the node's function has returned. If several tasks are ready, the
    /// seed decides their order.
    #[track_caller]
    pub fn spawn<T: Send + 'static>(self, future: impl Future<Output = T> + Send + 'static) -> Task<T> {
        Task::spawn(future, Location::caller())
    }

    /// Waits until `duration` has passed on the node's monotonic clock since this call. `Duration::MAX` never ends.
    #[track_caller]
    pub fn sleep(self, duration: Duration) -> impl Future<Output = ()> + Send + Unpin {
        timer(Purpose::Sleep, duration, Location::caller())
    }

    /// Waits until the node has worked for `duration` since this call. Unlike a [sleep](Self::sleep), work stands still while the node
    /// is paused. Other tasks run meanwhile; [`Server::workers`](super::server::Server::workers) limits how many requests do.
    #[track_caller]
    pub fn work(self, duration: Duration) -> impl Future<Output = ()> + Send + Unpin {
        timer(Purpose::Work, duration, Location::caller())
    }

    /// Returns the output of `future`, or drops it after `duration`.
    #[track_caller]
    pub fn timeout<F: Future>(
        self,
        duration: Duration,
        future: F,
    ) -> impl Future<Output = Result<F::Output, TimedOut>> {
        let timer = timer(Purpose::Timeout, duration, Location::caller());
        select(async { Ok(future.await) }, async {
            timer.await;
            Err(TimedOut)
        })
    }

    /// Returns the time on the node's wall clock. Faults can make this clock jump or drift.
    ///
    /// # Panics
    /// Panics under exhaustive search, which has no time.
    #[track_caller]
    pub fn now(self) -> Time {
        expect_time(clocks(Action::Now), "node.now()")[0]
    }

    /// Returns the time on the node's monotonic clock, which measures durations. Faults can make it drift, but it never jumps.
    ///
    /// # Panics
    /// Panics under exhaustive search, which has no time.
    #[track_caller]
    pub fn monotonic(self) -> Time {
        expect_time(clocks(Action::Monotonic), "node.monotonic()")[1]
    }

    /// Returns whether a client must begin no more work. See [`Context::is_draining`](crate::process::Context::is_draining).
    ///
    /// If a client asks, a sweep drains before it waits for that client to return.
    #[track_caller]
    pub fn is_draining(self) -> bool {
        with(|runtime| {
            runtime.awaits_drain = true;
            runtime.forecast.is_draining
        })
    }

    // ---- Random numbers ----

    /// Returns a random number below `bound`. Exhaustive search tries every value.
    ///
    /// # Panics
    /// Panics if `bound` is zero.
    #[inline]
    #[track_caller]
    pub fn choose(self, bound: u32) -> u32 {
        assert!(bound > 0, "choose({bound}): there is nothing to choose from");
        learn(|runtime| runtime.choose(bound))
    }

    /// Like [`choose`](Self::choose), for an index into a list of this length.
    #[track_caller]
    pub fn choose_index(self, length: usize) -> usize {
        self.choose(u32::try_from(length).expect("a length below 2^32")) as usize
    }

    /// Returns `true` with probability `numerator / denominator`. Exhaustive search tries both outcomes, unless the probability is 0 or 1.
    ///
    /// # Panics
    /// Panics if the probability is greater than one or the denominator is zero.
    #[track_caller]
    pub fn chance(self, numerator: u32, denominator: u32) -> bool {
        assert!(
            denominator > 0 && numerator <= denominator,
            "chance({numerator}, {denominator}): expected at most 1"
        );
        if numerator == 0 || numerator == denominator {
            return numerator > 0;
        }
        learn(|runtime| {
            let chance = runtime.forecast.numbers.chance(numerator, denominator);
            runtime.chose(Action::Chance(numerator, denominator), chance.into());
            chance
        })
    }

    /// Returns a random duration from `distribution`. Exhaustive search uses the mean.
    #[track_caller]
    pub fn sample(self, distribution: &Distribution) -> Duration {
        with(|runtime| {
            runtime.actions.push(Action::Sample);
            runtime.forecast.numbers.sample(distribution)
        })
    }

    // ---- Storage ----

    /// Writes `value` to the record `name`. The write is durable after the next [`sync`](Self::sync).
    #[track_caller]
    pub fn write<T: Serialize + ?Sized>(self, name: &'static str, value: &T) {
        store(Write::Record(name, encode(value)));
    }

    /// Appends `entry` to the log. The entry is durable after the next [`sync`](Self::sync).
    #[track_caller]
    pub fn append<T: Serialize + ?Sized>(self, entry: &T) {
        store(Write::Append(encode(entry)));
    }

    /// Waits until all earlier writes are durable. Other tasks go on meanwhile, and can read these writes.
    #[track_caller]
    pub fn sync(self) -> impl Future<Output = ()> + Send + Unpin {
        wait_for(Waiting::default(), Kind::Sync, Location::caller())
    }

    /// Returns the record `name` as last written, durable or not, or `None` if it was never written.
    ///
    /// # Errors
    /// Returns [`StorageError::Decode`] if it was written as another type.
    #[track_caller]
    pub fn read<T: DeserializeOwned>(self, name: &str) -> Result<Option<T>, StorageError> {
        learn(|runtime| runtime.storage.clone()).read(name)
    }

    /// Returns the entries of the log, oldest first. An entry that was torn by a crash is an error: `.flatten()` skips those.
    #[track_caller]
    pub fn log<T: DeserializeOwned>(self) -> impl DoubleEndedIterator<Item = Result<T, StorageError>> {
        learn(|runtime| runtime.storage.clone()).log().collect::<Vec<_>>().into_iter()
    }

    // ---- Observers ----

    /// Adds a line to the trace. See [`Context::note`](crate::process::Context::note).
    #[track_caller]
    pub fn note(self, text: impl Display) {
        observe(&|| Other::Note(names::note(&text)));
    }

    /// See [`Context::report_fact`](crate::process::Context::report_fact).
    #[track_caller]
    pub fn report_fact(self, fact: impl Value) {
        observe(&|| Other::Fact(fact.to_shared()));
    }

    /// Sets the gauge `name` of this node. See [`Context::gauge`](crate::process::Context::gauge).
    #[track_caller]
    pub fn gauge(self, name: &'static str, value: u64) {
        observe(&|| Other::Gauge { name, value, is_durable: false });
    }

    /// Sets a gauge that a crash does not reset. See [`Context::durable_gauge`](crate::process::Context::durable_gauge).
    #[track_caller]
    pub fn durable_gauge(self, name: &'static str, value: u64) {
        observe(&|| Other::Gauge { name, value, is_durable: true });
    }

    /// Starts a duration of this node. See [`Context::start_duration`](crate::process::Context::start_duration).
    #[track_caller]
    pub fn start_duration(self, name: &'static str, subject: impl Hash) {
        observe(&|| Other::Timing(Timing::new(name, &subject, Edge::Start)));
    }

    /// Ends a duration of this node, if it runs.
    #[track_caller]
    pub fn end_duration(self, name: &'static str, subject: impl Hash) {
        observe(&|| Other::Timing(Timing::new(name, &subject, Edge::End)));
    }

    /// See [`Context::show_queue_capacity`](crate::process::Context::show_queue_capacity).
    #[track_caller]
    pub fn show_queue_capacity(self, capacity: u64) {
        self.report_fact(QueueCapacity(capacity));
    }

    /// Marks an operation, such as a [`Call`] that this node has received. See [`Context::mark`](crate::process::Context::mark).
    #[track_caller]
    pub fn mark(self, operation: RequestId, mark: Mark) {
        with(|runtime| {
            if mark.is_recorded(runtime.forecast.is_observed, || runtime.forecast.clocks.is_some()) {
                runtime.actions.push(Action::Other(Box::new(Other::Mark(operation, mark))));
            }
        });
    }
}

/// Like [`with`], for a task that may keep the result in a local variable.
#[inline]
#[track_caller]
fn learn<T>(access: impl FnOnce(&mut Runtime) -> T) -> T {
    with(|runtime| {
        runtime.checkpoint = None;
        access(runtime)
    })
}

#[inline]
#[track_caller]
pub(super) fn send(to: NodeId, message: AnyMessage) {
    let (id, nodes) = with(|runtime| {
        runtime.actions.push(Action::Send(to, message));
        (runtime.id, runtime.nodes)
    });
    assert!(to.index() < nodes, "{id} sends to {to}: there is no such node, there are {nodes}");
}

/// Returns a future of the first message of type `M`. If `FILTERS`, `accepts` must return true for it.
#[inline]
fn receive<M: Value, const FILTERS: bool>(
    accepts: impl Fn(NodeId, &M) -> bool + Send + Unpin,
    at: Place,
) -> impl Future<Output = (NodeId, M)> + Send + Unpin {
    let mut receiving = Receiving::default();
    poll_fn(move |cx| {
        let accepts = |from, message: &AnyMessage| message.downcast_ref().is_some_and(|it| accepts(from, it));
        poll_message(&mut receiving, at, FILTERS.then_some(&accepts), cx)
    })
}

#[inline(always)]
pub(super) fn poll_message<M: Value>(
    receiving: &mut Receiving,
    at: Place,
    accepts: Accepts<'_>,
    cx: &Context<'_>,
) -> Poll<(NodeId, M)> {
    let wanted = &const { Wanted { id: TypeId::of::<M>(), name: type_name::<M> } };
    let polled = poll_inbox(receiving, (wanted, at), accepts, cx);
    polled.map(|(from, message)| (from, message.downcast().expect("it is of this type")))
}

#[inline]
fn poll_inbox(
    receiving: &mut Receiving,
    (wanted, at): (&'static Wanted, Place),
    accepts: Accepts<'_>,
    cx: &Context<'_>,
) -> Poll<(NodeId, AnyMessage)> {
    with(|runtime| {
        runtime.inbox.remove_receiver(std::mem::take(&mut receiving.0));
        let Some(found) = runtime.inbox.take(wanted, accepts) else {
            let waiter = runtime.waiter(at, cx);
            receiving.0 = runtime.inbox.add_receiver(wanted, waiter);
            return Poll::Pending;
        };
        runtime.checkpoint = None;
        Poll::Ready(found)
    })
}

#[track_caller]
pub(super) fn timer(
    purpose: Purpose,
    duration: Duration,
    at: Place,
) -> impl Future<Output = ()> + Send + Unpin {
    let kind = Kind::Timer(purpose);
    let mut waiting = Waiting::default();
    with(|runtime| {
        let wait = runtime.wait(&mut waiting, kind, at, &Context::from_waker(Waker::noop()));
        runtime.actions.extend(
            (duration < Duration::MAX).then(|| Action::SetTimer(Wakeup::new(wait, purpose, at), duration)),
        );
    });
    wait_for(waiting, kind, at)
}

/// Returns a future of the end of a wait. If it has not begun, it is a sync.
fn wait_for(mut waiting: Waiting, kind: Kind, at: Place) -> impl Future<Output = ()> + Send + Unpin {
    poll_fn(move |cx| {
        with(|runtime| runtime.poll(&mut waiting, (kind, at), cx, &mut Runtime::begin_sync)).map(drop)
    })
}

#[track_caller]
fn clocks(question: Action) -> Option<[Time; 2]> {
    learn(|runtime| {
        runtime.actions.push(question);
        runtime.forecast.clocks.map(|(time, offsets)| offsets.map(|offset| offset.added_to(time)))
    })
}

#[track_caller]
fn store(write: Write) {
    with(|runtime| {
        Arc::make_mut(&mut runtime.storage).show(write.clone());
        runtime.actions.push(Action::Other(Box::new(Other::Write(write))));
    });
}

#[track_caller]
fn observe(record: &dyn Fn() -> Other) {
    if with(|runtime| runtime.forecast.is_observed) {
        let record = Box::new(record());
        with(|runtime| runtime.actions.push(Action::Other(record)));
    }
}

/// The declared state, outside the runtime, so that a task can use its node while it has the state. Dropping it puts the state back.
struct LentState(Option<Arc<dyn AnyValue>>);

impl LentState {
    #[inline]
    #[track_caller]
    fn take() -> Self {
        let state = learn(|runtime| runtime.state.take());
        assert!(state.is_some(), "`node.state` is called inside `node.state`");
        LentState(state)
    }

    /// Copies the state if it is still shared with the initial one.
    #[inline]
    fn get(&mut self) -> &mut dyn Any {
        let state = self.0.as_mut().expect("the state is lent");
        if Arc::strong_count(state) > 1 {
            *state = state.to_shared();
        }
        Arc::get_mut(state).expect("the copy is not shared")
    }
}

impl Drop for LentState {
    #[inline]
    fn drop(&mut self) {
        with(|runtime| runtime.state = self.0.take());
    }
}
