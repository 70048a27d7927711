//! Presumed nothing, abort and commit (Mohan, Lindsay and Obermarck, 1986).

use netsplit::internal::experiment::Trial;
use netsplit::observe::metrics::Metrics;
use netsplit_models_commit::prelude::*;
use netsplit_scenario::internal::runner::{Observe, Runner};

const VARIANTS: [&str; 3] = ["presumed_nothing", "presumed_abort", "presumed_commit"];

fn one_transaction(variant: &str, participants: u64) -> Scenario {
    scenario(TwoPhaseCommit)
        .set("variant", variant)
        .set("participants", participants)
        .set("start_at", "coordinator")
        .set("clients", 1)
        .set("operations", 1)
        .set("think_time", "50ms")
        .set("network.delay", "10ms")
        .set("storage.sync_latency", "3ms")
}

/// Returns the first run in which so many participants refuse.
fn with_refusals(test: Scenario, refusals: u64) -> Metrics {
    let runner = Runner::from(test.set("refusal_percent", 20 * refusals));
    let mut runs = (0..100).map(|seed| runner.run(&Trial::of(seed), &Observe::METRICS).unwrap().metrics);
    runs.find(|run| run.sent_by_kind().get("Refused").unwrap_or(&0) == &refusals).unwrap()
}

#[test]
fn messages_and_forced_writes_are_as_published() {
    for n in 1..=5 {
        let costs = |refusals| {
            VARIANTS
                .map(|variant| with_refusals(one_transaction(variant, n), refusals))
                .map(|run| (run.sent(), run.syncs()))
        };
        assert_eq!(costs(0), [(4 * n, 2 * n + 1), (4 * n, 2 * n + 1), (3 * n, n + 2)]);
        assert_eq!(costs(1), [(4 * n - 2, 2 * n), (3 * n - 1, n), (4 * n - 2, 2 * n)]);
    }
}

#[test]
fn presumed_commit_waits_for_a_third_forced_write() {
    let latency = |variant| with_refusals(one_transaction(variant, 3), 0).operations()[0].latency().unwrap();
    assert_eq!(VARIANTS.map(latency), [46, 46, 49].map(milliseconds));
}

#[test]
fn a_restarted_coordinator_repeats_only_decisions_without_an_end_record() {
    let decisions =
        |fault| with_refusals(one_transaction("presumed_abort", 2).fault(fault), 0).sent_by_kind()["Decided"];
    // The decision is sent at 86 ms, and acknowledged at 109 ms.
    assert_eq!(decisions("kill coordinator at 100ms for 50ms"), 4);
    assert_eq!(decisions("kill coordinator at 200ms for 50ms"), 2);
}
