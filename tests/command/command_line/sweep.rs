//! `netsplit sweep` and `netsplit replay`: output, files, and errors on bad input.

use crate::support::{Capture, Output, command, empty_directory, netsplit};
use netsplit_tests::sample;
use serde_json::Value as Json;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Creates a folder for a test, with the scenarios of these tests.
fn folder(name: &str) -> PathBuf {
    let path = empty_directory(name);
    fs::write(path.join("commit.toml"), COMMIT).expect("a file");
    fs::write(path.join("duel.toml"), DUEL).expect("a file");
    fs::write(path.join("sites.csv"), "region,Home,East,West\nHome,1,80,80\nEast,80,1,80\nWest,80,80,1\n")
        .expect("a file");
    path
}

fn files(folder: &Path) -> Vec<String> {
    let name = |entry: std::io::Result<fs::DirEntry>| {
        entry.expect("a file").file_name().to_string_lossy().into_owned()
    };
    let mut names: Vec<String> =
        fs::read_dir(folder).map(|entries| entries.map(name).collect()).unwrap_or_default();
    // The list of these files.
    names.retain(|name| name != ".netsplit");
    names.sort();
    names
}

/// A scenario with random faults, in which all checks hold.
const COMMIT: &str = r#"
model = "two-phase-commit"
duration = "12s"

[parameters]
participants = 3
clients = 2
think_time = "50ms"

[network]
delay = { uniform = ["1ms", "10ms"] }

[nemesis]
kinds = ["partitions", "crashes", "pauses"]
until = "4s"
"#;

/// A scenario in which no value is ever chosen, because the back-off is constant.
const DUEL: &str = r#"
model = "paxos"
duration = "2s"

[parameters]
acceptors = 3
proposers = 2
backoff_low = "5ms"
backoff_high = "5ms"
stagger = "10ms"

[topology]
round_trip_times = "sites.csv"
place = { acceptor = ["Home", "East", "West"], proposer = ["Home"] }
"#;

