//! Calls between services: published results, checked against closed forms, and the story of an overload.
//!
//! Each result is checked for other parameters than the published ones, too. Statistical tolerances are 99.9 % confidence
//! intervals.

use netsplit::distribution::{Decimal, constant, exponential, mixture};
use netsplit::network::Link;
use netsplit::observe::metrics::{Metrics, Operation};
use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit::simulation::time::{Duration, Time};
use netsplit_models_services::calls::{Calls, Message, Parameters, Service};
use netsplit_scenario::model::{Model, Setup};
use netsplit_tests::sample;

/// The two-sided 99.9 % quantile of the normal distribution.
const NORMAL: f64 = 3.2905;

/// One client, and services without limits. Nobody times out or tries again.
fn plain() -> Parameters {
    Parameters {
        clients: 1,
        threads: 0,
        deadline: seconds(3600),
        timeout: seconds(3600),
        max_attempts: 1,
        max_tokens: 0,
        ..Parameters::default()
    }
}

/// Returns the model over a network without delay.
fn simulation(parameters: &Parameters) -> Simulation<Message> {
    let link = Link { delay: constant(Duration::ZERO), ..Link::default() };
    Calls.simulation(parameters, &Setup { link, ..Setup::default() }, 1).expect("valid parameters")
}

/// Runs until the first `count` operations have an outcome. Returns these, and the mean number of requests between services
/// for an operation.
fn measure(parameters: &Parameters, count: usize) -> (Vec<Operation>, f64) {
    let mut sim = simulation(parameters);
    let metrics = sim.observe(Metrics::default());
    loop {
        sim.run_for(parameters.arrivals.mean() * 100);
        let metrics = sim.observer(metrics);
        let operations = metrics.operations();
        if operations.len() >= count && operations[..count].iter().all(|o| o.responded.is_some()) {
            let requests = metrics.sent_by_kind()["Request"] as f64 / operations.len() as f64;
            return (operations[..count].to_vec(), requests);
        }
    }
}

#[track_caller]
fn is_share(operations: &[Operation], expected: f64, holds: impl Fn(&Operation) -> bool) {
    let count = operations.len() as f64;
    let measured = operations.iter().filter(|operation| holds(operation)).count() as f64 / count;
    let tolerance = NORMAL * (expected * (1.0 - expected) / count).sqrt();
    assert!((measured - expected).abs() <= tolerance, "{measured}, expected {expected} ± {tolerance}");
}

fn is_ok(operation: &Operation) -> bool {
    operation.latency().is_some()
}

// ---- Known results ----

/// Dean and Barroso, "The Tail at Scale", 2013: 63 % of the requests that need a hundred servers are slow if each server is
/// slow in one case of a hundred.
#[test]
fn of_the_requests_to_a_hundred_services_63_percent_meet_a_slowest_percent() {
    for (fan_out, slow, published) in [(100, 0.01_f64, 0.634), (10, 0.05, 0.401), (1, 0.2, 0.2)] {
        let count = if fan_out == 100 { 400 } else { 1000 };
        let expected = 1.0 - (1.0 - slow).powi(fan_out);
        assert!((expected - published).abs() < 0.0005, "{expected}, published {published}");
        let work = mixture([(1.0 - slow, milliseconds(10)), (slow, seconds(1))]);
        let (operations, _) = measure(&Parameters { fan_out: fan_out as usize, work, ..plain() }, count);
        is_share(&operations, expected, |operation| operation.latency() >= Some(seconds(1)));
    }
}

/// An exponential call with mean m that is hedged after t takes m (1 - exp(-t/m) / 2), for exp(-t/m) more requests.
#[test]
fn hedging_after_the_mean_takes_0_816_of_the_mean_for_0_368_more_requests() {
    for (delay, published, more) in sample(1, [(100, 0.816, 0.368), (50, 0.697, 0.607), (200, 0.932, 0.135)])
    {
        let parameters = Parameters {
            work: exponential(milliseconds(100)),
            max_attempts: 2,
            hedging_delay: milliseconds(delay),
            ..plain()
        };
        let (operations, requests) = measure(&parameters, 20_000);
        let latencies =
            operations.iter().filter_map(Operation::latency).map(|latency| latency.as_secs_f64() * 10.0);
        let latencies: Vec<f64> = latencies.collect();
        let count = latencies.len() as f64;
        let mean = latencies.iter().sum::<f64>() / count;
        let variance = latencies.iter().map(|latency| (latency - mean).powi(2)).sum::<f64>() / count;
        let tolerance = 0.0005 + NORMAL * (variance / count).sqrt();
        assert!((mean - published).abs() <= tolerance, "{mean}, expected {published} ± {tolerance}");
        let tolerance = 0.0005 + NORMAL * (more * (1.0 - more) / count).sqrt();
        assert!(
            (requests - 1.0 - more).abs() <= tolerance,
            "{requests}, expected {more} ± {tolerance} more than 1"
        );
    }
}

