//! Evaluates properties in the states of a search.

use super::choices::Choices;
use super::level::{States, StepOrigin};
use super::outcome::Violated;
use super::successors::{HISTORY, Initial, MEMORY, NO_OUTCOME, PARTITION, StateSpace, StepKind, Successor};
use crate::base::node::NodeId;
use crate::nodes::mail::Mail;
use crate::properties::property::{Property, When};
use crate::world::{Event, World};

/// New states, in the order of their origins.
#[derive(Default)]
pub(super) struct NewStates {
    pub(super) states: States,
    pub(super) origins: Vec<StepOrigin>,
    /// Whether each state differs from its predecessor in anything that properties can read.
    changed: Vec<bool>,
}

impl NewStates {
    /// Adds the state after a step from `state`.
    pub(super) fn push(
        &mut self,
        space: &StateSpace<'_>,
        state: &[u32],
        step: &Successor,
        origin: StepOrigin,
    ) {
        space.write(state, step, &mut self.states.words);
        self.states.finish(step.fingerprint);
        self.origins.push(origin);
        self.changed.push(changes_world(space, state, step) || space.header(state)[HISTORY] != step.history);
    }
}

/// Returns whether a step from `state` changes a node or the partition.
fn changes_world(space: &StateSpace<'_>, state: &[u32], step: &Successor) -> bool {
    let changes_node = step.outcome != NO_OUTCOME && {
        let after = space.catalogue.outcomes[step.outcome as usize].node_state;
        state[space.catalogue.node_states[after].node] != after
    };
    changes_node || matches!(step.action, StepKind::Partition(_) | StepKind::Heal)
}

/// A state that violates a property, or a step in which a handler panics.
#[derive(Clone, Debug)]
pub(super) struct StateViolation {
    pub(super) origin: StepOrigin,
    pub(super) panicked: Option<StepKind>,
    pub(super) violated: Violated,
}

/// Evaluates properties in a world that is set to one state after the other.
pub(super) struct Checker<'s> {
    properties: &'s [Property<'s>],
    world: World,
    /// The state of each node of the world, and its partition.
    node_states: Vec<u32>,
    partition: u32,
    /// Whether each reachable property has held in a state.
    pub(super) reached: Vec<bool>,
}

impl<'s> Checker<'s> {
    pub(super) fn new(world: &World, properties: &'s [Property<'s>]) -> Self {
        Checker {
            properties,
            world: world.clone(),
            node_states: vec![u32::MAX; world.count()],
            partition: 0,
            reached: vec![false; properties.len()],
        }
    }

    /// Sets the world to this state and returns it.
    pub(super) fn world(&mut self, space: &StateSpace<'_>, state: &[u32]) -> &World {
        for (known, number) in self.node_states.iter_mut().zip(state) {
            if known != number {
                *known = *number;
                let node_state = &space.catalogue.node_states[*number];
                self.world.restore_node(NodeId::new(node_state.node), &node_state.saved);
            }
        }
        let partition = space.header(state)[PARTITION];
        if partition != self.partition {
            let links = |number: u32| Some(space.partitions[number.checked_sub(1)? as usize].clone());
            let healed = links(self.partition).map(Event::HealPartition);
            for event in healed.into_iter().chain(links(partition).map(Event::Partition)) {
                let mut choices = Choices::new(Vec::new(), 0);
                self.world.apply(event, &mut Mail::<()>::new(), &mut choices, &mut Vec::new());
            }
            self.partition = partition;
        }
        &self.world
    }

    /// Updates the memory of the properties in an initial state.
    pub(super) fn remember_start(&mut self, space: &StateSpace<'_>, (state, fingerprint): &mut Initial) {
        if !space.memories.is_empty() {
            let (memory, change) = space.memories.after(0, self.world(space, state));
            state[space.nodes + MEMORY] = memory;
            *fingerprint = fingerprint.wrapping_add(change);
        }
    }

    /// Updates the memory of the properties in each step from `state`.
    pub(super) fn remember(&mut self, space: &StateSpace<'_>, state: &[u32], steps: &mut [Successor]) {
        if space.memories.is_empty() {
            return;
        }
        let mut next = Vec::new();
        for step in steps.iter_mut().filter(|step| changes_world(space, state, step)) {
            next.clear();
            space.write(state, step, &mut next);
            let (memory, change) = space.memories.after(step.memory, self.world(space, &next));
            (step.memory, step.fingerprint) = (memory, step.fingerprint.wrapping_add(change));
        }
    }

    /// Returns the first violation among new states. Skips the reachable properties that are `known` to be reached.
    pub(super) fn check_all(
        &mut self,
        space: &StateSpace<'_>,
        new: &NewStates,
        known: &[bool],
    ) -> Option<StateViolation> {
        let mut first = None;
        for (at, &origin) in new.origins.iter().enumerate().filter(|(at, _)| new.changed[*at]) {
            if let Some(violated) = self.check(space, new.states.get(at).0, known) {
                first = first.or(Some(StateViolation { origin, panicked: None, violated }));
            }
        }
        first
    }

    /// Returns the first property that `state` violates.
    ///
    /// `known` must not depend on other states of the same batch: a property may panic, and whether it is evaluated
    /// must not depend on the number of threads.
    pub(super) fn check(
        &mut self,
        space: &StateSpace<'_>,
        state: &[u32],
        known: &[bool],
    ) -> Option<Violated> {
        let header = space.header(state);
        let on_the_way = || {
            let remembered = space.memories.violated_by(header[MEMORY]);
            remembered.or_else(|| space.catalogue.violated_by(header[HISTORY]))
        };
        if self.properties.is_empty() {
            return on_the_way();
        }
        self.world(space, state);
        let (world, reached) = (&self.world, &mut self.reached);
        let violated = self.properties.iter().enumerate().find_map(|(index, property)| {
            Violated::by(&property.name, || match property.when {
                When::Always if !property.remembers() => property.ask(&mut property.start(), world),
                When::Reachable => {
                    reached[index] |= !known[index] && property.holds(world);
                    Ok(())
                }
                When::Always | When::EventuallyAfterHeal => Ok(()),
            })
        });
        violated.or_else(on_the_way)
    }
}
