//! The measures that a sweep states, and how it prints them.

use super::row::{Row, words_of};
use crate::results::operations::{QUEUED, percent, rounded, three_digits};
use netsplit::internal::figures::{Basis, Datum, share_text};
use netsplit::internal::units::TimeUnit;
use netsplit::plot::{Measure, OverSeeds, Runs, Warning};
use std::collections::BTreeSet;
use std::time::Duration;

/// A measure in the terminal, in JSON and in CSV.
pub(super) struct Stated {
    pub(super) label: String,
    pub(super) measure: Measure,
    /// The named duration that it describes in place of the latency.
    pub(super) of: Option<String>,
    /// The seconds to which a printed rate refers, and else 1.
    scale: u64,
    pub(super) topic: Topic,
}

/// Decides whether the brief table has a measure, and where.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Topic {
    /// Only `--verbose` prints it.
    Detail,
    /// It comes first.
    Verdict,
    /// The latency of a queue that includes its waiting. It comes before all other measures.
    Processing,
    /// The two fractions of availability.
    Served,
    Availability,
    Latency,
    Errors,
    Unanswered,
    /// Any other measure, with its [keyword](Topic::keyword).
    Other(&'static str),
}

impl Topic {
    /// Returns a part of the names of the figures that show it.
    pub(super) fn keyword(self) -> Option<&'static str> {
        match self {
            Topic::Detail | Topic::Verdict | Topic::Processing | Topic::Served => None,
            Topic::Availability => Some("availability"),
            Topic::Latency => Some("latency"),
            Topic::Errors => Some("errors"),
            Topic::Unanswered => Some("unanswered"),
            Topic::Other(keyword) => Some(keyword),
        }
    }
}

impl Stated {
    fn new(label: &str, measure: Measure, topic: Topic) -> Stated {
        Stated { label: label.to_string(), scale: 1, measure, of: None, topic }
    }

    /// Gives a rate the unit of time that suits these rows.
    fn per_unit(self, rows: &[Row]) -> Stated {
        let rates = rows.iter().filter_map(|row| self.value(&row.measured.runs));
        let unit = TimeUnit::of_rate(rates.map(OverSeeds::value).fold(0.0, f64::max));
        Stated { label: format!("{} per {}", self.label, unit.name), scale: unit.seconds as u64, ..self }
    }

    /// Formats one of its values.
    pub(super) fn text(&self, value: u64) -> String {
        text_of(&self.measure)(value.saturating_mul(self.scale))
    }

