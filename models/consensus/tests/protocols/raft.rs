//! Raft: its guarantees under faults, what its extensions are for, and classic bugs that are found and named.

mod elections;
mod extensions;
mod paper;

use netsplit::check::Violation;
use netsplit::checker::specifications::Store;
use netsplit::client::{Arrivals, ClientOptions};
use netsplit::distribution::{Decimal, exponential, uniform};
use netsplit::nemesis::{self, Nemesis};
use netsplit::prelude::*;
use netsplit::simulation::Engine;
use netsplit_models_consensus::raft::{
    Administrator, Message, Mistake, Parameters, Raft, Reads, Server, latest_leader, works,
};
use netsplit_scenario::model::{Model, Setup};
use netsplit_tests::sized;
use std::ops::Range;

fn raft(parameters: &Parameters, seed: u64) -> Simulation<Message> {
    Raft.simulation(parameters, &Setup::default(), seed).expect("the parameters are in range")
}

fn leader_of(sim: &Engine) -> NodeId {
    latest_leader(sim.world()).expect("a leader")
}

// ---- The whole system ----

#[test]
fn one_server_is_elected_and_the_others_follow_it() {
    let mut sim = raft(&Parameters::default(), 1);
    sim.run_for(seconds(2));
    let leader = leader_of(&sim);
    assert!(sim.world().each::<Server>().all(|server| server.leader() == Some(leader)));
}

#[test]
fn when_the_leader_crashes_another_one_has_all_that_it_committed() {
    let mut sim = raft(&Parameters { snapshot_interval: 0, ..Parameters::default() }, 1);
    sim.run_for(seconds(2));
    let old = leader_of(&sim);
    let committed = {
        let server = sim.world().get::<Server>(old).expect("it is up");
        server.log().entries_after(0).expect("there is no snapshot")[..server.commit_index()].to_vec()
    };
    assert!(!committed.is_empty());
    sim.crash(old);
    sim.run_until(|world| latest_leader(world).is_some());
    let new = sim.world().get::<Server>(leader_of(&sim)).expect("it is up");
    assert!(new.log().entries_after(0).expect("there is no snapshot").starts_with(&committed));
}

/// Section 9.6 of the dissertation. Figure 2 alone lets the server that comes back depose the leader.
#[test]
fn a_server_that_rejoins_the_cluster_does_not_disrupt_it() {
    for pre_vote in [true, false] {
        let mut sim = raft(&Parameters { pre_vote, ..Parameters::default() }, 1);
        sim.run_for(seconds(2));
        let (leader, term) = (leader_of(&sim), |sim: &Simulation<Message>| {
            sim.world().each::<Server>().map(Server::term).max()
        });
        let before = term(&sim);
        let follower = sim.world().nodes_of::<Server>().find(|node| node.id() != leader).expect("a follower");
        sim.isolate(follower);
        sim.run_for(seconds(2));
        sim.heal();
        sim.run_for(seconds(2));
        assert_eq!(term(&sim) == before, pre_vote);
        sim.run_until(works);
    }
}

/// The partition of <https://github.com/databendlabs/openraft/issues/2080>: the leader reaches only one server of a connected majority.
#[test]
fn a_leader_without_a_majority_blocks_the_others_unless_it_steps_down() {
    for check_quorum in [true, false] {
        let scenario = format!(
            "model = 'raft'\nduration = '7s'\nparameters = {{ replicas = 5, check_quorum = {check_quorum} }}"
        );
        let mut sim = (crate::runner(&scenario).expect("a valid scenario").experiment.scenario)(1);
        sim.run_for(seconds(2));
        let old = leader_of(&sim);
        let others = Vec::from_iter(sim.world().role("replica").filter(|server| *server != old));

        sim.isolate(others[0]);
        sim.partition(old, &others[2..]);
        sim.run_for(seconds(5));
        assert_eq!(leader_of(&sim) != old, check_quorum);
    }
}

