//! Eventual properties, which must hold at some moment of every fair run: see
//! [`Exploration::eventually`](super::Exploration::eventually).
//!
//! A run that violates such a property stays among the states that are reachable without it ever holding. There it
//! ends in a state without pending actions, or it stays in a strongly connected component. Under weak fairness, a run
//! can stay in a component if and only if every action that must happen is either taken within the component or
//! disabled in some state of it: then a cycle through the whole component is fair. Otherwise some action is always
//! enabled and leads out, and this is also true of every part of the component.

use super::catalogue::LocalEvent;
use super::level::{StepOrigin, path_to};
use super::outcome::Violated;
use super::path::counterexample;
use super::search::StateSearch;
use super::successors::{Initial, StepKind};
use super::{Bound, Counterexample, Progress, Verdict};
use crate::base::caught::caught_with_limit;
use crate::base::components::each_component;
use crate::base::fingerprint::fingerprint;
use crate::base::node::NodeId;
use crate::base::sorted::{LargeMap, LargeSet, Set};
use crate::properties::property::Property;
use std::collections::VecDeque;

/// A step to another state of the graph.
#[derive(Clone, Copy)]
struct Edge {
    to: usize,
    /// The index of the step.
    step: u32,
    /// The fingerprint of the action, if it must happen.
    action: Option<u128>,
}

/// The states that are reachable without the property ever holding.
#[derive(Default)]
struct Graph {
    /// The predecessor of each state and the index of the step, or `u32::MAX` and the index of an initial state.
    origins: Vec<StepOrigin>,
    edges: Vec<Vec<Edge>>,
    /// For each state, the enabled actions that a fair run cannot postpone forever, including those that lead out of
    /// the graph.
    due: Vec<Set<u128>>,
}

/// Stands for the timers that are due in a state, but that their budget keeps from firing.
const STARVED: u128 = u128::MAX;

/// The number of expanded states between two reports of progress.
const REPORT_INTERVAL: usize = 1 << 10;

