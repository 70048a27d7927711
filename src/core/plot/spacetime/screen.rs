//! The space-time diagram on the page of a run, as the JSON of its `sketch`. `web/diagram/sketch.js` only reveals the shapes.

use super::labels::Label;
use super::lanes::{self, Lanes, MAX_LANES};
use super::layout::{Layout, TOP};
use super::paint::{self, Appearance, OPERATION, Painted, STATUS};
use super::{MAX_INSTANTS, MAX_MESSAGES, fit, narration};
use crate::base::time::Time;
use crate::observe::trace::Trace;
use crate::plot::canvas::{Anchor, Position, Shape, position, unit};
use crate::plot::colour::{BLUE, Colour, GREY, PALE, PURPLE, VERMILLION, WHITE};
use crate::viewer::Recording;
use crate::viewer::json::Json;
use crate::viewer::sequence::{Sequence, When};

/// The widths that the diagram is laid out for: a page, the room beside a slider, and a phone.
const WIDTHS: [i32; 3] = [1860, 1220, 556];

/// A screen scrolls, so it has room for more than a sheet of paper.
const MAX_SCROLLED: usize = 2 * MAX_MESSAGES;

impl Recording {
    /// Returns the last time that the diagram has room for, unless it has room for all.
    fn end_of_sketch(&self) -> Option<Time> {
        let by_instants = self.times(&(Time::ZERO..=Time::MAX)).get(MAX_SCROLLED).copied();
        let sequence = self.sequence(&(Time::ZERO..=by_instants.unwrap_or(Time::MAX)));
        match sequence.messages.get(MAX_SCROLLED).map(|message| message.times.0) {
            Some(When::At(time)) => Some(Time::from_nanoseconds(time.as_nanoseconds().saturating_sub(1))),
            _ => by_instants,
        }
    }
}

/// Returns whether the whole run makes a small space-time diagram.
pub fn is_short(recording: &Recording) -> bool {
    let whole = Time::ZERO..=Time::MAX;
    (1..=MAX_INSTANTS).contains(&recording.times(&whole).len()) && {
        let sequence = recording.sequence(&whole);
        sequence.messages.len() <= MAX_MESSAGES && lanes::shown(&sequence).len() <= MAX_LANES
    }
}

/// Lets the page of the run open with its space-time diagram. That of a long run ends early, and says so.
pub fn add_sketch(recording: &mut Recording) {
    let end = recording.end_of_sketch();
    let mut sequence = recording.sequence(&(Time::ZERO..=end.unwrap_or(Time::MAX)));
    sequence.count_timers_down(&recording.trace);

    let sheets = WIDTHS.map(|width| {
        let lanes = |_: &[_], _| Lanes::across(&sequence, width);
        let sheet =
            |layout: &Layout<'_>, labels: &[Label<'_>]| (sheet(layout, labels), paint::legend(layout));
        fit(&sequence, &lanes, i32::MAX, sheet).expect("a screen has no limits")
    });
    let cut = if end.is_some() { " · the run goes on; Details has all of it" } else { "" };

    let mut json = Json::default();
    json.object(&[
        ("narration", &|json| write_narration(json, &recording.trace, &sequence)),
        ("timers", &|json| json.list(sequence.countdowns.keys(), Json::plain)),
        ("footnote", &|json| json.text(&format!("{}{cut}", sheets[0].1))),
        ("sheets", &|json| json.list(&sheets, |json, (sheet, _)| json.plain(sheet))),
    ]);
    recording.sketch = Some(json.0);
}

fn write_narration(json: &mut Json, trace: &Trace, sequence: &Sequence<'_>) {
    json.list(narration::narrate(trace, sequence), |json, (row, text)| {
        json.object(&[("rows", &|json| json.plain(row + 1)), ("text", &|json| json.text(&text))]);
    });
}

