//! The JSON of the cause with which the page of a failure opens.

use super::json::Json;
use super::recording::Recording;
use crate::observe::cause::CausalHistory;
use crate::observe::diagram::{Row, Shape};

impl Recording {
    pub(super) fn write_cause(&self, json: &mut Json) {
        let Some(CausalHistory { check, ids, steps, diagram, waiting, moment, fields, case, .. }) =
            &self.cause
        else {
            return json.plain("null");
        };
        let events = &self.trace.events;
        json.object(&[
            ("check", &|json| json.text(check)),
            ("ids", &|json| json.list(ids, |json, (id, name)| json.list([&**id, name], Json::text))),
            ("steps", &|json| json.text(steps)),
            ("lanes", &|json| json.list(&diagram.lanes, |json, name| json.text(name))),
            ("hasNumbers", &|json| json.plain(diagram.has_numbers)),
            ("numbered", &|json| json.list(if diagram.has_numbers { &events[..] } else { &[] }, Json::plain)),
            ("rows", &|json| {
                let rows = diagram.rows.iter().zip(diagram.clocks());
                json.list(rows, |json, (row, clock)| write_row(json, row, &clock, events));
            }),
            ("footnote", &|json| json.text(diagram.footnote.as_deref().unwrap_or_default())),
            ("waiting", &|json| json.text(waiting.as_deref().unwrap_or_default())),
            ("moment", &|json| json.text(moment)),
            ("fields", &|json| {
                json.list(fields, |json, (node, all)| json.list([&**node, &all.join(", ")], Json::text))
            }),
            ("case", &|json| json.list(case, |json, line| json.text(line))),
        ]);
    }
}

fn write_row(json: &mut Json, row: &Row, clock: &str, events: &[usize]) {
    let (kind, ends) = match &row.shape {
        Shape::Arrows { ends, is_lost, .. } => (if *is_lost { "lost" } else { "message" }, ends.clone()),
        Shape::Point(lane) => ("local", vec![(*lane, *lane)]),
        Shape::Fault => ("fault", Vec::new()),
    };
    // The recording of a scenario ends before its liveness phases.
    let recorded = || row.events.iter().filter_map(|number| events.get((*number as usize).checked_sub(1)?));
    json.object(&[
        ("kind", &|json| json.text(kind)),
        ("clock", &|json| json.text(clock)),
        ("ends", &|json| json.list(&ends, |json, (from, to)| json.list([from, to], Json::plain))),
        ("text", &|json| json.text(&row.text)),
        ("changes", &|json| json.text(&row.changes.join(", "))),
        ("rows", &|json| json.list(recorded(), Json::plain)),
    ]);
}
