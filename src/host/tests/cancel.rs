//! Cancellation lasts for the whole process, so its test has a binary of its own.
#![cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]

use netsplit::internal::experiment::{End, Experiment, Trial};
use netsplit::prelude::*;
use netsplit::simulation::time::Time;
use netsplit_host::internal::{cancel, checks};
use netsplit_host::{Host, Packet, consistent};
use netsplit_tests::skip;
use std::fs::{read_dir, read_to_string};

/// Runs a script that would take a day, and would then violate both checks.
fn run_until_cancelled(script: &str) {
    let scenario = |seed| {
        let mut sim = Simulation::<Packet>::new(seed);
        sim.add("node", Host::program("sh").args(["-c", script]).abort_endless_loops());
        sim.into()
    };
    let experiment = Experiment {
        scenario: Box::new(scenario),
        faults: Default::default(),
        properties: vec![checks::ends_with_status("node", 0)],
        promises: vec![consistent("register")],
        end: End::At(Time::ZERO + seconds(86_400)),
    };

    let run = experiment.run(&Trial::of(0), &mut |_| {}).expect("it can be set up");
    assert!(run.checks.iter().all(|check| !check.is_judged()), "{:?}", run.checks);
    // A loop that goes on until its limit on CPU time leaves a line.
    assert!(run.sim.world().each::<Host>().all(|host| host.lines().is_empty()));
}

/// Returns the CPU time of each child process, in hundredths of a second.
fn children() -> Vec<u64> {
    let ticks = |stat: String| {
        let fields: Vec<&str> = stat.rsplit(") ").next()?.split(' ').collect();
        let is_child = fields[1] == std::process::id().to_string();
        is_child.then(|| fields[11..13].iter().flat_map(|ticks| ticks.parse::<u64>()).sum())
    };
    let processes = read_dir("/proc").expect("it is mounted").flatten();
    processes.flat_map(|process| read_to_string(process.path().join("stat"))).filter_map(ticks).collect()
}

#[test]
fn cancelled_programs_stop_spinning_and_violate_nothing() {
    if skip::lacks_namespaces() {
        return;
    }
    let scripts = ["while :; do :; done", "while :; do echo > /dev/null; done"];

    std::thread::scope(|scope| {
        let runs = scripts.map(|script| scope.spawn(move || run_until_cancelled(script)));
        let all_spin = || children().into_iter().filter(|ticks| *ticks >= 5).count() == scripts.len();
        while !all_spin() && !runs.iter().any(|run| run.is_finished()) {
            std::thread::yield_now();
        }
        cancel();
    });
    run_until_cancelled(scripts[0]);

    assert!(children().is_empty());
}
