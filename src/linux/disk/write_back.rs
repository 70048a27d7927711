//! Makes changes durable by age, as late as Linux does with its default settings.
//!
//! Only a crash can tell what is durable, so the disk needs no timer: it catches up before each turn, and before a crash.

use super::{Disk, Seq, Sync};
use crate::SECOND;
use crate::errno::Result;
use crate::random::Random;
use std::collections::VecDeque;

/// The mount option `commit` of ext4.
const COMMIT_AGE: u64 = 5 * SECOND;
/// `vm.dirty_expire_centisecs`.
const DIRTY_AGE: u64 = 30 * SECOND;
/// `vm.dirty_writeback_centisecs`.
const FLUSH_INTERVAL: u64 = 5 * SECOND;

#[derive(Default)]
pub(super) struct WriteBack {
    /// The time of the changes that have no deadline yet.
    now: u64,
    names: Deadlines,
    data: Deadlines,
    /// The last change whose deadline in `names` has passed.
    committed: Seq,
}

impl WriteBack {
    /// Samples the last change before the last commit of the journal, which was up to [`COMMIT_AGE`] ago.
    pub(super) fn sample_commit(&self, random: &mut Random) -> Seq {
        let ahead = self.now + random.below(COMMIT_AGE as usize) as u64;
        let earlier = self.names.0.iter().take_while(|(deadline, _)| *deadline <= ahead);
        earlier.last().map_or(self.committed, |(_, last)| *last)
    }
}

/// Times in ascending order, each with the last change that is durable from then on.
#[derive(Default)]
struct Deadlines(VecDeque<(u64, Seq)>);

impl Deadlines {
    fn push(&mut self, time: u64, last: Seq) {
        if self.0.back().is_none_or(|(_, known)| *known < last) {
            self.0.push_back((time, last));
        }
    }

    fn take_due(&mut self, now: u64) -> Option<Seq> {
        let count = self.0.partition_point(|(time, _)| *time <= now);
        self.0.drain(..count).next_back().map(|(_, last)| last)
    }
}

impl Disk {
    /// Lets time pass until `now`, in nanoseconds. The changes since the previous call count as made at the time of that call.
    pub(crate) fn age(&mut self, now: u64) -> Result<()> {
        let before = std::mem::replace(&mut self.write_back.now, now);
        self.write_back.names.push(before.saturating_add(COMMIT_AGE), self.seq);
        let flush = (before / FLUSH_INTERVAL + 1).saturating_mul(FLUSH_INTERVAL);
        if flush <= now {
            // This also finds the stores to mapped files.
            let dirty = self.begin_sync(None, 0..u64::MAX)?;
            self.write_back.data.push(flush.saturating_add(DIRTY_AGE), dirty.last_change);
        }

        if let Some(last) = self.write_back.names.take_due(now) {
            self.write_back.committed = last;
            let committed = self.journal.commit(last);
            self.forget_deleted(committed);
        }
        if let Some(last) = self.write_back.data.take_due(now) {
            self.finish_sync(&Sync { ino: None, range: 0..u64::MAX, last_change: last, last_name: last });
        }
        Ok(())
    }

    /// Makes all changes durable at once.
    pub(crate) fn write_back_all(&mut self) -> Result<()> {
        self.begin_sync(None, 0..u64::MAX).map(|sync| self.finish_sync(&sync))
    }
}
