//! A counter.

use super::at;
use crate::consistency::checker::{EntryOf, Specification};

/// An integer that can be read and added to. Its sums have 128 bits, so that no history of 64-bit amounts overflows.
#[derive(Clone, Copy, Debug, Default)]
pub struct Counter {
    /// The initial value.
    pub initial: i64,
}

/// An operation of a [`Counter`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum CounterOperation {
    /// Reads the value.
    Read,
    /// Adds an amount, which may be negative.
    Add(i64),
}

/// A response of a [`Counter`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum CounterResponse {
    /// The value; after the addition for [`Add`](CounterOperation::Add).
    Value(i128),
    /// The amount was added.
    Done,
}

use CounterOperation::{Add, Read};
use CounterResponse::Value;

impl Specification for Counter {
    type State = i128;
    type Operation = CounterOperation;
    type Response = CounterResponse;

    fn initial(&self) -> i128 {
        self.initial.into()
    }

    fn step(
        &self,
        state: &i128,
        operation: &CounterOperation,
        response: Option<&CounterResponse>,
    ) -> Option<i128> {
        let next = match operation {
            Read => *state,
            Add(amount) => state + i128::from(*amount),
        };
        let is_wrong = matches!(response, Some(Value(value)) if *value != next);
        (!is_wrong).then_some(next)
    }

    fn observes(&self, _: &Self::Operation, response: &Self::Response) -> bool {
        *response != CounterResponse::Done
    }

    fn reads(&self, operation: &CounterOperation, _: Option<&CounterResponse>) -> bool {
        matches!(operation, Read | Add(0))
    }

    fn grows(&self, history: &[EntryOf<'_, Self>]) -> bool {
        history.iter().all(|entry| !matches!(entry.operation, Add(amount) if *amount < 0))
    }

    fn is_past(&self, state: &i128, operation: &CounterOperation, response: &CounterResponse) -> bool {
        match (operation, response) {
            (Read, Value(value)) => value < state,
            (Add(amount), Value(value)) => *value < state + i128::from(*amount),
            _ => false,
        }
    }

    fn explain_among(&self, history: &[EntryOf<'_, Self>], impossible: usize) -> Option<String> {
        let read = &history[impossible];
        let (Read, Some(Value(value))) = (read.operation, read.response) else { return None };
        // Additions that overlap the read can take effect before it or after it.
        let (mut least, mut most) = (i128::from(self.initial), i128::from(self.initial));
        for entry in history {
            let Add(amount) = *entry.operation else { continue };
            let is_before = entry.responded.is_some_and(|responded| responded < read.invoked);
            least += i128::from(if is_before { amount } else { amount.min(0) });
            most += i128::from(if is_before { amount } else { amount.max(0) });
        }
        let possible = match (least..=most).contains(value) {
            true => return None,
            false if least == most => format!("{least}"),
            false => format!("between {least} and {most}"),
        };
        Some(format!("{} read {value}{}, but the value was {possible}", read.client.label(), at(read)))
    }

    fn describe(&self, operation: &CounterOperation, response: Option<&CounterResponse>) -> String {
        match (operation, response) {
            (Read, Some(Value(value))) => format!("read {value}"),
            (Read, _) => "read".to_string(),
            (Add(amount), Some(Value(value))) => format!("add {amount}: {value}"),
            (Add(amount), _) => format!("add {amount}"),
        }
    }
}
