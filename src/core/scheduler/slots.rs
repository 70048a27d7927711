//! Storage for pending events: a slab whose slots can also be linked into lists.

use std::hint::black_box;

/// The index of no slot.
pub(super) const NONE: u32 = u32::MAX;

#[derive(Clone, Debug)]
#[repr(align(64))]
struct Slot<E> {
    time: u64,
    /// The previous slot in the list. For an event in a day of the calendar, its position there.
    previous: u32,
    /// The next slot in the list, or the next free slot if this one is free.
    next: u32,
    event: Option<E>,
}

/// A doubly linked list of slots. Both ends are `NONE` if it is empty.
#[derive(Clone, Copy, Debug)]
pub(super) struct List {
    first: u32,
    last: u32,
}

impl List {
    pub(super) const EMPTY: List = List { first: NONE, last: NONE };

    pub(super) fn is_empty(self) -> bool {
        self.first == NONE
    }
}

#[derive(Clone, Debug)]
pub(super) struct Slots<E> {
    slots: Vec<Slot<E>>,
    /// The first free slot.
    free: u32,
}

impl<E> Slots<E> {
    pub(super) fn new() -> Self {
        Slots { slots: Vec::new(), free: NONE }
    }

    #[cfg(test)]
    pub(super) fn len(&self) -> usize {
        self.slots.len()
    }

    pub(super) fn reserve(&mut self, additional: usize) {
        self.slots.reserve(additional);
    }

    #[inline(always)]
    pub(super) fn insert(&mut self, time: u64, event: E) -> u32 {
        if self.free == NONE {
            self.grow();
        }
        let slot = self.free;
        let entry = &mut self.slots[slot as usize];
        self.free = entry.next;
        entry.time = time;
        entry.event = Some(event);
        slot
    }

    #[cold]
    fn grow(&mut self) {
        let slot = u32::try_from(self.slots.len()).ok().filter(|slot| *slot != NONE);
        self.slots.push(Slot { time: 0, previous: NONE, next: NONE, event: None });
        self.free = slot.expect("fewer than 2^32 events can be pending");
    }

    #[inline(always)]
    pub(super) fn remove(&mut self, slot: u32) -> E {
        let entry = &mut self.slots[slot as usize];
        let event = entry.event.take().expect("the slot of a pending event is not free");
        entry.next = self.free;
        self.free = slot;
        event
    }

    pub(super) fn event(&self, slot: u32) -> Option<&E> {
        self.slots.get(slot as usize)?.event.as_ref()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &E> {
        self.slots.iter().filter_map(|slot| slot.event.as_ref())
    }

    /// Returns the times of all events.
    pub(super) fn all_times(&self) -> impl Iterator<Item = u64> {
        self.slots.iter().filter(|slot| slot.event.is_some()).map(|slot| slot.time)
    }

    #[inline]
    pub(super) fn time(&self, slot: u32) -> u64 {
        self.slots[slot as usize].time
    }

    /// Returns the position set by [`set_position`](Self::set_position).
    pub(super) fn position(&self, slot: u32) -> u32 {
        self.slots[slot as usize].previous
    }

    /// Stores the position of an event in the days of the calendar. The slot must not be in a list.
    #[inline]
    pub(super) fn set_position(&mut self, slot: u32, position: u32) {
        self.slots[slot as usize].previous = position;
    }

    pub(super) fn push_back(&mut self, list: &mut List, slot: u32) {
        let last = list.last;
        let entry = &mut self.slots[slot as usize];
        (entry.previous, entry.next) = (last, NONE);
        match self.slots.get_mut(last as usize) {
            Some(last) => last.next = slot,
            None => list.first = slot,
        }
        list.last = slot;
    }

    pub(super) fn pop_front(&mut self, list: &mut List) -> Option<u32> {
        let slot = list.first;
        list.first = self.slots.get(slot as usize)?.next;
        match self.slots.get_mut(list.first as usize) {
            Some(next) => next.previous = NONE,
            None => list.last = NONE,
        }
        Some(slot)
    }

    /// Removes a slot from its list.
    pub(super) fn unlink(&mut self, list: &mut List, slot: u32) {
        let Slot { previous, next, .. } = self.slots[slot as usize];
        match self.slots.get_mut(previous as usize) {
            Some(entry) => entry.next = next,
            None => list.first = next,
        }
        match self.slots.get_mut(next as usize) {
            Some(entry) => entry.previous = previous,
            None => list.last = previous,
        }
    }

    /// Returns the times of the events in a list.
    pub(super) fn times(&self, list: List) -> impl Iterator<Item = u64> {
        let next = |entry: &&Slot<E>| self.slots.get(entry.next as usize);
        std::iter::successors(self.slots.get(list.first as usize), next).map(|entry| entry.time)
    }

    /// Loads slots into the cache.
    pub(super) fn prefetch(&self, slots: impl Iterator<Item = u32>) {
        let times = slots.filter_map(|slot| self.slots.get(slot as usize)).map(|entry| entry.time);
        black_box(times.fold(0, u64::wrapping_add));
    }
}
