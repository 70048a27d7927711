//! Levels of isolation by brute force: is there an execution in which every transaction reads what it has read?

use netsplit::checker::history::Datum;
use netsplit::checker::transactions::{Action, Isolation, Step, TransactionHistory};
use netsplit::process::Outcome;
use std::collections::BTreeMap;

/// The value of each key.
type State = BTreeMap<Datum, Datum>;

/// A transaction that took effect.
#[derive(Clone, Copy)]
struct Effect<'h> {
    steps: &'h [Step],
    began: u64,
    /// `None` if the outcome is unknown; then what it read is unknown, too.
    ended: Option<u64>,
}

/// Returns whether some execution under `isolation` explains the history.
pub fn is_possible(history: &TransactionHistory, isolation: Isolation) -> bool {
    let (mut certain, mut unknown) = (Vec::new(), Vec::new());
    for operation in history.operations() {
        let steps = operation.response.as_ref().unwrap_or(&operation.operation);
        let ended = operation.responded.map(|moment| moment.order);
        let effect = Effect { steps, began: operation.invoked.order, ended };
        match operation.outcome {
            Outcome::Ok => certain.push(effect),
            Outcome::Unknown => unknown.push(effect),
            Outcome::Failed => {}
        }
    }
    (0..1 << unknown.len()).any(|subset: u32| {
        let took_place = (0..).zip(&unknown).filter(|(place, _)| subset >> place & 1 == 1);
        let effects: Vec<Effect<'_>> =
            certain.iter().chain(took_place.map(|(_, effect)| effect)).copied().collect();
        match isolation {
            Isolation::ReadUncommitted => {
                let lists = longest(history);
                any_order(&effects, &mut Vec::new(), &|order| {
                    writes_follow_reads(order)
                        && (order.len() < effects.len() || appends_in_order(&lists, order))
                })
            }
            Isolation::ReadCommitted => any_order(&effects, &mut Vec::new(), &|order| {
                let mut states = vec![State::new()];
                order.iter().all(|effect| {
                    let is_explained = reads_committed(effect, &states);
                    states.push(after(states[states.len() - 1].clone(), effect.steps));
                    is_explained
                })
            }),
            Isolation::Snapshot => has_snapshots(&effects, &mut Vec::new(), &[State::new()]),
            Isolation::Serializable => any_order(&effects, &mut Vec::new(), &is_serial),
            Isolation::StrictSerializable => any_order(&effects, &mut Vec::new(), &|order| {
                let is_late =
                    |pair: (&Effect<'_>, &Effect<'_>)| pair.1.ended.is_some_and(|end| end < pair.0.began);
                let mut pairs =
                    (0..order.len()).flat_map(|one| (one..order.len()).map(move |other| (one, other)));
                is_serial(order) && !pairs.any(|(one, other)| is_late((&order[one], &order[other])))
            }),
        }
    })
}

