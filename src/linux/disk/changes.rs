//! The unsynced changes of one file, as an undo log. A sync drops entries, and a crash applies some of them.

use super::content::{Content, PAGE};
use crate::random::Random;
use netsplit::process::sorted::{LargeMap, LargeSet};
use std::collections::VecDeque;
use std::ops::Range;

/// The unit that a disk writes atomically.
const SECTOR: u64 = 512;
/// With a longer log, the oldest changes become durable, as Linux writes back when too many pages are dirty.
const MAX_WEIGHT: u64 = 256 << 20;

/// The position of a change in the order of all changes to a disk.
pub(crate) type Seq = u64;

pub(super) enum Change {
    /// Existing bytes within one page were replaced. `is_stuck` if a sync has failed for them: Linux marks such pages clean, so later
    /// syncs skip them.
    Overwrite { offset: u64, old: Vec<u8>, is_stuck: bool },
    /// The file grew. Its last `written` bytes are new data, and the rest is a hole.
    Grow { from: u64, to: u64, written: u64 },
    /// `old` has the previous size, and the bytes that were cut off.
    Truncate { to: u64, old: Content },
}

impl Change {
    fn weight(&self) -> u64 {
        size_of::<(Seq, Change)>() as u64
            + match self {
                Change::Overwrite { old, .. } => old.len() as u64,
                Change::Grow { .. } => 0,
                Change::Truncate { old, .. } => old.weight(),
            }
    }
}

#[derive(Default)]
pub(super) struct Changes {
    log: VecDeque<(Seq, Change)>,
    weight: u64,
}

/// Splits `range` at the multiples of `unit`.
fn pieces(range: Range<u64>, unit: u64) -> impl Iterator<Item = Range<u64>> {
    let units = if range.is_empty() { 0..0 } else { range.start / unit..range.end.div_ceil(unit) };
    units.map(move |index| range.start.max(index * unit)..range.end.min((index + 1) * unit))
}

impl Changes {
    pub(super) fn is_empty(&self) -> bool {
        self.log.is_empty()
    }

    pub(super) fn push(&mut self, seq: Seq, change: Change) {
        self.weight += change.weight();
        self.log.push_back((seq, change));
        if self.weight > MAX_WEIGHT && self.log.len() > 1 {
            self.sync(self.log[self.log.len() / 2 - 1].0, 0..u64::MAX);
        }
    }

    pub(super) fn overwrite(&mut self, seq: Seq, offset: u64, old: &[u8]) {
        for piece in pieces(offset..offset + old.len() as u64, PAGE) {
            let old = old[(piece.start - offset) as usize..(piece.end - offset) as usize].to_vec();
            self.push(seq, Change::Overwrite { offset: piece.start, old, is_stuck: false });
        }
    }

    /// Makes the changes up to `last` durable: the size, and the pages that overlap `range`.
    pub(super) fn sync(&mut self, last: Seq, range: Range<u64>) {
        let (mut size, mut written) = (u64::MAX, LargeSet::new());
        let count = self.log.partition_point(|(seq, _)| *seq <= last);
        let mut kept = Vec::new();
        for (seq, mut change) in self.log.drain(..count).rev() {
            self.weight -= change.weight();
            match &mut change {
                Change::Truncate { to, .. } => size = size.min(*to),
                // An append makes its first page dirty again.
                Change::Grow { to, written: count @ 1.., .. }
                    if *to > range.start && *to - *count < range.end =>
                {
                    written.insert((*to - *count) / PAGE * PAGE);
                }
                Change::Grow { .. } => {}
                Change::Overwrite { offset, old, is_stuck } => {
                    let page = *offset / PAGE * PAGE;
                    if !*is_stuck && page < range.end && page + PAGE > range.start {
                        written.insert(page);
                    }
                    old.truncate(size.saturating_sub(*offset).min(PAGE) as usize);
                    if !written.contains(&page) && !old.is_empty() {
                        kept.push((seq, change));
                    }
                }
            }
        }
        for (seq, change) in kept {
            self.weight += change.weight();
            self.log.push_front((seq, change));
        }
    }

    /// Records that writing back the changes up to `last` has failed.
    pub(super) fn fail(&mut self, last: Seq) {
        self.weight = 0;
        for (seq, mut change) in std::mem::take(&mut self.log) {
            let mut unwritten = 0..0;
            match &mut change {
                Change::Overwrite { is_stuck, .. } if seq <= last => *is_stuck = true,
                Change::Grow { to, written, .. } if seq <= last => {
                    unwritten = *to - std::mem::take(written)..*to
                }
                _ => {}
            }
            let zeros = pieces(unwritten, PAGE).map(|piece| {
                let old = vec![0; (piece.end - piece.start) as usize];
                Change::Overwrite { offset: piece.start, old, is_stuck: true }
            });
            for change in [change].into_iter().chain(zeros) {
                self.weight += change.weight();
                self.log.push_back((seq, change));
            }
        }
    }

