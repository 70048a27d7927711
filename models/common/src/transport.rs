//! Connections, as TCP offers them to programs: packets arrive in order, each once, and as late as it takes.
//!
//! A process owns a [`Transport`]. It passes on what it gets: frames to [`Transport::receive`], its timers to
//! [`Transport::on_timer`], and it closes all connections in [`Process::on_kill`]. [`Sockets`] also opens connections for
//! clients as they need them. What this means when something fails:
//!
//! | what fails | what the other side sees |
//! |---|---|
//! | a packet is lost | it is late: it is sent again after 200 ms, 400 ms, 800 ms and so on |
//! | the process is killed | the connection closes after one delay, and new ones are refused |
//! | the machine crashes, or the process is frozen, or the link is cut | silence |
//! | … and the machine restarts | the connection closes as soon as somebody writes to it |
//!
//! So a short cut makes packets late, and a longer one makes them later than the cut, as the pauses between two attempts double.
//! A protocol that must notice a silent connection earlier needs a timeout of its own. Packets that are not acknowledged when a
//! connection breaks are in doubt: they may have arrived or not.
//!
//! `netsplit_models::tcp` models how TCP does this, with its windows and its
//! congestion control. Left out here: both of these, the handshake (the first packet opens a connection, and the others wait for
//! its acknowledgement), and measured round trips, which would add to the first 200 ms. An attempt to open a connection is repeated
//! five times after a second each, and then after 2, 4, 8 seconds and so on, as Linux does.

mod framed;
mod sockets;

pub use framed::Framed;
pub use sockets::Sockets;

use netsplit::prelude::*;
use netsplit::process::Value;
use netsplit::process::sorted::Map;
use std::collections::VecDeque;
use std::fmt;
use std::time::Duration;

/// The pause before a packet is sent again, which doubles each time (Linux: at least 200 ms).
pub const FIRST_PAUSE: Duration = Duration::from_millis(200);

/// The same for the packet that opens a connection (RFC 6298, section 2.1).
const OPENING_PAUSE: Duration = Duration::from_secs(1);

/// How often that pause stays the same before it begins to double (`tcp_syn_linear_timeouts` of Linux).
const LINEAR_OPENINGS: u32 = 4;

/// The longest pause between two attempts (RFC 6298, section 2.5, and Linux).
pub const LONGEST_PAUSE: Duration = Duration::from_secs(120);

/// How often a packet is sent again before the connection closes (`tcp_retries2` of Linux), which takes a quarter of an hour.
const MOST_ATTEMPTS: u32 = 15;

/// How long an acknowledgement waits for a packet that can carry it (delayed acknowledgements of Linux).
const ACKNOWLEDGEMENT_DELAY: Duration = Duration::from_millis(40);

/// The number of packets that the buffer of a socket holds if nothing else is said. Small ones fill that of Linux after about 1,100,
/// and ones of 20 kB after four.
pub const BUFFER: usize = 1_000;

/// The other end of a connection. A node has the port 0 if nothing else is said.
#[derive(Clone, Copy, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub struct Peer {
    /// The node.
    pub node: NodeId,
    /// Tells its connections apart. Both ends have the same one.
    pub port: u64,
}

impl From<NodeId> for Peer {
    fn from(node: NodeId) -> Peer {
        Peer { node, port: 0 }
    }
}

impl fmt::Debug for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.port {
            0 => write!(f, "{}", self.node),
            port => write!(f, "{}:{port}", self.node),
        }
    }
}

/// A message of the transport: a packet, or one that controls the connection.
#[derive(Clone, Copy, Hash, PartialEq, Eq)]
pub struct Frame<P> {
    port: u64,
    /// The number of the connection, which its opener has chosen.
    connection: u64,
    /// How often the process that accepts the connection has started. Zero if its opener does not know it yet.
    accepted: u64,
    /// The number of the last packet that has arrived, with all before it.
    acknowledged: u64,
    segment: Segment<P>,
}

