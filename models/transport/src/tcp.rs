//! TCP: connections that carry data in order, each segment once, over links that lose, copy and reorder.
//!
//! A *sender* opens a connection to its *receiver*, sends its data and closes the connection; then it opens the next
//! one. The states, the variables and the order of the checks are those of RFC 9293. [`Timeout`] follows RFC 6298, and
//! [`Congestion`] RFC 5681 and RFC 6582.
//!
//! ```text
//! sender                                   receiver
//! SYN-SENT     | Syn seq=100                  | LISTEN
//!              |----------------------------->| SYN-RECEIVED
//!              |         SynAck seq=300 ack=101
//! ESTABLISHED  |<-----------------------------|
//!              | Ack, Data seq=101            |
//!              |----------------------------->| ESTABLISHED
//!              |                      Ack=102 |
//!              |<-----------------------------|
//! FIN-WAIT-1   | Fin seq=102                  |
//!              |----------------------------->| CLOSE-WAIT
//! FIN-WAIT-2   |           Ack=103, Fin seq=301
//! TIME-WAIT    |<-----------------------------| LAST-ACK
//!              | Ack=302                      |
//!              |----------------------------->| LISTEN
//! ```
//!
//! **The window.** Data and SYN and FIN have sequence numbers, and an acknowledgement names the next number that the
//! receiver expects. From the first unacknowledged number on, the sender may use as many numbers as the receiver has
//! room for, and as the congestion window allows.
//!
//! **Why three messages open a connection.** A copy of an old SYN may arrive at any time. Both sides begin with new
//! numbers, taken from a clock, and neither delivers data before the other has acknowledged its own number.
//!
//! **Crashes.** A host that has lost its connection answers with RST, and the other side gives the connection up. Some
//! of its data may have arrived without an acknowledgement: TCP leaves it to the application to find out.
//!
//! Simplified: sequence numbers count segments and not bytes, and never wrap around. The application of the receiver
//! reads at once, so its window stays open. Every segment is acknowledged immediately. Only the sender opens
//! connections, and closes first, so neither happens at both ends simultaneously.

mod arrivals;
mod congestion;
pub mod parameters;
mod router;
mod timeout;

pub use congestion::Congestion;
pub use parameters::{Mistake, Parameters, Tcp};
pub use router::{BUFFERED, Router};
pub use timeout::Timeout;

use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit::process::sorted::Map;
use std::fmt;
use std::ops::Range;

/// What a segment is for. SYN, data and FIN take one sequence number each.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Kind {
    /// Opens a connection.
    Syn,
    /// Carries the data with this number.
    Data(u64),
    /// The sender of this segment has no more data.
    Fin,
    /// Only acknowledges.
    Ack,
    /// There is no such connection.
    Rst,
}

/// A segment.
#[derive(Clone, Copy, Hash, PartialEq, Eq)]
pub struct Segment {
    /// What it is for.
    pub kind: Kind,
    /// SEG.SEQ: its sequence number.
    pub seq: u64,
    /// SEG.ACK: the next sequence number that its sender expects.
    pub ack: Option<u64>,
}

/// `Data(7) seq=108 ack=301`, `SynAck seq=300 ack=101`
impl fmt::Debug for Segment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.kind, self.ack) {
            (Kind::Syn, Some(_)) => write!(f, "SynAck seq={}", self.seq)?,
            (kind, _) => write!(f, "{kind:?} seq={}", self.seq)?,
        }
        self.ack.map_or(Ok(()), |ack| write!(f, " ack={ack}"))
    }
}

/// The state of a connection (RFC 9293, section 3.3.2). There is no CLOSING, because the sender closes first.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
#[allow(missing_docs, reason = "the RFC describes them")]
pub enum State {
    Closed,
    Listen,
    SynSent,
    SynReceived,
    Established,
    FinWait1,
    FinWait2,
    CloseWait,
    LastAck,
    TimeWait,
}

