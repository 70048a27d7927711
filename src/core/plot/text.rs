//! The embedded font: the widths and the outlines of texts.

use ab_glyph::{Font, FontRef, GlyphId, OutlineCurve, Point};
use std::sync::LazyLock;

/// The type size of everything but the title and the labels of faults.
pub(super) const EM: i32 = 20;

/// DejaVu Sans 2.37; see `DejaVuSans-LICENSE.txt`.
static FONT: LazyLock<FontRef<'static>> =
    LazyLock::new(|| FontRef::try_from_slice(include_bytes!("DejaVuSans.ttf")).expect("a valid font"));
const UNITS_PER_EM: f32 = 2048.0;

/// Returns the width of a text and the horizontal position of each glyph, in em.
fn layout(text: &str) -> (f32, Vec<(GlyphId, f32)>) {
    let (mut glyphs, mut width, mut previous) = (Vec::new(), 0.0, None);
    for glyph in text.chars().map(|character| FONT.glyph_id(character)) {
        width += previous.map_or(0.0, |previous| FONT.kern_unscaled(previous, glyph)) / UNITS_PER_EM;
        glyphs.push((glyph, width));
        // A viewer of the SVG takes missing glyphs from another font, where they may be wide.
        width += if glyph == GlyphId(0) { 1.0 } else { FONT.h_advance_unscaled(glyph) / UNITS_PER_EM };
        previous = Some(glyph);
    }
    (width, glyphs)
}

/// Returns the first character that the font does not have.
pub(super) fn missing(text: &str) -> Option<char> {
    text.chars().find(|character| FONT.glyph_id(*character) == GlyphId(0))
}

/// Returns the outlines of the glyphs. `place` gets each point in em, from the point at `anchor` (0 to 1) of the baseline.
pub(super) fn outline(text: &str, anchor: f32, place: impl Fn(f32, f32) -> Point) -> Vec<OutlineCurve> {
    let (width, glyphs) = layout(text);
    let mut curves = Vec::new();
    for (glyph, from) in glyphs {
        let at = |p: Point| place(from - anchor * width + p.x / UNITS_PER_EM, p.y / UNITS_PER_EM);
        curves.extend(FONT.outline(glyph).into_iter().flat_map(|glyph| glyph.curves).map(
            |curve| match curve {
                OutlineCurve::Line(a, b) => OutlineCurve::Line(at(a), at(b)),
                OutlineCurve::Quad(a, b, c) => OutlineCurve::Quad(at(a), at(b), at(c)),
                OutlineCurve::Cubic(a, b, c, d) => OutlineCurve::Cubic(at(a), at(b), at(c), at(d)),
            },
        ));
    }
    curves
}

/// Returns the width of a text. A viewer of the SVG may use another font, but most are narrower.
pub(super) fn text_width(text: &str, size: i32) -> i32 {
    (layout(text).0 * size as f32).ceil() as i32
}

/// Truncates a text to a width, and replaces characters that XML does not allow.
pub(super) fn shorten(text: &str, size: i32, width: i32) -> String {
    let is_xml = |c: char| !c.is_control() && !matches!(c, '\u{fffe}' | '\u{ffff}');
    let mut short: String = text.chars().take(500).map(|c| if is_xml(c) { c } else { ' ' }).collect();
    if text_width(&short, size) <= width {
        return short;
    }
    while text_width(&short, size) > width - size && short.pop().is_some() {}
    short + "…"
}

/// Breaks a text into at most two lines of similar length. An empty text has none.
pub(super) fn wrap(text: &str, size: i32, width: i32) -> Vec<String> {
    let breaks = text.match_indices([' ', '-']).filter(|_| text_width(text, size) > width);
    let breaks = breaks
        .map(|(at, _)| text.split_at(at + 1))
        .take_while(|(first, _)| text_width(first.trim(), size) <= width);
    let (first, second) =
        breaks.min_by_key(|(first, second)| first.len().max(second.len())).unwrap_or((text, ""));
    [first, second]
        .iter()
        .filter(|line| !line.is_empty())
        .map(|line| shorten(line.trim(), size, width))
        .collect()
}
