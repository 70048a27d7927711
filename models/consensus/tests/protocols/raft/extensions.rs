//! Sentences of the dissertation on sessions, on reads without the log, and on transfer of leadership.

use super::paper::{Cluster, cluster};
use netsplit::client::{KeyValueOperation as Operation, KeyValueResponse as Response, RequestId};
use netsplit::prelude::*;
use netsplit_models_common::key_value::StateMachine;
use netsplit_models_consensus::raft::{ClientMessage, Message, Parameters, Reads, Rpc};

/// Returns a leader that has committed an entry from its term. The last peer is a client.
fn leader(peers: usize, reads: Reads) -> Cluster {
    let mut cluster = cluster(peers, Parameters { reads, pre_vote: false, ..Parameters::default() });
    cluster.elect();
    (1..=peers).for_each(|peer| cluster.acknowledge(peer, 1));
    cluster.peers.push(cluster.sim.add_mailbox("client"));
    cluster
}

/// Sends a request of the client.
fn ask(cluster: &mut Cluster, operation: Operation) {
    let request = RequestId { client: cluster.peers[cluster.peers.len() - 1].id(), operation: 1 };
    cluster.tell(cluster.peers.len(), Message::Client(ClientMessage::Request { request, operation }));
}

/// Returns how many requests of the client were answered.
fn answered(cluster: &Cluster) -> usize {
    let received = cluster.sim.received(cluster.peers[cluster.peers.len() - 1]);
    received.iter().filter(|message| matches!(message, Message::Client(ClientMessage::Done { .. }))).count()
}

/// Returns the last round of heartbeats, and its term.
fn last_round(cluster: &Cluster) -> Rpc {
    let heard = cluster.heard(1);
    let round = heard.into_iter().rfind(|rpc| matches!(rpc, Rpc::Heartbeat { .. }));
    let Some(Rpc::Heartbeat { term, round }) = round else { panic!("no round of heartbeats") };
    Rpc::HeartbeatAcknowledged { term, round }
}

// ---- Section 6.3: sessions ----

#[test]
fn a_command_whose_serial_number_has_already_been_executed_is_not_executed_again() {
    let mut state = StateMachine::default();
    let mut write = |client: usize, operation: u64| {
        let request = RequestId { client: NodeId::new(client), operation };
        assert_eq!(state.apply(request, Operation::Write { key: 7, value: request }), Response::Written);
        state.read(7) == Response::Read(Some(request))
    };
    // Concurrent requests of a client arrive in any order.
    let order = [3, 1, 5, 4, 9, 2, 7, 8, 6];
    for (place, number) in order.into_iter().enumerate() {
        assert!(write(0, number), "{number} is new");
        assert!(write(1, number), "another client has its own numbers");
        order[..=place].iter().for_each(|&earlier| assert!(!write(0, earlier), "{earlier} was executed"));
    }
    let (one, all) = (format!("{:?}", StateMachine::default()), format!("{state:?}"));
    assert!(all.len() < one.len() + 100, "a session is short: {all}");
}

// ---- Section 6.4: read-only queries ----

#[test]
fn the_leader_issues_a_new_round_of_heartbeats_and_waits_for_their_acknowledgments_from_a_majority() {
    let mut cluster = leader(4, Reads::Index);
    ask(&mut cluster, Operation::Read { key: 1 });
    assert_eq!(cluster.server().log().last().1, 1, "the read is not in the log");
    let round = last_round(&cluster);
    for (peer, expected) in [(1, 0), (1, 0), (2, 1), (3, 1)] {
        cluster.tell(peer, round.clone());
        assert_eq!(answered(&cluster), expected, "after the answer of {peer}");
    }
    // An acknowledgment of an earlier round does not count.
    ask(&mut cluster, Operation::Read { key: 1 });
    [1, 2, 3].into_iter().for_each(|peer| drop(cluster.tell(peer, round.clone())));
    assert_eq!(answered(&cluster), 1);
}