/// A change to a failure file.
type Change<'a> = &'a dyn Fn(&mut Json);

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_sweep_prints_and_writes_the_same_bytes_for_any_number_of_jobs() {
    let folder = folder("jobs");
    let sweep = |scenario: &str, jobs: &str| {
        let flags = ["--seeds", "3..12", "--jobs", jobs, "--vary", "clients=1,2", "--out", "out"];
        let output = netsplit(&folder, &[&["sweep", scenario], &flags[..]].concat());
        let out = folder.join("out");
        let written: Vec<_> = files(&out).iter().map(|name| fs::read(out.join(name)).ok()).collect();
        fs::remove_dir_all(&out).expect("the folder");
        (output.status.code(), output.text(), written)
    };
    let one = sweep("commit.toml", "1");
    assert_eq!(one.0, Some(0), "{}", one.1);
    // Nine figures with four files each, a page, a table, a summary and the runs.
    assert_eq!(one.2.len(), 40);
    assert!(one == sweep("commit.toml", "2") && one == sweep("commit.toml", "7"));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_sweep_names_the_lowest_failing_seed_and_its_file_reproduces_it() {
    let folder = folder("duel");
    let checks =
        "checks=['at most one value is chosen', 'a value is chosen, and every proposer that is up knows it']";
    let output = netsplit(
        &folder,
        &["sweep", "duel.toml", "--seeds", "4..8", "--set", "stagger=9ms", "--set", checks],
    );
    let all = output.assert_code(1).text();
    assert!(all.contains("violated  eventually: a value is chosen"), "{all}");
    assert!(
        all.contains("in 4 of 4 seeds; the lowest is 4") && all.contains("does not become true"),
        "{all}"
    );
    assert!(all.contains("holds     always: at most one value is chosen"), "{all}");
    assert_eq!(all.matches("replay  ").count(), 1, "{all}");

    let [name] = &files(&folder.join("netsplit-failures"))[..] else { panic!("one failure is saved\n{all}") };
    assert!(all.contains(&format!("/netsplit replay netsplit-failures/{name}")), "{all}");
    // A replay needs neither the scenario nor its matrix.
    fs::rename(folder.join("netsplit-failures").join(name), folder.join("kept.json")).expect("the file");
    fs::remove_file(folder.join("duel.toml")).expect("the scenario");
    fs::remove_file(folder.join("sites.csv")).expect("the matrix");
    let all = netsplit(&folder, &["replay", "kept.json"]).assert_code(0).text();
    assert!(all.contains("same     digest ") && all.contains("same     violated  eventually: "), "{all}");
    assert!(all.trim_end().ends_with("reproduced"), "{all}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_replay_notices_another_digest_another_violation_and_another_engine() {
    let folder = folder("tampered");
    netsplit(&folder, &["run", "duel.toml", "--seed", "7", "--out", "out", "--no-shrink"]).assert_code(1);
    let name =
        files(&folder.join("out")).into_iter().find(|name| name.contains("seed-7")).expect("a failure");
    let saved = fs::read_to_string(folder.join("out").join(name)).expect("a failure");
    let changed = |change: Change<'_>| {
        let mut json: Json = serde_json::from_str(&saved).expect("JSON");
        change(&mut json);
        fs::write(folder.join("changed.json"), json.to_string()).expect("a file");
        netsplit(&folder, &["replay", "changed.json"])
    };

    assert_eq!(changed(&|_| {}).status.code(), Some(0));
    let output = changed(&|json| json["digest"] = "00".repeat(16).into());
    output.assert_code(1).assert_contains("differs  digest ");
    let output = changed(&|json| json["violations"][0]["at"] = "1s".into());
    output.assert_code(1).assert_contains("differs  eventually: ");
    let output = changed(&|json| json["engine"] = 0.into());
    output.assert_code(0);
    assert!(output.stderr.contains("saved by engine 0"), "{}", output.text());
    let output = changed(&|json| {
        json["engine"] = 0.into();
        json["digest"] = "00".repeat(16).into();
    });
    output.assert_code(0).assert_contains("reproduced, with another digest");

    let bad: [(Change<'_>, &str); 6] = [
        (&|json| json["version"] = 1.into(), "unsupported version 1; expected version 3"),
        (&|json| json["version"] = 4.into(), "a later netsplit saved this file"),
        (&|json| json["format"] = "picture".into(), "expected a failure file"),
        (&|json| json["seed"] = "seven".into(), "invalid type"),
        (&|json| json["text"] = "model = \"zab\"\nduration = \"1s\"".into(), "unknown model \"zab\""),
        (
            &|json| json["plan"] = serde_json::json!({"faults": [{"at": "1s", "fault": {"crash": "n99"}}]}),
            "there is no n99",
        ),
    ];
    for (change, expected) in bad {
        let output = changed(change);
        output.assert_code(2);
        assert!(output.stdout.is_empty());
        let error = output.stderr;
        assert!(error.contains(expected) && error.matches("error:").count() == 1, "{expected}: {error}");
    }
    fs::write(folder.join("short.json"), &saved[..saved.len() / 2]).expect("a file");
    let output = netsplit(&folder, &["replay", "short.json"]);
    output.assert_code(2);
    assert!(output.stderr.contains("the file is truncated; expected a failure file"));
    assert_eq!(netsplit(&folder, &["replay", "missing.json"]).status.code(), Some(2));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_varied_parameter_has_a_row_for_each_value() {
    let folder = folder("vary");
    let flags = ["--vary", "backoff_high=5ms,80ms", "--vary", "acceptors=3,5", "--out", "out"];
    let output = netsplit(&folder, &[&["sweep", "duel.toml", "--seeds", "0..6"], &flags[..]].concat());
    let all = output.assert_code(1).text();
    let csv = fs::read_to_string(folder.join("out/sweep.csv")).expect("the table");
    let rows: Vec<Vec<&str>> = csv.lines().map(|line| line.split(',').collect()).collect();
    assert_eq!(rows[0][..4], ["backoff_high", "acceptors", "seeds", "failing_seeds"]);
    let keys: Vec<_> = rows[1..].iter().map(|row| (row[0], row[1], row[2])).collect();
    let expected = [("5ms", "3", "6"), ("5ms", "5", "6"), ("80ms", "3", "6"), ("80ms", "5", "6")];
    assert_eq!(keys, expected);
    assert!(rows.iter().all(|row| row.len() == rows[0].len()), "{csv}");
    assert!(all.contains("backoff_high=5ms acceptors=3\n  violated"), "{all}");
    let summary = fs::read_to_string(folder.join("out/summary.json")).expect("the summary");
    let json: Json = serde_json::from_str(&summary).expect("JSON");
    assert!(summary.contains("--set backoff_high=5ms --set acceptors=3"), "{summary}");
    assert_eq!(json["rows"].as_array().map(Vec::len), Some(4));
}

/// Returns the names of all files of a sweep with these figures.
fn of_figures(names: &[&str]) -> Vec<String> {
    let files = |name: &&str| ["csv", "pdf", "png", "svg"].map(|ending| format!("{name}.{ending}"));
    let mut files: Vec<String> = names.iter().flat_map(files).collect();
    files.extend(["index.html", "summary.json", "sweep.csv", "sweep.jsonl"].map(String::from));
    files.sort();
    files
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_sweep_draws_what_the_scenario_asks_for_and_else_what_suits_it() {
    let folder = folder("figures");
    let over_time = ["availability", "gauges-over-time", "latency-cdf", "latency-over-time", "throughput"];
    let against_key = ["availability-against-clients", "latency-against-clients"];
    let all: [(&[&str], &[&str]); 4] = [
        (&[], &over_time),
        (
            &["--vary", "clients=1,2"],
            &[&over_time[..], &against_key, &["latency-against-load", "throughput-against-load"]].concat(),
        ),
        (
            &["--vary", "clients=1,2", "--vary", "participants=2,3,4,5,6"],
            &[against_key, ["heat-map-availability", "heat-map-latency"]].concat(),
        ),
        (&["--set", r#"plots=["latency-cdf"]"#, "--vary", "clients=1,2"], &["latency-cdf"]),
    ];
    let named = format!("plots = [\"latency-cdf\"]\n{COMMIT}");
    fs::write(folder.join("named.toml"), named).expect("a file");
    let arguments = ["sweep", "named.toml", "--seeds", "0..2", "--vary", "clients=1,2", "--out", "named"];
    let output = netsplit(&folder, &arguments).text();
    let others = "--plot NAME draws more figures: latency-over-time, availability, \
                  throughput, gauges-over-time, latency-against-load, throughput-against-load";
    assert!(output.contains(others), "{output}");
    for (flags, figures) in all {
        let arguments = [&["sweep", "commit.toml", "--seeds", "0..2", "--out", "out"], flags].concat();
        let output = netsplit(&folder, &arguments);
        output.assert_code(0);
        assert_eq!(files(&folder.join("out")), of_figures(figures), "{flags:?}");
        assert!(!output.text().contains("more figures"), "{flags:?}");
        fs::remove_dir_all(folder.join("out")).expect("the folder");
    }
}

#[test]
fn a_plot_that_there_is_not_or_that_this_sweep_has_not_is_an_error_before_anything_runs() {
    let folder = folder("plots");
    let file = |plots: &str| fs::write(folder.join("plots.toml"), format!("plots = {plots}\n{COMMIT}"));
    file(r#"["availability", "heat-map-latency"]"#).expect("a file");
    let sweep = |flags: &[&str]| {
        let arguments = [&["sweep", "plots.toml", "--seeds", "0..1000000", "--out", "out"], flags].concat();
        let output = netsplit(&folder, &arguments);
        output.assert_code(2);
        assert!(!folder.join("out").exists());
        output.stderr
    };
    let error = sweep(&["--vary", "clients=1,2"]);
    let expected = "plots.toml:1: the plot \"heat-map-latency\" needs two varied keys; add --vary KEY=A,B,C";
    assert!(error.contains(expected), "{error}");
    let error = sweep(&["--set", r#"plots=["latency-against-load"]"#, "--vary", "model=queue,paxos"]);
    assert!(error.contains("needs one varied key, whose values are numbers, durations"), "{error}");
    file(r#"["pie"]"#).expect("a file");
    let error = sweep(&[]);
    let expected =
        "plots.toml:1: unknown plot \"pie\"; expected one of \"latency-cdf\", \"latency-over-time\", ";
    assert!(error.contains(expected), "{error}");

    // A single run skips heat maps, and draws the other figures.
    file(r#"["availability", "heat-map-latency"]"#).expect("a file");
    let output = netsplit(&folder, &["run", "plots.toml", "--out", "out"]);
    output.assert_code(0).assert_contains("skipped heat-map-latency: only `netsplit sweep` draws it");
    assert!(!files(&folder.join("out")).iter().any(|name| name.starts_with("heat")));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_bad_range_flag_or_key_gets_one_error_and_no_output() {
    let folder = folder("bad");
    for (flags, expected) in [
        (&["--seeds", "9..3"][..], "expected A..B"),
        (&["--seeds", "5..5"], "expected A..B"),
        (&["--seeds", "a..b"], "expected A..B"),
        (&["--seeds", "0"], "expected A..B"),
        (&["--seeds", "0..2", "--jobs", "0"], "0 is not in 1..=1024"),
        (&["--seeds", "0..2", "--vary", "clients"], "expected KEY=A,B,C"),
        (&["--seeds", "0..2", "--vary", "clients=1,,2"], "a value is empty"),
        (&["--seeds", "0..2", "--vary", "nobody=1,2"], "--vary nobody=1: unknown key \"nobody\""),
        (&["--seeds", "0..2", "--vary", "clients=1,many"], "--vary clients=many: "),
        (&["--seeds", "0..2", "--vary", "clients=1", "--vary", "clients=2"], "varied twice"),
        (&["--seeds", "0..2", "--vary", "clients=1", "--vary", "parameters.clients=2"], "varied twice"),
        (&["--seeds", "0..2", "--vary", "clients=1,1"], "the value 1 is given twice"),
        (&["--seeds", "0..2", "--vary", "seed=1,2"], "use --seeds to choose the seeds"),
        (&["--seeds", "0..2", "--set", "nemesis.until=1h"], "--set nemesis.until=1h: the nemesis must end"),
        (&["--seeds", "0..2", "--set", "nemesis.kinds=[\"floods\"]"], "unknown value \"floods\""),
        (&["--seeds", "0..2", "--set", "nemesis.kinds=[]"], "kinds: expected at least one"),
        (&["--seeds", "0..2", "--set", "nemesis.kinds=[\"pauses\",\"pauses\"]"], "this kind is listed twice"),
    ] {
        let arguments = [&["sweep", "commit.toml", "--out", "out"], flags].concat();
        let output = netsplit(&folder, &arguments);
        let error = output.stderr;
        assert_eq!(output.status.code(), Some(2), "{flags:?}\n{error}");
        assert!(error.contains(expected), "expected {expected} in\n{error}");
        assert_eq!(error.matches("error:").count(), 1, "{error}");
        assert!(output.stdout.is_empty() && !folder.join("out").exists(), "{flags:?}");
    }
}

#[test]
fn a_fault_that_may_touch_nothing_excuses_no_other() {
    let directory = folder("inert");
    // By then, no messages are in flight and no timers are set.
    let late = "model = \"paxos\"\nduration = \"10s\"\nchecks = [\"at most one value is chosen\"]\n\
                [[faults]]\nat = \"9s\"\nfor = \"500ms\"\nisolate = \"acceptor-0\"\ninert = \"allowed\"\n";
    fs::write(directory.join("late.toml"), late).expect("a file");

    for command in [&["run", "late.toml"][..], &["sweep", "late.toml", "--seeds", "0..4"]] {
        netsplit(&directory, command).assert_code(0);

        let output =
            netsplit(&directory, &[command, &["--fault", "isolate acceptor-1 at 8s for 500ms"]].concat());
        output.assert_code(3).assert_contains("partition acceptor-1 at 8s has no effect");
        assert!(!output.text().contains("acceptor-0 at 9s has no"), "{output:?}");
    }
}

#[test]
#[cfg_attr(unix, ignore = "takes seconds; `.ci/run slow` runs it")]
#[cfg_attr(not(unix), ignore = "needs signals")]
fn an_interrupt_keeps_what_is_finished_and_says_how_much_that_is() {
    let folder = folder("interrupt");
    let sweep = ["sweep", "commit.toml", "--seeds", "0..1000000", "--jobs", "2", "--out", "out"];
    let child = command(&folder, &sweep).arg("--json").spawn_piped();
    let interrupt = format!("sleep 1; kill -INT {}", child.id());
    assert!(Command::new("sh").args(["-c", &interrupt]).status().expect("a shell").success());
    let output = Output::wait(child);
    output.assert_code(130);
    let json = output.json();
    assert_eq!(json["interrupted"], true);
    let seeds = json["rows"][0]["seeds"].as_u64().expect("a number");
    assert!((1..1_000_000).contains(&seeds), "{seeds}");
    let written = files(&folder.join("out"));
    assert!(written.contains(&"availability.svg".to_string()), "{written:?}");

    // A sweep over only these seeds gives the same result, but it also finishes the walks, whose messages count as handled.
    let range = format!("0..{seeds}");
    let mut whole = netsplit(&folder, &["sweep", "commit.toml", "--seeds", &range, "--json"]).json();
    whole["rows"][0]["handled"] = json["rows"][0]["handled"].clone();
    assert_eq!(whole["rows"], json["rows"]);
}

#[test]
#[cfg_attr(unix, ignore = "takes seconds; `.ci/run slow` runs it")]
#[cfg_attr(not(unix), ignore = "needs signals")]
fn rows_take_turns_so_that_an_interrupt_leaves_each_with_as_many_seeds() {
    let folder = folder("turns");
    let sweep = ["sweep", "commit.toml", "--seeds", "0..1000000", "--jobs", "2", "--out", "out"];
    let child =
        command(&folder, &sweep).args(["--vary", "clients=1,2,3", "--search-states", "0"]).spawn_piped();
    let interrupt = format!("sleep 1; kill -INT {}", child.id());
    assert!(Command::new("sh").args(["-c", &interrupt]).status().expect("a shell").success());
    let output = Output::wait(child);
    output.assert_code(130).assert_contains("no check is violated in any row so far");
    let summary = fs::read_to_string(folder.join("out/summary.json")).expect("the summary");
    let json: Json = serde_json::from_str(&summary).expect("JSON");
    let seeds = |row: usize| json["rows"][row]["seeds"].as_u64().expect("a number");
    assert!(seeds(2) > 0 && (0..3).all(|row| (seeds(2)..=seeds(2) + 1).contains(&seeds(row))), "{summary}");
}

#[test]
fn a_sweep_stops_at_its_time_or_after_its_first_failure() {
    let folder = folder("stops");
    let timed =
        netsplit(&folder, &["sweep", "commit.toml", "--time", "1ms", "--vary", "clients=1,2", "--json"]);
    let json = timed.json();
    assert_eq!(json["interrupted"], false);
    assert!(
        json["rows"][0]["seeds"] == json["seeds"]["to"] && json["rows"][1]["seeds"] == json["seeds"]["to"]
    );

    let sweep = ["sweep", "zoo/lock_no_fencing", "--seeds", "0..1000000", "--fail-fast", "--no-shrink"];
    let [one, three] = ["1", "3"].map(|jobs| netsplit(&folder, &[&sweep[..], &["--jobs", jobs]].concat()));
    one.assert_code(1).assert_contains("stopped after the first failure: finished ");
    assert_eq!(one.stdout, three.stdout);
}

/// A few seeds each. The README has the command for a thousand.
#[test]
fn every_scenario_with_drawn_faults_holds_and_each_kind_touches_something() {
    let mut drawn = crate::scenario_files();
    drawn.retain(|path| path.to_string_lossy().ends_with("_nemesis.toml"));
    assert!(drawn.len() > 25, "{drawn:?}");
    drawn.sort();
    for path in sample(2, drawn) {
        let path = path.to_string_lossy().into_owned();
        netsplit(&folder("nemesis"), &["sweep", &path, "--seeds", "0..10"]).assert_code(0);
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_sweep_says_over_seeds_what_nodes_counted() {
    let folder = folder("gauges");
    let json = netsplit(&folder, &["sweep", "commit.toml", "--seeds", "0..7", "--json"]).json();
    let in_doubt = &json["rows"][0]["metrics"]["gauges_per_seed"]["in doubt"];
    let median = |what: &str| in_doubt[what]["median"].as_f64().expect("a number");
    let band = in_doubt["mean"]["band_95"].as_array().expect("seven seeds have a band");
    assert!(band[0].as_f64() <= Some(median("mean")) && Some(median("mean")) <= band[1].as_f64());
    assert!(median("mean") > 0.0 && median("above_zero_ms") <= 12_000.0, "{in_doubt}");
    let output = netsplit(&folder, &["sweep", "commit.toml", "--seeds", "0..7", "--out", "out"]);
    let csv = fs::read_to_string(folder.join("out/sweep.csv")).expect("the table");
    let rows: Vec<Vec<&str>> = csv.lines().map(|line| line.split(',').collect()).collect();
    let column = rows[0].iter().position(|name| *name == "seed_in_doubt_mean_median").expect("a column");
    assert_eq!(rows[1][column].parse::<f64>().ok(), Some(median("mean")));
    assert_eq!(rows[0].len(), rows[1].len());
    output.assert_contains("in doubt (mean) 1.56 [");
}

#[test]
fn all_faults_can_do_without_some_and_need_not_all_have_an_effect() {
    let directory = folder("without");
    let sweep = |without: &str| {
        let nemesis = format!(r#"nemesis={{ kinds = ["all"], without = [{without}], until = "8s" }}"#);
        let arguments =
            ["sweep", "zoo/ring_passes_all", "--seeds", "0..10", "--search-states", "0", "--no-shrink"];
        netsplit(&directory, &[&arguments[..], &["--set", "mistake=none", "--set", &nemesis]].concat())
    };
    assert_eq!(sweep("").status.code(), Some(1), "the ring does not tolerate partitions");
    let output = sweep(r#""partitions", "pauses", "slow_links""#);
    let lines = output.text();
    let has_inert_kind =
        lines.lines().any(|line| line.contains("clock_jumps") && line.ends_with("an effect in 0"));
    assert!(output.status.success() && has_inert_kind && !lines.contains("bridges"), "{lines}");
    assert!(sweep(r#""full_disks""#).text().contains("without: the nemesis has no full_disks"));
}

#[test]
fn a_check_with_nothing_to_check_is_inconclusive() {
    let arguments =
        "sweep election_split_votes --seeds 0..3 --set election_timeout_range=0ms --set no_faults=true";
    let lines = crate::support::netsplit_line(&folder("vacuous"), arguments).text();
    assert!(
        lines
            .contains("inconclusive history: the history is linearizable (in every seed: the history has no"),
        "{lines}"
    );
}

#[test]
fn the_table_accounts_for_operations_that_are_not_served() {
    let directory = folder("unserved");
    let queue = "model = 'queue'\nduration = '1s'\nchecks = []\ntimes_follow = {}\n\
        parameters = { producers = 1, messages = 4, arrivals = '40ms', service = '200ms', capacity = 1 }";
    fs::write(directory.join("queue.toml"), queue).expect("a file");

    for (vary, expected) in [
        ("capacity=1,4", "messages processed refused messages .. 25.00 % 75.00 % .. 100.00 % 0.00 %"),
        (
            "service=200ms,300ms",
            "messages processed refused messages .. 200ms 25.00 % 75.00 % .. 300ms 25.00 % 75.00 %",
        ),
        ("network.delay=1ms,20s", "late or unanswered"),
    ] {
        let arguments = ["sweep", "queue.toml", "--seeds", "1", "--search-states", "0", "--vary", vary];
        let printed = netsplit(&directory, &arguments).text();
        let words = Vec::from_iter(printed.split_whitespace()).join(" ");
        assert!(expected.split(" .. ").all(|part| words.contains(part)), "{expected}: {printed}");
    }
}

#[test]
fn the_terminal_and_json_agree_on_the_rarest_message() {
    let here = folder("rarest");
    let sweep = ["sweep", "paxos_nemesis", "--seeds", "20", "--search-states", "1"];
    let printed = netsplit(&here, &sweep).stdout;
    let json = netsplit(&here, &[&sweep[..], &["--json"]].concat()).stdout;

    let json: Json = serde_json::from_str(&json).expect("JSON");
    let messages = json["rows"][0]["handled"]["messages"].as_object().expect("counts");
    let (kind, count) = messages.iter().min_by_key(|(_, count)| count.as_u64()).expect("a kind");
    assert!(printed.contains(&format!("rarest messages: {kind} ({count})")), "{printed}");
}
