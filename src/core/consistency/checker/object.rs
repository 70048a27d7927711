//! The boundary between specifications and searches.
//!
//! Searches name operations and states by numbers, so that they are compiled once and not for each specification.

use super::intern::Interner;
use super::specification::{Entry, EntryOf, HistoryOf, Specification};
use super::text::shortened;
use super::witness::Bar;
use crate::consistency::history::{ClientId, Operation};
use crate::nodes::process::Outcome;

/// An operation that took place or whose outcome is unknown.
#[derive(Clone, Copy)]
pub(super) struct Interval {
    /// Its index in the history.
    pub index: usize,
    pub client: ClientId,
    /// The positions of its invocation and of its response among all events of the history.
    pub invoked: u64,
    pub responded: Option<u64>,
}

/// A history and its specification.
pub(super) trait Object {
    /// Returns the operations that can affect the verdict, in the order of invocation.
    fn operations(&self) -> Vec<Interval>;

    /// Returns whether an operation can affect the verdict: a read without a response cannot.
    fn matters(&self, operation: &Interval) -> bool;

    /// Returns whether two operations and their responses are equal.
    fn are_equal(&self, one: usize, other: usize) -> bool;

    /// Returns the bar of an operation, without its place.
    fn bar(&self, index: usize) -> Bar;

    /// Applies operations in this order, and returns the place of the first that is impossible.
    fn replay(&self, operations: &[Interval]) -> Option<usize>;

    /// Returns a fresh machine, and the kind of each operation. Operations are of one kind if they and their responses
    /// are equal.
    fn machine(&self, operations: &[Interval]) -> (Box<dyn Machine + '_>, Vec<u32>);

    /// Returns the [order](Specification::order) in which the search tries the operations, and whether the states
    /// [grow](Specification::grows).
    fn hints(&self, operations: &[Interval]) -> (Option<Vec<u64>>, bool);

    // The methods of `Specification` with these names.
    fn key(&self, index: usize) -> Option<String>;
    fn judge(&self, operations: &[Interval]) -> Option<Result<(), Vec<usize>>>;
    fn wrote(&self, writer: &Interval, reader: &Interval) -> bool;
    fn explain(&self, operations: &[Interval], impossible: usize) -> Option<String>;
    fn explain_among(&self, operations: &[Interval], impossible: usize) -> Option<String>;
}

/// The states of an object and the transitions between them. The initial state is 0.
pub(super) trait Machine {
    /// Returns whether operations of `kind` never change the state.
    fn reads(&self, kind: u32) -> bool;

    /// Returns the state after an operation of `kind` in `state`, or [`IMPOSSIBLE`].
    fn step(&mut self, state: u32, kind: u32) -> u32;

    /// Returns whether operations of `kind` are impossible in `state` and in all later ones.
    fn is_past(&self, state: u32, kind: u32) -> bool;

    /// Returns the memory in use.
    fn bytes(&self) -> usize;
}

/// The result of an operation that is not possible in a state.
pub(super) const IMPOSSIBLE: u32 = u32::MAX;

/// The maximum length of a label, in characters.
pub(super) const LABEL: usize = 200;
/// The most operations that a witness shows.
pub(super) const SHOWN: usize = 16;

/// Returns the bars of these operations. Of many, only the last ones in `order` are shown.
pub(super) fn bars(
    object: &dyn Object,
    operations: &[usize],
    order: &[usize],
    impossible: usize,
) -> Vec<Bar> {
    let is_long = operations.len() > SHOWN;
    let order = if is_long { &order[order.len().saturating_sub(SHOWN - 1)..] } else { order };
    let mut shown: Vec<usize> = order.iter().copied().chain([impossible]).collect();
    let others = operations.iter().filter(|index| !shown.contains(index));
    shown.extend(others.take(SHOWN - shown.len()).copied().collect::<Vec<_>>());
    shown.sort_unstable();
    let bar = |&index: &usize| {
        let place = order.iter().position(|other| *other == index).map(|place| place + 1);
        Bar { place, impossible: impossible == index, ..object.bar(index) }
    };
    shown.iter().map(bar).collect()
}

/// A history with the types of its specification.
pub(super) struct Typed<'a, S: Specification> {
    pub specification: &'a S,
    pub history: &'a HistoryOf<S>,
}

impl<'a, S: Specification> Typed<'a, S> {
    fn entry(&self, interval: &Interval) -> EntryOf<'a, S> {
        let Interval { index, client, invoked, responded } = *interval;
        let Operation { ref operation, ref response, invoked: began, responded: ended, .. } =
            self.history.operations()[index];
        let response = if responded.is_some() { response.as_ref() } else { None };
        Entry { operation, response, invoked, responded, index, client, began, ended }
    }

    fn entries(&self, operations: &[Interval]) -> Vec<EntryOf<'a, S>> {
        operations.iter().map(|interval| self.entry(interval)).collect()
    }
}

