//! The runs that a sweep of programs saves.

use super::{Place, expect};
use crate::support::{Capture, command};
use std::fs;

/// Sweeps a node that prints a word, and returns the exit status and the number of its starts.
fn starts(place: &Place, word: &str, flags: &str) -> (Option<i32>, usize) {
    let node = format!("[nodes.app]\ncommand = ['sh', '-c', 'echo {word}']\nnever_prints = 'BUG'\n");
    place.write("s.toml", &format!("duration = '8s'\n{node}[nemesis]\nkinds = ['pauses']\n"));

    let mut sweep = command(&place.0, &["sweep", "s.toml", "--jobs", "1"]);
    let output = sweep.env("NETSPLIT_CALLS", "calls").args(flags.split(' ')).capture();
    (output.status.code(), fs::read_dir(place.0.join("calls")).expect("logs").count())
}

#[test]
fn a_failure_is_found_confirmed_and_exported_with_one_start_each() {
    let Some(place) = Place::new("starts-of-failure") else { return };
    assert_eq!(starts(&place, "BUG", "--fail-fast --out out"), (Some(1), 3));
}

#[test]
fn each_seed_runs_once_beside_the_profile() {
    let Some(place) = Place::new("starts-of-seeds") else { return };
    assert_eq!(starts(&place, "fine", "--seeds 0..3").1, 4);
}

#[test]
fn shrinking_moves_no_fault_into_the_start_up() {
    let Some(place) = Place::new("shrinks-after-start-up") else { return };
    let script = "[ -e lock ] && echo BUG; : > lock; sleep 1.5; echo up; exec sleep 99";
    let node = format!("command = ['sh', '-c', '{script}']\nready.prints = 'up'\nnever_prints = 'BUG'");
    let fault = "at = '5s'\nfor = '1s'\nkill = 'app'";
    place.write("s.toml", &format!("duration = '9s'\n[nodes.app]\n{node}\n[[faults]]\n{fault}"));
    expect(place.netsplit("run s.toml"), 1, "kill app at 2s until 3s");
}

#[test]
fn shrinking_keeps_the_error_with_which_a_program_ends() {
    let Some(place) = Place::new("shrinks-to-same-error") else { return };
    let script = "[ -e lock ] && echo stale lock >&2 && exit 1; : > lock; sleep 6; echo no work >&2; exit 1";
    let fault = "at = '5s'\nfor = '500ms'\nkill = 'app'";
    let node = format!("command = ['sh', '-c', '{script}']");
    place.write("s.toml", &format!("duration = '9s'\n[nodes.app]\n{node}\n[[faults]]\n{fault}"));
    expect(place.netsplit("run s.toml"), 1, "shrunk to 1 fault");
}

#[test]
fn a_program_that_does_not_repeat_is_shrunk_with_a_warning() {
    let Some(place) = Place::new("shrinks-unrepeatable") else { return };
    let warns = |bytes: &str| {
        let script = format!("import os; print('BUG', list({bytes}))");
        let node = format!("command = ['python3', '-Sc', {script:?}]\nnever_prints = 'BUG'");
        place.write("s.toml", &format!("duration = '1s'\n[nodes.app]\n{node}"));
        let result = place.netsplit("run s.toml");
        expect(result.clone(), 1, "shrunk to no faults");
        result.1.contains("a program differs between runs")
    };

    assert!(warns("os.pread(os.open('/dev/urandom', 0), 8, 0)"), "`pread` is not simulated");
    assert!(!warns("os.urandom(8)"));
}
