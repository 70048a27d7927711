//! Accumulates the latencies from which a [`Drift`] tells whether a run agrees with itself.

use crate::base::time::Time;
use crate::measure::drift::{Drift, Latencies};
use crate::observe::metrics::Probe;
use std::ops::Range;

/// The successes that were invoked in the first and in the last third of the measured time.
#[derive(Clone)]
pub(super) struct Thirds([(Range<Time>, Latencies); 2]);

impl Thirds {
    pub(super) fn new(&Range { start, end }: &Range<Time>) -> Thirds {
        let third = end.since(start) / 3;
        Thirds(
            [start..start + third, start + 2 * third..end].map(|interval| (interval, Latencies::default())),
        )
    }

    #[inline]
    pub(super) fn add(&mut self, probe: &Probe) {
        let Some(latency) = probe.latency() else { return };
        for (interval, latencies) in &mut self.0 {
            if interval.contains(&probe.invoked) {
                latencies.sum += u128::from(latency);
                latencies.count += 1;
            }
        }
    }

    pub(super) fn drift(&self) -> Drift {
        let [(_, early), (_, late)] = self.0;
        Drift::of_run(early, late)
    }
}
