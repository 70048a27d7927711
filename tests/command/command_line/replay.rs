//! `netsplit replay`, and the reports that lead to it.

use crate::support::{Capture, empty_directory, netsplit_line, shell};
use netsplit_scenario::internal::failure::file::{FailureFile, Occupant};
use netsplit_tests::sample;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

const SEED: &str = "zoo/store_no_write_back --seed 12";

fn failure_file(report: &str) -> &str {
    report.split_whitespace().find(|word| word.ends_with(".json")).expect(report)
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn replay_has_all_flags_of_run() {
    let directory = empty_directory("replay-flag-sets");
    let [run, replay] = ["run", "replay"].map(|command| {
        let help = netsplit_line(&directory, &format!("{command} --help")).stdout;
        let lines = help.lines().filter(|line| line.trim_start().starts_with('-'));
        let flags = lines.filter_map(|line| line.split(' ').find(|word| word.starts_with("--")));
        BTreeSet::from_iter(flags.map(String::from))
    });
    assert_eq!(Vec::from_iter(run.symmetric_difference(&replay)), ["--at", "--gdb", "--whole"]);

    let [run, replay] = ["run", "replay"].map(|command| {
        netsplit_line(&directory, &format!("{command} {SEED} --diagram --jobs 1 --shrink-runs 9"))
    });
    assert_eq!(run.assert_code(1).stdout, replay.assert_code(1).stdout);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn with_a_failure_file_each_flag_works_or_is_refused() {
    let directory = empty_directory("replay-flags");
    let mut summary =
        netsplit_line(&directory, &format!("run {SEED} --json --plot throughput --out run")).json();
    let file = failure_file(summary["failure_file"].as_str().expect("a path")).to_string();
    let replay = |flags: &str| netsplit_line(&directory, &format!("replay {file} {flags}"));

    summary["reproduced"] = true.into();
    assert_eq!(replay("--whole --json --plot throughput --out replay").assert_code(0).json(), summary);
    let [drawn, redrawn] = ["run", "replay"]
        .map(|out| fs::read_to_string(directory.join(out).join("throughput.csv")).expect(out));
    assert_eq!(drawn, redrawn);
    assert_ne!(replay("--json --out page").json()["digest"], summary["digest"], "the shrunk case runs");

    let with_diagram = replay("--diagram").stdout;
    assert!(with_diagram.strip_suffix(&replay("").stdout).expect(&with_diagram).contains("->|"));

    assert_eq!(replay("--jobs 1 --no-shrink").assert_code(0).stdout, replay("").stdout);
    replay("--shrink-runs 5000").assert_code(0).assert_contains("--shrink-runs has no effect");

    for (flags, reason) in [
        ("--plot throughput", "needs --out"),
        ("--duration 1s", "has its own seed and settings"),
        ("--gdb store --json", "cannot be used with"),
    ] {
        replay(flags).assert_code(2).assert_contains(reason);
    }
}

#[test]
fn a_failure_is_fixed_only_if_its_check_still_exists() {
    let directory = empty_directory("replay-fixed");
    let summary = netsplit_line(&directory, &format!("run {SEED} --json --no-shrink --out run")).json();
    let saved = fs::read_to_string(directory.join(summary["failure_file"].as_str().expect("a path")));
    let mut file: serde_json::Value = serde_json::from_str(&saved.expect("a file")).expect("JSON");
    let replay = |file: &serde_json::Value| {
        fs::write(directory.join("changed.json"), file.to_string()).expect("a file");
        netsplit_line(&directory, "replay changed.json")
    };

    let text = file["text"].as_str().expect("a scenario");
    file["text"] = text.replace("write_back = false", "write_back = true").into();
    replay(&file).assert_contains("  fixed  ");

    file["violations"][0]["check"] = "a check that is gone".into();
    replay(&file).assert_contains("now the scenario has no such check");
}

/// Returns whether the replay of a file has its digest, and prints the violation, the trace and the case of `report`.
fn replays_as_reported(directory: &Path, file: &str, report: &str) -> bool {
    let replayed = netsplit_line(directory, &format!("replay {file}"));
    let (_, told) = replayed.assert_code(0).stdout.split_once("\n\n").expect("a heading");
    let (told, _) = told.split_once("\n  same     digest").expect(told);

    // A sweep leaves out the outcome.
    let told = told.split("\n  after ").next().unwrap_or(told);
    told.split("  the saved case:").all(|part| report.contains(part))
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn each_bug_of_the_zoo_replays_as_reported() {
    let directory = empty_directory("replay-zoo");
    let zoo = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios/zoo")).expect("the zoo");
    let bugs = sample(5, BTreeSet::from_iter(zoo.map(|file| file.expect("a file").path())));

    let mut found = 0;
    let mut differing = Vec::new();
    for bug in &bugs {
        let bug = bug.file_stem().expect("a name").display();
        let sweep = format!("sweep zoo/{bug} --seeds 100 --search-states 2000 --fail-fast");
        let report = netsplit_line(&directory, &sweep).stdout;
        let files = Vec::from_iter(report.split_whitespace().filter(|word| word.ends_with(".json")));
        if files.is_empty() {
            continue;
        }

        // A report tells one of its failures.
        found += 1;
        if !files.iter().any(|file| replays_as_reported(&directory, file, &report)) {
            differing.push(sweep);
        }
    }
    println!("found {found} of {} bugs", bugs.len());
    assert!(differing.is_empty(), "{differing:#?}");
    assert!(2 * found > bugs.len());
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_report_is_that_of_the_file_that_it_names() {
    let directory = empty_directory("replay-as-reported");
    let whole = netsplit_line(&directory, &format!("run {SEED} --no-shrink")).stdout;
    let input = failure_file(&whole);
    assert!(replays_as_reported(&directory, input, &whole), "{whole}");

    for line in [&format!("run {input}"), &format!("shrink {input}")] {
        let report = netsplit_line(&directory, line).stdout;
        let (_, replay) = report.split_once("  replay  ").expect(&report);
        assert!(replays_as_reported(&directory, failure_file(replay), &report), "{line}: {report}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_log_is_enough_to_get_the_failure_file_back() {
    for line in [
        &format!("run {SEED} --set deadline=3s"),
        &format!("shrink {SEED}"),
        "sweep zoo/lock_no_fencing --seeds 5..9 --search-states 0 --vary loss=0.01,0.02",
        "sweep zoo/paxos_accepts_below_promise --seeds 1 --search-states 2000 --vary duration=9s,8s",
        "sweep zoo/paxos_accepts_below_promise --time 10m --fail-fast --search-states 2000",
        "explore zoo/commit_aborts_alone --timers 3",
    ] {
        let job = empty_directory("replay-job");
        let log = netsplit_line(&job, line).stdout;
        let (_, commands) = log.split_once("  again   ").expect(&log);

        let elsewhere = empty_directory("replay-elsewhere");
        shell(&elsewhere, commands.lines().next().expect("a command")).capture();
        let [saved, found] =
            [job, elsewhere].map(|it| fs::read_to_string(it.join(failure_file(commands))).expect(line));
        assert_eq!(saved, found, "{line}");
    }
}

/// A sweep that is cut off saves the finding of its search without a digest.
#[test]
fn a_failure_without_a_digest_replaces_no_other_case() {
    let text = |edit: &str| {
        let mut file: serde_json::Value =
            serde_json::from_str(include_str!("../../../models/tests/released/2f4886f/searched.json"))
                .expect("JSON");
        file["digest"] = "unknown".into();
        file["shrunk"]["case"][1] = edit.into();
        file.to_string()
    };
    let file: FailureFile = serde_json::from_str(&text("drop n0>n1#1")).expect("a failure");
    let taken = file.name(&|_| Occupant::Nothing);

    for (edit, is_replaced) in [("drop n0>n1#1", true), ("drop n0>n1#2", false)] {
        let name =
            file.name(&|name| if name == taken { Occupant::Text(text(edit)) } else { Occupant::Nothing });
        assert_eq!(name == taken, is_replaced, "{edit}");
    }
}
