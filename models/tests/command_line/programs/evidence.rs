//! A sweep that has tested nothing is undecided, and says how to allow that.

use super::{Place, scenario};

/// Asserts that a sweep is undecided for this reason, until the scenario follows its advice or has no checks.
#[track_caller]
fn assert_undecided(place: &Place, scenario: &str, reason: &str, allowed: &str) {
    let sweep = |top: &str| {
        place.write("s.toml", &format!("{top}\n{scenario}"));
        place.netsplit("sweep s.toml --seeds 0..2 --vary duration=2s,3s --junit junit.xml")
    };
    let advice = format!("allow = [\"{allowed}\"]");

    let (status, said) = sweep("");
    assert!(status == 3 && said.contains(reason) && said.contains(&advice), "{said}");
    assert!(!said.contains("checks hold"), "{said}");
    assert!(std::fs::read_to_string(place.0.join("junit.xml")).unwrap().contains("<error "));

    assert_eq!(sweep(&advice).0, 0);
    let (status, said) = sweep("checks = []");
    assert!(status == 0 && !said.contains("checks hold"), "{said}");
}

#[test]
fn a_lasting_fault_keeps_the_only_check_from_being_judged() {
    let Some(place) = Place::new("never-judged") else { return };
    let rest = "prints = 'done'\n[[faults]]\nat = '1s'\ncrash = 'node'";
    assert_undecided(
        &place,
        &scenario(&["sleep", "99"], rest),
        "crash of node lasts to the end",
        "inconclusive",
    );
}

#[test]
fn a_client_has_the_wrong_port() {
    let Some(place) = Place::new("wrong-port") else { return };
    let client = ["bash", "-c", "while sleep 0.5; do echo hello > /dev/tcp/server/81; done"];
    let scenario = scenario(&client, "client = true\n[nodes.server]\ncommand = ['sleep', '99']");
    assert_undecided(&place, &scenario, "no request of `node` succeeds", "unanswered");
}

#[test]
fn no_program_reports_an_assertion() {
    let Some(place) = Place::new("no-assertion") else { return };
    let scenario = scenario(&["true"], "assertions = true");
    assert_undecided(&place, &scenario, "no program has reported an assertion", "inconclusive");
}

#[test]
fn one_of_two_assertions_is_unreadable() {
    let Some(place) = Place::new("unreadable-assertion") else { return };
    let good = r#"{"antithesis_assert":{"id":"m","message":"m","assert_type":"always","must_hit":true,"hit":true,"condition":true}}"#;
    let script = format!("printf '%s\\n' '{good}' '{}' >> $ANTITHESIS_SDK_LOCAL_OUTPUT", &good[..50]);
    assert_undecided(
        &place,
        &scenario(&["sh", "-c", &script], "assertions = true"),
        "unreadable",
        "unreadable",
    );
}
