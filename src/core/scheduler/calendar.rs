//! A calendar queue of slots, ordered by time.
//!
//! R. Brown, "Calendar Queues: A Fast O(1) Priority Queue Implementation for the Simulation Event Set Problem",
//! CACM 1988. Time is divided into *days* (buckets) of about [`DAY`] events. The queue has three levels:
//!
//! - *today*, the current day, which is sorted;
//! - the following *days*, in a ring and unsorted;
//! - the timing wheel *far*, for events beyond the ring. A tick of the wheel is an eighth of the ring.
//!
//! The ring is long enough for most events to be inserted directly into their day. Timers that are cancelled long
//! before they are due are removed from the wheel. A small queue is a single sorted array instead.
//!
//! Events with equal times leave in the order of insertion, without sequence numbers: days and lists keep this
//! order, days are sorted stably, and the events of a tick move to their days before new events are added there.

use super::days::{Days, Entry};
use super::far::Far;
use super::slots::{NONE, Slots};
use crate::base::sort::ColdSort;
use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// A queue with more events than this changes from an array to a calendar.
const ARRAY_MAX: usize = 32;
/// A queue with fewer events than this changes back to an array.
const CALENDAR_MIN: usize = 8;
/// The intended number of events in a day.
const DAY: u64 = 32;
/// The same in a queue with at least [`PREFETCH_NODES_MIN`] events. Longer days prefetch more events at once, which is
/// about a fifth faster with 100,000 nodes.
const LONG_DAY: u64 = 256;
/// The smallest and the largest number of days in the ring.
const DAYS: [u64; 2] = [64, 1 << 20];
/// The binary logarithm of the number of ticks of the timing wheel that the ring covers.
const RING_TICKS_BITS: u32 = 3;
/// Up to this number of cancelled entries, the calendar is never rebuilt to remove them.
const CANCELLED_MIN: usize = 1_000;
/// With at least this number of events, their slots do not fit into the cache and are prefetched.
const PREFETCH_SLOTS_MIN: usize = 2_048;
/// With at least this number of events, the nodes that handle them do not fit into the cache, and are prefetched.
const PREFETCH_NODES_MIN: usize = 16_384;

#[derive(Clone, Debug, Default)]
pub(super) struct Calendar {
    /// The number of pending events.
    len: usize,
    /// Time and slot of all events if the queue is small, latest first. The calendar is not in use then.
    array: Vec<(u64, u32)>,
    is_array: bool,
    /// The sorted entries of the current day. The first `taken` have left.
    today: Vec<Entry>,
    taken: usize,
    /// Buffers for sorting a day.
    unsorted: Vec<Entry>,
    order: Vec<u64>,
    /// Events that were added for today or an earlier day and do not belong at the end of `today`, by time and
    /// sequence number.
    late: BinaryHeap<Reverse<(u64, u64, u32)>>,
    next_late: u64,
    /// The number of the current day, counted from the start of the run.
    day: u64,
    /// The binary logarithm of the length of a day in nanoseconds.
    day_bits: u32,
    /// The days after today and before `horizon`.
    days: Days,
    horizon: u64,
    /// The number of cancelled entries in `today` and `days`.
    cancelled: usize,
    /// The events from `horizon` on.
    far: Far,
    /// Whether a day has started since the last call of [`take_day_started`](Self::take_day_started).
    day_started: bool,
    /// Set if the length of days is unknown, because all pending events have the same time, as after adding nodes.
    /// The ring then takes the events of all days, and the calendar is rebuilt before the next day starts.
    is_provisional: bool,
    /// The time at which the calendar was built, and the number of events then.
    built_at: u64,
    built_for: usize,
    /// The number of events taken since `built_at`.
    popped: u64,
    /// The value of `popped` at which the length of days is checked.
    check_after: u64,
    /// With more events than this, the calendar is rebuilt.
    max_len: usize,
}

impl Calendar {
    pub(super) fn new() -> Self {
        Calendar { is_array: true, max_len: ARRAY_MAX, ..Calendar::default() }
    }

    #[inline]
    pub(super) fn len(&self) -> usize {
        self.len
    }

