//! Figures of a sweep: medians over many seeds with 95 % confidence bands, for each setting.
//!
//! | name | shows | needs |
//! |---|---|---|
//! | `latency-cdf` | the distribution of the latencies of all operations | |
//! | `latency-over-time` | the median latency in each window of time | |
//! | `availability` | the share of operations that succeeded, in each window of time | |
//! | `throughput` | the number of operations that succeed per second, in each window of time | |
//! | `gauges-over-time` | the mean of each gauge, summed over all nodes, in each window of time | |
//! | `gauge-against-gauge` | a point for each setting: the mean of one gauge over that of another; drawn only on request | a model with two gauges |
//! | `counted` | bars for each setting: what was [counted](Runs::with_counted) in all runs together; drawn only on request | a model with counts |
//! | `latency-against-load` | p50, p90 and p99 latency over the number of operations invoked per second | one parameter with numeric values |
//! | `throughput-against-load` | operations that succeed per second over those invoked per second | one parameter with numeric values |
//! | `throughput-against-parameter` | operations that succeed per second over the values of the first parameter, with a line for each value of the others; drawn only on request | a parameter |
//! | `availability-against-staleness` | a point for each setting | reads of keys and values |
//! | `availability-against-latency` | a point for each setting; latency is the p99; drawn only on request | |
//! | `heat-map-availability`, `heat-map-latency`, `heat-map-staleness` | a cell for each setting; latency is the p99 | two parameters |
//!
//! The CSV data of a figure has a column for each varied parameter, then the value, then the ends of its confidence
//! band, which are empty for fewer than six seeds. The band is where the median over all possible seeds is
//! expected; it does not show how much single runs differ. Figures over time leave out the windows in which fewer
//! than half of the runs have a value.
//!
//! ```
//! use netsplit::metrics::Metrics;
//! use netsplit::plot::sweep::{self, Key, Runs, SweepData};
//! use netsplit::prelude::*;
//!
//! let key = Key { name: "replicas".to_string(), values: vec!["3".to_string(), "5".to_string()] };
//! let settings: Vec<Runs> = key
//!     .values
//!     .iter()
//!     .map(|value| {
//!         let mut runs = Runs::new(&[value.clone()], seconds(60), Some(seconds(1)));
//!         runs.add(&Metrics::default(), None); // once for each seed, with the metrics of its run
//!         runs
//!     })
//!     .collect();
//! let sweep = SweepData { title: "Replicas", keys: &[key], settings: settings.iter().collect() };
//! let figure = sweep::figure("availability", &sweep)?;
//! assert!(figure.svg.contains("no operations finished"));
//! # Ok::<(), netsplit::plot::PlotError>(())
//! ```

mod compare;
mod counted;
mod counts;
mod data;
mod gauges;
mod over_time;
mod runs;

pub use super::figure::csv_cell;
pub use counts::{Counts, OverSeeds};
pub use counts::{estimate_cells, share_text};
pub use data::{Key, SweepData};
pub use runs::Runs;

use super::axis::{Axis, three_digits};
use super::colour::COLOURS;
use super::figure::{Drawing, Figure, PlotError};
use super::frame::Frame;
use super::operations::{distribution, draw_distribution};
use runs::Measure;
use std::fmt::Write;

#[doc(hidden)]
#[deprecated(note = "use `SweepData`")]
pub type Sweep<'a> = SweepData<'a>;

/// A kind of figure.
struct Kind {
    name: &'static str,
    /// The parameters that the sweep must vary, for error messages.
    needs: &'static str,
    applies: fn(&[Key]) -> bool,
    /// Whether the figure would show anything useful.
    is_useful: fn(&SweepData) -> bool,
    draw: Draw,
}

/// Draws a figure and returns it with its CSV data.
type Draw = fn(&SweepData) -> Result<(Drawing, String), PlotError>;

const KINDS: [Kind; 15] = [
    over_any("latency-cdf", has_few_settings, latency_cdf),
    over_any("latency-over-time", has_few_settings, |sweep| over_time::by_window(sweep, Measure::Latency)),
    over_any("availability", has_few_settings, |sweep| over_time::by_window(sweep, Measure::Availability)),
    over_any("throughput", has_few_settings, |sweep| over_time::by_window(sweep, Measure::Throughput)),
    over_any("gauges-over-time", gauges::are_few, gauges::gauges_over_time),
    over_any("gauge-against-gauge", |_| false, gauges::gauge_against_gauge),
    over_any("counted", |_| false, counted::counted),
    over_load("latency-against-load", compare::latency_against_load),
    over_load("throughput-against-load", compare::throughput_against_load),
    Kind {
        name: "throughput-against-parameter",
        needs: "a varied key",
        applies: |keys| !keys.is_empty(),
        is_useful: |_| false,
        draw: compare::throughput_against_parameter,
    },
    over_any("availability-against-staleness", has_reads, compare::availability_against_staleness),
    over_any("availability-against-latency", |_| false, compare::availability_against_latency),
    over_two_keys(
        "heat-map-availability",
        |_| true,
        |sweep| compare::heat_map(sweep, &compare::AVAILABILITY),
    ),
    over_two_keys("heat-map-latency", |_| true, |sweep| compare::heat_map(sweep, &compare::LATENCY)),
    over_two_keys("heat-map-staleness", has_reads, |sweep| compare::heat_map(sweep, &compare::STALENESS)),
];

