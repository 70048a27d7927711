//! Helpers that several crates use.

use netsplit::prelude::*;
use netsplit::process::foreign::{Foreign, Replayed};
use netsplit::simulation::time::Time;
use std::sync::LazyLock;
use std::time::Instant;
use std::{fs, hint, thread};

/// Returns a moment for a crate that compares moments, and never reads a clock.
pub fn instant(now: Time) -> Instant {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    *START + (now - Time::ZERO)
}

/// Returns whether two logs have the same entry at the last place that both have. Properties ask after every event, so earlier
/// entries were compared when they were the last.
pub fn agree<T: PartialEq>(one: &[T], other: &[T]) -> bool {
    let both = one.len().min(other.len());
    one[..both].last() == other[..both].last()
}

/// Returns how many times as long a run takes as its nodes alone, which handle the same events again.
pub fn overhead<F: Foreign>(cluster: fn(u64) -> Simulation<F::Message>) -> f64 {
    let (mut whole, mut nodes) = (u64::MAX, u64::MAX);
    // Other programs can only slow both down, so the shortest of several runs counts.
    for _ in 0..20 {
        let started = processor_time();
        let mut sim = cluster(0);
        // As in a sweep.
        sim.detach_all();
        sim.run_for(seconds(10));
        let ran = processor_time();
        // A clone of a node handles all its events.
        sim.world().each::<Replayed<F>>().for_each(|node| drop(hint::black_box(node.clone())));
        whole = whole.min(ran - started);
        nodes = nodes.min(processor_time() - ran);
    }
    whole as f64 / nodes as f64
}

/// Returns for how many nanoseconds this thread has run, or zero if the system is not Linux.
fn processor_time() -> u64 {
    // Linux updates the number when the thread yields.
    thread::yield_now();
    let times = fs::read_to_string("/proc/thread-self/schedstat").unwrap_or_default();
    times.split(' ').next().and_then(|time| time.parse().ok()).unwrap_or(0)
}
