//! Assertions and test commands of programs.

use super::{Place, expect};
use serde_json::{Value, json};
use std::fs;
use std::os::unix::fs::PermissionsExt;

const SET_UP: &str =
    r#"echo '{"antithesis_setup": {"status": "complete"}}' > $ANTITHESIS_OUTPUT_DIR/sdk.json; exec sleep 9"#;

/// Returns a line of a script that reports an assertion. Like Go's SDK, it truncates the file.
fn report(kind: &str, message: &str, hit: bool, condition: bool) -> String {
    let location = json!({"file": "main.go", "begin_line": 7});
    let record = json!({"antithesis_assert": {"assert_type": kind, "must_hit": true, "message": message, "hit": hit,
        "condition": condition, "location": location, "details": {"n": 1}}});
    format!("echo '{record}' > $ANTITHESIS_OUTPUT_DIR/sdk.jsonl\n")
}

fn scenario(place: &Place, script: &str, key: &str) {
    place.write(
        "s.toml",
        &format!("duration = \"2s\"\n[nodes.node]\ncommand = {}\n{key}\n", json!(["sh", "-c", script])),
    );
}

fn templates(place: &Place, commands: &[(&str, &str)]) {
    scenario(place, SET_UP, "test_commands = \"v1\"");
    fs::create_dir_all(place.0.join("v1/main")).expect("a directory");
    for (name, script) in commands {
        let path = format!("v1/main/{name}");
        place.write(&path, &format!("#!/bin/sh\n{script}\n"));
        fs::set_permissions(place.0.join(path), fs::Permissions::from_mode(0o755)).expect("a file");
    }
}