/// Returns whether the transactions have an order of which `accepts` accepts every prefix.
fn any_order<'h>(
    left: &[Effect<'h>],
    order: &mut Vec<Effect<'h>>,
    accepts: &dyn Fn(&[Effect<'h>]) -> bool,
) -> bool {
    if !accepts(order) {
        return false;
    }
    left.is_empty()
        || (0..left.len()).any(|next| {
            let mut rest = left.to_vec();
            order.push(rest.remove(next));
            let found = any_order(&rest, order, accepts);
            order.pop();
            found
        })
}

fn is_serial(order: &[Effect<'_>]) -> bool {
    let mut state = State::new();
    order.iter().all(|effect| {
        let is_explained = reads(effect, &state);
        state = after(std::mem::take(&mut state), effect.steps);
        is_explained
    })
}

/// Applies steps that write.
fn after(mut state: State, steps: &[Step]) -> State {
    for Step { action, key, value } in steps {
        let old = state.get(key).and_then(Datum::list).unwrap_or_default().to_vec();
        match action {
            Action::Append => {
                state.insert(key.clone(), Datum::List([old, vec![value.clone()]].concat().into()))
            }
            Action::Write => state.insert(key.clone(), value.clone()),
            Action::Read => None,
        };
    }
    state
}

/// Returns whether a transaction reads what it has read if it runs in this state.
fn reads(effect: &Effect<'_>, state: &State) -> bool {
    effect.ended.is_none()
        || (0..effect.steps.len()).all(|place| {
            let Step { action, key, value } = &effect.steps[place];
            let state = after(state.clone(), &effect.steps[..place]);
            *action != Action::Read || state.get(key).unwrap_or(&Datum::Nil) == value
        })
}

/// Returns whether each read returns what was committed at some time before, or the transaction's own write.
fn reads_committed(effect: &Effect<'_>, states: &[State]) -> bool {
    effect.ended.is_none()
        || (0..effect.steps.len()).all(|place| {
            let Step { action, key, value } = &effect.steps[place];
            let before = &effect.steps[..place];
            let wrote = before.iter().any(|step| step.action != Action::Read && step.key == *key);
            let reads = |state: &State| after(state.clone(), before).get(key).unwrap_or(&Datum::Nil) == value;
            *action != Action::Read
                || if wrote { reads(&states[states.len() - 1]) } else { states.iter().any(reads) }
        })
}

/// Returns whether the transactions can run on snapshots. `committed` holds the states after each commit so far, and
/// `order` the transactions that made them, with the snapshots that they had read.
fn has_snapshots<'h>(left: &[Effect<'h>], order: &mut Vec<Effect<'h>>, committed: &[State]) -> bool {
    let writes = |effect: &Effect<'_>, key: &Datum| {
        effect.steps.iter().any(|step| step.action != Action::Read && step.key == *key)
    };
    left.is_empty()
        || (0..left.len()).any(|next| {
            let mut rest = left.to_vec();
            let effect = rest.remove(next);
            // The first committer wins: nobody has written its keys since the snapshot.
            let has_snapshot = (0..committed.len()).any(|snapshot| {
                let conflicts = order[snapshot..].iter().any(|other| {
                    effect.steps.iter().any(|step| writes(&effect, &step.key) && writes(other, &step.key))
                });
                !conflicts && reads(&effect, &committed[snapshot])
            });
            let state = after(committed[committed.len() - 1].clone(), effect.steps);
            order.push(effect);
            let found = has_snapshot && has_snapshots(&rest, order, &[committed, &[state]].concat());
            order.pop();
            found
        })
}

/// Returns the longest list that was read of each key, without what failed transactions appended.
fn longest(history: &TransactionHistory) -> State {
    let mut lists = State::new();
    let mut failed = Vec::new();
    for operation in history.operations() {
        if operation.outcome == Outcome::Failed {
            failed.extend(operation.operation.iter().map(|step| (&step.key, &step.value)));
        }
        for Step { key, value, .. } in operation.response.iter().flatten() {
            let length = |value: &Datum| value.list().map_or(0, <[Datum]>::len);
            if length(value) > lists.get(key).map_or(0, length) {
                lists.insert(key.clone(), value.clone());
            }
        }
    }
    for (key, list) in &mut lists {
        let elements = list.list().unwrap_or_default().iter();
        *list = Datum::List(elements.filter(|element| !failed.contains(&(key, *element))).cloned().collect());
    }
    lists
}

/// Returns whether lists grow in this order of the transactions.
fn appends_in_order(lists: &State, order: &[Effect<'_>]) -> bool {
    let end = order.iter().fold(State::new(), |state, effect| after(state, effect.steps));
    lists.iter().all(|(key, list)| {
        let end = end.get(key).and_then(Datum::list).unwrap_or_default();
        end.starts_with(list.list().unwrap_or_default())
    })
}

/// Returns whether the last transaction has written no register value that an earlier one read and then overwrote.
fn writes_follow_reads(order: &[Effect<'_>]) -> bool {
    let known: Vec<&[Step]> = order.iter().filter(|it| it.ended.is_some()).map(|it| it.steps).collect();
    let Some((last, earlier)) = known.split_last() else { return true };
    last.iter().filter(|step| step.action == Action::Write).all(|write| {
        let read = Step { action: Action::Read, ..write.clone() };
        let mut after_read = earlier.iter().flat_map(|steps| steps.iter().skip_while(|step| **step != read));
        !after_read.any(|step| step.action == Action::Write && step.key == write.key)
    })
}
