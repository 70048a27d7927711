//! The stream processor: what is late, what a restart repeats, and what a checkpoint has.

use netsplit::client::{Arrivals, ClientOptions};
use netsplit::distribution::{constant, exponential};
use netsplit::fault::Edit;
use netsplit::network::Link;
use netsplit::observe::metrics::Metrics;
use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit_models_messaging::streams::{
    DeliveryGuarantee, JobManager, Message, Parameters, Sink, Streams, Task, Transaction,
};
use netsplit_scenario::model::{Model, Setup};
use std::time::Duration;

/// One device that sends an event every 100 ms.
fn events(operations: u64) -> Parameters {
    let arrivals = Arrivals::Open(constant(milliseconds(100)));
    let client = ClientOptions { arrivals, operations, timeout: seconds(60), ..ClientOptions::default() };
    Parameters { devices: 1, client, ..Parameters::default() }
}

fn simulation(parameters: &Parameters) -> Simulation<Message> {
    Streams.simulation(parameters, &Setup::default(), 1).expect("valid parameters")
}

/// Returns how many events each published result has. Events that came too late are left out.
fn counts(sim: &Simulation<Message>) -> Vec<usize> {
    let sink = sim.world().nodes_of::<Task<Sink>>().next().expect("there is one");
    let start = &mut 0;
    let panes = sim.world().log_from::<Transaction>(sink, start).flatten().flat_map(|new| new.panes);
    panes.map(|pane| pane.records.len()).collect()
}

fn restarts(sim: &Simulation<Message>) -> u64 {
    sim.world().each::<JobManager>().map(JobManager::restarts).sum()
}

/// The fifth event happens at 0.5 s and arrives at 2 s. Its window ends at 1 s.
#[test]
fn an_event_counts_if_it_comes_before_the_watermark_or_within_the_allowed_lateness() {
    for (watermark_delay, allowed_lateness, ok) in [(100, 0, 28), (1500, 0, 29), (100, 1500, 29)] {
        let parameters = Parameters {
            keys: 1,
            watermark_delay: milliseconds(watermark_delay),
            allowed_lateness: milliseconds(allowed_lateness),
            ..events(29)
        };
        let mut sim = simulation(&parameters);
        let metrics = sim.observe(Metrics::default());
        sim.edit(Edit::delay("n8>n0#5", milliseconds(1500)).of_kind("Produce"));
        sim.run_for(seconds(10));
        let metrics = sim.observer(metrics);
        assert_eq!((metrics.count(Outcome::Ok), metrics.count(Outcome::Failed)), (ok, 29 - ok));
        // The window has 9 events. Without the late one, it is counted on time. Then the late event is recorded alone, or makes the
        // window fire again with all its events.
        let first: &[usize] = match (watermark_delay, allowed_lateness) {
            (1500, _) => &[9, 10, 10],
            (_, 0) => &[8, 1, 10, 10],
            _ => &[8, 9, 10, 10],
        };
        assert_eq!(counts(&sim), first);
    }
}

/// The delay D of an event is exponential with mean m, and its window of length w closes a watermark delay L after its end. So
/// the share m/w exp(-L/m) (1 - exp(-w/m)) of all events is late.
#[test]
fn the_share_of_late_events_follows_from_the_distribution_of_delays_within_a_hundredth() {
    for (mean, delay, expected) in [(200, 200, 0.0731), (200, 500, 0.0163), (500, 500, 0.159)] {
        let arrivals = Arrivals::Open(exponential(milliseconds(50)));
        let client = ClientOptions { arrivals, timeout: seconds(60), ..ClientOptions::default() };
        let parameters = Parameters {
            client,
            devices: 2,
            partitions: 1,
            parallelism: 1,
            watermark_delay: milliseconds(delay),
            buffer_timeout: milliseconds(5),
            delivery_guarantee: DeliveryGuarantee::AtLeastOnce,
            ..Parameters::default()
        };
        let link = |delay| Link { delay, ..Link::default() };
        let links = [(("device".into(), "partition".into()), link(exponential(milliseconds(mean))))].into();
        let setup = Setup {
            link: link(constant(Duration::ZERO)),
            links,
            sync_latency: constant(Duration::ZERO),
            ..Setup::default()
        };
        let mut sim = Streams.simulation(&parameters, &setup, 1).expect("valid parameters");
        let metrics = sim.observe(Metrics::default());
        sim.run_for(seconds(100));
        let metrics = sim.observer(metrics);
        let (ok, late) = (metrics.count(Outcome::Ok) as f64, metrics.count(Outcome::Failed) as f64);
        let measured = late / (ok + late);
        assert!(f64::abs(measured - expected) < 0.01, "{measured}, expected {expected}");
    }
}

#[test]
fn a_restart_repeats_results_only_at_least_once() {
    let guarantees = [(DeliveryGuarantee::ExactlyOnce, false), (DeliveryGuarantee::AtLeastOnce, true)];
    for (delivery_guarantee, repeats) in guarantees {
        for crashed in 2..8 {
            let parameters =
                Parameters { delivery_guarantee, checkpoint_interval: seconds(4), ..events(100) };
            let mut sim = simulation(&parameters);
            // Some windows have been counted since the last checkpoint.
            sim.run_for(milliseconds(7500));
            sim.crash(NodeId::new(crashed));
            sim.run_for(seconds(1));
            sim.restart(NodeId::new(crashed));
            sim.run_for(seconds(20));
            assert_eq!(restarts(&sim), 1, "n{crashed}");
            let counted: usize = counts(&sim).iter().sum();
            assert!(if repeats { counted > 100 } else { counted == 100 }, "n{crashed}: {counted}");
        }
    }
}

#[test]
fn a_result_waits_for_its_checkpoint_only_exactly_once() {
    let slowest = |delivery_guarantee| {
        let mut sim =
            simulation(&Parameters { delivery_guarantee, checkpoint_interval: seconds(5), ..events(100) });
        let metrics = sim.observe(Metrics::default());
        sim.run_for(seconds(20));
        *sim.observer(metrics).latencies().last().expect("all are counted")
    };
    assert!(slowest(DeliveryGuarantee::AtLeastOnce) < milliseconds(1300));
    assert!(slowest(DeliveryGuarantee::ExactlyOnce) > seconds(5));
}
