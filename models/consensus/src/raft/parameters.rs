//! The parameters of Raft, and its injected bugs.

use super::server::Start;
use crate::key_value;
use netsplit::client::{ClientOptions, KeyValueOptions};
use netsplit::distribution::Decimal;
use netsplit::prelude::*;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None: this is Raft.
    #[default]
    None,
    /// A server loses its vote in a crash, but not its term.
    ForgetsVote,
    /// A leader does not begin its term with an entry, but counts the servers that store older ones; see Figure 8 of the paper.
    CountsOldTerms,
    /// A leader answers reads from its own state, although another one may have been elected.
    ReadsAlone,
    /// Snapshots lack the responses to earlier requests, so that a request that comes again is applied again.
    ForgetsResponses,
    /// A leader commits an entry as soon as it has stored it itself.
    CommitsAlone,
    /// A leader that hands over accepts no writes, but goes on answering reads under its lease.
    KeepsLease,
    /// A leader changes the members before it has committed an entry of its own term.
    ChangesMembersEarly,
}

/// How a leader answers reads (section 6.4 of the dissertation).
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reads {
    /// When they are committed, like writes.
    #[default]
    Log,
    /// When a majority has acknowledged a heartbeat. The industry calls this *ReadIndex*.
    Index,
    /// At once, while it has a lease, and else like `Index`.
    Lease,
}

/// The server that starts the first election.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", expecting = "expected the index of a replica, or \"random\"")]
pub enum FirstLeader {
    /// The first whose election timeout expires.
    Random,
    /// The server with this index campaigns at once.
    #[serde(untagged)]
    Index(usize),
}

/// Raft; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Raft;

netsplit_models_common::parameters! {
    /// The parameters of [`Raft`].
    pub struct Parameters {
        /// number of servers that are members at first
        replicas: usize = 3,
        /// number of spare servers; an administrator replaces the members by them in turn
        spares: usize = 0,
        /// number of clients; each asks another server first
        clients: usize = 3,
        /// clients: arrivals, timeout, attempts, backoff, operations (0: no limit)
        client: ClientOptions = ClientOptions::default(),
        /// operations: read_share, and keys, uniform or Zipf
        workload: KeyValueOptions = KeyValueOptions::default(),
        /// interval between heartbeats of the leader
        heartbeat_interval: Duration = milliseconds(50),
        /// shortest time without a heartbeat before an election
        election_timeout: Duration = milliseconds(150),
        /// width of the random range that is added to election_timeout
        election_timeout_range: Duration = milliseconds(150),
        /// whether servers ask for pre-votes, and ignore candidates while they hear from a leader; false also turns off
        /// check_quorum
        pre_vote: bool = true,
        /// number of log entries after which a server takes a snapshot
        #[zero = Unlimited("never")]
        snapshot_interval: usize = 1000,
        /// interval between two changes of the members, if there are spares
        change_interval: Duration = seconds(1),
        /// number of administrators who replace the members, each on its own, if there are spares
        administrators: usize = 1,
        /// how reads are answered: log, index (after a round of heartbeats) or lease (at once, while the leader has one)
        reads: Reads = Reads::Log,
        /// max ratio between the rates of two clocks; leases are shorter than the election timeout by this factor
        clock_drift_bound: Decimal = Decimal::from_millionths(1_100_000),
        /// interval at which an operator moves the leadership to the next server
        #[zero = Unlimited("never")]
        transfer_interval: Duration = Duration::ZERO,
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
        /// whether a leader without a majority steps down, if pre_vote is true
        check_quorum: bool = true,
        /// most new entries that share a round of replication
        #[zero = Special("all that arrive while the leader is busy")]
        batch_size: usize = 0,
        /// index of the replica that campaigns at the start, or random: the first whose election timeout expires
        leader: FirstLeader = FirstLeader::Random,
        /// whether the first leader is elected before the run; true if slow timers make its election outlast the warm-up
        elected: bool = false,
        /// whether a new leader appends an empty entry; if not, older entries wait for the next request, as in Figure 8 of the paper
        no_op: bool = true,
    }
}

impl Parameters {
    /// Returns how the server `id` among `servers` begins the run with this seed.
    pub(super) fn start(&self, id: NodeId, servers: &[NodeId], seed: u64) -> Start {
        match self.leader {
            FirstLeader::Index(index) if self.elected => Start::LedBy(servers[index]),
            FirstLeader::Random if self.elected => {
                Start::LedBy(servers[(seed % self.replicas as u64) as usize])
            }
            FirstLeader::Index(index) if servers[index] == id => Start::Campaigns,
            _ => Start::Waits,
        }
    }

    /// Returns the length of a lease.
    pub(super) fn lease(&self) -> Duration {
        let nanoseconds = self.election_timeout.as_nanos() * u128::from(Decimal::ONE.millionths());
        Duration::from_nanos((nanoseconds / u128::from(self.clock_drift_bound.millionths().max(1))) as u64)
    }

    pub(super) fn validate(&self) -> Result<(), String> {
        let &Parameters { replicas, spares, heartbeat_interval, election_timeout, .. } = self;
        crate::validate_count("replicas", replicas, 1000)?;
        if spares > 1000 {
            return Err(format!("spares is {spares}: expected 0 to 1000"));
        }
        crate::validate_count("administrators", self.administrators, 1000)?;
        crate::validate_span("change_interval", self.change_interval)?;
        crate::validate_timeouts(heartbeat_interval, election_timeout)?;
        if self.clock_drift_bound < Decimal::ONE {
            return Err(format!("clock_drift_bound is {}: expected at least 1", self.clock_drift_bound));
        }
        // etcd demands the same: "CheckQuorum must be enabled when ReadOnlyOption is ReadOnlyLeaseBased".
        if self.reads == Reads::Lease && !self.pre_vote {
            return Err(
                "reads is lease: expected pre_vote=true, so that nobody is elected during a lease".into()
            );
        }
        if !self.check_quorum && !self.pre_vote {
            return Err("check_quorum has no effect: expected pre_vote=true".into());
        }
        if !self.no_op && (self.reads != Reads::Log || self.spares > 0) {
            return Err(
                "no_op is false: expected reads=log and no spares, which need an entry of the leader's term"
                    .into(),
            );
        }
        if let FirstLeader::Index(leader) = self.leader {
            crate::validate_leader(leader, self.replicas)?;
        }
        key_value::validate(self.clients, &self.client, &self.workload)
    }
}
