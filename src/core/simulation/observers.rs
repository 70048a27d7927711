//! Attaching observers to a simulation and reading them.

use super::Engine;
use super::gauges::Gauges;
use crate::base::names::Names;
use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::nodes::client::KeyValueOperation;
use crate::nodes::process::AnyValue;
use crate::observe::diagram::Line;
use crate::observe::digest::Digest;
use crate::observe::record::{Observer, Record, What};
use crate::observe::story::Story;
use crate::observe::trace::Label;
use crate::world::World;
use std::any::Any;
use std::fmt;
use std::marker::PhantomData;

/// The detail that observers need, beyond the records of every run.
#[derive(Default)]
pub(crate) struct Detail {
    pub(crate) wants_states: bool,
    pub(crate) label: Option<Label>,
    /// See [`Context::is_compared`](crate::process::Context::is_compared).
    pub(crate) is_compared: bool,
    pub(crate) gauges: Gauges,
}

/// A handle to an attached observer; see [`Engine::observer`].
pub struct Observed<O> {
    index: usize,
    observer: PhantomData<fn() -> O>,
}

impl<O> fmt::Debug for Observed<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Observed").field("index", &self.index).finish_non_exhaustive()
    }
}

impl<O> Clone for Observed<O> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<O> Copy for Observed<O> {}

impl Engine {
    /// Attaches an observer. It receives a record for each existing node, and then all later records.
    pub fn observe<O: Observer>(&mut self, observer: O) -> Observed<O> {
        Observed { index: self.observe_any(Box::new(observer)), observer: PhantomData }
    }

    /// Returns an attached observer.
    ///
    /// # Panics
    /// Panics if it was attached to another simulation.
    #[track_caller]
    pub fn observer<O: Observer>(&self, observed: Observed<O>) -> &O {
        self.observer_at(observed.index).downcast_ref().expect("the observer is attached to this simulation")
    }

    /// Returns the first observer of a type.
    pub(crate) fn find_observer<O: Observer>(&self) -> Option<&O> {
        (0..self.observers.len()).find_map(|index| self.observer_at(index).downcast_ref())
    }

    #[cfg(feature = "plot")]
    pub(crate) fn has_observer<O: Observer>(&self, observed: Observed<O>) -> bool {
        observed.index < self.observers.len() && self.observer_at(observed.index).is::<O>()
    }

    #[track_caller]
    pub(crate) fn observer_mut<O: Observer>(&mut self, observed: Observed<O>) -> &mut O {
        let observer = self.observers.get_mut(observed.index).map(|observer| &mut **observer as &mut dyn Any);
        observer.and_then(<dyn Any>::downcast_mut).expect("the observer is attached to this simulation")
    }

    pub(crate) fn observe_any(&mut self, mut observer: Box<dyn Observer>) -> usize {
        for id in self.world.ids() {
            observer.observe(Self::added(self.now, &self.world, id));
        }
        if !self.world.prefixes().0.is_empty() {
            observer.observe_fact(self.now, NodeId::new(0), self.world.prefixes());
        }
        if let Some(label) = &self.detail.label {
            observer.observe_fact(self.now, NodeId::new(0), label);
        }
        self.attach(observer)
    }

    /// Lets reports print the operations of a role as a textbook does: with the prefix `T`, as T1, T2 and so on.
    pub fn number_operations(&mut self, role: &str, prefix: &'static str) {
        self.world.set_prefix(role, prefix);
        self.record_fact(NodeId::new(0), &self.world.prefixes().clone());
    }

    pub(super) fn number_write(&self, operation: &dyn AnyValue) {
        if let Some(writes) = &self.world.prefixes().1
            && let Some(KeyValueOperation::Write { value, .. }) = operation.downcast_ref()
        {
            writes.add(value.client.index(), value.operation);
        }
    }

    pub(crate) fn record_fact(&mut self, node: NodeId, fact: &dyn AnyValue) {
        self.observers.iter_mut().for_each(|observer| observer.observe_fact(self.now, node, fact));
    }

    /// Records the state of a node after an event. Only the diagram of a script shows logs.
    #[inline(never)]
    pub(super) fn record_state(&mut self, node: NodeId) {
        if let Some((state, status)) = self.world.watched(node, true) {
            let what = What::State { node, state, status: status.as_ref() };
            Self::notify(&mut self.observers, Record { time: self.now, what });
        }
        if self.stage.is_some()
            && let Some(log) = self.world.shown_log(node)
        {
            self.record_fact(node, &crate::nodes::process::ShownLog(log));
        }
    }

    /// Records the states that no event has: those before the start, and after a panic.
    pub(crate) fn record_states(&mut self) {
        for node in self.world.ids() {
            let Some((state, status)) = self.world.watched(node, self.stepped) else { continue };
            let what = What::State { node, state, status: status.as_ref() };
            Self::notify(&mut self.observers, Record { time: self.now, what });
        }
    }

    /// Attaches an observer that knows the run so far.
    pub(crate) fn attach(&mut self, observer: Box<dyn Observer>) -> usize {
        self.detail.wants_states |= observer.wants_states();
        self.observers.push(observer);
        self.observers.len() - 1
    }

    #[track_caller]
    pub(crate) fn observer_at(&self, index: usize) -> &dyn Any {
        &**self.observers.get(index).expect("the observer is attached to this simulation")
    }

    /// Detaches all observers, including the built-in one that draws the end of a failing run. The simulation
    /// runs fastest without observers.
    pub fn detach_all(&mut self) {
        self.observers.clear();
        self.detail.wants_states = false;
        self.keep_triggers_informed();
    }

    /// Returns a drawing of the last messages, or an empty string if observers were detached.
    pub fn story(&self) -> String {
        self.built_in_story().map(Story::draw).unwrap_or_default()
    }

    /// Draws the last faults and events as a report does.
    pub(super) fn last_events(&self) -> String {
        let Some(story) = self.built_in_story() else { return String::new() };
        let diagram = Names::of(&self.world).scope(|| story.diagram());
        Vec::from_iter(diagram.lines(usize::MAX, usize::MAX).iter().map(Line::joined)).join("\n")
    }

    fn built_in_story(&self) -> Option<&Story> {
        (&**self.observers.first()? as &dyn Any).downcast_ref()
    }

    /// Attaches a [`Digest`]. Attach it before the run.
    pub fn observe_digest(&mut self) -> Observed<Digest> {
        self.observe(Digest::default())
    }

    pub(super) fn added(time: Time, world: &World, node: NodeId) -> Record<'_> {
        Record { time, what: What::Added { node, name: world.name(node), client: world.is_client(node) } }
    }

    #[inline]
    pub(super) fn notify(observers: &mut [Box<dyn Observer>], record: Record<'_>) {
        for observer in observers {
            observer.observe(record);
        }
    }
}

/// Lets reports print the values of a store as 1, 2, 3 in the order of their writes, and not by the turns of the clients.
/// This takes memory for each write.
pub fn number_writes_in_order(sim: &mut Engine) {
    sim.world.keep_writes();
    sim.record_fact(NodeId::new(0), &sim.world.prefixes().clone());
}

/// Gives messages these texts in all views.
pub fn label_messages(sim: &mut Engine, label: Label) {
    sim.detail.label = Some(label);
}
