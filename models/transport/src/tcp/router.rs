//! A router with a slow line to the receivers, and a buffer in front of it.

use super::Segment;
use netsplit::prelude::*;
use std::collections::VecDeque;
use std::time::Duration;

/// The gauge with the number of segments in the buffer of the router.
pub const BUFFERED: &str = "buffered";

/// Forwards segments. Those to receivers stand in line, and are dropped if the buffer is full. Acknowledgements are
/// short, and take no time.
#[derive(Clone, Debug, Hash)]
pub struct Router {
    /// How long it takes to send a segment to a receiver.
    pub(super) segment_time: Duration,
    /// The largest number of segments in line.
    pub(super) buffer: usize,
    /// The number of senders, which are the first nodes. Their receivers are the next ones.
    pub(super) senders: usize,
    pub(super) line: VecDeque<(NodeId, Segment)>,
}

impl Process for Router {
    type Message = Segment;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, segment: Segment, ctx: &mut Context<Self>) {
        if from.index() >= self.senders {
            ctx.send(NodeId::new(from.index() - self.senders), segment);
        } else if self.line.len() < self.buffer {
            self.line.push_back((NodeId::new(from.index() + self.senders), segment));
            ctx.gauge(BUFFERED, self.line.len() as u64);
            if self.line.len() == 1 {
                ctx.set_timer((), self.segment_time);
            }
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        let (to, segment) = self.line.pop_front().expect("a segment was being sent");
        ctx.send(to, segment);
        ctx.gauge(BUFFERED, self.line.len() as u64);
        if !self.line.is_empty() {
            ctx.set_timer((), self.segment_time);
        }
    }
}
