//! Polls the tasks of an async node, and copies the node by replaying its events. Nothing here depends on the user's types.

use super::runtime::{Action, BoxFuture, FOREIGN, Place, Polled, Runtime, Wakeup, replace_current, with};
use crate::base::distribution::constant;
use crate::base::fingerprint::{Fingerprinter, fingerprint};
use crate::base::node::NodeId;
use crate::nodes::calls::{Calls, Ended};
use crate::nodes::effect::{Core, Effect, Other, Synced, WaitingTasks};
use crate::nodes::forecast::Forecast;
use crate::nodes::mail::Mail;
use crate::nodes::process::Unfinished;
use crate::nodes::storage::Storage;
use crate::nodes::timers::Timers;
use crate::nodes::value::{AnyMessage, AnyValue};
use std::any::{Any, TypeId};
use std::hash::{Hash, Hasher};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

/// The number of polls in one event after which tasks are taken to wake each other for ever.
const MAX_POLLS: u32 = 1_000_000;

/// A status is read after each event, so listing all waits of an overloaded node would take quadratic time.
const MAX_LISTED: usize = 64;

/// An async node as it was added.
#[derive(Clone)]
pub(super) struct Program {
    pub(super) main: Arc<dyn Fn() -> BoxFuture + Send + Sync>,
    pub(super) at: Place,
    pub(super) state: Arc<dyn AnyValue>,
    pub(super) is_replayable: bool,
    pub(super) is_endless: bool,
    /// Whether the function captures more than plain data.
    pub(super) may_keep_memory: bool,
}

#[derive(Clone, Hash)]
pub(super) enum Event {
    Start,
    Message(NodeId, AnyMessage),
    Timer(Wakeup),
}

pub(super) struct Executor {
    pub(super) program: Program,
    /// `None` before the start, and during an event.
    runtime: Option<Box<Runtime>>,
    /// Only kept if the node may be copied.
    history: Option<Box<History>>,
    /// The waits of a copy that has no tasks, because the original kept no history. Such a copy can only be read.
    frozen: Option<Vec<String>>,
    /// Whether the main function has returned.
    pub(super) is_done: bool,
}

#[derive(Clone)]
struct History {
    /// The storage at the start.
    storage: Arc<Storage>,
    events: Vec<Arc<(Event, Forecast)>>,
    /// A hash of all that the tasks have learned, which stands for their local variables. `None` at a checkpoint.
    learned: Option<u128>,
}

/// The parts of a context.
pub(super) struct Outlets<'o, 'a> {
    pub(super) core: &'o mut Core<'a>,
    pub(super) timers: &'o mut Timers<Wakeup>,
    pub(super) mail: &'o mut Mail<AnyMessage>,
    pub(super) calls: &'o mut Calls,
}

impl Executor {
    pub(super) fn new(program: Program) -> Self {
        Executor { program, runtime: None, history: None, frozen: None, is_done: false }
    }

    pub(super) fn state(&self) -> &dyn AnyValue {
        &**self.runtime.as_ref().and_then(|runtime| runtime.state.as_ref()).unwrap_or(&self.program.state)
    }

    pub(super) fn waits(&self) -> Vec<String> {
        self.frozen
            .clone()
            .or_else(|| self.runtime.as_ref().map(|runtime| runtime.describe()))
            .unwrap_or_default()
    }

    pub(super) fn unfinished(&self) -> Option<Unfinished> {
        if self.is_done {
            return None;
        }
        self.runtime.as_ref()?.unfinished(self.program.is_endless)
    }

    pub(super) fn is_frozen(&self) -> bool {
        self.frozen.is_some()
    }

    pub(super) fn is_copyable(&self) -> bool {
        !self.is_frozen()
            && (self.history.is_some() || self.runtime.as_ref().is_none_or(|it| it.tasks.is_empty()))
    }

    /// Handles an event, and carries out what the tasks request.
    pub(super) fn handle(&mut self, event: Event, outlets: Outlets<'_, '_>) {
        let core = &mut *outlets.core;
        let runtime = self.runtime.get_or_insert_with(|| Runtime::new(self.program.state.clone()));
        core.environment.forecast(&mut runtime.forecast);
        if runtime.nodes != core.count {
            (runtime.id, runtime.nodes, runtime.names) = (core.id, core.count, core.names.share());
        }
        if matches!(event, Event::Start) && (runtime.forecast.is_search || self.program.is_replayable) {
            self.history =
                Some(Box::new(History { storage: core.storage.clone(), events: Vec::new(), learned: None }));
        }
        let learned = self.history.as_mut().map(|history| history.record(&event, runtime, core.storage));
        let runtime = self.run(event, core.storage);
        // Before the actions, because nothing may follow their sync.
        if core.environment.traced() {
            let waits = match runtime.tasks.len() + runtime.inbox.messages.len() {
                ..MAX_LISTED => runtime.describe().join(", "),
                count => format!("at least {} tasks or unread messages", 1usize << count.ilog2()),
            };
            core.request(Other::Fact(Arc::new(WaitingTasks(waits))));
        }
        perform(&mut runtime.actions, outlets);
        if let (Some(history), Some(runtime)) = (&mut self.history, &mut self.runtime) {
            let choices = runtime.choices.take();
            history.learned = (!runtime.is_at_checkpoint()).then(|| fingerprint(&(learned, choices)));
        }
    }

