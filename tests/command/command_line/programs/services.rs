//! How services start and stop. `tests/compose` compares more cases with podman.

use super::images::{compose, place};
use super::{Place, expect, fault, shell};
use serde_json::{Value, json};

/// Runs a service that passes its health check from 3.2 s on, and one that waits for that.
fn start(place: &Place, mut check: Value, is_required: bool, rest: &str) -> (i32, String) {
    check["test"] = json!(["CMD-SHELL", "test -e /up"]);
    let waits =
        json!({ "depends_on": { "db": { "condition": "service_healthy", "required": is_required } } });
    let db = ("db", "sleep 3.2; : > /up; exec sleep 9999", json!({ "healthcheck": check }));
    compose(place, &[db, ("web", "echo starts", waits)]);

    place.write("s.toml", &format!("compose = \"c.json\"\nduration = \"6s\"\n{rest}"));
    place.netsplit("run s.toml --images images --logs --no-shrink")
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn an_unhealthy_dependency_fails_unless_it_has_an_excuse() {
    let Some(place) = place("dependency") else { return };
    let check = json!({ "interval": "1s", "retries": 2 });
    let calm = "faults = []";
    expect(start(&place, check.clone(), true, calm), 1, "2.000s  db  VIOLATES `no dependency fails`");

    expect(start(&place, check.clone(), false, calm), 0, " 2.000000s web | starts");
    let paused = "seed = 7\nnemesis = { kinds = [\"pauses\"], start_up = true }";
    expect(start(&place, check.clone(), true, paused), 0, "web | starts");
    expect(start(&place, check, true, "faults = []\nnodes.db.call_time = \"1us\""), 0, "slowed it");
    let patient = json!({ "retries": 1, "start_period": "3.5s", "start_interval": "1s" });
    let result = start(&place, patient, true, calm);
    expect(result.clone(), 0, "holds     always: no dependency fails");
    expect(result, 0, " 3.500000s web | starts");
}

#[test]
fn the_start_up_has_time_for_a_rare_health_check() {
    let Some(place) = place("rare-check") else { return };
    let check = json!({ "healthcheck": { "test": ["CMD-SHELL", ":"], "interval": "10m" } });
    compose(&place, &[("db", "exec sleep 99999", check)]);
    expect(place.netsplit("run c.json --images images --set no_faults=true"), 0, "db recovers");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn terminations_use_the_signal_and_the_grace_period_of_the_service() {
    let Some(place) = place("stop") else { return };
    let keys = json!({ "stop_signal": "SIGUSR1", "stop_grace_period": "1s", "init": true });
    compose(&place, &[("web", "exec sleep 99", keys)]);
    let run = |faults: &str| {
        place.write("s.toml", &format!("compose = \"c.json\"\n{faults}"));
        place.netsplit("run s.toml --images images --logs")
    };

    for faults in [&fault("terminate = \"web\""), "nemesis.kinds = [\"terminations\"]"] {
        let result = run(faults);
        expect(result.clone(), 0, "terminate web within 1s");
        expect(result, 0, "exits with status 138");
    }
    expect(run(&fault("terminate = \"web\"\ngrace = \"10s\"")), 0, "terminate web within 10s");
    expect(run("nodes.web.stop_signal = \"QIT\""), 2, "unknown stop signal \"QIT\"");
}

#[test]
fn empty_words_of_an_entry_point_are_arguments() {
    let Some(place) = place("empty-words") else { return };
    compose(&place, &[("a", "last", json!({ "entrypoint": ["sh", "-c", "echo $$# words", "sh", ""] }))]);
    expect(place.netsplit("run c.json --images images --set no_faults=true"), 0, "a: 2 words");
}

#[test]
fn services_that_need_the_host_can_be_left_out() {
    let Some(place) = place("without") else { return };
    let proxy = json!({
        "volumes": [{ "type": "bind", "source": "/run/example.sock", "target": "/socket" }],
        "depends_on": { "job": { "condition": "service_completed_successfully" } },
    });
    let web = json!({ "depends_on": { "proxy": { "condition": "service_started" } } });
    let agent = json!({ "network_mode": "host" });
    compose(
        &place,
        &[
            ("agent", ":", agent),
            ("job", "sleep 2", json!({})),
            ("proxy", ":", proxy),
            ("web", "echo starts", web),
        ],
    );
    let run = |names: &str| {
        place.netsplit(&format!(
            "run c.json --images images --logs --set no_faults=true --set without={names}"
        ))
    };

    expect(run(""), 2, "--set without=agent,proxy");
    expect(run("agent"), 2, "--set without=agent,proxy");
    expect(run("prxy"), 2, "did you mean \"proxy\"");
    expect(run("agent,job,proxy,web"), 2, "no service is left");

    let (status, said) = run("agent,proxy");
    assert!(said.lines().any(|line| line.starts_with("  2.0") && line.ends_with("web | starts")), "{said}");
    expect((status, said), 0, "proxy is left out, although it is a dependency of web");
}

#[test]
fn line_ends_of_windows_do_not_reach_inline_scripts() {
    let Some(place) = Place::new("crlf") else { return };
    let scenario = shell(". ./a.sh", "[[files]]\nname = \"a.sh\"\ntext = \"\"\"\nexit 0\n\"\"\"");
    expect(place.run(&scenario.replace('\n', "\r\n")), 0, "holds");
}
