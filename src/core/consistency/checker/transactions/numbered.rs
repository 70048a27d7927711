//! Numbers for the keys and the written values of a history.

use super::{Action, Step, TransactionHistory};
use crate::consistency::checker::intern::Interner;
use crate::consistency::history::Datum;
use crate::nodes::process::Outcome;

/// A history with numbers in place of keys and written values. The number of a transaction is its index.
pub(super) struct Numbered<'h> {
    pub history: &'h TransactionHistory,
    keys: Interner<&'h Datum>,
    /// For each key, whether it is a list. A key that is never written counts as an empty list.
    pub is_list: Vec<bool>,
    /// The key of each step, in the order of the history.
    pub keys_of_steps: Vec<u32>,
    values: Interner<(u32, &'h Datum)>,
    pub writes: Vec<Write>,
}

/// A step that writes or appends.
#[derive(Clone, Copy)]
pub(super) struct Write {
    pub transaction: u32,
    pub key: u32,
    /// The number of the step in the history.
    pub step: u32,
    /// Whether it is the last write of its transaction to the key.
    pub is_final: bool,
}

impl<'h> Numbered<'h> {
    pub(super) fn new(history: &'h TransactionHistory) -> Result<Self, String> {
        let (keys, values) = (Interner::default(), Interner::default());
        let (is_list, keys_of_steps, writes) = (Vec::new(), Vec::new(), Vec::new());
        let mut numbered = Numbered { history, keys, is_list, keys_of_steps, values, writes };
        // For each key, its latest write.
        let mut latest: Vec<Option<usize>> = Vec::new();
        for transaction in 0..history.len() as u32 {
            for step in numbered.steps(transaction) {
                let (key, is_new) = numbered.keys.number(&step.key);
                let place = key as usize;
                if is_new {
                    numbered.is_list.push(true);
                    latest.push(None);
                }
                numbered.keys_of_steps.push(key);
                if step.action == Action::Read {
                    continue;
                }
                let is_list = step.action == Action::Append;
                if latest[place].is_some() && numbered.is_list[place] != is_list {
                    return Err(format!("key {} is written both as a list and as a register", step.key));
                }
                numbered.is_list[place] = is_list;
                if step.value == Datum::Nil || !numbered.values.number((key, &step.value)).1 {
                    return Err(format!(
                        "isolation needs unique values: \"{step:?}\" occurs twice or has the initial value; registers can repeat values \
                         only under strict-serializable"
                    ));
                }
                if let Some(previous) = latest[place].replace(numbered.writes.len()) {
                    let previous = &mut numbered.writes[previous];
                    previous.is_final = previous.transaction != transaction;
                }
                let step = numbered.keys_of_steps.len() as u32 - 1;
                numbered.writes.push(Write { transaction, key, step, is_final: true });
            }
        }
        Ok(numbered)
    }

    /// Returns the steps of a transaction, with the values that it has read if they are known.
    pub(super) fn steps(&self, transaction: u32) -> &'h [Step] {
        let operation = &self.history.operations()[transaction as usize];
        operation.response.as_ref().unwrap_or(&operation.operation)
    }

    pub(super) fn has_registers(&self) -> bool {
        self.is_list.contains(&false)
    }

    pub(super) fn outcome(&self, transaction: u32) -> Outcome {
        self.history.operations()[transaction as usize].outcome
    }

    /// Returns the moments at which transactions succeeded, with these transactions, in order.
    pub(super) fn responses(&self) -> Vec<(u64, u32)> {
        let mut responses = Vec::new();
        for (transaction, operation) in (0..).zip(self.history.operations()) {
            if let (Outcome::Ok, Some(responded)) = (operation.outcome, operation.responded) {
                responses.push((responded.order, transaction));
            }
        }
        responses.sort_unstable();
        responses
    }

    /// Returns whether a transaction ended before another one began.
    pub(super) fn ended_before(&self, one: u32, other: u32) -> bool {
        let [one, other] = [one, other].map(|index| &self.history.operations()[index as usize]);
        one.responded.is_some_and(|end| end < other.invoked)
    }

    /// Returns the number of the write of this value.
    pub(super) fn write_of(&self, key: u32, value: &'h Datum) -> Option<u32> {
        self.values.find(&(key, value))
    }

    /// Formats the first or the last write of a transaction to a key: `appended 3 to x`.
    pub(super) fn describe_write(&self, transaction: u32, key: u32, is_last: bool) -> String {
        let key = *self.keys.get(key);
        let mut writes =
            self.steps(transaction).iter().filter(|step| step.action != Action::Read && step.key == *key);
        let write = if is_last { writes.next_back() } else { writes.next() };
        write.map_or_else(String::new, Step::describe_past)
    }
}
