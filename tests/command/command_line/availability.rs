//! Availability has one definition: for each of the four subjects, different paths to it give the same numbers.

use crate::support::{Capture, empty_directory, netsplit_line};
use netsplit::fault::Fault;
use netsplit::observe::metrics::Metrics;
use netsplit::prelude::*;
use netsplit::simulation::time::Duration;
use netsplit_models::{multi_paxos, queue, store, two_phase_commit};
use netsplit_scenario::model::{MainMeasures, Model, Setup};
use netsplit_tests::root;
use serde_json::Value as Json;
use std::fs;
use std::path::Path;
use std::process::Command;

/// A model, the roles of its clients and of their servers, and parameters with all its times in milliseconds.
const SUBJECTS: [[&str; 4]; 4] = [
    [
        "queue",
        "producer",
        "broker",
        "arrivals.exponential = '80ms'
         service.exponential = '40ms'
         on = '1000ms'
         publish_timeout = '500ms'
         heartbeat_interval = '100ms'
         visibility_timeout = '1000ms'",
    ],
    [
        "two-phase-commit",
        "client",
        "coordinator",
        "client = { arrivals.closed = '50ms', timeout = '500ms', attempts = 100 }
         start_at = 'coordinator'
         vote_timeout = '100ms'
         inquiry_interval = '200ms'",
    ],
    [
        "multi-paxos",
        "client",
        "replica",
        "client = { arrivals.closed = '50ms', timeout = '200ms', attempts = 100 }
         heartbeat_interval = '50ms'
         election_timeout = '200ms'",
    ],
    [
        "abd",
        "client",
        "replica",
        "client = { arrivals.open.exponential = '100ms', timeout = '200ms' }
         resend_interval = '50ms'",
    ],
];

/// The fractions of the requests and of the time, and the longest outage and p99 in milliseconds.
type Numbers = [f64; 4];

fn scenario([model, _, _, parameters]: [&str; 4], keys: &str) -> String {
    format!(
        "model = '{model}'
         duration = '12000ms'
         warm_up = '2000ms'
         checks = []
         network.delay.uniform = ['1ms', '10ms']
         storage.sync_latency = '1ms'
         {keys}
         [parameters]
         {parameters}"
    )
}

/// Returns a fault that lasts 4 of the 10 measured seconds.
fn outage(fault: &str) -> String {
    format!("faults = [{{ at = '4000ms', for = '4000ms', {fault} }}]")
}

fn run(directory: &Path, scenario: &str, flags: &str) -> Json {
    fs::write(directory.join("own.toml"), scenario).expect("a file");
    netsplit_line(directory, &format!("run own.toml --json {flags}")).assert_code(0).json()
}

fn numbers(summary: &Json) -> Numbers {
    let Json::Object(availability) = &summary["metrics"]["availability"] else { panic!("{summary}") };
    let [requests, time, outage] =
        ["operations_served", "time_served", "longest_outage_ms"].map(|key| &availability[key]);
    let latency = &summary["metrics"]["latency"];
    let [requests, time, outage, p99] =
        [requests, time, outage, &latency["p99_ms"]].map(|it| it.as_f64().expect("a number"));
    [requests, time, outage, if latency["p99_is_over"] == true { f64::INFINITY } else { p99 }]
}

#[track_caller]
fn assert_close(one: Numbers, other: Numbers, tolerance: f64, context: &str) {
    let is_close =
        |(one, other): (f64, f64)| one == other || (one - other).abs() <= tolerance * one.min(other).max(1.0);
    assert!(one.into_iter().zip(other).all(is_close), "{context}: {one:?} is not {other:?}");
}

fn manual() -> String {
    fs::read_to_string(root().join("docs/measures.md")).expect("the manual")
}

/// Runs the script of the manual on `out/operations.csv`.
fn recomputed(directory: &Path, is_queue: bool) -> Numbers {
    let manual = manual();
    let script = manual.split("```").find_map(|block| block.strip_prefix("python\n")).expect("a script");
    assert!(script.lines().count() <= 26);
    let script = script.replacen(" & measured.client_stopped_ns.isna()", "", usize::from(is_queue));

    let python = root().join("target/tools/bin/python");
    assert!(python.exists(), "run `.ci/install pandas` first");
    let output = Command::new(python).args(["-c", &script]).current_dir(directory).capture();
    let printed =
        output.assert_code(0).stdout.lines().filter_map(|line| line.rsplit(' ').next()?.parse().ok());
    Vec::from_iter(printed).try_into().expect("four numbers")
}

