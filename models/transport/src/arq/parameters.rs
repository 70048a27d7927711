//! The ARQ model: its parameters, its nodes and its properties.

use super::{Message, Receiver, Sender};
use crate::delivery::Delivery;
use netsplit::check::Property;
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit_scenario::model::{Model, Setup, Timer, Tolerance};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// What the sender sends again after a loss.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Protocol {
    /// The only frame that is not acknowledged.
    StopAndWait,
    /// The lost frame and all later ones.
    GoBackN,
    /// The lost frame.
    SelectiveRepeat,
}

netsplit_scenario::parameters! {
    /// The parameters of [`Arq`].
    #[derive(Hash)]
    pub struct Parameters {
        /// stop_and_wait, go_back_n or selective_repeat
        protocol: Protocol = Protocol::GoBackN,
        /// max number of unacknowledged frames; always 1 with stop_and_wait
        window: u64 = 31,
        /// bits of a frame's number; 2^bits must exceed the window, and be twice as large with selective_repeat
        sequence_bits: u32 = 7,
        /// transmission time of a frame
        frame_time: Duration = milliseconds(1),
        /// time after which an unacknowledged frame is sent again; longer than the round trip
        timeout: Duration = milliseconds(25),
        /// number of packets to send
        #[zero = Unlimited("no limit")]
        packets: u64 = 0,
    }
}

impl Parameters {
    /// Returns the largest number of unacknowledged frames.
    pub fn window(&self) -> u64 {
        if self.protocol == Protocol::StopAndWait { 1 } else { self.window }
    }

    /// Returns the number of a frame on the line.
    pub(super) fn number(&self, frame: u64) -> u64 {
        frame % (1 << self.sequence_bits)
    }

    /// Returns how far the next frame with this number is from frame `from`.
    pub(super) fn distance(&self, from: u64, number: u64) -> u64 {
        self.number(number.wrapping_sub(from))
    }
}

/// A sender and a receiver; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Arq;

impl Model for Arq {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "arq";
    const TITLE: &'static str = "ARQ";
    const ABOUT: &'static str = "stop-and-wait, go-back-N and selective repeat on a lossy link";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        if parameters.window == 0 {
            return Err("window is 0: expected at least 1".to_string());
        }
        if !(1..=62).contains(&parameters.sequence_bits) {
            return Err(format!("sequence_bits is {}: expected 1 to 62", parameters.sequence_bits));
        }
        for (name, span) in [("frame_time", parameters.frame_time), ("timeout", parameters.timeout)] {
            crate::validate_span(name, span)?;
        }
        let mut sim = setup.simulation(seed);
        let parameters = parameters.clone();
        let receiver = NodeId::new(1);
        sim.add(
            "sender",
            Sender {
                receiver,
                parameters: parameters.clone(),
                base: 0,
                next: 0,
                acknowledged: Set::new(),
                again: Set::new(),
                on_line: None,
            },
        );
        sim.add("receiver", Receiver { parameters, delivered: Vec::new(), early: Map::new() });
        Ok(sim)
    }

    fn timers(&self, _: &Parameters) -> Vec<Timer> {
        vec![Timer::new("timeout").messages(2), Timer::new("deadline").with("timeout")]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all().without(
            nemesis::crashes().and(nemesis::kills()),
            "the two sides do not agree on new sequence numbers",
        ))
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "packets are delivered in order, each once",
                Delivery::default(),
                |delivery, world| {
                    let mut receivers = world.each::<Receiver>();
                    receivers.try_for_each(|receiver| delivery.check(&receiver.delivered, u64::MAX))
                },
            ),
            Property::converges("all packets are acknowledged, if their number is limited", |world| {
                match world
                    .each::<Sender>()
                    .find(|sender| sender.base < sender.next.max(sender.parameters.packets))
                {
                    Some(sender) => Err(format!("packet {} is not acknowledged", sender.base)),
                    None => Ok(()),
                }
            }),
        ])
    }

    fn latency(&self, _: &Self::Parameters) -> &'static str {
        "send to acknowledgement"
    }
}
