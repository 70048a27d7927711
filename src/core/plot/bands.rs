//! Arranges the labels of fault bands in rows above the plot, so that they do not overlap.
//!
//! All bands with the same label share a row; labels that do not overlap can share one, too. Nodes that fail and return
//! together share a label. If that takes too many rows, bands are labelled only by the kind of fault.

use super::text::{shorten, text_width};
use crate::base::sort::ColdSort;
use crate::base::sorted::Map;
use crate::measure::fault_kind;

/// With more rows than this, bands are labelled by kind.
const ROWS: usize = 6;
/// The font size of labels, in pixels.
pub(super) const LABEL_SIZE: i32 = 18;
/// The minimum distance between two lanes in a row, in pixels.
const GAP: i32 = 10;

/// The first and the last pixel of a band, horizontally.
pub(super) type Span = (i32, i32);

/// All bands that share a label.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Lane {
    /// The kind of fault, which is the first word of the label: `crash`.
    pub kind: String,
    pub label: String,
    /// The bands in ascending order, merged where they overlap.
    pub spans: Vec<Span>,
    /// The positions of the label: at the first band, and again at later bands where there is room.
    pub label_starts: Vec<i32>,
    /// The row, from 0 at the top.
    pub row: usize,
}

/// Groups bands, given by their labels and pixels, by kind of fault.
pub(super) fn by_kind(bands: &[(&str, Span)], room: Span) -> Vec<Lane> {
    lanes(bands.iter().map(|(label, span)| (fault_kind(label), *span)).collect(), room)
}

/// Groups bands by label, or by kind if there are too many labels. Labels stay inside `room`.
pub(super) fn by_label(bands: &[(&str, Span)], room: Span) -> Vec<Lane> {
    let mut joined = joined(bands);
    shorten_partition(&mut joined);
    let lanes = lanes(joined.iter().map(|(label, span)| (label.as_str(), *span)).collect(), room);
    if lanes.iter().any(|lane| lane.row >= ROWS) { by_kind(bands, room) } else { lanes }
}

/// Leaves out the sides of a partition if they are longer than its bands, and no other partition must be told from it.
fn shorten_partition(bands: &mut [(String, Span)]) {
    let has_sides = |label: &str| fault_kind(label) == "partition" && label.contains(" | ");
    let partitions = Vec::from_iter(bands.iter_mut().filter(|(label, _)| has_sides(label)));

    let is_single = partitions.windows(2).all(|pair| pair[0].0 == pair[1].0);
    let fits = partitions.iter().any(|(label, (from, to))| text_width(label, LABEL_SIZE) <= to - from);
    if is_single && !fits {
        partitions.into_iter().for_each(|(label, _)| *label = fault_kind(label).to_string());
    }
}

/// Joins the labels of nodes that have the same fault at the same time, if their names differ only in their numbers:
/// `crash replica-0 … replica-4`.
fn joined(bands: &[(&str, Span)]) -> Vec<(String, Span)> {
    let mut groups: Map<(&str, Span), Vec<(u64, &str)>> = Map::new();
    let mut alone = Vec::new();
    for &(label, span) in bands {
        match label.rsplit_once('-').map(|(stem, number)| (stem, number.parse())) {
            Some((stem, Ok(number))) if stem.split_whitespace().count() == 2 => {
                groups.entry((stem, span)).or_default().push((number, label));
            }
            _ => alone.push((label.to_string(), span)),
        }
    }
    for ((_, span), mut labels) in groups {
        labels.cold_sort();
        labels.dedup();
        match labels[..] {
            [(_, first), .., (_, last)] => {
                let last = last.split_whitespace().last().unwrap_or(last);
                let dots = if labels.len() > 2 { " …" } else { "" };
                alone.push((format!("{first}{dots} {last}"), span));
            }
            _ => alone.extend(labels.iter().map(|(_, label)| (label.to_string(), span))),
        }
    }
    alone
}

/// Returns the parts of the spans of each lane that no lane before it covers, so that their colours do not mix.
pub(super) fn uncovered(lanes: &[Lane]) -> Vec<(&Lane, Span)> {
    let mut free = vec![(i32::MIN, i32::MAX)];
    let mut parts = Vec::new();
    for lane in lanes {
        for &(from, to) in &lane.spans {
            let part = |gap: &Span| (gap.0.max(from), gap.1.min(to));
            parts.extend(free.iter().map(part).filter(|part| part.0 < part.1).map(|part| (lane, part)));
            let rest = |gap: Span| [(gap.0, gap.1.min(from)), (gap.0.max(to), gap.1)];
            free = free.into_iter().flat_map(rest).filter(|gap| gap.0 < gap.1).collect();
        }
    }
    parts
}

fn lanes(mut bands: Vec<(&str, Span)>, room: Span) -> Vec<Lane> {
    bands.cold_sort();
    let mut lanes: Vec<Lane> =
        bands.chunk_by(|one, other| one.0 == other.0).map(|bands| Lane::new(bands, room)).collect();
    lanes.cold_sort_by_key(|lane| lane.extent().0);
    place(&mut lanes);
    lanes
}

/// Assigns each lane to the first row that is free at its start.
fn place(lanes: &mut [Lane]) {
    let mut ends: Vec<i32> = Vec::new();
    for lane in lanes {
        let (from, to) = lane.extent();
        lane.row = ends.iter().position(|end| end + GAP <= from).unwrap_or(ends.len());
        if lane.row == ends.len() {
            ends.push(to);
        }
        ends[lane.row] = to;
    }
}

