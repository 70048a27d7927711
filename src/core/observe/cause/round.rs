//! Finds one round of the cycle in which a run is stuck.

use super::Lines;
use super::past::Moment;
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::{Map, Set};
use crate::base::time::Duration;
use crate::observe::trace;
use std::ops::Range;

/// An event is part of a cycle if it occurs this often.
const RECURRENCES: usize = 3;
/// The number of last rounds of which one is drawn.
const COMPARED_ROUNDS: usize = 20;
/// The max number of events with one name that are drawn for their own sake.
pub(super) const MAX_ALIKE: usize = 2;

/// The facts that are equal in events that repeat each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Kind {
    /// The kind of the message or timer, or the words of the note.
    pub(super) name: String,
    pub(super) is_lost: bool,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
}

/// A round of a cycle.
pub(super) struct Round {
    /// One line for each kind of event in it. The most telling come first.
    pub(super) lines: Vec<usize>,
    /// The average length of a round.
    pub(super) period: Duration,
}

impl Lines<'_> {
    pub(super) fn kind(&self, line: usize) -> Option<Kind> {
        let row = &self.trace.rows[line];
        let name = match row.kind {
            _ if !self.is_shown(line) => return None,
            trace::Kind::Delivered | trace::Kind::Dropped => self.trace.kind_of(line),
            trace::Kind::Fired => format!("timer {}", self.trace.kind_of(line)),
            trace::Kind::Noted => self.trace.text(line).replace(char::is_numeric, ""),
            trace::Kind::Synced if self.trace.has_changed(line) => "sync".to_string(),
            _ => return None,
        };
        Some(Kind { name, is_lost: row.lost.is_some(), from: self.trace.nodes_of(line)[0], to: row.node })
    }

    /// Returns a late round, given the lines of each kind in the idle end.
    ///
    /// A slow timer sets the pace, preferably at a node that the violation names. The rarest events tell most: frequent ones, such
    /// as heartbeats, also occur in a healthy run.
    pub(super) fn round(&self, idle: &Map<Kind, Vec<usize>>, moment: &Moment<'_>) -> Option<Round> {
        let recurring = || idle.iter().filter(|(_, lines)| lines.len() >= RECURRENCES);
        let has_client = |kind: &Kind| self.trace.is_client(kind.from) || self.trace.is_client(kind.to);
        let (pacer, pace) = recurring().min_by_key(|(kind, lines)| {
            let is_timer = self.trace.rows[lines[0]].kind == trace::Kind::Fired;
            (!is_timer, has_client(kind), !moment.named.contains(&kind.to), lines.len())
        })?;

        // Rounds differ, so it takes the one with the most kinds of events.
        let rounds = pace.windows(2).map(|ends| ends[0]..ends[1]).rev().take(COMPARED_ROUNDS).rev();
        let round = rounds.max_by_key(|round| {
            let kinds = recurring().filter(|(_, lines)| !within(lines, round).is_empty());
            Set::from_iter(kinds.map(|(kind, _)| kind.class())).len()
        })?;

        // Each kind is shown where it first changes a node, or else where it first occurs.
        let changes = |line: &usize| self.trace.has_changed(*line);
        let mut counts: Map<(&str, bool), usize> = Map::new();
        let mut examples = Vec::new();
        for (kind, lines) in recurring() {
            *counts.entry(kind.class()).or_default() += lines.len();
            let lines = within(lines, &round);
            examples
                .extend(lines.iter().find(|line| changes(line)).or(lines.first()).map(|line| (*line, kind)));
        }
        let is_at_pacer = |kind: &Kind| [kind.from, kind.to].contains(&pacer.to);
        examples.cold_sort_by_key(|(line, kind)| (!is_at_pacer(kind), !changes(line), *line));

        // Each message or timer comes once before it comes for other nodes, and then only for a few.
        let mut seen: Map<(&str, bool), usize> = Map::new();
        let mut ranked = Vec::new();
        for (line, kind) in examples {
            let count = seen.entry(kind.class()).or_default();
            *count += 1;
            if *count <= MAX_ALIKE {
                let place = *count + usize::from(has_client(kind));
                ranked.push((line != round.start, place, counts[&kind.class()], line));
            }
        }
        ranked.cold_sort();

        let length = self.trace.rows[pace[pace.len() - 1]].time - self.trace.rows[pace[0]].time;
        let lines = ranked.into_iter().map(|(.., line)| line).collect();
        Some(Round { lines, period: length / (pace.len() as u32 - 1) })
    }
}

impl Kind {
    /// Returns what it has in common with the same event at other nodes.
    fn class(&self) -> (&str, bool) {
        (&self.name, self.is_lost)
    }
}

/// Returns those of some sorted lines that are in a range.
fn within<'l>(lines: &'l [usize], range: &Range<usize>) -> &'l [usize] {
    &lines[lines.partition_point(|line| *line < range.start)..lines.partition_point(|line| *line < range.end)]
}
