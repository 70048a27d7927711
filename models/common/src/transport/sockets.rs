//! Connections between clients and servers, for a protocol whose message type has a variant for frames.

use super::{Connection, Event, Frame, Framed, Peer, Timer, Transport};
use netsplit::prelude::*;
use netsplit::process::Value;
use netsplit::process::sorted::{Map, Set};
use std::time::Duration;

/// The connections of a process that is a client, a server, or both.
///
/// A client opens a connection with its first [request](Sockets::request), and another one after that has closed. A server
/// [answers](Sockets::answer) over the connection of the client. A node that has never connected gets plain messages, so a server
/// also serves processes that know nothing of frames.
#[derive(Clone, Debug, Hash)]
pub struct Sockets<M> {
    transport: Transport<M>,
    timeout: Duration,
    /// The servers with a timeout of their own.
    timeouts: Map<NodeId, Duration>,
    /// The number of connections that it has opened since it started.
    opened: u64,
    /// The nodes that have connected to it since then.
    clients: Set<NodeId>,
}

/// More connections than a process opens between two restarts.
const MOST_OPENED: u64 = 1_000_000_000;

/// Returns the port of the connections from a client to a server. Two nodes can be each other's clients.
fn port(client: NodeId, server: NodeId) -> u64 {
    u64::from(client < server)
}

impl<M> Default for Sockets<M> {
    fn default() -> Self {
        Sockets::with_timeout(Duration::MAX)
    }
}

impl<M> Sockets<M> {
    /// Creates a client that gives up a silent connection: if TCP has retransmitted a packet for this long, the next request goes
    /// over a new connection. Requests that the server has not acknowledged are then in doubt. As a retransmission takes at least
    /// 200 ms, the timeout may be that much late.
    pub fn with_timeout(timeout: Duration) -> Self {
        Sockets {
            transport: Transport::default(),
            timeout,
            timeouts: Map::new(),
            opened: 0,
            clients: Set::new(),
        }
    }

    /// Sets another timeout for the connections to one server.
    pub fn set_timeout(&mut self, server: NodeId, timeout: Duration) {
        self.timeouts.insert(server, timeout);
    }
}

impl<M: Value> Sockets<M> {
    /// Tells the sockets that their process has restarted. See [`Transport::restart`].
    pub fn restart<Q: Process>(&mut self, ctx: &mut Context<Q>) {
        self.transport.restart(ctx);
    }

    /// Sends a message to a server.
    pub fn request<Q>(&mut self, server: NodeId, message: M, ctx: &mut Context<Q>)
    where
        Q: Process<Message: From<Frame<M>>, Timer: From<Timer>>,
    {
        let to = Peer { node: server, port: port(ctx.id(), server) };
        if self.usable(to).is_none() {
            self.opened += 1;
            self.transport.open(to, (self.transport.starts - 1) * MOST_OPENED + self.opened, ctx);
            let timeout = self.timeouts.get(&server).copied().unwrap_or(self.timeout);
            self.transport.connections.get_mut(&to).expect("it was opened").timeout = timeout;
        }
        self.transport.send(to, message, ctx);
    }

    /// Returns whether a request would wait behind a packet that TCP is retransmitting.
    pub fn is_stalled<Q: Process>(&self, server: NodeId, ctx: &Context<Q>) -> bool {
        let to = Peer { node: server, port: port(ctx.id(), server) };
        self.usable(to).is_some_and(|connection| connection.attempts > 0)
    }

    /// Returns the connection to a server, unless it is closed or has timed out.
    fn usable(&self, to: Peer) -> Option<&Connection<M>> {
        let connection = self.transport.connections.get(&to)?;
        (!connection.is_closing && connection.silence() < connection.timeout).then_some(connection)
    }

    /// Sends a message to a client, unless its connection has closed. Returns the message if the client has never connected.
    pub fn send_if_connected<Q>(&mut self, client: NodeId, message: M, ctx: &mut Context<Q>) -> Option<M>
    where
        Q: Process<Message: From<Frame<M>>, Timer: From<Timer>>,
    {
        if !self.clients.contains(&client) {
            return Some(message);
        }
        self.transport.send(Peer { node: client, port: port(client, ctx.id()) }, message, ctx);
        None
    }

