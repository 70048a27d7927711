//! The interface that protocols are written against: [`Process`] and [`Context`].

use super::calls::Calls;
pub use super::disk::{Disk, DiskEvent};
pub use super::effect::{Caveat, Mark, Outcome};
use super::effect::{Core, Effect, Other, QueueCapacity};
use super::mail::Mail;
use super::request::RequestId;
use super::storage::{StorageError, Write, encode};
use super::timers::Timers;
pub use super::value::{AnyMessage, AnyValue, Value};
use crate::base::caught::expect_time;
use crate::base::distribution::Distribution;
use crate::base::names;
use crate::base::node::{NodeId, Nodes};
use crate::base::time::Time;
use crate::faults::fault::{Fault, ThreadFault};
use crate::nodes::value::Held;
use serde::{Serialize, de::DeserializeOwned};
use std::fmt::{self, Display};
use std::sync::Arc;
use std::time::Duration;

/// How the behaviour of a process is written.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Style {
    /// As handlers.
    StateMachine,
    /// As an `async fn`.
    Async,
    /// As a real program, with its `simulation::programs::Programs`, whose type this layer cannot name.
    Program(&'static dyn std::any::Any),
}

/// The behaviour of a node: a state machine that handles one event at a time.
///
/// A process is a plain [`Value`]. Its handlers run to completion and act on the outside world only through their
/// [`Context`]. See the [crate documentation](crate) for an example.
pub trait Process: Value {
    /// The type of the messages. Processes of another type are added as a [part](crate::simulation::Engine::add_part), and a process
    /// with [`AnyMessage`] can talk to all of them.
    type Message: Value;

    /// The type of the timers, often an enum; `()` if there are none. A timer is identified by its value:
    /// setting a timer replaces an equal one.
    type Timer: Value + Eq;

    /// Called when the node starts. Does nothing by default.
    #[allow(unused_variables)]
    fn on_start(&mut self, ctx: &mut Context<Self>) {}

    /// Called when a message arrives.
    fn on_message(&mut self, from: NodeId, message: Self::Message, ctx: &mut Context<Self>);

    /// Called when a timer expires. The timer is no longer set. Does nothing by default.
    #[allow(unused_variables)]
    fn on_timer(&mut self, timer: Self::Timer, ctx: &mut Context<Self>) {}

    /// Called when the node restarts after a crash.
    ///
    /// `self` is a copy of the process as it was added to the simulation. The only state that survives a crash
    /// is what the process [wrote](Context::write) to storage.
    ///
    /// Calls [`on_start`](Process::on_start) by default.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.on_start(ctx);
    }

    /// Called when the process is [killed](crate::fault::Fault::Kill): sends what its operating system sends then, which closes
    /// connections. Only messages have an effect. Sends nothing by default.
    #[allow(unused_variables)]
    fn on_kill(&mut self, ctx: &mut Context<Self>) {}

    /// Called for the faults that only an operating system can carry out. Does nothing by default.
    #[allow(unused_variables)]
    fn on_notice(&mut self, notice: Notice, ctx: &mut Context<Self>) {}

    /// Returns what the operating system answers to a message for a process that was killed, such as "connection refused".
    /// Nothing by default.
    #[allow(unused_variables)]
    fn refuse(message: &Self::Message) -> Option<Self::Message> {
        None
    }

    /// Returns the process that restarts after a crash or a kill, or `None` for a copy of the process as it was added. Hosts of real
    /// programs keep their files in this way.
    fn after_crash(&self) -> Option<Self> {
        None
    }

    /// Tells a process with files of its own the true time at which it crashes or is killed.
    #[doc(hidden)]
    fn stops_at(&self, _: Time) {}

    /// Returns whether a copy goes on like the original. Real programs cannot be copied while they run, so they can be neither searched
    /// exhaustively nor continued in several ways.
    fn is_copyable(&self) -> bool {
        true
    }

    /// Describes what the node is doing, for people who watch a run: `leads in term 3`. Nothing by default.
    ///
    /// A [`NodeId`] in the text prints the name of its node. A watched run calls this after each event, so keep it cheap.
    fn status(&self) -> Option<Status> {
        None
    }

    /// Describes the end of its replicated log in a few words. The diagram of a story shows them wherever they change. Nothing by default.
    fn shown_log(&self) -> Option<String> {
        None
    }

    /// Returns the requests that a reader in the lab can let this node make now, each as a verb phrase: `publish a message`. None
    /// by default.
    fn manual_requests(&self) -> &'static [&'static str] {
        &[]
    }

    /// Called to make one of the [manual requests](Self::manual_requests). Does nothing by default.
    #[allow(unused_variables)]
    fn on_manual_request(&mut self, request: &str, ctx: &mut Context<Self>) {}

    /// Returns the name of the timer that makes its usual load, if that load continues during a script. A script that makes a manual
    /// request of any such node holds this timer at all of them, from its start to its end.
    fn load_timer(&self) -> Option<&'static str> {
        None
    }

    /// Returns the servers of a [`Client`](crate::client::Client), in the order in which it asks them.
    #[doc(hidden)]
    fn servers_to_ask(&mut self) -> &mut [NodeId] {
        &mut []
    }

    #[doc(hidden)]
    fn style() -> Style {
        Style::StateMachine
    }

    /// Returns whether copies of this process may share memory, which a crash would not erase.
    #[doc(hidden)]
    fn may_keep_memory(&self) -> bool {
        false
    }

    /// Returns a line for each place where tasks of an async node wait.
    #[doc(hidden)]
    fn waiting_tasks(&self) -> Vec<String> {
        Vec::new()
    }

    /// Returns the function of an async node, unless it has returned.
    #[doc(hidden)]
    fn unfinished(&self) -> Option<Unfinished> {
        None
    }
}

