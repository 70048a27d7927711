//! Bank accounts that cannot be overdrawn.

use super::placed::Judgement;
use super::{Content, at, tree_bytes};
use crate::consistency::checker::{EntryOf, Specification};
use std::collections::BTreeMap;

/// Accounts and their balances. A missing account has the balance 0. Balances have 128 bits, so that no history of
/// 64-bit amounts overflows.
#[derive(Clone, Debug, Default)]
pub struct Bank<K> {
    /// The initial balances.
    pub initial: BTreeMap<K, i64>,
}

/// An operation of a [`Bank`]. Amounts are not negative.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[allow(missing_docs, reason = "the names of the fields say it all")]
pub enum BankOperation<K> {
    /// Reads all balances.
    Read,
    /// Reads the balance of an account.
    Balance(K),
    /// Adds money to an account.
    Deposit { to: K, amount: i64 },
    /// Takes money from an account.
    Withdraw { from: K, amount: i64 },
    /// Moves money between accounts.
    Transfer { from: K, to: K, amount: i64 },
}

/// A response of a [`Bank`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum BankResponse<K> {
    /// All balances; missing accounts have the balance 0.
    Balances(BTreeMap<K, i128>),
    /// The balance of the account.
    Balance(i128),
    /// The balances were changed.
    Done,
    /// The balance is too low; nothing was changed.
    Refused,
}

use BankOperation::{Balance, Deposit, Read, Transfer, Withdraw};

impl<K: Content + Ord> Specification for Bank<K> {
    /// The balances that are not 0.
    type State = BTreeMap<K, i128>;
    type Operation = BankOperation<K>;
    type Response = BankResponse<K>;

    fn initial(&self) -> BTreeMap<K, i128> {
        let balances = self.initial.iter().filter(|(_, balance)| **balance != 0);
        balances.map(|(account, balance)| (account.clone(), i128::from(*balance))).collect()
    }

    fn step(
        &self,
        state: &BTreeMap<K, i128>,
        operation: &BankOperation<K>,
        response: Option<&BankResponse<K>>,
    ) -> Option<BTreeMap<K, i128>> {
        let (from, to, amount) = match operation {
            Read => {
                let Some(BankResponse::Balances(balances)) = response else { return Some(state.clone()) };
                let is_equal = balances.iter().filter(|(_, balance)| **balance != 0).eq(state);
                return is_equal.then(|| state.clone());
            }
            Balance(account) => {
                let balance = state.get(account).copied().unwrap_or(0);
                let is_wrong = matches!(response, Some(BankResponse::Balance(other)) if *other != balance);
                return (!is_wrong).then(|| state.clone());
            }
            Deposit { to, amount } => (None, Some(to), i128::from(*amount)),
            Withdraw { from, amount } => (Some(from), None, i128::from(*amount)),
            Transfer { from, to, amount } => (Some(from), Some(to), i128::from(*amount)),
        };
        let is_covered = from.is_none_or(|from| state.get(from).copied().unwrap_or(0) >= amount);
        if response.is_some() && is_covered == (response == Some(&BankResponse::Refused)) {
            return None;
        }
        let mut state = state.clone();
        if is_covered {
            for (account, change) in [(from, -amount), (to, amount)] {
                let Some(account) = account else { continue };
                let balance = state.get(account).copied().unwrap_or(0) + change;
                match balance {
                    0 => drop(state.remove(account)),
                    _ => drop(state.insert(account.clone(), balance)),
                }
            }
        }
        Some(state)
    }

    fn reads(&self, operation: &BankOperation<K>, response: Option<&BankResponse<K>>) -> bool {
        matches!(operation, Read | Balance(_)) || response == Some(&BankResponse::Refused)
    }

    /// Finds a read whose balances have another sum than the initial ones, if there are only transfers.
    fn judge(&self, history: &[EntryOf<'_, Self>]) -> Judgement {
        if history.iter().any(|entry| matches!(entry.operation, Deposit { .. } | Withdraw { .. })) {
            return None;
        }
        let is_wrong = |place: &usize| self.sums(&history[*place]).is_some_and(|[seen, all]| seen != all);
        let found = (0..history.len()).filter(is_wrong).min_by_key(|place| history[*place].responded)?;
        Some(Err(vec![found]))
    }

    fn explain_among(&self, history: &[EntryOf<'_, Self>], impossible: usize) -> Option<String> {
        self.judge(history)?.err()?;
        let read = &history[impossible];
        let [seen, all] = self.sums(read).filter(|[seen, all]| seen != all)?;
        let what = format!("{} read balances with the sum {seen}{}", read.client.label(), at(read));
        Some(format!("{what}, but there were only transfers, which keep it at {all}"))
    }

    fn describe(&self, operation: &BankOperation<K>, response: Option<&BankResponse<K>>) -> String {
        let what = match operation {
            Read => "read".to_string(),
            Balance(account) => format!("balance of {account:?}"),
            Deposit { to, amount } => format!("deposit {amount} to {to:?}"),
            Withdraw { from, amount } => format!("withdraw {amount} from {from:?}"),
            Transfer { from, to, amount } => format!("transfer {amount} from {from:?} to {to:?}"),
        };
        match response {
            Some(BankResponse::Balances(balances)) => format!("{what} {balances:?}"),
            Some(BankResponse::Balance(balance)) => format!("{what}: {balance}"),
            Some(BankResponse::Refused) => format!("{what}: refused"),
            _ => what,
        }
    }

    fn bytes(&self, state: &BTreeMap<K, i128>) -> usize {
        tree_bytes(state.len(), size_of::<(K, i128)>())
    }
}

impl<K: Content + Ord> Bank<K> {
    /// Returns the sum of the balances in a response, and that of the initial balances.
    fn sums(&self, entry: &EntryOf<'_, Self>) -> Option<[i128; 2]> {
        let Some(BankResponse::Balances(balances)) = entry.response else { return None };
        Some([balances.values().sum(), self.initial.values().map(|balance| i128::from(*balance)).sum()])
    }
}
