//! `netsplit replay`, and the reports that lead to it.

use crate::support::{empty_directory, netsplit_line};
use std::collections::BTreeSet;

const SEED: &str = "zoo/lock_no_fencing --seed 7";

fn failure_file(report: &str) -> &str {
    report.split_whitespace().find(|word| word.ends_with(".json")).expect(report)
}

#[test]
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
fn with_a_failure_file_each_flag_works_or_is_refused() {
    let directory = empty_directory("replay-flags");
    let mut summary =
        netsplit_line(&directory, &format!("run {SEED} --json --plot throughput --out run")).json();
    let file = failure_file(summary["failure_file"].as_str().expect("a path")).to_string();
    let replay = |flags: &str| netsplit_line(&directory, &format!("replay {file} {flags}"));

    summary["reproduced"] = true.into();
    assert_eq!(replay("--whole --json --plot throughput --out replay").assert_code(0).json(), summary);
    let [drawn, redrawn] = ["run", "replay"]
        .map(|out| std::fs::read_to_string(directory.join(out).join("throughput.csv")).expect(out));
    assert_eq!(drawn, redrawn);
    assert_ne!(replay("--json --out page").json()["digest"], summary["digest"], "the shrunk case runs");

    let with_diagram = replay("--diagram").stdout;
    assert!(with_diagram.strip_suffix(&replay("").stdout).expect(&with_diagram).contains("->|"));

    for (flags, reason) in [
        ("--plot throughput", "needs --out"),
        ("--no-shrink", "without shrinking"),
        ("--shrink-runs 5000", "without shrinking"),
        ("--jobs 1", "without shrinking"),
        ("--duration 1s", "has its own seed and settings"),
        ("--gdb store --json", "cannot be used with"),
        ("--gdb store --jobs 1", "cannot be used with"),
    ] {
        replay(flags).assert_code(2).assert_contains(reason);
    }
}
