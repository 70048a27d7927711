//! Selects the lines of a story that led to a moment.

use super::decisive::{Decisive, in_turns};
use super::subject::Topic;
use super::{Story, StoryEvent, StoryLine};
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::{Map, Set};
use crate::base::time::Time;
use crate::faults::fault::{Edit, Fault, FaultPlan};
use crate::network::Address;
use crate::observe::diagram::Diagram;
use crate::observe::record::{DropReason, text_up_to};
use crate::observe::state::Change;
use std::ops::RangeInclusive;

/// So many rows of faults count towards the rows of a diagram. Further ones make it longer.
pub(super) const FAULTS: usize = 4;
/// The most lines whose changes are compared with each other.
pub(super) const COMPARED: usize = 2_000;

/// The number of bytes of a message that are searched for a subject.
pub(super) const SEARCHED: usize = 2_000;
/// The max number of messages that are drawn only because they have a value of the violation.
const TOPICAL: usize = 6;
/// The max number of notes of async nodes that come before other events.
const NOTES: usize = 5;

/// The priority of a line if not all lines fit. Among equal ones, the latest comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
    /// An event of the moment that is drawn, or a message that an edit dropped.
    First,
    /// A fault. [`Story::faults`] chooses among them.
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
    /// The lines of the moment itself.
    pub(crate) lines: Set<usize>,
    /// For each node involved, the number of lines up to the moment. Only the causal past of these nodes is drawn.
    pub(crate) ends: Map<NodeId, usize>,
    /// The lines whose event changed the state of a node, with a description of what a restarted node lost. Other lines are
    /// drawn only if they caused such a change.
    pub(crate) changed: Map<usize, String>,
    /// The async nodes. Their states lack their local variables, so their notes count more.
    pub(crate) services: Set<NodeId>,
    /// Returns how the events of some lines changed a node.
    pub(crate) changes: &'m dyn Fn(NodeId, RangeInclusive<usize>) -> Vec<Change>,
}

impl Moment<'_> {
    /// Says what a node has lost that restarts in this line.
    pub(super) fn lost(&self, line: usize) -> Option<String> {
        self.changed.get(&line).filter(|lost| !lost.is_empty()).map(|lost| format!("lost {lost}"))
    }
}

