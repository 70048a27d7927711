//! Draws a witness as SVG, like [`Witness::draw`], with a numbered disc where each operation takes effect.

use super::text::{Layout, by_client, shortened};
use super::witness::{Bar, Witness};
use crate::base::sort::ColdSort;
use std::fmt::Write;

/// The width of a character in pixels, rounded up because fonts differ.
const CHARACTER: f64 = 7.6;
/// The maximum lengths of a label and of a line of the sentence, in characters.
const LABEL: usize = 40;
const LINE: usize = 100;
/// Sizes in pixels.
const LANE: f64 = 56.0;
const BAR: f64 = 18.0;
const RADIUS: f64 = 8.0;
const MARGIN: f64 = 24.0;
const LEGEND: &str = "discs: a valid order; cross: the operation that does not fit; dashed: outcome unknown";

/// Adds a text element. `attributes` starts with a space, if there are any.
fn text(svg: &mut String, x: f64, y: f64, attributes: &str, content: &str) {
    let _ = writeln!(svg, "<text x=\"{x:.1}\" y=\"{y:.1}\"{attributes}>{}</text>", escaped(content));
}

fn line(svg: &mut String, [x1, y1]: [f64; 2], [x2, y2]: [f64; 2], attributes: &str) {
    let _ = writeln!(svg, "<line x1=\"{x1:.1}\" y1=\"{y1:.1}\" x2=\"{x2:.1}\" y2=\"{y2:.1}\" {attributes}/>");
}

impl Witness {
    /// Returns the drawing as an SVG document.
    pub fn svg(&self) -> String {
        // A disc needs the width of four characters.
        let layout = Layout::new(&self.bars, &|bar| shortened(&bar.label, LABEL).chars().count().max(4));
        let clients = by_client(&self.bars);
        let names: Vec<String> = clients.iter().map(|(client, _)| format!("client {client}")).collect();
        let longest = names.iter().map(|name| name.chars().count()).max().unwrap_or(0);
        let left = MARGIN + (longest + 2) as f64 * CHARACTER;
        let x = |column: f64| left + column * CHARACTER;
        let sentence = wrapped(&self.sentence, LINE);
        let top = MARGIN + 20.0 * sentence.len() as f64 + 16.0;
        let widest = sentence.iter().map(|line| line.chars().count()).max().unwrap_or(0) as f64;
        let width = (x(layout.width as f64) + MARGIN).max(MARGIN * 2.0 + widest * 8.6).max(760.0);
        let bottom = top + LANE * clients.len() as f64;
        let height = bottom + 64.0;
        let mut svg = format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{width:.0}\" height=\"{height:.0}\" \
             viewBox=\"0 0 {width:.0} {height:.0}\" font-family=\"DejaVu Sans Mono, Menlo, Consolas, monospace\" \
             font-size=\"12\">\n<rect width=\"100%\" height=\"100%\" fill=\"white\"/>\n"
        );
        for (number, line) in sentence.iter().enumerate() {
            text(&mut svg, MARGIN, MARGIN + 12.0 + 20.0 * number as f64, " font-size=\"14\"", line);
        }
        let points = self.points(&layout);
        for (lane, (name, (_, bars))) in names.iter().zip(&clients).enumerate() {
            let y = top + LANE * lane as f64 + 24.0;
            let middle = y + BAR / 2.0;
            text(&mut svg, MARGIN, middle + 4.0, " fill=\"#444\"", name);
            line(&mut svg, [left, middle], [width - MARGIN, middle], "stroke=\"#ddd\"");
            for bar in bars {
                let (from, to) = layout.span(bar);
                let (from, to) = (x(from as f64), x(to as f64));
                let disc = bar.place.and_then(|place| points.get(place - 1)).map(|at| x(*at));
                draw_bar(&mut svg, bar, from, to, y, disc);
            }
        }
        draw_times(&mut svg, &layout, x, bottom + 18.0, width);
        text(&mut svg, MARGIN, height - 12.0, " fill=\"#444\" font-size=\"11\"", LEGEND);
        svg + "</svg>\n"
    }

    /// Returns the columns where the operations take effect, in their order: as early as their predecessors allow.
    fn points(&self, layout: &Layout) -> Vec<f64> {
        let (mut points, mut at) = (Vec::new(), 0.0_f64);
        let mut placed: Vec<&Bar> = self.bars.iter().filter(|bar| bar.place.is_some()).collect();
        placed.cold_sort_by_key(|bar| bar.place);
        for bar in placed {
            let (from, to) = layout.span(bar);
            // A disc is almost three characters wide.
            at = (at + 2.6).max(from as f64 + 1.5).min(to as f64 - 1.5);
            points.push(at);
        }
        // A bar can end too early for its disc to follow the others. Then the discs before it move left.
        for place in (1..points.len()).rev() {
            points[place - 1] = points[place - 1].min(points[place]);
        }
        points
    }
}

