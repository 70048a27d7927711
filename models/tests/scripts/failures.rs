//! The checks of a scenario, and the failures in a script and after it.

use crate::fails;
use netsplit_models::prelude::*;
use std::process::Command;
use std::{env, fs};

const AGREEMENT: &str = "at most one value is chosen";

fn careless() -> Scenario {
    scenario(Paxos).set("mistake", paxos::Mistake::IgnoresAcceptedValues).set("stagger", seconds(1))
}

fn propose_twice(run: &mut Script) {
    for proposer in ["proposer-0", "proposer-1"] {
        run.propose(proposer);
        run.learned(proposer);
    }
}

#[test]
fn a_model_has_its_defaults_and_checks() {
    fails(&["two values", "\n  test    "], || careless().run());
    fails(&["two values"], || careless().measure());
    fails(&["two values", "viewer"], || careless().script(propose_twice));

    let mean = scenario("mm1").seeds(0..4).measure().duration(Measure::Mean);
    assert!(mean.abs_diff(milliseconds(20)) < milliseconds(3), "{mean:?}");
}

#[test]
fn an_expected_violation_must_occur_and_hides_no_assertion() {
    careless().expect_violation(AGREEMENT).run();
    careless().expect_violation(AGREEMENT).script(propose_twice);
    fails(&["expected a violation"], || scenario(Paxos).expect_violation(AGREEMENT).script(propose_twice));
    fails(&["the last line"], || {
        careless().expect_violation(AGREEMENT).script(|run| {
            propose_twice(run);
            panic!("the last line");
        })
    });
}

#[test]
fn an_expected_violation_may_follow_another() {
    let early = |_: &World| false;
    careless().always("it fails at once", early).expect_violation(AGREEMENT).run();
    fails(&["expected a violation", "`it fails at once` is violated under seed 0"], || {
        scenario(Paxos).always("it fails at once", early).expect_violation(AGREEMENT).run()
    });
}

