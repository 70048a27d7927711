//! [`Async`]: the process of a node that is an `async fn`.

use super::executor::{Event, Executor, Outlets, Program};
use super::node::Node;
use super::runtime::{BoxFuture, Wakeup};
use crate::base::caught::panic_at;
use crate::base::node::NodeId;
use crate::nodes::process::{AnyMessage, Context, Process, Status, Style, Unfinished, Value};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::panic::Location;
use std::sync::Arc;

/// A [`Process`] that runs an `async fn`. It dereferences to its declared state `S`, which properties and reports see.
///
/// A crash drops all tasks. A restart runs the function again, with the initial state and with the storage that survived.
///
/// ```
/// use netsplit::{prelude::*, service::*};
///
/// async fn ticker(node: Node<u64>) {
///     loop {
///         node.sleep(seconds(1)).await;
///         node.state(|ticks| *ticks += 1);
///     }
/// }
///
/// let mut sim = Simulation::new(1);
/// let ticker = sim.add("ticker", Async::with_state(0, ticker));
/// sim.run_for(seconds(3));
/// assert_eq!(*sim[ticker], 3);
/// ```
pub struct Async<S = ()> {
    executor: Executor,
    status: fn(&S) -> Option<Status>,
}

impl Async {
    /// Creates a node that declares no state. `main` is cloned and called at each start.
    #[track_caller]
    pub fn new<F>(main: impl FnOnce(Node) -> F + Clone + Send + Sync + 'static) -> Self
    where
        F: Future<Output = ()> + Send + 'static,
    {
        Async::with_state((), main)
    }

    /// Like [`new`](Self::new), for a function that returns a `Result`. An error fails the test, as a panic does.
    #[track_caller]
    pub fn fallible<F, E>(main: impl FnOnce(Node) -> F + Clone + Send + Sync + 'static) -> Self
    where
        F: Future<Output = Result<(), E>> + Send + 'static,
        E: fmt::Debug,
    {
        Async::fallible_with_state((), main)
    }
}

impl<S: Value> Async<S> {
    /// Creates a node with a declared state, which its tasks change with [`Node::state`].
    #[track_caller]
    pub fn with_state<F>(state: S, main: impl FnOnce(Node<S>) -> F + Clone + Send + Sync + 'static) -> Self
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let may_keep_memory = needs_drop(&main);
        let main = Arc::new(move || Box::pin(main.clone()(Node::new())) as BoxFuture);
        let at = Location::caller();
        let state = Arc::new(state);
        let program = Program { main, at, state, is_replayable: false, is_endless: false, may_keep_memory };
        Async { executor: Executor::new(program), status: |_| None }
    }

    /// Like [`with_state`](Self::with_state), for a function that returns a `Result`. An error fails the test, as a panic does.
    #[track_caller]
    pub fn fallible_with_state<F, E>(
        state: S,
        main: impl FnOnce(Node<S>) -> F + Clone + Send + Sync + 'static,
    ) -> Self
    where
        F: Future<Output = Result<(), E>> + Send + 'static,
        E: fmt::Debug,
    {
        let at = Location::caller();
        Async::with_state(state, move |node| async move {
            if let Err(error) = main(node).await {
                panic_at(at, format_args!("Err({error:?}) is returned by the function of the node"));
            }
        })
    }

    /// Keeps all events of the node, so that it can be copied in a timed run, as `explore_from` does. Its memory then grows with the
    /// run. A search from the start needs no such call.
    #[must_use]
    pub fn replayable(mut self) -> Self {
        self.executor.program.is_replayable = true;
        self
    }

    /// Declares that the function of this client is not meant to return, so that a sweep does not
    /// [wait for it](crate::guide::services#the-end-of-a-run).
    #[must_use]
    pub fn endless(mut self) -> Self {
        self.executor.program.is_endless = true;
        self
    }

    /// Describes the declared state for people who watch a run, as [`Process::status`] does. Without it, they see the fields
    /// that change.
    #[must_use]
    pub fn with_status(self, status: fn(&S) -> Option<Status>) -> Self {
        Async { status, ..self }
    }

    /// Returns whether the function has returned since the node last started. Tasks that it has spawned may still run.
    pub fn is_done(&self) -> bool {
        self.executor.is_done
    }

    fn handle(&mut self, event: Event, ctx: &mut Context<Self>) {
        if self.executor.is_frozen() {
            ctx.abort("a running async node was copied; create it with `.replayable()` to allow that");
        }
        self.executor
            .handle(event, Outlets { core: ctx.core, timers: ctx.timers, mail: ctx.mail, calls: ctx.calls });
    }
}

fn needs_drop<T>(_: &T) -> bool {
    std::mem::needs_drop::<T>()
}

impl<S: Value> Process for Async<S> {
    type Message = AnyMessage;
    type Timer = Wakeup;

    fn style() -> Style {
        Style::Async
    }

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.handle(Event::Start, ctx);
    }

    fn on_message(&mut self, from: NodeId, message: AnyMessage, ctx: &mut Context<Self>) {
        self.handle(Event::Message(from, message), ctx);
    }

    fn on_timer(&mut self, timer: Wakeup, ctx: &mut Context<Self>) {
        self.handle(Event::Timer(timer), ctx);
    }

    fn is_copyable(&self) -> bool {
        self.executor.is_copyable()
    }

    fn status(&self) -> Option<Status> {
        (self.status)(self)
    }

    fn may_keep_memory(&self) -> bool {
        self.executor.program.may_keep_memory
    }

    fn unfinished(&self) -> Option<Unfinished> {
        self.executor.unfinished()
    }

    fn waiting_tasks(&self) -> Vec<String> {
        self.executor.waits()
    }
}

impl<S: Value> Deref for Async<S> {
    type Target = S;
    fn deref(&self) -> &S {
        self.executor.state().downcast_ref().expect("the state keeps its type")
    }
}

impl<S> Clone for Async<S> {
    fn clone(&self) -> Self {
        Async { executor: self.executor.clone(), status: self.status }
    }
}

impl<S> fmt::Debug for Async<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.executor.state().fmt(f)
    }
}

impl<S> Hash for Async<S> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.executor.hash(state);
    }
}
