//! Finds the operations that waited through an outage, although they may have met their deadline.

use super::operations::Probe;
use super::{Band, percentile};
use crate::base::sort::ColdSort;
use crate::base::time::{Duration, Time, seconds};

/// An operation that meets a fault stalls if it takes this many times the usual p90.
const FACTOR: u64 = 3;
/// While a fault lasts, a shorter wait can be ordinary service, such as that of a quorum that is now further away.
const LONG: Duration = seconds(1);
/// With fewer operations before the first fault, later ones help to define what is usual.
const MIN_SAMPLE: usize = 5;

/// The sorted times at which faults that can stop a service begin, and at which they end.
pub(super) struct Stoppages([Vec<Time>; 2]);

impl Stoppages {
    pub fn of<'b>(bands: impl Iterator<Item = &'b Band>) -> Stoppages {
        let (starts, mut ends): (Vec<Time>, Vec<Time>) =
            bands.map(|band| (band.from, band.to.unwrap_or(Time::MAX))).unzip();
        ends.sort_unstable();
        Stoppages([starts, ends])
    }

    /// Returns how many have begun and how many have ended by `time`.
    fn by(&self, time: Time) -> [usize; 2] {
        self.0.each_ref().map(|times| times.partition_point(|it| *it <= time))
    }
}

/// Marks those of a client's operations that a fault has held up.
pub(super) fn mark(own: &mut [&mut Probe], stoppages: &Stoppages) {
    if stoppages.0[0].is_empty() {
        return;
    }
    own.sort_by_number(|probe| probe.details.kind.into());
    for alike in own.chunk_by_mut(|a, b| a.details.kind == b.details.kind) {
        let Some(usual) = usual_p90(alike, stoppages) else { continue };
        let mut previous = alike[0].invoked;
        for probe in alike {
            let since = std::mem::replace(&mut previous, probe.invoked);
            let ([begun, ended], now) = (stoppages.by(since), stoppages.by(probe.ended));
            let meets_fault = now != [begun, ended] || begun > ended && probe.ended - probe.invoked > LONG;
            probe.is_stalled = meets_fault && probe.waited() > usual.saturating_mul(FACTOR);
        }
    }
}

/// Returns nanoseconds.
fn usual_p90(probes: &[&mut Probe], stoppages: &Stoppages) -> Option<u64> {
    // An outage leaves a backlog, so latencies before the first one are the best guide.
    let before = probes.iter().take_while(|probe| stoppages.by(probe.ended) == [0, 0]);
    let mut usual = Vec::from_iter(before.filter_map(|probe| probe.latency()));
    if usual.len() < MIN_SAMPLE {
        let calm = probes.iter().filter(|it| stoppages.by(it.invoked) == stoppages.by(it.ended));
        usual = calm.filter_map(|probe| probe.latency()).collect();
    }
    usual.sort_unstable();
    percentile(&usual, 0.9)
}
