//! Finds the first success after each fault.

use crate::base::time::Time;
use crate::measure::pool::Recovery;
use crate::observe::metrics::{Band, Probe, slot};
use std::ops::Range;

#[derive(Clone)]
pub(super) struct Recoveries {
    /// The end of the run.
    end: Time,
    /// For each fault, the ends of the operations that were invoked from then up to the next fault.
    ends: Vec<Ends>,
    /// The operation that ends last, if that is in the drain.
    last: Option<Probe>,
}

#[derive(Clone, Copy, Default)]
struct Ends {
    first_success: Option<Time>,
    last: Option<Time>,
}

impl Ends {
    fn merge(&mut self, others: Ends) {
        self.first_success = self.first_success.into_iter().chain(others.first_success).min();
        self.last = self.last.max(others.last);
    }
}

impl Recoveries {
    pub(super) fn new(end: Time) -> Recoveries {
        Recoveries { end, ends: Vec::new(), last: None }
    }

    /// Adds an operation. `faults` has at least those up to its invocation.
    #[inline]
    pub(super) fn add(&mut self, probe: &Probe, faults: &[Band]) {
        if let Some(fault) = faults.partition_point(|band| band.from <= probe.invoked).checked_sub(1) {
            let ends = Ends { first_success: probe.latency().map(|_| probe.ended), last: Some(probe.ended) };
            slot(&mut self.ends, fault).merge(ends);
        }
        if probe.ended > self.end && self.last.as_ref().is_none_or(|last| last.ended <= probe.ended) {
            self.last = Some(probe.clone());
        }
    }

    /// Returns the recovery from each fault in an interval, unless no client asked for anything. Simultaneous faults count once.
    pub(super) fn of_faults(&self, faults: &[Band], interval: &Range<Time>) -> Vec<Recovery> {
        let mut recoveries = Vec::new();
        let mut later = Ends::default();
        for (index, &Band { from, .. }) in faults.iter().enumerate().rev() {
            later.merge(self.ends.get(index).copied().unwrap_or_default());
            let result = match (later.first_success, later.last, &self.last) {
                _ if !interval.contains(&from) => continue,
                (Some(success), ..) => Ok(success - from),
                (None, Some(last), _) => Err(last - from),
                // Clients may have been waiting ever since.
                (None, None, Some(last)) if last.latency().is_some() => Ok(last.ended.since(from)),
                (None, None, Some(last)) => Err(last.ended.since(from)),
                (None, None, None) => continue,
            };
            recoveries.push((from, result));
        }
        recoveries.dedup();
        recoveries
    }
}
