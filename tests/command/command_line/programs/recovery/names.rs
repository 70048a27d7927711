//! Faults of DNS, new addresses, and silent connections.

use super::{Place, expect};
use serde_json::json;

/// Echoes on the address of its own name.
const SERVER: &str = "
import socket, threading
def echo(peer):
    while data := peer.recv(9): peer.send(data)
listener = socket.create_server((socket.gethostname(), 80))
while True: threading.Thread(target=echo, args=listener.accept()[:1]).start()";

const PRELUDE: &str = "
import socket, time
def at(second): time.sleep(second - time.monotonic())
def connect(host='db'): return socket.create_connection((host, 80), 1)
def ask(peer):
    peer.send(b'ok')
    return peer.recv(9).decode()
def attempt(work):
    try: return work()
    except OSError as error: return type(error).__name__
";

/// The run fails with the client's line that has `result`. `rest` continues the table of the server.
fn scenario(faults: &str, client: &str, rest: &str) -> String {
    let [server, client] = [SERVER, &[PRELUDE, client].concat()].map(|it| json!(["python3", "-Sc", it]));
    format!(
        "duration = '30s'\nfaults = [{faults}]\n[nodes.app]\ncommand = {client}\nnever_prints = 'result'\n\
         client = true\n[nodes.db]\ncommand = {server}\n{rest}"
    )
}

