//! The imports of a [story](netsplit::guide::stories) about commit protocols.

#[doc(no_inline)]
pub use crate::{
    counting::command::TwoPhase,
    paxos_commit::{self, PaxosCommit, ResourceManager},
    saga::{self, Saga},
    snapshot::{self, SnapshotStore},
    steps::{TransactionStates, VoteSteps},
    three_phase_commit::{self, Site, ThreePhaseCommit},
    two_phase_commit::{self, CommitSteps, Coordinator, Decision, Participant, TwoPhaseCommit},
};
#[doc(no_inline)]
pub use netsplit_scenario::prelude::*;

netsplit_scenario::define_scenario!(crate::models);
