//! The retransmission timeout, after RFC 6298.

use netsplit::prelude::*;
use netsplit::simulation::time::Time;
use std::time::Duration;

/// The granularity G of the clock.
const GRANULARITY: Duration = milliseconds(1);

/// The timeout before the first measurement (2.1).
const INITIAL: Duration = seconds(1);

/// The timeout for the first data if SYN was repeated (5.7).
const AFTER_LOST_SYN: Duration = seconds(3);

/// The longest timeout (2.5).
const MAXIMUM: Duration = seconds(60);

/// Computes the retransmission timeout RTO from measured round trips.
#[derive(Clone, Debug, Hash)]
pub struct Timeout {
    rto: Duration,
    minimum: Duration,
    /// The smoothed round-trip time SRTT and its variation RTTVAR.
    smoothed: Option<(Duration, Duration)>,
    /// The segment whose round trip is being measured, and when it was sent.
    timed: Option<(u64, Time)>,
    /// How often it has expired since the last acknowledgement.
    repetitions: u32,
}

impl Timeout {
    /// Creates a timeout that is never shorter than `minimum`. The RFC recommends one second (2.4).
    pub fn new(minimum: Duration) -> Timeout {
        Timeout { rto: INITIAL.max(minimum), minimum, smoothed: None, timed: None, repetitions: 0 }
    }

    /// Returns the current timeout.
    pub fn rto(&self) -> Duration {
        self.rto
    }

    /// Returns how often it has expired since the last acknowledgement.
    pub fn repetitions(&self) -> u32 {
        self.repetitions
    }

    /// A segment is sent. One round trip is measured at a time, and none after a repetition: nobody knows which of the
    /// two segments an acknowledgement is for (3, Karn's algorithm).
    pub fn on_sent(&mut self, seq: u64, is_repeated: bool, now: Time) {
        self.timed = match self.timed {
            _ if is_repeated => None,
            None => Some((seq, now)),
            timed => timed,
        };
    }

    /// All segments below `ack` are acknowledged.
    pub fn on_ack(&mut self, ack: u64, now: Time) {
        self.repetitions = 0;
        if let Some((_, sent)) = self.timed.take_if(|(seq, _)| *seq < ack) {
            self.measure(now.since(sent));
        }
    }

    /// The connection is established. If SYN was repeated, nothing is measured yet, and the timeout may have become long.
    pub fn on_established(&mut self) {
        if self.smoothed.is_none() {
            self.rto = AFTER_LOST_SYN;
        }
    }

    /// Computes the timeout from a new measurement R (2.2 and 2.3).
    fn measure(&mut self, r: Duration) {
        let (srtt, rttvar) = match self.smoothed {
            None => (r, r / 2),
            Some((srtt, rttvar)) => (srtt * 7 / 8 + r / 8, rttvar * 3 / 4 + srtt.abs_diff(r) / 4),
        };
        self.smoothed = Some((srtt, rttvar));
        self.rto = (srtt + GRANULARITY.max(rttvar * 4)).clamp(self.minimum, MAXIMUM);
    }

    /// The timeout has expired: the next one is twice as long (5.5).
    pub fn back_off(&mut self) {
        self.rto = (self.rto * 2).min(MAXIMUM);
        self.repetitions += 1;
    }
}