#[derive(Clone, Copy, Hash, PartialEq, Eq)]
enum Segment<P> {
    /// A packet with its number.
    Packet(u64, P),
    /// The last packet of a connection that is closed.
    Close(u64),
    /// Only acknowledges.
    Ack,
    /// There is no such connection.
    Reset,
}

/// The packet comes first, so that frames are counted by their packets.
impl<P: fmt::Debug> fmt::Debug for Frame<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Frame { connection, acknowledged, segment, .. } = self;
        match segment {
            Segment::Packet(number, packet) => write!(f, "{packet:?} {connection}#{number}"),
            Segment::Close(number) => write!(f, "Close {connection}#{number}"),
            Segment::Ack => write!(f, "Ack {connection}#{acknowledged}"),
            Segment::Reset => write!(f, "Reset {connection}"),
        }
    }
}

impl<P> Frame<P> {
    /// Returns the port of its connection.
    pub fn port(&self) -> u64 {
        self.port
    }

    /// Returns the packet that it carries, if any.
    pub fn packet(&self) -> Option<&P> {
        if let Segment::Packet(_, packet) = &self.segment { Some(packet) } else { None }
    }

    /// Returns the answer of an operating system that knows no such connection. See [`Process::refuse`].
    pub fn refuse(&self) -> Option<Frame<P>> {
        let is_reset = matches!(self.segment, Segment::Reset);
        (!is_reset).then_some(Frame { segment: Segment::Reset, acknowledged: 0, ..*self })
    }
}

/// The timers of a [`Transport`], for the connection with a peer.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// The oldest packet has not been acknowledged.
    Resend(Peer),
    /// An acknowledgement has waited for a packet to carry it.
    Acknowledge(Peer),
}

/// An event on a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event<P> {
    /// The other side has opened a connection. The last one with it is over.
    Opened,
    /// A packet has arrived.
    Packet(P),
    /// The connection is over: the other side has closed it, or knows nothing of it.
    Closed,
}

/// The connections of a process, at most one with each port of a node.
#[derive(Clone, Debug, Hash)]
pub struct Transport<P> {
    connections: Map<Peer, Connection<P>>,
    buffer: usize,
    /// How often the process has started.
    starts: u64,
}

#[derive(Clone, Debug, Hash)]
struct Connection<P> {
    peer: Peer,
    /// See [`Frame`].
    accepted: u64,
    /// The number of packets that the buffer of its socket holds.
    buffer: usize,
    /// The silence after which its opener replaces it. See [`Sockets::with_timeout`].
    timeout: Duration,
    id: u64,
    is_opener: bool,
    /// The packets that are not acknowledged, oldest first. `None` closes the connection.
    queue: VecDeque<Option<P>>,
    /// The number of packets before the queue.
    acknowledged: u64,
    /// How many packets of the queue are on their way.
    sent: usize,
    /// How often the oldest packet was sent again.
    attempts: u32,
    /// Whether the other side answers. If not, one packet is on its way, and the others wait.
    is_answered: bool,
    /// The number of packets that have arrived in order.
    received: u64,
    /// The packets that have arrived before an earlier one.
    early: Map<u64, Option<P>>,
    owes_acknowledgement: bool,
    /// This side has closed it, and sends what is left.
    is_closing: bool,
}

impl<P> Default for Transport<P> {
    fn default() -> Self {
        Transport::with_buffer(BUFFER)
    }
}

impl<P> Transport<P> {
    /// Creates a process without connections. The buffers of its sockets will hold this number of packets.
    pub fn with_buffer(buffer: usize) -> Self {
        Transport { connections: Map::new(), buffer, starts: 1 }
    }
}

/// The name of the record with the number of starts.
const STARTS: &str = "starts of the transport";

