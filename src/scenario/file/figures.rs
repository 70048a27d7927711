//! The section `figures`: the operations that figures show, and the limits that they draw.

use super::Scenario;
use super::keys::{section, some_span};
use crate::did_you_mean::unknown;
use anyhow::Result;
use netsplit::observe::metrics::{Limit, Metrics};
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

    /// Returns the types of operation that figures show, or none for all.
    pub fn shown_types(&self) -> &[String] {
        &self.content.figures.operations
    }

    /// Returns a warning for each selected type of operation that a run has not invoked.
    pub fn absent_types(&self, metrics: &Metrics) -> Vec<String> {
        let known: Vec<&str> = metrics.types().collect();
        let absent = self.content.figures.operations.iter().filter(|name| !known.contains(&name.as_str()));
        absent
            .map(|name| format!("figures.operations: {}", unknown("operation type", name, &known)))
            .collect()
    }

    /// Returns the metrics as figures show them.
    pub(super) fn shown(&self, metrics: &Metrics) -> Metrics {
        let entry = &self.content.figures;
        let limits = [
            entry.latency_limit.map(Limit::Latency),
            entry.availability_limit.map(Limit::Availability),
            entry.throughput_limit.map(Limit::Throughput),
            entry.gauge_limit.map(Limit::Gauge),
        ];
        let shown =
            if entry.operations.is_empty() { metrics.clone() } else { metrics.of_types(&entry.operations) };
        limits.into_iter().flatten().fold(shown, Metrics::with_limit)
    }
}
