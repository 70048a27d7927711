//! Turns the operations of a run into measures: how each was answered, and for which time it stands.
//!
//! A client that waits invokes nothing, so a count of operations misses outages. Each operation therefore also stands for the time
//! until its client invokes the next one.

use super::operations::{Answer, Probe};
use super::stalls::{self, Stoppages};
use super::{Details, Measures, Metrics, Operation};
use crate::base::node::NodeId;
use crate::base::time::{Duration, Time, nanoseconds_of};
use crate::protocol::process::Outcome;
use std::collections::BTreeMap;
use std::ops::Range;

/// Some operations of a run, in the order of invocation.
pub(crate) struct Timeline {
    pub probes: Vec<Probe>,
    pub end: Time,
    /// Whether any client has a second operation.
    #[cfg_attr(not(feature = "plot"), expect(dead_code))]
    pub has_repeats: bool,
    pub closed_loops: u64,
}

impl Metrics {
    /// Returns all operations of a run that lasts until `end`.
    pub(crate) fn timeline(&self, end: Time) -> Timeline {
        self.timeline_of(self.detailed(), end)
    }

    /// Returns the queued operations, if there are any. They end when they are processed, unless the queue has rejected them.
    pub(super) fn processing(&self, end: Time) -> Option<Timeline> {
        if !self.details.iter().any(|details| details.is_queued) {
            return None;
        }
        let queued = self.detailed().filter(|(_, details)| details.is_queued).map(|(operation, details)| {
            let rejected = operation.responded.filter(|(_, outcome)| *outcome == Outcome::Failed);
            let responded = details.processed.map(|time| (time, Outcome::Ok)).or(rejected);
            (Operation { responded, ..operation }, details)
        });
        Some(self.timeline_of(queued, end))
    }

    pub(crate) fn timeline_of(
        &self,
        operations: impl IntoIterator<Item = (Operation, Details)>,
        end: Time,
    ) -> Timeline {
        let probe = |(operation, details): (Operation, Details)| {
            let (answer, waited) = (self.answer(&operation, &details), self.waited(&operation));
            Probe { operation, details, answer, waited, until: end, is_stalled: false }
        };
        self.timeline_of_probes(operations.into_iter().map(probe).collect(), end)
    }

    fn timeline_of_probes(&self, mut probes: Vec<Probe>, end: Time) -> Timeline {
        let mut clients: BTreeMap<NodeId, Vec<&mut Probe>> = BTreeMap::new();
        for probe in &mut probes {
            clients.entry(probe.operation.client).or_default().push(probe);
        }
        let goes_on =
            |own: &&Vec<&mut Probe>| own.iter().rev().skip(1).any(|it| it.operation.responded.is_some());
        let repeating = clients.values().filter(goes_on);
        let closed_loops = repeating.filter(|own| !own[0].details.is_open_loop).count() as u64;

        // If no client has a second operation, as in Paxos, each stands for the rest of the run.
        let has_repeats = clients.values().any(|own| own.len() > 1);
        if has_repeats {
            let stoppages = Stoppages::of(self.stoppages.iter().map(|index| &self.bands[*index]));
            for (client, own) in &mut clients {
                divide_time(own, self.halts.get(client).map_or(&[], Vec::as_slice));
                stalls::mark(own, &stoppages);
            }
        }
        Timeline { probes, end, has_repeats, closed_loops }
    }

    fn answer(&self, operation: &Operation, details: &Details) -> Answer {
        match operation.responded.map(|(_, outcome)| outcome) {
            Some(Outcome::Failed) if !details.is_refused => Answer::Error,
            Some(Outcome::Unknown) => Answer::Missing,
            _ if self.is_late(operation) => Answer::Missing,
            Some(Outcome::Failed) => Answer::Refused,
            Some(Outcome::Ok) => Answer::Ok,
            None => Answer::Pending,
        }
    }
}

/// Divides the time of a client among its operations. A client that has finished, crashed or paused asks for no service.
fn divide_time(own: &mut [&mut Probe], halts: &[Time]) {
    let mut longest_pause = Duration::ZERO;
    for index in 0..own.len() {
        let invoked = own[index].operation.invoked;
        let ended = own[index].ended();
        let next = own.get(index + 1).map_or(ended + longest_pause, |next| next.operation.invoked);
        longest_pause = longest_pause.max(next.since(ended));

        let halt = halts.get(halts.partition_point(|halt| *halt <= invoked));
        own[index].until = halt.map_or(next, |halt| next.min(*halt));
    }
}

