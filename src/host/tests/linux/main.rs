//! Compares the simulated kernel with Linux. Each case is C code that must print the same natively and as a node.
//!
//! ```text
//! cargo test --release -p netsplit-host --test linux pipes                          # one family
//! NETSPLIT_CASE=fifo cargo test --release -p netsplit-host --test linux pipes       # one case
//! NETSPLIT_SEEDS=0..1000 cargo test --release -p netsplit-host --test linux random  # other seeds
//! ```
//!
//! `NETSPLIT_NATIVE=N` compares N more native runs with the first one instead, to find flaky cases.
//! `common.h` explains how to write a case.
#![cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]

mod diff;
mod run;

use netsplit_tests::sized;
use netsplit_tests::skip;
use run::{Case, Native};
use std::env;
use std::ops::Range;
use std::path::Path;
use std::process::Command;
use std::sync::Mutex;
use std::thread;

/// The cases of a family that run at once. Native runs mostly wait.
const WORKERS: usize = 4;
const SEEDS: u64 = 50;

macro_rules! families {
    ($($family:ident),* $(,)?) => {$(
        #[test]
        fn $family() {
            let program = run::compile(stringify!($family));
            compare_all(&program, &selected_cases(&program), diff::all);
        }
    )*};
}

families!(
    descriptors,
    files,
    futexes,
    inotify,
    interfaces,
    network,
    pipes,
    polling,
    processes,
    signals,
    tcp,
    tcp_timing,
    timers,
    transfers,
    udp,
    unix,
);

#[test]
fn random_calls() {
    let seeds: Vec<String> = seeds().map(|seed| seed.to_string()).collect();
    // After the first difference, the two runs make different calls.
    compare_all(&run::compile("random_calls"), &seeds, diff::first);
}

fn seeds() -> Range<u64> {
    let Ok(text) = env::var("NETSPLIT_SEEDS") else { return 0..sized(4, SEEDS) };
    let number = |part: &str| {
        part.parse::<u64>()
            .unwrap_or_else(|_| panic!("NETSPLIT_SEEDS={text}: expected a seed or a range such as 0..50"))
    };
    match text.split_once("..") {
        Some((start, end)) => number(start)..number(end),
        None => number(&text)..number(&text) + 1,
    }
}

fn selected_cases(program: &Path) -> Vec<String> {
    let list = Command::new(program).arg("--list").output().expect("the program lists its cases");
    let all: Vec<String> = String::from_utf8_lossy(&list.stdout).lines().map(String::from).collect();
    match env::var("NETSPLIT_CASE") {
        Ok(name) if all.contains(&name) => vec![name],
        Ok(name) => panic!("NETSPLIT_CASE={name}: no such case in this family; it has {}", all.join(", ")),
        Err(_) => all,
    }
}

/// Runs the cases, and panics with a report of all that differ.
fn compare_all(program: &Path, names: &[String], diff: diff::Format) {
    if skip::lacks_namespaces() {
        return;
    }
    assert!(!names.is_empty(), "no cases to run");
    let queue = Mutex::new(names.iter().enumerate());
    let next = || queue.lock().expect("no worker panics with the lock").next();
    let work = || {
        let failure = |(index, name): (usize, &String)| {
            compare(&Case { program, name }, diff).err().map(|report| (index, report))
        };
        std::iter::from_fn(next).filter_map(failure).collect::<Vec<_>>()
    };
    let mut failures: Vec<_> = thread::scope(|scope| {
        let workers: Vec<_> = (0..WORKERS).map(|_| scope.spawn(work)).collect();
        workers.into_iter().flat_map(|worker| worker.join().expect("the worker finishes")).collect()
    });
    failures.sort();
    for (index, report) in &failures {
        println!("=== {} (- Linux, + node)\n{report}", names[*index]);
    }
    let failed: Vec<&str> = failures.iter().map(|(index, _)| names[*index].as_str()).collect();
    assert!(failed.is_empty(), "{} of {} cases differ: {}", failed.len(), names.len(), failed.join(", "));
}

fn compare(case: &Case, diff: diff::Format) -> Result<(), String> {
    let expected = match case.run_natively()? {
        Native::Printed(lines) => lines,
        Native::Unsupported(reason) if env::var_os("CI").is_some() => return Err(reason),
        Native::Unsupported(reason) => {
            skip::announce(&format!("{}: {reason}", case.name));
            return Ok(());
        }
    };
    let check = |actual: Vec<String>| if actual == expected { Ok(()) } else { Err(diff(&expected, &actual)) };
    let Ok(runs) = env::var("NETSPLIT_NATIVE") else { return check(case.run_as_nodes()) };
    (0..runs.parse::<u32>().expect("NETSPLIT_NATIVE is a number")).try_for_each(|_| {
        match case.run_natively()? {
            Native::Printed(lines) => check(lines),
            Native::Unsupported(reason) => Err(reason),
        }
    })
}
