//! Bounds the real time of a node that computes without end, however often it makes a syscall or is interrupted.
//!
//! Computing takes no simulated time, so such a node would never reach the end of its run. It has a credit of CPU time, which simulated
//! time restores. Without credit, its CPU time passes as simulated time.

use std::ops::Range;

/// The max credit, in nanoseconds. A JVM starts within it on a slow machine.
const MAX_CREDIT: u64 = 30_000_000_000;
/// The time in which all threads wait restores so many times as much credit. So a server under heavy load stays deterministic.
const CREDIT_PER_IDLE_TIME: u64 = 100;

/// Times are nanoseconds.
#[derive(Default)]
pub(super) struct Pace {
    used_credit: u64,
    /// The CPU time and the simulated time at the end of the last step.
    cpu_time: u64,
    now: u64,
}

impl Pace {
    /// Counts a step of a thread, after which the node has used `cpu_time` in all. Returns the simulated time that must pass.
    pub(super) fn add(&mut self, step: Range<u64>, cpu_time: u64) -> u64 {
        let idle = step.start.saturating_sub(self.now);
        let restored = idle.saturating_mul(CREDIT_PER_IDLE_TIME).saturating_add(step.end - step.start);

        // The sum falls if a process ends that nobody waits for.
        let computed = cpu_time.saturating_sub(self.cpu_time);
        let used_credit = (self.used_credit + computed).saturating_sub(restored);

        let excess = used_credit.saturating_sub(MAX_CREDIT);
        *self = Pace { used_credit: used_credit - excess, cpu_time, now: step.end + excess };
        excess
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MILLISECOND: u64 = 1_000_000;
    const SECOND: u64 = 1_000 * MILLISECOND;

    /// Returns the CPU time of five simulated seconds in which a node computes and waits in turn, and the time that was forced to pass.
    fn run(computes: u64, waits: u64) -> (u64, u64) {
        let mut pace = Pace::default();
        let mut now = 0;
        let mut cpu_time = 0;
        let mut forced = 0;
        while now < 5 * SECOND {
            cpu_time += computes;
            let excess = pace.add(now..now + 250, cpu_time);
            forced += excess;
            now += 250 + excess + waits;
        }
        (cpu_time, forced)
    }

    #[test]
    fn a_node_that_spins_runs_in_real_time_however_often_it_stops() {
        for (computes, waits) in [(SECOND, 0), (MILLISECOND, 0), (SECOND / 2, MILLISECOND)] {
            let (cpu_time, _) = run(computes, waits);
            assert!((35 * SECOND..45 * SECOND).contains(&cpu_time), "{computes}: {cpu_time}");
        }
    }

    #[test]
    fn no_time_passes_for_a_busy_server() {
        assert_eq!(run(100 * MILLISECOND, 2 * MILLISECOND), (250 * SECOND, 0));
    }
}
