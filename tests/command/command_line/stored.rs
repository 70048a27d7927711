//! Failure files and saved sweeps have formats of their own, and contain all that they ran with.
//!
//! A file of a release with other defaults is one that was saved with flags, and no longer has these flags.

mod schema;

use crate::support::{empty_directory, netsplit_line};
use netsplit::internal::figures::{Examples, Settling};
use netsplit::internal::tally::Tally;
use netsplit::plot::Runs;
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

/// Turns the header of a sweep into one of format 0.
fn as_of_engine(header: &mut Value, engine: u32) {
    header["sweep"]["engine"] = json!(engine);
    let header = header.as_object_mut().expect("an object");
    header.retain(|key, _| !["format", "scenarios", "values"].contains(&key.as_str()));
}

/// Engine 8 has changed the default of `transaction_timeout` from 60s to 10s.
#[test]
fn a_sweep_without_values_gets_the_defaults_of_its_engine() {
    for (engine, flag, expected) in
        [(7, "", "60s"), (7, "--set transaction_timeout=3s", "3s"), (8, "", "10s")]
    {
        let directory = empty_directory("stored_engine");
        let sweep = format!("plot kafka-transactions --duration 500ms --seeds 2 {flag}");
        let timeout_in = |file: &str| {
            let text = read(&directory.join(file));
            let header: Value = serde_json::from_str(text.lines().next().expect("a header")).expect("JSON");
            header["values"][0]["parameters.transaction_timeout"].as_str().expect("a value").replace('"', "")
        };
        for part in ["1/2", "2/2"] {
            netsplit_line(&directory, &format!("{sweep} --part {part} --out parts")).assert_code(0);
        }
        edit_header(&directory.join("parts/part-2-of-2.jsonl"), |header| as_of_engine(header, engine));

        let merged = netsplit_line(&directory, "merge parts");
        assert_eq!(merged.stderr.contains("its defaults differ"), expected == "60s", "{merged:?}");

        netsplit_line(&directory, "merge parts/part-2-of-2.jsonl --out merged").assert_code(3);
        assert_eq!(timeout_in("merged/sweep.jsonl"), expected);

        netsplit_line(&directory, &format!("{sweep} --part 2/2 --resume --out parts")).assert_code(0);
        assert_eq!(timeout_in("parts/part-2-of-2.jsonl"), expected);
    }
}

/// A changed default can change the times that follow it, and so the fingerprints.
#[test]
fn other_defaults_explain_other_fingerprints() {
    let directory = empty_directory("stored_fingerprints");
    fs::write(directory.join("s.toml"), "model = 'kafka-transactions'\nduration = '500ms'").expect("a file");
    for (engine, code) in [(7, 0), (8, 2)] {
        netsplit_line(&directory, "plot s.toml --seeds 1 --part 1/1 --out part");
        edit_header(&directory.join("part/part.jsonl"), |header| {
            as_of_engine(header, engine);
            header["sweep"]["scenario_fingerprint"] = json!("other");
            header["sweep"]["meaning_fingerprint"] = json!("other");
        });
        netsplit_line(&directory, "merge part --out merged").assert_code(code);
    }
    netsplit_line(&directory, "merge merged").assert_code(0);
}

#[test]
fn a_failure_without_values_gets_the_defaults_of_its_engine() {
    let directory = empty_directory("stored_failure_engine");
    let released = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released/whole-run.json");
    let mut json: Value = serde_json::from_str(&read(&released)).expect("JSON");

    let stated = "parameters.transaction_timeout = '3s'";
    for (engine, line, is_added) in [(7, "", true), (7, stated, false), (8, "", false)] {
        json["engine"] = json!(engine);
        json["text"] = json!(format!("model = 'kafka-transactions'\nduration = '1s'\n{line}"));
        write(&directory.join("failure.json"), &json.to_string());

        let template = netsplit_line(&directory, "template failure.json");
        assert_eq!(template.assert_code(0).stdout.contains("transaction_timeout = \"60s\""), is_added);
    }
}

