//! The states of a search, and the steps from a state to its successors.
//!
//! A state is a slice of numbers: the state of each node, a header (budgets used, partition, history, memory), and the
//! messages in flight. These are sorted by number, or grouped by link in the order of sending if links are ordered.
//! The fingerprint of a state is the sum of the fingerprints of its components, so a step only updates what it
//! changes.

use super::catalogue::{Catalogue, HandlerOutcome, LOCAL, LocalEvent, Missing, Transition};
use super::choices::TOO_MANY;
use super::memory::Memories;
use super::outcome::Violated;
use super::{HistoryProperty, MOST_SPLIT, Messages, Rules};
use crate::base::caught::Limit;
use crate::base::fingerprint::fingerprint;
use crate::base::node::NodeId;
use crate::network::links::Links;
use crate::nodes::mail::{AnyMail, Letter};
use crate::observe::trace::Label;
use crate::properties::property::Property;
use crate::world::{Event, World};

/// The fields of the header.
const DROPS: usize = 0;
const DUPLICATES: usize = 1;
const CRASHES: usize = 2;
const TIMERS: usize = 3;
const PARTITIONS: usize = 4;
/// The partition in force, counted from one, or zero.
pub(super) const PARTITION: usize = 5;
pub(super) const HISTORY: usize = 6;
pub(super) const MEMORY: usize = 7;
const HEADER: usize = 8;

/// A step, without the random choices of its handler. Messages are given by their numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StepKind {
    Deliver(u32),
    /// The message arrives on a link that a partition cuts.
    Cut(u32),
    Drop(u32),
    Duplicate(u32),
    /// A local event of a node, by its index.
    Local {
        node: u32,
        index: u32,
    },
    Partition(u32),
    Heal,
}

/// The outcome of a step without a handler.
pub(super) const NO_OUTCOME: u32 = u32::MAX;

/// A step, and the fingerprint of the state that it leads to.
#[derive(Clone, Copy, Debug)]
pub(super) struct Successor {
    pub(super) fingerprint: u128,
    pub(super) action: StepKind,
    pub(super) outcome: u32,
    pub(super) history: u32,
    /// The memory of the properties: that before the step, until the checker updates it.
    pub(super) memory: u32,
}

/// An initial state and its fingerprint.
pub(super) type Initial = (Vec<u32>, u128);

pub(super) struct StateSpace<'s> {
    pub(super) catalogue: Catalogue<'s>,
    pub(super) properties: &'s [Property<'s>],
    pub(super) memories: Memories<'s>,
    pub(super) rules: Rules,
    pub(super) label: Option<Label>,
    /// The number of nodes.
    pub(super) nodes: usize,
    /// All possible partitions.
    pub(super) partitions: Vec<Links>,
    /// The links that each partition cuts, as a matrix.
    cut: Vec<Vec<bool>>,
    /// The links that are cut throughout the search.
    always_cut: Vec<bool>,
}

