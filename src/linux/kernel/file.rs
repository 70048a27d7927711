//! Open files, the fds that refer to them, and their readiness.

use super::{Descriptor, Fd, FileId, Kernel, Object, Pid, Signal};

use super::process::Wait;
use super::timer::TimerFd;

use crate::disk::Ino;
use crate::errno::Result;
use crate::net::options::Options;
use crate::net::when;
use libc::{EPOLLIN, EPOLLOUT, EPOLLRDNORM, EPOLLWRNORM};
use std::collections::VecDeque;
use std::ffi::OsString;
use std::ops::RangeInclusive;

pub(crate) struct File {
    pub(crate) object: Object,
    /// The access mode and the status flags, such as `O_NONBLOCK`.
    pub(crate) flags: i32,
    /// The process that gets `SIGIO`.
    pub(crate) owner: Pid,
    /// The number of fds, blocked calls and queues that refer to it.
    references: usize,
    /// The epoll instances that watch it, each with the fd under which it does.
    pub(super) watchers: Vec<(FileId, Fd)>,
}

#[derive(Default)]
pub(crate) struct Netlink {
    pub(crate) options: Options,
    /// 0 until it is bound.
    pub(crate) port: u32,
    pub(crate) queue: VecDeque<Vec<u8>>,
}

pub(crate) struct DiskFile {
    pub(crate) ino: Ino,
    /// The simulator's own handle, with which it saves bytes before they are overwritten.
    pub(crate) reader: std::sync::Arc<std::fs::File>,
    /// The directory and the name under which it was opened.
    pub(crate) entry: Option<(Ino, OsString)>,
    /// The failed syncs of the inode that it has reported, or need not report.
    pub(crate) reported_syncs: u64,
}

impl Kernel {
    /// Creates a file that nothing refers to yet.
    pub(crate) fn create(&mut self, object: Object, flags: i32) -> FileId {
        let id = FileId(self.next_number());
        match object {
            Object::Inet(socket) => drop(self.socket_files.insert(socket, id)),
            Object::Inotify(_) => drop(self.inotifiers.insert(id)),
            _ => {}
        }
        self.files.insert(id, File { object, flags, owner: 0, references: 0, watchers: Vec::new() });
        id
    }

    pub(crate) fn file(&mut self, id: FileId) -> &mut File {
        self.files.get_mut(&id).expect("a file lives as long as something refers to it")
    }

    pub(crate) fn object(&self, id: FileId) -> &Object {
        &self.files[&id].object
    }

    /// Returns the file of an fd, or `None` if that is closed or left to the real kernel.
    pub(crate) fn lookup(&self, pid: Pid, fd: Fd) -> Option<FileId> {
        Some(self.processes.get(&pid)?.fds.get(&fd)?.file)
    }

    pub(crate) fn fds(&self, pid: Pid, range: RangeInclusive<Fd>) -> Vec<(Fd, FileId)> {
        self.processes[&pid].fds.range(range).map(|(fd, descriptor)| (*fd, descriptor.file)).collect()
    }

    pub(crate) fn install(&mut self, pid: Pid, fd: Fd, file: FileId, is_cloexec: bool) {
        self.hold(file);
        self.close(pid, fd);
        self.process(pid).fds.insert(fd, Descriptor { file, is_cloexec });
    }

    pub(crate) fn set_cloexec(&mut self, pid: Pid, fd: Fd, is_cloexec: bool) {
        if let Some(descriptor) = self.process(pid).fds.get_mut(&fd) {
            descriptor.is_cloexec = is_cloexec;
        }
    }

    pub(crate) fn close(&mut self, pid: Pid, fd: Fd) {
        if let Some(descriptor) = self.process(pid).fds.remove(&fd) {
            self.release(descriptor.file);
        }
    }

    /// Returns for how long `close` may wait, if it drops the last reference to a socket with `SO_LINGER`.
    pub(crate) fn linger_time(&self, id: FileId) -> Option<u64> {
        let File { object: Object::Inet(socket), references: 1, .. } = self.files[&id] else { return None };
        self.net.get(socket).linger_time()
    }

