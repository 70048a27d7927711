//! Raft as a model for scenarios: its nodes and its properties.

use super::checks::{
    committed_entries_stay, connected_leader, has_leader_in_office, has_no_planned_elections, has_settled,
    office, one_leader_per_term,
};
use super::{
    Administrator, Committed, Leaders, Message, Operator, Parameters, Raft, Requests, Server, latest_leader,
};
use crate::key_value;
use crate::preconditions::clients_reach;
use netsplit::check::{Phase, Promise, Property};
use netsplit::checker::specifications::Store;
use netsplit::prelude::*;
use netsplit::simulation::Target;
use netsplit_scenario::model::{DefaultClient, Ended, Model, Setup, Timer, Tolerance};
use std::time::Duration;

/// Returns the first running member that follows the [latest leader](latest_leader).
fn follower(world: &World) -> Option<NodeId> {
    let leader = latest_leader(world)?;
    let follows =
        |node: NodeId| world.get::<Server>(node).is_some_and(|server| server.leader() == Some(leader));
    let members = world.get::<Server>(leader)?.log().members();
    members.iter().copied().find(|&node| node != leader && follows(node))
}

impl Model for Raft {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "raft";
    const TITLE: &'static str = "Raft";
    const ABOUT: &'static str = "Raft: a replicated log under an elected leader";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;
        let mut sim = setup.simulation(seed);
        let &Parameters { replicas, spares, clients, administrators, change_interval: interval, .. } =
            parameters;
        let transfer_interval = parameters.transfer_interval;

        let servers = sim.add_group("replica", replicas + spares, |id, all| Server {
            start: parameters.start(id, all, seed),
            ..Server::new(&all[..replicas], parameters)
        });
        let servers: Vec<NodeId> = servers.into_iter().map(NodeId::from).collect();
        if spares == 0 {
            sim.add_quorum(&servers, crate::majority(replicas));
        }

        key_value::add_clients(
            &mut sim,
            &Requests,
            &servers,
            clients,
            &parameters.client,
            &parameters.workload,
        );
        if spares > 0 {
            sim.add_clients("administrator", administrators, |own, all| {
                let first = own.index() - all[0].index();
                Administrator::new(&servers, replicas, interval).beginning_at(first)
            });
        }
        if !transfer_interval.is_zero() {
            sim.add_clients("operator", 1, |_, _| Operator::new(&servers, transfer_interval));
        }
        Ok(sim)
    }

    fn promises(&self) -> Vec<Promise<'static>> {
        // As a part, the store is called by other servers.
        vec![Promise::linearizable(Store).with_server_calls()]
    }

    fn default_client(&self, parameters: &Parameters) -> Option<DefaultClient> {
        Some(DefaultClient::of(&parameters.client).elected("elected"))
    }

    fn timers(&self, parameters: &Parameters) -> Vec<Timer> {
        // A transfer of the leadership must end within an election timeout, too.
        let election = if parameters.transfer_interval.is_zero() { 2 } else { 6 };
        vec![
            Timer::new("client.timeout").messages(4).syncs(2),
            Timer::new("election_timeout").messages(election).syncs(2),
            Timer::new("election_timeout_range").with("election_timeout"),
            Timer::new("heartbeat_interval").within("election_timeout"),
            Timer::new("change_interval"),
        ]
    }

    fn warm_up(&self, parameters: &Parameters) -> Option<Duration> {
        if parameters.client.operations > 0 {
            return None;
        }

        // A vote can be split twice, and a request that meets the election costs its client a timeout.
        let election = parameters.election_timeout + parameters.election_timeout_range;
        Some(election.saturating_mul(3).max(election.saturating_add(parameters.client.timeout)))
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        vec![
            ("pre_vote", "PreVote"),
            ("check_quorum", "CheckQuorum"),
            ("no_op", "no-op entry"),
            ("election_timeout_range", "random part of the election timeout"),
        ]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "at most one leader is elected in a term",
                Leaders::default(),
                one_leader_per_term,
            ),
            Property::always_remembering(
                "what is committed stays committed",
                Committed::default(),
                committed_entries_stay,
            ),
            Property::converges_on(
                "all follow a leader that serves clients",
                |server: &Server| (office(server), server.commit_index()),
                has_settled,
            ),
            Property::progress("clients are served")
                .exercised_if(|world| clients_reach(connected_leader(world), world)),
            Property::converges_on("a leader stays in office", office, has_leader_in_office)
                .during(Phase::Faults)
                .exercised_if(has_no_planned_elections),
        ])
    }

    fn targets(&self) -> Vec<(&'static str, Target)> {
        vec![("leader", latest_leader), ("follower", follower)]
    }

    fn label(message: &Message) -> Option<String> {
        super::text::label(message)
    }

    fn outcome(&self, run: &Ended<'_>) -> Vec<String> {
        crate::outcome::describe(run, "term", <Server>::leads)
    }
}
