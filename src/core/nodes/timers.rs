//! The timers of a node.

use crate::base::fingerprint::{Fingerprinter, fingerprint};
use crate::base::outlined::Outlined;
use crate::base::time::Time;
use crate::scheduler::EventHandle;
use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};

/// The simulation's entry for a timer.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Alarm {
    /// `None` if the timer is overdue or suspended: it has left the scheduler and waits for its node to be ready.
    pub(crate) handle: Option<EventHandle>,
    /// The time on the node's monotonic clock at which the timer expires.
    pub(crate) due: Time,
    /// Increases with each timer that is set, on any node.
    pub(crate) order: u64,
}

/// The timers of one node. Effects and events refer to a timer by its slot.
#[derive(Clone, Debug)]
pub(crate) struct Timers<T> {
    slots: Vec<(Option<T>, Option<Alarm>)>,
    /// Finds slots if there are more than [`FEW`].
    index: Option<Box<Outlined<Index>>>,
}

/// The largest number of slots that are searched linearly.
const FEW: usize = 32;

#[derive(Clone, Debug, Default)]
struct Index {
    /// The slots of the timers that are set, with the hashes of these timers.
    taken: BTreeSet<(u64, usize)>,
    free: BTreeSet<usize>,
}

/// These are not generic, so that the B-trees are compiled once.
impl Index {
    fn insert(&mut self, hash: u64, slot: usize) {
        self.free.remove(&slot);
        self.taken.insert((hash, slot));
    }

    fn remove(&mut self, hash: u64, slot: usize) {
        self.taken.remove(&(hash, slot));
        self.free.insert(slot);
    }

    fn first_free(&self) -> Option<usize> {
        self.free.first().copied()
    }

    fn find(&self, hash: u64, is_timer: &dyn Fn(&usize) -> bool) -> Option<usize> {
        self.taken.range((hash, 0)..=(hash, usize::MAX)).map(|(_, slot)| *slot).find(is_timer)
    }
}

impl<T> Default for Timers<T> {
    fn default() -> Self {
        Timers { slots: Vec::new(), index: None }
    }
}

/// These are compiled for each type of timer, and loops make less code than iterator adapters.
impl<T: Eq + Hash> Timers<T> {
    /// Returns the slot of `timer`. Sets the timer if it is not set.
    #[inline]
    pub(crate) fn set(&mut self, timer: T) -> usize {
        if self.index.is_some() {
            return self.set_indexed(timer);
        }
        // Use the first free slot. Its alarm may still be there if the timer was cancelled in this handler.
        let mut slot = self.slots.len();
        for (at, (set, _)) in self.slots.iter().enumerate() {
            match set {
                Some(set) if *set == timer => return at,
                None if slot == self.slots.len() => slot = at,
                _ => {}
            }
        }
        if slot == FEW {
            self.build_index();
            return self.set_indexed(timer);
        }
        if slot == self.slots.len() {
            self.slots.push((None, None));
        }
        self.slots[slot].0 = Some(timer);
        slot
    }

    #[cold]
    fn build_index(&mut self) {
        let index = self.index.get_or_insert_default();
        for (slot, (timer, _)) in self.slots.iter().enumerate() {
            index.insert(hash(timer.as_ref().expect("all slots are taken")), slot);
        }
    }

    #[cold]
    fn set_indexed(&mut self, timer: T) -> usize {
        if let Some(slot) = self.find(&timer) {
            return slot;
        }
        let index = self.index.get_or_insert_default();
        let slot = index.first_free().unwrap_or(self.slots.len());
        index.insert(hash(&timer), slot);
        if slot == self.slots.len() {
            self.slots.push((None, None));
        }
        self.slots[slot].0 = Some(timer);
        slot
    }

    #[inline]
    fn find(&self, timer: &T) -> Option<usize> {
        let is_timer = |slot: &usize| self.slots[*slot].0.as_ref() == Some(timer);
        match &self.index {
            None => self.slots.iter().position(|(set, _)| set.as_ref() == Some(timer)),
            Some(index) => index.find(hash(timer), &is_timer),
        }
    }

    #[inline]
    pub(crate) fn cancel(&mut self, timer: &T) -> Option<usize> {
        let slot = self.find(timer)?;
        self.take(slot);
        Some(slot)
    }

    #[inline]
    pub(crate) fn take(&mut self, slot: usize) -> Option<T> {
        let timer = self.slots.get_mut(slot)?.0.take();
        if let (Some(index), Some(timer)) = (&mut self.index, &timer) {
            index.remove(hash(timer), slot);
        }
        timer
    }

    pub(crate) fn get(&self, slot: usize) -> Option<&T> {
        self.slots.get(slot)?.0.as_ref()
    }

    /// Returns the slots of the timers that are set.
    pub(crate) fn slots(&self) -> Vec<usize> {
        let mut slots = Vec::new();
        for slot in 0..self.slots.len() {
            if self.get(slot).is_some() {
                slots.push(slot);
            }
        }
        slots
    }

    /// Returns a fingerprint that does not depend on the order of the timers.
    pub(crate) fn fingerprint(&self) -> u128 {
        let mut sum = 0u128;
        for (timer, _) in &self.slots {
            sum = sum.wrapping_add(timer.as_ref().map_or(0, fingerprint));
        }
        sum
    }

    /// Returns the number of slots.
    pub(crate) fn count(&self) -> usize {
        self.slots.len()
    }

    /// Prefetches the first [`FEW`] timers.
    pub(crate) fn touch(&self) -> usize {
        self.slots.iter().take(FEW).map(|(_, alarm)| usize::from(alarm.is_some())).sum()
    }

    pub(crate) fn alarm(&mut self, slot: usize) -> &mut Option<Alarm> {
        &mut self.slots[slot].1
    }

    pub(crate) fn alarms(&mut self) -> Vec<&mut Option<Alarm>> {
        self.slots.iter_mut().map(|(_, alarm)| alarm).collect()
    }
}

fn hash(timer: &impl Hash) -> u64 {
    let mut hasher = Fingerprinter::new();
    timer.hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Many timers are found by their hashes.
    #[test]
    fn a_timer_keeps_its_slot_until_it_is_cancelled_and_then_the_slot_is_used_again() {
        let mut timers = Timers::default();
        for timer in 0..100 {
            assert_eq!(timers.set(timer), timer);
        }
        assert_eq!((0..100).map(|timer| timers.set(timer)).collect::<Vec<_>>(), (0..100).collect::<Vec<_>>());
        assert_eq!([timers.cancel(&7), timers.cancel(&7), timers.cancel(&70)], [Some(7), None, Some(70)]);
        assert_eq!((timers.take(50), timers.get(50)), (Some(50), None));
        assert_eq!([200, 201, 202, 203].map(|timer| timers.set(timer)), [7, 50, 70, 100]);
        assert_eq!(timers.slots().len(), 101);
    }
}
