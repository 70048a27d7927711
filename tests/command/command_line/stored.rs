//! Failure files and saved sweeps have formats of their own, and contain all that they ran with.
//!
//! A file of a release with other defaults is one that was saved with flags, and no longer has these flags.

use crate::support::{empty_directory, netsplit_line};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

const OTHER_DEFAULTS: &str = "--set replicas=5 --set client.timeout=70ms --set network.delay=3ms \
                              --set storage.sync_latency=2ms --set warm_up=100ms --set deadline=12ms";
const STORE: &str = "model = 'dynamo'\nduration = '1s'\nchecks = ['no read is stale']\n\
                     [nemesis]\nkinds = ['partitions']\nuntil = '500ms'\n";
const SWEEP: &str = "sweep store.toml --seeds 2 --vary clients=1,2 --search-states 0 --no-shrink";

fn read(path: &Path) -> String {
    fs::read_to_string(path).expect("a file")
}

fn write(path: &Path, text: &str) {
    fs::write(path, text).expect("a file");
}

/// Changes the first line of a saved sweep.
fn edit_header(path: &Path, edit: impl FnOnce(&mut Value)) {
    let text = read(path);
    let (header, rows) = text.split_once('\n').expect("rows");
    let mut header: Value = serde_json::from_str(header).expect("JSON");
    edit(&mut header);
    write(path, &format!("{header}\n{rows}"));
}

#[test]
fn a_failure_replays_with_the_defaults_that_it_ran_with() {
    let directory = empty_directory("stored_failure");
    write(&directory.join("store.toml"), STORE);
    let sweep = format!("sweep store.toml --seeds 20 --search-states 0 --no-shrink {OTHER_DEFAULTS}");
    netsplit_line(&directory, &sweep).assert_code(1);

    let mut files = fs::read_dir(directory.join("netsplit-failures")).expect("failures").flatten();
    let file = files.find(|file| file.path().extension().is_some_and(|it| it == "json")).expect("a file");
    let mut json: Value = serde_json::from_str(&read(&file.path())).expect("JSON");
    let digest = json["digest"].as_str().expect("a digest")[..8].to_string();
    let replay = |json: &Value| {
        write(&directory.join("failure.json"), &json.to_string());
        netsplit_line(&directory, "replay failure.json").text()
    };
    let expected = replay(&json);
    assert!(expected.contains(&digest), "{expected}");

    json["text"] = json!(STORE);
    assert_eq!(replay(&json), expected);
    netsplit_line(&directory, "template failure.json").assert_contains("replicas = 5");

    // A table keeps its other defaults, and an edited value counts.
    json["text"] = json!(format!("{STORE}[parameters]\nclient.attempts = 1\n"));
    assert_eq!(replay(&json), expected);
    json["text"] = json!(format!("{STORE}[parameters]\nreplicas = 7\n"));
    assert_ne!(replay(&json), expected);

    json["text"] = json!(STORE);
    json["version"] = json!(2);
    json.as_object_mut().expect("an object").remove("values");
    let without_values = replay(&json);
    assert!(without_values != expected && !without_values.contains("error"), "{without_values}");
}

#[test]
fn a_sweep_resumes_and_merges_with_the_defaults_and_the_built_in_scenario_that_it_began_with() {
    let directory = empty_directory("stored_defaults");
    let sweep = "sweep abd --duration 1s --seeds 4 --search-states 0";
    netsplit_line(&directory, &format!("{sweep} {OTHER_DEFAULTS} --out whole")).assert_code(0);
    netsplit_line(&directory, &format!("{sweep} {OTHER_DEFAULTS} --part 1/2 --out out")).assert_code(0);

    // The first half of the runs, as a sweep that was killed.
    let part = directory.join("out/part.jsonl");
    fs::rename(directory.join("out/part-1-of-2.jsonl"), &part).expect("a part");
    edit_header(&part, |header| {
        header["sweep"]["set"] = json!(["duration=1s"]);
        header["sweep"]["parts"] = json!(1);
        header["runs"]["end"] = json!(4);
    });
    netsplit_line(&directory, &format!("{sweep} --resume --out out")).assert_code(0);
    assert_eq!(read(&directory.join("out/sweep.csv")), read(&directory.join("whole/sweep.csv")));

    netsplit_line(&directory, "merge out").assert_code(0).assert_contains("using the saved one");
}

#[test]
fn times_that_have_followed_a_parameter_are_kept() {
    let directory = empty_directory("stored_times");
    netsplit_line(&directory, "plot mm1 --duration 2s --seeds 2 --set utilization=0.3 --part 1/1 --out part");
    edit_header(&directory.join("part/part.jsonl"), |it| it["sweep"]["set"] = json!(["duration=2s"]));
    netsplit_line(&directory, "merge part").assert_code(0).assert_contains("using the saved one");
}

#[test]
fn parts_merge_without_their_scenario_and_its_table() {
    let directory = empty_directory("stored_scenario");
    let topology = "[topology]\nround_trip_times = 'rtt.csv'\nplace.replica = ['A', 'B']\n";
    write(&directory.join("store.toml"), &format!("{STORE}{topology}"));
    write(&directory.join("rtt.csv"), "region,A,B\nA,1,20\nB,20,1\n");
    netsplit_line(&directory, &format!("{SWEEP} --out whole"));
    netsplit_line(&directory, &format!("{SWEEP} --part 1/1 --out part")).assert_code(0);

    for file in ["store.toml", "rtt.csv"] {
        fs::remove_file(directory.join(file)).expect("a file");
    }
    let merged = netsplit_line(&directory, "merge part --search-states 0 --no-shrink --out merged");
    merged.assert_contains("using the saved one");
    assert_eq!(read(&directory.join("merged/sweep.csv")), read(&directory.join("whole/sweep.csv")));
}

