//! Parses transactions.

use super::calls;
use crate::consistency::checker::transactions::{Action, Step, TransactionHistory};
use crate::consistency::history::recorded::{HistoryError, Kind, RecordedHistory};
use crate::consistency::history::{Datum, History};
use crate::nodes::process::Outcome;

/// Returns the history of transactions in a file.
pub(super) fn read_transactions(file: &RecordedHistory) -> Result<TransactionHistory, HistoryError> {
    read_with_nil_for(&Datum::Nil, file)
}

/// Like [`read_transactions`], but a read of the `initial` value returns nil.
pub(super) fn read_with_nil_for(
    initial: &Datum,
    file: &RecordedHistory,
) -> Result<TransactionHistory, HistoryError> {
    let mut history = History::new();
    for (event, (client, index)) in file.events().iter().zip(calls(file)) {
        let error = |what| HistoryError { line: event.line, what };
        match event.kind {
            Kind::Invoke => {
                history.invoke(client, steps(&event.value).map_err(error)?, event.time);
            }
            Kind::Ok => {
                let mut steps = steps(&event.value).map_err(error)?;
                for step in steps.iter_mut().filter(|step| step.value == *initial) {
                    step.value = Datum::Nil;
                }
                history.respond(index, Outcome::Ok, Some(steps), event.time);
            }
            Kind::Fail => history.respond(index, Outcome::Failed, None, event.time),
            Kind::Info => {}
        }
    }
    Ok(history)
}

fn steps(transaction: &Datum) -> Result<Vec<Step>, String> {
    let expected = "expected a list of [:append KEY VALUE], [:w KEY VALUE] and [:r KEY VALUE]";
    let Some(steps) = transaction.list() else {
        return Err(format!("{transaction} is not a transaction: {expected}"));
    };
    let step = |step: &Datum| {
        let (action, key, value) = match step.list() {
            Some([action, key, value]) => (action.name(), key, value.clone()),
            Some([action, key]) => (action.name(), key, Datum::Nil),
            _ => (None, step, Datum::Nil),
        };
        let action = match action {
            Some("append") => Action::Append,
            Some("w" | "write") => Action::Write,
            Some("r" | "read") => Action::Read,
            _ => return Err(format!("{step} is not a step of a transaction: {expected}")),
        };
        Ok(Step { action, key: key.clone(), value })
    };
    steps.iter().map(step).collect()
}