#[test]
fn while_the_leader_held_its_lease_it_would_service_read_only_queries_without_communication() {
    let mut cluster = leader(2, Reads::Lease);
    let round = last_round(&cluster);
    ask(&mut cluster, Operation::Read { key: 1 });
    assert_eq!(answered(&cluster), 0, "it has no lease yet");
    cluster.tell(1, round);
    let round = last_round(&cluster);
    cluster.tell(1, round);
    let before = answered(&cluster);
    ask(&mut cluster, Operation::Read { key: 1 });
    assert_eq!(answered(&cluster), before + 1);
    // The election timeout is 150 ms, and the clocks drift by a tenth.
    cluster.sim.run_for(milliseconds(137));
    ask(&mut cluster, Operation::Read { key: 1 });
    assert_eq!(answered(&cluster), before + 1);
}

/// It may have acknowledged a heartbeat, and so granted a lease.
#[test]
fn a_server_that_restarts_elects_nobody_for_an_election_timeout() {
    for (reads, answer) in [(Reads::Log, Some(Rpc::Vote { term: 5, granted: true })), (Reads::Lease, None)] {
        let mut cluster = cluster(2, Parameters { reads, ..Parameters::default() });
        cluster.tell(1, Rpc::Heartbeat { term: 4, round: 1 });
        cluster.sim.crash(cluster.server);
        cluster.sim.restart(cluster.server);
        assert_eq!(cluster.tell(2, Rpc::RequestVote { term: 5, last: (0, 0) }), answer, "{reads:?}");
    }
}

// ---- Section 3.10: leadership transfer ----

#[test]
fn the_prior_leader_fully_updates_the_target_servers_log_and_sends_a_timeout_now_request() {
    let mut cluster = leader(2, Reads::Log);
    cluster.command();
    let (target, term) = (cluster.peers[0].id(), cluster.server().term());
    let hands_over = |cluster: &Cluster| cluster.heard(1).contains(&Rpc::TimeoutNow { term });
    cluster.tell(2, Rpc::TransferLeadership(target));
    assert!(!hands_over(&cluster), "the target lacks an entry");
    ask(&mut cluster, Operation::Read { key: 1 });
    assert_eq!(cluster.server().log().last().1, 2, "it stops accepting new client requests");
    cluster.acknowledge(1, 2);
    assert!(hands_over(&cluster));
    // The client is sent to the new leader.
    let term = term + 1;
    cluster.tell(1, Rpc::AppendEntries { term, prev: (0, 0), entries: Vec::new(), leader_commit: 0 });
    let messages = cluster.sim.received(cluster.peers[2]);
    let is_redirect = |message: &Message| matches!(message, Message::Client(ClientMessage::Redirect { leader, .. }) if *leader == target);
    assert!(messages.iter().any(is_redirect), "{messages:?}");
}

#[test]
fn if_leadership_transfer_does_not_complete_the_prior_leader_resumes_accepting_client_requests() {
    let mut cluster = leader(2, Reads::Log);
    cluster.tell(2, Rpc::TransferLeadership(cluster.peers[0].id()));
    ask(&mut cluster, Operation::Read { key: 1 });
    cluster.sim.run_for(milliseconds(100));
    assert_eq!(cluster.server().log().last().1, 1);
    cluster.sim.run_for(milliseconds(50));
    assert_eq!(cluster.server().log().last().1, 2);
}

#[test]
fn the_target_server_starts_a_new_election_and_the_others_vote_although_they_hear_from_a_leader() {
    let mut cluster = cluster(2, Parameters::default());
    let append = Rpc::AppendEntries { term: 4, prev: (0, 0), entries: Vec::new(), leader_commit: 0 };
    cluster.tell(1, append);
    let asked = cluster.tell(1, Rpc::TimeoutNow { term: 4 });
    assert_eq!(asked, Some(Rpc::RequestVoteNow { term: 5, last: (0, 0) }));
    cluster.tell(1, Rpc::AppendEntries { term: 5, prev: (0, 0), entries: Vec::new(), leader_commit: 0 });
    assert_eq!(cluster.tell(2, Rpc::RequestVote { term: 6, last: (0, 0) }), None);
    let answer = cluster.tell(2, Rpc::RequestVoteNow { term: 6, last: (0, 0) });
    assert_eq!(answer, Some(Rpc::Vote { term: 6, granted: true }));
}
