//! Tests of the command, run like users run it.

mod availability;
mod clients;
mod command;
mod course;
mod default_client;
mod default_figures;
mod events;
mod examples;
mod explore;
mod exports;
mod failures;
mod faults;
mod figures;
mod file_names;
mod first_steps;
mod flags;
mod gallery;
mod grader;
mod guidance;
mod history_command;
mod inert;
mod inputs;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod junit;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod kept_inputs;
mod kept_results;
mod keys;
mod lab;
mod labels;
mod lazy_nodes;
#[cfg(target_os = "linux")]
mod main_measures;
mod measures;
mod memory;
mod neighbours;
mod outcomes;
mod outputs;
mod own_files;
mod parts;
mod placed_faults;
mod platforms;
mod plot;
mod printed_faults;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod programs;
mod recorded_failures;
mod reference;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod refusals;
mod released;
mod replay;
mod roles;
mod same_findings;
mod same_in_rust;
mod settling;
mod shipped;
mod slides;
mod space_time;
mod stored;
#[path = "../support/mod.rs"]
mod support;
mod sweep;
mod tables;
mod tallies;
mod time_scales;
mod timers;
mod tolerated;
mod true_figures;
mod variables;
mod verdicts;

use netsplit_tests::skip;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

/// Returns the scenarios of all families of models, and their tables.
fn scenario_files() -> Vec<PathBuf> {
    let families = fs::read_dir(env!("CARGO_MANIFEST_DIR")).expect("the families");
    let folders = families.map(|family| family.expect("a readable folder").path().join("scenarios"));
    let files = folders.filter_map(|folder| fs::read_dir(folder).ok()).flatten();
    files.map(|file| file.expect("a readable folder").path()).collect()
}

/// Waits until a command has got so far, but at most a minute or two.
fn wait_until(holds: impl Fn() -> bool) {
    let is_asleep = || Command::new("sleep").arg("0.01").status().is_ok();
    assert!((0..6_000).any(|_| holds() || !is_asleep()), "the command has not got so far");
}
