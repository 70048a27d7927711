//! `--fault` takes faults as reports print them, and gives the same run.

use crate::support::{Capture, command, empty_directory};
use netsplit::check::shrink::Case;
use netsplit::fault::{Edit, FaultPlan};
use netsplit::simulation::Names;
use netsplit::simulation::time::milliseconds;
use netsplit_tests::sized;
use std::fs;
use std::path::Path;

const MODEL: &str = "abd --duration 2s --set replicas=5 --set checks=[]";

/// Returns the output of `netsplit run` with these arguments and faults.
fn run(directory: &Path, arguments: &str, faults: &[&str]) -> String {
    let mut command = command(directory, &["run", "--verbose"]);
    command.args(arguments.split(' '));
    command.args(faults.iter().flat_map(|fault| ["--fault", fault]));
    let output = command.capture();
    assert!(output.stdout.contains("\ndigest "), "{faults:?}: {}", output.text());
    output.stdout
}

fn faults_of(summary: &str) -> Vec<&str> {
    let Some((_, rest)) = summary.split_once("\n  faults ") else { return Vec::new() };
    rest.lines().take_while(|line| line.starts_with("    ")).map(str::trim).collect()
}

#[track_caller]
fn assert_same_digest(first: &str, second: &str) {
    assert_eq!(first.lines().last(), second.lines().last(), "{first}\n{second}");
}

#[track_caller]
fn assert_round_trip(directory: &Path, scenario: &str, typed: &str) {
    let first = run(directory, scenario, &[typed]);
    let printed = faults_of(&first);
    assert!(!printed.is_empty(), "{typed}: {first}");
    assert_same_digest(&first, &run(directory, scenario, &printed));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn scripted_faults_give_the_same_run() {
    let directory = empty_directory("printed-scripted");
    for typed in [
        "delay 50ms when replica sends #3; duplicate 7ms when replica sends #9; drop when replica sends #20",
        "crash n0 when replica receives #3, 5ms later for 1s; kill n1 at 0.1s; restart n1 at 1s",
        "wipe n0 at 0.5s; wipe n1 at 0.6s for 1s; crash n2 at 1s for 0s",
        "pause n0 at 0.1s for 1s; crash n0 at 0.5s for 0.1s; pause n1 at 0.1s; resume n1 at 1s",
        "crash n0 at 0.5s until 1s; pause n1 at 0.1s until 1s; isolate n2 at 0.2s until 0.5s",
        "kill n0 at 0.1s until 1s; isolate n1 at 0.2s until 1s; crash n0 at 0.3s until 1s",
        "pause n0 at 0.1s; kill n0 at 0.5s",
        "clock n0 +500ppm at 0.1s; clock n0 -9ppm at 0.2s; clock n0 -2s at 0.3s; set clock n0 at 1s",
        "isolate n0 n1 at 0.1s; loss 12.5% at 0.2s; heal at 1s; isolate n2 at 1s",
        "partition the rest | n0 for 1s; partition {n3 n1} | {n2} at 0.1s; heal {n3 n1} | {n2} at 1s",
        "slow n0 n1 +5ms for 1s; slow n0 > n1 +1ms; duplication 30% on n0; loss 9% on replica | n0 n1 n2",
        "disk n0 slow +50ms at 0.1s; repair disk n0 slow +50ms at 1s",
    ] {
        assert_round_trip(&directory, MODEL, typed);
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_faults_of_each_nemesis_give_the_same_run() {
    let directory = empty_directory("printed-nemesis");
    let kinds = "all halves isolations one_way_partitions bridges majorities_ring flapping slow_links losses duplicates \
                 crashes kills pauses slow_disks wipes clock_jumps clock_drifts";
    for kind in kinds.split(' ') {
        for seed in 0..sized(1, 24) {
            let scenario = format!("{MODEL} --seed {seed}");
            let first = run(&directory, &format!("{scenario} --nemesis {kind}"), &[]);
            assert_same_digest(&first, &run(&directory, &scenario, &faults_of(&first)));
        }
    }
}

#[test]
fn the_altered_messages_of_a_case_give_the_same_run() {
    let directory = empty_directory("printed-edits");
    let edits = [
        Edit::drop("n3>n0#1").of_kind("Prepare"),
        Edit::delay("n3>n1#2", milliseconds(50)),
        Edit::duplicate("n3>n2#1", milliseconds(7)).of_kind("Prepare"),
    ];
    let case = Case::new(1, &FaultPlan::default(), &edits);
    let stored = Vec::from_iter(case.to_string().lines().map(String::from));

    // A failure file runs the case itself.
    let violation = serde_json::json!({"check": "", "when": "", "reason": "", "at": ""});
    let file = serde_json::json!({
        "format": "netsplit failure", "version": 2, "engine": netsplit::ENGINE, "scenario": "paxos",
        "text": "model = 'paxos'\nduration = '10s'", "seed": 1, "plan": {"faults": []}, "digest": "", "violations": [],
        "shrunk": {"case": stored, "digest": "", "violation": violation},
    });
    fs::write(directory.join("case.json"), file.to_string()).expect("a file");
    let replayed = command(&directory, &["replay", "case.json"]).capture();
    assert!(!replayed.stdout.contains("stale"), "{replayed:?}");

    for lines in [stored, case.describe(&Names::default())] {
        let typed = run(&directory, "paxos", &[&lines[1..].join(";")]);
        replayed.assert_contains(typed.lines().last().expect("a digest"));
    }
}

#[test]
fn a_message_that_every_run_alters_gives_the_same_run() {
    let directory = empty_directory("printed-in-every-run");
    let scenario = "zoo/lock_no_fencing --seed 7";
    let first = run(&directory, scenario, &["duplicate 3ms when n0 sends #2"]);
    let printed = first.lines().find(|line| line.contains("in every run: ")).expect(&first);
    assert_same_digest(&first, &run(&directory, scenario, &[printed]));
}

#[test]
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_faults_of_programs_give_the_same_run() {
    if crate::skip::lacks_namespaces() {
        return;
    }
    let directory = empty_directory("printed-programs");
    let scenario = "duration = '5s'\nchecks = []\nnodes.a.command = ['sleep', '9']\n\
                    nodes.b.command = ['sh', '-c', 'trap \"\" TERM; sleep 9']";
    fs::write(directory.join("s.toml"), scenario).expect("a file");
    for typed in [
        "terminate a within 2s at 1s for 3s",
        "terminate b within 1s at 1s for 3s",
        "terminate b within 9s at 1s for 3s",
        "reset a at 1s; silence a at 2s; readdress b at 3s; throttle a | b to 1000B/s at 1s for 1s",
        "dns a missing at 1s for 1s; dns b slow +2s at 1s; dns a unanswered at 3s",
        "disk a full at 1s for 1s; disk b write errors at 1s; disk a sync errors at 3s",
        "threads of a stall randomly over 2s with seed 7 at 1s; threads of b see 4 CPUs",
    ] {
        assert_round_trip(&directory, "s.toml", typed);
    }
}
