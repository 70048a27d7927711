//! Everything that is added up over the runs of a setting to estimate its measures.

use super::counts::OverSeeds;
use super::pool::Pool;
use super::ratio::Ratio;
use super::trend::Trend;
use crate::base::sorted::Map;
use crate::base::time::{Duration, Time};
use crate::measure::grouping::{Group, Grouping, Groups, LATENCY, SIDES, Stage};
use crate::measure::quantity::Measure;
use crate::observe::metrics::{Attempts, Metrics, stages};

/// How the runs of a setting are measured.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Method {
    pub warm_up: Duration,
    /// From where to where latency is measured.
    pub latency: String,
    /// See [`Metrics::until_processed`].
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "std::ops::Not::not"))]
    pub ends_at_processing: bool,
    /// Whether a queue of engine 10 confirms a message only after it is processed.
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "std::ops::Not::not"))]
    pub latency_includes_processing: bool,
    /// The selected types of operation.
    pub types: Option<Vec<String>>,
    /// The gauges that are zero if no node sets them.
    #[cfg_attr(feature = "data", serde(rename = "prices"))]
    pub anomaly_gauges: Vec<String>,
    /// Whether the runs are meant to have no steady state.
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "std::ops::Not::not"))]
    pub shows_overload: bool,
    /// `None` if all named durations count as in time.
    #[cfg_attr(feature = "data", serde(default))]
    pub deadline_of_durations: Option<Duration>,
}

#[cfg(feature = "data")]
fn read_method<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Method, D::Error> {
    let mut method: Method = serde::Deserialize::deserialize(deserializer)?;
    method.latency_includes_processing |= crate::stored::latency::includes_processing(&method.latency);
    Ok(method)
}

#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Pooled {
    pub runs: u64,
    /// Those that count an operation as served by its deadline alone. In the others, faults also decide that.
    #[cfg_attr(feature = "data", serde(default))]
    pub runs_by_deadline: u64,
    #[cfg_attr(feature = "data", serde(deserialize_with = "read_method"))]
    pub method: Method,
    pub all: Pool,
    pub groups: [Groups; Grouping::ALL.len()],
    pub faults: u64,
    pub messages: Ratio,
    pub syncs: Ratio,
    /// The messages of each kind, in the runs that have any.
    #[cfg_attr(feature = "data", serde(default))]
    pub kinds: Map<String, Ratio>,
    /// One for each of the [`stages`](Self::stages).
    pub trends: [Trend; 2],
    pub ignored_calls: u64,
    /// The measured operations that are served only because a timeout has extended their default deadline.
    #[cfg_attr(feature = "data", serde(default))]
    pub tolerated: u64,
    /// The longest wait that a client has ended before the deadline.
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "Option::is_none"))]
    pub given_up_after: Option<Duration>,
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "Option::is_none"))]
    pub attempts: Option<Attempts>,
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "std::ops::Not::not"))]
    pub is_estimated: bool,
    /// Whether no client has a second operation, as in Paxos.
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "std::ops::Not::not"))]
    pub has_single_operations: bool,
    /// The message of a panic in a drain.
    pub panic: Option<String>,
    /// The time and the kind of the first scheduled fault that is over before the warm-up ends.
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "Option::is_none"))]
    pub hidden_fault: Option<(Time, String)>,
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "std::ops::Not::not"))]
    pub has_unscheduled_faults: bool,
}

impl Pooled {
    /// Returns the sums of a run, without its groups and its trends.
    pub(crate) fn of_run(all: Pool, metrics: &Metrics) -> Pooled {
        let anomaly_gauges = metrics.anomaly_gauges.iter().map(|name| name.to_string()).collect();
        let mut pooled = Pooled {
            runs: 1,
            runs_by_deadline: 1,
            method: Method {
                warm_up: metrics.start() - Time::ZERO,
                latency: metrics.latency_label().to_string(),
                ends_at_processing: metrics.ends_at_processing(),
                latency_includes_processing: false,
                types: metrics.selected_types.clone(),
                anomaly_gauges,
                shows_overload: metrics.shows_overload,
                deadline_of_durations: Some(metrics.deadline_of_durations()),
            },
            attempts: metrics.attempts,
            all,
            faults: metrics.bands().len() as u64,
            ignored_calls: metrics.ignored_calls,
            panic: metrics.drain.as_ref().and_then(|drain| drain.panic.clone()),
            hidden_fault: metrics.hidden_fault().map(|band| (band.from, band.kind.to_string())),
            has_unscheduled_faults: metrics.has_unscheduled_faults(),
            ..Pooled::default()
        };
        // A message does not say which operation it serves.
        if pooled.method.types.is_none() {
            let per_operation = |count: u64| Ratio::of_run(count, pooled.all.whole.invoked);
            pooled.messages = per_operation(metrics.sent());
            pooled.syncs = per_operation(metrics.syncs());
            let kinds = metrics.sent_by_kind().iter();
            pooled.kinds = kinds.map(|(kind, sent)| (kind.clone(), per_operation(*sent))).collect();
        }
        pooled
    }

