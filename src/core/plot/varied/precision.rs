//! Decides whether the bands that a figure would show are narrow enough.

use super::completed;
use super::data::SweepData;
use crate::measure::counts::OverSeeds;
use crate::measure::quantity::Measure;
use crate::measure::runs::Runs;
use crate::plot::description::Plot;
use crate::plot::values::Kind;

/// A fraction needs a band of one point at a precision of 10 %.
const OF_FRACTIONS: f64 = 0.1;
/// A window of time has few of the operations, so its band may be this many times as wide.
const OF_WINDOWS: f64 = 5.0;

/// The rank of a percentile is within `precision` times its tail, which counts as at most this many percent.
const MAX_TAIL: f64 = 20.0;

impl SweepData<'_> {
    /// Returns whether more seeds would add nothing to a figure at this `precision`. That is also so if it cannot be drawn.
    pub fn is_precise(&self, plot: &Plot, precision: f64) -> bool {
        let Ok(it) = completed(plot, self.keys) else { return true };
        let mut measures = match it.kind {
            Kind::Cdf if it.y[0].quantity() == "latency" => vec![Measure::P50, Measure::P99],
            _ => self.axis(&it, &it.y).map(|(measures, _)| measures).unwrap_or_default(),
        };
        if !it.x.quantity().is_empty() {
            measures.extend(self.axis(&it, std::slice::from_ref(&it.x)).into_iter().flat_map(|axis| axis.0));
        }

        let is_precise = |runs: &Runs| {
            let has_narrow_windows =
                |measure| !it.is_over_time() || runs.has_narrow_windows(measure, precision);
            runs.is_precise(&measures, precision) && measures.iter().all(has_narrow_windows)
        };
        match it.groups() {
            None => self.settings.iter().copied().all(is_precise),
            Some((grouping, only)) => match self.divide(grouping, only.as_ref()) {
                Ok((_, groups)) => groups.iter().all(is_precise),
                Err(_) => true,
            },
        }
    }
}

impl Runs {
    /// Returns whether each of these measures has half a band of at most `precision` times its value, or of a tenth of
    /// `precision` if it is a fraction. Bands that no number of seeds would close do not count.
    pub fn is_precise(&self, measures: &[Measure], precision: f64) -> bool {
        let stays_open = |measure: &Measure| match measure {
            Measure::Recovery => self.pooled.all.unrecovered > 0,
            _ => *measure == Measure::MAX || self.pooled.all.bounds_below(measure),
        };
        let is_precise = |measure: &Measure| {
            let Some(value) = self.value(measure) else { return true };
            is_narrow(value, measure, precision) || self.has_narrow_rank(value, measure, precision)
        };
        measures.iter().filter(|measure| !stays_open(measure)).all(is_precise)
    }

    /// Returns whether the band of a percentile is within the percentiles next to it. If the distribution has a gap there, as
    /// between first attempts and retries, no number of seeds would narrow it.
    fn has_narrow_rank(&self, value: OverSeeds, measure: &Measure, precision: f64) -> bool {
        let (&Measure::Percentile(rank), Some([low, high])) = (measure, value.band()) else { return false };
        let margin = precision * rank.min(100.0 - rank).min(MAX_TAIL);
        let neighbours = [rank - margin, rank + margin].map(|rank| self.value(&Measure::Percentile(rank)));
        let [Some(below), Some(above)] = neighbours else { return false };
        below.value() <= low && (high <= above.value() || above.is_over())
    }

    /// Latencies over time do not count: the windows around a fault have too few for any budget.
    fn has_narrow_windows(&self, measure: &Measure, precision: f64) -> bool {
        if measure.quantity() != "fraction" {
            return true;
        }
        let mut common = self.by_window(measure).into_iter().filter(|step| 2 * step.seeds > self.count());
        common.all(|step| is_narrow(step.value, measure, OF_WINDOWS * precision))
    }
}

fn is_narrow(value: OverSeeds, measure: &Measure, precision: f64) -> bool {
    let Some([low, high]) = value.band() else { return true };
    if measure.quantity() == "fraction" {
        return (high - low) / 2.0 <= OF_FRACTIONS * precision;
    }

    let margin = if value.is_over() { value.value() - low } else { (high - low) / 2.0 };
    value.value() == 0.0 || margin <= precision * value.value()
}
