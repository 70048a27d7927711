//! The data of a sweep: a summary of the runs of each setting. [`Sweep`](super::Sweep) fills it in for a model in Rust.
//!
//! A measure is that of all seeds together. From six seeds on, it has a 95 % confidence band: where the value for all possible seeds
//! is expected. The page [`measures`](crate::guide::measures) defines both.

mod availability;
mod captions;
mod compare;
mod counts;
mod data;
mod defaults;
mod durations;
mod earlier;
mod example;
mod examples;
mod fold;
mod groups;
mod levels;
mod links;
pub(super) mod model;
mod over_time;
mod pool;
mod pooled;
mod ratio;
mod runs;
mod shift;
mod theory;
mod trend;
mod warning;
mod words;

pub use crate::base::csv::csv_cell;
pub use counts::{Counts, OverSeeds, estimate_cells, share_text};
pub use data::{Key, SweepData};
#[doc(hidden)]
pub use defaults::{against_key, sets_load, suitable, suitable_with_load};
pub use runs::Runs;
pub use warning::Warning;
#[doc(hidden)]
pub use {
    super::basis::Basis, super::spot::Datum, super::spot::Spot, super::windows::default_window,
    example::Example, examples::Examples, fold::Folded, fold::Folding, fold::Wanted, theory::Theory,
};

use super::chart::{Caption, Chart, Quantity, Scope, Series};
use super::description::Plot;
use super::drawing::{Drawing, PlotError};
use super::empty::Missing;
use super::frame::draw;
use super::grouping::Grouping;
use super::measure::Measure;
use super::presets::{Complete, PRESETS, complete};
use super::released::Figure;
use super::values::{Kind, Names};
use groups::{LATENCY, STAGES};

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

    /// Returns whether its horizontal axis is time in a sweep over `keys`.
    #[doc(hidden)]
    pub fn is_over_time(&self, keys: &[Key]) -> bool {
        completed(self, keys).is_ok_and(|it| it.is_over_time())
    }
}

fn completed(plot: &Plot, keys: &[Key]) -> Result<Complete, PlotError> {
    complete(plot, &Vec::from_iter(keys.iter().map(|key| (&*key.name, key.has_quantities()))))
}

/// Adds a last column that has one value.
fn with_column(csv: &str, name: &str, value: &str) -> String {
    let cells = std::iter::once(name).chain(std::iter::repeat(value));
    csv.lines().zip(cells).map(|(line, cell)| format!("{line},{cell}\n")).collect()
}