    /// Turns the current content of the file into what a power failure leaves. The journal has the sizes of the appends up to `committed`.
    pub(super) fn crash(mut self, content: &mut Content, committed: Option<Seq>, random: &mut Random) {
        let is_resize = |change: &Change| !matches!(change, Change::Overwrite { .. });
        let resizes: Vec<usize> =
            (0..self.log.len()).filter(|index| is_resize(&self.log[*index].1)).collect();
        let mut luck = Luck::new(random);

        // Sizes reach the disk in order. Changes after a lost truncation went to other blocks, and are lost with it.
        let first_lost = resizes.get(luck.survivors(resizes.len())).copied().unwrap_or(self.log.len());
        let is_truncation = |index: &usize| matches!(self.log[*index].1, Change::Truncate { .. });
        let end = (first_lost..self.log.len()).find(is_truncation).unwrap_or(self.log.len());
        for (_, change) in self.log.drain(end..).rev() {
            match change {
                Change::Overwrite { offset, old, .. } => content.write(offset, &old),
                Change::Grow { from, .. } => content.resize(from),
                Change::Truncate { to, old } => {
                    content.resize(to);
                    content.restore_tail(&old);
                }
            }
        }
        if let Some((_, Change::Grow { from, to, written })) = self.log.get(first_lost) {
            // An append can be torn between sectors.
            let boundaries = if *written > 0 { (to - 1) / SECTOR - from / SECTOR } else { 0 };
            let kept = luck.survivors(boundaries as usize) as u64;
            content.resize(if kept == 0 { *from } else { (from / SECTOR + kept) * SECTOR });
        }

        // Each sector has one of its versions. These are its undo entries, newest first.
        let mut sectors = LargeMap::<u64, Vec<(Seq, u64, &[u8])>>::new();
        let (mut size, mut written) = (content.size(), LargeSet::new());
        for (seq, change) in self.log.iter().rev() {
            match change {
                Change::Truncate { to, .. } => size = size.min(*to),
                // The size covers appended data only after its sector was written.
                Change::Grow { from, written: 1.., .. } if *from < size => {
                    written.insert(from / SECTOR);
                }
                Change::Grow { .. } => {}
                Change::Overwrite { offset, old, .. } => {
                    for piece in pieces(*offset..size.min(offset + old.len() as u64), SECTOR) {
                        let old = &old[(piece.start - offset) as usize..(piece.end - offset) as usize];
                        if !written.contains(&(piece.start / SECTOR)) {
                            sectors.entry(piece.start / SECTOR).or_default().push((*seq, piece.start, old));
                        }
                    }
                }
            }
        }
        let mut sectors = Vec::from_iter(sectors.into_iter().map(|(_, versions)| versions));
        sectors.sort_by_key(|versions| versions[0].0);
        let overtaken = luck.overtaken(sectors.len());
        for (index, versions) in sectors.into_iter().enumerate() {
            let kept = match overtaken {
                Some(overtaken) if index < overtaken => 0,
                Some(_) => versions.len(),
                None => luck.survivors(versions.len()),
            };
            versions[..versions.len() - kept].iter().for_each(|(_, offset, old)| content.write(*offset, old));
        }

        // ext4 journals the size of an append to an allocated block at once, and writes its data later. So the file can end in zeros.
        let lost = self.log.iter().skip(first_lost).take_while(|(seq, _)| Some(*seq) <= committed);
        let sizes = lost
            .filter_map(|(_, change)| if let Change::Grow { to, .. } = change { Some(*to) } else { None });
        if let Some(size) = sizes.last() {
            content.resize(size.min(content.size().next_multiple_of(PAGE)));
        }
    }
}

/// Chooses what a crash leaves of one file. Independent choices would rarely give the extremes, each of which finds other bugs.
struct Luck<'r> {
    style: Style,
    random: &'r mut Random,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Style {
    Nothing,
    Everything,
    NewestSectors,
    Independent,
}

