//! With the default client, a plain command measures the system.

use crate::support::{Output, empty_directory, netsplit_quoted};
use netsplit_tests::{is_full, sample};
use serde_json::Value as Json;
use std::fs;

const MODELS: [&str; 13] = [
    "abd",
    "cache",
    "dynamo",
    "multi-paxos",
    "paxos-commit",
    "queue",
    "raft",
    "replication",
    "saga",
    "sharding",
    "snapshot",
    "three-phase-commit",
    "two-phase-commit",
];

/// Runs a command in a directory that has `scenario` as `s.toml`.
fn with_file(name: &str, scenario: &str, line: &str) -> Output {
    let directory = empty_directory(name);
    fs::write(directory.join("s.toml"), scenario).expect("a file");
    netsplit_quoted(&directory, line)
}

fn rows(name: &str, scenario: &str, line: &str) -> Vec<Json> {
    let output = with_file(name, scenario, &format!("plot {line} --json"));
    output.assert_code(0).json()["rows"].as_array().expect("rows").clone()
}

fn measure(row: &Json, name: &str) -> f64 {
    row["metrics"]["measures"][name]["value"].as_f64().unwrap_or_else(|| panic!("no {name} in {row}"))
}

fn digest(name: &str, scenario: &str, flags: &str) -> Json {
    with_file(name, scenario, &format!("run {flags} --json")).json()["digest"].clone()
}

#[test]
fn it_sends_ten_requests_per_second_and_tries_until_the_deadline() {
    let own = "--set client.arrivals.open.exponential=100ms --set client.timeout=200ms";
    for (flags, stated) in [
        ("", format!("{own} --set client.attempts=5")),
        ("--set deadline=3s", format!("{own} --set client.attempts=15")),
        ("--set client.timeout=300ms", "--set client.attempts=4".to_string()),
        ("--set client.timeout=5s", "--set client.attempts=1".to_string()),
    ] {
        let line = format!("raft --loss 50% --duration 20s {flags}");
        assert_eq!(digest("values", "", &line), digest("values", "", &format!("{line} {stated}")), "{flags}");
        let fewer = format!("{line} --set client.attempts=2");
        assert_ne!(digest("values", "", &line), digest("values", "", &fewer), "{flags}");
    }
}

#[test]
fn a_product_gets_poisson_arrivals_and_keeps_its_timeouts() {
    let interval = "interval.exponential=100ms";
    let arrivals = "arrivals.open.exponential=100ms";
    for (model, key) in [("kafka", arrivals), ("rabbitmq", interval), ("mqtt", interval), ("nats", interval)]
    {
        let line = format!("{model} --duration 3s --delay 100ms");
        let stated = format!("{line} --set {key} --set times_follow={{}} --set warm_up=1s");
        assert_eq!(digest("product", "", &line), digest("product", "", &stated), "{model}");
    }
}

