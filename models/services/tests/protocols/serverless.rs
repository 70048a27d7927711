//! Functions on demand: cold starts against closed forms.

use netsplit::distribution::{constant, exponential};
use netsplit::observe::metrics::Metrics;
use netsplit::prelude::*;
use netsplit::simulation::time::Duration;
use netsplit_models_services::serverless::{Parameters, Serverless};
use netsplit_scenario::model::{Model, Setup};

/// With Poisson arrivals and short work, a request finds no instance if none came within the keep-alive time before it. The
/// probability is e^(-rate x keep-alive).
#[test]
fn a_cold_start_needs_a_gap_longer_than_the_keep_alive_time() {
    for (keep_alive, expected) in
        [(milliseconds(500), 0.6065_f64), (seconds(1), 0.3679), (seconds(3), 0.0498)]
    {
        let parameters = Parameters {
            clients: 1,
            arrivals: exponential(seconds(1)),
            start: constant(milliseconds(1)),
            work: constant(Duration::ZERO),
            queries: 0,
            keep_alive,
            ..Parameters::default()
        };
        let mut sim = Serverless.simulation(&parameters, &Setup::default(), 1).expect("valid parameters");
        sim.set_delay(Duration::ZERO);
        let metrics = sim.observe(Metrics::default());
        sim.run_for(seconds(5_000));
        let latencies: Vec<Duration> =
            sim.observer(metrics).operations().iter().filter_map(|operation| operation.latency()).collect();
        let count = latencies.len() as f64;
        let cold = latencies.iter().filter(|latency| !latency.is_zero()).count() as f64 / count;
        // The 99.9 % confidence interval, and a little for the time of a start.
        let tolerance = 3.29 * (expected * (1.0 - expected) / count).sqrt() + 0.002;
        assert!(
            (cold - expected).abs() < tolerance,
            "{keep_alive:?}: {cold}, expected {expected} ± {tolerance}"
        );
    }
}
