//! The discrete-event scheduler: the queue of pending events, which decides what happens next.
//!
//! Events are ordered by time. At equal times, planned events come before scheduled ones, and each group is first
//! in, first out. Events are stored in [`Slots`] and do not move until they are taken; the [`Calendar`] sorts slot
//! indices.

mod calendar;
mod days;
mod far;
mod slots;

use crate::base::time::Time;
use calendar::Calendar;
use slots::Slots;
use std::collections::BTreeMap;

/// The key of a scheduled event.
#[derive(Clone, Copy, Debug)]
pub(crate) struct EventHandle(pub(crate) u32);

/// A priority queue of events of type `E`.
#[derive(Clone, Debug)]
pub(crate) struct Scheduler<E> {
    slots: Slots<E>,
    calendar: Calendar,
    /// The planned events by time and sequence number.
    planned: BTreeMap<(u64, u64), E>,
    /// The time of the first of them.
    first_planned: Option<u64>,
    /// The sequence number of the next planned event.
    next_plan: u64,
}

impl<E> Scheduler<E> {
    pub(crate) fn new() -> Self {
        Scheduler {
            slots: Slots::new(),
            calendar: Calendar::new(),
            planned: BTreeMap::new(),
            first_planned: None,
            next_plan: 0,
        }
    }

    pub(crate) fn reserve(&mut self, additional: usize) {
        self.slots.reserve(additional);
    }

    #[inline(always)]
    pub(crate) fn schedule(&mut self, time: Time, event: E) -> EventHandle {
        let time = time.as_nanoseconds();
        let slot = self.slots.insert(time, event);
        self.calendar.push(&mut self.slots, time, slot);
        EventHandle(slot)
    }

    /// Adds an event that comes before all scheduled events with the same time. It cannot be cancelled.
    pub(crate) fn plan(&mut self, time: Time, event: E) {
        self.planned.insert((time.as_nanoseconds(), self.next_plan), event);
        self.next_plan += 1;
        self.note_first_planned();
    }

    /// Returns a scheduled event with its time.
    pub(crate) fn get(&self, EventHandle(slot): EventHandle) -> (Time, &E) {
        let event = self.slots.event(slot).expect("the slot of a pending event is not free");
        (Time::from_nanoseconds(self.slots.time(slot)), event)
    }

    /// Removes a scheduled event and returns it.
    pub(crate) fn cancel(&mut self, EventHandle(slot): EventHandle) -> E {
        self.calendar.remove(&mut self.slots, slot);
        self.slots.remove(slot)
    }

    /// Removes the next event if it is due at `end` or before, and returns it with its time.
    #[inline(always)]
    pub(crate) fn next_until(&mut self, end: Time) -> Option<(Time, E)> {
        let end = end.as_nanoseconds();
        let slot = match self.first_planned {
            Some(time) if time <= end => self.next_with_planned(time),
            _ => self.calendar.pop_until(&mut self.slots, end)?,
        };
        Some((Time::from_nanoseconds(self.slots.time(slot)), self.slots.remove(slot)))
    }

    /// Removes the next event, where the first planned one is due at `time`.
    #[inline(never)]
    fn next_with_planned(&mut self, time: u64) -> u32 {
        if time > 0
            && let Some(slot) = self.calendar.pop_until(&mut self.slots, time - 1)
        {
            return slot;
        }

        let (_, event) = self.planned.pop_first().expect("an event is planned");
        self.note_first_planned();
        self.slots.insert(time, event)
    }

    fn note_first_planned(&mut self) {
        self.first_planned = self.planned.keys().next().map(|(time, _)| *time);
    }

    /// Returns the time of the next event.
    pub(crate) fn next_time(&mut self) -> Option<Time> {
        let scheduled = self.calendar.next_time(&mut self.slots);
        scheduled.into_iter().chain(self.first_planned).min().map(Time::from_nanoseconds)
    }

    /// Returns the time of the last planned event.
    pub(crate) fn last_planned(&self) -> Option<Time> {
        self.planned.keys().next_back().map(|(time, _)| Time::from_nanoseconds(*time))
    }

    /// Returns the times of the scheduled events, in no particular order.
    pub(crate) fn times(&self) -> impl Iterator<Item = Time> {
        self.slots.all_times().map(Time::from_nanoseconds)
    }

    /// Returns the number of pending events.
    #[inline]
    pub(crate) fn len(&self) -> usize {
        self.calendar.len() + self.planned.len()
    }

    /// Returns the pending events in no particular order.
    pub(crate) fn pending(&self) -> impl Iterator<Item = &E> {
        self.slots.iter().chain(self.planned.values())
    }