    pub(crate) fn merge(&mut self, others: &Pooled) {
        if self.runs == 0 {
            return self.clone_from(others);
        }
        self.runs += others.runs;
        self.runs_by_deadline += others.runs_by_deadline;
        for (groups, other_groups) in self.groups.iter_mut().zip(&others.groups) {
            groups.merge(&self.all, other_groups, &others.all);
        }
        self.all.merge(&others.all);
        self.faults += others.faults;
        self.messages.merge(&others.messages);
        self.syncs.merge(&others.syncs);
        others.kinds.iter().for_each(|(kind, sent)| self.kinds.entry(kind.clone()).or_default().merge(sent));
        self.trends.iter_mut().zip(&others.trends).for_each(|(trend, others)| trend.merge(others));
        self.ignored_calls += others.ignored_calls;
        self.tolerated += others.tolerated;
        self.given_up_after = self.given_up_after.max(others.given_up_after);
        self.attempts = Attempts::join(self.attempts, others.attempts);
        self.is_estimated |= others.is_estimated;
        self.has_single_operations &= others.has_single_operations;
        self.panic = self.panic.take().into_iter().chain(others.panic.clone()).min();
        self.hidden_fault = self.hidden_fault.take().into_iter().chain(others.hidden_fault.clone()).min();
        self.has_unscheduled_faults |= others.has_unscheduled_faults;
    }

    /// Returns the stage of a queue that latency measures, and the other one.
    pub(crate) fn stages(&self) -> [&'static str; 2] {
        stages(self.method.ends_at_processing)
    }

    /// Returns the sums of the stage of a queue that latency does not measure.
    pub(crate) fn other_stage(&self) -> Option<&Pool> {
        let [_, other] = self.stages();
        self.durations().get(other)
    }

    /// Returns the trend of some operations or named durations. It is that of their `stage`, unless their own
    /// latency is steady, as that of a class with priority.
    pub(super) fn trend_of(&self, stage: &str, pool: &Pool) -> Trend {
        let [_, other] = self.stages();
        if pool.drift.is_steady() && !std::ptr::eq(pool, &self.all) {
            return Trend::default();
        }
        self.trends[usize::from(stage == other)].clone()
    }

    /// Returns the sums of each named duration.
    pub(crate) fn durations(&self) -> &Groups {
        &self.groups[Grouping::Stage as usize]
    }

    /// Returns the groups of operations, or `None` if there are too many.
    pub(crate) fn divide(&self, grouping: Grouping) -> Option<Vec<Group<'_>>> {
        let stored = &self.groups[grouping as usize];
        let has_all_operations = matches!(stored, Groups::One(_));
        let group = |(name, pool)| Group { grouping, name, pool, has_all_operations };
        let mut groups = Vec::from_iter(stored.each(&self.all)?.into_iter().map(group));

        if grouping == Grouping::Stage && !groups.is_empty() {
            let [main, _] = self.stages();
            let name = if self.other_stage().is_some() { main } else { LATENCY };
            groups.insert(0, Group { grouping, name, pool: &self.all, has_all_operations: true });
        }
        Some(groups)
    }

    /// Returns the sums as if the runs had only the operations of one group.
    pub(super) fn of_group(&self, group: &Group) -> Pooled {
        let mut all = group.pool.clone();
        if group.grouping != Grouping::Side {
            all.spread_over(&self.all);
        }

        let mut method = self.method.clone();
        match group.stage() {
            None | Some(Stage::Latency) => {}
            Some(Stage::Confirmation | Stage::Processing) => {
                method.latency = format!("publish to {}", group.name)
            }
            Some(Stage::NamedDuration) => method.latency.clear(),
        }
        if let Some(stage) = group.stage() {
            method.ends_at_processing &= stage == Stage::Processing;
        }
        if method.latency.is_empty() {
            // A named duration belongs to no type of operation.
            method.types = None;
        }

        let trend = self.trend_of(if group.stage().is_some() { group.name } else { LATENCY }, group.pool);
        let has_clients = !matches!(group.stage(), Some(Stage::Processing | Stage::NamedDuration));
        Pooled {
            runs: self.runs,
            runs_by_deadline: self.runs_by_deadline,
            method,
            all,
            faults: self.faults,
            trends: [trend, Trend::default()],
            has_unscheduled_faults: self.has_unscheduled_faults,
            given_up_after: if has_clients { self.given_up_after } else { None },
            attempts: self.attempts,
            ..Pooled::default()
        }
    }

    /// Returns the sums that a measure is taken from, and which measure of these it is.
    pub(crate) fn source<'m>(&self, measure: &'m Measure) -> Option<(&Pool, &'m Measure)> {
        let side = |place: usize| self.groups[Grouping::Side as usize].get(SIDES[place]);
        match measure {
            Measure::SmallerSide => Some((side(0)?, &Measure::Availability)),
            Measure::LargerSide => Some((side(1)?, &Measure::Availability)),
            _ => Some((&self.all, measure)),
        }
    }

    /// Estimates a measure in billionths.
    pub(crate) fn value(&self, measure: &Measure, has_random_faults: bool) -> Option<OverSeeds> {
        let per_operation = |ratio: Ratio| {
            let slack = ratio.value()?.max(1.0) * self.all.cut_operations() / ratio.whole();
            ratio.estimate(ratio.mean_band(slack), 1e9)
        };
        match self.source(measure)? {
            (_, Measure::Messages) => per_operation(self.messages),
            (_, Measure::MessagesOf(kind)) => {
                per_operation(self.kinds.get(kind).copied().unwrap_or_default().within(self.messages))
            }
            (_, Measure::Syncs) => per_operation(self.syncs),
            (pool, measure) => pool.value(measure, has_random_faults.then_some(self.faults)),
        }
    }
}
