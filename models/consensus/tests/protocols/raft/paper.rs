//! One server, and peers that only record what they receive. Each test is named after a sentence of the paper, and answers
//! for the peers.

use netsplit::client::{KeyValueOperation, RequestId};
use netsplit::prelude::*;
use netsplit::simulation::{Handle, Mailbox};
use netsplit_models_consensus::raft::{
    Change, ClientMessage, Command, Entry, Message, Parameters, Rpc, Server, Term,
};

pub(super) struct Cluster {
    pub(super) sim: Simulation<Message>,
    pub(super) server: Handle<Server>,
    pub(super) peers: Vec<Handle<Mailbox<Message>>>,
}

/// Creates a server, n0, with this number of peers. Messages take a millisecond, and time-outs are those of Figure 2.
fn with_peers(count: usize) -> Cluster {
    cluster(count, Parameters { pre_vote: false, snapshot_interval: 3, ..Parameters::default() })
}

pub(super) fn cluster(count: usize, parameters: Parameters) -> Cluster {
    let members: Vec<NodeId> = (0..=count).map(NodeId::new).collect();
    let mut sim = Simulation::new(1);
    sim.set_delay(milliseconds(1));
    let server = sim.add("server", Server::new(&members, &parameters));
    let peers = (1..=count).map(|peer| sim.add_mailbox(&format!("peer-{peer}"))).collect();
    Cluster { sim, server, peers }
}

fn entries(terms: &[Term]) -> Vec<Entry> {
    terms.iter().map(|&term| Entry { term, command: Command::Nothing }).collect()
}

fn heartbeat(term: Term) -> Rpc {
    Rpc::AppendEntries { term, prev: (0, 0), entries: Vec::new(), leader_commit: 0 }
}

impl Cluster {
    /// Sends a message of a peer, counted from one, and waits for the answer.
    pub(super) fn tell(&mut self, peer: usize, message: impl Into<Message>) -> Option<Rpc> {
        let before = self.heard(peer).len();
        self.sim.send(self.peers[peer - 1], self.server, message.into());
        self.sim.run_for(milliseconds(5));
        self.heard(peer).into_iter().nth(before)
    }

    pub(super) fn heard(&self, peer: usize) -> Vec<Rpc> {
        let rpc = |message: &Message| match message {
            Message::Rpc(rpc) => Some(rpc.clone()),
            Message::Client(_) => None,
        };
        self.sim.received(self.peers[peer - 1]).iter().filter_map(rpc).collect()
    }

    pub(super) fn server(&self) -> &Server {
        &self.sim[self.server]
    }

    /// Lets the server start an election.
    fn time_out(&mut self) -> Term {
        let term = self.server().term();
        self.sim.run_until(|world| world.each::<Server>().all(|server| server.term() > term));
        self.server().term()
    }

    /// Lets the server win an election with the vote of the first peers.
    pub(super) fn elect(&mut self) -> Term {
        let term = self.time_out();
        for peer in 1..=self.peers.len().div_ceil(2) {
            self.tell(peer, Rpc::Vote { term, granted: true });
        }
        assert_eq!(self.server().leads(), Some(term));
        term
    }

    /// Sends a command of a client, which is the last peer.
    pub(super) fn command(&mut self) {
        let client = self.peers[self.peers.len() - 1].id();
        let request = RequestId { client, operation: self.server().log().last().1 as u64 };
        let operation = KeyValueOperation::Write { key: 1, value: request };
        self.tell(self.peers.len(), Message::Client(ClientMessage::Request { request, operation }));
    }

    /// Lets a peer acknowledge all entries up to an index.
    pub(super) fn acknowledge(&mut self, peer: usize, index: usize) {
        let term = self.server().term();
        self.tell(peer, Rpc::Appended { term, success: true, index });
    }

    fn terms(&self) -> Vec<Term> {
        let log = self.server().log();
        (1..=log.last().1).filter_map(|index| log.term_at(index)).collect()
    }
}

// ---- Section 5.1: Raft basics ----

