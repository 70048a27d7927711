//! Replicated stores, shards, caches and texts for the netsplit simulator.

#![warn(unreachable_pub)]

pub mod cache;
pub mod chord;
pub mod crdt;
pub mod editing;
pub mod prelude;
pub mod replication;
pub mod scuttlebutt;
pub mod sharding;
pub mod store;

#[doc(no_inline)]
pub use netsplit_scenario::test::Scenario;

use netsplit_models_common::{
    MOST_MEMBERS, hashing, key_value, lease, majority, validate_count, validate_span, with_optional_liveness,
};
use netsplit_scenario::Models;

/// These models with their scenarios, for the command.
#[inline] // The caller compiles the reading of parameters, and need not optimize it.
pub fn models() -> Models {
    Models::default()
        .topic("CAP and replicated stores")
        .with(store::Abd)
        .with(store::Dynamo)
        .with(replication::Replication)
        .with(sharding::Sharding)
        .with(cache::Cache)
        .with(chord::Chord)
        .with(scuttlebutt::Scuttlebutt)
        .with(editing::Editing)
        .with_scenarios(SCENARIOS)
}

/// The files of `scenarios/`.
const SCENARIOS: &[(&str, &str)] = netsplit_scenario::scenarios![
    "cache_nemesis.toml",
    "cache_stale.toml",
    "chord_nemesis.toml",
    "crdt_nemesis.toml",
    "crdt_partition.toml",
    "dynamo_nemesis.toml",
    "editing_nemesis.toml",
    "replication_failover.toml",
    "replication_nemesis.toml",
    "scuttlebutt_nemesis.toml",
    "sharding_maintenance.toml",
    "sharding_nemesis.toml",
    "store_nemesis.toml",
    "store_no_answer.toml",
    "store_partition.toml",
    "store_quorum.toml",
    "store_stale_read.toml",
    "store_write.toml",
];
