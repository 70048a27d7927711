//! Traces for Perfetto, in the Trace Event Format of Chrome.
//!
//! Each node is a process, with threads for its events, its statuses, its faults, and its operations. A fault of
//! links is shown on their smaller side.
//! Slices of one thread never overlap, or Perfetto would cut them. Messages are arrows between the events that
//! sent and received them; gauges are counters.

use super::super::json::{Field, Json};
use super::super::recording::{Kind, Recording, Row};
use super::kind;
use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::faults::fault::smaller_side;

/// The maximum length at which an event is drawn, in nanoseconds. In the simulation, events take no time.
const EVENT: u64 = 1_000;

/// The threads of a node. A client has more for operations at the same time.
const EVENTS: usize = 1;
const STATUS: usize = 2;
const FAULTS: usize = 3;
const OPERATIONS: usize = 4;
/// The threads for faults at the same time begin beyond those of all operations that a recording can hold.
const MORE_FAULTS: usize = 1_000_000;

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

pub(super) fn write(recording: &Recording) -> String {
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
    let threads = [(EVENTS, "events"), (STATUS, "status"), (FAULTS, "faults"), (OPERATIONS, "operations")];
    for (node, watched) in recording.nodes.iter().enumerate() {
        let mut named = |what: &str, thread: usize, name: &str| {
            let arguments = |json: &mut Json| json.object(&[("name", &|json| json.text(name))]);
            let (node, at) = (NodeId::new(node), Time::ZERO);
            add(Entry { phase: "M", name: what, node, thread, at, more: &[("args", &arguments)] });
        };
        named("process_name", 0, &watched.name);
        threads.iter().for_each(|(thread, name)| named("thread_name", *thread, name));
    }
    let mut slice = |thread: usize, name: &str, node: NodeId, from: Time, to: Time, text: &str| {
        let length = |json: &mut Json| json.plain((to.as_nanoseconds() - from.as_nanoseconds()) as f64 / 1e3);
        let arguments = |json: &mut Json| json.object(&[("text", &|json| json.text(text))]);
        let more: [Field<'_>; 2] = [("dur", &length), ("args", &arguments)];
        add(Entry { phase: "X", name, node, thread, at: from, more: &more });
    };
    // The statuses that last.
    let mut lasting: Map<NodeId, Row> = Map::new();
    let mut operations = Lanes::default();
    for (row, end) in recording.rows.iter().zip(ends(recording)) {
        let text = recording.text_of(row);
        match (row.kind, row.of) {
            (Kind::Fired, _) => slice(EVENTS, &kind(text), row.node, row.time, end, text),
            (Kind::Delivered, Some(of)) => {
                let message = recording.text_of(&recording.rows[of]);
                slice(EVENTS, &kind(message), row.node, row.time, end, message);
            }
            (Kind::Sent, _) => slice(EVENTS, &format!("send {}", kind(text)), row.node, row.time, end, text),
            (Kind::Responded, Some(of)) => {
                let begin = recording.rows[of].time;
                let free = operations.take(row.node, begin, row.time);
                let operation = recording.text_of(&recording.rows[of]);
                slice(OPERATIONS + free, operation, row.node, begin, row.time, text);
            }
            (Kind::Status, _) => {
                if let Some(before) = lasting.remove(&row.node) {
                    slice(STATUS, recording.text_of(&before), row.node, before.time, row.time, "");
                }
                if !text.is_empty() {
                    lasting.insert(row.node, *row);
                }
            }
            _ => {}
        }
    }
    for row in lasting.into_values() {
        slice(STATUS, recording.text_of(&row), row.node, row.time, recording.end, "");
    }

    let mut faults = Lanes::default();
    for (row, recorded) in recording.faults.iter().filter(|(_, it)| it.fault.kind().is_some()) {
        let (name, row) = (recording.fault_at(*row), &recording.rows[*row]);
        let end = recorded.end.map_or(recording.end, |end| recording.rows[end].time).max(row.time);
        let links = recorded.fault.links();
        for node in links.map_or(vec![row.node], smaller_side) {
            let thread = match faults.take(node, row.time, end) {
                0 => FAULTS,
                lane => MORE_FAULTS + lane,
            };
            slice(thread, &name, node, row.time, end, "");
        }
    }

    for (number, fate) in recording.fates().enumerate().filter(|(_, fate)| fate.lost.is_none()) {
        let id = |json: &mut Json| json.plain(number);
        let category = |json: &mut Json| json.text("message");
        let enclosing = |json: &mut Json| json.text("e");
        let more: [Field<'_>; 3] = [("id", &id), ("cat", &category), ("bp", &enclosing)];
        let (name, address) = (kind(fate.text), fate.address);
        for (phase, node, at) in [("s", address.from, fate.sent), ("f", address.to, fate.ended)] {
            add(Entry { phase, name: &name, node, thread: EVENTS, at, more: &more });
        }
    }
    for row in recording.rows.iter().filter(|row| row.kind == Kind::Gauge) {
        let value = |json: &mut Json| json.object(&[("value", &|json| json.plain(row.number))]);
        let (name, more): (_, [Field<'_>; 1]) = (recording.text_of(row), [("args", &value)]);
        add(Entry { phase: "C", name, node: row.node, thread: 0, at: row.time, more: &more });
    }
    format!("{{\"displayTimeUnit\":\"ms\",\"traceEvents\":[\n{}\n]}}\n", entries.join(",\n"))
}

/// Returns when the slice of each row ends: before the next event of its node.
fn ends(recording: &Recording) -> Vec<Time> {
    let never = Time::MAX;
    // For each node, the times of the current event and of the next. Rows of equal time belong to one event.
    let mut next: Vec<(Time, Time)> = vec![(never, never); recording.nodes.len()];
    let end = |row: &Row| {
        let next = &mut next[row.node.index()];
        if row.time < next.0 {
            *next = (row.time, next.0);
        }
        next.1.min(Time::from_nanoseconds(row.time.as_nanoseconds().saturating_add(EVENT)))
    };
    let mut ends: Vec<Time> = recording.rows.iter().rev().map(end).collect();
    ends.reverse();
    ends
}
