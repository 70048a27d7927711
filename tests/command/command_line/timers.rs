//! Default timers follow the settings, and those that are too short are named.

use crate::support::{Output, TEMPORARY, empty_directory, netsplit, netsplit_line};
use netsplit_models::prelude::*;
use netsplit_scenario::internal::file::shipped;
use netsplit_scenario::internal::following::with_following_times;
use netsplit_scenario::internal::runner::Runner;
use serde_json::Value as Json;
use std::fs;
use std::path::Path;

const EARLY: &str = "timers fire before their answers come";
const LONG: &str = "nobody is served until a long timer has fired";

fn run(line: &str) -> Output {
    netsplit_line(Path::new(TEMPORARY), &format!("run {line} --no-shrink"))
}

fn json(line: &str) -> Json {
    run(&format!("{line} --json")).json()
}

fn factor(line: &str) -> f64 {
    json(line)["timer_factor"].as_f64().unwrap_or(1.0)
}

#[test]
fn timers_that_are_long_enough_stay() {
    for line in [
        "paxos --delay 45ms",
        "2pc --set storage.sync_latency=10ms",
        "abd --set network.delay.exponential=9ms",
    ] {
        assert_eq!(
            json(line)["digest"],
            json(&format!("{line} --set times_follow={{}}"))["digest"],
            "{line}"
        );
    }
    assert_eq!(factor("kafka --delay 300ms --duration 1s"), 1.0);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn no_built_in_scenario_has_a_factor_of_its_own() {
    let models = netsplit_models::all();
    shipped::provide(models.scenarios());
    for (name, _) in models.scenarios().iter().filter(|(name, _)| name.ends_with(".toml")) {
        let file = Path::new(shipped::DIRECTORY).join(name);
        let read = |settings: &[_]| netsplit_scenario::internal::file::Scenario::read(&file, settings);
        let scenario = with_following_times(&models, &[], &read).expect(name);
        assert_eq!(scenario.text.time_scale.settings, [], "{name}");
    }
}

#[test]
fn the_factor_grows_in_proportion_to_the_slowest_step() {
    // The default client allows for 8 messages and 12 syncs, within 200 ms.
    for (flags, expected) in [
        ("--delay 23ms", 1.0),
        ("--delay 24ms", 1.03),
        ("--delay 100ms", 4.83),
        ("--delay 1s", 49.83),
        ("--set network.delay_of.Put=100ms", 4.83),
        ("--delay 10ms --set storage.sync_latency=60ms", 4.76),
        ("--delay 10ms --set processing.replica=20ms", 5.33),
        ("--loss 50%", 1.0),
    ] {
        for model in ["abd", "dynamo"] {
            assert_eq!(factor(&format!("{model} {flags} --duration 100ms")), expected, "{model} {flags}");
        }
    }
    assert!(factor("queue --set service=1500ms --duration 1s") > 1500.0 / 50.0);

    let regions =
        "--set topology.round_trip_times=aws_rtt_2019.csv --set topology.place.replica=['Oregon','Ireland']";
    assert!(factor(&format!("abd {regions} --duration 100ms")) > 1.0);
}

#[test]
fn following_timers_are_the_same_as_flags() {
    let following = run("paxos --delay 50ms");
    following
        .assert_code(0)
        .assert_contains("Default timers are 1.02 times as long")
        .assert_contains("times_follow={}");

    let flags = "--set timeout=204ms --set backoff_low=5.1ms --set backoff_high=102ms --duration 10.2s";
    assert_eq!(json("paxos --delay 50ms")["digest"], json(&format!("paxos --delay 50ms {flags}"))["digest"]);
}

#[test]
fn a_timer_that_is_set_stays_with_its_heartbeats() {
    let line =
        "raft --delay 60ms --duration 3s --set election_timeout=300ms --set client.arrivals.closed=10ms";
    let flags = "--set client.timeout=566ms --set elected=true --set times_follow={}";
    assert_eq!(json(line)["digest"], json(&format!("{line} {flags}"))["digest"]);

    // The scenario lets this one follow, unless a flag repeats it.
    let line = "store_nemesis --delay 100ms --duration 3s --set no_faults=true";
    assert!(factor(line) > 1.0);
    for flag in ["client.timeout=500ms --set client.attempts=1", "client={timeout='500ms',attempts=1}"] {
        run(&format!("{line} --set {flag}")).assert_contains("after 500ms (client.timeout)");
    }
}

#[test]
fn a_timeout_outlasts_heartbeats_that_are_set() {
    let output = run("raft --set heartbeat_interval=500ms --duration 5s");
    output.assert_code(0).assert_contains("4 times as long, to suit").assert_contains("answered within 1 s");
}

#[test]
fn the_timers_of_a_template_follow_its_edited_delay() {
    let directory = empty_directory("template");
    let template = netsplit_line(&directory, "template raft").stdout;
    fs::write(directory.join("slow.toml"), template.replace("\"10ms\"]", "\"300ms\"]")).expect("a file");
    let output = netsplit_line(&directory, "run slow.toml");
    output.assert_code(0).assert_contains("times as long");
    assert!(!output.stdout.contains(" 10s with"), "{output:?}");
}

#[test]
fn rust_and_the_command_agree() {
    let measured = scenario("2pc").set("delay", "100ms").seeds(1..2).measure();
    let expected = json("2pc --delay 100ms")["metrics"]["latency"]["mean_ms"].as_f64().expect("a latency");
    assert!((measured.value(Measure::Mean) * 1e3 - expected).abs() < 0.001);

    let runner = Runner::from(scenario("cap"));
    assert_eq!(runner.scenario.name, json("cap --duration 1s --set no_faults=true")["scenario"]);
}

#[test]
fn a_default_warm_up_outlasts_the_election_and_ends_before_a_fault() {
    assert_eq!(json("raft")["metrics"]["availability"]["value"], 1.0);
    run("raft --delay 100ms").assert_contains("48.3s with a warm-up of 4.83s");
    run("raft_reads --duration 1s").assert_contains(" 1s)");

    let with_fault = |model, fault| netsplit(Path::new("."), &["run", model, "--fault", fault]);
    with_fault("raft", "crash replica-0 at 600ms for 1s").assert_contains("a warm-up of 600ms");
    with_fault("mm1", "crash station at 4s for 4s").assert_contains("a warm-up of 4s");
}

#[test]
fn compared_models_have_the_same_times_and_get_their_own_keys() {
    let directory = empty_directory("compared");
    let line = "plot raft --vary model=2pc,raft --delay 100ms --set vote_timeout=1s --seeds 1 --out out";
    let output = netsplit_line(&directory, line);
    output.assert_code(0).assert_contains("48.3s with a warm-up of 4.83s");
    output.assert_contains("vote_timeout applies to two-phase-commit; it is no parameter of raft");

    let figure = fs::read_to_string(directory.join("out/latency-against-model.svg")).expect("a figure");
    assert!(figure.contains("Default timers are 4.83 times as long, and requests rarer"));

    netsplit_line(&directory, "plot raft --vary model=abd,raft --set vote_timeout=1s").assert_code(2);
    let output = run("paxos_aws --set model=abd --duration 1s --set no_faults=true");
    output.assert_contains("election_timeout applies to multi-paxos; it is no parameter of abd");
}

#[test]
fn the_warm_up_of_another_row_hides_no_single_decision() {
    let line = "plot paxos --vary model=paxos,raft --seeds 1 --duration 3s --json --out out";
    let sweep = netsplit_line(&empty_directory("single"), line).json();
    assert_eq!(sweep["rows"][0]["metrics"]["operations"]["ok"], 2);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_fault_weighs_the_same_in_all_rows_and_is_named_where_it_misses() {
    let directory = empty_directory("fault");
    let plot = |model, fault| {
        netsplit(
            &directory,
            &["plot", model, "--vary", "delay=20ms,200ms", "--fault", fault, "--seeds", "1", "--out", "out"],
        )
    };
    plot("abd", "crash replica-0 replica-1 at 3s for 4s").assert_contains(", 10s with a warm-up of 1s)");

    // The slow row begins with a leader, or its election would outlast this time.
    plot("raft", "crash @leader at 600ms for 100ms").assert_code(0);
    let output = plot("raft", "crash @leader at 100ms for 100ms");
    output.assert_code(3).assert_contains("delay=20ms\n  undecided crash @leader at 100ms has no effect");
}

#[test]
fn a_varied_key_has_a_short_and_a_long_name() {
    let flags = "--vary delay=1ms,2ms --vary replicas=3,5 --together network.delay,replicas --duration 100ms";
    let line = format!("plot abd {flags} --seeds 1 --plot x=network.delay,y=p50 --out out");
    netsplit_line(&empty_directory("names"), &line).assert_code(0);
}

/// The warning is true: the run goes wrong, and works once the named timer is long.
#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_timer_that_is_too_short_is_named_first() {
    for (line, key, short) in [
        ("paxos --delay 100ms", "timeout", "200ms"),
        ("2pc --set storage.sync_latency=100ms", "vote_timeout", "100ms"),
        ("raft --delay 100ms --duration 30s", "election_timeout", "150ms"),
        ("queue --set service=2s --set arrivals=10s", "visibility_timeout", "1s"),
        ("calls --delay 100ms --duration 3s", "parameters.deadline", "50ms"),
    ] {
        let output = run(&format!("{line} --set {key}={short}"));
        let first = output.stderr.lines().find(|line| !line.starts_with("note: ")).unwrap_or_default();
        let name = key.trim_start_matches("parameters.");
        assert!(first.contains(EARLY) && first.contains(&format!("({name})")), "{line}: {output:?}");

        let output = run(&format!("{line} --set {key}=5s"));
        assert!(!output.assert_code(0).stderr.contains(EARLY), "{line}: {output:?}");
    }
}

/// The warning is true: nobody is served, unless the run is longer or the named timer shorter.
#[test]
fn a_timer_that_outlasts_the_run_is_named() {
    for (timeout, duration, is_too_long) in [("2s", "1s", true), ("2s", "5s", false), ("150ms", "1s", false)]
    {
        let output = run(&format!("raft --set election_timeout={timeout} --duration {duration} --json"));
        let is_named = output.stderr.contains(LONG) && output.stderr.contains("(election_timeout)");
        assert_eq!(is_named, is_too_long, "{output:?}");
        assert_eq!(output.json()["metrics"]["operations"]["ok"] == 0, is_too_long, "{output:?}");
    }
}

#[test]
fn plot_names_the_rows_whose_timers_are_too_short() {
    let line =
        "plot abd --vary delay=10ms,100ms --set client={timeout='200ms',attempts=1} --seeds 1 --out out";
    let output = netsplit_line(&empty_directory("rows"), line);
    let warnings = Vec::from_iter(output.stderr.lines().filter(|line| line.contains(EARLY)));
    assert!(matches!(warnings[..], [only] if only.contains("delay=100ms")), "{output:?}");
}

#[test]
fn loss_refusals_and_an_election_blame_no_timer() {
    for line in ["abd --loss 20% --delay 30ms", "saga --delay 150ms", "cap --set model=raft --delay 50ms"] {
        assert!(!run(line).stderr.contains(EARLY), "{line}");
    }

    let output = run("raft --delay 100ms --set client.timeout=100ms --set client.attempts=1 --duration 5s");
    assert!(!output.assert_contains("(client.timeout)").stderr.contains("heartbeat"), "{output:?}");
}
