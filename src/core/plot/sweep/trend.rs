//! Tests whether runs are in a steady state. If not, their measures depend on how long they last.

use super::ratio::Ratio;
use crate::base::time::Duration;
use std::fmt;

/// A reason to distrust the measures of a setting.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Warning {
    /// The backlog still grows at the end of the runs.
    Overload,
    /// The first measured operations differ from the last ones.
    StartBias,
    /// A process panicked with this message while open operations were followed.
    PanicInDrain(String),
    /// Only servers have made calls, and these are not measured.
    OnlyServerCalls,
    /// All operations were invoked during the warm-up.
    OnlyWarmUp,
    /// An earlier version saved some of the runs, without the sums for most measures.
    EarlierVersion,
    /// Some operations are [guesses](crate::process::Mark::Estimated).
    Estimated,
    /// An earlier version, which defined availability differently, saved some of the runs.
    MixedVersions,
}

impl Warning {
    /// Returns its name in JSON and CSV.
    pub fn name(&self) -> &'static str {
        match self {
            Warning::Overload => "overload",
            Warning::StartBias => "start-bias",
            Warning::PanicInDrain(_) => "panic-in-drain",
            Warning::OnlyServerCalls => "only-server-calls",
            Warning::OnlyWarmUp => "only-warm-up",
            Warning::EarlierVersion => "earlier-version",
            Warning::Estimated => "estimated",
            Warning::MixedVersions => "mixed-versions",
        }
    }
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Warning::Overload => {
                "overloaded or stuck: the backlog keeps growing, so the results depend on the duration"
            }
            Warning::StartBias => {
                "no steady state: the start of the run biases the results; raise warm_up and duration"
            }
            Warning::OnlyWarmUp => {
                "nothing is measured: all operations began during the warm-up; lower warm_up"
            }
            Warning::PanicInDrain(panic) => {
                return write!(
                    f,
                    "a panic after the end of a run left operations open; a longer duration shows it: {panic}"
                );
            }
            Warning::OnlyServerCalls => {
                "no client has invoked an operation; server_calls measures the calls of other nodes"
            }
            Warning::Estimated => {
                "estimates only: in traffic that is not decoded, such as TLS, an error counts as a success"
            }
            Warning::MixedVersions => {
                "an earlier version, with another definition of availability, saved some of these runs; sweep again"
            }
            Warning::EarlierVersion => {
                "an earlier version saved these runs, so pooled measures are missing; sweep again to get them"
            }
        })
    }
}

/// The normal quantile of a one-sided test at 0.1 %.
const SIGNIFICANT: f64 = 3.09;
/// The same at 1 %, for a test that has further conditions.
const LIKELY: f64 = 2.33;
/// The first and the last of this many equal parts of a run's operations are compared.
const PARTS: usize = 50;
/// A smaller contrast between these parts changes the result by less than about 0.2 %.
const MIN_CONTRAST: f64 = 0.05;
/// Real numbers are added up as multiples of the inverse.
const SCALE: f64 = 1e6;

/// The mean over runs of `(late - early) / (late + early)`. In a steady state it is symmetric around zero, however skewed the
/// values are, so a t-test is valid.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
struct Contrast(Ratio);

impl Contrast {
    fn of_run(early: f64, late: f64) -> Contrast {
        let contrast = if early == late { 0.0 } else { (late - early) / (late + early) };
        Contrast(Ratio::of_run(((1.0 + contrast) * SCALE) as u64, SCALE as u64))
    }

    /// Returns the contrast if it is large enough to matter, and further from zero than the normal quantile `z` allows.
    fn beyond(self, z: f64) -> Option<f64> {
        let (contrast, error) = (self.0.value()? - 1.0, self.0.variance()?.sqrt());
        (self.0.runs() > 2 && contrast.abs() > MIN_CONTRAST.max(self.0.student(z) * error))
            .then_some(contrast)
    }
}

