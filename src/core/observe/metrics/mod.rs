//! Metrics of a run: outcomes and latencies of operations, messages and syncs, gauges and faults.
//!
//! Metrics keep every operation instead of a histogram. So percentiles are exact, and plots can use any window.
//! An operation takes about 100 bytes.

mod band;
pub(crate) mod deadline;
mod durations;
pub(crate) mod gauge;
mod indices;
mod kinds;
pub(crate) mod measures;
mod messages;
mod operations;
mod prediction;
mod probe;
pub(crate) mod scheduled;
mod selection;
#[cfg(feature = "plot")]
mod settled;
mod sides;
mod table;
mod timeline;
mod visibility;
mod windows;
mod words;

pub use band::{Band, BandKind, BandTarget};
pub(crate) use deadline::Attempts;
pub use deadline::Deadlines;
pub(crate) use gauge::GAUGE_LABELS;
pub use gauge::{Gauge, Level};
pub use measures::{Fraction, Latency, Measures};
pub(crate) use operations::{Details, Drain};
pub use prediction::Prediction;
pub(crate) use probe::{Answer, Probe};
pub use selection::Limit;
pub use sides::Side;
pub(crate) use timeline::{Cover, Timeline};
pub(crate) use windows::Windows;
pub use words::Words;
#[cfg(feature = "plot")]
pub(crate) use {
    durations::{CONFIRMATION, PROCESSING, settled_lapses, stages},
    gauge::Area,
    visibility::TIME_UNTIL_VISIBLE,
    windows::Counted,
};

use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::{Time, nanoseconds_of};
use crate::faults::fault::{Fault, InForce};
use crate::network::links::Links;
use crate::nodes::client::RequestId;
use crate::nodes::process::{AnyValue, Mark, Outcome};
use crate::nodes::timing::Timing;
use crate::observe::record::{Observer, Record, What};
use crate::observe::staleness::Staleness;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::ops::Range;
use std::time::Duration;

/// An operation of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    /// The client that invoked it.
    pub client: NodeId,
    /// When it was invoked.
    pub invoked: Time,
    /// The time and the outcome, or `None` if it has no outcome.
    pub responded: Option<(Time, Outcome)>,
}

impl Operation {
    /// Returns the latency of the operation, or `None` if it did not succeed.
    #[inline]
    pub fn latency(&self) -> Option<Duration> {
        match self.responded {
            Some((at, Outcome::Ok)) => Some(at - self.invoked),
            _ => None,
        }
    }
}

/// The number of operations by outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Outcomes {
    /// Operations that succeeded in time.
    pub ok: u64,
    /// Operations that succeeded after their [deadline](Metrics::with_deadline), or are open and past it.
    pub late: u64,
    /// Operations that failed.
    pub failed: u64,
    /// Operations whose outcome is unknown.
    pub unknown: u64,
    /// Operations that are open and not past their deadline at the end of the run.
    pub open: u64,
}

impl Outcomes {
    /// Returns the share of operations that succeeded in time, not counting open ones, or `None` if there are none.
    /// Unlike [`Measures::availability`], it misses the outages of closed-loop clients.
    pub fn availability(&self) -> Option<f64> {
        self.share(self.ok)
    }

    /// Returns the share of operations whose outcome is unknown, not counting open ones, or `None` if there are none.
    pub fn unknown_share(&self) -> Option<f64> {
        self.share(self.unknown)
    }

    fn share(&self, count: u64) -> Option<f64> {
        let all = self.ok + self.late + self.failed + self.unknown;
        (all > 0).then(|| count as f64 / all as f64)
    }
}

