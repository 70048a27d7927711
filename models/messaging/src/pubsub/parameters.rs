//! The models of ZeroMQ and NATS: their parameters, their nodes, their properties and an injected bug.

use super::checks::{acknowledged, fewest_received, has_load, published, received, subscribers};
use super::{Client, Frame, Hub, Message, Pattern, Timer};
use netsplit::check::Property;
use netsplit::distribution::{Distribution, constant};
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::simulation::Target;
use netsplit_models_common::transport::BUFFER;
use netsplit_scenario::model::{Count, DefaultClient, Model, Setup, Tolerance};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// A subscriber subscribes whenever it is connected, although its library has already subscribed as before.
    SubscribesAgain,
}

netsplit_scenario::parameters! {
    /// The parameters of [`ZeroMq`].
    pub struct ZeroMqParameters {
        /// who gets a message: pub_sub (all subscribers) or push_pull (one of them)
        pattern: Pattern = Pattern::PubSub,
        /// number of publishers, with a PUB or PUSH socket each
        publishers: usize = 2,
        /// number of subscribers, each connected to all publishers
        subscribers: usize = 1,
        /// time between two messages of a publisher
        interval: Distribution = constant(milliseconds(100)),
        /// messages per publisher
        #[zero = Unlimited("no limit")]
        messages: u64 = 0,
        /// interval at which a subscriber pings a publisher; it disconnects after the same time without an answer. 0: no heartbeats
        heartbeat: Duration = Duration::ZERO,
        /// time after which a subscriber gives up an attempt to connect. 0: TCP decides, with exponential backoff
        connect_timeout: Duration = Duration::ZERO,
        /// number of messages for a subscriber that a publisher keeps when the buffer of the socket is full
        high_water_mark: usize = 1_000,
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

netsplit_scenario::parameters! {
    /// The parameters of [`Nats`].
    pub struct NatsParameters {
        /// number of publishers
        publishers: usize = 2,
        /// number of subscribers
        subscribers: usize = 1,
        /// whether the subscribers form a queue group, so that one of them gets each message
        queue_group: bool = false,
        /// time between two messages of a publisher
        interval: Distribution = constant(milliseconds(100)),
        /// messages per publisher
        #[zero = Unlimited("no limit")]
        messages: u64 = 0,
        /// interval at which a client pings the server
        ping_interval: Duration = seconds(120),
        /// number of unanswered pings after which it disconnects, at the next interval
        max_pings_out: u32 = 2,
        /// time after which a client tries again to connect
        reconnect_wait: Duration = seconds(2),
        /// time that the server gives a subscriber to make room in its full buffer
        write_deadline: Duration = seconds(10),
        /// number of messages that fill the buffer of a connection; about 4 if they have 20 kB
        socket_buffer: usize = BUFFER,
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

netsplit_scenario::parameters! {
    /// The parameters of [`JetStream`].
    pub struct JetStreamParameters {
        /// number of publishers
        publishers: usize = 2,
        /// number of subscribers, each of which gets all messages
        subscribers: usize = 1,
        /// time between two messages of a publisher
        interval: Distribution = constant(milliseconds(100)),
        /// messages per publisher
        #[zero = Unlimited("no limit")]
        messages: u64 = 0,
        /// time between two syncs of the server. 0: always, before it acknowledges a message
        sync_interval: Duration = seconds(120),
        /// time after which the server sends a message again that its subscriber has not acknowledged
        ack_wait: Duration = seconds(30),
        /// interval at which a client pings the server
        ping_interval: Duration = seconds(120),
    }
}

/// What clients and hubs know of the parameters.
#[derive(Clone, Debug, Hash)]
#[allow(missing_docs, reason = "the parameters say what they are")]
pub struct Options {
    pub pattern: Pattern,
    pub interval: Distribution,
    pub messages: u64,
    /// Zero: never.
    pub heartbeat: Duration,
    pub most_pings: u32,
    /// Zero: none but that of TCP.
    pub connect_timeout: Duration,
    pub reconnect_wait: Duration,
    pub high_water_mark: Option<usize>,
    pub socket_buffer: usize,
    pub write_deadline: Option<Duration>,
    /// Of JetStream. Zero: before each acknowledgement.
    pub sync_interval: Option<Duration>,
    pub ack_wait: Duration,
    pub subscribes_again: bool,
    /// A subscriber can only tell what it has missed if it should get all messages.
    pub counts_lost: bool,
}

impl Options {
    pub(super) fn wait_for_next<P: Process<Timer = Timer>>(&self, published: u64, ctx: &mut Context<P>) {
        if !ctx.is_draining() && (self.messages == 0 || published < self.messages) {
            let wait = ctx.sample(&self.interval);
            ctx.set_timer(Timer::Publish, wait);
        }
    }

    /// Returns whether the server stores messages.
    pub(super) fn is_stored(&self) -> bool {
        self.sync_interval.is_some()
    }

    /// Sets the timer of the connection with `node`, unless it has no limit.
    pub(super) fn wait<P: Process<Timer = Timer>>(
        &self,
        node: NodeId,
        limit: Duration,
        ctx: &mut Context<P>,
    ) {
        if !limit.is_zero() {
            ctx.set_timer(Timer::Heartbeat(node), limit);
        }
    }

    fn validate(&self, publishers: usize, subscribers: usize) -> Result<(), String> {
        crate::validate_count("publishers", publishers, crate::MOST_MEMBERS)?;
        crate::validate_count("subscribers", subscribers, crate::MOST_MEMBERS)?;
        if self.interval.mean().is_zero() {
            return Err("interval is zero: expected a positive mean".to_string());
        }
        Ok(())
    }
}

/// Adds a NATS server and its clients.
fn with_server(
    mut sim: Simulation<Frame>,
    options: &Options,
    publishers: usize,
    subscribers: usize,
) -> Simulation<Frame> {
    let server = [sim.add("server", Hub::new(options.clone(), false)).id()];
    sim.add_group("subscriber", subscribers, |_, _| Client::new(&server, options.clone(), false));
    sim.add_clients("publisher", publishers, |_, _| Client::new(&server, options.clone(), true));
    sim
}

fn properties() -> Vec<Property<'static>> {
    crate::with_optional_liveness([
        Property::always_of_each("no subscriber gets a message twice", |client: &Client| {
            (client.inbox().repeated == 0)
                .then_some(())
                .ok_or_else(|| "a subscriber got a message twice".to_string())
        }),
        Property::converges("all subscribers are connected", |world| {
            subscribers(world).all(Client::is_connected)
        }),
        Property::progress_of("messages keep arriving", fewest_received).exercised_if(has_load),
    ])
}

/// Returns how many messages were published and will never arrive. If each message is for one subscriber, that is known when all
/// are published.
fn count_lost(world: &World) -> Option<u64> {
    let subscribers: Vec<&Client> =
        world.role("subscriber").map(|id| world.get(id)).collect::<Option<_>>()?;
    if subscribers.iter().all(|subscriber| subscriber.counts_lost()) {
        return world.role("subscriber").map(|id| count_missed(world, id)).sum();
    }
    let received: u64 = subscribers.iter().map(|subscriber| subscriber.received()).sum();
    let published = |id| match world.get::<Hub>(id) {
        Some(hub) => hub.published(),
        None => world.get::<Client>(id)?.published(),
    };
    let published: u64 = world.role("publisher").map(published).sum::<Option<u64>>()?;
    published.checked_sub(received)
}

/// Returns how many messages a subscriber has missed. Those that wait somewhere on their way are late, and not lost.
fn count_missed(world: &World, id: NodeId) -> Option<u64> {
    let inbox = world.get::<Client>(id)?.inbox();
    let mut missed = inbox.lost;
    for publisher in world.role("publisher") {
        let next = inbox.next.get(&publisher).copied().unwrap_or(1);
        let mut waiting: Vec<&Message> = Vec::new();
        let published = match world.get::<Hub>(publisher) {
            Some(hub) => {
                let (published, messages) = hub.sent(id);
                waiting.extend(messages);
                published
            }
            None => {
                let server = world.find("server")?;
                let (published, messages) = world.get::<Client>(publisher)?.sent(server);
                waiting.extend(messages.chain(world.get::<Hub>(server)?.sent(id).1));
                published
            }
        };
        let waiting = waiting.into_iter().filter(|message| message.publisher == publisher);
        let later = waiting.map(|message| message.number).filter(|&number| number >= next).min();
        // A publisher that has restarted counts from zero.
        missed += later.unwrap_or(published + 1).saturating_sub(next);
    }
    Some(missed)
}

fn first_subscriber() -> Vec<(&'static str, Target)> {
    vec![("subscriber", |world| world.find("subscriber-0"))]
}

/// Messages without a broker; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct ZeroMq;

impl Model for ZeroMq {
    type Message = Frame;
    type Parameters = ZeroMqParameters;
    const NAME: &'static str = "zeromq";
    const TITLE: &'static str = "ZeroMQ";
    const ABOUT: &'static str = "messages without a broker: the PUB, SUB, PUSH and PULL sockets of ZeroMQ";

    fn simulation(
        &self,
        parameters: &ZeroMqParameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Frame>, String> {
        let &ZeroMqParameters { pattern, publishers, subscribers, messages, heartbeat, mistake, .. } =
            parameters;
        let options = Options {
            pattern,
            interval: parameters.interval.clone(),
            messages,
            heartbeat,
            most_pings: 1,
            connect_timeout: parameters.connect_timeout,
            reconnect_wait: milliseconds(100),
            high_water_mark: Some(parameters.high_water_mark),
            socket_buffer: BUFFER,
            write_deadline: None,
            sync_interval: None,
            ack_wait: Duration::ZERO,
            subscribes_again: mistake == Mistake::SubscribesAgain,
            counts_lost: pattern == Pattern::PubSub || subscribers == 1,
        };
        options.validate(publishers, subscribers)?;
        let mut sim = setup.simulation(seed);
        let hubs = sim.add_group("publisher", publishers, |_, _| Hub::new(options.clone(), true));
        let hubs: Vec<NodeId> = hubs.into_iter().map(NodeId::from).collect();
        sim.add_group("subscriber", subscribers, |_, _| Client::new(&hubs, options.clone(), false));
        Ok(sim)
    }

    fn tolerance(&self, _: &ZeroMqParameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn default_client(&self, parameters: &Self::Parameters) -> Option<DefaultClient> {
        Some(DefaultClient::of_publisher(parameters.messages))
    }

    fn warm_up(&self, parameters: &Self::Parameters) -> Option<Duration> {
        crate::warm_up(parameters.messages)
    }

    fn properties(&self) -> Vec<Property<'static>> {
        properties()
    }

    fn counts(&self) -> Vec<Count> {
        vec![Count { name: "lost", of: count_lost }]
    }

    fn targets(&self) -> Vec<(&'static str, Target)> {
        first_subscriber()
    }

    fn latency(&self, _: &Self::Parameters) -> &'static str {
        "publish to send"
    }
}

/// Messages through a server that stores nothing; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Nats;

impl Model for Nats {
    type Message = Frame;
    type Parameters = NatsParameters;
    const NAME: &'static str = "nats";
    const TITLE: &'static str = "NATS";
    const ABOUT: &'static str = "core NATS: messages through a server that stores nothing";

    fn simulation(
        &self,
        parameters: &NatsParameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Frame>, String> {
        let &NatsParameters {
            publishers, subscribers, queue_group, messages, ping_interval, mistake, ..
        } = parameters;
        let options = Options {
            pattern: if queue_group { Pattern::PushPull } else { Pattern::PubSub },
            interval: parameters.interval.clone(),
            messages,
            heartbeat: ping_interval,
            most_pings: parameters.max_pings_out,
            connect_timeout: seconds(2),
            reconnect_wait: parameters.reconnect_wait,
            high_water_mark: None,
            socket_buffer: parameters.socket_buffer,
            write_deadline: Some(parameters.write_deadline),
            sync_interval: None,
            ack_wait: Duration::ZERO,
            subscribes_again: mistake == Mistake::SubscribesAgain,
            counts_lost: !queue_group || subscribers == 1,
        };
        options.validate(publishers, subscribers)?;
        crate::validate_count("socket_buffer", parameters.socket_buffer, crate::MOST_NODES)?;
        for (name, span) in [
            ("ping_interval", ping_interval),
            ("reconnect_wait", parameters.reconnect_wait),
            ("write_deadline", parameters.write_deadline),
        ] {
            crate::validate_span(name, span)?;
        }
        Ok(with_server(setup.simulation(seed), &options, publishers, subscribers))
    }

    fn tolerance(&self, _: &NatsParameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn default_client(&self, parameters: &Self::Parameters) -> Option<DefaultClient> {
        Some(DefaultClient::of_publisher(parameters.messages))
    }

    fn warm_up(&self, parameters: &Self::Parameters) -> Option<Duration> {
        crate::warm_up(parameters.messages)
    }

    fn properties(&self) -> Vec<Property<'static>> {
        properties()
    }

    fn counts(&self) -> Vec<Count> {
        vec![Count { name: "lost", of: count_lost }]
    }

    fn targets(&self) -> Vec<(&'static str, Target)> {
        first_subscriber()
    }

    fn latency(&self, _: &Self::Parameters) -> &'static str {
        "publish to send"
    }
}

/// Messages through a server that stores them; see [`Stream`](super::Stream).
#[derive(Clone, Copy, Debug)]
pub struct JetStream;

impl Model for JetStream {
    type Message = Frame;
    type Parameters = JetStreamParameters;
    const NAME: &'static str = "jetstream";
    const TITLE: &'static str = "JetStream";
    const ABOUT: &'static str =
        "NATS JetStream: messages that are stored, and sent again until they are acknowledged";

    fn simulation(
        &self,
        parameters: &JetStreamParameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Frame>, String> {
        let &JetStreamParameters {
            publishers,
            subscribers,
            messages,
            sync_interval,
            ack_wait,
            ping_interval,
            ..
        } = parameters;
        let options = Options {
            pattern: Pattern::PubSub,
            interval: parameters.interval.clone(),
            messages,
            heartbeat: ping_interval,
            most_pings: 2,
            connect_timeout: seconds(2),
            reconnect_wait: seconds(2),
            high_water_mark: None,
            socket_buffer: BUFFER,
            write_deadline: None,
            sync_interval: Some(sync_interval),
            ack_wait,
            subscribes_again: false,
            counts_lost: false,
        };
        options.validate(publishers, subscribers)?;
        crate::validate_span("ack_wait", ack_wait)?;
        crate::validate_span("ping_interval", ping_interval)?;
        Ok(with_server(setup.simulation(seed), &options, publishers, subscribers))
    }

    fn tolerance(&self, parameters: &JetStreamParameters) -> Option<Tolerance> {
        if parameters.sync_interval.is_zero() {
            return Some(Tolerance::all());
        }
        Some(
            Tolerance::all()
                .without(nemesis::crashes(), "the server acknowledges messages before it syncs them"),
        )
    }

    fn default_client(&self, parameters: &Self::Parameters) -> Option<DefaultClient> {
        Some(DefaultClient::of_publisher(parameters.messages))
    }

    fn warm_up(&self, parameters: &Self::Parameters) -> Option<Duration> {
        crate::warm_up(parameters.messages)
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always("an acknowledged message is stored", |world| {
                let stored = |hub: &Hub, id| hub.stream().last(id);
                let publishers =
                    || world.role("publisher").filter_map(|id| Some((id, world.get::<Client>(id)?)));
                let lacks = |(id, publisher): &(_, &Client)| {
                    world.each::<Hub>().any(|hub| stored(hub, *id) < publisher.acknowledged())
                };
                match publishers().find(lacks) {
                    Some((id, _)) => Err(format!("a message of {id} was acknowledged, and is not stored")),
                    None => Ok(()),
                }
            }),
            Property::leads_to_recorded(
                "all subscribers have all acknowledged messages",
                acknowledged,
                received,
            ),
            Property::leads_to_recorded("every message is acknowledged", published, acknowledged),
        ])
    }

    fn targets(&self) -> Vec<(&'static str, Target)> {
        vec![("server", |world| world.find("server"))]
    }

    fn latency(&self, _: &Self::Parameters) -> &'static str {
        "publish to confirmation"
    }
}
