//! The figure of when a failure was decided: how likely it is if a run is repeated up to some moment and then continues
//! with new random numbers.

use super::axis::Axis;
use super::colour::VERMILLION;
use super::figure::{Figure, PlotError};
use super::frame::Frame;
use crate::base::time::{Time, nanoseconds_of};
use crate::check::explain::{Decided, Moment};
use crate::observe::metrics::Band;
use std::fmt::Write;

/// The width of the curve. It is alone in the figure, so it can be wide.
const WIDTH: u32 = 6;

/// Draws the fraction of runs that fail if all random numbers after a moment are new, for each moment. Marks when the
/// failure was decided. `bands` are the faults of the run.
///
/// The data is `from_s,runs,failed`, with one row for each moment.
///
/// # Errors
/// If drawing fails.
pub fn decided(decided: &Decided, title: &str, bands: &[Band]) -> Result<Figure, PlotError> {
    let mut csv = "from_s,runs,failed\n".to_string();
    for Moment { at, runs, failed } in &decided.moments {
        let _ = writeln!(csv, "{},{runs},{failed}", at.as_seconds());
    }
    let end = decided.moments.last().map_or(Time::ZERO, |moment| moment.at);
    let point = |moment: &Moment| {
        (moment.at.as_nanoseconds() as f64, moment.failed as f64 / moment.runs.max(1) as f64)
    };
    let points: Vec<(f64, f64)> = decided.moments.iter().map(point).collect();
    let before: Vec<Band> = bands.iter().filter(|band| band.from <= end).cloned().collect();
    let frame = Frame {
        subtitle: Some(format!("violated: {}", decided.failure.property)),
        bands: &before,
        shades_bands: false,
        ..Frame::new(
            title,
            Axis::time("time from which randomness is resampled", end),
            Axis::share("fraction of runs that fail"),
        )
    };
    let drawing = frame.draw(&|plot| {
        let ground: Vec<(f64, f64)> = points.iter().map(|(x, _)| (*x, 0.0)).collect();
        plot.fill_between(VERMILLION, &ground, &points)?;
        plot.line(VERMILLION, WIDTH, &points)?;
        let Some([before, after]) = decided.between() else { return Ok(()) };
        let middle = before.at + (after.at - before.at) / 2;
        let height = (point(&before).1 + point(&after).1) / 2.0;
        let at = Time::from_nanoseconds(nanoseconds_of(middle - Time::ZERO) / 1_000_000 * 1_000_000);
        plot.callout(&format!("decided at {at}"), (middle.as_nanoseconds() as f64, height))
    })?;
    Ok(Figure::new("decided", drawing, csv))
}
