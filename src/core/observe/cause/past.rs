//! Selects the lines that led to a moment.

use super::Lines;
use super::decisive::{Decisive, in_turns};
use super::subject::Topic;
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::{Map, Set};
use crate::faults::fault::{Edit, FaultPlan};
use crate::observe::diagram::Diagram;
use crate::observe::record::DropReason;
use crate::observe::state::Change;
use crate::observe::trace::Kind;
use std::ops::RangeInclusive;

/// The max number of faults and repairs that are drawn although no case lists them. Further ones make a diagram longer.
pub(super) const MAX_UNLISTED: usize = 4;
/// The most lines whose changes are compared with each other.
pub(super) const COMPARED: usize = 2_000;

/// The max number of messages that are drawn only because they have a value of the violation.
const TOPICAL: usize = 6;
/// The max number of notes of async nodes that come before other events.
const NOTES: usize = 5;

/// The priority of a line if not all lines fit. Among equal ones, the latest comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
    /// An event of the moment that is drawn, or a message that an edit dropped.
    First,
    /// A fault. [`Lines::faults`] chooses among them.
    Fault,
    /// A note. Notes take turns with the next two weights, and with the lines that are [`Decisive`].
    Note,
    /// The last event and the last message that changed an involved node, and the event that led to the message.
    Second,
    /// Another event that changed something, or that led to such an event.
    Third,
    /// A message that was lost.
    Fourth,
}

/// The moment of a violation.
pub(crate) struct Moment<'m> {
    pub(crate) topic: &'m Topic<'m>,
    /// The nodes that the violation names. Each gets a lane.
    pub(crate) named: Set<NodeId>,
    /// The faults and edits of the run, if it is a case so small that all are drawn.
    pub(crate) plan: FaultPlan,
    pub(crate) edits: &'m [Edit],
    /// Whether a fault lasts to the end.
    pub(crate) is_blocked: bool,
    /// Whether nothing is pending at the end.
    pub(crate) is_at_rest: bool,
    /// The lines of the moment itself.
    pub(crate) lines: Set<usize>,
    /// For each node involved, the number of lines up to the moment. Only the causal past of these nodes is drawn.
    pub(crate) ends: Map<NodeId, usize>,
    /// Returns how the events of some lines changed a node.
    pub(crate) changes: &'m dyn Fn(NodeId, RangeInclusive<usize>) -> Vec<Change>,
}