impl Lane {
    /// Creates a lane from sorted bands with the same label.
    fn new(bands: &[(&str, Span)], (left, right): Span) -> Lane {
        let kind = fault_kind(bands[0].0).to_string();
        let (label, spans) = (shorten(bands[0].0, LABEL_SIZE, right - left), merge(bands));
        let width = text_width(&label, LABEL_SIZE);
        let mut label_starts: Vec<i32> = Vec::new();
        for (from, _) in &spans {
            let begin = (*from).min(right - width).max(left);
            if label_starts.last().is_none_or(|last| last + width + GAP <= begin) {
                label_starts.push(begin);
            }
        }
        Lane { kind, label, spans, label_starts, row: 0 }
    }

    /// Returns the first and the last pixel of the bands and their labels.
    fn extent(&self) -> Span {
        let begins = self.spans.iter().map(|span| span.0).chain(self.label_starts.iter().copied());
        let width = text_width(&self.label, LABEL_SIZE);
        let ends =
            self.spans.iter().map(|span| span.1).chain(self.label_starts.iter().map(|begin| begin + width));
        (begins.min().unwrap_or(0), ends.max().unwrap_or(0))
    }
}

/// Merges the bands that overlap.
fn merge(bands: &[(&str, Span)]) -> Vec<Span> {
    let mut apart: Vec<Span> = Vec::new();
    for &(_, (from, to)) in bands {
        match apart.last_mut() {
            Some(last) if from <= last.1 => last.1 = last.1.max(to),
            _ => apart.push((from, to)),
        }
    }
    apart
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROOM: Span = (100, 960);

    #[test]
    fn a_single_partition_loses_sides_that_do_not_fit() {
        let labels = |bands| Vec::from_iter(by_label(bands, (0, 900)).into_iter().map(|lane| lane.label));
        let [one, other] = ["partition a | the rest", "partition b | the rest"];
        let bands = [(one, (0, 400)), (one, (500, 550)), (other, (800, 850))];
        assert_eq!(labels(&bands[..2]), [one]);
        assert_eq!(labels(&bands[1..2]), ["partition"]);
        assert_eq!(labels(&bands[1..]), [one, other]);
    }

    #[test]
    fn overlapping_labels_are_in_different_rows() {
        let bands = [("crash a", (200, 300)), ("partition", (250, 400)), ("crash a", (700, 800))];
        let lanes = by_label(&bands, ROOM);
        assert_eq!(lanes[0].spans, [(200, 300), (700, 800)]);
        assert_eq!(lanes[0].label_starts, [200, 700]);
        assert_eq!((lanes[0].row, lanes[1].row), (0, 1));
        let apart = by_label(&[("crash a", (200, 300)), ("pause b", (500, 600))], ROOM);
        assert!(apart.iter().all(|lane| lane.row == 0));
    }

    #[test]
    fn a_label_at_the_right_edge_is_moved_to_the_left() {
        let lanes = by_label(&[("crash replica-0", (ROOM.1 - 5, ROOM.1))], ROOM);
        assert_eq!(lanes[0].label_starts, [ROOM.1 - text_width("crash replica-0", LABEL_SIZE)]);
    }

    #[test]
    fn nodes_that_fail_together_share_a_label() {
        let clients: Vec<String> = (0..12).map(|client| format!("pause client-{client}")).collect();
        let mut bands: Vec<(&str, Span)> = clients.iter().map(|label| (label.as_str(), (200, 600))).collect();
        bands.extend([("crash broker-0", (200, 300)), ("crash broker-1", (200, 300))]);
        bands.push(("crash broker-2", (700, 800)));
        let labels: Vec<String> = by_label(&bands, ROOM).into_iter().map(|lane| lane.label).collect();
        assert_eq!(labels, ["crash broker-0 broker-1", "pause client-0 … client-11", "crash broker-2"]);
    }

    #[test]
    fn the_shades_of_two_kinds_do_not_overlap() {
        let lanes =
            by_kind(&[("crash a", (200, 300)), ("pause b", (200, 500)), ("pause c", (100, 150))], ROOM);
        let mut parts: Vec<(&str, Span)> =
            uncovered(&lanes).into_iter().map(|(lane, part)| (lane.kind.as_str(), part)).collect();
        parts.sort_unstable();
        assert_eq!(parts, [("pause", (100, 150)), ("pause", (200, 500))]);
        let lanes = by_kind(&[("crash a", (200, 300)), ("pause b", (200, 500))], ROOM);
        let parts = uncovered(&lanes).into_iter().map(|(lane, part)| (lane.kind.as_str(), part));
        assert_eq!(parts.collect::<Vec<_>>(), [("crash", (200, 300)), ("pause", (300, 500))]);
    }

    #[test]
    fn many_labels_are_shown_by_kind() {
        let labels: Vec<String> = (0..20).map(|node| format!("crash n{node}")).collect();
        let bands: Vec<(&str, Span)> = labels.iter().map(|label| (label.as_str(), (200, 300))).collect();
        let lanes = by_label(&bands, ROOM);
        assert_eq!(lanes.len(), 1);
        assert_eq!(lanes[0].label, "crash");
    }
}
