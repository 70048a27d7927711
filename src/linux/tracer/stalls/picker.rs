//! Chooses random stalls.
//!
//! A site is chosen less often each time that it is reached, so rare code gets as many stalls as hot loops. A single step costs as much
//! as 50,000 instructions, so steps only explore: they find landmarks, such as atomic instructions, at which breakpoints stop later.

use crate::arch::{clock, debug};
use crate::internal::Route;
use crate::kernel::Tid;
use crate::random::Random;
use crate::tracer::code::Mappings;
use crate::tracer::stepper::{Halt, Stepper};
use std::collections::BTreeMap;

const MILLISECOND: u64 = 1_000_000;
/// A thread is stalled for at most this long plus a quarter of the time, so that a correct system keeps up with its work.
const THREAD_ALLOWANCE: u64 = 100 * MILLISECOND;
/// All threads together are stalled for at most this long plus half of the time.
const NODE_ALLOWANCE: u64 = 1_000 * MILLISECOND;

/// The traps that a thread earns when it takes over from another. A program with one active thread thus costs almost nothing.
const INCOME: i64 = 4;
/// The first switches to each thread earn more, for short programs. The node has a limit, for those with many threads.
const BONUS: i64 = 256;
const BONUSES_OF_THREAD: u32 = 16;
const BONUSES_OF_NODE: u32 = 192;

/// Visits of a site beyond this number make it no less likely.
const MAX_VISITS: usize = 256;
const MAX_LANDMARKS: usize = 256;
/// The bytes on both sides of the stack pointer that are searched for landmarks.
const STACK: u64 = 2_048;

/// A syscall in its context: its address, and the depth of the stack, which is equal in the threads of a pool.
pub(super) type Site = (u64, u64);

pub(super) struct Picker {
    random: Random,
    since: u64,
    /// The weights of stalls on entry to syscalls, and of those after them. Seeds differ, since each kind can hide the other's bugs.
    eagerness: [usize; 2],
    /// The binary logarithm of the max number of steps.
    depth: usize,
    sites: BTreeMap<Site, Explored>,
    /// The atomic instructions that steps have found.
    atomics: Vec<u64>,
    threads: BTreeMap<Tid, Budget>,
    last_thread: Tid,
    bonuses: u32,
    stalled: u64,
}

