//! A work queue delivers each job at least once, and an idempotent worker does it exactly once. With `has_bug`, the worker
//! acknowledges a job before it is done.
#![cfg(test)]

use netsplit::{nemesis, prelude::*, service::*};
use std::collections::BTreeSet;

type Job = u64;

const JOBS: std::ops::Range<Job> = 0..20;

/// Asks for the oldest job that is not acknowledged.
#[derive(Clone, Debug, Hash)]
struct Fetch;
impl Request for Fetch {
    type Response = Option<Job>;
}

/// Removes a job from the queue.
#[derive(Clone, Debug, Hash)]
struct Ack {
    job: Job,
}
impl Request for Ack {
    type Response = ();
}

#[derive(Clone, Debug, Hash)]
struct Broker {
    queue: BTreeSet<Job>,
}

/// Acknowledgements are not durable, so a broker that restarts delivers all jobs again.
async fn broker(node: Node<Broker>) {
    node.spawn(node.server(async move |Fetch| node.state(|broker| broker.queue.first().copied())));
    node.server(async move |Ack { job }| node.state(|broker| _ = broker.queue.remove(&job))).await
}

#[derive(Clone, Debug, Default, Hash)]
struct Worker {
    done: Vec<Job>,
}

async fn worker(node: Node<Worker>, has_bug: bool) -> Result<(), TimedOut> {
    let broker = node.find("broker");

    // After a kill, the log can end with a job that is not durable yet.
    node.sync().await;
    node.state(|worker| worker.done = node.log().flatten().collect());

    while let Some(job) = node.call(broker, Fetch).attempts(u32::MAX).await? {
        if has_bug {
            node.call(broker, Ack { job }).attempts(u32::MAX).await?;
        }
        do_once(node, job).await;
        node.call(broker, Ack { job }).attempts(u32::MAX).await?;
    }
    Ok(())
}

async fn do_once(node: Node<Worker>, job: Job) {
    if node.state(|worker| worker.done.contains(&job)) {
        return;
    }

    node.sleep(milliseconds(200)).await;
    node.append(&job);
    node.sync().await;
    node.state(|worker| worker.done.push(job));
}

fn cluster(seed: u64, has_bug: bool) -> Simulation {
    let mut sim = Simulation::new(seed);
    sim.add("broker", Async::with_state(Broker { queue: JOBS.collect() }, broker));
    sim.add("worker", Async::fallible_with_state(Worker::default(), move |node| worker(node, has_bug)));
    sim
}

fn sweep(has_bug: bool) {
    netsplit::check(|seed| cluster(seed, has_bug))
        .faults(nemesis::all())
        .always_of_each("no job is done twice", |worker: &Async<Worker>| {
            BTreeSet::from_iter(&worker.done).len() == worker.done.len()
        })
        .leads_to(
            "each job is done",
            |_| JOBS.collect(),
            |world, job| world.each::<Async<Worker>>().any(|worker| worker.done.contains(job)),
        )
        .run();
}

#[test]
fn each_job_is_done_once() {
    sweep(false);
}

#[test]
#[ignore = "fails, to show the report of the bug"]
fn an_early_acknowledgement_loses_a_job() {
    sweep(true);
}