#[test]
fn a_scenario_takes_properties_and_limits() {
    let none_is_paused = |world: &World| world.ids().all(|id| !world.is_paused(id));
    let paused = || scenario(Paxos).nemesis("pauses").always("all run", none_is_paused);
    fails(&["`all run` is violated", "  shrunk to 1 fault"], || paused().run());
    fails(&["partly shrunk", "raise `shrink_runs`"], || paused().shrink_runs(2).run());
    paused().expect_violation("all run").run();

    let never = netsplit::check::Property::always("it is tested", |_| true).exercised_if(|_| false);
    fails(&["checks `it is tested`"], || {
        scenario(Paxos).seeds(0..2).search_states(0).properties([never]).run()
    });
    scenario(Paxos).time(milliseconds(50)).run();
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn walks_begin_where_the_script_ends() {
    let forgetful = || scenario(Paxos).set("mistake", "forgets_promise").nemesis("all");
    let story = |run: &mut Script| {
        run.wait(seconds(30));
        run.hold("proposer-0 sends Accept");
        run.propose("proposer-0");
        run.deliver("proposer-0 sends Accept to acceptor-0");
    };
    forgetful().search_states(0).script(story);

    let report = fails(&["two values", "found   by "], || forgetful().script(story));
    let case = report.rsplit("NETSPLIT_CASE='").next().unwrap().split('\'').next().unwrap();
    let pinned = fails(&["two values"], || forgetful().case(case).script(story));
    assert_eq!(pinned.lines().next(), report.lines().next());
}

#[test]
fn the_report_of_an_assertion_has_the_faults_of_its_script() {
    fails(&["it blocks", "coordinator crashes", "participant-0"], || {
        scenario(TwoPhaseCommit).script(|run| {
            let transaction = run.begin("client-0");
            run.until("coordinator receives Prepared");
            run.crash("coordinator");
            run.wait(seconds(10));
            assert!(!run.get::<Participant>("participant-0").is_in_doubt(transaction), "it blocks");
        })
    });
}

/// A fault without effect would fail the test, so these happen afterwards.
#[test]
fn the_faults_of_a_scenario_wait_for_the_script() {
    for fault in [
        "crash @leader at 1s for 1s",
        "crash replica-0 at 1s for 1s",
        "crash replica-0 when replica-0 sends for 1s",
    ] {
        scenario(Raft).fault(fault).seeds(0..2).script(|run| {
            for _ in 0..30 {
                run.wait(milliseconds(500));
                assert!(run.world().is_whole());
            }
        });
    }
    fails(&["no effect"], || scenario(Paxos).fault("pause acceptor-0 at 8s for 1s").script(propose_twice));
}

#[test]
fn a_case_that_no_longer_fits_fails() {
    fails(&["no check is named `gone`", AGREEMENT], || scenario(Paxos).case("check gone; seed 0").run());
    fails(&["the script now runs until 5s"], || {
        scenario(Paxos).case("seed 0; crash n0 at 1s until 2s").script(|run| run.wait(seconds(5)))
    });
}

fn forgetful(is_fixed: bool) -> Scenario {
    scenario(Abd).set("durable", is_fixed).nemesis("crashes").seeds(0..20)
}

fn write_to_two(run: &mut Script) {
    run.wait(seconds(20));
    let write = run.start_write("client-0");
    run.drop("replica-2 receives Put");
    assert_eq!(run.outcome(write), Outcome::Ok);
}

#[test]
#[ignore = "another test runs it"]
fn searched_subject() {
    forgetful(env::var_os("FIXED").is_some()).script(write_to_two);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_failure_after_a_script_shrinks_replays_and_is_kept() {
    let directory = concat!(env!("CARGO_TARGET_TMPDIR"), "/searched");
    _ = fs::remove_dir_all(directory);
    fs::create_dir_all(format!("{directory}/regressions")).unwrap();
    let run = |variables: &[(&str, &str)]| {
        let mut command = Command::new(env::current_exe().unwrap());
        command
            .args(["--ignored", "--exact", "failures::searched_subject", "--nocapture"])
            .current_dir(directory);
        let output = command.envs(variables.iter().copied()).output().unwrap();
        (output.status.success(), netsplit_tests::as_on_linux(str::from_utf8(&output.stderr).unwrap()))
    };

    let (_, report) = run(&[("NETSPLIT_KEEP", "1")]);
    assert!(report.contains("  shrunk to 1 fault,") && report.contains("kept as"), "{report}");
    let case = report.rsplit("NETSPLIT_CASE='").next().unwrap().split('\'').next().unwrap();
    let pinned = fails(&["a majority stores"], || forgetful(false).case(case).script(write_to_two));
    let headline = pinned.lines().next().unwrap();
    assert!(report.contains(headline), "{report}\n{pinned}");
    forgetful(true).case(case).script(write_to_two);

    let (passes, replay) = run(&[("NETSPLIT_CASE", case)]);
    assert!(!passes && replay.contains(headline), "{replay}");
    let (passes, kept) = run(&[]);
    assert!(!passes && kept.contains("regressions/"), "{kept}");
    let (passes, fixed) = run(&[("FIXED", "1")]);
    assert!(passes, "{fixed}");
}

#[test]
#[ignore = "another test runs it"]
fn summarized_subject() {
    let test = || scenario(Paxos).nemesis("all").set("allow", ["inconclusive", "inert_faults"]).seeds(0..3);
    test().script(|run| run.crash("acceptor-2"));
    test().script(|run| run.wait(milliseconds(1)));
    test().seeds(45..48).script(|run| run.wait(milliseconds(1)));
    test().search_states(0).run();
    test().search_states(1).run();
}

#[test]
fn the_summary_says_what_a_sweep_has_not_tried() {
    let mut command = Command::new(env::current_exe().unwrap());
    let output = command
        .args(["--ignored", "--exact", "failures::summarized_subject", "--nocapture"])
        .output()
        .unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{stderr}");

    let summaries = Vec::from_iter(stderr.lines().filter(|line| line.contains(" passed under ")));
    let with = |words: &str| Vec::from_iter(summaries.iter().map(|summary| summary.contains(words)));
    assert_eq!(
        with("crash of acceptor-2 lasts to the end of the script"),
        [true, false, false, false, false]
    );
    assert_eq!(with("the longest faults of `all`, which need 47"), [true, true, false, true, false]);
    assert_eq!(with("the longest faults of `all` take up to"), [false, false, true, false, true]);
}