/// Returns the JSON of a layout. The page has the names of the lanes above it.
fn sheet(layout: &Layout<'_>, labels: &[Label<'_>]) -> String {
    let painted = paint::paint(layout, labels);
    let arrow = |json: &mut Json, message: usize| {
        // A click on the label counts as one on its arrow.
        let label = labels.iter().filter(|label| label.message == message).flat_map(|label| label.quad.0);
        let path = Vec::from_iter(layout.path(message).into_iter().chain(label).map(position));
        json.object(&[
            ("row", &|json| json.plain(layout.sequence.messages[message].rows.0)),
            ("label", &|json| json.text(&super::words::wording(&layout.sequence.messages[message]).long)),
            ("points", &|json| json.text(&points(&path))),
        ]);
    };

    let mut json = Json::default();
    json.object(&[
        ("box", &|json| json.list([0, TOP, layout.lanes.right, layout.bottom - TOP], Json::plain)),
        ("lanes", &|json| {
            json.list(&layout.lanes.all, |json, lane| {
                json.list([lane.node.index() as i32, lane.x], Json::plain)
            });
        }),
        ("depths", &|json| {
            json.list(&layout.depths, |json, (row, y)| json.list([*row, *y as usize], Json::plain))
        }),
        ("arrows", &|json| json.list(0..layout.arrows.len(), arrow)),
        ("shapes", &|json| {
            json.list(0..painted.appearances.len(), |json, index| write_shape(json, &painted, index))
        }),
    ]);
    json.0
}

/// Writes an element of SVG: `{ row, tag, attributes, text }`.
fn write_shape(json: &mut Json, painted: &Painted, index: usize) {
    let (shape, colour, opacity) = &painted.canvas.shapes[index];
    let Appearance { row, sent } = painted.appearances[index];
    let ink = format!("var(--{})", variable(*colour));
    let mut attributes = vec![(if matches!(shape, Shape::Line(..)) { "stroke" } else { "fill" }, ink)];
    attributes.extend((*opacity < 1.0).then(|| ("fill-opacity", opacity.to_string())));
    attributes.extend(sent.map(|row| ("data-sent", row.to_string())));

    let lettering = |size: &i32, (x, y): (i32, i32), [cos, sin]: [f32; 2], anchor: &str| {
        let place = format!("matrix({cos:.4} {sin:.4} {:.4} {cos:.4} {x} {y})", -sin);
        vec![("font-size", size.to_string()), ("transform", place), ("text-anchor", anchor.to_string())]
    };
    let (tag, text, own) = match shape {
        Shape::Line(path, width) => {
            ("polyline", "", vec![("points", points(path)), ("stroke-width", width.to_string())])
        }
        Shape::Polygon(corners) => ("polygon", "", vec![("points", points(corners))]),
        Shape::Disc((x, y), radius) => {
            ("circle", "", vec![("cx", x.to_string()), ("cy", y.to_string()), ("r", radius.to_string())])
        }
        Shape::Text(text, size, at, anchor) => {
            let anchor = if *anchor == Anchor::End { "end" } else { "middle" };
            ("text", &**text, lettering(size, *at, [1.0, 0.0], anchor))
        }
        Shape::Slanted(text, size, at, direction) => {
            ("text", &**text, lettering(size, *at, unit(*direction), "middle"))
        }
    };
    attributes.extend(own);

    json.object(&[
        ("row", &|json| json.or_null(row)),
        ("tag", &|json| json.text(tag)),
        ("attributes", &|json| json.texts(attributes.clone())),
        ("text", &|json| json.text(text)),
    ]);
}

fn points(path: &[Position]) -> String {
    Vec::from_iter(path.iter().map(|(x, y)| format!("{x},{y}"))).join(" ")
}

/// Returns the variable of CSS that stands for a colour, so that the diagram follows the reader's theme.
fn variable(colour: Colour) -> &'static str {
    match colour {
        BLUE => "arrow",
        PURPLE => "anomaly",
        GREY => "faint",
        PALE => "rule",
        VERMILLION => "fault",
        WHITE => "ground",
        STATUS => "new",
        OPERATION => "line",
        _ => "ink",
    }
}
