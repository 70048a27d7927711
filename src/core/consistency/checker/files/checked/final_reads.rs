//! Eventual consistency of recorded histories: Maelstrom's broadcast, sets and counters promise only that the last reads
//! return every acknowledged change.

use super::{CannotCheck, CheckedFile, Consistency};
use crate::base::sorted::Map;
use crate::consistency::checker::{Budget, Verdict};
use crate::consistency::history::recorded::{HistoryError, Kind, RecordedHistory};

/// Operations that change nothing.
const READS: [&str; 3] = ["read", "get", "contains"];

impl CheckedFile<'_> {
    /// Checks that the final reads of a set or a counter agree, and that they return all changes. Ignores
    /// [`consistency`](Self::consistency).
    ///
    /// The final reads are those that `:final?` marks, or else the last read of each client after the last change.
    ///
    /// # Errors
    /// Returns an error if there are no final reads, if the specification is another one, and those of
    /// [`check`](Self::check).
    pub fn check_final_reads(&self, budget: &Budget<'_>) -> Result<Verdict, CannotCheck> {
        if !["set", "counter"].contains(&self.specification) {
            let name = self.specification;
            return Err(CannotCheck::Asked(format!("eventual applies to set and counter, not to {name}")));
        }
        if let Some(event) = self.file.events().iter().find(|event| event.f == "remove") {
            let what = "eventual consistency does not say which of two concurrent :add and :remove wins: expected \
                        :add or :read";
            return Err(HistoryError { line: event.line, what: what.to_string() }.into());
        }
        let Some(file) = only_final_reads(self.file) else {
            let what = "no read follows the last change: expected a final read of each client";
            return Err(CannotCheck::Asked(what.to_string()));
        };
        CheckedFile { file: &file, consistency: Consistency::Linearizable, ..self.clone() }.check(budget)
    }
}

/// Returns the changes followed by the final reads, or `None` if there are no final reads.
fn only_final_reads(file: &RecordedHistory) -> Option<RecordedHistory> {
    let events = file.events();
    let is_read = |place: &usize| READS.contains(&&*events[*place].f);
    let last_change = (0..events.len()).rfind(|place| !is_read(place));
    // The places of the last read of each process.
    let mut reads: Map<u64, (usize, usize)> = Map::new();
    let (mut open, mut marked) = (Map::new(), Vec::new());
    for place in (0..events.len()).filter(is_read) {
        let event = &events[place];
        match event.kind {
            Kind::Invoke => drop(open.insert(event.process, place)),
            Kind::Ok => {
                let invoked = open.remove(&event.process)?;
                if file.is_final(invoked) || file.is_final(place) {
                    marked.push((invoked, place));
                } else if last_change.is_none_or(|change| change < invoked) {
                    reads.insert(event.process, (invoked, place));
                }
            }
            Kind::Fail | Kind::Info => {}
        }
    }
    let reads = if marked.is_empty() { reads.into_values().collect() } else { marked };
    let changes = (0..events.len()).filter(|place| !is_read(place));
    // The first read comes again at the end, so that reads that differ contradict each other.
    let again = reads.first().filter(|_| reads.len() > 1);
    let places = changes.chain(reads.iter().chain(again).flat_map(|(invoked, place)| [*invoked, *place]));
    (!reads.is_empty()).then(|| file.with_events(places.map(|place| events[place].clone()).collect()))
}
