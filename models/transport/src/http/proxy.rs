//! The proxy: forwards the requests of clients over its connections to the server.

use super::{CONNECTION, Message, Mistake, Mode, Packet, Parameters, Resource, Transport};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit_models_common::transport::{self, Event, Peer};
use std::collections::VecDeque;
use std::sync::Arc;

/// The timers of the proxy.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Ends a wait on a connection: for the response on this stream of HTTP/2, or on stream 0 for the answer to a PING. HTTP/1.1
    /// waits on stream 0 for the response to the oldest request.
    TimeOut(u64, u64),
    /// The connections need something.
    Transport(transport::Timer),
}

netsplit_models_common::transport_timer!(Timer);

/// The gauge with the number of requests that wait for a connection.
pub(super) const WAITING: &str = "waiting for a connection";

/// The proxy's side of a connection.
#[derive(Clone, Debug, Default, Hash)]
struct Connection {
    requests: u64,
    /// The requests without a response, oldest first.
    open: VecDeque<(u64, Resource)>,
    /// Whether it has got a PING, and has answered nothing since.
    is_asked: bool,
}

/// The proxy.
#[derive(Clone, Debug, Hash)]
pub struct Proxy {
    options: Arc<Parameters>,
    server: NodeId,
    waiting: VecDeque<Resource>,
    transport: Transport,
    /// By their ports.
    connections: Map<u64, Connection>,
    /// The port of the last connection.
    last: u64,
    /// The last request that was answered, and the content that its client got.
    answered: Option<(Resource, Resource)>,
}

impl Proxy {
    /// Creates a proxy of `server`.
    pub fn new(server: NodeId, options: Arc<Parameters>) -> Self {
        let (waiting, connections) = (VecDeque::new(), Map::new());
        Proxy {
            options,
            server,
            waiting,
            transport: Transport::default(),
            connections,
            last: 0,
            answered: None,
        }
    }

    /// Returns the last request that was answered, and the content that its client got.
    pub fn answered(&self) -> Option<(Resource, Resource)> {
        self.answered
    }

    /// Returns whether no request waits for its response.
    pub fn is_idle(&self) -> bool {
        self.waiting.is_empty() && self.connections.values().all(|connection| connection.open.is_empty())
    }

    fn has_streams(&self) -> bool {
        self.options.mode == Mode::Http2
    }

    fn peer(&self, port: u64) -> Peer {
        Peer { node: self.server, port }
    }

    /// Returns the connection for the next request: an idle one, a new one, or the least busy if requests can share it.
    fn next_connection(&mut self, ctx: &mut Context<Self>) -> Option<u64> {
        let least_busy = self.connections.iter().min_by_key(|(_, connection)| connection.open.len());
        let (least_busy, requests) =
            least_busy.map_or((0, usize::MAX), |(&n, connection)| (n, connection.open.len()));
        let most = if self.has_streams() { 1 } else { self.options.connections };
        if requests > 0 && self.connections.len() < most {
            self.last += 1;
            self.connections.insert(self.last, Connection::default());
            let peer = self.peer(self.last);
            self.transport.open(peer, self.last, ctx);
            self.transport.send(peer, Packet::Syn, ctx);
            return Some(self.last);
        }
        let shares = matches!(self.options.mode, Mode::Pipelining | Mode::Http2);
        (requests == 0 || shares).then_some(least_busy)
    }

    /// Enabled while a request waits and there is a connection for it.
    fn forward(&mut self, ctx: &mut Context<Self>) {
        let has_streams = self.has_streams();
        while !self.waiting.is_empty()
            && let Some(number) = self.next_connection(ctx)
            && let Some(resource) = self.waiting.pop_front()
        {
            let peer = self.peer(number);
            let connection = self.connections.get_mut(&number).expect("it was chosen");
            connection.requests += 1;
            connection.open.push_back((connection.requests, resource));
            self.transport.send(peer, Packet::Request { number: connection.requests, resource }, ctx);
            if has_streams {
                ctx.set_timer(Timer::TimeOut(number, connection.requests), self.options.timeout);
            } else if connection.open.len() == 1 {
                ctx.set_timer(Timer::TimeOut(number, CONNECTION), self.options.timeout);
            }
        }
        ctx.gauge(WAITING, self.waiting.len() as u64);
    }