/// In a run of 10 s at this delay, the election would take longer than any warm-up.
#[test]
fn a_slow_first_election_is_in_no_measure() {
    for model in ["raft", "multi-paxos"] {
        let file = format!("model = '{model}'\nduration = '10s'\nnetwork.delay = '500ms'");
        let mean = |line: &str| measure(&rows("election", &file, line)[0], "mean_ms");

        let steady = mean(&format!("{model} --delay 500ms --seeds 2"));
        // Each client may be redirected once.
        let limit = steady + 1_000.0;
        for fault in ["", "--fault 'slow client-0 by 1ms at 1s for 8s'"] {
            assert!(mean(&format!("s.toml {fault}")) <= limit, "{model} {fault}");
        }
        let elects = mean("s.toml --set elected=false --set warm_up=0s");
        assert!(elects > mean("s.toml --set elected=true --set warm_up=0s"), "{model}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_leader_that_is_elected_before_the_run_is_safe() {
    for model in ["raft", "multi-paxos"] {
        let flags = "--set elected=true --nemesis all --set nemesis.every=50ms --duration 1s --seeds 100";
        with_file("elected", "", &format!("sweep {model} {flags}")).assert_code(0);
    }
}

#[test]
fn a_file_and_a_template_measure_like_their_model() {
    for model in MODELS {
        let measures = |scenario: &str, name: &str| {
            let line = format!("{name} --seeds 1 --loss 2%");
            rows("same", scenario, &line)[0]["metrics"]["measures"].clone()
        };
        let template = with_file("same", "", &format!("template {model}")).stdout;
        let expected = measures("", model);
        assert_eq!(measures(&format!("model = '{model}'"), "s.toml"), expected, "{model}");
        assert_eq!(measures(&template, "s.toml"), expected, "{model}");
    }
}

#[test]
fn a_row_does_not_depend_on_the_others() {
    let faults = "faults = [{ at = '4s', for = '4s', crash = 'coordinator' }]";
    let scenario = format!("model = '2pc'\nduration = '10s'\n{faults}");
    let first = |values| rows("rows", &scenario, &format!("s.toml --seeds 2 --vary {values}"))[0].clone();
    assert_eq!(first("delay=1ms,10ms")["metrics"], first("delay=1ms,100ms")["metrics"]);
}

/// Each retry is in the history, but the load is that of the run without loss.
#[test]
fn a_retry_in_a_store_is_a_new_operation_and_the_same_request() {
    let [whole, lossy] = &rows("retries", "", "abd --seeds 2 --vary loss=0%,10%")[..] else { panic!() };
    assert_eq!(measure(whole, "invocations_per_s"), measure(lossy, "invocations_per_s"));
    assert!(measure(lossy, "availability") > 0.99 && measure(lossy, "p99_ms") > 200.0, "{lossy}");

    let line = "sweep abd --loss 20% --seeds 10 --search-states 0 --set workload.keys.uniform=1";
    with_file("retries", "", line).assert_code(0).assert_contains("holds");
}

#[test]
fn an_answer_counts_although_its_attempt_has_timed_out() {
    let line = "abd --seeds 1 --delay 20ms --set client.timeout=30ms --vary model=abd,dynamo,raft";
    for row in rows("late", "", line) {
        assert_eq!(measure(&row, "availability"), 1.0, "{row}");
    }
}

#[test]
fn the_deadline_follows_the_delay_although_the_timeout_is_set() {
    let line = "abd --delay 100ms --loss 10%";
    assert_eq!(digest("set", "", line), digest("set", "", &format!("{line} --set client.timeout=966ms")));
}

#[test]
fn all_models_get_the_same_load() {
    let line = "abd --seeds 1 --duration 10s --set storage.sync_latency=20ms --set clients=20 --vary model=abd,dynamo,raft";
    let rows = rows("load", "", line);
    let loads = Vec::from_iter(rows.iter().map(|row| measure(row, "invocations_per_s")));
    assert_eq!(loads, [loads[0]; 3]);
}

#[test]
fn a_failure_with_retries_shrinks_to_few_operations() {
    let line =
        "shrink abd --seed 2 --loss 30% --set write_back=false --set workload.keys.uniform=1 --duration 1min";
    let output = with_file("shrunk", "", line);
    let counts = output.stdout.lines().filter_map(|line| line.split_once(" runs ")?.1.split(' ').next());
    let operations: u64 = counts.map(|count| count.parse().unwrap_or(1)).sum();
    assert!((1..=10).contains(&operations), "{output:?}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn no_model_saturates_on_a_slow_network_or_disk() {
    for model in MODELS {
        for key in ["delay=1ms,50ms,500ms", "storage.sync_latency=10ms,40ms,500ms"] {
            for row in rows("saturation", "", &format!("{model} --seeds 4 --vary {key}")) {
                // Concurrent transactions abort each other, which is no overload.
                assert!(measure(&row, "unanswered_share") < 0.01, "{model} {key}: {row}");
                assert!(!row["warnings"].to_string().contains("overload"), "{model} {key}: {row}");
            }
        }
    }
}

/// An open loop goes on during a fault, and its backlog must not keep a model overloaded.
#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn all_models_recover_from_faults_on_a_slow_disk() {
    // Three-phase commit assumes most faults away.
    for model in MODELS.iter().filter(|model| **model != "three-phase-commit") {
        for sync in ["5ms", "40ms"] {
            let flags = "--nemesis all --seeds 20 --search-states 0 --no-shrink";
            let line = format!("sweep {model} {flags} --set storage.sync_latency={sync}");
            with_file("recovery", "", &line).assert_contains("20 finished, 0 failing");
        }
    }
}

/// Returns the probability that at least `needed` of `count` nodes are up.
fn binomial(count: u32, needed: u32, up: f64) -> f64 {
    let ways = |k: u32| (0..k).map(|it| f64::from(count - it) / f64::from(it + 1)).product::<f64>();
    (needed..=count).map(|k| ways(k) * up.powi(k as i32) * (1.0 - up).powi((count - k) as i32)).sum()
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn availability_under_independent_failures_is_binomial() {
    let mut cases = vec![("queue", "broker", "consumers", 3, binomial(1, 1, 0.8))];
    for count in [3, 5, 9] {
        for model in ["abd", "raft", "multi-paxos"] {
            cases.push((model, "replica", "replicas", count, binomial(count, count / 2 + 1, 0.8)));
        }
        cases.push(("dynamo", "replica", "replicas", count, binomial(count, 1, 0.8)));
        cases.push(("2pc", "participant", "participants", count, binomial(count, count, 0.8)));
    }

    for (model, role, key, count, expected) in sample(6, cases) {
        let failures = format!("[{{ crash = '{role}', down_probability = 0.2, mttr = '30s' }}]");
        let scenario = format!("model = '{model}'\nduration = '3min'\nfailures = {failures}");
        let line = format!("s.toml --seeds 60 --set {key}={count} --set clients=1");
        let line = if model == "queue" { line.replace("clients", "producers") } else { line };
        let measured = &rows("binomial", &scenario, &line)[0]["metrics"]["measures"]["availability"];

        let [low, high] = [0, 1].map(|end| measured["band_95"][end].as_f64().expect("a band"));
        assert!((low - 0.015..=high + 0.015).contains(&expected), "{model} {count}: {measured}, {expected}");
        assert!(high - low < 0.15, "{model} {count}: {measured} proves little");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn runs_of_ten_times_the_length_measure_the_same() {
    for (model, role) in [
        ("abd", "replica"),
        ("dynamo", "replica"),
        ("multi-paxos", "replica"),
        ("raft", "replica"),
        ("2pc", "participant"),
        ("queue", "consumer"),
    ] {
        let failures = format!("[{{ crash = '{role}', down_probability = 0.1, mttr = '2s' }}]");
        let scenario = format!("model = '{model}'\nduration = '40s'\nfailures = {failures}");
        let short = &rows("lasting", &scenario, "s.toml --seeds 60")[0];
        let long = &rows("lasting", &scenario, "s.toml --seeds 6 --duration 400s")[0];

        let ratio = |name| measure(long, name) / measure(short, name);
        for (name, tolerance) in [("availability", 0.04), ("p50_ms", 0.05), ("messages_per_operation", 0.1)] {
            assert!((ratio(name) - 1.0).abs() < tolerance, "{model}: {name} changes by {}", ratio(name));
        }
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn forty_first_commands_are_accepted_and_no_client_gives_up() {
    const DELAY: &str = "delay=1ms,10ms,50ms,100ms";
    const LOSS: &str = "loss=0%,1%,5%,10%,20%";
    const LOAD: &str = "client.arrivals.open=100ms,20ms,5ms";
    const REPLICAS: &str = "replicas=3,5,7";
    let commands: [(&str, &[&str]); 8] = [
        (
            "mm1",
            &[
                "utilization=0.1,0.3,0.5,0.7,0.9",
                "utilization=0.5,0.8,0.9,0.95,0.99",
                "servers=1,2,4",
                "rate=20/s,50/s,80/s,95/s",
            ],
        ),
        ("queue", &["consumers=1..5", "producers=1..4", "arrivals.exponential=100ms,50ms,35ms,30ms,28ms"]),
        ("2pc", &["participants=2,3,5,8", "clients=1,2,8,32", "think_time=1ms,10ms,100ms,1s"]),
        ("paxos", &["acceptors=3,5,7,9", "proposers=1..5"]),
        ("multi-paxos", &[REPLICAS, "clients=1,3,10,30", LOAD]),
        ("raft", &[REPLICAS, "clients=1,3,10,30", LOAD]),
        ("cap", &[REPLICAS, "clients=2,5,10", "read_quorum=1,3,5"]),
        ("dynamo", &[REPLICAS, "clients=1,3,10", LOAD]),
    ];

    let mut lines = Vec::new();
    for (model, own) in commands {
        for values in [&[DELAY, LOSS], own].concat() {
            lines.push(format!("plot {model} --vary {values}"));
        }
    }
    assert_eq!(lines.len(), 40);

    let mut warned = Vec::new();
    for line in sample(10, lines) {
        let output = with_file("forty", "", &line);
        assert!(!output.assert_code(0).text().contains("give up"), "{output:?}");
        if output.stderr.contains("warning") {
            warned.push(line);
        }
    }
    assert!(warned.len() <= if is_full() { 4 } else { 2 }, "{warned:?}");
}