    /// Passes an event to the tasks, and polls them until all wait.
    #[inline(always)]
    fn run(&mut self, event: Event, storage: &mut Arc<Storage>) -> &mut Runtime {
        let mut runtime = self.runtime.take().expect("the node has started");
        std::mem::swap(&mut runtime.storage, storage);
        let is_start = matches!(event, Event::Start);
        match event {
            Event::Start => {}
            Event::Timer(wakeup) => runtime.finish(wakeup.wait, None),
            Event::Message(from, message) => receive(&mut runtime, from, message),
        }
        let outer = replace_current(Some(runtime));
        let polled = catch_unwind(AssertUnwindSafe(|| {
            if is_start {
                // The main function runs in the task, where it can use its node.
                let main = self.program.main.clone();
                with(|runtime| runtime.spawn(Box::pin(async move { main().await }), self.program.at));
            }
            poll_ready(&mut self.is_done);
        }));
        let runtime = self.runtime.insert(replace_current(outer).expect("the runtime is still there"));
        std::mem::swap(&mut runtime.storage, storage);
        if let Err(panic) = polled {
            // A replay would panic again.
            self.history = None;
            explain(panic);
        }
        if runtime.inbox.receivers.is_empty() && runtime.waits.is_empty()
            || runtime.is_disturbed.load(Ordering::Relaxed)
        {
            check_idle(runtime, self.is_done);
        }
        runtime
    }
}

impl History {
    /// Adds an event. Returns a hash of all that the tasks can know with it.
    #[inline(never)]
    fn record(&mut self, event: &Event, runtime: &mut Runtime, storage: &Storage) -> u128 {
        self.events.push(Arc::new((event.clone(), runtime.forecast.clone())));
        runtime.choices = Some(Vec::new());
        let mut hasher = Fingerprinter::new();
        (self.learned, event).hash(&mut hasher);
        if self.learned.is_none() {
            runtime.hash_visible(&mut hasher);
            storage.hash(&mut hasher);
        }
        hasher.finish128()
    }
}

#[inline(always)]
fn receive(runtime: &mut Runtime, from: NodeId, message: AnyMessage) {
    let kind = message.inner_type();
    if kind == TypeId::of::<Ended>() {
        let Ended(wait, result) = message.downcast().expect("the types are equal");
        runtime.finish(wait, Some(result));
    } else if kind == TypeId::of::<Synced>() {
        runtime.end_sync();
    } else {
        runtime.deliver(from, message, kind);
    }
}

/// Polls tasks until none is ready. The seed decides their order.
#[inline(always)]
fn poll_ready(is_done: &mut bool) {
    let mut next = with(next_step);
    for _ in 0..MAX_POLLS {
        next = match next {
            Step::Rest => return,
            Step::Poll(mut task) => match task.0.as_mut().poll(&mut Context::from_waker(&task.1)) {
                Poll::Pending => with(|runtime| {
                    let state = runtime.tasks.get_mut(runtime.current).expect("the task has not ended");
                    (*state.future(), state.checkpoint) = (Some(task), runtime.checkpoint);
                    next_step(runtime)
                }),
                Poll::Ready(()) => Step::End(task),
            },
            Step::End(task) => end(task, is_done),
            Step::Wake(waker) => {
                waker.wake();
                with(next_step)
            }
        };
    }
    panic!(
        "tasks were polled {MAX_POLLS} times in one event: they must sleep or wait for a message, or no time passes"
    );
}

/// Work that must be done while the runtime is not borrowed.
enum Step {
    Poll(Box<Polled>),
    End(Box<Polled>),
    Wake(Waker),
    Rest,
}

/// Drops the future of the current task, and removes the task.
#[inline(never)]
fn end(task: Box<Polled>, is_done: &mut bool) -> Step {
    drop(task);
    with(|runtime| {
        // The first task is the main function, and keeps its number until it returns.
        *is_done |= runtime.current == 0;
        if let Some(joiner) = runtime.tasks.remove(runtime.current).and_then(|task| task.joiner) {
            runtime.finish(joiner, None);
        }
        runtime.ready.retain(|task| *task != runtime.current);
        next_step(runtime)
    })
}

#[inline(always)]
fn next_step(runtime: &mut Runtime) -> Step {
    if let Some(waker) = runtime.woken.pop() {
        return Step::Wake(waker);
    }
    let chosen = match runtime.ready.len() {
        0 => return Step::Rest,
        1 => 0,
        count => runtime.choose(count as u32),
    };
    runtime.current = runtime.ready.swap_remove(chosen as usize);
    let task = runtime.tasks.get_mut(runtime.current).expect("a task that is ready exists");
    (task.is_ready, runtime.checkpoint) = (false, None);
    task.polls += 1;
    let future = task.future().take().expect("a task that is ready has a future");
    if task.is_aborted { Step::End(future) } else { Step::Poll(future) }
}

