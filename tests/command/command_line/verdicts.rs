//! Verdicts that a run cannot give, and pages that do not show all of it.

use crate::support::{empty_directory, netsplit};
use netsplit_tests::root;
use std::fs;
use std::path::PathBuf;

/// Creates a folder with a scenario in which one of three servers crashes at `moment`.
fn folder(name: &str, crash: &str, moment: &str, lasting: &str) -> PathBuf {
    let path = empty_directory(name);
    let fault = format!("[[faults]]\nat = \"{moment}\"\n{lasting}\ncrash = \"{crash}\"\n");
    let scenario = format!("model = \"raft\"\nduration = \"2s\"\n{fault}");
    fs::write(path.join("s.toml"), scenario).expect("a file");
    path
}

const WHY: &str = "crash of replica-2 lasts to the end";

#[test]
fn while_a_fault_lasts_to_the_end_an_eventual_check_is_not_judged() {
    let folder = folder("lasting", "replica-2", "1s", "");
    let said = netsplit(&folder, &["run", "s.toml", "--out", "out"]).assert_code(0).text();
    let line = format!("  inconclusive eventually: all follow a leader that serves clients ({WHY})");
    assert!(said.contains(&line) && !said.contains("violated"), "{said}");
    let page = fs::read_to_string(folder.join("out/index.html")).expect("a page");
    assert!(page.contains(&format!(r#""holds":true,"judged":false,"reached":false,"at":0,"how":"{WHY}""#)));

    let json = netsplit(&folder, &["run", "s.toml", "--json"]).json();
    let check =
        json["checks"].as_array().and_then(|checks| checks.iter().find(|it| it["when"] == "eventually"));
    assert_eq!(
        check.map(|check| (&check["verdict"], &check["reason"])),
        Some((&"not judged".into(), &WHY.into()))
    );
}

#[test]
fn an_explanation_names_the_checks_without_a_verdict() {
    let folder = folder("explain", "replica-2", "10ms", "");
    let (status, said) =
        netsplit(&folder, &["explain", "s.toml", "--set", "duration=40ms", "--set", "clients=1"])
            .code_and_text();
    assert!(status != 2 && said.contains("  inconclusive eventually: "), "{said}");
}

#[test]
fn a_sweep_says_in_how_many_seeds_a_check_is_judged() {
    let folder = folder("sweep", "replica-2", "1s", "");
    let sweep = ["sweep", "s.toml", "--seeds", "0..3", "--search-states", "0"];
    let said = netsplit(&folder, &sweep).assert_code(0).text();
    assert!(said.contains(&format!("serves clients (in every seed: {WHY})")), "{said}");

    let said = netsplit(&folder, &[&sweep[..], &["--vary", "replicas=3,5", "--verbose"]].concat())
        .assert_code(0)
        .text();
    assert!(
        said.contains("failing 0; inconclusive 3;") && said.contains("all other checks hold in every row"),
        "{said}"
    );
}

/// Whether there is a leader to crash after 250 ms depends on the seed.
#[test]
fn a_check_holds_if_it_is_judged_in_some_seeds() {
    let folder = folder("some", "@leader", "250ms", "");
    let said = netsplit(&folder, &["sweep", "s.toml", "--seeds", "0..12", "--search-states", "0"]).text();
    assert!(said.contains("  holds     eventually: ") && said.contains(" of 12 seeds)"), "{said}");
}

/// Saved by an older version, which called the check violated.
#[test]
fn a_saved_violation_of_a_check_that_is_not_judged_still_opens() {
    let folder = folder("saved", "replica-2", "1s", "for = \"100ms\"");
    let saved = root().join("tests/fuzz/corpus/failure/plan.json");
    let said = netsplit(&folder, &["replay", &saved.display().to_string()]).assert_code(1).text();
    assert!(said.contains("differs  eventually: clients are served"), "{said}");
    assert!(said.contains("now inconclusive: no client with operations reaches the quorum"), "{said}");
}

#[test]
fn a_repaired_fault_leaves_a_verdict() {
    let folder = folder("repaired", "replica-2", "500ms", "for = \"100ms\"");
    let said = netsplit(&folder, &["run", "s.toml"]).assert_code(0).text();
    assert!(said.contains("  holds     eventually: "), "{said}");
}

#[test]
fn a_check_that_a_parameter_turns_off_does_not_hold() {
    let directory = folder("off", "replica-2", "1s", "");
    let check = "every confirmed message is processed, unless it may be lost";
    let sweep = ["sweep", "queue_nemesis", "--seeds", "0..1", "--search-states", "0", "--set", "audit=false"];
    let said = netsplit(&directory, &sweep).text();
    assert!(
        said.contains(&format!("inconclusive eventually: {check} (in every seed: audit = false")),
        "{said}"
    );

    netsplit(&directory, &[&sweep[..], &["--set", &format!("checks=[{check:?}]")]].concat()).assert_code(3);
}

#[test]
fn each_violated_check_has_a_file_whose_replay_tells_it() {
    let directory = folder("each", "replica-2", "1s", "");
    let scenario = "model = 'paxos'\nduration = '1s'\nparameters.mistake = 'ignores_accepted_values'";
    fs::write(directory.join("s.toml"), scenario).expect("a file");
    let json = netsplit(&directory, &["sweep", "s.toml", "--seeds", "0..3", "--json"]).json();

    let checks = json["rows"][0]["checks"].as_array().expect("checks");
    let violated = Vec::from_iter(checks.iter().filter(|check| check["verdict"] == "violated"));
    assert_eq!(violated.len(), 4, "{json}");
    for [name, file] in
        violated.iter().map(|check| ["name", "failure_file"].map(|key| check[key].as_str().expect(key)))
    {
        let said = netsplit(&directory, &["replay", file]).assert_code(0).text();
        assert!(said.contains(&format!("`{name}` is violated")), "{said}");
    }
}