    /// Returns the measures of these rows, in the order of the columns of `sweep.csv`.
    pub(super) fn all(rows: &[Row]) -> Vec<Stated> {
        let words = words_of(rows);
        let new = |measure: Measure, topic| {
            let label = Datum::new(0, measure.clone(), 0).label_in(&words);
            Stated::new(&label, measure, topic)
        };
        let unless_zero = |measure: Measure, topic| {
            let occurs = |row: &Row| row.measured.runs.value(&measure).is_some_and(|it| it.value() > 0.0);
            let topic = if rows.iter().any(occurs) { topic } else { Topic::Detail };
            new(measure, topic)
        };

        let estimate = if is_estimated(rows) { " (estimate)" } else { "" };
        let served = |measure: Measure, topic| {
            let is_processed = measure == Measure::OperationsServed && basis(rows).ends_at_processing;
            let label = if is_processed { "messages processed".to_string() } else { measure.label() };
            Stated::new(&(label + estimate), measure, topic)
        };
        let of_time = if basis(rows).has_closed_loops { Topic::Served } else { Topic::Detail };
        // Most closed forms are about the mean.
        let has_theory = !rows[0].runner.model.theory(&rows[0].runner.scenario).is_empty();
        let mut all = vec![
            new(Measure::Throughput, Topic::Other("throughput")).per_unit(rows),
            new(Measure::Load, Topic::Detail).per_unit(rows),
            new(Measure::Mean, if has_theory { Topic::Latency } else { Topic::Detail }),
            new(Measure::P50, Topic::Latency),
            new(Measure::P90, Topic::Detail),
            new(Measure::P99, Topic::Latency),
            new(Measure::Availability, Topic::Availability),
            new(Measure::SmallerSide, Topic::Availability),
            new(Measure::LargerSide, Topic::Availability),
            new(Measure::StaleReads, Topic::Availability),
            new(Measure::LongestOutage, Topic::Availability),
            served(Measure::TimeServed, of_time),
            served(Measure::OperationsServed, Topic::Served),
            unless_zero(Measure::Refused, Topic::Availability),
            unless_zero(Measure::Errors, Topic::Errors),
            unless_zero(Measure::Unanswered, Topic::Unanswered),
            new(Measure::Recovery, Topic::Detail),
            new(Measure::Messages, Topic::Detail),
            new(Measure::Syncs, Topic::Detail),
        ];
        let durations = BTreeSet::from_iter(rows.iter().flat_map(|row| row.measured.runs.durations()));
        let is_repeated = rows.iter().all(|row| {
            let runs = &row.measured.runs;
            runs.ends_at_processing() || runs.value_of_processing(&Measure::P50).is_none()
        });
        let of_processing = durations.get(QUEUED).into_iter().flat_map(|name| Stated::of_duration(name));
        all.extend(
            of_processing.map(|it| if is_repeated { Stated { topic: Topic::Detail, ..it } } else { it }),
        );
        for name in gauges(rows) {
            let gauge = Measure::Gauge(name.to_string());
            let label = format!("{} (mean)", gauge.label_in(&words));
            all.push(Stated::new(&label, gauge, Topic::Other("gauge")));
        }
        all.extend(
            durations.iter().filter(|name| **name != QUEUED).flat_map(|name| Stated::of_duration(name)),
        );
        all.extend(
            Some(unless_zero(Measure::Conflicts, Topic::Other("conflicts")).per_unit(rows))
                .filter(|it| it.topic != Topic::Detail),
        );
        all
    }

    /// Returns the measures of a named duration.
    fn of_duration(name: &str) -> [Stated; 3] {
        [Measure::Mean, Measure::P50, Measure::P99].map(|measure| {
            let (label, topic) = match (name, &measure) {
                (QUEUED, Measure::Mean) => (format!("{measure} to {name}"), Topic::Detail),
                (QUEUED, _) => (format!("{measure} to {name}"), Topic::Processing),
                (_, Measure::Mean) => (format!("{measure} {name}"), Topic::Other("of = ")),
                _ => (format!("{measure} {name}"), Topic::Detail),
            };
            Stated { of: Some(name.to_string()), ..Stated::new(&label, measure, topic) }
        })
    }

    /// Returns the same in the order of a table.
    pub(super) fn for_readers(rows: &[Row]) -> Vec<Stated> {
        let mut all = Stated::all(rows);

        // The two fractions take the place of `availability`, which is one of them.
        let is_fraction =
            |it: &mut Stated| matches!(it.measure, Measure::TimeServed | Measure::OperationsServed);
        let fractions = Vec::from_iter(all.extract_if(.., is_fraction));
        let place =
            all.iter().position(|it| it.measure == Measure::Availability).expect("it is always stated");
        all.splice(place..=place, fractions);

        all.sort_by_key(|stated| {
            (stated.of.as_deref() != Some(QUEUED), matches!(stated.measure, Measure::Gauge(_)))
        });
        all
    }

    /// Returns what the models of these rows count.
    pub(super) fn counts(rows: &[Row]) -> impl Iterator<Item = Stated> {
        let topic = Topic::Other("counted");
        counted(rows).into_iter().map(move |name| Stated::new(name, Measure::Count(name.clone()), topic))
    }

    pub(super) fn value(&self, runs: &Runs) -> Option<OverSeeds> {
        if runs.operations() == 0 && self.of.is_none() && !matches!(self.measure, Measure::Gauge(_)) {
            None
        } else if let Some(duration) = &self.of {
            runs.value_of(duration, &self.measure)
        } else {
            runs.value(&self.measure)
        }
    }

    /// Returns its name in JSON and CSV, and how many billionths its unit has there.
    pub(super) fn column(&self) -> (String, f64) {
        let (name, unit) = self.measure.column();
        match (&self.measure, &self.of) {
            (Measure::Gauge(_), _) => (name.replace(' ', "_") + "_mean", unit),
            (_, Some(duration)) => (format!("{}_{name}", duration.replace(' ', "_")), unit),
            _ => (name, unit),
        }
    }
}

