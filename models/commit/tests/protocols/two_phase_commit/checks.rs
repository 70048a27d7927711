//! Two-phase commit: a sweep over a thousand seeds, exhaustive search, and the model.

use netsplit::distribution::uniform;
use netsplit::explorer::{Explored, Messages};
use netsplit::nemesis;
use netsplit::network::{Link, Probability};
use netsplit::prelude::*;
use netsplit_models_commit::two_phase_commit::*;
use netsplit_scenario::model::{Model, Setup};

/// Messages are lost, duplicated and reordered all the time. There are partitions, crashes and pauses for four seconds.
fn rough(seed: u64) -> Simulation<Message> {
    let probability = |p: f64| Probability::try_from(p).expect("a probability");
    let setup = Setup {
        link: Link {
            delay: uniform(milliseconds(1)..=milliseconds(30)),
            loss_probability: probability(0.05),
            duplication_probability: probability(0.05),
        },
        // Slow enough for crashes during a sync.
        sync_latency: uniform(milliseconds(1)..=milliseconds(20)),
        ..Setup::default()
    };
    let parameters = Parameters { operations: 4, refusal_percent: 10, ..Parameters::default() };
    TwoPhaseCommit.simulation(&parameters, &setup, seed).expect("it can be set up")
}

fn coordinator_is_down(world: &World) -> bool {
    world.each::<Coordinator>().next().is_none()
}

#[test]
fn it_is_atomic_and_ends_over_a_thousand_seeds_of_everything_that_goes_wrong() {
    let faults = nemesis::partitions().and(nemesis::crashes()).and(nemesis::pauses());
    let faults = faults.and(nemesis::bridges()).and(nemesis::slow_links()).and(nemesis::clock_drifts());
    netsplit::check(rough)
        .seeds(0..1_000)
        .search_states(0)
        .faults(faults.until(seconds(2)))
        .properties(TwoPhaseCommit.properties())
        .always("a commit was decided by the coordinator and promised by all", justified)
        .reachable("a commit", |world| some_transaction_ended(world, Decision::Commit))
        .reachable("an abort", |world| some_transaction_ended(world, Decision::Abort))
        .reachable("somebody is in doubt while the coordinator is down", |world| {
            coordinator_is_down(world) && somebody_is_in_doubt(world)
        })
        .run();
}

/// Searches all runs of one transaction at two participants, which may refuse it. A state consists of the
/// processes, timers and storage of all nodes, the effects that wait for a sync, the set of all messages ever sent,
/// the number of crashes, and the outcomes that the property remembers. Each message may arrive any number of times, in any order. A timer may fire at any
/// moment.
fn every_run(attempts: u32, crashes: u32) -> Explored {
    let parameters = Parameters {
        participants: 2,
        clients: 1,
        operations: 1,
        attempts,
        refusal_percent: 50,
        ..Parameters::default()
    };
    netsplit::explore(|seed| {
        TwoPhaseCommit.simulation(&parameters, &Setup::default(), seed).expect("it can be set up")
    })
    .messages(Messages::Set)
    .crashes(crashes)
    .properties(TwoPhaseCommit.properties())
    .always("a commit was decided by the coordinator and promised by all", justified)
    .reachable("a commit", |world| some_transaction_ended(world, Decision::Commit))
    .reachable("an abort", |world| some_transaction_ended(world, Decision::Abort))
    .run()
}

#[test]
fn it_is_atomic_in_every_order_of_events_with_a_crash_at_any_step() {
    let explored = every_run(1, 1);
    explored.assert_holds();
    assert_eq!((explored.distinct, explored.depth), (8291, 23));
}

#[test]
fn it_is_atomic_in_every_order_of_events_when_the_client_asks_both_participants() {
    let explored = every_run(2, 0);
    explored.assert_holds();
    assert_eq!((explored.distinct, explored.depth), (2570, 19));
}

// ---- The model ----

fn digest(seed: u64) -> String {
    let setup = Setup::default();
    let mut sim =
        TwoPhaseCommit.simulation(&Parameters::default(), &setup, seed).expect("the defaults are in range");
    let digest = sim.observe_digest();
    sim.run_for(seconds(5));
    sim.observer(digest).to_string()
}

/// If this changes on purpose, increment the version of the engine.
#[test]
fn a_seed_is_the_same_run_on_every_platform_and_in_every_build() {
    assert_eq!(digest(1), "3bb7f4dabe5d92b45b753ff1b3fbed70");
    assert_ne!(digest(1), digest(2));
}

#[test]
fn a_parameter_that_is_out_of_range_is_refused_by_name() {
    let defaults = Parameters::default;
    for (parameters, message) in [
        (Parameters { participants: 0, ..defaults() }, "participants is 0: expected 1 to 10000"),
        (Parameters { attempts: 0, ..defaults() }, "attempts is 0: expected at least 1"),
        (Parameters { refusal_percent: 101, ..defaults() }, "refusal_percent is 101: expected 0 to 100"),
        (
            Parameters { inquiry_interval: seconds(0), ..defaults() },
            "inquiry_interval is zero: expected a positive duration",
        ),
    ] {
        let refused = TwoPhaseCommit.simulation(&parameters, &Setup::default(), 1);
        assert_eq!(refused.err().as_deref(), Some(message));
    }
}
