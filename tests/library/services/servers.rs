//! Servers, their capacity, and functions that return errors.

use super::{Add, assert_has, panic_of};
use netsplit::distribution::exponential;
use netsplit::process::station::Order;
use netsplit::service::server::Server;
use netsplit::{prelude::*, service::*};
use std::sync::{Arc, Mutex};

#[derive(Clone, Debug, Hash)]
struct Work;
impl Request for Work {
    type Response = bool;
    fn is_failure(is_done: &bool) -> bool {
        !is_done
    }
}

/// M/M/2/5 at a load of 2: the states 0 to 5 have the weights 1, 2, 2, 2, 2, 2.
#[test]
fn losses_and_latency_are_those_of_queueing_theory() {
    const CALLS: usize = 20_000;
    let mut sim = Simulation::new(1);
    sim.set_delay(nanoseconds(1));
    let work = exponential(milliseconds(50));
    let server =
        Async::new(|node| node.server(async |Work| true).queue(3, false).service_time(work).workers(2));
    let server = sim.add("server", server);

    let load = Async::with_state((0, 0), async move |node| {
        for _ in 0..CALLS {
            node.sleep(node.sample(&exponential(milliseconds(25)))).await;
            node.spawn(async move {
                let start = node.now();
                if node.call(server, Work).timeout(seconds(9)).await.unwrap() {
                    node.state(|it| *it = (it.0 + 1, it.1 + node.now().since(start).as_micros()));
                }
            });
        }
    });
    let load = sim.add_client_running("load", load);
    sim.run_for(seconds(600));

    let (served, micros) = *sim[load];
    assert!((f64::from(served) / CALLS as f64 - 9.0 / 11.0).abs() < 0.01, "{served}");
    // Little's law: 30/11 requests are in the system, and 9/11 of one enter every 25 ms.
    assert!((micros as f64 / f64::from(served) / (25_000.0 * 30.0 / 9.0) - 1.0).abs() < 0.03, "{micros}");
}

#[derive(Clone, Debug, Hash)]
struct Ticket(u32);
impl Request for Ticket {
    type Response = ();
}

/// Sends the tickets 3, 2, 1 and 4 to one worker, 10 ms apart. Each takes 100 ms. Returns when each is done.
fn ends(configure: fn(Server<Ticket>) -> Server<Ticket>) -> Vec<u128> {
    let mut sim = Simulation::new(1);
    sim.set_delay(milliseconds(0));
    let server = |node: Node| node.server(async |_: Ticket| ()).workers(1).service_time(milliseconds(100));
    let server = sim.add("server", Async::new(move |node| configure(server(node))));

    sim.run_client("user", async move |node| {
        let start = node.now();
        let mut tasks = Vec::new();
        for number in [3, 2, 1, 4] {
            tasks.push(node.spawn(async move {
                node.call(server, Ticket(number)).await.unwrap();
                (node.now().since(start).as_micros() + 500) / 1_000
            }));
            node.sleep(milliseconds(10)).await;
        }
        let mut ends = Vec::new();
        for task in tasks {
            ends.push(task.await);
        }
        ends
    })
}

#[test]
fn workers_serve_in_any_order() {
    assert_eq!(ends(|server| server), [100, 200, 300, 400]);
    assert_eq!(ends(|server| server.order(Order::LastCome)), [100, 400, 300, 200]);
    assert_eq!(ends(|server| server.priority(|ticket| ticket.0)), [100, 300, 200, 400]);
    assert_eq!(ends(|server| server.batches(2)), [100, 200, 200, 300]);
    // By 30 ms, the first three have got 18 1/3, 8 1/3 and 3 1/3 ms.
    assert_eq!(ends(|server| server.order(Order::ProcessorSharing)), [357, 387, 397, 400]);
}

