//! The account with which the report of a failure begins, and the names in it.

use super::Place;
use serde_json::json;
use std::fs;

fn node(name: &str, script: &str, rest: &str) -> String {
    format!("[nodes.{name}]\ncommand = {}\n{rest}\n", json!(["python3", "-uSc", script]))
}

/// Runs a scenario that fails. Returns the first 25 lines of the report, and all of it.
fn report(place: &Place, parts: &[&str]) -> (String, String) {
    place.write("s.toml", &format!("duration = \"5s\"\n{}", parts.concat()));
    let (status, said) = place.netsplit("run s.toml --no-shrink --out out");
    assert_eq!(status, 1, "{said}");
    (said.lines().take(25).collect::<Vec<_>>().join("\n"), said)
}

#[track_caller]
fn expect_in_order(text: &str, parts: &[&str]) {
    parts
        .iter()
        .fold(text, |rest, part| rest.split_once(part).unwrap_or_else(|| panic!("{part} in {text}")).1);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_lines_that_a_crash_causes_are_chosen_among_hundreds() {
    let Some(place) = Place::new("account-of-a-crash") else { return };
    let script = "import os, time\n\
                  again = os.path.exists('log')\n\
                  log = open('log', 'a', buffering=1); os.sync()\n\
                  for number in range(300):\n \
                      print('routine error', number); log.write('entry\\n'); time.sleep(0.01)\n \
                      if again: print('loads', chr(97 + number % 26) * 2)\n \
                      if again and number == 50: print('warning: the log is truncated')\n\
                  print('gives up')";
    let crash = "[[faults]]\nat = \"1s\"\nfor = \"500ms\"\ncrash = \"store\"\n";
    let (first, _) = report(&place, &[&node("store", script, "never_prints = \"gives up\""), crash]);
    expect_in_order(
        &first,
        &["1.000s  store  CRASH", "unsynced bytes of log", "log is truncated", "VIOLATES"],
    );
    assert!(!first.contains("routine error"), "{first}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_hang_shows_the_request_without_an_answer_and_the_wait() {
    let Some(place) = Place::new("account-of-a-hang") else { return };
    let server = "import socket, time\npeer = socket.create_server(('', 80)).accept()[0]\npeer.recv(99); time.sleep(99)";
    let client = "import socket, threading\nserver = socket.create_connection(('server', 80))\nprint('asks')\n\
                  server.sendall(b'GET /cart HTTP/1.1\\r\\n\\r\\n'); threading.Event().wait()";
    let kill = "[[faults]]\nat = \"1s\"\nfor = \"1s\"\nkill = \"server\"\n";
    let client = node("client", client, "client = true\nafter = \"server\"\nprints = \"done\"");
    let (first, _) = report(&place, &[&node("server", server, "ready = { port = 80 }"), &client, kill]);
    let rows = [
        "prints its last line: asks",
        "KILL",
        "never answers client: GET /cart",
        "a request fails: the server closed the connection",
        "is still running",
        "has sent nothing",
        "VIOLATES",
    ];
    expect_in_order(&first, &rows);
}

#[test]
fn the_report_and_the_checker_call_clients_by_their_names() {
    let Some(place) = Place::new("account-of-a-history") else { return };
    let holder = |name, process: u8| {
        let script = format!(
            "import json, time\ntime.sleep({process})\n\
             for type in 'invoke', 'ok': print(json.dumps(dict(process={process}, type=type, f='acquire')))"
        );
        node(name, &script, "history = \"mutex\"")
    };
    let (first, all) = report(&place, &[&holder("ann", 1), &holder("bob", 2)]);
    expect_in_order(&first, &["ann  ends acquire: ok", "bob acquired the mutex", "ann had not released it"]);
    let page = fs::read_to_string(place.0.join("out/index.html")).expect("the page");
    assert!(page.contains(r#""hidesIds":true"#) && page.contains(r#""drawing":"ann  |"#));
    assert!(!all.contains("client 1") && !page.contains("client 1"), "{all}");
}