    /// Returns true if [`coming`](Self::coming) has new events since the last call, and the queue is so large that
    /// prefetching what they need pays off.
    #[inline]
    pub(crate) fn knows_more(&mut self) -> bool {
        self.calendar.take_day_started()
    }

    /// Returns the events of the current day of the calendar, which come next.
    pub(crate) fn coming(&self) -> impl Iterator<Item = &E> {
        self.calendar.today().filter_map(|slot| self.slots.event(slot))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// The reference implementation. The key is the time, whether the event was scheduled and not planned, and its
    /// number.
    type Sorted = std::collections::BTreeMap<(u64, bool, usize), usize>;

    /// A scheduler and a reference implementation that receive the same calls.
    struct Compared {
        scheduler: Scheduler<usize>,
        sorted: Sorted,
        handles: Vec<(EventHandle, u64, usize)>,
        now: u64,
        count: usize,
    }

    impl Compared {
        fn new() -> Self {
            let (scheduler, sorted) = (Scheduler::new(), Sorted::new());
            Compared { scheduler, sorted, handles: Vec::new(), now: 0, count: 0 }
        }

        fn schedule(&mut self, time: u64) {
            let handle = self.scheduler.schedule(Time::from_nanoseconds(time), self.count);
            self.sorted.insert((time, true, self.count), self.count);
            self.handles.push((handle, time, self.count));
            self.count += 1;
        }

        fn plan(&mut self, time: u64) {
            self.scheduler.plan(Time::from_nanoseconds(time), self.count);
            self.sorted.insert((time, false, self.count), self.count);
            self.count += 1;
        }

        fn pop_until(&mut self, end: u64) {
            let first = self.sorted.first_entry().filter(|first| first.key().0 <= end);
            let first = first.map(|first| (first.key().0, first.remove()));
            let next = self.scheduler.next_until(Time::from_nanoseconds(end));
            let taken = next.map(|(time, event)| (time.as_nanoseconds(), event));
            assert_eq!(taken, first);
            if let Some((time, event)) = first {
                self.now = time;
                self.handles.retain(|handle| handle.2 != event);
            }
        }

        fn cancel(&mut self, random: u64) {
            if !self.handles.is_empty() {
                let index = random as usize % self.handles.len();
                let (handle, time, event) = self.handles.swap_remove(index);
                assert_eq!(self.scheduler.cancel(handle), event);
                self.sorted.remove(&(time, true, event));
            }
        }

        fn finish(&mut self) {
            assert_eq!(self.scheduler.len(), self.sorted.len());
            let mut pending: Vec<usize> = self.scheduler.pending().copied().collect();
            pending.sort_unstable();
            let mut expected: Vec<usize> = self.sorted.values().copied().collect();
            expected.sort_unstable();
            assert_eq!(pending, expected);
            while !self.sorted.is_empty() {
                self.pop_until(u64::MAX);
            }
            assert!(self.scheduler.next_until(Time::MAX).is_none());
        }
    }

    proptest! {
        /// With enough events to use and resize all parts of the calendar. With a small spread, many have equal times.
        #[test]
        fn events_leave_in_order(
            spread in 1u32..45,
            bits in prop::collection::vec((0u32..40, any::<u64>(), 0u8..16), 0..3_000),
            burst in 0usize..2_000,
        ) {
            let mut compared = Compared::new();
            for _ in 0..burst {
                compared.schedule(0);
            }
            for (bits, random, action) in bits {
                let ahead = compared.now + random % (1 << bits.min(spread));
                match action {
                    0..6 => compared.pop_until(u64::MAX),
                    6 => compared.pop_until(ahead),
                    7 => compared.plan(ahead),
                    8 | 9 => compared.cancel(random),
                    _ => compared.schedule(ahead),
                }
            }
            compared.finish();
        }
    }

    #[test]
    fn events_at_the_end_of_time_leave_in_order() {
        let mut compared = Compared::new();
        for count in 0..200 {
            compared.schedule(u64::MAX - count % 3);
            compared.schedule(count);
        }
        compared.finish();
    }

    /// Like timers that are reset long before they are due.
    #[test]
    fn cancelled_events_free_their_slots() {
        let mut scheduler = Scheduler::new();
        let at = Time::from_nanoseconds;
        let mut handles: Vec<EventHandle> =
            (0..100).map(|count| scheduler.schedule(at(1_000_000 + count), count)).collect();
        for round in 0..10_000 {
            for (count, handle) in (0..).zip(&mut handles) {
                scheduler.cancel(*handle);
                *handle = scheduler.schedule(at(1_000_000 + 100 * round + count), count);
            }
        }
        assert_eq!(scheduler.len(), 100);
        assert!(scheduler.slots.len() <= 101);
    }
}
