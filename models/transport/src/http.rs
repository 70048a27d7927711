//! HTTP connections between a proxy and its server: keep-alive, pipelining, and the streams of HTTP/2.
//!
//! Clients ask a proxy, which forwards each request over one of its connections to the server (RFC 9112). A connection begins
//! with the handshake of TCP, which takes a round trip. The modes differ in what comes then:
//!
//! - **close**: one request. HTTP/1.0 does this, and `Connection: close` asks for it.
//! - **keep_alive**: one request after the other (section 9.3).
//! - **pipelining**: several requests at a time. The server may work on them at once, but must respond in their order
//!   (section 9.3.2), so a slow request delays all that follow it. This is *head-of-line blocking*.
//! - **http2**: several at a time, each with the number of its *stream*, so responses come in any order (RFC 9113).
//!
//! ```text
//! client         proxy           server
//!   | Get a        |               |
//!   |------------->| Syn           |
//!   |              |-------------->|
//!   |              |        SynAck |
//!   | Get b        |<--------------|
//!   |------------->| Request a, b  |
//!   |              |-------------->| (b is ready before a)
//!   |       a, b   | Response a, b |
//!   |<-------------|<--------------|
//! ```
//!
//! **A response of HTTP/1.1 does not say what it is for.** It is the response to the oldest request without one. So a connection
//! is lost with the first response that does not come: the proxy closes it, and sends its requests again over another one
//! (they are all GET, which is idempotent: RFC 9110, section 9.2.2). If it went on with the connection, a late response would be
//! taken for that of the next request, and one user would see what belongs to another.
//!
//! **HTTP/2 gives up the stream, and keeps the connection.** The proxy resets a stream without a response (RFC 9113, section
//! 5.4.2), and sends the request again on a new one. With the reset it sends a PING (section 6.7), which the RFC does not
//! require. If the connection does not answer that either, it is broken. One connection is enough for a server (section 9.1).
//!
//! **A lost packet makes all later ones of its connection wait**, whatever their streams: TCP sends it again and delivers in order
//! (see [`transport`]). If the server is killed, its connections close, and their requests are sent again at once over a new one. If
//! that is refused, they wait for the timeout.
//!
//! Left out: bandwidth, TLS, flow control, the server's limits on idle connections and on streams, and the error that a real proxy returns
//! after some attempts. After a failed connection, the proxy pipelines at once, which RFC 9112, section 9.3.2, forbids because an error
//! response could be lost. This server sends none.

pub mod parameters;
mod proxy;

pub use parameters::{Http, Mistake, Mode, Parameters};
pub use proxy::Proxy;

use netsplit::client::RequestId;
use netsplit::distribution::Distribution;
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit_models_common::transport::{self, Event, Peer};
use std::fmt;

/// What a client asks for. Every request has a resource of its own, so that a mistaken response is noticed.
pub type Resource = RequestId;

/// The connections of the proxy or the server.
type Transport = transport::Transport<Packet>;

/// The messages between clients, proxy and server.
#[derive(Clone, Hash, PartialEq)]
pub enum Message {
    /// A client asks the proxy.
    Get(Resource),
    /// The proxy responds to the client's request with this content.
    Content(RequestId, Resource),
    /// A frame of a connection between proxy and server.
    Frame(transport::Frame<Packet>),
}

impl From<transport::Frame<Packet>> for Message {
    fn from(frame: transport::Frame<Packet>) -> Message {
        Message::Frame(frame)
    }
}

/// Frames are counted by their packets.
impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Get(resource) => write!(f, "Get({resource:?})"),
            Message::Content(request, content) => write!(f, "Content({request:?}, {content:?})"),
            Message::Frame(frame) => frame.fmt(f),
        }
    }
}

/// What proxy and server send over a connection.
#[derive(Clone, Debug, Hash, PartialEq)]
pub enum Packet {
    /// Opens the connection. Requests wait until it has arrived, as for the handshake of TCP.
    Syn,
    /// Asks for a resource.
    Request {
        /// The number of the request in this connection. For HTTP/2, also that of its stream.
        number: u64,
        /// What is asked for.
        resource: Resource,
    },
    /// RST_STREAM of HTTP/2: nobody waits for the response on this stream any more.
    ResetStream(u64),
    /// PING of HTTP/2 with any data: asks whether the connection works. The answer is on stream 0, and has the same data.
    Ping(Resource),
    /// The response to a request.
    Response {
        /// With HTTP/2, the request that it is for.
        stream: Option<u64>,
        /// The content.
        content: Resource,
    },
}