#[test]
fn if_one_servers_current_term_is_smaller_than_the_others_then_it_updates_its_current_term() {
    let mut cluster = with_peers(2);
    cluster.tell(1, heartbeat(7));
    assert_eq!(cluster.server().term(), 7);
}

#[test]
fn if_a_candidate_or_leader_discovers_that_its_term_is_out_of_date_it_immediately_reverts_to_follower_state()
{
    let mut cluster = with_peers(2);
    let term = cluster.elect();
    cluster.tell(1, Rpc::Appended { term: term + 1, success: false, index: 0 });
    assert_eq!((cluster.server().leads(), cluster.server().term()), (None, term + 1));
    let term = cluster.time_out();
    cluster.tell(1, heartbeat(term + 1));
    cluster.tell(2, Rpc::Vote { term, granted: true });
    assert_eq!(cluster.server().leads(), None);
}

#[test]
fn if_a_server_receives_a_request_with_a_stale_term_number_it_rejects_the_request() {
    let mut cluster = with_peers(2);
    cluster.tell(1, heartbeat(7));
    let answer = cluster.tell(2, heartbeat(6));
    assert_eq!(answer, Some(Rpc::Appended { term: 7, success: false, index: 0 }));
    let answer = cluster.tell(2, Rpc::RequestVote { term: 6, last: (6, 9) });
    assert_eq!(answer, Some(Rpc::Vote { term: 7, granted: false }));
}

// ---- Section 5.2: leader election ----

#[test]
fn leaders_send_periodic_heartbeats_to_all_followers_in_order_to_maintain_their_authority() {
    let mut cluster = with_peers(2);
    cluster.elect();
    let before = [cluster.heard(1).len(), cluster.heard(2).len()];
    cluster.sim.run_for(seconds(1));
    assert_eq!([cluster.heard(1).len(), cluster.heard(2).len()], before.map(|count| count + 20));
}

#[test]
fn to_begin_an_election_a_follower_increments_its_current_term_and_issues_request_vote_rpcs_in_parallel() {
    let mut cluster = with_peers(2);
    assert_eq!(cluster.server().leads(), None, "when servers start up, they begin as followers");
    for term in 1..=3 {
        assert_eq!(cluster.time_out(), term);
        cluster.sim.run_for(milliseconds(5));
        for peer in [1, 2] {
            let asked = Rpc::RequestVote { term, last: (0, 0) };
            assert_eq!(cluster.heard(peer).last(), Some(&asked), "it may start another election");
        }
    }
}

#[test]
fn a_candidate_wins_an_election_if_it_receives_votes_from_a_majority_of_the_servers_in_the_full_cluster() {
    for (peers, votes, wins) in
        [(0, 0, true), (2, 0, false), (2, 1, true), (4, 1, false), (4, 2, true), (4, 4, true)]
    {
        let mut cluster = with_peers(peers);
        let term = cluster.time_out();
        for peer in 1..=votes {
            cluster.tell(peer, Rpc::Vote { term, granted: true });
            // A vote counts once, however often it arrives.
            cluster.tell(peer, Rpc::Vote { term, granted: true });
        }
        assert_eq!(cluster.server().leads().is_some(), wins, "{votes} of {peers}");
    }
}

#[test]
fn each_server_will_vote_for_at_most_one_candidate_in_a_given_term_on_a_first_come_first_served_basis() {
    let mut cluster = with_peers(2);
    let request = Rpc::RequestVote { term: 1, last: (0, 0) };
    let granted = |granted| Some(Rpc::Vote { term: 1, granted });
    assert_eq!(cluster.tell(1, request.clone()), granted(true));
    assert_eq!(cluster.tell(2, request.clone()), granted(false));
    assert_eq!(cluster.tell(1, request.clone()), granted(true));
    // Figure 2: votedFor is persistent.
    cluster.sim.crash(cluster.server);
    cluster.sim.restart(cluster.server);
    assert_eq!(cluster.tell(2, request), granted(false));
}