    #[inline(always)]
    pub(super) fn push<E>(&mut self, slots: &mut Slots<E>, time: u64, slot: u32) {
        self.len += 1;
        if self.is_array {
            // Branch-free insertion, because the position is unpredictable. An event goes before those with equal
            // times, because the array is in reverse order.
            let mut last = (time, slot);
            for entry in &mut self.array {
                (*entry, last) = if entry.0 > last.0 { (*entry, last) } else { (last, *entry) };
            }
            self.array.push(last);
        } else {
            self.insert(slots, time, slot);
        }
        if self.len > self.max_len {
            self.rebuild(slots, false);
        }
    }

    /// Removes the next event if it is due at `end` or before.
    #[inline(always)]
    pub(super) fn pop_until<E>(&mut self, slots: &mut Slots<E>, end: u64) -> Option<u32> {
        if self.is_array {
            let &(time, slot) = self.array.last()?;
            if time > end {
                return None;
            }
            self.array.pop();
            self.len -= 1;
            return Some(slot);
        }
        self.pop_from_days(slots, end)
    }

    #[inline(always)]
    fn pop_from_days<E>(&mut self, slots: &mut Slots<E>, end: u64) -> Option<u32> {
        let (time, slot, is_late) = self.next(slots)?;
        if time > end {
            return None;
        }
        match is_late {
            true => drop(self.late.pop()),
            false => self.taken += 1,
        }
        self.len -= 1;
        self.popped += 1;
        if self.popped >= self.check_after || self.len < CALENDAR_MIN {
            self.check_day_length(slots, time);
        }
        Some(slot)
    }

    /// Returns the time of the next event.
    pub(super) fn next_time<E>(&mut self, slots: &mut Slots<E>) -> Option<u64> {
        match self.is_array {
            true => self.array.last().map(|next| next.0),
            false => self.next(slots).map(|next| next.0),
        }
    }

    /// Removes a pending event.
    pub(super) fn remove<E>(&mut self, slots: &mut Slots<E>, slot: u32) {
        self.len -= 1;
        let time = slots.time(slot);
        if self.is_array {
            let first = self.array.partition_point(|other| other.0 > time);
            let index = self.array[first..].iter().position(|other| other.1 == slot);
            self.array.remove(first + index.expect("a pending event is in the array"));
            return;
        }
        let day = time >> self.day_bits;
        if day >= self.horizon {
            self.far.remove(slots, slot);
        } else if day > self.day {
            self.days.cancel(slots.position(slot));
            self.cancelled += 1;
        } else if !self.remove_from_today(time, slot) {
            self.late.retain(|late| late.0.2 != slot);
        }
        if self.cancelled > 2 * self.len + CANCELLED_MIN {
            self.rebuild(slots, false);
        }
    }

    /// Returns true if a day has started since the last call and the queue has at least [`PREFETCH_NODES_MIN`]
    /// events.
    #[inline]
    pub(super) fn take_day_started(&mut self) -> bool {
        std::mem::take(&mut self.day_started)
    }

    /// Returns the slots of the remaining entries of the current day. Those of cancelled events are `NONE`.
    pub(super) fn today(&self) -> impl Iterator<Item = u32> {
        self.today[self.taken..].iter().map(|entry| entry.slot)
    }

    /// Cancels an event of the current day. Returns false if it is not in `today`, because it was late.
    fn remove_from_today(&mut self, time: u64, slot: u32) -> bool {
        let begin = self.day << self.day_bits;
        let rest = &mut self.today[self.taken..];
        let first = rest.partition_point(|entry| begin + u64::from(entry.offset) < time);
        let same = rest[first..].iter_mut().take_while(|entry| begin + u64::from(entry.offset) == time);
        let entry = same.into_iter().find(|entry| entry.slot == slot);
        if let Some(entry) = entry {
            entry.slot = NONE;
            self.cancelled += 1;
            return true;
        }
        false
    }

    /// Returns the binary logarithm of the number of days in a tick of the timing wheel.
    fn tick_bits(&self) -> u32 {
        self.days.count().ilog2() - RING_TICKS_BITS
    }

