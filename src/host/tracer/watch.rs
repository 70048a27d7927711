//! Interrupts a thread that computes for long without a stop, or that waits in a call which the tracer does not know. How busy the
//! machine is makes no difference.

use crate::system::{self, Thread};
use std::collections::BTreeMap;
use std::fs::read_to_string;
use std::sync::atomic::{AtomicBool, AtomicI32, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

/// How often the watch looks.
const PERIOD: Duration = Duration::from_millis(100);
/// The processor time of a thread's turn, in nanoseconds.
pub(super) const TURN: u64 = 1_000_000_000;
/// The first interruption comes after so many turns, because the run may not repeat from then on. Java's compiler can need more than one.
const FIRST_TURNS: u32 = 5;
/// The signal that interrupts a thread. Nothing else uses it.
pub(super) const KICK: i32 = libc::SIGSTKFLT;

/// What one tracer lets run.
#[derive(Debug, Default)]
pub(super) struct Watch {
    /// The running thread, or 0.
    running: AtomicI32,
    /// The number of times that a thread was let run.
    count: AtomicU64,
    /// Twice the count at the last interruption, and one more if the thread computed and did not wait.
    interrupted: AtomicU64,
    /// Whether a thread has been interrupted because it computed.
    is_hasty: AtomicBool,
}

static WATCHED: Mutex<Vec<Weak<Watch>>> = Mutex::new(Vec::new());

impl Watch {
    pub(super) fn new() -> Arc<Watch> {
        let watch = Arc::new(Watch::default());
        let mut watched = WATCHED.lock().expect("nobody panics with it");
        if watched.is_empty() {
            std::thread::spawn(keep);
        }
        watched.push(Arc::downgrade(&watch));
        watch
    }

    pub(super) fn begin(&self, id: Thread) {
        self.count.fetch_add(1, Relaxed);
        self.running.store(id, Relaxed);
    }

    /// Returns whether the running thread was interrupted because it computes, or `None` if the signal was meant for an earlier run.
    pub(super) fn was_computing(&self) -> Option<bool> {
        let interrupted = self.interrupted.load(Relaxed);
        (interrupted / 2 == self.count.load(Relaxed)).then_some(interrupted % 2 == 1)
    }

    /// Returns for how many turns the interrupted thread has computed. Later ones get only one.
    pub(super) fn hasten(&self) -> u32 {
        let turns = self.turns();
        self.is_hasty.store(true, Relaxed);
        turns
    }

    fn turns(&self) -> u32 {
        if self.is_hasty.load(Relaxed) { 1 } else { FIRST_TURNS }
    }

    pub(super) fn end(&self) {
        self.running.store(0, Relaxed);
    }
}

/// Looks at all running threads until there is no tracer any longer.
fn keep() {
    // For each thread, the count and its processor time when it was first seen with it, and when it was last seen.
    let mut seen = BTreeMap::<Thread, (u64, u64, u64)>::new();
    loop {
        #[allow(clippy::disallowed_methods, reason = "the real time of a run has no influence on it")]
        std::thread::sleep(PERIOD);
        let mut watched = WATCHED.lock().expect("nobody panics with it");
        watched.retain(|watch| watch.strong_count() > 0);
        if watched.is_empty() {
            return;
        }
        let running: Vec<(Arc<Watch>, Thread, u64)> = watched
            .iter()
            .filter_map(Weak::upgrade)
            .map(|watch| (watch.clone(), watch.running.load(Relaxed), watch.count.load(Relaxed)))
            .filter(|(_, thread, _)| *thread != 0)
            .collect();
        seen.retain(|thread, _| running.iter().any(|(_, running, _)| running == thread));
        for (watch, thread, count) in running {
            let file = |name: &str| read_to_string(format!("/proc/{thread}/{name}")).unwrap_or_default();
            let spent: u64 =
                file("schedstat").split(' ').next().and_then(|spent| spent.parse().ok()).unwrap_or(0);
            // A thread that reads a file from a slow disk has another letter.
            let sleeps = file("stat").rsplit(") ").next().is_some_and(|rest| rest.starts_with('S'));
            let (first, start, last) = seen.get(&thread).copied().unwrap_or((count, spent, 0));
            // A thread that has ended meanwhile has no time.
            let was_computing = spent.saturating_sub(start) > TURN * u64::from(watch.turns());
            if first != count {
                seen.insert(thread, (count, spent, spent));
            } else if was_computing || sleeps && spent == last {
                seen.remove(&thread);
                watch.interrupted.store(count * 2 + u64::from(was_computing), Relaxed);
                system::signal(thread, KICK);
            } else {
                seen.insert(thread, (count, start, spent));
            }
        }
    }
}