/// An observer that records the operations of clients, and counts messages and syncs.
#[derive(Clone, Debug, Default)]
pub struct Metrics {
    /// The deadline that was set, where `Duration::MAX` is none.
    deadline: Option<Duration>,
    /// The longest finite timeout that a client has reported.
    longest_timeout: Duration,
    /// The limits that clients have reported.
    pub(crate) attempts: Option<Attempts>,
    /// The end of the warm-up.
    start: Time,
    /// The part of a run of programs between its start-up and the wait for its checks.
    planned: Option<Range<Time>>,
    has_server_calls: bool,
    latency_label: Option<&'static str>,
    ends_at_processing: bool,
    ignores_timeouts: bool,
    /// The time of the last record.
    last: Time,
    /// When a recorded operation last ended or was processed, also in the drain.
    last_outcome: Time,
    pub(crate) drain: Option<Drain>,
    names: Map<NodeId, String>,
    clients: Vec<NodeId>,
    pub(crate) regions: Map<NodeId, String>,
    /// When each node has crashed or paused.
    halts: Map<NodeId, Vec<Time>>,
    operations: Vec<Operation>,
    /// One for each operation.
    details: Vec<Details>,
    indices: indices::Indices,
    /// The invocation that comes next, if it only continues a recorded operation.
    retry: Option<RequestId>,
    /// The number of calls of servers that are left out.
    pub(crate) ignored_calls: u64,
    pub(crate) staleness: Staleness,
    durations: durations::Durations,
    visibility: visibility::Visibility,
    types: kinds::Kinds,
    /// The types that [`of_types`](Self::of_types) has selected.
    pub(crate) selected_types: Option<Vec<String>>,
    pub(crate) limits: Vec<Limit>,
    bands: Vec<Band>,
    /// The times of the faults that a scenario has scheduled, if they are known.
    scheduled: Option<Vec<Time>>,
    leaders: Vec<Band>,
    /// The faults in force, with their indices in `bands`.
    in_force: InForce<usize>,
    /// The partitions, with their indices in `bands`.
    partitions: Vec<(usize, Links)>,
    messages: messages::Messages,
    syncs: u64,
    synced_writes: u64,
    pub(crate) gauges: gauge::Gauges,
    pub(crate) anomaly_gauges: Vec<&'static str>,
    pub(crate) shows_overload: bool,
    /// See [`set_timeline`](scheduled::set_timeline).
    has_timeline: bool,
    /// See [`set_random_failures`](scheduled::set_random_failures).
    can_fail: bool,
    pub(crate) words: Words,
}

impl Metrics {
    /// Leaves the first part of the run out of all totals, but not out of values over time. Set it before the run.
    #[must_use]
    pub fn with_warm_up(mut self, warm_up: Duration) -> Self {
        self.start = Time::ZERO + warm_up;
        self.messages.start = self.start;
        self
    }

    /// Also records the operations of nodes that are not clients. By default, these count only if there are no clients. Set it
    /// before the run.
    #[must_use]
    pub fn with_server_calls(self) -> Self {
        Metrics { has_server_calls: true, ..self }
    }

    /// Says in figures what a latency measures. The default is `request to response`.
    #[must_use]
    pub fn with_latency_label(self, label: &'static str) -> Self {
        Metrics { latency_label: Some(label), ..self }
    }

    /// Ends each [queued](Mark::Queued) operation when it is [processed](Mark::Processed) or rejected, and not at its
    /// response. Set it before the run.
    #[must_use]
    pub fn until_processed(self) -> Self {
        Metrics { ends_at_processing: true, latency_label: Some("publish to processing"), ..self }
    }

    /// Returns whether operations are measured [until they are processed](Self::until_processed).
    pub fn ends_at_processing(&self) -> bool {
        self.ends_at_processing
    }

    /// Names the gauges that count what goes wrong, or the length of a queue. They exist even if no node sets them.
    #[must_use]
    pub fn with_anomaly_gauges(self, anomaly_gauges: Vec<&'static str>) -> Self {
        Metrics { anomaly_gauges, ..self }
    }

    /// Gives figures the words of the model.
    #[must_use]
    pub fn with_words(self, words: Words) -> Self {
        Metrics { words, ..self }
    }

    /// Returns the words of the model.
    pub fn words(&self) -> &Words {
        &self.words
    }

    /// Says whether the run is meant to be overloaded.
    #[must_use]
    pub fn with_overload(self, shows_overload: bool) -> Self {
        Metrics { shows_overload, ..self }
    }

