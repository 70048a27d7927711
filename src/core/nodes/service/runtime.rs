//! The tasks of an async node, what they wait for, and what they request.
//!
//! While a node handles an event, its runtime is in a thread-local variable, where its futures find it. Nothing here may run code of
//! the user or wake a waker while that variable is borrowed.

use super::inbox::{Inbox, Waiter};
use super::slab::Slab;
use crate::base::node::NodeId;
use crate::base::sorted::{LargeMap, Map, Set};
use crate::nodes::calls::{CallResult, Open};
use crate::nodes::effect::{Nameless, Names, Other};
use crate::nodes::forecast::Forecast;
use crate::nodes::process::{Outcome, Unfinished};
use crate::nodes::station::Station;
use crate::nodes::storage::Storage;
use crate::nodes::value::{AnyMessage, AnyValue, without_modules};
use std::any::{Any, TypeId};
use std::cell::RefCell;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::mem::ManuallyDrop;
use std::panic::Location;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

pub(super) type Place = &'static Location<'static>;
pub(super) type BoxFuture = Pin<Box<dyn Future<Output = ()> + Send>>;

/// The advice for futures that the simulator does not control.
pub(super) const FOREIGN: &str = "An async node can await only the futures of its `Node`, and combinators and channels between its \
    own tasks. To test code that needs tokio, threads or real I/O, run it as a program: see `netsplit guide programs`.";

thread_local! {
    // Empty between events, so it needs no destructor, which each access would have to check for.
    static CURRENT: ManuallyDrop<RefCell<Option<Box<Runtime>>>> = const { ManuallyDrop::new(RefCell::new(None)) };
}

/// Makes a runtime the current one, and returns the one before.
#[inline(always)]
pub(super) fn replace_current(runtime: Option<Box<Runtime>>) -> Option<Box<Runtime>> {
    CURRENT.try_with(|current| current.replace(runtime)).ok()?
}

/// Calls `access` with the runtime of the node that is handling an event.
#[inline(always)]
#[track_caller]
pub(super) fn with<T>(access: impl FnOnce(&mut Runtime) -> T) -> T {
    let Some(result) = try_with(access) else {
        panic!("a `Node` works only in the tasks of an async node, and not in the predicate of `recv_if`")
    };
    result
}

#[inline(always)]
pub(super) fn try_with<T>(access: impl FnOnce(&mut Runtime) -> T) -> Option<T> {
    // Unlike `with`, `try_with` is inlined.
    CURRENT.try_with(|current| Some(access(current.try_borrow_mut().ok()?.as_deref_mut()?))).ok()?
}

pub(super) struct Runtime {
    pub(super) id: NodeId,
    pub(super) nodes: usize,
    pub(super) names: Arc<dyn Names>,
    /// The declared state. `None` while a task uses it.
    pub(super) state: Option<Arc<dyn AnyValue>>,
    /// The node's storage, during an event.
    pub(super) storage: Arc<Storage>,
    pub(super) forecast: Forecast,
    pub(super) actions: Vec<Action>,
    /// The results of random choices in this event, if the node is searched.
    pub(super) choices: Option<Vec<u32>>,
    pub(super) inbox: Inbox,
    pub(super) tasks: Slab<TaskState>,
    pub(super) ready: Vec<usize>,
    /// The task that is being polled.
    pub(super) current: usize,
    /// The latest checkpoint of that task, unless it has learned anything since.
    pub(super) checkpoint: Option<Place>,
    pub(super) waits: Slab<Wait>,
    pub(super) pools: Vec<Workers>,
    /// See [`Node::local`](super::Node::local).
    pub(super) locals: Vec<Arc<dyn Any + Send + Sync>>,
    /// The waits that the sync in progress ends. Those that begin later need the next one.
    syncing: Option<Vec<usize>>,
    /// The number of [operations](super::Node::operation) so far, and whether the steps of one are being polled.
    pub(super) operations: u64,
    pub(super) is_in_operation: bool,
    /// Whether the main function has polled a server.
    pub(super) is_serving: bool,
    /// Whether a task has asked when to stop, as load generators do.
    pub(super) awaits_drain: bool,
    /// The wakers of combinators that are to be woken.
    pub(super) woken: Vec<Waker>,
    /// Whether something outside the node has woken a task.
    pub(super) is_disturbed: Arc<AtomicBool>,
    /// Whether the tasks are being dropped.
    pub(super) is_ending: bool,
}

