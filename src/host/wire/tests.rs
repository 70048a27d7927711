//! Conversations between two wires. `tests/programs/traffic.rs` compares operations with those that a real client counts.

use super::dialogue::Side::{self, Client, Server};
use super::{Closed, Derived, Packet, Payload, Segment, Wire};
use netsplit::observe::record::is_minor;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use std::net::SocketAddr;

type Script<'s> = [(Side, &'s [u8])];

/// Both ends of a connection, indexed by side.
struct Pair {
    wires: [Wire; 2],
    next: [u64; 2],
    /// The labels that are not minor.
    arrows: Vec<String>,
}

fn address(side: Side) -> SocketAddr {
    SocketAddr::from(([10, 0, 0, 1 + side as u8], [40_000, 6379][side as usize]))
}

impl Pair {
    fn connected() -> Pair {
        let mut pair = Pair { wires: Default::default(), next: [101, 501], arrows: Vec::new() };
        for (side, seq, ack) in [(Client, 100, None), (Server, 500, Some(101))] {
            let packet = pair.send(side, Segment { syn: true, seq, ack, ..Segment::default() });
            pair.wires[side.other() as usize].receive(&packet);
        }
        pair
    }

    fn send(&mut self, from: Side, segment: Segment) -> Packet {
        let packet =
            Packet { from: address(from), to: address(from.other()), payload: Payload::Tcp(segment) };
        let label = self.wires[from as usize].send(&packet, || "server".to_string());
        self.arrows.extend(label.filter(|label| !is_minor(label)).map(|label| format!("{label:?}")));
        packet
    }

    /// Sends bytes in segments of a size, which arrive backwards and twice. No bytes stand for a FIN.
    fn say(&mut self, from: Side, bytes: &[u8], size: usize) {
        let mut packets = Vec::new();
        for data in bytes.chunks(size).chain(bytes.is_empty().then_some(bytes)) {
            let (seq, fin) = (self.next[from as usize], data.is_empty());
            self.next[from as usize] += data.len() as u64;
            packets.push(self.send(from, Segment { seq, fin, data: data.to_vec(), ..Segment::default() }));
        }
        packets
            .iter()
            .rev()
            .chain(&packets)
            .for_each(|packet| self.wires[from.other() as usize].receive(packet));
    }

    fn close(&mut self, by_program: bool) {
        self.wires[0].close(Closed { local: address(Client), remote: address(Server), by_program });
    }

    fn outcomes(&mut self) -> Vec<String> {
        let outcome = |derived| match derived {
            Derived::Respond(_, is_ok, text) => Some(format!("{} {text}", if is_ok { "+" } else { "-" })),
            _ => None,
        };
        self.wires[0].take_derived().into_iter().filter_map(outcome).collect()
    }
}

fn play(script: &Script, size: usize) -> Pair {
    let mut pair = Pair::connected();
    script.iter().for_each(|(from, bytes)| pair.say(*from, bytes, size));
    pair
}

/// Checks the arrows if each part is a segment, and the outcomes for segments of many sizes.
#[track_caller]
fn check(script: &Script, arrows: &[&str], outcomes: &[&str]) {
    assert_eq!(play(script, usize::MAX).arrows, arrows);
    for size in (1..20).chain([usize::MAX]) {
        assert_eq!(play(script, size).outcomes(), outcomes, "in segments of {size} bytes");
    }
}

