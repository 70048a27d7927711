//! Logical clocks, snapshots and broadcast for the netsplit simulator: what happened before what, and how to keep to it.
//!
//! Processes that crash take no further part here, as in the textbook of Cachin, Guerraoui and Rodrigues ("Introduction to Reliable
//! and Secure Distributed Programming", 2011), which calls this the fail-silent model.

#![warn(unreachable_pub)]

pub mod broadcast;
pub mod chandy_lamport;
pub mod clocks;
pub mod links;

#[doc(no_inline)]
pub use netsplit_scenario::test::Scenario;

use netsplit_models_common::validate_count;
use netsplit_scenario::Models;

/// The largest number of processes: each message has a number for each of them.
const MOST_PROCESSES: usize = 1_000;

/// These models with their scenarios, for the command.
#[inline] // The caller compiles the reading of parameters, and need not optimize it.
pub fn models() -> Models {
    Models::default()
        .topic("Logical clocks, snapshots and broadcast")
        .with(clocks::LogicalClocks)
        .with(chandy_lamport::ChandyLamport)
        .with(broadcast::Broadcast)
        .with_scenarios(SCENARIOS)
}

/// The files of `scenarios/`.
const SCENARIOS: &[(&str, &str)] = netsplit_scenario::scenarios![
    "broadcast_nemesis.toml",
    "broadcast_order.toml",
    "clocks_nemesis.toml",
    "clocks_wall.toml",
    "chandy_lamport_bank.toml",
    "chandy_lamport_nemesis.toml",
];