impl<P: Value> Transport<P> {
    /// Tells a process that accepts connections that it has restarted, so that it does not take late packets for those of new
    /// connections. TCP begins with random numbers for that.
    pub fn restart<Q: Process>(&mut self, ctx: &mut Context<Q>) {
        self.starts = ctx.read(STARTS).expect("it was written as a number").unwrap_or(1) + 1;
        ctx.write(STARTS, &self.starts);
        ctx.sync();
    }

    /// Opens a connection. It replaces the last one with this peer, and needs a greater `id`, also after a restart.
    ///
    /// The other side learns of it from the first packet.
    pub fn open<Q>(&mut self, to: impl Into<Peer>, id: u64, ctx: &mut Context<Q>)
    where
        Q: Process<Timer: From<Timer>>,
    {
        let to = to.into();
        self.forget(to, ctx);
        self.connections.insert(to, Connection::new(to, id, 0, self.buffer));
    }

    /// Returns whether there is a connection with this peer that neither side has closed, as far as this side knows.
    pub fn is_open(&self, to: impl Into<Peer>) -> bool {
        self.connections.get(&to.into()).is_some_and(|connection| !connection.is_closing)
    }

    /// Returns whether the other side has acknowledged anything. If not, the connection may be refused.
    pub fn is_accepted(&self, to: impl Into<Peer>) -> bool {
        self.connections.get(&to.into()).is_some_and(|connection| connection.acknowledged > 0)
    }

    /// Returns the number of packets that the other side has not acknowledged.
    pub fn backlog(&self, to: impl Into<Peer>) -> usize {
        self.connections.get(&to.into()).map_or(0, |connection| connection.queue.len())
    }

    /// Returns the packets that the other side has not acknowledged, oldest first.
    pub fn packets<T: Into<Peer>>(&self, to: T) -> impl Iterator<Item = &P> + use<'_, P, T> {
        self.connections.get(&to.into()).into_iter().flat_map(|connection| connection.queue.iter().flatten())
    }

    /// Returns whether the buffer of the socket is full, so that who writes to it must wait.
    pub fn is_blocked(&self, to: impl Into<Peer>) -> bool {
        self.backlog(to) >= self.buffer
    }

    /// Sends a packet, unless the connection is closed. If the buffer is full, the packet waits in the process, and is lost with
    /// it or with the connection.
    pub fn send<Q>(&mut self, to: impl Into<Peer>, packet: P, ctx: &mut Context<Q>)
    where
        Q: Process<Message: From<Frame<P>>, Timer: From<Timer>>,
    {
        if let Some(connection) =
            self.connections.get_mut(&to.into()).filter(|connection| !connection.is_closing)
        {
            connection.queue.push_back(Some(packet));
            connection.transmit(ctx);
        }
    }

    /// Closes a connection. The operating system still sends what is in its buffer, and the other side learns of the end after
    /// that.
    pub fn close<Q>(&mut self, to: impl Into<Peer>, ctx: &mut Context<Q>)
    where
        Q: Process<Message: From<Frame<P>>, Timer: From<Timer>>,
    {
        if let Some(connection) =
            self.connections.get_mut(&to.into()).filter(|connection| !connection.is_closing)
        {
            connection.is_closing = true;
            connection.queue.truncate(self.buffer);
            connection.queue.push_back(None);
            connection.transmit(ctx);
        }
    }

    /// Closes all connections at once, as an operating system does for a killed process. See [`Process::on_kill`].
    pub fn abort<Q>(&mut self, ctx: &mut Context<Q>)
    where
        Q: Process<Message: From<Frame<P>>>,
    {
        for connection in std::mem::take(&mut self.connections).values() {
            ctx.send(connection.peer.node, connection.frame(Segment::Reset).into());
        }
    }

    /// Handles a frame.
    pub fn receive<Q>(&mut self, from: NodeId, frame: Frame<P>, ctx: &mut Context<Q>) -> Vec<Event<P>>
    where
        Q: Process<Message: From<Frame<P>>, Timer: From<Timer>>,
    {
        let mut events = Vec::new();
        let from = Peer { node: from, port: frame.port };
        let known = self.connections.get(&from);
        let is_new = known.is_none_or(|connection| !connection.is_opener && connection.id < frame.connection);
        if is_new && matches!(frame.segment, Segment::Packet(1, _)) {
            self.forget(from, ctx);
            self.connections.insert(from, Connection::new(from, frame.connection, self.starts, self.buffer));
            events.push(Event::Opened);
        }
        let Some(connection) = self.connections.get_mut(&from).filter(|connection| connection.is_of(&frame))
        else {
            if let Some(answer) = frame.refuse() {
                ctx.send(from.node, answer.into());
            }
            return events;
        };
        connection.accepted = connection.accepted.max(frame.accepted);
        let is_closing = connection.is_closing;
        let is_over = connection.receive(frame, &mut events, ctx);
        if is_closing {
            events.clear();
        }
        if is_over {
            self.forget(from, ctx);
            events.extend((!is_closing).then_some(Event::Closed));
        }
        events
    }

    /// Handles a timer. Returns the peer if the connection with it is over, because nothing has arrived there for too long.
    pub fn on_timer<Q>(&mut self, timer: Timer, ctx: &mut Context<Q>) -> Option<Peer>
    where
        Q: Process<Message: From<Frame<P>>, Timer: From<Timer>>,
    {
        let (Timer::Resend(to) | Timer::Acknowledge(to)) = timer;
        let connection = self.connections.get_mut(&to)?;
        match timer {
            Timer::Acknowledge(_) => connection.acknowledge(ctx),
            Timer::Resend(_) if connection.queue.is_empty() => {}
            Timer::Resend(_) if connection.attempts == MOST_ATTEMPTS => {
                let is_closing = connection.is_closing;
                self.forget(to, ctx);
                return (!is_closing).then_some(to);
            }
            Timer::Resend(_) => {
                connection.attempts += 1;
                (connection.sent, connection.is_answered) = (0, false);
                connection.transmit(ctx);
            }
        }
        None
    }

    fn forget<Q>(&mut self, to: Peer, ctx: &mut Context<Q>)
    where
        Q: Process<Timer: From<Timer>>,
    {
        self.connections.remove(&to);
        ctx.cancel_timer(&Timer::Resend(to).into());
        ctx.cancel_timer(&Timer::Acknowledge(to).into());
    }
}

