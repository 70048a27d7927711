//! The numbers of a run and the table of a sweep answer the question of their scenario, and a backlog costs linear time.

use crate::support::{empty_directory, netsplit};
use serde_json::Value as Json;
use std::fs;
use std::path::{Path, PathBuf};

/// Creates a folder with a scenario.
fn folder(name: &str, scenario: &str) -> PathBuf {
    let path = empty_directory(name);
    fs::write(path.join("it.toml"), scenario).expect("a file");
    path
}

fn succeeds(folder: &Path, arguments: &[&str]) -> String {
    netsplit(folder, arguments).assert_code(0).stdout.clone()
}

/// Returns the words of the first line that begins with `start`.
fn words<'t>(text: &'t str, start: &str) -> Vec<&'t str> {
    let line = text.lines().map(str::trim).find(|line| line.starts_with(start));
    line.unwrap_or_else(|| panic!("no line begins with {start:?}:\n{text}")).split_whitespace().collect()
}

/// Each service calls the next one up to three times, and the last one always fails.
const RETRIES: &str = r#"
model = "calls"
duration = "35s"
checks = []
[parameters]
clients = 1
arrivals = "10s"
chain = 3
threads = 0
work = "1ms"
error_rate = 1.0
timeout = "5s"
deadline = "8s"
initial_backoff = "1ms"
max_backoff = "1ms"
max_tokens = 0
"#;

#[test]
fn requests_are_counted_where_they_arrive() {
    let folder = folder("retries", RETRIES);
    let text = succeeds(&folder, &["run", "it.toml", "--verbose"]);
    assert!(text.contains("messages per finished operation"), "{text}");
    for (service, requests) in [("service-0", "3,"), ("service-1", "9,"), ("service-2", "27")] {
        assert!(words(&text, service).windows(2).any(|pair| pair == ["Request", requests]), "{text}");
    }
    let json: Json = serde_json::from_str(&succeeds(&folder, &["run", "it.toml", "--json"])).expect("JSON");
    let received = &json["metrics"]["messages"]["received"];
    let failed = json["metrics"]["operations"]["failed"].as_u64().expect("a number");
    assert!(failed > 0 && received["service-2"]["Request"].as_u64() == Some(27 * failed), "{json}");

    let text = succeeds(
        &folder,
        &["sweep", "it.toml", "--seeds", "0..2", "--vary", "max_attempts=1,2,3", "-v", "--out", "out"],
    );
    for (attempts, services) in [("1", ["1", "1", "1"]), ("2", ["2", "4", "8"]), ("3", ["3", "9", "27"])] {
        assert_eq!(words(&text, &format!("Request   {attempts} "))[3..], services, "{text}");
    }
    let csv = fs::read_to_string(folder.join("out/sweep.csv")).expect("the table");
    let rows: Vec<Vec<&str>> = csv.lines().map(|line| line.split(',').collect()).collect();
    let column = |name: &str| rows[0].iter().position(|known| *known == name).expect("a column");
    let [failed, received] = [column("failed"), column("received_service-2_Request")]
        .map(|column| rows[3][column].parse::<u64>().expect("a number"));
    assert_eq!(received, 27 * failed);
}

