//! The growth curve in `reports/figures`. The figure is drawn from measurements in a file next to it. To update it:
//! `NETSPLIT_REGENERATE=1 cargo test --release --test growth`.

use netsplit::plot::{self, Figure};
use netsplit::simulation::time::Duration;
use netsplit_tests::root;
use std::fs;
use std::path::PathBuf;

fn beside(name: &str) -> PathBuf {
    root().join("reports/figures").join(name)
}

/// Draws a figure from lines of `nodes,netsplit_ns,floor_ns`.
fn figure(csv: &str) -> Figure {
    let cell = |cell: &str| cell.parse().expect("a number");
    let rows: Vec<Vec<u64>> = csv.lines().skip(1).map(|row| row.split(',').map(cell).collect()).collect();
    let column = |place: usize| rows.iter().map(|row| Duration::from_nanos(row[place])).collect();
    let nodes: Vec<u64> = rows.iter().map(|row| row[0]).collect();
    let lines = [("netsplit", column(1)), ("floor", column(2))];
    let title = "What a message costs as systems grow, one message in flight for each node";
    plot::spans(title, ("nodes", &nodes), "time per message", &lines).expect("a figure")
}

#[test]
fn the_growth_curve_is_drawn_from_the_numbers_beside_it() {
    let csv = fs::read_to_string(beside("growth.csv")).expect("the numbers");
    let Figure { svg, csv: shown, .. } = figure(&csv);
    assert_eq!(shown, csv);
    if std::env::var_os("NETSPLIT_REGENERATE").is_some() {
        fs::write(beside("growth.svg"), &svg).expect("the figure can be written");
    }
    let kept = fs::read_to_string(beside("growth.svg")).unwrap_or_default();
    assert!(kept == svg, "reports/figures/growth.svg is out of date: NETSPLIT_REGENERATE=1 draws it anew");
}