/// Draws an operation with its label, and its disc at the x coordinate `disc` or a cross.
fn draw_bar(svg: &mut String, bar: &Bar, from: f64, to: f64, y: f64, disc: Option<f64>) {
    let (fill, stroke, weight) = match bar.impossible {
        true => ("#f6c9b8", "#d55e00", " font-weight=\"bold\""),
        false => ("#d6e6f2", "#0072b2", ""),
    };
    let dash = if bar.responded.is_none() { " stroke-dasharray=\"5 3\"" } else { "" };
    let title = escaped(&format!("client {}: {}", bar.client, bar.label));
    let _ = writeln!(
        svg,
        "<rect x=\"{from:.1}\" y=\"{y:.1}\" width=\"{:.1}\" height=\"{BAR}\" rx=\"3\" fill=\"{fill}\" \
         stroke=\"{stroke}\"{dash}><title>{title}</title></rect>",
        to - from
    );
    text(svg, from, y - 6.0, weight, &shortened(&bar.label, LABEL));
    let middle = y + BAR / 2.0;
    if bar.impossible {
        let (left, right) = ((from + to) / 2.0 - 5.0, (from + to) / 2.0 + 5.0);
        let (above, below) = (middle - 5.0, middle + 5.0);
        let _ = writeln!(
            svg,
            "<path d=\"M{left:.1} {above:.1} L{right:.1} {below:.1} M{left:.1} {below:.1} L{right:.1} {above:.1}\" \
             stroke=\"#d55e00\" stroke-width=\"2.5\"/>"
        );
    } else if let (Some(place), Some(at)) = (bar.place, disc) {
        let _ = writeln!(svg, "<circle cx=\"{at:.1}\" cy=\"{middle:.1}\" r=\"{RADIUS}\" fill=\"#0072b2\"/>");
        let attributes = " font-size=\"10\" fill=\"white\" text-anchor=\"middle\"";
        text(svg, at, middle + 3.5, attributes, &place.to_string());
    }
}

/// Draws a tick for each invocation and response, with its time if there is room.
fn draw_times(svg: &mut String, layout: &Layout, x: impl Fn(f64) -> f64, y: f64, width: f64) {
    let mut free = 0.0;
    for (moment, column) in &layout.columns {
        let (label, at) = (moment.to_string(), x(*column as f64));
        line(svg, [at, y - 18.0], [at, y - 12.0], "stroke=\"#888\"");
        let half = label.chars().count() as f64 * 3.4;
        let middle = at.min(width - half - 4.0);
        if middle - half >= free {
            text(svg, middle, y, " font-size=\"11\" fill=\"#444\" text-anchor=\"middle\"", &label);
            free = middle + half + 8.0;
        }
    }
}

/// Escapes a text for XML, and replaces the characters that XML cannot contain.
fn escaped(text: &str) -> String {
    let is_forbidden = |c: char| matches!(c, '\u{fffe}' | '\u{ffff}') || (c < ' ' && !"\t\n\r".contains(c));
    let text = text.replace(is_forbidden, "\u{fffd}");
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

/// Breaks a text into lines of at most `length` characters.
fn wrapped(text: &str, length: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        let word = shortened(word, length);
        match lines.last_mut() {
            Some(line) if line.chars().count() + 1 + word.chars().count() <= length => {
                *line += " ";
                *line += &word;
            }
            _ => lines.push(word),
        }
    }
    lines
}
