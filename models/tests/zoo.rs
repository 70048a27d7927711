//! The zoo: known bugs are found and shrunk, correct models hold under the same faults, and shrunk failures are
//! replayed and printed as tests. `NETSPLIT_REGENERATE=1` regenerates the printed tests.

#[path = "../../tests/faulty_step/mod.rs"]
mod faulty_step;
#[path = "../../tests/command/support/mod.rs"]
mod support;

use faulty_step::Events;
use netsplit::check::shrink::Case;
use netsplit::internal::experiment::Trial;
use netsplit_command::Scenario;
use netsplit_models::paxos::Paxos;
use netsplit_models::zoo::KNOWN_BUGS;
use netsplit_scenario::KnownBug;
use netsplit_scenario::internal::models::BugScenario;
use netsplit_scenario::internal::runner::Runner;
use netsplit_tests::{root, sample, sized};
use serde_json::Value as Json;
use std::fs;
use std::path::PathBuf;
use std::process::Command;
use support::{Capture, Output, command, empty_directory, netsplit};

/// Creates an empty directory, and returns it as an argument.
fn folder(name: &str) -> String {
    empty_directory(name).display().to_string()
}

/// Bugs that are found within a few seeds and always shrink to their cause. `reports/studies/zoo.md` has all of them.
const QUICK: [&str; 9] = [
    "paxos_accepts_below_promise",
    "paxos_ignores_accepted",
    "commit_aborts_alone",
    "store_clock_skew",
    "store_repair_resurrects",
    "queue_redelivers_last",
    "log_applies_retries",
    "lock_no_fencing",
    "lock_trusts_clock",
];

