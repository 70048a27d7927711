//! Ties the points of a sweep's charts to the values that they stand for.

use super::data::SweepData;
use crate::base::time::Time;
use crate::measure::counts::OverSeeds;
use crate::measure::examples::period;
use crate::measure::quantity::Measure;
use crate::measure::runs::{Runs, Step};
use crate::plot::chart::{Link, Point, Value};
use crate::plot::spot::Datum;

impl SweepData<'_> {
    fn datum(&self, runs: &Runs, measure: &Measure, value: OverSeeds) -> Datum {
        let setting = self.settings.iter().position(|other| std::ptr::eq(*other, runs));
        Datum::of_runs(setting.expect("the runs are of this sweep"), runs, measure, value)
    }

    /// Ties a point to a measure over whole runs.
    pub(super) fn link(&self, runs: &Runs, measure: &Measure, point: Point) -> Option<Link> {
        Some((point, self.datum(runs, measure, runs.value(measure)?)))
    }

    /// Returns a link for each period of a line over time, at the height of its worst step.
    pub(super) fn links_over_time(&self, runs: &Runs, measure: &Measure, steps: &[Step]) -> Vec<Link> {
        let length = period(runs.duration, runs.window.unwrap_or_default());
        let index = |step: &Step| step.from.as_nanoseconds() / length;
        let link = |steps: &[Step]| {
            let values = steps.iter().map(|step| step.value);
            let size = |value: &OverSeeds| (value.billionths, value.is_over());
            let value = if measure.is_good() { values.min_by_key(size) } else { values.max_by_key(size) }?;
            let from = Time::from_nanoseconds(index(&steps[0]) * length);
            let to = from.after(length).min(Time::ZERO + runs.length());

            let ends = [from.as_seconds(), to.as_seconds()];
            let point = Point::new(Value::between(ends[0].midpoint(ends[1]), ends), value.value());
            let datum = self.datum(runs, measure, value);
            let is_worst = steps.len() > 1;
            Some((point, Datum { period: Some(from..to), is_worst, is_on_line: true, ..datum }))
        };
        steps.chunk_by(|a, b| index(a) == index(b)).filter_map(link).collect()
    }

    /// Returns a link at every fifth percentile of a cumulative distribution, and more in its tail.
    /// `ranked` is the fraction of all operations that percentiles count.
    pub(super) fn links_by_rank(
        &self,
        runs: &Runs,
        measure: &Measure,
        line: &[Point],
        ranked: f64,
    ) -> Vec<Link> {
        let link = |rank: f64| {
            let height = rank / 100.0 * ranked;
            let seconds = line.iter().find(|point| point.y.middle >= height - 1e-12)?.x.middle;
            let measure =
                if *measure == Measure::Recovery { Measure::Recovery } else { Measure::Percentile(rank) };
            let datum = self.datum(runs, &measure, OverSeeds::new((seconds * 1e9).round() as u64, None));
            // The figure states these two with their digits.
            let is_on_line = ![Measure::P50, Measure::P99].contains(&measure);
            Some((Point::new(seconds, height), Datum { is_on_line, ..datum }))
        };
        (0..100).step_by(5).map(f64::from).chain([98.0, 99.0, 99.9, 100.0]).filter_map(link).collect()
    }
}
