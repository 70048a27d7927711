//! A fault without an effect gets one verdict, from a flag or a file, and in every command.

use crate::support::{empty_directory, netsplit_quoted};
use std::fs;

const COMMANDS: [&str; 3] = ["run", "sweep --seeds 3", "plot --seeds 3 --vary participants=2,3"];
const SCENARIO: &str = "model = \"two-phase-commit\"\nduration = \"1s\"\n";

/// Runs each command with faults as a flag and as entries of a file, and expects the same status and text of all.
fn assert_verdict(name: &str, flag: &str, entries: &str, status: i32, text: &str) {
    let directory = empty_directory(name);
    fs::write(directory.join("plain.toml"), SCENARIO).expect("a file");
    fs::write(directory.join("faulty.toml"), format!("{SCENARIO}faults = [{entries}]\n")).expect("a file");

    for command in COMMANDS {
        for input in [&format!("plain.toml --fault '{flag}'"), "faulty.toml"] {
            let line = format!("{command} {input}");
            netsplit_quoted(&directory, &line).assert_code(status).assert_contains(text);
        }
    }

    let allowed = format!("run plain.toml --fault '{flag}' --set \"allow=['inert_faults']\"");
    netsplit_quoted(&directory, &allowed).assert_code(0);
}

#[test]
fn a_fault_without_an_effect_is_undecided_although_another_of_its_kind_has_one() {
    let flag = "crash coordinator at 100ms for 500ms; crash coordinator at 200ms for 10ms";
    let entries = r#"{ crash = "coordinator", at = "100ms", for = "500ms" }, { crash = "coordinator", at = "200ms", for = "10ms" }"#;
    assert_verdict("nested", flag, entries, 3, "undecided crash coordinator at 200ms has no effect");
}

#[test]
fn a_repair_with_nothing_to_repair_is_undecided() {
    let entries = r#"{ restart = "coordinator", at = "200ms" }"#;
    let text = "undecided restart coordinator at 200ms has no effect: there is nothing to repair";
    assert_verdict("repair", "restart coordinator at 200ms", entries, 3, text);
}

#[test]
fn a_fault_whose_event_never_occurs_is_an_error() {
    let flag = "crash coordinator when coordinator receives Vote #3 for 200ms";
    let entries = r#"{ crash = "coordinator", when = "coordinator receives Vote #3", for = "200ms" }"#;
    assert_verdict("event", flag, entries, 2, "when coordinator receives Vote #3 never happens");
}

#[test]
fn a_fault_of_size_zero_is_a_baseline() {
    let entries = r#"{ pause = "coordinator", at = "100ms", for = "0s" }"#;
    assert_verdict("zero", "pause coordinator at 100ms for 0s", entries, 0, "");
}
