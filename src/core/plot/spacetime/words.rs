//! The texts of a space-time diagram, fitted to their space.

use crate::base::time::Time;
use crate::base::units::TimeUnit;
use crate::observe::fields::Fields;
use crate::observe::record::kind_of;
use crate::observe::trace::COPY;
use crate::observe::tree::{Shape, Tree};
use crate::plot::text::{EM, shorten, text_width};
use crate::viewer::sequence::{Message, When};

/// The height of a line of text.
pub(super) const LINE: i32 = 24;
/// The type size of notes, times and the legend.
pub(super) const SMALL: i32 = 18;
/// The type size of the names of nodes.
pub(super) const LARGE: i32 = 24;

const MAX_LABEL: i32 = 19 * EM;
const MAX_LINES: usize = 6;

/// The texts for the arrow of a message.
pub(super) struct Wording {
    /// Its kind and as many values as fit, without the names of fields.
    pub long: String,
    /// For an arrow without room for that.
    pub short: String,
    /// The widths of both. Each layout needs them, and measuring takes long.
    pub widths: [i32; 2],
}

pub(super) fn wording(message: &Message<'_>) -> Wording {
    let copy = if message.is_copy { COPY } else { "" };
    let text = message.text;
    let whole = format!("{copy}{text}");
    let kind = kind_of(&format_args!("{text}"));
    let tree = Tree::new(text);
    let values: Vec<&str> = match tree.shape() {
        Shape::Struct(_) => Fields::parse(text).iter().map(|field| field.value.text).collect(),
        Shape::Tuple(_) | Shape::Some => tree.children().iter().map(|value| value.text).collect(),
        _ => Vec::new(),
    };

    let mut shorter = (1..=values.len()).rev().map(|count| {
        let more = if count < values.len() { ", …" } else { "" };
        format!("{copy}{kind}({}{more})", values[..count].join(", "))
    });
    let long = shorter.find(|text| text_width(text, EM) <= MAX_LABEL).unwrap_or(whole);
    let short = match values.is_empty() {
        true => shorten(&long, EM, MAX_LABEL / 2),
        false => shorten(&format!("{copy}{kind}(…)"), EM, MAX_LABEL),
    };
    let long = shorten(&long, EM, MAX_LABEL);
    Wording { widths: [text_width(&long, EM), text_width(&short, EM)], long, short }
}

/// Breaks the text of a note into lines.
pub(super) fn lines(text: &str, width: i32) -> Vec<String> {
    text.lines().flat_map(|paragraph| lines_of_paragraph(paragraph, width)).collect()
}

fn lines_of_paragraph(text: &str, width: i32) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    let keep_together = |text: String, part: &str| text.replace(part, &part.replace(' ', "\u{a0}"));
    let text = ["{ ", " }", " = ", " ms"].into_iter().fold(text.to_string(), keep_together);
    for word in text.split_ascii_whitespace() {
        let is_last = lines.len() == MAX_LINES;
        match lines.last_mut() {
            Some(line) if is_last || text_width(&format!("{line} {word}"), SMALL) <= width => {
                line.extend([" ", word]);
            }
            _ => lines.push(word.to_string()),
        }
    }
    // On a narrow screen, the name of a node can be longer than a line.
    lines.iter().map(|line| shorten(&line.replace('\u{a0}', " "), SMALL, width.max(8 * EM))).collect()
}

/// Returns the labels of the time axis: milliseconds or a longer unit, with as many decimals as tell the instants apart.
pub(super) fn times(instants: &[When]) -> Vec<String> {
    let times = instants.iter().filter_map(|when| if let When::At(time) = when { Some(*time) } else { None });
    let length = times.clone().max().unwrap_or(Time::ZERO) - times.min().unwrap_or(Time::ZERO);
    let unit = TimeUnit::of_duration(length.as_secs_f64().max(1.0));
    let number = |time: &Time| time.as_nanoseconds() as f64 / (unit.seconds * 1e9);
    let with = |decimals: usize| {
        Vec::from_iter(instants.iter().map(|when| match when {
            When::Earlier => "earlier".to_string(),
            When::At(time) => format!("{:.decimals$} {}", number(time), unit.symbol),
            When::Later => "in flight".to_string(),
        }))
    };
    let are_distinct = |labels: &Vec<String>| labels.windows(2).all(|pair| pair[0] != pair[1]);
    (0..6).map(with).find(are_distinct).unwrap_or_else(|| with(6))
}
