//! Nodes of published crates, which can be neither cloned nor hashed. A [`Foreign`] drives such a node, and
//! [`Replayed`] turns it into a [`Process`]: it clones the node by replaying the events that it has handled.
//!
//! [`guide::crates`](crate::guide::crates) shows how, and lists what a crate must offer.

use super::calls::Calls;
use super::disk::Disk;
use super::effect::{Core, Environment, Names};
use super::mail::Mail;
use super::process::{Context, Process, Status, Value};
use super::storage::Storage;
use super::timers::Timers;
use crate::base::distribution::Distribution;
use crate::base::fingerprint::fingerprint;
use crate::base::node::NodeId;
use crate::base::time::Time;
use std::cell::{Cell, RefCell};
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

/// A node that drives a state machine of another crate.
///
/// It is like a [`Process`], but need not be a [`Value`]. It must be deterministic: a function of its events and of what
/// its context returns. [`Replayed::new`] creates it.
pub trait Foreign: Send + Sync + Sized + 'static {
    /// The type of the messages. See [`Process::Message`].
    type Message: Value;

    /// The type of the timers. See [`Process::Timer`].
    type Timer: Value + Eq;

    /// Called when a message arrives.
    fn on_message(&mut self, from: NodeId, message: Self::Message, ctx: &mut Context<Replayed<Self>>);

    /// Called when a timer expires. Does nothing by default.
    #[allow(unused_variables)]
    fn on_timer(&mut self, timer: Self::Timer, ctx: &mut Context<Replayed<Self>>) {}

    /// Called when the process is killed. See [`Process::on_kill`]. Does nothing by default.
    #[allow(unused_variables)]
    fn on_kill(&mut self, ctx: &mut Context<Replayed<Self>>) {}

    /// Returns the answer to a message for a process that was killed. See [`Process::refuse`]. Nothing by default.
    #[allow(unused_variables)]
    fn refuse(message: &Self::Message) -> Option<Self::Message> {
        None
    }

    /// Returns the state that matters, such as term, role and log. Reports print it, and exhaustive search treats
    /// nodes with equal views, timers and storage as equal.
    fn view(&self) -> impl Debug + Hash;

    /// Describes what the node is doing. See [`Process::status`].
    fn status(&self) -> Option<Status> {
        None
    }
}

type Start<F> = dyn Fn(&mut Context<Replayed<F>>) -> F + Send + Sync;

/// A [`Process`] that wraps a [`Foreign`] node. It records every event that the node handles, and clones the node by
/// replaying them.
///
/// It dereferences to the node, and panics if the node has not started yet; [`node`](Self::node) does not panic.
pub struct Replayed<F: Foreign> {
    start: Arc<Start<F>>,
    node: Option<F>,
    at_start: Option<AtStart>,
    handled: Vec<Arc<Handled<F>>>,
}

/// What a node found when it started.
#[derive(Clone)]
struct AtStart {
    id: NodeId,
    storage: Arc<Storage>,
    names: Arc<dyn Names>,
    count: usize,
}

/// An event, and what the context answered while the node handled it.
struct Handled<F: Foreign> {
    event: Event<F>,
    answers: Vec<Answer>,
}

enum Event<F: Foreign> {
    Start,
    Kill,
    Message(NodeId, F::Message),
    Timer(F::Timer),
}

impl<F: Foreign> Replayed<F> {
    /// Creates a process whose node is created by `start`: when it starts, and again when it restarts after a crash.
    /// Storage is empty the first time, and then contains the writes that survived.
    pub fn new(start: impl Fn(&mut Context<Self>) -> F + Send + Sync + 'static) -> Self {
        Replayed { start: Arc::new(start), node: None, at_start: None, handled: Vec::new() }
    }

    /// Returns the node, or `None` if it has not started yet.
    pub fn node(&self) -> Option<&F> {
        self.node.as_ref()
    }

