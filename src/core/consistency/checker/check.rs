//! The checks for linearizability and for sequential consistency.

use super::intern::Interner;
use super::minimize::{Order, minimize};
use super::object::{Interval, Object, Typed};
use super::specification::{HistoryOf, Specification};
use super::verdict::{Budget, Decision, Explained, Progress, Spent, Verdict};
use super::{search, sequential};
use crate::base::sort::order;
use std::collections::VecDeque;

/// The step limit for the first attempt at each key, if there are several.
const QUICK_STEPS: u64 = 100_000;

/// Checks whether `history` is linearizable.
pub fn linearizable<S: Specification>(spec: &S, history: &HistoryOf<S>, budget: &Budget<'_>) -> Verdict {
    check(&Typed { specification: spec, history }, Order::RealTime, budget, false)
}

/// Checks the history of a run. With `skips_minimizing`, a witness is not reduced.
pub(crate) fn check_run<S: Specification>(
    spec: &S,
    history: &HistoryOf<S>,
    order: Order,
    skips_minimizing: bool,
) -> Verdict {
    check(&Typed { specification: spec, history }, order, &Budget::default(), skips_minimizing)
}

/// Returns whether `history` is linearizable, or `None` if that is unknown. Faster than [`linearizable`] because it
/// makes no witness.
pub fn is_linearizable<S: Specification>(
    spec: &S,
    history: &HistoryOf<S>,
    budget: &Budget<'_>,
) -> Option<bool> {
    match decide_all(&Typed { specification: spec, history }, budget).0 {
        Decision::Holds => Some(true),
        Decision::Violated(_) => Some(false),
        Decision::Unknown(_) => None,
    }
}

/// Checks whether `history` is sequentially consistent.
///
/// Unlike linearizability this is not local: each object can be sequentially consistent when all together are not.
pub fn sequentially_consistent<S: Specification>(
    spec: &S,
    history: &HistoryOf<S>,
    budget: &Budget<'_>,
) -> Verdict {
    check(&Typed { specification: spec, history }, Order::Program, budget, false)
}

fn check(object: &dyn Object, order: Order, budget: &Budget<'_>, skips_minimizing: bool) -> Verdict {
    let (decision, operations) = match order {
        Order::RealTime => decide_all(object, budget),
        Order::Program => decide_sequential(object, budget),
    };
    match decision {
        Decision::Holds => Verdict::Holds,
        Decision::Violated(explained) => {
            let witness = minimize(object, &operations, explained, order, budget, skips_minimizing);
            Verdict::Violated(Box::new(witness))
        }
        Decision::Unknown(progress) => Verdict::Unknown(progress),
    }
}

/// Decides whether the history is sequentially consistent. If it is not, returns operations that show it.
fn decide_sequential(object: &dyn Object, budget: &Budget<'_>) -> (Decision, Vec<Interval>) {
    let search =
        |operations: &[Interval], budget: &Budget<'_>| sequential::run(object, operations, budget, None);
    let parts = by_key(object);
    if parts.len() > 1 {
        // A violation of one key is found sooner. Half of the budget remains for all together.
        let half = Budget { steps: budget.steps / 2, ..*budget };
        let (decision, operations) = decide_parts(parts, &half, &search);
        if let Decision::Violated(_) | Decision::Unknown(Progress { spent: Spent::Patience, .. }) = decision {
            return (decision, operations);
        }
    }
    let operations = object.operations();
    let (decision, _) = search(&operations, budget);
    (decision, operations)
}

/// Returns the operations of each key, or all together if some operation has no key. The smallest part comes first,
/// because a violation of it is found soonest.
fn by_key(object: &dyn Object) -> Vec<Vec<Interval>> {
    let operations = object.operations();
    let (mut keys, mut parts) = (Interner::default(), Vec::new());
    for operation in &operations {
        let Some(key) = object.key(operation.index) else { return vec![operations] };
        let (number, is_new) = keys.number(key);
        if is_new {
            parts.push(Vec::new());
        }
        parts[number as usize].push(*operation);
    }
    let rank = |part: usize| (parts[part].len(), keys.get(part as u32));
    let by_len = order(parts.len(), &|one, other| rank(one).cmp(&rank(other)));
    by_len.into_iter().map(|part| std::mem::take(&mut parts[part])).collect()
}

/// Decides whether the history is linearizable. If it is not, returns the operations of a key that shows it.
fn decide_all(object: &dyn Object, budget: &Budget<'_>) -> (Decision, Vec<Interval>) {
    decide_parts(by_key(object), budget, &|operations, budget| decide(object, operations, budget))
}

/// Decides about some operations, and returns how many steps it took.
type Decide<'d> = dyn Fn(&[Interval], &Budget<'_>) -> (Decision, u64) + 'd;

/// Decides parts of a history until one is violated, and returns its operations.
///
/// Parts that take long are tried again after all others, and the first timeout ends the check. So the time limit
/// decides whether a violation is found, but not which one.
fn decide_parts(
    parts: Vec<Vec<Interval>>,
    budget: &Budget<'_>,
    decide: &Decide<'_>,
) -> (Decision, Vec<Interval>) {
    let limit = if parts.len() == 1 { u64::MAX } else { QUICK_STEPS };
    let mut queue: VecDeque<_> = parts.into_iter().map(|operations| (operations, limit)).collect();
    let (mut steps_left, mut unknown) = (budget.steps, None);
    while let Some((operations, limit)) = queue.pop_front() {
        let parts_left = queue.len() as u64 + 1;
        let share_of = |steps: u64| steps / parts_left;
        let share = share_of(steps_left).clamp(1, limit);
        let (decision, steps) = decide(&operations, &Budget { steps: share, ..*budget });
        steps_left = steps_left.saturating_sub(steps);
        match decision {
            Decision::Holds => {}
            Decision::Violated(_) => return (decision, operations),
            Decision::Unknown(Progress { spent: Spent::Steps, .. }) if share_of(steps_left) > share => {
                queue.push_back((operations, u64::MAX));
            }
            Decision::Unknown(Progress { spent: Spent::Patience, .. }) => return (decision, Vec::new()),
            Decision::Unknown(_) => unknown = unknown.or(Some(decision)),
        }
    }
    (unknown.unwrap_or(Decision::Holds), Vec::new())
}

/// Decides whether the operations of one key are linearizable, and returns the number of steps that this took.
fn decide(object: &dyn Object, operations: &[Interval], budget: &Budget<'_>) -> (Decision, u64) {
    let follows = |pair: &[Interval]| pair[0].responded.is_some_and(|end| end < pair[1].invoked);
    let is_complete = operations.last().is_none_or(|last| last.responded.is_some());
    if is_complete && operations.windows(2).all(follows) {
        // No operations overlap, so there is only one order.
        let impossible = object.replay(operations);
        let explained = |responses| Explained { responses, is_last: true, suspect: None };
        let decision = impossible.map_or(Decision::Holds, |place| Decision::Violated(explained(place)));
        return (decision, operations.len() as u64);
    }
    search::decide(object, operations, budget)
}
