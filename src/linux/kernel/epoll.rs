//! Epoll instances.

use super::{Fd, FileId, Kernel, Object};
use crate::errno::{EEXIST, EINVAL, ELOOP, ENOENT, Result, ensure};
use netsplit::process::sorted::Map;
use std::collections::VecDeque;

/// These events are reported without being asked for.
pub(crate) const ALWAYS: i32 = libc::EPOLLERR | libc::EPOLLHUP;
/// The bits of an interest that are not events.
const MODES: i32 = libc::EPOLLET | libc::EPOLLONESHOT | libc::EPOLLEXCLUSIVE | libc::EPOLLWAKEUP;
const MAX_NESTING: usize = 4;

/// Linux identifies a watched file by both.
type Key = (Fd, FileId);

#[derive(Default)]
pub(crate) struct Epoll {
    watched: Map<Key, Watch>,
    /// The files that may be ready, in order.
    queue: VecDeque<Key>,
}

struct Watch {
    events: i32,
    data: u64,
    is_queued: bool,
}

impl Epoll {
    pub(super) fn files(&self) -> impl Iterator<Item = FileId> {
        self.watched.keys().map(|(_, file)| *file)
    }

    fn enqueue(&mut self, key: Key) {
        if let Some(watch) = self.watched.get_mut(&key).filter(|watch| !watch.is_queued) {
            watch.is_queued = true;
            self.queue.push_back(key);
        }
    }

    fn remove(&mut self, key: Key) {
        if self.watched.remove(&key).is_some_and(|watch| watch.is_queued) {
            self.queue.retain(|queued| *queued != key);
        }
    }
}

impl Kernel {
    fn epoll(&mut self, id: FileId) -> Result<&mut Epoll> {
        if let Object::Epoll(epoll) = &mut self.file(id).object { Ok(epoll) } else { Err(EINVAL) }
    }

    pub(super) fn has_events(&self, epoll: &Epoll) -> bool {
        epoll.queue.iter().any(|key| self.poll(key.1) & epoll.watched[key].events & !MODES != 0)
    }

    /// Queues a watched file if the watch is interested in `events`, and returns whether it is.
    pub(super) fn queue_event(&mut self, epoll: FileId, key: Key, events: i32) -> bool {
        let events = events | crate::net::when(events & libc::EPOLLIN != 0, libc::EPOLLRDNORM);
        let epoll = self.epoll(epoll).expect("it watches");
        let is_wanted = epoll.watched[&key].events & events & !MODES != 0;
        if is_wanted {
            epoll.enqueue(key);
        }
        is_wanted
    }

    /// Removes a file from all instances that watch it, and the watches that it has itself.
    pub(super) fn forget_watches(&mut self, id: FileId) {
        for (epoll, fd) in std::mem::take(&mut self.file(id).watchers) {
            self.epoll(epoll).expect("it watches").remove((fd, id));
        }
        let Ok(epoll) = self.epoll(id) else { return };
        for ((fd, watched), _) in std::mem::take(&mut epoll.watched) {
            self.file(watched).watchers.retain(|watcher| *watcher != (id, fd));
        }
    }

    /// Returns whether `epoll` may watch `file`, which would be nested `depth` deep.
    fn can_nest(&self, epoll: FileId, file: FileId, depth: usize) -> bool {
        let Object::Epoll(inner) = self.object(file) else { return true };
        file != epoll
            && depth <= MAX_NESTING
            && inner.watched.keys().all(|key| self.can_nest(epoll, key.1, depth + 1))
    }

    pub(crate) fn epoll_control(
        &mut self,
        id: FileId,
        operation: i32,
        key: Key,
        events: i32,
        data: u64,
    ) -> Result<()> {
        let existing = self.epoll(id)?.watched.get(&key).map(|watch| (watch.events, watch.is_queued));
        ensure(key.1 != id, EINVAL)?;
        match operation {
            libc::EPOLL_CTL_ADD => {
                let allowed = libc::EPOLLIN | libc::EPOLLOUT | ALWAYS | MODES & !libc::EPOLLONESHOT;
                ensure(events & libc::EPOLLEXCLUSIVE == 0 || events & !allowed == 0, EINVAL)?;
                ensure(self.can_nest(id, key.1, 1), ELOOP)?;
                ensure(existing.is_none(), EEXIST)?;
                self.file(key.1).watchers.push((id, key.0));
            }
            libc::EPOLL_CTL_MOD => {
                ensure(events & libc::EPOLLEXCLUSIVE == 0, EINVAL)?;
                ensure(existing.ok_or(ENOENT)?.0 & libc::EPOLLEXCLUSIVE == 0, EINVAL)?;
            }
            libc::EPOLL_CTL_DEL => {
                existing.ok_or(ENOENT)?;
                self.epoll(id)?.remove(key);
                self.file(key.1).watchers.retain(|watcher| *watcher != (id, key.0));
                return Ok(());
            }
            _ => return Err(EINVAL),
        }
        let (events, is_queued) = (events | ALWAYS, existing.is_some_and(|(_, is_queued)| is_queued));
        self.epoll(id)?.watched.insert(key, Watch { events, data, is_queued });
        if self.poll(key.1) & events != 0 {
            self.epoll(id)?.enqueue(key);
            self.notify(id, libc::EPOLLIN);
        }
        Ok(())
    }

    /// Takes up to `max` events with their data. As in Linux, a level-triggered file goes to the end of the queue.
    pub(crate) fn take_events(&mut self, id: FileId, max: usize) -> Result<Vec<(i32, u64)>> {
        let mut taken = Vec::new();
        for _ in 0..self.epoll(id)?.queue.len() {
            let Some(key) = self.epoll(id)?.queue.front().copied().filter(|_| taken.len() < max) else {
                break;
            };
            let ready = self.poll(key.1);
            let epoll = self.epoll(id)?;
            epoll.queue.pop_front();
            let watch = epoll.watched.get_mut(&key).expect("a queued file is watched");
            watch.is_queued = false;
            if ready & watch.events == 0 {
                continue;
            }
            taken.push((ready & watch.events, watch.data));
            if watch.events & libc::EPOLLONESHOT != 0 {
                watch.events &= MODES;
            } else if watch.events & libc::EPOLLET == 0 {
                epoll.enqueue(key);
            }
        }
        Ok(taken)
    }
}