impl Story {
    /// Draws the events that led to a moment, in at most `rows` rows below the heading.
    ///
    /// If not all of them fit, a last row says how many are left out.
    pub(crate) fn draw_past(&self, moment: &Moment<'_>, rows: usize) -> Diagram {
        let weighted = self.weighted(moment);
        let of = |weights: &[Weight]| -> Vec<usize> {
            weighted.iter().filter(|(weight, _)| weights.contains(weight)).map(|(_, place)| *place).collect()
        };
        let faults = self.faults(moment, &of(&[Weight::Fault]), self.len());
        let rows = rows + faults.len().saturating_sub(FAULTS);
        let first = [faults, of(&[Weight::First])].concat();
        let (notes, lost) = (of(&[Weight::Note]), of(&[Weight::Fourth]));
        let latest = of(&[Weight::Second, Weight::Third]);
        let (topical, lost) = (self.topical(moment), self.distinct(lost.into_iter()));
        let mut needed = [&first[..], &notes, &latest].concat();
        needed.extend(topical.iter().filter(|place| !first.contains(place) && !latest.contains(place)));

        let compared: Set<usize> =
            latest.iter().take(COMPARED).chain(&first).chain(&topical).copied().collect();
        let changes = compared.iter().filter_map(|&place| {
            let node = self.lines[place].handler()?;
            Some((place, node, (moment.changes)(node, place..=place)))
        });
        let changes: Vec<_> = changes.collect();
        let changes: Vec<_> =
            changes.iter().map(|(place, node, changes)| (*place, *node, &changes[..])).collect();
        let decisive = Decisive::new(&changes, moment.topic);
        let effects = |first: usize, last: usize| {
            let node = self.lines[last].handler().filter(|_| compared.range(first..=last).next().is_some());
            let changes = node.map(|node| (moment.changes)(node, first..=last)).unwrap_or_default();
            moment.lost(last).into_iter().chain(decisive.describe(changes)).collect()
        };

        let drawn = self.fitting(&[&needed[..], &lost].concat(), rows);
        if needed.iter().all(|place| drawn.contains(place)) {
            return self.excerpt(&drawn, &moment.named, &effects);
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
        Diagram { footnote, ..self.excerpt(&drawn, &moment.named, &effects) }
    }

    /// Returns a few of these notes of async nodes: those on the chains of messages to the moment, and then the latest.
    fn nearest_notes(&self, notes: &[usize], moment: &Moment<'_>) -> Vec<usize> {
        let chain =
            |line: &usize| std::iter::successors(Some(*line), |line| self.cause(*line)).take(COMPARED);
        let chains: Set<usize> = moment.lines.iter().flat_map(chain).collect();

        let mut ranked = Vec::new();
        for &place in notes.iter().take(COMPARED) {
            if let StoryEvent::Note { node, .. } = self.lines[place].event
                && moment.services.contains(&node)
            {
                ranked.push((
                    self.handled_before(node, place).is_some_and(|line| chains.contains(&line)),
                    place,
                ));
            }
        }
        ranked.cold_sort();
        ranked.into_iter().rev().take(NOTES).map(|(_, place)| place).collect()
    }

    /// Returns the lines in the causal past of a moment, by weight. Among equal ones, the latest comes first.
    fn weighted(
        &self,
        Moment { lines: moment, ends, changed, services, .. }: &Moment<'_>,
    ) -> Vec<(Weight, usize)> {
        // For each node, the end of its causal past.
        let mut past = ends.clone();
        // The lines of the events in which the drawn messages were sent.
        let mut causes: Set<usize> = Set::new();
        // The involved nodes whose last change was found, those whose last change by a message was, and the lines of the events
        // that led to these messages.
        let (mut settled, mut told, mut leading): (Set<NodeId>, Set<NodeId>, Set<usize>) = Default::default();
        let handles = |node: NodeId| self.handled_before(node, self.lines.len()).is_some();
        let mut weighted = Vec::new();
        for (place, StoryLine { event, .. }) in self.lines.iter().enumerate().rev() {
            let is_past = |node: &NodeId| past.get(node).is_some_and(|end| place < *end);
            let is_moment = moment.contains(&place);
            let matters = changed.contains_key(&place) || causes.contains(&place);
            let changes = |node: &NodeId| changed.contains_key(&place) && ends.contains_key(node);
            let weight = match event {
                StoryEvent::Arrow { address, lost: None, .. } if is_past(&address.to) => {
                    let sent = self.sent.get(address).copied().unwrap_or(0);
                    let known = past.entry(address.from).or_default();
                    *known = sent.max(*known);
                    let cause = self.handled_before(address.from, sent).filter(|_| is_moment || matters);
                    causes.extend(cause);
                    settled.extend(Some(address.to).filter(changes));
                    match changes(&address.to) && told.insert(address.to) {
                        _ if is_moment => Some(Weight::First),
                        true => {
                            leading.extend(cause);
                            Some(Weight::Second)
                        }
                        false if leading.contains(&place) => Some(Weight::Second),
                        false => matters.then_some(Weight::Third),
                    }
                }
                // Messages to nodes that handle nothing explain nothing.
                StoryEvent::Arrow { address, lost: Some(reason), .. }
                    if is_past(&address.from) && handles(address.to) =>
                {
                    let is_edited = *reason == DropReason::Edit;
                    Some(if is_edited { Weight::First } else { Weight::Fourth })
                }
                StoryEvent::Note { node, .. } if is_past(node) => Some(Weight::Note),
                // The past of a node ends with a message, which its event may have sent before the note.
                StoryEvent::Note { node, .. } if services.contains(node) => {
                    let end = past.get(node).copied();
                    (end.is_some() && self.handled_before(*node, place) < end).then_some(Weight::Note)
                }
                StoryEvent::Synced { node, begun: Some(_) } if is_past(node) && (is_moment || matters) => {
                    causes.extend(self.cause(place));
                    Some(if is_moment { Weight::First } else { Weight::Third })
                }
                StoryEvent::Timer { node, .. } if is_past(node) && is_moment => Some(Weight::First),
                StoryEvent::Timer { node, .. } if is_past(node) && !self.clients.contains(node) => {
                    match changes(node) && settled.insert(*node) || leading.contains(&place) {
                        true => Some(Weight::Second),
                        false => matters.then_some(Weight::Third),
                    }
                }
                StoryEvent::Fault { fault, .. } if fault.nodes().iter().any(is_past) => Some(Weight::Fault),
                _ => None,
            };
            weighted.extend(weight.filter(|_| !self.lines[place].is_minor).map(|weight| (weight, place)));
        }
        // The sort is stable, so the latest lines of a weight stay in front.
        weighted.cold_sort_by_key(|&(weight, _)| weight);
        weighted
    }

    /// Returns deliveries of messages with a value of the violation, the latest first. They may be outside of the causal past,
    /// like the confirmation of a write that is lost later.
    fn topical(&self, moment: &Moment<'_>) -> Vec<usize> {
        let end = moment.ends.values().copied().max().unwrap_or(0);
        let is_topical = |place: &usize| match &self.lines[*place] {
            StoryLine { event: StoryEvent::Arrow { message, lost: None, .. }, is_minor: false, .. } => {
                moment.topic.is_in(&text_up_to(message, SEARCHED))
            }
            _ => false,
        };

        let mut topical = self.distinct((0..end).rev().take(COMPARED).filter(is_topical));
        topical.truncate(TOPICAL);
        topical
    }

    /// Returns these lines without repetitions of a message on the same link.
    fn distinct(&self, places: impl Iterator<Item = usize>) -> Vec<usize> {
        let mut seen = Set::new();
        let is_new = |place: &usize| match &self.lines[*place].event {
            StoryEvent::Arrow { address, message, .. } => {
                seen.insert((address.from, address.to, message.fingerprint()))
            }
            _ => true,
        };
        places.filter(is_new).collect()
    }

    /// Returns the lines that fit into `rows` rows, the first ones of `ranked` before the others.
    pub(super) fn fitting(&self, ranked: &[usize], rows: usize) -> Set<usize> {
        let mut drawn: Set<usize> = Set::new();
        for &place in ranked.iter().filter(|place| !self.lines[**place].is_minor) {
            if drawn.insert(place) && self.rows(&drawn).len() > rows {
                drawn.remove(&place);
            }
        }
        drawn
    }

    /// Returns the number of lines up to a time.
    pub(crate) fn lines_until(&self, time: Time) -> usize {
        self.lines.partition_point(|line| line.time <= time)
    }

    /// Returns the last line before `end` in which `node` received a message, the sender, and the line of the event in
    /// which it was sent.
    pub(crate) fn last_received(&self, node: NodeId, end: usize) -> Option<(usize, NodeId, usize)> {
        let mut lines = self.lines.iter().enumerate().take(end).rev();
        lines.find_map(|(place, StoryLine { event, .. })| match event {
            StoryEvent::Arrow { address, lost: None, .. } if address.to == node => {
                self.sent.contains_key(address).then(|| (place, address.from, self.cause(place).unwrap_or(0)))
            }
            _ => None,
        })
    }

    /// Returns those of these lines whose message arrives after its sender has crashed, the latest first.
    fn outliving(&self, places: &Set<usize>) -> Vec<usize> {
        let crashes = self.lines.iter().enumerate().filter_map(|(place, line)| match line.event {
            StoryEvent::Fault { fault: Fault::Crash(node) | Fault::Kill(node), .. } => Some((place, node)),
            _ => None,
        });
        let crashes: Vec<(usize, NodeId)> = crashes.collect();
        let outlives = |place: &usize| {
            let StoryEvent::Arrow { address, lost: None, .. } = &self.lines[*place].event else {
                return false;
            };
            let on_its_way = self.sent.get(address).copied().unwrap_or(*place)..*place;
            crashes.iter().any(|(crash, node)| *node == address.from && on_its_way.contains(crash))
        };
        places.iter().rev().copied().filter(outlives).collect()
    }

    /// Returns the line of the event that sent the message of a line, or began its sync.
    pub(super) fn cause(&self, place: usize) -> Option<usize> {
        match &self.lines.get(place)?.event {
            StoryEvent::Arrow { address, .. } => self.handled_before(address.from, *self.sent.get(address)?),
            StoryEvent::Synced { node, begun } => self.handled_before(*node, (*begun)?),
            _ => None,
        }
    }

    /// Returns the last line before `end` in which `node` handled something.
    pub(super) fn handled_before(&self, node: NodeId, end: usize) -> Option<usize> {
        self.lines.iter().take(end).rposition(|line| line.handler() == Some(node))
    }
}

impl StoryLine {
    pub(super) fn address(&self) -> Option<Address> {
        match self.event {
            StoryEvent::Arrow { address, .. } => Some(address),
            _ => None,
        }
    }

    /// Returns the node that handles the event of this line.
    pub(super) fn handler(&self) -> Option<NodeId> {
        match self.event {
            StoryEvent::Arrow { address, lost: None, .. } => Some(address.to),
            StoryEvent::Timer { node, .. } | StoryEvent::Synced { node, begun: Some(_) } => Some(node),
            _ => None,
        }
    }
}
