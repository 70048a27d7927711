//! The CPU time of searches.

use netsplit::internal::seeds::in_parallel;
use std::ops::Range;
use std::sync::Mutex;
use std::time::{Duration, Instant};
use std::{fs, thread};

/// The number of independent searches, of which the median counts.
const STARTS: u64 = 10;
/// The number of seeds that each search has for itself.
const SEEDS: u64 = 1_000_000_000;
/// A search gives up after this time.
const TIME_LIMIT: Duration = Duration::from_secs(10);

/// A successful search.
pub struct Timed<T> {
    pub time: Duration,
    pub found: T,
}

/// Searches from several starts, and returns the median by time. A search without success counts as the longest.
pub fn median<T: Send>(search: impl Fn(Range<u64>) -> Option<Timed<T>> + Sync) -> Option<Timed<T>> {
    let results = Mutex::new(Vec::new());
    let threads = thread::available_parallelism().map_or(1, |threads| threads.get());

    // Once half of the searches have failed, so has the median.
    let is_open =
        |_| results.lock().unwrap().iter().filter(|it| Option::is_none(it)).count() < STARTS as usize / 2;
    in_parallel(STARTS, threads, &is_open, &|start| {
        let result = search(start * SEEDS..(start + 1) * SEEDS);
        results.lock().unwrap().push(result);
    });

    let mut successes = Vec::from_iter(results.into_inner().unwrap().into_iter().flatten());
    successes.sort_by_key(|success| success.time);
    successes.into_iter().nth(STARTS as usize / 2)
}

/// Times a search, which ends when its stopwatch [is up](Stopwatch::is_up).
pub fn timed<T>(search: impl FnOnce(&Stopwatch) -> Option<T>) -> Option<Timed<T>> {
    let stopwatch = Stopwatch { start: Instant::now(), cpu_time: cpu_time() };
    let found = search(&stopwatch)?;
    Some(Timed { time: stopwatch.elapsed(), found })
}

/// Measures the CPU time of this thread on Linux, and wall-clock time elsewhere.
pub struct Stopwatch {
    start: Instant,
    cpu_time: Option<Duration>,
}

impl Stopwatch {
    pub fn is_up(&self) -> bool {
        // Reading the CPU time takes as long as a short run.
        self.start.elapsed() > TIME_LIMIT && self.elapsed() > TIME_LIMIT
    }

    fn elapsed(&self) -> Duration {
        match (self.cpu_time, cpu_time()) {
            (Some(before), Some(now)) => now.saturating_sub(before),
            _ => self.start.elapsed(),
        }
    }
}

fn cpu_time() -> Option<Duration> {
    let statistics = fs::read_to_string("/proc/thread-self/schedstat").ok()?;
    let nanoseconds = statistics.split_whitespace().next()?;
    nanoseconds.parse().ok().map(Duration::from_nanos)
}