#[test]
fn a_chain_is_available_if_all_its_services_are() {
    for (chain, error_rate) in [(5, 0.01_f64), (3, 0.1)] {
        let rate = Decimal::try_from(error_rate).expect("a share");
        let (operations, _) = measure(&Parameters { chain, error_rate: rate, ..plain() }, 5000);
        is_share(&operations, (1.0 - error_rate).powi(chain as i32), is_ok);
    }
}

/// "A single user action may create 64 attempts (4^3) on the database" (Beyer et al., "Site Reliability Engineering", 2016,
/// chapter 22).
#[test]
fn three_layers_that_try_four_times_send_64_requests_to_the_last_service() {
    for (chain, max_attempts, requests) in [(3, 4, 4 + 16 + 64), (2, 3, 3 + 9), (4, 2, 2 + 4 + 8 + 16)] {
        let parameters = Parameters {
            chain,
            max_attempts,
            error_rate: Decimal::ONE,
            arrivals: constant(seconds(100)),
            ..plain()
        };
        let mut sim = simulation(&parameters);
        let metrics = sim.observe(Metrics::default());
        sim.run_for(seconds(199));
        assert_eq!(sim.observer(metrics).count(Outcome::Failed), 1);
        assert_eq!(sim.observer(metrics).sent_by_kind()["Request"], requests);
    }
}

// ---- The retry storm ----

/// A service that answers `capacity` requests per second gets `rate`. Nothing ends an overload.
fn storm(capacity: u32, rate: f64, max_attempts: u32) -> Parameters {
    Parameters {
        arrivals: exponential(Duration::from_secs_f64(1.0 / rate)),
        threads: 2,
        work: constant(seconds(2) / capacity),
        deadline: seconds(3),
        timeout: milliseconds(500),
        max_attempts,
        cancels: false,
        ..plain()
    }
}

/// Pauses the service for three seconds. Returns whether requests still fail 50 s later.
fn outlives_its_trigger(parameters: &Parameters) -> bool {
    let mut sim = simulation(parameters);
    let metrics = sim.observe(Metrics::default());
    let service = sim.world().nodes_of::<Service>().next().expect("a service");
    sim.run_for(seconds(10));
    sim.pause(service);
    sim.run_for(seconds(3));
    sim.resume(service);
    sim.run_for(seconds(60));
    let succeed = |from: u64, to: u64| {
        let span = Time::ZERO + seconds(from)..Time::ZERO + seconds(to);
        let operations = sim.observer(metrics).operations();
        let (ok, failed): (Vec<_>, Vec<_>) =
            operations.iter().filter(|operation| span.contains(&operation.invoked)).partition(|o| is_ok(o));
        assert!(ok.is_empty() || failed.is_empty(), "{} succeed and {} fail", ok.len(), failed.len());
        failed.is_empty()
    };
    assert!(succeed(0, 9), "the service is not overloaded before");
    !succeed(63, 68)
}

#[test]
fn a_retry_storm_outlives_its_trigger_exactly_when_rate_times_attempts_exceeds_the_capacity() {
    for capacity in sample(1, [100, 250]) {
        for max_attempts in 2..=4 {
            for (load, outlives) in [(0.9, false), (1.1, true)] {
                let rate = load * f64::from(capacity) / f64::from(max_attempts);
                let parameters = storm(capacity, rate, max_attempts);
                assert_eq!(
                    outlives_its_trigger(&parameters),
                    outlives,
                    "{rate} x {max_attempts} of {capacity}"
                );
            }
        }
    }
}

#[test]
fn throttling_cancellation_a_circuit_breaker_and_a_short_backlog_each_end_a_retry_storm() {
    let storm = storm(100, 40.0, 3);
    assert!(outlives_its_trigger(&storm));
    let remedies = [
        Parameters { max_attempts: 1, ..storm.clone() },
        Parameters { max_tokens: 10, ..storm.clone() },
        Parameters { cancels: true, ..storm.clone() },
        Parameters { breaker_failures: 5, ..storm.clone() },
        Parameters { backlog: 20, ..storm.clone() },
    ];
    for remedy in remedies {
        assert!(!outlives_its_trigger(&remedy), "{remedy:?}");
    }
    // Longer pauses between the attempts do not change how many there are.
    assert!(outlives_its_trigger(&Parameters { initial_backoff: milliseconds(400), ..storm }));
}

