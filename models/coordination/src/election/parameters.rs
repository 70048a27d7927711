//! The parameters of elections, and their injected bugs.

use netsplit::prelude::*;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// An injected bug of the bully algorithm, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// A node announces itself without halting the others first.
    SkipsHalt,
}

/// An injected bug on the ring.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RingMistake {
    /// None.
    #[default]
    None,
    /// A node also passes on identities that are smaller than its own.
    PassesAll,
}

/// An injected bug of an election by lease.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LeaseMistake {
    /// None.
    #[default]
    None,
    /// A leader leads until it hears of another one, even if it cannot renew its lease.
    KeepsLeading,
}

netsplit_scenario::parameters! {
    /// The parameters of [`BullyElection`](super::BullyElection).
    pub struct BullyParameters {
        /// number of nodes
        nodes: usize = 5,
        /// time after which a node that does not answer is down
        timeout: Duration = milliseconds(100),
        /// interval at which the coordinator asks the others whether they are normal
        check_interval: Duration = milliseconds(500),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

netsplit_scenario::parameters! {
    /// The parameters of [`RingElection`](super::RingElection).
    pub struct RingParameters {
        /// number of nodes; their order on the ring is random
        nodes: usize = 5,
        /// time after which a neighbour that does not acknowledge a message is down
        timeout: Duration = milliseconds(100),
        /// interval at which the leader announces itself
        announce_interval: Duration = milliseconds(500),
        /// injected bug, for `netsplit zoo`
        mistake: RingMistake = RingMistake::None,
    }
}

netsplit_scenario::parameters! {
    /// The parameters of [`LeaseElection`](super::LeaseElection).
    #[derive(Hash)]
    pub struct LeaseParameters {
        /// number of nodes
        nodes: usize = 5,
        /// how long the others wait after they have seen the record change
        lease_duration: Duration = milliseconds(1500),
        /// time after which a leader that cannot renew its lease stops
        renew_deadline: Duration = milliseconds(1000),
        /// interval at which a node tries to get or to renew the lease
        retry_period: Duration = milliseconds(200),
        /// injected bug, for `netsplit zoo`
        mistake: LeaseMistake = LeaseMistake::None,
    }
}