impl Lines<'_> {
    /// Draws the events that led to a moment, in at most `rows` rows below the heading.
    ///
    /// If not all of them fit, a last row says how many are left out.
    pub(crate) fn draw_past(&self, moment: &Moment<'_>, rows: usize) -> Diagram {
        let weighted = self.weighted(moment);
        let of = |weights: &[Weight]| -> Vec<usize> {
            weighted.iter().filter(|(weight, _)| weights.contains(weight)).map(|(_, place)| *place).collect()
        };
        let faults = self.faults(moment, &of(&[Weight::Fault]), self.len);
        let rows = rows + faults.len().saturating_sub(MAX_UNLISTED);
        let first = [faults, of(&[Weight::First])].concat();
        let notes = of(&[Weight::Note]);
        let latest = of(&[Weight::Second, Weight::Third]);
        let topical = self.topical(moment);
        let lost = self.distinct(of(&[Weight::Fourth]).into_iter());
        let mut needed = [&first[..], &notes, &latest].concat();
        needed.extend(topical.iter().filter(|place| !first.contains(place) && !latest.contains(place)));

        let compared: Set<usize> =
            latest.iter().take(COMPARED).chain(&first).chain(&topical).copied().collect();
        let changes = compared.iter().filter_map(|&place| {
            let node = self.handler(place)?;
            Some((place, node, (moment.changes)(node, place..=place)))
        });
        let changes: Vec<_> = changes.collect();
        let changes: Vec<_> =
            changes.iter().map(|(place, node, changes)| (*place, *node, &changes[..])).collect();
        let decisive = Decisive::new(&changes, moment.topic);
        let effects = |first: usize, last: usize| {
            let node = self.handler(last);
            let changes = node.map(|node| (moment.changes)(node, first..=last)).unwrap_or_default();
            self.trace.describe_loss(last).into_iter().chain(decisive.describe(changes)).collect()
        };

        let drawn = self.fitting(&[&needed[..], &lost].concat(), rows);
        if needed.iter().all(|place| drawn.contains(place)) {
            return self.draw(&drawn, &moment.named, &effects);
        }

        let first = [first, self.nearest_notes(&notes, moment)].concat();
        let mut rankings = vec![
            decisive.named(),
            topical,
            self.outliving(&compared),
            decisive.slice(moment.lines.iter().copied().collect(), |place| self.cause(place)),
            decisive.last_writes(|node| moment.ends.contains_key(node)),
            decisive.rare(),
            latest,
            notes,
        ];
        rankings.iter_mut().for_each(|ranking| ranking.retain(|place| !first.contains(place)));
        // One row says what is left out.
        let drawn = self.fitting(&[first, in_turns(rankings), lost].concat(), rows - 1);
        let footnote = match needed.iter().filter(|place| !drawn.contains(place)).count() {
            0 => None,
            1 => Some("1 other event is left out, before or between these rows".to_string()),
            more => Some(format!("{more} other events are left out, before and between these rows")),
        };
        Diagram { footnote, ..self.draw(&drawn, &moment.named, &effects) }
    }

    /// Returns a few of these notes of async nodes, whose states lack their local variables: those on the chains of messages to the
    /// moment, and then the latest.
    fn nearest_notes(&self, notes: &[usize], moment: &Moment<'_>) -> Vec<usize> {
        let chain =
            |line: &usize| std::iter::successors(Some(*line), |line| self.cause(*line)).take(COMPARED);
        let chains: Set<usize> = moment.lines.iter().flat_map(chain).collect();

        let mut ranked = Vec::new();
        for &place in notes.iter().take(COMPARED) {
            if self.trace.nodes[self.trace.rows[place].node.index()].tasks.is_some() {
                ranked.push((chains.contains(&self.trace.origin(place)), place));
            }
        }
        ranked.cold_sort();
        ranked.into_iter().rev().take(NOTES).map(|(_, place)| place).collect()
    }

    /// Returns the lines in the causal past of a moment, by weight. Among equal ones, the latest comes first.
    fn weighted(&self, Moment { lines: moment, ends, .. }: &Moment<'_>) -> Vec<(Weight, usize)> {
        let trace = self.trace;
        let past = trace.past(ends.clone());
        // The lines of the events in which the drawn messages were sent.
        let mut causes: Set<usize> = Set::new();
        // The involved nodes whose last change was found, those whose last change by a message was, and the lines of the events
        // that led to these messages.
        let (mut settled, mut told, mut leading): (Set<NodeId>, Set<NodeId>, Set<usize>) = Default::default();
        let handlers = Set::from_iter((0..self.len).filter_map(|line| self.handler(line)));
        let mut weighted = Vec::new();
        for (place, row) in trace.rows[..self.len].iter().enumerate().rev() {
            let node = &row.node;
            let is_past = |node: &NodeId| past.get(node).is_some_and(|end| place < *end);
            let is_moment = moment.contains(&place);
            let has_changed = trace.has_changed(place);
            let matters = is_moment || has_changed || causes.contains(&place);
            let changes = has_changed && ends.contains_key(node);
            let weight = match row.kind {
                Kind::Fault if trace.nodes_of(place).iter().any(is_past) => Weight::Fault,
                // Messages to nodes that handle nothing explain nothing.
                Kind::Dropped if is_past(&trace.nodes_of(place)[0]) && handlers.contains(node) => {
                    if row.lost == Some(DropReason::Edit) { Weight::First } else { Weight::Fourth }
                }
                Kind::Noted if is_past(node) => Weight::Note,
                Kind::Fired if trace.is_client(*node) && !is_moment => continue,
                Kind::Delivered | Kind::Synced | Kind::Fired if is_past(node) && matters => {
                    let is_last_change = changes && settled.insert(*node);
                    let is_last_message = changes && row.kind == Kind::Delivered && told.insert(*node);
                    causes.extend(self.cause(place));
                    if is_moment {
                        Weight::First
                    } else if is_last_change || is_last_message {
                        leading.extend(self.cause(place));
                        Weight::Second
                    } else if leading.contains(&place) {
                        Weight::Second
                    } else {
                        Weight::Third
                    }
                }
                _ => continue,
            };
            if self.is_shown(place) {
                weighted.push((weight, place));
            }
        }
        // The sort is stable, so the latest lines of a weight stay in front.
        weighted.cold_sort_by_key(|&(weight, _)| weight);
        weighted
    }

    /// Returns deliveries of messages with a value of the violation, the latest first. They may be outside of the causal past,
    /// like the confirmation of a write that is lost later.
    fn topical(&self, moment: &Moment<'_>) -> Vec<usize> {
        let end = moment.ends.values().copied().max().unwrap_or(0);
        let latest = self.shown().rev().skip_while(|place| *place >= end).take(COMPARED);
        let delivered = latest.filter(|place| self.trace.rows[*place].kind == Kind::Delivered);
        let mut topical =
            self.distinct(delivered.filter(|place| moment.topic.is_in(self.trace.text(*place))));
        topical.truncate(TOPICAL);
        topical
    }

    /// Returns these lines without repetitions of a message on the same link.
    fn distinct(&self, places: impl Iterator<Item = usize>) -> Vec<usize> {
        let mut seen = Set::new();
        places.filter(|place| seen.insert((self.trace.nodes_of(*place), self.trace.text(*place)))).collect()
    }

    /// Returns the lines that fit into `rows` rows, the first ones of `ranked` before the others.
    pub(super) fn fitting(&self, ranked: &[usize], rows: usize) -> Set<usize> {
        let mut drawn: Set<usize> = Set::new();
        for &place in ranked.iter().filter(|place| self.is_shown(**place)) {
            if drawn.insert(place) && self.rows(&drawn).len() > rows {
                drawn.remove(&place);
            }
        }
        drawn
    }

    /// Returns those of these lines whose message arrives after its sender has crashed, the latest first.
    fn outliving(&self, places: &Set<usize>) -> Vec<usize> {
        let outlives = |place: &usize| {
            let delivered = self.trace.fate(*place).filter(|message| message.lost.is_none());
            delivered.is_some_and(|it| self.trace.crash_of(it.address.from, it.sent..*place).is_some())
        };
        places.iter().rev().copied().filter(outlives).collect()
    }
}
