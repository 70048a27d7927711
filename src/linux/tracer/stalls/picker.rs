//! Chooses random stalls.
//!
//! A site is chosen less often each time that it is reached, so rare code gets as many stalls as hot loops. Budgets limit the simulated
//! time that stalls take, and the real time that finding their places takes.

use super::trail::{self, Trail};
use crate::Route;
use crate::arch::debug;
use crate::errno::{ECONNRESET, EIO, ENOSPC, EPIPE, Errno};
use crate::kernel::Tid;
use crate::random::Random;
use crate::tracer::code::Functions;
use crate::tracer::stepper::{Halt, Stepper};
use netsplit::process::sorted::Map;

const MILLISECOND: u64 = 1_000_000;
/// A thread is stalled for at most this long plus a quarter of the time, so that a correct system keeps up with its work.
const THREAD_ALLOWANCE: u64 = 200 * MILLISECOND;
/// All threads together are stalled for at most this long plus half of the time.
const NODE_ALLOWANCE: u64 = 2_000 * MILLISECOND;

/// The traps that a thread earns when it takes over from another. A program with one active thread thus costs almost nothing.
const INCOME: i64 = 4;
/// The first switches to each thread earn more, for short programs. The node has a limit, for those with many threads.
const BONUS: i64 = 512;
const BONUSES_OF_THREAD: u32 = 16;
const BONUSES_OF_NODE: u32 = 192;

/// Visits of a site beyond this number make it no less likely.
const MAX_VISITS: usize = 256;

/// A syscall in its context: its address, and the depth of the stack, which is equal in the threads of a pool.
pub(super) type Site = (u64, u64);

#[derive(Default)]
pub(super) struct Picker {
    random: Random,
    since: u64,
    style: Style,
    /// The number of visits of each site, and the code after it.
    sites: Map<Site, (usize, Trail)>,
    threads: Map<Tid, Budget>,
    last_thread: Tid,
    bonuses: u32,
    stalled: u64,
}

/// The preferences of a seed. They differ, since all kinds of stalls compete for the same budgets.
#[derive(Clone, Copy, Default)]
struct Style {
    /// The weights of stalls on entry to syscalls, and of those after them.
    at_entry: usize,
    after_return: usize,
    /// The binary logarithm of the max number of steps in a row.
    depth: usize,
    /// So many of eight stalls are near a landmark, and so many are long.
    jumps: usize,
    long: usize,
}

impl Style {
    fn sample(random: &mut Random) -> Style {
        let long = [1, 4, 7][random.below(3)];
        match random.below(5) {
            0 => Style { at_entry: 12, after_return: 1, depth: 8, jumps: 0, long },
            1 => Style { at_entry: 6, after_return: 8, depth: 8, jumps: 1, long },
            2 => Style { at_entry: 2, after_return: 16, depth: 10, jumps: 2, long },
            3 => Style { at_entry: 1, after_return: 16, depth: 12, jumps: 0, long },
            _ => Style { at_entry: 1, after_return: 32, depth: 8, jumps: 7, long },
        }
    }
}

#[derive(Default)]
struct Budget {
    traps: i64,
    bonuses: u32,
    stalled: u64,
}

impl Picker {
    pub(super) fn new(seed: u64, now: u64) -> Picker {
        let mut random = Random::new(seed);
        Picker { style: Style::sample(&mut random), random, since: now, ..Picker::default() }
    }

    /// Returns whether a thread stalls on entry to a syscall. That costs no real time, so hot sites get more of these.
    pub(super) fn picks_entry(&mut self, tid: Tid, site: Site, is_minor: bool, now: u64) -> bool {
        let (visits, _) = self.sites.entry(site).or_default();
        *visits = (*visits + 1).min(MAX_VISITS);
        let bound = (*visits / 4 + 24) * if is_minor { 8 } else { 1 };
        self.random.below(bound) < self.style.at_entry && self.has_time(tid, self.is_hot(site), now)
    }