impl StateSearch<'_> {
    /// Looks for a fair run in which an eventual property never holds. The error is the bound that stopped the search.
    pub(super) fn never(&mut self, initial: &[Initial]) -> Result<Verdict, Bound> {
        let mut verdict = Verdict::Holds;
        for property in &self.options.eventual {
            let mut graph = self.graph_without(property, initial)?;
            if let Some((start, steps, cycle)) = graph.fair_run() {
                let violated = Violated::new(property.name.clone());
                let path = counterexample(&self.space, &initial[start], steps, None, violated);
                return Ok(Verdict::Violated(Counterexample { cycle, ..path }));
            }

            // A run that is only fair without these timers may or may not go on for ever.
            let was_starved = graph.due.iter().any(|due| due.contains(&STARVED));
            graph.due.iter_mut().for_each(|due| _ = due.remove(&STARVED));
            if was_starved && graph.fair_run().is_some() {
                verdict = Verdict::Unknown;
            }
        }
        Ok(verdict)
    }

    /// Returns a shortest path to a state in which nothing is pending and one of the properties does not hold.
    pub(super) fn dead_end(
        &mut self,
        properties: &[&Property<'_>],
        initial: &[Initial],
    ) -> Option<Counterexample> {
        let mut origins = Vec::from_iter((0..initial.len() as u32).map(|index| (u32::MAX, index)));
        let mut known = LargeSet::from_iter(initial.iter().map(|(_, fingerprint)| *fingerprint));
        let mut queue = VecDeque::from_iter(initial.iter().cloned());
        let mut steps = Vec::new();

        for number in 0..self.options.max_states {
            let (state, fingerprint) = queue.pop_front()?;
            self.steps(&state, fingerprint, &mut steps).ok()?;

            if !self.has_timers(&state) && steps.iter().all(|step| self.due(&state, step.action).is_none()) {
                let world = self.workers[0].checker.world(&self.space, &state);
                let is_violated =
                    |it: &Property<'_>| it.unmet_precondition(world).is_none() && !it.holds(world);
                if let Some(property) =
                    properties.iter().find(|it| caught_with_limit(|| is_violated(it)) == Ok(true))
                {
                    let (start, steps) = path_to(&origins, number as u32);
                    let violated = Violated::new(property.name.clone());
                    return Some(counterexample(&self.space, &initial[start], steps, None, violated));
                }
            }

            // Further states would never be expanded.
            let has_room = known.len() < self.options.max_states;
            for (step, successor) in (0..).zip(&steps).filter(|_| has_room) {
                if known.insert(successor.fingerprint) {
                    origins.push((number as u32, step));
                    queue.push_back((self.space.after(&state, successor), successor.fingerprint));
                }
            }
        }
        None
    }

    fn fires(&self, state: &[u32], action: StepKind) -> bool {
        let StepKind::Local { node, index } = action else { return false };
        let events = &self.space.catalogue.node_states[state[node as usize]].events;
        matches!(events[index as usize], LocalEvent::Fire(..))
    }

    fn has_timers(&self, state: &[u32]) -> bool {
        let mut events = state[..self.space.nodes]
            .iter()
            .flat_map(|number| &self.space.catalogue.node_states[*number].events);
        events.any(|event| matches!(event, LocalEvent::Fire(..)))
    }

    /// Searches the states that are reachable without the property ever holding.
    fn graph_without(&mut self, property: &Property<'_>, initial: &[Initial]) -> Result<Graph, Bound> {
        let mut graph = Graph::default();
        // The number of each state in the graph, or none if the property holds.
        let mut numbers = LargeMap::<u128, Option<usize>>::new();
        let mut queue: VecDeque<Initial> = VecDeque::new();
        let mut visit =
            |search: &mut Self, graph: &mut Graph, queue: &mut VecDeque<Initial>, state: Initial, origin| {
                *numbers.entry(state.1).or_insert_with(|| {
                    if property.holds(search.workers[0].checker.world(&search.space, &state.0)) {
                        return None;
                    }
                    graph.origins.push(origin);
                    queue.push_back(state);
                    Some(graph.origins.len() - 1)
                })
            };
        for (index, state) in initial.iter().enumerate() {
            visit(self, &mut graph, &mut queue, state.clone(), (u32::MAX, index as u32));
        }
        let (mut steps, mut graph_bytes) = (Vec::new(), 0);
        while let Some((state, fingerprint)) = queue.pop_front() {
            let number = graph.edges.len();
            let _ = self.steps(&state, fingerprint, &mut steps);
            let (mut edges, mut due) = (Vec::new(), Set::new());
            for (step, successor) in (0..).zip(&steps) {
                let action = self.due(&state, successor.action);
                due.extend(action);
                let next = (self.space.after(&state, successor), successor.fingerprint);
                let to = visit(self, &mut graph, &mut queue, next, (number as u32, step));
                edges.extend(to.map(|to| Edge { to, step, action }));
            }
            // An estimate for the state in the queue, the entries of maps, edges and due actions.
            graph_bytes += 256 + 4 * state.len() + 32 * (edges.len() + due.len());
            if self.has_timers(&state) && !steps.iter().any(|step| self.fires(&state, step.action)) {
                due.insert(STARVED);
            }
            graph.edges.push(edges);
            graph.due.push(due);

            let (distinct, frontier) = (graph.origins.len(), queue.len());
            if distinct > self.options.max_states {
                return Err(Bound::States);
            }
            let bytes = self.table.bytes() + self.space.catalogue.bytes() + graph_bytes;
            let progress = Progress { distinct, generated: self.generated, depth: 0, frontier, bytes };
            if let Some(bound) = self.bound(progress, number.is_multiple_of(REPORT_INTERVAL)) {
                return Err(bound);
            }
        }
        Ok(graph)
    }

    /// Returns a fingerprint that identifies an action in every state, if the action must happen.
    fn due(&self, state: &[u32], action: StepKind) -> Option<u128> {
        match action {
            StepKind::Deliver(envelope) => Some(fingerprint(&("deliver", envelope))),
            StepKind::Heal => Some(fingerprint("heal")),
            StepKind::Local { node, index } => {
                let (node, number) = (NodeId::new(node as usize), state[node as usize]);
                match self.space.catalogue.node_states[number].events[index as usize] {
                    LocalEvent::Fire(_, timer) => Some(fingerprint(&("fire", node, Some(timer)))),
                    LocalEvent::Sync => Some(fingerprint(&("sync", node))),
                    LocalEvent::Restart => Some(fingerprint(&("restart", node))),
                    LocalEvent::Crash(..) => None,
                }
            }
            StepKind::Cut(_) | StepKind::Drop(_) | StepKind::Duplicate(_) | StepKind::Partition(_) => None,
        }
    }
}