/// Continues the panic of a task. Adds advice if it comes from a runtime that is not there.
#[cold]
fn explain(panic: Box<dyn Any + Send>) -> ! {
    let text = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
    match text.filter(|text| text.contains("Tokio")) {
        Some(text) => panic!("a task uses tokio's runtime (\"{text}\"). {FOREIGN}"),
        None => resume_unwind(panic),
    }
}

/// Fails if tasks wait for something that no event of the simulation brings about.
#[cold]
fn check_idle(runtime: &mut Runtime, is_done: bool) {
    let is_disturbed = runtime.is_disturbed.load(Ordering::Relaxed);
    assert!(!is_disturbed, "a task was woken by another node or thread. {FOREIGN}");
    // `future::pending()` keeps no waker, and means to wait for ever. So do workers that are idle when their node is done.
    let is_stuck = !is_done && runtime.tasks.iter().any(|(_, task)| task.has_lent_waker());
    assert!(
        !is_stuck,
        "deadlock: no task waits for an event of the simulation ({}). {FOREIGN}",
        runtime.describe().join(", ")
    );
    if runtime.tasks.is_empty() {
        runtime.inbox.messages.clear();
    }
}

#[inline]
fn perform(actions: &mut Vec<Action>, Outlets { core, timers, mail, calls }: Outlets<'_, '_>) {
    let mut syncs = false;
    for action in actions.drain(..) {
        match action {
            Action::Send(to, message) => core.push(Effect::Send { to, letter: mail.put(message) }),
            Action::SetTimer(timer, after) => {
                let is_work = timer.is_work();
                core.push(Effect::SetTimer { slot: timers.set(timer), after, is_work });
            }
            Action::CancelTimer(timer) => {
                core.effects.extend(timers.cancel(&timer).map(|slot| Effect::CancelTimer { slot }));
            }
            Action::Call(call) => calls.start(*call, mail, core),
            Action::CancelCall(wait) => calls.cancel(wait, core),
            Action::BeginOperation(key, request) => calls.begin_operation(key, request, core),
            Action::EndOperation(key, outcome, response) => calls.end_operation(key, outcome, response, core),
            Action::Sync => syncs = true,
            Action::Other(other) => {
                core.stores.set(core.stores.get() || matches!(*other, Other::Write(_)));
                core.request(*other);
            }
            Action::Now => _ = core.environment.now(),
            Action::Monotonic => _ = core.environment.monotonic(),
            Action::Choose(bound) => _ = core.environment.choose(bound),
            Action::Chance(numerator, denominator) => _ = core.environment.chance(numerator, denominator),
            Action::Sample => _ = core.environment.sample(&constant(Duration::ZERO)),
        }
    }
    // Last, so that it covers the writes of all tasks.
    if syncs {
        core.stores.set(true);
        core.push(Effect::Sync { writes: 0 });
        core.request(Other::Resume);
    }
}

impl Clone for Executor {
    /// # Panics
    /// Panics if the copy differs, because the node is not deterministic.
    fn clone(&self) -> Self {
        let mut copy = Executor::new(self.program.clone());
        let Some(original) = &self.runtime else { return copy };
        let mut runtime = Runtime::new(self.program.state.clone());
        (runtime.id, runtime.nodes, runtime.names) = (original.id, original.nodes, original.names.clone());
        let Some(history) = self.history.as_ref().filter(|_| !original.tasks.is_empty()) else {
            runtime.state.clone_from(&original.state);
            (copy.runtime, copy.is_done) = (Some(runtime), self.is_done);
            copy.frozen = Some(self.waits()).filter(|waits| !waits.is_empty());
            return copy;
        };
        copy.runtime = Some(runtime);
        let mut storage = history.storage.clone();
        for (event, forecast) in history.events.iter().map(|step| (**step).clone()) {
            copy.runtime.as_mut().expect("the node has started").forecast = forecast;
            // The actions have already taken place.
            copy.run(event, &mut storage).actions.clear();
        }
        copy.history = self.history.clone();
        assert!(
            fingerprint(&copy) == fingerprint(self),
            "{} is not a function of its inputs: after the same events, it was\n  {:?}, {:?}\nand is now\n  {:?}, {:?}\n\
             Does it share a variable with the test, use `futures::select!`, or depend on the order of a HashMap?",
            original.id,
            self.state(),
            self.waits(),
            copy.state(),
            copy.waits(),
        );
        copy
    }
}

impl Hash for Executor {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let learned = self.history.as_ref().and_then(|history| history.learned);
        (self.runtime.is_some(), self.is_done, learned).hash(hasher);
        self.runtime.iter().for_each(|runtime| runtime.hash_visible(hasher));
    }
}

/// Drops the tasks inside their node, where destructors may use it. Their actions have no effect.
impl Drop for Executor {
    fn drop(&mut self) {
        let Some(mut runtime) = self.runtime.take().filter(|runtime| !runtime.tasks.is_empty()) else {
            return;
        };
        runtime.is_ending = true;
        let tasks = std::mem::take(&mut runtime.tasks);
        let outer = replace_current(Some(runtime));
        drop(tasks);
        drop(replace_current(outer));
    }
}
