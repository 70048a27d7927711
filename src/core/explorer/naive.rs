//! A naive search to compare with: clones whole worlds, runs every handler at every step, and uses ordered maps.

use super::choices::Choices;
use super::{Exploration, Messages};
use crate::base::node::NodeId;
use crate::network::links::Links;
use crate::nodes::effect::Effect;
use crate::nodes::mail::{AnyMail, Letter};
use crate::simulation::SearchStart;
use crate::world::{Event, World};
use std::collections::{BTreeSet, VecDeque};

struct NaiveState {
    world: World,
    mail: Box<dyn AnyMail>,
    /// In the order of sending.
    in_flight: Vec<(NodeId, NodeId, Letter)>,
    partition: Option<Links>,
    used: Used,
}

/// The budgets used so far.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Used {
    drops: u32,
    duplicates: u32,
    crashes: u32,
    timers: u32,
    partitions: u32,
}

type NaiveKey = (u128, Vec<(NodeId, NodeId, u128)>, Option<(Vec<NodeId>, Vec<NodeId>)>, Used);

impl Clone for NaiveState {
    fn clone(&self) -> Self {
        let NaiveState { world, mail, in_flight, partition, used } = self;
        let (world, mail) = (world.clone(), mail.clone_mail());
        NaiveState { world, mail, in_flight: in_flight.clone(), partition: partition.clone(), used: *used }
    }
}

impl NaiveState {
    fn key(&self, messages: Messages) -> NaiveKey {
        let mut in_flight: Vec<_> =
            self.in_flight.iter().map(|envelope| self.envelope_key(envelope)).collect();
        match messages {
            // The sort is stable, so each link keeps its order.
            Messages::Ordered => in_flight.sort_by_key(|(from, to, _)| (*from, *to)),
            _ => in_flight.sort(),
        }
        let partition = self.partition.as_ref().map(|links| (links.from.clone(), links.to.clone()));
        (self.world.fingerprint(&*self.mail), in_flight, partition, self.used)
    }

    fn envelope_key(&self, (from, to, letter): &(NodeId, NodeId, Letter)) -> (NodeId, NodeId, u128) {
        (*from, *to, self.mail.stored(*letter).fingerprint())
    }

    fn is_cut(&self, from: NodeId, to: NodeId) -> bool {
        self.partition.as_ref().is_some_and(|links| links.contains(from, to))
    }

    fn send(&mut self, messages: Messages, envelope: (NodeId, NodeId, Letter)) {
        let key = self.envelope_key(&envelope);
        let is_present = || self.in_flight.iter().any(|other| self.envelope_key(other) == key);
        if !(self.is_cut(envelope.0, envelope.1) || messages == Messages::Set && is_present()) {
            self.in_flight.push(envelope);
        }
    }

    /// Returns the states after an event, one for each sequence of random choices.
    fn after(&self, node: NodeId, event: &Event, messages: Messages) -> Vec<NaiveState> {
        let mut all = Vec::new();
        let mut script = Some(Vec::new());
        while let Some(current) = script {
            let (mut choices, mut effects, mut next) =
                (Choices::new(current, usize::MAX), Vec::new(), self.clone());
            let mut event = event.clone();
            if let Event::Message { letter, .. } = &mut event {
                *letter = next.mail.copy(*letter);
            }
            next.world.apply(event, &mut *next.mail, &mut choices, &mut effects);
            for effect in effects {
                if let Effect::Send { to, letter } = effect {
                    next.send(messages, (node, to, letter));
                }
            }
            all.push(next);
            script = choices.next();
        }
        all
    }
}

/// Returns the number of distinct states, the number of generated states, and the depth.
pub(super) fn count(options: &Exploration<'_>) -> (usize, usize, usize) {
    let SearchStart { world, mail, in_flight, .. } = options.start.search_start();
    let messages = options.rules.messages;
    let mut first = NaiveState {
        world: world.clone(),
        mail: mail.clone_mail(),
        in_flight: Vec::new(),
        partition: None,
        used: Used::default(),
    };
    in_flight.iter().for_each(|envelope| first.send(messages, *envelope));
    let mut states = vec![first];
    for node in world.ids() {
        let start = |state: NaiveState| state.after(node, &Event::Start(node), messages);
        states = states.into_iter().flat_map(start).collect();
    }
    let (mut seen, mut queue, mut generated, mut depth) = (BTreeSet::new(), VecDeque::new(), 0, 0);
    let mut visit = |state: NaiveState, depth: usize, queue: &mut VecDeque<(NaiveState, usize)>| {
        generated += 1;
        if seen.insert(state.key(messages)) {
            queue.push_back((state, depth));
        }
    };
    states.into_iter().for_each(|state| visit(state, 1, &mut queue));
    while let Some((state, at)) = queue.pop_front() {
        depth = at;
        for next in successors(options, &state) {
            visit(next, at + 1, &mut queue);
        }
    }
    (seen.len(), generated, depth)
}

