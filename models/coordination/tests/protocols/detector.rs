//! Failure detectors: how soon they notice a crash, and how often they are wrong.

use netsplit::distribution::log_normal;
use netsplit::observe::metrics::Metrics;
use netsplit::prelude::*;
use netsplit::simulation::time::Time;
use netsplit_models_coordination::detector::heartbeat::Monitor;
use netsplit_models_coordination::detector::models::{Detector, HeartbeatParameters, SwimParameters};
use netsplit_models_coordination::detector::swim::{Member, State};
use netsplit_models_coordination::detector::{Heartbeats, Membership, SUSPECTED};
use netsplit_scenario::model::{Model, Setup};
use netsplit_tests::sized;
use std::time::Duration;

// ---- Heartbeats ----

/// Returns how long it takes until the monitor suspects a member that crashes.
fn detection_time(detector: Detector) -> Duration {
    let parameters = HeartbeatParameters { detector, ..HeartbeatParameters::default() };
    let mut sim = Heartbeats.simulation(&parameters, &Setup::default(), 1).expect("valid parameters");
    sim.run_for(seconds(10));
    let (member, crashed) = (NodeId::new(0), sim.now());
    sim.crash(member);
    sim.run_until(|world| world.each::<Monitor>().any(|monitor| monitor.suspects().contains(&member)));
    sim.now() - crashed
}

#[test]
fn a_crash_is_noticed_within_the_timeout_and_sooner_if_the_monitor_knows_the_network() {
    let fixed = detection_time(Detector::Timeout(milliseconds(500)));
    assert!(fixed > milliseconds(390) && fixed < milliseconds(510), "{fixed:?}");
    let adaptive = detection_time(Detector::Phi(8));
    assert!(adaptive < milliseconds(170), "{adaptive:?}");
    // 8 ln 10 = 18.4 intervals of 100 ms.
    let cassandra = detection_time(Detector::PhiExponential(8));
    assert!(cassandra > milliseconds(1730) && cassandra < milliseconds(1850), "{cassandra:?}");
}

/// Hayashibara et al., 2004: with a threshold φ, one heartbeat in 10^φ leads to a wrong suspicion. The delays are such that the
/// intervals between heartbeats are nearly normal.
#[test]
fn one_heartbeat_in_ten_to_the_phi_leads_to_a_wrong_suspicion() {
    let minutes = sized(10, 60);
    for (phi, tolerance) in [(1, 0.05), (2, 0.25)] {
        let parameters = HeartbeatParameters {
            detector: Detector::Phi(phi),
            least_deviation: Duration::ZERO,
            ..HeartbeatParameters::default()
        };
        let mut sim = Heartbeats.simulation(&parameters, &Setup::default(), 1).expect("valid parameters");
        sim.set_delay(log_normal(milliseconds(50), 0.1));
        let metrics = sim.observe(Metrics::default());
        sim.run_for(seconds(60 * minutes));
        let steps = sim.observer(metrics).totals()[SUSPECTED].steps().to_vec();
        let rises = steps.windows(2).filter(|pair| pair[1].1 > pair[0].1).count();
        let share = rises as f64 / sim.observer(metrics).delivered() as f64;
        let expected = 0.1f64.powi(phi as i32);
        assert!((share / expected - 1.0).abs() < tolerance, "φ = {phi}: {share}");
    }
}

// ---- SWIM ----

/// The paper, section 3.1: the expected number of periods until some member pings one that has crashed, if each chooses at random
/// among n - 1. It tends to e / (e - 1).
fn expected_periods(members: i32) -> f64 {
    let others = members - 1;
    1.0 / (1.0 - (1.0 - 1.0 / f64::from(others)).powi(others))
}

#[test]
fn swim_notices_a_crash_after_as_many_periods_as_the_paper_says_whatever_the_size_of_the_group() {
    for (members, published, seeds) in [(10, 1.53, 4_000), (100, 1.58, 1_000)] {
        let expected = expected_periods(members);
        assert!((expected - published).abs() < 0.005, "{expected}");
        let seeds = sized(seeds / 10, seeds);
        let parameters =
            SwimParameters { members: members as usize, in_turn: false, ..SwimParameters::default() };
        let periods = |seed| {
            let mut sim =
                Membership.simulation(&parameters, &Setup::default(), seed).expect("valid parameters");
            // All periods begin at whole seconds.
            sim.run_for(milliseconds(2_900));
            sim.crash(NodeId::new(0));
            let knows = |member: &Member| member.state(NodeId::new(0)) != State::Alive;
            sim.run_until(|world| world.each::<Member>().any(knows));
            // Who is pinged in a period is suspected at its end.
            (sim.now() - Time::ZERO).as_secs() as f64 - 3.0
        };
        let mean = (0..seeds).map(periods).sum::<f64>() / seeds as f64;
        // A geometric distribution, and the 99.9 % confidence interval.
        let tolerance = 3.29 * ((1.0 - 1.0 / expected) * expected.powi(2) / seeds as f64).sqrt();
        assert!(
            (mean - expected).abs() < tolerance,
            "{members} members: {mean}, expected {expected} ± {tolerance}"
        );
    }
}

/// In turn, every other member pings it within two rounds (section 4.3).
#[test]
fn all_members_hear_of_a_crash_and_of_the_return() {
    let mut sim =
        Membership.simulation(&SwimParameters::default(), &Setup::default(), 1).expect("valid parameters");
    sim.run_for(seconds(5));
    let member = NodeId::new(3);
    let all = |sim: &Simulation<_>, state| {
        sim.world()
            .nodes_of::<Member>()
            .filter(|node| node.id() != member)
            .all(|node| sim[node].state(member) == state)
    };
    sim.crash(member);
    sim.run_for(seconds(15));
    assert!(all(&sim, State::Faulty));
    sim.restart(member);
    sim.run_for(seconds(15));
    assert!(all(&sim, State::Alive));
}
