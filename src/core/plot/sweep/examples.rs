//! Keeps one example of each kind of operation that the runs of a setting have, so that a figure can lead to a run.
//!
//! Operations are of one kind if they have the same groups, outcome and period, and the same latency within 1 %. The lowest seed
//! wins, so neither the order of the runs nor their number matters.

use super::counts::coarse;
use super::groups::{MAX_GROUPS, SIDES, STAGES};
use crate::base::index::Index;
use crate::base::sorted::Map;
use crate::base::time::{Duration, Time, nanoseconds_of};
use crate::observe::metrics::{Answer, Band, Metrics, Probe, Timeline};
use crate::plot::grouping::Grouping;
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};

/// Longer runs have several windows in each period.
const MAX_PERIODS: u64 = 200;

/// Returns the length of a period in nanoseconds: a whole number of windows.
pub(super) fn period(duration: Duration, window: Duration) -> u64 {
    let window = nanoseconds_of(window).max(1);
    nanoseconds_of(duration).div_ceil(window).div_ceil(MAX_PERIODS).max(1) * window
}

/// How an operation has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(super) enum Ending {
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
pub(super) struct Facts {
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
pub(super) enum Subject {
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
pub(super) type Event = (Time, usize, u64);

/// A seed, an event, and for a stale read the write that it has missed. Parts store many, so the fields have no names.
pub(super) type Sample = (u64, Event, Option<Event>);

/// The examples of one setting.
#[derive(Clone, Debug, Default)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "data", serde(into = "Stored", from = "Stored"))]
pub struct Examples {
    runs: u64,
    pub(super) period: u64,
    pub(super) samples: Map<Subject, BTreeMap<Slot, Sample>>,
}

/// The form of [`Examples`] in files.
type Stored = (u64, u64, Vec<(Subject, Vec<(Slot, Sample)>)>);

impl From<Examples> for Stored {
    fn from(Examples { runs, period, samples }: Examples) -> Stored {
        (runs, period, samples.into_iter().map(|(subject, all)| (subject, Vec::from_iter(all))).collect())
    }
}

impl From<Stored> for Examples {
    fn from((runs, period, samples): Stored) -> Examples {
        // Earlier versions told more subjects apart, so one can occur twice.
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

    /// Adds a run, with what its model counts at the end.
    pub fn add(&mut self, seed: u64, metrics: &Metrics, counts: &[(&str, u64)]) {
        self.runs += 1;
        self.keep(Subject::Run, [((0, 0), (seed, (Time::ZERO, 0, 0), None))]);

        let timeline = metrics.timeline(metrics.end());
        self.add_operations(seed, metrics, &timeline, STAGES[0]);
        for (name, timeline) in metrics.timelines_of_durations(metrics.end()) {
            self.add_operations(seed, metrics, &timeline, name);
        }

        let faults = metrics.bands().iter().map(|band| band.from).filter(|from| *from >= metrics.start());
        let recoveries = faults.filter_map(|fault| {
            let took = nanoseconds_of(timeline.recovery(fault)?.ok()?);
            Some(((0, coarse(took)), (seed, (fault, 0, took), None)))
        });
        self.keep(Subject::Recovery, recoveries);
        self.add_levels(seed, metrics, counts);
    }

    fn keep(&mut self, subject: Subject, samples: impl IntoIterator<Item = (Slot, Sample)>) {
        let kept = self.samples.entry(subject).or_default();
        for (slot, sample) in samples {
            let best = kept.entry(slot).or_insert(sample);
            *best = sample.min(*best);
        }
    }

    fn add_operations(&mut self, seed: u64, metrics: &Metrics, timeline: &Timeline, stage: &str) {
        let (band, sides) = metrics.sides().into_iter().next().unzip();
        let partition = band.map(|band| &metrics.bands()[band]);
        let partition =
            partition.map(|Band { from, to, .. }| *from..to.unwrap_or(Time::MAX)).unwrap_or_default();

        // A long run has many operations of each kind, and only the earliest can be an example.
        let mut earliest: Index<_, &Probe> = Index::default();
        for probe in &timeline.probes {
            let Some(ending) = ending(probe) else { continue };
            let until = probe.until.min(timeline.end);
            let first = probe.invoked.as_nanoseconds() / self.period;
            for period in first.. {
                let at = probe.invoked.max(Time::from_nanoseconds(period * self.period));
                if period > first && at >= until {
                    break;
                }
                let facts = Facts {
                    ending,
                    is_stale: probe.details.is_stale,
                    is_carried: period > first,
                    is_drained: probe.ended > timeline.end,
                    is_measured: at >= metrics.start(),
                    is_in_partition: partition.contains(&at),
                };
                let slot = (period, if facts.has_latency() { coarse(probe.waited()) } else { 0 });
                let best = earliest.entry(((probe.client, probe.details.kind, facts), slot)).or_insert(probe);
                if (probe.invoked, probe.ended) < (best.invoked, best.ended) {
                    *best = probe;
                }
            }
        }

        let mut kinds: BTreeMap<_, Vec<(Slot, Sample)>> = BTreeMap::new();
        for ((kind, slot), probe) in earliest {
            let sample =
                (seed, (probe.invoked, probe.client.index(), probe.waited()), missed(metrics, probe));
            kinds.entry(kind).or_default().push((slot, sample));
        }

        let types = metrics.type_names();
        for ((client, kind, facts), samples) in kinds {
            let side = sides.iter().flatten().position(|side| side.clients.contains(&client));
            let groups = Grouping::ALL.map(|grouping| match grouping {
                Grouping::Region => metrics.regions.get(&client).map_or("no region", String::as_str),
                Grouping::Side => side.map_or("", |side| SIDES[side]),
                Grouping::Operation if types.len() > MAX_GROUPS || !STAGES.contains(&stage) => "",
                Grouping::Operation => types[kind as usize],
                Grouping::Stage => stage,
            });
            self.keep(Subject::Operation(facts, groups.map(str::to_string)), samples);
        }
    }

    /// Adds the counts, and the mean of each gauge in each period. Levels of the same order of magnitude are of one kind.
    fn add_levels(&mut self, seed: u64, metrics: &Metrics, counts: &[(&str, u64)]) {
        let (gauges, length) = (metrics.totals(), self.period);
        for (name, gauge) in &gauges {
            let means = (0..metrics.end().as_nanoseconds().div_ceil(length)).map(|period| {
                let [from, to] = [period, period + 1].map(|edge| Time::from_nanoseconds(edge * length));
                let mean = (gauge.over(from..to.min(metrics.end())).mean * 1e9) as u64;
                ((period, magnitude(mean)), (seed, (from, 0, mean), None))
            });
            self.keep(Subject::Gauge(name.to_string()), means);
        }

        for (name, count) in counts {
            // A gauge of the same name says when it happened.
            let rise = gauges.get(name).and_then(|gauge| gauge.steps().iter().find(|(_, value)| *value > 0));
            let count = count.saturating_mul(1_000_000_000);
            let sample = (seed, (rise.map_or(Time::ZERO, |(at, _)| *at), 0, count), None);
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
    pub fn has_latency(self) -> bool {
        matches!(self.ending, Ending::Ok | Ending::Late) && !self.is_carried
    }

    pub fn is_served(self) -> bool {
        matches!(self.ending, Ending::Ok | Ending::Refused)
    }
}

/// Returns the number of bits of a value.
pub(super) fn magnitude(value: u64) -> u64 {
    (u64::BITS - value.leading_zeros()).into()
}

/// Returns the write that an operation has missed, if it is a stale read.
fn missed(metrics: &Metrics, probe: &Probe) -> Option<Event> {
    if probe.details.is_stale != Some(true) {
        return None;
    }
    let write = metrics.missed_by(probe)?;
    Some((write.invoked, write.client.index(), nanoseconds_of(write.latency()?)))
}

/// Returns `None` for an operation that no measure counts yet.
fn ending(probe: &Probe) -> Option<Ending> {
    Some(match probe.answer {
        Answer::Ok if probe.details.is_unfinished => Ending::Late,
        Answer::Ok => Ending::Ok,
        Answer::Refused => Ending::Refused,
        Answer::Error => Ending::Error,
        Answer::Late if probe.latency().is_some() => Ending::Late,
        Answer::Pending => return None,
        Answer::Late | Answer::Missing => Ending::Unanswered,
    })
}
