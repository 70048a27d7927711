//! Without faults and below saturation, each protocol sends the messages of its paper, and its latency stays bounded.

use netsplit::internal::experiment::Trial;
use netsplit::observe::metrics::{Metrics, Operation};
use netsplit::simulation::time::{Duration, milliseconds};
use netsplit_models::prelude::scenario;
use netsplit_scenario::internal::runner::{Observe, Runner};
use netsplit_tests::sample;

const OPERATIONS: u32 = 4_000;

/// A model with its default timers.
struct System {
    /// The model, and settings.
    line: &'static str,
    /// The role that is the bottleneck, and the milliseconds that it takes for a message.
    busiest: (&'static str, u64),
    /// The number of messages that such a node receives for one operation of each client.
    received: u32,
    /// The messages between servers for each operation, without those that a timer sends anyway.
    sent: f64,
}

const fn system(line: &'static str, busiest: (&'static str, u64), received: u32, sent: f64) -> System {
    System { line, busiest, received, sent }
}

const SYSTEMS: [System; 13] = [
    // Deliver and Acknowledge.
    system("queue producers=1 service=0ms prefetch=100 confirm=processed", ("broker", 1), 2, 2.0),
    // With N = 3 participants: 3N - 1, 4N, 4N, 3N, 5N, and (N + 1)(F + 3) - 4 for F = 1.
    system("two-phase-commit clients=1", ("coordinator", 1), 3, 8.0),
    system(
        "two-phase-commit clients=1 start_at=coordinator variant=presumed_nothing",
        ("coordinator", 1),
        7,
        12.0,
    ),
    system(
        "two-phase-commit clients=1 start_at=coordinator variant=presumed_abort",
        ("coordinator", 1),
        7,
        12.0,
    ),
    system(
        "two-phase-commit clients=1 start_at=coordinator variant=presumed_commit",
        ("coordinator", 1),
        4,
        9.0,
    ),
    system("three-phase-commit clients=1 start_at=coordinator", ("coordinator", 1), 7, 15.0),
    system("paxos-commit clients=1", ("coordinator", 1), 4, 12.0),
    // Accept, Accepted and Chosen for each follower. The second has a round trip of several heartbeats.
    system("multi-paxos clients=1 replicas=5", ("replica", 1), 5, 12.0),
    system("multi-paxos clients=1 network.delay=70ms", ("replica", 5), 3, 6.0),
    // AppendEntries and its answer, without the batching that saves some.
    system("raft clients=1 leader=0 batch_size=1", ("replica", 1), 3, 4.0),
    // A question and an answer for each other replica and phase. At times, their queues are longer than `resend_interval`.
    system("abd", ("replica", 3), 9, 8.0),
    system("dynamo read_quorum=3 write_quorum=3 read_repair=false", ("replica", 5), 5, 4.0),
    system("dynamo clients=1 coordinators=1 read_quorum=2 write_quorum=2", ("replica", 5), 1, 6.0),
];

impl System {
    fn work(&self) -> Duration {
        milliseconds(self.busiest.1) * self.received
    }

    fn run(&self, load: f64, operations: u32) -> Metrics {
        let mut words = self.line.split(' ');
        let model = words.next().unwrap();
        let interval = self.work().div_f64(load);
        let mut test = scenario(model)
            .set("checks", "[]")
            .set("warm_up", "0s")
            .set("duration", interval * operations)
            .set("storage.sync_latency", "0ms")
            .set(&format!("processing.{}", self.busiest.0), milliseconds(self.busiest.1));

        if !self.line.contains("delay") {
            test = test.set("network.delay", "1ms");
        }
        for (key, value) in words.filter_map(|word| word.split_once('=')) {
            test = test.set(key, value);
        }
        // Clients that gave up would hide a queue that grows.
        test = match model {
            "queue" => test.set("arrivals.exponential", interval),
            _ => test.set("client.arrivals.open.exponential", interval).set("client.timeout", "5s"),
        };
        Runner::from(test).run(&Trial::of(1), &Observe::METRICS).unwrap().metrics
    }
}

fn mean_latency(operations: &[Operation]) -> Duration {
    let latencies = Vec::from_iter(operations.iter().filter_map(Operation::latency));
    latencies.iter().sum::<Duration>() / latencies.len() as u32
}

#[test]
fn protocols_send_the_messages_of_their_papers_and_keep_up() {
    let mut wrong = Vec::new();
    for system in sample(3, SYSTEMS) {
        let idle = mean_latency(system.run(0.02, 50).operations());
        for load in [0.2, 0.5, 0.8] {
            let metrics = system.run(load, OPERATIONS);
            let operations = metrics.operations();
            let served =
                operations.iter().filter_map(Operation::latency).count() as f64 / operations.len() as f64;
            let periodic: u64 =
                ["Heartbeat", "Subscribe"].iter().filter_map(|kind| metrics.sent_by_kind().get(*kind)).sum();
            let sent = (metrics.sent() - periodic) as f64 / operations.len() as f64;

            // Twice the latency of M/M/1, since an operation passes several queues.
            let bound = idle + system.work().mul_f64(2.0 / (1.0 - load));
            let latency = mean_latency(&operations[operations.len() / 2..]);

            let row = format!(
                "{} at {load}: {sent:.3} messages, {served:.3} served, {latency:.1?} of {bound:.1?}",
                system.line
            );
            println!("{row}");
            if (sent / system.sent - 1.0).abs() > 0.05 || served < 0.99 || latency > bound {
                wrong.push(row);
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
