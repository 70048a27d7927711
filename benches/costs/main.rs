//! Measures single costs: a message as systems grow, the models, observers and checks, and the gain from a second
//! thread.
//!
//! `cargo bench --bench costs` prints one line for each measurement. Arguments select by name: `-- growth observers`.
//!
//! | name | line |
//! |---|---|
//! | `growth` | `growth NODES netsplit_ns floor_ns ratio`, for one message in steady state |
//! | `models` | `model NAME operations_per_second` |
//! | `observers` | `OBSERVER WORKLOAD ratio`: the time with the observer to the time without |
//! | `requests` | `requests ROWS seconds`: the command loads a request trace of three columns with dates |
//! | `threads` | `check two-threads ratio`: the time with one thread to the time with two |

// A benchmark measures wall-clock time.
#![allow(clippy::disallowed_types, clippy::disallowed_methods)]

#[allow(dead_code)]
#[path = "../ratio/floor.rs"]
mod floor;
mod models;
mod observers;
#[allow(dead_code)]
#[path = "../ratio/workloads.rs"]
mod workloads;

use std::path::Path;
use std::process::Command;
use std::time::Instant;

/// The number of measurements, of which the median counts.
const REPETITIONS: usize = 5;

/// Returns how long `run` takes, in seconds.
fn seconds_of(run: impl FnOnce()) -> f64 {
    let start = Instant::now();
    run();
    start.elapsed().as_secs_f64()
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

/// Returns the time of `run` to that of `base`, which runs just before and just after it.
fn ratio(base: impl Fn(), run: impl Fn()) -> f64 {
    let one = || {
        let before = seconds_of(&base);
        let measured = seconds_of(&run);
        2.0 * measured / (before + seconds_of(&base))
    };
    median((0..REPETITIONS).map(|_| one()).collect())
}

/// Returns the nanoseconds for one message in steady state: the difference between a run and one twice as long.
fn nanoseconds_per_message(run: impl Fn(u64), messages: u64) -> f64 {
    let once = seconds_of(|| run(messages));
    let twice = seconds_of(|| run(2 * messages));
    (twice - once).max(0.0) * 1e9 / messages as f64
}

/// Measures a message in systems of ten to a million nodes, with one message each.
fn growth() {
    for nodes in (1..=6).map(|power| 10u32.pow(power)) {
        let messages = u64::from(nodes).max(500_000);
        let (mut ours, mut floors) = (Vec::new(), Vec::new());
        // Runs with a million nodes are slow.
        for _ in 0..if nodes == 1_000_000 { 3 } else { REPETITIONS } {
            let of_floor = |messages| _ = floor::messages(nodes, 1, messages);
            let of_netsplit = |messages| _ = workloads::messages(nodes, 1, messages);
            floors.push(nanoseconds_per_message(of_floor, messages));
            ours.push(nanoseconds_per_message(of_netsplit, messages));
            floors.push(nanoseconds_per_message(of_floor, messages));
        }
        let (ours, floor) = (median(ours), median(floors));
        println!("growth {nodes} {ours:.0} {floor:.0} {:.3}", floor / ours);
    }
}

/// Measures `netsplit run` on long request traces. The run ends after ten requests, so loading takes all the time.
fn requests() {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let scenario = "model = 'balancing'\nduration = '10ms'\nchecks = []\nrequests = { times = 'trace.csv', column = 'time' }";
    std::fs::write(directory.join("trace.toml"), scenario).expect("the scenario can be written");
    for rows in [100_000, 1_000_000] {
        let mut csv = "time,in,out\n".to_string();
        for row in 0..rows {
            let (minute, second, millisecond) = (row / 60_000, row / 1_000 % 60, row % 1_000);
            csv += &format!("2026-01-01 10:{minute:02}:{second:02}.{millisecond:03},{row},7\n");
        }
        std::fs::write(directory.join("trace.csv"), csv).expect("the trace can be written");

        let mut command = Command::new(env!("CARGO_BIN_EXE_netsplit"));
        command.current_dir(directory).args(["run", "trace.toml"]);
        let mut run = || assert!(command.output().expect("the command starts").status.success());
        println!("requests {rows} {:.2}", median((0..REPETITIONS).map(|_| seconds_of(&mut run)).collect()));
    }
}

fn main() {
    // cargo passes --bench.
    let asked = Vec::from_iter(std::env::args().skip(1).filter(|word| !word.starts_with("--")));
    let is_asked = |name: &str| asked.is_empty() || asked.iter().any(|part| name.contains(&**part));
    if is_asked("growth") {
        growth();
    }
    if is_asked("models") {
        models::rates();
    }
    if is_asked("observers") {
        observers::costs();
    }
    if is_asked("requests") {
        requests();
    }
    if is_asked("threads") {
        observers::threads();
    }
}
