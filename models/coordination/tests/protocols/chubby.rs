//! A lock by consensus: when a session is over, who gets the lock next, and what a sequencer is good for.

use netsplit::distribution::uniform;
use netsplit::nemesis::{self, Nemesis};
use netsplit::network::{Link, Probability};
use netsplit::prelude::*;
use netsplit_models_consensus::raft::{Service, leader_of};
use netsplit_models_coordination::chubby::{Call, Chubby, Locks, Parameters, Received, Request, Worker};
use netsplit_scenario::model::{Model, Setup};

/// Checks the properties with these numbers under these faults.
fn check(parameters: &Parameters, properties: std::ops::Range<usize>, faults: Nemesis, seeds: u64) {
    let parameters = parameters.clone();
    let probability = |p: f64| Probability::try_from(p).expect("a probability");
    let setup = Setup {
        link: Link {
            delay: uniform(milliseconds(1)..=milliseconds(20)),
            loss_probability: probability(0.02),
            duplication_probability: probability(0.02),
        },
        ..Setup::default()
    };
    netsplit::check(move |seed| Chubby.simulation(&parameters, &setup, seed).expect("valid parameters"))
        .seeds(0..seeds)
        .search_states(0)
        .shrink_runs(200)
        .faults(faults.until(seconds(5)))
        .properties(Chubby.properties().drain(properties))
        .run();
}

const ALL: std::ops::Range<usize> = 0..4;
const FENCED: std::ops::Range<usize> = 1..4;

fn long_work() -> Parameters {
    Parameters { replicas: 3, work: milliseconds(400), ..Parameters::default() }
}

// ---- Promises ----

#[test]
fn one_worker_holds_the_lock_while_clocks_are_steady_and_nobody_pauses() {
    let failures = || nemesis::partitions().and(nemesis::crashes()).and(nemesis::slow_links());
    let parameters = Parameters { replicas: 3, ..Parameters::default() };
    check(&Parameters { depth: 3, ..parameters.clone() }, ALL, failures(), 50);
    check(&Parameters { fair: false, ..parameters }, ALL, failures(), 50);
}

#[test]
fn pauses_and_clocks_that_jump_do_no_harm_to_what_is_fenced() {
    check(&long_work(), FENCED, nemesis::pauses().and(nemesis::clock_jumps()), 50);
}

#[test]
#[should_panic(expected = "hold it")]
fn a_pause_breaks_what_is_not_fenced() {
    check(&long_work(), ALL, nemesis::pauses().lasting(seconds(1)..=seconds(2)), 300);
}

/// A jump looks like a time without a leader, which ends no session.
#[test]
fn a_clock_that_jumps_does_no_harm() {
    check(&long_work(), ALL, nemesis::clock_jumps(), 300);
}

/// In Redis, the lock is lost or waits for its only store. Here, another replica leads after a moment.
#[test]
fn the_lock_survives_the_leader() {
    let mut sim = Chubby.simulation(&Parameters::default(), &Setup::default(), 1).expect("valid parameters");
    sim.run_for(seconds(1));
    let leader = leader_of::<Locks>(sim.world()).expect("a leader");
    sim.crash(leader);
    sim.run_for(seconds(1));
    let is_held = (0..100).filter(|_| {
        sim.run_for(milliseconds(10));
        sim.world().each::<Worker>().any(Worker::holds)
    });
    assert!(is_held.count() > 50);
}

/// Burrows, section 2.9: leases run out during a long fail-over, and sessions survive it.
#[test]
fn a_worker_keeps_its_lock_while_nobody_leads_for_longer_than_a_lease() {
    let parameters = Parameters { replicas: 3, work: seconds(5), ..Parameters::default() };
    let mut sim = Chubby.simulation(&parameters, &Setup::default(), 1).expect("valid parameters");
    let status = |sim: &Simulation<_>| {
        let workers =
            sim.world().role("worker").filter_map(|id| Some((id, sim.world().get::<Worker>(id)?.status()?)));
        workers.map(|(id, status)| (id, status.text)).next()
    };
    sim.run_for(seconds(2));
    let before = status(&sim);
    assert!(before.is_some());
    let replicas = [0, 1, 2].map(NodeId::new);
    replicas.iter().for_each(|&replica| sim.crash(replica));
    sim.run_for(seconds(3));
    assert_eq!(status(&sim), None, "its lease is over");
    replicas.iter().for_each(|&replica| sim.restart(replica));
    sim.run_for(seconds(1));
    assert_eq!(status(&sim), before);
}