/// The workers of a server. Its jobs are the numbers of requests.
pub(super) struct Workers {
    pub(super) station: Station<u64>,
    /// The number of requests so far.
    pub(super) requests: u64,
    /// The wait of each request that has no worker, or that shares the workers.
    pub(super) waits: LargeMap<u64, usize>,
    /// The service time of each request that has got a worker, until its task takes it.
    pub(super) granted: LargeMap<u64, Duration>,
}

/// A request of a task, which the node carries out when all tasks wait.
pub(super) enum Action {
    Send(NodeId, AnyMessage),
    SetTimer(Wakeup, Duration),
    CancelTimer(Wakeup),
    Call(Box<Open>),
    CancelCall(usize),
    /// See [`Node::operation`](super::Node::operation).
    BeginOperation(u64, AnyMessage),
    EndOperation(u64, Outcome, AnyMessage),
    Sync,
    Other(Box<Other>),
    // Questions that the forecast has answered.
    Now,
    Monotonic,
    Choose(u32),
    Chance(u32, u32),
    Sample,
}

/// The future of a task, with its waker.
pub(super) type Polled = (BoxFuture, Waker);

pub(super) struct TaskState {
    /// `None` while it is polled. The mutex is never locked: it makes the future `Sync`.
    future: Mutex<Option<Box<Polled>>>,
    signal: Arc<Signal>,
    spawned: Place,
    pub(super) polls: u64,
    pub(super) is_ready: bool,
    pub(super) is_aborted: bool,
    /// The checkpoint after which the task waits.
    pub(super) checkpoint: Option<Place>,
    /// The wait of the task that joins this one.
    pub(super) joiner: Option<usize>,
}

impl TaskState {
    #[inline]
    pub(super) fn future(&mut self) -> &mut Option<Box<Polled>> {
        self.future.get_mut().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns whether some future keeps the task's waker.
    pub(super) fn has_lent_waker(&self) -> bool {
        Arc::strong_count(&self.signal) > 2
    }
}

/// A future of a [`Node`](super::Node) that is pending, and waits for no message.
pub(super) struct Wait {
    pub(super) kind: Kind,
    waiter: Waiter,
    /// `Some` when the wait is over. Only calls have a result.
    over: Option<Option<CallResult>>,
}

/// The event that ends a wait. A call has the name of its type.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Kind {
    Call(&'static str),
    Timer(Purpose),
    Sync,
    Join(usize),
    Worker,
}

/// The use of a timer. Traces print its name.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Purpose {
    Sleep,
    Timeout,
    Work,
}

impl Runtime {
    pub(super) fn new(state: Arc<dyn AnyValue>) -> Box<Self> {
        Box::new(Runtime {
            id: NodeId::new(0),
            nodes: 0,
            names: Arc::new(Nameless),
            state: Some(state),
            storage: Arc::default(),
            forecast: Forecast::default(),
            actions: Vec::new(),
            choices: None,
            inbox: Inbox::default(),
            tasks: Slab::default(),
            ready: Vec::new(),
            current: 0,
            checkpoint: None,
            waits: Slab::default(),
            pools: Vec::new(),
            locals: Vec::new(),
            syncing: None,
            operations: 0,
            is_in_operation: false,
            is_serving: false,
            awaits_drain: false,
            woken: Vec::new(),
            is_disturbed: Arc::default(),
            is_ending: false,
        })
    }

    pub(super) fn spawn(&mut self, future: BoxFuture, spawned: Place) -> usize {
        let signal = Arc::new(Signal { task: self.tasks.next(), is_disturbed: self.is_disturbed.clone() });
        let future = Mutex::new(Some(Box::new((future, Waker::from(signal.clone())))));
        let task = TaskState {
            future,
            signal,
            spawned,
            polls: 0,
            is_ready: false,
            is_aborted: false,
            checkpoint: None,
            joiner: None,
        };
        let task = self.tasks.insert(task);
        self.schedule(task);
        task
    }