#[test]
fn if_the_leaders_term_is_at_least_as_large_then_the_candidate_recognizes_the_leader_as_legitimate() {
    let mut cluster = with_peers(2);
    let term = cluster.time_out();
    cluster.tell(1, heartbeat(term - 1));
    assert_eq!(
        cluster.server().leader(),
        None,
        "the candidate rejects the RPC and continues in candidate state"
    );
    cluster.tell(1, heartbeat(term));
    assert_eq!(cluster.server().leader(), Some(cluster.peers[0].id()));
}

// ---- Section 5.3: log replication ----

#[test]
fn the_leader_appends_the_command_to_its_log_then_issues_append_entries_rpcs_in_parallel() {
    let mut cluster = with_peers(2);
    let term = cluster.elect();
    cluster.acknowledge(1, 1);
    cluster.acknowledge(2, 1);
    cluster.command();
    let entry = cluster.server().log().get(2).expect("the command").clone();
    for peer in [1, 2] {
        let entries = vec![entry.clone()];
        let sent = Rpc::AppendEntries { term, prev: (term, 1), entries, leader_commit: 1 };
        assert_eq!(cluster.heard(peer).last(), Some(&sent));
    }
}

#[test]
fn a_log_entry_is_committed_once_the_leader_that_created_the_entry_has_replicated_it_on_a_majority() {
    let mut cluster = with_peers(4);
    cluster.elect();
    cluster.command();
    cluster.acknowledge(1, 2);
    assert_eq!(cluster.server().commit_index(), 0);
    cluster.acknowledge(2, 2);
    assert_eq!(cluster.server().commit_index(), 2, "this also commits all preceding entries");
    let is_done = |message: &&Message| matches!(message, Message::Client(ClientMessage::Done { .. }));
    assert_eq!(cluster.sim.received(cluster.peers[3]).iter().filter(is_done).count(), 1);
}

#[test]
fn once_a_follower_learns_that_a_log_entry_is_committed_it_applies_the_entry() {
    let mut cluster = with_peers(2);
    let append = |leader_commit| {
        let entries = entries(&[1, 1, 1]);
        Rpc::AppendEntries { term: 1, prev: (0, 0), entries, leader_commit }
    };
    cluster.tell(1, append(0));
    assert_eq!((cluster.server().log().last(), cluster.server().commit_index()), ((1, 3), 0));
    cluster.tell(1, append(2));
    assert_eq!(cluster.server().commit_index(), 2);
    // It may lack entries that are committed.
    cluster.tell(1, append(9));
    assert_eq!(cluster.server().commit_index(), 3);
}

#[test]
fn if_the_follower_does_not_find_an_entry_with_the_same_index_and_term_then_it_refuses_the_new_entries() {
    let mut cluster = with_peers(2);
    let append = |prev, terms: &[Term]| {
        let entries = entries(terms);
        Rpc::AppendEntries { term: 4, prev, entries, leader_commit: 0 }
    };
    cluster.tell(1, append((0, 0), &[1, 1, 2]));
    for (prev, success, index) in
        [((1, 1), true, 1), ((2, 3), true, 3), ((3, 3), false, 2), ((2, 9), false, 3)]
    {
        let answer = cluster.tell(1, append(prev, &[]));
        assert_eq!(answer, Some(Rpc::Appended { term: 4, success, index }), "{prev:?}");
    }
    assert_eq!(cluster.terms(), [1, 1, 2]);
}

