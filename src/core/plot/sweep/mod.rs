//! The data of a sweep: a summary of the runs of each setting. [`Sweep`](super::Sweep) fills it in for a model in Rust.
//!
//! A measure is that of all seeds together. From six seeds on, it has a 95 % confidence band: where the value for all possible seeds
//! is expected. The page [`measures`](crate::guide::measures) defines both.

mod captions;
mod compare;
mod counts;
mod data;
mod durations;
mod earlier;
mod example;
mod examples;
mod groups;
mod links;
pub(super) mod model;
mod over_time;
mod pool;
mod pooled;
mod ratio;
mod runs;
mod trend;

pub use super::drawing::csv_cell;
pub use counts::{Counts, OverSeeds, estimate_cells, share_text};
pub use data::{Key, SweepData};
pub use runs::Runs;
pub use trend::Warning;
#[doc(hidden)]
pub use {super::spot::Datum, super::spot::Spot, example::Example, examples::Examples};

use super::chart::{Caption, Chart};
use super::colour::COLOURS;
use super::description::Plot;
use super::drawing::{Drawing, PlotError};
use super::empty::Missing;
use super::frame::draw;
use super::measure::Measure;
use super::presets::{Complete, NAMES, PRESETS, complete};
use super::released::Figure;
use super::values::Kind;

#[doc(hidden)]
#[deprecated(note = "use `SweepData`")]
pub type Sweep<'a> = SweepData<'a>;

impl Plot {
    /// Checks that the figure can show a sweep over `keys`, and returns the name of its files.
    ///
    /// # Errors
    /// If the description is invalid, or needs other parameters.
    pub fn check(&self, keys: &[Key]) -> Result<String, PlotError> {
        Ok(completed(self, keys)?.name)
    }
}

fn completed(plot: &Plot, keys: &[Key]) -> Result<Complete, PlotError> {
    complete(plot, &Vec::from_iter(keys.iter().map(|key| (&*key.name, key.has_quantities()))))
}

impl SweepData<'_> {
    /// Draws a figure.
    ///
    /// # Errors
    /// If the description is invalid, or does not fit the sweep.
    pub fn draw(&self, plot: &Plot) -> Result<Drawing, PlotError> {
        let it = completed(plot, self.keys)?;
        let mut chart = match it.grouping {
            Some(grouping) => {
                let (key, groups) = self.divide(grouping, it.plot.only.as_ref())?;
                let keys = &[self.keys, std::slice::from_ref(&key)].concat();
                let mut chart =
                    SweepData { title: self.title, keys, settings: groups.iter().collect() }.chart(&it)?;
                for (_, datum) in chart.series.iter_mut().flat_map(|series| &mut series.links) {
                    datum.group = Some((grouping, key.values[datum.setting % key.values.len()].clone()));
                    datum.setting /= key.values.len();
                }
                chart
            }
            None => self.chart(&it)?,
        };
        chart.captions.extend(self.cautions(&it));
        draw(chart, &it.plot, &it.name, self.title)
    }

    fn chart(&self, it: &Complete) -> Result<Chart, PlotError> {
        let chart = match it.kind {
            Kind::Cdf => compare::distributions(self, &it.y[0]),
            Kind::Line if it.is_over_time() => over_time::chart(self, it)?,
            Kind::Line | Kind::Bars => compare::lines(self, it)?,
            Kind::Points => compare::points(self, it)?,
            Kind::HeatMap => compare::heat_map(self, it)?,
        };
        let measures = Vec::from_iter(it.y.iter().chain([&it.x]).cloned());
        let mut chart = chart.or_empty(&measures, self.settings.iter().any(|runs| runs.has_outcomes()));
        if matches!(it.y[0].quantity(), "gauge" | "count") {
            return Ok(chart);
        }

        if self.settings.iter().any(|runs| runs.is_earlier()) {
            if it.is_over_time() && it.y[0].quantity() == "fraction" {
                chart.y.label = "Operations that succeeded".to_string();
                let caution = "A count of operations hides the outages of clients that wait.";
                chart.captions.push(Caption::Warning(caution.to_string()));
            }
            chart.why_empty = chart.why_empty.and(Some(Missing::SavedMeasure));
        }
        let types = self.settings.iter().find_map(|runs| runs.pooled.method.types.as_ref());
        chart.captions.extend(types.map(|types| Caption::Note(format!("Operations: {}.", types.join(", ")))));
        chart.captions.extend(self.method(it));
        chart.captions.extend(self.unrecovered().filter(|_| measures.contains(&Measure::Recovery)));
        Ok(chart)
    }
}

/// Returns the names of all presets.
#[doc(hidden)]
pub fn names() -> Vec<&'static str> {
    PRESETS.map(|(name, _)| name).into()
}

/// Returns the names of the presets that are useful for `sweep`.
#[doc(hidden)]
pub fn suitable(sweep: &SweepData) -> Vec<&'static str> {
    let (is_few, gauges) = (sweep.settings.len() <= COLOURS, sweep.names("gauge").len());
    let loads = || sweep.settings.iter().filter_map(|runs| Some(runs.load()?.median));
    let loads_differ =
        loads().min().zip(loads().max()).is_some_and(|(least, most)| most > least + least / 20);
    let is_useful = |name: &&str| match *name {
        "gauges-over-time" => {
            is_few && (1..=if sweep.keys.is_empty() { COLOURS } else { 2 }).contains(&gauges)
        }
        "stale-reads-over-time" => {
            is_few
                && sweep
                    .settings
                    .iter()
                    .any(|runs| runs.by_window(&Measure::StaleReads).iter().any(|it| it.value.median > 0))
        }
        _ if NAMES.contains(name) => is_few,
        _ if name.ends_with("load") => loads_differ && sweep.keys.len() == 1,
        _ if name.ends_with("staleness") => sweep.settings.iter().any(|runs| runs.stale().is_some()),
        _ => name.starts_with("heat-map"),
    };
    names()
        .into_iter()
        .filter(is_useful)
        .filter(|name| Plot::default().preset(*name).check(sweep.keys).is_ok())
        .collect()
}

#[doc(hidden)]
#[deprecated(note = "use `Plot::check`")]
pub fn applies(name: &str, keys: &[Key]) -> Result<(), PlotError> {
    Plot::default().preset(name).check(keys).map(drop)
}

#[doc(hidden)]
#[deprecated(note = "use `SweepData::draw`")]
pub fn figure(name: &str, sweep: &SweepData) -> Result<Figure, PlotError> {
    Figure::of(name, &names(), |plot| sweep.draw(&plot))
}
