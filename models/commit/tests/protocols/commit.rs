//! Three-phase commit and Paxos Commit: published message counts, and what a crash and a partition do.

use netsplit::client::ClientOptions;
use netsplit::distribution::uniform;
use netsplit::nemesis::{self, Nemesis};
use netsplit::network::{Link, Probability};
use netsplit::observe::metrics::Metrics;
use netsplit::prelude::*;
use netsplit::simulation::time::Duration;
use netsplit_models_commit::paxos_commit::{self, PaxosCommit};
use netsplit_models_commit::three_phase_commit::{self, ThreePhaseCommit};
use netsplit_models_commit::two_phase_commit::{Decision, Ledger, TransactionId};
use netsplit_scenario::model::{Model, Setup};

/// The delay of every message.
const DELAY: Duration = milliseconds(10);

/// Runs one transaction of Paxos Commit without faults. Returns the numbers of messages and of syncs, and the time from the
/// arrival of the request until the last resource manager knows the outcome.
fn paxos_commit(participants: usize, faults: usize) -> (u64, u64, Duration) {
    let mut sim = Simulation::new(7);
    let parameters =
        paxos_commit::Parameters { participants, tolerated_faults: faults, ..Default::default() };
    let resources = paxos_commit::add_nodes(&mut sim, &parameters);
    let client = sim.add_mailbox("client");
    sim.set_delay(DELAY);
    sim.set_sync_latency(milliseconds(0));
    let metrics = sim.observe(Metrics::default());
    let transaction = TransactionId { client: client.id(), operation: 1 };
    sim.send(client, resources[0], paxos_commit::Message::Begin(transaction));
    sim.run_for(DELAY);
    let asked = sim.now();
    let has_committed = |ledger: &Ledger| ledger.decision(transaction) == Some(Decision::Commit);
    sim.run_until(|world| {
        world.each::<paxos_commit::ResourceManager>().all(|resource| has_committed(resource.ledger()))
    });
    let span = sim.now() - asked;
    sim.run();
    assert_eq!(sim.received(client), [paxos_commit::Message::Reply(transaction, Decision::Commit)]);
    let metrics = sim.observer(metrics);
    (metrics.sent(), metrics.syncs(), span)
}

/// Gray and Lamport, "Consensus on Transaction Commit", section 6: Paxos Commit, not the faster variant. F+1 acceptors are used,
/// and the leader shares a node with one of them.
#[test]
fn paxos_commit_takes_nf_plus_f_plus_3n_less_1_messages_n_plus_f_plus_1_writes_and_5_delays() {
    for n in 2..=6 {
        for f in 1..=3 {
            let messages = n * f + f + 3 * n - 1;
            let expected = (messages as u64, (n + f + 1) as u64, 5 * DELAY);
            assert_eq!(paxos_commit(n, f), expected, "N = {n}, F = {f}");
        }
    }
}

/// "Two-Phase Commit is thus the degenerate case of Paxos Commit in which F = 0" (the same, section 5).
#[test]
fn paxos_commit_without_faults_to_survive_costs_what_two_phase_commit_costs() {
    for n in 2..=6 {
        assert_eq!(paxos_commit(n, 0), (3 * n as u64 - 1, n as u64 + 1, 4 * DELAY), "N = {n}");
    }
}

/// Skeen's protocol stops for no crash of the coordinator, whenever it happens.
#[test]
fn nobody_waits_for_a_coordinator_that_has_crashed() {
    for after in 0..80 {
        let parameters = three_phase_commit::Parameters { clients: 1, ..Default::default() };
        let setup = Setup::default();
        let mut sim = ThreePhaseCommit.simulation(&parameters, &setup, after).expect("it can be set up");
        sim.run_for(milliseconds(after));
        sim.crash(NodeId::new(0));
        sim.run_for(seconds(2));
        let in_doubt = |site: &three_phase_commit::Site| {
            site.ledger().in_doubt().any(|transaction| transaction.operation == 1)
        };
        assert!(!sim.world().each::<three_phase_commit::Site>().any(in_doubt), "crash after {after} ms");
    }
}

/// Messages are lost, duplicated and reordered all the time.
fn rough() -> Setup {
    let probability = |p: f64| Probability::try_from(p).expect("a probability");
    Setup {
        link: Link {
            delay: uniform(milliseconds(1)..=milliseconds(30)),
            loss_probability: probability(0.05),
            duplication_probability: probability(0.05),
        },
        // Slow enough for crashes during a sync.
        sync_latency: uniform(milliseconds(1)..=milliseconds(20)),
        ..Setup::default()
    }
}

fn all_faults() -> Nemesis {
    let faults = nemesis::partitions().and(nemesis::crashes()).and(nemesis::pauses());
    faults.and(nemesis::bridges()).and(nemesis::slow_links()).and(nemesis::clock_drifts()).until(seconds(2))
}

fn four_operations() -> ClientOptions {
    ClientOptions { operations: 4, attempts: 2, timeout: milliseconds(500), ..ClientOptions::default() }
}

#[test]
fn paxos_commit_is_atomic_and_ends_over_a_thousand_seeds_of_everything_that_goes_wrong() {
    let parameters = paxos_commit::Parameters { client: four_operations(), ..Default::default() };
    netsplit::check(move |seed| {
        PaxosCommit.simulation(&parameters, &rough(), seed).expect("it can be set up")
    })
    .seeds(0..1_000)
    .search_states(0)
    .faults(all_faults())
    .properties(PaxosCommit.properties())
    .run();
}

/// A ballot takes four delays, which is longer than the first interval between questions.
#[test]
fn paxos_commit_ends_without_its_coordinator_even_if_ballots_are_slow() {
    let parameters = paxos_commit::Parameters { client: four_operations(), ..Default::default() };
    let mut sim = PaxosCommit.simulation(&parameters, &Setup::default(), 1).expect("it can be set up");
    sim.set_delay(milliseconds(300));
    sim.crash(NodeId::new(0));
    sim.run_for(seconds(60));

    for resource in sim.world().each::<paxos_commit::ResourceManager>() {
        assert_eq!((resource.ledger().decisions().count(), resource.ledger().in_doubt().len()), (8, 0));
    }
}

fn three_phase_commit(quorum: bool, setup: &Setup, seed: u64) -> Simulation<three_phase_commit::Message> {
    let parameters =
        three_phase_commit::Parameters { quorum, client: four_operations(), ..Default::default() };
    ThreePhaseCommit.simulation(&parameters, setup, seed).expect("it can be set up")
}

#[test]
fn three_phase_commit_is_atomic_if_nodes_crash_and_links_do_not_fail() {
    let setup = Setup {
        link: Link { delay: uniform(milliseconds(1)..=milliseconds(20)), ..Link::default() },
        ..Setup::default()
    };
    netsplit::check(move |seed| three_phase_commit(false, &setup, seed))
        .seeds(0..1_000)
        .search_states(0)
        .faults(nemesis::crashes().until(seconds(2)))
        .properties(ThreePhaseCommit.properties())
        .run();
}

#[test]
fn with_quorums_three_phase_commit_is_atomic_whatever_fails() {
    netsplit::check(|seed| three_phase_commit(true, &rough(), seed))
        .seeds(0..1_000)
        .search_states(0)
        .faults(all_faults())
        .properties(ThreePhaseCommit.properties())
        .run();
}
