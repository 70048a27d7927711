//! The limits in figures of a run, and the note that a figure shows only some operations.

use super::axis::billionths;
use super::frame::{DrawResult, Mark, Plot};
use crate::base::time::{Time, format_span, nanoseconds_of};
use crate::observe::metrics::{Limit, Metrics};
use plotters::style::BLACK;

/// The limits of one figure, each with its position on the axis and its text.
pub(super) struct Limits(Vec<(f64, String)>);

impl Limits {
    /// Returns the limits that `applies` accepts.
    pub fn of(metrics: &Metrics, applies: fn(&Limit) -> bool) -> Limits {
        let placed = |limit: &Limit| match *limit {
            Limit::Latency(span) => (nanoseconds_of(span) as f64, format_span(span).to_string()),
            Limit::Availability(share) => (share, format!("{} %", (share * 1e8).round() / 1e6)),
            Limit::Throughput(rate) => (billionths(rate) as f64, format!("{rate} per second")),
            Limit::Gauge(value) => (billionths(value as f64) as f64, value.to_string()),
        };
        Limits(metrics.limits().iter().filter(|limit| applies(limit)).map(placed).collect())
    }

    /// Returns the positions, which the axis must include.
    pub fn positions(&self) -> impl Iterator<Item = u64> {
        self.0.iter().map(|(position, _)| *position as u64)
    }

    pub fn legend(&self) -> impl Iterator<Item = (Mark, String)> {
        self.0.iter().map(|(_, text)| (Mark::Dashes(BLACK), format!("limit: {text}")))
    }

    /// Draws horizontal lines, up to the end of a time axis.
    pub fn draw_across(&self, plot: &Plot, end: Time) -> DrawResult {
        let end = end.as_nanoseconds() as f64;
        self.0.iter().try_for_each(|&(y, _)| plot.dashed_line(BLACK, &[(0.0, y), (end, y)]))
    }

    /// Draws vertical lines, along an axis of shares.
    pub fn draw_upright(&self, plot: &Plot) -> DrawResult {
        self.0.iter().try_for_each(|&(x, _)| plot.dashed_line(BLACK, &[(x, 0.0), (x, 1.0)]))
    }
}

/// Returns the subtitle of a figure that shows only some types of operations.
pub(super) fn selection(metrics: &Metrics) -> Option<String> {
    metrics.selected_types().map(|types| format!("operations: {}", types.join(", ")))
}
