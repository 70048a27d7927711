//! Logs with vector clocks for ShiViz.

use super::super::json::Json;
use crate::base::sorted::Map;
use crate::observe::trace::{Kind, Trace};
use std::fmt::Write;

/// The first line of the log: how to read the rest.
const PATTERN: &str = r#"(?<event>.*)\n(?<host>.*?) (?<clock>{".*})"#;

pub(super) fn write(trace: &Trace) -> String {
    let mut out = format!("{PATTERN}\n\n");
    let mut clocks: Vec<Map<usize, u64>> = vec![Map::new(); trace.nodes.len()];
    let mut sent: Map<usize, Map<usize, u64>> = Map::new();
    for (place, row) in trace.rows.iter().enumerate() {
        let node = row.node.index();
        match (row.kind, row.of) {
            (Kind::Delivered, Some(of)) => {
                for (other, time) in &sent[&of] {
                    let known = clocks[node].entry(*other).or_default();
                    *known = (*known).max(*time);
                }
            }
            (Kind::Started | Kind::Fired | Kind::Synced | Kind::Fault, _) => {}
            (Kind::Sent | Kind::Noted | Kind::Invoked | Kind::Responded, _) => {}
            _ => continue,
        }
        *clocks[node].entry(node).or_default() += 1;
        if row.kind == Kind::Sent {
            sent.insert(place, clocks[node].clone());
        }
        let clock = clocks[node].iter().map(|(node, time)| {
            let mut json = Json::default();
            json.text(&trace.nodes[*node].name);
            format!("{}:{time}", json.0)
        });
        let clock: Vec<String> = clock.collect();
        let event = trace.sentence(place, usize::MAX).replace('\n', " ");
        let name = &trace.nodes[node].name;
        let _ = writeln!(out, "{} {event}\n{name} {{{}}}", row.time, clock.join(","));
    }
    out
}
