//! Makes a [`Witness`]: reduces a history to a small part that is still not consistent.
//!
//! Removing an operation must not create a new violation, as removing a write and keeping its read would. So an
//! operation is removed only if the history is still violated when the operation may take effect at any time or
//! never, or if an equal, later operation stays. And the rest must be consistent without the last response, so that
//! the witness contains everything that conflicts with this response.
//!
//! That takes many attempts, so long histories are shortened first: to a [conflict](super::Specification::judge) that the
//! specification names, or to a [late start](super::late_start).

use super::object::{Interval, Object, bars};
use super::verdict::{Budget, Decision, Explained};
use super::witness::{Bar, Witness};
use super::{search, sequential};
use std::cell::Cell;

/// The steps for making a witness: for the reduction, for one prefix, and for one attempt to remove operations. They do not
/// depend on the budget of the check, so that a history has the same witness each time, unless the time limit ends the
/// reduction.
const STEPS: u64 = 1_000_000;
const PREFIX: u64 = 50_000;
pub(super) const ATTEMPT: u64 = 10_000;
/// How many steps for each operation find an order, if there is one, and how many find the shortest violated prefix.
const STEPS_EACH: u64 = 8;
const PREFIXES_EACH: u64 = 32;
/// The length from which single operations are no longer removed: each attempt takes time in proportion to the length.
pub(super) const LONG: usize = 4_000;
/// How often an earlier conflict is looked for. Specifications name an early one, so that a few rounds are enough.
const ROUNDS: usize = 8;

/// Which operations must keep their order.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Order {
    /// Those that do not overlap: linearizability.
    RealTime,
    /// Those of one client: sequential consistency.
    Program,
}

/// A violated part of a history.
struct Part {
    operations: Vec<Interval>,
    /// The response that violates it.
    end: u64,
    /// Whether the history is certainly consistent before this response.
    is_exact: bool,
}

/// Returns the witness for operations that are not consistent. `explained` says how many responses, from the first, are.
/// With `skips_minimizing`, it has the same impossible response, but keeps operations that are not needed.
pub(super) fn minimize(
    object: &dyn Object,
    operations: &[Interval],
    explained: Explained,
    order: Order,
    budget: &Budget<'_>,
    skips_minimizing: bool,
) -> Witness {
    let minimizer = Minimizer { object, order, budget, steps_left: Cell::new(STEPS) };
    let mut responses: Vec<u64> = operations.iter().filter_map(|operation| operation.responded).collect();
    responses.sort_unstable();
    let part = minimizer.conflict(operations).unwrap_or_else(|| {
        let (explained, is_exact) = minimizer.consistent_prefix(operations, &responses, explained);
        let end = responses.get(explained).copied().unwrap_or(u64::MAX);
        let prefix = minimizer.prefix(operations, end);
        let is_linear = is_exact && order == Order::RealTime;
        let late = if is_linear { minimizer.start_late(&prefix, end) } else { None };
        Part { operations: late.unwrap_or(prefix), end, is_exact }
    });
    let Part { end, is_exact, .. } = part;
    let smallest = if skips_minimizing { part.operations } else { minimizer.reduce(part) };
    let last = position(&smallest, end);
    let impossible = smallest[last].index;
    let found = minimizer.order_of_others(&smallest, last);
    let (sentence, valid_order) = match order {
        Order::RealTime => {
            let all = minimizer.prefix(operations, end);
            let sentence = object.explain_among(&all, position(&all, end));
            (sentence.or_else(|| object.explain(&smallest, last)), "linearization")
        }
        Order::Program => (None, "sequentially consistent order"),
    };
    let sentence = sentence.unwrap_or_else(|| {
        let Bar { client, label, responded, .. } = object.bar(impossible);
        let when = responded.map(|moment| format!(" at {moment}")).unwrap_or_default();
        format!("{}: {label}{when}, which no {valid_order} allows", client.label())
    });
    let order: Vec<usize> = found.iter().map(|operation| operation.index).collect();
    let operations: Vec<usize> = smallest.iter().map(|operation| operation.index).collect();
    let bars = bars(object, &operations, &order, impossible);
    let explained = responses.partition_point(|response| *response < end);
    let (prefix, responses) = (is_exact.then_some(explained), responses.len());
    Witness { sentence, operations, impossible, order, prefix, responses, bars }
}

/// Returns the place of the operation whose response is the event `end`.
pub(super) fn position(operations: &[Interval], end: u64) -> usize {
    operations.iter().position(|operation| operation.responded == Some(end)).unwrap_or(0)
}

pub(super) struct Minimizer<'s> {
    pub object: &'s dyn Object,
    order: Order,
    budget: &'s Budget<'s>,
    steps_left: Cell<u64>,
}