    #[inline(always)]
    pub(super) fn schedule(&mut self, task: usize) {
        if self.tasks.get_mut(task).is_some_and(|task| !std::mem::replace(&mut task.is_ready, true)) {
            self.ready.push(task);
        }
    }

    #[inline]
    pub(super) fn choose(&mut self, bound: u32) -> u32 {
        let choice = self.forecast.numbers.choose(bound);
        self.chose(Action::Choose(bound), choice);
        choice
    }

    #[inline]
    pub(super) fn chose(&mut self, question: Action, choice: u32) {
        self.actions.push(question);
        if let Some(choices) = &mut self.choices {
            choices.push(choice);
        }
    }

    /// Adds a message of the type `kind` to the inbox, and wakes the tasks that wait for this type.
    #[inline(always)]
    pub(super) fn deliver(&mut self, from: NodeId, message: AnyMessage, kind: TypeId) {
        self.inbox.messages.push_back((from, message, kind));
        while let Some(Waiter { task, waker, .. }) = self.inbox.take_receiver(kind) {
            self.wake(task, waker);
        }
    }

    /// Ends a wait.
    pub(super) fn finish(&mut self, wait: usize, result: Option<CallResult>) {
        if let Some(Wait { waiter: Waiter { task, waker, .. }, over, .. }) = self.waits.get_mut(wait) {
            *over = Some(result);
            let (task, waker) = (*task, waker.take());
            self.wake(task, waker);
        }
    }

    #[inline(always)]
    fn wake(&mut self, task: usize, waker: Option<Waker>) {
        match waker {
            Some(waker) => self.woken.push(waker),
            None => self.schedule(task),
        }
    }

    /// Returns the waiter for a future of the current task.
    #[inline(always)]
    pub(super) fn waiter(&self, at: Place, cx: &Context<'_>) -> Waiter {
        let task = self.current;
        let is_own =
            self.tasks.get(task).is_some_and(|task| Arc::as_ptr(&task.signal).cast() == cx.waker().data());
        Waiter { at, task, waker: (!is_own).then(|| cx.waker().clone()) }
    }

    /// Starts a wait unless `waiting` has one, and notes whom it wakes.
    pub(super) fn wait(&mut self, waiting: &mut Waiting, kind: Kind, at: Place, cx: &Context<'_>) -> usize {
        let waiter = self.waiter(at, cx);
        if let Some((number, wait)) = waiting.0.and_then(|number| Some((number, self.waits.get_mut(number)?)))
        {
            wait.waiter = waiter;
            return number;
        }
        *waiting.0.insert(self.waits.insert(Wait { kind, waiter, over: None }))
    }

    /// Polls a wait that [`finish`](Self::finish) ends. `start` is called the first time, with its number.
    pub(super) fn poll(
        &mut self,
        waiting: &mut Waiting,
        (kind, at): (Kind, Place),
        cx: &Context<'_>,
        start: &mut dyn FnMut(&mut Self, usize),
    ) -> Poll<Option<CallResult>> {
        if let Some(number) =
            waiting.0.take_if(|it| self.waits.get(*it).is_some_and(|wait| wait.over.is_some()))
        {
            self.checkpoint = None;
            return Poll::Ready(self.waits.remove(number).and_then(|wait| wait.over).flatten());
        }
        let (is_new, number) = (waiting.0.is_none(), self.wait(waiting, kind, at, cx));
        if is_new {
            start(self, number);
        }
        Poll::Pending
    }

    /// Begins a sync for a wait, unless one from an earlier event is in progress.
    pub(super) fn begin_sync(&mut self, wait: usize) {
        if self.syncing.is_none() {
            self.actions.push(Action::Sync);
        }
        if self.actions.iter().any(|action| matches!(action, Action::Sync)) {
            self.syncing.get_or_insert_default().push(wait);
        }
    }

