//! The start-up of programs, the faults that only they have, the default nemesis, and the check `recovers`.

mod names;

use super::{Place, expect};
use serde_json::json;

fn node(name: &str, command: &[&str], rest: &str) -> String {
    format!("[nodes.{name}]\ncommand = {}\n{rest}\n", json!(command))
}

pub(super) fn shell(name: &str, script: &str, rest: &str) -> String {
    node(name, &["sh", "-c", script], rest)
}

pub(super) fn scenario(parts: &[&str]) -> String {
    format!("duration = \"10s\"\n{}", parts.concat())
}

/// A server that sends 100 kB on each connection and keeps it open, and its client.
fn pair(client: &str, rest: &str) -> String {
    let server = "import socket\nlistener, open = socket.create_server(('', 80)), []\n\
                  while True:\n open.append(listener.accept()[0]); open[-1].sendall(bytes(100_000))";
    let client = format!(
        "import socket, time\ntime.sleep(1)\nserver = socket.create_connection(('server', 80))\n{client}"
    );
    node("server", &["python3", "-Sc", server], "ready = { port = 80 }")
        + &node("client", &["python3", "-uSc", &client], &format!("after = [\"server\"]\n{rest}"))
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_node_starts_when_the_others_are_ready_and_faults_count_from_then() {
    let Some(place) = Place::new("ready") else { return };
    let late =
        shell("late", "date -u +started-%S; sleep 100", "after = \"early\"\nnever_prints = \"started\"");
    let kill = "[[faults]]\nat = \"1s\"\nfor = \"1s\"\nkill = \"early\"\n";
    for sign in [r#"prints = "up""#, r#"command = ["test", "-e", "up"]"#] {
        let early = shell("early", "sleep 3; touch up; echo up; sleep 100", &format!("ready = {{ {sign} }}"));
        expect(place.run(&scenario(&[&late, &early])), 1, "started-03");
        expect(place.run(&scenario(&[&early, kill])), 0, "kill early, 4.");
    }
    let job = shell("job", "sleep 5", "");
    let next =
        shell("next", "date -u +started-%S", "after = { job = \"exited\" }\nnever_prints = \"started\"");
    expect(place.run(&scenario(&[&next, &job])), 1, "started-05");
}

#[test]
fn a_node_that_never_becomes_ready_is_named() {
    let Some(place) = Place::new("never-ready") else { return };
    let waiting = shell("waiting", "true", "after = [\"deaf\"]");
    let deaf = shell("deaf", "sleep 1000", "ready = { port = 80 }");
    expect(place.run(&scenario(&[&waiting, &deaf])), 1, "deaf does not listen on port 80");
    let cycle = shell("deaf", "true", "after = [\"waiting\"]");
    expect(place.run(&scenario(&[&waiting, &cycle])), 2, "a cycle keeps waiting, deaf from starting");
    expect(place.run(&scenario(&[&waiting, &shell("daef", "true", "")])), 2, "did you mean");
    expect(place.run(&scenario(&[&shell("a", "true", "ready = {}")])), 2, "expected exactly one of");
}

#[test]
fn progress_soon_after_the_last_repair_is_no_recovery() {
    let Some(place) = Place::new("recovers") else { return };
    let pause = "[[faults]]\nat = \"1s\"\nfor = \"1s\"\npause = \"worker\"\n";
    let worker = |jobs| {
        shell(
            "worker",
            &format!("for _ in $(seq {jobs}); do sleep 1; echo done; done; sleep 100"),
            "recovers = \"done\"",
        )
    };
    expect(place.run(&scenario(&[&worker(9), pause])), 0, "worker recovers");
    expect(place.run(&scenario(&[&worker(3), pause])), 1, "worker last printed \"done\" at 4.");
}

#[test]
fn a_terminated_program_has_its_grace_period() {
    let Some(place) = Place::new("terminate") else { return };
    let fault =
        |grace| format!("[[faults]]\nat = \"1s\"\nfor = \"5s\"\nterminate = \"web\"\ngrace = \"{grace}\"\n");
    let web = |rest| shell("web", "trap 'sleep 2; echo drained; exit 1' TERM; sleep 100 & wait", rest);
    expect(
        place.run(&scenario(&[&web("never_prints = \"drained\""), &fault("3s")])),
        1,
        "web printed: drained",
    );
    expect(
        place.run(&scenario(&[&web("never_prints = \"drained\""), &fault("1s")])),
        0,
        "terminate web within 1s, 1s to 6s",
    );
    expect(place.run(&scenario(&[&web(""), &fault("3s")])), 0, "no program fails");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_reset_reaches_both_ends_of_an_idle_connection() {
    let Some(place) = Place::new("reset") else { return };
    let nodes = pair("while server.recv(100_000): pass", "");
    for end in ["server", "client"] {
        let reset = format!("[[faults]]\nat = \"3s\"\nreset = \"{end}\"\n");
        expect(place.run(&scenario(&[&nodes, &reset])), 1, "ConnectionResetError");
    }
}

#[test]
fn a_transfer_takes_as_long_as_the_bandwidth_demands() {
    let Some(place) = Place::new("throttle") else { return };
    let client = "start = time.time()\nserver.recv(100_000, socket.MSG_WAITALL)\nprint('took', round(time.time() - start))";
    let throttle = "[[faults]]\nat = \"0s\"\nfor = \"9s\"\nthrottle = { node = \"client\", bytes_per_second = 20_000 }\n";
    expect(place.run(&scenario(&[&pair(client, "never_prints = \"took\""), throttle])), 1, "took 5");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_default_nemesis_never_kills_a_client_but_an_aimed_one_does() {
    let Some(place) = Place::new("default-nemesis") else { return };
    let script = "test -e /tmp/was && echo again; touch /tmp/was; sync; sleep 100";
    let sweep = |client, server, nemesis| {
        let nodes =
            [shell("client", script, &format!("client = true\n{client}")), shell("server", script, server)];
        place.write(
            "s.toml",
            &scenario(&["allow = [\"unanswered\"]\n", &nodes.concat(), "[nemesis]\n", nemesis]),
        );
        place.netsplit("sweep s.toml --seeds 0..17 --no-shrink")
    };
    let once = "never_prints = \"again\"";
    expect(sweep(once, "", ""), 0, "throttles in");
    expect(sweep("", once, ""), 1, "server printed: again");
    expect(sweep(once, "", "kinds = [\"kills@client\"]\nevery = \"2s\""), 1, "client printed: again");
    expect(sweep("", "", "kinds = [\"kills@sever\"]"), 2, "did you mean");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn recovery_is_checked_after_a_clock_step_that_stays() {
    let Some(place) = Place::new("clock-step") else { return };
    let worker = |clock: &str| {
        let script = format!(
            "from time import *\nwhile True:\n due = {clock}() + 1\n while {clock}() < due: sleep(0.5)\n print('beat')"
        );
        node("worker", &["python3", "-uSc", &script], "recovers = \"beat\"")
    };
    let step = "[[faults]]\nat = \"2s\"\nclock = { node = \"worker\", jump = \"-60s\" }\n";
    let nemesis = "[nemesis]\nkinds = [\"clock_jumps\"]\nevery = \"100ms\"\n";

    for faults in [step, nemesis] {
        expect(place.run(&scenario(&[&worker("time"), faults])), 1, "CLOCK STEP by -");
        expect(
            place.run(&scenario(&[&worker("monotonic"), faults])),
            0,
            "holds     eventually: worker recovers",
        );
    }
    expect(
        place.run(&scenario(&[&worker("time"), step, "for = \"1s\""])),
        0,
        "holds     eventually: worker recovers",
    );
}
