//! Classic models for the netsplit simulator, written against its public API only.
//!
//! Families of models are crates of their own, with their tests and scenarios, in directories of the same name:
//!
//! | family | models |
//! |---|---|
//! | `causality` | logical [`clocks`], snapshots of a whole system ([`chandy_lamport`]), [`broadcast`] |
//! | `consensus` | [`paxos`], [`multi_paxos`], [`raft`], [`reconfiguration`], [`diskless`], [`viewstamped`], [`hotstuff`] |
//! | `coordination` | locks: [`lock`], [`redlock`], [`chubby`]; [`election`]; failure detectors: [`detector`]; [`handshake`] |
//! | `commit` | [`two_phase_commit`], [`three_phase_commit`], [`paxos_commit`], [`snapshot`] isolation, [`saga`] |
//! | `storage` | [`store`], [`replication`], [`sharding`], [`cache`], [`crdt`], [`chord`], [`scuttlebutt`], [`editing`] |
//! | `messaging` | [`queue`], [`rabbitmq`], [`kafka`], [`kafka_transactions`], [`mqtt`], [`pubsub`] (NATS and ZeroMQ), [`streams`] |
//! | `transport` | [`arq`], [`tcp`], [`http`] |
//! | `services` | [`mm1`], [`calls`], [`balancing`], [`serverless`] |
//!
//! [`counting`] and [`two_phase`] are small models for exhaustive search, with published numbers of states. The [`zoo`] has
//! known bugs of all families.
#![cfg(feature = "built-in")]
#![warn(unreachable_pub)]

pub mod prelude;
pub mod zoo;

#[cfg(doctest)]
#[doc = include_str!("../../docs/stories.md")]
mod stories {}

pub use netsplit_models_causality::{broadcast, chandy_lamport, clocks};
pub use netsplit_models_commit::{
    counting, paxos_commit, saga, snapshot, three_phase_commit, two_phase, two_phase_commit,
};
pub use netsplit_models_common::{hashing, key_value};
pub use netsplit_models_consensus::{
    diskless, hotstuff, multi_paxos, paxos, raft, reconfiguration, viewstamped,
};
pub use netsplit_models_coordination::{chubby, detector, election, handshake, lock, redlock};
pub use netsplit_models_messaging::{kafka, kafka_transactions, mqtt, pubsub, queue, rabbitmq, streams};
pub use netsplit_models_services::{balancing, calls, mm1, serverless};
pub use netsplit_models_storage::{cache, chord, crdt, editing, replication, scuttlebutt, sharding, store};
pub use netsplit_models_transport::{arq, http, tcp};

use netsplit_scenario::Models;

/// All models, for the command.
pub fn all() -> Models {
    let families = [
        netsplit_models_messaging::models(),
        netsplit_models_commit::models(),
        netsplit_models_consensus::models(),
        netsplit_models_storage::models(),
        netsplit_models_coordination::models(),
        netsplit_models_transport::models(),
        netsplit_models_services::models(),
        netsplit_models_causality::models(),
    ];
    families.into_iter().fold(Models::default(), Models::with_all).with_zoo(zoo::KNOWN_BUGS)
}
