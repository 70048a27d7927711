//! What must be true of the answers.

use super::seen::{Asked, Seen, at, may_affect};
use super::workload::Workload;
use super::{Test, kafka, lock, window};
use crate::history::{ClientEvent, judge};
use netsplit::check::Promise;
use netsplit::checker::Verdict;
use netsplit::checker::files::{CannotCheck, Consistency};
use netsplit::checker::history::History;
use netsplit::process::Outcome;
use netsplit::process::sorted::{LargeMap, LargeSet, Map};
use serde_json::Value;

/// Returns what a workload promises.
pub(super) fn promises(test: &Test) -> Vec<Promise<'static>> {
    let promise = |name: &str, holds: fn(&Seen<'_>) -> Verdict| {
        let test = test.clone();
        Promise::of_run(name, move |history: &History<ClientEvent, ClientEvent>, healed, end| {
            holds(&Seen { test: &test, history, all: history.operations(), healed, end })
        })
    };
    let isolation = format!("transactions are {}", test.consistency.name());
    let mut promises = vec![match test.workload {
        Workload::Echo => promise("nodes answer with what they get", echo),
        Workload::UniqueIds => promise("no id comes twice", unique_ids),
        Workload::Broadcast | Workload::GSet => promise("in the end, each node has everything", everything),
        Workload::GCounter | Workload::PnCounter => promise("in the end, each node has the sum", sum),
        Workload::Kafka => promise("logs lose, repeat and reorder nothing", kafka::logs),
        Workload::LinKv => {
            promise("the store is linearizable", |seen| recorded(seen, "cas-register", None, true))
        }
        Workload::TxnListAppend | Workload::TxnRwRegister => promise(&isolation, |seen| {
            recorded(seen, "transactions", Some(Consistency::Isolation(seen.test.consistency)), false)
        }),
        Workload::ShardedKv => promise("the store is linearizable", sharded),
        Workload::Election => promise("a term has one leader", one_leader),
        Workload::Lock => promise("tokens grow", lock::tokens_grow),
    }];
    if test.workload == Workload::Lock {
        promises.push(promise("the lock has one holder", lock::one_holder));
        promises.push(promise("old tokens are refused", lock::fenced));
    }
    promises.push(promise("requests of each kind succeed", some_succeed));
    if test.workload.reads_last() {
        promises.push(promise("nodes answer the last reads", last_reads_succeed));
    }
    if !test.must_answer.is_empty() {
        promises.push(promise("nodes answer when they can", window::answered));
    }
    if test.availability.millionths() > 0 {
        let name = format!("{} % of the requests succeed", f64::from(test.availability) * 100.0);
        promises.push(promise(&name, available));
    }
    promises
}

fn recorded(
    seen: &Seen<'_>,
    specification: &str,
    consistency: Option<Consistency>,
    has_keys: bool,
) -> Verdict {
    judge(seen.history, specification, consistency, has_keys).unwrap_or_else(|error| match error {
        CannotCheck::Asked(what) => Verdict::violated(what),
        CannotCheck::File(error) => Verdict::violated(error.what),
    })
}

/// Moving a key changes no value, so the checker does not get the moves.
fn sharded(seen: &Seen<'_>) -> Verdict {
    let history = &seen.history.map(|asked| {
        (asked.operation.f() != "move").then(|| (asked.operation.clone(), asked.response.clone()))
    });
    recorded(&Seen { history, all: history.operations(), ..*seen }, "cas-register", None, true)
}

fn one_leader(seen: &Seen<'_>) -> Verdict {
    let mut leaders = Map::new();
    for (index, asked, answer) in seen.done("leader") {
        let (term, leader) = (answer[0].as_u64().unwrap_or(0), answer[1].as_str().unwrap_or_default());
        let (other, named) = leaders.entry(term).or_insert((index, leader.to_string()));
        if named != leader {
            let first = &seen.all[*other];
            let earlier = format!("{} had named {named} at {}", seen.server(first), at(first));
            let claim = format!("{} names {leader} as the leader of term {term}", seen.server(asked));
            let sentence = format!("{claim} at {}, but {earlier}", at(asked));
            return seen.violated(sentence, &[*other], index);
        }
    }
    Verdict::Holds
}

fn echo(seen: &Seen<'_>) -> Verdict {
    if let Some(index) = seen.all.iter().position(|asked| asked.outcome == Outcome::Failed) {
        let (node, text) = (seen.server(&seen.all[index]), seen.all[index].operation.value());
        return seen.violated(format!("{node} answers {text} with an error"), &[], index);
    }

    let wrong = seen.done("echo").find(|(_, asked, answer)| asked.operation.value() != *answer);
    let Some((index, asked, answer)) = wrong else { return Verdict::Holds };
    let sentence = format!("{} answers {answer} to {}", seen.server(asked), asked.operation.value());
    seen.violated(sentence, &[], index)
}

fn unique_ids(seen: &Seen<'_>) -> Verdict {
    let mut owners = LargeMap::new();
    for (index, asked, id) in seen.done("generate") {
        if let Some(other) = owners.insert(id.to_string(), index) {
            let first = &seen.all[other];
            let earlier = format!("{} had made at {}", seen.server(first), at(first));
            let sentence =
                format!("{} makes the id {id} at {}, which {earlier}", seen.server(asked), at(asked));
            return seen.violated(sentence, &[other], index);
        }
    }
    Verdict::Holds
}