impl Minimizer<'_> {
    fn budget(&self, steps: u64) -> Budget<'_> {
        Budget { steps, ..*self.budget }
    }

    /// Returns whether the steps for the witness are used up, or the time of the check is over.
    pub(super) fn is_over(&self) -> bool {
        self.steps_left.get() == 0 || self.budget.stop.is_some_and(|stop| stop())
    }

    /// Decides a part of the history within this many steps.
    pub(super) fn decide(&self, operations: &[Interval], steps: u64) -> Decision {
        let budget = self.budget(steps.min(self.steps_left.get()));
        let (decision, steps) = match self.order {
            Order::RealTime => search::decide(self.object, operations, &budget),
            Order::Program => sequential::run(self.object, operations, &budget, None),
        };
        self.steps_left.set(self.steps_left.get().saturating_sub(steps + operations.len() as u64));
        decision
    }

    /// Returns a valid order of all operations but the one at `last`, as far as one is found.
    pub(super) fn order_of_others(&self, operations: &[Interval], last: usize) -> Vec<Interval> {
        let mut others = operations.to_vec();
        others.remove(last);
        let (mut found, budget) = (Vec::new(), self.budget(PREFIX + STEPS_EACH * others.len() as u64));
        match self.order {
            Order::RealTime => search::run(self.object, &others, &budget, Some(&mut found)),
            Order::Program => sequential::run(self.object, &others, &budget, Some(&mut found)),
        };
        found.into_iter().map(|number| others[number as usize]).collect()
    }

    /// Returns the first few operations that contradict each other, with those that wrote what they read, if the
    /// specification can name them.
    fn conflict(&self, operations: &[Interval]) -> Option<Part> {
        if self.order == Order::Program {
            return None;
        }
        let (mut rest, mut first, mut is_exact) = (operations.to_vec(), None, false);
        for _ in 0..ROUNDS {
            let places = match self.object.judge(&rest) {
                Some(Err(places)) => places,
                judged => {
                    is_exact = judged.is_some();
                    break;
                }
            };
            let found: Vec<Interval> = places.iter().map(|place| rest[*place]).collect();
            let Some(end) = found.iter().filter_map(|operation| operation.responded).max() else { break };
            let before = self.prefix(&rest, end - 1);
            first = Some((std::mem::replace(&mut rest, before), found, end));
            if self.is_over() {
                break;
            }
        }
        let (mut operations, found, end) = first?;
        operations.retain(|one| {
            let wrote =
                |other: &Interval| other.responded > Some(one.invoked) && self.object.wrote(one, other);
            found.iter().any(|other| other.index == one.index || wrote(other))
        });
        is_exact |= rest.len() <= LONG && matches!(self.decide(&rest, PREFIX), Decision::Holds);
        Some(Part { operations, end, is_exact })
    }

    /// Returns how many responses precede the one that ends a violated prefix, and whether these are certainly
    /// consistent. Otherwise some shorter prefix may be violated, too.
    fn consistent_prefix(
        &self,
        operations: &[Interval],
        responses: &[u64],
        known: Explained,
    ) -> (usize, bool) {
        if known.is_last {
            return (known.responses, true);
        }
        self.steps_left.set(STEPS + PREFIXES_EACH * operations.len() as u64);
        let (mut explained, mut is_exact, mut violated) = (known.responses, true, responses.len());
        let suspect = known.suspect.map(|suspect| responses.partition_point(|response| *response < suspect));
        let guesses = suspect.into_iter().flat_map(|before| [before, before + 1]);
        let mut guesses = [explained + 1].into_iter().chain(guesses);
        // Every prefix of a consistent history is consistent. The first steps are short, because a search fails soon after
        // the last response that it explains.
        let mut step = 1;
        while violated - explained > 1 && !self.is_over() {
            let guess = guesses.find(|guess| (explained + 1..violated).contains(guess));
            let middle = guess.unwrap_or(explained.saturating_add(step).min((explained + violated) / 2));
            let steps = PREFIX + STEPS_EACH * middle as u64;
            match self.decide(&self.prefix(operations, responses[middle - 1]), steps) {
                Decision::Violated(_) => (violated, step) = (middle, usize::MAX),
                decision => (explained, is_exact) = (middle, matches!(decision, Decision::Holds)),
            }
            step = step.saturating_mul(2);
        }
        self.steps_left.set(STEPS);
        (violated - 1, is_exact && violated - explained == 1)
    }

    /// Removes the operations that are not needed.
    fn reduce(&self, part: Part) -> Vec<Interval> {
        let Part { operations, end, is_exact } = part;
        let only = [operations[position(&operations, end)]];
        let is_violated =
            |operations: &[Interval]| matches!(self.decide(operations, ATTEMPT), Decision::Violated(_));
        if operations.len() > LONG
            || (operations.len() > 1 && is_violated(&self.loosened(&operations, &only)))
        {
            // The response needs operations that are not in the part.
            return operations;
        }
        let smallest = self.remove_operations(&operations, end, is_exact, false);
        // Each removed operation can be unable to explain the response alone, and all of them able to.
        if matches!(self.decide(&self.loosened(&operations, &smallest), ATTEMPT), Decision::Holds) {
            return self.remove_operations(&operations, end, is_exact, true);
        }
        smallest
    }

    /// Returns the operations invoked before the event `end`, with the responses up to it. If only the order of each
    /// client counts, a client may read what another writes later, so later operations stay, unconstrained.
    fn prefix(&self, operations: &[Interval], end: u64) -> Vec<Interval> {
        let mut prefix = operations.to_vec();
        if self.order == Order::RealTime {
            prefix.retain(|operation| operation.invoked < end);
        }
        for operation in &mut prefix {
            if operation.responded.is_some_and(|responded| responded > end) {
                operation.responded = None;
                if self.order == Order::Program {
                    operation.invoked = 0;
                }
            }
        }
        self.relevant(prefix)
    }

    /// Drops the operations that no longer matter.
    fn relevant(&self, mut operations: Vec<Interval>) -> Vec<Interval> {
        operations.retain(|operation| self.object.matters(operation));
        operations
    }

    /// Returns the operations, of which all but `kept` may take effect at any time or never.
    fn loosened(&self, operations: &[Interval], kept: &[Interval]) -> Vec<Interval> {
        let mut loosened = operations.to_vec();
        let is_kept =
            |operation: &Interval| kept.binary_search_by_key(&operation.index, |it| it.index).is_ok();
        for operation in loosened.iter_mut().filter(|operation| !is_kept(operation)) {
            (operation.invoked, operation.responded) = (0, None);
        }
        self.relevant(loosened)
    }

    /// Removes operations, but not the one that responds at `end`. If `is_exact`, the rest without this response must
    /// stay consistent. If `together`, it must also be violated when all removed operations may take effect, which takes longer.
    ///
    /// Reads go before changes and late operations before early ones, because nothing that stays depends on them then. The
    /// operation that wrote what the response shows stays.
    fn remove_operations(&self, all: &[Interval], end: u64, is_exact: bool, together: bool) -> Vec<Interval> {
        let mut operations = all.to_vec();
        let impossible = all[position(all, end)];
        let writer = all.iter().filter(|operation| self.object.wrote(operation, &impossible));
        let writer = writer.max_by_key(|writer| (writer.responded.is_some(), writer.invoked));
        let writer = writer.map(|writer| writer.index);
        for only_reads in [true, false] {
            let is_candidate = |operation: &&Interval| {
                let unseen = Interval { responded: None, ..**operation };
                operation.responded != Some(end)
                    && Some(operation.index) != writer
                    && !(only_reads && self.object.matters(&unseen))
            };
            let mut candidates: Vec<usize> =
                operations.iter().filter(is_candidate).map(|operation| operation.index).collect();
            // Large groups are tried first.
            let mut size = candidates.len();
            while size > 0 {
                let (mut group_end, mut changed) = (candidates.len(), false);
                while group_end > 0 && !self.is_over() {
                    let group = group_end.saturating_sub(size)..group_end;
                    group_end = group.start;
                    let others = if together { all } else { &operations };
                    let group_of = &candidates[group.clone()];
                    if let Some(rest) = self.without(&operations, group_of, others, end, is_exact) {
                        operations = rest;
                        candidates.drain(group);
                        changed = true;
                    }
                }
                // Removing one operation can make another one removable.
                size = if size == 1 && changed { 1 } else { size / 2 };
            }
        }
        operations
    }

    /// Returns the operations without those of a group, given by their indices, unless the group is needed. Of `others`, those
    /// that do not stay may take effect at any time.
    fn without(
        &self,
        operations: &[Interval],
        group: &[usize],
        others: &[Interval],
        end: u64,
        is_exact: bool,
    ) -> Option<Vec<Interval>> {
        let is_removed = |operation: &Interval| group.binary_search(&operation.index).is_ok();
        let rest: Vec<Interval> =
            operations.iter().filter(|operation| !is_removed(operation)).copied().collect();
        let decision = if group.len() == 1 && self.has_later_equal(operations, group[0]) {
            self.decide(&rest, ATTEMPT)
        } else {
            self.decide(&self.loosened(others, &rest), ATTEMPT)
        };
        let allows_the_others = || {
            let mut others = rest.clone();
            others[position(&rest, end)].responded = None;
            matches!(self.decide(&self.relevant(others), ATTEMPT), Decision::Holds)
        };
        let is_removable = matches!(decision, Decision::Violated(_)) && (!is_exact || allows_the_others());
        is_removable.then_some(rest)
    }

    /// Returns whether an equal operation began and ended later. It can stand in for the one with this index.
    fn has_later_equal(&self, operations: &[Interval], index: usize) -> bool {
        let Some(one) = operations.iter().find(|operation| operation.index == index) else { return false };
        one.responded.is_some()
            && operations.iter().any(|other| {
                other.invoked > one.invoked
                    && other.responded > one.responded
                    && self.object.are_equal(one.index, other.index)
            })
    }
}
