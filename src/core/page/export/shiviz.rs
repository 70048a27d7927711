//! Logs with vector clocks for ShiViz.

use super::super::json::Json;
use super::super::recording::{Kind, Recording};
use crate::base::sorted::Map;
use std::fmt::Write;

/// The first line of the log: how to read the rest.
const PATTERN: &str = r#"(?<event>.*)\n(?<host>.*?) (?<clock>{".*})"#;

pub(super) fn write(recording: &Recording) -> String {
    let mut out = format!("{PATTERN}\n\n");
    let mut clocks: Vec<Map<usize, u64>> = vec![Map::new(); recording.nodes.len()];
    let mut sent: Map<usize, Map<usize, u64>> = Map::new();
    for (place, row) in recording.rows.iter().enumerate() {
        let node = row.node.index();
        let text = recording.text_of(row);
        let event = match (row.kind, row.of) {
            (Kind::Started, _) => "starts".to_string(),
            (Kind::Sent, Some(to)) => format!("to {}: {text}", recording.nodes[to].name),
            (Kind::Delivered, Some(of)) => {
                let message = recording.rows[of];
                let from = &recording.nodes[message.node.index()].name;
                for (other, time) in sent.get(&of).into_iter().flatten() {
                    let known = clocks[node].entry(*other).or_default();
                    *known = (*known).max(*time);
                }
                format!("from {from}: {}", recording.text_of(&message))
            }
            (Kind::Fired, _) => format!("timer {text}"),
            (Kind::Synced, _) => "writes are durable".to_string(),
            (Kind::Fault, _) => recording.fault_at(place),
            (Kind::Noted | Kind::Invoked | Kind::Responded, _) => text.to_string(),
            _ => continue,
        };
        *clocks[node].entry(node).or_default() += 1;
        if row.kind == Kind::Sent {
            sent.insert(place, clocks[node].clone());
        }
        let clock = clocks[node].iter().map(|(node, time)| {
            let mut json = Json::default();
            json.text(&recording.nodes[*node].name);
            format!("{}:{time}", json.0)
        });
        let clock: Vec<String> = clock.collect();
        let (event, name) = (event.replace('\n', " "), &recording.nodes[node].name);
        let _ = writeln!(out, "{} {event}\n{name} {{{}}}", row.time, clock.join(","));
    }
    out
}
