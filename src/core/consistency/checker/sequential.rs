//! The search for an order of all operations in which each client's operations keep their order.
//!
//! It works like the [search for a linearization](super::search), but its configurations count how many operations of
//! each client have taken effect.

use super::intern::Visited;
use super::object::{IMPOSSIBLE, Interval, Object};
use super::transitions::Transitions;
use super::verdict::{Budget, Decision, Explained, Progress};
use crate::base::sort::ranks;

const NONE: u32 = u32::MAX;

/// A configuration on the current path; see the fields of the same names in the search for a linearization.
#[derive(Clone, Copy)]
struct SequentialFrame {
    state: u32,
    /// The next client to try.
    next: usize,
    order: usize,
    /// How many operations with a response have taken effect.
    done: usize,
    without: u32,
}

struct SequentialSearch<'a> {
    transitions: Transitions<'a>,
    operations: &'a [Interval],
    kinds: Vec<u32>,
    /// For each client, its entries in order.
    clients: Vec<Vec<u32>>,
    responses: usize,
    visited: Visited,
    frames: Vec<SequentialFrame>,
    /// For each frame, how many operations of each client have taken effect.
    places: Vec<u32>,
    order: Vec<u32>,
    key: Vec<u64>,
    furthest: usize,
}

/// Searches, and returns the result with the number of steps. `order` receives the order if there is one.
pub(super) fn run(
    object: &dyn Object,
    operations: &[Interval],
    budget: &Budget<'_>,
    order: Option<&mut Vec<u32>>,
) -> (Decision, u64) {
    let (transitions, kinds) = Transitions::new(object, operations);
    // An operation that may take effect at any time gets a client of its own.
    let own = |operation: &Interval| if operation.invoked == 0 { operation.index + 1 } else { 0 };
    let client = |number: usize| (operations[number].client, own(&operations[number]));
    let (client_of, count) = ranks(operations.len(), &|one, other| client(one).cmp(&client(other)));
    let mut clients = vec![Vec::new(); count];
    for (number, client) in (0..).zip(client_of) {
        clients[client].push(number);
    }
    let mut search = SequentialSearch {
        visited: Visited::new(1 + clients.len().div_ceil(2), 0),
        responses: operations.iter().filter(|operation| operation.responded.is_some()).count(),
        places: vec![0; clients.len()],
        clients,
        transitions,
        operations,
        kinds,
        frames: Vec::new(),
        order: Vec::new(),
        key: Vec::new(),
        furthest: 0,
    };
    let decision = search.run(budget);
    if let (Decision::Holds, Some(order)) = (&decision.0, order) {
        *order = search.order;
    }
    decision
}

impl SequentialSearch<'_> {
    fn run(&mut self, budget: &Budget<'_>) -> (Decision, u64) {
        let clients = self.clients.len();
        let mut steps = 0;
        if self.enter(SequentialFrame { state: 0, next: 0, order: 0, done: 0, without: NONE }) {
            return (Decision::Holds, 1);
        }
        while let Some(frame) = self.frames.last().copied() {
            let Some((client, entry, state)) = self.successor(&frame) else {
                self.frames.pop();
                self.places.truncate(self.frames.len() * clients);
                continue;
            };
            self.frames.last_mut().expect("a frame").next = client + 1;
            steps += 1;
            if let Some(spent) = budget.limit(steps, || self.bytes()) {
                let (explained, responses) = (self.furthest, self.responses);
                return (Decision::Unknown(Progress { explained, responses, spent }), steps);
            }
            self.order.truncate(frame.order);
            self.order.push(entry);
            self.places.extend_from_within((self.frames.len() - 1) * clients..);
            *self.place(client) += 1;
            let is_known = self.is_known(entry);
            let done = frame.done + usize::from(is_known);
            let without = if is_known { NONE } else { frame.state };
            if self.enter(SequentialFrame { state, next: 0, order: 0, done, without }) {
                return (Decision::Holds, steps);
            }
        }
        (Decision::Violated(Explained::default()), steps)
    }

    fn bytes(&self) -> usize {
        self.visited.bytes() + self.transitions.bytes() + self.places.len() * 4
    }

    /// Returns how many operations of a client have taken effect in the last configuration.
    fn place(&mut self, client: usize) -> &mut u32 {
        let at = self.places.len() - self.clients.len() + client;
        &mut self.places[at]
    }

    /// Returns the next operation of a client, and whether it is a read.
    fn next_of(&self, client: usize) -> Option<(u32, bool)> {
        let place = self.places[self.places.len() - self.clients.len() + client];
        let entry = *self.clients[client].get(place as usize)?;
        Some((entry, self.transitions.reads(self.kinds[entry as usize])))
    }

    fn is_known(&self, entry: u32) -> bool {
        self.operations[entry as usize].responded.is_some()
    }

    /// Enters the configuration whose places are last: applies the reads that are possible. Returns true if all
    /// responses are explained. Drops the configuration if it was visited before.
    fn enter(&mut self, mut frame: SequentialFrame) -> bool {
        let mut changed = true;
        while changed {
            changed = false;
            for client in 0..self.clients.len() {
                while let Some((entry, true)) = self.next_of(client) {
                    if self.transitions.step(frame.state, self.kinds[entry as usize]) != frame.state {
                        break;
                    }
                    *self.place(client) += 1;
                    self.order.push(entry);
                    frame.done += usize::from(self.is_known(entry));
                    frame.without = NONE;
                    changed = true;
                }
            }
        }
        self.furthest = self.furthest.max(frame.done);
        if frame.done == self.responses {
            return true;
        }
        let start = self.places.len() - self.clients.len();
        let pair = |pair: &[u32]| u64::from(pair[0]) << 32 | u64::from(*pair.get(1).unwrap_or(&0));
        self.key.clear();
        self.key.push(u64::from(frame.state));
        self.key.extend(self.places[start..].chunks(2).map(pair));
        if self.visited.insert(&self.key, &[]) {
            frame.order = self.order.len();
            self.frames.push(frame);
        } else {
            self.places.truncate(start);
        }
        false
    }

    /// Returns the next client whose operation is worth trying, with that operation and the state after it.
    fn successor(&mut self, frame: &SequentialFrame) -> Option<(usize, u32, u32)> {
        for client in frame.next..self.clients.len() {
            let Some((entry, false)) = self.next_of(client) else { continue };
            let kind = self.kinds[entry as usize];
            let state = self.transitions.step(frame.state, kind);
            let is_useless = state == IMPOSSIBLE
                || (!self.is_known(entry) && state == frame.state)
                || (frame.without != NONE && self.transitions.step(frame.without, kind) == state);
            if !is_useless {
                return Some((client, entry, state));
            }
        }
        None
    }
}
