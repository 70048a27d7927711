//! Space-time diagrams: the shapes in the SVG, held against the events in the lines of JSON.

use crate::support::{empty_directory, netsplit_line};
use serde_json::Value;
use std::fs;
use std::path::Path;

type Point = (f64, f64);

/// The colour of messages.
const BLUE: &str = "#0072B2";

/// An element of an SVG, which has a line of its own.
#[derive(Clone, Copy, Debug)]
struct Element<'s>(&'s str);

impl<'s> Element<'s> {
    fn numbers(self, attribute: &str) -> Vec<f64> {
        let value = self.0.split(&format!(" {attribute}=\"")).nth(1).and_then(|rest| rest.split('"').next());
        value.unwrap_or_default().split([' ', ',', '(', ')']).filter_map(|it| it.parse().ok()).collect()
    }

    fn points(self) -> Vec<Point> {
        self.numbers("points").chunks(2).map(|point| (point[0], point[1])).collect()
    }

    fn text(self) -> &'s str {
        self.0.split(['<', '>']).nth(2).expect("a text")
    }

    /// Returns points along the middle of a centred text, which is taken to have narrow letters.
    fn spine(self) -> Vec<Point> {
        let (cos, sin, x, y) = match self.numbers("transform")[..] {
            [cos, sin, _, _, x, y] => (cos, sin, x, y),
            _ => (1.0, 0.0, self.numbers("x")[0], self.numbers("y")[0]),
        };
        let letters = self.text().replace("&quot;", "'").chars().count() as i32 - 2;
        let along = (-letters..=letters).map(|letter| f64::from(letter) * 4.0);
        along.map(|along| (x + along * cos + 6.0 * sin, y + along * sin - 6.0 * cos)).collect()
    }
}

fn select<'s>(svg: &'s str, tag: &str, with: &str) -> Vec<Element<'s>> {
    svg.lines()
        .filter(|line| line.starts_with(&format!("<{tag} ")) && line.contains(with))
        .map(Element)
        .collect()
}

fn are_within(distance: f64, these: &[Point], those: &[Point]) -> bool {
    these.iter().any(|a| those.iter().any(|b| (a.0 - b.0).hypot(a.1 - b.1) < distance))
}

/// A message, with its times in milliseconds.
#[derive(Debug)]
struct Message {
    ends: Vec<String>,
    label: String,
    sent: f64,
    ended: f64,
    is_lost: bool,
}

/// Returns the messages and their copies, in the order in which they were sent.
fn messages(lines: &str) -> Vec<Message> {
    let events: Vec<Value> = lines.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    let text = |value: &Value| value.as_str().expect("a text").to_string();
    let time = |event: &Value| event["nanoseconds"].as_f64().expect("a time") / 1e6;
    let added = Vec::from_iter(events.iter().filter(|event| event["event"] == "added"));
    let name = |id: &str| text(&added[id[1..].parse::<usize>().expect("an id")]["name"]);

    let starts = events.iter().filter(|event| event["event"] == "sent" || event["event"] == "duplicated");
    Vec::from_iter(starts.map(|start| {
        let is_copy = start["event"] == "duplicated";
        let mut same = events.iter().filter(|event| event["message"] == start["message"]);
        let kind = text(&same.next().expect("it was sent")["kind"]);
        let end = same.find(|event| event["copy"] == is_copy);
        Message {
            ends: text(&start["message"]).split(['>', '#']).take(2).map(name).collect(),
            label: if is_copy { format!("a duplicate of {kind}") } else { kind },
            sent: time(start),
            ended: end.map_or(f64::INFINITY, time),
            is_lost: end.is_some_and(|end| end["event"] == "dropped"),
        }
    }))
}