#[test]
#[ignore = "needs pandas; `.ci/run slow` runs it"]
fn the_script_of_the_manual_recomputes_runs_with_random_faults() {
    let directory = empty_directory("pandas");
    let others = [
        ["paxos", "proposer", "acceptor", "stagger = '3s'"],
        ["mm1", "client", "station", "capacity = 3\nclients = 3"],
    ];
    for subject @ [model, client, server, _] in SUBJECTS.into_iter().chain(others) {
        let faults = format!(
            "failures = [
                {{ crash = '{server}', down_probability = 0.35, mttr = '1s' }},
                {{ crash = '{client}', mttf = '30s', mttr = '100ms' }},
             ]
             nemesis.kinds = ['partitions', 'pauses', 'slow_links']"
        );
        let mut longest = 0.0;
        for (seed, flags) in [(1, ""), (2, ""), (3, "--set deadline=30ms")] {
            let summary =
                run(&directory, &scenario(subject, &faults), &format!("--seed {seed} --out out {flags}"));
            assert_close(
                numbers(&summary),
                recomputed(&directory, model == "queue"),
                1e-9,
                &format!("{model}, seed {seed}"),
            );
            longest = numbers(&summary)[2].max(longest);
        }
        assert!(longest > 0.0, "{model} had no outage");
    }
}

