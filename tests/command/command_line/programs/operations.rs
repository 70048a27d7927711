//! The traffic that counts as an operation, and the request that a fault interrupts.

use super::{Place, expect};
use serde_json::json;

fn node(name: &str, script: &str, rest: &str) -> String {
    let command = json!(["python3", "-Sc", format!("import socket, time\n{script}")]);
    format!("[nodes.{name}]\ncommand = {command}\n{rest}\n")
}

/// Runs a client and a server that repeat these requests and responses five times on one connection.
fn converse(place: &Place, start: &[[&str; 2]], round: &[[&str; 2]]) -> (i32, String) {
    let each = format!("for request, response in {} + {} * 5:", json!(start), json!(round));
    let server = format!(
        "peer = socket.create_server(('', 6379)).accept()[0]\n{each} peer.recv(99); peer.send(response.encode('latin-1'))\n\
         time.sleep(999)"
    );
    let client = format!(
        "peer = socket.create_connection(('server', 6379))\n\
         {each} time.sleep(0.01); peer.send(request.encode()); peer.recv(99)\ntime.sleep(999)"
    );
    let (server, client) = (
        node("server", &server, "ready.port = 6379"),
        node("client", &client, "client = true\nafter = ['server']"),
    );
    place.run(&format!("duration = '2s'\n{server}{client}"))
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn keepalives_count_only_for_a_client_that_sends_nothing_else() {
    let Some(place) = Place::new("keepalives") else { return };
    let ping = ["PING\r\n", "+PONG\r\n"];
    expect(converse(&place, &[], &[ping]), 0, " 6 ok, 0 failed");

    expect(converse(&place, &[], &[ping, ["SET a 1\r\n", "-READONLY\r\n"]]), 0, " 0 ok, 5 failed");
    expect(place.netsplit("sweep s.toml --seeds 1 --search-states 0"), 3, "server:6379: READONLY");
}

#[test]
fn a_transaction_of_redis_is_one_operation() {
    let Some(place) = Place::new("multi") else { return };
    let ending = |result| [["MULTI\r\n", "+OK\r\n"], ["INCR a\r\n", "+QUEUED\r\n"], ["EXEC\r\n", result]];
    expect(converse(&place, &ending("*1\r\n-WRONGTYPE\r\n"), &ending("*1\r\n:1\r\n")), 0, " 5 ok, 1 failed");
}

#[test]
fn a_transaction_of_postgres_is_one_operation_unless_it_only_polls() {
    let Some(place) = Place::new("transactions") else { return };
    let start = ["\0\0\0\x09\0\x03\0\0\0", "Z\0\0\0\x05I"];
    let begin = ["Q\0\0\0\x0abegin\0", "C\0\0\0\x0aBEGIN\0Z\0\0\0\x05T"];
    let (insert, commit) = ("Q\0\0\0\x0binsert\0", "Q\0\0\0\x0bcommit\0");

    let good = [start, begin, [insert, "C\0\0\0\x0bINSERT\0Z\0\0\0\x05T"], [commit, "Z\0\0\0\x05I"]];
    let bad = [begin, [insert, "E\0\0\0\x09Mno\0\0Z\0\0\0\x05E"], [commit, "Z\0\0\0\x05I"]];
    expect(converse(&place, &good, &bad), 0, " 1 ok, 5 failed, 0 unknown, 0 open");

    let select = ["Q\0\0\0\x0bselect\0", "C\0\0\0\x0bSELECT\0Z\0\0\0\x05T"];
    expect(converse(&place, &[start, begin], &[select]), 0, " 3 ok, 0 failed, 0 unknown, 0 open");
}

#[test]
fn neither_a_phrase_in_latin_1_nor_a_denial_is_a_success() {
    let Some(place) = Place::new("statuses") else { return };
    let round = [
        ["GET / HTTP/1.1\r\n\r\n", "HTTP/1.1 503 nicht verfügbar\r\nContent-Length: 0\r\n\r\n"],
        ["GET / HTTP/1.1\r\n\r\n", "HTTP/1.1 401 Who\r\nContent-Length: 0\r\n\r\n"],
    ];
    expect(converse(&place, &[], &round), 0, "50.00 % correctly refused; 50.00 % errors");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn figures_of_undecoded_traffic_are_estimates_wherever_they_appear() {
    let Some(place) = Place::new("estimates") else { return };
    expect(converse(&place, &[["\x16\x03hello"; 2]], &[["\x17\x03data"; 2]]), 0, "available    not measured");

    let sweep = "sweep s.toml --seeds 1 --search-states 0 --plot availability --out out";
    expect(place.netsplit(sweep), 0, "(estimate)");
    for file in ["availability.svg", "sweep.csv", "summary.json"] {
        let text = std::fs::read_to_string(place.0.join("out").join(file)).expect(file);
        assert!(text.contains("estimate"), "{file}");
    }
}

#[test]
fn a_long_start_up_does_not_lower_the_rate() {
    let Some(place) = Place::new("rates") else { return };
    let script = "time.sleep(30); door = socket.create_server(('', 80))\nwhile True: door.accept()";
    let server = node("server", script, "ready.port = 80");
    let script = "for _ in range(4): time.sleep(0.1); socket.create_connection(('server', 80)).close()";
    let client = node("client", script, "client = true\nafter = ['server']");

    expect(place.run(&format!("duration = '2s'\n{server}{client}")), 0, "2.00 per second");
    expect(place.netsplit("sweep s.toml --seeds 1 --search-states 0 --verbose"), 0, "; 2.00 per second");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_report_shows_a_request_that_is_half_done_and_its_retry() {
    let Some(place) = Place::new("interrupted") else { return };
    let serving = |work: &str| {
        format!(
            "door = socket.create_server(('', 6379))\nwhile peer := door.accept()[0]: line = peer.recv(99); {work}; peer.send(b'+OK\\r\\n')"
        )
    };
    let call =
        |to: &str| format!("out = socket.create_connection(('{to}', 6379)); out.send(line); out.recv(99)");
    let client = format!(
        "for key in b'abb': time.sleep(1); line = b'INCR %c\\r\\n' % key; {}\nprint('twice')",
        call("api")
    );
    let nodes = [
        node("db", &serving("pass"), ""),
        node("api", &serving(&format!("{}; time.sleep(1)", call("db"))), ""),
        node("client", &client, "never_prints = 'twice'"),
    ];

    let faults = "faults = [{ kill = 'api', at = '3500ms', for = '100ms' }]";
    let report = place.run(&format!("duration = '9s'\n{faults}\n{}", nodes.concat()));
    for row in [
        "INTERRUPTED request to api: INCR b -> FAILS at 3.5",
        "meanwhile api > db: INCR b -> OK",
        "AGAIN at 4.5",
    ] {
        expect(report.clone(), 1, row);
    }
}
