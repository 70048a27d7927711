//! Selects the operations that a figure shows, and the limits that it draws.

use super::{Metrics, Operation};
use std::time::Duration;

/// A limit that figures of a run draw as a dashed line. It judges nothing.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub enum Limit {
    /// A latency, in `latency-cdf` and `latency-over-time`.
    Latency(Duration),
    /// A share of operations from 0 to 1, in `availability`.
    Availability(f64),
    /// A number of operations per second, in `throughput`.
    Throughput(f64),
    /// A value of gauges, in `gauges-over-time`.
    Gauge(u64),
}

impl Metrics {
    /// Returns the types of operations that the run has invoked, sorted. The type of an operation is the first word of its `Debug`
    /// output, such as `Read`.
    pub fn types(&self) -> impl Iterator<Item = &str> {
        self.types.numbers.keys().map(String::as_str)
    }

    /// Returns a copy with only the operations of these [types](Self::types). Figures name them below their title.
    #[must_use]
    pub fn of_types(&self, types: &[impl AsRef<str>]) -> Metrics {
        let types: Vec<String> = types.iter().map(|name| name.as_ref().to_string()).collect();
        let numbers: Vec<u32> =
            types.iter().filter_map(|name| self.types.numbers.get(name)).copied().collect();
        let mut metrics = self.selection(|_, number| numbers.contains(&number));
        metrics.selected_types = Some(types);
        metrics
    }

    /// Adds a limit for figures.
    ///
    /// # Panics
    /// Panics if a share is not from 0 to 1, or if a rate is negative or not finite.
    #[must_use]
    #[track_caller]
    pub fn with_limit(mut self, limit: Limit) -> Self {
        match limit {
            Limit::Availability(share) => assert!((0.0..=1.0).contains(&share), "{limit:?}: expected 0 to 1"),
            Limit::Throughput(rate) => {
                assert!(rate.is_finite() && rate >= 0.0, "{limit:?}: expected 0 or more")
            }
            Limit::Latency(_) | Limit::Gauge(_) => {}
        }
        self.limits.push(limit);
        self
    }

    /// Returns the name of each type, by its number.
    pub(crate) fn type_names(&self) -> Vec<&str> {
        self.types.names.iter().map(|name| if name.is_empty() { "unnamed" } else { name }).collect()
    }

    /// Returns a copy with the operations that `keeps` accepts, given the number of their type.
    pub(super) fn selection(&self, keeps: impl Fn(&Operation, u32) -> bool) -> Metrics {
        let mut metrics = self.clone();
        (metrics.operations, metrics.details) =
            self.detailed().filter(|(it, details)| keeps(it, details.kind)).unzip();
        // The indices are those of all operations.
        metrics.indices = Default::default();
        metrics
    }
}