impl SweepData<'_> {
    /// Draws a figure.
    ///
    /// # Errors
    /// If the description is invalid, or does not fit the sweep.
    pub fn draw(&self, plot: &Plot) -> Result<Drawing, PlotError> {
        let it = completed(plot, self.keys)?;
        if let Some(of) =
            it.plot.of.as_deref().filter(|of| !STAGES.contains(of) && it.y[0].quantity() != "latency")
        {
            return Err(PlotError::Invalid(format!(
                "`{of}` has no {}: expected mean or a percentile as y",
                it.y[0]
            )));
        }

        let mut chart = match (it.grouping, &it.plot.of) {
            (Some(grouping), _) => self.chart_of_groups(&it, grouping, it.plot.only.as_ref())?,
            (None, Some(stage)) => {
                let chart = self.chart_of_groups(&it, Grouping::Stage, Some(&Names(vec![stage.clone()])))?;
                Chart { csv: with_column(&chart.csv, "stage", &csv_cell(stage)), ..chart }
            }
            (None, None) => self.chart(&it)?,
        };

        if let Some(noun) = self.noun(&it).filter(|_| it.y[0].quantity() == "latency") {
            if it.kind == Kind::Cdf {
                chart.x.label = Quantity::latency(&it.y, &noun).label;
            } else {
                chart.y.label = Quantity::latency(&self.axis(&it.y)?.0, &noun).label;
            }
            if it.kind == Kind::Cdf && !self.is_queue() {
                chart.y.label = "Fraction up to this time".to_string();
            }
        }
        chart.captions.extend(self.cautions(&it));
        chart.captions.extend(self.windows(&it));
        draw(chart, &it.plot, &it.name, self.title)
    }

    /// Returns the words for the durations of a figure, unless these are "latency".
    fn noun(&self, it: &Complete) -> Option<String> {
        let is_early = |runs: &&Runs| runs.latency_label().is_some_and(|label| !label.contains(STAGES[1]));
        match it.plot.of.as_deref() {
            Some(LATENCY) => None,
            Some(stage) if STAGES.contains(&stage) => Some(format!("time to {stage}")),
            Some(name) => Some(name.to_string()),
            None if it.grouping == Some(Grouping::Stage) => (!self.is_queue()).then(|| "time".to_string()),
            // A confirmation can wait for the processing.
            None => (self.is_queue() && self.settings.iter().all(is_early))
                .then(|| format!("time to {}", STAGES[0])),
        }
    }

    /// Returns the chart of `only` some groups. Unless `x` or `lines` names them, there is one, and it stands for its setting.
    fn chart_of_groups(
        &self,
        it: &Complete,
        grouping: Grouping,
        only: Option<&Names>,
    ) -> Result<Chart, PlotError> {
        let (key, mut groups) = self.divide(grouping, only)?;
        let mut keys = self.keys.to_vec();
        match it.grouping {
            Some(_) => keys.push(key.clone()),
            None => groups.iter_mut().for_each(|group| _ = group.values.pop()),
        }

        let mut chart =
            SweepData { title: self.title, keys: &keys, settings: groups.iter().collect() }.chart(it)?;
        for (_, datum) in chart.series.iter_mut().flat_map(|series| &mut series.links) {
            datum.group = Some((grouping, key.values[datum.setting % key.values.len()].clone()));
            datum.setting /= key.values.len();
        }
        Ok(chart)
    }

    /// Returns the scope of each line, or one of all settings if there are no lines.
    fn scopes(&self, all: &[Series]) -> Vec<Scope> {
        let of_line = |series: &Series| {
            let mut settings = Vec::from_iter(series.links.iter().map(|(_, datum)| datum.setting));
            settings.dedup();
            Scope { variables: self.common_variables(&settings), colour: series.colour, panel: series.panel }
        };
        let mut scopes =
            Vec::from_iter(all.iter().filter(|it| it.mark.is_line() && !it.links.is_empty()).map(of_line));
        if scopes.is_empty() {
            let variables = self.common_variables(&Vec::from_iter(0..self.settings.len()));
            scopes.push(Scope { variables, ..Scope::default() });
        }
        scopes
    }

    fn chart(&self, it: &Complete) -> Result<Chart, PlotError> {
        let chart = match it.kind {
            Kind::Cdf => compare::distributions(self, it),
            Kind::Line if it.is_over_time() => over_time::chart(self, it)?,
            Kind::Line | Kind::Bars => compare::lines(self, it)?,
            Kind::Points => compare::points(self, it)?,
            Kind::HeatMap => compare::heat_map(self, it)?,
        };
        let measures = Vec::from_iter(it.y.iter().chain([&it.x]).cloned());
        let mut chart = chart.or_empty(&measures, self.settings.iter().any(|runs| runs.has_outcomes()));
        if it.plot.of.as_deref().is_some_and(|of| !STAGES.contains(&of)) {
            chart.why_empty = chart.why_empty.and(Some(Missing::Durations));
        }
        if chart.panels.len() == 1 && it.y.len() == 1 {
            chart.heading = self.heading(it.along.filter(|_| it.kind != Kind::Cdf));
        }
        chart.scopes = self.scopes(&chart.series);
        for key in self.keys {
            chart.aliases.extend(key.values.iter().flat_map(|value| self.aliases(key, value)));
            chart.given_names.extend(key.values.iter().filter_map(|value| self.given_name(key, value)));
        }
        if matches!(it.y[0].quantity(), "gauge" | "count") {
            return Ok(chart);
        }

        if self.settings.iter().any(|runs| runs.is_earlier()) {
            if it.is_over_time() && it.y[0].quantity() == "fraction" {
                chart.y.label = self.basis().with_deadline("Operations that succeeded");
                let caution = "A count of operations hides the outages of clients that wait.";
                chart.captions.push(Caption::Warning(caution.to_string()));
            }
            chart.why_empty = chart.why_empty.and(Some(Missing::SavedMeasure));
        }
        let types = self.settings.iter().find_map(|runs| runs.pooled.method.types.as_ref());
        chart.captions.extend(types.map(|types| Caption::Note(format!("Operations: {}.", types.join(", ")))));
        chart.captions.extend(self.method(it));
        chart.captions.extend(self.availability(it));
        chart.captions.extend(self.unfinished(it));
        chart.captions.extend(self.unrecovered().filter(|_| measures.contains(&Measure::Recovery)));
        Ok(chart)
    }
}

/// Returns the names of all presets.
#[doc(hidden)]
pub fn names() -> Vec<&'static str> {
    PRESETS.map(|(name, _)| name).into()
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
