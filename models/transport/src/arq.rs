//! Automatic repeat request (ARQ): three ways to send packets over a line that loses some of them.
//!
//! A *sender* puts each packet in a frame, and the *receiver* acknowledges the frames that arrive. A frame without an
//! acknowledgement is sent again after a timeout. At most a *window* of frames is unacknowledged at a time. The
//! protocols have the names of RFC 3366, "Advice to link designers on link ARQ", section 1.4:
//!
//! - **Stop-and-wait** has a window of one frame, so the line is idle until the acknowledgement arrives.
//! - **Go-back-N** fills the line. The receiver accepts only the next frame, so after a loss the sender sends that
//!   frame and all later ones again.
//! - **Selective repeat** sends only the lost frame again. The receiver keeps the frames that come after it.
//!
//! ```text
//! sender        receiver
//!   | Frame 0      |
//!   |------------->| deliver packet 0
//!   | Frame 1      |
//!   |-----X        |
//!   | Frame 2      |
//!   |------------->| keep it (selective repeat) or ignore it (go-back-N)
//!   |   Acknowledgement of 0, and of 2 or again of 0
//!   |<-------------|
//! ```
//!
//! **Utilisation** is the share of time in which the line carries frames that count. Let *a* be the delay of the line
//! in units of the time that it takes to send a frame, *p* the probability of a loss. If the timeout is the round trip
//! and no acknowledgement is lost, the utilisation is (1-p) / (1+2a) with stop-and-wait, (1-p) / (1+2ap) with go-back-N
//! and 1-p with selective repeat, for windows that fill the line (Stallings, "Data and Computer Communications",
//! appendix on the performance of ARQ). `tests/protocols/arq.rs` measures all three.
//!
//! **Numbers.** A frame has room for a few bits of its number, so that numbers are used again. The receiver must not
//! take an old frame for a new one. This needs links that keep the order, and a window below the count of numbers with
//! go-back-N, or of at most half of them with selective repeat. The model does not check the window: try a larger one.
//!
//! Neither side survives a crash. For that, the two must agree on new numbers, as in [TCP](crate::tcp).

pub mod parameters;

pub use parameters::{Arq, Parameters, Protocol};

use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit::process::sorted::{Map, Set};

/// The messages between sender and receiver. Numbers are modulo the count of sequence numbers.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Message {
    /// A frame with its number, and the packet in it.
    Frame(u64, u64),
    /// The frame with this number has arrived; unless it is selective repeat, so have all before it.
    Acknowledgement(u64),
}

/// The timers of a sender.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// The last bit of the frame on the line has left.
    Sent,
    /// This frame is not acknowledged in time.
    Timeout(u64),
}

/// The sender. It always has another packet to send, until it has sent `packets` of them.
#[derive(Clone, Debug, Hash)]
pub struct Sender {
    receiver: NodeId,
    parameters: Parameters,
    /// The oldest frame that is not acknowledged.
    base: u64,
    /// The first frame that was never sent.
    next: u64,
    /// The acknowledged frames after `base`.
    acknowledged: Set<u64>,
    /// The frames to send again.
    again: Set<u64>,
    /// The frame that is being sent.
    on_line: Option<u64>,
}

impl Sender {
    /// Returns true if all packets are acknowledged. Always false if there is no limit to their number.
    pub fn is_done(&self) -> bool {
        self.base == self.parameters.packets && self.base > 0
    }

    /// Enabled while the line is free. Frames to send again go before new ones, which need room in the window.
    fn use_line(&mut self, ctx: &mut Context<Self>) {
        if self.on_line.is_some() {
            return;
        }
        let Parameters { packets, frame_time, .. } = self.parameters;
        self.on_line = self.again.pop_first();
        if self.on_line.is_none()
            && self.next < self.base + self.parameters.window()
            && (packets == 0 && !ctx.is_draining() || self.next < packets)
        {
            self.on_line = Some(self.next);
            ctx.invoke(self.next, ());
            ctx.report_timeout(self.next, self.parameters.timeout);
            self.next += 1;
        }
        if self.on_line.is_some() {
            ctx.set_timer(Timer::Sent, frame_time);
        }
    }

    fn is_open(&self, frame: u64) -> bool {
        frame >= self.base && !self.acknowledged.contains(&frame)
    }
}

impl Process for Sender {
    type Message = Message;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.use_line(ctx);
    }

    /// Enabled for a frame in the window. Older ones are acknowledged already.
    fn on_message(&mut self, _: NodeId, message: Message, ctx: &mut Context<Self>) {
        let Message::Acknowledgement(number) = message else { return };
        let frame = self.base + self.parameters.distance(self.base, number);
        if frame >= self.next {
            return;
        }
        let first = if self.parameters.protocol == Protocol::SelectiveRepeat { frame } else { self.base };
        for frame in (first..=frame).filter(|frame| self.is_open(*frame)).collect::<Vec<_>>() {
            self.acknowledged.insert(frame);
            self.again.remove(&frame);
            ctx.cancel_timer(&Timer::Timeout(frame));
            ctx.respond(frame, Outcome::Ok, ());
        }
        while self.acknowledged.remove(&self.base) {
            self.base += 1;
        }
        self.use_line(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Sent => {
                let frame = self.on_line.take().expect("a frame was on the line");
                ctx.send(self.receiver, Message::Frame(self.parameters.number(frame), frame));
                if self.is_open(frame) {
                    ctx.set_timer(Timer::Timeout(frame), self.parameters.timeout);
                }
            }
            Timer::Timeout(frame) if self.parameters.protocol == Protocol::SelectiveRepeat => {
                self.again.insert(frame);
            }
            Timer::Timeout(frame) => {
                self.again.extend(frame..self.next);
                self.again.iter().for_each(|frame| ctx.cancel_timer(&Timer::Timeout(*frame)));
            }
        }
        self.use_line(ctx);
    }
}

/// The receiver.
#[derive(Clone, Debug, Hash)]
pub struct Receiver {
    parameters: Parameters,
    /// The packets in the order of delivery. Their count is the next frame that it expects.
    pub delivered: Vec<u64>,
    /// The packets of frames that arrived before an earlier one.
    early: Map<u64, u64>,
}

impl Process for Receiver {
    type Message = Message;
    type Timer = ();

    /// Accepts a frame in its window, which is a single frame unless it is selective repeat. Acknowledges old frames
    /// again, as their acknowledgement may be lost.
    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let Message::Frame(number, packet) = message else { return };
        let is_selective = self.parameters.protocol == Protocol::SelectiveRepeat;
        let expected = self.delivered.len() as u64;
        let ahead = self.parameters.distance(expected, number);
        if ahead < if is_selective { self.parameters.window() } else { 1 } {
            self.early.insert(expected + ahead, packet);
        }
        while let Some(packet) = self.early.remove(&(self.delivered.len() as u64)) {
            self.delivered.push(packet);
        }
        match (is_selective, self.delivered.len() as u64) {
            (true, _) => ctx.send(from, Message::Acknowledgement(number)),
            (false, 0) => {}
            (false, count) => ctx.send(from, Message::Acknowledgement(self.parameters.number(count - 1))),
        }
    }
}
