//! Runs that need more memory than they can get.

use crate::support::{Capture, empty_directory, shell};
use std::process::Command;

fn within(megabytes: u64, name: &str, line: &str) -> Command {
    shell(&empty_directory(name), &format!("ulimit -v {} && exec $0 {line}", megabytes * 1_000_000 / 1024))
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn nodes_that_cannot_start_are_refused() {
    for (line, problem) in [
        ("run dynamo --set clients=1000000", "clients is 1000000, which needs over "),
        ("run queue --set producers=900000", "producers is 900000, which needs over "),
        ("plot 2pc --vary clients=1,1000000", "clients is 1000000, which needs over "),
    ] {
        let output = within(600, "nodes", line).capture();
        output.assert_code(2).assert_contains(problem).assert_contains("the limit is 600 MB");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn large_values_that_fit_are_accepted() {
    // So many open loops would overload the replicas, and their backlog would not fit.
    for line in [
        "run dynamo --set clients=70000 --set client.arrivals.closed=10ms --duration 1us",
        "run 2pc --set keys=1000000000 --duration 1s",
    ] {
        within(600, "fits", line).capture().assert_code(0);
    }
}

#[test]
fn operations_that_cannot_fit_are_refused() {
    let output = within(600, "operations", "run mm1 --duration 200000s").capture();
    output.assert_code(2).assert_contains("10 million operations, which need over 1.0 GB");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_command_whose_memory_runs_out_ends_with_an_error() {
    let line = "plot mm1 --seeds 1 --jobs 1 --set utilization=8000%";
    let output = within(1_500, "growth", line).capture();
    output.assert_code(2).assert_contains("out of memory").assert_contains("the limit is 1.5 GB");
}
