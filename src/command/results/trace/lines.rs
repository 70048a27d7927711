//! Traces with a line of JSON for each event, which are written during the run.

use crate::system::output::PartialFile;
use anyhow::Result;
use netsplit::internal::mask::masked;
use netsplit::observe::record::{Observer, Record, What, kind_of, text_up_to};
use netsplit::simulation::Names;
use serde_json::json;
use std::cell::RefCell;
use std::io::{self, Write};
use std::rc::Rc;

/// An unfinished trace file, shared between the observer and the command.
#[derive(Clone)]
pub(super) struct Lines(Rc<RefCell<Inner>>);

struct Inner {
    file: PartialFile,
    names: Option<Names>,
    /// The first write error. Nothing is written after it.
    failed: Option<io::Error>,
}

impl Lines {
    pub(super) fn new(file: PartialFile, names: Option<Names>) -> Lines {
        Lines(Rc::new(RefCell::new(Inner { file, names, failed: None })))
    }

    /// Moves the finished file to its path.
    pub(super) fn finish(&self) -> Result<()> {
        let mut inner = self.0.borrow_mut();
        let written = inner.failed.take().map_or(Ok(()), Err);
        inner.file.finish_with(|_| written)
    }
}

impl Observer for Lines {
    fn wants_logs(&self) -> bool {
        true
    }

    fn wants_states(&self) -> bool {
        true
    }

    fn observe(&mut self, record: Record<'_>) {
        let mut inner = self.0.borrow_mut();
        let line = line(record, inner.names.as_ref());
        if inner.failed.is_none()
            && let Err(error) = writeln!(inner.file.writer, "{}", masked(&line))
        {
            inner.failed = Some(error);
        }
    }
}

/// A node's state is written after each of its events, up to this length.
const LONGEST_STATE: usize = 4_096;

fn line(record: Record<'_>, names: Option<&Names>) -> String {
    // A long run has millions of events, and a map for each would take most of the time.
    macro_rules! fields {
        ($event:literal, $($name:literal: $value:expr),+) => {
            format!(concat!("\"event\":\"", $event, "\"", $(",\"", $name, "\":{}"),+), $(json!($value)),+)
        };
    }
    let fields = match record.what {
        What::Added { node, name, client } => {
            fields!("added", "node": node, "name": name, "client": client)
        }
        What::Started { node } => fields!("started", "node": node),
        What::Sent { address, message } => {
            fields!("sent", "message": address.to_string(), "kind": kind_of(message), "text": format!("{message:?}"))
        }
        What::Duplicated { address } => fields!("duplicated", "message": address.to_string()),
        What::Dropped { address, copy, reason, .. } => {
            let reason = format!("{reason:?}").to_lowercase();
            fields!("dropped", "message": address.to_string(), "copy": copy, "reason": reason)
        }
        What::Delivered { address, copy, .. } => {
            fields!("delivered", "message": address.to_string(), "copy": copy)
        }
        What::Fired { node, timer } => fields!("fired", "node": node, "timer": format!("{timer:?}")),
        What::Syncing { node, writes } => fields!("syncing", "node": node, "writes": writes),
        What::Synced { node } => fields!("synced", "node": node),
        What::Fault { fault, lost_writes, lost_state } => {
            fields!("fault", "fault": fault, "text": fault.to_string(), "lost_writes": lost_writes, "lost_state": lost_state)
        }
        What::Waits { node } => fields!("waits", "node": node),
        What::Misled { node, by_timer } => fields!("misled", "node": node, "by_timer": by_timer),
        What::Slowed { address } => fields!("slowed", "message": address.to_string()),
        What::Set { node, timer, after } => {
            fields!("set", "node": node, "timer": format!("{timer:?}"), "after": after.as_nanos() as u64)
        }
        What::State { node, state, status } => {
            fields!("state", "node": node, "state": text_up_to(state, LONGEST_STATE), "status": status.map(|status| &status.text))
        }
        What::Drew { node, count } => fields!("drew", "node": node, "count": count),
        What::Noted { node, text } => fields!("noted", "node": node, "text": text),
        What::Gauge { node, name, value } => {
            fields!("gauge", "node": node, "name": name, "value": value)
        }
        What::Invoked { client, operation, value } => {
            fields!("invoked", "client": client, "operation": operation, "value": format!("{value:?}"))
        }
        What::Responded { client, operation, outcome, value } => {
            fields!("responded", "client": client, "operation": operation, "outcome": outcome, "value": format!("{value:?}"))
        }
    };
    let named = names.and_then(|names| names.scope(|| subject(record.what)));
    let named = named.map(|named| format!(",\"named\":{}", json!(named))).unwrap_or_default();
    format!("{{{fields}{named},\"nanoseconds\":{}}}", record.time.as_nanoseconds())
}

/// Returns the node, the message or the fault of an event. For programs, the field `named` repeats it with names for the ids.
fn subject(what: What<'_>) -> Option<String> {
    Some(match what {
        What::Added { .. } => return None,
        What::Fault { fault, .. } => fault.to_string(),
        What::Sent { address, .. }
        | What::Duplicated { address }
        | What::Dropped { address, .. }
        | What::Delivered { address, .. }
        | What::Slowed { address } => address.to_string(),
        What::Invoked { client, .. } | What::Responded { client, .. } => client.to_string(),
        What::Started { node }
        | What::Fired { node, .. }
        | What::Syncing { node, .. }
        | What::Synced { node }
        | What::Waits { node }
        | What::Misled { node, .. }
        | What::Set { node, .. }
        | What::State { node, .. }
        | What::Drew { node, .. }
        | What::Noted { node, .. }
        | What::Gauge { node, .. } => node.to_string(),
    })
}
