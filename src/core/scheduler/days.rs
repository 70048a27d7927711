//! The buckets ("days") of the calendar queue, in a ring. A bucket holds its entries in the order of insertion.
//!
//! Buckets are linked lists of blocks of two cache lines each. Blocks are reused last in, first out, so that
//! writes hit the cache. One `Vec` for each bucket is slower by a sixth with 100,000 nodes, and by a fifth with a
//! million.

use super::slots::NONE;

/// An event in a day.
#[derive(Clone, Copy, Debug)]
pub(super) struct Entry {
    /// The time since the beginning of the day.
    pub(super) offset: u32,
    /// The slot of the event, or `NONE` if it was cancelled.
    pub(super) slot: u32,
}

/// The number of entries in a block.
const BLOCK: usize = 16;

#[derive(Clone, Copy, Debug)]
struct Day {
    /// The number of entries.
    len: u32,
    /// The last block, or `NONE` if there are no entries.
    last: u32,
}

const EMPTY: Day = Day { len: 0, last: NONE };

#[derive(Clone, Debug)]
pub(super) struct Days {
    ring: Vec<Day>,
    /// The number of entries in all days, including cancelled ones.
    len: usize,
    /// The entries of all blocks.
    entries: Vec<Entry>,
    /// For each block, the previous block of its day or, if the block is free, the next free block.
    links: Vec<u32>,
    /// The first free block.
    free: u32,
}

impl Default for Days {
    fn default() -> Self {
        Days { ring: Vec::new(), len: 0, entries: Vec::new(), links: Vec::new(), free: NONE }
    }
}

impl Days {
    /// Returns the number of days in the ring.
    #[inline]
    pub(super) fn count(&self) -> usize {
        self.ring.len()
    }

    /// Returns the number of entries in all days, including cancelled ones.
    #[inline]
    pub(super) fn len(&self) -> usize {
        self.len
    }

    /// Sets the number of days, which must be a power of two. All days must be empty.
    pub(super) fn set_count(&mut self, days: usize) {
        self.ring.clear();
        self.ring.resize(days, EMPTY);
    }

    #[inline]
    pub(super) fn is_empty(&self, day: u64) -> bool {
        self.ring[self.index(day)].len == 0
    }

    /// Appends an entry to a day and returns its position, for [`cancel`](Self::cancel).
    #[inline(always)]
    pub(super) fn push(&mut self, day: u64, entry: Entry) -> u32 {
        let index = self.index(day);
        let Day { len, last } = self.ring[index];
        let within = len as usize % BLOCK;
        let block = if within == 0 { self.add_block(last) } else { last };
        let position = block as usize * BLOCK + within;
        self.entries[position] = entry;
        self.ring[index] = Day { len: len + 1, last: block };
        self.len += 1;
        position as u32
    }

    pub(super) fn cancel(&mut self, position: u32) {
        self.entries[position as usize].slot = NONE;
    }

    /// Moves the entries of a day to the end of `into`, in order.
    pub(super) fn take(&mut self, day: u64, into: &mut Vec<Entry>) {
        let index = self.index(day);
        let Day { len, last } = std::mem::replace(&mut self.ring[index], EMPTY);
        let (begin, mut end, mut block) = (into.len(), len as usize, last);
        into.resize(begin + end, Entry { offset: 0, slot: NONE });
        self.len -= end;
        while end > 0 {
            let first = (end - 1) / BLOCK * BLOCK;
            let entries = &self.entries[block as usize * BLOCK..][..end - first];
            into[begin + first..begin + end].copy_from_slice(entries);
            let previous = std::mem::replace(&mut self.links[block as usize], self.free);
            (self.free, block, end) = (block, previous, first);
        }
    }

    #[inline(always)]
    fn index(&self, day: u64) -> usize {
        day as usize & (self.ring.len() - 1)
    }

    /// Allocates a block that follows the block `previous` of the same day.
    fn add_block(&mut self, previous: u32) -> u32 {
        if self.free == NONE {
            self.free = self.links.len() as u32;
            self.links.push(NONE);
            let entries = self.entries.len() + BLOCK;
            assert!(entries <= NONE as usize, "fewer than 2^32 events can be pending");
            self.entries.resize(entries, Entry { offset: 0, slot: NONE });
        }
        let block = self.free;
        self.free = std::mem::replace(&mut self.links[block as usize], previous);
        block
    }
}
