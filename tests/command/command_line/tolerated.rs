//! A sweep without faults searches under those that its model tolerates, and says what it has assumed.

use crate::support::{empty_directory, netsplit_line, netsplit_quoted};
use netsplit_scenario::internal::models::Registry;
use netsplit_tests::sample;

/// The injected bugs that `sweep MODEL --set mistake=BUG --nemesis all` finds.
const BUGS: [(&str, &str); 7] = [
    ("2pc", "aborts_alone announces_first presumes_commit"),
    ("paxos", "forgets_promise accepts_below_promise ignores_accepted_values small_quorum keeps_one_ballot"),
    ("multi-paxos", "serves_reads_alone applies_retries"),
    ("queue", "acknowledges_first"),
    ("abd", "announces_first"),
    ("dynamo", "repairs_as_new"),
    ("raft", "forgets_vote counts_old_terms reads_alone commits_alone"),
];

#[test]
fn a_plain_sweep_finds_a_bug_that_needs_a_fault_and_its_file_replays() {
    let directory = empty_directory("bug");
    let line = "sweep 2pc --set mistake=announces_first --duration 2s --seeds 10 --json";
    let output = netsplit_line(&directory, line);
    let row = &output.assert_code(1).json()["rows"][0];
    assert_eq!(row["failing_seeds"], 0);

    let file = row["searched"]["failure_file"].as_str().expect("a failure file");
    netsplit_line(&directory, &format!("replay {file}")).assert_code(0).assert_contains("crash");
    netsplit_line(&directory, &format!("{line} --set no_faults=true")).assert_code(0);
}

#[test]
fn the_search_changes_no_measure() {
    let directory = empty_directory("measures");
    let metrics = |flags: &str| {
        let output = netsplit_line(&directory, &format!("sweep abd --duration 1s --seeds 3 --json {flags}"));
        output.assert_code(0).json()["rows"][0]["metrics"].clone()
    };
    assert!(metrics("")["operations"]["ok"].as_u64() > Some(0));
    assert_eq!(metrics(""), metrics("--search-states 0"));
}

#[test]
fn the_first_line_of_a_pass_says_if_no_fault_was_injected() {
    let directory = empty_directory("first_line");
    for (line, is_fault_free) in [
        ("run abd", true),
        ("run abd --loss 1%", false),
        ("run abd --fault 'pause replica-0 at 100ms for 100ms'", false),
        ("run abd --fault 'drop when replica-0 sends'", false),
        ("sweep abd --seeds 3", false),
        ("sweep abd --seeds 3 --search-states 0", true),
        ("sweep abd --seeds 3 --search-states 0 --nemesis all", false),
        ("sweep abd --seeds 3 --search-states 100 --set no_faults=true", true),
    ] {
        let output = netsplit_quoted(&directory, &format!("{line} --duration 1s"));
        let first = output.assert_code(0).stdout.lines().next().expect("a summary");
        assert_eq!(first.contains("without faults"), is_fault_free, "{line}: {first}");
    }
}

#[test]
fn a_report_names_a_fault_that_the_model_assumes_away() {
    const OUTSIDE: &str = "outside the model's assumptions, which allow no";
    let directory = empty_directory("assumptions");
    for line in [
        "run bully --fault 'isolate @leader at 2s for 3s'",
        "run lease --duration 60s --fault 'pause @leader at 5s for 30s'",
        "run heartbeat --loss 50%",
        "sweep 3pc --loss 30% --seeds 10 --no-shrink",
        "sweep bully --nemesis pauses --seeds 4 --vary nodes=3,4",
    ] {
        netsplit_quoted(&directory, line).assert_code(1).assert_contains(OUTSIDE);
    }

    let within =
        netsplit_line(&directory, "sweep 2pc --set mistake=announces_first --duration 2s --seeds 10");
    assert!(!within.assert_code(1).text().contains(OUTSIDE));
    netsplit_line(&directory, "list lease").assert_contains("assumes  no pauses: a paused leader");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_plain_sweep_finds_each_bug_that_the_nemesis_all_finds() {
    let directory = empty_directory("bugs");
    for (model, bugs) in BUGS {
        for bug in bugs.split(' ') {
            let line = format!("sweep {model} --set mistake={bug} --fail-fast --no-shrink");
            assert_eq!(netsplit_line(&directory, &line).code(), 1, "{line}");
        }
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_plain_sweep_accuses_no_correct_model() {
    let directory = empty_directory("correct");
    let subjects = ["two-phase-commit", "paxos", "multi-paxos", "queue", "abd", "dynamo", "raft"];
    let models = netsplit_models::all();
    let others = sample(8, models.iter().map(|model| model.name()).filter(|name| !subjects.contains(name)));
    for model in subjects.into_iter().chain(others) {
        let output = netsplit_line(&directory, &format!("sweep {model} --seeds 20 --no-shrink"));
        output.assert_code(0).assert_contains("also searched under the faults");
    }
}

#[test]
fn each_model_declares_its_faults() {
    for model in netsplit_models::all().iter() {
        assert!(model.tolerance(None).is_some(), "{}", model.name());
    }
}
