//! Replication: what each scheme promises, what it loses when the primary fails, and how conflicting writes merge.

use netsplit::check::Promise;
use netsplit::checker::convergence::Convergence;
use netsplit::checker::sessions::Guarantee;
use netsplit::checker::specifications::Store;
use netsplit::client::{
    ClientOptions, KeyValueOperation, KeyValueOptions, KeyValueResponse, Keys, RequestId,
};
use netsplit::distribution::{Decimal, uniform};
use netsplit::nemesis;
use netsplit::network::{Link, Probability};
use netsplit::prelude::*;
use netsplit_models_storage::crdt::{Causal, Data};
use netsplit_models_storage::replication::master::Master;
use netsplit_models_storage::replication::{Message, Mistake, Parameters, Replication, Scheme};
use netsplit_scenario::model::{Model, Setup};
use netsplit_tests::sized;

fn parameters(scheme: Scheme) -> Parameters {
    let client = ClientOptions { timeout: milliseconds(500), operations: 100, ..ClientOptions::default() };
    let workload = KeyValueOptions { keys: Keys::Uniform(2), ..KeyValueOptions::default() };
    Parameters { scheme, client, workload, ..Parameters::default() }
}

fn cluster(parameters: &Parameters, seed: u64) -> Simulation<Message> {
    let probability = |p: f64| Probability::try_from(p).expect("a probability");
    let setup = Setup {
        link: Link {
            delay: uniform(milliseconds(1)..=milliseconds(20)),
            loss_probability: probability(0.02),
            duplication_probability: probability(0.02),
        },
        ..Setup::default()
    };
    Replication.simulation(parameters, &setup, seed).expect("valid parameters")
}

/// Returns whether a promise holds under random faults for all seeds.
fn keeps(parameters: &Parameters, promise: fn() -> Promise<'static>, seeds: u64) -> bool {
    let faults = nemesis::partitions()
        .and(nemesis::crashes())
        .and(nemesis::pauses())
        .and(nemesis::slow_links())
        .until(seconds(3));
    let parameters = parameters.clone();
    let run = move || {
        netsplit::check(move |seed| cluster(&parameters, seed))
            .seeds(0..seeds)
            .search_states(0)
            .shrink_runs(1)
            .faults(faults)
            .promises([promise()])
            .run();
    };
    std::panic::catch_unwind(std::panic::AssertUnwindSafe(run)).is_ok()
}

fn linearizable() -> Promise<'static> {
    Promise::linearizable(Store)
}

fn converges() -> Promise<'static> {
    Promise::converges(Convergence { within: seconds(1), reads: 1 })
}

// ---- Promises ----

#[test]
fn whoever_waits_for_all_replicas_is_linearizable() {
    for scheme in [Scheme::Synchronous, Scheme::Chain] {
        assert!(keeps(&parameters(scheme), linearizable, 300), "{scheme:?}");
    }
}

#[test]
fn replicas_agree_in_the_end_even_if_nobody_waits_for_them() {
    for scheme in [Scheme::Asynchronous, Scheme::Leaderless] {
        // Reads are compared only a second after the last write.
        let mut parameters = parameters(scheme);
        parameters.workload.read_share = 0.9.try_into().expect("a fraction");
        assert!(keeps(&parameters, converges, 100), "{scheme:?}");
    }
}

/// Crashes are left out: a client that finds its replica down moves on to another one.
#[test]
fn a_client_that_stays_at_its_replica_reads_its_writes() {
    let session = |sticky: bool, guarantee: Guarantee| {
        let parameters = Parameters { sticky, ..parameters(Scheme::Leaderless) };
        let run = move || {
            netsplit::check(move |seed| {
                Replication.simulation(&parameters, &Setup::default(), seed).expect("valid parameters")
            })
            .seeds(0..sized(15, 50))
            .search_states(0)
            .shrink_runs(1)
            .promises([Promise::keeps(guarantee)])
            .run();
        };
        std::panic::catch_unwind(std::panic::AssertUnwindSafe(run)).is_ok()
    };
    for guarantee in [Guarantee::ReadYourWrites, Guarantee::MonotonicReads] {
        assert!(session(true, guarantee), "{guarantee:?}");
        assert!(!session(false, guarantee), "{guarantee:?}");
    }
}

