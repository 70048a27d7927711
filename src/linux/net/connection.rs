//! One end of a TCP connection (RFC 9293), with the timeouts of Linux's defaults. There is no congestion window and no urgent data.

use super::acks::Acks;
use super::nagle::Nagle;
use super::options::Options;
use super::tuning::{MSS, Tuning};
use crate::errno::{ECONNREFUSED, ECONNRESET, EPIPE, ETIMEDOUT, Errno};
use crate::random::Random;
use crate::{SECOND, Segment};
use libc::{IPPROTO_TCP as TCP, SOL_SOCKET};
use netsplit::process::sorted::Map;
use std::collections::VecDeque;

const MILLISECOND: u64 = SECOND / 1_000;
const MAX_RTO: u64 = 120 * SECOND;
/// The duration of TIME-WAIT, and of FIN-WAIT-2 for a closed socket.
const LINGER: u64 = 60 * SECOND;

/// FIN-WAIT, CLOSE-WAIT and the like are `Established`, and follow from the flags of a [`Connection`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum State {
    SynSent,
    SynReceived,
    Established,
    TimeWait,
    #[default]
    Closed,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Connection {
    pub(super) state: State,
    pub(super) error: Option<Errno>,
    /// No fd refers to it.
    pub(super) is_orphan: bool,
    pub(super) tuning: Tuning,

    pub(super) incoming: VecDeque<u8>,
    pub(super) fin_received: bool,
    out_of_order: Map<u64, Segment>,
    rcv_nxt: u64,
    /// The right edge of the window that the peer knows.
    advertised: u64,
    pub(super) acks: Acks,

    /// The bytes from `snd_una` on.
    pub(super) outgoing: VecDeque<u8>,
    pub(super) fin_queued: bool,
    pub(super) fin_acked: bool,
    /// This end sent its FIN first, and so enters TIME-WAIT.
    pub(super) closed_first: bool,
    snd_una: u64,
    snd_nxt: u64,
    snd_max: u64,
    /// The right edge of the peer's window.
    snd_limit: u64,
    nagle: Nagle,

    retransmit_at: Option<u64>,
    retransmissions: u32,
    /// After a timeout, no new data leaves until the next ACK (RFC 5681, 3.1).
    pub(super) is_backing_off: bool,
    rtt: u64,
    /// The end of a segment whose ACK measures the RTT, and when it was sent.
    timed: Option<(u64, u64)>,
    /// When the peer last acknowledged something, or when there was first something to acknowledge.
    waiting_since: u64,
    last_heard: u64,
    /// Unanswered keepalive probes: their number, and the time of the last.
    probes: (u32, u64),
}

impl Connection {
    /// Returns a connection that is about to send a SYN, or to answer `syn`.
    pub(super) fn new(isn: u64, syn: Option<&Segment>, tuning: Tuning, now: u64) -> Connection {
        Connection {
            state: if syn.is_some() { State::SynReceived } else { State::SynSent },
            tuning,
            rcv_nxt: syn.map_or(0, |syn| syn.seq.saturating_add(1)),
            snd_una: isn,
            snd_nxt: isn,
            snd_max: isn,
            snd_limit: isn + 1,
            nagle: Nagle::new(isn + 1),
            waiting_since: now,
            last_heard: now,
            ..Connection::default()
        }
    }

    pub(super) fn is_opening(&self) -> bool {
        matches!(self.state, State::SynSent | State::SynReceived)
    }

    /// Returns whether the program sees the connection as over.
    pub(super) fn is_closed(&self) -> bool {
        matches!(self.state, State::TimeWait | State::Closed)
    }

    /// Returns the sequence number after the data that the program has written.
    fn end(&self) -> u64 {
        self.snd_una + u64::from(self.is_opening()) + self.outgoing.len() as u64
    }

    /// Returns the sequence number up to which the peer and the network take data.
    fn send_limit(&self) -> u64 {
        let limit = if self.is_backing_off { self.snd_limit.min(self.snd_max) } else { self.snd_limit };
        // A closed window is probed with one byte.
        limit.max(self.snd_una + u64::from(self.retransmissions > 0))
    }

    pub(super) fn room(&self) -> usize {
        // Linux checks `TCP_NOTSENT_LOWAT` only when it begins a segment.
        let max_unsent = self.tuning.max_unsent.max(self.tuning.mss);
        let max_queued = max_unsent.saturating_add((self.send_limit() - self.snd_una) as usize);
        self.tuning.send_buffer.min(max_queued).saturating_sub(self.outgoing.len())
    }

    pub(super) fn is_writable(&self) -> bool {
        let Tuning { send_buffer, max_unsent, .. } = self.tuning;
        let unsent = self.end().saturating_sub(self.send_limit().min(self.nagle.released)) as usize;
        send_buffer.saturating_sub(self.outgoing.len()) >= send_buffer / 3 && 2 * unsent < max_unsent
    }

