//! Paxos, Multi-Paxos, Raft, MongoDB's reconfiguration, Viewstamped Replication, Fast-HotStuff, and replicas without disks for the netsplit simulator.
//!
//! Without the default feature `models`, this crate has only [`raft`], for use as a part of your own simulation.

#![warn(missing_debug_implementations, unreachable_pub)]
// The build with all features finds unused code.
#![cfg_attr(not(feature = "models"), allow(dead_code, unused_imports))]

#[cfg(feature = "models")]
pub mod diskless;
#[cfg(feature = "models")]
pub mod hotstuff;
#[cfg(feature = "stories")]
pub mod multi_paxos;
#[cfg(feature = "stories")]
mod outcome;
#[cfg(feature = "stories")]
pub mod paxos;
mod preconditions;
#[cfg(feature = "stories")]
pub mod prelude;
pub mod raft;
#[cfg(feature = "models")]
pub mod reconfiguration;
#[cfg(feature = "stories")]
pub mod steps;
#[cfg(feature = "models")]
pub mod viewstamped;

#[cfg(feature = "stories")]
#[doc(no_inline)]
pub use netsplit_scenario::test::Scenario;

use netsplit_models_common::{
    MOST_MEMBERS, key_value, lease, majority, validate_count, validate_span, with_optional_liveness,
};
use std::time::Duration;

/// These models with their scenarios, for the command.
#[cfg(feature = "stories")]
#[inline] // The caller compiles the reading of parameters, and need not optimize it.
pub fn models() -> netsplit_scenario::Models {
    let models = netsplit_scenario::Models::default()
        .topic("Paxos and consensus")
        .with(paxos::Paxos)
        .with(multi_paxos::MultiPaxos)
        .with(raft::Raft);
    #[cfg(feature = "models")]
    let models = models
        .with(reconfiguration::Reconfiguration)
        .with(diskless::Diskless)
        .with(viewstamped::Viewstamped)
        .with(hotstuff::HotStuff);
    models.with_scenarios(SCENARIOS)
}

/// The files of `scenarios/`.
#[cfg(feature = "stories")]
const SCENARIOS: &[(&str, &str)] = netsplit_scenario::scenarios![
    "aws_rtt_2019.csv",
    "diskless_nemesis.toml",
    "election_split_votes.toml",
    "hotstuff_nemesis.toml",
    "multi_paxos_leader.toml",
    "multi_paxos_nemesis.toml",
    "paxos_aws.toml",
    "paxos_ballot.toml",
    "paxos_crash.toml",
    "paxos_duel.toml",
    "paxos_late.toml",
    "paxos_majority.toml",
    "paxos_nemesis.toml",
    "power_failure.toml",
    "raft_nemesis.toml",
    "raft_reads.toml",
    "raft_reads_nemesis.toml",
    "raft_restarts.toml",
    "reconfiguration_nemesis.toml",
    "three_sites.csv",
    "viewstamped_nemesis.toml",
];

/// Checks the interval at which a leader shows that it is alive, and the time after which others take its place.
fn validate_timeouts(heartbeat_interval: Duration, election_timeout: Duration) -> Result<(), String> {
    validate_span("heartbeat_interval", heartbeat_interval)?;
    match election_timeout > heartbeat_interval {
        true => Ok(()),
        false => Err(format!(
            "election_timeout is {election_timeout:?}: expected more than heartbeat_interval, {heartbeat_interval:?}"
        )),
    }
}

/// Checks the index of the replica that campaigns at the start.
fn validate_leader(leader: usize, replicas: usize) -> Result<(), String> {
    if leader >= replicas {
        return Err(format!("leader is {leader}: expected a replica, 0 to {}", replicas.saturating_sub(1)));
    }
    Ok(())
}

/// The duration in which no running replica of a log leads. One that is cut off leads until it steps down.
const TIME_WITHOUT_LEADER: &str = "time without a leader";
