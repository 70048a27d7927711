//! Checks that exhaustive search covers the timed simulation.
//!
//! Each run of the simulation, with random delays, losses, duplicates and a crash, passes through a sequence of
//! worlds. The search must have found each of them. Messages in flight are not compared, because the simulation does
//! not expose them.

use netsplit::distribution::uniform;
use netsplit::explorer::{Exploration, Messages};
use netsplit::prelude::*;
use netsplit::process::{Process, Value, fingerprint};
use netsplit_models::counting::{register, ring_election, single_decree};
use netsplit_models::two_phase;
use netsplit_models::two_phase_commit::{Coordinator, Parameters, Participant, TwoPhaseCommit};
use netsplit_scenario::model::{Model, Setup};
use std::collections::BTreeSet;
use std::sync::Mutex;

/// Returns the fingerprint of all processes of type `P`. A node that is down has none.
fn each<P: Process<Message = M>, M: Value>(world: &World) -> u128 {
    let nodes: Vec<_> =
        world.nodes_of::<P>().map(|node| world.get::<P>(node).map(|p| fingerprint(p))).collect();
    fingerprint(&nodes)
}

/// Returns the fingerprints of all worlds that the search finds.
fn worlds(search: Exploration<'_>, fingerprint_of: impl Fn(&World) -> u128 + Send + Sync) -> BTreeSet<u128> {
    let found = Mutex::new(BTreeSet::new());
    let see = |world: &World| {
        found.lock().expect("nobody panics here").insert(fingerprint_of(world));
        true
    };
    search.always("it is seen", see).run().assert_holds();
    found.into_inner().expect("nobody panics here")
}

/// Runs a simulation for at most `steps` steps, and returns how many of its worlds are not in `worlds`. The first
/// steps start the nodes, and are not part of the search.
fn count_missing<M: Value>(
    mut sim: Simulation<M>,
    steps: usize,
    worlds: &BTreeSet<u128>,
    fingerprint_of: impl Fn(&World) -> u128,
    mut act: impl FnMut(usize, &mut Simulation<M>),
) -> usize {
    let (mut count, nodes) = (0, sim.world().ids().count());
    for step in 0..steps {
        if !sim.step() {
            break;
        }
        if step >= nodes {
            act(step - nodes, &mut sim);
        }
        if step + 1 >= nodes && !worlds.contains(&fingerprint_of(sim.world())) {
            count += 1;
        }
    }
    count
}

fn set_faults<M: Value>(sim: &mut Simulation<M>, loss: f64, duplication: f64) {
    sim.set_delay(uniform(milliseconds(1)..=milliseconds(200)));
    sim.set_loss(loss);
    sim.set_duplication(duplication);
}

fn of_two_phase(world: &World) -> u128 {
    fingerprint(&(
        each::<two_phase::ResourceManager, _>(world),
        each::<two_phase::TransactionManager, _>(world),
    ))
}

fn of_registers(world: &World) -> u128 {
    fingerprint(&(
        each::<single_decree::Server, _>(world),
        each::<register::Client<single_decree::Internal>, _>(world),
    ))
}

type Commit = netsplit_models::two_phase_commit::Message;

/// One transaction with two participants. The client is not compared, because it has its own random numbers.
fn commit(seed: u64) -> Simulation<Commit> {
    let parameters = Parameters {
        participants: 2,
        clients: 1,
        operations: 1,
        attempts: 1,
        refusal_percent: 50,
        ..Parameters::default()
    };
    TwoPhaseCommit.simulation(&parameters, &Setup::default(), seed).expect("in range")
}

fn of_commit(world: &World) -> u128 {
    let unsynced: Vec<usize> = world.ids().map(|node| world.storage(node).unsynced()).collect();
    fingerprint(&(each::<Coordinator, _>(world), each::<Participant, _>(world), unsynced))
}

/// The number of runs per test. Their parameters repeat with different periods, so that all combinations differ.
const RUNS: u64 = 200;

#[test]
fn the_search_covers_two_phase() {
    let found =
        worlds(netsplit::explore(|seed| two_phase::cluster(3, seed)).messages(Messages::Set), of_two_phase);
    for seed in 0..RUNS {
        let mut sim = two_phase::cluster(3, seed);
        set_faults(&mut sim, (seed % 10) as f64 / 20.0, (seed % 11) as f64 / 22.0);
        assert_eq!(count_missing(sim, 500, &found, of_two_phase, |_, _| {}), 0, "seed {seed}");
    }
}

#[test]
fn the_search_covers_paxos_and_not_another_model() {
    let search = |clients| netsplit::explore(move |seed| single_decree::cluster(3, clients, seed));
    let found = worlds(search(2), of_registers);
    for seed in 0..RUNS {
        let mut sim = single_decree::cluster(3, 2, seed);
        set_faults(&mut sim, (seed % 10) as f64 / 33.0, 0.0);
        assert_eq!(count_missing(sim, 500, &found, of_registers, |_, _| {}), 0, "seed {seed}");
    }
    // The check can fail: a ring that discards no identities reaches worlds that the other one does not.
    let mut left = 0;
    for seed in 0..200 {
        let mut sim = ring_election::ring(&[1, 2, 3], false, seed);
        set_faults(&mut sim, 0.0, 0.0);
        let discarding = |seed| ring_election::ring(&[1, 2, 3], true, seed);
        let fingerprint_of = each::<ring_election::Member, _>;
        let found = worlds(netsplit::explore(discarding), fingerprint_of);
        left += count_missing(sim, 100, &found, fingerprint_of, |_, _| {});
    }
    assert!(left > 0, "a run of another model is not covered");
}

#[test]
fn the_search_covers_two_phase_commit_with_a_crash_only_with_a_budget_for_it() {
    let search = |crashes| netsplit::explore(commit).messages(Messages::Set).crashes(crashes);
    let (with_one, with_none) = (worlds(search(1), of_commit), worlds(search(0), of_commit));
    let run = |seed, victim: usize, at: usize, down: usize, found: &BTreeSet<u128>| {
        let mut sim = commit(seed);
        set_faults(&mut sim, 0.1, 0.2);
        count_missing(sim, 300, found, of_commit, |step, sim| {
            let victim = NodeId::new(victim);
            if step == at {
                sim.crash(victim);
            } else if step == at + down {
                sim.restart(victim);
            }
        })
    };
    for seed in 0..RUNS {
        let number = seed as usize;
        assert_eq!(run(seed, number % 3, number % 31, 1 + number % 19, &with_one), 0, "seed {seed}");
    }
    let left = (0..50).map(|seed| run(seed, 0, 3, 2, &with_none)).sum::<usize>();
    assert!(left > 0, "without a budget for crashes, the search does not cover a run with a crash");
}