impl<S: Specification> Object for Typed<'_, S> {
    fn operations(&self) -> Vec<Interval> {
        let mut intervals = Vec::with_capacity(self.history.len());
        for (index, operation) in self.history.operations().iter().enumerate() {
            let (client, invoked) = (operation.client, operation.invoked.order);
            let responded = operation.responded.map(|moment| moment.order);
            let interval = Interval { index, client, invoked, responded };
            if operation.outcome != Outcome::Failed && self.matters(&interval) {
                intervals.push(interval);
            }
        }
        intervals
    }

    fn matters(&self, operation: &Interval) -> bool {
        let operations = self.history.operations();
        operation.responded.is_some()
            || !self.specification.reads(&operations[operation.index].operation, None)
    }

    fn are_equal(&self, one: usize, other: usize) -> bool {
        let [one, other] = [one, other].map(|index| &self.history.operations()[index]);
        one.operation == other.operation && one.response == other.response
    }

    fn bar(&self, index: usize) -> Bar {
        let Operation { client, ref operation, ref response, invoked, responded, .. } =
            self.history.operations()[index];
        let label = shortened(&self.specification.describe(operation, response.as_ref()), LABEL);
        Bar { client, label, invoked, responded, place: None, impossible: false }
    }

    fn replay(&self, operations: &[Interval]) -> Option<usize> {
        let mut state = self.specification.initial();
        for (place, interval) in operations.iter().enumerate() {
            let entry = self.entry(interval);
            match self.specification.step(&state, entry.operation, entry.response) {
                Some(next) => state = next,
                None => return Some(place),
            }
        }
        None
    }

    fn machine(&self, operations: &[Interval]) -> (Box<dyn Machine + '_>, Vec<u32>) {
        let mut machine = TypedMachine {
            specification: self.specification,
            states: Interner::default(),
            kinds: Interner::default(),
            bytes: 0,
        };
        machine.states.number(self.specification.initial());
        let mut kinds = Vec::with_capacity(operations.len());
        for interval in operations {
            let entry = self.entry(interval);
            kinds.push(machine.kinds.number((entry.operation, entry.response)).0);
        }
        (Box::new(machine), kinds)
    }

    fn key(&self, index: usize) -> Option<String> {
        self.specification.key(&self.history.operations()[index].operation)
    }

    fn judge(&self, operations: &[Interval]) -> Option<Result<(), Vec<usize>>> {
        self.specification.judge(&self.entries(operations))
    }

    fn wrote(&self, writer: &Interval, reader: &Interval) -> bool {
        self.specification.wrote(&self.entry(writer), &self.entry(reader))
    }

    fn explain(&self, operations: &[Interval], impossible: usize) -> Option<String> {
        self.specification.explain(&self.entries(operations), impossible)
    }

    fn explain_among(&self, operations: &[Interval], impossible: usize) -> Option<String> {
        self.specification.explain_among(&self.entries(operations), impossible)
    }

    fn hints(&self, operations: &[Interval]) -> (Option<Vec<u64>>, bool) {
        let entries = self.entries(operations);
        (self.specification.order(&entries), self.specification.grows(&entries))
    }
}

struct TypedMachine<'a, S: Specification> {
    specification: &'a S,
    states: Interner<S::State>,
    kinds: Interner<(&'a S::Operation, Option<&'a S::Response>)>,
    /// The memory that the states own.
    bytes: usize,
}

impl<S: Specification> Machine for TypedMachine<'_, S> {
    fn reads(&self, kind: u32) -> bool {
        let (operation, response) = *self.kinds.get(kind);
        self.specification.reads(operation, response)
    }

    fn step(&mut self, state: u32, kind: u32) -> u32 {
        let (operation, response) = *self.kinds.get(kind);
        match self.specification.step(self.states.get(state), operation, response) {
            None => IMPOSSIBLE,
            Some(_) if self.reads(kind) => state,
            Some(next) => {
                let bytes = self.specification.bytes(&next);
                let (number, is_new) = self.states.number(next);
                self.bytes += if is_new { bytes } else { 0 };
                number
            }
        }
    }

    fn is_past(&self, state: u32, kind: u32) -> bool {
        let (operation, response) = *self.kinds.get(kind);
        response
            .is_some_and(|response| self.specification.is_past(self.states.get(state), operation, response))
    }

    fn bytes(&self) -> usize {
        self.bytes + self.states.bytes()
    }
}
