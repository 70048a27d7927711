//! A fault of a role applies to each of its nodes.

use crate::support::{empty_directory, netsplit};
use serde_json::Value;
use std::fs;

/// Returns a scenario of Raft in which each message takes 1 ms, with one fault from the start.
fn scenario(fault: &str) -> String {
    format!("model = 'raft'\nduration = '2s'\nnetwork.delay = '1ms'\n[[faults]]\nat = '0s'\n{fault}\n")
}

#[test]
fn replicas_that_reach_nobody_elect_no_leader() {
    let directory = empty_directory("no-leader");
    for (fault, has_leader) in [
        ("loss = { node = 'replica', probability = 1 }", false),
        ("isolate = 'replica'", false),
        ("slow = { node = 'replica', by = '5s' }", false),
        ("loss = { between = ['replica', 'rest'], probability = 1 }", true),
        ("partition = ['replica', 'rest']", true),
    ] {
        fs::write(directory.join("s.toml"), scenario(fault)).expect("a file");
        let printed = netsplit(&directory, &["run", "s.toml", "--no-shrink"]).text();
        assert!(printed.contains("digest"), "{printed}");
        assert_eq!(printed.contains("leads in term"), has_leader, "{fault}: {printed}");
    }
}

#[test]
fn a_link_within_the_role_has_the_fault_once() {
    let directory = empty_directory("once");
    let run = ["run", "abd", "--duration", "2s", "--set", "clients=1", "--set", "times_follow={}", "--json"];
    let latency =
        |flags: &[&str]| netsplit(&directory, &[&run, flags].concat()).json()["metrics"]["latency"].clone();

    let slowed = latency(&["--delay", "1ms", "--fault", "slow replica +20ms"]);
    assert!(slowed.is_object());
    assert_eq!(slowed, latency(&["--delay", "21ms"]));
}

#[test]
fn the_role_in_a_failure_of_engine_7_stays_one_side() {
    let directory = empty_directory("stored");

    // Its second fault has no effect, which was a failure then.
    let saved: Value =
        serde_json::from_str(include_str!("../../../models/tests/released/a8c397d8/inert-fault.json"))
            .expect("JSON");
    let text = saved["text"].as_str().expect("a scenario");
    let mut file = saved.clone();
    file["engine"] = 7.into();
    file["text"] = text.replace("between = ['replica', 'rest']", "node = 'replica'").into();
    assert_ne!(file["text"], saved["text"]);
    fs::write(directory.join("old.json"), file.to_string()).expect("a file");

    netsplit(&directory, &["replay", "old.json"]).assert_code(0).assert_contains("same     digest");
    assert_eq!(
        netsplit(&directory, &["run", "old.json", "--no-shrink", "--json"]).json()["digest"],
        saved["digest"]
    );
}

#[test]
fn isolations_are_healed_as_they_were_made() {
    let directory = empty_directory("heal");
    let run = |repair: &str| {
        netsplit(&directory, &["run", "paxos", "--fault", "isolate acceptor", "--fault", repair])
    };
    run("heal isolate acceptor at 1s").assert_contains("isolate acceptor-2, 0s to 1s");
    run("heal acceptor at 1s").assert_contains("nothing to repair");
}
