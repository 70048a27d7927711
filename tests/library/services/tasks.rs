//! Tasks: their order, their ends, and what they can wait for.

use super::{assert_has, panic_of};
use futures_util::stream::{FuturesUnordered, StreamExt};
use netsplit::distribution::exponential;
use netsplit::simulation::time::{Duration, Time};
use netsplit::{prelude::*, service::*};
use std::collections::BTreeSet;
use std::future::{pending, poll_fn};
use std::sync::{Arc, Mutex};
use std::task::{Poll, Waker};

#[test]
fn tasks_run_concurrently_and_are_joined_or_aborted() {
    let mut sim = Simulation::new(1);
    sim.run_client("client", async |node| {
        let after = move |count| async move {
            node.sleep(seconds(count)).await;
            count
        };
        assert_eq!(join(node.spawn(after(2)), after(1)).await, (2, 1));
        assert_eq!(select(after(5), after(1)).await, 1);
        assert_eq!(node.timeout(seconds(9), after(1)).await, Ok(1));
        let doomed = node.spawn(async move { panic!("it ran for {} s", after(2).await) });
        after(1).await;
        doomed.abort();
        assert_eq!(node.now(), Time::ZERO + seconds(5));
    });
    assert!(sim.is_at_rest(), "dropped futures leave no timers");
}

#[test]
fn combinators_and_locks_of_the_futures_crate_work() {
    let order = Simulation::new(1).run_client("client", async |node| {
        let sleep = |count| async move {
            node.sleep(seconds(count)).await;
            count
        };
        let sleeps: FuturesUnordered<_> = [3, 1, 2].into_iter().map(sleep).collect();
        let order: Vec<u64> = sleeps.collect().await;
        let lock = Arc::new(futures_util::lock::Mutex::new(()));
        let hold = |lock: Arc<futures_util::lock::Mutex<()>>| async move {
            let _held = lock.lock().await;
            node.sleep(seconds(1)).await;
        };
        futures_util::future::join_all((0..40).map(|_| node.spawn(hold(lock.clone())))).await;
        (order, node.now())
    });
    assert_eq!(order, (vec![1, 2, 3], Time::ZERO + seconds(43)));
}

#[test]
fn a_sleep_begins_when_it_is_created_and_the_longest_never_ends() {
    let mut sim = Simulation::new(1);
    sim.run_client("client", async |node| {
        let (early, late) = (node.sleep(seconds(1)), node.sleep(seconds(5)));
        assert_eq!(node.timeout(Duration::MAX, node.sleep(seconds(4))).await, Ok(()));
        join(early, late).await;
        assert_eq!(node.now(), Time::ZERO + seconds(5));
        drop(node.sleep(seconds(1)));
    });
    assert!(sim.is_at_rest());
}

#[test]
fn an_idle_task_is_a_deadlock_only_while_the_function_of_its_node_runs() {
    let main = |waits: bool| {
        async move |node: Node| {
            let worker = node.spawn(foreign(Arc::default()));
            node.sleep(seconds(1)).await;
            if waits {
                foreign(Arc::default()).await;
            }
            drop(worker);
        }
    };
    Simulation::new(1).run_client("client", main(false));
    assert_has(&panic_of(|| Simulation::new(1).run_client("client", main(true))), "deadlock");
}

fn three_tasks(seed: u64) -> Simulation {
    let mut sim = Simulation::new(seed);
    let main = async |node: Node<String>| {
        "abc".chars().for_each(|name| drop(node.spawn(async move { node.state(|order| order.push(name)) })));
    };
    sim.add("node", Async::with_state(String::new(), main));
    sim
}

#[test]
fn the_seed_orders_ready_tasks_and_a_search_tries_every_order() {
    let order = |mut sim: Simulation| {
        sim.run();
        sim.world().each::<Async<String>>().map(|order| order.to_string()).collect::<String>()
    };
    assert_eq!((0..60).map(three_tasks).map(order).collect::<BTreeSet<_>>().len(), 6);
    assert_eq!(netsplit::explore(three_tasks).run().distinct, 6);
    let redrawn = |seed| {
        let mut sim = three_tasks(1);
        sim.redraw_number(NodeId::new(0), 1, seed);
        order(sim).remove(0)
    };
    assert_eq!((0..30).map(redrawn).collect::<BTreeSet<_>>().len(), 3);
}

type Drawn = Vec<(u32, bool, Duration, Time, Time)>;

#[derive(Clone, Debug, Hash)]
struct Drawer(Drawn);

impl Process for Drawer {
    type Message = AnyMessage;
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        let (_, pause) = (ctx.choose(1), ctx.sample(&exponential(seconds(1))));
        self.0.push((ctx.choose(1_000), ctx.chance(1, 3), pause, ctx.now(), ctx.monotonic()));
        ctx.set_timer((), pause);
    }
    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.on_start(ctx);
    }
    fn on_message(&mut self, _: NodeId, _: AnyMessage, _: &mut Context<Self>) {}
}