/// The oracle serves the two shortest jobs, one millisecond at a time.
#[test]
fn two_workers_serve_the_shortest_remaining_requests() {
    const GAP: u64 = 11;
    let ends = |workers: usize| {
        let mut sim = Simulation::new(1);
        sim.set_delay(milliseconds(0));
        let server = Async::new(move |node: Node| {
            let work = netsplit::distribution::measured([3, 8, 17, 54].map(milliseconds));
            node.server(async |Work| true).workers(workers).service_time(work).order(Order::ShortestRemaining)
        });
        let server = sim.add("server", server);

        sim.run_client("user", async move |node| {
            let start = node.now();
            let tasks = Vec::from_iter((0..60).map(|index| {
                node.spawn(async move {
                    node.sleep(milliseconds(GAP * index)).await;
                    node.call(server, Work).await.unwrap();
                    node.now().since(start).as_millis() as u64
                })
            }));
            let mut ends = Vec::new();
            for task in tasks {
                ends.push(task.await);
            }
            ends
        })
    };

    // With a worker for each request, latencies are the service times.
    let mut arrivals = ends(60).into_iter();
    let mut remaining = Vec::new();
    let mut expected = Vec::new();
    for now in 0..2_000 {
        if now % GAP == 0 {
            remaining.extend(arrivals.next().map(|end| end - now));
        }
        remaining.sort();
        remaining.iter_mut().take(2).for_each(|work| *work -= 1);
        expected.extend(remaining.extract_if(.., |work| *work == 0).map(|_| now + 1));
    }

    let mut actual = ends(2);
    actual.sort();
    assert_eq!(actual, expected);
}

#[test]
fn servers_share_workers_and_a_crash_empties_their_queue() {
    let server = Async::new(async |node| {
        let slow = node.server(async |Work| true).workers(1).service_time(milliseconds(600));
        let fast = node.server(async |Add| 0).workers_of(&slow);
        join(slow, fast).await;
    });
    let mut sim = Simulation::new(1);
    let server = sim.add("server", server);
    let add = move |node: Node| node.call(server, Add).timeout(milliseconds(100));

    _ = sim.run_client("slow", move |node| node.call(server, Work).timeout(milliseconds(100)));
    assert_eq!(sim.run_client("queued", add), Err(TimedOut));
    sim.crash(server);
    sim.restart(server);
    assert_eq!(sim.run_client("later", add), Ok(0));
}

#[test]
fn a_queue_needs_workers_and_a_rejection_that_fails() {
    for (rejection, expected) in [(true, "true would count as a success"), (false, "no `workers`")] {
        let mut sim = Simulation::new(1);
        let server =
            sim.add("server", Async::new(move |node| node.server(async |Work| true).queue(1, rejection)));
        assert_has(&panic_of(|| sim.run_client("user", move |node| node.call(server, Work))), expected);
    }
}

#[test]
fn requests_share_a_captured_lock() {
    let server = Async::new(async |node| {
        let total = Arc::new(Mutex::new(super::Counter::default()));
        node.server(async move |Add| total.lock().unwrap().add()).await;
    });
    let mut sim = Simulation::new(1);
    let server = sim.add("server", server);
    let results = sim
        .run_client("user", async move |node| (node.call(server, Add).await, node.call(server, Add).await));
    assert_eq!(results, (Ok(1), Ok(2)));
}

#[test]
fn an_error_of_a_node_fails_the_sweep_with_the_line_that_created_it() {
    async fn user(node: Node) -> Result<(), TimedOut> {
        node.call(node.find("server"), Add).await?;
        Ok(())
    }
    let line = line!() + 5;
    let scenario = |seed, loss: f64| {
        let mut sim = Simulation::new(seed);
        sim.set_loss(loss);
        sim.add("server", super::counter());
        sim.add_client_running("user", Async::fallible(user));
        sim
    };

    netsplit::check(|seed| scenario(seed, 0.0)).search_states(0).run();
    let how = netsplit::check(|seed| scenario(seed, 1.0)).report().violation.unwrap().how;
    assert_has(&how, &format!("Err(TimedOut) is returned by the function of the node at {}:{line}", file!()));
}
