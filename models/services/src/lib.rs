//! Services that call each other, for the netsplit simulator.

#![warn(unreachable_pub)]

pub mod balancing;
pub mod calls;
pub mod mm1;
pub mod serverless;

#[doc(no_inline)]
pub use netsplit_scenario::test::Scenario;

use netsplit_models_common::{
    MOST_MEMBERS, MOST_NODES, hashing, validate_count, validate_span, with_optional_liveness,
};
use netsplit_scenario::Models;

/// These models with their scenarios, for the command.
#[inline] // The caller compiles the reading of parameters, and need not optimize it.
pub fn models() -> Models {
    Models::default()
        .topic("Services")
        .with(mm1::Mm1)
        .with(calls::Calls)
        .with(balancing::Balancing)
        .with(serverless::Serverless)
        .with_scenarios(SCENARIOS)
}

/// The files of `scenarios/`.
const SCENARIOS: &[(&str, &str)] = netsplit_scenario::scenarios![
    "balancing_load.toml",
    "balancing_nemesis.toml",
    "calls_chain.toml",
    "calls_nemesis.toml",
    "calls_outage.toml",
    "calls_retry_storm.toml",
    "calls_tail.toml",
    "mm1.toml",
    "mm1_burst.toml",
    "mm1_even.toml",
    "mm1_load.toml",
    "mm1_nemesis.toml",
    "mm1_order.toml",
    "mm1_overload.toml",
    "mm1_rush.toml",
    "serverless_edge.toml",
    "serverless_keep_alive.toml",
    "serverless_nemesis.toml",
];

/// The words of figures for the abbreviated orders of service.
const ORDER_WORDS: [(&str, &str); 8] = [
    ("order=fcfs", "FCFS"),
    ("order=fifo", "FIFO"),
    ("order=lcfs", "LCFS"),
    ("order=lifo", "LIFO"),
    ("order=ps", "PS"),
    ("order=sjf", "SJF"),
    ("order=srpt", "SRPT"),
    ("order=srtf", "SRTF"),
];
