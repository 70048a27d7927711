//! Reports and shrinking for a service with steady background traffic, whose bugs need few of its operations.

pub mod model;

use model::{Bug, all_are_charged, charged_at_most_once, outbox};
use netsplit::check::{Sweep, Violation};
use netsplit::internal::report::Document;
use netsplit::nemesis::{self, Nemesis};
use netsplit::prelude::*;

fn sweep(bug: Bug, relays: usize, seed: u64, faults: Nemesis) -> Sweep<'static> {
    netsplit::check(outbox(bug, relays))
        .seeds(seed..seed + 1)
        .search_states(0)
        .faults(faults.until(seconds(5)))
        .within(seconds(10))
        .always_of_each("an order is charged at most once", charged_at_most_once)
        .eventually_after_heal("every order is charged", all_are_charged)
}

fn usual_faults() -> Nemesis {
    nemesis::partitions().and(nemesis::crashes())
}

fn violation(sweep: &Sweep<'_>) -> Violation {
    sweep.report().violation.expect("it fails")
}

#[track_caller]
fn assert_has_row(story: &str, parts: &[&str]) {
    let rows = story.replace(&format!("\n{:20}", ""), "");
    assert!(rows.lines().any(|row| parts.iter().all(|part| row.contains(part))), "{parts:?} in\n{story}");
}

#[test]
fn a_crash_between_two_writes_shrinks_to_one_fault_and_one_operation() {
    for seed in [32, 58, 229] {
        let small = sweep(Bug::TwoWrites, 2, seed, usual_faults()).shrink(seed).expect("it fails");
        let (before, after) = (small.shrunk.before, small.shrunk.after);
        assert!(before.operations > 30 && (after.items(), after.operations) == (1, 1), "{small}");
        assert!(small.test.contains("check an order is charged at most once"), "{small}");
    }
}

#[test]
fn a_restart_shows_the_one_key_that_is_lost() {
    let Violation { how, scene, .. } = violation(&sweep(Bug::TwoWrites, 2, 32, usual_faults()));
    let order = how.split(' ').nth(1).expect("an order");
    assert_has_row(&scene.story, &[&format!("billing restarts  => lost {order} from keys")]);
}

#[test]
fn an_order_that_is_never_charged_is_followed() {
    let faults = usual_faults().and(nemesis::pauses()).and(nemesis::slow_links());
    let Violation { how, scene, .. } = violation(&sweep(Bug::StaleAnswer, 1, 414, faults));
    let order = how.split(' ').nth(1).expect("an order");
    assert_has_row(&scene.story, &["drops Publish {", &format!("order: {order} }}")]);
    assert_has_row(&scene.story, &["Published {", &format!("publishing: {order} -> None")]);
    assert_has_row(&scene.story, &[&format!("Mark {{ order: {order} }}")]);
}

#[test]
fn the_last_request_of_a_silent_node_is_shown_with_its_loss() {
    let Violation { scene, .. } = violation(&sweep(Bug::NoTimeout, 1, 0, nemesis::partitions()));
    assert_has_row(&scene.story, &["the partition drops Publish"]);
}

#[test]
fn a_report_fits_a_terminal_and_loses_no_text() {
    let sweep = sweep(Bug::TwoWrites, 2, 229, usual_faults());
    let whole = violation(&sweep);
    assert!(whole.to_string().lines().all(|line| line.len() < 300), "{whole}");
    let small = Violation { small: sweep.shrink(229), ..whole.clone() };
    for (report, width) in [(&whole, 80), (&small, 80), (&small, 132)] {
        let fitted = Document::from(report.to_string()).render(Some(width));
        assert!(fitted.lines().all(|line| line.chars().count() <= width), "{fitted}");
        let digits = |text: &str| text.matches(['5', '6', '7', '8', '9']).count();
        assert_eq!(digits(&fitted), digits(&report.to_string()), "{fitted}");
    }
}
