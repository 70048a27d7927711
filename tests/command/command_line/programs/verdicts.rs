//! The verdicts for which a run goes on: health, crash loops, and the keys `load`, `final_check` and `ends`.

use super::images::{self, compose};
use super::recovery::{scenario, shell};
use super::{Place, expect};
use serde_json::json;

const KILL: &str = "[[faults]]\nat = \"1s\"\nfor = \"1s\"\nkill = \"db\"\n";
const PROBED: &str =
    "ready = { command = [\"test\", \"-e\", \"up\"], interval = \"4s\", start_period = \"0s\" }\n";

/// A server that appends a line to the file `rows` for each request.
const SERVER: &str = r#"exec perl -MSocket -e 'socket L, AF_INET, SOCK_STREAM, 0; setsockopt L, SOL_SOCKET, SO_REUSEADDR, 1;
    bind L, sockaddr_in 80, INADDR_ANY; listen L, 9;
    while (accept C, L) { <C>; open F, ">>rows"; print F "row\n"; close F; print C "done\n"; close C }'"#;

fn load(port: u16, rest: &str) -> String {
    format!(
        "load = ['bash', '-c', 'sleep 1.7; exec 3<>/dev/tcp/db/{port}; echo add >&3; read <&3; {rest}']\n"
    )
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_slow_start_recovers_but_a_relapse_does_not() {
    let Some(place) = Place::new("healthy-at-end") else { return };
    let run = |then: &str| {
        let script = format!("rm -f up; sleep 90; : > up; test -e ran && {then}; : > ran; sleep 999");
        place.run(&scenario(&[&shell("db", &script, PROBED), "recovers = true\n", KILL]))
    };
    expect(run("true"), 0, "holds     eventually: db recovers");
    expect(run("sleep 4 && rm up"), 1, "db has not passed `test -e up`");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_service_that_flaps_does_not_recover() {
    let Some(place) = Place::new("flaps") else { return };
    let run = |rounds: u32| {
        let script = format!(
            "for _ in $(seq {rounds}); do : > up; sleep 20; rm up; sleep 20; done; : > up; sleep 999"
        );
        place.run(&format!("duration = '50s'\n{}recovers = true", shell("db", &script, PROBED)))
    };
    expect(run(1), 0, "holds     eventually: db recovers");
    expect(run(9), 1, "db has not passed `test -e up` (status 1) since");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_restart_is_reported_and_a_crash_loop_is_a_violation() {
    let Some(place) = Place::new("crash-loop") else { return };
    let run =
        |script, policy| place.run(&scenario(&[&shell("app", script, &format!("restart = \"{policy}\""))]));
    let waits = "test $(date +%M%S) -ge 30 || exit 3; sleep 999";

    expect(run(waits, "always"), 0, "ended with status 3 (app)");
    expect(run(waits, "on-failure:2"), 1, "violated  always: no program fails");
    for looping in ["exit 3", "test -e ran && sleep 8; : > ran; sleep 9; exit 3"] {
        expect(run(looping, "always"), 1, "violated  eventually: no program is in a crash loop");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_load_is_repeated_and_measured_whatever_its_status() {
    let Some(place) = Place::new("load") else { return };
    let sweep = |load: &str, check: &str| {
        let db = shell("db", SERVER, &format!("{load}final_check = '{check}'"));
        place.write("s.toml", &scenario(&[&db]));
        place.netsplit("sweep s.toml --seeds 0..1 --search-states 0 --no-shrink")
    };

    expect(sweep(&load(80, "exit 1"), "test $(wc -l < rows) = 5"), 0, "db passes its final check");
    expect(place.netsplit("run s.toml"), 0, "4 ok, 0 failed");
    expect(sweep(&load(80, "sleep 999"), "test $(wc -l < rows) = 1"), 0, "db passes its final check");
    expect(sweep(&load(81, ""), "true"), 3, "no request of the load on db-load succeeds");
    expect(sweep("load = 'missing'\n", "true"), 2, "cannot run the load on db-load");
    expect(sweep("load = ' '\n", "true"), 2, "s.toml:4: load: the command is empty");
}

#[test]
fn a_load_outlasts_the_nemesis_until_it_succeeds() {
    let Some(place) = Place::new("late-load") else { return };
    let run = |server: &str| {
        let db = shell("db", server, &load(80, ""));
        place.run(&scenario(&[&db, "[nemesis]\nkinds = ['slow_disks']\nuntil = '3s'"]))
    };

    expect(run(&format!("sleep 7; {SERVER}")), 0, "1 ok, 3 failed");
    expect(run(&SERVER.replace("close C", "close C; exit")), 0, "no longer succeed at its end");
    assert!(!run(SERVER).1.contains("not checked"));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_load_with_a_wrong_url_is_no_evidence() {
    let Some(place) = Place::new("wrong-url") else { return };
    let run = |status: &str| {
        let server = SERVER.replace("done", &format!(r"HTTP/1.1 {status}\r\nContent-Length: 0\r\n\r"));
        let load = load(80, "").replace("echo add", r#"env printf "GET / HTTP/1.1\r\n\r\n""#);
        place.run(&scenario(&[&shell("db", &server, &format!("{load}final_check = 'true'"))]))
    };
    expect(run("404 Not Found"), 0, "all its answers have a status of 4xx");
    expect(place.netsplit("sweep s.toml --seeds 0..1"), 3, "no request of the load on db-load succeeds");
    expect(
        place.netsplit("sweep s.toml --seeds 0..1"),
        3,
        "under any seed: all answers have a status of 4xx",
    );
    expect(run("@{[$n++ ? 404 : 200]} X"), 0, "no longer succeed at its end");
    expect(run("200 OK"), 0, "holds     eventually: db passes");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_final_check_waits_for_health_and_is_retried() {
    let Some(place) = Place::new("final-check") else { return };
    let run = |script, check| {
        place.run(&scenario(&[&shell("db", script, PROBED), &format!("final_check = '{check}'\n"), KILL]))
    };
    let slow = "rm -f up; sleep 20; : > up; sleep 40; : > drained; sleep 999";

    expect(
        run(slow, "test -e up || : > early; test ! -e early -a -e drained"),
        0,
        "holds     eventually: db passes",
    );
    expect(run(slow, "echo row $((3 + 4)); echo is lost; exit 4"), 1, "status 4: row 7 / is lost");
    expect(run(slow, "missing"), 2, "cannot run the final check on db");
    expect(run(slow, "sleep 999"), 1, "has not ended within");
    expect(run("rm up || : > up; sleep 999", "true"), 3, "it has not run: db has not passed");
}

#[test]
fn a_run_waits_for_a_test_to_end() {
    let Some(place) = Place::new("ends") else { return };
    let run = |script| place.run(&scenario(&[&shell("test", script, "ends = true")]));
    expect(run("sleep 30"), 0, "holds     eventually: test ends");
    expect(run("sleep 30; exit 4"), 1, "test ended with status 4");
    expect(run("sleep 999"), 3, "test still runs");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_nemesis_skips_jobs_and_can_spare_the_start_up() {
    let Some(place) = Place::new("jobs") else { return };
    let job = shell("job", "mkdir once && sync && sleep 5", "");
    let db = shell("db", "sleep 999", "after = { job = \"exited\" }");
    place.write("s.toml", &scenario(&[&job, &db, "[nemesis]\n"]));
    for seed in 0..2 {
        expect(place.netsplit(&format!("run s.toml --no-shrink --seed {seed}")), 0, "holds");
    }

    // Only the last of eight seeds strikes the start-up.
    let db = shell("db", "test -e up || { mkdir once || exit 1; }; sleep 5; : > up; sleep 999", PROBED);
    place.write("s.toml", &scenario(&[&db, "[nemesis]\nkinds = [\"kills\"]\nevery = \"1s\"\n"]));
    expect(place.netsplit("run s.toml --no-shrink --seed 7"), 1, "db ended with status 1");
    expect(place.netsplit("run s.toml --no-shrink --seed 7 --set nemesis.start_up=false"), 0, "holds");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn neither_the_shrinker_nor_the_search_strikes_a_spared_start_up() {
    let Some(place) = Place::new("spared-start-up") else { return };
    let sweep = |script| {
        let db =
            shell("db", &format!("{script}; sleep 30; : > up; echo up; sleep 999"), "ready.prints = \"up\"");
        let nemesis = "[nemesis]\nstart_up = false\nkinds = [\"kills\", \"slow_links\"]\nevery = \"2s\"";
        place.write("s.toml", &scenario(&["allow = [\"inert_faults\"]\n", &db, nemesis]));
        place.netsplit("sweep s.toml --seeds 0..3")
    };
    expect(sweep("mkdir once || exit 1"), 1, "kill db at 3");
    expect(sweep("test -e up || mkdir once || exit 1"), 0, "holds");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_compose_file_needs_a_service_that_runs_and_waits_for_its_test() {
    let Some(place) = images::place("compose-verdicts") else { return };
    let sweep = |script, rest: &str| {
        compose(&place, &[("web", script, json!({}))]);
        place.write("s.toml", &format!("compose = \"c.json\"\nfaults = []\n{rest}"));
        place.netsplit("sweep s.toml --images images --seeds 0..1 --no-shrink")
    };
    expect(sweep("echo usage", ""), 3, "all programs exit at once");
    expect(sweep("sleep 5", ""), 0, "a service that has ended with status 0");
    assert!(!sweep("sleep 5", "nodes.web.ends = true").1.contains("not checked"));
    assert!(!sweep("sleep 999", "").1.contains("assertion"));

    let (status, said) = sweep("sleep 999", "nodes.web.ready.port = 80");
    assert!(status == 1 && !said.contains("allow = "), "{said}");

    let test = "duration = '5s'\nnodes.web.client = true";
    expect(sweep("sleep 30; exit 4", test), 1, "web ended with status 4");
    expect(
        sweep("sleep 30; exit 4", &format!("{test}\nnodes.web.restart = 'on-failure'")),
        1,
        "web has failed",
    );
    expect(sweep("sleep 999", test), 3, "web still runs");
    expect(sweep("sleep 999", "nodes.checker.final_check = 'true'"), 0, "checker is no service");

    let tester = "nodes.tester = { image = 'tiny', load = ': > seen', final_check = 'test ! -e seen' }";
    expect(sweep("sleep 999", tester), 1, "the command on tester failed");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn an_endless_client_is_a_load_unless_it_must_end() {
    let Some(place) = images::place_with("endless-client", &["bash"]) else { return };
    let script = "while sleep 4; do bash -c 'exec 3<>/dev/tcp/db/80; echo add >&3; read <&3'; done";
    compose(&place, &[("app", script, json!({}))]);
    let top = "compose = 'c.json'\nfaults = []\n[nodes.app]\nclient = true\n";
    place.write("s.toml", &scenario(&[top, &shell("db", SERVER, "")]));

    expect(place.netsplit("run s.toml --images images"), 0, "holds     eventually: app ends, or goes on");
    expect(place.netsplit("run s.toml --images images --set nodes.app.ends=true"), 3, "app still runs");

    let top = top.replace("[]", "[{ at = '9s', crash = 'db' }]");
    place.write("s.toml", &scenario(&[&top, &shell("db", SERVER, "")]));
    expect(
        place.netsplit("sweep s.toml --images images --seeds 0..1"),
        0,
        "inconclusive eventually: app ends",
    );
}

#[test]
fn a_fault_skips_a_container_that_has_finished() {
    let Some(place) = images::place("finished-job") else { return };
    place.write("s.toml", &scenario(&["compose = 'c.json'\n", KILL]));
    for (script, is_killed) in [("sleep 0.5", false), ("sleep 1.5", true)] {
        compose(&place, &[("db", script, json!({})), ("web", "sleep 999", json!({}))]);
        let (_, said) = place.netsplit("run s.toml --images images --logs");
        assert_eq!(said.contains("* kill db"), is_killed, "{said}");
    }
}

#[test]
fn an_empty_entry_point_leaves_the_program_to_the_image() {
    let Some(place) = images::place("empty-entry-point") else { return };
    place.write(
        "s.toml",
        &scenario(&["nodes.db = { image = 'tiny', entrypoint = [], final_check = 'true' }"]),
    );
    expect(place.netsplit("run s.toml --images images"), 2, "the image has no command");
}
