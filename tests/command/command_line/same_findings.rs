//! The command, `run` and `expect_violation` find the same case for each bug of the zoo in the four subjects and Raft.

use crate::support::{empty_directory, netsplit, words};
use netsplit::simulation::time::milliseconds;
use netsplit_models::prelude::{Scenario, scenario};
use netsplit_models::zoo::KNOWN_BUGS;
use netsplit_tests::sized;
use serde_json::Value;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Command;
use std::{env, fs};

const MODELS: [&str; 7] = ["queue", "two-phase-commit", "paxos", "abd", "dynamo", "multi-paxos", "raft"];
/// The variable that names the bug of [`expected`].
const BUG: &str = "ZOO_BUG";
const SEEDS: u64 = 10_000;

/// Returns the name and the violated check of each bug.
fn bugs() -> Vec<(&'static str, String)> {
    let files = KNOWN_BUGS.iter().map(|bug| (bug.name, bug.scenario.parse::<toml::Table>().unwrap()));
    let of_models = files.filter(|(_, file)| MODELS.contains(&file["model"].as_str().unwrap()));
    of_models.map(|(name, file)| (name, file["checks"][0].as_str().unwrap().to_string())).collect()
}

fn path(bug: &str) -> String {
    format!("{}/scenarios/zoo/{bug}.toml", env!("CARGO_MANIFEST_DIR"))
}

fn test(bug: &str) -> Scenario {
    scenario(&*path(bug)).seeds(0..SEEDS)
}

#[track_caller]
fn report<T>(bug: &str, test: impl FnOnce() -> T) -> String {
    let Err(panic) = catch_unwind(AssertUnwindSafe(test)) else { panic!("{bug} is not found") };
    *panic.downcast::<String>().unwrap()
}

/// Returns the lines of the case in a replay line.
fn case_of(report: &str) -> Vec<String> {
    let report = netsplit_tests::as_on_linux(report);
    let line = words(report.rsplit("NETSPLIT_CASE=").next().unwrap()).remove(0);
    let text = if line.ends_with(".case") { fs::read_to_string(line).unwrap() } else { line };
    let items = text.split("; ").filter(|item| !item.starts_with("check ") && !item.starts_with("sweep "));
    items.map(String::from).collect()
}

/// Does nothing unless another test runs it, to read its output.
#[test]
fn expected() {
    let Ok(bug) = env::var(BUG) else { return };
    let (_, check) = bugs().into_iter().find(|(name, _)| *name == bug).unwrap();
    test(&bug).expect_violation(&check).run();
}

fn assert_same(bug: &str, shrink_runs: Option<u64>) {
    let directory = empty_directory(&format!("same-finding-{bug}"));
    let flags = format!(
        "--seeds {SEEDS} --fail-fast {}",
        shrink_runs.map_or(String::new(), |runs| format!("--shrink-runs {runs}"))
    );
    let sweep = netsplit(
        &directory,
        &[&["sweep", &path(bug)], &Vec::from_iter(flags.split_whitespace())[..]].concat(),
    );
    sweep.assert_code(1);

    let shrunk = report(bug, || shrink_runs.into_iter().fold(test(bug), Scenario::shrink_runs).run());
    let files = fs::read_dir(directory.join("netsplit-failures")).unwrap();
    let files =
        files.map(|file| serde_json::from_slice::<Value>(&fs::read(file.unwrap().path()).unwrap()).unwrap());
    let cases = Vec::from_iter(files.map(|file| file["shrunk"]["case"].clone()));
    assert!(cases.contains(&Value::from(case_of(&shrunk))), "{bug}: {cases:?}\n{shrunk}");

    let unshrunk = report(bug, || test(bug).shrink_runs(0).run());
    let headline = unshrunk.lines().next().unwrap().trim_start_matches("netsplit: ");
    let mut command = Command::new(env::current_exe().unwrap());
    let output =
        command.args(["--exact", "same_findings::expected", "--nocapture"]).env(BUG, bug).output().unwrap();
    let expected = String::from_utf8(output.stderr).unwrap();
    let (origin, found) = expected.split_once("as expected ").unwrap().1.split_once(": ").unwrap();
    assert!(output.status.success() && found.starts_with(headline), "{bug}: {expected}\n{unshrunk}");
    assert!(unshrunk.contains(&origin.replace("under seed ", "seed    ")), "{bug}: {expected}\n{unshrunk}");
}

#[test]
fn a_bug_of_paxos_is_shrunk_alike() {
    assert_same("paxos_ignores_accepted", None);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn all_ways_to_sweep_find_the_same_case() {
    for (bug, _) in bugs() {
        assert_same(bug, sized(Some(100), None));
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_script_that_only_waits_hides_no_bug() {
    for (bug, check) in bugs() {
        let report = report(bug, || test(bug).shrink_runs(0).script(|run| run.wait(milliseconds(1))));
        assert!(report.contains(&format!("`{check}` is violated")), "{bug}: {report}");
    }
}
