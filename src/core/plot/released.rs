//! The figures of netsplit 0.1.1, under their earlier names. [`Plot`] describes them all.
#![allow(deprecated, missing_docs, reason = "these items are hidden")]

use super::axis::with_commas;
use super::chart::{Chart, Form, Mark, Point, Quantity, Series};
use super::colour::line_colour;
use super::description::Plot;
use super::drawing::{Drawing, EMPTY, PlotError};
use super::empty::Missing;
use super::presets::NAMES;
use super::values::Unit;
use super::{frame, raster};
use crate::base::time::{Duration, nanoseconds_of};
use crate::observe::metrics::{Band, Metrics};
use crate::replay::explain::Decided;
use crate::tables::csv::csv_cell;

#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Figure {
    pub name: &'static str,
    pub svg: String,
    pub png: Vec<u8>,
    pub csv: String,
}

type Drawn = Result<Figure, PlotError>;

impl Figure {
    pub fn why_empty(&self) -> Option<&str> {
        self.svg.split_once(EMPTY)?.1.split('<').next()
    }

    /// Draws the preset called `name`, which is one of `known`.
    pub(super) fn of(
        name: &str,
        known: &[&'static str],
        draw: impl FnOnce(Plot) -> Result<Drawing, PlotError>,
    ) -> Drawn {
        let unknown = || PlotError::UnknownName { name: name.to_string(), known: known.to_vec() };
        let name = known.iter().find(|known| **known == name).ok_or_else(unknown)?;
        let drawing = draw(Plot::default().preset(*name))?;
        Ok(Figure { name, svg: drawing.svg(), png: raster::png(&drawing.canvas, None), csv: drawing.csv })
    }
}

macro_rules! aliases {
    ($($name:ident($($argument:ident: $type:ty),*) = $body:expr;)+) => {$(
        #[doc(hidden)]
        #[deprecated(note = "use `Plot` and `Drawing`")]
        pub fn $name($($argument: $type),*) -> Result<Figure, PlotError> {
            $body
        }
    )+};
}

aliases! {
    figure(name: &str, metrics: &Metrics, title: &str, duration: Duration, window: Duration) =
        Figure::of(name, &NAMES, |plot| plot.draw(metrics, title, duration, window));
    latency_cdf(metrics: &Metrics, title: &str) = figure(NAMES[0], metrics, title, Duration::ZERO, Duration::ZERO);
    latency_over_time(metrics: &Metrics, title: &str, duration: Duration) = figure(NAMES[1], metrics, title, duration, duration);
    availability(metrics: &Metrics, title: &str, duration: Duration, window: Duration) = figure(NAMES[2], metrics, title, duration, window);
    throughput(metrics: &Metrics, title: &str, duration: Duration, window: Duration) = figure(NAMES[3], metrics, title, duration, window);
    gauges_over_time(metrics: &Metrics, title: &str, duration: Duration) = figure(NAMES[4], metrics, title, duration, duration);
    decided(decided: &Decided, title: &str, bands: &[Band]) =
        Figure::of("decided", &["decided"], |_| Drawing::decided(decided, title, bands));
}

/// Draws a line of measured times for each name, over `sizes` at equal distances. `size` and `span` label the axes.
///
/// # Panics
/// If a line does not have one time for each size.
#[doc(hidden)]
#[track_caller]
pub fn spans(
    title: &str,
    (size, sizes): (&str, &[u64]),
    span: &str,
    lines: &[(&str, Vec<Duration>)],
) -> Drawn {
    let (mut rows, mut series) = (Vec::from_iter(sizes.iter().map(u64::to_string)), Vec::new());
    rows.insert(0, csv_cell(size));
    for (index, (name, line)) in lines.iter().enumerate() {
        assert!(line.len() == sizes.len(), "{name} has {} times for {} sizes", line.len(), sizes.len());
        let cells = [csv_cell(&format!("{name}_ns"))]
            .into_iter()
            .chain(line.iter().map(|it| nanoseconds_of(*it).to_string()));
        rows.iter_mut().zip(cells).for_each(|(row, cell)| *row += &format!(",{cell}"));
        let points = (1..).zip(line).map(|(place, time)| Point::new(f64::from(place), time.as_secs_f64()));
        series.push(Series::new(
            *name,
            Mark::Joined(index, 0),
            line_colour(index, lines.len()),
            points.collect(),
        ));
    }
    let x = Quantity::names(size, sizes.iter().map(|size| with_commas(*size as f64)).collect());
    let y = Quantity::new(span, Unit::Microseconds, Form::Wide);
    let why_empty = (sizes.is_empty() || lines.is_empty()).then_some(Missing::Measurements);
    let chart = Chart { why_empty, ..Chart::new(x, y, series, rows.join("\n") + "\n") };
    Figure::of("spans", &["spans"], |_| frame::draw(chart, &Plot::default(), "spans", title))
}