/// A value of the operations at the start of runs, compared with later ones.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
struct Start {
    /// The first part against the last one.
    contrast: Contrast,
    /// The sums over runs of the first part, and of each part of the second half, relative to the run's mean.
    first: u64,
    later: [u64; PARTS / 2],
}

impl Start {
    fn of_run<T>(values: &[T], number: impl Fn(&T) -> f64) -> Start {
        let total: f64 = values.iter().map(&number).sum();
        if values.len() < PARTS / 2 || total == 0.0 {
            return Start::default();
        }
        let count = (values.len() / PARTS).max(4);
        let part = |end: usize| {
            let mean = values[end - count..end].iter().map(&number).sum::<f64>() / count as f64;
            (SCALE * mean * values.len() as f64 / total) as u64
        };
        let (first, later) =
            (part(count), std::array::from_fn(|back| part(values.len() * (PARTS - back) / PARTS)));
        Start { contrast: Contrast::of_run(first as f64, later[0] as f64), first, later }
    }

    fn merge(&mut self, others: &Start) {
        self.contrast.0.merge(&others.contrast.0);
        self.first += others.first;
        self.later.iter_mut().zip(others.later).for_each(|(sum, other)| *sum += other);
    }

    /// A periodic system can begin and end in the same phases under every seed, so the start must also be unlike all later parts.
    fn differs(&self) -> bool {
        let (low, high) =
            self.later.iter().fold((u64::MAX, 0), |(low, high), it| (low.min(*it), high.max(*it)));
        let margin = (high - low) / 4;
        (self.first + margin < low || self.first > high + margin)
            && self.contrast.beyond(SIGNIFICANT).is_some()
    }
}

/// How runs change from their start to their end.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Trend {
    /// The sums of the mean backlog in the last three quarters of a run, and in its last twentieth.
    backlog: [u64; 4],
    pub operations: u64,
    growth: Contrast,
    latency: Start,
    service: Start,
}

impl Trend {
    /// Returns the trend of a run. `latencies` and `served` are in the order of invocation.
    pub fn of_run(backlog: [f64; 4], operations: u64, latencies: &[u64], served: &[bool]) -> Trend {
        Trend {
            backlog: backlog.map(|it| (it * SCALE) as u64),
            operations,
            growth: Contrast::of_run(backlog[0], backlog[2]),
            latency: Start::of_run(latencies, |latency| *latency as f64),
            service: Start::of_run(served, |is_served| f64::from(*is_served)),
        }
    }

    pub fn merge(&mut self, others: &Trend) {
        self.backlog.iter_mut().zip(others.backlog).for_each(|(sum, other)| *sum = sum.saturating_add(other));
        self.operations += others.operations;
        self.growth.0.merge(&others.growth.0);
        self.latency.merge(&others.latency);
        self.service.merge(&others.service);
    }

    /// Returns whether the backlog grows up to the end, without levelling off.
    pub fn is_overloaded(&self) -> bool {
        let [second, third, fourth, last] = self.backlog.map(|sum| sum as f64 / SCALE);
        let is_steep =
            third > 1.1 * second && fourth > 1.3 * second && fourth - second > self.growth.0.runs() as f64;
        let goes_on = fourth - third > (third - second) / 2.0 && last > fourth;
        // At exactly full load, random arrivals and services make a backlog of about the root of their number. This test needs no
        // second seed.
        let exceeds_chance = fourth - second > 2.0 * (self.operations as f64).sqrt();
        is_steep && goes_on && (exceeds_chance || self.growth.beyond(LIKELY).is_some())
    }

    /// Returns whether the start differs from the end. `memory` is the time over which latencies are correlated.
    pub fn is_biased(&self, warm_up: Duration, measured: Duration, memory: Duration) -> bool {
        // Few seeds cannot prove a difference. A hint is enough if the system cannot have forgotten its empty start.
        let remembers = memory > warm_up && memory > measured / 20;
        let fills_up = remembers && self.latency.contrast.beyond(1.0).is_some_and(|contrast| contrast > 0.0);
        fills_up || self.latency.differs() || self.service.differs()
    }
}