/// A counter, a set and a text need no leader: each replica changes its own copy, also while it is cut off.
#[test]
fn replicas_with_the_same_changes_are_equal_whatever_the_faults() {
    let check = |data: Data, mistake: Mistake| {
        let workload = KeyValueOptions { read_share: Decimal::default(), ..KeyValueOptions::default() };
        let parameters = Parameters { data, mistake, workload, ..parameters(Scheme::Leaderless) };
        let faults =
            nemesis::partitions().and(nemesis::crashes()).and(nemesis::slow_links()).until(seconds(3));
        let run = move || {
            netsplit::check(move |seed| cluster(&parameters, seed))
                .seeds(0..sized(8, 30))
                .search_states(0)
                .shrink_runs(1)
                .faults(faults)
                .properties(Replication.properties())
                .run();
        };
        std::panic::catch_unwind(std::panic::AssertUnwindSafe(run)).is_ok()
    };
    for data in [Data::Counter, Data::Set, Data::Sequence] {
        assert!(check(data, Mistake::None), "{data:?}");
        assert!(!check(data, Mistake::ForgetsRemovals), "{data:?}");
    }
}

// ---- Failures ----

/// The primary is cut off from the other replicas, but a client still reaches it.
#[test]
fn a_primary_that_is_cut_off_confirms_writes_only_if_it_does_not_wait() {
    for (scheme, confirms) in
        [(Scheme::Asynchronous, true), (Scheme::Synchronous, false), (Scheme::Chain, false)]
    {
        let parameters = Parameters { clients: 1, ..parameters(scheme) };
        let mut sim = Replication.simulation(&parameters, &Setup::default(), 1).expect("valid parameters");
        let client = sim.add_mailbox("writer");
        sim.run_for(milliseconds(300));
        let [primary, others @ ..] = [0, 1, 2, 3].map(NodeId::new);
        sim.partition(primary, others);
        let id = RequestId { client: client.into(), operation: 1 };
        sim.send(client, primary, Message::Request(id, KeyValueOperation::Write { key: 1000, value: id }));
        sim.run_for(milliseconds(100));
        let done = Message::Done(id, KeyValueResponse::Written);
        assert_eq!(sim.received(client).contains(&done), confirms, "{scheme:?}");
        // The others go on without it, and without the write.
        sim.run_for(seconds(2));
        let read = RequestId { client: client.into(), operation: 2 };
        sim.send(client, others[0], Message::Request(read, KeyValueOperation::Read { key: 1000 }));
        sim.run_for(milliseconds(100));
        assert!(
            sim.received(client).contains(&Message::Done(read, KeyValueResponse::Read(None))),
            "{scheme:?}"
        );
    }
}

/// It is back before the master has noticed, and hears of the view in which it was the one before the tail.
#[test]
fn a_replica_that_has_restarted_does_not_take_itself_for_the_tail() {
    let workload = KeyValueOptions { read_share: Decimal::ONE, ..KeyValueOptions::default() };
    let parameters = Parameters { workload, ..parameters(Scheme::Chain) };
    let mut sim = Replication.simulation(&parameters, &Setup::default(), 1).expect("valid parameters");
    let client = sim.add_mailbox("writer");
    sim.run_for(milliseconds(300));
    let [head, middle, _, master] = [0, 1, 2, 3].map(NodeId::new);
    let view = sim.world().get::<Master>(master).expect("it is up").view().clone();
    sim.crash(middle);
    sim.partition(master, middle);
    sim.restart(middle);
    sim.send(client, middle, Message::Current { ping: 0, view });
    sim.run_for(milliseconds(50));
    let id = RequestId { client: client.into(), operation: 1 };
    sim.send(client, head, Message::Request(id, KeyValueOperation::Write { key: 1000, value: id }));
    sim.run_for(milliseconds(50));
    assert_eq!(sim.received(client), []);
}