    #[inline(always)]
    fn insert<E>(&mut self, slots: &mut Slots<E>, time: u64, slot: u32) {
        let day = time >> self.day_bits;
        let offset = (time & ((1 << self.day_bits) - 1)) as u32;
        if day <= self.day {
            let is_last = self.late.is_empty() && self.today.last().is_none_or(|last| last.offset <= offset);
            if day == self.day && is_last {
                self.today.push(Entry { offset, slot });
            } else {
                self.late.push(Reverse((time, self.next_late, slot)));
                self.next_late += 1;
            }
        } else if day < self.horizon {
            slots.set_position(slot, self.days.push(day, Entry { offset, slot }));
        } else {
            self.far.push(slots, slot);
        }
    }

    /// Returns the next event of the calendar without removing it: its time, its slot, and whether it is in
    /// `late`.
    #[inline(always)]
    fn next<E>(&mut self, slots: &mut Slots<E>) -> Option<(u64, u32, bool)> {
        loop {
            let begin = self.day << self.day_bits;
            match self.today.get(self.taken) {
                Some(Entry { slot: NONE, .. }) => {
                    self.taken += 1;
                    self.cancelled -= 1;
                }
                Some(&Entry { offset, slot }) => {
                    let time = begin + u64::from(offset);
                    // At equal times, late events come second: they were added after the others.
                    return match self.late.peek() {
                        Some(Reverse(late)) if late.0 < time => Some((late.0, late.2, true)),
                        _ => Some((time, slot, false)),
                    };
                }
                None => match self.late.peek() {
                    Some(Reverse(late)) => return Some((late.0, late.2, true)),
                    None => self.start_next_day(slots)?,
                },
            }
        }
    }

    /// Starts the next day that has entries, or rebuilds a provisional calendar. Returns `None` if there are no
    /// events.
    fn start_next_day<E>(&mut self, slots: &mut Slots<E>) -> Option<()> {
        if self.is_provisional {
            self.rebuild(slots, true);
            return Some(());
        }
        if self.days.len() == 0 {
            let first = self.far.first(slots)?;
            self.far.advance_to(slots, first);
            self.day = (first << self.tick_bits()) - 1;
            self.move_horizon(slots);
        }
        let mut day = self.day + 1;
        while self.days.is_empty(day) {
            day += 1;
        }
        self.day = day;
        self.today.clear();
        self.taken = 0;
        self.unsorted.clear();
        self.days.take(day, &mut self.unsorted);
        // Sort integers of offset and index: this is stable, and faster than a stable sort of the entries.
        self.order.clear();
        self.order
            .extend((0..).zip(&self.unsorted).map(|(index, entry)| u64::from(entry.offset) << 32 | index));
        self.order.sort_unstable();
        self.today.extend(self.order.iter().map(|key| self.unsorted[*key as u32 as usize]));
        self.move_horizon(slots);
        self.day_started = self.len >= PREFETCH_NODES_MIN;
        if self.len >= PREFETCH_SLOTS_MIN {
            slots.prefetch(self.today.iter().map(|entry| entry.slot));
        }
        Some(())
    }

    /// Moves the horizon as far as the ring allows, by whole ticks, and moves events from the timing wheel to
    /// their days.
    fn move_horizon<E>(&mut self, slots: &mut Slots<E>) {
        let bits = self.tick_bits();
        let end = (self.day + self.days.count() as u64) >> bits;
        self.horizon = end << bits;
        while let Some(mut list) = self.far.take_before(slots, end) {
            while let Some(slot) = slots.pop_front(&mut list) {
                self.insert(slots, slots.time(slot), slot);
            }
        }
    }

    /// Rebuilds the calendar if its days are more than four times too long or too short, or if it has too few
    /// events.
    fn check_day_length<E>(&mut self, slots: &mut Slots<E>, now: u64) {
        let gap = now.saturating_sub(self.built_at) / self.popped;
        let fits =
            self.day_bits.abs_diff(day_bits(gap, self.built_for)) <= 2 && self.len * 4 > self.built_for;
        if !fits || self.len < CALENDAR_MIN {
            self.rebuild(slots, false);
        } else {
            (self.built_at, self.popped) = (now, 0);
        }
    }