    /// Ends the use of a socket that only a waiting `close` refers to.
    pub(crate) fn begin_lingering(&mut self, id: FileId) -> Result<()> {
        self.forget_watches(id);
        if let Object::Inet(socket) = *self.object(id) {
            self.net.shut_down_tcp(socket, true, true)?;
        }
        self.settle_network();
        Ok(())
    }

    pub(crate) fn hold(&mut self, id: FileId) {
        self.file(id).references += 1;
    }

    pub(crate) fn release(&mut self, id: FileId) {
        self.file(id).references -= 1;
        if self.file(id).references > 0 {
            return;
        }
        self.forget_watches(id);
        self.set_timerfd(id, TimerFd::default());
        match self.files.remove(&id).expect("it exists").object {
            Object::Pipe(end) => self.close_pipe(id, end),
            Object::Unix(socket) => self.close_unix(id, *socket),
            Object::Inet(socket) => {
                self.socket_files.remove(&socket);
                self.net.close(socket);
                self.settle_network();
            }
            Object::Inotify(_) => drop(self.inotifiers.remove(&id)),
            Object::Disk(file) => {
                self.report_file(file.ino, file.entry.as_ref(), libc::IN_CLOSE_WRITE);
                self.disk.closed(file.ino, &file.reader);
            }
            _ => {}
        }
    }

    /// Returns the `EPOLL*` events that are ready.
    pub(crate) fn poll(&self, id: FileId) -> i32 {
        let events = match self.object(id) {
            Object::Output { .. } => EPOLLOUT,
            Object::Pipe(end) => self.poll_pipe(end),
            Object::Unix(socket) => self.poll_unix(socket),
            Object::Inet(socket) => self.net.get(*socket).poll(),
            Object::Netlink(socket) => EPOLLOUT | when(!socket.queue.is_empty(), EPOLLIN),
            Object::Epoll(epoll) => when(self.has_events(epoll), EPOLLIN),
            Object::EventFd { count, .. } => {
                return when(*count > 0, EPOLLIN) | when(*count < u64::MAX - 1, EPOLLOUT);
            }
            Object::TimerFd(timer) => return when(timer.is_readable(self.now), EPOLLIN),
            Object::SignalFd { mask, pending, .. } => return when(mask & pending != 0, EPOLLIN),
            Object::Inotify(inotify) => when(inotify.has_events(), EPOLLIN),
            Object::PidFd(pid) => when(!self.processes.contains_key(pid), EPOLLIN),
            Object::Random | Object::Disk(_) => EPOLLIN | EPOLLOUT,
        };
        events | when(events & EPOLLIN != 0, EPOLLRDNORM) | when(events & EPOLLOUT != 0, EPOLLWRNORM)
    }

    /// Wakes those who wait for `events` on a file, if it still exists.
    pub(crate) fn notify(&mut self, id: FileId, events: i32) {
        let Some(file) = self.files.get(&id) else { return };
        if file.flags & libc::O_ASYNC != 0 && file.owner > 0 && events & EPOLLIN != 0 {
            self.signals.push(Signal::new(libc::SIGIO, file.owner));
        }
        for (epoll, fd) in file.watchers.clone() {
            if self.queue_event(epoll, (fd, id), events) {
                self.notify(epoll, EPOLLIN);
            }
        }
        self.wake_if(|thread| matches!(&thread.wait, Some(Wait::Files(files)) if files.contains(&id)));
    }

    /// Updates the signalfds of a process, given its pending signals.
    pub(crate) fn set_pending_signals(&mut self, of: Pid, signals: u64) {
        let ids = self.processes[&of].fds.values().map(|descriptor| descriptor.file);
        for id in ids.filter(|id| matches!(self.object(*id), Object::SignalFd { .. })).collect::<Vec<_>>() {
            let Object::SignalFd { mask, pid, pending } = &mut self.file(id).object else { continue };
            // A signalfd that a child has inherited stays with the process that last used it.
            if *pid == of && (signals & !std::mem::replace(pending, signals) & *mask) != 0 {
                self.notify(id, EPOLLIN);
            }
        }
    }
}