const fn over_any(name: &'static str, is_useful: fn(&SweepData) -> bool, draw: Draw) -> Kind {
    Kind { name, needs: "a sweep", applies: |_| true, is_useful, draw }
}

const fn over_load(name: &'static str, draw: Draw) -> Kind {
    Kind {
        name,
        needs: "one varied key, whose values are numbers, durations or distributions",
        applies: |keys| matches!(keys, [key] if key.values.iter().all(|value| is_quantity(value))),
        is_useful: compare::loads_differ,
        draw,
    }
}

const fn over_two_keys(name: &'static str, is_useful: fn(&SweepData) -> bool, draw: Draw) -> Kind {
    Kind { name, needs: "two varied keys", applies: |keys| keys.len() == 2, is_useful, draw }
}

/// Returns whether each setting gets a clearly different colour.
fn has_few_settings(sweep: &SweepData) -> bool {
    sweep.settings.len() <= COLOURS
}

fn has_reads(sweep: &SweepData) -> bool {
    sweep.settings.iter().any(|runs| runs.stale().is_some())
}

/// Returns whether a value is a number, a time span or a distribution, rather than a name.
fn is_quantity(value: &str) -> bool {
    value.trim_start_matches('"').starts_with(|c: char| c.is_ascii_digit() || "{.".contains(c))
}

/// Returns the names that [`figure`] accepts.
pub fn names() -> Vec<&'static str> {
    KINDS.iter().map(|kind| kind.name).collect()
}

/// Checks that the figure called `name` can show a sweep over `keys`.
///
/// # Errors
/// If `name` is unknown, or the figure needs other parameters.
pub fn applies(name: &str, keys: &[Key]) -> Result<(), PlotError> {
    kind(name, keys).map(|_| ())
}

/// Returns the names of the figures that are useful for `sweep`.
pub fn suitable(sweep: &SweepData) -> Vec<&'static str> {
    let suits = |kind: &&Kind| (kind.applies)(sweep.keys) && (kind.is_useful)(sweep);
    KINDS.iter().filter(suits).map(|kind| kind.name).collect()
}

/// Draws the figure called `name`, one of [`names`].
///
/// # Errors
/// If `name` is unknown, the figure does not [apply](applies) to the sweep, or drawing fails.
pub fn figure(name: &str, sweep: &SweepData) -> Result<Figure, PlotError> {
    let kind = kind(name, sweep.keys)?;
    let (drawing, csv) = (kind.draw)(sweep)?;
    Ok(Figure::new(kind.name, drawing, csv))
}

fn kind(name: &str, keys: &[Key]) -> Result<&'static Kind, PlotError> {
    let unknown = || PlotError::UnknownName { name: name.to_string(), known: names() };
    let kind = KINDS.iter().find(|kind| kind.name == name).ok_or_else(unknown)?;
    match (kind.applies)(keys) {
        true => Ok(kind),
        false => Err(PlotError::NotApplicable { name: kind.name, needs: kind.needs }),
    }
}

/// Draws the distribution of the latencies of all seeds together, rounded to four digits.
fn latency_cdf(sweep: &SweepData) -> Result<(Drawing, String), PlotError> {
    let mut csv = sweep.csv_header("latency_ms,share");
    let mut curves = Vec::new();
    for runs in &sweep.settings {
        let latencies = runs.latencies();
        curves.push(distribution(latencies.iter(), runs.operations(), |latency_ms, share| {
            let _ = writeln!(csv, "{}{latency_ms},{share}", runs.csv_values());
        }));
    }
    let is_single = sweep.keys.is_empty();
    let caption = |runs: &Runs| match (runs.latency(0.5), runs.latency(0.99)) {
        _ if is_single => {
            format!("{} successful operations of {}", runs.latencies().total(), sweep.seeds())
        }
        (Some(p50), Some(p99)) => {
            format!("{}: p50 {}, p99 {}", sweep.label(runs), three_digits(p50), three_digits(p99))
        }
        _ => format!("{}: {}", sweep.label(runs), runs.why_no_latency()),
    };
    let latencies = || curves.iter().flatten().map(|(latency, _)| *latency as u64);
    // Percentiles are labelled only for a single setting; the last label needs room.
    let x = Axis::latency(latencies(), if is_single { 0.2 } else { 0.05 });
    let frame = Frame {
        legend: sweep.legend(|_, runs| caption(runs)),
        placeholder: sweep.placeholder(latencies().next().is_none()),
        ..sweep.frame(x, Axis::share("cumulative fraction of operations"))
    };
    let drawing = frame.draw(&|plot| {
        curves.iter().enumerate().try_for_each(|(index, curve)| {
            let at_rank = |rank| sweep.settings[index].latency(rank).filter(|_| is_single);
            draw_distribution(plot, sweep.colour(index), curve, at_rank)
        })
    })?;
    Ok((drawing, csv))
}
