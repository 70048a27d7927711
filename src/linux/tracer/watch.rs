//! Interrupts a thread that computes for long without a stop, that waits in the real kernel, whose node has too much memory, or whose
//! run is cancelled. How busy the machine is makes no difference.

use crate::arch::debug::CAN_STEP;
use crate::cancel::is_cancelled;
use crate::limits;
use crate::sys::ptrace::RealThread;
use netsplit::process::sorted::Map;
use std::fs::read_to_string;
use std::sync::atomic::{AtomicBool, AtomicI32, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

/// How often the watch looks.
const PERIOD: Duration = Duration::from_millis(100);
/// The CPU time of a thread's turn, in nanoseconds.
pub(super) const TURN: u64 = 1_000_000_000;
/// The unit of CPU time in `/proc`, in nanoseconds.
const TICK: u64 = 10_000_000;
/// The first interruption comes after so many turns, because the run may not repeat from then on. Java's compiler can need more than one.
const FIRST_TURNS: u32 = 5;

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
    was_busy: AtomicBool,
    /// Whether the running thread is likely to spin, so that it is examined early.
    expects_spin: AtomicBool,
    /// Whether the first such interruption ends the program.
    pub(super) aborts_loops: bool,
    /// The processes of the node.
    pub(super) leaders: Mutex<Vec<RealThread>>,
    /// The count when their memory was last measured.
    measured: AtomicU64,
    pub(super) is_over_memory: AtomicBool,
    /// Their CPU time, in nanoseconds.
    pub(super) cpu_time: AtomicU64,
}

static WATCHED: Mutex<Vec<Weak<Watch>>> = Mutex::new(Vec::new());

impl Watch {
    pub(super) fn new(aborts_loops: bool) -> Arc<Watch> {
        let watch = Arc::new(Watch { aborts_loops, ..Watch::default() });
        let mut watched = WATCHED.lock().expect("nobody panics with it");
        if watched.is_empty() {
            std::thread::spawn(|| {
                // The thread has inherited the traps of a tracer.
                crate::arch::cpu::set_traps(false);
                keep();
            });
        }
        watched.push(Arc::downgrade(&watch));
        watch
    }

    pub(super) fn begin(&self, RealThread(id): RealThread, expects_spin: bool) {
        self.expects_spin.store(expects_spin, Relaxed);
        self.count.fetch_add(1, Relaxed);
        self.running.store(id, Relaxed);
    }

    /// Returns whether the running thread was interrupted because it computes, or `None` if the signal was meant for an earlier run.
    pub(super) fn was_computing(&self) -> Option<bool> {
        let interrupted = self.interrupted.load(Relaxed);
        (interrupted / 2 == self.count.load(Relaxed)).then_some(interrupted % 2 == 1)
    }

    /// Returns whether an interruption means more than the question whether the thread spins.
    pub(super) fn needs_tracer(&self) -> bool {
        self.was_computing().is_some() || self.is_over_memory.load(Relaxed) || is_cancelled()
    }

    /// Returns whether a thread may spin that has computed for so many nanoseconds.
    fn suspects_spin(&self, computed: u64) -> bool {
        let is_early = self.expects_spin.load(Relaxed) && computed > 0;
        CAN_STEP && (is_early || computed > TURN / 2 && !self.aborts_loops)
    }

    /// Returns for how many turns the interrupted thread has computed. Later ones get only one.
    pub(super) fn take_busy_turns(&self) -> u32 {
        let turns = self.turns();
        self.was_busy.store(true, Relaxed);
        turns
    }

    fn turns(&self) -> u32 {
        let first = if self.aborts_loops { limits::BUSY_SECONDS } else { FIRST_TURNS };
        if self.was_busy.load(Relaxed) { 1 } else { first }
    }

    pub(super) fn end(&self) {
        self.running.store(0, Relaxed);
    }

    fn measure(&self) {
        let (count, running) = (self.count.load(Relaxed), self.running.load(Relaxed));
        if self.measured.swap(count, Relaxed) == count && running == 0 {
            return;
        }
        let leaders = self.leaders.lock().expect("nobody panics with it").clone();
        self.cpu_time.store(leaders.iter().map(cpu_ticks).sum::<u64>() * TICK, Relaxed);

        let sum = |file: &str, fields: [&str; 2]| -> u64 {
            let texts = leaders.iter().flat_map(|leader| read_to_string(leader.proc(file)));
            let kibibytes =
                |text: &str, name| crate::sys::field(text, name)?.trim_end_matches(" kB").parse::<u64>().ok();
            texts.flat_map(|text| fields.map(|name| kibibytes(&text, name).unwrap_or(0) << 10)).sum()
        };
        // The first sum is cheap, but counts shared pages once for each process.
        if sum("status", ["RssAnon", "RssShmem"]) > limits::MEMORY
            && sum("smaps_rollup", ["Pss_Anon", "Pss_Shmem"]) > limits::MEMORY
        {
            self.is_over_memory.store(true, Relaxed);
            if running != 0 {
                RealThread(running).signal(libc::SIGSTOP);
            }
        }
    }
}

/// Returns the CPU time of a process and of the children that it has waited for, in [ticks](TICK).
fn cpu_ticks(leader: &RealThread) -> u64 {
    let stat = read_to_string(format!("/proc/{}/stat", leader.0)).unwrap_or_default();
    let fields = stat.rsplit(") ").next().unwrap_or_default().split(' ');
    // utime, stime, cutime and cstime.
    fields.skip(11).take(4).flat_map(str::parse::<u64>).sum()
}

/// Looks at all running threads until there is no tracer any longer.
fn keep() {
    // For each thread, the count and its CPU time when it was first seen with it, and when it was last seen.
    let mut seen = Map::<i32, (u64, u64, u64)>::new();
    loop {
        #[allow(clippy::disallowed_methods, reason = "the real time of a run has no influence on it")]
        std::thread::sleep(PERIOD);
        let mut watched = WATCHED.lock().expect("nobody panics with it");
        watched.retain(|watch| watch.strong_count() > 0);
        if watched.is_empty() {
            return;
        }
        watched.iter().filter_map(Weak::upgrade).for_each(|watch| watch.measure());
        let running: Vec<(Arc<Watch>, i32, u64)> = watched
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
            if is_cancelled() {
                RealThread(thread).signal(libc::SIGSTOP);
            } else if first != count {
                seen.insert(thread, (count, spent, spent));
            } else if was_computing || sleeps && spent == last {
                seen.remove(&thread);
                watch.interrupted.store(count * 2 + u64::from(was_computing), Relaxed);
                RealThread(thread).signal(libc::SIGSTOP);
            } else {
                seen.insert(thread, (count, start, spent));
                if !sleeps && spent > last && watch.suspects_spin(spent.saturating_sub(start)) {
                    RealThread(thread).signal(libc::SIGSTOP);
                }
            }
        }
    }
}
