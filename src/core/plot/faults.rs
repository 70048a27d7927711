//! Draws the faults of a chart over time: their names above the plot, and their shades behind the data.

use super::bands::{self, Bar, LABEL_SIZE};
use super::canvas::{Anchor, Canvas, Shape};
use super::chart::Chart;
use super::colour::{Colour, GREEN, GREY, ORANGE, PURPLE, SKY, YELLOW};
use super::marks::Area;
use super::text::ROW;
use crate::faults::fault::FaultKind;
use crate::observe::metrics::{Band, BandKind};

/// Places a band, if it is inside the axis. Short faults get two pixels.
fn bar(band: &Band, area: &Area) -> Option<Bar> {
    let from = area.x.share(band.from.as_seconds());
    let to = band.to.map_or(1.0, |to| area.x.share(to.as_seconds()));
    if !(from <= 1.0 && to >= 0.0) {
        return None;
    }

    let left = area.pixel((from, 0.0)).0.min(area.rect.1.0 - 2);
    let right = area.pixel((to, 0.0)).0.max(left + 2);
    let Band { label, kind, target, .. } = band.clone();
    Some(Bar { label, span: (left, right), kind, target, short_label: kind.to_string() })
}

/// Draws the names of faults and leaders at the top of an area, and returns where they end.
pub(super) fn draw_lanes(canvas: &mut Canvas, chart: &Chart, area: &Area) -> i32 {
    let ((left, top), (right, _)) = area.rect;
    let mut bars = Vec::from_iter(chart.lanes.iter().filter_map(|band| bar(band, area)));
    for bar in &mut bars {
        if let Some(name) = chart.kind_names.get(&bar.kind) {
            bar.short_label.clone_from(name);
        }
    }

    let lanes = bands::by_label(&bars, (left, right));
    for lane in &lanes {
        let bottom = top + ROW * (lane.row as i32 + 1);
        for &(from, to) in &lane.spans {
            canvas.draw(Shape::rectangle((from, bottom - 5), (to, bottom)), fault_colour(lane.kind));
        }
        for &start in &lane.label_starts {
            canvas.write(&lane.label, LABEL_SIZE, (start, bottom - 16), Anchor::Start);
        }
    }
    top + ROW * lanes.iter().map(|lane| lane.row as i32 + 1).max().unwrap_or(0)
}

/// Draws the shades of faults, and returns them.
pub(super) fn draw_shades(canvas: &mut Canvas, area: &Area, shaded: &[Band]) -> Vec<(Shape, bool)> {
    let ((left, top), (right, bottom)) = area.rect;
    let bars = Vec::from_iter(shaded.iter().filter_map(|band| bar(band, area)));
    let mut shades = Vec::new();
    for (lane, (from, to)) in bands::uncovered(&bands::by_kind(&bars, (left, right))) {
        let shade = Shape::rectangle((from, top), (to, bottom));
        canvas.shapes.push((shade.clone(), fault_colour(lane.kind), 0.22));
        shades.push((shade, true));
    }
    shades
}

fn fault_colour(kind: BandKind) -> Colour {
    use FaultKind::{
        Clock, Crash, Duplication, Kill, Loss, Partition, Pause, SlowLinks, Terminate, Throttle, Wipe,
    };
    match kind {
        BandKind::Fault(Crash | Kill | Terminate | Wipe) => ORANGE,
        BandKind::Fault(Partition) | BandKind::Isolate => PURPLE,
        BandKind::Fault(Pause) => GREEN,
        BandKind::Fault(Clock) => SKY,
        BandKind::Fault(SlowLinks | Throttle | Loss | Duplication) => YELLOW,
        _ => GREY,
    }
}
