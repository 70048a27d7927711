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

/// Returns a scenario whose client tries `HOST/PORT`, beside a server that does not listen.
fn connecting_to(address: &str) -> String {
    let script = format!("while sleep 0.5; do echo hello > /dev/tcp/{address}; done");
    scenario(&["bash", "-c", &script], "client = true\n[nodes.server]\ncommand = ['sleep', '99']")
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_client_has_the_wrong_port_or_host() {
    let Some(place) = Place::new("wrong-port") else { return };
    let refused = "no request of `node` succeeds under any seed: server:81: connection refused";
    assert_undecided(&place, &connecting_to("server/81"), refused, "unanswered");
    assert_undecided(&place, &connecting_to("sever/81"), "it contacts no other node", "unanswered");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_parts_of_an_earlier_release_have_no_successful_operation() {
    let Some(place) = Place::new("earlier-parts") else { return };
    place.write("s.toml", &connecting_to("server/81"));
    for part in 1..=2 {
        place.netsplit(&format!("sweep s.toml --seeds 0..2 --part {part}/2 --out parts"));
    }
    let (status, said) = place.netsplit("merge parts --out new");
    assert!(
        status == 3 && said.contains("connection refused") && !said.contains("earlier version"),
        "{said}"
    );

    for part in 1..=2 {
        let file = format!("parts/part-{part}-of-2.jsonl");
        let text = std::fs::read_to_string(place.0.join(&file)).unwrap();
        place.write(&file, &text.replace("\"exercised\"", "\"a\"").replace("\"requests\"", "\"b\""));
    }
    let (status, said) = place.netsplit("merge parts --out old");
    assert!(status == 3 && said.contains("no request of `node` succeeds"), "{said}");
    assert!(said.contains("each client got an answer"), "{said}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_history_is_empty_or_has_a_malformed_event() {
    let Some(place) = Place::new("malformed-history") else { return };
    let printing = |text: &str| scenario(&["echo", text], "history = 'register'");
    assert_undecided(&place, &printing(""), "no finished operation", "inconclusive");

    let read = "{\"type\": \"invoke\", \"f\": \"read\"}\n{\"type\": \"ok\", \"f\": \"read\"}";
    for (line, reason, allowed) in [
        ("{\"type\": \"inv", "expected valid JSON", "inconclusive"),
        ("{'type': 'ok', 'f': 'read'}", "double quotes", "unreadable"),
    ] {
        assert_undecided(&place, &printing(&format!("{read}\n{line}")), reason, allowed);
    }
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
