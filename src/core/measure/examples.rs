//! Keeps one example of each kind of operation that the runs of a setting have, so that a figure can lead to a run.
//!
//! Operations are of one kind if they have the same groups, outcome and period, and the same latency within 1 %. The lowest seed
//! wins, so neither the order of the runs nor their number matters.

use super::counts::{coarse, merge_sorted};
use super::levels::Total;
use super::pool::Recovery;
use crate::base::sort::ColdSort;
use crate::base::sorted::Map;
use crate::base::time::{Duration, Time, nanoseconds_of};
use crate::measure::grouping::Grouping;
use std::hash::{Hash, Hasher};

/// Longer runs have several windows in each period.
const MAX_PERIODS: u64 = 200;

/// Returns the length of a period in nanoseconds: a whole number of windows.
pub(crate) fn period(duration: Duration, window: Duration) -> u64 {
    let window = nanoseconds_of(window).max(1);
    nanoseconds_of(duration).div_ceil(window).div_ceil(MAX_PERIODS).max(1) * window
}

/// How an operation has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(crate) enum Ending {
    Ok,
    /// It has succeeded after its deadline, or is a named duration that has not ended.
    Late,
    Refused,
    Error,
    Unanswered,
}

/// The facts about an operation by which measures count it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Facts {
    pub ending: Ending,
    pub is_stale: Option<bool>,
    /// Whether it was invoked in an earlier period, and its client has invoked nothing since.
    pub is_carried: bool,
    /// Whether it ends in the drain, which no trace shows.
    pub is_drained: bool,
    pub is_measured: bool,
    pub is_in_partition: bool,
}

/// The thing that an example shows.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(crate) enum Subject {
    Run,
    /// It has a group for each [`Grouping`], which may be empty.
    Operation(Facts, [String; Grouping::ALL.len()]),
    MissedWrite,
    Recovery,
    Gauge(String),
    Count(String),
}

/// The index of a period, and a rounded value.
pub(super) type Slot = (u64, u64);

/// A time, the index of a client or 0, and a value in billionths. That of an operation is its duration.
pub(crate) type Event = (Time, usize, u64);

/// A seed, an event, and for a stale read the write that it has missed. Parts store many, so the fields have no names.
pub(super) type Sample = (u64, Event, Option<Event>);

/// The examples of one setting.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "data", serde(into = "Stored", from = "Stored"))]
pub struct Examples {
    runs: u64,
    pub(crate) period: u64,
    /// The lists are sorted by their slots.
    pub(crate) samples: Map<Subject, Vec<(Slot, Sample)>>,
}

/// The form of [`Examples`] in files.
type Stored = (u64, u64, Vec<(Subject, Vec<(Slot, Sample)>)>);

impl From<Examples> for Stored {
    fn from(Examples { runs, period, samples }: Examples) -> Stored {
        (runs, period, samples.into_iter().collect())
    }
}

impl From<Stored> for Examples {
    fn from((runs, period, samples): Stored) -> Examples {
        // A subject can occur twice in a file, which may have facts that are ignored here.
        let mut examples = Examples { runs, period, ..Examples::default() };
        samples.into_iter().for_each(|(subject, all)| examples.keep(subject, all));
        examples
    }
}

impl Examples {
    /// Creates an empty collection for runs of this duration, whose figures have this window. Without figures over time, a window
    /// as long as the run saves most of the work.
    pub fn new(duration: Duration, window: Duration) -> Examples {
        Examples { period: period(duration, window), ..Examples::default() }
    }

    /// Returns the number of runs.
    pub fn runs(&self) -> u64 {
        self.runs
    }

    /// Adds the examples of other runs of the same setting. They are dropped if it has runs with another period.
    pub fn merge(&mut self, others: Examples) {
        if self.runs == 0 && others.runs > 0 {
            self.period = others.period;
        } else if self.period != others.period {
            return;
        }
        self.runs += others.runs;
        others.samples.into_iter().for_each(|(subject, samples)| self.keep(subject, samples));
    }

    /// Returns the examples of a run, without those of its operations and gauges.
    pub(super) fn of_run(seed: u64, period: u64, recoveries: &[Recovery]) -> Examples {
        let mut examples = Examples { runs: 1, period, samples: Map::new() };
        examples.keep(Subject::Run, [((0, 0), (seed, (Time::ZERO, 0, 0), None))]);

        let recoveries = recoveries.iter().filter_map(|(fault, took)| {
            let took = nanoseconds_of(took.ok()?);
            Some(((0, coarse(took)), (seed, (*fault, 0, took), None)))
        });
        examples.keep(Subject::Recovery, recoveries);
        examples
    }

    pub(crate) fn keep(&mut self, subject: Subject, samples: impl IntoIterator<Item = (Slot, Sample)>) {
        let mut samples = Vec::from_iter(samples);
        samples.cold_sort_by_key(|(slot, _)| *slot);

        let kept = self.samples.entry(subject).or_default();
        merge_sorted(kept, samples.into_iter(), |best, sample| *best = sample.min(*best));
    }

    /// Adds the counts, and the mean of each gauge in each period. Levels of the same order of magnitude are of one kind.
    pub(super) fn add_levels(&mut self, seed: u64, gauges: &Map<&str, Total>, counts: &[(&str, u64)]) {
        let length = self.period;
        for (name, gauge) in gauges.iter() {
            let means = (0..).zip(gauge.periods.levels()).map(|(period, level)| {
                let from = Time::from_nanoseconds(period * length);
                let mean = (level.mean * 1e9) as u64;
                ((period, magnitude(mean)), (seed, (from, 0, mean), None))
            });
            self.keep(Subject::Gauge(name.to_string()), means);
        }

        for (name, count) in counts {
            // A gauge of the same name says when it happened.
            let rise = gauges.get(name).and_then(|gauge| gauge.rise);
            let count = count.saturating_mul(1_000_000_000);
            let sample = (seed, (rise.unwrap_or(Time::ZERO), 0, count), None);
            self.keep(Subject::Count(name.to_string()), [((0, magnitude(count)), sample)]);
        }
    }
}

/// One word is hashed faster than six. Facts that differ only in other fields are few, and may collide.
impl Hash for Facts {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        let flags = u8::from(self.is_carried) << 1 | u8::from(self.is_measured);
        state.write_u8((self.ending as u8) << 2 | flags);
    }
}

impl Facts {
    /// Returns whether the latencies of its period include it.
    pub(crate) fn has_latency(self) -> bool {
        matches!(self.ending, Ending::Ok | Ending::Late) && !self.is_carried
    }

    pub(crate) fn is_served(self) -> bool {
        matches!(self.ending, Ending::Ok | Ending::Refused)
    }
}

/// Returns the number of bits of a value.
pub(crate) fn magnitude(value: u64) -> u64 {
    (u64::BITS - value.leading_zeros()).into()
}