    /// Sends a message to a client, unless its connection has closed.
    pub fn answer<Q>(&mut self, client: NodeId, message: M, ctx: &mut Context<Q>)
    where
        Q: Process<Message = M, Timer: From<Timer>>,
        M: From<Frame<M>>,
    {
        if let Some(message) = self.send_if_connected(client, message, ctx) {
            ctx.send(client, message);
        }
    }

    /// Returns whether a client had a connection, which has closed.
    pub fn has_lost<Q: Process>(&self, client: NodeId, ctx: &Context<Q>) -> bool {
        let peer = Peer { node: client, port: port(client, ctx.id()) };
        self.clients.contains(&client) && !self.transport.is_open(peer)
    }

    /// Closes the connection to a server. Answers that are on their way are lost.
    pub fn close<Q>(&mut self, server: NodeId, ctx: &mut Context<Q>)
    where
        Q: Process<Message: From<Frame<M>>, Timer: From<Timer>>,
    {
        self.transport.close(Peer { node: server, port: port(ctx.id(), server) }, ctx);
    }

    /// Closes all connections of a killed process. See [`Transport::abort`].
    pub fn abort<Q: Process<Message: From<Frame<M>>>>(&mut self, ctx: &mut Context<Q>) {
        self.transport.abort(ctx);
    }

    /// Handles a frame. See [`Transport::receive`].
    pub fn receive<Q>(&mut self, from: NodeId, frame: Frame<M>, ctx: &mut Context<Q>) -> Vec<Event<M>>
    where
        Q: Process<Message: From<Frame<M>>, Timer: From<Timer>>,
    {
        let peer = Peer { node: from, port: frame.port };
        // The transport would take a late first answer of a server for a new connection.
        if frame.port == port(ctx.id(), from) && !self.transport.connections.contains_key(&peer) {
            frame.refuse().into_iter().for_each(|reset| ctx.send(from, reset.into()));
            return Vec::new();
        }
        let events = self.transport.receive(from, frame, ctx);
        if matches!(events.first(), Some(Event::Opened)) {
            self.clients.insert(from);
        }
        events
    }

    /// Handles a message, for a client that ignores whether connections open and close. Returns the messages that have arrived on a
    /// connection, and drops plain ones.
    pub fn responses<Q>(&mut self, from: NodeId, message: Q::Message, ctx: &mut Context<Q>) -> Vec<M>
    where
        Q: Process<Message: Framed<M>, Timer: From<Timer>>,
    {
        message.into_frame().map_or_else(|_| Vec::new(), |frame| self.packets(from, frame, ctx))
    }

    /// Handles a message, for a server. Returns the messages that have arrived on a connection, or the message itself if it is plain.
    pub fn requests<Q>(&mut self, from: NodeId, message: M, ctx: &mut Context<Q>) -> Vec<M>
    where
        Q: Process<Message = M, Timer: From<Timer>>,
        M: Framed<M>,
    {
        message.into_frame().map_or_else(|plain| vec![plain], |frame| self.packets(from, frame, ctx))
    }

    fn packets<Q>(&mut self, from: NodeId, frame: Frame<M>, ctx: &mut Context<Q>) -> Vec<M>
    where
        Q: Process<Message: From<Frame<M>>, Timer: From<Timer>>,
    {
        let packet = |event| if let Event::Packet(message) = event { Some(message) } else { None };
        self.receive(from, frame, ctx).into_iter().filter_map(packet).collect()
    }

    /// Handles a timer. Returns the other node if TCP has given up the connection with it.
    pub fn on_timer<Q>(&mut self, timer: Timer, ctx: &mut Context<Q>) -> Option<NodeId>
    where
        Q: Process<Message: From<Frame<M>>, Timer: From<Timer>>,
    {
        self.transport.on_timer(timer, ctx).map(|peer| peer.node)
    }
}