    /// Ends the waits of a sync, and begins the next one for all others.
    pub(super) fn end_sync(&mut self) {
        self.syncing.take().into_iter().flatten().for_each(|wait| self.finish(wait, None));

        let later = self.waits.iter().filter(|(_, wait)| wait.kind == Kind::Sync && wait.over.is_none());
        Vec::from_iter(later.map(|(number, _)| number)).into_iter().for_each(|wait| self.begin_sync(wait));
    }

    /// Removes a wait, and cancels what would end it.
    fn abandon(&mut self, waiting: &mut Waiting) {
        let Some(number) = waiting.0.take() else { return };
        let Some(Wait { kind, waiter: Waiter { at, .. }, over: None }) = self.waits.remove(number) else {
            return;
        };
        match kind {
            Kind::Timer(purpose) => self.actions.push(Action::CancelTimer(Wakeup::new(number, purpose, at))),
            Kind::Call(_) => self.actions.push(Action::CancelCall(number)),
            Kind::Join(task) => self.tasks.get_mut(task).into_iter().for_each(|task| task.joiner = None),
            Kind::Worker => {}
            Kind::Sync => self.syncing.iter_mut().for_each(|waits| waits.retain(|wait| *wait != number)),
        }
    }

    /// Returns whether every task is at a checkpoint.
    pub(super) fn is_at_checkpoint(&self) -> bool {
        self.tasks.iter().all(|(_, task)| task.checkpoint.is_some())
    }

    /// Feeds everything but the local variables of the tasks to a hasher.
    pub(super) fn hash_visible(&self, hasher: &mut impl Hasher) {
        (self.state.as_ref().map(|state| state.fingerprint()), self.inbox.messages.len()).hash(hasher);
        self.syncing.iter().for_each(|waits| waits.hash(hasher));
        self.inbox.messages.iter().for_each(|(from, message, _)| (from, message).hash(hasher));
        self.tasks.iter().for_each(|(number, task)| (number, task.checkpoint).hash(hasher));
        self.waits.iter().for_each(|(number, wait)| {
            (number, wait.waiter.task, wait.waiter.at, wait.over.is_some()).hash(hasher)
        });
    }

    /// Returns the state of the main function, which must not have returned, unless it is evidently not meant to.
    pub(super) fn unfinished(&self, is_endless: bool) -> Option<Unfinished> {
        let main = self.tasks.get(0)?;

        // A server is meant to wait for messages for ever.
        let receivers =
            self.inbox.receivers.iter().filter(|_| !self.is_serving).map(|it| (&it.waiter, false));
        let waits = self.waits.iter().filter(|(_, wait)| !matches!(wait.kind, Kind::Join(_)));
        let waits = waits.map(|(_, wait)| (&wait.waiter, matches!(wait.kind, Kind::Timer(_))));
        let mut waiters: Vec<(&Waiter, bool)> = receivers.chain(waits).collect();

        // If it waits for other tasks, their steps count as its own.
        let mut steps = main.polls;
        if waiters.iter().any(|(waiter, _)| waiter.task == 0) {
            waiters.retain(|(waiter, _)| waiter.task == 0);
        } else if main.has_lent_waker() || self.waits.iter().any(|(_, wait)| wait.waiter.task == 0) {
            steps = self.tasks.iter().map(|(_, task)| task.polls).sum();
        } else {
            // It awaits `future::pending()`, or only serves.
            return None;
        }
        Some(Unfinished {
            steps,
            is_endless,
            at: waiters.first()?.0.at,
            awaits_drain: self.awaits_drain,
            is_sleeping: waiters.iter().any(|(_, sleeps)| *sleeps),
        })
    }

