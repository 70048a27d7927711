//! The drawing backend for plotters: draws everything twice, as SVG and as pixels.

use super::raster::{Raster, TextPlacement};
use plotters::prelude::SVGBackend;
use plotters_backend::{
    BackendColor, BackendCoord, BackendStyle, BackendTextStyle, DrawingBackend, DrawingErrorKind,
};
use std::io::Error;

/// The size of the page in pixels.
pub(super) const SIZE: (i32, i32) = (1000, 640);
/// The left edge of the plot, unless its labels need more room.
pub(super) const LEFT: i32 = 108;
/// The right edge of the plot.
pub(super) const RIGHT: i32 = 964;
/// The lower edge of the plot.
pub(super) const BOTTOM: i32 = SIZE.1 - 72;
/// The SVG backend of plotters divides font sizes by this.
pub(super) const FONT_SCALE: f64 = 1.24;

type DrawResult = Result<(), DrawingErrorKind<Error>>;

/// A page that writes to an SVG document and to an image.
pub(super) struct Page<'a> {
    svg: SVGBackend<'a>,
    raster: &'a mut Raster,
}

impl<'a> Page<'a> {
    pub fn new(svg: &'a mut String, raster: &'a mut Raster) -> Page<'a> {
        Page { svg: SVGBackend::with_string(svg, (SIZE.0 as u32, SIZE.1 as u32)), raster }
    }
}

fn corners((left, top): BackendCoord, (right, bottom): BackendCoord) -> [BackendCoord; 5] {
    [(left, top), (right, top), (right, bottom), (left, bottom), (left, top)]
}

impl DrawingBackend for Page<'_> {
    type ErrorType = Error;

    fn get_size(&self) -> (u32, u32) {
        self.svg.get_size()
    }

    fn ensure_prepared(&mut self) -> DrawResult {
        self.svg.ensure_prepared()
    }

    fn present(&mut self) -> DrawResult {
        self.svg.present()
    }

    fn draw_pixel(&mut self, at: BackendCoord, colour: BackendColor) -> DrawResult {
        self.raster.fill_rectangle(at, (at.0 + 1, at.1 + 1), colour);
        self.svg.draw_pixel(at, colour)
    }

    fn draw_line<S: BackendStyle>(&mut self, from: BackendCoord, to: BackendCoord, style: &S) -> DrawResult {
        self.raster.stroke(&[from, to], style.stroke_width(), style.color());
        self.svg.draw_line(from, to, style)
    }

    fn draw_rect<S: BackendStyle>(
        &mut self,
        one: BackendCoord,
        other: BackendCoord,
        style: &S,
        fill: bool,
    ) -> DrawResult {
        match fill {
            true => self.raster.fill_rectangle(one, other, style.color()),
            false => self.raster.stroke(&corners(one, other), style.stroke_width(), style.color()),
        }
        self.svg.draw_rect(one, other, style, fill)
    }

    fn draw_path<S: BackendStyle, I: IntoIterator<Item = BackendCoord>>(
        &mut self,
        path: I,
        style: &S,
    ) -> DrawResult {
        let path: Vec<BackendCoord> = path.into_iter().collect();
        self.raster.stroke(&path, style.stroke_width(), style.color());
        self.svg.draw_path(path, style)
    }

    fn fill_polygon<S: BackendStyle, I: IntoIterator<Item = BackendCoord>>(
        &mut self,
        corners: I,
        style: &S,
    ) -> DrawResult {
        let corners: Vec<BackendCoord> = corners.into_iter().collect();
        self.raster.fill_polygon(&corners, style.color());
        self.svg.fill_polygon(corners, style)
    }

    /// Always fills the circle in the image: no figure draws outlines of circles.
    fn draw_circle<S: BackendStyle>(
        &mut self,
        centre: BackendCoord,
        radius: u32,
        style: &S,
        fill: bool,
    ) -> DrawResult {
        self.raster.fill_circle(centre, radius, style.color());
        self.svg.draw_circle(centre, radius, style, fill)
    }

    fn draw_text<S: BackendTextStyle>(&mut self, text: &str, style: &S, at: BackendCoord) -> DrawResult {
        self.raster.draw_text(
            text,
            &TextPlacement {
                at,
                size: style.size() / FONT_SCALE,
                anchor: style.anchor(),
                rotation: style.transform(),
                colour: style.color(),
            },
        );
        self.svg.draw_text(text, style, at)
    }
}
