//! The measures of a plain command cannot flatter, and are the same on every path.

use crate::support::{empty_directory, netsplit_quoted};
use serde_json::Value as Json;
use std::fs;

fn json(line: &str) -> Json {
    // Tests run at once, and no two have the same command.
    let name = line.replace(|letter: char| !letter.is_alphanumeric(), "");
    netsplit_quoted(&empty_directory(&name), &format!("{line} --json")).json()
}

fn measures(line: &str) -> Json {
    json(&format!("plot {line}"))["rows"][0]["metrics"]["measures"].clone()
}

#[test]
fn a_request_that_timed_out_is_slower_than_all_others() {
    let line = "raft --fault 'crash replica-0 replica-1 at 3s for 2s' --seeds 6";
    let directory = empty_directory("timed-out");
    netsplit_quoted(&directory, &format!("plot {line} --vary replicas=3,5 --out out"))
        .assert_contains("over 1000");
    let figure = fs::read_to_string(directory.join("out/latency-against-replicas.svg")).expect("a figure");
    assert!(figure.contains("timed out") && !figure.contains("% available"));

    let measures = measures(line);
    assert_eq!(measures["p99_ms"]["is_over"], true);
    assert_eq!(measures["p99_ms"]["value"], 1000.0);
    assert!(measures["p50_ms"]["is_over"].is_null());

    let run = json("run raft --fault 'crash replica-0 replica-1 at 3s for 2s'");
    assert_eq!(run["metrics"]["latency"]["p99_is_over"], true);
    let row = &json(&format!("plot {line}"))["rows"][0]["metrics"];
    assert_eq!(row["latency"]["p99_is_over"], true);
    assert_eq!(row["latency_per_seed"]["p99_ms"]["is_over"], true);
}

/// An attempt is answered if neither of its messages is lost, so 19 % time out, and p81 divides both kinds.
#[test]
fn the_timeouts_have_the_ranks_that_theory_gives() {
    let line =
        "dynamo --set replicas=1 --loss 10% --set client.attempts=1 --plot 'y=[p78,p84]' --vary clients=3,4";
    let printed = netsplit_quoted(&empty_directory("ranks"), &format!("plot {line}")).text();
    assert_eq!(printed.matches("over 200").count(), 2, "{printed}");
}

#[test]
fn a_refused_request_has_no_latency() {
    let measures = measures("mm1 --set capacity=1 --set utilization=2 --seeds 2");
    assert!(measures["errors_share"]["value"].as_f64() > Some(0.5), "{measures}");
    assert!(measures["p99_ms"]["is_over"].is_null());
}

#[test]
fn a_queue_is_unavailable_while_its_consumers_are_down() {
    for model in ["queue", "kafka", "rabbitmq"] {
        let line = format!("{model} --fault 'pause consumer at 3s for 4s'");
        let pooled = measures(&format!("{line} --seeds 1..2"));
        let run = json(&format!("run {line} --seed 1"));

        let availability = pooled["availability"]["value"].as_f64().expect("a fraction");
        let of_run = run["metrics"]["availability"]["value"].as_f64().expect("a fraction");
        assert!(availability < 0.75 && (availability - of_run).abs() < 1e-6, "{model}: {availability}");
        assert!(pooled["p99_ms"]["value"].as_f64() > Some(3000.0), "{model}");
        assert!(pooled["confirmation_p99_ms"]["value"].as_f64() < Some(300.0), "{model}");
    }
}

#[test]
fn the_latency_of_a_queue_depends_neither_on_other_rows_nor_on_the_figure() {
    let first_row = |flags: &str| {
        let directory = empty_directory("queue");
        netsplit_quoted(&directory, &format!("plot queue --seeds 2 --duration 3s {flags} --out out"));
        let table = fs::read_to_string(directory.join("out/latency-against-loss.csv")).expect("a table");
        let row = table.lines().nth(1).expect("a row");
        row.split(',').nth(1).expect("a median").to_string()
    };
    let plain = first_row("--vary loss=10%,0%");
    assert_eq!(plain, first_row("--vary loss=10%,100%"));
    assert_eq!(plain, first_row("--vary loss=10%,0% --plot y=p50,name=latency-against-loss"));
}

#[test]
fn the_default_figures_of_a_store_include_stale_reads() {
    for line in ["plot dynamo --vary read_quorum=1,3", "plot raft --vary model=raft,dynamo", "plot dynamo"] {
        let directory = empty_directory("stale");
        netsplit_quoted(&directory, &format!("{line} --seeds 2 --duration 2s --out out")).assert_code(0);
        assert!(directory.join("out/stale-reads.svg").exists(), "{line}");
    }
}

/// Clients that hang in their timeouts would leave no transaction for the crash to block.
#[test]
fn loss_does_not_cure_the_blocking_of_two_phase_commit() {
    let line =
        "plot two_phase_commit_blocking --vary loss=0%,5%,20% --seeds 10 --plot 'y=max,of=time in doubt'";
    let directory = empty_directory("blocking");
    netsplit_quoted(&directory, &format!("{line},name=doubt --out out")).assert_code(0);
    let table = fs::read_to_string(directory.join("out/doubt.csv")).expect("a table");
    for row in table.lines().skip(1) {
        let longest: f64 = row.split(',').nth(1).and_then(|cell| cell.parse().ok()).expect("milliseconds");
        assert!(longest > 4000.0, "{row}");
    }
}
