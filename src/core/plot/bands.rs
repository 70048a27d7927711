//! Arranges the labels of fault bands in rows above the plot, so that they do not overlap.
//!
//! All bands with the same label share a row; labels that do not overlap can share one, too. Nodes that fail and return
//! together share a label. If that takes too many rows, bands are labelled only by the kind of fault.

use super::text::{shorten, text_width};
use crate::base::sort::ColdSort;
use crate::base::sorted::Map;
use crate::observe::metrics::{BandKind, BandTarget};

/// With more rows than this, bands are labelled by kind.
const ROWS: usize = 6;
/// The font size of labels, in pixels.
pub(super) const LABEL_SIZE: i32 = 18;
/// The minimum distance between two lanes in a row, in pixels.
const GAP: i32 = 10;

/// The first and the last pixel of a band, horizontally.
pub(super) type Span = (i32, i32);

/// A band at its place in a figure.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Bar {
    pub label: String,
    pub span: Span,
    pub kind: BandKind,
    pub target: BandTarget,
    /// The name of its kind, for a figure without room for the label.
    pub short_label: String,
}

/// All bands that share a label.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Lane {
    pub kind: BandKind,
    pub label: String,
    /// The bands in ascending order, merged where they overlap.
    pub spans: Vec<Span>,
    /// The positions of the label: at the first band, and again at later bands where there is room.
    pub label_starts: Vec<i32>,
    /// The row, from 0 at the top.
    pub row: usize,
}

/// Groups bars by kind of fault.
pub(super) fn by_kind(bars: &[Bar], room: Span) -> Vec<Lane> {
    let shortened = bars.iter().map(|bar| Bar { label: bar.short_label.clone(), ..bar.clone() });
    lanes(shortened.collect(), room)
}

/// Groups bars by label, or by kind if there are too many labels. Labels stay inside `room`.
pub(super) fn by_label(bars: &[Bar], room: Span) -> Vec<Lane> {
    let mut joined = joined(bars);
    shorten_partition(&mut joined);
    let lanes = lanes(joined, room);
    if lanes.iter().any(|lane| lane.row >= ROWS) { by_kind(bars, room) } else { lanes }
}

/// Leaves out the sides of a partition if they are longer than its bars, and no other partition must be told
/// from it.
fn shorten_partition(bars: &mut [Bar]) {
    let partitions = Vec::from_iter(bars.iter_mut().filter(|bar| bar.target == BandTarget::Sides));

    let is_single = partitions.windows(2).all(|pair| pair[0].label == pair[1].label);
    let fits = partitions.iter().any(|bar| text_width(&bar.label, LABEL_SIZE) <= bar.span.1 - bar.span.0);
    if is_single && !fits {
        for bar in partitions {
            bar.label.clone_from(&bar.short_label);
        }
    }
}

