//! Sequence diagrams for Mermaid.

use super::super::recording::{Kind, Recording, shortened};
use std::fmt::Write;

/// Longer messages are shortened.
const LONGEST: usize = 60;

pub(super) fn write(recording: &Recording) -> String {
    let mut out = "sequenceDiagram\n".to_string();
    for (node, watched) in recording.nodes.iter().enumerate() {
        let kind = if watched.is_client { "actor" } else { "participant" };
        let _ = writeln!(out, "    {kind} n{node} as {}", escaped(&watched.name));
    }
    for (place, row) in recording.rows.iter().enumerate() {
        let text = recording.text_of(row);
        let _ = match (row.kind, row.of) {
            (Kind::Delivered | Kind::Dropped, Some(of)) => {
                let sent = recording.rows[of];
                let arrow = if row.kind == Kind::Delivered { "->>" } else { "-x" };
                let message = escaped(&shortened(recording.text_of(&sent), LONGEST));
                writeln!(out, "    {}{arrow}{}: {message}", sent.node, row.node)
            }
            (Kind::Fired, _) => writeln!(out, "    Note over {}: timer {}", row.node, escaped(text)),
            (Kind::Noted, _) => writeln!(out, "    Note over {}: {}", row.node, escaped(text)),
            (Kind::Fault, _) => {
                let last = recording.nodes.len().saturating_sub(1);
                writeln!(
                    out,
                    "    Note over n0,n{last}: {} at {}",
                    escaped(&recording.fault_at(place)),
                    row.time
                )
            }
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
            '#' | ';' | '<' => {
                let _ = write!(escaped, "#{};", character as u32);
            }
            '\n' => escaped.push(' '),
            _ => escaped.push(character),
        }
    }
    escaped
}
