//! Folds the events that repeat earlier ones without a new effect.
//!
//! Events are alike if they have the same [`Class`]. The first of each class is drawn. While there is room, the last one follows, then the
//! second, the last but one, and so on. So a short run is drawn whole, apart from its routine.

use super::Lines;
use crate::base::names::role_of;
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::{LargeMap, LargeSet, Map, Set};
use crate::observe::state::Trend;
use crate::observe::trace::{Kind, Message};
use std::cmp::Reverse;

/// A diagram always has room for so many rows, each of which may have a whole broadcast.
const MIN_ROWS: usize = 20;
/// A class with more distinct lines is routine, and only its first and its last line are drawn.
const ROUTINE: usize = 8;

/// The lines that a diagram is about.
pub(super) struct Relevant {
    pub(super) all: LargeSet<usize>,
    /// These are never folded.
    pub(super) needed: Set<usize>,
    /// These are only like those with the same text.
    pub(super) topical: LargeSet<usize>,
    /// The max number of further lines to draw.
    pub(super) max: usize,
}

pub(super) struct Folded {
    pub(super) drawn: Set<usize>,
    /// The number of later lines that a drawn one stands for.
    pub(super) alike: Map<usize, usize>,
    /// The last line that is needed, or the first of its class.
    pub(super) last_news: Option<usize>,
}

/// An event without its values, and with roles in place of nodes.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Class<'t> {
    roles: Vec<&'t str>,
    name: String,
    is_topical: bool,
    arrival: Arrival,
    changes: Vec<(String, Trend)>,
    /// The kinds of the messages that it sends.
    sends: Set<String>,
}

/// The ways in which a message is not simply delivered.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
struct Arrival {
    is_lost: bool,
    is_late: bool,
    is_copy: bool,
    /// Whether its receiver has had an equal one from the same sender.
    is_repeated: bool,
}

impl Lines<'_> {
    pub(super) fn fold(&self, relevant: &Relevant, is_opaque: &dyn Fn(NodeId) -> bool) -> Folded {
        let classes = self.classes(relevant, is_opaque);

        let mut ranked = Vec::new();
        for members in &classes {
            let distinct = self.distinct(members);
            for (place, line) in distinct.iter().enumerate() {
                let from_end = distinct.len() - 1 - place;
                let rank = (2 * place).min(2 * from_end + 1);
                if rank < 2 || distinct.len() <= ROUTINE {
                    // Small classes come first, since a rare event tells more when it occurs again.
                    let size = if rank == 0 { 0 } else { distinct.len() };
                    ranked.push((rank, size, Reverse(*line)));
                }
            }
        }
        ranked.cold_sort();

        // There is room for the first line of each class, and a quarter as many others.
        let room = relevant.needed.len() + (classes.len() * 5 / 4).min(relevant.max);
        let mut drawn = relevant.needed.clone();
        for (.., Reverse(line)) in ranked {
            if drawn.len() >= room && self.rows(&drawn).len() >= MIN_ROWS {
                break;
            }
            drawn.insert(line);
        }

        let mut alike = Map::new();
        for run in classes.iter().flat_map(|members| members.chunk_by(|_, next| !drawn.contains(next))) {
            if run.len() > 1 && drawn.contains(&run[0]) {
                alike.insert(run[0], run.len() - 1);
            }
        }

        let last_news = classes.iter().map(|members| members[0]).chain(relevant.needed.iter().copied()).max();
        Folded { drawn, alike, last_news }
    }

    /// Returns the lines of each class.
    fn classes(&self, relevant: &Relevant, is_opaque: &dyn Fn(NodeId) -> bool) -> Vec<Vec<usize>> {
        let trace = self.trace;
        let mut sends = self.sends();
        let mut received = LargeSet::new();

        let mut classes: LargeMap<Class<'_>, Vec<usize>> = LargeMap::new();
        for &line in &relevant.all {
            let is_topical = relevant.topical.contains(&line);
            let name = match trace.rows[line].kind {
                _ if is_topical => trace.text(line).to_string(),
                Kind::Fault | Kind::Noted => trace.sentence(line, usize::MAX).replace(char::is_numeric, ""),
                Kind::Synced => String::new(),
                _ => trace.kind_of(line),
            };
            let arrival = |Message { address, text, is_copy, sent, lost, .. }| match lost {
                Some(_) => Arrival { is_lost: true, ..Arrival::default() },
                None => Arrival {
                    is_lost: false,
                    is_late: trace.rows[line].time.since(trace.rows[sent].time) > trace.late(),
                    is_copy,
                    is_repeated: !received.insert((address.from, address.to, text)),
                },
            };
            let handler = self.handler(line).filter(|node| !is_opaque(*node));

            let class = Class {
                roles: trace.nodes_of(line).iter().map(|it| role_of(&trace.nodes[it.index()].name)).collect(),
                name,
                is_topical,
                arrival: trace.fate(line).map(arrival).unwrap_or_default(),
                changes: handler.map(|node| trace.trends(node, line)).unwrap_or_default(),
                sends: sends.remove(&line).unwrap_or_default(),
            };
            classes.entry(class).or_default().push(line);
        }
        classes.values().cloned().collect()
    }

    /// Returns the kinds of the messages that each event sends, at once or after its sync.
    fn sends(&self) -> LargeMap<usize, Set<String>> {
        let mut sends: LargeMap<usize, Set<String>> = LargeMap::new();
        for (line, _) in self.trace.rows_of(Kind::Sent).filter(|(line, _)| !self.trace.is_minor(*line)) {
            sends.entry(self.trace.origin(line)).or_default().insert(self.trace.kind_of(line));
        }
        sends
    }

    /// Leaves out the lines that would only repeat the row of an earlier one, however much room there is.
    fn distinct(&self, lines: &[usize]) -> Vec<usize> {
        let trace = self.trace;
        let mut seen = LargeSet::new();
        let is_new = |line: &usize| {
            let node = trace.rows[*line].node;
            let states = (trace.state_before(node, *line), trace.state_after(node, *line));
            let change = if trace.has_changed(*line) { states } else { (None, None) };
            seen.insert((trace.nodes_of(*line), trace.text(*line), change))
        };
        lines.iter().copied().filter(is_new).collect()
    }
}
