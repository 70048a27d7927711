//! The model of HTTP: its parameters, its nodes and its properties.

use super::{Message, Proxy, Resource, Server};
use netsplit::check::Property;
use netsplit::client::{Arrivals, Client, ClientOptions, Protocol, Reply, RequestId};
use netsplit::distribution::{Distribution, constant, exponential};
use netsplit::prelude::*;
use netsplit_scenario::model::{Model, Setup, Timer, Tolerance};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

/// What a connection is used for.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mode {
    /// One request.
    Close,
    /// One request after the other.
    KeepAlive,
    /// Several requests at a time, with responses in their order.
    Pipelining,
    /// Several requests at a time, with responses in any order.
    Http2,
}

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// The proxy uses a connection again although a response is missing.
    KeepsConnection,
}

netsplit_scenario::parameters! {
    /// The parameters of [`Http`].
    #[derive(Hash)]
    pub struct Parameters {
        /// number of clients
        clients: usize = 4,
        /// time between two requests of a client
        arrivals: Distribution = exponential(milliseconds(100)),
        /// use of a connection: close, keep_alive, pipelining or http2
        mode: Mode = Mode::KeepAlive,
        /// max number of connections from the proxy to the server; HTTP/2 has one
        connections: usize = 6,
        /// time that the server works on a request
        work: Distribution = constant(milliseconds(5)),
        /// time without a response after which the proxy gives up a connection, or a stream; clients wait ten times as long
        timeout: Duration = seconds(1),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

impl Parameters {
    fn validate(&self) -> Result<(), String> {
        crate::validate_count("clients", self.clients, crate::MOST_NODES)?;
        crate::validate_count("connections", self.connections, 1000)?;
        for (name, span) in [("arrivals", self.arrivals.mean()), ("timeout", self.timeout)] {
            crate::validate_span(name, span)?;
        }
        Ok(())
    }
}

/// The protocol between clients and the proxy.
#[derive(Clone, Debug, Hash)]
struct Gets;

/// A client's operation.
#[derive(Clone, Copy, Debug, Default, Hash)]
struct Get;

impl Protocol for Gets {
    type Message = Message;
    type Operation = Get;
    type Response = Resource;

    fn request(&self, id: RequestId, _: &Get) -> Message {
        Message::Get(id)
    }

    fn reply(message: &Message) -> Option<(RequestId, Reply<Resource>)> {
        match *message {
            Message::Content(id, content) => Some((id, Reply::Done(content))),
            _ => None,
        }
    }
}

/// HTTP between a proxy and its server; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Http;

impl Model for Http {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "http";
    const TITLE: &'static str = "HTTP";
    const ABOUT: &'static str =
        "HTTP connections of a proxy: keep-alive, pipelining and the streams of HTTP/2";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;
        let mut sim = setup.simulation(seed);
        let server = Server::new(parameters.work.clone(), parameters.mode == Mode::Http2);
        let server = sim.add("server", server).id();
        let proxy = sim.add("proxy", Proxy::new(server, Arc::new(parameters.clone()))).id();
        let options = ClientOptions {
            arrivals: Arrivals::Open(parameters.arrivals.clone()),
            timeout: 10 * parameters.timeout,
            ..ClientOptions::default()
        };
        sim.add_clients("client", parameters.clients, |_, _| Client::new(Gets, proxy, options.clone()));
        Ok(sim)
    }

    fn timers(&self, parameters: &Parameters) -> Vec<Timer> {
        // The first request of a connection also waits for its handshake.
        vec![Timer::new("timeout").messages(4).work(1, parameters.work.clone())]
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        vec![("mode=http2", "HTTP/2"), ("mode=keep_alive", "keep-alive"), ("work", "service time")]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_of_each("nobody gets the response to another request", |proxy: &Proxy| {
                match proxy.answered().filter(|(request, content)| request != content) {
                    Some((request, content)) => {
                        Err(format!("request {request:?} got the response to {content:?}"))
                    }
                    None => Ok(()),
                }
            }),
            Property::converges("every request has its response", |world| {
                world.each::<Proxy>().all(Proxy::is_idle)
            }),
            Property::progress("clients are served"),
        ])
    }
}
