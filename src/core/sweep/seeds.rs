//! Running numbered tasks, such as seeds, on several threads.

use std::fmt;
use std::ops::Range;
use std::str::FromStr;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;

/// One of several equal parts of a sweep, written `7/100`. The first is `1/100`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Part {
    /// The number of this part, from 1 on.
    pub number: u64,
    /// How many parts there are.
    pub of: u64,
}

impl Part {
    /// The whole as one part.
    pub const WHOLE: Part = Part { number: 1, of: 1 };

    /// Returns the part that `NETSPLIT_PART` sets, or else the whole.
    ///
    /// # Panics
    /// Panics if it is set to something else than a part.
    #[track_caller]
    pub fn of_environment() -> Part {
        // Environment: `NETSPLIT_PART=K/N` makes `check()` run one of N equal parts of its seeds.
        let text = crate::run::variables::value("NETSPLIT_PART");
        let part =
            |text: String| text.parse().unwrap_or_else(|problem| panic!("NETSPLIT_PART={text}: {problem}"));
        text.map_or(Part::WHOLE, part)
    }

    /// Returns the share of this part. Each task belongs to one part, and the sizes of parts differ by at most one.
    pub fn share(self, tasks: Range<u64>) -> Range<u64> {
        let count = u128::from(tasks.end.saturating_sub(tasks.start));
        let bound = |parts: u64| tasks.start + (count * u128::from(parts) / u128::from(self.of)) as u64;
        bound(self.number - 1)..bound(self.number)
    }
}

impl FromStr for Part {
    type Err = String;

    fn from_str(text: &str) -> Result<Part, String> {
        let numbers =
            text.split_once('/').and_then(|(number, of)| Some((number.parse().ok()?, of.parse().ok()?)));
        let part = numbers.map(|(number, of)| Part { number, of });
        part.filter(|part| (1..=part.of).contains(&part.number))
            .ok_or("expected K/N with K from 1 to N, such as 7/100".to_string())
    }
}

impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.number, self.of)
    }
}

/// Runs the tasks 0 to `tasks` - 1 while `goes_on` returns true for the next one. Returns the number of tasks
/// that were run. Tasks start in order and always finish, so these are the first ones.
pub fn in_parallel(
    tasks: u64,
    threads: usize,
    goes_on: &(dyn Fn(u64) -> bool + Sync),
    task: &(dyn Fn(u64) + Sync),
) -> u64 {
    let (next, has_panicked) = (AtomicU64::new(0), AtomicBool::new(false));
    let work = || {
        let _stop = StopOnPanic(&has_panicked);
        while !has_panicked.load(Ordering::SeqCst) && goes_on(next.load(Ordering::SeqCst)) {
            let number = next.fetch_add(1, Ordering::SeqCst);
            if number >= tasks {
                return;
            }
            task(number);
        }
    };
    match threads.min(usize::try_from(tasks).unwrap_or(usize::MAX)) {
        0 | 1 => work(),
        threads => thread::scope(|scope| {
            let workers: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
            for worker in workers {
                worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
            }
        }),
    }
    next.into_inner().min(tasks)
}

/// Keeps other threads from starting more tasks after a panic.
struct StopOnPanic<'a>(&'a AtomicBool);

impl Drop for StopOnPanic<'_> {
    fn drop(&mut self) {
        if thread::panicking() {
            self.0.store(true, Ordering::SeqCst);
        }
    }
}

/// Returns the lowest task that fails. All lower tasks have run.
pub(crate) fn first_failing(
    tasks: u64,
    threads: usize,
    goes_on: &(dyn Fn() -> bool + Sync),
    fails: &(dyn Fn(u64) -> bool + Sync),
) -> Option<u64> {
    let lowest = AtomicU64::new(u64::MAX);
    let is_needed = |task| task <= lowest.load(Ordering::SeqCst) && goes_on();
    in_parallel(tasks, threads, &is_needed, &|task| {
        if fails(task) {
            lowest.fetch_min(task, Ordering::SeqCst);
        }
    });
    Some(lowest.into_inner()).filter(|task| *task != u64::MAX)
}
