//! The figure of when a failure was decided: how likely it is if a run is repeated up to some moment and then continues
//! with new random numbers.

use super::chart::{Chart, Mark, Point, Quantity, Series};
use super::colour::{BLACK, VERMILLION};
use super::description::Plot;
use super::drawing::{Drawing, PlotError};
use super::frame::draw;
use crate::base::time::Time;
use crate::observe::metrics::Band;
use crate::replay::explain::{Decided, Moment};

impl Drawing {
    /// Draws the fraction of runs that fail if all random numbers after a moment are new, for each moment. Marks when the
    /// failure was decided. `bands` are the faults of the run. The data is `from_s,runs,failed`.
    ///
    /// # Errors
    /// If drawing fails.
    pub fn decided(decided: &Decided, title: &str, bands: &[Band]) -> Result<Drawing, PlotError> {
        let row = |Moment { at, runs, failed }: &Moment| format!("{},{runs},{failed}\n", at.as_seconds());
        let csv = "from_s,runs,failed\n".to_string() + &String::from_iter(decided.moments.iter().map(row));
        let share = |moment: &Moment| moment.failed as f64 / moment.runs.max(1) as f64;
        let points = decided.moments.iter().map(|moment| Point::new(moment.at.as_seconds(), share(moment)));
        let name = format!("violated: {}", decided.failure.property);
        let mut series = vec![Series::new(name, Mark::Line(0), VERMILLION, points.collect())];
        if let Some([before, after]) = decided.between() {
            let middle = before.at + (after.at - before.at) / 2;
            let at = Time::from_nanoseconds(middle.as_nanoseconds() / 1_000_000 * 1_000_000);
            let point = Point::new(middle.as_seconds(), (share(&before) + share(&after)) / 2.0);
            series.push(Series::new(format!("decided at {at}"), Mark::Named, BLACK, vec![point]));
        }
        let end = decided.moments.last().map_or(0.0, |moment| moment.at.as_seconds());
        let x = Quantity::time("time from which randomness is resampled", end);
        let chart =
            Chart { lanes: bands.to_vec(), ..Chart::new(x, Quantity::share("runs that fail"), series, csv) };
        draw(chart, &Plot::default(), "decided", title)
    }
}
