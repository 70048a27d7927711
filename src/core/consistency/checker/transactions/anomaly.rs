//! An anomaly, and its witness.

use super::Isolation;
use super::numbered::Numbered;
use crate::consistency::checker::object::{LABEL, SHOWN};
use crate::consistency::checker::text::shortened;
use crate::consistency::checker::verdict::Verdict;
use crate::consistency::checker::witness::{Bar, Witness};
use crate::consistency::history::Operation;
use crate::nodes::process::Outcome;

/// A violation of an isolation level that all weaker levels allow.
pub(super) struct Anomaly {
    pub name: String,
    /// What happened. Calls the transactions T1, T2 and so on.
    pub reason: String,
    pub transactions: Vec<u32>,
}

impl Anomaly {
    pub(super) fn verdict(&self, numbered: &Numbered<'_>, level: Isolation) -> Verdict {
        let history = numbered.history.operations();
        let mut operations: Vec<usize> = self.transactions.iter().map(|index| *index as usize).collect();
        // Of a long cycle, the beginning is shown.
        let mut shown = operations[..operations.len().min(SHOWN)].to_vec();
        operations.sort_unstable();
        shown.sort_unstable();
        let impossible = shown.last().copied().unwrap_or_default();
        let bar = |&index: &usize| {
            let Operation { client, invoked, responded, .. } = history[index];
            let name =
                self.transactions.iter().position(|other| *other as usize == index).unwrap_or_default();
            let steps: Vec<String> =
                numbered.steps(index as u32).iter().map(|step| format!("{step:?}")).collect();
            let label = shortened(&format!("T{}: {}", name + 1, steps.join(", ")), LABEL);
            Bar { client, label, invoked, responded, place: None, impossible: index == impossible }
        };
        let bars = shown.iter().map(bar).collect();
        let responses = history.iter().filter(|operation| operation.outcome == Outcome::Ok).count();
        let sentence = format!("not {}: {}: {}", level.name(), self.name, self.reason);
        let witness = Witness { sentence, operations, impossible, responses, bars, ..Witness::default() };
        Verdict::Violated(Box::new(witness))
    }
}
