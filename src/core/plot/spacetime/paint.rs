//! Draws a space-time diagram that is laid out. Colour only repeats what shapes say, so it can be printed in black.

use super::geometry::{Quad, Segment};
use super::labels::Label;
use super::layout::{Card, Layout, TOP};
use super::words::{self, LARGE, LINE, SMALL};
use crate::plot::canvas::{Anchor, Canvas, Pixel, Shape};
use crate::plot::colour::{BLACK, BLUE, Colour, GREY, PALE, PURPLE, VERMILLION, WHITE};
use crate::plot::text::EM;
use crate::viewer::sequence::{Condition, Fate, Mark, Topic};

pub(super) const STATUS: Colour = [253, 243, 205];
pub(super) const OPERATION: Colour = [185; 3];
/// Half of the width of a bar on a lane.
const BAR: i32 = 5;
/// Half of the width of a timer that was just set.
const WEDGE: i32 = 13;

/// The row of the end of a message that is still in flight. It is the same number in WebAssembly.
const NEVER: Option<usize> = Some(u32::MAX as usize);

/// The shapes of a diagram.
pub(super) struct Painted {
    pub canvas: Canvas,
    /// One for each shape.
    pub appearances: Vec<Appearance>,
}

/// When a page shows a shape.
#[derive(Clone, Copy)]
pub(super) struct Appearance {
    /// The row of its event. The bars have none.
    pub row: Option<usize>,
    /// For a shaft or a label, the row at which its message is sent. It shows faintly from there.
    pub sent: Option<usize>,
}

impl Painted {
    fn add(&mut self, row: Option<usize>, draw: impl FnOnce(&mut Canvas)) {
        self.add_with(Appearance { row, sent: None }, draw);
    }

    fn add_with(&mut self, appearance: Appearance, draw: impl FnOnce(&mut Canvas)) {
        draw(&mut self.canvas);
        self.appearances.resize(self.canvas.shapes.len(), appearance);
    }
}

/// Paints a diagram with the names of its lanes, and its legend.
pub(super) fn on_paper(layout: &Layout<'_>, labels: &[Label<'_>]) -> Canvas {
    let lanes = layout.lanes;
    let legend = words::lines(&legend(layout), lanes.right - lanes.left);
    let size = (lanes.right + EM / 2, layout.bottom + LINE * (legend.len() as i32 + 1));
    let points = (f64::from(size.0) / 2.0, f64::from(size.1) / 2.0);
    let mut canvas = Canvas { size, points, ..paint(layout, labels).canvas };

    for lane in &lanes.all {
        canvas.write(&lane.name, LARGE, (lane.x, LINE), Anchor::Middle);
    }
    for (line, text) in (1..).zip(&legend) {
        canvas.write(text, SMALL, (lanes.left, layout.bottom + line * LINE), Anchor::Start);
    }
    canvas
}

pub(super) fn paint(layout: &Layout<'_>, labels: &[Label<'_>]) -> Painted {
    let mut painted = Painted { canvas: Canvas::new((0, 0), (0.0, 0.0)), appearances: Vec::new() };
    grid(&mut painted, layout);
    for lane in &layout.lanes.all {
        let line = Shape::line(vec![(lane.x, TOP - 8), (lane.x, layout.bottom)], 2);
        painted.add(Some(0), |canvas| canvas.draw(line, GREY));
    }
    painted.add(None, |canvas| countdowns(canvas, layout));
    painted.add(None, |canvas| periods(canvas, layout));

    // Arrows stay faintly visible behind texts, so that they can be followed. Lanes do not.
    let messages = &layout.sequence.messages;
    let row_of = |message: usize| messages[message].rows.1.or(NEVER);
    let in_flight =
        |message: usize| Appearance { row: row_of(message), sent: Some(messages[message].rows.0) };
    let mut grounds = Vec::from_iter(labels.iter().map(|label| (row_of(label.message), label.quad, WHITE)));
    for card in &layout.cards {
        let colour = if card.note.topic == Topic::Status { STATUS } else { WHITE };
        grounds.push((card.note.row, card.quad(), colour));
    }
    for (row, quad, colour) in &grounds {
        painted.add(*row, |canvas| fill(canvas, *quad, *colour));
    }
    for message in 0..messages.len() {
        painted.add_with(in_flight(message), |canvas| shaft(canvas, layout, message));
    }
    for (row, quad, colour) in &grounds {
        painted.add(*row, |canvas| canvas.shapes.push((Shape::polygon(quad.0.into()), *colour, 0.7)));
    }

    for it in &layout.cards {
        painted.add(it.note.row, |canvas| card(canvas, it));
    }
    for (it, at, row) in &layout.marks {
        painted.add(Some(*row), |canvas| mark(canvas, *it, *at));
    }
    for message in 0..layout.arrows.len() {
        painted.add(row_of(message), |canvas| ends(canvas, layout, message));
    }
    for label in labels {
        let text = Shape::Slanted(label.text.to_string(), EM, label.at, label.direction);
        painted.add_with(in_flight(label.message), |canvas| canvas.draw(text, BLACK));
    }
    painted
}

