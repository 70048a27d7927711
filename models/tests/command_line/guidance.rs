//! Output that leads a new user to the next step.

use super::shipped::{empty_folder, netsplit};
use std::fs;

#[test]
fn the_template_of_each_model_is_short_and_runs() {
    let directory = empty_folder("templates");
    for name in netsplit_models::all().iter().map(|model| model.name()) {
        // A shell creates the file before the command starts.
        let file = directory.join(format!("{name}.toml"));
        fs::write(&file, "").expect("a file");
        let (_, text) = netsplit(&directory, &format!("template {name}"));
        assert!(text.lines().count() <= 24, "{text}");

        fs::write(&file, text).expect("a file");
        let (status, printed) = netsplit(&directory, &format!("run {name}.toml"));
        assert!(status == Some(0) && !printed.contains("no effect"), "{name}: {printed}");
    }
}

#[test]
fn commands_answer_the_next_question() {
    let directory = empty_folder("guidance");
    fs::write(directory.join("cap.toml"), "").expect("a file");
    for (command, answer) in [
        ("run paxos_ballot", "after 50ms   value \"proposer-0\" (v3) was chosen"),
        ("run paxos_ballot --diagram", "--->|  proposer-0 gets Accepted(1.3) from acceptor-0"),
        ("run paxos_ballot --logs", "no node has printed anything"),
        ("run queue_message", "mean 60ms   (publish to processing)"),
        ("run store_write --set duration=1ms --diagram", "nothing to draw"),
        ("template 2pc", "model = \"two-phase-commit\""),
        ("template cap", "model = \"dynamo\""),
        ("list 2pc", "refusal_percent"),
        ("list paxos", "small_quorum"),
        ("list dynamo", "no read is stale (only if"),
        ("list dynamo", "the history is linearizable (only if"),
        ("explore paxos_ballot --max-states 2000", "--timers 1"),
        ("explore paxos_ballot --max-states 2000 --timers 1", "verdict      holds"),
    ] {
        let (_, printed) = netsplit(&directory, command);
        assert!(printed.contains(answer), "{command}: {printed}");
    }
}

#[test]
fn dynamo_is_checked_for_linearizability_on_request() {
    let directory = empty_folder("linearizable");
    for (name, expected) in [("store_write", 0), ("store_stale_read", 1)] {
        let (_, text) = netsplit(&directory, &format!("template {name}"));
        fs::write(directory.join("s.toml"), format!("checks = ['the history is linearizable']\n{text}"))
            .expect("a file");
        let (status, printed) = netsplit(&directory, "run s.toml --no-shrink");
        assert_eq!(status, Some(expected), "{printed}");
    }
}

#[test]
fn an_unfinished_shrink_is_abridged() {
    let command = "run zoo/log_applies_retries --seed 7 --set network.loss_probability=0.3 --shrink-runs 2";
    let (_, printed) = netsplit(&empty_folder("abridged"), command);
    let (_, case) = printed.split_once("partly shrunk").expect(&printed);
    assert!(case.contains("... and ") && case.lines().count() < 50, "{printed}");
}
