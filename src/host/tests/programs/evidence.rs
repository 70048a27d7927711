//! A sweep is undecided if its clients get no answer, or if their history cannot be checked.

use super::*;
use netsplit::check::Sweep;

/// Port 80 never replies, 81 is closed, 82 echoes, 83 sends unasked, and 84 replies with an error.
const SERVER: &str = r"
import select, socket
listeners, peers = [socket.create_server(('', port)) for port in (80, 82, 83, 84)], []
while True:
    peer = select.select(listeners, [], [])[0][0].accept()[0]
    peers.append(peer)
    port = peer.getsockname()[1]
    if port == 82: peer.send(peer.recv(99))
    if port == 83: peer.send(b'news')
    if port == 84: peer.recv(99), peer.send(b'HTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n')";

const PRELUDE: &str = r"
import socket
from time import sleep
GET = b'GET / HTTP/1.1\r\n\r\n'
def connect(port, host='server'): return socket.create_connection((host, port))
sleep(0.5)";

fn with_client(script: &str) -> Sweep<'_> {
    let scenario = move |seed| {
        let mut sim = Simulation::<Packet>::new(seed);
        sim.add("server", python(SERVER));
        sim.add_client_running("client", python(&format!("{PRELUDE}\n{script}")).may_fail());
        sim
    };
    netsplit::check(scenario).seeds(0..1).duration(seconds(5)).search_states(0)
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_client_without_an_answer_is_told_why() {
    need_python!();
    let silence = "server:80: connected, but no response";
    for (script, why) in [
        ("sleep(99)", "it contacts no other node"),
        ("connect(80, 'sever')", "gaierror"),
        ("connect(80, 'localhost')", "ConnectionRefusedError"),
        ("connect(81)", "server:81: connection refused"),
        ("connect(80).recv(9)", silence),
        ("s = connect(80); s.send(b'ping'); s.recv(9)", silence),
        ("s = connect(80); sleep(1); s.send(GET); s.recv(9)", silence),
        ("connect(80).close(); s = connect(80); s.send(GET); s.recv(9)", silence),
        ("s = connect(80); s.send(b'get a key'); s.settimeout(1); s.recv(9)", "the client gave up"),
        ("s = connect(80)\nwhile True: s.send(b'get a key'); sleep(1)", "server:80"),
        ("socket.socket(type=socket.SOCK_DGRAM).sendto(b'get a key', ('server', 80))", "gets none"),
        ("s = connect(84); sleep(1); s.send(GET); s.recv(99)", "503"),
    ] {
        let report = panic_of(|| with_client(script).run());
        assert!(report.contains(why) && report.contains("allow_unanswered()"), "{script}: {report}");
    }
    with_client("connect(81)").allow_unanswered().run();
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_client_passes_if_it_gets_an_answer_or_needs_none() {
    need_python!();
    for script in [
        "s = connect(82); s.send(b'ping'); s.recv(9)",
        r#"print('{"type": "log"}'); s = connect(82); s.send(b'get a key'); s.recv(9)"#,
        "connect(83).recv(9)",
        "connect(80).close(); connect(81)",
        "connect(80).send(b'a message')",
        "s = connect(80); sleep(1); s.send(b'a message'); s.close()",
    ] {
        let report = with_client(script).report();
        assert!(
            report.violation.is_none() && report.unreached.is_empty(),
            "{script}: {:?}",
            report.unreached
        );
    }
}

/// Returns the sweep of a lone client that prints these lines.
fn printing<'a>(lines: &'a [&str]) -> Sweep<'a> {
    let scenario = move |seed| {
        let mut sim = Simulation::<Packet>::new(seed);
        sim.add_client_running("client", shell("echo \"$TEXT\"").env("TEXT", lines.join("\n")));
        sim
    };
    netsplit::check(scenario).seeds(0..1).search_states(0).promises([netsplit_host::consistent("register")])
}

const READ: &str = r#"{"type": "invoke", "f": "read"}"#;

#[test]
fn a_malformed_event_is_neither_dropped_nor_a_violation() {
    need_namespaces!();
    for (line, flaw) in [
        (r#"{"type": "ok", "f": "read", "value": 4"#, "expected valid JSON"),
        (r#"{"type": "okay", "f": "read", "value": 4}"#, "okay"),
        (r#"{"type": "ok", "f": "read", "value": None}"#, "None"),
        (r#"{"type": "invoke", "f": "wirte", "value": 4}"#, "wirte"),
        ("{'type': 'ok', 'f': 'read', 'value': 4}", "double quotes"),
        (r#"INFO {"type": "ok", "f": "read", "value": 4}"#, "does not start its line"),
        (r#"{"typ": "ok", "f": "read", "value": 4}"#, "has no key"),
    ] {
        let lines = [READ, r#"{"type": "ok", "f": "read"}"#, READ, line];
        let report = panic_of(|| printing(&lines).run());
        assert!(report.contains(flaw) && report.contains("call allow_"), "{line}: {report}");
        printing(&lines).allow_unreadable().allow_inconclusive().run();
    }
}

#[test]
fn a_history_without_a_result_is_inconclusive() {
    need_namespaces!();
    for lines in [&[][..], &[READ, r#"{"type": "info", "f": "read"}"#]] {
        let report = panic_of(|| printing(lines).run());
        assert!(report.contains("the history has no printed event of the type \"ok\""), "{report}");
    }
    printing(&[]).allow_inconclusive().run();
}
