//! The TCP connections of a server to its clients and to the other servers, for services that have them. They are not replicated.

use super::{Message, Rpc, Server, Service, Timer};
use netsplit::prelude::*;
use netsplit_models_common::transport::{self, Event, Frame, Framed};
use std::time::Duration;

/// How the messages of a service, and those of Raft, travel over TCP. See [`Service::CONNECTIONS`].
#[derive(Debug)]
pub struct Connections<S: Service> {
    /// Returns the message that is this frame.
    pub from_frame: fn(Frame<S::Message>) -> S::Message,
    /// Returns the frame that a message is, or else the message.
    pub into_frame: Unwrap<S::Message, Frame<S::Message>>,
    /// Returns the message that carries this RPC on a connection.
    pub from_rpc: fn(Rpc<S>) -> S::Message,
    /// Returns the RPC that a message carries, or else the message.
    pub into_rpc: Unwrap<S::Message, Rpc<S>>,
    /// Returns the message that the leader handles when the last connection of this client is over, or has been replaced.
    pub closed: fn(NodeId) -> S::Message,
    /// Returns whether a follower may [redirect](Service::redirect) a message that has arrived on a connection.
    pub may_redirect: fn(&S::Message) -> bool,
    /// Returns the time after which a server gives up a silent connection to another one.
    pub timeout: fn(&S) -> Duration,
}

type Unwrap<M, T> = fn(M) -> Result<T, M>;

impl<S: Service> From<Frame<S::Message>> for Message<S> {
    fn from(frame: Frame<S::Message>) -> Self {
        let connections = S::CONNECTIONS.expect("only a service with connections has frames");
        Message::Client((connections.from_frame)(frame))
    }
}

impl<S: Service> Framed<S::Message> for Message<S> {
    fn into_frame(self) -> Result<Frame<S::Message>, Self> {
        match (self, S::CONNECTIONS) {
            (Message::Client(message), Some(connections)) => {
                (connections.into_frame)(message).map_err(Message::Client)
            }
            (plain, _) => Err(plain),
        }
    }
}

impl<M> From<transport::Timer> for Timer<M> {
    fn from(timer: transport::Timer) -> Self {
        Timer::Transport(timer)
    }
}

impl<S: Service> Server<S> {
    /// Handles a plain message of a client, or a frame of any connection.
    pub(super) fn on_service_message(&mut self, from: NodeId, message: S::Message, ctx: &mut Context<Self>) {
        let (Some(connections), Some(sockets)) = (S::CONNECTIONS, &mut self.sockets) else {
            return self.on_request(from, message, ctx);
        };
        let frame = match (connections.into_frame)(message) {
            Ok(frame) => frame,
            Err(plain) => return self.on_request(from, plain, ctx),
        };
        for event in sockets.receive(from, frame, ctx) {
            match event {
                Event::Packet(message) => match (connections.into_rpc)(message) {
                    Ok(rpc) => self.on_rpc(from, rpc, ctx),
                    Err(message) if self.leads().is_some() || (connections.may_redirect)(&message) => {
                        self.on_request(from, message, ctx);
                    }
                    Err(_) => {}
                },
                Event::Opened if self.log.members().contains(&from) => {}
                Event::Opened | Event::Closed => self.on_disconnected(from, ctx),
            }
        }
    }

    pub(super) fn on_transport_timer(&mut self, timer: transport::Timer, ctx: &mut Context<Self>) {
        if let Some(node) = self.sockets.as_mut().and_then(|sockets| sockets.on_timer(timer, ctx)) {
            self.on_disconnected(node, ctx);
        }
    }

    /// A follower that has lost the connection with its leader looks for another one at once. A leader tells the service that a
    /// client is gone.
    fn on_disconnected(&mut self, node: NodeId, ctx: &mut Context<Self>) {
        if self.leader == Some(node) {
            self.follow(None, ctx);
        } else if let Some(connections) = S::CONNECTIONS
            && self.leads().is_some()
            && !self.log.members().contains(&node)
        {
            self.on_request(node, (connections.closed)(node), ctx);
        }
    }

    /// Sends a request to another server.
    pub(super) fn call(&mut self, server: NodeId, rpc: Rpc<S>, ctx: &mut Context<Self>) {
        match (S::CONNECTIONS, &mut self.sockets) {
            (Some(connections), Some(sockets)) => sockets.request(server, (connections.from_rpc)(rpc), ctx),
            _ => ctx.send(server, rpc.into()),
        }
    }

    pub(super) fn call_all(&mut self, servers: Vec<NodeId>, rpc: Rpc<S>, ctx: &mut Context<Self>) {
        match S::CONNECTIONS {
            Some(_) => servers.into_iter().for_each(|server| self.call(server, rpc.clone(), ctx)),
            None => ctx.broadcast(servers, rpc.into()),
        }
    }

    /// Answers a request over the connection of the caller, or plainly if the caller has never connected.
    pub(super) fn reply(&mut self, caller: NodeId, rpc: Rpc<S>, ctx: &mut Context<Self>) {
        if let (Some(connections), Some(sockets)) = (S::CONNECTIONS, &mut self.sockets)
            && sockets.send_if_connected(caller, (connections.from_rpc)(rpc.clone()), ctx).is_none()
        {
            return;
        }
        ctx.send(caller, rpc.into());
    }

    /// Returns whether TCP is retransmitting a request to this server.
    pub(super) fn is_stalled(&self, server: NodeId, ctx: &Context<Self>) -> bool {
        self.sockets.as_ref().is_some_and(|sockets| sockets.is_stalled(server, ctx))
    }

    /// Sends what a follower [redirects](Service::redirect): to the leader, or back to a client.
    pub(super) fn redirect(&mut self, to: NodeId, message: S::Message, ctx: &mut Context<Self>) {
        match &mut self.sockets {
            Some(sockets) if self.leader == Some(to) => sockets.request(to, message, ctx),
            _ => self.send_to_client(to, message, ctx),
        }
    }

    /// Sends a message over the connection of a client, or as it is if the client has never connected.
    pub(super) fn send_to_client(&mut self, client: NodeId, message: S::Message, ctx: &mut Context<Self>) {
        let (Some(connections), Some(sockets)) = (S::CONNECTIONS, &mut self.sockets) else {
            return ctx.send(client, Message::Client(message));
        };
        if sockets.has_lost(client, ctx) {
            // The connection may have closed before this server was elected.
            ctx.set_timer(Timer::Client((connections.closed)(client)), Duration::ZERO);
        } else if let Some(message) = sockets.send_if_connected(client, message, ctx) {
            ctx.send(client, Message::Client(message));
        }
    }
}
