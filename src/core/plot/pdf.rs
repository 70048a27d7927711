//! Writes a canvas as PDF. Texts become outlines, so the file needs no font.

use super::canvas::{Canvas, Shape};
use crate::base::sorted::Map;
use ab_glyph::{OutlineCurve, Point, point};
use miniz_oxide::deflate::compress_to_vec_zlib;
use pdf_writer::types::LineJoinStyle;
use pdf_writer::{Content, Filter, Finish, Name, Pdf, Rect, Ref};

/// Returns a PDF file of one page.
pub(super) fn pdf(canvas: &Canvas) -> Vec<u8> {
    let (width, height) = (canvas.points.0 as f32, canvas.points.1 as f32);
    let (mut content, mut opacities) = (Content::new(), Map::new());
    content.transform([width / canvas.size.0 as f32, 0.0, 0.0, -height / canvas.size.1 as f32, 0.0, height]);
    content.set_line_join(LineJoinStyle::RoundJoin);
    content.set_fill_gray(1.0).rect(0.0, 0.0, canvas.size.0 as f32, canvas.size.1 as f32).fill_nonzero();
    for (shape, colour, opacity) in &canvas.shapes {
        let ([red, green, blue], name) = (colour.map(|part| f32::from(part) / 255.0), format!("A{opacity}"));
        content.set_parameters(Name(name.as_bytes()));
        opacities.insert(name, *opacity);
        if let Shape::Line(points, width) = shape {
            content.set_stroke_rgb(red, green, blue).set_line_width(*width as f32);
            content.move_to(points[0].0, points[0].1);
            points[1..].iter().fold(&mut content, |content, (x, y)| content.line_to(*x, *y)).stroke();
        } else if let curves @ [_, ..] = &shape.outline(1.0, &canvas.borrowed)[..] {
            trace(content.set_fill_rgb(red, green, blue), curves);
            content.fill_nonzero();
        }
    }
    let ([catalog, pages, id, stream], mut pdf) = ([1, 2, 3, 4].map(Ref::new), Pdf::new());
    // pdflatex warns of later versions. The newest feature here is opacity, from 1.4.
    pdf.set_version(1, 5);
    pdf.catalog(catalog).pages(pages);
    pdf.pages(pages).kids([id]).count(1);
    let mut page = pdf.page(id);
    page.parent(pages).media_box(Rect::new(0.0, 0.0, width, height)).contents(stream);
    let mut resources = page.resources();
    let mut states = resources.ext_g_states();
    for (name, opacity) in &opacities {
        states.insert(Name(name.as_bytes())).dict().pair(Name(b"ca"), *opacity);
    }
    states.finish();
    resources.finish();
    page.finish();
    pdf.stream(stream, &compress_to_vec_zlib(&content.finish(), 6)).filter(Filter::FlateDecode);
    pdf.finish()
}

/// Adds curves to the current path.
fn trace(content: &mut Content, curves: &[OutlineCurve]) {
    let between = |a: Point, b: Point| point(a.x + (b.x - a.x) * 2.0 / 3.0, a.y + (b.y - a.y) * 2.0 / 3.0);
    let mut end = None;
    for curve in curves {
        let points = match *curve {
            OutlineCurve::Line(a, b) => [a, a, b, b],
            OutlineCurve::Quad(a, b, c) => [a, between(a, b), between(c, b), c],
            OutlineCurve::Cubic(a, b, c, d) => [a, b, c, d],
        };
        // Short numbers halve the file.
        let [a, b, c, d] =
            points.map(|p| point((p.x * 100.0).round() / 100.0, (p.y * 100.0).round() / 100.0));
        if end.replace(d) != Some(a) {
            content.move_to(a.x, a.y);
        }
        match curve {
            OutlineCurve::Line(..) => content.line_to(d.x, d.y),
            _ => content.cubic_to(b.x, b.y, c.x, c.y, d.x, d.y),
        };
    }
}