/// Asserts that the last tick above `y` has this time, or says `otherwise` if the time is outside of the interval.
fn assert_time(svg: &str, y: f64, time: Option<f64>, otherwise: &str) {
    let ticks = select(svg, "text", r#"anchor="end""#);
    let tick = ticks.iter().rfind(|tick| tick.numbers("y")[0] - 6.0 <= y).expect("a tick").text();
    let decimals = tick.trim_end_matches(" ms").split_once('.').map_or(0, |(_, decimals)| decimals.len());
    assert_eq!(tick, time.map_or(otherwise.to_string(), |time| format!("{time:.decimals$} ms")));
}

fn assert_draws(svg: &str, mut messages: Vec<Message>, (from, to): (f64, f64)) {
    messages.retain(|message| message.sent <= to && message.ended >= from);
    let (arrows, heads) = (select(svg, "polyline", BLUE), select(svg, "polygon", BLUE));
    let labels = select(svg, "text", "matrix");
    let crosses = select(svg, "polyline", r##"stroke="#000000" stroke-width="4""##);
    assert!(!messages.is_empty());
    assert_eq!(arrows.len(), messages.len());
    assert!(labels.len() <= messages.len());

    let lane = |name: &str| select(svg, "text", &format!(">{name}<"))[0].numbers("x")[0];
    let mut labelled = Vec::new();
    for (message, arrow) in messages.iter().zip(arrows) {
        let [start, .., tip] = arrow.points()[..] else { panic!("{arrow:?}") };
        let receiver = lane(&message.ends[1]);
        assert!(start.0 == lane(&message.ends[0]) && start.1 < tip.1, "{message:?}");
        assert_time(svg, start.1, Some(message.sent).filter(|sent| *sent >= from), "earlier");

        let has_head = heads.iter().any(|head| head.points().contains(&tip));
        let has_cross = crosses.iter().any(|cross| cross.points()[0] == (tip.0 - 8.0, tip.1 - 8.0));
        let has_ended = message.ended <= to;
        assert_eq!((has_head, has_cross), (has_ended && !message.is_lost, has_ended && message.is_lost));
        assert_eq!(tip.0 == receiver, has_head, "{message:?}");
        if has_head {
            assert_time(svg, tip.1, Some(message.ended), "");
        }

        let slope = (tip.1 - start.1) / (tip.0 - start.0);
        let across = (0..100).map(|percent| (receiver - start.0) * f64::from(percent) / 100.0);
        let line = Vec::from_iter(across.map(|across| (start.0 + across, start.1 + across * slope)));
        let mut own = labels.iter().filter(|label| label.text().starts_with(&message.label));
        if own.any(|it| receiver == start.0 || are_within(26.0, &it.spine(), &line)) {
            labelled.push(message);
        }
    }

    // Equal messages from one node, or to one, share a label.
    for message in &messages {
        let is_equal =
            |other: &Message| other.label == message.label && other.sent.max(from) == message.sent.max(from);
        let has_same_node = |other: &Message| (0..2).any(|end| other.ends[end] == message.ends[end]);
        assert!(labelled.iter().any(|it| is_equal(it) && has_same_node(it)), "{message:?}");
    }

    let texts = Vec::from_iter(select(svg, "text", "middle").into_iter().map(|it| (it.text(), it.spine())));
    for (place, (text, spine)) in texts.iter().enumerate() {
        let hit = texts[..place].iter().find(|(_, other)| are_within(18.0, spine, other));
        assert_eq!(hit.map(|(other, _)| other), None, "overlaps {text}");
    }
}

/// Runs a command with `--trace`, and returns the file.
fn trace(directory: &Path, command: &str, name: &str) -> Vec<u8> {
    let printed = netsplit_line(directory, &format!("{command} --trace {name}")).text();
    let file = fs::read(directory.join(name)).unwrap_or_else(|_| panic!("{command}: {printed}"));
    fs::remove_file(directory.join(name)).expect("a file");
    file
}

/// Draws an interval, checks its messages, and returns the SVG.
fn checked(directory: &Path, command: &str, interval: &str) -> String {
    let text = |command: &str, name| String::from_utf8(trace(directory, command, name)).expect("UTF-8");
    let time = |text| netsplit::simulation::time::parse_span(text).expect("a time").as_nanos() as f64 / 1e6;
    let (from, to) = interval.split_once("..").expect("an interval");

    println!("{command} --between {interval}");
    let svg = text(&format!("{command} --between {interval}"), "t.svg");
    assert_draws(
        &svg,
        messages(&text(command.trim_end_matches(" --no-states"), "t.jsonl")),
        (time(from), time(to)),
    );
    svg
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn each_message_has_its_arrow_and_a_label_that_overlaps_no_text() {
    let directory = empty_directory("space-time");
    for (run, interval, shown, absent) in [
        ("paxos_ballot", "0s..50ms", "promised", "earlier"),
        ("paxos_ballot", "20ms..20ms", "in flight", "Prepare"),
        ("paxos_ballot --set network.duplication_probability=0.3", "15ms..35ms", "a duplicate of", "lost"),
        ("paxos_ballot --loss 0.3", "0s..50ms", "lost", "a duplicate of"),
        ("paxos_late", "25ms..65ms", "proposer-0 pauses", "n3"),
        ("two_phase_commit_crash", "200ms..390ms", "coordinator crashes", "restart"),
        ("two_phase_commit_crash", "410ms..550ms", "timer: InquiryDue", "coordinator crashes"),
        ("store_stale_read", "100ms..250ms", "a partition blocks", "x = 1)"),
        ("two_phase_commit_transaction", "0s..100ms", "is in doubt", "invoke"),
        ("two_phase_commit_transaction --no-states", "0s..100ms", "Decided(T1, Commit)", "in doubt"),
        ("queue_pause", "0s..550ms", "consumer-0 resumes", "n2"),
    ] {
        let svg = checked(&directory, &format!("run {run}"), interval);
        assert!(svg.contains(shown) && !svg.contains(absent), "{run} {interval}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_long_run_is_drawn_in_part_with_a_warning() {
    let (directory, run) = (empty_directory("space-time-long"), "run queue --set duration=5s");
    let printed = netsplit_line(&directory, &format!("{run} --trace part.svg")).assert_code(0).text();

    let (_, rest) = printed.split_once("shows only --between ").expect("a warning");
    let expected = checked(&directory, run, rest.split_whitespace().next().expect("an interval"));
    assert_eq!(fs::read_to_string(directory.join("part.svg")).expect("a file"), expected);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_refusal_keeps_the_file_and_names_an_interval_that_works() {
    let directory = empty_directory("space-time-refused");
    netsplit_line(&directory, "run paxos_ballot --trace old.svg").assert_code(0);
    let old = fs::read(directory.join("old.svg")).expect("a file");
    for (run, flags, problem) in [
        ("run raft --set duration=3s", "--between 1s..", "the interval has too many events"),
        ("run paxos_ballot", "--between 1h..", "nothing happens in the interval"),
    ] {
        let (status, printed) =
            netsplit_line(&directory, &format!("{run} {flags} --trace old.svg")).code_and_text();
        assert!(status == 2 && printed.contains(problem), "{status:?} {printed}");
        assert_eq!(fs::read(directory.join("old.svg")).expect("a file"), old);
        checked(&directory, run, printed.split_whitespace().last().expect("an interval"));
    }

    for (flags, problem) in [
        ("--between 1s..2s", "--between needs --trace"),
        ("--between 1s..2s --trace t.mmd", "--between needs --trace"),
        ("--no-states --trace t.mmd", "--no-states needs --trace"),
        ("--between 1s..2s --diagram", "cannot be used with"),
        ("--between 2s..1s --trace t.svg", "ends before it begins"),
        ("--between 1s --trace t.svg", "expected FROM..TO"),
    ] {
        let (status, printed) =
            netsplit_line(&directory, &format!("run paxos_ballot {flags}")).code_and_text();
        assert!(status == 2 && printed.contains(problem), "{flags}: {printed}");
    }
}

#[test]
fn a_shrunk_failure_ends_with_its_violation() {
    let directory = empty_directory("space-time-shrunk");
    let printed = netsplit_line(&directory, "sweep zoo/paxos_small_quorum").text();
    let file = printed.split_whitespace().find(|word| word.starts_with("netsplit-failures/"));
    let svg = checked(&directory, &format!("replay {}", file.expect("a failure")), "0s..1h");
    assert!(svg.contains("” is violated"));
}

#[test]
fn each_format_has_the_same_bytes_every_time() {
    let directory = empty_directory("space-time-formats");
    for (name, magic) in [("t.svg", &b"<svg"[..]), ("t.PDF", b"%PDF"), ("t.png", b"\x89PNG")] {
        let [first, second] =
            ["run", "replay"].map(|it| trace(&directory, &format!("{it} store_write"), name));
        assert!(first.starts_with(magic) && first == second, "{name}");
    }
}
