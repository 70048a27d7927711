//! The code that threads have executed after a syscall.
//!
//! A single step takes as long as tens of thousands of instructions. So steps only extend the trail, from a breakpoint near its end, and
//! most stalls take one breakpoint somewhere on it.

use crate::Route;
use crate::arch::{clock, debug};
use crate::random::Random;
use crate::tracer::code::Mappings;
use crate::tracer::stepper::{Halt, Stepper};
use netsplit::process::sorted::{LargeSet, Map};

/// The bytes on both sides of the stack pointer that are searched for return addresses.
const STACK: u64 = 2_048;
/// Arrivals at an atomic instruction count separately up to this number: all locks share the code of the C library.
const MAX_ARRIVALS: u32 = 8;
/// The max number of steps after a landmark.
const MAX_BEYOND: usize = 128;
const CANDIDATES: usize = 8;

#[derive(Default)]
pub(super) struct Trail {
    /// The instructions, in the order in which they were first seen.
    addresses: Vec<u64>,
    known: LargeSet<u64>,
    /// The arrivals at atomic instructions.
    atomics: Vec<(u64, u32)>,
    /// How often steps have got to the next syscall.
    ends: usize,
}

impl Trail {
    pub(super) fn wants_more(&self, random: &mut Random) -> bool {
        self.addresses.is_empty() || random.below(2 + 2 * self.ends) == 0
    }

    /// Takes a thread up to `steps` instructions beyond the known code. The first visit may be the only one, so it
    /// prefers to end at an atomic instruction.
    pub(super) fn extend(
        &mut self,
        steps: usize,
        is_first: bool,
        stepper: &mut Stepper<'_>,
        random: &mut Random,
    ) -> Result<Route, Halt> {
        let start = match random.below(4) {
            0 => one_of(&on_stack(stepper), random),
            // The code branches, so the end is not all that is unknown.
            _ if self.ends > 0 => one_of(&self.addresses, random),
            _ => one_of(&self.addresses[self.addresses.len() / 8 * 7..], random),
        };
        let mut route = start.map_or(Ok(Route::default()), |address| run_to((address, 1), stepper))?;

        let mut arrivals = Map::new();
        for _ in 0..steps {
            let (address, code) = stepper.instruction();
            if is_first && debug::is_atomic(code) && random.below(4) == 0 {
                break;
            }
            stepper.step(code).inspect_err(|_| self.ends += 1)?;
            route.steps += 1;
            if clock::is_in_page(address) {
                continue;
            }

            self.addresses.extend(self.known.insert(address).then_some(address));
            if debug::is_atomic(code) {
                let count = *arrivals.entry(address).and_modify(|count| *count += 1).or_insert(1);
                if count <= MAX_ARRIVALS && !self.atomics.contains(&(address, count)) {
                    self.atomics.push((address, count));
                }
            }
        }
        Ok(route)
    }

    /// Takes a thread to a known instruction, or just behind it.
    pub(super) fn revisit(&self, stepper: &mut Stepper<'_>, random: &mut Random) -> Result<Route, Halt> {
        // In an interpreter, later arrivals lie far beyond the trail.
        let bits = if random.below(4) == 0 { random.below(8) } else { 0 };
        let arrivals = 1 + random.below(1 << bits) as u32;

        let atomic = one_of(&self.atomics, random).filter(|_| random.below(3) == 0);
        let known = atomic.or_else(|| Some((self.sample(stepper, random)?, arrivals)));
        let target = known.or_else(|| Some((one_of(&on_stack(stepper), random)?, arrivals)));
        let mut route = run_to(target.ok_or(Halt::CannotStep)?, stepper)?;

        if random.below(2) == 0 {
            stepper.step(stepper.instruction().1)?;
            route.steps = 1;
        }
        Ok(route)
    }

    /// Samples an address. Much of a short trail is in the C library, where the program's races are not.
    fn sample(&self, stepper: &Stepper<'_>, random: &mut Random) -> Option<u64> {
        let mappings = Mappings::of(stepper.real);
        let candidates = (0..CANDIDATES).filter_map(|_| one_of(&self.addresses, random));
        candidates.min_by_key(|address| mappings.is_c_library(*address))
    }
}

/// Takes a thread to one of some `landmarks`, and a little further, if possible to an atomic instruction. This needs no trail.
pub(super) fn jump(landmarks: &[u64], stepper: &mut Stepper<'_>, random: &mut Random) -> Result<Route, Halt> {
    let (address, bits) =
        (one_of(landmarks, random).ok_or(Halt::CannotStep)?, random.below(6) * random.below(2));
    let mut route = run_to((address, 1 + random.below(2 << bits) as u32), stepper)?;

    for _ in 0..random.below(MAX_BEYOND) {
        let (_, code) = stepper.instruction();
        stepper.step(code)?;
        route.steps += 1;
        if debug::is_atomic(code) && random.below(2) == 0 {
            break;
        }
    }
    Ok(route)
}

fn run_to((address, arrivals): (u64, u32), stepper: &mut Stepper<'_>) -> Result<Route, Halt> {
    stepper.run_to(address, arrivals)?;
    let place = Mappings::of(stepper.real).place_of(address).ok_or(Halt::CannotStep)?;
    Ok(Route { breakpoint: Some((place, arrivals)), steps: 0 })
}

/// Returns return addresses: those of the callers above the stack pointer, and the remains of the last request below it.
fn on_stack(stepper: &Stepper<'_>) -> Vec<u64> {
    let (real, stack) = (stepper.real, stepper.real.registers().stack());
    let around = stack.saturating_sub(STACK)..stack.saturating_add(STACK);
    Mappings::of(real).return_addresses(real, around).into_iter().map(|(address, _)| address).collect()
}

fn one_of<T: Copy>(items: &[T], random: &mut Random) -> Option<T> {
    items.get(random.below(items.len())).copied()
}
