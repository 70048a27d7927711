//! A work queue does every job. With `BUG=1`, the worker acknowledges a job before it is done.
#![cfg(test)]

use netsplit::{nemesis, prelude::*, service::*};

type Done = std::collections::BTreeSet<u64>;

/// Acknowledges the jobs below this number, and asks for the first one that is not acknowledged.
#[derive(Clone, Debug, Hash)]
struct Ack(u64);
impl Request for Ack {
    type Response = u64;
}

async fn broker(node: Node<u64>) {
    node.server(async move |Ack(done)| {
        node.state(|next| *next = done.max(*next));
        node.state(|next| *next)
    })
    .await
}

async fn worker(node: Node<Done>) -> Result<(), TimedOut> {
    let ack = |done| node.call(node.find("broker"), Ack(done)).attempts(u32::MAX);
    node.state(|done| done.extend(node.log::<u64>().flatten()));

    let mut job = ack(0).await?;
    while job < 20 {
        if std::env::var("BUG").is_ok() {
            ack(job + 1).await?;
        }
        node.sleep(milliseconds(200)).await;
        node.append(&job);
        node.sync().await;
        node.state(|done| done.insert(job));
        job = ack(job + 1).await?;
    }
    Ok(())
}

#[test]
fn no_job_is_lost() {
    netsplit::check(|seed| {
        let mut sim = Simulation::new(seed);
        sim.add("broker", Async::with_state(0, broker));
        sim.add("worker", Async::fallible_with_state(Done::new(), worker));
        sim
    })
    .faults(nemesis::all())
    .converges_to("all jobs are done", |world| world.each::<Async<Done>>().any(|done| done.len() == 20))
    .run();
}
