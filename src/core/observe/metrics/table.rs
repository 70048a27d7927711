//! The table of a run's operations, from which its measures can be recomputed.

use super::Metrics;
use crate::base::time::{Duration, Time};
use crate::nodes::process::Outcome;
use crate::tables::csv::csv_cell;

const HEADER: &str =
    "client,type,invoked_ns,ended_ns,outcome,deadline_ns,client_stopped_ns,start_ns,end_ns\n";

impl Metrics {
    /// Returns a CSV table with a row for each operation. [`measures`](crate::guide::measures) describes its columns.
    pub fn operations_csv(&self) -> String {
        let cell = |time: Time| time.as_nanoseconds().to_string();
        let measured = self.interval(self.end());
        let types = self.type_names();

        let mut csv = HEADER.to_string();
        for (operation, details) in self.detailed() {
            let outcome = match operation.responded {
                Some((_, Outcome::Ok)) => "ok",
                Some((_, Outcome::Failed)) if details.is_refused => "refused",
                Some((_, Outcome::Failed)) => "error",
                Some((_, Outcome::Unknown)) => "unknown",
                None if self.is_late(&operation, &details) => "unfinished",
                None => "pending",
            };
            let deadline = match self.deadline_of(&details) {
                Duration::MAX => String::new(),
                deadline => deadline.as_nanos().to_string(),
            };
            let client = self.names.get(&operation.client).cloned();
            let cells = [
                csv_cell(&client.unwrap_or_else(|| operation.client.to_string())),
                csv_cell(types[details.kind as usize]),
                cell(operation.invoked),
                cell(self.end_of(&operation)),
                outcome.to_string(),
                deadline,
                self.next_halt(operation.client, operation.invoked).map(cell).unwrap_or_default(),
                cell(measured.start),
                cell(measured.end),
            ];
            csv += &(cells.join(",") + "\n");
        }
        csv
    }
}
