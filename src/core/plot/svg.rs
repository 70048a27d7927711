//! Writes a canvas as SVG, with plotters.

use super::canvas::{Anchor, Canvas, Position, Shape, unit};
use super::colour::{Colour, WHITE};
use plotters::prelude::{Color, DrawingBackend, FontTransform, IntoFont, RGBColor, SVGBackend};
use plotters::style::text_anchor::{HPos, Pos, VPos};

/// The SVG backend of plotters divides font sizes by this.
const FONT_SCALE: f64 = 1.24;

/// Returns the SVG document, which ends with the elements in `more`.
pub(super) fn svg(canvas: &Canvas, more: &str) -> String {
    let ((width, height), (across, down)) = (canvas.size, canvas.points);
    let mut svg = String::new();
    let mut backend = SVGBackend::with_string(&mut svg, (width as u32, height as u32));
    draw(&mut backend, &Shape::rectangle((0, 0), canvas.size), WHITE, 1.0);
    for (shape, colour, opacity) in &canvas.shapes {
        draw(&mut backend, shape, *colour, *opacity);
    }
    drop(backend);
    let slanted: String =
        canvas.shapes.iter().filter_map(|(shape, colour, _)| slanted(shape, *colour)).collect();
    // The backend knows no size on paper, and no text on a baseline. It escapes quotes, so no text of a user matches.
    let on_paper = format!(r#"width="{across}pt" height="{down}pt" stroke-linejoin="round""#);
    svg.replacen(&format!(r#"width="{width}" height="{height}""#), &on_paper, 1)
        .replace(r#" dy="0.5ex""#, "")
        .replace(r#" opacity="1""#, "")
        .replace("</svg>", &format!("{slanted}{more}</svg>"))
        .split_inclusive('\n')
        .map(|line| {
            if line.starts_with('<') && !line.starts_with("<text") {
                with_decimals(line)
            } else {
                line.trim_end_matches('\n').to_string()
            }
        })
        .collect()
}

/// The backend takes only whole coordinates, so it gets them in tenths.
fn in_tenths((x, y): &Position) -> (i32, i32) {
    ((x * 10.0).round() as i32, (y * 10.0).round() as i32)
}

/// Undoes [`in_tenths`] in the attributes of an element.
fn with_decimals(element: &str) -> String {
    let mut text = String::new();
    let mut has_tenths = false;
    for part in element.split_inclusive('"') {
        if has_tenths {
            text.extend(part.split_inclusive([' ', ',', '"']).map(|word| {
                let (number, separator) = word.split_at(word.len() - 1);
                number
                    .parse::<f64>()
                    .map_or(word.to_string(), |tenths| format!("{}{separator}", tenths / 10.0))
            }));
        } else {
            text.push_str(part);
        }
        has_tenths = [" points=\"", " cx=\"", " cy=\""].iter().any(|attribute| part.ends_with(attribute));
    }
    text
}

/// Returns the element of a slanted text, which goes on top of all other shapes. The backend turns texts only by right angles.
fn slanted(shape: &Shape, [red, green, blue]: Colour) -> Option<String> {
    let Shape::Slanted(text, size, (x, y), direction) = shape else { return None };
    let [cos, sin] = unit(*direction);
    let place =
        format!(r#"transform="matrix({cos:.4} {sin:.4} {:.4} {cos:.4} {x} {y})" text-anchor="middle""#, -sin);
    let font = format!(r#"font-family="sans-serif" font-size="{size}" fill="rgb({red},{green},{blue})""#);
    let text = text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    Some(format!("<text {place} {font}>\n{text}\n</text>\n"))
}

fn draw(backend: &mut SVGBackend<'_>, shape: &Shape, [red, green, blue]: Colour, opacity: f32) {
    let colour = RGBColor(red, green, blue).mix((f64::from(opacity) * 100.0).round() / 100.0);
    let drawn = match shape {
        Shape::Line(points, width) => {
            backend.draw_path(points.iter().map(in_tenths), &colour.stroke_width(*width as u32))
        }
        Shape::Polygon(corners) => backend.fill_polygon(corners.iter().map(in_tenths), &colour.filled()),
        Shape::Disc(centre, radius) => {
            backend.draw_circle(in_tenths(centre), *radius as u32, &colour.filled(), true)
        }
        Shape::Slanted(..) => Ok(()),
        Shape::Text(text, size, at, anchor) => {
            let (side, turn) = match anchor {
                Anchor::Start => (HPos::Left, FontTransform::None),
                Anchor::Middle => (HPos::Center, FontTransform::None),
                Anchor::End => (HPos::Right, FontTransform::None),
                Anchor::Upright => (HPos::Center, FontTransform::Rotate270),
            };
            let font = ("sans-serif", f64::from(*size) * FONT_SCALE).into_font().transform(turn);
            backend.draw_text(text, &font.color(&colour).pos(Pos::new(side, VPos::Center)), *at)
        }
    };
    drawn.expect("drawing into a string does not fail");
}
