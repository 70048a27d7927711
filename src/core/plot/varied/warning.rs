//! The reasons to distrust the measures of a setting, and which of them apply to a table or to a figure.

use crate::base::time::{Time, format_span};
use crate::measure::pool::Pool;
use crate::measure::quantity::Measure;
use crate::measure::runs::Runs;
use crate::plot::presets::Complete;
use crate::plot::values::{Kind, Names};
use std::fmt;

/// The measures that warnings are about if there is no figure.
const MAIN_MEASURES: [Measure; 4] = [Measure::Mean, Measure::P50, Measure::P99, Measure::Availability];

/// A reason to distrust the measures of a setting.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Warning {
    /// The backlog still grows at the end of the runs, so a longer run would have worse measures.
    Overload,
    /// A longer warm-up would move a measure out of its band, and by more than 5 %.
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
    /// This scheduled fault, such as `crash at 4s`, is over before the warm-up ends.
    HiddenFault(String),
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
            Warning::HiddenFault(_) => "hidden-fault",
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
            Warning::HiddenFault(fault) => {
                return write!(f, "the warm-up hides a fault ({fault}), which ends before the measured time; lower warm_up");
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

impl Runs {
    /// Returns the reasons to distrust the measures. [`Overload`](Warning::Overload) and [`StartBias`](Warning::StartBias) are about
    /// the mean, the median and p99 of latency, and availability. For a queue, they are about both stages.
    pub fn warnings(&self) -> Vec<Warning> {
        let pools = Vec::from_iter([&self.pooled.all].into_iter().chain(self.pooled.other_stage()));
        self.warnings_with(self.unsteadiness(&pools, &MAIN_MEASURES))
    }

    /// Returns the warnings that concern a figure.
    pub(super) fn warnings_for(&self, it: &Complete) -> Vec<Warning> {
        // Values over time depend neither on the warm-up nor on the duration.
        if it.x == Measure::Time && it.kind != Kind::Cdf && it.kind != Kind::Bars {
            let mut warnings = self.warnings_with(None);
            warnings.retain(|warning| !matches!(warning, Warning::HiddenFault(_)));
            return warnings;
        }

        let measures = if it.kind == Kind::Cdf && it.y == [Measure::Latency] {
            vec![Measure::P50, Measure::P90, Measure::P99]
        } else {
            Vec::from_iter(it.y.iter().chain([&it.x]).cloned())
        };
        self.warnings_with(self.unsteadiness(&self.pools_of(it), &measures))
    }

    /// Returns the sums of the groups of operations that a figure shows.
    fn pools_of(&self, it: &Complete) -> Vec<&Pool> {
        let Some((grouping, only)) = it.groups() else { return vec![&self.pooled.all] };
        let is_shown = |name: &str| only.as_ref().is_none_or(|Names(only)| only.iter().any(|it| it == name));
        let groups = self.pooled.divide(grouping).unwrap_or_default();
        groups.into_iter().filter(|group| is_shown(group.name)).map(|group| group.pool).collect()
    }

    /// Returns why one of these measures of one of these sums would move, if any would.
    fn unsteadiness(&self, pools: &[&Pool], measures: &[Measure]) -> Option<Warning> {
        if self.pooled.method.shows_overload {
            return None;
        }

        let random_faults = self.has_random_faults().then_some(self.pooled.faults);
        let has_outages = random_faults.is_some() || self.pooled.has_unscheduled_faults;
        let is_overloaded = |pool: &Pool, measure: &Measure| {
            let is_other_stage = self.pooled.other_stage().is_some_and(|other| std::ptr::eq(other, pool));
            let follows = match measure {
                Measure::Gauge(name) => self.pooled.method.anomaly_gauges.contains(name),
                Measure::Gauges => !self.pooled.method.anomaly_gauges.is_empty(),
                _ => pool.worsens(measure, random_faults),
            };
            follows && self.pooled.trends[usize::from(is_other_stage)].grows(has_outages)
        };

        let mut pairs = pools.iter().flat_map(|pool| measures.iter().map(move |measure| (*pool, measure)));
        if pairs.clone().any(|(pool, measure)| is_overloaded(pool, measure)) {
            Some(Warning::Overload)
        } else if pairs.any(|(pool, measure)| pool.is_biased(measure, random_faults)) {
            Some(Warning::StartBias)
        } else {
            None
        }
    }

    /// Returns `first`, and the warnings that concern all measures.
    fn warnings_with(&self, first: Option<Warning>) -> Vec<Warning> {
        if self.is_unpooled() {
            return vec![Warning::EarlierVersion];
        }

        let pooled = &self.pooled;
        let mut warnings = Vec::from_iter(first);
        if let Some((time, kind)) = &pooled.hidden_fault {
            let fault = format!("{kind} at {}", format_span(*time - Time::ZERO));
            warnings.push(Warning::HiddenFault(fault));
        }
        if pooled.is_estimated {
            warnings.push(Warning::Estimated);
        }
        warnings.extend(pooled.panic.clone().map(Warning::PanicInDrain));
        if (1..pooled.runs).contains(&pooled.runs_by_deadline) {
            warnings.push(Warning::MixedVersions);
        }
        match (pooled.all.whole.invoked, pooled.trends[0].operations, pooled.ignored_calls) {
            (0, 1.., _) => warnings.push(Warning::OnlyWarmUp),
            (0, 0, 1..) => warnings.push(Warning::OnlyServerCalls),
            _ => {}
        }
        warnings
    }
}
