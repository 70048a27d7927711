//! Published results on elections (Ongaro, "Consensus: Bridging Theory and Practice", 2014, chapter 9).

use netsplit::prelude::*;
use netsplit::simulation::time::Time;
use netsplit_models_consensus::raft::{Command, Entry, Message, Parameters, Rpc, Server};
use netsplit_tests::sized;
use std::time::Duration;

/// Adds the servers of a cluster, whose time-outs are between `shortest` and `longest`. The first `down` members do not exist.
fn cluster(seed: u64, size: usize, down: usize, [shortest, longest]: [Duration; 2]) -> Simulation<Message> {
    let parameters = Parameters {
        pre_vote: false,
        heartbeat_interval: shortest / 2,
        election_timeout: shortest,
        election_timeout_range: longest - shortest,
        ..Parameters::default()
    };
    let members: Vec<NodeId> = (0..size).map(NodeId::new).collect();
    let mut sim = Simulation::new(seed);
    sim.set_sync_latency(Duration::ZERO);
    for _ in 0..down {
        sim.add_mailbox("down");
    }
    sim.add_group("server", size - down, |_, _| Server::new(&members, &parameters));
    sim
}

/// The probability that too many servers time out before the first request for votes arrives (section 9.2): a binomial
/// distribution.
fn split_vote(size: usize, up: usize, latency: f64) -> f64 {
    let candidates = up - size / 2;
    let choose = |k: usize| (1..=k).map(|i| (up + 1 - i) as f64 / i as f64).product::<f64>();
    (candidates..=up)
        .map(|k| choose(k) * latency.powi(k as i32) * (1.0 - latency).powi((up - k) as i32))
        .sum()
}

#[test]
fn votes_are_split_as_often_as_the_dissertation_says() {
    for (size, up, latency, published) in
        [(3, 2, 0.01, 0.0199), (5, 4, 0.1, 0.0523), (5, 4, 0.2, 0.1808), (9, 5, 0.1, 0.4095)]
    {
        let expected = split_vote(size, up, latency);
        assert!((expected - published).abs() < 5e-5, "{size} {up}: {expected}");
        // At least so many that a share of half the size, or none, would be noticed.
        let enough = (50.0 * (1.0 - expected) / expected) as u64;
        let seeds = sized(enough, 50_000);
        let is_split = |seed: &u64| {
            let mut sim = cluster(*seed, size, size - up, [seconds(1), seconds(2)]);
            sim.set_delay(Duration::from_secs_f64(latency));
            sim.run_until(|world| {
                world.each::<Server>().any(|server| server.leads().is_some() || server.term() > 1)
            });
            sim.world().each::<Server>().all(|server| server.leads().is_none())
        };
        let share = (0..seeds).filter(is_split).count() as f64 / seeds as f64;
        // The 99.9 % confidence interval.
        let tolerance = 3.29 * (expected * (1.0 - expected) / seeds as f64).sqrt();
        assert!((share - expected).abs() < tolerance, "{size} {up} {latency}: {share}, expected {expected}");
    }
}

/// The time from the crash of a leader until all others have heard from the next one. The leader has just sent heartbeats to
/// all, and crashes at a random time before the next ones. All logs have different lengths, so two of the four survivors
/// cannot win.
fn downtime(seed: u64, trials: u64, timeouts: [Duration; 2]) -> Duration {
    let mut sim = cluster(seed, 5, 1, timeouts);
    sim.set_delay(milliseconds(3));
    let followers: Vec<_> = sim.world().nodes_of::<Server>().collect();
    for (length, &follower) in (1..).zip(&followers) {
        let entries = vec![Entry { term: 1, command: Command::Nothing }; length];
        sim.send(
            NodeId::new(0),
            follower,
            Rpc::AppendEntries { term: 1, prev: (0, 0), entries, leader_commit: 0 }.into(),
        );
    }
    sim.run_until(|world| {
        let leader = world
            .nodes_of::<Server>()
            .find(|server| world.get::<Server>(*server).is_some_and(|s| s.leads().is_some()));
        leader.is_some_and(|leader| world.each::<Server>().all(|server| server.leader() == Some(leader.id())))
    });
    let crash = timeouts[0].mul_f64(0.5 * (seed as f64 + 0.5) / trials as f64);
    sim.now() - Time::ZERO - crash
}

#[test]
fn a_leader_is_replaced_as_fast_as_on_the_lan_of_the_dissertation() {
    let trials = sized(200, 5_000);
    for (shortest, longest, published) in [(150, 155, 287), (150, 200, 146), (12, 24, 30)] {
        let timeouts = [milliseconds(shortest), milliseconds(longest)];
        let mut times: Vec<Duration> = (0..trials).map(|seed| downtime(seed, trials, timeouts)).collect();
        times.sort_unstable();
        let (median, published) = (times[times.len() / 2], milliseconds(published));
        let error = median.as_secs_f64() / published.as_secs_f64() - 1.0;
        assert!(error.abs() < 0.15, "{shortest} to {longest} ms: {median:?}, published {published:?}");
    }
}

/// Replica 3 reaches only replica 1, and replica 4 is down (after Howard and Abraham, "Raft does not Guarantee Liveness in the
/// face of Network Faults", 2020). Without CheckQuorum, a leader that is cut off keeps its one follower from voting.
#[test]
fn with_pre_votes_alone_the_first_leader_decides_whether_a_partial_partition_is_an_outage() {
    use netsplit_models_consensus::prelude::*;
    let throughput = |leader: usize, check_quorum: bool| {
        let test = scenario(Raft).set("replicas", 5).set("leader", leader).set("check_quorum", check_quorum);
        let test =
            test.fault("crash replica-4 at 1s").fault("partition replica-3 | replica-0 replica-2 at 1s");
        let test = test.set("checks", "[]").set("warm_up", "3s").set("duration", "4s");
        test.seeds(0..2).measure().value(Measure::Throughput)
    };
    assert!(throughput(0, false) > 20.0);
    assert_eq!(throughput(3, false), 0.0);
    assert!(throughput(3, true) > 20.0);
}

#[test]
fn a_follower_runs_and_does_not_lead() {
    use netsplit_models_consensus::prelude::*;
    scenario(Raft).set("replicas", 5).set("leader", 1).set("network.delay", "1ms").script(|run| {
        assert_eq!(run.find("@leader"), "replica-1");
        assert_eq!(run.find("@follower"), "replica-0");
        run.crash("@follower");
        assert_eq!(run.find("@follower"), "replica-2");
        run.restart("replica-0");
    });
}