    /// Removes and returns all slots. Those with equal times are in order.
    fn take_all<E>(&mut self, slots: &mut Slots<E>) -> Vec<u32> {
        let mut all: Vec<u32> = self.array.drain(..).rev().map(|entry| entry.1).collect();
        all.extend(self.today.drain(..).skip(self.taken).map(|entry| entry.slot));
        let mut late: Vec<_> = self.late.drain().collect();
        late.cold_sort();
        all.extend(late.into_iter().rev().map(|late| late.0.2));
        // Any order of days will do: events with equal times are in the same day.
        let mut entries = Vec::new();
        (0..self.days.count() as u64).for_each(|day| self.days.take(day, &mut entries));
        all.extend(entries.iter().map(|entry| entry.slot));
        for mut list in std::mem::take(&mut self.far).into_lists() {
            all.extend(std::iter::from_fn(|| slots.pop_front(&mut list)));
        }
        all.retain(|slot| *slot != NONE);
        all
    }

    /// Rebuilds the queue with a suitable length and number of days for the pending events.
    ///
    /// If `starts_day` is set, the result is a calendar that is not provisional, even if it is small.
    fn rebuild<E>(&mut self, slots: &mut Slots<E>, starts_day: bool) {
        let all = self.take_all(slots);
        let mut times: Vec<u64> = all.iter().map(|slot| slots.time(*slot)).collect();
        let now = times.iter().min().copied().unwrap_or(self.built_at);
        // The mean time between events: measured since the last rebuild, or else estimated from the times of the
        // earliest 90% of the pending events.
        let mut time_until = |index: usize| *times.select_nth_unstable(index).1 - now;
        let measured = if self.popped < 64 { 0 } else { now.saturating_sub(self.built_at) / self.popped };
        let due = match all.len() {
            0 => 0,
            len => {
                Some(time_until(len * 9 / 10)).filter(|due| *due > 0).unwrap_or_else(|| time_until(len - 1))
            }
        };
        let estimated = due / (all.len() as u64).max(1);
        let gap = if measured == 0 || self.is_provisional && estimated > 0 { estimated } else { measured };
        self.is_provisional = gap == 0 && !starts_day;
        (self.built_for, self.built_at, self.popped) = (all.len(), now, 0);
        (self.taken, self.cancelled, self.day_started) = (0, 0, false);
        self.check_after = (all.len() as u64).max(512);
        self.is_array = all.len() <= ARRAY_MAX && !starts_day;
        self.max_len = if self.is_array {
            ARRAY_MAX
        } else if self.is_provisional {
            usize::MAX
        } else {
            4 * all.len()
        };
        if self.is_array {
            self.array = all.iter().map(|slot| (slots.time(*slot), *slot)).rev().collect();
            self.array.sort_by_key(|entry| Reverse(entry.0));
            return;
        }
        self.day_bits = day_bits(gap, all.len());
        let days = (all.len() as u64 * 5 / day_len(all.len())).next_power_of_two().clamp(DAYS[0], DAYS[1]);
        self.days.set_count(days as usize);
        // Start one day early, so that the first day with events is sorted like any other.
        self.day = (now >> self.day_bits).max(1) - 1;
        let end = (self.day + days) >> self.tick_bits();
        self.far = Far::new(self.day_bits + self.tick_bits(), end);
        self.horizon = if self.is_provisional { u64::MAX } else { end << self.tick_bits() };
        for slot in all {
            self.insert(slots, slots.time(slot), slot);
        }
    }
}

/// Returns the intended number of events in a day if `events` are pending.
fn day_len(events: usize) -> u64 {
    if events < PREFETCH_NODES_MIN { DAY } else { LONG_DAY }
}

/// Returns the binary logarithm of the length of a day if `gap` nanoseconds pass between events.
///
/// It is at least 1, so that the numbers of days beyond the end of time do not overflow, and at most 32, so that
/// an offset within a day fits into a `u32`.
fn day_bits(gap: u64, events: usize) -> u32 {
    (day_len(events) * gap.min(1 << 50)).max(2).ilog2().min(u32::BITS)
}