#[test]
fn while_a_circuit_breaker_is_open_calls_fail_at_once() {
    let parameters = Parameters {
        arrivals: constant(milliseconds(100)),
        timeout: milliseconds(500),
        breaker_failures: 5,
        breaker_pause: seconds(5),
        ..plain()
    };
    let mut sim = simulation(&parameters);
    let metrics = sim.observe(Metrics::default());
    let service = sim.world().nodes_of::<Service>().next().expect("a service");
    sim.crash(service);
    sim.run_for(seconds(5));
    let waits = |sim: &Simulation<Message>, from: usize| -> Vec<Duration> {
        let metrics = sim.observer(metrics);
        metrics.operations()[from..].iter().map(|operation| metrics.waited(operation)).collect()
    };
    // The fifth request, sent at 0.5 s, has timed out at 1 s.
    assert!(waits(&sim, 0)[..5].iter().all(|wait| *wait == milliseconds(500)));
    assert!(waits(&sim, 10).iter().all(|wait| wait.is_zero()));

    sim.restart(service);
    sim.run_for(seconds(5));
    let last = sim.observer(metrics).operations().len() - 20;
    assert!(sim.observer(metrics).operations()[last..last + 10].iter().all(is_ok));
}

/// The operating system closes the connections of a killed process, and refuses new ones.
#[test]
fn calls_of_a_killed_service_fail_at_once_and_those_of_a_crashed_one_time_out() {
    let waits = |is_killed: bool| {
        let parameters = Parameters {
            arrivals: constant(seconds(1)),
            work: constant(milliseconds(200)),
            timeout: milliseconds(500),
            ..plain()
        };
        let mut sim = simulation(&parameters);
        let metrics = sim.observe(Metrics::default());
        let service = sim.world().nodes_of::<Service>().next().expect("a service");
        sim.run_for(milliseconds(1_100));
        if is_killed {
            sim.kill(service)
        } else {
            sim.crash(service)
        }
        sim.run_for(milliseconds(1_800));
        let metrics = sim.observer(metrics);
        assert_eq!(metrics.count(Outcome::Failed), 2);
        [0, 1].map(|call| metrics.waited(&metrics.operations()[call]))
    };
    assert_eq!(waits(true), [milliseconds(100), Duration::ZERO]);
    assert_eq!(waits(false), [milliseconds(500); 2]);
}

/// The second call is made during a cut of 100 ms, and the third one after it.
#[test]
fn a_lost_request_is_late_and_holds_up_the_next_one() {
    let parameters =
        Parameters { arrivals: constant(milliseconds(100)), work: constant(Duration::ZERO), ..plain() };
    let mut sim = simulation(&parameters);
    let metrics = sim.observe(Metrics::default());
    let services: Vec<_> = sim.world().nodes_of::<Service>().collect();
    sim.run_for(milliseconds(150));
    sim.partition(services[0], services[1]);
    sim.run_for(milliseconds(100));
    sim.heal();
    sim.run_for(milliseconds(300));
    let latencies: Vec<_> = sim.observer(metrics).operations().iter().map(Operation::latency).collect();
    assert_eq!(latencies, [0, 200, 100, 0, 0].map(|latency| Some(milliseconds(latency))));
}

#[test]
fn a_service_drops_the_requests_of_a_killed_caller_if_calls_are_cancelled() {
    for cancels in [true, false] {
        let parameters = Parameters { threads: 1, work: constant(seconds(10)), cancels, ..plain() };
        let mut sim = simulation(&parameters);
        let services: Vec<_> = sim.world().nodes_of::<Service>().collect();
        sim.run_for(seconds(1));
        assert!(!sim.world()[services[0]].backlog().is_empty());
        sim.kill(services[1]);
        sim.run_for(milliseconds(1));
        assert_eq!(sim.world()[services[0]].is_idle(), cancels);
    }
}

/// Nygard, "Release It!", chapter 5: after a pause, the breaker is half-open, and the next call may go through.
#[test]
fn a_half_open_circuit_breaker_lets_one_call_through() {
    let parameters = Parameters {
        arrivals: constant(milliseconds(10)),
        timeout: milliseconds(500),
        breaker_failures: 5,
        breaker_pause: seconds(1),
        ..plain()
    };
    let mut sim = simulation(&parameters);
    let service = sim.world().nodes_of::<Service>().next().expect("a service");
    sim.crash(service);
    sim.run_for(seconds(2));
    let metrics = sim.observe(Metrics::default());
    sim.run_for(seconds(10));
    let metrics = sim.observer(metrics);
    let passed = metrics.operations().iter().filter(|operation| !metrics.waited(operation).is_zero()).count();
    assert!((9..=11).contains(&passed), "{passed}");
}

#[test]
fn a_parameter_out_of_range_is_refused_with_its_name_and_the_range() {
    let refused = |parameters: Parameters| {
        Calls.simulation(&parameters, &Setup::default(), 1).map(|_| ()).expect_err("it is out of range")
    };
    assert!(refused(Parameters { fan_out: 0, ..plain() }).contains("fan_out is 0: expected 1"));
    assert!(
        refused(Parameters { max_attempts: 0, ..plain() }).contains("max_attempts is 0: expected at least 1")
    );
    assert!(refused(Parameters { timeout: Duration::ZERO, ..plain() }).contains("timeout is zero"));
}