fn successors(options: &Exploration<'_>, state: &NaiveState) -> Vec<NaiveState> {
    let (rules, world, used) = (&options.rules, &state.world, state.used);
    let mut all = Vec::new();
    let consumed = rules.messages != Messages::Set;
    let mut done = BTreeSet::new();
    for (at, (from, to, message)) in state.in_flight.iter().enumerate() {
        let class = match rules.messages {
            Messages::Ordered => 0,
            _ => state.mail.stored(*message).fingerprint(),
        };
        if !done.insert((*from, *to, class)) {
            continue;
        }
        let mut without = state.clone();
        if consumed {
            without.in_flight.remove(at);
        }
        if state.is_cut(*from, *to) {
            all.extend(consumed.then(|| without.clone()));
        } else if world.connected(*from, *to) {
            if world.is_ready(*to) {
                let event = Event::Message { from: *from, to: *to, letter: *message };
                for next in without.after(*to, &event, rules.messages) {
                    let mut stays = next.clone();
                    stays.in_flight = state.in_flight.clone();
                    let quiet = next.in_flight.len() == without.in_flight.len();
                    let is_idle = quiet && stays.key(rules.messages) == state.key(rules.messages);
                    if !(rules.skips_idle && is_idle) {
                        all.push(next);
                    }
                }
            } else if !world.is_up(*to) && !rules.skips_idle {
                all.push(without.clone());
            }
        }
        if consumed && used.drops < rules.drops {
            all.push(NaiveState { used: Used { drops: used.drops + 1, ..used }, ..without.clone() });
        }
        if consumed && used.duplicates < rules.duplicates {
            let mut next = state.clone();
            next.used.duplicates += 1;
            next.in_flight.insert(at, (*from, *to, *message));
            all.push(next);
        }
    }
    for node in world.ids() {
        let mut add = |event: Event, used: Used| {
            let next = state.after(node, &event, rules.messages).into_iter();
            all.extend(next.map(|next| NaiveState { used, ..next }));
        };
        if !world.is_up(node) {
            add(Event::Restart(node), used);
            continue;
        }
        if world.is_ready(node) && rules.timers.is_none_or(|budget| used.timers < budget) {
            let used = Used { timers: used.timers + u32::from(rules.timers.is_some()), ..used };
            world.timers(node).into_iter().for_each(|slot| add(Event::Fire { node, slot }, used));
        }
        if world.is_syncing(node) {
            add(Event::Synced(node), used);
        }
        if used.crashes < rules.crashes && !world.is_client(node) {
            let used = Used { crashes: used.crashes + 1, ..used };
            for kept in 0..=world.storage(node).unsynced() {
                add(Event::Crash { node, kept, torn: false }, used);
                if world.storage(node).can_tear(kept) {
                    add(Event::Crash { node, kept, torn: true }, used);
                }
            }
        }
    }
    if state.partition.is_some() {
        all.push(NaiveState { partition: None, ..state.clone() });
    } else if used.partitions < rules.partitions {
        let servers: Vec<NodeId> = world.ids().filter(|node| !world.is_client(*node)).collect();
        // The first node is always on the first side, so that no partition comes twice.
        for subset in (1..(1u32 << servers.len()) - 1).step_by(2) {
            let side = |is: bool| {
                let at = (0..servers.len()).filter(|at| (subset & 1 << at != 0) == is);
                at.map(|at| servers[at]).collect::<Vec<NodeId>>()
            };
            let partition = Some(Links::between(side(true), side(false)));
            let used = Used { partitions: used.partitions + 1, ..used };
            all.push(NaiveState { partition, used, ..state.clone() });
        }
    }
    all
}
