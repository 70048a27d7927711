//! Accumulates the facts from which a [`Trend`] tells whether a backlog grows.

use crate::base::time::Time;
use crate::measure::drift::Drift;
use crate::measure::levels::Levels;
use crate::measure::trend::Trend;
use crate::observe::metrics::{Probe, slot};
use std::ops::Range;

/// Returns the last three quarters of a run, and its last twentieth.
pub(super) fn parts(end: Time) -> [Range<Time>; 4] {
    let edge = |twentieths| Time::ZERO + (end - Time::ZERO) / 20 * twentieths;
    [5..10, 10..15, 15..20, 19..20].map(|part| edge(part.start)..edge(part.end))
}

#[derive(Default)]
pub(super) struct Backlog {
    parts: [Part; 4],
    /// For each client, the operations without an outcome that no later one has overtaken. Others are lost rather than waiting.
    waiting: Vec<Vec<Probe>>,
    operations: u64,
    pub has_success: bool,
}

#[derive(Default)]
struct Part {
    interval: Range<Time>,
    /// The nanoseconds for which operations were open.
    open: u128,
    /// The sum of the undelivered messages at each invocation.
    undelivered: u64,
    invocations: u64,
}

impl Backlog {
    pub(super) fn new(end: Time) -> Backlog {
        let parts = parts(end).map(|interval| Part { interval, ..Part::default() });
        Backlog { parts, ..Backlog::default() }
    }

    #[inline]
    pub(super) fn add(&mut self, probe: &Probe) {
        self.operations += 1;
        self.has_success |= probe.latency().is_some();

        let waiting = slot(&mut self.waiting, probe.client.index());
        if probe.outcome.is_none() {
            return waiting.push(probe.clone());
        }
        waiting.clear();
        self.count(probe);
    }

    #[inline]
    fn count(&mut self, probe: &Probe) {
        for part in &mut self.parts {
            let Range { start, end } = part.interval;
            part.open += u128::from(probe.ended.min(end).nanoseconds_since(probe.invoked.max(start)));
            if part.interval.contains(&probe.invoked) {
                part.undelivered += u64::from(probe.details.undelivered);
                part.invocations += 1;
            }
        }
    }

    pub(super) fn finish(mut self, levels: &Levels, drift: Drift) -> Trend {
        std::mem::take(&mut self.waiting).iter().flatten().for_each(|probe| self.count(probe));

        // The backlog is the number of open operations, of undelivered messages or in a queue, whichever is largest: work piles up
        // even if clients give up.
        let mut backlog = self.parts.map(|Part { interval, open, undelivered, invocations }| {
            let open = open as f64 / interval.end.nanoseconds_since(interval.start) as f64;
            open.max(undelivered as f64 / invocations.max(1) as f64)
        });
        for queue in levels.queues() {
            backlog.iter_mut().zip(queue.levels()).for_each(|(mean, level)| *mean = mean.max(level.mean));
        }
        Trend::of_run(backlog, self.operations, drift)
    }
}
