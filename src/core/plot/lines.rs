//! The lines that the charts of a run and of a sweep have in common: distributions, and measures over time.

use super::chart::{Caption, Chart, Mark, Point, Quantity, Series, Value, latency_text};
use super::colour::BLACK;
use super::drawing::PlotError;
use crate::base::time::{Duration, format_span};
use crate::measure::counts::Bound;
use crate::measure::quantity::Measure;
use std::fmt::Write;

/// [`thinned`] leaves a distribution with at most so many steps as it is.
const MAX_STEPS: usize = 10_000;

/// Returns the points of a cumulative distribution and its rows of CSV, each after `cells`. `counts` has each latency in
/// nanoseconds with its number of operations. The other operations, up to `total`, count as slower than all.
pub(super) fn cumulative(
    counts: impl Iterator<Item = (u64, u64)>,
    total: u64,
    cells: &str,
) -> (Vec<Point>, String) {
    let (mut points, mut csv, mut below) = (Vec::new(), String::new(), 0);
    for (latency, count) in counts {
        let shares = [below, below + count].map(|count| count as f64 / total as f64);
        points.extend(shares.map(|share| Point::new(latency as f64 / 1e9, share)));
        let _ = writeln!(csv, "{cells}{},{}", latency as f64 / 1e6, shares[1]);
        below += count;
    }
    (points, csv)
}

/// Joins the steps of a distribution that are too low to see: below half a pixel, or in the upper tail, below 0.5 % of that tail. So the
/// few shortest of many latencies do not stretch a logarithmic axis.
pub(super) fn thinned(points: Vec<Point>) -> Vec<Point> {
    let Some(last) = points.last().filter(|_| points.len() > 2 * MAX_STEPS) else { return points };
    let mut kept: Vec<Point> = Vec::new();
    let mut height = 0.0;
    for top in points.iter().skip(1).step_by(2) {
        let tail = last.y.middle - top.y.middle;
        if top.y.middle - height >= (0.005 * tail).min(0.0005) {
            kept.extend([Point::new(top.x, height), *top]);
            height = top.y.middle;
        }
    }
    kept
}

/// Returns the chart of cumulative distributions. A single one gets marks at the median and the 99th percentile, which
/// `at_rank` returns. `ranked` is the fraction of all operations that percentiles count.
pub(super) fn cdf(
    mut series: Vec<Series>,
    csv: String,
    ranked: f64,
    at_rank: impl Fn(f64) -> Option<Value>,
) -> Chart {
    if series.len() == 1 {
        series.extend([50.0, 99.0].into_iter().filter_map(|rank| {
            let latency = at_rank(rank / 100.0)?;
            let name = format!("p{rank} {}", Bound::before(latency.bound, latency_text(latency.middle)));
            if latency.bound.is_some() {
                return Some(Series::note(name));
            }
            let point = Point::new(latency.middle, rank / 100.0 * ranked);
            Some(Series::new(name, Mark::Named, BLACK, vec![point]))
        }));
    }
    Chart::new(Quantity::latency(&[], "latency"), Quantity::share("operations completed"), series, csv)
}

/// Returns the column of measures over time, and how many billionths its unit has.
pub(super) fn time_column(y: &[Measure]) -> (&'static str, f64) {
    match y[0].quantity() {
        "latency" => ("latency_ms", 1e6),
        "rate" if y == [Measure::Load] => ("invocations_per_s", 1e9),
        "rate" if y == [Measure::Conflicts] => ("conflicts_per_s", 1e9),
        "rate" => ("operations_per_s", 1e9),
        "gauge" => ("mean", 1e9),
        _ => ("share", 1e9),
    }
}

/// Returns why the line of a measure has a gap.
pub(super) fn gap(measure: &Measure) -> &'static str {
    if measure.quantity() == "latency" { "gaps: nothing succeeded" } else { "gaps: nothing finished" }
}

/// Replaces all gauges or all counts by each of `names`, and checks that single ones are among these.
pub(super) fn each_named(y: &[Measure], names: &[&str]) -> Result<Vec<Measure>, PlotError> {
    let each = |measure: &Measure| match measure {
        Measure::Gauges => Ok(names.iter().map(|name| Measure::Gauge(name.to_string())).collect()),
        Measure::Counts => Ok(names.iter().map(|name| Measure::Count(name.to_string())).collect()),
        Measure::Gauge(name) | Measure::Count(name) if !names.contains(&&**name) => Err(PlotError::Invalid(
            format!("unknown {} `{name}`: the model has {names:?}", measure.quantity()),
        )),
        _ => Ok(vec![measure.clone()]),
    };
    Ok(y.iter().map(each).collect::<Result<Vec<_>, _>>()?.concat())
}

/// Tells the reader if `window` is not the one that was asked for, or if a flat line is only one value.
pub(super) fn window_caption(window: Duration, is_widened: bool, duration: Duration) -> Option<Caption> {
    let width = format_span(window);
    if is_widened {
        Some(Caption::Warning(format!("Windows are widened to {width}: a figure has at most a million.")))
    } else if window >= duration {
        Some(Caption::Note(format!("One window of {width} covers the whole run.")))
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_thinned_distribution_keeps_its_shape_and_its_tail() {
        let steps = |count: u64| cumulative((1..=count).map(|latency| (latency, 1)), count, "").0;
        let corners = |points: &[Point]| Vec::from_iter(points.iter().map(|it| (it.x.middle, it.y.middle)));
        assert_eq!(corners(&thinned(steps(10_000))), corners(&steps(10_000)));

        let all = corners(&steps(100_000));
        let kept = corners(&thinned(steps(100_000)));
        assert!(kept.len() < all.len() / 20);
        assert!(kept.windows(2).all(|pair| pair[1].1 - pair[0].1 < 0.0006));
        assert_eq!(kept[kept.len() - 200..], all[all.len() - 200..]);
    }
}
