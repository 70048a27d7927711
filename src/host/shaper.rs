//! The queues of a node's throttled links, like those of `tc`.

use crate::packet::{Content, Packet};
use crate::wire::Label;
use netsplit::process::sorted::Map;
use netsplit::simulation::NodeId;
use netsplit::simulation::time::{Time, nanoseconds};
use std::collections::VecDeque;
use std::num::NonZeroU32;

/// The bytes of the Ethernet, IP and TCP headers.
const HEADERS: u64 = 66;
/// A full queue drops packets. This is Linux's `txqueuelen`.
const MAX_QUEUED: usize = 1_000;

/// A packet, with the label of its arrow.
type Labelled = (Packet, Option<Label>);

#[derive(Default)]
pub(crate) struct Shaper {
    limits: Map<NodeId, NonZeroU32>,
    /// Each packet has the time at which its last byte is sent, on the monotonic clock.
    queues: Map<NodeId, VecDeque<(Time, Labelled)>>,
}

impl Shaper {
    pub(crate) fn limit(&mut self, to: NodeId, bytes_per_second: Option<NonZeroU32>) {
        match bytes_per_second {
            Some(limit) => self.limits.insert(to, limit),
            None => self.limits.remove(&to),
        };
    }

    /// Returns whether packets wait on a link that is no longer limited.
    pub(crate) fn has_freed(&self) -> bool {
        self.queues.keys().any(|to| !self.limits.contains_key(to))
    }

    pub(crate) fn lift_limits(&mut self) {
        self.limits.clear();
    }

    /// Queues a packet if its link is limited, and returns it otherwise.
    pub(crate) fn hold(&mut self, to: NodeId, (packet, label): Labelled, now: Time) -> Option<Labelled> {
        let Some(limit) = self.limits.get(&to) else { return Some((packet, label)) };
        let queue = self.queues.entry(to).or_default();
        // Linux does not retransmit what still waits in the sender's own queue.
        let is_waiting = |(_, (other, _)): &(Time, Labelled)| {
            let is_same = (other.from, other.to) == (packet.from, packet.to);
            is_same && end(other).zip(end(&packet)).is_some_and(|(old, new)| new <= old)
        };
        if queue.len() < MAX_QUEUED && !queue.iter().any(is_waiting) {
            let sending = nanoseconds((HEADERS + size(&packet)) * 1_000_000_000 / u64::from(limit.get()));
            let free = queue.back().map_or(now, |(sent, _)| now.max(*sent));
            queue.push_back((free + sending, (packet, label)));
        }
        None
    }

    /// Takes the packets that are sent by now.
    pub(crate) fn release(&mut self, now: Time) -> Vec<(NodeId, Labelled)> {
        let mut sent = Vec::new();
        self.queues.retain(|to, queue| {
            let is_limited = self.limits.contains_key(to);
            let count = queue.partition_point(|(at, _)| !is_limited || *at <= now);
            sent.extend(queue.drain(..count).map(|(_, packet)| (*to, packet)));
            !queue.is_empty()
        });
        sent
    }

    /// Returns when the next packet is sent.
    pub(crate) fn due(&self) -> Option<Time> {
        self.queues.values().filter_map(|queue| Some(queue.front()?.0)).min()
    }
}

/// Returns the sequence number after a segment's data, if it has any.
fn end(packet: &Packet) -> Option<u64> {
    let Content::Segment(segment) = &packet.content else { return None };
    (!segment.data.is_empty()).then(|| segment.number + size(packet))
}

fn size(packet: &Packet) -> u64 {
    (match &packet.content {
        Content::Segment(segment) => segment.data.len(),
        Content::Datagram(data) => data.len(),
        Content::Line(line) => line.len(),
    }) as u64
}
