//! Protocols with injected bugs, as a user's tests with a default sweep. `run` counts the bugs that are found.
//!
//! `mutants PROTOCOL` lists the bugs. `mutants PROTOCOL BUG SEED` sweeps 100 seeds from that one on. The bug `none` is the correct
//! protocol, and a last argument `--no-shrink` skips shrinking. `mutants PROTOCOL BUG --check` reads the report of such a sweep from
//! stdin, and fails unless it shows the faulty step.

mod bugs;
mod commit;
#[path = "../../tests/faulty_step/mod.rs"]
mod faulty_step;
mod isr;
mod paxos;
mod percolator;
mod raft;

use faulty_step::Events;
use netsplit::check::Sweep;
use netsplit::check::shrink::Case;
use netsplit::prelude::*;
use netsplit::simulation::Engine;
use netsplit::simulation::time::Time;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::exit;
use std::sync::atomic::Ordering::Relaxed;

type Cluster = fn(u64) -> Engine;

fn main() {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    let protocol = arguments.first().map(String::as_str);
    let (names, sweep, cluster): (&[&str], fn() -> Sweep<'static>, Cluster) = match protocol {
        Some("raft") => (raft::BUGS, raft::sweep, raft::engine),
        Some("commit") => (commit::BUGS, commit::sweep, commit::engine),
        Some("paxos") => (paxos::BUGS, paxos::sweep, paxos::engine),
        Some("percolator") => (percolator::BUGS, percolator::sweep, percolator::engine),
        Some("isr") => (isr::BUGS, isr::sweep, isr::engine),
        _ => return eprintln!("run benches/mutants/run"),
    };
    let [_, bug, first, flags @ ..] = &arguments[..] else { return println!("{}", names.join("\n")) };

    if bug != "none" {
        let index = names.iter().position(|name| name == bug).expect("a bug of this protocol");
        bugs::INJECTED.store(index, Relaxed);
    }

    if first == "--check" {
        let report = std::io::read_to_string(std::io::stdin()).expect("a report");
        if let Err(flaw) = check_report(cluster, &report) {
            println!("{flaw}");
            exit(1);
        }
        return;
    }

    let first: u64 = first.parse().expect("a seed");
    let mut sweep = sweep().faults(netsplit::nemesis::all()).seeds(first..first + 100).threads(1);
    if flags == ["--no-shrink"] {
        sweep = sweep.shrink_runs(0);
    }
    sweep.run();
}

fn check_report(cluster: Cluster, report: &str) -> Result<(), String> {
    let (_, line) = report.rsplit_once("NETSPLIT_CASE='").ok_or("no replay line")?;
    let items = line.split('\'').next().unwrap_or_default().split("; ");
    let items = items.filter(|item| !item.starts_with("duration ") && !item.starts_with("check "));
    let case: Case = Vec::from_iter(items).join("\n").parse().expect("a case");

    let faulty = events(cluster, &case);
    bugs::INJECTED.store(bugs::NONE, Relaxed);
    let correct = events(cluster, &case);
    faulty.faulty_step(&correct).ok_or("the runs do not differ")?.check(report)
}

fn events(cluster: Cluster, case: &Case) -> Events {
    let mut sim = cluster(case.seed);
    case.apply(&mut sim).expect("a case of this protocol");
    let events = sim.observe(Events::default());

    // The faults of a sweep end after ten seconds. Some bugs end in a panic.
    let last = case.faults.iter().map(|interval| interval.until.unwrap_or(interval.at)).max();
    let length = seconds(12).max(last.map_or(seconds(0), |last| last.since(Time::ZERO) + seconds(2)));
    _ = catch_unwind(AssertUnwindSafe(|| sim.run_for(length)));
    sim.observer(events).clone()
}