    fn handle(&mut self, event: Event<F>, ctx: &mut Context<Self>) {
        let Core { id, count, names, stores, ref mut environment, ref mut storage, ref mut effects } =
            *ctx.core;
        if self.at_start.is_none() {
            self.at_start = Some(AtStart { id, storage: storage.clone(), names: names.share(), count });
        }
        let mut recorder = Recorder { environment: &mut **environment, answers: RefCell::default() };
        let core = &mut Core { id, environment: &mut recorder, storage, effects, count, names, stores };
        self.apply(&event, &mut Context { core, timers: ctx.timers, mail: ctx.mail, calls: ctx.calls });
        self.handled.push(Arc::new(Handled { event, answers: recorder.answers.into_inner() }));
    }

    fn apply(&mut self, event: &Event<F>, ctx: &mut Context<Self>) {
        match (event, &mut self.node) {
            (Event::Start, node) => *node = Some((self.start)(ctx)),
            (Event::Message(from, message), Some(node)) => node.on_message(*from, message.clone(), ctx),
            (Event::Timer(timer), Some(node)) => node.on_timer(timer.clone(), ctx),
            (Event::Kill, Some(node)) => node.on_kill(ctx),
            (_, None) => unreachable!("a node starts before it handles other events"),
        }
    }
}

impl<F: Foreign> Process for Replayed<F> {
    type Message = F::Message;
    type Timer = F::Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.handle(Event::Start, ctx);
    }

    fn on_message(&mut self, from: NodeId, message: F::Message, ctx: &mut Context<Self>) {
        self.handle(Event::Message(from, message), ctx);
    }

    fn on_timer(&mut self, timer: F::Timer, ctx: &mut Context<Self>) {
        self.handle(Event::Timer(timer), ctx);
    }

    fn on_kill(&mut self, ctx: &mut Context<Self>) {
        self.handle(Event::Kill, ctx);
    }

    fn refuse(message: &F::Message) -> Option<F::Message> {
        F::refuse(message)
    }

    fn status(&self) -> Option<Status> {
        self.node()?.status()
    }
}

impl<F: Foreign> Deref for Replayed<F> {
    type Target = F;
    #[track_caller]
    fn deref(&self) -> &F {
        self.node().expect("the node has not started yet")
    }
}

impl<F: Foreign> Debug for Replayed<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.node() {
            // In one piece: whoever prints only the beginning may unwind, which would poison a mutex of the crate.
            Some(node) => f.write_str(&format!("{:?}", node.view())),
            None => f.write_str("not started"),
        }
    }
}

impl<F: Foreign> Hash for Replayed<F> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.node.is_some().hash(state);
        if let Some(node) = self.node() {
            node.view().hash(state);
        }
    }
}

impl<F: Foreign> Clone for Replayed<F> {
    /// # Panics
    /// Panics if the clone differs, because the node is not deterministic.
    fn clone(&self) -> Self {
        let start = self.start.clone();
        let at_start = self.at_start.clone();
        let mut clone = Replayed { start, node: None, at_start, handled: self.handled.clone() };
        let Some(AtStart { id, mut storage, names, count }) = self.at_start.clone() else {
            return clone;
        };
        for handled in &self.handled {
            // Discard the effects: they have already taken place.
            let environment = &mut Replay { answers: RefCell::new(handled.answers.iter()) };
            let (effects, stores) = (&mut Vec::new(), &Cell::new(false));
            let core =
                &mut Core { id, environment, storage: &mut storage, effects, count, names: &*names, stores };
            let calls = &mut Calls::default();
            let ctx = &mut Context { core, timers: &mut Timers::default(), mail: &mut Mail::new(), calls };
            clone.apply(&handled.event, ctx);
        }
        assert!(
            fingerprint(&clone) == fingerprint(self),
            "{id} is not a function of its inputs: after the same events, it was\n  {self:?}\nand is now\n  {clone:?}\n\
             Does the crate read a clock, generate its own random numbers, or depend on the order of a HashMap?"
        );
        clone
    }
}

/// An answer of a context to a node.
#[derive(Clone, Copy)]
enum Answer {
    Now(Option<Time>),
    SignedNow(Option<i128>),
    Position(Option<(u64, Time)>),
    Disk(Disk),
    Choice(u32),
    Chance(bool),
    Span(Duration),
}