/// Explains the symbols that have no text, and says what is left out.
pub(super) fn legend(layout: &Layout<'_>) -> String {
    let sequence = layout.sequence;
    let has_losses = sequence.messages.iter().any(|it| matches!(it.fate, Fate::Lost | Fate::Blocked));
    let has_stops = layout.periods().any(|it| matches!(it.0, Condition::Down(_) | Condition::Paused(_)));
    let has = |wanted| layout.marks.iter().any(|(mark, ..)| *mark == wanted);
    let idle = sequence.names.len() - layout.lanes.all.len();

    let mut parts = vec!["time runs down, not to scale".to_string()];
    parts.extend(has(Mark::Invoked).then(|| "grey bar: waits for a result".to_string()));
    parts.extend(has_stops.then(|| "wide bar: down or paused".to_string()));
    parts.extend(has_losses.then(|| "✕ lost".to_string()));
    if sequence.messages.iter().any(|it| it.is_held) {
        parts.push("dashed arrow: held in the network".to_string());
    }
    parts.extend(has(Mark::Synced).then(|| "■ written to disk".to_string()));
    parts.extend(has(Mark::Timer).then(|| "wedge: a timer runs out, and fires at ○".to_string()));
    if layout.cards.iter().any(|card| card.note.topic == Topic::Log) {
        parts.push("blue box: the end of a log".to_string());
    }
    if idle > 0 {
        let which = if sequence.hides_idle { "other nodes" } else { "nodes without events" };
        parts.push(format!("{which}, not shown: {idle}"));
    }
    parts.extend((sequence.folded > 0).then(|| format!("minor messages, not shown: {}", sequence.folded)));
    if sequence.repeated > 0 {
        parts.push(format!("repeated messages, not shown: {}", sequence.repeated));
    }
    parts.join(" · ")
}

fn grid(painted: &mut Painted, layout: &Layout<'_>) {
    let Layout { lanes, sequence, ticks, .. } = layout;
    let instants = sequence.events.chunk_by(|a, b| a.0 == b.0);
    for ((time, y), instant) in lanes.times.iter().zip(ticks).zip(instants) {
        painted.add(sequence.row_of(&instant[0].1).or(NEVER), |canvas| {
            canvas.draw(Shape::line(vec![(lanes.left, *y), (lanes.right, *y)], 1), PALE);
            canvas.write(time, SMALL, (lanes.left - EM / 2, *y), Anchor::End);
        });
    }
}

fn mark(canvas: &mut Canvas, mark: Mark, at: Pixel) {
    match mark {
        Mark::Synced => fill(canvas, Quad::around(at, (6, 6)), BLACK),
        Mark::Timer => {
            canvas.draw(Shape::disc(at, 8), BLACK);
            canvas.draw(Shape::disc(at, 5), WHITE);
        }
        Mark::Invoked | Mark::Responded => {}
    }
}

/// Draws each timer as a wedge whose width at each instant is the fraction of its time that is left.
fn countdowns(canvas: &mut Canvas, layout: &Layout<'_>) {
    for &(_, (x, y), row) in &layout.marks {
        let Some(&(set, fired)) = layout.sequence.countdowns.get(&row) else { continue };
        let top = layout.instants().take_while(|(time, _)| *time <= set).last().map_or(TOP, |(_, y)| y);
        let mut edge = vec![(WEDGE, top)];
        for (time, y) in layout.instants().filter(|(time, _)| set < *time && *time < fired) {
            let left = (fired - time).div_duration_f64(fired - set);
            edge.push(((f64::from(WEDGE) * left).ceil() as i32, y));
        }

        let down = edge.iter().map(|(half, y)| (x - half, *y));
        let up = edge.iter().rev().map(|(half, y)| (x + half, *y));
        canvas.shapes.push((Shape::polygon(down.chain([(x, y)]).chain(up).collect()), PURPLE, 0.3));
    }
}

