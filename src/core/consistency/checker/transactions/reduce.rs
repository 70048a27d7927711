//! Reduces a history that has no valid order to a few steps that have none.

use super::anomaly::Anomaly;
use super::decide::{Decision, decide};
use super::numbered::Numbered;
use super::{Action, Isolation, Step, TransactionHistory};
use crate::base::sorted::LargeSet;
use crate::consistency::checker::object::SHOWN;
use crate::consistency::checker::verdict::Budget;
use crate::consistency::history::Datum;
use std::ops::Range;

/// The steps that go into a better witness, once the verdict is known.
const EXTRA_STEPS: u64 = 100_000;

/// Returns a small anomaly of a level below `violated`, if a short search finds one. Otherwise a read skew that also contradicts
/// real time would look like a mere stale read.
pub(super) fn weaker_anomaly(
    numbered: &Numbered<'_>,
    violated: Isolation,
    budget: &Budget<'_>,
) -> Option<(Isolation, Anomaly)> {
    let level = match violated {
        _ if !numbered.has_registers() => return None,
        Isolation::StrictSerializable => Isolation::Serializable,
        Isolation::Serializable => Isolation::Snapshot,
        _ => return None,
    };
    let (budget, mut steps) = (Budget { steps: budget.steps.min(EXTRA_STEPS), ..*budget }, 0);
    let Decision::NoOrder = decide(numbered, level, &budget, &mut steps) else { return None };
    Some(reduce(numbered.history, level, &budget, steps)).filter(|(_, it)| it.transactions.len() <= SHOWN)
}

/// Returns a small part without a valid order, and the weakest level that it violates. The search has taken `steps`.
pub(super) fn reduce(
    history: &TransactionHistory,
    isolation: Isolation,
    budget: &Budget<'_>,
    mut steps: u64,
) -> (Isolation, Anomaly) {
    // A part that is much harder than the whole must not use up the budget.
    let per_part = 2 * steps + 10_000;
    let is_violated = |part: &TransactionHistory, level, steps: &mut u64| {
        let budget = Budget { steps: budget.steps.min(*steps + per_part), ..*budget };
        let decision = Numbered::new(part).map(|part| decide(&part, level, &budget, steps));
        *steps += part.len() as u64;
        matches!(decision, Ok(Decision::NoOrder | Decision::Anomaly(..)))
    };
    let is_over = |steps| steps >= budget.steps || budget.stop.is_some_and(|stop| stop());

    let mut part = history.map(|it| Some((it.response.as_ref().unwrap_or(&it.operation).clone(), None)));
    let mut size = all_steps(&part).count();
    while size > 1 {
        size = size.div_ceil(2);
        for start in (0..all_steps(&part).count()).step_by(size).rev() {
            if is_over(steps) {
                break;
            }
            let smaller = without(&part, start..start + size);
            if is_violated(&smaller, isolation, &mut steps) {
                part = smaller;
            }
        }
    }

    let mut weaker =
        [Isolation::Snapshot, Isolation::Serializable].into_iter().filter(|level| *level < isolation);
    let level = weaker.find(|level| is_violated(&part, *level, &mut steps)).unwrap_or(isolation);
    (level, describe(history, &part, level))
}

fn all_steps(part: &TransactionHistory) -> impl Iterator<Item = &Step> {
    part.operations().iter().flat_map(|it| &it.operation)
}

/// Removes steps, and the values that they wrote from all reads. So each valid order of `part` is valid for the result.
fn without(part: &TransactionHistory, range: Range<usize>) -> TransactionHistory {
    let removed = all_steps(part).take(range.end).skip(range.start);
    let writes = removed.filter(|step| step.action != Action::Read);
    let writes: LargeSet<_> =
        writes.map(|step| (step.action == Action::Append, &step.key, &step.value)).collect();

    let remainder = |step: &Step| match step.value.list() {
        _ if step.action != Action::Read => Some(step.clone()),
        _ if writes.contains(&(false, &step.key, &step.value)) => None,
        None => Some(step.clone()),
        Some(list) => {
            let kept = list.iter().filter(|element| !writes.contains(&(true, &step.key, element)));
            Some(Step::read(step.key.clone(), Datum::List(kept.cloned().collect())))
        }
    };
    let mut numbers = 0..;
    part.map(|transaction| {
        let kept =
            transaction.operation.iter().zip(&mut numbers).filter(|(_, number)| !range.contains(number));
        let steps: Vec<Step> = kept.filter_map(|(step, _)| remainder(step)).collect();
        (!steps.is_empty()).then_some((steps, None))
    })
}

fn describe(history: &TransactionHistory, part: &TransactionHistory, level: Isolation) -> Anomaly {
    let mut clauses = Vec::new();
    for (number, transaction) in (1..=SHOWN).zip(part.operations()) {
        let steps: Vec<String> = transaction.operation.iter().map(Step::describe_past).collect();
        clauses.push(format!("T{number} {}", steps.join(" and ")));
    }
    if part.len() > SHOWN {
        clauses.push(format!("and so on, until T{}", part.len()));
    }
    let condition = match level {
        Isolation::Snapshot => "of commits and snapshots",
        Isolation::StrictSerializable => "that respects real time",
        _ => "of the transactions",
    };
    let reason = format!("{}; no order {condition} explains these reads", clauses.join("; "));

    let index = |invoked| history.operations().partition_point(|it| it.invoked < invoked) as u32;
    let transactions = part.operations().iter().map(|it| index(it.invoked)).collect();
    Anomaly { name: "conflicting version orders".to_string(), reason, transactions }
}
