//! Inotify instances. They report changes; reads of files are not observed.

use super::{FileId, Kernel, Object};
use crate::arch::layout::bytes;
use crate::disk::{Ino, NameChange};
use crate::errno::{EAGAIN, EEXIST, EINVAL, Result, ensure};
use netsplit::process::sorted::Map;
use std::collections::VecDeque;
use std::ffi::{OsStr, OsString};

const MAX_QUEUED: usize = 16_384;

#[derive(Default)]
pub(crate) struct Inotify {
    /// The watch descriptor and the mask for each inode.
    watches: Map<Ino, (i32, u32)>,
    last_watch: i32,
    /// Each is an `inotify_event`.
    events: VecDeque<Vec<u8>>,
}

impl Inotify {
    pub(super) fn has_events(&self) -> bool {
        !self.events.is_empty()
    }

    pub(crate) fn unread(&self) -> usize {
        self.events.iter().map(Vec::len).sum()
    }

    pub(crate) fn add_watch(&mut self, ino: Ino, mask: u32) -> Result<i32> {
        ensure(mask & libc::IN_MASK_CREATE == 0 || !self.watches.contains_key(&ino), EEXIST)?;
        let (watch, old) = self.watches.entry(ino).or_insert_with(|| {
            self.last_watch += 1;
            (self.last_watch, 0)
        });
        *old = mask | if mask & libc::IN_MASK_ADD != 0 { *old } else { 0 };
        Ok(*watch)
    }

    pub(crate) fn remove_watch(&mut self, watch: i32) -> Result<()> {
        let ino = *self.watches.iter().find(|(_, (known, _))| *known == watch).ok_or(EINVAL)?.0;
        self.watches.remove(&ino);
        self.push(watch, libc::IN_IGNORED, 0, OsStr::new(""));
        Ok(())
    }

    fn push(&mut self, watch: i32, mask: u32, cookie: u32, name: &OsStr) {
        let mut name = name.as_encoded_bytes().to_vec();
        name.resize(if name.is_empty() { 0 } else { (name.len() + 1).next_multiple_of(16) }, 0);
        let event = match self.events.len() {
            ..MAX_QUEUED => [bytes![watch, mask, cookie, name.len() as u32], name].concat(),
            _ => bytes![-1_i32, libc::IN_Q_OVERFLOW, 0_u32, 0_u32],
        };
        if self.events.back() != Some(&event) {
            self.events.push_back(event);
        }
    }

    pub(super) fn peek(&self, max: usize) -> Result<Vec<u8>> {
        ensure(self.events.front().ok_or(EAGAIN)?.len() <= max, EINVAL)?;
        let mut data = Vec::new();
        for event in &self.events {
            if data.len() + event.len() > max {
                break;
            }
            data.extend(event);
        }
        Ok(data)
    }

    pub(super) fn consume(&mut self, mut count: usize) {
        while count > 0 {
            count -= self.events.pop_front().expect("it was peeked").len();
        }
    }
}

impl Kernel {
    fn report(&mut self, ino: Ino, event: u32, cookie: u32, name: &OsStr) {
        for id in self.inotifiers.iter().copied().collect::<Vec<FileId>>() {
            let Object::Inotify(inotify) = &mut self.file(id).object else { continue };
            let Some((watch, mask)) = inotify.watches.get(&ino).copied() else { continue };
            let is_wanted = mask & event & libc::IN_ALL_EVENTS != 0;
            if is_wanted {
                inotify.push(watch, event, cookie, name);
            }
            if event == libc::IN_DELETE_SELF || is_wanted && mask & libc::IN_ONESHOT != 0 {
                inotify.remove_watch(watch).expect("it was found");
            }
            self.notify(id, libc::EPOLLIN);
        }
    }

    pub(crate) fn has_inotifiers(&self) -> bool {
        !self.inotifiers.is_empty()
    }

    /// Reports an event to the watchers of a file, and to those of its directory.
    pub(crate) fn report_file(&mut self, ino: Ino, entry: Option<&(Ino, OsString)>, event: u32) {
        if let Some((directory, name)) = entry {
            self.report(*directory, event, 0, name);
        }
        self.report(ino, event, 0, OsStr::new(""));
    }

    /// Reports the changes of one call: a creation, a deletion, or both sides of a rename.
    pub(crate) fn report_names(&mut self, changes: &[NameChange]) {
        let (is_rename, itself) = (changes.len() == 2, OsStr::new(""));
        let cookie = if is_rename && self.has_inotifiers() { self.next_number() as u32 } else { 0 };
        for NameChange { directory, name, old, new, is_deleted } in changes {
            let event = match (new, is_rename) {
                (None, true) => libc::IN_MOVED_FROM,
                (Some(_), true) => libc::IN_MOVED_TO,
                (None, false) => libc::IN_DELETE,
                (Some(_), false) => libc::IN_CREATE,
            };
            let is_directory = new.or(*old).is_some_and(|(_, is_directory)| is_directory);
            let lose_name = |kernel: &mut Kernel, (ino, is_directory): (Ino, bool)| {
                if !is_directory {
                    kernel.report(ino, libc::IN_ATTRIB, 0, itself);
                }
                if *is_deleted {
                    kernel.report(ino, libc::IN_DELETE_SELF, 0, itself);
                }
            };
            if let (libc::IN_DELETE, Some(old)) = (event, old) {
                lose_name(self, *old);
            }
            self.report(*directory, event | if is_directory { libc::IN_ISDIR } else { 0 }, cookie, name);
            if let (libc::IN_MOVED_TO, Some((moved, _))) = (event, new) {
                self.report(*moved, libc::IN_MOVE_SELF, 0, itself);
                old.iter().for_each(|old| lose_name(self, *old));
            }
        }
    }
}
