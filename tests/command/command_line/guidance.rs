//! Output that leads a new user to the next step.

use crate::support::{empty_directory, netsplit_line};
use netsplit_scenario::internal::models::Registry;
use netsplit_tests::sample;
use std::fs;

#[test]
fn the_template_of_each_model_is_short_and_runs() {
    let directory = empty_directory("templates");
    for name in sample(6, netsplit_models::all().iter().map(|model| model.name())) {
        // A shell creates the file before the command starts.
        let file = directory.join(format!("{name}.toml"));
        fs::write(&file, "").expect("a file");
        let text = netsplit_line(&directory, &format!("template {name}")).text();
        assert!(text.lines().count() <= 24, "{text}");

        fs::write(&file, text).expect("a file");
        let (status, printed) = netsplit_line(&directory, &format!("run {name}.toml")).code_and_text();
        assert!(status == 0 && !printed.contains("no effect"), "{name}: {printed}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn commands_answer_the_next_question() {
    let directory = empty_directory("guidance");
    fs::write(directory.join("cap.toml"), "").expect("a file");
    for (command, answer) in [
        ("run paxos_ballot", "after 50ms   A was chosen"),
        ("run paxos_ballot --diagram", "--->|  proposer-0 gets Accepted(1) from acceptor-0"),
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
        let printed = netsplit_line(&directory, command).text();
        assert!(printed.contains(answer), "{command}: {printed}");
    }
}

#[test]
fn dynamo_is_checked_for_linearizability_on_request() {
    let directory = empty_directory("linearizable");
    for (name, expected) in [("store_write", 0), ("store_stale_read", 1)] {
        let text = netsplit_line(&directory, &format!("template {name}")).text();
        fs::write(directory.join("s.toml"), format!("checks = ['the history is linearizable']\n{text}"))
            .expect("a file");
        netsplit_line(&directory, "run s.toml --no-shrink").assert_code(expected);
    }
}

#[test]
fn an_unfinished_shrink_is_abridged() {
    let command = "run zoo/log_applies_retries --seed 0 --set network.loss_probability=0.3 --shrink-runs 2";
    let printed = netsplit_line(&empty_directory("abridged"), command).text();
    let (_, case) = printed.split_once("partly shrunk").expect(&printed);
    assert!(case.contains("... and ") && case.lines().count() < 50, "{printed}");
}
