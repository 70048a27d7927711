//! Turns the operations of a run into measures: how each was answered, and for which time it stands.
//!
//! A client that waits invokes nothing, so a count of operations misses outages. Each operation therefore also stands for the time
//! until its client invokes the next one.

use super::operations::{Answer, Probe};
use super::{Details, Fraction, Measures, Metrics, Operation, slot};
use crate::base::time::{Duration, Time, nanoseconds_of};
use crate::protocol::process::Outcome;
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
            let responded =
                (details.times_processed > 0).then_some((details.processed, Outcome::Ok)).or(rejected);
            (Operation { responded, ..operation }, details)
        });
        Some(self.timeline_of(queued, end))
    }

    pub(crate) fn timeline_of(
        &self,
        operations: impl IntoIterator<Item = (Operation, Details)>,
        end: Time,
    ) -> Timeline {
        let probe = |(operation, mut details): (Operation, Details)| {
            // A client that has crashed or paused asks for no service.
            let halt = self.next_halt(&operation);
            details.is_unfinished = halt.is_none() && self.is_given_up(&operation);
            Probe {
                client: operation.client,
                invoked: operation.invoked,
                ended: self.end_of(&operation),
                outcome: operation.responded.map(|(_, outcome)| outcome),
                details,
                answer: self.answer(&operation, &details),
                until: halt.unwrap_or(Time::MAX),
            }
        };
        self.timeline_of_probes(operations.into_iter().map(probe).collect(), end)
    }

    fn timeline_of_probes(&self, mut probes: Vec<Probe>, end: Time) -> Timeline {
        // The operations of each node, at its index.
        let mut clients: Vec<Vec<&mut Probe>> = Vec::new();
        for probe in &mut probes {
            slot(&mut clients, probe.client.index()).push(probe);
        }
        clients.retain(|own| !own.is_empty());
        let goes_on = |own: &&Vec<&mut Probe>| own.iter().rev().skip(1).any(|it| it.outcome.is_some());
        let repeating = clients.iter().filter(goes_on);
        let closed_loops = repeating.filter(|own| !own[0].details.is_open_loop).count() as u64;

        // If no client has a second operation, as in Paxos, each stands for the rest of the run.
        let has_repeats = clients.iter().any(|own| own.len() > 1);
        if has_repeats {
            clients.iter_mut().for_each(|own| divide_time(own));
        }
        Timeline { probes, end, has_repeats, closed_loops }
    }

    #[inline]
    fn answer(&self, operation: &Operation, details: &Details) -> Answer {
        match operation.responded.map(|(_, outcome)| outcome) {
            Some(Outcome::Failed) if !details.is_refused => Answer::Error,
            Some(Outcome::Unknown) => Answer::Missing,
            None if self.is_late(operation, details) => Answer::Missing,
            Some(_) if self.is_late(operation, details) => Answer::Late,
            Some(Outcome::Failed) => Answer::Refused,
            Some(Outcome::Ok) => Answer::Ok,
            None => Answer::Pending,
        }
    }
}

/// Divides the time of a client among its operations. After the last one, it has finished once its longest pause is over.
fn divide_time(own: &mut [&mut Probe]) {
    let mut longest_pause = 0;
    for index in 0..own.len() {
        let ended = own[index].ended;
        let next = own.get(index + 1).map_or_else(|| ended.after(longest_pause), |next| next.invoked);
        longest_pause = longest_pause.max(next.nanoseconds_since(ended));
        own[index].until = own[index].until.min(next);
    }
}

/// The measures of an interval. Latencies and outages are in nanoseconds, since converting each to a `Duration` takes long.
#[derive(Clone, Default)]
pub(crate) struct Counted {
    /// They lack `latencies`, `longest_outage` and `time_served`.
    pub measures: Measures,
    /// Sorted.
    pub latencies: Vec<u64>,
    pub longest_outage: u64,
    /// The time in which clients were served, and all their time. With many clients, years exceed 64 bits.
    time: [u128; 2],
}

impl Counted {
    /// Returns the time served in a unit of so many nanoseconds, or in a longer one if it would not fit.
    pub fn time_served(&self, unit: u128) -> Fraction {
        let unit = unit.max(self.time[1].div_ceil(u64::MAX.into()));
        let [part, whole] = self.time.map(|time| (time / unit) as u64);
        Fraction { part, whole }
    }

    fn into_measures(self) -> Measures {
        Measures {
            time_served: self.time_served(1),
            latencies: self.latencies.into_iter().map(Duration::from_nanos).collect(),
            longest_outage: Duration::from_nanos(self.longest_outage),
            ..self.measures
        }
    }