    /// Returns whether a thread looks for a place to stall after a syscall. Work mostly begins after a wait.
    pub(super) fn picks_return(&mut self, tid: Tid, site: Site, has_waited: bool, now: u64) -> bool {
        self.earn(tid);
        let (weight, (visits, _)) = (self.style.after_return, self.sites.entry(site).or_default());
        let bound = (*visits + weight) * if has_waited { 1 } else { 2 };
        self.random.below(bound) < weight && self.has_time(tid, self.is_hot(site), now)
    }

    /// Returns whether a thread stalls on the return of an error. It is about to tear down what others still use, and that code is
    /// rare even if the site is hot.
    pub(super) fn picks_error(&mut self, tid: Tid, error: Errno, now: u64) -> bool {
        matches!(error, EPIPE | ECONNRESET | EIO | ENOSPC)
            && self.random.below(4) > 0
            && self.has_time(tid, false, now)
    }

    fn earn(&mut self, tid: Tid) {
        let budget = self.threads.entry(tid).or_default();
        if std::mem::replace(&mut self.last_thread, tid) == tid {
            return;
        }

        budget.traps += INCOME;
        if budget.bonuses < BONUSES_OF_THREAD && self.bonuses < BONUSES_OF_NODE {
            budget.traps += BONUS;
            budget.bonuses += 1;
            self.bonuses += 1;
        }
    }

    fn is_hot(&self, site: Site) -> bool {
        self.sites[&site].0 > MAX_VISITS / 8
    }

    /// Hot sites leave half of the allowances to the others.
    fn has_time(&mut self, tid: Tid, is_hot: bool, now: u64) -> bool {
        let elapsed = now - self.since;
        self.threads.entry(tid).or_default().stalled < (THREAD_ALLOWANCE >> u32::from(is_hot)) + elapsed / 4
            && self.stalled < (NODE_ALLOWANCE >> u32::from(is_hot)) + elapsed / 2
    }

    /// Samples the duration of a stall, from 128 us to 33 ms. Python hands over its lock after 5 ms, and Go preempts after 10 to 20 ms.
    pub(super) fn duration(&mut self, tid: Tid) -> u64 {
        let is_long = self.random.below(8) < self.style.long;
        self.spend(tid, is_long)
    }

    /// Samples a duration above or below 8 ms, and takes it from the allowances.
    pub(super) fn spend(&mut self, tid: Tid, is_long: bool) -> u64 {
        let bits = if is_long { 13 + self.random.below(2) } else { 7 + self.random.below(6) };
        let duration = 1_000 * ((1 << bits) + self.random.below(1 << bits) as u64);
        self.threads.entry(tid).or_default().stalled += duration;
        self.stalled += duration;
        duration
    }

    /// Takes a thread from the return of a syscall to a random place.
    pub(super) fn wander(
        &mut self,
        tid: Tid,
        site: Site,
        functions: &mut Functions,
        stepper: &mut Stepper<'_>,
    ) -> Result<Route, Halt> {
        if !debug::CAN_STEP || self.random.below(16) == 0 {
            return Ok(Route::default());
        }

        let (budget, (visits, trail)) =
            (self.threads.entry(tid).or_default(), self.sites.entry(site).or_default());
        let route = if budget.traps > 0 && self.random.below(8) < self.style.jumps {
            trail::jump(&functions.landmarks(stepper.real), stepper, &mut self.random)
        } else if budget.traps > 0 && trail.wants_more(&mut self.random) {
            // Most sites are never reached again, so a long trail would be wasted.
            let is_first = *visits < 2;
            let depth = self.style.depth - if is_first { self.random.below(self.style.depth - 5) } else { 0 };
            trail.extend(1 + self.random.below(1 << depth), is_first, stepper, &mut self.random)
        } else {
            trail.revisit(stepper, &mut self.random)
        };
        budget.traps -= stepper.traps as i64;
        route
    }
}
