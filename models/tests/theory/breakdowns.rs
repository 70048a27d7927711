//! The M/M/1 queue with breakdowns: its server is paused at random, busy or not, and then resumes its job.

use crate::measured;
use netsplit_tests::sample;

/// Returns the mean response time by the Markov chain, whose state is the number of jobs and whether the server is up. The arguments
/// are mean times.
fn mean_response(gap: f64, service: f64, mttf: f64, mttr: f64) -> f64 {
    let [arrival, service, failure, repair] = [gap, service, mttf, mttr].map(f64::recip);
    let mut up = 1.0;
    let mut down = 0.0;
    let mut total = 0.0;
    let mut jobs = 0.0;
    for count in 0..2000 {
        // The balance of the state that is down with this number of jobs.
        down = (failure * up + arrival * down) / (arrival + repair);
        total += up + down;
        jobs += f64::from(count) * (up + down);

        // The balance between this number of jobs and the next.
        up = arrival * (up + down) / service;
    }

    // Little's law.
    jobs / total / arrival
}

/// The closed form is (1 + μ ξ / (ξ + η)²) / (μ η / (ξ + η) - λ), with the rates ξ of failures and η of repairs.
#[test]
fn the_chain_has_the_closed_form() {
    assert!((mean_response(60.0 / 0.7, 60.0, 40.0, 10.0) - 616.0).abs() < 1e-6);
}

/// With exponential service times, all orders that ignore the size of jobs have the same mean.
#[test]
fn paused_servers_have_the_mean_of_the_chain() {
    let station = |order: &str| format!("model = 'mm1'\nparameters = {{ rate = 40, order = '{order}' }}");
    let service = "model = 'calls'
        [parameters]
        clients = 1
        arrivals.exponential = '25ms'
        threads = 1
        order = 'ps'
        work.exponential = '10ms'
        timeout = '10s'
        deadline = '10s'";
    let replica = "model = 'dynamo'
        processing.replica.exponential = '10ms'
        [parameters]
        replicas = 1
        clients = 1
        workload.read_share = 1.0
        client = { arrivals.open.exponential = '25ms', timeout = '10s' }";
    let consumer = "model = 'queue'
        [parameters]
        producers = 1
        consumers = 1
        arrivals.exponential = '25ms'
        service.exponential = '10ms'
        visibility_timeout = '1min'
        heartbeat_interval = '1min'
        audit = false";
    let systems = [
        ("station", station("first_come"), "mean_ms"),
        ("station", station("last_come"), "mean_ms"),
        ("station", station("processor_sharing"), "mean_ms"),
        ("service", service.to_string(), "mean_ms"),
        ("replica", replica.to_string(), "mean_ms"),
        ("consumer", consumer.to_string(), "processing_mean_ms"),
    ];

    let expected = mean_response(25.0, 10.0, 40.0, 10.0);
    for (role, system, column) in sample(3, systems) {
        let failures = format!("failures = [{{ pause = '{role}', mttf = '40ms', mttr = '10ms' }}]");
        let mean = measured("breakdowns", &format!("duration = '60s'\n{failures}\n{system}"), column);
        assert!((mean / expected - 1.0).abs() < 0.05, "{system}: {mean}, expected {expected}");
    }
}
