//! Parses the transactions of a file, and checks them against a level of isolation.

use super::{CannotCheck, CheckedFile, Consistency, calls};
use crate::consistency::checker::transactions::{self, Action, Isolation, Step, TransactionHistory};
use crate::consistency::checker::{Budget, Verdict};
use crate::consistency::history::recorded::{HistoryError, Kind, RecordedHistory};
use crate::consistency::history::{Datum, History};
use crate::nodes::process::Outcome;

impl CheckedFile<'_> {
    pub(super) fn check_transactions(&self, budget: &Budget<'_>) -> Result<Verdict, CannotCheck> {
        let Consistency::Isolation(isolation) = self.consistency else {
            let names = Isolation::ALL.map(Isolation::name).join(", ");
            let name = self.consistency.name();
            let problem = format!("{name} does not apply to transactions: expected one of {names}");
            return Err(CannotCheck::Asked(problem));
        };
        let mut history = read_transactions(self.file)?;

        if let Some(initial) = &self.initial {
            let no_lists =
                || CannotCheck::Asked("lists are empty at first, and have no other initial value".into());
            if isolation == Isolation::StrictSerializable {
                return transactions::registers::check(&history, initial.clone(), budget)
                    .ok_or_else(no_lists);
            }

            // The weaker levels tell versions apart by their values, and call the first one nil.
            let mut steps = history.operations().iter().flat_map(|transaction| &transaction.operation);
            if steps.clone().any(|step| step.action == Action::Append) {
                return Err(no_lists());
            }
            if steps.any(|step| step.action == Action::Write && step.value == *initial) {
                return Err(CannotCheck::Asked(format!(
                    "a transaction writes the initial value {initial} again: only strict-serializable allows that"
                )));
            }
            history = read_with_nil_for(&|step| step.value == *initial, self.file)?;
        }
        transactions::check_within(&history, isolation, budget).map_err(CannotCheck::Asked)
    }
}

/// Returns the history of transactions in a file.
pub(super) fn read_transactions(file: &RecordedHistory) -> Result<TransactionHistory, HistoryError> {
    read_with_nil_for(&|_| false, file)
}

/// Like [`read_transactions`], but with nil in place of the initial values.
pub(super) fn read_with_nil_for(
    is_initial: &dyn Fn(&Step) -> bool,
    file: &RecordedHistory,
) -> Result<TransactionHistory, HistoryError> {
    let read = |transaction: &Datum| {
        let mut steps = steps(transaction)?;
        for step in steps.iter_mut().filter(|step| is_initial(step)) {
            step.value = Datum::Nil;
        }
        Ok(steps)
    };

    let mut history = History::new();
    for (event, (client, index)) in file.events().iter().zip(calls(file)) {
        let error = |what| HistoryError { line: event.line, what };
        match event.kind {
            Kind::Invoke => _ = history.invoke(client, read(&event.value).map_err(error)?, event.time),
            Kind::Ok => {
                let steps = read(&event.value).map_err(error)?;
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
