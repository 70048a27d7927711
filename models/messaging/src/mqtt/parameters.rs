//! The MQTT model: its parameters, its nodes, its properties and its injected bugs.

use super::checks::{arrived, due, is_acknowledged, know_who_is_online, subscribers};
use super::{Client, Frame, Server};
use netsplit::check::Property;
use netsplit::distribution::{Distribution, constant};
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::process::sorted::LargeSet;
use netsplit::simulation::Target;
use netsplit_scenario::model::{DefaultClient, Model, Setup, Tolerance};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// The server forgets the identifiers of received messages when their connection ends.
    ForgetsIdentifiers,
    /// If two connections in a row break, the server sends a message of QoS 2 again that the subscriber has confirmed.
    PublishesReleased,
    /// When a connection ends, the server sends what was not acknowledged there to others that share the subscription.
    PassesOn,
}

netsplit_scenario::parameters! {
    /// The parameters of [`Mqtt`].
    #[derive(Hash)]
    pub struct Parameters {
        /// number of devices that publish readings
        publishers: usize = 2,
        /// number of clients that subscribe to all readings
        subscribers: usize = 1,
        /// whether they share one subscription, so that one of them gets each reading
        shared: bool = false,
        /// quality of service: 0 (at most once), 1 (at least once) or 2 (exactly once)
        qos: u8 = 1,
        /// time between two readings of a publisher
        interval: Distribution = constant(milliseconds(100)),
        /// readings per publisher
        #[zero = Unlimited("no limit")]
        messages: u64 = 0,
        /// time after which a client pings the server; it disconnects after the same time without an answer
        keep_alive: Duration = seconds(60),
        /// time that a session outlives its connection. 0: not at all, so that a subscriber misses what is sent while it is away
        session_expiry: Duration = Duration::ZERO,
        /// time after which a client gives up an attempt to connect; mosquitto_sub waits for TCP, about two minutes
        connect_timeout: Duration = seconds(5),
        /// time after which a client connects again
        reconnect_delay: Duration = seconds(1),
        /// number of messages of QoS 1 and 2 that a client or the server sends before one is acknowledged
        receive_maximum: usize = 20,
        /// number of further messages that the server keeps for a subscriber
        #[zero = Unlimited("no limit")]
        max_queued_messages: usize = 1_000,
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

/// A server with publishers and subscribers; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Mqtt;

impl Model for Mqtt {
    type Message = Frame;
    type Parameters = Parameters;
    const NAME: &'static str = "mqtt";
    const TITLE: &'static str = "MQTT";
    const ABOUT: &'static str =
        "MQTT: sessions with three qualities of service, retained messages and last wills";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Frame>, String> {
        crate::validate_count("publishers", parameters.publishers, crate::MOST_MEMBERS)?;
        crate::validate_count("subscribers", parameters.subscribers, crate::MOST_MEMBERS)?;
        if parameters.qos > 2 {
            return Err(format!("qos is {}: expected 0, 1 or 2", parameters.qos));
        }
        if parameters.interval.mean().is_zero() {
            return Err("interval is zero: expected a positive mean".to_string());
        }
        if parameters.receive_maximum == 0 {
            return Err("receive_maximum is 0: expected a positive number".to_string());
        }
        crate::validate_span("keep_alive", parameters.keep_alive)?;
        crate::validate_span("connect_timeout", parameters.connect_timeout)?;
        crate::validate_span("reconnect_delay", parameters.reconnect_delay)?;
        let mut sim = setup.simulation(seed);
        let server = sim.add("server", Server::new(parameters.clone())).id();
        for (role, count) in [("publisher", parameters.publishers), ("subscriber", parameters.subscribers)] {
            sim.add_group(role, count, |_, _| Client::new(server, role == "publisher", parameters.clone()));
        }
        Ok(sim)
    }

    fn anomaly_gauges(&self) -> Vec<&'static str> {
        vec![super::LOST, super::REPEATED]
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        vec![("qos", "QoS"), ("keep_alive", "keep-alive")]
    }

    fn tolerance(&self, parameters: &Parameters) -> Option<Tolerance> {
        if !parameters.session_expiry.is_zero() {
            return Some(Tolerance::all());
        }

        let outages =
            nemesis::crashes().and(nemesis::kills()).and(nemesis::pauses()).and(nemesis::partitions());
        let delays = nemesis::losses().and(nemesis::slow_links()).and(nemesis::slow_disks());
        Some(
            Tolerance::all()
                .without(outages.and(delays), "without session_expiry, a session ends with its connection"),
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
            Property::always_of_each("no reading is lost, unless at QoS 0", |client: &Client| {
                client.is_publisher || client.parameters.qos == 0 || client.inbox().lost == 0
            }),
            Property::always_of_each("no reading arrives twice, unless at QoS 1", |client: &Client| {
                let holds = client.is_publisher || client.parameters.qos == 1 || client.inbox().repeated == 0;
                holds.then_some(()).ok_or_else(|| "a subscriber got a reading twice".to_string())
            }),
            Property::always("no two subscribers get a reading that they share, unless at QoS 1", |world| {
                let mut seen = LargeSet::new();
                let mut readings =
                    subscribers(world).filter(|client| client.parameters.qos != 1).flat_map(Client::shared);
                let are_distinct = readings.all(|reading| seen.insert(reading));
                are_distinct.then_some(()).ok_or_else(|| "two subscribers got the same reading".to_string())
            }),
            Property::leads_to_recorded("all readings arrive, unless at QoS 0", due, arrived)
                .exercised_if(is_acknowledged),
            Property::converges("subscribers know who is online, unless at QoS 0", know_who_is_online)
                .exercised_if(is_acknowledged),
        ])
    }

    fn targets(&self) -> Vec<(&'static str, Target)> {
        vec![("server", |world| world.find("server"))]
    }

    fn latency(&self, parameters: &Self::Parameters) -> &'static str {
        if parameters.qos == 0 { "publish to send" } else { "publish to confirmation" }
    }
}