    pub(super) fn is_readable(&self) -> bool {
        self.incoming.len() >= self.tuning.min_readable
    }

    pub(super) fn write(&mut self, data: &[u8], expects_more: bool, now: u64) {
        self.outgoing.extend(data);
        self.release(expects_more, now);
    }

    /// Decides how much of the written data may leave.
    pub(super) fn release(&mut self, expects_more: bool, now: u64) {
        // Nothing can be added to a full buffer, and data behind a closed window is merged anyway.
        if self.fin_queued || self.room() == 0 || self.nagle.released > self.send_limit() {
            self.flush();
        } else if self.state == State::Established {
            self.nagle.release(self.snd_una..self.end(), &self.tuning, expects_more, now + self.rto());
        }
    }

    /// Lets all written data leave.
    pub(super) fn flush(&mut self) {
        if self.state == State::Established {
            self.nagle.flush(self.end(), &self.tuning);
        }
    }

    pub(super) fn has_unacked(&self) -> bool {
        self.snd_max > self.snd_una
    }

    /// Returns whether `syn` is a copy of the one that opened this connection.
    pub(super) fn began_with(&self, syn: &Segment) -> bool {
        self.rcv_nxt == syn.end()
    }

    fn window(&self) -> u64 {
        self.tuning.receive_buffer.saturating_sub(self.incoming.len()) as u64
    }

    pub(super) fn consume(&mut self, count: usize) {
        self.incoming.drain(..count);
        if self.rcv_nxt + self.window() >= self.advertised + self.tuning.receive_buffer as u64 / 2 {
            self.acks.demand();
        } else if self.incoming.is_empty() {
            self.acks.on_drained();
        }
    }

    /// Sends a FIN after the data.
    pub(super) fn shut_down(&mut self) {
        if !std::mem::replace(&mut self.fin_queued, true) {
            self.closed_first = !self.fin_received;
            self.flush();
        }
    }

    /// Closes the connection at once, and returns the RST for the peer.
    pub(super) fn abort(&mut self) -> Option<Segment> {
        let is_known = matches!(self.state, State::Established | State::SynReceived);
        // A probe of a closed window has gone beyond what the peer accepts.
        let seq = self.snd_max.min(self.snd_limit).max(self.snd_una);
        let rst = self.segment(Segment { rst: true, seq, ..Segment::default() });
        self.close(None);
        is_known.then_some(rst)
    }

    fn close(&mut self, error: Option<Errno>) {
        (self.state, self.retransmit_at, self.error) = (State::Closed, None, error);
        self.outgoing.clear();
    }

    fn segment(&mut self, segment: Segment) -> Segment {
        self.advertised = self.rcv_nxt + self.window();
        self.acks.on_sent();
        let ack = if self.state == State::SynSent { None } else { Some(self.rcv_nxt) };
        Segment { ack, window: self.window() as u32, ..segment }
    }

    /// Returns the segments that are due. With `wire`, data is cut as a network card and its peer might do it, so that reads can be short.
    pub(super) fn transmit(&mut self, now: u64, mut wire: Option<&mut Random>) -> Vec<Segment> {
        let mut segments = Vec::new();
        if self.is_opening() && self.snd_nxt == self.snd_una {
            segments.push(self.send(Segment { syn: true, seq: self.snd_una, ..Segment::default() }, now));
        }
        if self.state == State::Established {
            let (end, limit) = (self.end(), self.nagle.released.min(self.send_limit()));
            let sends_fin =
                self.fin_queued && !self.fin_acked && (!self.is_backing_off || self.snd_max > end);
            while self.snd_nxt < limit || (sends_fin && self.snd_nxt == end) {
                let (start, available) =
                    ((self.snd_nxt - self.snd_una) as usize, limit.saturating_sub(self.snd_nxt) as usize);
                let length = match &mut wire {
                    Some(random) if available > MSS && available < 1 << 16 => {
                        MSS * [1, 1, 3, 11][random.below(4)]
                    }
                    Some(_) => MSS * 11,
                    None => 1 << 16,
                };
                let data = super::bytes_of(&self.outgoing, start..start + length.min(available));
                let fin = sends_fin && start + data.len() == self.outgoing.len();
                segments.push(self.send(Segment { data, fin, seq: self.snd_nxt, ..Segment::default() }, now));
            }
            if self.snd_nxt < self.nagle.released {
                self.start_timer(now);
            }
        }
        if self.acks.is_due() && matches!(self.state, State::Established | State::TimeWait) {
            segments.push(self.segment(Segment { seq: self.snd_max, ..Segment::default() }));
        }
        segments
    }