    #[inline]
    fn add_operation(&mut self, probe: &Probe) {
        let measures = &mut self.measures;
        measures.invoked += 1;
        if let Some(latency) = probe.latency() {
            self.latencies.push(latency);
        }
        measures.conflicts += u64::from(probe.details.is_conflicting);
        if probe.details.is_unfinished {
            measures.unfinished += 1;
            measures.unfinished_time += Duration::from_nanos(probe.waited());
        }
        if let Some(is_stale) = probe.details.is_stale {
            measures.stale_reads.add(is_stale);
        }
        if probe.answer != Answer::Pending {
            measures.operations_served.add(probe.is_served());
            measures.refused.add(probe.answer == Answer::Refused);
            measures.errors.add(probe.answer == Answer::Error);
            measures.unanswered.add(matches!(probe.answer, Answer::Late | Answer::Missing));
        }
        if probe.is_served() || probe.answer == Answer::Late {
            measures.late_answers.add(probe.answer == Answer::Late);
        }
    }
}

impl Timeline {
    pub fn measures(&self, interval: Range<Time>) -> Measures {
        self.count(interval).into_measures()
    }

    /// Returns the measures of each window of the run. The last one may be shorter.
    pub fn windows(&self, width: Duration) -> Vec<Measures> {
        self.count_windows(width).into_iter().map(Counted::into_measures).collect()
    }

    pub fn count(&self, interval: Range<Time>) -> Counted {
        self.split(interval, Duration::MAX).pop().unwrap_or_default()
    }

    pub fn count_windows(&self, width: Duration) -> Vec<Counted> {
        self.split(Time::ZERO..self.end, width)
    }

    fn split(&self, Range { start, end }: Range<Time>, width: Duration) -> Vec<Counted> {
        let length = end.nanoseconds_since(start);
        let width = nanoseconds_of(width.min(end.since(start))).max(1);
        let count = length.div_ceil(width).max(1) as usize;
        let edge = |index: usize| start.after(width.saturating_mul(index as u64).min(length));
        // A run includes the events at its last instant.
        let is_inside =
            |time: Time| time >= start && (time < end || count == 1 && time == end && end == self.end);

        // Most times are in the same window as the one before, which saves a division.
        let mut latest = (0, start..edge(1));
        let mut locate = |time: Time| {
            if !latest.1.contains(&time) {
                let index = ((time.nanoseconds_since(start) / width) as usize).min(count - 1);
                latest = (index, edge(index)..edge(index + 1));
            }
            (latest.0, latest.1.end)
        };

        let mut windows = vec![Counted::default(); count];
        for (index, window) in windows.iter_mut().enumerate() {
            window.measures.duration = edge(index + 1) - edge(index);
            window.measures.closed_loops = self.closed_loops;
        }
        // For how long each node has not been served, at its index.
        let mut outages: Vec<u64> = Vec::new();
        for probe in &self.probes {
            if is_inside(probe.invoked) {
                windows[locate(probe.invoked).0].add_operation(probe);
            }
            if probe.outcome == Some(Outcome::Ok) && is_inside(probe.ended) {
                windows[locate(probe.ended).0].measures.completed += 1;
            }
            if probe.answer == Answer::Pending || probe.until <= probe.invoked {
                continue;
            }

            let is_served = probe.is_served();
            let outage = slot(&mut outages, probe.client.index());
            let until = probe.until.min(end);
            let mut from = probe.invoked.max(start);
            while from < until {
                let (index, end_of_window) = locate(from);
                let to = until.min(end_of_window);
                *outage = if is_served { 0 } else { *outage + to.nanoseconds_since(from) };

                let window = &mut windows[index];
                window.longest_outage = window.longest_outage.max(*outage);
                let time = u128::from(to.nanoseconds_since(from));
                window.time[0] += if is_served { time } else { 0 };
                window.time[1] += time;
                window.measures.probes += 1;
                from = to;
            }
        }
        windows.iter_mut().for_each(|window| window.latencies.sort_unstable());
        windows
    }

    /// Returns the time from a fault to the first success of a later operation, or as the error, for how long none came.
    /// Returns `None` if no client asked for anything.
    #[cfg(feature = "plot")]
    pub fn recovery(&self, fault: Time) -> Option<Result<Duration, Duration>> {
        let (before, after) = self.probes.split_at(self.probes.partition_point(|it| it.invoked < fault));
        if after.is_empty() {
            // Clients may have been waiting ever since.
            let last =
                before.iter().filter(|probe| probe.ended > self.end).max_by_key(|probe| probe.ended)?;
            let waited = last.ended - fault;
            return Some(last.latency().map(|_| waited).ok_or(waited));
        }

        let mut first = Time::MAX;
        for probe in after {
            if probe.invoked >= first {
                break;
            }
            if probe.latency().is_some() {
                first = first.min(probe.ended);
            }
        }
        Some(if first < Time::MAX {
            Ok(first - fault)
        } else {
            Err(after.iter().map(|probe| probe.ended).max()? - fault)
        })
    }
}
