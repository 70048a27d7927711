//! The command line: its output, its files, and its errors on bad input.

use crate::scenario_files;
use crate::support::{Output, empty_directory, netsplit};
use netsplit_tests::{root, sample};
use std::ffi::OsString;
use std::fs;
use std::path::Path;

const BLOCKING: &str = "models/scenarios/two_phase_commit_blocking.toml";

fn digest_line(output: &Output) -> String {
    output.stdout.lines().last().unwrap_or_default().to_string()
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn list_names_models_parameters_and_scenarios() {
    let output = netsplit(root(), &["list", "--all"]);
    output.assert_code(0);
    let listed = output.stdout;
    for word in
        ["multi-paxos", "@leader", "two-phase-commit", "election_timeout", "\"50ms\"", "  paxos_aws  ("]
    {
        assert!(listed.contains(word), "expected {word} in\n{listed}");
    }
    assert!(!listed.contains("error:"), "{listed}");
}

/// Copies a scenario, or its table, into a folder.
fn copy_scenario(name: &str, folder: &Path) {
    let file = scenario_files().into_iter().find(|file| file.ends_with(name)).expect(name);
    fs::copy(file, folder.join(name)).expect("a copy");
}

#[test]
fn every_scenario_of_a_family_is_in_the_command_and_holds() {
    let mut files = scenario_files();
    files.retain(|file| file.extension().is_some_and(|extension| extension == "toml"));
    assert!(files.len() > 70, "{files:?}");
    // In another folder, the command has only what is inside it.
    let folder = empty_directory("inside");
    files.sort();
    for file in sample(8, files) {
        let name = file.file_stem().expect("a name").to_string_lossy().into_owned();
        let output = netsplit(&folder, &["run", &name]);
        assert!(output.status.success(), "{name}\n{}", output.text());
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_scenario_can_have_a_hundred_thousand_nodes() {
    let crowd = ["--set", "producers=100000", "--set", "arrivals=1min", "--set", "duration=1s"];
    netsplit(root(), &[&["run", "models/scenarios/queue_latency.toml"], &crowd[..]].concat()).assert_code(0);
}

#[test]
fn the_example_in_the_reference_of_scenarios_runs() {
    let folder = empty_directory("reference");
    let page = fs::read_to_string(root().join("docs/writing-scenarios.md")).expect("the page");
    for (fence, file) in [("```toml\n", "example.toml"), ("```csv\n", "regions.csv")] {
        let (_, example) = page.split_once(fence).expect("an example");
        let (example, _) = example.split_once("```").expect("the end of the example");
        fs::write(folder.join(file), example).expect("a file");
    }
    netsplit(root(), &["run", &folder.join("example.toml").to_string_lossy()]).assert_code(0);
}

#[test]
fn the_last_line_is_the_digest_and_belongs_to_the_seed() {
    let first = netsplit(root(), &["run", BLOCKING]);
    let line = digest_line(&first);
    let hex = line.strip_prefix("digest ").expect("the last line is the digest");
    assert!(hex.len() == 32 && hex.chars().all(|c| c.is_ascii_hexdigit()), "{line}");
    assert_eq!(line, digest_line(&netsplit(root(), &["run", BLOCKING, "--seed", "1"])));
    assert_ne!(line, digest_line(&netsplit(root(), &["run", BLOCKING, "--seed", "2"])));
}

#[test]
fn json_is_one_object_with_the_same_digest() {
    let json = netsplit(root(), &["run", BLOCKING, "--json"]).json();
    for key in ["model", "scenario", "seed", "engine", "digest", "checks", "metrics"] {
        assert!(json.get(key).is_some(), "{key} is missing");
    }
    let digest = format!("digest {}", json["digest"].as_str().expect("a string"));
    assert_eq!(digest, digest_line(&netsplit(root(), &["run", BLOCKING])));
    assert!(json["metrics"]["operations"]["ok"].as_u64().expect("a number") > 100);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn out_holds_plots_data_and_summary_and_they_are_the_same_bytes_again() {
    let (one, two) = (empty_directory("out-one"), empty_directory("out-two"));
    for out in [&one, &two] {
        netsplit(root(), &["run", BLOCKING, "--out", &out.to_string_lossy()]).assert_code(0);
    }
    let mut names: Vec<_> =
        fs::read_dir(&one).expect("the folder").map(|e| e.expect("a file").file_name()).collect();
    names.sort();
    let files = |figure: &str| ["csv", "pdf", "png", "svg"].map(|ending| format!("{figure}.{ending}"));
    let figures = ["availability", "latency-over-time"].map(files).concat();
    let others = [".netsplit", "index.html", "operations.csv", "summary.json"].map(String::from).to_vec();
    let mut expected = [figures, others].concat();
    expected.sort();
    assert_eq!(names, expected.iter().map(OsString::from).collect::<Vec<_>>());
    for name in names {
        let read = |folder: &Path| fs::read(folder.join(&name)).expect("a file");
        assert_eq!(read(&one), read(&two), "{name:?}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_trace_has_a_line_of_json_for_each_event() {
    let file = empty_directory("trace").join("run.jsonl");
    netsplit(root(), &["run", BLOCKING, "--trace", &file.to_string_lossy()]).assert_code(0);
    let lines = fs::read_to_string(&file).expect("the trace");
    let mut events = std::collections::BTreeMap::new();
    for line in lines.lines() {
        let record: serde_json::Value = serde_json::from_str(line).expect("a line of JSON");
        *events.entry(record["event"].as_str().expect("an event").to_string()).or_insert(0) += 1;
        assert!(record["nanoseconds"].is_u64());
    }
    assert_eq!(events["fault"], 2);
    assert!(events["gauge"] > 0);
    assert!(events["sent"] >= events["delivered"]);
}

#[test]
fn set_changes_parameters_and_settings() {
    let json = |settings: &[&str]| -> serde_json::Value {
        let mut arguments = vec!["run", BLOCKING, "--json"];
        settings.iter().for_each(|setting| arguments.extend(["--set", setting]));
        netsplit(root(), &arguments).json()
    };
    let plain = json(&[]);
    let messages = |json: &serde_json::Value, key| json["metrics"]["messages"][key].as_u64().expect(key);
    for setting in ["clients=2", "duration=25s"] {
        assert!(messages(&json(&[setting]), "sent") < messages(&plain, "sent"), "{setting}");
    }

    let lossy = json(&["network.loss_probability=0.2"]);
    assert!(messages(&lossy, "dropped") > messages(&lossy, "sent") / 6);
    assert!(messages(&plain, "dropped") < messages(&plain, "sent") / 6);
    assert_ne!(plain["digest"], json(&["storage.sync_latency=0ms"])["digest"]);
}

#[test]
fn availability_is_the_share_within_the_deadline_and_unknown_outcomes_stand_apart() {
    let json = |setting: &str| -> serde_json::Value {
        netsplit(root(), &["run", "models/scenarios/paxos_aws.toml", "--json", "--set", setting]).json()
    };
    let share = |json: &serde_json::Value, name: &str| {
        json["metrics"]["availability"][name].as_f64().unwrap_or_else(|| panic!("{name} in {json}"))
    };
    let (without, with) = (json("duration=60s"), json("deadline=200ms"));
    assert_eq!(share(&without, "deadline_ms"), 1_000.0);
    assert_eq!(share(&with, "deadline_ms"), 200.0);
    assert!(share(&with, "ok_in_time_share") < share(&without, "ok_in_time_share"), "{without} {with}");
    assert_eq!((share(&without, "late"), share(&with, "late") > 0.0), (0.0, true));
    assert!(share(&without, "unknown_share") > 0.0);
    // Whether an operation that is still open counts depends on the deadline.
    assert!((share(&with, "unknown_share") - share(&without, "unknown_share")).abs() < 0.001);
    assert_eq!(without["digest"], with["digest"]);
    let said = netsplit(root(), &["run", BLOCKING, "--set", "deadline=1s"]).stdout;
    assert!(said.contains(" % of the requests answered within 1 s; "), "{said}");
}

#[test]
fn a_crashed_node_counts_only_in_durable_gauges() {
    let gauges = |model: &str, fault: &str, more: &[&str]| {
        let arguments = [&["run", model, "--json", "--duration", "30s", "--fault", fault], more].concat();
        netsplit(root(), &arguments).json()["metrics"]["gauges"].clone()
    };
    for model in ["lease", "bully", "ring"] {
        let leaders = &gauges(model, "crash @leader at 10s", &[])["leaders"];
        assert!(leaders["mean"].as_f64().is_some_and(|mean| mean > 0.5 && mean < 1.0), "{model}: {leaders}");
    }

    let seconds_in_line = |durability: &str| {
        let more = ["--set", durability, "--set", "consumers=1"];
        gauges("queue", "crash broker at 5s", &more)["line"]["above_zero_s"].as_f64().expect("a time")
    };
    assert!(seconds_in_line("durability=volatile") < 5.0 && seconds_in_line("durability=durable") > 25.0);
}

#[test]
fn gauges_are_summed_up() {
    let json = netsplit(root(), &["run", BLOCKING, "--set", "think_time=50ms", "--json"]).json();
    let in_doubt = &json["metrics"]["gauges"]["in doubt"];
    let [mean, max, above_zero] =
        ["mean", "max", "above_zero_s"].map(|key| in_doubt[key].as_f64().expect(key));
    // Four closed-loop clients have one transaction each, at three participants.
    assert!(mean > 0.0 && mean <= max && (3.0..=12.0).contains(&max), "{in_doubt}");
    assert!(above_zero > 6.0 && above_zero <= 30.0, "{in_doubt}");
    let said = netsplit(root(), &["run", BLOCKING]).stdout;
    assert!(said.contains("gauges       in doubt: mean "), "{said}");
}

#[test]
fn bursts_make_a_longer_line_than_a_steady_stream_of_the_same_rate() {
    let bursts = ["run", "models/scenarios/queue_bursts.toml", "--json"];
    let steady = ["--set", "off=0s", "--set", r#"arrivals={exponential="40ms"}"#];
    let metrics = |arguments: &[&str]| -> (f64, f64) {
        let json = netsplit(root(), arguments).json();
        let number = |value: &serde_json::Value| value.as_f64().expect("a number");
        let metrics = &json["metrics"];
        (number(&metrics["operations"]["ok"]), number(&metrics["gauges"]["line"]["mean"]))
    };
    let ((of_bursts, long), (of_stream, short)) =
        (metrics(&bursts), metrics(&[&bursts[..], &steady].concat()));
    assert!((of_bursts / of_stream - 1.0).abs() < 0.05, "{of_bursts} and {of_stream} messages");
    assert!(long > 10.0 * short, "lines of {long} and {short}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_violated_check_is_said_with_a_story_and_exit_status_one() {
    let duel = "models/scenarios/paxos_duel.toml";
    let setting = r#"checks=["a value is chosen, and every proposer that is up knows it"]"#;
    let out = empty_directory("violated");
    let output = netsplit(root(), &["run", duel, "--set", setting, "--out", &out.to_string_lossy()]);
    // `checks` is a key of the scenario, and not a parameter.
    output.assert_code(1);
    let said = output.stdout;
    assert!(
        said.contains("violated  eventually: a value is chosen, and every proposer that is up knows it"),
        "{said}"
    );
    assert!(said.contains("Prepare"), "{said}");
    assert!(said.contains("/netsplit replay "), "{said}");
}

/// Invalid scenarios, each with the place and a part of its error.
const BAD: [(&str, &str, &str); 19] = [
    ("", ":1:", "the scenario is empty"),
    ("model = ", ":1:", "expected"),
    ("duration = \"5s\"", ":1:", "missing key \"model\""),
    (
        "model = \"paxos\"\nduration = \"5s\"\ndurations = 1",
        ":3:",
        "unknown key \"durations\"; did you mean \"duration\"?",
    ),
    ("model = \"paxoss\"\nduration = \"5s\"", ":1:", "unknown model \"paxoss\"; did you mean \"paxos\"?"),
    ("model = \"paxos\"\nduration = \"5 parsecs\"", ":2:", "`5 parsecs` is not a duration"),
    ("model = \"paxos\"\nduration = 5", ":2:", "5 has no unit"),
    (
        "model = \"paxos\"\nduration = \"5s\"\n[network]\nloss_probability = -0.1",
        ":4:",
        "-0.1 is not a probability",
    ),
    (
        "model = \"paxos\"\nduration = \"5s\"\n[network]\ndelay = { gamma = \"5ms\" }",
        ":4:",
        "expected one of \"uniform\", \"exponential\"",
    ),
    (
        "model = \"paxos\"\nduration = \"5s\"\n[parameters]\nacceptors = \"many\"",
        ":4:",
        "expected a whole number",
    ),
    (
        "model = \"paxos\"\nduration = \"5s\"\n[parameters]\nacceptor = 3",
        ":4:",
        "unknown key \"acceptor\"; did you mean \"acceptors\"?",
    ),
    ("model = \"paxos\"\nduration = \"5s\"\n[parameters]\nacceptors = 0", ":4:", "acceptors is 0"),
    (
        "model = \"paxos\"\nduration = \"5s\"\n[[faults]]\nat = \"1s\"\ncrash = \"acceptor-7\"",
        ":5:",
        "unknown node \"acceptor-7\"; expected one of \"acceptor\", \"acceptor-0\"",
    ),
    (
        "model = \"paxos\"\nduration = \"5s\"\n[[faults]]\nat = \"9s\"\ncrash = \"acceptor-1\"",
        ":4:",
        "after the end of the run, at 5s",
    ),
    ("model = \"paxos\"\nduration = \"5s\"\n[[faults]]\nat = \"1s\"", ":3:", "expected one of crash"),
    (
        "model = \"paxos\"\nduration = \"5s\"\nchecks = [\"it works\"]",
        ":3:",
        "unknown check \"it works\"; expected one of",
    ),
    (
        "model = \"paxos\"\nduration = \"5s\"\nplots = [\"pie\"]",
        ":3:",
        "unknown plot \"pie\"; expected one of \"latency-cdf\"",
    ),
    (
        "model = \"paxos\"\nduration = \"5s\"\n[topology]\nround_trip_times = \"bent.csv\"",
        "bent.csv:2:",
        "more cells than the header has names",
    ),
    (
        "model = \"paxos\"\nduration = \"5s\"\n[topology]\nround_trip_times = \"two.csv\"\nplace.acceptor = [\"Mars\"]",
        ":5:",
        "unknown region \"Mars\"; expected one of \"A\", \"B\"",
    ),
];

#[test]
fn bad_input_gets_one_error_with_file_and_line_and_leaves_no_output() {
    let folder = empty_directory("bad");
    fs::write(folder.join("bent.csv"), "region,A,B\nA,0,1,2\nB,1,0\n").expect("a file");
    fs::write(folder.join("two.csv"), "region,A,B\nA,0,1\nB,1,0\n").expect("a file");
    for (number, (scenario, place, expected)) in BAD.iter().enumerate() {
        let file = folder.join(format!("bad-{number}.toml"));
        fs::write(&file, scenario).expect("a file");
        let (out, trace) = (folder.join("out"), folder.join("trace.jsonl"));
        let output = netsplit(
            root(),
            &[
                "run",
                &file.to_string_lossy(),
                "--out",
                &out.to_string_lossy(),
                "--trace",
                &trace.to_string_lossy(),
            ],
        );
        let said = output.stderr;
        assert_eq!(output.status.code(), Some(2), "{scenario}\n{said}");
        assert_eq!(said.matches("error:").count(), 1, "{said}");
        assert!(said.contains(place) && said.contains(expected), "expected {place} {expected} in\n{said}");
        assert!(!said.contains("panicked"), "{said}");
        assert!(!out.exists() && !trace.exists(), "{scenario}: output was left behind");
        let left: Vec<_> = fs::read_dir(&folder).expect("the folder").filter_map(Result::ok).collect();
        assert!(left.iter().all(|e| !e.file_name().to_string_lossy().contains("partial")), "{left:?}");
    }
}

#[test]
fn a_file_that_is_missing_a_folder_or_not_text_is_said_to_be() {
    let folder = empty_directory("unreadable");
    let latin = folder.join("latin.toml");
    fs::write(&latin, b"model = \"paxos\"\ndescription = \"caf\xe9\"\n").expect("a file");
    for (path, expected) in [
        (folder.join("missing.toml"), "cannot read the scenario"),
        (folder.clone(), "cannot read the scenario"),
        (latin, "latin.toml:2: not valid UTF-8"),
    ] {
        let output = netsplit(root(), &["run", &path.to_string_lossy()]);
        output.assert_code(2);
        assert!(output.stderr.contains(expected), "{}", output.stderr);
    }
}

#[test]
fn an_output_folder_that_cannot_be_written_is_said_to_be_before_the_run() {
    let folder = empty_directory("unwritable");
    let file = folder.join("file");
    fs::write(&file, "").expect("a file");
    let inside = file.join("out");
    for (flag, path) in [("--out", &file), ("--out", &inside), ("--trace", &inside), ("--trace", &folder)] {
        let output = netsplit(root(), &["run", BLOCKING, flag, &path.to_string_lossy()]);
        let said = output.stderr;
        assert_eq!(output.status.code(), Some(2), "{flag} {}", path.display());
        assert!(said.contains("cannot write"), "{said}");
        assert!(output.stdout.is_empty());
    }
}

#[test]
fn what_a_run_reads_is_not_overwritten_and_a_device_stays_one() {
    let folder = empty_directory("inputs");
    for name in ["paxos_duel.toml", "three_sites.csv"] {
        copy_scenario(name, &folder);
    }
    let scenario = folder.join("paxos_duel.toml").to_string_lossy().into_owned();
    for input in ["paxos_duel.toml", "three_sites.csv"] {
        let path = folder.join(input);
        let before = fs::read(&path).expect("the input");
        let output = netsplit(root(), &["run", &scenario, "--trace", &path.to_string_lossy()]);
        output.assert_code(2);
        assert!(output.stderr.contains("cannot overwrite an input"), "{}", output.stderr);
        assert_eq!(fs::read(&path).expect("the input"), before);
    }
    let null = Path::new("/dev/null");
    if null.exists() {
        netsplit(root(), &["run", &scenario, "--set", "duration=1s", "--trace", "/dev/null"]).assert_code(0);
        assert!(!null.is_file(), "the device was replaced by a file");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_bad_setting_names_the_flag() {
    for (setting, expected) in [
        ("participants", "expected KEY=VALUE"),
        ("participants=none", "--set participants=none"),
        ("nobody=1", "--set nobody=1: unknown key \"nobody\""),
        ("network.loss_probability=2", "--set network.loss_probability=2: 2 is not a probability"),
        ("duration=5", "--set duration=5"),
        ("deadline=0ms", "deadline is 0: expected a duration"),
        ("deadline=5", "5 has no unit"),
        ("network..x=1", "expected a key"),
        ("network=5", "network is a section; set one of its keys"),
        ("faults=[]", "no_faults=true disables all faults"),
        ("participants=x", "expected a whole number, 0 or more"),
        (
            "network.delay={ uniform = [\"1ms\", \"2ms\", \"3ms\"] }",
            "uniform: 3 bounds: expected the lowest and",
        ),
    ] {
        let output = netsplit(root(), &["run", BLOCKING, "--set", setting]);
        let said = output.stderr;
        assert_eq!(output.status.code(), Some(2), "{setting}");
        assert!(said.contains(expected), "expected {expected} in\n{said}");
    }
}

#[test]
fn a_parameter_in_a_table_is_set_by_its_name_and_faults_can_be_left_out() {
    let partition = "models/scenarios/store_partition.toml";
    let run = |settings: &[&str]| {
        let mut arguments = vec!["run", partition, "--set", "duration=41s"];
        settings.iter().for_each(|setting| arguments.extend(["--set", setting]));
        netsplit(root(), &arguments).text()
    };
    assert!(run(&[]).contains("faults       partition"));
    let without = run(&["no_faults=true", "client.operations=1"]);
    assert!(!without.contains("faults ") && without.contains("5 ok, 0 failed"), "{without}");
}

/// All replicas crash, and their disks have lost everything.
#[test]
fn a_stale_read_violates_a_store_that_promises_to_be_linearizable() {
    let folder = empty_directory("stale");
    let scenario = "model = \"abd\"\nduration = \"6s\"\n[storage]\nignore_syncs = true\n\
                    [[faults]]\nat = \"2s\"\nfor = \"1s\"\ncrash = \"replica\"\n";
    fs::write(folder.join("forgets.toml"), scenario).expect("a file");
    let run = |settings: &[&str]| {
        let file = folder.join("forgets.toml").to_string_lossy().into_owned();
        let out = folder.join("out").to_string_lossy().into_owned();
        netsplit(root(), &[&["run", &file, "--out", &out], settings].concat()).text()
    };
    let forgets = run(&["--verbose"]);
    assert!(forgets.contains("violated  history: the history is linearizable (client-"), "{forgets}");
    assert!(forgets.contains("had been written and acknowledged by"), "{forgets}");
    let holds = run(&["--set", "storage.ignore_syncs=false"]);
    assert!(holds.contains("holds     history: the history is linearizable"), "{holds}");
    let only = run(&["--set", "checks=[\"clients are served\"]"]);
    assert!(!only.contains("linearizable"), "{only}");
}

#[test]
fn an_operation_that_hangs_until_the_end_is_late() {
    let folder = empty_directory("hangs");
    let scenario = "model = \"abd\"\nduration = \"30s\"\ndeadline = \"1s\"\n[parameters.client]\n\
                    arrivals.closed = \"10ms\"\ntimeout = \"1h\"\n[[faults]]\nat = \"5s\"\ncrash = \"replica\"\n";
    fs::write(folder.join("hangs.toml"), scenario).expect("a file");
    let json = netsplit(root(), &["run", &folder.join("hangs.toml").to_string_lossy(), "--json"]).json();
    assert_eq!(json["metrics"]["availability"]["late"], 3, "{}", json["metrics"]);
}

/// The second value is chosen after the end of the run.
#[test]
fn a_run_that_passes_only_because_it_ends_early_is_not_explained() {
    let output = netsplit(
        root(),
        &[
            "explain",
            "paxos_nemesis",
            "--set",
            "nemesis.until=1ms",
            "--set",
            "mistake=ignores_accepted_values",
            "--set",
            "duration=10ms",
            "--set",
            "checks=['at most one value is chosen', 'a proposer that reaches a majority decides']",
        ],
    );
    output.assert_code(2);
    let error = output.stderr;
    assert!(
        error.contains("the run passes, but not if it goes on after 0.01s: `at most one value"),
        "{error}"
    );
}

#[test]
fn a_mistyped_command_or_flag_has_exit_status_two() {
    for arguments in
        [&["rnu"][..], &["run"], &["run", BLOCKING, "--sed", "1"], &["run", BLOCKING, "--seed", "x"]]
    {
        assert_eq!(netsplit(root(), arguments).status.code(), Some(2), "{arguments:?}");
    }
    netsplit(root(), &["--help"]).assert_code(0);
}