    /// Without a stream, a response is for the oldest request.
    fn on_response(&mut self, number: u64, stream: Option<u64>, content: Resource, ctx: &mut Context<Self>) {
        let Some(connection) = self.connections.get_mut(&number) else { return };
        if let Some(stream) = stream {
            // The connection works.
            connection.is_asked = false;
            ctx.cancel_timer(&Timer::TimeOut(number, CONNECTION));
            ctx.cancel_timer(&Timer::TimeOut(number, stream));
        }
        let is_for = |request: u64| stream.is_none_or(|stream| stream == request);
        let place = connection.open.iter().position(|&(request, _)| is_for(request));
        let Some((_, request)) = place.and_then(|place| connection.open.remove(place)) else { return };
        self.answered = Some((request, content));
        ctx.send(request.client, Message::Content(request, content));
        if stream.is_none() {
            ctx.cancel_timer(&Timer::TimeOut(number, CONNECTION));
            if !connection.open.is_empty() {
                ctx.set_timer(Timer::TimeOut(number, CONNECTION), self.options.timeout);
            }
        }
        if self.options.mode == Mode::Close {
            self.close(number, ctx);
        }
    }

    /// Closes a connection. Returns its open requests to the front of the line.
    fn close(&mut self, number: u64, ctx: &mut Context<Self>) {
        let Some(connection) = self.connections.remove(&number) else { return };
        self.transport.close(self.peer(number), ctx);
        for (stream, request) in connection.open.into_iter().rev() {
            ctx.cancel_timer(&Timer::TimeOut(number, stream));
            self.waiting.push_front(request);
        }
        ctx.cancel_timer(&Timer::TimeOut(number, CONNECTION));
    }

    /// Gives up a stream without a response, and asks whether the connection works.
    fn reset(&mut self, number: u64, stream: u64, ctx: &mut Context<Self>) {
        let peer = self.peer(number);
        let connection = self.connections.get_mut(&number).expect("the timer ends with its connection");
        let place = connection.open.iter().position(|&(request, _)| request == stream);
        let place = place.expect("the timer ends with its stream");
        let (_, request) = connection.open.remove(place).expect("it was found");
        self.waiting.push_front(request);
        self.transport.send(peer, Packet::ResetStream(stream), ctx);
        self.transport.send(peer, Packet::Ping(request), ctx);
        if !std::mem::replace(&mut connection.is_asked, true) {
            ctx.set_timer(Timer::TimeOut(number, CONNECTION), self.options.timeout);
        }
    }

    /// A response is lost or late, so the connection cannot be used any more, unless it has streams.
    fn on_time_out(&mut self, number: u64, stream: u64, ctx: &mut Context<Self>) {
        let is_open = self.transport.is_open(self.peer(number));
        if stream != CONNECTION && is_open {
            self.reset(number, stream, ctx);
        } else if self.options.mistake == Mistake::KeepsConnection && is_open && !self.has_streams() {
            let connection = self.connections.get_mut(&number).expect("the timer ends with its connection");
            self.waiting.extend(connection.open.drain(..).map(|(_, request)| request));
        } else {
            self.close(number, ctx);
        }
    }
}

impl Process for Proxy {
    type Message = Message;
    type Timer = Timer;

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Get(resource) => self.waiting.push_back(resource),
            Message::Frame(frame) => {
                let number = frame.port();
                let is_accepted = self.transport.is_accepted(self.peer(number));
                for event in self.transport.receive(from, frame, ctx) {
                    match event {
                        Event::Packet(Packet::Response { stream, content }) => {
                            self.on_response(number, stream, content, ctx);
                        }
                        Event::Closed if is_accepted => self.close(number, ctx),
                        // The requests of a connection that was refused wait for their time-out.
                        Event::Packet(_) | Event::Opened | Event::Closed => {}
                    }
                }
            }
            Message::Content(..) => {}
        }
        self.forward(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::TimeOut(number, stream) => self.on_time_out(number, stream, ctx),
            Timer::Transport(timer) => {
                if let Some(peer) = self.transport.on_timer(timer, ctx) {
                    self.close(peer.port, ctx);
                }
            }
        }
        self.forward(ctx);
    }

    /// All connections are lost. Late responses on them must not be taken for those on new ones.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.last = ctx.now().as_nanoseconds();
    }

    fn on_kill(&mut self, ctx: &mut Context<Self>) {
        self.transport.abort(ctx);
    }

    fn refuse(message: &Message) -> Option<Message> {
        message.refuse()
    }
}