const HTTP: &Script = &[
    (Client, b"HEAD /a HTTP/1.1\r\nHost: x\r\n\r\nGET /b HTTP/1.1\r\n\r\n"),
    (Server, b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n"),
    (Server, b"HTTP/1.1 404 Not Found\r\nTransfer-Encoding: chunked\r\n\r\n3;x\r\nno\n\r\n0\r\nA: b\r\n\r\n"),
    (Client, b"PUT /c HTTP/1.1\r\nExpect: 100-continue\r\ncontent-length:6\r\n\r\n"),
    (Server, b"HTTP/1.1 100 Continue\r\n\r\n"),
    (Client, b"GET /x"),
    (Server, b"HTTP/1.1 204 No Content\r\n\r\n"),
    (Client, b"GET /d HTTP/1.0\r\n\r\n"),
    (Server, b"HTTP/1.0 503 Busy\r\n\r\nlater"),
    (Server, b""),
];

#[test]
fn http_has_pipelining_chunks_interim_responses_and_bodies_until_close() {
    let arrows = [
        "HEAD /a; GET /b",
        "Reply 200 OK",
        "Reply 404 Not Found \"no\"",
        "PUT /c",
        "Body \"GET /x\"",
        "Reply 204 No Content",
        "GET /d",
        "Error 503 Busy \"later\"",
    ];
    check(HTTP, &arrows, &["+ HEAD /a: 200 OK", "+ 404 Not Found", "+ 204 No Content", "- 503 Busy"]);
}

#[test]
fn a_websocket_has_no_operations() {
    let script: &Script = &[
        (Client, b"GET / HTTP/1.1\r\n\r\n"),
        (Server, b"HTTP/1.1 101 Go\r\n\r\n"),
        (Client, b"\x81\0"),
        (Server, b"\x81\0"),
    ];
    check(script, &["GET /", "Reply 101 Go", "Data 2 bytes", "Data 2 bytes"], &["+ GET /: 101 Go"]);
}

const RESP: &Script = &[
    (Client, b"*2\r\n$5\r\nhello\r\n$1\r\n3\r\n"),
    (Server, b"%1\r\n+proto\r\n:3\r\n"),
    (Client, b"*2\r\n$3\r\nget\r\n$2\r\n\xff\n\r\nINCR k\r\nBLPOP q 1\r\n"),
    (Server, b">2\r\n+invalidate\r\n*1\r\n+k\r\n|1\r\n+ttl\r\n*1\r\n:5\r\n$4\r\na\r\nb\r\n"),
    (Server, b"-READONLY no\r\n_\r\n"),
];

#[test]
fn resp_3_has_pushes_attributes_and_commands_that_are_no_operations() {
    let arrows = [
        "HELLO 3",
        "Reply proto 3",
        "GET (2 bytes); INCR k; BLPOP q 1",
        "Push invalidate k; Reply a b",
        "Error READONLY no; Reply (nil)",
    ];
    check(RESP, &arrows, &["+ GET (2 bytes): a b", "- READONLY no"]);
}

#[test]
fn a_published_message_is_no_reply() {
    let script: &Script = &[
        (Client, b"SUBSCRIBE a b\r\nPING\r\n"),
        (Server, b"*3\r\n+subscribe\r\n+a\r\n:1\r\n*3\r\n+subscribe\r\n+b\r\n:2\r\n"),
        (Server, b"*3\r\n+message\r\n+a\r\n+hi\r\n*1\r\n+pong\r\n"),
    ];
    let arrows =
        ["SUBSCRIBE a b; PING", "Reply subscribe a 1; Push subscribe b 2", "Push message a hi; Reply pong"];
    check(script, &arrows, &["+ PING: pong"]);
}

#[test]
fn a_replica_gets_a_snapshot_and_then_commands() {
    let mark = "m".repeat(40);
    for (snapshot, arrow) in
        [("$3\r\n\0\0\0".to_string(), "(3 bytes)"), (format!("$EOF:{mark}\r\n\0\n{mark}"), "for a replica")]
    {
        let rest = format!("\n{snapshot}*2\r\n$3\r\ndel\r\n$1\r\nk\r\n");
        let script: &Script = &[
            (Client, b"PSYNC ? -1\r\n"),
            (Server, b"+FULLRESYNC\r\n"),
            (Server, rest.as_bytes()),
            (Client, b"REPLCONF ACK 1\r\n"),
        ];
        check(script, &["PSYNC ? -1", "Reply FULLRESYNC", &format!("Snapshot {arrow}; DEL k")], &[]);
        assert_eq!(play(script, 7).arrows.last().map(String::as_str), Some("DEL k"));
    }
}

const POSTGRES: &Script = &[
    (Client, b"\0\0\0\x08\x04\xd2\x16\x2f"),
    (Server, b"N"),
    (Client, b"\0\0\0\x09\0\x03\0\0\0"),
    (Server, b"R\0\0\0\x08\0\0\0\0Z\0\0\0\x05I"),
    (Client, b"Q\0\0\0\x0dselect 7\0"),
    (Server, b"D\0\0\0\x0b\0\x01\0\0\0\x017C\0\0\0\x0dSELECT 1\0Z\0\0\0\x05I"),
    (Client, b"P\0\0\0\x0fs\0commit\0\0\0S\0\0\0\x04"),
    (Server, b"1\0\0\0\x04Z\0\0\0\x05I"),
    (Client, b"B\0\0\0\x07\0s\0E\0\0\0\x09\0\0\0\0\0S\0\0\0\x04"),
    (Server, b"E\0\0\0\x10C40001\0Mno\0\0Z\0\0\0\x05I"),
];

#[test]
fn postgres_has_simple_and_extended_queries() {
    let arrows = ["Query select 7", "Result SELECT 1: 7", "Execute commit", "Error 40001 no"];
    check(POSTGRES, &arrows, &["+ select 7: SELECT 1: 7", "- 40001 no"]);
}

#[test]
fn another_protocol_has_an_operation_until_the_first_bytes_back() {
    let script: &Script = &[
        (Client, b"ping"),
        (Server, b"pong\nand more"),
        (Client, b"\0\x01"),
        (Client, b"\x02"),
        (Server, b"\0"),
        (Server, b"\0"),
    ];
    let mut pair = play(script, usize::MAX);
    assert_eq!(pair.arrows[..3], ["Text \"ping\"", "Text \"pong\"", "Data 2 bytes"]);
    assert_eq!(pair.outcomes(), ["+ Text \"ping\": Text \"pong\"", "+ Data 1 byte"]);
    // A line that only looks like a command of Redis.
    assert_eq!(play(&[(Client, b"READ x\r\n"), (Server, b"7")], 100).outcomes(), ["+ READ x: Text \"7\""]);
}

#[test]
fn a_request_without_a_response_fails_with_its_reason() {
    type End = fn(&mut Pair);
    let ends: [(End, &str); 4] = [
        (|pair| pair.close(true), "no response before the client gave up"),
        (|pair| pair.close(false), "connection timed out"),
        (|pair| pair.say(Server, b"", 1), "the server closed the connection"),
        (
            |pair| {
                let reset = pair.send(Server, Segment { rst: true, ..Segment::default() });
                pair.wires[0].receive(&reset);
                pair.close(false);
            },
            "connection reset",
        ),
    ];
    for (end, reason) in ends {
        // The client's own FIN is a half-close, after which it still waits.
        let mut pair = play(&[(Client, b"GET / HTTP/1.1\r\n\r\n"), (Client, b"")], 100);
        pair.wires[0].rest();
        assert_eq!(pair.outcomes(), [""; 0]);
        end(&mut pair);
        assert_eq!(pair.outcomes(), [format!("- GET /: {reason}")]);
    }
}

#[test]
fn a_connection_that_is_opened_for_later_adds_no_idle_time_to_its_first_request() {
    let mut pair = Pair::connected();
    pair.wires[0].rest();
    pair.say(Client, b"PING\r\n", 100);
    pair.say(Server, b"+PONG\r\n", 100);
    assert_eq!(pair.outcomes(), ["+ connected", "+ PONG"]);
}

#[test]
fn a_retransmission_repeats_the_labels_of_its_bytes() {
    let mut pair = play(&[(Client, b"GET a\r\n"), (Client, b"GET b\r\n")], 100);
    pair.send(Client, Segment { seq: 101, data: b"GET a\r\nGET b\r\n".to_vec(), ..Segment::default() });
    assert_eq!(pair.arrows, ["GET a", "GET b", "GET a; GET b (retransmitted)"]);
}

/// Bytes that lead deep into the decoders.
fn part() -> impl Strategy<Value = Vec<u8>> {
    let real: Vec<&[u8]> = [HTTP, RESP, POSTGRES].concat().iter().map(|(_, bytes)| *bytes).collect();
    let huge: &[&[u8]] = &[
        b"*18446744073709551615\r\n",
        b"$18446744073709551613\r\n",
        b"|9\r\n",
        b"ffffffffffffffff\r\n",
        b"PSYNC\r\n",
        b"D\xff\xff\xff\xff",
    ];
    let changed =
        (select([&real, huge].concat()), any::<usize>(), any::<u8>()).prop_map(|(bytes, at, byte)| {
            let mut bytes = bytes.to_vec();
            bytes.iter_mut().skip(at % 100).take(1).for_each(|old| *old = byte);
            bytes
        });
    prop_oneof![5 => changed, 1 => vec(any::<u8>(), 1..40)]
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn any_bytes_are_read_without_a_panic_in_bounded_memory(
        script in select(vec![HTTP, RESP, POSTGRES]),
        played in 0..10_usize,
        parts in vec((select(vec![Client, Server]), part()), 0..12),
        size in 1..80_usize,
        filler in select(b"a \0\xff".to_vec()),
    ) {
        let mut pair = play(&script[..played.min(script.len() - 1)], size);
        parts.iter().for_each(|(from, bytes)| pair.say(*from, bytes, size));
        for from in [Client, Server] {
            pair.say(from, &[filler; 20_000], 20_000);
        }
        pair.close(true);
        for connection in pair.wires.iter().flat_map(|wire| wire.connections.values()) {
            let kept = format!("{:?}", connection.decoder);
            prop_assert!(kept.len() < 10_000, "{kept}");
        }
        prop_assert!(pair.arrows.iter().all(|arrow| arrow.len() < 1_500 && !arrow.contains(char::is_control)));
    }
}