impl<P: Value> Connection<P> {
    fn new(peer: Peer, id: u64, accepted: u64, buffer: usize) -> Self {
        let is_opener = accepted == 0;
        Connection {
            peer,
            accepted,
            buffer,
            timeout: Duration::MAX,
            id,
            is_opener,
            queue: VecDeque::new(),
            acknowledged: 0,
            sent: 0,
            attempts: 0,
            is_answered: !is_opener,
            received: 0,
            early: Map::new(),
            owes_acknowledgement: false,
            is_closing: false,
        }
    }

    /// Returns whether a frame belongs to this connection, and both sides mean the same one.
    fn is_of(&self, frame: &Frame<P>) -> bool {
        let has_sent = frame.acknowledged <= self.acknowledged + self.queue.len() as u64;
        let is_same = self.accepted == frame.accepted || self.accepted == 0 || frame.accepted == 0;
        self.id == frame.connection && is_same && has_sent
    }

    fn frame(&self, segment: Segment<P>) -> Frame<P> {
        let &Connection { peer: Peer { port, .. }, id, accepted, received, .. } = self;
        Frame { port, connection: id, accepted, acknowledged: received, segment }
    }

    /// Sends the packets that may be on their way now.
    fn transmit<Q>(&mut self, ctx: &mut Context<Q>)
    where
        Q: Process<Message: From<Frame<P>>, Timer: From<Timer>>,
    {
        let before = self.sent;
        while self.sent < self.queue.len().min(self.buffer) && (self.is_answered || self.sent == 0) {
            self.sent += 1;
            let number = self.acknowledged + self.sent as u64;
            let segment = match &self.queue[self.sent - 1] {
                Some(packet) => Segment::Packet(number, packet.clone()),
                None => Segment::Close(number),
            };
            ctx.send(self.peer.node, self.frame(segment).into());
        }
        if self.sent > before && self.owes_acknowledgement {
            self.owes_acknowledgement = false;
            ctx.cancel_timer(&Timer::Acknowledge(self.peer).into());
        }
        if self.sent > 0 && before == 0 {
            // Wakes up when the time-out is over, as Linux does for `TCP_USER_TIMEOUT`.
            let left = self.timeout.checked_sub(self.silence()).filter(|left| !left.is_zero());
            let pause = self.pause(self.attempts).min(left.unwrap_or(Duration::MAX).max(FIRST_PAUSE));
            ctx.set_timer(Timer::Resend(self.peer).into(), pause);
        }
    }