// ---- The state machine ----

fn workers() -> [NodeId; 3] {
    [7, 8, 9].map(NodeId::new)
}

fn applied(calls: &[(u64, NodeId, u64, Call)]) -> Locks {
    applied_to(Locks::default(), calls)
}

/// Applies calls of workers with their numbers, each at a time in milliseconds. Leases last for a second.
fn applied_to(mut locks: Locks, calls: &[(u64, NodeId, u64, Call)]) -> Locks {
    for &(time, worker, number, call) in calls {
        locks.apply(Received(Request { worker, number, call, lease: seconds(1) }, time * 1_000_000));
    }
    locks
}

#[test]
fn workers_wait_in_line_and_get_growing_sequencers() {
    let [ann, ben, eve] = workers();
    let mut calls = vec![(0, ann, 1, Call::Acquire), (1, ben, 1, Call::Acquire), (2, eve, 1, Call::Acquire)];
    assert_eq!(applied(&calls).line(), (1, &[(ann, 1), (ben, 1), (eve, 1)][..]));
    calls.extend([(3, ann, 2, Call::Release), (4, ann, 3, Call::Acquire)]);
    assert_eq!(applied(&calls).line(), (2, &[(ben, 1), (eve, 1), (ann, 3)][..]));
    // A late copy of the first call changes nothing, and who only tries does not wait.
    calls.extend([(5, ann, 1, Call::Acquire), (6, eve, 2, Call::Release), (7, eve, 3, Call::TryAcquire)]);
    assert_eq!(applied(&calls).line(), (2, &[(ben, 1), (ann, 3)][..]));
}

#[test]
fn who_is_silent_for_the_length_of_a_lease_loses_the_lock_and_its_place_in_line() {
    let [ann, ben, eve] = workers();
    let mut calls =
        vec![(0, ann, 1, Call::Acquire), (0, ben, 1, Call::Acquire), (500, eve, 1, Call::Acquire)];
    calls.push((999, eve, 2, Call::KeepAlive));
    assert_eq!(applied(&calls).line().1[0], (ann, 1));
    calls.push((1000, eve, 3, Call::KeepAlive));
    assert_eq!(applied(&calls).line(), (2, &[(eve, 1)][..]));
    // The clock of the next leader is behind. Time does not go back.
    calls.push((200, ann, 2, Call::Acquire));
    assert_eq!(applied(&calls).line(), (2, &[(eve, 1), (ann, 2)][..]));
}

/// Burrows, section 2.4: after a failure of its holder, "the lock server will prevent other clients from claiming the lock" for the
/// lock-delay.
#[test]
fn the_lock_of_a_lost_session_is_free_after_the_lock_delay() {
    let [ann, ben, _] = workers();
    let locks = Locks::with_lock_delay(milliseconds(500));
    let mut calls =
        vec![(0, ann, 1, Call::Acquire), (400, ben, 1, Call::Acquire), (800, ben, 2, Call::KeepAlive)];
    calls.extend([(1100, ben, 3, Call::KeepAlive), (1499, ben, 4, Call::KeepAlive)]);
    assert_eq!(applied_to(locks.clone(), &calls).line(), (1, &[(ann, 1), (ben, 1)][..]));
    calls.push((1500, ben, 5, Call::KeepAlive));
    assert_eq!(applied_to(locks.clone(), &calls).line(), (2, &[(ben, 1)][..]));
    // After a release, the next worker gets the lock at once.
    calls.extend([(1600, ann, 2, Call::Acquire), (1601, ben, 6, Call::Release)]);
    assert_eq!(applied_to(locks, &calls).line(), (3, &[(ann, 2)][..]));
}