/// The function of an async node that is still to return.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unfinished {
    /// Changes whenever it advances.
    pub(crate) steps: u64,
    pub(crate) at: &'static std::panic::Location<'static>,
    /// Whether a timer is going to wake it.
    pub(crate) is_sleeping: bool,
    /// Whether it has asked if the run is draining.
    pub(crate) awaits_drain: bool,
    /// Whether it is declared to run for ever.
    pub(crate) is_endless: bool,
}

/// The part of a fault that the node itself carries out. See [`Process::on_notice`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Notice {
    /// The process is [asked to exit](crate::fault::Fault::Terminate).
    Terminate,
    /// Its connections are [reset](crate::fault::Fault::Reset).
    Reset,
    /// The [bandwidth](crate::fault::Fault::Throttle) to a node has changed. A paused node is told, too, and must send nothing.
    Bandwidth {
        /// The other end of the link.
        to: NodeId,
        /// `None` is no limit.
        bytes_per_second: Option<std::num::NonZeroU32>,
    },
    /// The clock of a real program has changed. A paused node is told, too, and must send nothing.
    Clock,
}

/// A short description of what a node is doing. See [`Process::status`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// The text, such as `leads in term 3`.
    pub text: String,
    /// Statuses with equal keys have the same colour, on all nodes. The term, ballot or token is a good key.
    pub key: u64,
}

impl Status {
    /// The key of routine statuses. The viewer's numbers cannot hold `u64::MAX`.
    pub(crate) const ROUTINE: u64 = u32::MAX as u64;

    /// Returns a status with this text and key.
    pub fn new(text: impl Display, key: u64) -> Status {
        Status { text: text.to_string(), key }
    }

    /// Returns a status without a colour, for states that are usual or change often: `is idle`.
    pub fn routine(text: impl Display) -> Status {
        Status::new(text, Status::ROUTINE)
    }
}

/// The fact that a handler has [continued](Context::continue_timer) a timeout.
#[derive(Clone, Debug, Hash)]
pub(crate) struct TimerContinues;

/// The fact that a process has this [log](Process::shown_log) after an event.
#[derive(Clone, Debug, Hash)]
pub(crate) struct ShownLog(pub(crate) String);

/// A handler's access to its node: messages, timers, clock, random numbers and storage.
///
/// Effects such as [`send`](Context::send) take place in order when the handler returns.
pub struct Context<'a, P: Process> {
    pub(crate) core: &'a mut Core<'a>,
    pub(crate) timers: &'a mut Timers<P::Timer>,
    pub(crate) mail: &'a mut Mail<P::Message>,
    pub(crate) calls: &'a mut Calls,
}

impl<P: Process> fmt::Debug for Context<'_, P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Context").field("id", &self.id()).finish_non_exhaustive()
    }
}

