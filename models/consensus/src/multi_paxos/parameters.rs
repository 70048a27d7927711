//! The Multi-Paxos model: its parameters, its nodes, its properties and its injected bugs.

use super::checks::{connected_leader, has_settled};
use super::{Learned, Message, Options, Replica, Requests, agree, latest_leader};
use crate::key_value;
use crate::paxos::Quorums;
use crate::preconditions::{clients_reach, has_no_partial_partition};
use netsplit::check::{Promise, Property};
use netsplit::checker::specifications::Store;
use netsplit::client::{ClientOptions, KeyValueOptions};
use netsplit::prelude::*;
use netsplit::simulation::Target;
use netsplit_scenario::model::{DefaultClient, Ended, Model, Setup, Timer, Tolerance};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// A leader answers reads from its own state, without the log.
    ServesReadsAlone,
    /// A request that is chosen twice is applied twice.
    AppliesRetries,
}

/// Multi-Paxos; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct MultiPaxos;

netsplit_scenario::parameters! {
    /// The parameters of [`MultiPaxos`].
    pub struct Parameters {
        /// number of replicas
        replicas: usize = 3,
        /// number of clients; each asks another replica first
        clients: usize = 3,
        /// clients: arrivals, timeout, attempts, backoff, operations (0: no limit)
        client: ClientOptions = ClientOptions::default(),
        /// operations: read_share, and keys, uniform or Zipf
        workload: KeyValueOptions = KeyValueOptions::default(),
        /// index of the replica that campaigns at the start
        leader: usize = 0,
        /// whether it is elected before the run; true if slow timers make its election outlast the warm-up
        elected: bool = false,
        /// interval between heartbeats of the leader
        heartbeat_interval: Duration = milliseconds(50),
        /// shortest time without a heartbeat before a replica campaigns; the longest is twice that
        election_timeout: Duration = milliseconds(200),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
        /// number of promises that phase 1 needs
        #[zero = Special("a majority, or the fewest that intersect phase_2_quorum")]
        phase_1_quorum: usize = 0,
        /// number of votes that choose a command
        #[zero = Special("a majority, or the fewest that intersect phase_1_quorum")]
        phase_2_quorum: usize = 0,
        /// most commands that share a round of phase 2; the leader collects them while another round is under way
        batch_size: usize = 1,
    }
}

impl Parameters {
    fn validate(&self) -> Result<(), String> {
        let &Parameters { replicas, leader, heartbeat_interval, election_timeout, .. } = self;
        crate::validate_count("replicas", replicas, crate::MOST_MEMBERS)?;
        crate::validate_leader(leader, replicas)?;
        crate::validate_timeouts(heartbeat_interval, election_timeout)?;
        if self.batch_size == 0 {
            return Err("batch_size is 0: expected at least 1".to_string());
        }
        key_value::validate(self.clients, &self.client, &self.workload)
    }
}

impl Model for MultiPaxos {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "multi-paxos";
    const TITLE: &'static str = "Multi-Paxos";
    const ABOUT: &'static str = "Multi-Paxos: a replicated log under a stable leader";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;
        let quorums =
            Quorums::new(parameters.replicas, parameters.phase_1_quorum, parameters.phase_2_quorum)?;

        let mut sim = setup.simulation(seed);
        let first = NodeId::new(parameters.leader);
        let replicas = sim.add_group("replica", parameters.replicas, |id, all| {
            let options = Options {
                campaigns_at_start: id == first,
                heartbeat_interval: parameters.heartbeat_interval,
                election_timeout: parameters.election_timeout,
                reads_locally: parameters.mistake == Mistake::ServesReadsAlone,
                applies_retries: parameters.mistake == Mistake::AppliesRetries,
            };
            Replica::new(all.to_vec(), options).tuned(
                quorums,
                parameters.batch_size,
                parameters.elected.then_some(first),
            )
        });
        let replicas: Vec<NodeId> = replicas.into_iter().map(NodeId::from).collect();
        sim.add_quorum(&replicas, quorums.larger());

        let Parameters { clients, client, workload, .. } = parameters;
        key_value::add_clients(&mut sim, &Requests, &replicas, *clients, client, workload);
        Ok(sim)
    }

    fn promises(&self) -> Vec<Promise<'static>> {
        vec![Promise::linearizable(Store)]
    }

    fn default_client(&self, parameters: &Parameters) -> Option<DefaultClient> {
        Some(DefaultClient::of(&parameters.client).elected("elected"))
    }

    fn timers(&self, _: &Parameters) -> Vec<Timer> {
        vec![
            Timer::new("client.timeout").messages(4).syncs(3),
            // A request can just miss the sync of another one.
            Timer::new("client.timeout").syncs(4),
            Timer::new("election_timeout").messages(2).syncs(2),
            Timer::new("heartbeat_interval").within("election_timeout"),
        ]
    }

    fn warm_up(&self, parameters: &Parameters) -> Option<Duration> {
        if parameters.client.operations > 0 {
            return None;
        }

        // A request that meets the first election costs its client a timeout.
        let first_timeout = parameters.election_timeout.saturating_add(parameters.client.timeout);
        Some(parameters.election_timeout.saturating_mul(4).max(first_timeout))
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "no two replicas choose different commands for one slot",
                Learned::default(),
                agree,
            ),
            Property::always_of_each("no request is applied twice", |replica: &Replica| {
                match replica.applied().last().filter(|_| replica.distinct() < replica.applied().len()) {
                    Some(request) => Err(format!("request {request:?} is applied again")),
                    None => Ok(()),
                }
            }),
            Property::converges("all follow a leader that serves clients, and none lags", has_settled),
            Property::progress("clients are served").exercised_if(|world| {
                has_no_partial_partition(world).and(clients_reach(connected_leader(world), world))
            }),
        ])
    }

    fn targets(&self) -> Vec<(&'static str, Target)> {
        vec![("leader", latest_leader), ("follower", super::checks::follower)]
    }

    fn label(message: &Message) -> Option<String> {
        Some(super::labels::label(message))
    }

    fn outcome(&self, run: &Ended<'_>) -> Vec<String> {
        let describe =
            || crate::outcome::describe(run, "ballot", |replica: &Replica| replica.leads()?.number());
        netsplit::simulation::Names::of(run.world()).scope(describe)
    }
}
