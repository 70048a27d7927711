//! Warnings, outages and keys that vary together, through the command. `models/tests/theory` has the closed forms.

use crate::support::{netsplit, netsplit_line};
use serde_json::{Value as Json, json};
use std::path::Path;

/// Returns the rows of a sweep, or its error.
fn sweep(arguments: &str) -> Result<Vec<Json>, String> {
    let flags = "--json --search-states=0 --set=plots=[] --set=checks=[]";
    let output = netsplit_line(Path::new("."), &format!("sweep {flags} {arguments}"));
    let summary: Json = serde_json::from_str(&output.stdout).map_err(|_| output.stderr)?;
    Ok(summary["rows"].as_array().expect("rows").clone())
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn only_a_growing_backlog_is_an_overload_and_a_period_is_no_bias() {
    for (arguments, expected) in [
        // The server's queue grows, although each client gives up.
        ("calls_retry_storm --seeds 0..2 --set overload=false --set max_attempts=4", json!(["overload"])),
        ("calls_retry_storm --seeds 0..2 --set overload=false --set max_attempts=1", json!([])),
        // Each message is confirmed at once, and waits for a consumer.
        (
            "queue_latency --seeds 0..2 --set confirm=accepted --set arrivals.exponential=30ms",
            json!(["overload"]),
        ),
        ("paxos_ballot --seeds 0..1 --set warm_up=40ms", json!(["only-warm-up"])),
        // It has no consumers.
        ("kafka_acks --seeds 0..1", json!([])),
        ("streams_late --seeds 1000..1010 --set watermark_delay=0s --set warm_up=10s", json!([])),
    ] {
        assert_eq!(sweep(arguments).expect(arguments)[0]["warnings"], expected, "{arguments}");
    }
}

#[test]
fn an_outage_lasts_until_answers_are_in_time_again() {
    // The consumer is down for 10 s. Then 400 messages shrink by 43 a second, to the 83 that it can process within the deadline.
    for (arguments, expected) in
        [("queue_outage --seeds 1000..1001", 17_400.0), ("two_phase_commit_blocking --seeds 3..4", 4_000.0)]
    {
        let outage =
            sweep(arguments).expect(arguments)[0]["metrics"]["measures"]["longest_outage_ms"]["value"]
                .as_f64();
        assert!(
            outage.is_some_and(|outage| (0.9..1.2).contains(&(outage / expected))),
            "{arguments}: {outage:?}"
        );
    }
}

#[test]
fn the_outage_of_paxos_ends_with_the_decision() {
    for (down, duration, proposers) in [(1_500, "10s", 2), (1_500, "60s", 1), (4_000, "10s", 3)] {
        let fault = format!("--fault=crash acceptor-0 acceptor-1 at 0s for {down}ms");
        let proposers = format!("--set=proposers={proposers}");
        let flags = ["paxos", "--json", "--duration", duration, &fault, &proposers];
        let run = netsplit(Path::new("."), &[&["run"], &flags[..]].concat()).json();
        let swept =
            netsplit(Path::new("."), &[&["sweep", "--seeds=1..2", "--search-states=0"], &flags[..]].concat());

        let outage = &run["metrics"]["availability"]["longest_outage_ms"];
        assert_eq!(*outage, run["metrics"]["latency"]["max_ms"]);
        let of_sweep = &swept.json()["rows"][0]["metrics"]["measures"]["longest_outage_ms"]["value"];
        for outage in [outage, of_sweep] {
            let after_repair = outage.as_f64().expect("an outage") - f64::from(down);
            assert!((0.0..1_000.0).contains(&after_repair), "{flags:?}: {outage}");
        }
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn keys_vary_together_and_mistakes_are_named() {
    let varied = "store_partition --seeds 0..1 --set no_faults=true --set duration=1s --vary replicas=3,4,5 --vary read_quorum=2,3,3 --vary clients=1,2";
    let rows = sweep(&format!("{varied} --together replicas,read_quorum")).expect("a sweep");
    assert_eq!(rows.len(), 6);
    assert_eq!(rows[3]["settings"], json!({"replicas": "4", "read_quorum": "3", "clients": "2"}));

    for (flags, cause) in [
        ("--together replicas,clients", "replicas has 3 values, but clients has 2"),
        ("--together replicas,read_qorum", "did you mean \"read_quorum\""),
        ("--together replicas", "two or more keys"),
        ("--together replicas,replicas", "named twice"),
        ("--together replicas,read_quorum --vary write_quorum=3,3", "the value 3 is given twice"),
        ("--together replicas,read_quorum --set warm_up=1s", "less than the duration"),
    ] {
        let error = sweep(&format!("{varied} {flags}")).expect_err(flags);
        assert!(error.contains(cause), "{flags}: {error}");
    }
}