impl Timeline {
    pub fn measures(&self, interval: Range<Time>) -> Measures {
        self.split(interval, Duration::MAX).pop().unwrap_or_default()
    }

    /// Returns the measures of each window of the run. The last one may be shorter.
    pub fn windows(&self, width: Duration) -> Vec<Measures> {
        self.split(Time::ZERO..self.end, width)
    }

    fn split(&self, Range { start, end }: Range<Time>, width: Duration) -> Vec<Measures> {
        let length = nanoseconds_of(end.since(start));
        let width = nanoseconds_of(width.min(end.since(start))).max(1);
        let count = length.div_ceil(width).max(1) as usize;
        let edge =
            |index: usize| start + Duration::from_nanos(width.saturating_mul(index as u64).min(length));
        let index = |time: Time| ((nanoseconds_of(time - start) / width) as usize).min(count - 1);
        // A run includes the events at its last instant.
        let is_inside =
            |time: Time| time >= start && (time < end || count == 1 && time == end && end == self.end);

        let empty = Measures { closed_loops: self.closed_loops, ..Measures::default() };
        let mut windows = Vec::from_iter(
            (0..count).map(|at| Measures { duration: edge(at + 1) - edge(at), ..empty.clone() }),
        );
        let mut outages: BTreeMap<NodeId, Duration> = BTreeMap::new();
        for probe in &self.probes {
            let Operation { client, invoked, responded } = probe.operation;
            if is_inside(invoked) {
                count_operation(&mut windows[index(invoked)], probe);
            }
            if let Some((time, Outcome::Ok)) = responded
                && is_inside(time)
            {
                windows[index(time)].completed += 1;
            }
            if probe.answer == Answer::Pending && !probe.is_stalled || probe.until <= invoked {
                continue;
            }

            let served_from = match probe.is_served() {
                true if probe.is_stalled => probe.ended(),
                true => invoked,
                false => Time::MAX,
            };
            let outage = outages.entry(client).or_default();
            let (mut from, until) = (invoked.max(start), probe.until.min(end));
            while from < until {
                let (window, to) = (&mut windows[index(from)], until.min(edge(index(from) + 1)));
                let is_served = from >= served_from;
                let to = if is_served { to } else { to.min(served_from) };
                *outage = if is_served { Duration::ZERO } else { *outage + (to - from) };
                window.longest_outage = window.longest_outage.max(*outage);
                window.time_served.add(nanoseconds_of(to - from), is_served);
                window.probes += 1;
                from = to;
            }
        }
        windows.iter_mut().for_each(|window| super::sort(&mut window.latencies));
        windows
    }

    /// Returns the time from a fault to the first success of a later operation, or as the error, for how long none came.
    /// Returns `None` if no client asked for anything.
    #[cfg(feature = "plot")]
    pub fn recovery(&self, fault: Time) -> Option<Result<Duration, Duration>> {
        let ended = Probe::ended;
        let (before, after) =
            self.probes.split_at(self.probes.partition_point(|it| it.operation.invoked < fault));
        if after.is_empty() {
            // Clients may have been waiting ever since.
            let last =
                before.iter().filter(|probe| ended(probe) > self.end).max_by_key(|probe| ended(probe))?;
            let waited = ended(last) - fault;
            return Some(last.operation.latency().map(|_| waited).ok_or(waited));
        }

        let mut first = Time::MAX;
        for probe in after {
            if probe.operation.invoked >= first {
                break;
            }
            if probe.operation.latency().is_some() {
                first = first.min(ended(probe));
            }
        }
        Some(if first < Time::MAX { Ok(first - fault) } else { Err(after.iter().map(ended).max()? - fault) })
    }
}

fn count_operation(measures: &mut Measures, probe: &Probe) {
    measures.invoked += 1;
    measures.latencies.extend(probe.operation.latency());
    measures.conflicts += u64::from(probe.details.is_conflicting);
    if probe.details.is_unfinished {
        measures.unfinished += 1;
        measures.unfinished_time += probe.waited;
    }
    if let Some(is_stale) = probe.details.is_stale {
        measures.stale_reads.add(1, is_stale);
    }
    if probe.answer != Answer::Pending {
        measures.operations_served.add(1, probe.is_served());
        measures.refused.add(1, probe.answer == Answer::Refused);
        measures.errors.add(1, probe.answer == Answer::Error);
        measures.unanswered.add(1, probe.answer == Answer::Missing);
    }
}