fn everything(seen: &Seen<'_>) -> Verdict {
    let added: Vec<_> = seen.done("broadcast").chain(seen.done("add")).collect();
    for (read, asked, elements) in seen.last_reads() {
        let elements: LargeSet<String> =
            elements.as_array().into_iter().flatten().map(Value::to_string).collect();
        let is_missing = |(_, _, element): &&(usize, &Asked, Value)| !elements.contains(&element.to_string());
        let missing: Vec<_> = added.iter().filter(is_missing).collect();
        if let Some((add, accepted, element)) = missing.first() {
            let more = match missing.len() - 1 {
                0 => String::new(),
                more => format!(" (and {more} more)"),
            };
            let last = format!("the last read of {}, at {}", seen.server(asked), at(asked));
            let earlier = format!("{} had accepted at {}", seen.server(accepted), at(accepted));
            let sentence = format!("{last}, lacks {element}{more}, which {earlier}");
            return seen.violated(sentence, &[*add], read);
        }
    }
    nothing_else(seen)
}

/// Without this rule, a node could answer each read with all numbers.
fn nothing_else(seen: &Seen<'_>) -> Verdict {
    let adds = seen.possible("broadcast").chain(seen.possible("add"));
    let adds: Map<u64, &Asked> =
        adds.filter_map(|(_, add)| Some((add.operation.value().as_u64()?, add))).collect();

    for (read, asked, elements) in seen.done("read") {
        let is_added = |element: &Value| {
            element.as_u64().and_then(|number| adds.get(&number)).is_some_and(|add| may_affect(add, asked))
        };
        if let Some(element) = elements.as_array().into_iter().flatten().find(|element| !is_added(element)) {
            let (node, time) = (seen.server(asked), at(asked));
            let sentence = format!("the read of {node} at {time} has {element}, which no node had accepted");
            return seen.violated(sentence, &[], read);
        }
    }
    Verdict::Holds
}

fn sum(seen: &Seen<'_>) -> Verdict {
    let known: i64 = seen.done("add").filter_map(|(_, _, delta)| delta.as_i64()).sum();
    let mut possible = LargeSet::from_iter([known]);
    // Each addition without an answer may have taken place.
    for (_, asked) in seen.possible("add").filter(|(_, asked)| asked.outcome == Outcome::Unknown) {
        let delta = asked.operation.value().as_i64().unwrap_or(0);
        possible.extend(possible.iter().map(|sum| sum + delta).collect::<Vec<_>>());
    }
    let wrong =
        seen.last_reads().find(|(_, _, value)| !value.as_i64().is_some_and(|sum| possible.contains(&sum)));
    let Some((read, asked, value)) = wrong else { return Verdict::Holds };
    let additions: Vec<usize> = seen.done("add").map(|(index, ..)| index).collect();
    let unknown = match (possible.first(), possible.last()) {
        (Some(least), Some(most)) if least < most => {
            format!(", and {least} to {most} with those that got no answer")
        }
        _ => String::new(),
    };
    let last = format!("the last read of {}, at {}", seen.server(asked), at(asked));
    let sentence = format!("{last}, is {value}, but the accepted additions make {known}{unknown}");
    // A drawing with more would show nothing.
    seen.violated(sentence, &additions[additions.len().saturating_sub(8)..], read)
}

/// A system that answers nothing breaks no other promise.
fn some_succeed(seen: &Seen<'_>) -> Verdict {
    let mut kinds: Map<String, Vec<usize>> = Map::new();
    for (index, asked) in seen.all.iter().enumerate() {
        let f = asked.operation.f();
        kinds.entry(format!("request of the type \"{f}\"")).or_default().push(index);
        if f == "txn" {
            // Transactions that only read, or only write, need no store.
            for step in asked.operation.value().as_array().into_iter().flatten() {
                kinds.entry(format!("transaction with a step {}", step[0])).or_default().push(index);
            }
        }
    }

    for (kind, requests) in kinds {
        let with = |outcome| requests.iter().filter(move |index| seen.all[**index].outcome == outcome);
        if with(Outcome::Ok).next().is_some() {
            continue;
        }

        // In a short run, all comparisons can fail rightly.
        let first = &seen.all[requests[0]];
        let is_excused = first.operation.f() == "cas"
            && with(Outcome::Failed).next().is_some()
            && !with(Outcome::Failed).any(|index| window::must_match(seen, *index));
        if !is_excused {
            let sentence = format!("no {kind} succeeds; the first one went to {}", seen.server(first));
            return seen.violated(sentence, &[], requests[0]);
        }
    }
    Verdict::Holds
}

/// Only the last reads show that a node has everything, so each node must complete one.
fn last_reads_succeed(seen: &Seen<'_>) -> Verdict {
    let last = || seen.all.iter().enumerate().filter(|(_, asked)| seen.is_last(asked));
    let serving: LargeSet<String> =
        last().filter(|(_, asked)| !seen.is_unserved(asked)).map(|(_, asked)| seen.server(asked)).collect();

    let unserved = last().find(|(_, asked)| !serving.contains(&seen.server(asked)));
    let Some((index, asked)) = unserved else { return Verdict::Holds };
    let node = seen.server(asked);
    let sentence = format!("{node} does not complete its last {}, at {}", asked.operation.f(), at(asked));
    seen.violated(sentence, &[], index)
}

fn available(seen: &Seen<'_>) -> Verdict {
    let all = seen.all.len();
    let count = seen.all.iter().filter(|asked| asked.outcome == Outcome::Ok).count();
    if count as u64 * 1_000_000 >= seen.test.availability.millionths() * all as u64 {
        return Verdict::Holds;
    }

    let failed = seen.all.iter().position(|asked| asked.outcome != Outcome::Ok);
    let Some(first) = failed else { return Verdict::Holds };
    let node = seen.server(&seen.all[first]);
    let f = seen.all[first].operation.f();
    let sentence = format!("{count} of {all} requests succeed; the first that does not is \"{f}\" to {node}");
    seen.violated(sentence, &[], first)
}
