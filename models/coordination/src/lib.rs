//! Locks, elections and failure detectors for the netsplit simulator.
//!
//! Without the default feature `models`, this crate has only [`chubby`], for use as a part of your own simulation.

#![warn(missing_debug_implementations, unreachable_pub)]
// The build with all features finds unused code.
#![cfg_attr(not(feature = "models"), allow(dead_code, unused_imports))]

pub mod chubby;
#[cfg(feature = "models")]
pub mod detector;
#[cfg(feature = "models")]
pub mod election;
#[cfg(feature = "models")]
pub mod handshake;
#[cfg(feature = "models")]
pub mod lock;
#[cfg(feature = "models")]
pub mod redlock;

#[cfg(feature = "models")]
#[doc(no_inline)]
pub use netsplit_scenario::test::Scenario;

use netsplit_models_common::{MOST_MEMBERS, MOST_NODES, lease, validate_count, with_optional_liveness};
use netsplit_models_consensus::raft;

/// These models with their scenarios, for the command.
#[cfg(feature = "models")]
#[inline] // The caller compiles the reading of parameters, and need not optimize it.
pub fn models() -> netsplit_scenario::Models {
    netsplit_scenario::Models::default()
        .topic("Locks, elections and failure detectors")
        .with(lock::LockService)
        .with(redlock::Redlock)
        .with(chubby::Chubby)
        .with(election::BullyElection)
        .with(election::RingElection)
        .with(election::LeaseElection)
        .with(detector::Heartbeats)
        .with(detector::Membership)
        .with(handshake::Handshake)
        .with_scenarios(SCENARIOS)
}

/// The files of `scenarios/`.
#[cfg(feature = "models")]
const SCENARIOS: &[(&str, &str)] = netsplit_scenario::scenarios![
    "bully_nemesis.toml",
    "chubby_nemesis.toml",
    "election_partition.toml",
    "handshake_nemesis.toml",
    "heartbeat_nemesis.toml",
    "heartbeat_patience.toml",
    "lease_nemesis.toml",
    "lock_nemesis.toml",
    "redlock_failover.toml",
    "redlock_nemesis.toml",
    "redlock_wait.toml",
    "ring_nemesis.toml",
    "swim_crash.toml",
    "swim_nemesis.toml",
];
