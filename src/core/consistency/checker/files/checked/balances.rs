//! Banks whose initial balances are not in the file.

use super::{CannotCheck, CheckedFile, Consistency, KeyedHistory, meaning, read};
use crate::consistency::checker::specifications::{Bank, BankOperation, BankResponse, Keyed};
use crate::consistency::checker::{Budget, Verdict, is_linearizable, linearizable};
use crate::consistency::history::Datum;
use crate::nodes::process::Outcome;
use std::collections::BTreeMap;

type Balances = BTreeMap<Datum, i64>;

/// How many initial balances are tried at most.
const TRIED: usize = 64;

impl CheckedFile<'_> {
    /// Checks a bank. If the initial balances are not given, they are those that explain the first read, or else zero.
    pub(super) fn check_bank(&self, budget: &Budget<'_>) -> Result<Verdict, CannotCheck> {
        if let Some(initial) = &self.initial {
            let initial = meaning::balances(initial).map_err(CannotCheck::Asked)?;
            return self.check_object(Bank { initial }, budget);
        }
        if self.consistency == Consistency::Linearizable {
            let (mut bank, history) = read(Bank::default(), self.file, self.fail)?;
            let possible = initial_balances(&history).unwrap_or_default();
            for initial in &possible {
                bank = Keyed { object: Bank { initial: initial.clone() }, ..bank };
                if is_linearizable(&bank, &history, budget) != Some(false) {
                    break;
                }
            }
            if !possible.is_empty() {
                return Ok(linearizable(&bank, &history, budget));
            }
        }
        match self.check_object(Bank::default(), budget)? {
            Verdict::Violated(_) => Err(CannotCheck::Asked(
                "the balances before the first operation are not in the file, and they are not zero: expected \
                 --initial with the balance of each account, such as --initial '{0 100, 1 0}'"
                    .to_string(),
            )),
            verdict => Ok(verdict),
        }
    }
}

/// Returns all initial balances with which the first read is possible: what it returned, less the changes before it. Returns
/// `None` if there is no such read, or if too many changes overlap it.
fn initial_balances(history: &KeyedHistory<Bank<Datum>>) -> Option<Vec<Balances>> {
    let operations = history.operations();
    if operations.iter().any(|operation| operation.operation.key != Datum::Nil) {
        return None;
    }
    let reads = operations.iter().filter_map(|operation| match &operation.response {
        Some(BankResponse::Balances(balances)) => Some((operation.responded?, operation.invoked, balances)),
        _ => None,
    });
    let (responded, invoked, balances) = reads.min_by_key(|(responded, ..)| *responded)?;
    let mut possible = vec![balances.clone()];
    for operation in operations.iter().take_while(|operation| operation.invoked < responded) {
        let (from, to, amount) = match &operation.operation.operation {
            BankOperation::Read | BankOperation::Balance(_) => continue,
            BankOperation::Deposit { to, amount } => (None, Some(to), *amount),
            BankOperation::Withdraw { from, amount } => (Some(from), None, *amount),
            BankOperation::Transfer { from, to, amount } => (Some(from), Some(to), *amount),
        };
        let is_refused = operation.response == Some(BankResponse::Refused);
        if operation.outcome == Outcome::Failed || is_refused {
            continue;
        }
        let mut before = possible.clone();
        for balances in &mut before {
            for (account, change) in [(from, i128::from(amount)), (to, -i128::from(amount))] {
                if let Some(account) = account {
                    *balances.entry(account.clone()).or_insert(0) += change;
                }
            }
        }
        let is_certain = operation.responded.is_some_and(|responded| responded < invoked);
        if is_certain {
            possible = before;
        } else {
            possible.extend(before);
        }
        if possible.len() > TRIED {
            return None;
        }
    }
    let possible = possible.into_iter().map(|balances| {
        let balances =
            balances.into_iter().map(|(account, balance)| Some((account, i64::try_from(balance).ok()?)));
        balances.collect()
    });
    possible.collect()
}