#[test]
fn a_mistake_in_an_edited_scenario_is_reported() {
    let directory = empty_directory("stored_mistake");
    write(&directory.join("store.toml"), STORE);
    netsplit_line(&directory, &format!("{SWEEP} --part 1/1 --out part")).assert_code(0);

    write(&directory.join("store.toml"), &format!("{STORE}[[plots]]\ntitel = 'New'\n"));
    netsplit_line(&directory, "merge part").assert_code(2).assert_contains("did you mean \"title\"");
}

#[test]
#[cfg(unix)]
fn a_credential_in_a_secret_scenario_is_in_no_saved_file() {
    use std::os::unix::fs::PermissionsExt;

    let directory = empty_directory("stored_secret");
    let scenario = directory.join("store.toml");
    write(&scenario, &format!("# API_TOKEN=zq8Xk2Lm9Pw4Rt7Vb1\n{STORE}"));
    fs::set_permissions(&scenario, fs::Permissions::from_mode(0o600)).expect("a file");

    let sweep =
        format!("sweep store.toml --seeds 20 --search-states 0 --no-shrink {OTHER_DEFAULTS} --out out");
    netsplit_line(&directory, &sweep).assert_code(1);
    for file in fs::read_dir(directory.join("out")).expect("the results").flatten() {
        let text = fs::read_to_string(file.path()).unwrap_or_default();
        assert!(!text.contains("zq8Xk2"), "{}", file.path().display());
    }
}

#[test]
fn a_saved_scenario_reads_no_file_and_runs_no_program() {
    let directory = empty_directory("stored_guards");
    write(&directory.join("store.toml"), STORE);
    write(&directory.join("rtt.csv"), "region,A\nA,1\n");
    netsplit_line(&directory, &format!("{SWEEP} --part 1/1 --out part")).assert_code(0);
    fs::remove_file(directory.join("store.toml")).expect("a file");

    for (text, error) in [
        (format!("{STORE}[topology]\nround_trip_times = 'rtt.csv'"), "does not contain rtt.csv"),
        ("duration = '1s'\nnodes.a.command = ['true']".to_string(), "cannot choose programs"),
        ("duration = '1s'\nmodel = 'maelstrom'".to_string(), "cannot choose programs"),
    ] {
        edit_header(&directory.join("part/part.jsonl"), |it| it["scenarios"][0]["text"] = json!(text));
        netsplit_line(&directory, "merge part").assert_code(2).assert_contains(error);
    }
}

#[test]
fn a_sweep_of_a_later_format_is_refused() {
    let directory = empty_directory("stored_format");
    write(&directory.join("part.jsonl"), "{\"format\": 99}\n");
    let merged = netsplit_line(&directory, "merge part.jsonl");
    merged.assert_code(2).assert_contains("a later netsplit saved this sweep, in format 99");
}

/// The tables whose keys are data, such as the names of nodes.
const MAPS: [&str; 6] = ["faults", "keys", "messages", "named", "timers", "values"];

/// Adds each key inside `value`, after the key of its table.
fn add_keys(value: &Value, parent: &str, keys: &mut BTreeSet<String>) {
    match value {
        Value::Array(items) => items.iter().for_each(|item| add_keys(item, parent, keys)),
        Value::Object(_) if parent == "received" => {}
        Value::Object(entries) if MAPS.contains(&parent) => {
            for value in entries.values() {
                add_keys(value, &format!("{parent}.*"), keys);
            }
        }
        Value::Object(entries) => {
            for (key, value) in entries {
                keys.insert(format!("{parent}.{key}"));
                add_keys(value, key, keys);
            }
        }
        _ => {}
    }
}

/// The keys of rows are the names of private fields. A renamed field needs `serde(rename)`, and other changes need a new format.
#[test]
fn the_keys_of_a_saved_sweep_are_those_of_its_format() {
    let directory = empty_directory("stored_keys");
    let faults = "[[faults]]\nat = '100ms'\nfor = '200ms'\ncrash = 'replica-0'\n";
    write(&directory.join("store.toml"), &format!("{STORE}{faults}"));
    let sweep = "sweep store.toml raft mm1 --duration 2s --seeds 3 --part 1/1 --out part";
    netsplit_line(&directory, sweep).assert_code(0);

    let mut keys = BTreeSet::new();
    for (index, line) in read(&directory.join("part/part.jsonl")).lines().enumerate() {
        let line: Value = serde_json::from_str(line).expect("JSON");
        add_keys(&line, if index == 0 { "header" } else { "row" }, &mut keys);
    }
    write(&directory.join("keys.txt"), &String::from_iter(keys.iter().map(|key| format!("{key}\n"))));

    let expected = BTreeSet::from_iter(include_str!("stored_keys.txt").lines().map(str::to_string));
    let differences = Vec::from_iter(keys.symmetric_difference(&expected));
    assert!(differences.is_empty(), "{differences:#?}\nall keys are in {}/keys.txt", directory.display());
}
