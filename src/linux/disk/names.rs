//! Logs calls that change directories, by comparing their entries before and after.

use super::image::{Inode, Kind};
use super::journal::{Deleted, Operation, Step};
use super::{Disk, Ino, KEPT, Times};
use crate::errno::Result;
use crate::sys::fs::{path_of, stat, stat_at};
use std::ffi::OsString;
use std::fs::{self, File};
use std::path::{Path, PathBuf};

/// A name in a directory. It need not exist.
pub(crate) struct Entry {
    pub(crate) directory: File,
    pub(crate) name: OsString,
}

impl Entry {
    pub(crate) fn stat(&self) -> Option<libc::stat> {
        stat_at(&self.directory, Path::new(&self.name)).ok()
    }
}

/// An entry that a call has changed, with the inodes that it named and names, and whether they are directories.
pub(crate) struct NameChange {
    pub(crate) directory: Ino,
    pub(crate) name: OsString,
    pub(crate) old: Option<(Ino, bool)>,
    pub(crate) new: Option<(Ino, bool)>,
    /// The old inode has no name any longer.
    pub(crate) is_deleted: bool,
}

/// The entries before a call.
pub(crate) struct Before {
    stats: Vec<Option<libc::stat>>,
    /// The file that may lose its last name, and the link that keeps it.
    victim: Option<libc::stat>,
    kept: Option<PathBuf>,
}

fn is_directory(stat: &libc::stat) -> bool {
    stat.st_mode & libc::S_IFMT == libc::S_IFDIR
}

impl Disk {
    /// Returns the inode of an entry's directory, and its name.
    pub(crate) fn identify(&mut self, entry: &Entry) -> Option<(Ino, OsString)> {
        Some((self.ino(&stat(&entry.directory).ok()?), entry.name.clone()))
    }

    /// Prepares for a call that may create, remove or replace the last of `entries`, and move the others.
    pub(crate) fn before_name_change(&mut self, entries: &[Entry]) -> Before {
        let stats: Vec<Option<libc::stat>> = entries.iter().map(Entry::stat).collect();
        let last = stats.last().copied().flatten();
        let victim = last.filter(|old| self.holds(old) && (is_directory(old) || self.links(old) == 1));
        let file = victim.filter(|old| !is_directory(old));
        let kept = entries.last().zip(file).and_then(|(entry, old)| self.keep(entry, &old));
        Before { stats, victim, kept }
    }

    /// Logs what the call has changed.
    pub(crate) fn after_name_change(
        &mut self,
        entries: &[Entry],
        before: Before,
        now: u64,
    ) -> Result<Vec<NameChange>> {
        let Before { stats, victim, kept } = before;
        let mut changes = Vec::new();
        for (entry, old) in entries.iter().zip(stats) {
            let mut describe = |stat: libc::stat| (self.ino(&stat), is_directory(&stat));
            let (old, new) = (old.map(&mut describe), entry.stat().map(&mut describe));
            let directory = self.ino(&stat(&entry.directory)?);
            if old != new {
                changes.push(NameChange { directory, name: entry.name.clone(), old, new, is_deleted: false });
            }
        }
        let victim = victim.map(|old| (self.ino(&old), old)).filter(|(ino, _)| {
            let is = |named: Option<(Ino, bool)>| named.is_some_and(|(named, _)| named == *ino);
            changes.iter().any(|change| is(change.old)) && !changes.iter().any(|change| is(change.new))
        });
        if let (None, Some(link)) = (victim, &kept) {
            fs::remove_file(link)?;
        }
        let deleted = victim.map(|(ino, old)| {
            changes.last_mut().expect("it had the name").is_deleted = true;
            self.tracked(ino).is_kept = kept.is_some();
            self.unmap(ino);
            let (permissions, times) = (old.st_mode & 0o7777, *self.times(ino));
            match is_directory(&old) {
                true => Deleted::Directory(ino, Inode { permissions, times, kind: Kind::directory() }),
                false => Deleted::File { ino, bytes: old.st_blocks as u64 * 512 },
            }
        });
        if !changes.is_empty() {
            self.log(&changes, deleted, now);
        }
        Ok(changes)
    }

    fn log(&mut self, changes: &[NameChange], deleted: Option<Deleted>, now: u64) {
        let mut steps = Vec::new();
        for NameChange { directory, name, old, new, .. } in changes {
            let (old, new) = (old.map(|(ino, _)| ino), new.map(|(ino, _)| ino));
            self.touch(*directory, now);
            for ino in old.into_iter().chain(new) {
                self.home_of(ino).inodes.entry(ino).or_insert_with(|| super::Tracked::new(Times::at(now)));
                self.times(ino).changed = now.into();
                self.tracked(ino).is_memory = self.is_memory(*directory);
            }
            steps.push(Step { directory: *directory, name: name.clone(), old, new });
        }
        if changes[0].directory.is_shared() {
            return;
        }

        let seq = self.next_seq();
        let committed = self.journal.push(Operation { seq, steps, deleted });
        self.forget_deleted(committed);
    }

    /// Links a file that may lose its last name. The link must start on the volume's own mount, so it needs the path.
    fn keep(&mut self, entry: &Entry, stat: &libc::stat) -> Option<PathBuf> {
        let directory = fs::read_link(path_of(&entry.directory)).ok()?;
        let ino = Some(self.ino(stat)).filter(|ino| !ino.is_shared())?;
        let link = self.kept_link(ino);
        fs::hard_link(self.real_path(&directory).join(&entry.name), &link).ok().map(|()| link)
    }

    fn kept_link(&self, ino: Ino) -> PathBuf {
        path_of(&self.volume).join(KEPT).join(ino.0.to_string())
    }

    /// Stops looking for stores to a file that has no name.
    fn unmap(&mut self, ino: Ino) {
        self.mapped.remove(&ino);
        self.tracked(ino).shadow = None;
    }

    /// Frees what a file without a name no longer needs, once a program has closed it.
    pub(crate) fn closed(&mut self, ino: Ino, file: &File) {
        let Some(stat) = stat(file).ok().filter(|stat| self.links(stat) == 0) else { return };
        self.unmap(ino);
        if self.tracked(ino).is_kept {
            let committed = self.journal.set_deleted_bytes(ino, stat.st_blocks as u64 * 512);
            self.forget_deleted(committed);
        } else {
            self.inodes.remove(&ino);
        }
    }

    /// Frees the files whose deletion is durable.
    pub(super) fn forget_deleted(&mut self, committed: Vec<Operation>) {
        for deleted in committed.into_iter().filter_map(|operation| operation.deleted) {
            let (Deleted::File { ino, .. } | Deleted::Directory(ino, _)) = deleted;
            self.mapped.remove(&ino);
            if self.inodes.remove(&ino).is_some_and(|tracked| tracked.is_kept) {
                let _ = fs::remove_file(self.kept_link(ino));
            }
        }
    }
}