/// The timers of a host.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Opens the next connection.
    Open,
    /// The first unacknowledged segment is late.
    Retransmission,
    /// Twice the maximum segment lifetime (2 MSL) is over.
    TimeWait,
}

/// The gauge with the congestion window.
pub const CWND: &str = "cwnd";

/// The gauge with the slow start threshold.
pub const SSTHRESH: &str = "ssthresh";

/// The name of the record with the number of connections.
const CONNECTIONS: &str = "connections";

/// One end of a connection.
#[derive(Clone, Debug, Hash)]
pub struct Host {
    peer: NodeId,
    is_sender: bool,
    parameters: Parameters,
    state: State,
    /// The initial send sequence number ISS.
    iss: u64,
    /// SND.UNA: the first unacknowledged number.
    snd_una: u64,
    /// SND.NXT: the next number to send. After a timeout it goes back to SND.UNA.
    snd_nxt: u64,
    /// The first number that was never sent.
    snd_max: u64,
    /// RCV.NXT: the next number that it expects.
    rcv_nxt: u64,
    /// The segments that arrived before an earlier one.
    early: Map<u64, Kind>,
    timeout: Timeout,
    congestion: Congestion,
    /// The number of connections that it has opened.
    connections: u64,
    /// The data that its application got, over all connections.
    received: Vec<u64>,
}

impl Host {
    /// Returns the state of its connection.
    pub fn state(&self) -> State {
        self.state
    }

    /// Returns its retransmission timeout.
    pub fn timeout(&self) -> &Timeout {
        &self.timeout
    }

    /// Returns the data that its application got, over all connections.
    pub fn received(&self) -> &[u64] {
        &self.received
    }

    /// Returns true if it has opened and closed all its connections.
    pub fn is_done(&self) -> bool {
        self.state == State::Closed && self.connections == self.parameters.connections
    }

    /// Returns the data of this connection that is acknowledged.
    fn acknowledged(&self) -> Range<u64> {
        let count = self.snd_una.saturating_sub(self.iss + 1).min(self.parameters.length());
        let first = self.connections.saturating_sub(1) * self.parameters.length();
        first..first + count
    }

    /// Begins a connection with new numbers, and sends SYN.
    fn open(&mut self, state: State, ctx: &mut Context<Self>) {
        // A clock that ticks every four microseconds (3.4.1).
        self.iss = match self.parameters.mistake {
            Mistake::ReusesNumbers => 0,
            Mistake::None => ctx.now().as_nanoseconds() / 4_000,
        };
        (self.snd_una, self.snd_nxt, self.snd_max) = (self.iss, self.iss, self.iss);
        self.timeout = Timeout::new(self.parameters.minimum_rto);
        self.early.clear();
        self.state = state;
        self.output(ctx);
    }

    /// Ends the connection. Nobody knows whether unacknowledged data has arrived.
    fn close(&mut self, ctx: &mut Context<Self>) {
        for seq in self.snd_una..self.snd_max {
            if let Kind::Data(data) = self.at(seq) {
                ctx.respond(data, Outcome::Unknown, ());
            }
        }
        ctx.cancel_timer(&Timer::Retransmission);
        ctx.cancel_timer(&Timer::TimeWait);
        self.state = if self.is_sender { State::Closed } else { State::Listen };
        self.wait_for_next(ctx);
    }

    fn wait_for_next(&self, ctx: &mut Context<Self>) {
        if self.is_sender && (self.parameters.connections == 0 || !self.is_done()) {
            ctx.set_timer(Timer::Open, self.parameters.pause);
        }
    }

    /// Returns what the sequence number `seq` stands for.
    fn at(&self, seq: u64) -> Kind {
        let length = if self.is_sender { self.parameters.length() } else { 0 };
        match seq - self.iss {
            0 => Kind::Syn,
            place if place <= length => Kind::Data((self.connections - 1) * length + place - 1),
            _ => Kind::Fin,
        }
    }