/// Followers (a) to (f) of Figure 7, and the leader above them.
#[test]
fn conflicting_entries_in_follower_logs_will_be_overwritten_with_entries_from_the_leaders_log() {
    let leader = [1, 1, 1, 4, 4, 5, 5, 6, 6, 6];
    for follower in [
        &[1, 1, 1, 4, 4, 5, 5, 6, 6][..],
        &[1, 1, 1, 4],
        &[1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
        &[1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
        &[1, 1, 1, 4, 4, 4, 4],
        &[1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
    ] {
        let mut cluster = with_peers(6);
        let append = |term, before: usize, log: &[Term]| {
            let prev = (if before == 0 { 0 } else { log[before - 1] }, before);
            Rpc::AppendEntries { term, prev, entries: entries(&log[before..]), leader_commit: 0 }
        };
        cluster.tell(1, append(7, 0, follower));
        // The leader of term 8 begins with an entry of its own.
        let leader = [&leader[..], &[8]].concat();
        let mut before = leader.len() - 1;
        while let Some(Rpc::Appended { success: false, index, .. }) =
            cluster.tell(2, append(8, before, &leader))
        {
            assert!(index < before, "the leader decrements nextIndex");
            before = index;
        }
        assert_eq!(cluster.terms(), leader, "{follower:?}");
        cluster.sim.crash(cluster.server);
        cluster.sim.restart(cluster.server);
        assert_eq!(cluster.terms(), leader, "the log is persistent");
    }
}

// ---- Section 5.4: safety ----

#[test]
fn the_voter_denies_its_vote_if_its_own_log_is_more_up_to_date_than_that_of_the_candidate() {
    for (last, granted) in [((2, 2), true), ((2, 3), true), ((3, 1), true), ((2, 1), false), ((1, 9), false)]
    {
        let mut cluster = with_peers(2);
        let append =
            Rpc::AppendEntries { term: 2, prev: (0, 0), entries: entries(&[1, 2]), leader_commit: 0 };
        cluster.tell(1, append);
        let answer = cluster.tell(2, Rpc::RequestVote { term: 3, last });
        assert_eq!(answer, Some(Rpc::Vote { term: 3, granted }), "{last:?}");
    }
}

#[test]
fn only_log_entries_from_the_leaders_current_term_are_committed_by_counting_replicas() {
    let mut cluster = with_peers(2);
    let append = Rpc::AppendEntries { term: 2, prev: (0, 0), entries: entries(&[1, 2]), leader_commit: 0 };
    cluster.tell(1, append);
    let term = cluster.elect();
    assert_eq!(cluster.terms(), [1, 2, term]);
    cluster.acknowledge(1, 2);
    assert_eq!(cluster.server().commit_index(), 0);
    cluster.acknowledge(1, 3);
    assert_eq!(cluster.server().commit_index(), 3);
}

// ---- Chapter 4 of the dissertation: cluster membership changes ----

/// Ongaro, "Bug in single-server membership changes", raft-dev, 2015: the change that an earlier leader has begun may be unknown
/// to this one until it has committed an entry of its own.
#[test]
fn a_leader_does_not_change_the_members_before_it_has_committed_an_entry_from_its_term() {
    let mut cluster = with_peers(3);
    cluster.elect();
    let change = Change::RemoveServer(cluster.peers[2].id());
    assert_eq!(cluster.tell(1, Rpc::ChangeMembers(change)), None);
    assert_eq!(cluster.server().log().members().len(), 4);
    cluster.acknowledge(1, 1);
    cluster.acknowledge(2, 1);
    cluster.tell(1, Rpc::ChangeMembers(change));
    assert_eq!(
        cluster.server().log().members().len(),
        3,
        "each server uses the latest configuration in its log"
    );
    assert_eq!(cluster.tell(3, Rpc::ChangeMembers(change)), None, "the change is not committed");
    cluster.acknowledge(1, 2);
    assert_eq!(cluster.tell(3, Rpc::ChangeMembers(change)), Some(Rpc::MembersChanged(change)));
}

#[test]
fn a_new_server_joins_the_cluster_as_a_non_voting_member_until_it_has_caught_up() {
    let mut cluster = with_peers(2);
    let newcomer = cluster.sim.add_mailbox("newcomer");
    cluster.peers.push(newcomer);
    cluster.elect();
    cluster.acknowledge(1, 1);
    let change = Change::AddServer(newcomer.id());
    let term = cluster.server().term();
    let sent = cluster.tell(3, Rpc::ChangeMembers(change));
    assert!(matches!(sent, Some(Rpc::AppendEntries { .. })), "{sent:?}");
    assert_eq!(cluster.server().log().members().len(), 3);
    cluster.tell(3, Rpc::Appended { term, success: true, index: 1 });
    cluster.tell(3, Rpc::ChangeMembers(change));
    assert_eq!(cluster.server().log().members().len(), 4);
}

#[test]
fn a_leader_that_is_removed_from_the_configuration_steps_down_once_the_new_one_is_committed() {
    let mut cluster = with_peers(2);
    cluster.elect();
    cluster.acknowledge(1, 1);
    cluster.tell(1, Rpc::ChangeMembers(Change::RemoveServer(cluster.server.id())));
    cluster.acknowledge(1, 2);
    assert!(cluster.server().leads().is_some(), "it does not count itself in majorities");
    cluster.acknowledge(2, 2);
    assert!(cluster.server().leads().is_none());
}

// ---- Section 7: log compaction ----

/// Fills the log with `count` commands that the first peer stores.
fn leader_with_snapshot(count: usize) -> Cluster {
    let mut cluster = with_peers(2);
    cluster.elect();
    for _ in 0..count {
        cluster.command();
        cluster.acknowledge(1, cluster.server().log().last().1);
    }
    cluster
}

#[test]
fn the_leader_must_occasionally_send_snapshots_to_followers_that_lag_behind() {
    let mut cluster = leader_with_snapshot(9);
    let snapshot = cluster.server().log().snapshot().clone();
    assert!(snapshot.last_included.1 >= 3, "each server takes snapshots independently: {snapshot:?}");
    let term = cluster.server().term();
    let answer = cluster.tell(2, Rpc::Appended { term, success: false, index: 0 });
    assert_eq!(answer, Some(Rpc::InstallSnapshot { term, snapshot }));
}

#[test]
fn if_the_follower_receives_a_snapshot_that_describes_a_prefix_of_its_log_it_retains_the_entries_that_follow()
{
    let snapshot = leader_with_snapshot(9).server().log().snapshot().clone();
    let (term, last) = snapshot.last_included;
    // In the second log, the entries are those of another leader.
    for (own, expected) in [(term, vec![term; 3]), (term + 1, vec![term])] {
        let mut cluster = with_peers(2);
        let entries = entries(&vec![own; last + 2]);
        let append = Rpc::AppendEntries { term: 9, prev: (0, 0), entries, leader_commit: 0 };
        cluster.tell(1, append);
        let install = Rpc::InstallSnapshot { term: 9, snapshot: snapshot.clone() };
        let answer = cluster.tell(1, install);
        assert_eq!(answer, Some(Rpc::Appended { term: 9, success: true, index: last }));
        assert_eq!((cluster.terms(), cluster.server().commit_index()), (expected.clone(), last));

        let more = Rpc::AppendEntries {
            term: 9,
            prev: (expected[expected.len() - 1], last + expected.len() - 1),
            entries: vec![Entry { term: 9, command: Command::Nothing }],
            leader_commit: 0,
        };
        cluster.tell(1, more);
        for _ in 0..2 {
            cluster.sim.crash(cluster.server);
            cluster.sim.restart(cluster.server);
            assert_eq!(cluster.terms(), [&expected[..], &[9]].concat(), "all of it is persistent");
            assert_eq!(cluster.server().log().snapshot(), &snapshot);
        }
    }
}

// ---- Chapter 10 of the dissertation: performance ----

/// Section 10.2.2, on batching.
#[test]
fn the_leader_collects_commands_and_writes_them_to_disk_together() {
    let mut cluster = with_peers(2);
    cluster.elect();
    cluster.acknowledge(1, 1);
    cluster.sim.set_sync_latency(milliseconds(100));
    cluster.command();
    let before = cluster.heard(1).len();
    (0..9).for_each(|_| cluster.command());
    assert_eq!(cluster.server().log().last().1, 2, "the leader waits for its disk");
    cluster.sim.run_for(milliseconds(100));
    assert_eq!(cluster.server().log().last().1, 11);
    assert_eq!(cluster.heard(1).len(), before + 1);
}
