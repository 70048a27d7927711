//! Stores every distinct node state, message and history of a search once, under a number, and caches the effects of
//! every event on every node state.
//!
//! A handler reads only its own node and the event, so its effects depend on nothing else. A state of the search is
//! therefore a few numbers, and a step is a lookup.

use super::choices::Choices;
use super::history::{ClientEvent, History};
use super::outcome::Violated;
use super::table::{MAX_INTERNED, Numbered};
use super::{HistoryProperty, Rules};
use crate::base::caught::caught_with_limit;
use crate::base::fingerprint::fingerprint;
use crate::base::node::NodeId;
use crate::consistency::checker::PairMap;
use crate::nodes::effect::{Effect, Other};
use crate::nodes::mail::{AnyMail, Letter};
use crate::nodes::process::AnyValue;
use crate::world::{Event, SavedNode, World};
use std::ops::Range;

/// Marks an event as local, to distinguish it from the arrival of a message.
pub(super) const LOCAL: u32 = MAX_INTERNED;

/// An event at a node other than the arrival of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LocalEvent {
    /// Fires the timer in this slot. The second field is the timer's fingerprint.
    Fire(usize, u128),
    Sync,
    /// Keeps this many unsynced writes, and tears the next one if the flag is set.
    Crash(usize, bool),
    Restart,
}

pub(super) struct NodeState {
    pub(super) saved: SavedNode,
    pub(super) fingerprint: u128,
    pub(super) node: usize,
    pub(super) is_up: bool,
    pub(super) is_ready: bool,
    /// The possible local events.
    pub(super) events: Vec<LocalEvent>,
}

/// A message with its sender and receiver.
pub(super) struct Envelope {
    pub(super) from: usize,
    pub(super) to: usize,
    letter: Letter,
    pub(super) fingerprint: u128,
}

/// One possible result of an event at a node.
pub(super) struct HandlerOutcome {
    /// The state of the node afterwards.
    pub(super) node_state: u32,
    /// The messages sent, in order.
    pub(super) sends: Box<[u32]>,
    client_events: Box<[ClientEvent]>,
    /// The random choices of the handler.
    pub(super) choices: Box<[u32]>,
    /// The change of the state's fingerprint if all sent messages are added to those in flight.
    pub(super) delta: u128,
    /// Whether the node changed, sent a message, or invoked or completed an operation.
    pub(super) has_effect: bool,
}

/// All possible results of an event at a node.
#[derive(Clone)]
pub(super) enum Transition {
    Outcomes(Range<u32>),
    Panics(Box<Violated>),
}

struct KnownHistory {
    history: History,
    fingerprint: u128,
    /// The first property that it violates.
    violated: Option<Violated>,
}

/// A cache entry that a step needs and that has not been computed yet.
#[derive(Clone, Copy, Debug)]
pub(super) enum Missing {
    Transition { node_state: u32, event: u32 },
    History { before: u32, outcome: u32 },
}

pub(super) struct Catalogue<'s> {
    pub(super) world: World,
    mail: Box<dyn AnyMail>,
    rules: Rules,
    history_properties: &'s [HistoryProperty<'s>],
    pub(super) node_states: Numbered<NodeState>,
    pub(super) envelopes: Numbered<Envelope>,
    pub(super) outcomes: Vec<HandlerOutcome>,
    transitions: Vec<Transition>,
    /// The transition for a node state and an event.
    transition_of: PairMap,
    histories: Numbered<KnownHistory>,
    /// The memory that the histories own.
    history_bytes: usize,
    /// The history after a history and an outcome.
    history_after: PairMap,
    /// For each node a bit set of the nodes that it has sent messages to.
    pub(super) receivers: Vec<u64>,
}

