//! Gives recorded histories a specification: what the operations in the files mean.
//!
//! | name | operations, with synonyms | |
//! |---|---|---|
//! | `register` | `read`, `write` | |
//! | `cas-register` | `read`, `write`, `cas` with `[from to]` | |
//! | `kv` | `get`/`read`, `put`/`write`, `append` | nil stands for the initial value |
//! | `counter` | `read`, `add`/`inc`, `dec`, each with an amount (1 by default) | |
//! | `set` | `add`/`broadcast`, `remove`, `contains`, `read` | |
//! | `queue` | `enqueue`, `dequeue`, `drain`, which takes all elements | first in, first out |
//! | `unordered-queue` | as for `queue` | in any order, as message brokers promise |
//! | `priority-queue` | `insert`/`enqueue`, `take`/`dequeue` | the smallest first |
//! | `stack` | `push`, `pop` | |
//! | `mutex` | `acquire`, `release`, `use`, optionally with fencing tokens | |
//! | `bank` | `transfer` with `{:from :to :amount}`, `deposit`, `withdraw`, `read`, `balance` | |
//! | `log` | `append`, which returns the index; `read` of all entries or of one index | |
//! | `transactions` | a list of `[:append k v]`, `[:w k v]` and `[:r k v]` under any name | for levels of isolation |
//!
//! **Failures.** There are two conventions. With [`Fail::DidNotTakePlace`], as in Knossos, `:fail` means that the
//! operation had no effect. With [`Fail::IsAnswer`], as in the etcd logs, `:fail` is a negative response: the
//! comparison did not match, the queue is empty, or another client holds the mutex. An operation that failed for
//! another reason (`:timed-out`) had no effect under both.
//!
//! **Nil.** A register holds nil at first, so a read of nil after a write is a violation: the write was lost. Knossos ignores
//! such reads. So does this module if the register cannot hold nil, because the initial value is another one and nobody
//! writes nil.
//!
//! **Banks.** The initial balances are found from the first read. If no read shows them, they are asked for.

// Behind a feature because instantiating all checks for all specifications doubles the time to compile this crate.
#[cfg(feature = "files")]
mod checked;
mod meaning;

#[cfg(feature = "files")]
pub use checked::{CannotCheck, CheckedFile, Consistency, Initial, SPECIFICATIONS, proposals};

use crate::base::sort::ranks;
use crate::consistency::checker::Specification;
use crate::consistency::checker::specifications::{Keyed, OnKey};
use crate::consistency::history::recorded::{HistoryError, Kind, Recorded, RecordedHistory};
use crate::consistency::history::{ClientId, Datum, History};
use crate::nodes::process::Outcome;

/// The meaning of `:fail` in a file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Fail {
    /// The operation did not take place.
    #[default]
    DidNotTakePlace,
    /// The operation took place and returned a negative response.
    IsAnswer,
}

/// The meaning of a response in a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer<R> {
    /// The operation took place and returned this.
    Took(R),
    /// The operation took place, but its response is unknown.
    TookUnseen,
    /// The operation did not take place.
    DidNot,
}

/// A specification whose operations can be read from files.
pub trait Recordable: Specification {
    /// Parses an operation.
    ///
    /// # Errors
    /// Returns what is wrong and what was expected.
    fn read(&self, f: &str, value: &Datum) -> Result<Self::Operation, String>;

    /// Parses the response to `operation`.
    ///
    /// # Errors
    /// Returns what is wrong and what was expected.
    fn answer(
        &self,
        operation: &Self::Operation,
        event: Response<'_>,
    ) -> Result<Answer<Self::Response>, String>;
}

/// An `:ok` event, or a `:fail` event that is a negative response.
#[derive(Clone, Copy, Debug)]
pub struct Response<'a> {
    /// Whether the event is `:ok`.
    pub ok: bool,
    /// The value.
    pub value: &'a Datum,
}

type KeyedHistory<S> = History<OnKey<<S as Specification>::Operation>, <S as Specification>::Response>;

/// Returns the history in a file, with a specification for it: an `object` for each key.
///
/// # Errors
/// Returns an error if `object` has no such operation or response.
pub fn read<S: Recordable>(
    object: S,
    file: &RecordedHistory,
    fail: Fail,
) -> Result<(Keyed<S>, KeyedHistory<S>), HistoryError> {
    let (mut history, mut asked, mut is_split) = (History::new(), Vec::new(), true);
    for (event, (client, index)) in file.events().iter().zip(calls(file)) {
        let error = |what: String| HistoryError { line: event.line, what };
        if event.kind == Kind::Invoke {
            let operation = object.read(&event.f, &event.value).map_err(error)?;
            is_split &= object.key(&operation).is_some();
            asked.push(&event.value);
            let key = event.key.clone().unwrap_or_default();
            history.invoke(client, OnKey { key, operation }, event.time);
            continue;
        }
        let answer = match response(event, asked[index], fail) {
            _ if event.kind == Kind::Info => continue,
            None => Answer::DidNot,
            Some(response) => {
                let operation = &history.operations()[index].operation.operation;
                object.answer(operation, response).map_err(error)?
            }
        };
        let (outcome, response) = match answer {
            Answer::Took(response) => (Outcome::Ok, Some(response)),
            Answer::TookUnseen => (Outcome::Ok, None),
            Answer::DidNot => (Outcome::Failed, None),
        };
        history.respond(index, outcome, response, event.time);
    }
    Ok((Keyed { object, is_split }, history))
}

/// Returns the client of each event and the index of its operation.
fn calls(file: &RecordedHistory) -> Vec<(ClientId, usize)> {
    let events = file.events();
    let (numbers, count) = ranks(events.len(), &|one, other| events[one].process.cmp(&events[other].process));
    let mut processes = vec![(0, 0); count];
    let mut operations = 0..;
    let mut calls = Vec::new();
    for (event, process) in events.iter().zip(numbers) {
        let (number, index) = &mut processes[process];
        if event.kind == Kind::Invoke {
            *index = operations.next().unwrap_or_default();
        }
        calls.push((file.client(event.process, *number), *index));
        *number += u32::from(event.kind == Kind::Info);
    }
    calls
}

/// Returns the response in an event, or `None` if the operation did not take place. `asked` is the value of the invocation.
fn response<'a>(event: &'a Recorded, asked: &Datum, fail: Fail) -> Option<Response<'a>> {
    // JSON has strings in place of names. An answer repeats the value, or has another type.
    let has_reason = event.value.name().is_some() && event.value != *asked;
    if event.kind == Kind::Fail && (fail == Fail::DidNotTakePlace || has_reason) {
        return None;
    }
    Some(Response { ok: event.kind == Kind::Ok, value: &event.value })
}