    fn send(&mut self, segment: Segment, now: u64) -> Segment {
        self.start_timer(now);
        self.snd_nxt = segment.end();
        self.snd_max = self.snd_max.max(self.snd_nxt);
        if self.retransmissions == 0 {
            self.timed.get_or_insert((self.snd_nxt, now));
        }
        if !segment.data.is_empty() && self.tuning.delays_acks {
            self.acks.on_data_sent(now);
        }
        self.segment(segment)
    }

    fn rto(&self) -> u64 {
        if self.is_opening() { SECOND } else { 200 * MILLISECOND + 2 * self.rtt }
    }

    fn start_timer(&mut self, now: u64) {
        if self.retransmit_at.is_none() {
            if self.retransmissions == 0 {
                self.waiting_since = now;
            }
            self.retransmit_at = Some(now + (self.rto() << self.retransmissions.min(20)).min(MAX_RTO));
        }
    }

    fn stop_timer(&mut self) {
        (self.retransmissions, self.retransmit_at, self.is_backing_off) = (0, None, false);
    }

    fn user_timeout(&self, options: &Options) -> Option<u64> {
        let timeout = options.get((TCP, libc::TCP_USER_TIMEOUT)) as u64 * MILLISECOND;
        (timeout > 0 && self.state != State::SynReceived).then_some(timeout)
    }

    /// Returns when [`expire`](Self::expire) is due.
    pub(super) fn deadline(&self, options: &Options) -> Option<u64> {
        [self.timeout(options), self.acks.delayed_until, self.nagle.deadline].into_iter().flatten().min()
    }

    /// Returns until when the connection waits for its peer.
    fn timeout(&self, options: &Options) -> Option<u64> {
        let seconds = |name| options.get((TCP, name)) as u64 * SECOND;
        match (self.state, self.retransmit_at) {
            (State::Closed, _) => None,
            (_, Some(at)) => {
                Some(self.user_timeout(options).map_or(at, |timeout| at.min(self.waiting_since + timeout)))
            }
            (State::TimeWait, _) => Some(self.last_heard + LINGER),
            _ if self.is_orphan => Some(self.last_heard + LINGER),
            _ if !options.is_on((SOL_SOCKET, libc::SO_KEEPALIVE)) => None,
            _ if self.probes.0 == 0 => Some(self.last_heard + seconds(libc::TCP_KEEPIDLE)),
            _ => Some(self.probes.1 + seconds(libc::TCP_KEEPINTVL)),
        }
    }

    /// Handles the deadline. Returns a keepalive probe, or the RST after the last one.
    pub(super) fn expire(&mut self, now: u64, options: &Options) -> Option<Segment> {
        self.acks.expire(now);
        if self.nagle.deadline.take_if(|deadline| *deadline <= now).is_some() {
            self.flush();
        }
        self.timeout(options).filter(|timeout| *timeout <= now).and_then(|_| self.time_out(now, options))
    }

    fn time_out(&mut self, now: u64, options: &Options) -> Option<Segment> {
        let user_timeout = self.user_timeout(options);
        let has_waited = |since: u64| user_timeout.map(|timeout| now >= since + timeout);
        if self.retransmit_at.take().is_some() {
            let max_retransmissions = match self.state {
                State::SynSent => options.get((TCP, libc::TCP_SYNCNT)) as u32,
                State::SynReceived => 5,
                _ if self.is_orphan => 8,
                _ => 15,
            };
            if has_waited(self.waiting_since).unwrap_or(self.retransmissions >= max_retransmissions) {
                self.close(Some(ETIMEDOUT));
            }
            (self.retransmissions, self.timed, self.snd_nxt) = (self.retransmissions + 1, None, self.snd_una);
            self.is_backing_off = true;
            return None;
        }
        if self.state == State::TimeWait || self.is_orphan {
            self.close(None);
            return None;
        }
        let is_last = self.probes.0 >= options.get((TCP, libc::TCP_KEEPCNT)) as u32;
        if self.probes.0 > 0 && has_waited(self.last_heard).unwrap_or(is_last) {
            let rst = self.abort();
            self.error = Some(ETIMEDOUT);
            return rst;
        }
        self.probes = (self.probes.0 + 1, now);
        // RFC 1122, 4.2.3.6. The old byte tells the probe from a plain ACK, which a node that was killed does not answer.
        Some(self.segment(Segment { seq: self.snd_una - 1, data: vec![0], ..Segment::default() }))
    }