impl<P: Process> Context<'_, P> {
    /// Returns the id of this node.
    pub fn id(&self) -> NodeId {
        self.core.id
    }

    /// Returns the time on the node's wall clock. Faults can make this clock jump or drift.
    ///
    /// # Panics
    /// Panics under exhaustive search, which has no time. A protocol that reads the clock cannot be searched
    /// exhaustively.
    #[track_caller]
    pub fn now(&self) -> Time {
        expect_time(self.core.environment.now(), "ctx.now()")
    }

    /// Returns the time on the node's wall clock in nanoseconds since the start of the run. It is negative if the clock has jumped back
    /// beyond the start, where [`now`](Self::now) stays at zero.
    ///
    /// # Panics
    /// Panics under exhaustive search, which has no time.
    #[track_caller]
    pub fn signed_now(&self) -> i128 {
        let now = self.core.environment.signed_now();
        expect_time(now, "ctx.signed_now()")
    }

    /// Returns the time on the node's monotonic clock, which measures spans. Faults can make it drift, but it never jumps.
    ///
    /// # Panics
    /// Panics under exhaustive search, which has no time.
    #[track_caller]
    pub fn monotonic(&self) -> Time {
        let now = self.core.environment.monotonic();
        expect_time(now, "ctx.monotonic()")
    }

    /// Returns the time on the clock of [work](Self::start_work): the monotonic clock, except that it stands still during a pause.
    ///
    /// # Panics
    /// Panics under exhaustive search, which has no time.
    #[track_caller]
    pub fn work_clock(&self) -> Time {
        let now = expect_time(self.core.environment.monotonic(), "ctx.work_clock()");
        now.before(self.core.environment.paused())
    }

    /// Returns the true time, which no fault changes, to compare an event with [`World::last_fault`](crate::world::World::last_fault).
    /// It is for checks: no real node knows it, so a protocol must not depend on it.
    ///
    /// # Panics
    /// Panics outside a timed simulation.
    #[track_caller]
    pub fn true_time(&self) -> Time {
        self.core.environment.position().expect("ctx.true_time() outside a timed simulation").1
    }

    /// Returns whether the run is over, and only goes on to see whether the system [converges](crate::guide::liveness). A process that
    /// generates load must then finish its work and begin no more. A protocol must not depend on it.
    pub fn is_draining(&self) -> bool {
        self.core.environment.is_draining()
    }

    /// Returns all nodes, in the order in which they were added.
    pub fn nodes(&self) -> impl Iterator<Item = NodeId> + use<P> {
        (0..self.core.count).map(NodeId::new)
    }

    /// Returns the name of a node, such as `replica-0`.
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub fn name(&self, node: impl Into<NodeId>) -> String {
        let (node, count) = (node.into(), self.core.count);
        assert!(node.index() < count, "there is no node {node}: there are {count}");
        self.core.names.name(node)
    }

    /// Returns the node with this name, such as `replica-0`.
    pub fn find(&self, name: &str) -> Option<NodeId> {
        self.nodes().find(|node| self.core.names.name(*node) == name)
    }

    /// Sends `message` to the node `to`.
    ///
    /// A message to this node itself passes through the network like any other, with delay and loss.
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[inline]
    #[track_caller]
    pub fn send(&mut self, to: impl Into<NodeId>, message: P::Message) {
        let (id, to, count) = (self.core.id, to.into(), self.core.count);
        assert!(to.index() < count, "{id} sends to {to}: there is no such node, there are {count}");
        let letter = self.mail.put(message);
        self.core.push(Effect::Send { to, letter });
    }

    /// Like [`send`](Self::send), but traces and drawings print `label` in place of the message. It is for messages whose meaning only
    /// the sender knows, such as a part of a stream. The label is not part of a run's digest.
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub fn send_labelled(&mut self, to: impl Into<NodeId>, message: P::Message, label: impl Value) {
        let (id, to, count) = (self.core.id, to.into(), self.core.count);
        assert!(to.index() < count, "{id} sends to {to}: there is no such node, there are {count}");
        let letter = self.mail.put_labelled(message, label);
        self.core.push(Effect::Send { to, letter });
    }

    /// Sends a copy of `message` to each node in `to`, in order.
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub fn broadcast(&mut self, to: impl Nodes, message: P::Message) {
        for id in to.ids() {
            self.send(id, message.clone());
        }
    }

    /// Sets `timer` to expire `after` from now. Replaces an equal timer if one is set.
    ///
    /// The timer goes on while the node is paused, as a timeout does. For a service time, use [`start_work`](Self::start_work).
    pub fn set_timer(&mut self, timer: P::Timer, after: Duration) {
        let slot = self.timers.set(timer);
        self.core.push(Effect::SetTimer { slot, after, is_work: false });
    }

    /// Like [`set_timer`](Self::set_timer), for the next part of a timeout whose timer has just fired. A script that
    /// [fires](crate::check::Script::fire) the timeout goes through all its parts.
    pub fn continue_timer(&mut self, timer: P::Timer, after: Duration) {
        self.set_timer(timer, after);
        self.report_fact(TimerContinues);
    }

    /// Sets `timer` to expire when the node has worked for `duration`. A pause suspends the work, so 10 s of work with a pause of
    /// 5 s end after 15 s.
    ///
    /// In all other ways it is like [`set_timer`](Self::set_timer). The node handles events meanwhile, and can work on any number of
    /// jobs at once. A [`Station`](crate::process::station::Station) limits that number.
    pub fn start_work(&mut self, timer: P::Timer, duration: Duration) {
        let slot = self.timers.set(timer);
        self.core.push(Effect::SetTimer { slot, after: duration, is_work: true });
    }

    /// Cancels `timer` if it is set.
    #[inline]
    pub fn cancel_timer(&mut self, timer: &P::Timer) {
        if let Some(slot) = self.timers.cancel(timer) {
            self.core.push(Effect::CancelTimer { slot });
        }
    }

    /// Returns a random number below `bound`. Exhaustive search tries every value.
    ///
    /// # Panics
    /// Panics if `bound` is zero.
    #[track_caller]
    pub fn choose(&mut self, bound: u32) -> u32 {
        assert!(bound > 0, "choose({bound}): there is nothing to choose from");
        self.core.environment.choose(bound)
    }

    /// Like [`choose`](Self::choose), for an index into a list of this length.
    #[track_caller]
    pub fn choose_index(&mut self, length: usize) -> usize {
        self.choose(u32::try_from(length).expect("a length below 2^32")) as usize
    }

    /// Returns `true` with probability `numerator / denominator`. Exhaustive search tries both outcomes, unless
    /// the probability is 0 or 1.
    ///
    /// # Panics
    /// Panics if the probability is greater than one or the denominator is zero.
    #[track_caller]
    pub fn chance(&mut self, numerator: u32, denominator: u32) -> bool {
        let ratio = (numerator, denominator);
        assert!(denominator > 0 && numerator <= denominator, "chance{ratio:?}: expected at most 1");
        match numerator {
            0 => false,
            _ if numerator == denominator => true,
            _ => self.core.environment.chance(numerator, denominator),
        }
    }

    /// Returns a random span between `low` and `high`, both included, uniformly distributed.
    ///
    /// Exhaustive search uses the mean. It tries every order of events in any case.
    ///
    /// # Panics
    /// Panics if `low` is longer than `high`.
    #[track_caller]
    pub fn span_between(&mut self, low: Duration, high: Duration) -> Duration {
        assert!(low <= high, "span_between: {low:?} is longer than {high:?}");
        self.core.environment.sample(&Distribution::Uniform(low, high))
    }

    /// Returns a random span drawn from `distribution`. Exhaustive search uses the mean.
    pub fn sample(&mut self, distribution: &Distribution) -> Duration {
        self.core.environment.sample(distribution)
    }

    /// Returns a seed for a random number generator of another crate. Exhaustive search always returns the same.
    pub fn seed(&mut self) -> u64 {
        let seeds = Distribution::Uniform(Duration::ZERO, Duration::from_nanos(u64::MAX));
        self.core.environment.sample(&seeds).as_nanos() as u64
    }

    /// Adds a line to the trace: `ctx.note("elected")` or `ctx.note(format_args!("elected in {term}"))`.
    ///
    /// The text is formatted only if an observer is attached.
    pub fn note(&mut self, text: impl Display) {
        if self.core.environment.observed() {
            self.core.request(Other::Note(names::note(&text)));
        }
    }

    /// Says how far this node has got with an operation, such as `reached 1 of the 2 replicas that it needs`. The page of a sweep
    /// gives the last report as a reason if the operation gets no answer, or a stale one. Most runs never call `text`.
    pub fn report_progress(&mut self, operation: RequestId, text: impl FnOnce() -> String) {
        if self.core.environment.traced() {
            self.report_fact(super::effect::Progress(operation, text()));
        }
    }

    /// Hands a value to the observers that know its type. It is neither in the trace nor part of the digest.
    pub fn report_fact(&mut self, fact: impl Value) {
        if self.core.environment.observed() {
            self.core.request(Other::Fact(Arc::new(fact)));
        }
    }

    /// Reports a limit of the simulation that this node has met: `ctx.caveat(Caveat::NotSimulated, "ioctl TIOCGPTN")`.
    ///
    /// Summaries and failure reports [list](crate::simulation::Caveats) each text once, with its nodes. Caveats outlast
    /// crashes, need no observer, and are not part of a run's digest.
    pub fn caveat(&mut self, kind: Caveat, what: impl Display) {
        self.core.request(Other::Caveat(kind, what.to_string()));
    }

    /// Ends the run, and the sweep that it belongs to, because the simulator cannot go on: a real program cannot be started, for
    /// example. Unlike another panic in a handler, this is not a violation. Nothing is shrunk or saved, and the command exits with
    /// status 2.
    ///
    /// # Panics
    /// Always panics, with a `String` that contains `error`, the seed and the time.
    #[track_caller]
    pub fn abort(&self, error: impl Display) -> ! {
        let position = self.core.environment.position();
        let position = position.map(|(seed, now)| format!(" (seed {seed}, at {now})")).unwrap_or_default();
        crate::base::caught::abort(&format!("{error}{position}"))
    }

    /// Returns whether two runs of this seed have differed, and [`twice`](crate::check::Sweep::twice) now looks for the first
    /// difference. A process can then [`note`](Self::note) what is too much for other runs, as hosts of real programs do with
    /// system calls. Nothing else may depend on it.
    pub fn is_compared(&self) -> bool {
        self.core.environment.compared()
    }

    /// Sets the gauge `name` of this node to `value`: `ctx.gauge("queue", self.queue.len() as u64)`.
    ///
    /// [`Metrics`](crate::observe::metrics::Metrics) turns gauges into means and maxima over time. They are recorded
    /// only if an observer is attached, and are not part of a run's digest.
    ///
    /// A crash or a kill resets the gauge to zero. For a count that outlives the process, use
    /// [`durable_gauge`](Self::durable_gauge).
    ///
    /// The viewer draws the gauges `line` and `handed out` as a queue.
    #[inline]
    pub fn gauge(&mut self, name: &'static str, value: u64) {
        if self.core.environment.observed() {
            self.core.request(Other::Gauge { name, value, is_durable: false });
        }
    }

    /// Sets a [gauge](Self::gauge) that keeps its value while the node is down, such as the length of a queue on disk.
    ///
    /// Only a [wipe](crate::fault::Fault::Wipe) resets it. If a crash can lose some of what it counts, set it again in
    /// [`on_restart`](Process::on_restart).
    pub fn durable_gauge(&mut self, name: &'static str, value: u64) {
        if self.core.environment.observed() {
            self.core.request(Other::Gauge { name, value, is_durable: true });
        }
    }

    /// Tells the viewer the limit on the sum of the [gauges](Self::gauge) `line` and `handed out`, so that it draws the free places.
    ///
    /// It shows the last value for the whole run. Metrics, traces and the digest are not affected.
    pub fn show_queue_capacity(&mut self, capacity: u64) {
        self.report_fact(QueueCapacity(capacity));
    }

    /// Writes `value` to the record `name`. The write is durable after the next [`sync`](Context::sync).
    pub fn write<T: Serialize + ?Sized>(&mut self, name: &'static str, value: &T) {
        self.core.store(Write::Record(name, encode(value)));
    }

    /// Appends `entry` to the log. The entry is durable after the next [`sync`](Context::sync).
    pub fn append<T: Serialize + ?Sized>(&mut self, entry: &T) {
        self.core.store(Write::Append(encode(entry)));
    }

    /// Waits until all earlier writes are durable.
    ///
    /// Effects requested after this call are held back until then, and the node handles no other event meanwhile.
    pub fn sync(&mut self) {
        self.core.stores.set(true);
        self.core.push(Effect::Sync { writes: 0 });
    }

    /// Returns how the node's disk behaves now, for a process that keeps files of its own. Outside a timed simulation, the disk has no
    /// faults and no latency.
    ///
    /// The latency is sampled by node and time, so a call changes no other random number.
    pub fn disk(&self) -> Disk {
        self.core.environment.disk()
    }

    /// Reports that a process with files of its own has synced or got an error. A [disk fault](crate::fault::DiskFault) without
    /// such an event is reported as having [no effect](crate::observe::impact).
    pub fn report_disk(&mut self, event: DiskEvent) {
        if self.core.environment.observed() {
            self.core.request(Other::Disk(event));
        }
    }

    /// Returns the record `name` as last written, durable or not, or `None` if it was never written.
    ///
    /// # Errors
    /// Returns [`StorageError::Decode`] if it was written as another type.
    pub fn read<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>, StorageError> {
        self.core.storage.read(name)
    }

    /// Returns the entries of the log, oldest first. An entry that was torn by a crash is an error.
    ///
    /// Entries that were appended after the restart follow a torn one: `ctx.log().flatten()` skips torn entries.
    pub fn log<T: DeserializeOwned>(&self) -> impl DoubleEndedIterator<Item = Result<T, StorageError>> {
        self.core.storage.log()
    }

    /// Rebuilds a value from the log, without reading old entries again at each restart. See [`Storage::fold_log`](crate::process::storage::Storage::fold_log).
    pub fn fold_log<T: DeserializeOwned, S: Clone + Default + Send + 'static>(
        &self,
        apply: fn(&mut S, Result<T, StorageError>),
    ) -> S {
        self.core.storage.fold_log(apply)
    }

    /// Records that this node, as a client, invokes operation number `operation`.
    ///
    /// Metrics and histories are made from these records and those of [`respond`](Context::respond).
    pub fn invoke<T: Value>(&mut self, operation: u64, value: T) {
        self.core.request(Other::Invoke { operation, value: Held::Boxed(Box::new(value)) });
    }

    /// Records the outcome of operation number `operation`.
    ///
    /// The first response decides the outcome. A client may record a second one if it hears of an operation
    /// whose outcome was unknown. The manual says [which outcome to choose](crate::guide::protocol#outcomes).
    pub fn respond<T: Value>(&mut self, operation: u64, outcome: Outcome, value: T) {
        self.core.request(Other::Respond { operation, outcome, value: Held::Boxed(Box::new(value)) });
    }

    /// Tells [`Metrics`](crate::observe::metrics::Metrics) how to count an operation. Any node may mark it after its invocation.
    ///
    /// Marks are not part of a run's digest.
    pub fn mark(&mut self, operation: RequestId, mark: Mark) {
        self.core.mark(operation, mark);
    }

    /// Tells [`Metrics`](crate::observe::metrics::Metrics) how long this node waits for one attempt of an operation that it has invoked.
    /// If that is over a second, it is the operation's default [deadline](crate::guide::measures). `Duration::MAX` means none.
    ///
    /// It sets no timer. A [`Client`](crate::client::Client) and calls report their timeouts themselves.
    pub fn report_timeout(&mut self, operation: u64, timeout: Duration) {
        self.core.report_timeout(operation, timeout);
    }
}

/// Returns how often the disk of this node was [erased](crate::fault::Fault::Wipe). Hosts of programs keep their own files.
pub fn wipes<P: Process>(ctx: &Context<'_, P>) -> u32 {
    ctx.core.storage.wipes
}

/// Returns the DNS faults in force, and all new addresses and silences so far: those of all nodes, oldest first.
pub fn ip_faults<'c, P: Process>(ctx: &'c Context<'_, P>) -> &'c [Fault] {
    ctx.core.environment.ip_faults()
}

/// Returns the faults of all nodes' threads so far, oldest first. The duration of random stalls counts from the start of the run.
pub fn thread_faults<'c, P: Process>(ctx: &'c Context<'_, P>) -> &'c [(NodeId, ThreadFault)] {
    ctx.core.environment.thread_faults()
}
