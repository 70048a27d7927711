//! Transactions that wait for locks.

use netsplit::internal::experiment::Trial;
use netsplit_models_commit::prelude::*;
use netsplit_scenario::internal::runner::{Observe, Runner};

/// Each model, with the message delays of a transaction from its client and back.
const MODELS: [(&str, f64); 3] =
    [("two-phase-commit", 6.0), ("three-phase-commit", 8.0), ("paxos-commit", 7.0)];

fn one_key(model: &'static str, clients: usize, lock_timeout: &str) -> Scenario {
    scenario(model)
        .set("keys", 1)
        .set("clients", clients)
        .set("lock_timeout", lock_timeout)
        .set("client.arrivals.closed", "0ms")
        .set("network.delay", "2ms")
        .set("storage.sync_latency", "0ms")
        .set("duration", "3s")
        .seeds(0..2)
}

#[test]
fn a_single_client_commits_at_the_rate_of_its_round_trips() {
    for (model, delays) in MODELS {
        let rate = one_key(model, 1, "50ms").measure().value(Measure::Throughput);
        assert!((rate * delays * 0.002 - 1.0).abs() < 0.02, "{model}: {rate}");
    }
}

#[test]
fn a_transaction_that_overtakes_the_last_decision_waits_for_it() {
    for (model, _) in MODELS {
        let aborted = |lock_timeout| {
            let test =
                one_key(model, 1, lock_timeout).set("network.delay_of.Decided.uniform", ["0ms", "20ms"]);
            test.measure().value(Measure::Errors)
        };
        assert!(aborted("0s") > 0.1, "{model}");
        assert_eq!(aborted("50ms"), 0.0, "{model}");
    }
}

/// A participant holds the lock for one round trip to the coordinator.
#[test]
fn waiting_clients_keep_the_key_busy() {
    let measured = one_key("two-phase-commit", 6, "80ms").set("start_at", "coordinator").measure();
    assert!((measured.value(Measure::Throughput) - 250.0).abs() < 2.0);
    assert_eq!(measured.value(Measure::Errors), 0.0);
}

/// The clients begin at different participants, so each takes the lock that the other needs.
#[test]
fn a_timeout_ends_a_deadlock() {
    for (model, _) in MODELS {
        let measured = one_key(model, 2, "50ms").set("warm_up", "0s").measure();
        assert!(measured.value(Measure::Errors) > 0.0, "{model}");
        assert!(measured.value(Measure::Throughput) > 10.0, "{model}");
    }
}

#[test]
#[should_panic(expected = "lock_timeout is 1s: expected at most vote_timeout, 100ms")]
fn a_wait_that_the_protocol_would_cut_short_is_refused() {
    one_key("two-phase-commit", 2, "1s").run();
}

/// Without waits, clients that run in step abort each other for ever. Some transactions are open at any time, but never the same.
#[test]
fn a_livelock_is_not_reported_as_transactions_that_never_end() {
    let test = one_key("paxos-commit", 3, "0s").set("duration", "1s").set("network.delay", "5ms");
    let test = test.set("storage.sync_latency", "1ms");
    let finished = Runner::from(test).run(&Trial::of(1), &Observe::METRICS).unwrap();
    assert!(finished.violation_of("transactions commit").is_some());
    assert!(finished.violation_of("every transaction ends").is_none());
}
