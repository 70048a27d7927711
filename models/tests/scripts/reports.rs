//! The steps in the report of a script.

use crate::fails;
use netsplit_models::prelude::*;
use std::env;
use std::process::Command;

/// Asserts that these texts are in the report in this order.
#[track_caller]
fn assert_in_order(report: &str, texts: &[&str]) {
    let mut rest = report;
    for text in texts {
        rest = rest.split_once(text).unwrap_or_else(|| panic!("expected `{text}` next in:\n{report}")).1;
    }
}

const STEPS: [&str; 7] = [
    "the steps, in ",
    "partition(\"replica-2\", \"replica-1\")",
    "drop_all(\"replica-0 sends Put to replica-1\")",
    "the script drops Put(x = 1) from replica-0 to replica-1",
    "start_write(\"client-0\")",
    "until(\"replica receives Put\")",
    "replica-2 receives Put(x = 1) from replica-0",
];

#[test]
fn a_failed_assertion_has_few_rows_since_its_steps_tell_the_run() {
    let story = || {
        scenario(Kafka).seeds(0..1).script(|run| {
            run.wait(seconds(1));
            let message = run.publish("producer-0");
            run.wait(seconds(2));
            assert_eq!(run.times_processed(message), 2);
        });
    };
    let panic = std::panic::catch_unwind(story).expect_err("it is processed once");
    let report = panic.downcast_ref::<String>().expect("a report");
    assert!(report.lines().filter(|line| line.trim_start().starts_with('#')).count() <= 20, "{report}");
}

#[test]
#[ignore = "another test runs it"]
fn stale_subject() {
    scenario(Dynamo).set("checks", Vec::<String>::new()).script(|run| {
        run.partition("replica-2", "replica-1");
        run.drop_all("replica-0 sends Put to replica-1");
        let value = run.start_write("client-0");
        run.until("replica receives Put");
        run.apply("isolate replica-0");
        run.wait(milliseconds(20));

        let expected = if env::var_os("FIXED").is_some() { None } else { Some(value) };
        assert_eq!(run.read("client-1"), Ok(expected));
    });
}

#[test]
fn the_report_and_the_replay_list_the_steps() {
    let run = |variables: &[(&str, &str)]| {
        let mut command = Command::new(env::current_exe().unwrap());
        command.args(["--ignored", "--exact", "reports::stale_subject", "--nocapture"]);
        String::from_utf8(command.envs(variables.iter().copied()).output().unwrap().stderr).unwrap()
    };

    for report in [run(&[]), run(&[("NETSPLIT_SEED", "0")])] {
        assert_in_order(&report, &STEPS);
        // Values print as they do in the rows.
        assert_in_order(&report, &["left: Ok(None)", "right: Ok(Some(1))"]);
    }

    let passing = run(&[("NETSPLIT_SEED", "0"), ("FIXED", "1")]);
    assert_in_order(&passing, &[&["replica-0 gets Request(x = 1)"], &STEPS[..]].concat());
}

#[test]
fn each_step_has_its_line() {
    let line = line!() + 2;
    let report = fails(&["`the script passes` is violated"], || {
        scenario(Paxos).script(|run| assert_eq!(run.propose("proposer-0"), run.node("proposer-1")))
    });
    assert_in_order(&report, &["scripts/reports.rs:\n", &format!("line {line} "), "propose(\"proposer-0\")"]);
}

#[test]
fn a_step_that_times_out_shows_what_has_happened_instead() {
    let report_of = |steps: fn(&mut Script)| {
        fails(&[" times out"], || {
            scenario(Paxos).script(move |run| {
                run.propose("proposer-0");
                steps(run);
            })
        })
    };

    let other_word = report_of(|run| run.until("acceptor-0 sends Promise to proposer-1"));
    let instead = ["after the previous step:", " receives Prepare(1) from proposer-0", "the nearest misses:"];
    assert_in_order(
        &other_word,
        &[&instead[..], &["acceptor-0 sends Promise(1, no value) to proposer-0"]].concat(),
    );

    let too_early = report_of(|run| {
        run.wait(seconds(1));
        run.until("acceptor-0 receives Accept");
    });
    assert_in_order(
        &too_early,
        &[
            "it has occurred before this step",
            "no node handles an event",
            "misses:",
            "acceptor-0 receives Accept(1, A)",
        ],
    );

    let lost = report_of(|run| {
        run.partition("acceptor-0", "the rest");
        run.until("acceptor-0 receives Accept");
    });
    assert_in_order(&lost, &["misses:", "a partition drops Accept(1, A) from proposer-0 to acceptor-0"]);
}

#[test]
fn a_step_that_repeats_is_listed_twice_and_counted() {
    let report = fails(&[" more times)"], || {
        scenario(Abd).script(|run| {
            run.crash("replica");
            run.retry(|run| run.write("client-0"));
        })
    });
    assert_eq!(report.matches("write(\"client-0\")").count(), 2, "{report}");
}

#[test]
fn the_notes_of_handlers_have_names() {
    #[derive(Clone, Debug, Hash)]
    struct Listener;
    impl Process for Listener {
        type Message = ();
        type Timer = ();

        fn on_message(&mut self, from: NodeId, (): (), ctx: &mut Context<Self>) {
            ctx.note(format_args!("hears {from}"));
        }
    }

    let pair =
        protocol("pair", |sim: &mut Simulation<()>, _| _ = sim.add_group("listener", 2, |_, _| Listener));
    fails(&["hears listener-0"], || {
        scenario(pair).script(|run| {
            run.send("listener-0", "listener-1", ());
            run.until("listener-1 receives");
            panic!("the end");
        })
    });
}