    /// Returns the sum of the pauses after which the oldest packet was sent again.
    fn silence(&self) -> Duration {
        (0..self.attempts).map(|attempts| self.pause(attempts)).sum()
    }

    /// Returns how long it waits for an acknowledgement after this many retransmissions.
    fn pause(&self, attempts: u32) -> Duration {
        let (first, doublings) = match self.is_opener && self.acknowledged == 0 {
            true => (OPENING_PAUSE, attempts.saturating_sub(LINEAR_OPENINGS)),
            false => (FIRST_PAUSE, attempts),
        };
        first.saturating_mul(1 << doublings).min(LONGEST_PAUSE)
    }

    fn acknowledge<Q>(&mut self, ctx: &mut Context<Q>)
    where
        Q: Process<Message: From<Frame<P>>>,
    {
        self.owes_acknowledgement = false;
        ctx.send(self.peer.node, self.frame(Segment::Ack).into());
    }

    /// Takes a frame. Returns whether the connection is over.
    fn receive<Q>(&mut self, frame: Frame<P>, events: &mut Vec<Event<P>>, ctx: &mut Context<Q>) -> bool
    where
        Q: Process<Message: From<Frame<P>>, Timer: From<Timer>>,
    {
        let arrived = frame.acknowledged.saturating_sub(self.acknowledged).min(self.queue.len() as u64);
        if arrived > 0 {
            self.queue.drain(..arrived as usize);
            self.acknowledged += arrived;
            self.sent = self.sent.saturating_sub(arrived as usize);
            (self.attempts, self.is_answered) = (0, true);
            ctx.cancel_timer(&Timer::Resend(self.peer).into());
            if self.sent > 0 {
                ctx.set_timer(Timer::Resend(self.peer).into(), FIRST_PAUSE);
            }
            self.transmit(ctx);
        }
        let (number, packet) = match frame.segment {
            Segment::Packet(number, packet) => (number, Some(packet)),
            Segment::Close(number) => (number, None),
            Segment::Ack => return self.is_closing && self.queue.is_empty(),
            Segment::Reset => return true,
        };
        // A sender that opens a connection or has lost a packet waits for the acknowledgement.
        let is_awaited = number == 1 || number != self.received + 1 || !self.early.is_empty();
        if number > self.received {
            self.early.insert(number, packet);
        }
        while let Some(packet) = self.early.remove(&(self.received + 1)) {
            self.received += 1;
            let Some(packet) = packet else {
                ctx.send(self.peer.node, self.frame(Segment::Reset).into());
                return true;
            };
            events.push(Event::Packet(packet));
        }
        // The process may answer in this very handler. Then the answer carries the acknowledgement.
        if is_awaited || !self.owes_acknowledgement {
            self.owes_acknowledgement = true;
            let delay = if is_awaited { Duration::ZERO } else { ACKNOWLEDGEMENT_DELAY };
            ctx.set_timer(Timer::Acknowledge(self.peer).into(), delay);
        }
        self.is_closing && self.queue.is_empty()
    }
}
