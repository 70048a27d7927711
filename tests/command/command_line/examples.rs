//! The examples of the README and the help show their point. `.ci/examples` only checks their exit status.

use crate::support::{Output, empty_directory, netsplit, netsplit_quoted};
use netsplit_tests::root;
use std::fs;
use std::path::Path;

/// Runs the first example in `text` that begins with `start`, and adds `flags`.
fn run_example(text: &str, start: &str, flags: &str) -> Output {
    let from = text.find(&format!("netsplit {start}")).expect(start) + "netsplit".len();
    let arguments = text[from..].split(['\n', '`']).next().expect("a line");
    let directory = empty_directory(&start.replace(' ', "-"));
    netsplit_quoted(&directory, &format!("{arguments} {flags}"))
}

fn help() -> String {
    netsplit(Path::new("."), &["--help"]).stdout
}

#[test]
fn the_crash_delays_the_decision_of_paxos() {
    let read = |page| fs::read_to_string(root().join(page)).expect(page);
    for text in [help(), read("README.md"), read("docs/start.md")] {
        let summary = run_example(&text, "run paxos --loss", "--json").assert_code(0).json();
        let latency = summary["metrics"]["latency"]["p50_ms"].as_f64().expect("a decision");
        assert!((2_000.0..3_000.0).contains(&latency), "{latency}");
    }
}

#[test]
fn the_partition_makes_raft_elect_another_leader() {
    run_example(&help(), "run raft", "").assert_code(0).assert_contains("leads in term 2");
}

#[test]
fn the_crash_blocks_two_phase_commit() {
    let summary = run_example(&help(), "replay 2pc", "--json").assert_code(0).json();
    let longest = &summary["metrics"]["durations"]["time in doubt"]["length"]["max_ms"];
    assert!(longest.as_f64() > Some(3_000.0), "{longest}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn only_five_replicas_survive_two_crashes() {
    let summary = run_example(&help(), "sweep raft", "--json").assert_code(0).json();
    let outage =
        |row: usize| summary["rows"][row]["metrics"]["measures"]["longest_outage_ms"]["value"].as_f64();
    // The crash lasts for 3 s, but the requests of its last second can be answered in time.
    assert_eq!([0, 1, 2].map(|row| outage(row) > Some(2_000.0)), [true, true, false]);
}
