//! Counts how often bands hold the true value, and how often sweeps warn.

use crate::forms::{Case, FORMS, Sampler, busy_server, paxos_delays, paxos_loss};
use crate::sweep::{Row, Sweep};

const SWEEPS: u64 = 200;

/// Returns the results of sweeps with disjoint seeds.
fn sweeps(name: &str, case: &Case, seeds: u64) -> Vec<Row> {
    let sweep = Sweep::new(&format!("bands of {name} {seeds}"), std::slice::from_ref(case));
    let row = |seeds| {
        // Only CSV has pooled gauges.
        if case.figure.starts_with("gauge") { sweep.csv(seeds).remove(0) } else { sweep.json(seeds) }
    };
    (0..SWEEPS).map(|index| row(index * seeds..(index + 1) * seeds)).collect()
}

fn percent(rows: &[Row], condition: impl Fn(&Row) -> bool) -> f64 {
    100.0 * rows.iter().filter(|row| condition(row)).count() as f64 / rows.len() as f64
}

/// Prints a table of coverage, and returns whether bands hold often enough, with few false warnings.
fn covers(name: &str, case: &Case, seeds: u64) -> bool {
    let rows = sweeps(name, case, seeds);
    let warns = |row: &Row| row.warns_of("overload") || row.warns_of("not-settled");
    let warned = percent(&rows, warns);

    let mut passes = warned <= 5.0 || !case.is_steady;
    let mut table =
        format!("  {:24}{:>10}{:>9}{:>11}{:>9}\n", "measure", "truth", "held", "or warned", "open");
    for truth in &case.truths {
        let (column, value) = (truth.column, truth.value);
        let held = percent(&rows, |row| row.estimate(column).holds(value));
        let either = percent(&rows, |row| row.estimate(column).holds(value) || warns(row));
        let open = percent(&rows, |row| row.estimate(column).high.is_infinite());
        table += &format!("  {column:24}{value:10.3}{held:7.1} %{either:9.1} %{open:7.1} %\n");
        passes &= either >= 90.0;
    }

    println!("{name}, {seeds} seeds: {warned} % warned{}\n{table}", if passes { "" } else { "; FAILED" });
    passes
}

#[test]
#[ignore = "takes minutes; `.ci/long bands` runs it"]
fn all_forms_with_few_seeds() {
    let passes = FORMS.map(|(name, _, form)| covers(name, &form(&mut Sampler(2)), 8));
    assert!(!passes.contains(&false));
}

#[test]
#[ignore = "takes minutes; `.ci/long bands` runs it"]
fn one_operation_per_run_with_many_seeds() {
    let loss = covers("Paxos, loss", &paxos_loss(&mut Sampler(2)), 100);
    let delays = covers("Paxos, delays", &paxos_delays(&mut Sampler(2)), 100);
    assert!(loss && delays);
}

#[test]
#[ignore = "takes minutes; `.ci/long bands` runs it"]
fn high_load_with_a_warm_up() {
    let case = busy_server(0.9, 10);
    assert_eq!([8, 100].map(|seeds| covers("90 % load, warm-up", &case, seeds)), [true; 2]);
}

#[test]
#[ignore = "takes minutes; `.ci/long bands` runs it"]
fn high_load_without_a_warm_up() {
    let case = busy_server(0.9, 0);
    assert_eq!([8, 100].map(|seeds| covers("90 % load, no warm-up", &case, seeds)), [true; 2]);
}

#[test]
#[ignore = "takes minutes; `.ci/long bands` runs it"]
fn overload_warns() {
    let rows = sweeps("overload", &busy_server(1.11, 10), 8);
    let warned = percent(&rows, |row| row.warns_of("overload"));
    println!("111 % load, 8 seeds: {warned} % warned of overload\n");
    assert!(warned >= 95.0);
}