#[derive(Default)]
struct Explored {
    visits: usize,
    /// Addresses that threads are likely to reach from here.
    landmarks: Vec<u64>,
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
        Picker {
            eagerness: [[0, 1, 2, 8][random.below(4)], 2 << random.below(4)],
            depth: 7 + 2 * random.below(3),
            random,
            since: now,
            sites: BTreeMap::new(),
            atomics: Vec::new(),
            threads: BTreeMap::new(),
            last_thread: 0,
            bonuses: 0,
            stalled: 0,
        }
    }

    /// Returns whether a thread stalls on entry to a syscall.
    pub(super) fn picks_entry(&mut self, tid: Tid, site: Site, now: u64) -> bool {
        let visits = &mut self.sites.entry(site).or_default().visits;
        *visits = (*visits + 1).min(MAX_VISITS);
        self.random.below(*visits + 16) < self.eagerness[0] && self.has_time(tid, now)
    }

    /// Returns whether a thread looks for a place to stall after a syscall. Work mostly begins after a wait.
    pub(super) fn picks_return(&mut self, tid: Tid, site: Site, has_waited: bool, now: u64) -> bool {
        self.earn(tid);
        let bound = (self.sites.entry(site).or_default().visits + self.eagerness[1]) * if has_waited { 1 } else { 4 };
        self.random.below(bound) < self.eagerness[1] && self.has_time(tid, now) && self.threads[&tid].traps > 0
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

    fn has_time(&mut self, tid: Tid, now: u64) -> bool {
        let elapsed = now - self.since;
        self.threads.entry(tid).or_default().stalled < THREAD_ALLOWANCE + elapsed / 4
            && self.stalled < NODE_ALLOWANCE + elapsed / 2
    }

    /// Samples the duration of a stall, from 16 us to 33 ms. Half are long: Python hands over its lock after 5 ms, and Go preempts after
    /// 10 to 20 ms.
    pub(super) fn duration(&mut self, tid: Tid) -> u64 {
        let bits = if self.random.below(2) == 0 { 4 + self.random.below(9) } else { 13 + self.random.below(2) };
        let duration = 1_000 * ((1 << bits) + self.random.below(1 << bits) as u64);
        self.threads.entry(tid).or_default().stalled += duration;
        self.stalled += duration;
        duration
    }

    /// Takes a thread from the return of a syscall to a random place.
    pub(super) fn wander(&mut self, tid: Tid, site: Site, stepper: &mut Stepper<'_>) -> Result<Route, Halt> {
        if !debug::CAN_STEP || self.random.below(16) == 0 {
            return Ok(Route::default());
        }

        let route = self.explore(site, stepper);
        self.threads.entry(tid).or_default().traps -= stepper.traps as i64;
        route
    }

    fn explore(&mut self, site: Site, stepper: &mut Stepper<'_>) -> Result<Route, Halt> {
        let mut route = Route::default();
        if let Some(address) = self.landmark(site, stepper) {
            let arrivals = if self.random.below(2) == 0 { 1 } else { self.magnitude(0, 7) };
            stepper.run_to(address, arrivals)?;
            let place = Mappings::of(stepper.real).place_of(address).ok_or(Halt::CannotStep)?;
            route.breakpoint = Some((place, arrivals));
        }

        let mut left = match route.breakpoint {
            Some(_) if self.random.below(2) == 0 => self.magnitude(0, 4) - 1,
            Some(_) => self.magnitude(4, self.depth),
            None => self.magnitude(self.depth - 3, self.depth + 1),
        };
        loop {
            let (address, code) = stepper.instruction();
            if debug::is_atomic(code) && !clock::is_in_page(address) {
                self.mark(site, address);
                let rarity = if remember(&mut self.atomics, address) { 1 } else { 4 };
                if self.random.below(rarity * (self.depth - 5)) == 0 {
                    left = self.random.below(2) as u32;
                }
            }
            if left == 0 {
                self.mark(site, address);
                return Ok(route);
            }

            stepper.step(code)?;
            (route.steps, left) = (route.steps + 1, left - 1);
        }
    }

    /// Chooses a breakpoint, or none.
    fn landmark(&mut self, site: Site, stepper: &mut Stepper<'_>) -> Option<u64> {
        let own = &self.sites[&site].landmarks;
        let candidates = match self.random.below(8) {
            0 | 1 => return None,
            2 => &self.atomics,
            // The latest ones lie deepest.
            3 => &own[own.len().saturating_sub(2)..],
            4 | 5 => own,
            // The callers are above the stack pointer, and the remains of the last request below it.
            _ => {
                let (real, stack) = (stepper.real, stepper.real.registers().stack());
                let around = stack.saturating_sub(STACK)..stack.saturating_add(STACK);
                let found = Mappings::of(real).return_addresses(real, around);
                stepper.traps += 16;
                &Vec::from_iter(found.into_iter().map(|(address, _)| address))[..]
            }
        };
        candidates.get(self.random.below(candidates.len())).copied()
    }

    fn mark(&mut self, site: Site, address: u64) {
        remember(&mut self.sites.entry(site).or_default().landmarks, address);
    }

    /// Samples a number from 1 to a power of two whose exponent is uniform.
    fn magnitude(&mut self, low: usize, high: usize) -> u32 {
        let bits = low + self.random.below(high + 1 - low);
        1 + self.random.below(1 << bits) as u32
    }
}

/// Adds a landmark. Returns whether it is new.
fn remember(landmarks: &mut Vec<u64>, address: u64) -> bool {
    let is_new = landmarks.len() < MAX_LANDMARKS && !landmarks.contains(&address);
    landmarks.extend(is_new.then_some(address));
    is_new
}