    /// Returns what a latency measures.
    pub fn latency_label(&self) -> &'static str {
        self.latency_label.unwrap_or("request to response")
    }

    /// Returns the end of the warm-up.
    pub fn start(&self) -> Time {
        self.start
    }

    /// Returns the operations that were invoked after the warm-up.
    pub fn measured_operations(&self) -> &[Operation] {
        &self.operations[self.operations.partition_point(|operation| operation.invoked < self.start())..]
    }

    /// Returns the reads that were invoked after the warm-up, and how stale they were.
    pub fn staleness(&self) -> Staleness {
        let mut staleness = self.staleness.clone();
        staleness.retain_reads(|read| read.invoked >= self.start());
        staleness
    }

    /// Returns all operations, in the order of invocation.
    pub fn operations(&self) -> &[Operation] {
        &self.operations
    }

    /// Like [`operations`](Self::operations), but each ends at the response to its client, also in a queue that is
    /// measured [until processing](Self::until_processed).
    pub fn requests(&self) -> impl Iterator<Item = Operation> {
        let request = |(index, operation): (usize, &Operation)| Operation {
            responded: self.response(index),
            ..*operation
        };
        self.operations.iter().enumerate().map(request)
    }

    /// Returns the spans of all faults, in the order in which they began.
    pub fn bands(&self) -> &[Band] {
        &self.bands
    }

    /// Returns when which node led, as far as it was [set](Self::set_leaders).
    pub fn leaders(&self) -> &[Band] {
        &self.leaders
    }

    /// Sets when which node led, for figures. Metrics do not observe the states of nodes, which would take time.
    pub fn set_leaders(&mut self, leaders: Vec<Band>) {
        self.leaders = leaders;
    }

    /// Returns how often a node waited for its writes to become durable.
    pub fn syncs(&self) -> u64 {
        self.syncs
    }

    /// Returns how many writes these syncs waited for.
    pub fn synced_writes(&self) -> u64 {
        self.synced_writes
    }

    /// Returns the [queued](Mark::Queued) operations, including those of the warm-up. Each has the outcome that its
    /// client got, and how often it was [processed](Mark::Processed).
    pub fn queued(&self) -> impl Iterator<Item = (RequestId, Option<Outcome>, u32)> {
        let queued = self.indices.iter().filter(|(_, index)| self.details[*index].is_queued);
        queued.map(|(id, index)| {
            let outcome = self.response(index).map(|(_, outcome)| outcome);
            (id, outcome, self.details[index].times_processed)
        })
    }

    /// Returns all gauges by name and node; see [`Context::gauge`](crate::process::Context::gauge).
    pub fn gauges(&self) -> &BTreeMap<(&'static str, NodeId), Gauge> {
        self.gauges.listed()
    }

    /// Returns the sum of each gauge over all nodes, by name.
    pub fn totals(&self) -> BTreeMap<&'static str, Gauge> {
        self.gauges.totals()
    }

    /// Returns the number of operations with this outcome.
    pub fn count(&self, outcome: Outcome) -> usize {
        let responses = self.measured_operations().iter().filter_map(|operation| operation.responded);
        responses.filter(|(_, ended)| *ended == outcome).count()
    }

    /// Returns the latencies of the operations that succeeded, sorted.
    pub fn latencies(&self) -> Vec<Duration> {
        let latencies = self.measured_operations().iter().filter_map(Operation::latency);
        let mut nanoseconds = Vec::from_iter(latencies.map(nanoseconds_of));
        nanoseconds.sort_unstable();
        nanoseconds.into_iter().map(Duration::from_nanos).collect()
    }

    /// Returns how long the client of an operation waited: until the outcome, or for as long as it was observed.
    pub fn waited(&self, operation: &Operation) -> Duration {
        self.end_of(operation) - operation.invoked
    }

    #[inline]
    fn end_of(&self, operation: &Operation) -> Time {
        operation.responded.map_or(self.observed_until(), |(time, _)| time).max(operation.invoked)
    }

    #[inline]
    fn observed_until(&self) -> Time {
        self.drain.as_ref().map_or(self.last, |drain| drain.until)
    }

    /// Returns the outcomes of all operations after the warm-up.
    pub fn overall(&self) -> Outcomes {
        self.outcomes_of(self.detailed().filter(|(operation, _)| operation.invoked >= self.start))
    }

    /// Returns the time of the last record, or the end that was [set](Self::ended).
    pub fn end(&self) -> Time {
        self.last
    }

    /// Extends the run to `end`, which may be long after the last record, so that open operations can miss
    /// their deadline.
    pub fn ended(&mut self, end: Time) {
        self.last = self.last.max(end);
    }

    /// Returns the names of nodes.
    pub(crate) fn names(&self, nodes: &[NodeId]) -> String {
        nodes.iter().map(|node| self.names[node].as_str()).collect::<Vec<_>>().join(" ")
    }

    fn outcomes_of(&self, operations: impl Iterator<Item = (Operation, Details)>) -> Outcomes {
        self.added_to(Outcomes::default(), operations)
    }

    pub(crate) fn added_to(
        &self,
        mut outcomes: Outcomes,
        operations: impl Iterator<Item = (Operation, Details)>,
    ) -> Outcomes {
        for (operation, details) in operations {
            let count = match operation.responded.map(|(_, outcome)| outcome) {
                Some(Outcome::Failed) => &mut outcomes.failed,
                Some(Outcome::Unknown) => &mut outcomes.unknown,
                Some(Outcome::Ok) | None if self.is_late(&operation, &details) => &mut outcomes.late,
                Some(Outcome::Ok) => &mut outcomes.ok,
                None => &mut outcomes.open,
            };
            *count += 1;
        }
        outcomes
    }

    /// Observes a record without copying it: reading a whole record that was just written field by field stalls the CPU.
    #[inline(always)]
    pub(crate) fn add(&mut self, record: &Record<'_>) {
        let time = record.time;
        let is_running = self.drain.is_none();
        if is_running {
            self.last = self.last.max(time);
        }

        match record.what {
            What::Invoked { client, operation, value } => {
                self.invoke(RequestId { client, operation }, value, record)
            }
            What::Responded { client, operation, outcome, .. } => {
                self.respond(RequestId { client, operation }, outcome, record)
            }
            What::Fault { fault, .. } => self.fault(time, fault),
            What::Added { node, name, client } if is_running => self.add_node(node, name, client),
            What::Gauge { node, name, value } if is_running => self.gauges.set(time, node, name, value),
            What::Sent { address, message } if is_running => self.messages.sent(time, address, message),
            What::Delivered { address, message, .. } if is_running => {
                self.messages.delivered(time, address, message)
            }
            What::Dropped { address, .. } if is_running => self.messages.dropped(time, address),
            What::Duplicated { address } if is_running => self.messages.duplicated(time, address),
            What::Syncing { writes, .. } if is_running && time >= self.start => {
                self.syncs += 1;
                self.synced_writes += writes as u64;
            }
            _ => {}
        }
    }

    #[cold]
    fn add_node(&mut self, node: NodeId, name: &str, is_client: bool) {
        self.names.insert(node, name.to_string());
        if is_client && self.clients.is_empty() && !self.has_server_calls {
            self.forget_server_calls();
        }
        if is_client {
            self.clients.push(node);
        } else {
            self.messages.add(node);
        }
    }

    #[cold]
    fn fault(&mut self, time: Time, fault: &Fault) {
        self.durations.fault(time, fault);
        if self.drain.is_some() {
            return;
        }

        if let Fault::Crash(node) | Fault::Kill(node) | Fault::Pause(node) = fault {
            self.halts.entry(*node).or_default().push(time);
        }
        let begins = self.band(time, fault);
        let ended = self.in_force.happen(fault, self.bands.len());
        if let Some(node) = fault.node() {
            self.messages.set_under_fault(node, self.in_force.of(Some(node)).next().is_some());
        }
        if let Fault::Partition(links) = fault
            && !links.one_way
            && begins.is_some()
        {
            self.partitions.push((self.bands.len(), links.clone()));
        }
        self.bands.extend(begins);
        ended.into_iter().for_each(|band| self.bands[band].to = Some(time));
    }
}

