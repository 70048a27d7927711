//! The horizontal layout of a space-time diagram: the order of the lanes, and the distances between them.

use super::words::{self, LARGE, SMALL, Wording};
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::Set;
use crate::network::links::Links;
use crate::plot::text::{EM, shorten, text_width};
use crate::viewer::sequence::{Event, Sequence, When};

pub(super) const MAX_LANES: usize = 12;
/// The least distance between lanes.
const GAP: i32 = 270;
/// On a screen, the distance is between these.
const SCREEN_GAPS: (i32, i32) = (68, 520);
/// Lanes that are closer than this have no room for notes side by side.
const NARROW: i32 = 112;
/// The width for the notes on such lanes. It ends before the next lane.
const STAGGERED: i32 = 2 * SCREEN_GAPS.0;
/// The notes on the two outer lanes together reach so far beyond them.
const OVERHANG: i32 = STAGGERED - EM / 2;
/// The width of the loop of a message from a node to itself.
pub(super) const LOOP: i32 = 36;

/// The width for the notes beside an outer lane.
const MARGIN: i32 = 220;

pub(super) struct Lane {
    pub node: NodeId,
    pub name: String,
    pub x: i32,
    /// The side of its notes: -1 or 1 in a margin, where no arrows are, and 0 on the lane.
    pub side: i32,
}

pub(super) struct Lanes {
    /// From left to right.
    pub all: Vec<Lane>,
    /// The labels of the time axis, which end at `left`.
    pub times: Vec<String>,
    pub left: i32,
    pub right: i32,
    /// The widths for the notes on a lane, and for those in a margin.
    pub gap: i32,
    pub margin: i32,
}

impl Lanes {
    /// Leaves room for the `labels` of the messages, and `extra`.
    pub(super) fn new(sequence: &Sequence<'_>, labels: &[Wording], extra: i32) -> Lanes {
        let nodes = shown(sequence);
        let (times, left) = axis(sequence);

        let name = |node: &NodeId| shorten(sequence.names[node.index()], LARGE, 2 * GAP);
        let gap = nodes.iter().map(|node| text_width(&name(node), LARGE) + EM).fold(GAP, i32::max);
        let margin = MARGIN.max(gap / 2) + EM / 2;
        let (mut all, mut x) = (Vec::new(), left + margin);
        for (place, node) in nodes.iter().enumerate() {
            let next = nodes.get(place + 1);
            all.push(Lane { node: *node, name: name(node), x, side: side(sequence, &nodes, place) });

            let is_beside = |a: NodeId, b: NodeId| a == *node && (b == *node || Some(&b) == next);
            let messages = sequence.messages.iter().zip(labels);
            let beside = messages.filter(|(it, _)| is_beside(it.from, it.to) || is_beside(it.to, it.from));
            let least = if next.is_some() { gap + extra } else { margin };
            x +=
                beside.map(|(_, label)| text_width(&label.long, EM) + 2 * LOOP + extra).fold(least, i32::max);
        }
        Lanes { all, times, left, right: x.max(left + 2 * GAP), gap: GAP, margin: MARGIN }
    }

    /// Spreads the lanes over a width, whatever their labels, so that a change of the run leaves the scale as it is.
    pub(super) fn across(sequence: &Sequence<'_>, width: i32) -> Lanes {
        let (nodes, (times, left)) = (shown(sequence), axis(sequence));
        let (count, room) = (nodes.len().max(1) as i32, width - left);

        let between_margins = (room - 2 * (MARGIN + EM)) / (count - 1).max(1);
        let has_margins = between_margins >= GAP;
        let between_notes = (room / count).min((room - OVERHANG) / (count - 1).max(1));
        let gap = if has_margins { between_margins } else { between_notes };
        let gap = gap.clamp(SCREEN_GAPS.0, SCREEN_GAPS.1);
        let right = width.max(left + gap * (count - 1) + OVERHANG);
        let first = (left + right - gap * (count - 1)) / 2;

        let lane = |(place, node): (usize, &NodeId)| Lane {
            node: *node,
            name: sequence.names[node.index()].to_string(),
            x: first + gap * place as i32,
            side: if has_margins { side(sequence, &nodes, place) } else { 0 },
        };
        let all = nodes.iter().enumerate().map(lane).collect();
        let gap = if gap < NARROW { STAGGERED } else { gap };
        Lanes { all, times, left, right, gap, margin: first - left - EM }
    }

    pub(super) fn of(&self, node: NodeId) -> Option<&Lane> {
        self.all.iter().find(|lane| lane.node == node)
    }

    /// Returns the positions between the neighbours that a partition separates.
    pub(super) fn walls(&self, links: &Links) -> Vec<i32> {
        let is_cut = |a: &Lane, b: &Lane| links.from.contains(&a.node) && links.to.contains(&b.node);
        let cut = self.all.windows(2).filter(|pair| is_cut(&pair[0], &pair[1]) || is_cut(&pair[1], &pair[0]));
        cut.map(|pair| pair[0].x.midpoint(pair[1].x)).collect()
    }
}

/// Returns the labels of the time axis, and their right end.
fn axis(sequence: &Sequence<'_>) -> (Vec<String>, i32) {
    let mut instants = Vec::from_iter(sequence.events.iter().map(|(when, _)| *when));
    instants.dedup();
    let times = words::times(&instants);
    let widest = times.iter().map(|time| text_width(time, SMALL)).max();
    (times, EM + widest.unwrap_or_default())
}

/// Returns the [side](Lane::side) of the lane at a place.
fn side(sequence: &Sequence<'_>, nodes: &[NodeId], place: usize) -> i32 {
    let has_loops = sequence.messages.iter().any(|it| [it.from, it.to] == [nodes[place]; 2]);
    if place == 0 { -1 } else { i32::from(place + 1 == nodes.len() && !has_loops) }
}

/// Returns the nodes that take part in the interval, and the others if they are few, from left to right.
pub(super) fn shown(sequence: &Sequence<'_>) -> Vec<NodeId> {
    let mut active = Set::from_iter(sequence.messages.iter().flat_map(|it| [it.from, it.to]));
    active.extend(sequence.events.iter().filter_map(|event| match event {
        (When::At(_), Event::Note(note)) => note.node,
        (When::At(_), Event::Mark(node, ..)) => Some(*node),
        _ => None,
    }));

    let all = Set::from_iter((0..sequence.names.len().min(MAX_LANES + 1)).map(NodeId::new));
    ordered(sequence, if all.len() <= MAX_LANES && !sequence.hides_idle { &all } else { &active })
}

/// Puts half of the clients on each side of the servers. The order is the same in all intervals of a run.
fn ordered(sequence: &Sequence<'_>, nodes: &Set<NodeId>) -> Vec<NodeId> {
    let first_on_right = sequence.clients.iter().nth(sequence.clients.len().div_ceil(2));
    let mut nodes = Vec::from_iter(nodes.iter().copied());
    nodes.cold_sort_by_key(|node| match sequence.clients.contains(node) {
        true if first_on_right.is_none_or(|first| node < first) => -1,
        true => 1,
        false => 0,
    });
    nodes
}
