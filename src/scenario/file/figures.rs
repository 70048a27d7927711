//! The figures of a scenario, and its section `figures`: the operations that figures of a run show, and the limits that they draw.

use super::Scenario;
use super::keys::{section, some_span};
use crate::did_you_mean::unknown;
use anyhow::Result;
use netsplit::metrics::{Limit, Metrics};
use netsplit::plot::sweep::{Key, applies};
use netsplit::plot::{self, Figure, PlotError};
use std::time::Duration;

section! {
    #[derive(Default)]
    pub(super) struct FiguresEntry {
        /// The types of operation to show, such as `["Write"]`. Default: all.
        #[serde(default)]
        operations: Vec<String>,
        /// A dashed line in figures of latency.
        #[serde(default, deserialize_with = "some_span")]
        latency_limit: Option<Duration>,
        /// A dashed line in `availability`, from 0 to 1.
        availability_limit: Option<f64>,
        /// A dashed line in `throughput`, in operations per second.
        throughput_limit: Option<f64>,
        /// A dashed line in `gauges-over-time`.
        gauge_limit: Option<u64>,
    }
}

impl Scenario {
    /// Returns the title of its figures.
    pub fn title(&self) -> &str {
        if self.content.description.is_empty() { &self.name } else { &self.content.description }
    }

    /// Checks that its figures exist and, for a sweep over `keys`, that they can show the sweep.
    pub fn check_plots(&self, keys: Option<&[Key]>) -> Result<()> {
        for plot in &self.content.plots {
            let problem = match applies(plot.get_ref(), keys.unwrap_or_default()) {
                Err(PlotError::UnknownName { name, known }) => unknown("plot", &name, &known),
                Err(PlotError::NotApplicable { name, needs }) if keys.is_some() => {
                    format!("the plot \"{name}\" needs {needs}; add --vary KEY=A,B,C")
                }
                _ => continue,
            };
            return Err(self.error(plot.span(), problem));
        }
        Ok(())
    }

    /// Checks the ranges of the limits.
    pub(super) fn check_limits(&self) -> Result<()> {
        let FiguresEntry { availability_limit, throughput_limit, .. } = self.content.figures;
        let ranges = [
            ("availability_limit", availability_limit, 1.0, "a fraction from 0 to 1"),
            ("throughput_limit", throughput_limit, 1e9, "0 to 1e9 operations per second"),
        ];
        for (key, limit, most, expected) in ranges {
            if let Some(limit) = limit.filter(|limit| !(0.0..=most).contains(limit)) {
                let problem = format!("figures.{key} is {limit}: expected {expected}");
                return Err(self.setting_error(&["figures", key], &problem));
            }
        }
        Ok(())
    }

    /// Draws the plots of the scenario that show a single run.
    pub fn figures(&self, metrics: &Metrics) -> Result<Vec<Figure>> {
        let (content, entry) = (&self.content, &self.content.figures);
        let limits = [
            entry.latency_limit.map(Limit::Latency),
            entry.availability_limit.map(Limit::Availability),
            entry.throughput_limit.map(Limit::Throughput),
            entry.gauge_limit.map(Limit::Gauge),
        ];
        let shown =
            if entry.operations.is_empty() { metrics.clone() } else { metrics.of_types(&entry.operations) };
        let shown = limits.into_iter().flatten().fold(shown, Metrics::with_limit);
        let names = content.plots.iter().map(|name| name.get_ref().as_str());
        let draw =
            |name| plot::figure(name, &shown, self.title(), content.duration, content.availability_window);
        Ok(names.filter(|name| plot::NAMES.contains(name)).map(draw).collect::<Result<_, _>>()?)
    }

    /// Returns a warning for each selected type of operation that a run has not invoked.
    pub fn absent_types(&self, metrics: &Metrics) -> Vec<String> {
        let known: Vec<&str> = metrics.types().collect();
        let absent = self.content.figures.operations.iter().filter(|name| !known.contains(&name.as_str()));
        absent
            .map(|name| format!("figures.operations: {}", unknown("operation type", name, &known)))
            .collect()
    }
}