#[test]
fn a_violated_assertion_is_saved_with_its_location_and_details() {
    let Some(place) = Place::new("violated-assertion") else { return };
    let script = report("always", "fits", true, false)
        + &report("always", "fits", true, true)
        + "echo no > $ANTITHESIS_SDK_LOCAL_OUTPUT";
    scenario(&place, &script, "assertions = true");
    let (status, said) = place.netsplit(&format!("replay {}", place.failure("s.toml")));
    let said = said.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(status == 0 && said.contains(r#"fails on node at main.go:7, with {"n":1}"#), "{said}");
    assert!(place.netsplit("run s.toml --no-shrink").1.contains("the SDK's record `no`"));
}

#[test]
fn merged_parts_list_the_assertions_that_are_missed() {
    let Some(place) = Place::new("missed-assertion") else { return };
    let script = report("always", "declared", false, false)
        + &report("sometimes", "false", true, false)
        + &report("sometimes", "true", true, true);
    scenario(&place, &script, "assertions = true");
    for part in 1..=2 {
        assert_eq!(place.netsplit(&format!("sweep s.toml --seeds 0..2 --part {part}/2 --out parts")).0, 0);
    }
    let (status, said) = place.netsplit("merge parts --json");
    let summary: Value = serde_json::from_str(said.lines().next().expect("a line")).expect(&said);
    let listed = summary["rows"][0]["assertions"].as_array().expect(&said).iter();
    let listed: Value =
        listed.map(|one| json!([one["message"], one["verdict"], one["passed_seeds"]])).collect();
    assert_eq!(
        (status, listed),
        (3, json!([["declared", "missed", 0], ["false", "missed", 0], ["true", "holds", 2]]))
    );
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn test_commands_run_only_beside_those_that_their_prefix_allows() {
    let Some(place) = Place::new("test-commands") else { return };
    templates(
        &place,
        &[
            ("first_prepare", "set -e; test ! -e prepared; sleep 0.1; : > prepared"),
            (
                "parallel_driver_a",
                "set -e; test -e prepared; test ! -e serial; sleep 0.2; test ! -e serial; test ! -e last",
            ),
            ("serial_driver_b", "set -e; mkdir serial; sleep 0.2; rmdir serial; test ! -e last"),
            ("eventually_c", "mkdir last"),
            ("finally_d", "test ! -e serial && mkdir last"),
            ("helper_e", "exit 1"),
        ],
    );
    let (status, said) = place.netsplit("sweep s.toml --seeds 0..8");
    assert!(status == 0 && said.contains("command: main/finally_d") && !said.contains("helper_e"), "{said}");
}

#[test]
fn a_failure_shrinks_to_the_commands_that_it_needs() {
    let Some(place) = Place::new("shrunk-commands") else { return };
    templates(
        &place,
        &[("parallel_driver_a", ": > a"), ("finally_b", "test ! -e a || { echo found; exit 4; }")],
    );
    let (status, said) = place.netsplit("run s.toml");
    let said = said.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(status == 1 && said.contains("main/finally_b on node ended with status 4: found"), "{said}");
    assert!(said.contains(" 1 operation"), "{said}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_singleton_runs_once_beside_no_driver_but_beside_anytime_commands() {
    let Some(place) = Place::new("singleton") else { return };
    let beside = report("sometimes", "beside the singleton", true, true);
    templates(
        &place,
        &[
            ("singleton_driver_a", "set -e; mkdir once running; sleep 0.6; rmdir running; test ! -e other"),
            ("parallel_driver_b", ": > other; test ! -e once"),
            ("anytime_c", &format!("sleep 0.1; test -e running || exit 0; {beside}")),
        ],
    );
    let (status, said) = place.netsplit("sweep s.toml --seeds 0..8");
    assert!(status == 0 && said.contains("holds     sometimes: beside the singleton"), "{said}");
}

#[test]
fn an_assertion_can_have_a_check_of_its_own() {
    let Some(place) = Place::new("one-assertion") else { return };
    let script = report("always", "a", true, false) + "sleep 1\n" + &report("always", "b", true, false);
    scenario(&place, &script, "assertions = true");
    expect(place.netsplit("run s.toml"), 1, "To shrink a particular one");
    let scenario = fs::read_to_string(place.0.join("s.toml")).expect("the file");
    place.write("b.toml", &format!("checks = [\"assertion b\"]\n{scenario}"));
    expect(
        place.netsplit(&format!("replay {}", place.failure("b.toml"))),
        0,
        "`assertion b`: always \"b\" fails",
    );
    place.write("c.toml", &format!("checks = [\"assertion c\"]\n{scenario}"));
    expect(
        place.netsplit("sweep c.toml --seeds 0..1"),
        3,
        "missed    reachable: there is an assertion \"c\"",
    );
}

#[test]
fn a_command_that_has_asked_to_stop_the_faults_does_not_fail_under_one() {
    let Some(place) = Place::new("stop-faults") else { return };
    let run = |seconds| {
        let script = format!("\"$ANTITHESIS_STOP_FAULTS\" {seconds} || exit 0; sleep 1.5; exit 1");
        templates(&place, &[("singleton_driver_a", &script)]);
        let scenario = fs::read_to_string(place.0.join("s.toml")).expect("the file");
        let other = "[nodes.other]\ncommand = [\"sleep\", \"9\"]";
        place.run(&format!("{scenario}{other}\n[[faults]]\nat = \"1s\"\nfor = \"0.1s\"\nkill = \"other\""))
    };
    expect(run("2"), 0, "ANTITHESIS_STOP_FAULTS");
    expect(run("0.5"), 1, "ended with status 1");
}

#[test]
fn a_run_waits_for_its_last_command() {
    let Some(place) = Place::new("unfinished-command") else { return };
    let run = |script, within| {
        templates(&place, &[("singleton_driver_a", ":"), ("eventually_b", script)]);
        place.netsplit(&format!("run s.toml --no-shrink --set within={within}"))
    };
    expect(run("sleep 2", "3s"), 0, "holds     eventually: the last test command ends");
    expect(run("sleep 2; exit 4", "3s"), 1, "ended with status 4");
    expect(run("sleep 99", "3s"), 1, "main/eventually_b on node has not ended");
    expect(run("sleep 99", "20s"), 3, "has met a fault");
}

#[test]
fn a_misspelt_or_misplaced_command_is_missed() {
    for (name, path) in [("eventually-up", "main/eventually-up"), ("../eventually_up", "eventually_up")] {
        let Some(place) = Place::new("misplaced-command") else { return };
        templates(&place, &[("singleton_driver_a", ":"), (name, ":")]);
        let sweep = place.netsplit("sweep s.toml --seeds 0..1 --search-states 0");
        expect(sweep, 3, &format!("missed    command: {path}"));
    }
}

#[test]
fn faults_can_wait_for_the_set_up_without_test_commands() {
    let Some(place) = Place::new("late-set-up") else { return };
    for (key, is_reported) in [("", true), ("ready.prints = \"antithesis_setup\"", false)] {
        scenario(&place, &format!("sleep 1.5; {SET_UP}"), &format!("assertions = true\n{key}"));
        let (status, said) = place.netsplit("run s.toml");
        assert_eq!((status, said.contains("waiting for setup_complete")), (0, is_reported), "{said}");
    }
}

#[test]
fn test_commands_do_not_spare_a_server() {
    let Some(place) = Place::new("commands-in-server") else { return };
    templates(&place, &[("singleton_driver_a", ":")]);
    for (key, status) in [("", 0), ("client = false", 1), ("ready.command = [\"true\"]", 1)] {
        let keys = format!("test_commands = \"v1\"\n{key}\n[nemesis]");
        scenario(&place, &format!("mkdir once || exit 1; {SET_UP}"), &keys);
        expect(place.netsplit("run s.toml --seed 0 --no-shrink"), status, "no program fails");
    }
}
