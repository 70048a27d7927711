//! Traces for Perfetto, in the Trace Event Format of Chrome.
//!
//! Each node is a process, with threads for its events, its statuses, its faults, and its operations. A fault of
//! links is shown on their smaller side.
//! Slices of one thread never overlap: Perfetto would cut them, and bind an arrow to the topmost. Messages are arrows between the
//! events that sent and received them; gauges are counters.

use super::super::json::{Field, Json};
use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::faults::fault::smaller_side;
use crate::observe::trace::{Kind, Row, Trace};

/// The length at which an event is drawn, in nanoseconds. In the simulation, events take no time.
const EVENT: u64 = 1_000;

/// The threads of a node. A client has more for operations at the same time.
const EVENTS: usize = 1;
const STATUS: usize = 2;
const FAULTS: usize = 3;
const OPERATIONS: usize = 4;
/// The threads for faults at the same time begin beyond those of all operations that a trace can hold.
const MORE_FAULTS: usize = 1_000_000;
/// The threads for events at the same time, such as a delivery and the messages that it causes.
const MORE_EVENTS: usize = 2_000_000;

/// Assigns the slices of each node to lanes in which they do not overlap. It holds the end of the last slice in each lane.
#[derive(Default)]
struct Lanes(Map<NodeId, Vec<Time>>);

impl Lanes {
    /// Returns the first lane that is free at `begin`, and takes it until `end`.
    fn take(&mut self, node: NodeId, begin: Time, end: Time) -> usize {
        let lanes = self.0.entry(node).or_default();
        let free = lanes.iter().position(|until| *until <= begin).unwrap_or(lanes.len());
        lanes.resize(lanes.len().max(free + 1), end);
        lanes[free] = end;
        free
    }
}

/// One entry of the trace: its phase, as the format calls it, and its fields.
struct Entry<'e> {
    phase: &'e str,
    name: &'e str,
    node: NodeId,
    thread: usize,
    at: Time,
    more: &'e [Field<'e>],
}

pub(super) fn write(trace: &Trace) -> String {
    let mut entries: Vec<String> = Vec::new();
    let mut add = |entry: Entry<'_>| {
        let mut json = Json::default();
        let phase = |json: &mut Json| json.text(entry.phase);
        let name = |json: &mut Json| json.text(entry.name);
        let process = |json: &mut Json| json.plain(entry.node.index() + 1);
        let thread = |json: &mut Json| json.plain(entry.thread);
        let time = |json: &mut Json| json.plain(entry.at.as_nanoseconds() as f64 / 1e3);
        let fields: [Field<'_>; 5] =
            [("ph", &phase), ("name", &name), ("pid", &process), ("tid", &thread), ("ts", &time)];
        json.object(&[&fields[..], entry.more].concat());
        entries.push(json.0);
    };
    let (events, event_threads) = place_events(trace);
    let threads = [(EVENTS, "events"), (STATUS, "status"), (FAULTS, "faults"), (OPERATIONS, "operations")];
    for (node, watched) in trace.nodes.iter().enumerate() {
        let mut named = |what: &str, thread: usize, name: &str| {
            let arguments = |json: &mut Json| json.object(&[("name", &|json| json.text(name))]);
            let (node, at) = (NodeId::new(node), Time::ZERO);
            add(Entry { phase: "M", name: what, node, thread, at, more: &[("args", &arguments)] });
        };
        named("process_name", 0, &watched.name);
        threads.iter().for_each(|(thread, name)| named("thread_name", *thread, name));
        let lanes = events.0.get(&NodeId::new(node)).map_or(0, Vec::len);
        (1..lanes).for_each(|lane| named("thread_name", MORE_EVENTS + lane, "events at the same time"));
    }
    let mut slice = |thread: usize, name: &str, node: NodeId, from: Time, to: Time, text: &str| {
        let length = |json: &mut Json| json.plain((to.as_nanoseconds() - from.as_nanoseconds()) as f64 / 1e3);
        let arguments = |json: &mut Json| json.object(&[("text", &|json| json.text(text))]);
        let more: [Field<'_>; 2] = [("dur", &length), ("args", &arguments)];
        add(Entry { phase: "X", name, node, thread, at: from, more: &more });
    };
    let mut operations = Lanes::default();
    let mut faults = Lanes::default();
    for (index, (row, &thread)) in trace.rows.iter().zip(&event_threads).enumerate() {
        let Row { node, time, .. } = *row;
        let text = trace.text(index);
        let until = trace.until(row);
        let end = end_of_event(time);
        match row.kind {
            Kind::Fired | Kind::Delivered => slice(thread, &trace.kind_of(index), node, time, end, text),
            Kind::Sent => slice(thread, &format!("send {}", trace.kind_of(index)), node, time, end, text),
            Kind::Status if !text.is_empty() => slice(STATUS, text, node, time, until, ""),
            Kind::Invoked => {
                let response = row.end.map_or("no answer by the end", |end| trace.text(end));
                slice(OPERATIONS + operations.take(node, time, until), text, node, time, until, response);
            }
            Kind::Fault if trace.faults[&index].kind().is_some() => {
                for node in trace.faults[&index].links().map_or(vec![node], smaller_side) {
                    let lane = faults.take(node, time, until);
                    let thread = if lane == 0 { FAULTS } else { MORE_FAULTS + lane };
                    slice(thread, &trace.sentence(index, usize::MAX), node, time, until, "");
                }
            }
            _ => {}
        }
    }

    for (number, row) in trace.rows_of(Kind::Delivered) {
        let id = |json: &mut Json| json.plain(number);
        let category = |json: &mut Json| json.text("message");
        let enclosing = |json: &mut Json| json.text("e");
        let more: [Field<'_>; 3] = [("id", &id), ("cat", &category), ("bp", &enclosing)];
        let name = trace.kind_of(number);
        for (phase, index) in [("s", row.of.unwrap_or(number)), ("f", number)] {
            let Row { node, time: at, .. } = trace.rows[index];
            add(Entry { phase, name: &name, node, thread: event_threads[index], at, more: &more });
        }
    }
    for (index, row) in trace.rows_of(Kind::Gauge) {
        let value = |json: &mut Json| json.object(&[("value", &|json| json.plain(row.number))]);
        let (name, more): (_, [Field<'_>; 1]) = (trace.text(index), [("args", &value)]);
        add(Entry { phase: "C", name, node: row.node, thread: 0, at: row.time, more: &more });
    }
    format!("{{\"displayTimeUnit\":\"ms\",\"traceEvents\":[\n{}\n]}}\n", entries.join(",\n"))
}

/// Returns the lanes of all events, and the thread of each row that is one.
fn place_events(trace: &Trace) -> (Lanes, Vec<usize>) {
    let mut lanes = Lanes::default();
    let mut threads = vec![EVENTS; trace.rows.len()];
    for (row, thread) in trace.rows.iter().zip(&mut threads) {
        if let Kind::Fired | Kind::Delivered | Kind::Sent = row.kind
            && let lane @ 1.. = lanes.take(row.node, row.time, end_of_event(row.time))
        {
            *thread = MORE_EVENTS + lane;
        }
    }
    (lanes, threads)
}

fn end_of_event(time: Time) -> Time {
    Time::from_nanoseconds(time.as_nanoseconds().saturating_add(EVENT))
}
