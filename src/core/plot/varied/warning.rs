//! The reasons to distrust the measures of a setting, and which of them apply to a table or to a figure.

use crate::base::time::{Time, format_span};
use crate::measure::quantity::Measure;
use crate::measure::runs::Runs;
use crate::measure::trend::Unsettled;
use crate::plot::presets::Complete;
use crate::plot::values::{Kind, Names};
use std::fmt;

/// A reason to distrust the measures of a setting.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Warning {
    /// The backlog still grows at the end of the runs, so a longer run would have worse measures.
    Overload,
    /// The latency still changes at the end of the runs, so longer runs would have other measures.
    NotSettled,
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
            Warning::NotSettled => "not-settled",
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
            Warning::Overload => "not settled: overloaded or stuck, so the backlog keeps growing",
            Warning::NotSettled => "not settled: the latency keeps changing",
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
    /// Returns the reasons to distrust the measures. For a queue, they are about both stages.
    pub fn warnings(&self) -> Vec<Warning> {
        self.warnings_with(self.pooled.trends.iter().find_map(|trend| self.unsettled(trend)))
    }

    /// Returns the warnings that concern a figure.
    pub(super) fn warnings_for(&self, it: &Complete) -> Vec<Warning> {
        // Values over time depend neither on the warm-up nor on the duration.
        if it.x == Measure::Time && it.kind != Kind::Cdf && it.kind != Kind::Bars {
            let mut warnings = self.warnings_with(None);
            warnings.retain(|warning| !matches!(warning, Warning::HiddenFault(_)));
            return warnings;
        }

        let gauges = Vec::from_iter(self.gauges().map(|(name, _)| Measure::Gauge(name.to_string())));
        let gauges = if it.y.contains(&Measure::Gauges) { &gauges[..] } else { &[] };
        let unsettled =
            |runs: &Runs| it.y.iter().chain([&it.x]).chain(gauges).find_map(|it| runs.unsettled_in(it));
        let Some((grouping, only)) = it.groups() else { return self.warnings_with(unsettled(self)) };

        let is_shown = |group: &&Runs| {
            only.as_ref()
                .is_none_or(|Names(only)| group.values.last().is_some_and(|name| only.contains(name)))
        };
        let groups = self.groups(grouping).unwrap_or_default();
        self.warnings_with(groups.iter().filter(is_shown).find_map(unsettled))
    }

    /// Returns the warning for runs that are `unsettled`, and those that concern all measures.
    fn warnings_with(&self, unsettled: Option<Unsettled>) -> Vec<Warning> {
        if self.is_unpooled() {
            return vec![Warning::EarlierVersion];
        }

        let pooled = &self.pooled;
        let mut warnings = match unsettled {
            None => Vec::new(),
            Some(Unsettled::Overloaded) => vec![Warning::Overload],
            Some(Unsettled::Rising | Unsettled::Falling) => vec![Warning::NotSettled],
        };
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
