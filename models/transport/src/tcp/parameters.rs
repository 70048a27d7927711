//! The TCP model: its parameters, its nodes, its properties and its injected bugs.

use super::{Congestion, Host, Router, Segment, State, Timeout};
use crate::delivery::Delivery;
use netsplit::check::{Phase, Property};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit::simulation::Checkpoint;
use netsplit_scenario::model::{Model, Setup, Tolerance};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// All connections begin with the same sequence number.
    ReusesNumbers,
}

netsplit_scenario::parameters! {
    /// The parameters of [`Tcp`].
    #[derive(Hash)]
    pub struct Parameters {
        /// number of senders, each with a receiver of its own
        senders: usize = 1,
        /// segments of data in each connection
        #[zero = Unlimited("no limit")]
        segments: u64 = 0,
        /// connections of each sender, one after the other
        #[zero = Unlimited("no limit")]
        connections: u64 = 0,
        /// time between two connections
        pause: Duration = milliseconds(10),
        /// receive window, in segments
        receive_window: u64 = 64,
        /// congestion window at the start, in segments; 10 in Linux and RFC 6928
        initial_window: u64 = 10,
        /// duplicate acknowledgements after which a segment is sent again
        #[zero = Special("only after a timeout")]
        duplicate_acks: u32 = 3,
        /// shortest retransmission timeout; RFC 6298 recommends 1s, Linux has 200ms
        minimum_rto: Duration = seconds(1),
        /// timeouts in a row after which a connection is given up
        retries: u32 = 6,
        /// maximum segment lifetime; TIME-WAIT lasts twice as long
        msl: Duration = milliseconds(500),
        /// time that the router takes to forward a segment
        #[zero = Special("there is no router")]
        segment_time: Duration = Duration::ZERO,
        /// size of the router's buffer, in segments; it drops the excess
        buffer: usize = 20,
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

impl Parameters {
    /// Returns the number of data segments in a connection.
    pub(super) fn length(&self) -> u64 {
        if self.segments == 0 { 1 << 40 } else { self.segments }
    }

    pub(super) fn congestion(&self, initial_window: u64) -> Congestion {
        Congestion::new(initial_window, self.receive_window, self.duplicate_acks)
    }

    fn validate(&self) -> Result<(), String> {
        crate::validate_count("senders", self.senders, crate::MOST_NODES)?;
        for (name, count) in [
            ("receive_window", self.receive_window),
            ("initial_window", self.initial_window),
            ("buffer", self.buffer as u64),
        ] {
            if count == 0 {
                return Err(format!("{name} is 0: expected at least 1"));
            }
        }
        crate::validate_span("msl", self.msl)?;
        Ok(())
    }

    fn host(&self, peer: NodeId, is_sender: bool) -> Host {
        Host {
            peer,
            is_sender,
            parameters: self.clone(),
            state: if is_sender { State::Closed } else { State::Listen },
            iss: 0,
            snd_una: 0,
            snd_nxt: 0,
            snd_max: 0,
            rcv_nxt: 0,
            early: Map::new(),
            timeout: Timeout::new(self.minimum_rto),
            congestion: self.congestion(self.initial_window),
            connections: 0,
            received: Vec::new(),
        }
    }
}

/// Senders and receivers, and perhaps a router between them; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Tcp;

/// Each data segment has the next number, or the first one of a new connection. Remembers what each receiver got.
fn in_order((deliveries, seen): &mut (Vec<Delivery>, Checkpoint), world: &World) -> Result<(), String> {
    // The senders come first, and then a receiver for each.
    let senders = world.role("sender").count();
    deliveries.resize(senders, Delivery::default());
    for changed in world.changed::<Host>(seen) {
        let place = changed.id().index() % senders;
        let [sender, receiver] = [place, senders + place].map(NodeId::new);
        let delivery = &mut deliveries[place];
        if let Some(host) = world.get::<Host>(receiver) {
            let problem = |error| format!("at {receiver}, {error}");
            delivery.check(host.received(), host.parameters.length()).map_err(problem)?;
        }
        if let Some(host) = world.get::<Host>(sender)
            && !host.acknowledged().is_empty()
            && host.acknowledged().end > delivery.next()
        {
            let (last, next) = (host.acknowledged().end - 1, delivery.next());
            return Err(format!(
                "{last} is acknowledged to {sender}, but {receiver} has not delivered {next}"
            ));
        }
    }
    Ok(())
}

/// Only senders count: without keepalive, a receiver stays half-open if its sender crashes or gives up.
fn connections_close() -> Property<'static> {
    Property::converges("all connections are closed, if their number is limited", |world| {
        world.each::<Host>().filter(|host| host.is_sender).all(|host| match host.parameters.connections {
            0 => host.state == State::Closed,
            _ => host.is_done(),
        })
    })
    .exercised_if(|world| match world.each::<Host>().any(|host| host.parameters.segments == 0) {
        true => Err("segments is 0, so connections never end".to_string()),
        false => Ok(()),
    })
}

/// Covers a sender that is locked out by a half-open connection, and so has no data to be acknowledged.
fn senders_connect() -> Property<'static> {
    let connecting = |world: &World| {
        let connects =
            |node: &NodeId| world.get::<Host>(*node).is_some_and(|host| host.state == State::SynSent);
        world.ids().filter(connects).collect()
    };
    let is_done = |world: &World, sender: &NodeId| {
        world
            .get::<Host>(*sender)
            .is_some_and(|host| host.is_done() || !matches!(host.state, State::Closed | State::SynSent))
    };
    Property::leads_to("a sender that keeps trying gets a connection", connecting, is_done)
        .during(Phase::Load)
}

impl Model for Tcp {
    type Message = Segment;
    type Parameters = Parameters;
    const NAME: &'static str = "tcp";
    const TITLE: &'static str = "TCP";
    const ABOUT: &'static str = "TCP connections: handshake, retransmission, congestion control and close";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Segment>, String> {
        parameters.validate()?;
        let &Parameters { senders, segment_time, buffer, .. } = parameters;
        let has_router = !segment_time.is_zero();
        let peer = |id: usize| NodeId::new(if has_router { 2 * senders } else { id });
        let mut sim = setup.simulation(seed);
        sim.add_group("sender", senders, |id, _| parameters.host(peer(id.index() + senders), true));
        sim.add_group("receiver", senders, |id, _| parameters.host(peer(id.index() - senders), false));
        if has_router {
            sim.add("router", Router { segment_time, buffer, senders, line: VecDeque::new() });
        }
        Ok(sim)
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        vec![
            ("minimum_rto", "minimum RTO"),
            ("msl", "MSL"),
            ("y=gauge:cwnd", "congestion window"),
            ("y=gauge:ssthresh", "slow-start threshold"),
        ]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "data arrives in order, each segment once",
                Default::default(),
                in_order,
            ),
            connections_close(),
            senders_connect(),
            Property::progress("data is acknowledged"),
        ])
    }

    fn latency(&self, _: &Self::Parameters) -> &'static str {
        "send to acknowledgement"
    }
}