impl Graph {
    /// Returns a fair run that stays in the graph: the index of its initial state, its steps, and the number of steps
    /// after which it repeats, if it does not end.
    fn fair_run(&self) -> Option<(usize, Vec<u32>, Option<usize>)> {
        if let Some(end) = self.due.iter().position(Set::is_empty) {
            let (start, steps) = path_to(&self.origins, end as u32);
            return Some((start, steps, None));
        }
        let component = self.components().into_iter().find(|component| self.can_stay(component))?;
        let first = *component.first().expect("a component is not empty");
        let (start, mut steps) = path_to(&self.origins, first as u32);
        let cycle = steps.len();
        steps.extend(self.fair_cycle(first, &component));
        Some((start, steps, Some(cycle)))
    }

    /// Returns the strongly connected components that contain a step.
    fn components(&self) -> Vec<Set<usize>> {
        let successor = |at: u32, edge: usize| self.edges[at as usize].get(edge).map(|edge| edge.to as u32);
        let mut components = Vec::new();
        each_component(self.edges.len(), &successor, &mut |states| {
            let mut states = Vec::from_iter(states.iter().map(|state| *state as usize));
            states.sort_unstable();
            let component = Set::from_iter(states);
            let is_step = |edge: &Edge| component.contains(&edge.to);
            if component.iter().any(|at| self.edges[*at].iter().any(is_step)) {
                components.push(component);
            }
        });
        components
    }

    /// Whether a fair run can stay in a component: each action that must happen is taken within it, or disabled in
    /// some state of it.
    fn can_stay(&self, component: &Set<usize>) -> bool {
        let edges = component.iter().flat_map(|at| &self.edges[*at]);
        let taken: Set<u128> =
            edges.filter(|edge| component.contains(&edge.to)).filter_map(|edge| edge.action).collect();
        let first = component.first().expect("a component is not empty");
        let is_always_due = |action: &&u128| component.iter().all(|at| self.due[*at].contains(*action));
        self.due[*first].iter().filter(is_always_due).all(|action| taken.contains(action))
    }

    /// Returns the steps of a fair cycle from `first` within a component.
    fn fair_cycle(&self, first: usize, component: &Set<usize>) -> Vec<u32> {
        let (mut at, mut steps) = (first, Vec::new());
        // The actions that have been enabled, and not taken, all the way.
        let mut always = self.due[first].clone();
        loop {
            let next = always.first().copied();
            let way = match next {
                Some(action) => self.shortest_path(at, component, |edge| {
                    edge.action == Some(action) || !self.due[edge.to].contains(&action)
                }),
                None if at != first || steps.is_empty() => {
                    self.shortest_path(at, component, |edge| edge.to == first)
                }
                None => return steps,
            };
            for edge in way {
                always.retain(|action| self.due[edge.to].contains(action) && Some(*action) != edge.action);
                steps.push(edge.step);
                at = edge.to;
            }
        }
    }

