//! A sweep waits for its async clients.

use netsplit::check::Sweep;
use netsplit::fault::{Fault, FaultPlan};
use netsplit::simulation::time::Time;
use netsplit::{nemesis, prelude::*, service::*};

/// A client beside a server that answers nothing, and that has a heartbeat if it is `busy`.
fn sweep(is_busy: bool, client: Async) -> Sweep<'static> {
    let scenario = move |seed| {
        let mut sim = Simulation::new(seed);
        let server = async move |node: Node| loop {
            node.sleep(if is_busy { milliseconds(50) } else { std::time::Duration::MAX }).await;
        };
        sim.add("server", Async::new(server));
        sim.add_client_running("client", client.clone());
        sim
    };
    netsplit::check(scenario).seeds(0..6).search_states(0).allow_inert_faults()
}

fn violation(sweep: Sweep<'_>) -> String {
    sweep.report().violation.map(|it| format!("{}: {}", it.property, it.how)).unwrap_or_default()
}

async fn tick(node: Node) {
    loop {
        node.sleep(milliseconds(200)).await;
    }
}

#[test]
fn a_slow_client_reaches_its_last_assertion() {
    for (is_busy, steps) in [(false, 30), (true, 30), (false, 1_000)] {
        let client = Async::new(async move |node| {
            for _ in 0..steps {
                node.sleep(milliseconds(500)).await;
            }
            panic!("the end");
        });
        assert!(violation(sweep(is_busy, client)).contains("the end"), "{is_busy} {steps}");
    }
}

#[test]
fn a_stuck_client_fails_with_its_line_although_other_tasks_go_on() {
    for (is_busy, ticks) in [(false, false), (true, false), (false, true)] {
        let line = line!() + 3;
        let client = Async::new(async move |node| {
            let _ticker = ticks.then(|| node.spawn(tick(node)));
            node.recv::<u64>().await;
        });
        let expected = format!("all clients finish: client is stuck at {}:{line}", file!());
        assert!(violation(sweep(is_busy, client.clone())).starts_with(&expected));
        sweep(is_busy, client.endless()).run();
    }
}

#[test]
fn clients_that_drain_serve_or_sleep_for_long_reach_their_last_assertion() {
    let draining = Async::new(async |node| {
        while !node.is_draining() {
            node.sleep(milliseconds(100)).await;
        }
        panic!("the end");
    });
    let serving = Async::new(async |node| {
        select(node.server(async |super::Add| 0), node.sleep(seconds(15))).await;
        panic!("the end");
    });
    let sleeping = Async::new(async |node| {
        node.sleep(seconds(600)).await;
        panic!("the end");
    });
    for client in [draining, serving, sleeping] {
        assert!(violation(sweep(true, client).seeds(0..100)).contains("the end"));
    }
}

#[test]
fn clients_that_only_wait_pass() {
    for client in
        [Async::new(|node| node.server(async |super::Add| 0)), Async::new(|_| std::future::pending())]
    {
        [false, true].into_iter().for_each(|is_busy| sweep(is_busy, client.clone()).run());
    }
}

#[test]
fn a_client_that_never_returns_is_undecided_unless_it_is_endless() {
    for client in [Async::new(tick), Async::new(async |node| node.spawn(tick(node)).await)] {
        for is_busy in [false, true] {
            let report = sweep(is_busy, client.clone()).report();
            assert_eq!((report.violation, report.unreached), (None, vec!["all clients finish".to_string()]));
            sweep(is_busy, client.clone().endless()).run();
        }
    }
}

#[test]
#[should_panic(expected = "client does not return, so its later assertions never run")]
fn a_client_that_is_too_slow_for_its_last_assertion_fails_the_test() {
    let client = Async::new(async |node| {
        for _ in 0..100_000 {
            node.sleep(milliseconds(10)).await;
        }
        panic!("the end");
    });
    sweep(false, client).run();
}

#[test]
fn a_client_may_wait_for_a_fault_that_only_some_seeds_have() {
    let scenario = |seed| {
        let mut sim = Simulation::new(seed);
        let server = sim.add("server", Async::new(|node| node.server(async |super::Add| 0))).id();
        if seed >= 3 {
            sim.schedule(seconds(1), Fault::Crash(server));
        }
        let client = Async::new(async move |node| {
            while node.call(server, super::Add).await.is_ok() {
                node.sleep(milliseconds(200)).await;
            }
        });
        sim.add_client_running("client", client);
        sim
    };
    netsplit::check(scenario).seeds(0..6).search_states(0).run();
}

#[test]
fn a_client_that_is_allowed_to_stay_unanswered_need_not_return() {
    let client = Async::new(async |node| while node.call(node.find("server"), super::Add).await.is_err() {});
    sweep(false, client).allow_unanswered().run();
}

#[test]
#[should_panic(expected = "client returns in a run without faults, but still runs")]
fn a_client_that_returns_without_faults_is_not_endless() {
    let client = Async::new(async |node| {
        node.sleep(milliseconds(1)).await;
        if node.now() > Time::ZERO + seconds(1) {
            tick(node).await;
        }
    });
    let mut plan = FaultPlan::default();
    plan.add(Time::ZERO + microseconds(1), Fault::Pause(NodeId::new(1)));
    plan.add(Time::ZERO + seconds(2), Fault::Resume(NodeId::new(1)));
    sweep(false, client).plan(&plan).seeds(3..4).run();
}

#[test]
fn the_order_of_duration_and_faults_does_not_matter() {
    let early = || {
        sweep(true, Async::new(async |_| {})).always("early", |world| world.now() < Time::ZERO + seconds(60))
    };
    let first = violation(early().duration(seconds(300)).faults(nemesis::all()));
    assert!(first.starts_with("early"));
    assert_eq!(first, violation(early().faults(nemesis::all()).duration(seconds(300))));

    let short = || early().always("short", |world| world.now() <= Time::ZERO + seconds(2));
    assert_eq!(violation(short().duration(seconds(2)).faults(nemesis::all())), "");
    assert_eq!(violation(short().faults(nemesis::all()).duration(seconds(2))), "");
    assert_eq!(violation(short().faults(nemesis::crashes().until(seconds(2)).and(nemesis::pauses()))), "");
}