/// Returns the function that formats the values of a measure.
pub(super) fn text_of(measure: &Measure) -> fn(u64) -> String {
    match measure {
        Measure::Latency
        | Measure::Mean
        | Measure::Percentile(_)
        | Measure::LongestOutage
        | Measure::Recovery => latency,
        Measure::Throughput | Measure::Load | Measure::Conflicts => number,
        Measure::Messages | Measure::MessagesOf(_) | Measure::Syncs => number,
        Measure::Gauge(_) => mean,
        Measure::Count(_) => |billionths| (billionths / 1_000_000_000).to_string(),
        _ => fraction,
    }
}

/// Converts a value to the whole numbers from which tables are printed, so that they have no rounding errors.
pub(super) fn billionths(value: f64) -> u64 {
    (value * 1e9).round() as u64
}

pub(super) fn ok_per_second(row: &Row) -> f64 {
    row.measured.runs.value(&Measure::Throughput).map_or(0.0, OverSeeds::value)
}

pub(super) fn latency(nanoseconds: u64) -> String {
    rounded(Duration::from_nanos(nanoseconds))
}

fn number(billionths: u64) -> String {
    three_digits(billionths as f64 / 1e9)
}

fn fraction(billionths: u64) -> String {
    percent(billionths as f64 / 1e9)
}

/// Formats the mean of a gauge, given in billionths. Small ones keep four decimal places.
fn mean(billionths: u64) -> String {
    match billionths {
        1_000_000_000.. => number(billionths),
        _ => share_text(billionths),
    }
}

/// Returns the names of the gauges of all rows.
pub(super) fn gauges(rows: &[Row]) -> BTreeSet<&str> {
    rows.iter().flat_map(|row| row.measured.runs.gauges()).map(|(name, _)| name).collect()
}

/// Returns the names of all that the models of the rows count.
pub(super) fn counted(rows: &[Row]) -> BTreeSet<&String> {
    rows.iter().flat_map(|row| row.measured.counts.keys()).collect()
}

pub(super) fn basis(rows: &[Row]) -> Basis {
    Basis::of(rows.iter().map(|row| &row.measured.runs))
}

fn is_estimated(rows: &[Row]) -> bool {
    rows.iter().any(|row| row.measured.runs.warnings().contains(&Warning::Estimated))
}

/// Says what availability and latency measure in these rows, if they have operations.
pub(super) fn method(rows: &[Row]) -> Vec<String> {
    let all = || rows.iter().map(|row| &row.measured.runs).filter(|runs| runs.operations() > 0);
    let mut latencies = Vec::from_iter(all().filter_map(Runs::latency_label));
    latencies.sort_unstable();
    latencies.dedup();
    if latencies.is_empty() {
        return Vec::new();
    }

    let basis = basis(rows);
    let answered = if basis.ends_at_processing { "processed" } else { "answered" };
    let mut served =
        basis.with_deadline(if is_estimated(rows) { "any answer, even an error," } else { answered });
    if basis.is_uneven {
        served += ", depending on the row";
    }
    if all().any(|runs| runs.value(&Measure::SmallerSide).is_some()) {
        served += match (basis.has_closed_loops, basis.has_open_loops) {
            (true, true) => "; sides: time with answers in closed loops, else requests",
            (true, false) => "; sides: time with answers",
            (false, _) => "; sides: requests answered",
        };
    }
    let has_two =
        |runs: &Runs| !runs.ends_at_processing() && runs.value_of_processing(&Measure::P50).is_some();
    let other = if all().any(has_two) { "other latencies" } else { "latency" };

    let mut lines = vec![format!("availability: {served}; {other}: {}", latencies.join(", or "))];
    lines.extend(basis.giving_up());
    lines.extend(basis.notes());
    if all().any(Runs::is_lower_bound) {
        lines.push(
            "some operations outlasted the cool-down: they count as unanswered, and the mean latency is a lower bound".to_string(),
        );
    }
    lines
}