// ---- Data types ----

fn id(operation: u64) -> RequestId {
    RequestId { client: NodeId::new(9), operation }
}

/// Applies random changes at three replicas that merge at random. Returns them after all have merged.
fn edited(data: Data, seed: u64) -> [Causal; 3] {
    let mut replicas: [Causal; 3] = Default::default();
    let mut random = seed;
    let mut draw = |bound: u64| {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (random >> 33) % bound
    };
    for operation in 1..=60 {
        let (at, node) = (draw(4), draw(3) as usize);
        let replica = &replicas[node];
        let delta = match draw(3) {
            0 => replica.remove(data, NodeId::new(node), at),
            1 => replica.insert(data, NodeId::new(node), at, id(operation)),
            _ => replicas[draw(3) as usize].clone(),
        };
        replicas[node].merge(&delta);
        let same = replicas[node].clone();
        assert!(!replicas[node].merge(&delta), "{data:?}: a delta counts once");
        assert_eq!(replicas[node], same);
    }
    for (from, to) in [(0, 1), (2, 1), (1, 0), (1, 2)] {
        let other = replicas[from].clone();
        replicas[to].merge(&other);
    }
    replicas
}

#[test]
fn replicas_that_know_the_same_changes_are_equal() {
    for data in [Data::Register, Data::Counter, Data::Set, Data::Sequence] {
        for seed in 0..200 {
            let [first, second, third] = edited(data, seed);
            assert!(first == second && second == third, "{data:?}, seed {seed}");
        }
    }
}

#[test]
fn concurrent_writes_are_siblings_until_somebody_has_seen_both() {
    let [ann, ben] = [0, 1].map(NodeId::new);
    let (mut here, mut there) = (Causal::default(), Causal::default());
    here.merge(&here.insert(Data::Register, ann, 5, id(1)));
    there.merge(&there.insert(Data::Register, ben, 5, id(2)));
    here.merge(&there);
    assert_eq!(here.siblings(5).collect::<Vec<_>>(), [(1, id(1)), (1, id(2))]);
    here.merge(&here.insert(Data::Register, ann, 5, id(3)));
    there.merge(&here);
    assert_eq!(there.siblings(5).collect::<Vec<_>>(), [(2, id(3))]);
}

#[test]
fn nobody_loses_an_increment_or_an_addition() {
    let [ann, ben] = [0, 1].map(NodeId::new);
    let (mut here, mut there) = (Causal::default(), Causal::default());
    for _ in 0..3 {
        here.merge(&here.insert(Data::Counter, ann, 0, id(0)));
        there.merge(&there.remove(Data::Counter, ben, 0));
    }
    there.merge(&there.remove(Data::Counter, ben, 0));
    here.merge(&there);
    assert_eq!(here.total(), -1);
    // Ann removes the element while Ben adds it again.
    let mut here = Causal::default();
    here.merge(&here.insert(Data::Set, ann, 8, id(0)));
    let mut there = here.clone();
    here.merge(&here.remove(Data::Set, ann, 8));
    there.merge(&there.insert(Data::Set, ben, 8, id(0)));
    here.merge(&there);
    assert_eq!(here.items().count(), 1);
}

#[test]
fn two_people_type_into_one_text() {
    let [ann, ben] = [0, 1].map(NodeId::new);
    let mut here = Causal::default();
    for place in 0..3 {
        here.merge(&here.insert(Data::Sequence, ann, place, id(place + 1)));
    }
    let mut there = here.clone();
    here.merge(&here.insert(Data::Sequence, ann, 1, id(10)));
    there.merge(&there.remove(Data::Sequence, ben, 0));
    there.merge(&there.insert(Data::Sequence, ben, 2, id(20)));
    here.merge(&there);
    there.merge(&here);
    let text: Vec<u64> = here.sequence().iter().map(|(_, value)| value.operation).collect();
    assert_eq!(text, [10, 2, 3, 20]);
    assert_eq!(here, there);
}