#[test]
fn the_nodes_of_a_large_role_are_counted_together() {
    let scenario = "model = \"heartbeat\"\nduration = \"1s\"\n[parameters]\nmembers = 3\n";
    let folder = folder("roles", scenario);
    let received = |members: &str| {
        let text = succeeds(&folder, &["run", "it.toml", "--json", "--set", members]);
        let json: Json = serde_json::from_str(&text).expect("JSON");
        let nodes = json["metrics"]["messages"]["received"].as_object().expect("an object").clone();
        nodes.into_iter().map(|(node, _)| node).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(received("members=3"), "member-0 member-1 member-2 monitor");
    assert_eq!(received("members=11"), "member-* monitor");
}

/// Messages wait while the consumers are down.
const OUTAGE: &str = r#"
model = "queue"
duration = "20s"
[parameters]
producers = 1
arrivals = "10ms"
service = "10ms"
[[faults]]
at = "2s"
for = "3s"
crash = "consumer"
"#;

#[test]
fn the_table_has_what_differs_and_names_the_rest_below() {
    let folder = folder("gauges", OUTAGE);
    let text = succeeds(&folder, &["sweep", "it.toml", "--seeds", "0..2", "--vary", "consumers=2,5", "-v"]);
    let table = text.split("the same in every row").next().expect("a table");
    assert!(
        table.contains("queue length (mean)") && table.contains("queue length (median time above zero)"),
        "{text}"
    );
    assert!(!table.contains("seeds  ") && !table.contains("lost"), "{text}");
    let rest = text.split("the same in every row").nth(1).expect("a list");
    assert!(rest.contains("seeds 2; failing 0;") && rest.contains("lost 0"), "{text}");
    let widest = text.lines().map(|line| line.chars().count()).max();
    assert!(widest <= Some(100), "{widest:?}\n{text}");
    // Without operations, there are no columns about them.
    let scenario = "model = \"heartbeat\"\nduration = \"2s\"\n[network]\ndelay = \"5ms\"\n";
    fs::write(folder.join("it.toml"), scenario).expect("a file");
    let text =
        succeeds(&folder, &["sweep", "it.toml", "--seeds", "0..2", "--vary", "interval=50ms,100ms", "-v"]);
    assert!(text.contains("time until a crash is detected, ms (mean)"), "{text}");
    assert!(!text.contains("ok per second") && !text.contains("  -"), "{text}");
}

#[test]
fn runs_that_an_earlier_version_has_saved_can_be_merged() {
    let folder = folder("earlier", RETRIES);
    for part in ["1/2", "2/2"] {
        let out = format!("part-{}", &part[..1]);
        succeeds(&folder, &["sweep", "it.toml", "--seeds", "0..4", "--part", part, "--out", &out]);
    }
    let path = folder.join("part-1/part-1-of-2.jsonl");
    let saved = fs::read_to_string(&path).expect("a part");
    let earlier = saved.lines().map(|line| {
        let mut line: Json = serde_json::from_str(line).expect("JSON");
        line.as_object_mut().expect("an object").remove("received");
        line.to_string()
    });
    let earlier = earlier.collect::<Vec<_>>().join("\n");
    assert!(earlier.len() < saved.len());
    fs::write(&path, earlier).expect("a file");
    let json: Json =
        serde_json::from_str(&succeeds(&folder, &["merge", "part-1", "part-2", "--json"])).expect("JSON");
    let row = &json["rows"][0];
    assert_eq!((row["seeds"].as_u64(), &row["metrics"]["messages"]["received"]), (Some(4), &Json::Null));
}

/// Quadratic time would be 16 times as much. The machine may be busy, so the best of several attempts counts.
#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
#[allow(clippy::disallowed_types, reason = "measures the command")]
fn four_times_the_backlog_takes_about_four_times_as_long() {
    for (model, overload) in [
        ("rabbitmq", "nodes = 1\npublishers = 3\ninterval = \"4ms\"\nprocessing = \"1min\""),
        ("calls", "clients = 3\narrivals = \"4ms\"\nthreads = 1\ntimeout = \"1h\"\ndeadline = \"1h\""),
    ] {
        let scenario = format!(
            "model = \"{model}\"\nduration = \"1s\"\n[parameters]\n{overload}\n[network]\ndelay = \"1ms\"\n"
        );
        let folder = folder(model, &scenario);
        let time = |duration: &str| {
            let start = std::time::Instant::now();
            // An overload may violate a check.
            let output = netsplit(&folder, &["run", "it.toml", "--no-shrink", "--set", duration]);
            assert!(output.status.code() < Some(2), "{}", output.stderr);
            start.elapsed().as_secs_f64()
        };
        let is_linear = (0..5).any(|_| time("duration=12s") < 8.0 * time("duration=3s"));
        assert!(is_linear, "{model}");
    }
}

const WRITES: &str = r#"
model = "raft"
duration = "2s"
plots = ["latency-over-time", "throughput"]
[figures]
operations = ["Write"]
latency_limit = "80ms"
throughput_limit = 100
"#;

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_scenario_selects_the_operations_of_its_figures_and_their_limits() {
    let folder = folder("selected", WRITES);
    let read = |file: &str| fs::read_to_string(folder.join("out").join(file)).expect("a file");
    let rows = |types: &str| {
        succeeds(
            &folder,
            &["run", "it.toml", "--out", "out", "--set", &format!("figures.operations={types}")],
        );
        read("latency-over-time.csv").lines().count() - 1
    };
    let (all, reads, writes) = (rows("[]"), rows("[\"Read\"]"), rows("[\"Write\"]"));
    assert!(reads > 0 && writes > 0 && reads + writes == all, "{reads} and {writes} of {all}");
    for (file, limit) in [("latency-over-time.svg", "80ms"), ("throughput.svg", "100 per second")] {
        assert!(read(file).contains("operations: Write") && read(file).contains(&format!("limit: {limit}")));
    }

    let complaint =
        |setting: &str| netsplit(&folder, &["run", "it.toml", "--out", "out", "--set", setting]).stderr;
    assert!(complaint("figures.operations=[\"Writes\"]").contains("did you mean \"Write\"?"));
    assert!(complaint("figures.availability_limit=99").contains("expected a fraction from 0 to 1"));
    assert!(complaint("figures.throughput_limit=-1").contains("expected 0 to"));
}
