//! Recorded histories: parsing, and checking with a small budget.
#![no_main]

use libfuzzer_sys::fuzz_target;
use netsplit::checker::Budget;
use netsplit::checker::files::{CheckedFile, Consistency, Fail, SPECIFICATIONS};
use netsplit::checker::history::RecordedHistory;

fuzz_target!(|text: &str| {
    let Ok(file) = RecordedHistory::parse(text) else { return };
    let consistency = Consistency::ALL[text.len() % Consistency::ALL.len()];
    for &specification in SPECIFICATIONS {
        let (initial, fail) = (None, Fail::DidNotTakePlace);
        let checked = CheckedFile { file: &file, specification, consistency, initial, fail };
        let _ = checked.check(&Budget { steps: 10_000, bytes: 1 << 26, stop: None });
    }
});
