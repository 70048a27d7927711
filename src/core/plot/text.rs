//! The embedded font: the widths and the outlines of texts.

use crate::base::sorted::Map;
use ab_glyph::{Font, FontRef, GlyphId, OutlineCurve, Point};
use std::sync::LazyLock;

/// The type size of everything but the title and the labels of faults.
pub(super) const EM: i32 = 20;
/// The height of a line of text.
pub(super) const ROW: i32 = 26;

/// DejaVu Sans 2.37; see `DejaVuSans-LICENSE.txt`.
static FONT: LazyLock<FontRef<'static>> =
    LazyLock::new(|| FontRef::try_from_slice(include_bytes!("DejaVuSans.ttf")).expect("a valid font"));
const UNITS_PER_EM: f32 = 2048.0;

/// Longer texts are cut.
const LONGEST: usize = 500;

/// The outlines of characters that the embedded font lacks, in em.
#[derive(Clone, Debug, Default)]
pub(super) struct Borrowed(pub Map<char, Vec<OutlineCurve>>);

/// Curves cannot be compared.
impl PartialEq for Borrowed {
    fn eq(&self, other: &Borrowed) -> bool {
        self.0.keys().eq(other.0.keys())
    }
}

/// Returns the width of a text and the horizontal position of each glyph, in em.
fn layout(text: &str) -> (f32, Vec<(GlyphId, f32)>) {
    let (mut glyphs, mut width, mut previous) = (Vec::new(), 0.0, None);
    for glyph in text.chars().map(|character| FONT.glyph_id(character)) {
        width += previous.map_or(0.0, |previous| FONT.kern_unscaled(previous, glyph)) / UNITS_PER_EM;
        glyphs.push((glyph, width));
        // A missing glyph comes from another font, where it may be wide.
        width += if glyph == GlyphId(0) { 1.0 } else { FONT.h_advance_unscaled(glyph) / UNITS_PER_EM };
        previous = Some(glyph);
    }
    (width, glyphs)
}

pub(super) fn is_embedded(character: char) -> bool {
    FONT.glyph_id(character) != GlyphId(0)
}

/// Returns the outlines of the glyphs. `place` gets each point in em, from the point at `anchor` (0 to 1) of the baseline.
pub(super) fn outline(
    text: &str,
    borrowed: &Borrowed,
    anchor: f32,
    place: impl Fn(f32, f32) -> Point,
) -> Vec<OutlineCurve> {
    let (width, glyphs) = layout(text);
    let mut curves = Vec::new();
    for ((glyph, from), character) in glyphs.into_iter().zip(text.chars()) {
        let embedded = || (FONT.outline(glyph).map_or(Vec::new(), |glyph| glyph.curves), UNITS_PER_EM);
        let (own, em) = borrowed.0.get(&character).map_or_else(embedded, |curves| (curves.clone(), 1.0));
        let at = |p: Point| place(from - anchor * width + p.x / em, p.y / em);
        curves.extend(own.iter().map(|curve| transformed(curve, at)));
    }
    curves
}

pub(super) fn transformed(curve: &OutlineCurve, at: impl Fn(Point) -> Point) -> OutlineCurve {
    match *curve {
        OutlineCurve::Line(a, b) => OutlineCurve::Line(at(a), at(b)),
        OutlineCurve::Quad(a, b, c) => OutlineCurve::Quad(at(a), at(b), at(c)),
        OutlineCurve::Cubic(a, b, c, d) => OutlineCurve::Cubic(at(a), at(b), at(c), at(d)),
    }
}

/// Returns the width of a text. A viewer of the SVG may use another font, but most are narrower.
pub(super) fn text_width(text: &str, size: i32) -> i32 {
    (layout(text).0 * size as f32).ceil() as i32
}

/// Truncates a text to a width, and replaces characters that XML does not allow.
pub(super) fn shorten(text: &str, size: i32, width: i32) -> String {
    let is_xml = |c: char| !c.is_control() && !matches!(c, '\u{fffe}' | '\u{ffff}');
    let mut short: String = text.chars().take(LONGEST).map(|c| if is_xml(c) { c } else { ' ' }).collect();
    if text_width(&short, size) <= width && text.chars().nth(LONGEST).is_none() {
        return short;
    }
    while text_width(&short, size) > width - size && short.pop().is_some() {}
    short + "…"
}

/// Breaks a text into as few lines as fit `width`, of similar length. An empty text has none.
pub(super) fn wrap(text: &str, size: i32, width: i32) -> Vec<String> {
    let text = shorten(text, size, i32::MAX);
    let words = Vec::from_iter(words(&text).into_iter().map(|word| (word, text_width(word, size))));
    let filled = |width: i32| {
        let mut lines: Vec<(String, i32)> = Vec::new();
        for (word, advance) in &words {
            let room = width - text_width(word.trim_end(), size);
            match lines.last_mut().filter(|(_, used)| *used <= room) {
                Some((line, used)) => {
                    line.push_str(word);
                    *used += advance;
                }
                None => lines.push((word.to_string(), *advance)),
            }
        }
        lines
    };

    let count = if text_width(&text, size) <= width { 1 } else { filled(width).len() };
    let narrower =
        (1..width / size).map(|step| width - step * size).take_while(|it| filled(*it).len() == count);
    let lines = filled(if count == 1 { i32::MAX } else { narrower.last().unwrap_or(width) });
    lines.iter().map(|(line, _)| shorten(line.trim(), size, width)).collect()
}

/// Splits a text where a line can end. Chinese and Japanese have no spaces, and break anywhere but beside the inside of punctuation.
fn words(text: &str) -> Vec<&str> {
    let is_wide =
        |c: char| matches!(c, '\u{2e80}'..='\u{9fff}' | '\u{f900}'..='\u{faff}' | '\u{ff00}'..='\u{ffef}');
    let can_break = |before: char, after: char| {
        let is_bound = "（「『【《“(".contains(before) || "，。、：；！？）」』】》”),.:;!? ".contains(after);
        " -".contains(before) || (is_wide(before) || is_wide(after)) && !is_bound
    };

    let (mut words, mut start) = (Vec::new(), 0);
    for (before, (at, after)) in text.chars().zip(text.char_indices().skip(1)) {
        if can_break(before, after) {
            words.push(&text[start..at]);
            start = at;
        }
    }
    words.extend(Some(&text[start..]).filter(|rest| !rest.is_empty()));
    words
}
