//! Holds back data that does not fill a segment: Nagle's algorithm (RFC 896), `TCP_CORK` and `MSG_MORE`.

use super::tuning::Tuning;
use std::ops::Range;

#[derive(Clone, Debug, Default)]
pub(super) struct Nagle {
    /// The sequence number up to which data may be sent.
    pub(super) released: u64,
    /// The end of the last short segment. Linux waits only for the ACK of that, and not of full segments.
    short_end: u64,
    /// When corked data leaves anyway.
    pub(super) deadline: Option<u64>,
}

impl Nagle {
    pub(super) fn new(first: u64) -> Nagle {
        Nagle { released: first, short_end: first, deadline: None }
    }

    /// Releases as much of the unacknowledged data `queued` as may leave. A cork that begins now holds until `deadline`.
    pub(super) fn release(&mut self, queued: Range<u64>, tuning: &Tuning, expects_more: bool, deadline: u64) {
        let rest = (queued.end - self.released) % tuning.mss as u64;
        let awaits_ack = tuning.uses_nagle && self.short_end > queued.start;
        if rest == 0 || !(awaits_ack || tuning.is_corked || expects_more) {
            return self.flush(queued.end, tuning);
        }

        self.released = queued.end - rest;
        // Linux has one timer for this and for retransmissions.
        self.deadline = (self.released == queued.start).then(|| self.deadline.unwrap_or(deadline));
    }

    /// Releases all data.
    pub(super) fn flush(&mut self, end: u64, tuning: &Tuning) {
        if !(end - self.released).is_multiple_of(tuning.mss as u64) {
            self.short_end = end;
        }
        (self.released, self.deadline) = (end, None);
    }
}
