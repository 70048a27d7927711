//! Finds outlines for the characters that the embedded font lacks, and warns of text that PNG and PDF cannot show.

use super::canvas::{Canvas, Shape};
use super::text::{Borrowed, is_embedded, transformed};
use crate::base::sort::ColdSort;
use crate::base::sorted::Set;
use ab_glyph::{Font, FontRef, GlyphId, point};
use fontdb::{Database, FaceInfo, Style};
use std::sync::LazyLock;

/// Only figures with such characters read the fonts of the system, so all others are equal on every machine.
static SYSTEM: LazyLock<Database> = LazyLock::new(|| {
    let mut fonts = Database::new();
    fonts.load_system_fonts();
    fonts
});

/// Returns whether the key `font` names a file, and not a family.
pub(super) fn is_file(font: &str) -> bool {
    [".ttf", ".otf", ".ttc", ".otc"].iter().any(|extension| font.to_lowercase().ends_with(extension))
}

impl Canvas {
    /// Takes the missing characters from `font`, and then from the fonts of the system. Returns the warnings.
    pub(super) fn borrow_glyphs(&mut self, font: Option<&str>) -> Vec<String> {
        let texts = self.shapes.iter().filter_map(|(shape, ..)| match shape {
            Shape::Text(text, ..) | Shape::Slanted(text, ..) => Some(text),
            _ => None,
        });
        let characters: Set<char> = texts.flat_map(|text| text.chars()).collect();
        let mut missing = Vec::from_iter(characters.iter().copied().filter(|it| !is_embedded(*it)));
        let mut warnings = Vec::new();

        if let Some(font) = font {
            let mut file = Database::new();
            let fonts =
                if is_file(font) { file.load_font_file(font).map_or(&file, |()| &file) } else { &*SYSTEM };
            let is_named = |face: &FaceInfo| {
                is_file(font) || face.families.iter().any(|(family, _)| family.eq_ignore_ascii_case(font))
            };
            if !fonts.faces().any(is_named) {
                warnings.push(format!(
                    "font is `{font}`: expected an installed family, or a TTF, OTF or TTC file"
                ));
            }
            borrow(fonts, &is_named, &mut missing, &mut self.borrowed);
        }
        if !missing.is_empty() {
            // On macOS, this font has a placeholder for every character.
            let is_real = |face: &FaceInfo| !face.post_script_name.contains("LastResort");
            borrow(&SYSTEM, &is_real, &mut missing, &mut self.borrowed);
        }

        if let Some(character) = missing.first() {
            warnings.push(format!("no font for PNG and PDF has `{character}`; install one, or use the SVG"));
        }
        if let Some(character) = characters.iter().find(|it| needs_shaping(**it)) {
            warnings.push(format!(
                "PNG and PDF draw the script of `{character}` wrongly, letter by letter from left to right; use the SVG"
            ));
        }
        warnings
    }
}

/// Moves the characters that one of these faces has from `missing` to `borrowed`.
fn borrow(
    fonts: &Database,
    is_wanted: &dyn Fn(&FaceInfo) -> bool,
    missing: &mut Vec<char>,
    borrowed: &mut Borrowed,
) {
    // The embedded font is upright, of regular weight and without serifs. `sc` is simplified Chinese.
    let mut faces = Vec::from_iter(fonts.faces().filter(|face| is_wanted(face)));
    faces.cold_sort_by_key(|face| {
        let name = face.post_script_name.to_lowercase();
        let drawbacks =
            [face.monospaced || name.contains("mono"), name.contains("serif"), !name.contains("sc")];
        (face.style != Style::Normal, face.weight.0.abs_diff(400), drawbacks, name)
    });

    for face in faces {
        if missing.is_empty() {
            return;
        }
        fonts.with_face_data(face.id, |data, index| {
            let Ok(font) = FontRef::try_from_slice_and_index(data, index) else { return };
            let em = font.units_per_em().unwrap_or(1000.0);
            missing.retain(|character| {
                let glyph = font.glyph_id(*character);
                let curves = font.outline(glyph).map_or(Vec::new(), |outline| outline.curves);
                if glyph == GlyphId(0) || curves.is_empty() && !character.is_whitespace() {
                    return true;
                }

                // The layout gives each such character one em, so that it does not depend on the machine.
                let left = (em - font.h_advance_unscaled(glyph)) / 2.0;
                let curves =
                    curves.iter().map(|curve| transformed(curve, |p| point((p.x + left) / em, p.y / em)));
                borrowed.0.insert(*character, curves.collect());
                false
            });
        });
    }
}

/// Returns whether a character is of a script that runs from right to left, or whose letters join: from Hebrew to Burmese, and Khmer.
fn needs_shaping(character: char) -> bool {
    matches!(character, '\u{590}'..='\u{109f}' | '\u{1780}'..='\u{17ff}' | '\u{fb1d}'..='\u{fdff}' | '\u{fe70}'..='\u{fefc}')
}