    /// Returns the number after the last one that it may use in this state.
    fn end(&self) -> u64 {
        match self.state {
            State::SynSent | State::SynReceived => self.iss + 1,
            _ if self.is_sender => self.iss + 1 + self.parameters.length() + 1,
            // Its application closes when the sender has closed.
            State::Established => self.iss + 1,
            _ => self.iss + 2,
        }
    }

    /// Sends what the windows of the receiver and of the network allow. The timer runs while something is
    /// unacknowledged.
    fn output(&mut self, ctx: &mut Context<Self>) {
        let window = self.parameters.receive_window.min(self.congestion.cwnd());
        while self.snd_nxt < self.end().min(self.snd_una + window) {
            if self.snd_nxt == self.snd_una {
                ctx.set_timer(Timer::Retransmission, self.timeout.rto());
            }
            self.transmit(self.snd_nxt, ctx);
            self.snd_nxt += 1;
        }
        if self.is_sender {
            ctx.gauge(CWND, self.congestion.cwnd());
            ctx.gauge(SSTHRESH, self.congestion.ssthresh());
        }
    }

    /// Sends a segment, for the first time or again.
    fn transmit(&mut self, seq: u64, ctx: &mut Context<Self>) {
        let kind = self.at(seq);
        self.state = match (kind, self.state) {
            (Kind::Fin, State::Established) => State::FinWait1,
            (Kind::Fin, State::CloseWait) => State::LastAck,
            (_, state) => state,
        };
        self.timeout.on_sent(seq, seq < self.snd_max, ctx.now());
        if let (Kind::Data(data), true) = (kind, seq == self.snd_max) {
            ctx.invoke(data, ());
        }
        self.snd_max = self.snd_max.max(seq + 1);
        self.send(kind, seq, ctx);
    }

    fn send(&self, kind: Kind, seq: u64, ctx: &mut Context<Self>) {
        let ack = (self.state != State::SynSent).then_some(self.rcv_nxt);
        ctx.send(self.peer, Segment { kind, seq, ack });
    }

    fn acknowledge(&self, ctx: &mut Context<Self>) {
        self.send(Kind::Ack, self.snd_max, ctx);
    }

    /// Answers a segment that belongs to no connection. The other side believes the answer, because it has the number
    /// that it expects (3.10.7.1).
    fn reset(&self, segment: Segment, ctx: &mut Context<Self>) {
        if let (Some(seq), true) = (segment.ack, segment.kind != Kind::Rst) {
            ctx.send(self.peer, Segment { kind: Kind::Rst, seq, ack: None });
        }
    }
}

impl Process for Host {
    type Message = Segment;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.wait_for_next(ctx);
    }

    fn on_message(&mut self, _: NodeId, segment: Segment, ctx: &mut Context<Self>) {
        match self.state {
            State::Listen if segment.kind == Kind::Syn && segment.ack.is_none() => {
                self.rcv_nxt = segment.seq + 1;
                self.open(State::SynReceived, ctx);
            }
            State::Closed | State::Listen => self.reset(segment, ctx),
            State::SynSent => self.in_syn_sent(segment, ctx),
            _ => self.with_connection(segment, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Open if self.parameters.connections == 0 && ctx.is_draining() => {}
            Timer::Open => {
                self.connections += 1;
                self.open(State::SynSent, ctx);
                // After a crash, the application must not send the same data again.
                ctx.write(CONNECTIONS, &self.connections);
                ctx.sync();
            }
            // Enough is enough (R2 in 3.8.3).
            Timer::Retransmission if self.timeout.repetitions() == self.parameters.retries => self.close(ctx),
            Timer::Retransmission => {
                self.timeout.back_off();
                self.congestion.on_timeout(self.snd_una, self.snd_max);
                self.snd_nxt = self.snd_una;
                self.output(ctx);
            }
            Timer::TimeWait => self.close(ctx),
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.connections =
            ctx.read(CONNECTIONS).expect("the connections were written as a number").unwrap_or(0);
        self.wait_for_next(ctx);
    }

    fn status(&self) -> Option<Status> {
        (self.state != State::Closed)
            .then(|| Status::new(format_args!("{:?}", self.state), self.state as u64))
    }
}
