//! Checks the four session guarantees (Terry et al., "Session Guarantees for Weakly Consistent Replicated Data", PDIS
//! 1994), for stores that stay available during partitions.
//!
//! The guarantees are about *versions*: the values of one key, each written once, in the order in which all replicas
//! apply them. The initial value is the first version. Histories do not contain this order, so a guarantee is violated
//! if no order satisfies its constraints, that is, if they form a cycle. Each key is checked by itself. For each
//! client and key:
//!
//! | guarantee | constraint |
//! |---|---|
//! | read your writes | a version that it reads is not older than those that it has written |
//! | monotonic reads | a version that it reads is not older than those that it has read |
//! | monotonic writes | a version that it writes is newer than those that it has written |
//! | writes follow reads | a version that it writes is newer than those that it has read |
//!
//! Clients observe writes only through reads. So for the last two guarantees the order of each client's reads is a
//! constraint too, but a cycle counts only if it contains a constraint of the guarantee itself.

use super::guarantee::{Constraint, Session, VersionAccess, VersionGraph};
use super::object::{Object, Typed, bars};
use super::specification::{HistoryOf, Specification};
use super::specifications::Store;
use super::verdict::Verdict;
use super::witness::Witness;
use crate::base::sort::ranks;
use crate::consistency::history::{ClientId, History, Moment, Operation};
use crate::nodes::client::{KeyValueOperation, KeyValueResponse, RequestId};
use crate::nodes::process::Outcome;
use std::fmt::Debug;

pub use super::guarantee::Guarantee;

/// What an operation does to its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Access<V> {
    /// A read.
    Read,
    /// A write of this value.
    Write(V),
    /// Anything else; the session guarantees do not apply to it.
    Other,
}

/// An operation with numbers in place of its key and its value.
pub(super) struct Numbered {
    pub(super) client: ClientId,
    pub(super) outcome: Outcome,
    pub(super) invoked: Moment,
    pub(super) responded: Option<Moment>,
    pub(super) access: Access<()>,
    pub(super) key: usize,
    /// The value that it writes or has read. Values of different keys have different numbers.
    pub(super) value: Option<usize>,
    is_initial: bool,
}

/// Numbers the keys and the values of all operations. Also returns the keys and the values themselves.
pub(super) fn numbered<O, R, K: Ord, V: Ord>(
    history: &History<O, R>,
    initial: Option<&V>,
    access: impl Fn(&O) -> (K, Access<V>),
    value: impl Fn(&R) -> Option<V>,
) -> (Vec<Numbered>, Vec<(K, Option<V>)>) {
    let (mut operations, mut values) = (Vec::new(), Vec::new());
    for operation in history.operations() {
        let Operation { client, outcome, invoked, responded, .. } = *operation;
        let (on, access) = access(&operation.operation);
        let (access, value) = match access {
            Access::Write(value) => (Access::Write(()), Some(value)),
            Access::Read => (Access::Read, operation.response.as_ref().and_then(&value)),
            Access::Other => (Access::Other, None),
        };
        let (key, number, is_initial) = (0, value.as_ref().map(|_| 0), value.as_ref() == initial);
        let numbered =
            Numbered { client, outcome, invoked, responded, access, key, value: number, is_initial };
        operations.push(numbered);
        values.push((on, value));
    }
    let (keys, _) = ranks(values.len(), &|one, other| values[one].0.cmp(&values[other].0));
    let (numbers, _) = ranks(values.len(), &|one, other| values[one].cmp(&values[other]));
    for (index, operation) in operations.iter_mut().enumerate() {
        operation.key = keys[index];
        operation.value = operation.value.map(|_| numbers[index]);
    }
    (operations, values)
}

/// Numbers the sessions: the accesses of one client to one key. Returns the session of each operation, and the number
/// of sessions.
fn sessions(operations: &[Numbered]) -> (Vec<usize>, usize) {
    let session = |index: usize| (operations[index].key, operations[index].client);
    ranks(operations.len(), &|one, other| session(one).cmp(&session(other)))
}

/// Checks whether a history keeps a guarantee. `access` returns the key of an operation and what it does there, and
/// `value` returns the value that a response to a read contains.
///
/// # Errors
/// Returns an error if a value is written twice, or if an operation is neither a read nor a write.
pub fn check<S: Specification, K: Ord, V: Ord + Clone + Debug>(
    spec: &S,
    history: &HistoryOf<S>,
    guarantee: Guarantee,
    initial: &V,
    access: impl Fn(&S::Operation) -> (K, Access<V>),
    value: impl Fn(&S::Response) -> Option<V>,
) -> Result<Verdict, String> {
    let (operations, values) = numbered(history, Some(initial), access, value);
    let object = Typed { specification: spec, history };
    check_numbered(&object, guarantee, &operations, &|index| format_value(&values[index].1))
}

pub(super) fn format_value<V: Debug>(value: &Option<V>) -> String {
    value.as_ref().map_or(String::new(), |value| format!("{value:?}"))
}

