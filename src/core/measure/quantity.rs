//! The quantities that an axis can show, with their names, and their values in a run.

use crate::base::time::{Duration, Time, nanoseconds_of};
use crate::observe::metrics::gauge::gauge_label;
use crate::observe::metrics::{Fraction, Measures, Metrics, Words};
use std::fmt;

/// A quantity on an axis. See [`measures`](crate::guide::measures).
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Measure {
    /// Simulated time.
    Time,
    /// A parameter that a sweep varies.
    Parameter(String),
    /// The operations invoked per second.
    Load,
    /// The operations that succeed per second.
    Throughput,
    /// [`TimeServed`](Self::TimeServed) if there are closed-loop clients, and else [`OperationsServed`](Self::OperationsServed).
    Availability,
    /// The availability for the clients on the smaller side of the first partition.
    SmallerSide,
    /// The same for its larger side.
    LargerSide,
    /// The fraction of reads that were stale.
    StaleReads,
    /// The latency of each operation of a run. For a sweep, the median.
    Latency,
    /// The mean latency of the operations that succeeded.
    Mean,
    /// A percentile of their latencies, from 0 to 100.
    Percentile(f64),
    /// The gauge with this name, summed over all nodes.
    Gauge(String),
    /// All gauges.
    Gauges,
    /// The total over all seeds of what the model counts under this name.
    Count(String),
    /// All counts.
    Counts,
    /// The fraction of time in which clients are served.
    TimeServed,
    /// The fraction of operations that succeed or are correctly refused, within the deadline.
    OperationsServed,
    /// The fraction of operations that are correctly refused.
    Refused,
    /// The fraction of operations that fail with an error.
    Errors,
    /// The fraction of operations that get no answer in time.
    Unanswered,
    /// The longest time for which a client is not served in a run, as the mean over runs.
    LongestOutage,
    /// The mean time from a fault to the first success of a later operation.
    Recovery,
    /// The messages between servers, per operation.
    Messages,
    /// The syncs per operation.
    Syncs,
    /// The messages of one kind between servers, per operation.
    MessagesOf(String),
    /// The [conflicting](crate::process::Mark::Conflicting) writes per second.
    Conflicts,
}

use Measure::{
    Availability, Conflicts, Count, Errors, Gauge, LargerSide, Latency, Load, LongestOutage, Mean, Messages,
    MessagesOf, OperationsServed, Parameter, Percentile, Recovery, Refused, SmallerSide, StaleReads, Syncs,
    Throughput, TimeServed, Unanswered,
};

pub(crate) const NAMED: [(&str, Measure); 21] = [
    ("time", Measure::Time),
    ("load", Load),
    ("throughput", Throughput),
    ("availability", Availability),
    ("time-served", TimeServed),
    ("operations-served", OperationsServed),
    ("refused", Refused),
    ("errors", Errors),
    ("unanswered", Unanswered),
    ("longest-outage", LongestOutage),
    ("recovery", Recovery),
    ("messages", Messages),
    ("syncs", Syncs),
    ("conflicts", Conflicts),
    ("smaller-side", SmallerSide),
    ("larger-side", LargerSide),
    ("stale-reads", StaleReads),
    ("latency", Latency),
    ("mean", Mean),
    ("gauges", Measure::Gauges),
    ("counts", Measure::Counts),
];

impl Measure {
    /// The median latency.
    pub const P50: Measure = Percentile(50.0);
    /// The 90th percentile of latency.
    pub const P90: Measure = Percentile(90.0);
    /// The 99th percentile of latency.
    pub const P99: Measure = Percentile(99.0);
    pub(crate) const MAX: Measure = Percentile(100.0);

