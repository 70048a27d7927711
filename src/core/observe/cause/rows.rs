//! Draws selected rows of a trace for a failure report, with a sentence for each.
//!
//! They are called lines here, since a row of a diagram can have several.

use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::base::time::Duration;
use crate::observe::diagram::{Diagram, Row, Shape};
use crate::observe::record::DropReason;
use crate::observe::trace::{Kind, Trace};

/// The max length of a message or a timer. A longer one is a batch, whose changes say what it carries.
const MAX_EVENT: usize = 600;
/// Longer names take turns in two lines of the heading.
const MAX_SPACING: usize = 16;

/// Describes what has changed at a node from its first to its last line in a row.
type Effects<'e> = &'e dyn Fn(usize, usize) -> Vec<String>;

pub(crate) struct Lines<'t> {
    pub(crate) trace: &'t Trace,
    /// The number of lines up to the violation.
    pub(crate) len: usize,
    /// The nodes that share the lane of their part, with its name. The events among them are not shown, unless they are `kept`.
    pub(crate) parts: Map<NodeId, String>,
    pub(crate) kept: Set<usize>,
}

impl<'t> Lines<'t> {
    pub(crate) fn new(trace: &'t Trace) -> Self {
        Lines { trace, len: trace.rows.len(), parts: Map::new(), kept: Set::new() }
    }

    pub(crate) fn shown(&self) -> impl DoubleEndedIterator<Item = usize> {
        (0..self.len).filter(|line| self.is_shown(*line))
    }

    /// Returns whether a line can be drawn. Others still link causes with their effects.
    pub(super) fn is_shown(&self, line: usize) -> bool {
        let row = &self.trace.rows[line];
        let other = match row.kind {
            Kind::Fault => return true,
            Kind::Dropped if row.lost == Some(DropReason::Edit) => return true,
            Kind::Delivered | Kind::Dropped => self.trace.nodes_of(line)[0],
            Kind::Fired | Kind::Synced | Kind::Noted => row.node,
            _ => return false,
        };
        let is_inner = self.parts.get(&row.node).is_some_and(|part| self.parts.get(&other) == Some(part));
        !self.trace.is_minor(line) && (!is_inner || self.kept.contains(&line))
    }

    /// Returns the node that handles the event of a line.
    pub(super) fn handler(&self, line: usize) -> Option<NodeId> {
        match self.trace.rows[line].kind {
            Kind::Delivered | Kind::Fired | Kind::Synced if self.trace.origin(line) == line => {
                Some(self.trace.rows[line].node)
            }
            _ => None,
        }
    }

    /// Draws these lines, with a lane for each `named` node. Some stand for further lines, which are `alike`.
    pub(crate) fn draw(
        &self,
        drawn: &Set<usize>,
        alike: &Map<usize, usize>,
        named: &Set<NodeId>,
        effects: Effects<'_>,
    ) -> Diagram {
        let mut lanes = self.lanes(drawn.iter().copied(), named);
        let names = self.merge_lanes(&mut lanes);
        let late = self.trace.late();
        let row = |places: &Vec<usize>| {
            let mut row = self.row(places, &lanes, late);
            if let more @ 1.. = places.iter().filter_map(|place| alike.get(place)).sum::<usize>() {
                row.text += &format!(" (+{more})");
            }

            let events = places.iter().map(|place| self.trace.number(*place)).collect();
            Row { events, changes: self.effects(places, effects), ..row }
        };

        let longest = names.iter().map(|name| name.chars().count()).max().unwrap_or(0);
        Diagram {
            lanes: names,
            spacing: (longest + 1).clamp(6, MAX_SPACING),
            rows: self.rows(drawn).iter().map(row).collect(),
            ..Diagram::default()
        }
    }

    /// Returns the lane of each node that takes part in these lines, and of the `others`.
    pub(crate) fn lanes(
        &self,
        lines: impl Iterator<Item = usize>,
        others: &Set<NodeId>,
    ) -> Map<NodeId, usize> {
        let lines = lines.filter(|line| self.trace.rows[*line].kind != Kind::Fault);
        let mut nodes = others.clone();
        nodes.extend(lines.flat_map(|line| self.trace.nodes_of(line)));
        nodes.into_iter().zip(0..).collect()
    }

    /// Gives the nodes of each part the same lane. Returns the heading of each lane.
    fn merge_lanes(&self, lanes: &mut Map<NodeId, usize>) -> Vec<String> {
        let mut headings: Vec<String> = Vec::new();
        let mut of_parts: Map<&String, usize> = Map::new();
        for (node, lane) in lanes.iter_mut() {
            let part = self.parts.get(node);
            *lane = part.map_or(headings.len(), |part| *of_parts.entry(part).or_insert(headings.len()));
            if *lane == headings.len() {
                headings.push(part.unwrap_or(&self.trace.nodes[node.index()].name).clone());
            }
        }
        headings
    }

