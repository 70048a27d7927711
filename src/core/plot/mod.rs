//! Figures of runs and sweeps as SVG, PNG and CSV: latencies, availability, and gauges over time. (Feature `plot`.)
//!
//! The same data gives the same bytes on every machine: drawing uses no fonts, files or libraries of the system.
//!
//! Figures stay small, however long the run: a line keeps only the points that change its pixels, and a scatter plot
//! shows only the fastest and the slowest of the operations that are within a few pixels of each other.
//! [`Figure::csv`] always has the complete data.
//!
//! [`Metrics::of_types`] selects the operations that a figure of a run shows, and [`Metrics::with_limit`] adds a line at a limit.

mod axis;
mod bands;
mod colour;
mod decided;
mod figure;
mod frame;
mod gauges;
mod labels;
mod limits;
mod operations;
mod page;
mod raster;
mod spans;
pub mod sweep;
mod text;

pub use decided::decided;
pub use figure::{Figure, PlotError};
pub use gauges::gauges_over_time;
pub use operations::{availability, latency_cdf, latency_over_time, throughput};
pub use spans::spans;

use crate::base::time::Duration;
use crate::observe::metrics::Metrics;

/// The names that [`figure`] accepts.
pub const NAMES: [&str; 5] =
    ["latency-cdf", "latency-over-time", "availability", "throughput", "gauges-over-time"];

/// Draws the figure called `name`, one of [`NAMES`], for a run that lasted `duration`. `availability` is computed for
/// each `window` of time.
///
/// # Errors
/// If `name` is unknown, `window` is zero and the figure needs it, or drawing fails.
pub fn figure(
    name: &str,
    metrics: &Metrics,
    title: &str,
    duration: Duration,
    window: Duration,
) -> Result<Figure, PlotError> {
    match name {
        "latency-cdf" => latency_cdf(metrics, title),
        "latency-over-time" => latency_over_time(metrics, title, duration),
        "availability" => availability(metrics, title, duration, window),
        "throughput" => throughput(metrics, title, duration, window),
        "gauges-over-time" => gauges_over_time(metrics, title, duration),
        _ => Err(PlotError::UnknownName { name: name.to_string(), known: NAMES.to_vec() }),
    }
}
