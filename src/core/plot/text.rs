//! Text metrics of the embedded font.

use ab_glyph::{Font, FontRef, GlyphId};
use std::sync::OnceLock;

/// DejaVu Sans 2.37; see `DejaVuSans-LICENSE.txt`.
const FONT: &[u8] = include_bytes!("DejaVuSans.ttf");

pub(super) fn font() -> &'static FontRef<'static> {
    static PARSED: OnceLock<FontRef<'static>> = OnceLock::new();
    PARSED.get_or_init(|| FontRef::try_from_slice(FONT).expect("the embedded font is valid"))
}

/// Returns the width of a text and the horizontal position of each glyph, in em.
pub(super) fn layout(text: &str) -> (f32, Vec<(GlyphId, f32)>) {
    let font = font();
    let em = font.units_per_em().unwrap_or(1000.0);
    let (mut glyphs, mut width, mut previous) = (Vec::new(), 0.0, None);
    for character in text.chars() {
        let glyph = font.glyph_id(character);
        width += previous.map_or(0.0, |previous| font.kern_unscaled(previous, glyph)) / em;
        glyphs.push((glyph, width));
        // A viewer of the SVG takes missing glyphs from another font, where they may be wide.
        width += if glyph == GlyphId(0) { 1.0 } else { font.h_advance_unscaled(glyph) / em };
        previous = Some(glyph);
    }
    (width, glyphs)
}

/// Returns the width of a text in pixels. A viewer of the SVG may use another font, but most are narrower.
pub(super) fn text_width(text: &str, size: f64) -> i32 {
    (f64::from(layout(text).0) * size).ceil() as i32
}

/// Truncates a text to a width in pixels, and replaces characters that XML does not allow.
pub(super) fn shorten(text: &str, size: f64, width: i32) -> String {
    let is_xml = |c: char| !c.is_control() && !matches!(c, '\u{fffe}' | '\u{ffff}');
    let mut short: String = text.chars().map(|c| if is_xml(c) { c } else { ' ' }).collect();
    if text_width(&short, size) <= width {
        return short;
    }
    while text_width(&short, size) > width - size as i32 {
        short.pop();
    }
    short + "…"
}
