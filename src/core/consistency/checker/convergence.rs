//! Checks that the reads of a store converge: eventual consistency, with a stated time.

use super::object::{Object, Typed};
use super::sessions::{Access, Numbered, format_value, numbered, store_access, store_value, violated};
use super::specification::{HistoryOf, Specification};
use super::specifications::Store;
use super::verdict::Verdict;
use crate::base::sorted::LargeSet;
use crate::base::time::{Duration, Time, format_span};
use crate::nodes::process::Outcome;
use std::fmt::{self, Debug};

/// How long a store may take to converge after the last write of a key and the last fault: reads must
/// agree once both limits have passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Convergence {
    /// The time.
    pub within: Duration,
    /// The number of reads of the key. Above zero for stores in which only reads repair a replica.
    pub reads: usize,
}

/// `2s and 20 reads`.
impl fmt::Display for Convergence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Convergence { within, reads } = self;
        match reads {
            0 => write!(f, "{}", format_span(*within)),
            reads => write!(f, "{} and {reads} reads", format_span(*within)),
        }
    }
}

/// Checks eventual consistency: if nobody writes a key any more, all reads of it return the same value in the end (Vogels,
/// "Eventually Consistent", CACM 2009). `convergence` says when that is, counted from `healed` and from the last write.
///
/// The same is checked before each later write, for reads that return before it is invoked. A write of unknown outcome
/// counts from its invocation, and again from the first read of its value. Reads without a time are ignored.
pub fn converges<S: Specification, K: Ord, V: Ord + Clone + Debug>(
    spec: &S,
    history: &HistoryOf<S>,
    healed: Time,
    convergence: Convergence,
    access: impl Fn(&S::Operation) -> (K, Access<V>),
    value: impl Fn(&S::Response) -> Option<V>,
) -> Verdict {
    let (operations, values) = numbered(history, None, access, value);
    let object = Typed { specification: spec, history };
    check_convergence(&object, healed, convergence, &operations, &|index| format_value(&values[index].1))
}

/// Returns whether [`converges`] has two reads to compare in the history of the client's store.
pub(crate) fn compares_reads(history: &HistoryOf<Store>, healed: Time, convergence: Convergence) -> bool {
    let (operations, _) = numbered(history, None, store_access, store_value);
    !compared_reads(healed, convergence, &operations).is_empty()
}

/// The time since the latest write of a key.
#[derive(Clone, Copy)]
struct Quiet {
    since: Time,
    /// The number of writes before.
    writes: usize,
    reads: usize,
    /// The first read that must agree with all later ones.
    first: Option<usize>,
}

fn check_convergence(
    object: &dyn Object,
    healed: Time,
    convergence: Convergence,
    operations: &[Numbered],
    value_of: &dyn Fn(usize) -> String,
) -> Verdict {
    for (first, later) in compared_reads(healed, convergence, operations) {
        if operations[first].value != operations[later].value {
            let sentence = format!(
                "{} reads {} and {} {}, more than {convergence} after the last write and fault",
                operations[first].client.label(),
                value_of(first),
                operations[later].client.label(),
                value_of(later),
            );
            return violated(object, operations, vec![first, later], later, sentence);
        }
    }
    Verdict::Holds
}

/// Returns the pairs of reads that must agree, by their indices.
fn compared_reads(healed: Time, convergence: Convergence, operations: &[Numbered]) -> Vec<(usize, usize)> {
    let mut pairs = Vec::new();
    let is_write =
        |operation: &&Numbered| operation.access != Access::Read && operation.outcome != Outcome::Failed;
    let keys = operations.iter().map(|operation| operation.key + 1).max().unwrap_or(0);
    let mut writes: Vec<Vec<u64>> = vec![Vec::new(); keys];
    for write in operations.iter().filter(is_write) {
        writes[write.key].push(write.invoked.order);
    }
    let mut quiet = vec![Quiet { since: healed, writes: 0, reads: 0, first: None }; keys];
    // The values of the writes of unknown outcome that nobody has read yet.
    let mut unseen = LargeSet::new();
    for (index, operation) in operations.iter().enumerate() {
        let quiet = &mut quiet[operation.key];
        if is_write(&operation) {
            let over = operation.responded.unwrap_or(operation.invoked).time;
            let since = over.map_or(quiet.since, |over| over.max(quiet.since));
            *quiet = Quiet { since, writes: quiet.writes + 1, reads: 0, first: None };
            if operation.outcome == Outcome::Unknown {
                unseen.extend(operation.value);
            }
            continue;
        }
        let next_write = writes[operation.key].get(quiet.writes).copied().unwrap_or(u64::MAX);
        let (Some(time), Some(responded), Some(value)) =
            (operation.invoked.time, operation.responded, operation.value)
        else {
            continue;
        };

        // Such a write can take effect at any time, as when a slow link holds it back beyond the last repair.
        if unseen.remove(&value) {
            let since = quiet.since.max(responded.time.unwrap_or(time));
            *quiet = Quiet { since, reads: 0, first: None, ..*quiet };
        }
        if time < quiet.since || responded.order > next_write {
            continue;
        }
        quiet.reads += 1;
        if quiet.reads <= convergence.reads || time < quiet.since + convergence.within {
            continue;
        }
        match quiet.first {
            Some(first) => pairs.push((first, index)),
            None => quiet.first = Some(index),
        }
    }
    pairs
}