impl<'s> Catalogue<'s> {
    pub(super) fn new(
        world: World,
        mail: Box<dyn AnyMail>,
        rules: Rules,
        history_properties: &'s [HistoryProperty<'s>],
    ) -> Self {
        let mut histories = Numbered::default();
        histories.insert(0, KnownHistory { history: History::new(&world), fingerprint: 0, violated: None });
        Catalogue {
            receivers: vec![0; world.count()],
            world,
            mail,
            rules,
            history_properties,
            node_states: Numbered::default(),
            envelopes: Numbered::default(),
            outcomes: Vec::new(),
            transitions: Vec::new(),
            transition_of: PairMap::default(),
            histories,
            history_bytes: 0,
            history_after: PairMap::default(),
        }
    }

    /// Returns a world in which one node has the given state.
    pub(super) fn world_with(&self, node_state: u32) -> World {
        let mut world = self.world.clone();
        let state = &self.node_states[node_state];
        world.restore_node(NodeId::new(state.node), &state.saved);
        world
    }

    /// Returns the number of the state that `node` has in `self.world`.
    pub(super) fn current_state(&mut self, node: usize) -> u32 {
        let id = NodeId::new(node);
        let fingerprint = self.world.node_fingerprint(id, &*self.mail);
        if let Some(known) = self.node_states.find(fingerprint) {
            return known;
        }
        let events = self.local_events(id);
        let (is_up, is_ready) = (self.world.is_up(id), self.world.is_ready(id));
        let saved = self.world.save_node(id);
        self.node_states.insert(fingerprint, NodeState { saved, fingerprint, node, is_up, is_ready, events })
    }

    fn local_events(&self, node: NodeId) -> Vec<LocalEvent> {
        let world = &self.world;
        if !world.is_up(node) {
            return vec![LocalEvent::Restart];
        }
        let mut events = Vec::new();
        if world.is_ready(node) {
            let fire = |slot| Some(LocalEvent::Fire(slot, world.timer(node, slot)?.fingerprint()));
            events.extend(world.timers(node).into_iter().filter_map(fire));
        }
        if world.is_syncing(node) {
            events.push(LocalEvent::Sync);
        }
        if self.rules.crashes > 0 && !world.is_client(node) && !self.rules.spared.contains(&node) {
            for kept in 0..=world.storage(node).unsynced() {
                events.push(LocalEvent::Crash(kept, false));
                if world.storage(node).can_tear(kept) {
                    events.push(LocalEvent::Crash(kept, true));
                }
            }
        }
        events
    }

    /// Returns the number of a message from `from` to `to`, and notes that `from` sends to `to`.
    pub(super) fn envelope(&mut self, from: usize, to: usize, letter: Letter) -> u32 {
        self.receivers[from] |= 1u64.checked_shl(to as u32).unwrap_or(0);
        let fingerprint = envelope_fingerprint(from, to, self.mail.stored(letter));
        let known = self.envelopes.find(fingerprint);
        known
            .unwrap_or_else(|| self.envelopes.insert(fingerprint, Envelope { from, to, letter, fingerprint }))
    }

    pub(super) fn message(&self, envelope: u32) -> &dyn AnyValue {
        self.mail.stored(self.envelopes[envelope].letter)
    }

    /// Returns the results of an event: the arrival of the message with this number, or the local event with this
    /// index if [`LOCAL`] is set.
    #[inline]
    pub(super) fn transition(&self, node_state: u32, event: u32) -> Result<&Transition, Missing> {
        match self.transition_of.get(node_state, event) {
            Some(number) => Ok(&self.transitions[number as usize]),
            None => Err(Missing::Transition { node_state, event }),
        }
    }

    /// Returns the history after `outcome`.
    #[inline]
    pub(super) fn history_after(&self, before: u32, outcome: u32) -> Result<u32, Missing> {
        if !self.rules.keeps_history || self.outcomes[outcome as usize].client_events.is_empty() {
            return Ok(before);
        }
        self.history_after.get(before, outcome).ok_or(Missing::History { before, outcome })
    }

    pub(super) fn history_fingerprint(&self, history: u32) -> u128 {
        self.histories[history].fingerprint
    }

    /// Returns the first property that a history violates.
    pub(super) fn violated_by(&self, history: u32) -> Option<Violated> {
        self.histories[history].violated.clone()
    }

    /// Computes a missing entry, unless it has been added since.
    pub(super) fn compute(&mut self, missing: Missing) {
        match missing {
            Missing::Transition { node_state, event } => {
                if self.transition_of.get(node_state, event).is_none() {
                    let transition = self.run(node_state, &self.event(node_state, event));
                    self.transition_of.insert(node_state, event, self.transitions.len() as u32);
                    self.transitions.push(transition);
                }
            }
            Missing::History { before, outcome } => {
                if self.history_after.get(before, outcome).is_none() {
                    let after = self.extend_history(before, outcome);
                    self.history_after.insert(before, outcome, after);
                }
            }
        }
    }

    fn extend_history(&mut self, before: u32, outcome: u32) -> u32 {
        let HandlerOutcome { node_state, client_events, .. } = &self.outcomes[outcome as usize];
        let client = NodeId::new(self.node_states[*node_state].node);
        let mut history = self.histories[before].history.clone();
        client_events.iter().for_each(|event| history.append(client, event));
        let fingerprint = history.fingerprint();
        if let Some(known) = self.histories.find(fingerprint) {
            return known;
        }
        let mut properties = self.history_properties.iter();
        let violated = properties.find_map(|(name, holds)| Violated::by(name, || holds(&history)));
        self.history_bytes += history.bytes();
        self.histories.insert(fingerprint, KnownHistory { history, fingerprint, violated })
    }

    fn event(&self, node_state: u32, event: u32) -> Event {
        let state = &self.node_states[node_state];
        let node = NodeId::new(state.node);
        if event & LOCAL == 0 {
            let Envelope { from, letter, .. } = self.envelopes[event];
            return Event::Message { from: NodeId::new(from), to: node, letter };
        }
        match state.events[(event & !LOCAL) as usize] {
            LocalEvent::Fire(slot, _) => Event::Fire { node, slot },
            LocalEvent::Sync => Event::Synced(node),
            LocalEvent::Crash(kept, torn) => Event::Crash { node, kept, torn },
            LocalEvent::Restart => Event::Restart(node),
        }
    }

    /// Runs the handler of `event` once for every sequence of random choices.
    pub(super) fn run(&mut self, node_state: u32, event: &Event) -> Transition {
        let first = self.outcomes.len() as u32;
        let NodeState { node, fingerprint: before, .. } = self.node_states[node_state];
        let mut script = Some(Vec::new());
        while let Some(current) = script {
            let mut choices = Choices::new(current, self.rules.most_outcomes);
            let mut effects = Vec::new();
            let Catalogue { world, mail, node_states, .. } = &mut *self;
            world.restore_node(NodeId::new(node), &node_states[node_state].saved);
            let mut event = event.clone();
            if let Event::Message { letter, .. } = &mut event {
                *letter = mail.copy(*letter);
            }
            if let Err((panic, limit)) =
                caught_with_limit(|| world.apply(event, &mut **mail, &mut choices, &mut effects))
            {
                // A copy of an async node would replay the event.
                world.restore_node(NodeId::new(node), &node_states[node_state].saved);
                return Transition::Panics(Violated::panic(panic, limit));
            }
            let after = self.current_state(node);
            let mut delta = self.node_states[after].fingerprint.wrapping_sub(before);
            let (mut sends, mut client_events) = (Vec::new(), Vec::new());
            for effect in effects {
                match effect {
                    Effect::Send { to, letter } => {
                        let envelope = self.envelope(node, to.index(), letter);
                        delta = delta.wrapping_add(self.envelopes[envelope].fingerprint);
                        sends.push(envelope);
                    }
                    Effect::Other(Other::Invoke { operation, value }) => {
                        client_events.push(ClientEvent::Invoke(operation, value.shared()));
                    }
                    Effect::Other(Other::Respond { operation, outcome, value }) => {
                        client_events.push(ClientEvent::Respond(operation, outcome, value.shared()));
                    }
                    _ => {}
                }
            }
            self.outcomes.push(HandlerOutcome {
                has_effect: after != node_state || !sends.is_empty() || !client_events.is_empty(),
                node_state: after,
                sends: sends.into(),
                client_events: client_events.into(),
                choices: choices.script.clone().into(),
                delta,
            });
            script = choices.next();
        }
        Transition::Outcomes(first..self.outcomes.len() as u32)
    }

    /// Estimates the memory in use.
    pub(super) fn bytes(&self) -> usize {
        self.transition_of.slot_bytes()
            + self.history_after.slot_bytes()
            + self.node_states.len() * (size_of::<NodeState>() + 256)
            + self.envelopes.len() * (size_of::<Envelope>() + 64)
            + self.outcomes.len() * (size_of::<HandlerOutcome>() + 32)
            + self.histories.len() * (size_of::<KnownHistory>() + 64)
            + self.history_bytes
    }
}

/// Returns the fingerprint of a message with its sender and receiver.
pub(crate) fn envelope_fingerprint(from: usize, to: usize, message: &dyn AnyValue) -> u128 {
    fingerprint(&(from, to, message.fingerprint()))
}
