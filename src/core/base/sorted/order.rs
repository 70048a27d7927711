//! The order of the entries of a large map, as their indices. It is not generic, so most of it is compiled only once.

use std::cmp::Ordering;

/// The max number of indices in a block. An index that comes or goes moves only those behind it in its block.
/// Unit tests have small blocks, so that they have many.
const BLOCK: usize = if cfg!(test) { 4 } else { 256 };
/// The number of keys that a search tries one by one, from the highest.
const HIGHEST: usize = 3;

/// Indices in blocks. Only a single block can be empty.
#[derive(Debug, Default)]
pub(super) struct Order {
    blocks: Vec<Vec<u32>>,
}

/// A block and an offset in it. The offset is the block's length only at the end of the last block.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Place(usize, usize);

/// The indices from one place up to another.
#[derive(Clone, Debug)]
pub(super) struct Indices<'o> {
    order: &'o Order,
    start: Place,
    end: Place,
}

impl Order {
    pub(super) const fn new() -> Order {
        Order { blocks: Vec::new() }
    }

    /// Returns the order of `len` entries that are sorted.
    pub(super) fn ascending(len: usize) -> Order {
        let block = |first: usize| (first as u32..len.min(first + BLOCK) as u32).collect();
        Order { blocks: (0..len).step_by(BLOCK).map(block).collect() }
    }

    #[inline]
    pub(super) fn end(&self) -> Place {
        self.blocks.last().map_or(Place(0, 0), |last| Place(self.blocks.len() - 1, last.len()))
    }

    /// Returns the place of a key, or where to insert it. `compare` compares the key of an entry to it.
    ///
    /// It is inlined so that the common case calls `compare` directly.
    #[inline]
    pub(super) fn find(&self, compare: &dyn Fn(usize) -> Ordering) -> Result<Place, Place> {
        let Some((last, others)) = self.blocks.split_last() else { return Err(self.end()) };

        // Most keys that are sought are new, or among the highest.
        for offset in (last.len().saturating_sub(HIGHEST)..last.len()).rev() {
            match compare(last[offset] as usize) {
                Ordering::Less => return Err(Place(others.len(), offset + 1)),
                Ordering::Equal => return Ok(Place(others.len(), offset)),
                Ordering::Greater => {}
            }
        }
        if last.is_empty() { Err(self.end()) } else { self.bisect(compare) }
    }

    #[inline(never)]
    fn bisect(&self, compare: &dyn Fn(usize) -> Ordering) -> Result<Place, Place> {
        // A queue removes its lowest key.
        if compare(self.get(Place(0, 0))).is_eq() {
            return Ok(Place(0, 0));
        }

        let is_before = |block: &Vec<u32>| block.last().is_none_or(|last| compare(*last as usize).is_lt());
        let block = self.blocks[..self.blocks.len() - 1].partition_point(is_before);
        let offset = self.blocks[block].binary_search_by(|index| compare(*index as usize));
        offset.map(|offset| Place(block, offset)).map_err(|offset| Place(block, offset))
    }

    #[inline]
    pub(super) fn get(&self, Place(block, offset): Place) -> usize {
        self.blocks[block][offset] as usize
    }

    #[inline]
    pub(super) fn set(&mut self, Place(block, offset): Place, index: usize) {
        self.blocks[block][offset] = index as u32;
    }

    #[inline]
    pub(super) fn insert(&mut self, Place(block, offset): Place, index: usize) {
        let index = u32::try_from(index).expect("a map has fewer than four billion entries");
        match self.blocks.get_mut(block) {
            Some(indices) if offset == indices.len() && offset < BLOCK => indices.push(index),
            _ => self.insert_and_split(Place(block, offset), index),
        }
    }

    fn insert_and_split(&mut self, Place(block, offset): Place, index: u32) {
        if self.blocks.is_empty() {
            self.blocks.push(Vec::new());
        }
        let indices = &mut self.blocks[block];
        indices.insert(offset, index);

        if indices.len() > BLOCK {
            let upper = indices.split_off(BLOCK / 2);
            self.blocks.insert(block + 1, upper);
        }
    }

    #[inline]
    pub(super) fn remove(&mut self, Place(block, offset): Place) -> usize {
        let indices = &mut self.blocks[block];
        let index =
            if offset + 1 == indices.len() { indices.swap_remove(offset) } else { indices.remove(offset) };
        if indices.is_empty() && self.blocks.len() > 1 {
            self.blocks.remove(block);
        }
        index as usize
    }

    /// Returns the place after that of an index.
    pub(super) fn after(&self, Place(block, offset): Place) -> Place {
        let ends_block = offset + 1 == self.blocks[block].len() && block + 1 < self.blocks.len();
        if ends_block { Place(block + 1, 0) } else { Place(block, offset + 1) }
    }

    fn before(&self, Place(block, offset): Place) -> Place {
        if offset == 0 {
            Place(block - 1, self.blocks[block - 1].len() - 1)
        } else {
            Place(block, offset - 1)
        }
    }

    pub(super) fn between(&self, start: Place, end: Place) -> Indices<'_> {
        Indices { order: self, start, end }
    }

    pub(super) fn all(&self) -> Indices<'_> {
        self.between(Place::default(), self.end())
    }

    /// Sorts the entries with `swap`, and is then ascending.
    pub(super) fn arrange(&mut self, swap: &mut dyn FnMut(usize, usize)) {
        if !self.blocks.iter().flatten().is_sorted() {
            let indices = Vec::from_iter(self.all());
            *self = Order::ascending(indices.len());
            crate::base::sort::arrange(indices, swap);
        }
    }
}

/// A derived one would be compiled again in each crate.
impl Clone for Order {
    fn clone(&self) -> Order {
        Order { blocks: self.blocks.clone() }
    }
}

impl Iterator for Indices<'_> {
    type Item = usize;

    fn next(&mut self) -> Option<usize> {
        if self.start >= self.end {
            return None;
        }
        let index = self.order.get(self.start);
        self.start = self.order.after(self.start);
        Some(index)
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        let Indices { order, start, end } = self;
        let whole: usize = order.blocks.iter().take(end.0).skip(start.0).map(Vec::len).sum();
        let len = if start < end { whole + end.1 - start.1 } else { 0 };
        (len, Some(len))
    }
}

impl ExactSizeIterator for Indices<'_> {}

impl DoubleEndedIterator for Indices<'_> {
    fn next_back(&mut self) -> Option<usize> {
        if self.start >= self.end {
            return None;
        }
        self.end = self.order.before(self.end);
        Some(self.order.get(self.end))
    }
}