    /// Returns the name of the quantity. Measures with the same one can share an axis.
    pub fn quantity(&self) -> &'static str {
        match self {
            Measure::Time | Parameter(_) => "",
            Load | Throughput => "rate",
            Availability | SmallerSide | LargerSide | StaleReads => "fraction",
            TimeServed | OperationsServed | Refused | Errors | Unanswered => "fraction",
            LongestOutage | Recovery => "downtime",
            Messages | MessagesOf(_) | Syncs => "cost",
            Conflicts => "conflicts",
            Latency | Mean | Percentile(_) => "latency",
            Gauge(_) | Measure::Gauges => "gauge",
            Count(_) | Measure::Counts => "count",
        }
    }

    /// Returns whether it is a fraction of served time or operations.
    pub fn is_availability(&self) -> bool {
        matches!(self, Availability | SmallerSide | LargerSide | TimeServed | OperationsServed)
    }

    /// Returns whether a named duration has it. One has no client on a side of a partition, and cannot fail.
    pub(crate) fn suits_durations(&self) -> bool {
        matches!(self.quantity(), "latency" | "downtime")
            || matches!(self, Availability | TimeServed | OperationsServed | Unanswered)
    }

    /// Returns whether higher values are better.
    pub(crate) fn is_good(&self) -> bool {
        matches!(self, Load | Throughput) || self.is_availability()
    }

    /// Returns its name in figures and tables.
    pub fn label(&self) -> String {
        match self {
            TimeServed => "time with answers".to_string(),
            OperationsServed => "requests answered".to_string(),
            Refused => "refused requests".to_string(),
            Errors => "failed requests".to_string(),
            Unanswered => "late or unanswered requests".to_string(),
            _ => self.short_label(),
        }
    }

    /// Like [`label`](Self::label), unless the model has words of its own.
    pub fn label_in(&self, words: &Words) -> String {
        words.get(&format!("y={self}")).map_or_else(|| self.label(), String::from)
    }

    /// Returns its part of the name of a file. `rename` accepts it, too.
    pub(crate) fn short_label(&self) -> String {
        match self {
            Gauge(name) => gauge_label(name).to_string(),
            _ => self.csv_label(),
        }
    }

    /// Returns its name in a cell of a CSV file.
    pub(crate) fn csv_label(&self) -> String {
        match self {
            Gauge(name) | Count(name) => name.clone(),
            MessagesOf(kind) => format!("{kind} messages"),
            Load => "offered load".to_string(),
            Recovery => "time to recover".to_string(),
            _ => self.to_string().replace('-', " "),
        }
    }

    /// Returns the name of its column in CSV files, and how many billionths the unit of that column has.
    pub fn column(&self) -> (String, f64) {
        match self {
            Load => ("invocations_per_s".to_string(), 1e9),
            Throughput => ("operations_per_s".to_string(), 1e9),
            StaleReads => ("stale_share".to_string(), 1e9),
            Latency | Mean | Percentile(_) | LongestOutage | Recovery => {
                (format!("{self}_ms").replace('-', "_"), 1e6)
            }
            Refused | Errors | Unanswered => (format!("{self}_share"), 1e9),
            Messages | Syncs => (format!("{self}_per_operation"), 1e9),
            MessagesOf(kind) => (format!("{kind}_per_operation"), 1e9),
            Conflicts => ("conflicts_per_s".to_string(), 1e9),
            Gauge(name) | Count(name) => (name.clone(), 1e9),
            _ => (self.to_string().replace('-', "_"), 1e9),
        }
    }

    /// Returns the numerator and the denominator of a fraction or a rate. Time is in nanoseconds.
    pub(super) fn terms(&self, run: &Measures) -> Option<(u64, u64)> {
        let Fraction { part, whole } = match self {
            Load => return Some((run.invoked, nanoseconds_of(run.duration))),
            Throughput => return Some((run.completed, nanoseconds_of(run.duration))),
            OperationsServed => run.operations_served,
            TimeServed => run.time_served,
            Refused => run.refused,
            Errors => run.errors,
            Unanswered => run.unanswered,
            StaleReads => run.stale_reads,
            _ => return None,
        };
        Some((part, whole))
    }

    /// Returns the start of each window of a run in which the measure has a value, with that value, and whether it is
    /// [over](crate::observe::metrics::Latency::is_over) that. Latencies are in seconds.
    pub(crate) fn by_window(&self, metrics: &Metrics, end: Time, window: Duration) -> Vec<(Time, f64, bool)> {
        if matches!(self, SmallerSide | LargerSide) {
            let Some((_, sides)) = metrics.each_sides().next() else { return Vec::new() };
            let side = metrics.of_clients(&sides[usize::from(*self == LargerSide)].clients);
            return Availability.by_window(&side, end, window);
        }
        if metrics.operations().is_empty() {
            return Vec::new();
        }

        let of_window = |(index, run): (u32, Measures)| {
            let (value, is_over) = self.of_run(&run)?;
            Some((Time::ZERO + window * index, value, is_over))
        };
        (0..).zip(metrics.measures_by_window(window, end)).filter_map(of_window).collect()
    }

    fn of_run(&self, run: &Measures) -> Option<(f64, bool)> {
        let value = match self {
            Latency => return Measure::P50.of_run(run),
            Percentile(rank) => {
                return run.percentile(rank / 100.0).map(|it| (it.time.as_secs_f64(), it.is_over));
            }
            Availability => run.availability()?,
            Mean => {
                run.latencies.iter().sum::<Duration>().checked_div(run.latencies.len() as u32)?.as_secs_f64()
            }
            _ => {
                let (part, whole) = self.terms(run).filter(|(_, whole)| *whole > 0)?;
                part as f64 * if self.quantity() == "rate" { 1e9 } else { 1.0 } / whole as f64
            }
        };
        Some((value, false))
    }
}

impl fmt::Display for Measure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Parameter(name) => f.write_str(name),
            Percentile(rank) => write!(f, "p{rank}"),
            Gauge(name) => write!(f, "gauge:{name}"),
            Count(name) => write!(f, "count:{name}"),
            MessagesOf(kind) => write!(f, "messages:{kind}"),
            _ => f.write_str(NAMED.iter().find(|(_, named)| named == self).map_or("", |(name, _)| name)),
        }
    }
}

impl From<&str> for Measure {
    fn from(parameter: &str) -> Measure {
        Parameter(parameter.to_string())
    }
}

impl From<Measure> for Vec<Measure> {
    fn from(measure: Measure) -> Vec<Measure> {
        vec![measure]
    }
}