#[test]
fn an_async_node_gets_the_random_numbers_and_clocks_that_a_process_gets() {
    fn run<P: Process<Message = AnyMessage>>(process: P) -> P {
        let mut sim = Simulation::new(5);
        let node = sim.add("node", process);
        sim.redraw_number(node, 7, 99);
        sim.run_for(seconds(3));
        sim.drift_clock(node, 100_000);
        sim.jump_clock(node, netsplit::simulation::clock::Offset::ahead(seconds(7)));
        sim.run_for(seconds(20));
        sim[node].clone()
    }
    let drawer = Async::with_state(Drawn::new(), async |node| {
        loop {
            let (_, pause) = (node.choose(1), node.sample(&exponential(seconds(1))));
            node.state(|all| {
                all.push((node.choose(1_000), node.chance(1, 3), pause, node.now(), node.monotonic()))
            });
            node.sleep(pause).await;
        }
    });
    let expected = run(Drawer(Vec::new())).0;
    assert!(expected.len() > 10);
    assert_eq!(*run(drawer), expected);
}

#[test]
fn a_task_goes_on_only_when_its_sync_is_complete() {
    for (ignores_syncs, takes) in [(false, milliseconds(6)), (true, Duration::ZERO)] {
        let mut sim = Simulation::new(1);
        sim.set_sync_latency(milliseconds(3));
        if ignores_syncs {
            sim.ignore_syncs();
        }
        let (log, now) = sim.run_client("client", async |node| {
            for entry in [1u8, 2] {
                node.append(&entry);
                node.sync().await;
                node.sync().await;
            }
            (node.log().flatten().collect::<Vec<u8>>(), node.now())
        });
        assert_eq!((log, now), (vec![1, 2], Time::ZERO + takes));
    }
}

#[test]
fn a_crash_drops_all_tasks_and_their_destructors_send_nothing() {
    struct Farewell(Node, Arc<Mutex<u32>>);
    impl Drop for Farewell {
        fn drop(&mut self) {
            self.0.send(self.0.find("mailbox"), "bye");
            *self.1.lock().unwrap() += 1;
        }
    }
    let (mut sim, dropped) = (Simulation::new(1), Arc::new(Mutex::new(0)));
    let count = dropped.clone();
    let main = async move |node: Node| {
        node.spawn(async move {
            let _farewell = Farewell(node, count);
            node.sleep(seconds(5)).await;
        });
    };
    let (node, mailbox) = (sim.add("node", Async::new(main)), sim.add_mailbox("mailbox"));
    sim.run_for(seconds(1));
    sim.crash(node);
    sim.run();
    assert_eq!((*dropped.lock().unwrap(), sim.received(mailbox).len()), (1, 0));
    sim.restart(node);
    sim.run();
    assert_eq!((*dropped.lock().unwrap(), sim.received(mailbox).len()), (2, 1));
}

/// Returns a future that leaves its waker in `slot`, as a timer of another runtime does.
fn foreign(slot: Arc<Mutex<Option<Waker>>>) -> impl Future<Output = ()> {
    poll_fn(move |cx| {
        *slot.lock().unwrap() = Some(cx.waker().clone());
        Poll::Pending
    })
}

#[test]
fn foreign_futures_fail_and_point_to_programs() {
    let slot = Arc::new(Mutex::new(None));
    let kept = slot.clone();
    assert_has(&panic_of(|| Simulation::new(1).run_client("client", |_| foreign(kept))), "guide programs");

    let (mut sim, kept) = (Simulation::new(1), slot.clone());
    sim.add("waits", Async::new(|node| select(foreign(kept), node.sleep(seconds(9)))));
    let wakes = || sim.run_client("wakes", async move |_| slot.lock().unwrap().take().unwrap().wake());
    assert_has(&panic_of(wakes), "woken by another node or thread");

    let tokio = async |_| {
        panic!("there is no reactor running, must be called from the context of a Tokio 1.x runtime")
    };
    assert_has(&panic_of::<()>(|| Simulation::new(1).run_client("client", tokio)), "guide programs");
}

#[test]
fn a_client_that_never_returns_says_where_it_waits_and_what_is_unread() {
    let mut sim = Simulation::new(1);
    sim.add("idle", Async::new(|_| pending()));
    let line = line!() + 3;
    let client = async |node: Node| {
        node.send(node.id(), 1);
        node.recv::<u64>().await
    };
    let text = panic_of(|| sim.run_client("client", client));
    assert_has(&text, &format!("client  recv u64 at {}:{line}\n    client  unread i32", file!()));
    assert_has(&text, "idle    another future");
}

#[test]
fn tasks_that_never_wait_fail() {
    let spins = |_| {
        poll_fn(|cx| {
            cx.waker().wake_by_ref();
            Poll::<()>::Pending
        })
    };
    assert_has(&panic_of(|| Simulation::new(1).run_client("client", spins)), "no time passes");
}
