//! Rasterizes a canvas with anti-aliasing, and encodes it as PNG.
//!
//! Arithmetic is limited to IEEE basic operations and square roots, so that figures have the same bytes on every machine.

use super::canvas::Canvas;
use super::colour::{Colour, WHITE};
use crate::base::sorted::Set;
use ab_glyph::{OutlineCurve, Point, point};
use ab_glyph_rasterizer::Rasterizer;
use std::ops::Range;

/// The length of the longer side in pixels: sharp on a projector, and 600 dpi in the column of a paper.
const LENGTH: f32 = 2000.0;
/// The diagram of a long story gets more pixels, so that its text stays legible.
const MIN_SCALE: f32 = 0.6;
/// Levels of anti-aliasing: few enough for the colours of most figures to fit into a palette.
const SHADES: f32 = 8.0;
/// The number of rows that are painted together. In each strip, a long line covers few columns.
const STRIP: usize = 64;
/// Higher levels take much longer, and save little on flat colours.
const COMPRESSION: u8 = 3;

/// A colour, and the number of consecutive pixels that have it.
type Area = (Colour, usize);

/// Returns a PNG file, with a palette if the image has at most 256 colours, which cuts the size to a third.
pub(super) fn png(canvas: &Canvas, software: Option<&str>) -> Vec<u8> {
    let scale = (LENGTH / canvas.size.0.max(canvas.size.1) as f32).max(MIN_SCALE);
    let [width, height] = [canvas.size.0, canvas.size.1].map(|size| (size as f32 * scale).round() as usize);
    let areas = areas(canvas, scale, width, height);
    let palette = Vec::from_iter(areas.iter().map(|(colour, _)| *colour).collect::<Set<_>>());

    let mut bytes = Vec::new();
    let mut encoder = png::Encoder::new(&mut bytes, width as u32, height as u32);
    encoder.set_deflate_compression(png::DeflateCompression::Level(COMPRESSION));
    encoder.set_filter(png::Filter::NoFilter);

    let image = if palette.len() <= 256 {
        encoder.set_color(png::ColorType::Indexed);
        encoder.set_palette(palette.as_flattened());
        expand(&areas, |colour| palette.partition_point(|other| *other < colour) as u8)
    } else {
        encoder.set_color(png::ColorType::Rgb);
        expand(&areas, |colour| colour).into_flattened()
    };

    if let Some(software) = software {
        encoder.add_text_chunk("Software".to_string(), software.to_string()).expect("a valid keyword");
    }
    let written = encoder.write_header().and_then(|mut writer| writer.write_image_data(&image));
    written.expect("the image has the size in its header");
    bytes
}

/// Paints an image, and returns its runs of equal pixels. Only one strip is in memory at a time, since new pages cost more than
/// the painting.
fn areas(canvas: &Canvas, scale: f32, width: usize, height: usize) -> Vec<Area> {
    let outlines = Vec::from_iter(canvas.shapes.iter().map(|(it, ..)| it.outline(scale, &canvas.borrowed)));
    let mut strips = vec![Vec::new(); height.div_ceil(STRIP)];
    for (outline, (_, colour, opacity)) in outlines.iter().zip(&canvas.shapes) {
        for (shapes, curves) in strips.iter_mut().zip(by_strip(outline, height)) {
            if !curves.is_empty() {
                shapes.push((curves, *colour, *opacity));
            }
        }
    }

    let mut areas = Vec::new();
    let mut rgb = Vec::new();
    let mut coverage = Rasterizer::new(0, 0);
    for (index, shapes) in strips.into_iter().enumerate() {
        let rows = index * STRIP..height.min((index + 1) * STRIP);
        rgb.clear();
        rgb.resize(rows.len() * width, WHITE);
        for (curves, colour, opacity) in shapes {
            paint(&mut rgb, width, rows.clone(), &mut coverage, &curves, colour, opacity);
        }
        areas.extend(rgb.chunk_by(|one, next| one == next).map(|equal| (equal[0], equal.len())));
    }
    areas
}

/// Returns a value for each pixel.
fn expand<T: Clone>(areas: &[Area], value_of: impl Fn(Colour) -> T) -> Vec<T> {
    let mut pixels = Vec::with_capacity(areas.iter().map(|(_, length)| length).sum());
    for (colour, length) in areas {
        pixels.resize(pixels.len() + length, value_of(*colour));
    }
    pixels
}

fn points(curve: &OutlineCurve) -> [Point; 4] {
    match *curve {
        OutlineCurve::Line(a, b) => [a, b, b, b],
        OutlineCurve::Quad(a, b, c) => [a, b, c, c],
        OutlineCurve::Cubic(a, b, c, d) => [a, b, c, d],
    }
}

/// Returns the lowest and the highest coordinate of some points, rounded outwards.
fn extent(points: impl Iterator<Item = Point>, coordinate: impl Fn(Point) -> f32) -> (f32, f32) {
    let widened = |(low, high): (f32, f32), value: f32| (low.min(value), high.max(value));
    let (low, high) = points.map(coordinate).fold((f32::MAX, f32::MIN), widened);
    (low.floor(), high.ceil())
}

/// Returns the curves that touch each strip of an image.
fn by_strip(outline: &[OutlineCurve], height: usize) -> Vec<Vec<&OutlineCurve>> {
    let mut strips = vec![Vec::new(); height.div_ceil(STRIP)];
    for curve in outline {
        let (top, bottom) = extent(points(curve).into_iter(), |point| point.y);
        let touched = strips.iter_mut().take(bottom as usize / STRIP + 1).skip(top as usize / STRIP);
        touched.for_each(|strip| strip.push(curve));
    }
    strips
}

/// Fills closed curves in the pixels of a strip, each in proportion to the part of it that they cover.
fn paint(
    rgb: &mut [Colour],
    width: usize,
    strip: Range<usize>,
    coverage: &mut Rasterizer,
    outline: &[&OutlineCurve],
    colour: Colour,
    opacity: f32,
) {
    let all = || outline.iter().flat_map(|curve| points(curve));
    let (left, right) = extent(all(), |point| point.x);
    let (top, bottom) = extent(all(), |point| point.y);
    let top = (top as usize).max(strip.start);
    let rows = (bottom as usize).min(strip.end).saturating_sub(top);

    // A rounding error must not move a curve into the neighbouring row.
    let left = left - 1.0;
    let columns = (right - left) as usize + 2;
    let local = |p: Point| p - point(left, top as f32);
    coverage.reset(columns, rows);
    for curve in outline {
        match **curve {
            OutlineCurve::Line(a, b) => coverage.draw_line(local(a), local(b)),
            OutlineCurve::Quad(a, b, c) => coverage.draw_quad(local(a), local(b), local(c)),
            OutlineCurve::Cubic(a, b, c, d) => coverage.draw_cubic(local(a), local(b), local(c), local(d)),
        }
    }
    coverage.for_each_pixel(|index, share| {
        if share < 0.5 / SHADES {
            return;
        }
        let x = left + (index % columns) as f32;
        if !(0.0..width as f32).contains(&x) {
            return;
        }
        let pixel = &mut rgb[(top - strip.start + index / columns) * width + x as usize];
        let opacity = opacity * (share.min(1.0) * SHADES + 0.5).floor() / SHADES;
        for (under, over) in pixel.iter_mut().zip(colour) {
            *under = (f32::from(*under) + (f32::from(over) - f32::from(*under)) * opacity + 0.5) as u8;
        }
    });
}
