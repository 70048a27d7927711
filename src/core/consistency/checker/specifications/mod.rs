//! Specifications of common objects.

mod bank;
mod cell;
mod counter;
mod keyed;
mod log;
mod mutex;
mod nested;
mod placed;
mod priority_queue;
mod queue;
mod queue_operation;
mod register;
mod sequence;
mod set;
mod stack;
mod store;
mod taken;
mod unordered_queue;

pub use bank::{Bank, BankOperation, BankResponse};
pub use cell::{Cell, CellOperation, CellResponse};
pub use counter::{Counter, CounterOperation, CounterResponse};
pub use keyed::{Keyed, OnKey};
pub use log::{Log, LogOperation, LogResponse};
pub use mutex::{Mutex, MutexOperation, MutexResponse, MutexState};
pub use priority_queue::PriorityQueue;
pub use queue::Queue;
pub use queue_operation::{QueueOperation, QueueResponse};
pub use register::{Register, RegisterOperation, RegisterResponse};
pub use sequence::Sequence;
pub use set::{Set, SetOperation, SetResponse};
pub use stack::Stack;
pub use store::Store;
pub use unordered_queue::UnorderedQueue;

use super::Entry;
use std::fmt::Debug;
use std::hash::Hash;

/// How many values of a list are named.
const LISTED: usize = 20;

/// A value that a register, a queue or another object can hold.
pub trait Content: Clone + Eq + Hash + Debug {}
impl<T: Clone + Eq + Hash + Debug> Content for T {}

/// Estimates the memory of an ordered set or map: nodes of up to eleven entries, which are at least half full.
fn tree_bytes(entries: usize, entry_size: usize) -> usize {
    (entries / 6 + 1) * (11 * entry_size + 24)
}

/// Formats values: `1, 2, 3`. Of many, it names the first ones.
fn listed<'a, V: Debug + 'a>(values: impl IntoIterator<Item = &'a V, IntoIter: ExactSizeIterator>) -> String {
    let values = values.into_iter();
    let left = values.len().saturating_sub(LISTED);
    let mut names: Vec<String> =
        values.take(if left > 1 { LISTED } else { LISTED + 1 }).map(|value| format!("{value:?}")).collect();
    if left > 1 {
        names.push(format!("and {left} more"));
    }
    names.join(", ")
}

/// Returns whether `first` ended before `second` began.
fn precedes<O, R>(first: &Entry<'_, O, R>, second: &Entry<'_, O, R>) -> bool {
    first.responded.is_some_and(|responded| responded < second.invoked)
}

/// Formats the moment of a response: `by 3.95s`.
fn by<O, R>(entry: &Entry<'_, O, R>) -> String {
    entry.ended.map_or("in the end".to_string(), |moment| format!("by {moment}"))
}

/// Formats the moment of a response: ` at 3.95s`.
fn at<O, R>(entry: &Entry<'_, O, R>) -> String {
    entry.ended.map_or(String::new(), |moment| format!(" at {moment}"))
}