fn periods(canvas: &mut Canvas, layout: &Layout<'_>) {
    for card in layout.cards.iter().filter(|card| card.note.node.is_none()) {
        let rule = vec![(layout.lanes.left, card.centre.1), (layout.lanes.right, card.centre.1)];
        let colour = if card.note.topic == Topic::Caption { BLACK } else { VERMILLION };
        canvas.draw(Shape::line(rule, 2), colour);
    }

    for (condition, top, bottom) in layout.periods() {
        let lane = |node| Segment((layout.x(node), top), (layout.x(node), bottom));
        match condition {
            Condition::Operation(node) => fill(canvas, lane(node).widened(BAR - 1), OPERATION),
            Condition::Down(node) => fill(canvas, lane(node).widened(BAR + 1), VERMILLION),
            Condition::Paused(node) => dashes(canvas, lane(node), 2 * BAR + 2, VERMILLION),
            Condition::Partition(links) => {
                for x in layout.lanes.walls(links) {
                    let corners = (top..=bottom).step_by(10).zip([x - BAR, x + BAR].into_iter().cycle());
                    canvas.draw(Shape::line(corners.map(|(y, x)| (x, y)).collect(), 2), VERMILLION);
                }
            }
        }
    }
}

fn shaft(canvas: &mut Canvas, layout: &Layout<'_>, message: usize) {
    let path = layout.path(message);
    // The rest of the way shows whom a message was for.
    dashes(canvas, Segment(path[path.len() - 1], layout.arrows[message].1), 2, GREY);
    if layout.sequence.messages[message].is_held {
        for ends in path.windows(2) {
            dashes(canvas, Segment(ends[0], ends[1]), 3, BLUE);
        }
    } else {
        canvas.draw(Shape::line(path, 2), BLUE);
    }
}

fn ends(canvas: &mut Canvas, layout: &Layout<'_>, message: usize) {
    let path = layout.path(message);
    canvas.draw(Shape::disc(path[0], 4), BLUE);

    let back = Segment(path[path.len() - 1], path[path.len() - 2]);
    let head = vec![back.at(18, -6), back.0, back.at(18, 6)];
    match layout.sequence.messages[message].fate {
        Fate::Delivered => canvas.draw(Shape::polygon(head), BLUE),
        Fate::InFlight => canvas.draw(Shape::line(head, 2), GREY),
        Fate::Lost | Fate::Blocked => cross(canvas, back.0),
    }
}

fn cross(canvas: &mut Canvas, (x, y): Pixel) {
    for rise in [-8, 8] {
        canvas.draw(Shape::line(vec![(x - 8, y - rise), (x + 8, y + rise)], 4), BLACK);
    }
}

fn card(canvas: &mut Canvas, card: &Card<'_>) {
    match card.note.topic {
        Topic::Timer | Topic::Status => {}
        Topic::Log => frame(canvas, card.quad(), BLUE, 1),
        Topic::Operation | Topic::Caption => frame(canvas, card.quad(), BLACK, 1),
        Topic::Fault => frame(canvas, card.quad(), VERMILLION, 4),
    }

    let first = card.centre.1 - (card.lines.len() as i32 - 1) * LINE / 2;
    for (line, text) in (0..).zip(&card.lines) {
        canvas.write(text, SMALL, (card.centre.0, first + line * LINE), Anchor::Middle);
    }
}

fn fill(canvas: &mut Canvas, quad: Quad, colour: Colour) {
    canvas.draw(Shape::polygon(quad.0.into()), colour);
}

fn frame(canvas: &mut Canvas, quad: Quad, colour: Colour, width: i32) {
    // The line begins in the middle of a side, so that all corners are joined.
    let [a, b, c, d] = quad.0;
    let middle = (a.0.midpoint(b.0), a.1.midpoint(b.1));
    canvas.draw(Shape::line(vec![middle, b, c, d, a, middle], width), colour);
}

fn dashes(canvas: &mut Canvas, line: Segment, width: i32, colour: Colour) {
    for along in (5..line.length()).step_by(12) {
        canvas.draw(Shape::line(vec![line.at(along - 5, 0), line.at(along, 0)], width), colour);
    }
}