#[test]
fn the_ten_requests_of_the_manual_give_its_numbers() {
    let manual = manual();
    let times = manual.lines().find_map(|line| line.strip_prefix("|invoked (s)|")).expect("the table");
    let scenario = format!(
        "model = 'mm1'
         duration = '10s'
         deadline = '1s'
         checks = []
         parameters = {{ service_time = '400ms', variability = 0 }}
         requests = {{ unit = 's', times = {:?} }}",
        times.replace('|', "\n")
    );
    let directory = empty_directory("ten");
    assert_close(numbers(&run(&directory, &scenario, "")), [0.8, 0.73, 2700.0, 1600.0], 1e-9, "by hand");

    for command in ["run own.toml", "sweep own.toml --seeds 1"] {
        let output = netsplit_line(&directory, command);
        output.assert_contains("answered within 1 s").assert_contains("2 of 10 answers were late");
        output.assert_contains("`deadline`");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_partition_equals_total_loss_on_its_links() {
    let directory = empty_directory("causes");
    for subject @ [model, client, server, _] in SUBJECTS {
        // A partition also drops the messages in flight, so there must be none.
        let instant = format!(
            "links = [
                {{ from = '{client}', to = '{server}', delay = '0ms' }},
                {{ from = '{server}', to = '{client}', delay = '0ms' }},
             ]\n"
        );
        let links = format!("['{client}', '{server}']");
        let faults = [
            format!("partition = {links}, partial = true"),
            format!("loss = {{ between = {links}, probability = 1 }}"),
        ];
        for seed in 1..4 {
            let [partition, loss] = faults.each_ref().map(|fault| {
                numbers(&run(
                    &directory,
                    &scenario(subject, &(instant.clone() + &outage(fault))),
                    &format!("--seed {seed}"),
                ))
            });
            assert_eq!(partition, loss, "{model}, seed {seed}");
            assert!((0.5..0.75).contains(&loss[1]), "{model}: {loss:?}");
        }
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_scenario_equals_itself_in_a_longer_unit_of_time() {
    let directory = empty_directory("scaled");
    for subject @ [model, _, server, _] in SUBJECTS {
        let keys = format!("deadline = '300ms'\n{}", outage(&format!("crash = '{server}'")));
        let fast = scenario(subject, &keys);
        for flags in ["--seed 1", "--seed 2"] {
            let [requests, time, outage, p99] = numbers(&run(&directory, &fast.replace("ms'", "s'"), flags));
            let scaled = [requests, time, outage / 1e3, p99 / 1e3];
            assert_close(numbers(&run(&directory, &fast, flags)), scaled, 1e-5, model);
            assert!(time < 0.7, "{model}: {time}");
        }
    }
}

/// Pauses the servers of a model, in Rust and by the command. Neither sets a deadline. `parameters` state the
/// client that the model has in Rust.
fn assert_rust_equals_the_command<M: Model>(model: M, server: &str, parameters: &str) {
    let directory = empty_directory(M::NAME);
    let keys = format!("duration = '12s'\nwarm_up = '0s'\nparameters = {{ {parameters} }}");
    let scenario = format!("model = '{}'\n{keys}\n{}", M::NAME, outage(&format!("pause = '{server}'")));
    let blank = match model.main_measures(&Default::default()) {
        MainMeasures::Processing => Metrics::default().until_processed(),
        _ => Metrics::default(),
    };
    for seed in 1..4 {
        let mut sim = model.simulation(&Default::default(), &Setup::default(), seed).expect("the defaults");
        let metrics = sim.observe(blank.clone());
        for node in
            Vec::from_iter(sim.world().ids().filter(|node| sim.world().name(*node).starts_with(server)))
        {
            sim.schedule(seconds(4), Fault::Pause(node));
            sim.schedule(seconds(8), Fault::Resume(node));
        }
        sim.run_for(seconds(12));

        let measures = sim.drain(metrics).measures();
        let in_milliseconds = |span: Duration| span.as_secs_f64() * 1e3;
        let p99 = measures.percentile(0.99).expect("successes");
        let in_rust = [
            measures.operations_served.value().expect("operations"),
            measures.time_served.value().expect("time"),
            in_milliseconds(measures.longest_outage),
            if p99.is_over { f64::INFINITY } else { in_milliseconds(p99.time) },
        ];
        assert_close(
            in_rust,
            numbers(&run(&directory, &scenario, &format!("--seed {seed}"))),
            1e-12,
            M::NAME,
        );
        assert!(measures.longest_outage > seconds(2), "{}", M::NAME);
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_run_in_rust_equals_that_of_the_command() {
    let producer = "arrivals.exponential = '50ms', publish_timeout = '500ms', retries = 3, prefetch = 1";
    let patient = "think_time = '50ms', client_timeout = '500ms', attempts = 2";
    let closed = "client = { arrivals.closed = '10ms', attempts = 1 }";
    assert_rust_equals_the_command(queue::Queue, "broker", producer);
    assert_rust_equals_the_command(two_phase_commit::TwoPhaseCommit, "coordinator", patient);
    assert_rust_equals_the_command(multi_paxos::MultiPaxos, "replica", closed);
    assert_rust_equals_the_command(store::abd::Abd, "replica", closed);
}

#[test]
fn tables_and_figures_name_their_fraction_and_their_deadlines() {
    let directory = empty_directory("named");
    fs::write(directory.join("own.toml"), scenario(SUBJECTS[2], &outage("crash = 'replica'")))
        .expect("a file");
    let output = netsplit_line(
        &directory,
        "sweep own.toml --seeds 1 --search-states 0 --vary client.timeout=200ms,2s --out out \
         --plot name=time,y=availability --plot name=own,y=operations-served,y_label=Uptime",
    );
    output
        .assert_contains("time with answers  requests answered")
        .assert_contains("within 1 s to 2 s, depending on the row");

    for (file, text) in [
        ("time.svg", "Time with answers within 1 s to 2 s (%)"),
        ("time.svg", "differ in their deadline"),
        ("own.svg", "requests answered within 1 s to 2 s"),
        ("sweep.csv", ",2000,time\n"),
        ("index.html", "within 1 s to 2 s"),
    ] {
        assert!(
            fs::read_to_string(directory.join("out").join(file)).expect(file).contains(text),
            "{file}: {text}"
        );
    }
}

#[test]
fn a_wait_that_a_long_timeout_lets_pass_is_pointed_out() {
    let directory = empty_directory("patient");
    fs::write(directory.join("own.toml"), scenario(SUBJECTS[0], &outage("pause = 'broker'")))
        .expect("a file");
    let output = netsplit_line(&directory, "run own.toml --set publish_timeout=30s");
    output.assert_contains("within 30 s").assert_contains("took over 1 s; a lower `deadline`");
}
