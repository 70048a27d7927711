//! Sequence diagrams for Mermaid.

use crate::observe::trace::{Kind, Trace, shortened};
use std::fmt::Write;

/// Longer messages are shortened.
const LONGEST: usize = 60;

pub(super) fn write(trace: &Trace) -> String {
    let mut out = "sequenceDiagram\n".to_string();
    for (node, watched) in trace.nodes.iter().enumerate() {
        let kind = if watched.is_client { "actor" } else { "participant" };
        let _ = writeln!(out, "    {kind} n{node} as {}", escaped(&watched.name));
    }
    let last = trace.nodes.len().saturating_sub(1);
    for (index, row) in trace.rows.iter().enumerate() {
        let sentence = || escaped(&trace.sentence(index, usize::MAX));
        let _ = match (row.kind, trace.fate(index)) {
            (_, Some(message)) => {
                let arrow = if message.lost.is_some() { "-x" } else { "->>" };
                let text = escaped(&shortened(message.text, LONGEST));
                writeln!(out, "    {}{arrow}{}: {text}", message.address.from, row.node)
            }
            (Kind::Fired | Kind::Noted, _) => writeln!(out, "    Note over {}: {}", row.node, sentence()),
            (Kind::Fault, _) => writeln!(out, "    Note over n0,n{last}: {} at {}", sentence(), row.time),
            _ => Ok(()),
        };
    }
    out
}

/// Escapes the characters that end a text or begin a comment.
fn escaped(text: &str) -> String {
    let mut escaped = String::new();
    for character in text.chars() {
        match character {
            '#' | ';' | '<' => _ = write!(escaped, "#{};", character as u32),
            '\n' => escaped.push(' '),
            _ => escaped.push(character),
        }
    }
    escaped
}
