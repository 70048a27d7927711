//! Checks the transactions of a file against a level of isolation.

use super::names::{CannotCheck, CheckedFile, Consistency};
use super::transactions::{read_transactions, read_with_nil_for};
use crate::consistency::checker::transactions::{self, Action, Isolation};
use crate::consistency::checker::{Budget, Verdict};

impl CheckedFile<'_> {
    pub(super) fn check_transactions(&self, budget: &Budget<'_>) -> Result<Verdict, CannotCheck> {
        let Consistency::Isolation(isolation) = self.consistency else {
            let names = Isolation::ALL.map(Isolation::name).join(", ");
            let name = self.consistency.name();
            return Err(CannotCheck::Asked(format!(
                "{name} does not apply to transactions: expected one of {names}"
            )));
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
