//! Finds the specification that a file is about.

use super::transactions::read_transactions;
use super::{Fail, Recordable, drain, read};
use crate::consistency::checker::specifications::*;
use crate::consistency::history::Datum;
use crate::consistency::history::recorded::RecordedHistory;

/// For each specification, the operations that only it and a few others have.
const OPERATIONS: [(&str, &[&str]); 13] = [
    ("register", &["write"]),
    ("cas-register", &["cas"]),
    ("kv", &["get", "put", "append"]),
    ("counter", &["add", "inc", "increment", "dec", "decrement"]),
    ("set", &["add", "remove", "contains", "broadcast"]),
    ("queue", &["enqueue", "dequeue"]),
    ("unordered-queue", &["enqueue", "dequeue", "drain"]),
    ("priority-queue", &["insert", "delete-min", "remove-min"]),
    ("stack", &["push", "pop"]),
    ("mutex", &["acquire", "lock"]),
    ("bank", &["transfer", "deposit", "withdraw"]),
    ("log", &["append"]),
    ("transactions", &[]),
];

/// Returns the [specifications](super::SPECIFICATIONS) that have all operations of a file. (Feature `files`.)
///
/// There are several if the operations do not tell, such as a queue whose values can be in order or not.
pub fn proposals(file: &RecordedHistory) -> Vec<&'static str> {
    if file.events().is_empty() {
        return Vec::new();
    }
    if read_transactions(file).is_ok() {
        return vec!["transactions"];
    }
    let has = |names: &[&str]| file.events().iter().any(|event| names.contains(&&*event.f));
    let has_only_reads = file.events().iter().all(|event| event.f == "read");
    let has_balances = file.events().iter().any(|event| matches!(event.value, Datum::Map(_)));
    let is_about = |(name, operations): &(&'static str, &[&str])| match *name {
        // It would be judged in the same way.
        "register" if has(&["cas"]) => None,
        "cas-register" if !has(&["cas"]) => None,
        "queue" if has(&["drain"]) => None,
        "register" | "kv" if has_only_reads && has_balances => None,
        name => ((has(operations) || has_only_reads) && has_operations_of(name, file)).then_some(name),
    };
    OPERATIONS.iter().filter_map(is_about).collect()
}

fn has_operations_of(name: &str, file: &RecordedHistory) -> bool {
    fn is_readable<S: Recordable>(object: S, file: &RecordedHistory) -> bool {
        read(object, file, Fail::default()).is_ok()
    }
    match name {
        "register" | "cas-register" => is_readable(Register::<Datum>::default(), file),
        "kv" => is_readable(Cell::default(), file),
        "counter" => is_readable(Counter::default(), file),
        "set" => is_readable(Set::default(), file),
        "queue" | "unordered-queue" => match drain::without_drains(file, false) {
            Ok(changed) => is_readable(Queue::default(), changed.as_ref().unwrap_or(file)),
            Err(_) => true,
        },
        "priority-queue" => is_readable(PriorityQueue::default(), file),
        "stack" => is_readable(Stack::default(), file),
        "mutex" => is_readable(Mutex, file),
        "bank" => is_readable(Bank::default(), file),
        "log" => is_readable(Log::default(), file),
        _ => false,
    }
}
