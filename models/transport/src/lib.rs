//! TCP, HTTP and their ancestors for the netsplit simulator.

#![warn(unreachable_pub)]

pub mod arq;
mod delivery;
pub mod http;
pub mod tcp;

#[doc(no_inline)]
pub use netsplit_scenario::test::Scenario;

use netsplit_models_common::{MOST_NODES, validate_count, validate_span, with_optional_liveness};
use netsplit_scenario::Models;

/// These models with their scenarios, for the command.
#[inline] // The caller compiles the reading of parameters, and need not optimize it.
pub fn models() -> Models {
    Models::default()
        .topic("Transport")
        .with(arq::Arq)
        .with(tcp::Tcp)
        .with(http::Http)
        .with_scenarios(SCENARIOS)
}

/// The files of `scenarios/`.
const SCENARIOS: &[(&str, &str)] = netsplit_scenario::scenarios![
    "arq_line.toml",
    "arq_nemesis.toml",
    "http_head_of_line.toml",
    "http_nemesis.toml",
    "tcp_nemesis.toml",
    "tcp_router.toml",
];
