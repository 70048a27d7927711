//! The parameters of failure detectors, and their injected bugs.

use netsplit::prelude::*;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// When a monitor suspects a member. As data: `{ timeout = "500ms" }`, `{ phi = 8 }` or `{ phi_exponential = 8 }`.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Detector {
    /// After this time without a heartbeat.
    Timeout(#[serde(with = "netsplit::simulation::time::span")] Duration),
    /// When φ reaches this value.
    Phi(u32),
    /// When φ reaches this value, with exponentially distributed intervals, as in Cassandra.
    PhiExponential(u32),
}

/// An injected bug of a monitor, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HeartbeatMistake {
    /// None.
    #[default]
    None,
    /// The monitor compares the time of day with that of the last heartbeat.
    ComparesTimes,
}

/// An injected bug of SWIM.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SwimMistake {
    /// None.
    #[default]
    None,
    /// A member that objects to a suspicion does not raise its incarnation.
    KeepsIncarnation,
}

netsplit_scenario::parameters! {
    /// The parameters of [`Heartbeats`](super::Heartbeats).
    #[derive(Hash)]
    pub struct HeartbeatParameters {
        /// number of members that send heartbeats
        members: usize = 5,
        /// interval between two heartbeats of a member
        interval: Duration = milliseconds(100),
        /// when a member is suspected: { timeout = "500ms" }, { phi = 8 } or { phi_exponential = 8 }
        detector: Detector = Detector::Phi(8),
        /// with phi: the minimum standard deviation of the intervals
        least_deviation: Duration = milliseconds(10),
        /// injected bug, for `netsplit zoo`
        mistake: HeartbeatMistake = HeartbeatMistake::None,
    }
}

netsplit_scenario::parameters! {
    /// The parameters of [`Membership`](super::Membership).
    #[derive(Hash)]
    pub struct SwimParameters {
        /// number of members
        members: usize = 10,
        /// protocol period, in which each member pings one other
        period: Duration = seconds(1),
        /// time after which a member is probed indirectly
        ping_timeout: Duration = milliseconds(200),
        /// number of members that are asked to probe indirectly
        indirect_probes: usize = 3,
        /// number of periods in which a suspected member can refute the suspicion
        suspicion_periods: u32 = 5,
        /// max membership updates piggybacked on a message
        news: usize = 6,
        /// whether members are pinged round-robin, in shuffled order; otherwise each is chosen at random
        in_turn: bool = true,
        /// injected bug, for `netsplit zoo`
        mistake: SwimMistake = SwimMistake::None,
    }
}