/// Returns an item of a list that grows as needed.
#[inline]
pub(crate) fn slot<T: Default>(list: &mut Vec<T>, index: usize) -> &mut T {
    if index >= list.len() {
        list.resize_with(index + 1, T::default);
    }
    &mut list[index]
}

/// Returns the value at `rank` (0 to 1) of sorted values by the nearest-rank method, or `None` if there are none.
pub fn percentile<T: Copy>(sorted: &[T], rank: f64) -> Option<T> {
    let nearest = nearest_rank(rank, sorted.len() as f64) as usize;
    sorted.get(nearest - 1).or(sorted.last()).copied()
}

/// Returns the place of the percentile at `rank` among `count` sorted values, from one.
pub(crate) fn nearest_rank(rank: f64, count: f64) -> u64 {
    // 99.9 / 100 is slightly above 0.999. Rounding that error up would skip a value.
    (rank * count * (1.0 - 1e-15)).ceil().max(1.0) as u64
}

impl Observer for Metrics {
    fn observe(&mut self, record: Record<'_>) {
        self.add(&record);
    }

    #[inline]
    fn observe_mark(&mut self, time: Time, operation: RequestId, mark: Mark) {
        self.mark(time, operation, mark);
    }

    #[inline]
    fn observe_timing(&mut self, time: Time, node: NodeId, timing: Timing) {
        self.durations.report(time, node, timing);
    }