#[test]
fn known_bugs_are_found_and_shrunk_to_their_cause() {
    let bugs = sample(3, QUICK);
    let output = netsplit(root(), &[&["zoo", "--repetitions", "1"], &bugs[..]].concat());
    output.assert_code(0);
    let rows = output.text().lines().filter(|line| line.starts_with("| ")).count();
    assert_eq!(rows, 1 + bugs.len());
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_correct_models_hold_under_the_same_faults() {
    let seeds = sized("4", "400");
    let output = netsplit(root(), &["zoo", "--correct", seeds]);
    output.assert_code(0);
    assert_eq!(output.text().matches("  holds     ").count(), KNOWN_BUGS.len(), "{}", output.text());
}

#[test]
fn the_exit_status_says_whether_each_bug_is_found_and_small() {
    let status = |more: &[&str]| {
        let output = netsplit(root(), &[&["zoo", "--repetitions", "1"], more].concat());
        (output.status.code(), output.text())
    };
    let (code, found) = status(&["lock_no_fencing"]);
    assert!(code == Some(0) && found.contains("shrinking took "), "{found}");
    let (code, missed) = status(&["lock_no_fencing", "--max-seeds", "1"]);
    assert!(code == Some(1) && missed.contains("| lock_no_fencing | not found |"), "{missed}");
    let (code, large) = status(&["lock_no_fencing", "--shrink-runs", "1"]);
    assert!(code == Some(1) && !large.contains("not found"), "{large}");
    let one_holds = netsplit(root(), &["zoo", "lock_no_fencing", "--correct", "3"]);
    one_holds.assert_code(0).assert_contains("holds     lock_no_fencing with mistake=none: 3 seeds");
}

#[test]
fn correct_models_also_hold_in_walks() {
    let output =
        netsplit(root(), &["zoo", "hotstuff_commits_across_views", "--correct", "3", "--walks", "50"]);
    assert!(output.status.success() && output.text().ends_with(": 3 seeds, 50 walks\n"), "{}", output.text());
}

/// Hard bugs with a failing seed, and the events that explain them.
const DECISIVE: [(&str, &str, &[&str]); 7] = [
    (
        "raft_forgets_vote",
        "7",
        &["lost voted_for: replica-0", "from replica-1  => voted_for: None -> replica-1"],
    ),
    (
        "viewstamped_truncates_log",
        "3000481",
        &["Prepare(6, (6, 13), 14, 13) from replica-0  => view: 5 -> 6", "log.operations: removed (4, 12)"],
    ),
    (
        "reconfiguration_skips_installation",
        "1000115",
        &[
            "configuration.version: 2 -> 3, configuration.members: added server-1",
            "configuration.version: 4 -> 5, configuration.members: removed server-3",
        ],
    ),
    (
        "paxos_keeps_one_ballot",
        "4000087",
        &["acceptor-1 gets Accept(3, A)", "Promise(5, A in ballot 4) from acceptor-1"],
    ),
    ("paxos_votes_without_promise", "929", &["=> vote: A in ballot 4 -> C in ballot 3"]),
    (
        "diskless_ignores_crashes",
        "1001373",
        &["replica-4 crashes", "Written(12, [0, 0, 0, 0, 0]) from replica-4"],
    ),
    (
        "scuttlebutt_listens_to_all",
        "3000025",
        &["7: (73, false) -> (80, true)", "added 7: (73, false), latest: 65 -> 73"],
    ),
];

fn unwrapped(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

#[test]
fn a_sweep_begins_with_the_cause() {
    let output =
        netsplit(root(), &["sweep", "zoo/lock_no_fencing", "--seeds", "7..8", "--out", &folder("cause")])
            .text();
    let (cause, summary) = output.split_once("in 1 of 1 seeds").expect(&output);
    assert!(cause.contains("store gets Write") && !summary.contains("store gets Write"), "{output}");
}

#[test]
fn a_report_has_the_decisive_events() {
    for (name, seed, events) in sample(3, DECISIVE) {
        let output =
            netsplit(root(), &["run", &format!("zoo/{name}"), "--seed", seed, "--out", &folder(name)]).text();
        for event in events {
            assert!(unwrapped(&output).contains(&unwrapped(event)), "{event}\n{output}");
        }
    }
}

/// Runs a scenario of the zoo with this case. Returns the message of the violation, if `check` is violated.
fn violation(scenario: &str, check: &str, case: &Case) -> Option<String> {
    let case = format!("check {check}\n{case}");
    let panic = std::panic::catch_unwind(|| Scenario::of_toml(Paxos, scenario).case(&case).run()).err()?;
    Some(panic.downcast_ref::<String>().expect("a message").clone())
}

#[test]
fn ballots_are_counted_together_if_two_accepts_reach_one_acceptor_each_and_the_first_answer_is_late() {
    let bug = KNOWN_BUGS.iter().find(|bug| bug.name == "paxos_mixed_ballots").expect("a known bug");
    let check = "proposers learn only chosen values";
    let case: Case = "seed 0\n\
                      delay of all 20ms\n\
                      partition {n3} > {n1 n2} at 0.05s until 0.1s\n\
                      partition {n3} > {n0 n2} at 0.162s until 0.3s\n\
                      delay n0>n3#2 (Accepted) 120ms\n\
                      without n4\n\
                      without n5"
        .parse()
        .expect("a case");
    assert_eq!(case.items(), bug.cause.len());
    let found = violation(bug.scenario, check, &case).expect("it is violated");
    assert!(found.contains("`proposers learn only chosen values` is violated"), "{found}");
    for place in 0..2 {
        let mut less = case.clone();
        less.faults.remove(place);
        assert_eq!(violation(bug.scenario, check, &less), None, "{less}");
    }
    let in_time = Case { edits: Vec::new(), ..case };
    assert_eq!(violation(bug.scenario, check, &in_time), None, "{in_time}");
}

#[test]
#[cfg_attr(not(unix), ignore = "needs signals")]
#[cfg_attr(unix, ignore = "takes seconds; `.ci/run slow` runs it")]
fn an_interrupt_says_under_how_many_seeds_the_correct_models_hold() {
    let arguments = ["zoo", "lock_no_fencing", "lock_trusts_clock", "--correct", "1000000"];
    let child = command(root(), &arguments).spawn_piped();
    let interrupt = format!("sleep 1; kill -INT {}", child.id());
    assert!(Command::new("sh").args(["-c", &interrupt]).status().expect("a shell").success());
    let output = Output::wait(child);
    output.assert_code(130);
    let said = output.text();
    let seeds: Vec<u64> = said
        .lines()
        .map(|line| {
            line.rsplit_once(": ").and_then(|(_, seeds)| seeds.strip_suffix(" seeds")).expect("seeds")
        })
        .map(|seeds| seeds.parse().expect("a number"))
        .collect();
    let [first, second] = &seeds[..] else { panic!("{said}") };
    assert!(*first > 0 && *first < 1_000_000 && first - second <= 1, "{said}");
}

#[test]
fn a_bug_that_nobody_knows_is_refused() {
    let output = netsplit(root(), &["zoo", "unknown"]);
    output.assert_code(2).assert_contains("unknown bug \"unknown\"; expected one of \"paxos_");
}

/// Runs a scenario of the zoo that fails. Returns the path of its failure file.
fn failure(name: &str, seed: u64, folder: &str, more: &[&str]) -> PathBuf {
    let scenario = format!("models/scenarios/zoo/{name}.toml");
    let seed = seed.to_string();
    let run = [&["run", &scenario, "--seed", &seed, "--out", folder], more].concat();
    netsplit(root(), &run).assert_code(1);
    let mut files = fs::read_dir(folder).expect("the folder").map(|entry| entry.expect("a file").path());
    files.find(|path| path.to_string_lossy().contains("-seed-")).expect("a failure file")
}

#[test]
fn a_shrunk_failure_is_replayed_and_shrinks_no_further() {
    let folder = folder("replay");
    let file = failure("log_applies_retries", 7, &folder, &[]);
    let file = file.to_string_lossy();
    netsplit(root(), &["replay", &file]).assert_code(0).assert_contains("the saved case");
    let whole = netsplit(root(), &["replay", &file, "--whole"]);
    assert!(whole.status.success() && !whole.text().contains("the saved case"), "{}", whole.text());
    let again = netsplit(root(), &["shrink", &file, "--jobs", "1", "--out", &folder]);
    again.assert_code(0).assert_contains("shrunk to 1 altered message");
    let more = netsplit(root(), &["shrink", &file, "--jobs", "3", "--out", &folder]);
    let case = |output: &Output| output.text().split("\n  replay").next().map(str::to_string);
    assert_eq!(case(&again), case(&more));
}

/// A change to a failure file.
type Change<'a> = &'a dyn Fn(&mut Json);

#[test]
fn a_replay_says_what_has_become_of_a_failure() {
    let folder = folder("stale");
    let file = failure("log_applies_retries", 7, &folder, &[]);
    let saved = fs::read_to_string(&file).expect("a failure");
    let replay = |change: Change<'_>| {
        let mut json: Json = serde_json::from_str(&saved).expect("JSON");
        change(&mut json);
        fs::write(&file, json.to_string()).expect("it can be written");
        netsplit(root(), &["replay", &file.to_string_lossy()])
    };
    let lines = |json: &mut Json, change: &dyn Fn(&str) -> String| {
        for line in json["shrunk"]["case"].as_array_mut().expect("lines") {
            *line = change(line.as_str().expect("a line")).into();
        }
    };
    let text = |json: &mut Json, from: &str, to: &str| {
        let text = json["text"].as_str().expect("a text").to_string();
        assert!(text.contains(from), "{text}");
        json["text"] = text.replace(from, to).into();
    };
    let correct = replay(&|json| text(json, "mistake = \"applies_retries\"", "mistake = \"none\""));
    correct.assert_code(1).assert_contains("fixed    always");
    correct.assert_contains("not reproduced");
    let stale = replay(&|json| lines(json, &|line| line.replace("(Done)", "(Finished)")));
    stale.assert_code(1).assert_contains("stale    drop n");
    // With another interval the run differs, but the failure stays.
    let other = replay(&|json| text(json, "mistake =", "heartbeat_interval = \"49ms\"\nmistake ="));
    other.assert_code(0).assert_contains("reproduced, with another digest");
    let bad: [(Change<'_>, &str); 4] = [
        (&|json| lines(json, &|line| line.replace("drop n0", "drop n99")), "there is no n99 among"),
        (&|json| lines(json, &|line| line.replace("drop ", "drip ")), "expected a fault such as"),
        (&|json| lines(json, &|line| line.replace("seed ", "sea ")), "expected a fault such as"),
        (&|json| json["shrunk"]["case"] = "nothing".into(), "invalid type"),
    ];
    for (change, expected) in bad {
        let output = replay(change);
        output.assert_code(2);
        assert!(output.text().contains(expected), "{expected}: {}", output.text());
    }
}

/// The scenarios and seeds of the printed tests.
const PRINTED: [(&str, u64); 5] = [
    ("lock_no_fencing", 7),
    ("log_applies_retries", 7),
    ("store_clock_skew", 0),
    ("commit_aborts_alone", 0),
    ("queue_acknowledges_first", 0),
];

#[test]
fn printed_tests_are_those_that_are_compiled_and_run() {
    let head = "//! Tests as printed by `netsplit shrink`, each with a line that describes its failure. Generated by\n\
                //! `NETSPLIT_REGENERATE=1 cargo test --release -p netsplit-models --test zoo`.\n\n\
                #![cfg_attr(rustfmt, rustfmt_skip)]\n";
    let mut file = head.to_string();
    for (name, seed) in PRINTED {
        let folder = folder(name);
        let saved = failure(name, seed, &folder, &["--no-shrink"]);
        let output = netsplit(root(), &["shrink", &saved.to_string_lossy(), "--out", &folder]);
        let all = output.text();
        let (_, test) = all.split_once("As a test:\n\n").expect("a test");
        let (test, _) = test.split_once("\n}\n").expect("the end of a test");
        file += &format!("\n{test}\n}}\n")
            .replace("#[test]\n", "#[test]\n#[should_panic(expected = \"is violated\")]\n");
    }
    let path = root().join("models/tests/printed.rs");
    if std::env::var_os("NETSPLIT_REGENERATE").is_some() {
        fs::write(&path, &file).expect("it can be written");
    }
    let kept = fs::read_to_string(&path).expect("the printed tests");
    assert!(
        kept == file,
        "models/tests/printed.rs is out of date: set NETSPLIT_REGENERATE=1 to regenerate it\n{file}"
    );
}

/// Returns each bug with the seed that `reports/figures/zoo/cases.md` shows.
fn reported_seeds() -> Vec<(String, String)> {
    let cases = fs::read_to_string(root().join("reports/figures/zoo/cases.md")).expect("the report");
    let of_section = |section: &str| {
        let seed = section.lines().find_map(|line| line.strip_prefix("    seed "))?;
        Some((section.lines().next()?.to_string(), seed.to_string()))
    };
    format!("\n{cases}").split("\n## ").filter_map(of_section).collect()
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_page_of_a_failure_has_the_rows_of_its_report_with_each_named_node_and_each_fault() {
    let bugs = reported_seeds();
    assert_eq!(bugs.len(), KNOWN_BUGS.len());
    let is_sampled =
        |name: &str| ["commit_presumed", "store_no_write_back", "swim_keeps_incarnation"].contains(&name);
    for (name, seed) in bugs.iter().filter(|(name, _)| netsplit_tests::is_full() || is_sampled(name)) {
        let out = folder(&format!("page-{name}"));
        let report = netsplit(root(), &["run", &format!("zoo/{name}"), "--seed", seed, "--out", &out]).text();
        let html = fs::read_to_string(format!("{out}/index.html")).expect(&report);
        fs::remove_dir_all(&out).expect("its directory");

        let data = html.split_once("id=\"data\">").and_then(|(_, rest)| rest.split_once("</script>"));
        let run = &serde_json::from_str::<Json>(data.expect("a page").0).expect("JSON")["runs"][0];
        let texts = |list: &Json, field: &str| {
            let text = |item: &Json| item.get(field).unwrap_or(item).as_str().expect("a text").to_string();
            Vec::from_iter(list.as_array().expect(name).iter().map(text))
        };
        let cause = &run["cause"];
        let (lanes, rows) = (texts(&cause["lanes"], ""), texts(&cause["rows"], "text"));
        assert_eq!(run["name"], "Shrunk", "{name}");
        for row in rows.iter().chain(&texts(&cause["rows"], "changes")) {
            assert!(unwrapped(&report).contains(row), "{name}: only the page has {row}\n{report}");
        }

        let checks = run["checks"].as_array().expect("checks");
        let how = checks.iter().find(|check| check["name"] == cause["check"]).expect(name)["how"].to_string();
        let words = Vec::from_iter(how.split(|letter: char| !letter.is_alphanumeric() && letter != '-'));
        let names = texts(&run["recording"]["nodes"], "name");
        for node in names.iter().filter(|node| words.contains(&node.as_str())) {
            assert!(lanes.contains(node), "{name}: no lane for {node}\n{report}");
        }

        let case: Case = run["case"].as_str().expect("a case").parse().expect("a case");
        let node = |node: netsplit::simulation::NodeId| &names[node.index()];
        for interval in &case.faults {
            let sentence = run["caseSentences"][interval.fault.to_string()].as_str().expect("a sentence");
            let is_it = |row: &String| {
                row.starts_with(sentence) || *row == sentence.replace("crashes", "is down from the start")
            };
            assert!(rows.iter().any(is_it), "{name}: no row for {interval}\n{report}");
        }
        for edit in &case.edits {
            let kind = edit.kind.clone().unwrap_or_default();
            let parts = [node(edit.address.from), node(edit.address.to), &kind];
            let is_it = |row: &String| parts.iter().all(|part| row.contains(*part));
            assert!(rows.iter().any(is_it), "{name}: no row for {edit}\n{report}");
        }
    }
}

/// Returns the output of a failing seed, and its shrunk case.
fn report_and_case(name: &str, seed: &str) -> (String, Case) {
    let out = folder(&format!("step-{name}"));
    let output = netsplit(root(), &["run", &format!("zoo/{name}"), "--seed", seed, "--out", &out]).text();
    let mut files = fs::read_dir(&out).expect(&output).map(|entry| entry.expect("a file").path());
    let file = files.find(|path| path.to_string_lossy().contains("-seed-")).expect("a failure file");

    let saved: Json = serde_json::from_slice(&fs::read(file).expect("it is there")).expect("JSON");
    let lines = saved["shrunk"]["case"].as_array().expect("a shrunk case").iter().filter_map(Json::as_str);
    (output, Vec::from_iter(lines).join("\n").parse().expect("a case"))
}

fn events(bug: &KnownBug, settings: &[String], case: &Case) -> Events {
    let runner =
        Runner::new(&netsplit_models::all(), bug.parse(settings).expect("its scenario")).expect("a model");
    let mut events = None;
    let run =
        runner.experiment.run(&Trial::case(case), &mut |sim| events = Some(sim.observe(Events::default())));
    run.expect("a run").sim.observer(events.expect("it is attached")).clone()
}

/// The bugs whose reports lack the faulty step. `benches/README.md` has the reasons.
const UNSHOWN: [&str; 6] = [
    "arq_wide_window",
    "bully_skips_halt",
    "jetstream_syncs_later",
    "lease_keeps_leading",
    "paxos_keeps_one_ballot",
    "scuttlebutt_listens_to_all",
];

#[test]
fn a_report_draws_the_faulty_step_with_all_its_changes() {
    let is_sampled = |name: &str| netsplit_tests::is_full() || QUICK[..3].contains(&name);
    let mut flaws = Vec::new();
    for (name, seed) in reported_seeds().iter().filter(|(name, _)| is_sampled(name)) {
        let bug = KNOWN_BUGS.iter().find(|bug| bug.name == name).expect("a known bug");
        let (report, case) = report_and_case(name, seed);

        let faulty = events(bug, &[], &case);
        let correct = events(bug, &[bug.correct.to_string()], &case);
        let step = faulty.faulty_step(&correct).expect("the bug changes the run");
        match step.check(&report) {
            Err(flaw) if !UNSHOWN.contains(&bug.name) => flaws.push(format!("{name}: {flaw}")),
            Ok(()) if UNSHOWN.contains(&bug.name) => flaws.push(format!("{name} is shown now")),
            _ => {}
        }
    }
    assert!(flaws.is_empty(), "{}", flaws.join("\n"));
}
