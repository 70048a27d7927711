//! Decides when received data is acknowledged.
//!
//! Linux delays ACKs while a connection is interactive ("pingpong"), so that they can go with the reply. In other connections, it delays
//! some until the program has read the data, which is not simulated.

use crate::SECOND;

const DELAY: u64 = SECOND / 25;
/// The delay of the handshake's last ACK, if the program has asked for one.
const HANDSHAKE_DELAY: u64 = SECOND / 5;
/// The peer's segments count as full from this size on, until it has sent a larger one.
const DEFAULT_MSS: usize = 536;

#[derive(Clone, Debug, Default)]
pub(super) struct Acks {
    /// The program has sent data soon after it received some. `TCP_QUICKACK` is the opposite.
    pub(super) is_interactive: bool,
    is_urgent: bool,
    pub(super) delayed_until: Option<u64>,
    last_data: Option<u64>,
    largest_segment: usize,
    /// The bytes and the segments that wait for an ACK.
    bytes: usize,
    segments: usize,
}

impl Acks {
    /// Returns whether an ACK must be sent now.
    pub(super) fn is_due(&self) -> bool {
        self.is_urgent || self.delayed_until.is_some() && !self.is_interactive
    }

    pub(super) fn demand(&mut self) {
        self.is_urgent = true;
    }

    pub(super) fn on_syn_ack(&mut self, now: u64) {
        self.delayed_until = Some(now + HANDSHAKE_DELAY);
    }

    /// Handles data that has arrived in order.
    pub(super) fn on_data(&mut self, length: usize, mss: usize, now: u64) {
        self.largest_segment = self.largest_segment.max(length).clamp(DEFAULT_MSS, mss);
        (self.bytes, self.segments, self.last_data) = (self.bytes + length, self.segments + 1, Some(now));

        self.is_urgent |= self.bytes > self.largest_segment || !self.is_interactive;
        self.delayed_until = Some(self.delayed_until.unwrap_or(u64::MAX).min(now + DELAY));
    }

    /// Handles a read that has emptied the buffer.
    pub(super) fn on_drained(&mut self) {
        self.is_urgent |= self.segments > 1;
    }

    /// Handles a segment to the peer, which acknowledges everything.
    pub(super) fn on_sent(&mut self) {
        (self.is_urgent, self.delayed_until, self.bytes, self.segments) = (false, None, 0, 0);
    }

    pub(super) fn on_data_sent(&mut self, now: u64) {
        self.is_interactive |= self.last_data.is_some_and(|last| now < last + DELAY);
    }

    /// Stops delaying ACKs if no reply has come in time.
    pub(super) fn expire(&mut self, now: u64) {
        if self.delayed_until.take_if(|until| *until <= now).is_some() {
            (self.is_urgent, self.is_interactive) = (true, false);
        }
    }
}