    /// Returns a shortest path within a component whose last step satisfies a condition.
    fn shortest_path(
        &self,
        from: usize,
        component: &Set<usize>,
        is_last: impl Fn(&Edge) -> bool,
    ) -> Vec<Edge> {
        let mut before: LargeMap<usize, (usize, Edge)> = LargeMap::new();
        let mut queue = VecDeque::from([from]);
        while let Some(at) = queue.pop_front() {
            for edge in self.edges[at].iter().filter(|edge| component.contains(&edge.to)) {
                if is_last(edge) {
                    let (mut path, mut back) = (vec![*edge], at);
                    while back != from {
                        let (earlier, edge) = before[&back];
                        path.push(edge);
                        back = earlier;
                    }
                    path.reverse();
                    return path;
                }
                if edge.to != from && !before.contains_key(&edge.to) {
                    before.insert(edge.to, (at, *edge));
                    queue.push_back(edge.to);
                }
            }
        }
        unreachable!("a component is strongly connected")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    /// Returns a random graph with `count` states, steps with and without one of three due actions, and steps that
    /// lead out.
    fn random_graph(seed: u64, count: usize) -> Graph {
        let mut draws = 0u64;
        let mut below = |bound: u64| {
            draws += 1;
            fingerprint(&(seed, draws)) as u64 % bound
        };
        let mut graph = Graph::default();
        for _ in 0..count {
            let mut edges = Vec::new();
            // Often, action 1 is due everywhere and leads out.
            let mut due: Set<u128> = (below(4) > 0).then_some(1).into_iter().collect();
            for step in 0..below(4) as u32 {
                let action = Some(u128::from(below(4))).filter(|action| *action > 0);
                due.extend(action);
                let to = below(count as u64 + 2) as usize;
                if to < count {
                    edges.push(Edge { to, step, action });
                }
            }
            graph.edges.push(edges);
            graph.due.push(due);
        }
        graph
    }

    /// Whether each of these states can be reached from each other without leaving them.
    fn is_strongly_connected(graph: &Graph, states: &BTreeSet<usize>) -> bool {
        states.iter().all(|&from| {
            let (mut seen, mut open) = (BTreeSet::new(), vec![from]);
            while let Some(at) = open.pop() {
                let next = graph.edges[at].iter().map(|edge| edge.to);
                open.extend(next.filter(|to| states.contains(to) && seen.insert(*to)));
            }
            seen == *states
        })
    }

    /// Whether each action is disabled in one of these states, or taken between two of them.
    fn is_fair(graph: &Graph, states: &BTreeSet<usize>) -> bool {
        (1..4u128).all(|action| {
            let rests = states.iter().any(|at| !graph.due[*at].contains(&action));
            let steps = states.iter().flat_map(|at| &graph.edges[*at]);
            rests || steps.filter(|edge| states.contains(&edge.to)).any(|edge| edge.action == Some(action))
        })
    }

    #[test]
    fn a_fair_run_can_stay_in_a_component_if_it_can_stay_in_some_set_of_states() {
        let mut stays = 0;
        for seed in 0..2_000 {
            let graph = random_graph(seed, 1 + seed as usize % 6);
            let count = graph.edges.len();
            let subsets =
                (1u32..1 << count).map(|bits| (0..count).filter(|at| bits & 1 << at != 0).collect());
            let expected = subsets
                .filter(|states: &BTreeSet<usize>| is_strongly_connected(&graph, states))
                .any(|states| is_fair(&graph, &states));
            let found = graph.components().into_iter().find(|states| graph.can_stay(states));
            assert_eq!(found.is_some(), expected, "seed {seed}");
            let Some(component) = found else { continue };
            stays += 1;
            // The cycle returns to its start, and takes every action that is always due.
            let first = *component.first().expect("a state");
            let (mut at, mut always, mut taken) = (first, graph.due[first].clone(), Set::new());
            for step in graph.fair_cycle(first, &component) {
                let edge = graph.edges[at].iter().find(|edge| edge.step == step).expect("a step");
                taken.extend(edge.action);
                at = edge.to;
                always.retain(|action| graph.due[at].contains(action));
            }
            assert_eq!(at, first, "seed {seed}");
            assert!(always.is_subset(&taken), "seed {seed}: {always:?}");
        }
        assert!((200..1_800).contains(&stays), "a fair run can stay in {stays} of 2000 graphs");
    }
}