impl Luck<'_> {
    fn new(random: &mut Random) -> Luck<'_> {
        use Style::{Everything, Independent, NewestSectors, Nothing};
        let style = [Nothing, Everything, NewestSectors, Independent, Independent][random.below(5)];
        Luck { style, random }
    }

    /// Returns how many of `count` changes in a row reach the disk.
    fn survivors(&mut self, count: usize) -> usize {
        match self.style {
            Style::Nothing => 0,
            Style::Everything => count,
            _ => self.random.below(count + 1),
        }
    }

    /// Returns how many of `count` sectors are lost, if all that were written later survive.
    fn overtaken(&mut self, count: usize) -> Option<usize> {
        (self.style == Style::NewestSectors && count > 1).then(|| 1 + self.random.below(count - 1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    /// A file with its log. Each character of a text stands for half a sector.
    struct Model(Content, Changes, Seq);

    const UNIT: usize = SECTOR as usize / 2;

    fn expand(text: &str) -> Vec<u8> {
        text.bytes().flat_map(|byte| [byte; UNIT]).collect()
    }

    impl Model {
        fn write(&mut self, at: usize, text: &str) {
            let (old, start, end) = (self.0.bytes(), at * UNIT, (at + text.len()) * UNIT);
            self.2 += 1;
            self.1.overwrite(self.2, start as u64, old.get(start..end.min(old.len())).unwrap_or_default());
            if end > old.len() {
                let written = (end - old.len()) as u64;
                self.1.push(self.2, Change::Grow { from: old.len() as u64, to: end as u64, written });
                self.0.resize(end as u64);
            }
            self.0.write(start as u64, &expand(text));
        }

        fn truncate(&mut self, length: usize) {
            self.2 += 1;
            self.1.push(self.2, Change::Truncate { to: (length * UNIT) as u64, old: self.0.clone() });
            self.0.resize((length * UNIT) as u64);
        }

        fn sync(&mut self) {
            self.1.sync(self.2, 0..u64::MAX);
        }
    }

    /// Returns all contents that a crash leaves, separated by `|`.
    fn outcomes(durable: &str, work: impl Fn(&mut Model)) -> String {
        outcomes_after(None, durable, work)
    }

    fn outcomes_after(committed: Option<Seq>, durable: &str, work: impl Fn(&mut Model)) -> String {
        let outcome = |seed| {
            let mut model = Model(Content::new(&expand(durable)), Changes::default(), 0);
            work(&mut model);
            model.1.crash(&mut model.0, committed, &mut Random::new(seed));
            model.0.bytes().iter().step_by(UNIT).map(|byte| (*byte).max(b'.') as char).collect()
        };
        Vec::from_iter((0..500).map(outcome).collect::<BTreeSet<String>>()).join("|")
    }

    #[test]
    fn a_committed_size_leaves_zeros_up_to_the_end_of_the_block() {
        let append = |model: &mut Model| {
            model.write(1, "b");
            model.write(2, "c");
        };
        assert_eq!(outcomes_after(None, "a", append), "a|ab|abc");
        assert_eq!(outcomes_after(Some(1), "a", append), "a.|ab|abc");
        assert_eq!(outcomes_after(Some(2), "a", append), "a..|ab.|abc");

        let block = "a".repeat(16);
        assert_eq!(
            outcomes_after(Some(1), &block, |model| model.write(16, "b")),
            format!("{block}|{block}b")
        );
    }

    #[test]
    fn sectors_survive_whole_and_in_any_order() {
        assert_eq!(outcomes("aaaa", |file| file.write(0, "bbbb")), "aaaa|aabb|bbaa|bbbb");
    }

    #[test]
    fn a_sector_has_any_of_its_versions() {
        let twice = |file: &mut Model| ["bb", "c"].iter().for_each(|text| file.write(0, text));
        assert_eq!(outcomes("aa", twice), "aa|bb|cb");
    }

    #[test]
    fn an_append_leaves_a_prefix_that_ends_at_a_sector() {
        assert_eq!(outcomes("a", |file| file.write(1, "bbbb")), "a|ab|abbb|abbbb");
        assert_eq!(outcomes("a", |file| file.write(0, "bb")), "a|b|bb");
    }

    #[test]
    fn a_rewritten_file_is_old_empty_or_new() {
        let rewrite = |file: &mut Model| {
            file.truncate(0);
            file.write(0, "bb");
        };
        assert_eq!(outcomes("aaa", rewrite), "|aaa|bb");
    }

    #[test]
    fn truncated_bytes_do_not_reappear_in_new_data() {
        let rewrite = |file: &mut Model| {
            file.write(0, "bb");
            file.truncate(0);
            file.write(0, "cc");
        };
        assert_eq!(outcomes("aa", rewrite), "|aa|bb|cc");
    }

    #[test]
    fn a_sync_covers_only_earlier_changes() {
        let late = |file: &mut Model| {
            file.write(0, "bb");
            file.write(0, "cc");
            file.1.sync(1, 0..u64::MAX);
        };
        assert_eq!(outcomes("aa", late), "bb|cc");
    }

    #[test]
    fn a_retried_sync_skips_the_pages_of_a_failed_one_unless_they_are_rewritten() {
        let retry = |file: &mut Model| {
            file.write(0, "bbbb");
            file.1.fail(file.2);
            file.sync();
        };
        assert_eq!(outcomes("aa", retry), "aa..|aabb|bb..|bbbb");
        let rewrite = |file: &mut Model| {
            retry(file);
            file.write(0, "bbbb");
            file.sync();
        };
        assert_eq!(outcomes("aa", rewrite), "bbbb");
        let append = |file: &mut Model| {
            retry(file);
            file.write(4, "c");
            file.sync();
        };
        assert_eq!(outcomes("aa", append), "bbbbc");
    }
}
