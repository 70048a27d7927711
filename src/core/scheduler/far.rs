//! A timing wheel for events that are beyond the days of the calendar.
//!
//! G. Varghese and T. Lauck, "Hashed and Hierarchical Timing Wheels", SOSP 1987. The wheel has a list for each of
//! the 256 ticks of the current revolution. Events of later revolutions are in a map with a list for each revolution.
//! Lists are doubly linked, so that cancelled timers are removed in constant time.
//!
//! The events of a tick stay in the order of insertion: the list of a revolution is distributed over the wheel
//! before new events are added to that revolution's ticks.

use super::slots::{List, Slots};
use std::collections::BTreeMap;

/// The binary logarithm of the number of ticks in a revolution.
const WHEEL_BITS: u32 = 8;
const WHEEL: u64 = 1 << WHEEL_BITS;

/// The default takes no memory, and must not be used.
#[derive(Clone, Debug, Default)]
pub(super) struct Far {
    /// The binary logarithm of the length of a tick in nanoseconds.
    tick_bits: u32,
    /// The first tick that has not been taken, counted from the start of the run.
    next: u64,
    /// The events of the current revolution by tick.
    wheel: Vec<List>,
    /// The events of later revolutions.
    revolutions: BTreeMap<u64, List>,
}

impl Far {
    /// Creates a wheel that starts at the tick `next`.
    pub(super) fn new(tick_bits: u32, next: u64) -> Self {
        Far { tick_bits, next, wheel: vec![List::EMPTY; WHEEL as usize], revolutions: BTreeMap::new() }
    }

    #[inline]
    pub(super) fn push<E>(&mut self, slots: &mut Slots<E>, slot: u32) {
        let tick = slots.time(slot) >> self.tick_bits;
        let list = match tick >> WHEEL_BITS == self.next >> WHEEL_BITS {
            true => &mut self.wheel[(tick % WHEEL) as usize],
            false => self.revolutions.entry(tick >> WHEEL_BITS).or_insert(List::EMPTY),
        };
        slots.push_back(list, slot);
    }

    #[inline]
    pub(super) fn remove<E>(&mut self, slots: &mut Slots<E>, slot: u32) {
        let tick = slots.time(slot) >> self.tick_bits;
        if tick >> WHEEL_BITS == self.next >> WHEEL_BITS {
            return slots.unlink(&mut self.wheel[(tick % WHEEL) as usize], slot);
        }
        if let Some(list) = self.revolutions.get_mut(&(tick >> WHEEL_BITS)) {
            slots.unlink(list, slot);
            if list.is_empty() {
                self.revolutions.remove(&(tick >> WHEEL_BITS));
            }
        }
    }

    /// Returns the first tick that has events.
    pub(super) fn first<E>(&self, slots: &Slots<E>) -> Option<u64> {
        let end = (self.next | (WHEEL - 1)) + 1;
        let on_wheel = (self.next..end).find(|tick| !self.wheel[(tick % WHEEL) as usize].is_empty());
        on_wheel.or_else(|| {
            let (_, list) = self.revolutions.first_key_value()?;
            slots.times(*list).min().map(|time| time >> self.tick_bits)
        })
    }

    /// Removes and returns the events of the first tick before `end` that has any, and advances past this tick.
    pub(super) fn take_before<E>(&mut self, slots: &mut Slots<E>, end: u64) -> Option<List> {
        while self.next < end {
            let list = &mut self.wheel[(self.next % WHEEL) as usize];
            let taken = std::mem::replace(list, List::EMPTY);
            self.advance_to(slots, self.next + 1);
            if !taken.is_empty() {
                return Some(taken);
            }
        }
        None
    }

    /// Advances to the tick `next`. No earlier tick may have events.
    pub(super) fn advance_to<E>(&mut self, slots: &mut Slots<E>, next: u64) {
        let revolution = next >> WHEEL_BITS;
        let is_new = revolution != self.next >> WHEEL_BITS;
        self.next = next;
        if is_new && let Some(mut list) = self.revolutions.remove(&revolution) {
            while let Some(slot) = slots.pop_front(&mut list) {
                self.push(slots, slot);
            }
        }
    }

    /// Returns all lists. Events with equal times are in the same list.
    pub(super) fn into_lists(self) -> impl Iterator<Item = List> {
        self.wheel.into_iter().chain(self.revolutions.into_values())
    }
}