impl<'s> StateSpace<'s> {
    pub(super) fn new(
        world: &World,
        mail: &dyn AnyMail,
        rules: Rules,
        history_properties: &'s [HistoryProperty<'s>],
        properties: &'s [Property<'s>],
    ) -> Self {
        let nodes = world.count();
        let mut partitions = Vec::new();
        if rules.partitions > 0 {
            let servers: Vec<NodeId> = world.ids().filter(|&node| !world.is_client(node)).collect();
            let count = servers.len();
            assert!(
                count <= MOST_SPLIT,
                "explore: partitions of {count} nodes, at most {MOST_SPLIT} can be split"
            );
            // The first server is always on the first side, so that no partition comes twice.
            for first_side in (1..(1u32 << count) - 1).step_by(2) {
                let side = |bit: u32| -> Vec<NodeId> {
                    (0..count).filter(|at| first_side >> at & 1 == bit).map(|at| servers[at]).collect()
                };
                partitions.push(Links::between(side(1), side(0)));
            }
        }
        let matrix = |is_cut: &dyn Fn(NodeId, NodeId) -> bool| -> Vec<bool> {
            let links = (0..nodes * nodes).map(|at| (NodeId::new(at / nodes), NodeId::new(at % nodes)));
            links.map(|(from, to)| is_cut(from, to)).collect()
        };
        StateSpace {
            catalogue: Catalogue::new(world.clone(), mail.clone_mail(), rules.clone(), history_properties),
            properties,
            memories: Memories::new(properties),
            rules,
            label: None,
            nodes,
            cut: partitions.iter().map(|links| matrix(&|from, to| links.contains(from, to))).collect(),
            always_cut: matrix(&|from, to| !world.connected(from, to)),
            partitions,
        }
    }

    /// Returns the states in which every node has started, given the messages in flight. The error is the panic of a
    /// handler.
    pub(super) fn initial(
        &mut self,
        in_flight: &[(NodeId, NodeId, Letter)],
        has_started: bool,
    ) -> Result<Vec<Initial>, Box<Violated>> {
        let mut state: Vec<u32> = (0..self.nodes).map(|node| self.catalogue.current_state(node)).collect();
        state.extend([0; HEADER]);
        for (from, to, letter) in in_flight {
            let envelope = self.catalogue.envelope(from.index(), to.index(), *letter);
            self.send(&mut state, self.nodes + HEADER, envelope);
        }
        let mut states = vec![state];
        for node in (0..self.nodes).filter(|_| !has_started) {
            let mut started = Vec::new();
            for state in states {
                let outcomes = match self.catalogue.run(state[node], &Event::Start(NodeId::new(node))) {
                    Transition::Outcomes(outcomes) => outcomes,
                    Transition::Panics(panic) => return Err(panic),
                };
                let most = self.rules.most_outcomes;
                if started.len() + outcomes.len() > most {
                    let message = format!("the start of all nodes has more than {most} {TOO_MANY}");
                    return Err(Violated::panic(message, Some(Limit::Outcomes)));
                }
                for outcome in outcomes {
                    let before = self.header(&state)[HISTORY];
                    if let Err(missing) = self.catalogue.history_after(before, outcome) {
                        self.catalogue.compute(missing);
                    }
                    let history = self.catalogue.history_after(before, outcome).unwrap_or(before);
                    let action = StepKind::Local { node: node as u32, index: u32::MAX };
                    let step = Successor { fingerprint: 0, action, outcome, history, memory: 0 };
                    started.push(self.after(&state, &step));
                }
            }
            states = started;
        }
        let fingerprints: Vec<u128> = states.iter().map(|state| self.fingerprint(state)).collect();
        Ok(states.into_iter().zip(fingerprints).collect())
    }

    pub(super) fn header<'a>(&self, state: &'a [u32]) -> &'a [u32] {
        &state[self.nodes..self.nodes + HEADER]
    }

    pub(super) fn in_flight<'a>(&self, state: &'a [u32]) -> &'a [u32] {
        &state[self.nodes + HEADER..]
    }

    /// Computes the fingerprint of a state from scratch.
    fn fingerprint(&self, state: &[u32]) -> u128 {
        let nodes = state[..self.nodes].iter().map(|number| self.catalogue.node_states[*number].fingerprint);
        let header = self.header(state);
        let fields = (0..HISTORY).map(|field| field_fingerprint(field, header[field]));
        let history = self.catalogue.history_fingerprint(header[HISTORY]);
        nodes.chain(fields).fold(history, u128::wrapping_add).wrapping_add(self.sent(self.in_flight(state)))
    }

    fn sent(&self, in_flight: &[u32]) -> u128 {
        self.sum_in_flight(in_flight, |number| self.catalogue.envelopes[number].fingerprint)
    }

    /// Combines the fingerprints of messages in flight; on ordered links the position in the queue counts.
    pub(super) fn sum_in_flight(&self, in_flight: &[u32], mut fingerprint: impl FnMut(u32) -> u128) -> u128 {
        let (mut sum, mut place) = (0u128, 0u128);
        for (at, number) in in_flight.iter().enumerate() {
            let is_queued = self.rules.messages == Messages::Ordered && self.is_queued(in_flight, at);
            place = if is_queued { place + 1 } else { 0 };
            sum = sum.wrapping_add(fingerprint(*number).wrapping_mul(2 * place + 1));
        }
        sum
    }

    /// Whether the message before this one is on the same link, which is ordered.
    fn is_queued(&self, in_flight: &[u32], at: usize) -> bool {
        at > 0 && self.link(in_flight[at - 1]) == self.link(in_flight[at]) && self.is_ordered(in_flight[at])
    }

    /// Whether [`Messages::Ordered`] applies to the link of a message.
    fn is_ordered(&self, envelope: u32) -> bool {
        let (from, to) = self.link(envelope);
        self.rules.unordered.get(from * self.nodes + to) != Some(&true)
    }

    fn link(&self, envelope: u32) -> (usize, usize) {
        let envelope = &self.catalogue.envelopes[envelope];
        (envelope.from, envelope.to)
    }

    /// Whether the partition in force cuts the link of a message.
    #[inline]
    fn is_cut(&self, state: &[u32], envelope: u32) -> bool {
        let partition = self.header(state)[PARTITION];
        partition != 0 && {
            let (from, to) = self.link(envelope);
            self.cut[partition as usize - 1][from * self.nodes + to]
        }
    }

    /// Appends the steps from `state` in a fixed order. They are incomplete if anything is appended to `missing`. The
    /// error is the panic of a handler, and the step that it happened in.
    pub(super) fn successors(
        &self,
        state: &[u32],
        fingerprint: u128,
        into: &mut Vec<Successor>,
        missing: &mut Vec<Missing>,
    ) -> Result<(), (StepKind, Box<Violated>)> {
        let (header, in_flight) = (self.header(state), self.in_flight(state));
        let Rules { messages, drops, duplicates, .. } = self.rules;
        let simple = |action| self.successor(state, fingerprint, action, NO_OUTCOME, header[HISTORY]);
        for (at, &number) in in_flight.iter().enumerate() {
            let is_repeated = at > 0 && in_flight[at - 1] == number;
            if is_repeated || messages == Messages::Ordered && self.is_queued(in_flight, at) {
                continue;
            }
            let (from, to) = self.link(number);
            let is_consumed = messages != Messages::Set;
            if self.is_cut(state, number) {
                into.extend(is_consumed.then(|| simple(StepKind::Cut(number))));
            } else if !self.always_cut[from * self.nodes + to] {
                let receiver = &self.catalogue.node_states[state[to]];
                if receiver.is_ready {
                    let transition = self.catalogue.transition(state[to], number);
                    self.follow(state, fingerprint, StepKind::Deliver(number), transition, into, missing)?;
                } else if !receiver.is_up && !self.rules.skips_idle {
                    into.push(simple(StepKind::Deliver(number)));
                }
            }
            if is_consumed && header[DROPS] < drops {
                into.push(simple(StepKind::Drop(number)));
            }
            if is_consumed && header[DUPLICATES] < duplicates {
                into.push(simple(StepKind::Duplicate(number)));
            }
        }
        for (node, &number) in state[..self.nodes].iter().enumerate() {
            for (index, event) in self.catalogue.node_states[number].events.iter().enumerate() {
                let is_allowed = match event {
                    LocalEvent::Fire(..) => self.rules.timers.is_none_or(|budget| header[TIMERS] < budget),
                    LocalEvent::Crash(..) => header[CRASHES] < self.rules.crashes,
                    LocalEvent::Sync | LocalEvent::Restart => true,
                };
                if is_allowed {
                    let transition = self.catalogue.transition(number, LOCAL | index as u32);
                    let action = StepKind::Local { node: node as u32, index: index as u32 };
                    self.follow(state, fingerprint, action, transition, into, missing)?;
                }
            }
        }
        if header[PARTITION] != 0 {
            into.push(simple(StepKind::Heal));
        } else if header[PARTITIONS] < self.rules.partitions {
            into.extend((1..=self.partitions.len() as u32).map(|number| simple(StepKind::Partition(number))));
        }
        Ok(())
    }

    /// Appends a step for each outcome of a handler.
    #[inline]
    fn follow(
        &self,
        state: &[u32],
        fingerprint: u128,
        action: StepKind,
        transition: Result<&Transition, Missing>,
        into: &mut Vec<Successor>,
        missing: &mut Vec<Missing>,
    ) -> Result<(), (StepKind, Box<Violated>)> {
        let outcomes = match transition {
            Ok(Transition::Outcomes(outcomes)) => outcomes.clone(),
            Ok(Transition::Panics(panic)) => return Err((action, panic.clone())),
            Err(entry) => {
                missing.push(entry);
                return Ok(());
            }
        };
        for outcome in outcomes {
            if self.rules.skips_idle
                && matches!(action, StepKind::Deliver(_))
                && !self.catalogue.outcomes[outcome as usize].has_effect
            {
                continue;
            }
            match self.catalogue.history_after(self.header(state)[HISTORY], outcome) {
                Ok(history) => into.push(self.successor(state, fingerprint, action, outcome, history)),
                Err(entry) => missing.push(entry),
            }
        }
        Ok(())
    }

    #[inline]
    fn successor(
        &self,
        state: &[u32],
        fingerprint: u128,
        action: StepKind,
        outcome: u32,
        history: u32,
    ) -> Successor {
        let header = self.header(state);
        let mut next = fingerprint.wrapping_add(self.delta(state, action, outcome));
        if history != header[HISTORY] {
            next = next.wrapping_add(self.catalogue.history_fingerprint(history));
            next = next.wrapping_sub(self.catalogue.history_fingerprint(header[HISTORY]));
        }
        let mut set = |field, value| {
            next = next.wrapping_add(field_fingerprint(field, value));
            next = next.wrapping_sub(field_fingerprint(field, header[field]));
        };
        if let Some(field) = self.budget(state, action) {
            set(field, header[field] + 1);
        }
        match action {
            StepKind::Partition(number) => set(PARTITION, number),
            StepKind::Heal => set(PARTITION, 0),
            _ => {}
        }
        Successor { fingerprint: next, action, outcome, history, memory: header[MEMORY] }
    }

    /// Returns by how much a step changes the fingerprint of the nodes and the messages in flight.
    #[inline]
    fn delta(&self, state: &[u32], action: StepKind, outcome: u32) -> u128 {
        let (messages, in_flight) = (self.rules.messages, self.in_flight(state));
        let fingerprint = |envelope: u32| self.catalogue.envelopes[envelope].fingerprint;
        let mut delta = 0;
        if outcome != NO_OUTCOME {
            let outcome = &self.catalogue.outcomes[outcome as usize];
            delta = outcome.delta;
            if messages != Messages::Multiset || self.header(state)[PARTITION] != 0 {
                for (at, &sent) in outcome.sends.iter().enumerate() {
                    let is_added = match messages {
                        Messages::Multiset => true,
                        Messages::Set => {
                            in_flight.binary_search(&sent).is_err() && !outcome.sends[..at].contains(&sent)
                        }
                        Messages::Ordered => false,
                    };
                    if !is_added || self.is_cut(state, sent) {
                        delta = delta.wrapping_sub(fingerprint(sent));
                    }
                }
            }
        }
        match (messages, action) {
            (Messages::Ordered, _) => {
                let step = Successor { fingerprint: 0, action, outcome, history: 0, memory: 0 };
                let next = self.after(state, &step);
                delta.wrapping_add(self.sent(self.in_flight(&next))).wrapping_sub(self.sent(in_flight))
            }
            (Messages::Multiset, StepKind::Deliver(gone) | StepKind::Cut(gone) | StepKind::Drop(gone)) => {
                delta.wrapping_sub(fingerprint(gone))
            }
            (Messages::Multiset, StepKind::Duplicate(copied)) => delta.wrapping_add(fingerprint(copied)),
            _ => delta,
        }
    }

    /// Returns the field of the header that counts actions of this kind, if there is a budget for them.
    #[inline]
    fn budget(&self, state: &[u32], action: StepKind) -> Option<usize> {
        match action {
            StepKind::Drop(_) => Some(DROPS),
            StepKind::Duplicate(_) => Some(DUPLICATES),
            StepKind::Partition(_) => Some(PARTITIONS),
            StepKind::Local { node, index } => {
                match self.catalogue.node_states[state[node as usize]].events.get(index as usize)? {
                    LocalEvent::Fire(..) => self.rules.timers.map(|_| TIMERS),
                    LocalEvent::Crash(..) => Some(CRASHES),
                    LocalEvent::Sync | LocalEvent::Restart => None,
                }
            }
            StepKind::Deliver(_) | StepKind::Cut(_) | StepKind::Heal => None,
        }
    }

    /// Returns the state after a step from `state`.
    pub(super) fn after(&self, state: &[u32], step: &Successor) -> Vec<u32> {
        let mut next = Vec::new();
        self.write(state, step, &mut next);
        next
    }

    /// Appends the state after a step from `state`.
    pub(super) fn write(&self, state: &[u32], step: &Successor, into: &mut Vec<u32>) {
        let first = into.len();
        into.extend_from_slice(state);
        let (header, in_flight) = (first + self.nodes, first + self.nodes + HEADER);
        let place = |envelope: u32| {
            let place = self.in_flight(state).iter().position(|other| *other == envelope);
            in_flight + place.expect("the message is in flight")
        };
        match step.action {
            StepKind::Deliver(gone) | StepKind::Cut(gone) | StepKind::Drop(gone) => {
                if self.rules.messages != Messages::Set {
                    into.remove(place(gone));
                }
            }
            StepKind::Duplicate(copied) => into.insert(place(copied), copied),
            StepKind::Partition(number) => into[header + PARTITION] = number,
            StepKind::Heal => into[header + PARTITION] = 0,
            StepKind::Local { .. } => {}
        }
        if step.outcome != NO_OUTCOME {
            let HandlerOutcome { node_state, sends, .. } = &self.catalogue.outcomes[step.outcome as usize];
            into[first + self.catalogue.node_states[*node_state].node] = *node_state;
            for sent in sends.iter().filter(|sent| !self.is_cut(state, **sent)) {
                self.send(into, in_flight, *sent);
            }
        }
        into[header + HISTORY] = step.history;
        into[header + MEMORY] = step.memory;
        if let Some(field) = self.budget(state, step.action) {
            into[header + field] += 1;
        }
    }

    /// Adds a message to those in flight, which begin at `first`.
    fn send(&self, into: &mut Vec<u32>, first: usize, number: u32) {
        let in_flight = &into[first..];
        let at = match self.rules.messages {
            Messages::Ordered if self.is_ordered(number) => {
                in_flight.partition_point(|other| self.link(*other) <= self.link(number))
            }
            Messages::Ordered => {
                in_flight.partition_point(|other| (self.link(*other), *other) <= (self.link(number), number))
            }
            Messages::Multiset => in_flight.partition_point(|other| *other <= number),
            Messages::Set => match in_flight.binary_search(&number) {
                Ok(_) => return,
                Err(at) => at,
            },
        };
        into.insert(first + at, number);
    }
}

/// Returns the contribution of a field of the header to the fingerprint.
fn field_fingerprint(field: usize, value: u32) -> u128 {
    if value == 0 { 0 } else { fingerprint(&(field, value)) }
}