    #[inline]
    fn observe_fact(&mut self, time: Time, node: NodeId, fact: &dyn AnyValue) {
        if let Some(timeout) = fact.downcast_ref() {
            self.add_timeout(node, timeout);
        } else if let Some(limit) = fact.downcast_ref() {
            self.add_attempt_limit(node, limit);
        } else if let Some(retry) = fact.downcast_ref() {
            self.add_retry(node, retry);
        } else if let Some(report) = fact.downcast_ref() {
            let invoked = |write| Some(self.operations[self.indices.for_change(write)?].invoked);
            for write in self.visibility.report(time, node, report, invoked) {
                self.mark(time, write, Mark::Conflicting);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::time::milliseconds;

    #[test]
    fn a_percentile_is_the_nearest_rank() {
        let sorted = [10, 20, 30, 40];
        assert_eq!(percentile(&sorted, 0.5), Some(20));
        assert_eq!(percentile(&sorted, 0.51), Some(30));
        assert_eq!(percentile(&sorted, 1.0), Some(40));
        assert_eq!(percentile(&sorted, 0.0), Some(10));
        assert_eq!(percentile::<u8>(&[], 0.5), None);
    }

    fn metrics(operations: &[(u64, Option<(u64, Outcome)>)], last: u64) -> Metrics {
        let operation = |&(invoked, responded): &(u64, Option<(u64, Outcome)>)| Operation {
            client: NodeId::new(0),
            invoked: at(invoked),
            responded: responded.map(|(time, outcome)| (at(time), outcome)),
        };
        let details = vec![Details::default(); operations.len()];
        let operations = operations.iter().map(operation).collect();
        Metrics { operations, details, last: at(last), ..Metrics::default() }
    }

    fn at(span: u64) -> Time {
        Time::ZERO + milliseconds(span)
    }

    #[test]
    fn availability_counts_unknown_operations_as_not_available() {
        let ended = |time, outcome| Some((time, outcome));
        let operations =
            [(0, ended(1, Outcome::Ok)), (5, ended(6, Outcome::Unknown)), (25, ended(26, Outcome::Ok))];
        let metrics = metrics(&operations, 30);
        assert_eq!(metrics.overall().availability(), Some(2.0 / 3.0));
        assert_eq!(metrics.overall().unknown_share(), Some(1.0 / 3.0));
        assert_eq!(Metrics::default().overall().availability(), None);
    }

    #[test]
    fn messages_can_be_read_while_the_run_goes_on() {
        let mut metrics = Metrics::default();
        let node = NodeId::new(0);
        metrics.observe(Record { time: at(0), what: What::Added { node, name: "server", client: false } });

        for number in 1..=2 {
            let address = crate::network::Address { from: node, to: node, number };
            metrics.observe(Record { time: at(number), what: What::Sent { address, message: &Some(1) } });
            assert_eq!(metrics.sent_by_kind()["Some"], number);

            let what = What::Delivered { address, copy: false, message: &Some(1) };
            metrics.observe(Record { time: at(number), what });
            assert_eq!(metrics.received().map(|(_, kinds)| kinds["Some"]).sum::<u64>(), number);
        }
    }

    const OPERATIONS: [(u64, Option<(u64, Outcome)>); 6] = [
        (0, Some((1, Outcome::Ok))),
        (5, Some((45, Outcome::Unknown))),
        (6, Some((25, Outcome::Ok))),
        (25, Some((26, Outcome::Failed))),
        (26, None),
        (43, None),
    ];

    /// The operation open since 26 ms is late at the end of the run.
    #[test]
    fn an_operation_that_takes_place_after_its_deadline_is_late_and_so_is_one_that_is_open_for_longer() {
        let metrics = metrics(&OPERATIONS, 50).with_deadline(milliseconds(19));
        let all = Outcomes { ok: 2, late: 1, failed: 1, unknown: 1, open: 1 };
        assert_eq!(metrics.overall(), all);
        assert_eq!(metrics.overall().availability(), Some(0.4));
        let shorter = metrics.with_deadline(milliseconds(18));
        assert_eq!(shorter.overall(), Outcomes { ok: 1, late: 2, ..all });
        assert_eq!(shorter.with_deadline(None).overall(), Outcomes { ok: 2, late: 0, open: 2, ..all });
    }
}