/// Passes questions on, and records the answers.
struct Recorder<'a> {
    environment: &'a mut dyn Environment,
    answers: RefCell<Vec<Answer>>,
}

impl Recorder<'_> {
    fn record<T: Copy>(&self, kind: fn(T) -> Answer, answer: T) -> T {
        self.answers.borrow_mut().push(kind(answer));
        answer
    }
}

impl Environment for Recorder<'_> {
    fn now(&self) -> Option<Time> {
        self.record(Answer::Now, self.environment.now())
    }
    fn monotonic(&self) -> Option<Time> {
        self.record(Answer::Now, self.environment.monotonic())
    }
    fn paused(&self) -> Duration {
        self.record(Answer::Span, self.environment.paused())
    }
    fn signed_now(&self) -> Option<i128> {
        self.record(Answer::SignedNow, self.environment.signed_now())
    }
    fn disk(&self) -> Disk {
        self.record(Answer::Disk, self.environment.disk())
    }
    fn position(&self) -> Option<(u64, Time)> {
        self.record(Answer::Position, self.environment.position())
    }
    fn choose(&mut self, bound: u32) -> u32 {
        let choice = self.environment.choose(bound);
        self.record(Answer::Choice, choice)
    }
    fn chance(&mut self, numerator: u32, denominator: u32) -> bool {
        let chance = self.environment.chance(numerator, denominator);
        self.record(Answer::Chance, chance)
    }
    fn sample(&mut self, distribution: &Distribution) -> Duration {
        let span = self.environment.sample(distribution);
        self.record(Answer::Span, span)
    }
    fn client_number(&mut self, _: u64) -> Option<u64> {
        unreachable!("only `Client` asks for these, and it is no foreign node")
    }
    fn observed(&self) -> bool {
        self.environment.observed()
    }
}

/// Replays the recorded answers.
struct Replay<'a> {
    answers: RefCell<std::slice::Iter<'a, Answer>>,
}

impl Replay<'_> {
    fn next(&self) -> Answer {
        *self.answers.borrow_mut().next().expect(OTHER_QUESTIONS)
    }
}

const OTHER_QUESTIONS: &str = "a foreign node makes different calls to its context when its events are replayed: \
                               it is not a function of its inputs";

impl Environment for Replay<'_> {
    fn now(&self) -> Option<Time> {
        let Answer::Now(now) = self.next() else { panic!("{OTHER_QUESTIONS}") };
        now
    }
    fn paused(&self) -> Duration {
        let Answer::Span(paused) = self.next() else { panic!("{OTHER_QUESTIONS}") };
        paused
    }
    fn signed_now(&self) -> Option<i128> {
        let Answer::SignedNow(now) = self.next() else { panic!("{OTHER_QUESTIONS}") };
        now
    }
    fn disk(&self) -> Disk {
        let Answer::Disk(disk) = self.next() else { panic!("{OTHER_QUESTIONS}") };
        disk
    }
    fn position(&self) -> Option<(u64, Time)> {
        let Answer::Position(position) = self.next() else { panic!("{OTHER_QUESTIONS}") };
        position
    }
    fn choose(&mut self, _: u32) -> u32 {
        let Answer::Choice(choice) = self.next() else { panic!("{OTHER_QUESTIONS}") };
        choice
    }
    fn chance(&mut self, _: u32, _: u32) -> bool {
        let Answer::Chance(chance) = self.next() else { panic!("{OTHER_QUESTIONS}") };
        chance
    }
    fn sample(&mut self, _: &Distribution) -> Duration {
        let Answer::Span(span) = self.next() else { panic!("{OTHER_QUESTIONS}") };
        span
    }
    fn client_number(&mut self, _: u64) -> Option<u64> {
        None
    }
    fn observed(&self) -> bool {
        false
    }
}

/// Wraps a message or timer that implements `Debug` but not `Hash`, and hashes its `Debug` output. Values must print
/// alike if and only if they are equal.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct ByDebug<T>(pub T);

impl<T: Debug> Debug for ByDebug<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<T: Debug> Hash for ByDebug<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        format!("{:?}", self.0).hash(state);
    }
}
