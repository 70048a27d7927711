//! The figure of one run's gauges over time, such as the length of a queue or the number of transactions in doubt.

use super::axis::Axis;
use super::colour::line_colour;
use super::figure::{Figure, PlotError, csv_cell};
use super::frame::{Frame, LINE, Mark};
use super::limits::Limits;
use crate::base::time::{Duration, Time};
use crate::observe::metrics::{Gauge, Limit, Metrics};
use std::fmt::Write;

/// The text shown if there are no gauges.
pub(super) const PLACEHOLDER: &str = "no node has a gauge";

/// Draws each gauge over time, as the sum over all nodes, with its mean and maximum. The time axis ends at
/// `duration`, or at the last change if that is later.
///
/// The data is `gauge,from_s,value`, with one row for each change.
///
/// # Errors
/// If drawing fails.
pub fn gauges_over_time(metrics: &Metrics, title: &str, duration: Duration) -> Result<Figure, PlotError> {
    let gauges: Vec<(&str, Gauge)> = metrics.totals().into_iter().collect();
    let mut csv = "gauge,from_s,value\n".to_string();
    let mut end = Time::ZERO + duration;
    for (name, gauge) in &gauges {
        for (time, value) in gauge.steps() {
            let _ = writeln!(csv, "{},{},{value}", csv_cell(name), time.as_seconds());
            end = end.max(*time);
        }
    }
    let names: Vec<&str> = gauges.iter().map(|(name, _)| *name).collect();
    let colour = |index| line_colour(index, gauges.len());
    let caption = |(index, (name, gauge)): (usize, &(&str, Gauge))| {
        let level = gauge.over(Time::ZERO..end);
        let caption = format!("{name}: mean {:.3}, at most {}", level.mean, level.maximum);
        (Mark::Line(colour(index)), caption)
    };
    let values = gauges.iter().flat_map(|(_, gauge)| gauge.steps()).map(|(_, value)| billionths(*value));
    let limits = Limits::of(metrics, |limit| matches!(limit, Limit::Gauge(_)));
    let frame = Frame {
        legend: gauges.iter().enumerate().map(caption).chain(limits.legend()).collect(),
        bands: metrics.bands(),
        leaders: metrics.leaders(),
        placeholder: gauges.is_empty().then_some(PLACEHOLDER),
        ..Frame::new(title, Axis::time("time", end), gauge_axis(&names, values.chain(limits.positions())))
    };
    let drawing = frame.draw(&|plot| {
        limits.draw_across(plot, end)?;
        gauges.iter().enumerate().try_for_each(|(index, (_, gauge))| {
            let mut points = vec![(0.0, 0.0)];
            let mut step_to = |time: Time, value: u64| {
                let (time, before) = (time.as_nanoseconds() as f64, points[points.len() - 1].1);
                points.extend([(time, before), (time, billionths(value) as f64)]);
            };
            gauge.steps().iter().for_each(|(time, value)| step_to(*time, *value));
            step_to(end, gauge.last());
            plot.line(colour(index), LINE, &points)
        })
    })?;
    Ok(Figure::new("gauges-over-time", drawing, csv))
}

/// Returns an axis for `values` in billionths.
pub(super) fn gauge_axis(names: &[&str], values: impl IntoIterator<Item = u64>) -> Axis {
    let name = if let [name] = names { name } else { "count" };
    Axis::count(&format!("{name}, all nodes together"), values)
}

fn billionths(count: u64) -> u64 {
    count.saturating_mul(1_000_000_000)
}
