//! The dashed curves of what a model's theory predicts.

use crate::measure::quantity::Measure;
use crate::measure::theory::{Theory, find};
use crate::observe::metrics::Prediction;
use crate::plot::chart::{Mark, Point, Series};
use crate::plot::colour::{BLACK, Colour, darker};

impl Theory {
    /// Returns the points of the cumulative distribution of latencies.
    pub(super) fn distribution(&self) -> Vec<Point> {
        let point = |rank: f64| Some(Point::new(self.value(&Measure::Percentile(rank))?, rank / 100.0));
        (1..100).map(f64::from).chain([99.9]).filter_map(point).collect()
    }
}

/// Returns the curve of `y` through settings, each with its number for `key`. That number is the horizontal axis, unless there is an `x`.
pub(super) fn curve(
    mut settings: Vec<(f64, &Theory)>,
    key: &str,
    x: Option<&Measure>,
    y: &Measure,
) -> Vec<Point> {
    settings.sort_by(|a, b| a.0.total_cmp(&b.0));
    let point = |place: f64, predictions: &[Prediction]| {
        let x = x.map_or(Some(place), |x| find(predictions, x))?;
        Some(Point::new(x, find(predictions, y)?))
    };

    let mut points = Vec::new();
    for (index, (place, theory)) in settings.iter().enumerate() {
        points.extend(point(*place, &theory.own));
        // Towards a setting without a steady state, the curve has no bound.
        if settings.get(index + 1).is_some_and(|(_, next)| next.value(y).is_some()) {
            let onward = theory.onward.iter().filter(|(own, ..)| own == key);
            points.extend(onward.filter_map(|(_, place, predictions)| point(*place, predictions)));
        }
    }
    points
}

/// Returns the series for the curves of some lines, which have these colours. The legend has one entry for all.
pub(super) fn series(mut curves: Vec<(Colour, Vec<Point>)>) -> Vec<Series> {
    let is_single = curves.len() == 1;
    curves.retain(|(_, points)| points.len() > 1);

    let entry = (!curves.is_empty()).then(|| Series::new("theory", Mark::Line(1), BLACK, Vec::new()));
    let curve = |(colour, points)| {
        Series::new("", Mark::Line(1), if is_single { BLACK } else { darker(colour) }, points)
    };
    curves.into_iter().map(curve).chain(entry).collect()
}
