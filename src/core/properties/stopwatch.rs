//! Notices a check that makes a large run slow, and prints a hint. No verdict depends on it.

#![allow(clippy::disallowed_types, reason = "a check is slow in real time")]

use super::property::Property;
use crate::base::warning::say_uncaptured;
use crate::world::World;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// A run with so many nodes is large. One of so many evaluations is timed.
const MANY: u32 = 1_024;
/// A check gets its hint when it has slowed runs for this long.
const NOTICEABLE: Duration = Duration::from_secs(1);

/// Times the evaluations of one property in one run.
#[derive(Clone, Default)]
pub(crate) struct Stopwatch {
    evaluations: u32,
    last_stop: Option<Instant>,
}

impl Stopwatch {
    #[inline]
    pub(crate) fn time<T>(
        &mut self,
        property: &Property<'_>,
        world: &World,
        evaluate: impl FnOnce() -> T,
    ) -> T {
        let start = self.start(world);
        let result = evaluate();
        if let Some(start) = start {
            self.stop(start, property, world);
        }
        result
    }

    /// Counts an evaluation, and returns its start if it is timed.
    #[inline]
    fn start(&mut self, world: &World) -> Option<Instant> {
        // WebAssembly has no clock.
        if world.count() < MANY as usize || cfg!(target_family = "wasm") {
            return None;
        }
        self.evaluations = (self.evaluations + 1) % MANY;
        (self.evaluations == 0).then(Instant::now)
    }

    #[cold]
    fn stop(&mut self, start: Instant, property: &Property<'_>, world: &World) {
        let now = Instant::now();
        let Some(last_stop) = self.last_stop.replace(now) else { return };
        let cost = now - start;
        let interval = now - last_stop;

        // Reading a node takes a nanosecond at least.
        let reads_all = !property.is_cache && cost.as_nanos() >= world.count() as u128;
        let dominates = cost * MANY > interval / 4;
        if reads_all && dominates && becomes_noticeable(&property.name, interval) {
            say_uncaptured(&format!(
                "hint: checking `{}` on {} nodes after every event makes this run slow. In Rust, `always_of_each` and \
                 `World::changed` read only the nodes that have changed, and `sample_checks` skips events; in a scenario, \
                 `checks` selects the checks",
                property.name,
                world.count()
            ));
        }
    }
}

/// Adds to the time for which a check has slowed any run. Returns `true` only once.
fn becomes_noticeable(check: &str, interval: Duration) -> bool {
    static SLOWED: Mutex<BTreeMap<String, Duration>> = Mutex::new(BTreeMap::new());

    let mut slowed = SLOWED.lock().unwrap_or_else(PoisonError::into_inner);
    let total = slowed.entry(check.to_string()).or_default();
    let was_noticeable = *total >= NOTICEABLE;
    *total += interval;
    *total >= NOTICEABLE && !was_noticeable
}