    /// Handles a segment. Returns whether it must be answered with a RST.
    pub(super) fn receive(&mut self, segment: &Segment, is_read_shut: bool, now: u64) -> bool {
        let has_new_data =
            !segment.data.is_empty() && segment.seq.saturating_add(segment.data.len() as u64) > self.rcv_nxt;
        let is_bare = segment.end() == segment.seq;
        let is_ack_valid =
            segment.ack.map(|ack| ack <= self.snd_max && (ack > self.snd_una || !self.is_opening()));
        match self.state {
            State::Closed => return true,
            State::SynSent if is_ack_valid == Some(false) => return true,
            State::SynSent if is_ack_valid.is_some() && segment.rst => self.close(Some(ECONNREFUSED)),
            State::SynSent if is_ack_valid.is_some() && segment.syn => {
                self.rcv_nxt = segment.seq.saturating_add(1);
                self.acks.on_syn_ack(now);
                self.acknowledge(segment, now);
            }
            State::SynSent => {}
            _ if segment.rst => {
                if (self.rcv_nxt.saturating_sub(1)..=self.advertised.max(self.rcv_nxt)).contains(&segment.seq)
                {
                    let is_close_wait = self.fin_received && !self.fin_queued;
                    let error = if is_close_wait { EPIPE } else { ECONNRESET };
                    self.close((self.state != State::TimeWait).then_some(error));
                }
            }
            State::SynReceived if segment.syn => self.snd_nxt = self.snd_una,
            State::SynReceived if is_ack_valid != Some(true) => return is_ack_valid.is_some(),
            // `TCP_DEFER_ACCEPT` drops ACKs without data. At its end, another SYN-ACK asks for one.
            State::SynReceived if is_bare && now < self.waiting_since + self.tuning.deferral => {
                (self.retransmit_at, self.timed) = (Some(self.waiting_since + self.tuning.deferral), None);
            }
            // A peer that has lost the connection answers this challenge ACK with a RST (RFC 5961).
            _ if segment.syn => self.acks.demand(),
            _ if is_ack_valid != Some(true) && is_bare => {}
            _ if is_ack_valid != Some(true) => self.acks.demand(),
            _ if has_new_data && (self.is_orphan || is_read_shut && self.fin_queued) => {
                self.close(Some(ECONNRESET));
                return true;
            }
            _ => {
                self.acknowledge(segment, now);
                self.reassemble(segment, now);
                self.release(false, now);
                if self.fin_received && self.fin_acked && self.state == State::Established {
                    self.state = if self.closed_first { State::TimeWait } else { State::Closed };
                }
            }
        }
        false
    }

    fn acknowledge(&mut self, segment: &Segment, now: u64) {
        let Some(ack) = segment.ack.filter(|ack| *ack >= self.snd_una) else { return };
        (self.last_heard, self.probes) = (now, (0, 0));
        let was_closed = self.snd_limit <= self.snd_una;
        self.snd_limit = self.snd_limit.max(ack + u64::from(segment.window));
        if ack == self.snd_una {
            if segment.window == 0 {
                // The peer is there, so probing goes on for ever.
                self.retransmissions = self.retransmissions.min(7);
            } else if was_closed {
                // The probe's byte was not taken.
                self.snd_nxt = self.snd_una;
                self.stop_timer();
            }
            return;
        }
        if self.is_opening() {
            self.state = State::Established;
        } else {
            let count = (ack - self.snd_una) as usize;
            self.fin_acked |= count > self.outgoing.len();
            self.outgoing.drain(..count.min(self.outgoing.len()));
        }
        (self.snd_una, self.snd_nxt) = (ack, self.snd_nxt.max(ack));
        if let Some((_, sent)) = self.timed.take_if(|(end, _)| *end <= ack) {
            self.rtt = now.saturating_sub(sent);
        }
        self.stop_timer();
        if self.snd_nxt > self.snd_una {
            self.start_timer(now);
        }
    }

    fn reassemble(&mut self, segment: &Segment, now: u64) {
        if segment.end() == segment.seq {
            return;
        }

        let fits = segment.data.is_empty() || segment.seq < self.rcv_nxt + self.window();
        if fits && segment.seq == self.rcv_nxt && self.out_of_order.is_empty() && !segment.fin {
            self.acks.on_data(segment.data.len(), self.tuning.mss, now);
        } else {
            self.acks.demand();
        }

        if fits && self.out_of_order.get(&segment.seq).is_none_or(|known| known.end() < segment.end()) {
            self.out_of_order.insert(segment.seq, segment.clone());
        }
        while self.out_of_order.keys().next().is_some_and(|seq| *seq <= self.rcv_nxt) {
            let (_, segment) = self.out_of_order.pop_first().expect("there is a first one");
            if segment.end() > self.rcv_nxt && !self.fin_received {
                self.incoming.extend(&segment.data[(self.rcv_nxt - segment.seq) as usize..]);
                (self.rcv_nxt, self.fin_received) = (segment.end(), segment.fin);
            }
        }
    }
}