/// Checks a guarantee. `value_of` formats the value of an operation.
fn check_numbered(
    object: &dyn Object,
    guarantee: Guarantee,
    operations: &[Numbered],
    value_of: &dyn Fn(usize) -> String,
) -> Result<Verdict, String> {
    let name = guarantee.name();
    let keys = operations.iter().map(|operation| operation.key + 1).max().unwrap_or(0);
    let mut graphs = vec![VersionGraph::default(); keys];
    let mut versions = vec![None; operations.len()];
    for (index, operation) in operations.iter().enumerate() {
        match (&operation.access, operation.value) {
            _ if operation.outcome == Outcome::Failed => {}
            (Access::Other, _) => {
                let label = object.bar(index).label;
                return Err(format!("{name} applies to reads and writes only: {label} is neither"));
            }
            (Access::Write(()), Some(value)) => {
                let writes = &mut graphs[operation.key].writes;
                if operation.is_initial || versions[value].replace(writes.len()).is_some() {
                    let value = value_of(index);
                    return Err(format!(
                        "{name} needs unique values: {value} is written twice or is the initial value"
                    ));
                }
                writes.push(Some(index));
            }
            _ => {}
        }
    }
    let (session_of, count) = sessions(operations);
    let mut sessions = vec![Session::default(); count];
    for (index, operation) in operations.iter().enumerate() {
        let (Some(value), Outcome::Ok) = (operation.value, operation.outcome) else { continue };
        let version = if operation.is_initial { Some(0) } else { versions[value] };
        let Some(version) = version else {
            let sentence =
                format!("{} read {}, but nobody has written it", operation.client.label(), value_of(index));
            return Ok(violated(object, operations, vec![index], index, sentence));
        };
        let is_read = operation.access == Access::Read;
        let session = &mut sessions[session_of[index]];
        graphs[operation.key].add(guarantee, session, VersionAccess { version, operation: index, is_read });
    }
    let cycle = |graph: &VersionGraph| Some(explain(object, operations, name, graph, &graph.short_cycle()?));
    Ok(graphs.iter().find_map(cycle).unwrap_or(Verdict::Holds))
}

fn explain(
    object: &dyn Object,
    all: &[Numbered],
    name: &str,
    graph: &VersionGraph,
    cycle: &[Constraint],
) -> Verdict {
    let mut operations = Vec::new();
    let mut reasons = Vec::new();
    for constraint in cycle {
        let [first, second] = constraint.operations.map(|index| object.bar(index));
        reasons.push(format!("{} did {} and then {}", first.client.label(), first.label, second.label));
        operations.extend(constraint.operations);
        operations.extend(graph.writes[constraint.from]);
        operations.extend(graph.writes[constraint.to]);
    }
    operations.sort_unstable();
    operations.dedup();
    let reasons = reasons.join("; ");
    let why = match cycle[0].to {
        0 => "which is older than every write",
        _ => "which no order of the writes allows",
    };
    let sentence = format!("{name}: {reasons}, {why}");
    let impossible = cycle.iter().map(|constraint| constraint.operations[1]).max();
    violated(object, all, operations, impossible.expect("a cycle has constraints"), sentence)
}

pub(super) fn violated(
    object: &dyn Object,
    all: &[Numbered],
    operations: Vec<usize>,
    impossible: usize,
    sentence: String,
) -> Verdict {
    let bars = bars(object, &operations, &[], impossible);
    let responses = all.iter().filter(|operation| operation.outcome == Outcome::Ok).count();
    let (order, prefix) = (Vec::new(), None);
    Verdict::Violated(Box::new(Witness { sentence, operations, impossible, order, prefix, responses, bars }))
}

/// The `access` function of [`check`] and [`converges`](super::convergence::converges) for the [`Store`].
pub(crate) fn store_access(operation: &KeyValueOperation) -> (u64, Access<Option<RequestId>>) {
    match *operation {
        KeyValueOperation::Read { key } => (key, Access::Read),
        KeyValueOperation::Write { key, value } => (key, Access::Write(Some(value))),
    }
}

/// The `value` function that goes with [`store_access`].
pub(crate) fn store_value(response: &KeyValueResponse) -> Option<Option<RequestId>> {
    match response {
        KeyValueResponse::Read(value) => Some(*value),
        KeyValueResponse::Written => None,
    }
}

/// Returns whether [`check_store`] has something to compare: a read, and the two accesses of a session that the guarantee orders.
pub(crate) fn is_exercised(history: &HistoryOf<Store>, guarantee: Guarantee) -> bool {
    let (mut operations, _) = numbered(history, None, store_access, store_value);
    operations.retain(|operation| operation.outcome == Outcome::Ok);
    if operations.iter().all(|operation| operation.access != Access::Read) {
        return false;
    }

    let [first, second] = match guarantee {
        Guarantee::ReadYourWrites => [Access::Write(()), Access::Read],
        Guarantee::MonotonicReads => [Access::Read, Access::Read],
        Guarantee::MonotonicWrites => [Access::Write(()), Access::Write(())],
        Guarantee::WritesFollowReads => [Access::Read, Access::Write(())],
    };
    let (session_of, count) = sessions(&operations);
    let mut has_first = vec![false; count];
    for (operation, session) in operations.iter().zip(session_of) {
        if has_first[session] && operation.access == second {
            return true;
        }
        has_first[session] |= operation.access == first;
    }
    false
}

/// [`check`] for the store of the [client](crate::nodes::client).
///
/// # Errors
/// Returns an error if a value is written twice.
pub(crate) fn check_store(history: &HistoryOf<Store>, guarantee: Guarantee) -> Result<Verdict, String> {
    check(&Store, history, guarantee, &None, store_access, store_value)
}
