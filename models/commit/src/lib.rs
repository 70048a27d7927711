//! Commit protocols, snapshot isolation and sagas for the netsplit simulator.

#![warn(unreachable_pub)]

pub mod counting;
pub mod paxos_commit;
pub mod prelude;
pub mod saga;
pub mod snapshot;
pub mod steps;
pub mod three_phase_commit;
// It lies with the other small models, so that nobody takes it for `two_phase_commit`.
#[path = "counting/two_phase.rs"]
pub mod two_phase;
pub mod two_phase_commit;

#[doc(no_inline)]
pub use netsplit_scenario::test::Scenario;

use netsplit_models_common::{
    MOST_MEMBERS, MOST_NODES, validate_count, validate_span, with_optional_liveness,
};
use netsplit_scenario::Models;

/// These models with their scenarios, for the command.
#[inline] // The caller compiles the reading of parameters, and need not optimize it.
pub fn models() -> Models {
    Models::default()
        .topic("Two-phase commit and transactions")
        .with(two_phase_commit::TwoPhaseCommit)
        .with(three_phase_commit::ThreePhaseCommit)
        .with(paxos_commit::PaxosCommit)
        .with(snapshot::SnapshotStore)
        .with(saga::Saga)
        .with(counting::command::TwoPhase)
        .with_scenarios(SCENARIOS)
}

/// The words of figures that all commit protocols share.
const WORDS: [(&str, &str); 3] = [
    ("keys", "keys to lock"),
    ("y=errors", "aborts by faults or conflicts"),
    ("y=refused", "aborts by a no vote"),
];

/// The files of `scenarios/`.
const SCENARIOS: &[(&str, &str)] = netsplit_scenario::scenarios![
    "commit_coordinator_crash.toml",
    "paxos_commit_crash.toml",
    "paxos_commit_nemesis.toml",
    "saga_nemesis.toml",
    "saga_outage.toml",
    "snapshot_contention.toml",
    "snapshot_nemesis.toml",
    "three_phase_commit_nemesis.toml",
    "two_phase.toml",
    "two_phase_commit_blocking.toml",
    "two_phase_commit_crash.toml",
    "two_phase_commit_downtime.toml",
    "two_phase_commit_lossy.toml",
    "two_phase_commit_nemesis.toml",
    "two_phase_commit_transaction.toml",
    "two_phase_commit_window.toml",
];

/// Returns the number of syncs that a request to all participants can wait for. The more participants there are, the more
/// transactions meet at the slowest one.
fn queued_syncs(clients: usize, participants: usize) -> usize {
    clients.saturating_mul(participants).div_ceil(participants.saturating_add(2))
}