/// Joins the labels of nodes that have the same fault at the same time, if their names differ only in their
/// numbers. Consecutive ones are a range: `crash replica-0 … replica-4`.
fn joined(bars: &[Bar]) -> Vec<Bar> {
    let mut groups: Map<(&str, Span), Vec<(u64, &Bar)>> = Map::new();
    let mut joined = Vec::new();
    for bar in bars {
        if bar.target == BandTarget::Node
            && let Some((stem, number)) = bar.label.rsplit_once('-')
            && let Ok(number) = number.parse()
        {
            groups.entry((stem, bar.span)).or_default().push((number, bar));
        } else {
            joined.push(bar.clone());
        }
    }

    for (_, mut group) in groups {
        group.cold_sort();
        group.dedup();
        let mut bar = group[0].1.clone();
        let mut others = &group[1..];
        if group.len() > 2 && group.array_windows().all(|[(one, _), (next, _)]| one + 1 == *next) {
            bar.label += " …";
            others = &group[group.len() - 1..];
        }
        for (_, other) in others {
            bar.label.extend([" ", other.label.rsplit(' ').next().unwrap_or_default()]);
        }
        joined.push(bar);
    }
    joined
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

fn lanes(mut bars: Vec<Bar>, room: Span) -> Vec<Lane> {
    bars.cold_sort();
    let mut lanes: Vec<Lane> =
        bars.chunk_by(|one, other| one.label == other.label).map(|bars| Lane::new(bars, room)).collect();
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
    /// Creates a lane from sorted bars with the same label.
    fn new(bars: &[Bar], (left, right): Span) -> Lane {
        let label = shorten(&bars[0].label, LABEL_SIZE, right - left);
        let spans = merge(bars);
        let width = text_width(&label, LABEL_SIZE);
        let mut label_starts: Vec<i32> = Vec::new();
        for (from, _) in &spans {
            let begin = (*from).min(right - width).max(left);
            if label_starts.last().is_none_or(|last| last + width + GAP <= begin) {
                label_starts.push(begin);
            }
        }
        Lane { kind: bars[0].kind, label, spans, label_starts, row: 0 }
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

/// Merges the bars that overlap.
fn merge(bars: &[Bar]) -> Vec<Span> {
    let mut apart: Vec<Span> = Vec::new();
    for &Bar { span: (from, to), .. } in bars {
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
    use crate::faults::fault::FaultKind::{self, Crash, Partition, Pause};

    const ROOM: Span = (100, 960);

    fn bar(kind: FaultKind, nodes: &str, span: Span) -> Bar {
        let target = if kind == Partition { BandTarget::Sides } else { BandTarget::Node };
        let label = format!("{kind} {nodes}");
        Bar { label, span, kind: BandKind::Fault(kind), target, short_label: kind.to_string() }
    }

    fn labels(bars: &[Bar]) -> Vec<String> {
        by_label(bars, ROOM).into_iter().map(|lane| lane.label).collect()
    }

    fn shades(bars: &[Bar]) -> Vec<(String, Span)> {
        uncovered(&by_kind(bars, ROOM)).into_iter().map(|(lane, part)| (lane.label.clone(), part)).collect()
    }

    #[test]
    fn a_single_partition_loses_sides_that_do_not_fit() {
        let bars = [
            bar(Partition, "a | the rest", (100, 400)),
            bar(Partition, "a | the rest", (500, 550)),
            bar(Partition, "b | the rest", (800, 850)),
        ];
        assert_eq!(labels(&bars[..2]), ["partition a | the rest"]);
        assert_eq!(labels(&bars[1..2]), ["partition"]);
        assert_eq!(labels(&bars[1..]), ["partition a | the rest", "partition b | the rest"]);
    }

    #[test]
    fn overlapping_labels_are_in_different_rows() {
        let bars = [bar(Crash, "a", (200, 300)), bar(Pause, "b", (250, 400)), bar(Crash, "a", (700, 800))];
        let lanes = by_label(&bars, ROOM);
        assert_eq!(lanes[0].spans, [(200, 300), (700, 800)]);
        assert_eq!(lanes[0].label_starts, [200, 700]);
        assert_eq!((lanes[0].row, lanes[1].row), (0, 1));
        let apart = by_label(&[bar(Crash, "a", (200, 300)), bar(Pause, "b", (500, 600))], ROOM);
        assert!(apart.iter().all(|lane| lane.row == 0));
    }

    #[test]
    fn a_label_at_the_right_edge_is_moved_to_the_left() {
        let lanes = by_label(&[bar(Crash, "replica-0", (ROOM.1 - 5, ROOM.1))], ROOM);
        assert_eq!(lanes[0].label_starts, [ROOM.1 - text_width("crash replica-0", LABEL_SIZE)]);
    }

    #[test]
    fn nodes_that_fail_together_share_a_label() {
        let mut bars =
            Vec::from_iter((0..12).map(|index| bar(Pause, &format!("client-{index}"), (200, 600))));
        bars.extend([bar(Crash, "broker-0", (200, 300)), bar(Crash, "broker-1", (200, 300))]);
        bars.push(bar(Crash, "broker-2", (700, 800)));
        assert_eq!(
            labels(&bars),
            ["crash broker-0 broker-1", "pause client-0 … client-11", "crash broker-2"]
        );
    }

    #[test]
    fn a_range_names_no_node_that_has_not_failed() {
        let bars = [0, 2, 4].map(|index| bar(Crash, &format!("r-{index}"), (200, 600)));
        assert_eq!(labels(&bars), ["crash r-0 r-2 r-4"]);
    }

    #[test]
    fn the_shades_of_two_kinds_do_not_overlap() {
        let bars = [bar(Crash, "a", (200, 300)), bar(Pause, "b", (200, 500)), bar(Pause, "c", (100, 150))];
        assert_eq!(shades(&bars), [("pause".into(), (100, 150)), ("pause".into(), (200, 500))]);
        assert_eq!(shades(&bars[..2]), [("crash".into(), (200, 300)), ("pause".into(), (300, 500))]);
    }

    #[test]
    fn many_labels_are_shown_by_kind() {
        let bars = Vec::from_iter((0..20).map(|node| bar(Crash, &format!("n{node}"), (200, 300))));
        assert_eq!(labels(&bars), ["crash"]);
    }
}
