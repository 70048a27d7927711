//! Colours that colour-blind readers can tell apart, for lines and for heat maps.

/// Red, green and blue.
pub(super) type Colour = [u8; 3];

pub(super) const BLACK: Colour = [0; 3];
pub(super) const WHITE: Colour = [255; 3];
pub(super) const PALE: Colour = [218; 3];

// The palette of Okabe and Ito ("Color Universal Design", 2008).
pub(super) const BLUE: Colour = [0, 114, 178];
pub(super) const VERMILLION: Colour = [213, 94, 0];
pub(super) const ORANGE: Colour = [230, 159, 0];
pub(super) const GREEN: Colour = [0, 158, 115];
pub(super) const PURPLE: Colour = [204, 121, 167];
pub(super) const SKY: Colour = [86, 180, 233];
pub(super) const YELLOW: Colour = [240, 228, 66];
pub(super) const GREY: Colour = [110, 110, 110];

/// The number of lines that get clearly different colours.
pub(super) const COLOURS: usize = 7;

/// The colours of lines, most distinct first.
const LINES: [Colour; COLOURS] = [BLUE, VERMILLION, GREEN, PURPLE, ORANGE, SKY, GREY];

/// Viridis (van der Walt and Smith, 2015) at nine equal steps: a perceptually uniform scale from dark to light, also
/// when printed in grey.
const SCALE: [[u8; 3]; 9] = [
    [68, 1, 84],
    [71, 44, 122],
    [59, 81, 139],
    [44, 113, 142],
    [33, 144, 141],
    [39, 173, 129],
    [92, 200, 99],
    [170, 220, 50],
    [253, 231, 37],
];

/// Returns the colour of line `index` of `count`. With more than [`COLOURS`] lines, neighbours look alike.
pub(super) fn line_colour(index: usize, count: usize) -> Colour {
    match LINES.get(index) {
        Some(colour) if count <= COLOURS => *colour,
        // The lightest colours are hard to see on white.
        _ => scale_colour(0.9 * index as f64 / (count - 1) as f64),
    }
}

/// Returns the colour at `share` of the scale, from 0 (dark) to 1 (light).
pub(super) fn scale_colour(share: f64) -> Colour {
    let place = share.clamp(0.0, 1.0) * (SCALE.len() - 1) as f64;
    let below = (place.floor() as usize).min(SCALE.len() - 2);
    let part = place - below as f64;
    let mix = |channel: usize| {
        let [from, to] = [SCALE[below][channel], SCALE[below + 1][channel]].map(f64::from);
        (from + (to - from) * part).round() as u8
    };
    [0, 1, 2].map(mix)
}

/// Returns whether black text is easier to read on this colour than white text.
pub(super) fn is_light([red, green, blue]: Colour) -> bool {
    299 * u32::from(red) + 587 * u32::from(green) + 114 * u32::from(blue) > 140_000
}

/// Returns the colour of a curve that belongs to a line.
pub(super) fn darker(colour: Colour) -> Colour {
    colour.map(|part| part / 3 * 2)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_scale_begins_dark_ends_light_and_goes_through_its_table() {
        assert_eq!(scale_colour(0.0), [68, 1, 84]);
        assert_eq!(scale_colour(0.5), [33, 144, 141]);
        assert_eq!(scale_colour(1.0), [253, 231, 37]);
        assert!(!is_light(scale_colour(0.3)) && is_light(scale_colour(0.9)));
    }

    #[test]
    fn the_lines_of_a_figure_have_different_colours() {
        for count in [1, 2, 7, 8, 40] {
            let colours: Vec<Colour> = (0..count).map(|index| line_colour(index, count)).collect();
            for (index, colour) in colours.iter().enumerate() {
                assert!(!colours[..index].contains(colour), "{index} of {count}");
            }
        }
    }
}
