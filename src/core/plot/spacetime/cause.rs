//! Draws the cause of a violation: the rows of its report, each with its arrows beside it.

use super::words::{self, LARGE, LINE, SMALL};
use crate::observe::cause::CausalHistory;
use crate::observe::diagram::{Row, Shape as Drawn};
use crate::observe::state::in_lines;
use crate::plot::canvas::{Anchor, Canvas, Shape};
use crate::plot::colour::{BLACK, BLUE, Colour, GREY, PALE, VERMILLION};
use crate::plot::text::{EM, text_width};

/// The distance of two lanes.
const SPACING: i32 = 4 * EM;
/// The width of the text beside the lanes.
const TEXT: i32 = 42 * EM;
/// The characters of changes in one paragraph, whose lines are limited.
const PARAGRAPH: usize = 400;
const FAULT: Colour = [253, 243, 205];

/// A page that is filled from the top.
struct Sheet {
    canvas: Canvas,
    /// The position of each lane.
    lanes: Vec<i32>,
    /// The left edge of the text beside them.
    beside: i32,
    /// The top of the next line.
    y: i32,
}

pub(super) fn draw(cause: &CausalHistory) -> Canvas {
    let diagram = &cause.diagram;
    let clocks = diagram.clocks();
    let margin = EM + clocks.iter().map(|clock| text_width(clock.trim(), SMALL)).max().unwrap_or(0);
    let lanes =
        Vec::from_iter((0..diagram.lanes.len() as i32).map(|lane| margin + SPACING / 2 + lane * SPACING));
    let beside = margin + SPACING * lanes.len().max(1) as i32;
    let canvas = Canvas::new((beside + TEXT + EM, 0), (0.0, 0.0));
    let mut sheet = Sheet { canvas, lanes, beside, y: EM / 2 };

    sheet.paragraph(&cause.headline, LARGE, EM, VERMILLION);
    sheet.paragraph(&format!("“{}” is violated", cause.check), EM, EM, BLACK);
    for (id, name) in &cause.ids {
        sheet.paragraph(&format!("{id} is {name}"), SMALL, EM, GREY);
    }

    sheet.names(&diagram.lanes);
    for (row, clock) in diagram.rows.iter().zip(&clocks) {
        sheet.row(row, clock.trim(), margin);
    }
    diagram.footnote.iter().for_each(|footnote| sheet.paragraph(footnote, SMALL, beside, GREY));

    let waiting = cause.waiting.iter().flat_map(|tasks| tasks.lines());
    waiting.for_each(|line| sheet.paragraph(line.trim(), SMALL, EM, BLACK));
    let fields = cause.fields.iter().map(|(node, fields)| format!("{node}: {}", fields.join(", ")));
    sheet.list(cause.moment, fields);
    sheet.list("the case", cause.case.iter().cloned());

    let size = (sheet.canvas.size.0, sheet.y + EM / 2);
    Canvas { size, points: (f64::from(size.0) / 2.0, f64::from(size.1) / 2.0), ..sheet.canvas }
}

impl Sheet {
    /// Writes a text from `left` to the right edge, in as many lines as it takes.
    fn paragraph(&mut self, text: &str, size: i32, left: i32, colour: Colour) {
        let width = self.canvas.size.0 - EM - left;
        for line in words::lines(text, width * SMALL / size) {
            self.y += size * LINE / SMALL;
            let at = (left, self.y - size / 3);
            self.canvas.draw(Shape::Text(line, size, at, Anchor::Start), colour);
        }
    }

    fn list(&mut self, heading: &str, items: impl ExactSizeIterator<Item = String>) {
        if items.len() > 0 {
            self.y += LINE / 2;
            self.paragraph(heading, SMALL, EM, GREY);
            items.for_each(|item| self.paragraph(&item, SMALL, 2 * EM, BLACK));
        }
    }

    /// Writes the names above the lanes. If they are too long for one line, they take turns.
    fn names(&mut self, names: &[String]) {
        let widest = names.iter().map(|name| text_width(name, SMALL)).max().unwrap_or(0);
        let levels = (widest + EM / 2) / SPACING + 1;
        for ((name, x), level) in names.iter().zip(&self.lanes).zip((1..=levels).cycle()) {
            self.canvas.write(name, SMALL, (*x, self.y + level * LINE), Anchor::Middle);
        }
        self.y += levels * LINE + LINE / 2;
    }

    fn row(&mut self, row: &Row, clock: &str, margin: i32) {
        let top = self.y;
        let behind = self.canvas.shapes.len();
        self.paragraph(&row.text, SMALL, self.beside, BLACK);
        for (index, changes) in in_lines(&row.changes, PARAGRAPH).iter().enumerate() {
            let arrow = if index == 0 { "⇒ " } else { "" };
            self.paragraph(&format!("{arrow}{changes}"), SMALL, self.beside + EM, BLUE);
        }
        self.y += LINE / 4;
        if let Drawn::Fault = row.shape {
            let band = Shape::rectangle((EM / 2, top), (self.canvas.size.0 - EM / 2, self.y));
            self.canvas.shapes.insert(behind, (band, FAULT, 1.0));
        }

        let y = top + LINE / 2;
        self.canvas.write(clock, SMALL, (margin, y), Anchor::End);
        for x in &self.lanes {
            self.canvas.draw(Shape::line(vec![(*x, top), (*x, self.y)], 2), PALE);
        }
        match &row.shape {
            Drawn::Arrows { ends, is_lost, .. } => {
                ends.iter().for_each(|ends| self.arrow(*ends, y, *is_lost))
            }
            Drawn::Point(lane) => self.canvas.draw(Shape::disc((self.lanes[*lane], y), 5), BLACK),
            Drawn::Fault => {}
        }
    }

    fn arrow(&mut self, (from, to): (usize, usize), y: i32, is_lost: bool) {
        let (from, to) = (self.lanes[from], self.lanes[to]);
        let back = (from - to).signum();
        let (tip, colour) = if is_lost { (to + back * EM, VERMILLION) } else { (to, BLACK) };

        self.canvas.draw(Shape::disc((from, y), 3), colour);
        self.canvas.draw(Shape::line(vec![(from, y), (tip, y)], 2), colour);
        if is_lost {
            for slope in [-7, 7] {
                self.canvas.draw(Shape::line(vec![(tip - 7, y - slope), (tip + 7, y + slope)], 3), colour);
            }
        } else {
            let base = tip + back * 14;
            self.canvas.draw(Shape::polygon(vec![(tip, y), (base, y - 6), (base, y + 6)]), colour);
        }
    }
}