    pub(crate) fn shape(&self, places: &[usize], lanes: &Map<NodeId, usize>, label: String) -> Shape {
        let row = &self.trace.rows[places[0]];
        let messages = places.iter().filter_map(|place| self.trace.message(*place));
        let ends = messages.map(|it| (lanes[&it.address.from], lanes[&it.address.to])).collect();
        match row.kind {
            Kind::Fault => Shape::Fault,
            Kind::Delivered | Kind::Dropped => Shape::Arrows { ends, label, is_lost: row.lost.is_some() },
            _ => Shape::Point(lanes[&row.node]),
        }
    }

    /// Returns the sentence of a line, with the writes that its fault has lost.
    pub(crate) fn sentence(&self, line: usize) -> String {
        let sentence = self.trace.sentence(line, MAX_EVENT);
        let row = &self.trace.rows[line];
        match (self.trace.faults.get(&line), row.number) {
            (None, _) | (_, 0) => sentence,
            (_, 1) => sentence + " (lost 1 write)",
            (_, writes) => format!("{sentence} (lost {writes} writes)"),
        }
    }

    fn row(&self, places: &[usize], lanes: &Map<NodeId, usize>, late: Duration) -> Row {
        let time = self.trace.rows[places[0]].time;
        let shape = self.shape(places, lanes, String::new());
        let Some(message) = self.trace.message(places[0]) else {
            return Row::new(time, shape, self.sentence(places[0]));
        };

        let addresses = Vec::from_iter(places.iter().filter_map(|it| Some(self.trace.message(*it)?.address)));
        let senders: Set<NodeId> = addresses.iter().map(|address| address.from).collect();
        let receivers: Set<NodeId> = addresses.iter().map(|address| address.to).collect();
        let [from, to] = [&senders, &receivers]
            .map(|nodes| nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(", "));

        let to = if receivers.len() > 1 { format!("each of {to}") } else { to };
        let mut text = self.trace.sentence_about(places[0], &to, &from, MAX_EVENT);
        let sent = self.trace.rows[message.sent].time;
        if message.lost.is_none() && time.since(sent) > late {
            text += &format!(", sent at {}", sent.brief());
        }
        Row::new(time, shape, text)
    }

    /// Describes the effects of a row. Receivers are named if they react differently.
    fn effects(&self, places: &[usize], effects: Effects<'_>) -> Vec<String> {
        let mut spans: Map<Option<NodeId>, (usize, usize)> = Map::new();
        for &place in places {
            let (_, last) = spans.entry(self.handler(place)).or_insert((place, place));
            *last = place;
        }
        let of_nodes =
            Vec::from_iter(spans.into_iter().map(|(node, (first, last))| (node, effects(first, last))));
        if of_nodes.iter().all(|(_, changes)| *changes == of_nodes[0].1) {
            return of_nodes[0].1.clone();
        }

        let mut all = Vec::new();
        for (node, mut changes) in of_nodes {
            if let (Some(node), Some(first)) = (node, changes.first_mut()) {
                first.insert_str(0, &format!("at {node} "));
            }
            all.extend(changes);
        }
        all
    }

    /// Puts lines into rows: equal messages that arrive together, from one node or at one node, share a row.
    pub(super) fn rows(&self, places: &Set<usize>) -> Vec<Vec<usize>> {
        let mut rows: Vec<Vec<usize>> = Vec::new();
        for &place in places {
            match rows.last_mut() {
                Some(row) if self.fits_row(place, row) && self.continues(row[row.len() - 1], place) => {
                    row.push(place)
                }
                _ => rows.push(vec![place]),
            }
        }
        rows
    }

    /// Returns whether no other event has changed the node between two lines. Their row would show that change as its own.
    fn continues(&self, last: usize, next: usize) -> bool {
        let node = self.trace.rows[next].node;
        self.handler(last) != Some(node)
            || self.trace.state_after(node, last) == self.trace.state_before(node, next)
    }

    fn fits_row(&self, place: usize, row: &[usize]) -> bool {
        row.iter().all(|other| {
            let Some((a, b)) = self.trace.fate(place).zip(self.trace.fate(*other)) else { return false };
            let share_one_end = (a.address.from == b.address.from) != (a.address.to == b.address.to);
            let are_equal = (a.text, a.lost) == (b.text, b.lost) && !a.is_copy && !b.is_copy;
            self.trace.rows[place].time == self.trace.rows[*other].time && share_one_end && are_equal
        })
    }
}
