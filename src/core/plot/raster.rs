//! Rasterizes a canvas with anti-aliasing, and encodes it as PNG.
//!
//! Arithmetic is limited to IEEE basic operations and square roots, so that figures have the same bytes on every machine.

use super::canvas::Canvas;
use super::colour::{Colour, WHITE};
use crate::base::sorted::Set;
use ab_glyph::{OutlineCurve, Point, point};
use ab_glyph_rasterizer::Rasterizer;

/// The length of the longer side in pixels: sharp on a projector, and 600 dpi in the column of a paper.
const LENGTH: f32 = 2000.0;
/// Levels of anti-aliasing: few enough for the colours of most figures to fit into a palette.
const SHADES: f32 = 8.0;
/// Higher levels take much longer, and save little on flat colours.
const COMPRESSION: u8 = 3;

/// Returns a PNG file, with a palette if the image has at most 256 colours, which cuts the size to a third.
pub(super) fn png(canvas: &Canvas) -> Vec<u8> {
    let scale = LENGTH / canvas.size.0.max(canvas.size.1) as f32;
    let [width, height] = [canvas.size.0, canvas.size.1].map(|size| (size as f32 * scale).round() as usize);
    let mut rgb = vec![WHITE; width * height];
    // A long line covers most of the image, so its memory is reused.
    let mut coverage = Rasterizer::new(0, 0);
    for (shape, colour, opacity) in &canvas.shapes {
        paint(&mut rgb, width, &mut coverage, &shape.outline(scale, &canvas.borrowed), *colour, *opacity);
    }
    // Equal neighbours are grouped first: most pixels equal the one before.
    let areas: Vec<&[Colour]> = rgb.chunk_by(|one, next| one == next).collect();
    let palette = Vec::from_iter(areas.iter().map(|area| area[0]).collect::<Set<_>>());
    let (mut bytes, mut indices) = (Vec::new(), Vec::new());
    let mut encoder = png::Encoder::new(&mut bytes, width as u32, height as u32);
    encoder.set_deflate_compression(png::DeflateCompression::Level(COMPRESSION));
    encoder.set_filter(png::Filter::NoFilter);
    encoder.set_color(png::ColorType::Rgb);
    if palette.len() <= 256 {
        encoder.set_color(png::ColorType::Indexed);
        encoder.set_palette(palette.as_flattened());
        for area in areas {
            indices.resize(
                indices.len() + area.len(),
                palette.partition_point(|colour| *colour < area[0]) as u8,
            );
        }
    }
    let image = if indices.is_empty() { rgb.as_flattened() } else { &indices };
    let written = encoder.write_header().and_then(|mut writer| writer.write_image_data(image));
    written.expect("the image has the size in its header");
    bytes
}

/// Fills closed curves, each pixel in proportion to the part of it that they cover.
fn paint(
    rgb: &mut [Colour],
    width: usize,
    coverage: &mut Rasterizer,
    outline: &[OutlineCurve],
    colour: Colour,
    opacity: f32,
) {
    let points = outline.iter().flat_map(|curve| match *curve {
        OutlineCurve::Line(a, b) => [a, b, b, b],
        OutlineCurve::Quad(a, b, c) => [a, b, c, c],
        OutlineCurve::Cubic(a, b, c, d) => [a, b, c, d],
    });
    let bounds = |of: fn(Point) -> f32| {
        let Some(low) = points.clone().map(of).reduce(f32::min).map(f32::floor) else { return (0.0, 0) };
        (low, (points.clone().map(of).fold(low, f32::max) - low) as usize + 2)
    };
    let ((left, columns), (top, rows)) = (bounds(|p| p.x), bounds(|p| p.y));
    let local = |p: Point| p - point(left, top);
    coverage.reset(columns, rows);
    for curve in outline {
        match *curve {
            OutlineCurve::Line(a, b) => coverage.draw_line(local(a), local(b)),
            OutlineCurve::Quad(a, b, c) => coverage.draw_quad(local(a), local(b), local(c)),
            OutlineCurve::Cubic(a, b, c, d) => coverage.draw_cubic(local(a), local(b), local(c), local(d)),
        }
    }
    coverage.for_each_pixel(|index, share| {
        if share < 0.5 / SHADES {
            return;
        }
        let (x, y) = (left + (index % columns) as f32, top + (index / columns) as f32);
        let is_inside = (0.0..width as f32).contains(&x) && y >= 0.0;
        let Some(pixel) = rgb.get_mut(y as usize * width + x as usize).filter(|_| is_inside) else { return };
        let opacity = opacity * (share.min(1.0) * SHADES + 0.5).floor() / SHADES;
        for (under, over) in pixel.iter_mut().zip(colour) {
            *under = (f32::from(*under) + (f32::from(over) - f32::from(*under)) * opacity + 0.5) as u8;
        }
    });
}
