//! The content of a file in memory, without its holes.

use crate::sys::fs::next_data;
use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;

pub(super) const PAGE: u64 = 4096;
type Page = [u8; PAGE as usize];
const ZEROS: Page = [0; PAGE as usize];
/// Files are read and written in pieces of this size.
const CHUNK: u64 = 64 * PAGE;

#[derive(Clone, Default, PartialEq)]
pub(crate) struct Content {
    size: u64,
    /// By offset. Missing pages are zeros, and so are the bytes after `size`.
    pages: BTreeMap<u64, Box<Page>>,
}

impl Content {
    pub(crate) fn new(bytes: &[u8]) -> Content {
        let mut content = Content { size: bytes.len() as u64, ..Content::default() };
        content.write(0, bytes);
        content
    }

    pub(super) fn hole(size: u64) -> Content {
        Content { size, ..Content::default() }
    }

    /// Reads the pages of a file that overlap `range`. Moves the file's offset.
    pub(crate) fn read(file: &File, range: Range<u64>) -> io::Result<Content> {
        let mut content = Content { size: file.metadata()?.len(), ..Content::default() };
        let end = content.size.min(range.end.saturating_add(PAGE - 1) / PAGE * PAGE);
        let (mut offset, mut buffer) = (range.start / PAGE * PAGE, Vec::new());
        while let Some(data) = next_data(file, offset).filter(|data| data.start < end) {
            offset = data.end.min(end);
            for start in (data.start..offset).step_by(CHUNK as usize) {
                buffer.resize(CHUNK.min(offset - start) as usize, 0);
                file.read_exact_at(&mut buffer, start)?;
                content.write(start, &buffer);
            }
        }
        Ok(content)
    }

    pub(super) fn write_to(&self, file: &File) -> io::Result<()> {
        let (mut start, mut buffer) = (0, Vec::new());
        for (offset, page) in &self.pages {
            if *offset != start + buffer.len() as u64 || buffer.len() as u64 == CHUNK {
                file.write_all_at(&buffer, start)?;
                buffer.clear();
                start = *offset;
            }
            buffer.extend_from_slice(&page[..PAGE.min(self.size - offset) as usize]);
        }
        file.write_all_at(&buffer, start)?;
        if start + (buffer.len() as u64) < self.size { file.set_len(self.size) } else { Ok(()) }
    }

    pub(super) fn size(&self) -> u64 {
        self.size
    }

    /// Counts the bytes that differ from those of `other`, up to the end of the shorter one.
    pub(super) fn differences(&self, other: &Content) -> u64 {
        let end = self.size.min(other.size);
        let only_other = other.pages.keys().filter(|offset| !self.pages.contains_key(offset));
        let count = |offset: &u64| {
            let [own, other] = [self, other].map(|it| it.pages.get(offset).map_or(&ZEROS, |page| &**page));
            let length = if own == other { 0 } else { end.saturating_sub(*offset).min(PAGE) as usize };
            own.iter().zip(other).take(length).filter(|(own, other)| own != other).count() as u64
        };
        self.pages.keys().chain(only_other).map(count).sum()
    }

    /// Returns the bytes of memory that this takes.
    pub(super) fn weight(&self) -> u64 {
        self.pages.len() as u64 * PAGE
    }

    /// Overwrites bytes. Those after the end are dropped.
    pub(super) fn write(&mut self, mut offset: u64, bytes: &[u8]) {
        let mut bytes = &bytes[..bytes.len().min(self.size.saturating_sub(offset) as usize)];
        while !bytes.is_empty() {
            let (start, within) = (offset / PAGE * PAGE, (offset % PAGE) as usize);
            let (part, rest) = bytes.split_at(bytes.len().min(PAGE as usize - within));
            if *part != ZEROS[..part.len()] || self.pages.contains_key(&start) {
                let page = self.pages.entry(start).or_insert_with(|| Box::new(ZEROS));
                page[within..][..part.len()].copy_from_slice(part);
            }
            (offset, bytes) = (offset + part.len() as u64, rest);
        }
    }

    pub(super) fn resize(&mut self, size: u64) {
        self.pages.split_off(&size);
        if let Some(page) = self.pages.get_mut(&(size / PAGE * PAGE)) {
            page[(size % PAGE) as usize..].fill(0);
        }
        self.size = size;
    }

    /// Undoes a truncation: takes the size of `old`, and its bytes after the current end.
    pub(super) fn restore_tail(&mut self, old: &Content) {
        let end = std::mem::replace(&mut self.size, old.size);
        for (offset, page) in old.pages.range(end / PAGE * PAGE..) {
            let skipped = end.saturating_sub(*offset);
            self.write(offset + skipped, &page[skipped as usize..]);
        }
    }

    /// Takes over the pages of `new` that overlap `range`, and returns the previous bytes of those that differ.
    pub(super) fn update(&mut self, mut new: Content, range: Range<u64>) -> Vec<(u64, Vec<u8>)> {
        self.resize(new.size);
        let (start, mut changed) = (range.start / PAGE * PAGE, Vec::new());
        let gone = self.pages.range(start..range.end.max(start)).map(|(offset, _)| *offset);
        for offset in gone.filter(|offset| !new.pages.contains_key(offset)).collect::<Vec<_>>() {
            new.pages.insert(offset, Box::new(ZEROS));
        }
        for (offset, page) in new.pages {
            let old = self.pages.get(&offset).map_or(&ZEROS, |page| page);
            if *old != *page {
                changed.push((offset, old[..PAGE.min(self.size - offset) as usize].to_vec()));
                self.pages.insert(offset, page);
            }
        }
        changed
    }

    #[cfg(test)]
    pub(super) fn bytes(&self) -> Vec<u8> {
        let page = |offset: u64| self.pages.get(&(offset / PAGE * PAGE));
        (0..self.size).map(|offset| page(offset).map_or(0, |page| page[(offset % PAGE) as usize])).collect()
    }
}