/// The stream of HTTP/2 that stands for the connection itself.
const CONNECTION: u64 = 0;

/// The timers of the server.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Ends its work on a request.
    Worked(Worked),
    /// The connections need something.
    Transport(transport::Timer),
}

netsplit_models_common::transport_timer!(Timer);

/// A request that the server works on.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct Worked {
    connection: Peer,
    request: u64,
    resource: Resource,
}

/// The server's side of a connection.
#[derive(Clone, Debug, Default, Hash)]
struct Accepted {
    /// The number of responses to requests.
    responses: u64,
    /// The responses that wait for earlier ones.
    ready: Map<u64, Resource>,
    /// The streams that were reset.
    reset: Set<u64>,
}

/// The server.
#[derive(Clone, Debug, Hash)]
pub struct Server {
    work: Distribution,
    has_streams: bool,
    transport: Transport,
    connections: Map<Peer, Accepted>,
}

impl Server {
    /// Creates a server that works on each request for a while, and that speaks HTTP/2 if it `has_streams`.
    pub fn new(work: Distribution, has_streams: bool) -> Self {
        Server { work, has_streams, transport: Transport::default(), connections: Map::new() }
    }

    fn on_packet(&mut self, connection: Peer, packet: Packet, ctx: &mut Context<Self>) {
        match packet {
            Packet::Request { number, resource } => {
                let work = ctx.sample(&self.work);
                ctx.start_work(Timer::Worked(Worked { connection, request: number, resource }), work);
            }
            Packet::ResetStream(stream) => {
                if let Some(accepted) = self.connections.get_mut(&connection) {
                    accepted.reset.insert(stream);
                }
            }
            Packet::Ping(content) => {
                let answer = Packet::Response { stream: Some(CONNECTION), content };
                self.transport.send(connection, answer, ctx);
            }
            Packet::Syn | Packet::Response { .. } => {}
        }
    }

    /// Responds at once with HTTP/2, or else when all earlier requests have their responses.
    fn on_worked(&mut self, Worked { connection, request, resource }: Worked, ctx: &mut Context<Self>) {
        let Some(accepted) = self.connections.get_mut(&connection) else { return };
        if accepted.reset.contains(&request) {
            return;
        }
        accepted.ready.insert(request, resource);
        let next = |accepted: &Accepted| if self.has_streams { request } else { accepted.responses + 1 };
        while let Some(content) = accepted.ready.remove(&next(accepted)) {
            accepted.responses += 1;
            let stream = self.has_streams.then_some(request);
            self.transport.send(connection, Packet::Response { stream, content }, ctx);
        }
    }
}

impl Process for Server {
    type Message = Message;
    type Timer = Timer;

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let Message::Frame(frame) = message else { return };
        let connection = Peer { node: from, port: frame.port() };
        for event in self.transport.receive(from, frame, ctx) {
            match event {
                Event::Opened => drop(self.connections.insert(connection, Accepted::default())),
                Event::Packet(packet) => self.on_packet(connection, packet, ctx),
                Event::Closed => drop(self.connections.remove(&connection)),
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Worked(worked) => self.on_worked(worked, ctx),
            Timer::Transport(timer) => {
                if let Some(connection) = self.transport.on_timer(timer, ctx) {
                    self.connections.remove(&connection);
                }
            }
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.transport.restart(ctx);
    }

    fn on_kill(&mut self, ctx: &mut Context<Self>) {
        self.transport.abort(ctx);
    }

    fn refuse(message: &Message) -> Option<Message> {
        message.refuse()
    }
}

impl Message {
    /// Returns what an operating system answers for a process that was killed. Clients only see that nobody answers.
    fn refuse(&self) -> Option<Message> {
        match self {
            Message::Frame(frame) => frame.refuse().map(Message::Frame),
            Message::Get(_) | Message::Content(..) => None,
        }
    }
}