#[test]
fn lookups_fail_or_take_longer_until_the_repair() {
    let Some(place) = Place::new("lookups") else { return };
    let client = "
def look(second):
    at(second)
    return f'{attempt(lambda: socket.gethostbyname(\"db\"))} {time.monotonic() - second:.0f}s'
print('result', *map(look, [2, 5, 9, 22]))";
    let faults = "{ at = '1s', for = '2s', dns = { node = 'db', missing = true } }, \
                  { at = '4s', for = '2s', dns = { node = 'db', slow = '2s' } }, \
                  { at = '8s', for = '12s', dns = { node = 'db', unanswered = true } }";

    let ran = place.run(&scenario(faults, client, ""));
    expect(ran.clone(), 1, "result gaierror 0s 10.0.0.2 2s gaierror 10s 10.0.0.2 0s");
    expect(ran, 1, "app looks up db: unanswered (and 1 more)");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn lookups_count_in_the_operations_of_a_client() {
    let Some(place) = Place::new("measured-lookups") else { return };
    let run = |fault: &str, work: &str| {
        let client = format!("for second in 1, 3, 20: at(second); attempt(lambda: {work})");
        place.run(&scenario(
            &format!("{{ at = '2s', for = '12s', dns = {{ node = 'db', {fault} }} }}"),
            &client,
            "",
        ))
    };

    expect(run("missing = true", "ask(connect())"), 0, "2 ok, 1 failed");
    expect(run("unanswered = true", "ask(connect())"), 0, "2 ok, 1 failed");
    let slow = run("slow = '2s'", "ask(connect())");
    expect(slow.clone(), 0, "3 ok, 0 failed");
    expect(slow, 0, "max 2.0");

    // Neither a lookup alone nor a datagram is an operation.
    let looks = "(socket.gethostbyname('db'), time.sleep(1), ask(connect('10.0.0.2')))";
    let (_, said) = run("slow = '2s'", looks);
    assert!(said.contains("3 ok, 0 failed") && !said.contains("max 3.0"), "{said}");
    let (status, said) = run("missing = true", DATAGRAM);
    assert!(status == 0 && !said.contains(" failed"), "{said}");
}

const DATAGRAM: &str = "socket.socket(type=socket.SOCK_DGRAM).sendto(b'', ('db', 9))";

#[test]
fn failed_lookups_for_datagrams_are_no_operations() {
    let Some(place) = Place::new("udp-lookups") else { return };
    let run = |work: &str| {
        let client = format!("for second in 1, 3, 5: at(second); attempt(lambda: {work})");
        let missing = |at| format!("{{ at = '{at}s', for = '2s', dns = {{ node = 'db', missing = true }} }}");
        place.run(&scenario(&[0, 4].map(missing).join(", "), &client, ""))
    };

    expect(run("ask(connect())"), 0, "1 ok, 2 failed");
    let (status, said) = run(DATAGRAM);
    assert!(status == 0 && !said.contains(" failed"), "{said}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_slow_lookup_counts_only_in_a_connection_to_its_name() {
    let Some(place) = Place::new("slow-lookups") else { return };
    let run = |client: &str| {
        let slow = "{ at = '0s', for = '9s', dns = { node = 'db-0', slow = '2s' } }";
        let other = format!("count = 2\n[nodes.other]\ncommand = {}", json!(["python3", "-Sc", SERVER]));
        place.run(&scenario(slow, &format!("at(1); {client}"), &other))
    };

    expect(run("ask(connect(max(socket.gethostbyname_ex('db')[2])))"), 0, "max 2.0");
    let (status, said) = run("socket.gethostbyname('db'); ask(connect('other'))");
    assert!(status == 0 && said.contains("1 ok, 0 failed") && !said.contains("max 2.0"), "{said}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_shared_name_leads_to_the_other_nodes() {
    let Some(place) = Place::new("shared-name") else { return };
    let client = "print('result', socket.gethostbyname_ex('db')[2], 'db' in open('/etc/hosts').read())";
    let missing = |at| format!("{{ at = '{at}s', dns = {{ node = 'db-0', missing = true }} }}");
    expect(place.run(&scenario(&missing(0), client, "count = 2")), 1, "result ['10.0.0.3'] False");
    // Resolvers that cache the file must not find the other nodes there before the fault.
    expect(place.run(&scenario(&missing(1), client, "count = 2")), 1, "'] False");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn only_the_name_leads_to_a_node_with_a_new_address() {
    let Some(place) = Place::new("readdress") else { return };
    let client = "old = socket.gethostbyname('db'); at(4)
print('result', attempt(lambda: ask(connect(old))), ask(connect()), socket.gethostbyname('db'))";
    let faults = "{ at = '1s', readdress = 'db' }, { at = '2s', for = '1s', crash = 'db' }, \
                  { at = '2.5s', readdress = 'db' }";

    let ran = place.run(&scenario(faults, client, ""));
    expect(ran.clone(), 1, "result TimeoutError ok 10.0.128.2");
    expect(ran, 1, "app loses a packet at the old address 10.0.0.2");
    expect(place.run(&scenario(faults, client, "address = '10.0.0.9'")), 1, "result ok ok 10.0.0.9");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_silent_connection_hides_even_a_kill_and_new_ones_work() {
    let Some(place) = Place::new("silence") else { return };
    let client = "at(1); old = connect(); at(3); new = ask(connect()); at(5)
print('result', new, attempt(lambda: ask(old)))";
    for end in ["app", "db"] {
        let faults = format!("{{ at = '2s', silence = '{end}' }}, {{ at = '4s', kill = 'db' }}");
        let ran = place.run(&scenario(&faults, client, ""));
        expect(ran.clone(), 1, "result ok TimeoutError");
        expect(ran.clone(), 1, "last sends to db");
        expect(ran, 1, "app loses a packet on a silent connection, app > db");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn only_a_fault_that_meets_a_lookup_or_a_packet_has_an_effect() {
    let Some(place) = Place::new("names-without-effect") else { return };
    let client = "at(1); old = connect(); ask(old); at(3); attempt(connect); old.close()";
    for fault in ["silence = 'db'", "readdress = 'db'", "for = '2s', dns = { node = 'db', missing = true }"] {
        for (at, is_inert) in [(2, false), (9, true)] {
            let (_, said) = place.run(&scenario(&format!("{{ at = '{at}s', {fault} }}"), client, ""));
            assert_eq!(said.contains("no effect"), is_inert, "{said}");
        }
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn each_kind_finds_a_failure_that_shrinks_and_replays() {
    let Some(place) = Place::new("kinds-of-names") else { return };
    let looks = "while sleep 1; getent hosts db; do :; done; echo bad";
    let hurries = "while sleep 1; timeout 0.1 getent hosts db; do :; done; echo bad";
    let caches = "old=$(getent hosts db); sleep 6; [ \"$(getent hosts db)\" = \"$old\" ] || echo bad";
    let talks = "sleep 0.1; exec 3<>/dev/tcp/db/80; sleep 6; echo >&3; read -t 1 <&3 || echo bad";

    for (kind, client, row) in [
        ("default", looks, "DNS: its name does not resolve"),
        ("slow_lookups@db", hurries, "DNS: lookups of its name take"),
        ("unanswered_lookups@db", hurries, "DNS: lookups of its name are unanswered"),
        ("new_addresses@db", caches, "NEW IP ADDRESS"),
        ("silences", talks, "SILENCE"),
    ] {
        let server = if client == talks { json!(["python3", "-Sc", SERVER]) } else { json!(["sleep", "99"]) };
        let client = json!(["bash", "-c", client]);
        let text = format!(
            "duration = '10s'\nnemesis.kinds = ['{kind}']\nnodes.db.command = {server}\n\
             nodes.app = {{ command = {client}, never_prints = 'bad' }}"
        );
        place.write("s.toml", &text);

        let (status, said) = place.netsplit("sweep s.toml --seeds 40 --fail-fast --jobs 1 --search-states 0");
        let file = said.split_whitespace().rfind(|word| word.ends_with(".json")).expect(&said);
        expect(place.netsplit(&format!("replay {file}")), 0, row);
        expect((status, said), 1, "shrunk to 1 fault");
    }
}

#[test]
fn faults_that_make_no_sense_are_refused() {
    let Some(place) = Place::new("bad-names") else { return };
    for (fault, error) in [
        ("dns = { node = 'db' }", "expected `slow`, or `missing` or `unanswered`"),
        ("dns = { node = 'db', slow = '0s' }", "above 0s"),
        ("dns = { node = 'db', missing = true, unanswered = true }", "`unanswered` leaves none"),
        ("silence = 'db', for = '1s'", "a silence lasts for good"),
        ("dns = 'db'", "expected a table"),
        ("readdress = 'db', for = '1s'", "a readdress takes no time"),
    ] {
        expect(place.run(&scenario(&format!("{{ at = '1s', {fault} }}"), "", "")), 2, error);
    }
}
