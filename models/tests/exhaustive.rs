//! Exhaustive search finds the known bugs of the zoo, and the simulation reproduces each path.
//! `cargo test --release -p netsplit-models --test exhaustive -- --nocapture` prints a table of states and times.

use netsplit_command::KnownBug;
use netsplit_command::internal::{Looked, look_for};
use netsplit_models::zoo::KNOWN_BUGS;

/// Returns true if exhaustive search does not apply: the model reads clocks, or the check is not about a single state.
fn is_beyond(error: &str) -> bool {
    error.contains("exhaustive search does not apply") || error.contains("left out: ")
}

/// Returns the bugs that exhaustive search finds, as `reports/studies/zoo.md` lists them.
fn listed() -> Vec<&'static str> {
    let rows =
        include_str!("../../reports/figures/zoo/table.md").lines().map(|row| row.split('|').map(str::trim));
    rows.filter_map(|mut cells| {
        let (bug, steps) = (cells.nth(1)?, cells.nth(7)?);
        steps.parse::<u32>().ok().map(|_| bug)
    })
    .collect()
}

#[test]
#[ignore = "visits millions of states; `.ci/long protocols` runs it"]
fn exhaustive_search_finds_every_known_bug_that_is_a_state_without_clocks() {
    println!("| bug | bounds | steps | states | ms |\n|---|---|--:|--:|--:|");
    let (mut found, mut only_untimed, mut missed) = (Vec::new(), Vec::new(), Vec::new());
    for bug in KNOWN_BUGS {
        let KnownBug { name, search: flags, .. } = bug;
        match look_for(&netsplit_models::all(), bug, flags) {
            Ok(Looked { steps: Some(steps), distinct, took, in_time, .. }) => {
                println!("| {name} | {flags} | {steps} | {distinct} | {} |", took.as_millis());
                found.push(*name);
                only_untimed.extend((!in_time).then_some(*name));
                continue;
            }
            // Too deep for the bounds.
            Ok(Looked { bounded: true, .. }) => {}
            Ok(_) => missed.push(*name),
            Err(error) => assert!(is_beyond(&error), "{name}: {error}"),
        }
        println!("| {name} | {flags} | | | |");
    }
    // The mistakes of `lease` and `arq` are about time: the search finds others first, which no timed run shows. For NATS and HTTP, the
    // search leaves out most timers of TCP, which fire in a timed run. Snapshots fail in an order of messages on one link that no constant
    // delay gives. Writers of a text need the same time for a letter, but not in the shortest path.
    let expected = [
        "editing_uses_fractions",
        "nats_subscribes_again",
        "lease_keeps_leading",
        "http_keeps_connection",
        "arq_wide_window",
        "chandy_lamport_unordered_links",
    ];
    assert_eq!(only_untimed, expected);
    assert_eq!(missed, [""; 0]);
    assert_eq!(found, listed());
}

/// The same searches without the injected bugs. Large ones end at the limit on states.
#[test]
#[ignore = "visits millions of states; `.ci/long protocols` runs it"]
fn exhaustive_search_finds_nothing_in_the_correct_models() {
    // A line of `arq` keeps the order of its frames, nodes of `bully` answer in time, and a lease ends in time. The search
    // knows no such limits.
    let assumes_more = ["arq_wide_window", "bully_skips_halt", "lease_keeps_leading"];
    let mut violated = Vec::new();
    for bug in KNOWN_BUGS.iter().filter(|bug| !assumes_more.contains(&bug.name)) {
        let KnownBug { name, search, correct, .. } = bug;
        let limit = if search.contains("--max-states") { "" } else { "--max-states 50000" };
        let flags = format!("{search} --set {correct} {limit}");
        match look_for(&netsplit_models::all(), bug, &flags) {
            Ok(Looked { steps, .. }) => violated.extend(steps.map(|steps| (name, steps))),
            Err(error) => assert!(is_beyond(&error) || *name == "store_clock_skew", "{name}: {error}"),
        }
    }
    assert_eq!(violated, []);
}

#[test]
fn a_flag_that_there_is_not_is_an_error() {
    let error =
        look_for(&netsplit_models::all(), &KNOWN_BUGS[0], "--carrier-pigeons 3").expect_err("no flag");
    assert!(error.contains("--carrier-pigeons"), "{error}");
}