#[test]
fn all_members_are_replaced_one_by_one_while_clients_are_served() {
    let parameters = Parameters {
        spares: 3,
        snapshot_interval: 50,
        change_interval: milliseconds(200),
        ..Parameters::default()
    };
    let mut sim = raft(&parameters, 1);
    let done = |world: &World| world.each::<Administrator>().all(|administrator| administrator.done() >= 6);
    sim.run_until(done);
    let members = sim.world().get::<Server>(leader_of(&sim)).expect("a leader").log().members().to_vec();
    assert_eq!(members, [3, 4, 5].map(NodeId::new));
    // The old members are not needed any more.
    sim.crash([0, 1, 2].map(NodeId::new));
    sim.run_for(seconds(1));
    sim.run_until(works);
}

// ---- Sweeps ----

fn everything() -> Nemesis {
    let faults = nemesis::partitions().and(nemesis::crashes()).and(nemesis::pauses());
    faults.and(nemesis::slow_links()).and(nemesis::clock_drifts()).until(seconds(2))
}

/// Checks all promises over a bad network, under all faults.
fn holds(parameters: &Parameters) {
    let seeds = sized(20, 1_000);
    netsplit::check(|seed| {
        let mut sim = raft(parameters, seed);
        sim.set_delay(uniform(milliseconds(1)..=milliseconds(20)));
        sim.set_loss(0.02);
        sim.set_duplication(0.02);
        sim
    })
    .seeds(0..seeds)
    .search_states(0)
    .faults(everything())
    .properties(Raft.properties())
    .linearizable(Store)
    .run();
}

/// Snapshots and changes of the members are frequent.
#[test]
fn raft_keeps_its_guarantees_under_every_fault() {
    let parameters = Parameters {
        spares: 2,
        snapshot_interval: 10,
        change_interval: milliseconds(100),
        client: ClientOptions { attempts: 5, ..ClientOptions::default() },
        ..Parameters::default()
    };
    holds(&parameters);
}

/// Clocks run at 0.6 to 1.4 times their rate.
#[test]
fn leases_and_transfers_of_leadership_keep_reads_fresh_while_clocks_drift_within_their_bound() {
    let parameters = Parameters {
        spares: 1,
        heartbeat_interval: milliseconds(20),
        reads: Reads::Lease,
        clock_drift_bound: Decimal::from_millionths(2_400_000),
        transfer_interval: milliseconds(300),
        client: ClientOptions { attempts: 5, ..ClientOptions::default() },
        ..Parameters::default()
    };
    holds(&parameters);
}

// ---- Classic bugs ----

/// Runs seeds under crashes and partitions, half of them of the leader, and returns the first violation. Time-outs are short, so
/// that there are many elections.
fn found(mistake: Mistake, seeds: Range<u64>) -> Option<Violation> {
    let arrivals = Arrivals::Closed(exponential(milliseconds(10)));
    let parameters = Parameters {
        client: ClientOptions { attempts: 5, arrivals, ..ClientOptions::default() },
        heartbeat_interval: milliseconds(20),
        election_timeout: milliseconds(50),
        election_timeout_range: milliseconds(50),
        pre_vote: false,
        mistake,
        ..Parameters::default()
    };
    let of_leader = nemesis::crashes().at("leader").and(nemesis::isolations().at("leader"));
    let faults = of_leader.and(nemesis::crashes()).and(nemesis::partitions());
    let check = netsplit::check(|seed| raft(&parameters, seed))
        .seeds(seeds)
        .allow_inert_faults()
        .search_states(0)
        .faults(faults.until(seconds(8)))
        .target("leader", latest_leader)
        .properties(Raft.properties().into_iter().take(2));
    let check = if mistake == Mistake::ReadsAlone { check.linearizable(Store) } else { check };
    check.report().violation
}

/// The last two take a hundred seeds, so only the full size has them.
#[test]
fn three_classic_bugs_are_found_and_named() {
    let bugs = [
        (Mistake::ReadsAlone, "had been written and acknowledged"),
        (Mistake::CountsOldTerms, "without it"),
        (Mistake::ForgetsVote, "were elected in term"),
    ];
    for (mistake, said) in bugs.into_iter().take(sized(1, 3)) {
        let violation = found(mistake, 0..2_000).unwrap_or_else(|| panic!("{mistake:?} is not found"));
        assert!(violation.how.contains(said), "{violation}");
    }
}
