//! Times in which nodes must answer. Without them, a system could be consistent by refusing everything during faults.

use super::lock;
use super::seen::{Asked, Seen, at, began, ended};
use super::workload::Workload;
use netsplit::checker::Verdict;
use netsplit::process::Outcome;
use netsplit::process::sorted::Map;
use netsplit::simulation::time::{Time, format_span};
use serde_json::Value;
use std::time::Duration;

/// Conflicts excuse this many failed transactions that would have shown that nodes share their data.
const MAX_EXCUSED: usize = 15;

/// A time in which some nodes must answer each request of their clients that they can serve without the other nodes.
///
/// | workload | requests that must succeed |
/// |---|---|
/// | `txn-list-append`, `txn-rw-register` | those without a conflict whose keys are on these nodes; key `k` is on node `k % nodes`. Of many that read what a client of another node wrote, at least one |
/// | `lock` | `acquire`, if nobody can hold the lock; `use` and `release`, in the first half of the lease |
/// | `sharded-kv` | those for a key that certainly belongs to the group of the node; all, if no node is left out and moves have ended |
/// | `election` | all, and they must name the same leader, which is one of these nodes |
/// | others | all; `cas` may fail unless the value is certainly `from`, but needs an answer |
#[derive(Clone, Debug)]
pub struct Window {
    /// When the first request may begin.
    pub from: Duration,
    /// When the last request may begin.
    pub until: Duration,
    /// The names of the nodes.
    pub nodes: Vec<String>,
}

pub(super) fn answered(seen: &Seen<'_>) -> Verdict {
    let mut violations = seen.test.must_answer.iter().filter_map(|window| window.violation(seen));
    violations.next().unwrap_or(Verdict::Holds)
}

impl Window {
    fn contains(&self, seen: &Seen<'_>, asked: &Asked) -> bool {
        let times = Time::ZERO + self.from..=Time::ZERO + self.until;
        times.contains(&began(asked)) && self.nodes.contains(&seen.server(asked))
    }

    fn violation(&self, seen: &Seen<'_>) -> Option<Verdict> {
        let (nodes, from, until) = (self.nodes.join(", "), format_span(self.from), format_span(self.until));
        let mut first_leader = None;
        for (index, asked) in seen.all.iter().enumerate().filter(|(_, asked)| self.contains(seen, asked)) {
            let node = seen.server(asked);
            if asked.outcome != Outcome::Ok && self.is_due(seen, index) {
                let what = if asked.outcome == Outcome::Failed { "refuses" } else { "does not complete" };
                let failure = format!("{node} {what} `{:?}` at {}", asked.operation, at(asked));
                let sentence = format!("{failure}, but {nodes} must answer from {from} to {until}");
                return Some(seen.violated(sentence, &[], index));
            }
            let Some(answer) = asked.response.as_ref().filter(|answer| answer.f() == "leader") else {
                continue;
            };
            let leader = answer.value()[1].as_str().unwrap_or_default().to_string();
            let (other, expected) = first_leader.get_or_insert((index, leader.clone()));
            let (problem, others) = match self.nodes.contains(&leader) {
                false => (format!("only {nodes} can lead"), Vec::new()),
                true if leader != *expected => {
                    (format!("{expected} was named before, and nothing fails"), vec![*other])
                }
                true => continue,
            };
            let claim = format!("{node} names the leader {leader} at {}", at(asked));
            let sentence = format!("{claim}, but {problem} from {from} to {until}");
            return Some(seen.violated(sentence, &others, index));
        }
        self.shares_nothing(seen)
    }

    /// With few keys, each transaction may have a conflict. Nodes could then refuse all that need another node.
    fn shares_nothing(&self, seen: &Seen<'_>) -> Option<Verdict> {
        // For each key, the values that clients have tried to write, and on which node.
        let mut writes: Map<u64, Vec<(Value, String)>> = Map::new();
        let mut unserved = Vec::new();
        for (index, asked) in seen.all.iter().enumerate().filter(|(_, asked)| asked.operation.f() == "txn") {
            let is_expected = self.contains(seen, asked) && self.has_keys(seen, asked);
            let (node, steps) =
                (seen.server(asked), asked.response.as_ref().unwrap_or(&asked.operation).value());
            for step in steps.as_array()? {
                let (written, value) = (writes.entry(step[1].as_u64()?).or_default(), &step[2]);
                if step[0] != "r" {
                    written.push((value.clone(), node.clone()));
                    continue;
                }

                let read = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
                let mut elsewhere = written.iter().filter(|(_, writer)| *writer != node);
                if is_expected && seen.is_unserved(asked) {
                    unserved.extend(elsewhere.next().map(|_| index));
                } else if elsewhere.any(|(value, _)| read.contains(value)) {
                    return None;
                }
            }
        }

        unserved.dedup();
        (unserved.len() > MAX_EXCUSED).then(|| {
            let (from, until, count) = (format_span(self.from), format_span(self.until), unserved.len());
            let sentence = format!(
                "no transaction reads what a client of another node wrote; {count} that try fail from {from} to {until}"
            );
            seen.violated(sentence, &[], unserved[0])
        })
    }

