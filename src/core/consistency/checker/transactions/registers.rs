//! Transactions on registers as the operations of one object. Its linearizability is their strict serializability, and needs no unique values.

use super::{Action, Step, TransactionHistory};
use crate::base::sorted::Map;
use crate::consistency::checker::{Budget, Specification, Verdict, linearizable};
use crate::consistency::history::Datum;

struct Registers {
    initial: Datum,
}

/// Checks a history in which all registers begin with one value. Returns `None` if it has lists.
pub(in crate::consistency) fn check(
    history: &TransactionHistory,
    initial: Datum,
    budget: &Budget<'_>,
) -> Option<Verdict> {
    let mut steps = history.operations().iter().flat_map(|transaction| &transaction.operation);
    let has_lists = steps.any(|step| step.action == Action::Append);
    (!has_lists).then(|| linearizable(&Registers { initial }, history, budget))
}

impl Specification for Registers {
    /// The values by the texts of their keys.
    type State = Map<String, Datum>;
    type Operation = Vec<Step>;
    type Response = Vec<Step>;

    fn initial(&self) -> Self::State {
        Map::new()
    }

    fn step(
        &self,
        state: &Self::State,
        asked: &Vec<Step>,
        response: Option<&Vec<Step>>,
    ) -> Option<Self::State> {
        let mut state = state.clone();
        for Step { action, key, value } in response.unwrap_or(asked) {
            let key = key.to_string();
            if *action == Action::Write {
                state.insert(key, value.clone());
            } else if response.is_some() && state.get(&key).unwrap_or(&self.initial) != value {
                return None;
            }
        }
        Some(state)
    }

    fn reads(&self, asked: &Vec<Step>, _: Option<&Vec<Step>>) -> bool {
        asked.iter().all(|step| step.action == Action::Read)
    }

    fn describe(&self, asked: &Vec<Step>, response: Option<&Vec<Step>>) -> String {
        Vec::from_iter(response.unwrap_or(asked).iter().map(|step| format!("{step:?}"))).join(", ")
    }

    fn bytes(&self, state: &Self::State) -> usize {
        size_of::<Self::State>() + state.len() * size_of::<(String, Datum)>()
    }
}
