//! The data of a sweep: a summary of the runs of each setting. [`Sweep`](super::Sweep) fills it in for a model in Rust.
//!
//! A measure is that of all seeds together. From six seeds on, it has a 95 % confidence band: where the value for all possible seeds
//! is expected. The page [`measures`](crate::guide::measures) defines both.

mod captions;
mod compare;
mod data;
mod defaults;
mod example;
mod links;
pub(super) mod model;
mod node_lists;
mod over_time;
mod precision;
mod table;
mod theory;
mod warning;
mod words;

pub use data::{Key, SweepData};
pub use defaults::{against_key, sets_load, suitable};
pub use example::Example;
pub use warning::Warning;

use super::chart::{Caption, Chart, Quantity, Scope, Series};
use super::description::Plot;
use super::drawing::{Drawing, PlotError};
use super::empty::Missing;
use super::frame::{draw, fit_axes};
use super::presets::{Complete, PRESETS, complete};
use super::values::{Kind, Names};
use crate::measure::grouping::{Grouping, LATENCY, STAGES};
use crate::measure::quantity::Measure;
use crate::measure::runs::Runs;
use crate::tables::csv::csv_cell;

/// Checks that the figure can show a sweep over `keys`, and returns the name of its files.
///
/// # Errors
/// If the description is invalid, or needs other parameters.
pub fn check(plot: &Plot, keys: &[Key]) -> Result<String, PlotError> {
    Ok(completed(plot, keys)?.name)
}

/// Returns the name of the groups that it divides operations into, in a sweep over `keys`.
pub fn divided_by(plot: &Plot, keys: &[Key]) -> Option<&'static str> {
    Some(completed(plot, keys).ok()?.grouping?.name())
}

/// Returns whether its horizontal axis is time in a sweep over `keys`.
pub fn is_over_time(plot: &Plot, keys: &[Key]) -> bool {
    completed(plot, keys).is_ok_and(|it| it.is_over_time())
}

/// Returns whether it shows totals over all runs, which can be compared only between settings with the same runs.
pub fn shows_counts(plot: &Plot, keys: &[Key]) -> bool {
    completed(plot, keys).is_ok_and(|it| it.y.iter().chain([&it.x]).any(|it| it.quantity() == "count"))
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
        let mut it = completed(plot, self.keys)?;
        it.noun = self.noun(&it);
        let is_old = |runs: &&Runs| runs.count() > 0 && runs.pooled.method.deadline_of_durations.is_none();
        if let Some(of) = it.duration()
            && it.y[0].quantity() != "latency"
            && self.settings.iter().any(is_old)
        {
            let why = format!("{} of `{of}` needs a new sweep: an earlier version saved these runs", it.y[0]);
            return Err(PlotError::Invalid(why));
        }

        let mut chart = match it.groups() {
            Some((grouping, only)) => self.chart_of_groups(&it, grouping, only.as_ref())?,
            None => self.chart(&it)?,
        };
        if let Some(stage) = &it.plot.of {
            chart.csv = with_column(&chart.csv, "stage", &csv_cell(stage));
        }

        if let Some(noun) = &it.noun
            && it.kind == Kind::Cdf
            && it.y[0].quantity() == "latency"
        {
            chart.x.label = Quantity::latency(&it.y, noun).label;
            if !self.is_queue() {
                chart.y.label = "Fraction up to this time".to_string();
            }
        }
        chart.captions.extend(self.cautions(&it));
        chart.captions.extend(self.windows(&it));

        fit_axes(&mut chart, &it.plot);
        let table = self.table_of(&it, &chart);
        let drawing = draw(chart, &it.plot, &it.name, self.title)?;
        Ok(Drawing { table: table?, ..drawing })
    }

    /// Fails if no runs of these settings could make a figure drawable, as with a size or a unit that is impossible.
    pub fn check(&self, plot: &Plot) -> Result<(), PlotError> {
        // The names of groups, gauges, durations and messages come from the runs, and so do the entries of the legend.
        let mut it = completed(plot, self.keys)?;
        it.plot.legend = None;
        it.plot.reference = None;
        if it.grouping.is_some() {
            return Ok(());
        }
        let Ok(chart) = self.chart(&it) else { return Ok(()) };
        draw(chart, &it.plot, &it.name, self.title).map(drop)
    }

    /// Returns the names that a figure asks for and these runs lack, each with its kind and the names that they have.
    pub fn missing_names(&self, plot: &Plot) -> Vec<(&'static str, String, Vec<&str>)> {
        let Ok(it) = completed(plot, self.keys) else { return Vec::new() };
        let durations = self.settings.iter().flat_map(|runs| runs.durations()).collect();
        let mut asked = Vec::from_iter(it.duration().map(|name| ("duration", name.to_string(), durations)));
        for measure in it.y.iter().chain([&it.x]) {
            let kind = match measure {
                Measure::MessagesOf(_) => "message",
                _ => measure.quantity(),
            };
            if let Measure::Gauge(name) | Measure::Count(name) | Measure::MessagesOf(name) = measure {
                asked.push((kind, name.clone(), self.names(kind)));
            }
        }
        asked.retain(|(_, name, known)| !known.contains(&name.as_str()));
        asked
    }

    /// Returns the words for the durations of a figure, unless these are "latency".
    fn noun(&self, it: &Complete) -> Option<String> {
        match it.plot.of.as_deref() {
            Some(LATENCY) => None,
            Some(stage) if STAGES.contains(&stage) => Some(format!("time to {stage}")),
            Some(name) => Some(name.to_string()),
            None if it.grouping == Some(Grouping::Stage) => (!self.is_queue()).then(|| "time".to_string()),
            None if self.settings.iter().any(|runs| runs.pooled.method.latency_includes_processing) => None,
            None => {
                let [main, _] = self.settings.first()?.pooled.stages();
                let is_common = self.settings.iter().all(|runs| runs.pooled.stages()[0] == main);
                (is_common && self.is_queue()).then(|| format!("time to {main}"))
            }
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
        if it.duration().is_some() {
            chart.why_empty = chart.why_empty.and(Some(Missing::Durations));
        }
        if chart.panels.len() == 1 && it.y.len() == 1 {
            chart.heading = self.heading(it.along.filter(|_| it.kind != Kind::Cdf));
        }
        chart.scopes = self.scopes(&chart.series);
        chart.add_aliases(&it.y, self.words());
        for key in self.keys {
            chart.aliases.extend(key.values.iter().flat_map(|value| self.aliases(key, value)));
            chart.given_names.extend(key.values.iter().filter_map(|value| self.given_name(key, value)));
        }
        if matches!(it.y[0].quantity(), "gauge" | "count") {
            return Ok(chart);
        }

        if self.settings.iter().any(|runs| runs.is_unpooled()) {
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
pub fn names() -> Vec<&'static str> {
    PRESETS.map(|(name, _)| name).into()
}