    fn has_keys(&self, seen: &Seen<'_>, transaction: &Asked) -> bool {
        keys(transaction).iter().all(|key| self.nodes.contains(&format!("n{}", key % seen.test.nodes as u64)))
    }

    /// Returns whether a request had to succeed.
    fn is_due(&self, seen: &Seen<'_>, index: usize) -> bool {
        let asked = &seen.all[index];
        match (asked.operation.f(), seen.test.workload) {
            ("cas", _) if asked.outcome == Outcome::Failed && !must_match(seen, index) => false,
            ("acquire", _) => lock::is_free(seen, index),
            ("use" | "release", _) => lock::is_held(seen, asked),
            ("move", _) => false,
            ("txn", _) => self.has_keys(seen, asked) && !has_conflict(seen, index),
            (_, Workload::ShardedKv) => {
                let node = seen.test.server(asked.client.node as usize);
                let is_settled = self.nodes.len() == seen.test.nodes && self.from >= seen.test.moves_until;
                is_settled || owner(seen, asked) == Some((node / seen.test.group_size.max(1)) as u64)
            }
            _ => true,
        }
    }
}

/// Returns whether a key certainly has the value that a `cas` expects: an earlier request has left it, and no other can have changed it.
pub(super) fn must_match(seen: &Seen<'_>, index: usize) -> bool {
    let (asked, arguments) = (&seen.all[index], seen.all[index].operation.value());
    let (key, from) = (&arguments[0], &arguments[1][0]);
    let writes = seen.possible("write").map(|(_, other)| (other, other.operation.value()[1].take()));
    let swaps = seen.possible("cas").map(|(_, other)| (other, other.operation.value()[1][1].take()));
    let is_relevant =
        |other: &Asked| other.operation.value()[0] == *key && began(other) <= seen.given_up(asked);
    let (same, others): (Vec<_>, Vec<_>) =
        writes.chain(swaps).filter(|(other, _)| is_relevant(other)).partition(|(_, value)| value == from);
    same.iter()
        .any(|(last, _)| is_before(last, asked) && others.iter().all(|(other, _)| is_before(other, last)))
}

fn is_before(first: &Asked, second: &Asked) -> bool {
    ended(first).is_some_and(|end| end < began(second))
}

fn keys(transaction: &Asked) -> Vec<u64> {
    let steps = transaction.operation.value();
    steps.as_array().into_iter().flatten().filter_map(|step| step[1].as_u64()).collect()
}

/// Returns whether another transaction may lock a key of this one. It has the timeout of a client to unlock it.
fn has_conflict(seen: &Seen<'_>, index: usize) -> bool {
    let (asked, own) = (&seen.all[index], keys(&seen.all[index]));
    seen.all.iter().enumerate().any(|(number, other)| {
        number != index
            && began(other) <= seen.given_up(asked)
            && began(asked) <= seen.given_up(other) + seen.test.time_out
            && keys(other).iter().any(|key| own.contains(key))
    })
}

/// Returns the group that has the key of a request from its beginning to its end, if clients can know that.
fn owner(seen: &Seen<'_>, asked: &Asked) -> Option<u64> {
    let key: Value = asked.operation.value()[0].take();
    let is_relevant =
        |other: &&Asked| other.operation.value()[0] == key && began(other) <= seen.given_up(asked);
    let moves: Vec<&Asked> = seen.possible("move").map(|(_, other)| other).filter(is_relevant).collect();
    let Some((last, earlier)) = moves.split_last() else { return Some(key.as_u64()? % seen.test.groups()) };
    let is_certain = is_before(last, asked) && earlier.iter().all(|other| is_before(other, last));
    last.operation.value()[1].as_u64().filter(|_| is_certain)
}