    /// Describes where tasks wait and what for, and the messages that none of them has received.
    pub(super) fn describe(&self) -> Vec<String> {
        let mut lines: Map<(bool, Option<Place>, String), usize> = Map::new();
        let mut known = Set::new();
        let receivers = self.inbox.receivers.iter();
        let receivers =
            receivers.map(|it| (&it.waiter, format!("recv {}", without_modules((it.wanted.name)()))));
        let waits = self.waits.iter().map(|(_, Wait { kind, waiter, .. })| {
            let what = match kind {
                Kind::Call(name) => format!("call {}", without_modules(name)),
                Kind::Timer(Purpose::Sleep) => "sleep".into(),
                Kind::Timer(Purpose::Timeout) => "timeout".into(),
                Kind::Timer(Purpose::Work) => "work".into(),
                Kind::Sync => "sync".into(),
                Kind::Join(_) => "join".into(),
                Kind::Worker => "queue for a worker".into(),
            };
            (waiter, what)
        });
        for (Waiter { at, task, .. }, what) in receivers.chain(waits) {
            known.insert(*task);
            *lines.entry((false, Some(*at), what)).or_default() += 1;
        }
        for (_, task) in self.tasks.iter().filter(|(number, _)| !known.contains(number)) {
            let what = "another future, in the task started".to_string();
            *lines.entry((false, Some(task.spawned), what)).or_default() += 1;
        }
        for (_, message, _) in &self.inbox.messages {
            let what = format!("unread {}", without_modules(message.0.path_of_type()));
            *lines.entry((true, None, what)).or_default() += 1;
        }
        let line = |((_, at, what), count): ((bool, Option<Place>, String), usize)| {
            let at = at.map(|at| format!(" at {}:{}", at.file(), at.line())).unwrap_or_default();
            if count == 1 { format!("{what}{at}") } else { format!("{what}{at} ({count} times)") }
        };
        lines.into_iter().map(line).collect()
    }
}

/// The wait of a future, if it has begun. Dropping it cancels the wait.
#[derive(Debug, Default)]
pub(super) struct Waiting(Option<usize>);

impl Drop for Waiting {
    #[inline]
    fn drop(&mut self) {
        if self.0.is_some() {
            try_with(|runtime| runtime.abandon(self));
        }
    }
}

/// The number of a future's receiver, or zero. Dropping it removes the receiver.
#[derive(Default)]
pub(super) struct Receiving(pub(super) u64);

impl Drop for Receiving {
    #[inline]
    fn drop(&mut self) {
        if self.0 > 0 {
            try_with(|runtime| runtime.inbox.remove_receiver(self.0));
        }
    }
}

/// The waker of a task.
struct Signal {
    task: usize,
    is_disturbed: Arc<AtomicBool>,
}

impl Wake for Signal {
    fn wake(self: Arc<Self>) {
        let is_handled = try_with(|runtime| {
            let is_own = Arc::ptr_eq(&runtime.is_disturbed, &self.is_disturbed);
            if is_own && runtime.tasks.get(self.task).is_some_and(|task| Arc::ptr_eq(&task.signal, &self)) {
                runtime.schedule(self.task);
            }
            // The other node may never handle another event.
            runtime.is_disturbed.fetch_or(!is_own && !runtime.is_ending, Ordering::Relaxed);
            is_own
        });
        self.is_disturbed.fetch_or(is_handled != Some(true), Ordering::Relaxed);
    }
}

/// The timer of an async node: the end of a sleep, a timeout or work. It prints with its source line.
#[derive(Clone, Copy)]
pub struct Wakeup {
    pub(super) wait: usize,
    purpose: Purpose,
    at: Place,
}

impl Wakeup {
    pub(super) fn new(wait: usize, purpose: Purpose, at: Place) -> Self {
        Wakeup { wait, purpose, at }
    }

    pub(super) fn is_work(&self) -> bool {
        self.purpose == Purpose::Work
    }

    /// Returns its kind, and the place that has set it.
    pub(crate) fn origin(&self) -> (&'static str, Place) {
        let kind = match self.purpose {
            Purpose::Sleep => "Sleep",
            Purpose::Timeout => "Timeout",
            Purpose::Work => "Work",
        };
        (kind, self.at)
    }
}

impl fmt::Debug for Wakeup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} ({}:{})", self.purpose, self.at.file(), self.at.line())
    }
}

impl PartialEq for Wakeup {
    fn eq(&self, other: &Self) -> bool {
        self.wait == other.wait
    }
}

impl Eq for Wakeup {}

/// Leaves out the source line, which must not reach digests.
impl Hash for Wakeup {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.wait.hash(state);
    }
}
