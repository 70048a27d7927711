//! The events of `tracing` and `log` in reports.

use super::{Add, assert_has, panic_of};
use netsplit::{prelude::*, service::*};

fn scenario(seed: u64, logs: bool, limit: u64) -> Simulation {
    let mut sim = Simulation::new(seed);
    let bank = Async::with_state(super::Counter::default(), move |node| {
        node.server(async move |Add| {
            let total = node.state(super::Counter::add);
            if logs {
                tracing::warn!(total, "charged");
            }
            assert!(total <= limit);
            total
        })
    });
    let bank = sim.add("bank", bank);
    let shop = Async::new(async move |node| {
        for order in 1..=2 {
            if logs {
                log::info!("order {order}");
            }
            _ = node.call(bank, Add).await;
        }
    });
    sim.add_client_running("shop", shop);
    sim
}

#[test]
fn the_report_and_the_viewer_have_the_events_up_to_a_panic() {
    let report = panic_of(|| netsplit::check(|seed| scenario(seed, true, 1)).run());
    let page = report.split_whitespace().find(|word| word.ends_with(".html")).expect("a page");
    let page = std::fs::read_to_string(page.trim_start_matches("file://")).unwrap();
    for line in ["INFO order 2", "WARN charged total=1", "WARN charged total=2"] {
        assert_has(&report, line);
        assert!(page.contains(line), "{line}");
    }
}

#[test]
fn events_do_not_change_the_digest() {
    let run = |logs| {
        let mut sim = scenario(1, logs, 2);
        let digest = sim.observe_digest();
        sim.run();
        assert_eq!(sim.story().contains("charged"), logs);
        sim.observer(digest).value()
    };
    assert_eq!(run(true), run(false));
}

#[test]
fn arguments_are_evaluated_without_observers_too() {
    let mut sim = Simulation::new(1);
    let counter = Async::with_state(super::Counter::default(), async |node| {
        tracing::trace!(total = node.state(super::Counter::add));
        log::trace!("{}", node.state(super::Counter::add));
    });
    let counter = sim.add("counter", counter);
    sim.detach_all();
    sim.run();
    assert_eq!(sim[counter].total, 2);
}
