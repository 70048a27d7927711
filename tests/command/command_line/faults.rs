//! Faults in scenario files.

use crate::support::{Output, empty_directory, netsplit};
use serde_json::Value as Json;
use std::fs;

const HEAD: &str = "model = \"multi-paxos\"\nduration = \"20s\"\n";

/// Runs Multi-Paxos for twenty seconds with `entries`. Returns the output and the faults in the trace.
fn faults(name: &str, entries: &str) -> (Output, Vec<Json>) {
    let folder = empty_directory(name);
    fs::write(folder.join("scenario.toml"), format!("{HEAD}{entries}")).expect("a file");
    let output = netsplit(&folder, &["run", "scenario.toml", "--trace", "trace.jsonl"]);
    let trace = fs::read_to_string(folder.join("trace.jsonl")).unwrap_or_default();
    let records = trace.lines().map(|line| serde_json::from_str::<Json>(line).expect("a line of JSON"));
    (output, records.filter(|record| record["event"] == "fault").collect())
}

fn texts(faults: &[Json]) -> Vec<&str> {
    faults.iter().map(|fault| fault["text"].as_str().expect("a text")).collect()
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn clocks_jump_drift_and_are_set_and_links_are_slow() {
    let (output, faults) = faults(
        "written",
        r#"
[[faults]]
at = "0s"
inert = "allowed"
clock = { node = "replica-0", jump = "-2s" }

[[faults]]
at = "1s"
for = "2s"
clock = { node = ["replica-1", "replica-2"], jump = "1.5s", drift = 200 }
inert = "allowed"

[[faults]]
at = "4s"
set_clock = "replica-0"

[[faults]]
at = "5s"
for = "1s"
slow = { node = "replica-1", by = "20ms" }

[[faults]]
at = "7s"
for = "1s"
slow = { between = ["client", "replica-1"], by = "20ms" }
one_way = true
inert = "allowed"
"#,
    );
    output.assert_code(0);
    let expected = [
        "clock n0 -2s",
        "clock n1 +1.5s",
        "clock n1 +200ppm",
        "clock n2 +1.5s",
        "clock n2 +200ppm",
        "set clock n1",
        "set clock n2",
        "set clock n0",
        "slow {n1} | {n0 n2 n3 n4 n5} +20ms",
        "heal slow {n1} | {n0 n2 n3 n4 n5} +20ms",
        "slow {n3 n4 n5} > {n1} +20ms",
        "heal slow {n3 n4 n5} > {n1} +20ms",
    ];
    assert_eq!(texts(&faults), expected);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_fault_that_is_aimed_hits_whoever_leads_and_a_failure_file_says_whom() {
    let folder = empty_directory("aimed");
    let entries = r#"
seed = 3
[parameters]
replicas = 5

[nemesis]
kinds = ["crashes@leader", "clock_drifts@leader"]
until = "10s"

[[faults]]
at = "12s"
for = "2s"
isolate = "@leader"

[[faults]]
at = "15s"
clock = { node = "@leader", jump = "5s" }

# No protocol survives this, so the run saves a failure file.
[[faults]]
at = "17s"
for = "0.5s"
kill = "replica"
wipe = true
"#;
    fs::write(folder.join("scenario.toml"), format!("{HEAD}{entries}")).expect("a file");
    let output = netsplit(&folder, &["run", "scenario.toml", "--out", "out", "--no-shrink"]);
    output.assert_code(1).assert_contains("is violated");
    let saved = fs::read_dir(folder.join("out")).expect("the folder").filter_map(Result::ok);
    let saved = saved.map(|entry| entry.path()).find(|path| path.to_string_lossy().contains("seed-3"));
    let saved = saved.expect("a failure file");
    let text = fs::read_to_string(&saved).expect("the file");
    let json: Json = serde_json::from_str(&text).expect("JSON");
    let plan = json["plan"]["faults"].as_array().expect("a plan");
    let hit = |kind: &str| plan.iter().filter(|planned| planned["fault"].get(kind).is_some()).count();
    assert!(hit("crash") > 1 && hit("drift_clock") > 1, "{text}");
    assert_eq!([hit("partition"), hit("heal_partition"), hit("jump_clock")], [1, 1, 1], "{text}");
    netsplit(&folder, &["replay", &saved.to_string_lossy()]).assert_code(0).assert_contains("reproduced");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_nemesis_takes_every_kind_and_a_sweep_counts_each() {
    let folder = empty_directory("nemesis");
    let entries = r#"
[parameters]
replicas = 5
[nemesis]
kinds = ["halves", "isolations", "one_way_partitions", "majorities_ring", "bridges", "flapping",
    "clock_drifts", "slow_links"]
until = "8s"
"#;
    fs::write(folder.join("scenario.toml"), format!("{HEAD}{entries}")).expect("a file");
    let output = netsplit(&folder, &["sweep", "scenario.toml", "--seeds", "0..3"]);
    output.assert_code(0);
    for kind in ["partition", "clock", "slow"] {
        output.assert_contains(kind);
    }
    // No replica reads its clock, so the sweep reports that jumps affect nothing.
    let jumps = "nemesis.kinds=[\"clock_jumps\"]";
    let output = netsplit(&folder, &["sweep", "scenario.toml", "--seeds", "0..3", "--set", jumps]);
    output.assert_code(3).assert_contains("clock_jumps had no effect");
}

#[test]
fn links_and_processing_are_set_by_role() {
    let folder = empty_directory("roles");
    let entries = r#"
[parameters]
replicas = 1
clients = 1
client.arrivals = { closed = "10ms" }
[network]
delay = "1ms"
[storage]
sync_latency = "0ms"
[[links]]
from = "client"
to = "replica"
delay = "30ms"
[processing]
replica = "7ms"
"#;
    fs::write(folder.join("scenario.toml"), format!("{HEAD}{entries}")).expect("a file");
    let latency = |settings: &[&str]| {
        let mut arguments = vec!["run", "scenario.toml", "--json"];
        settings.iter().for_each(|setting| arguments.extend(["--set", setting]));
        let json = netsplit(&folder, &arguments).json();
        json["metrics"]["latency"]["p50_ms"].as_f64().expect("a number")
    };
    // The way there and the way back.
    assert_eq!(latency(&["processing.replica=0ms"]), 30.0 + 1.0);
    assert_eq!(latency(&[]), 30.0 + 7.0 + 1.0);
}

/// Invalid entries, each with the line and a part of its error.
const BAD: [(&str, &str, &str); 20] = [
    ("partition = [[\"replica-0\"], [\"replica-1\"], [\"replica-2\"]]", ":5:", "expected two sides, not 3"),
    ("clock = { node = \"replica-0\" }", ":5:", "expected a `jump`, a `drift`, or both"),
    ("clock = { node = \"replica-0\", jump = \"2\" }", ":5:", "`2` is not a clock offset: expected a signed"),
    ("clock = { node = \"replica-0\", jump = 2 }", ":5:", "expected text in quotes"),
    ("clock = { node = \"replica-9\", jump = \"2s\" }", ":5:", "unknown node \"replica-9\"; expected one of"),
    (
        "clock = { node = \"replica-0\", drift = -1_000_000 }",
        ":5:",
        "a drift must be at least -999999 parts per million",
    ),
    ("clock = { node = \"replica-0\", drift = -2000000 }", ":5:", "a drift must be at least"),
    ("clock = { jump = \"2s\" }", ":5:", "missing key \"node\""),
    ("set_clock = \"replica-0\"\nfor = \"1s\"", ":3:", "`for` needs a fault"),
    ("slow = { by = \"1s\" }", ":5:", "expected either `node` or `between`"),
    ("slow = { node = \"replica-0\" }", ":5:", "missing key \"by\""),
    ("slow = { node = \"replica-0\", by = \"1s\" }\none_way = true", ":3:", "`one_way` needs a partition"),
    ("partition = [\"replica\", \"n0\"]\npartial = true", ":3:", "n0 is on both sides"),
    ("crash = \"@king\"", ":5:", "unknown target \"@king\"; expected one of \"@leader\", \"@follower\""),
    ("heal = true\n[nemesis]\nuntil = \"5s\"\nkinds = [\"crashes@king\"]", ":8:", "unknown target \"@king\""),
    ("heal = true\n[nemesis]\nuntil = \"5s\"\nkinds = [\"halves@leader\"]", ":8:", "do not hit one node"),
    ("heal = true\n[nemesis]\nuntil = \"5s\"\nkinds = [\"floods\"]", ":8:", "\"majorities_ring\""),
    ("heal = true\n[processing]\nbroker = \"1ms\"", ":7:", "unknown role \"broker\""),
    ("heal = true\n[[links]]\nfrom = \"replica\"\nto = \"broker\"\ndelay = \"1ms\"", ":8:", "unknown role"),
    ("heal = true\n[[links]]\nfrom = \"replica\"\nto = \"client\"", ":7:", "missing key \"delay\""),
];

#[test]
fn a_bad_fault_or_role_gets_one_error_with_its_line() {
    let folder = empty_directory("bad");
    let file = folder.join("bad.toml");
    for (entry, place, expected) in BAD {
        fs::write(&file, format!("{HEAD}[[faults]]\nat = \"1s\"\n{entry}\n")).expect("a file");
        let output = netsplit(&folder, &["run", "bad.toml"]);
        let said = output.text();
        assert_eq!(output.status.code(), Some(2), "{entry}\n{said}");
        assert_eq!(said.matches("error:").count(), 1, "{said}");
        assert!(said.contains(place) && said.contains(expected), "expected {place} {expected} in\n{said}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn drawn_drifts_stay_within_their_bound() {
    let nemesis =
        |bound| format!("[nemesis]\nkinds = [\"clock_drifts\"]\nuntil = \"10s\"\nmax_drift = {bound}\n");
    let (output, faults) = faults("bounded-drift", &nemesis(1));
    let drifts: Vec<String> = faults.iter().map(Json::to_string).filter(|it| it.contains("ppm")).collect();
    assert!(!drifts.is_empty(), "{}", output.text());
    assert!(drifts.iter().all(|it| it.contains("+1ppm") || it.contains("-1ppm")), "{drifts:?}");
    let (output, _) = self::faults("no-drift", &nemesis(0));
    output.assert_contains("max_drift: expected 1 to 999999 parts per million");
}

#[test]
fn the_story_of_two_holders_shows_how_the_first_one_got_the_lock() {
    let folder = empty_directory("two-holders");
    let cut = |worker, stores| {
        format!("[[faults]]\nat = \"0s\"\npartition = [[\"{worker}\"], {stores}]\npartial = true\n")
    };
    let scenario = [
        "model = \"redlock\"\nduration = \"1s\"\nchecks = [\"no two workers hold the lock at once\"]\n",
        "[parameters]\nstores = 3\nworkers = 2\nwork = \"800ms\"\n[network]\ndelay = \"1ms\"\n",
        &cut("worker-0", "[\"store-2\"]"),
        &cut("worker-1", "[\"store-0\"]"),
        "[[faults]]\nat = \"500ms\"\nclock = { node = \"store-1\", jump = \"2s\" }\n",
    ];
    fs::write(folder.join("s.toml"), scenario.concat()).expect("a file");
    let said = netsplit(&folder, &["run", "s.toml"]).text();
    let (drawing, rest) = said.split_once("+N counts later events").expect(&said);
    assert!(drawing.contains("Granted((worker-1, 1))"), "{said}");
    assert!(rest.contains("shrunk to"), "the case follows the cause: {said}");
}
