//! The quantities that an axis can show, with their names, and their values over the time of a run.

use super::values::{Parse, choice};
use crate::base::time::{Duration, Time, nanoseconds_of};
use crate::observe::metrics::{Metrics, Operation, percentile};
use std::fmt;

/// A quantity on an axis.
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
    /// The fraction of the finished operations that succeeded, within their deadline if they have one.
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
}

use Measure::{Availability, Count, Gauge, LargerSide, Latency, Load, Mean, Parameter, Percentile};
use Measure::{SmallerSide, StaleReads, Throughput};

const NAMED: [(&str, Measure); 11] = [
    ("time", Measure::Time),
    ("load", Load),
    ("throughput", Throughput),
    ("availability", Availability),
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

    /// Returns the name of the quantity. Measures with the same one can share an axis.
    pub(super) fn quantity(&self) -> &'static str {
        match self {
            Measure::Time | Parameter(_) => "",
            Load | Throughput => "rate",
            Availability | SmallerSide | LargerSide | StaleReads => "fraction",
            Latency | Mean | Percentile(_) => "latency",
            Gauge(_) | Measure::Gauges => "gauge",
            Count(_) | Measure::Counts => "count",
        }
    }

    /// Returns its name in a legend.
    pub(super) fn label(&self) -> String {
        match self {
            Gauge(name) | Count(name) => name.clone(),
            Load => "offered load".to_string(),
            _ => self.to_string().replace('-', " "),
        }
    }

    /// Returns the name of its column in CSV files, and how many billionths the unit of that column has.
    pub(super) fn column(&self) -> (String, f64) {
        match self {
            Load => ("invocations_per_s".to_string(), 1e9),
            Throughput => ("operations_per_s".to_string(), 1e9),
            StaleReads => ("stale_share".to_string(), 1e9),
            Latency | Mean | Percentile(_) => (format!("{self}_ms"), 1e6),
            Gauge(name) | Count(name) => (name.clone(), 1e9),
            _ => (self.to_string().replace('-', "_"), 1e9),
        }
    }

    /// Returns the start of each window of a run in which the measure has a value, with that value. Latencies are in seconds.
    pub(super) fn by_window(&self, metrics: &Metrics, window: Duration) -> Vec<(Time, f64)> {
        let start = |operation: &Operation| operation.invoked.as_nanoseconds() / nanoseconds_of(window);
        let of_window = |operations: &[Operation]| {
            let mut latencies: Vec<Duration> = operations.iter().filter_map(Operation::latency).collect();
            latencies.sort_unstable();
            let value = match self {
                Load => operations.len() as f64 / window.as_secs_f64(),
                Percentile(rank) => percentile(&latencies, rank / 100.0)?.as_secs_f64(),
                Mean => latencies.iter().sum::<Duration>().checked_div(latencies.len() as u32)?.as_secs_f64(),
                _ => percentile(&latencies, 0.5)?.as_secs_f64(),
            };
            Some((Time::from_nanoseconds(start(&operations[0]) * nanoseconds_of(window)), value))
        };
        match self {
            Availability => metrics.availability(window),
            Throughput => metrics.throughput(window),
            SmallerSide | LargerSide => metrics.sides().first().map_or(Vec::new(), |(_, sides)| {
                metrics.of_clients(&sides[usize::from(*self == LargerSide)].clients).availability(window)
            }),
            _ => metrics.operations().chunk_by(|a, b| start(a) == start(b)).filter_map(of_window).collect(),
        }
    }
}

impl fmt::Display for Measure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Parameter(name) => f.write_str(name),
            Percentile(rank) => write!(f, "p{rank}"),
            Gauge(name) => write!(f, "gauge:{name}"),
            Count(name) => write!(f, "count:{name}"),
            _ => f.write_str(NAMED.iter().find(|(_, named)| named == self).map_or("", |(name, _)| name)),
        }
    }
}

/// Returns the error for a name that is no measure.
pub(super) fn expected_measure() -> String {
    choice(&[], &NAMED[1..], ", a percentile such as p99, gauge:NAME or count:NAME").err().unwrap_or_default()
}

/// Any name that is no measure is a parameter.
impl Parse for Measure {
    fn parse(texts: &[&str]) -> Result<Measure, String> {
        let text = String::parse(texts)?;
        Ok(match (text.split_once(':'), text.strip_prefix('p').and_then(|rank| rank.parse().ok())) {
            (Some(("gauge", name)), _) => Gauge(name.trim().to_string()),
            (Some(("count", name)), _) => Count(name.trim().to_string()),
            (_, Some(rank)) => Percentile(rank),
            _ => choice(texts, &NAMED, "").unwrap_or(Parameter(text)),
        })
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
