//! The oracle of reports. The faulty step of an injected bug is the first event that differs between two runs of a case, one with the bug
//! and one without. A report must draw it, with all its changes. `benches/mutants` and the tests of the zoo share this file.

use netsplit::observe::record::{Observer, Record, What, kind_of};
use netsplit::simulation::NodeId;
use netsplit::simulation::time::Time;
use std::collections::BTreeMap;
use std::fmt::Debug;

/// A run that never makes progress has many more.
const MAX_EVENTS: usize = 5_000;
const DURABLE: &str = "durable";

#[derive(Clone, Debug, PartialEq)]
pub struct Event {
    time: Time,
    /// The words that its row must have.
    words: Vec<String>,
    /// Its messages, timers, writes and responses, and the lines of the state that it removes or adds.
    effects: Vec<String>,
    /// The fields of the state that it changes.
    fields: Vec<String>,
}

/// An observer that keeps the events of a run.
#[derive(Clone, Default)]
pub struct Events {
    all: Vec<Event>,
    names: Vec<String>,
    states: BTreeMap<NodeId, String>,
}

impl Observer for Events {
    fn observe(&mut self, Record { time, what }: Record<'_>) {
        if self.all.len() > MAX_EVENTS {
            return;
        }

        let name = |node: NodeId| self.names[node.index()].clone();
        let words = match what {
            What::Added { name, .. } => return self.names.push(name.to_string()),
            What::Started { node } => vec![name(node), "starts".to_string()],
            What::Delivered { address, message, .. } | What::Dropped { address, message, .. } => {
                vec![name(address.to), name(address.from), kind_of(message)]
            }
            What::Fired { node, .. } => vec![name(node), "fires".to_string()],
            What::Synced { node } => vec![name(node), DURABLE.to_string()],
            What::Fault { .. } => Vec::new(),
            What::State { node, state, .. } => return self.add_state(node, state),
            What::Sent { .. } | What::Set { .. } | What::Syncing { .. } | What::Responded { .. } => {
                return self.all.last_mut().into_iter().for_each(|it| it.effects.push(format!("{what:?}")));
            }
            _ => return,
        };
        self.all.push(Event { time, words, effects: Vec::new(), fields: Vec::new() });
    }

    fn wants_states(&self) -> bool {
        true
    }
}

impl Events {
    /// Whole states always differ, since they contain the switch of the bug. So only their changes are kept.
    fn add_state(&mut self, node: NodeId, state: &dyn Debug) {
        let new = format!("{state:#?}");
        let (Some(old), Some(event)) = (self.states.insert(node, new.clone()), self.all.last_mut()) else {
            return;
        };

        let old = fields(&old);
        for (name, value) in fields(&new) {
            let Some(before) = old.get(name).filter(|before| **before != value) else { continue };
            let differs = |line: &&&str| before.contains(line) != value.contains(line);
            event.effects.extend(before.iter().chain(&value).filter(differs).map(|line| line.to_string()));
            event.fields.push(name.to_string());
        }
    }

    /// Returns the first event that the `correct` run does not have in the same way.
    pub fn faulty_step(&self, correct: &Events) -> Option<&Event> {
        let first = self.all.iter().zip(&correct.all).position(|(own, other)| own != other);
        let mut earlier = self.all.get(..=first.unwrap_or(correct.all.len()))?.iter().rev();
        let mut step = earlier.next()?;

        // A sync that changes nothing only sends what the event before it has left to do.
        while step.words.last().is_some_and(|verb| verb == DURABLE) && step.fields.is_empty() {
            let begins_sync = |it: &&Event| it.effects.iter().any(|effect| effect.starts_with("Syncing"));
            step = earlier.by_ref().filter(begins_sync).find(|it| it.words.first() == step.words.first())?;
        }
        Some(step)
    }
}

/// Returns the lines of each field of a struct that is printed with `{:#?}`.
fn fields(state: &str) -> BTreeMap<&str, Vec<&str>> {
    let mut fields: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    let mut name = "";
    for line in state.lines() {
        let start = line.strip_prefix("    ").and_then(|rest| rest.split_once(": "));
        if let Some((first, _)) = start.filter(|(first, _)| !first.contains(' ')) {
            name = first;
        }
        fields.entry(name).or_default().push(line);
    }
    fields
}

impl Event {
    /// Says how a report fails to show this event.
    pub fn check(&self, report: &str) -> Result<(), String> {
        let event = format!("{} at {}", self.words.join(" "), self.time);
        let has_words = |row: &String| self.words.iter().all(|word| row.contains(word));
        let rows = Vec::from_iter(rows_at(report, self.time).into_iter().filter(has_words));
        if rows.is_empty() {
            return Err(format!("no row for {event}"));
        }

        let is_whole = |row: &String| !row.contains("...") && self.fields.iter().all(|it| row.contains(it));
        if rows.iter().any(is_whole) { Ok(()) } else { Err(format!("not all changes of {event}")) }
    }
}

/// Returns the rows of a report at a time, each with its further lines.
fn rows_at(report: &str, time: Time) -> Vec<String> {
    let nanoseconds = time.as_nanoseconds();
    let exact = format!("{}.{:09}", nanoseconds / 1_000_000_000, nanoseconds % 1_000_000_000);

    let mut rows: Vec<String> = Vec::new();
    let mut is_wanted = false;
    for line in report.lines() {
        let first = line.split_whitespace().find(|word| !word.starts_with('#')).unwrap_or_default();
        let clock =
            first.strip_suffix('s').filter(|it| it.parse::<f64>().is_ok() && line.contains(['|', '*', '@']));
        if clock.is_some() || !line.starts_with("     ") {
            is_wanted = clock.is_some_and(|clock| exact.starts_with(clock));
            if is_wanted {
                rows.push(String::new());
            }
        }
        if is_wanted && let Some(row) = rows.last_mut() {
            *row += line;
        }
    }
    rows
}