#[test]
fn the_saved_deadline_is_that_of_the_runs() {
    let directory = empty_directory("stored_deadline");
    for model in ["2pc --set client_timeout=3s", "abd --set client.timeout=3s"] {
        netsplit_line(&directory, &format!("plot {model} --duration 1s --seeds 1 --part 1/1 --out part"));
        let text = read(&directory.join("part/part.jsonl"));
        assert!(
            text.contains(r#""deadline":"\"3s\"""#) && text.contains(r#""longest":{"secs":3,"#),
            "{text}"
        );
    }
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

/// A renamed field needs `serde(rename)`, and other changes of keys need a new format. Names of types are
/// free.
#[test]
fn a_saved_sweep_has_the_keys_and_types_of_its_format() {
    let mut lines = BTreeSet::new();
    schema::trace::<Tally>(&mut lines);
    schema::trace::<Runs>(&mut lines);
    schema::trace::<Settling>(&mut lines);
    let examples = schema::trace::<Examples>(&mut lines);
    lines.insert(format!("Examples: {examples}"));

    // The command's own types are private, so a file must show their keys.
    let directory = empty_directory("stored_keys");
    let sweep = "plot abd raft --duration 1s --seeds 1 --vary clients=1,2 --set figures.operations=['Read']";
    netsplit_line(&directory, &format!("{sweep} --part 1/1 --out part")).assert_code(0);
    let saved = read(&directory.join("part/part.jsonl"));
    let saved = Vec::from_iter(saved.lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON")));
    for (name, table) in [
        ("header", &saved[0]),
        ("header.sweep", &saved[0]["sweep"]),
        ("header.scenarios", &saved[0]["scenarios"][0]),
        ("row", &saved[1]),
        ("row.operations", &saved[1]["operations"]),
    ] {
        lines.extend(table.as_object().expect(name).keys().map(|key| format!("{name}.{key}")));
    }
    write(&directory.join("format.txt"), &String::from_iter(lines.iter().map(|line| format!("{line}\n"))));

    let expected = BTreeSet::from_iter(include_str!("stored/format_1.txt").lines().map(str::to_string));
    let differences = Vec::from_iter(lines.symmetric_difference(&expected));
    assert!(differences.is_empty(), "{differences:#?}\nall are in {}/format.txt", directory.display());
}

/// Built-in scenarios state more of their defaults than they did. Nobody else can have edited them.
#[test]
fn an_earlier_sweep_of_a_built_in_scenario_opens_although_its_text_has_changed() {
    let directory = empty_directory("stored_built_in");
    netsplit_line(&directory, "plot queue_latency --duration 2s --seeds 1 --part 1/1 --out part");
    edit_header(&directory.join("part/part.jsonl"), |header| {
        as_of_engine(header, 10);
        header["sweep"]["scenario_fingerprint"] = json!("other");
        header["sweep"]["meaning_fingerprint"] = json!("other");
    });
    netsplit_line(&directory, "merge part --out merged").assert_code(0);
}

/// The numbers are those of the last release with engine 10. The second model lacks the keys of the earlier client.
#[test]
fn an_earlier_sweep_resumes_with_the_client_that_its_built_in_scenario_had() {
    let directory = empty_directory("stored_client");
    let models = ["two-phase-commit", "three-phase-commit"];
    let header = json!({
        "sweep": {
            "netsplit": "0.1.6", "engine": 10, "parts": 1, "scenario": "two_phase_commit_blocking", "set": [],
            "rules": "following_timers", "seeds": {"start": 0, "end": 1}, "together": [], "only_measures": true,
            "vary": [{"name": "model", "values": models}],
            "scenario_fingerprint": "4c46ee2961e5d963b68c82293900f91a",
            "meaning_fingerprint": "f0dd81acdfeb8de2659fb4659a8d5641",
        },
        "part": 1, "runs": {"start": 0, "end": 2}, "finished": 0,
    });
    fs::create_dir(directory.join("out")).expect("a directory");
    write(&directory.join("out/part.jsonl"), &format!("{header}\n"));

    let vary = format!("--vary model={}", models.join(","));
    let line = format!("plot two_phase_commit_blocking {vary} --seeds 0..1 --out out --resume --json");
    let rows = netsplit_line(&directory, &line).assert_code(0).json()["rows"].take();
    assert_eq!([0, 1].map(|row| rows[row]["metrics"]["operations"]["ok"].as_u64()), [Some(1137), Some(645)]);
}
