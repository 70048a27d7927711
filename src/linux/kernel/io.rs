//! Reads and writes on simulated files. None blocks.
//!
//! A read has two steps, so that data stays where it is if it cannot be copied to its destination.

use super::output::Stream;
use super::{FileId, Kernel, Object, Pid};
use crate::Note;
use crate::arch::layout::{Pod, bytes};
use crate::errno::{EAGAIN, EBADF, ECANCELED, EINVAL, Result, ensure};
use crate::net::netlink;
use crate::net::options::Options;
use std::net::{IpAddr, SocketAddr};

/// The address of a socket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Address {
    Unspecified,
    Inet(SocketAddr),
    /// A path without its final zero, or an abstract name with its initial one.
    Unix(Vec<u8>),
    Netlink(u32),
}

/// An fd on its way through a socket. It has a simulated file, a real one, or both.
pub(crate) struct Passed {
    pub(crate) file: Option<FileId>,
    pub(crate) real: Option<std::fs::File>,
}

/// The result of a read.
#[derive(Default)]
pub(crate) struct Incoming {
    /// A datagram is whole, even if the reader has asked for less.
    pub(crate) data: Vec<u8>,
    pub(crate) from: Option<Address>,
    /// The destination of a UDP datagram.
    pub(crate) to: Option<IpAddr>,
    /// The sending process, if the socket has `SO_PASSCRED`.
    pub(crate) sender: Option<Pid>,
}

/// The arguments of a write.
#[derive(Default)]
pub(crate) struct Outgoing<'a> {
    pub(crate) data: &'a [u8],
    pub(crate) pid: Pid,
    pub(crate) to_inet: Option<SocketAddr>,
    pub(crate) to_unix: Option<FileId>,
    pub(crate) passed: Vec<Passed>,
    /// `MSG_MORE`.
    pub(crate) expects_more: bool,
}

impl Kernel {
    pub(crate) fn options(&mut self, id: FileId) -> Option<&mut Options> {
        match &mut self.files.get_mut(&id)?.object {
            Object::Unix(socket) => Some(&mut socket.options),
            Object::Inet(socket) => Some(&mut self.net.socket(*socket).options),
            Object::Netlink(socket) => Some(&mut socket.options),
            _ => None,
        }
    }

    /// Returns whether a file has a stream of bytes, and not messages.
    pub(crate) fn is_stream(&self, id: FileId) -> bool {
        match self.object(id) {
            Object::Unix(socket) => socket.kind == libc::SOCK_STREAM,
            Object::Inet(socket) => self.net.get(*socket).is_tcp(),
            Object::Output { .. } | Object::Pipe(_) | Object::Random => true,
            _ => false,
        }
    }

    /// Returns what a read of `max` bytes would. `blocks` says whether the caller would wait after `EAGAIN`.
    pub(crate) fn peek(&mut self, id: FileId, max: usize, blocks: bool) -> Result<Incoming> {
        ensure(self.file(id).flags & libc::O_ACCMODE != libc::O_WRONLY, EBADF)?;
        let counter = |count: u64| {
            ensure(max >= 8, EINVAL)?;
            ensure(count > 0, EAGAIN).map(|()| bytes![count])
        };
        let data = match self.object(id) {
            Object::Pipe(_) if max == 0 => Vec::new(),
            Object::Pipe(end) => self.peek_pipe(end.pipe, max)?,
            Object::Unix(_) => return self.peek_unix(id, max, blocks),
            Object::Inet(socket) if self.is_stream(id) => self.net.peek_tcp(*socket, max)?,
            Object::Inet(socket) => {
                let Some(datagram) = self.net.peek_udp(*socket, blocks)? else {
                    return Ok(Incoming::default());
                };
                let (from, to) = (Some(Address::Inet(datagram.from)), Some(datagram.to));
                return Ok(Incoming { data: datagram.data, from, to, sender: None });
            }
            Object::Netlink(socket) => {
                let data = socket.queue.front().ok_or(EAGAIN)?.clone();
                return Ok(Incoming { data, from: Some(Address::Netlink(0)), ..Incoming::default() });
            }
            Object::EventFd { count, is_semaphore } => {
                counter(if *is_semaphore { 1.min(*count) } else { *count })?
            }
            Object::TimerFd(timer) if timer.is_cancelled && max >= 8 => {
                self.consume(id, 0);
                return Err(ECANCELED);
            }
            Object::TimerFd(timer) => counter({ *timer }.take_expirations(self.now))?,
            Object::Inotify(inotify) => inotify.peek(max)?,
            Object::Random => self.random.bytes(max),
            _ => return Err(EINVAL),
        };
        Ok(Incoming { data, ..Incoming::default() })
    }

    /// Completes a read that has taken `count` bytes. The caller must release the files that it returns.
    pub(crate) fn consume(&mut self, id: FileId, count: usize) -> Vec<Passed> {
        let (now, is_stream) = (self.now, self.is_stream(id));
        match self.file(id).object {
            Object::Pipe(end) => self.consume_pipe(end.pipe, count),
            Object::Unix(_) => return self.consume_unix(id, count),
            Object::Inet(socket) if is_stream => self.net.consume_tcp(socket, count),
            Object::Inet(socket) => self.net.consume_udp(socket),
            Object::Netlink(ref mut socket) => drop(socket.queue.pop_front()),
            Object::EventFd { ref mut count, is_semaphore } => {
                *count = if is_semaphore { *count - 1 } else { 0 };
                self.notify(id, libc::EPOLLOUT);
            }
            Object::TimerFd(mut timer) => {
                timer.take_expirations(now);
                timer.is_cancelled = false;
                self.set_timerfd(id, timer);
            }
            Object::Inotify(ref mut inotify) => inotify.consume(count),
            _ => {}
        }
        self.settle_network();
        Vec::new()
    }

    /// Writes as much as there is room for.
    pub(crate) fn write(&mut self, id: FileId, outgoing: &mut Outgoing<'_>) -> Result<usize> {
        ensure(self.file(id).flags & libc::O_ACCMODE != libc::O_RDONLY, EBADF)?;
        let (data, is_stream, address) = (outgoing.data, self.is_stream(id), self.net.hosts.address());
        let count = match self.file(id).object {
            Object::Output(stream) => {
                if stream == Stream::STDOUT {
                    self.buffers.write(outgoing.pid, data);
                }
                self.print(stream, data);
                data.len()
            }
            Object::Pipe(end) => self.write_pipe(end.pipe, data)?,
            Object::Unix(_) => self.send_unix(id, outgoing)?,
            Object::Inet(socket) if is_stream => self.net.send_tcp(socket, data, outgoing.expects_more)?,
            Object::Inet(socket) => {
                if self.net.would_leak_multicast(socket, outgoing.to_inet) {
                    let what = "Linux's delivery to other nodes of a multicast with a TTL of 0 from outside its group";
                    self.note(Note::Unsupported(what.into()));
                }
                self.net.send_udp(socket, data, outgoing.to_inet)?
            }
            Object::Netlink(ref mut socket) => {
                socket.port = if socket.port == 0 { outgoing.pid as u32 } else { socket.port };
                let (datagrams, unsupported) = netlink::answer(data, socket.port, address);
                socket.queue.extend(datagrams);
                unsupported
                    .into_iter()
                    .for_each(|kind| self.note(Note::Unsupported(format!("netlink request {kind}"))));
                self.notify(id, libc::EPOLLIN);
                data.len()
            }
            Object::EventFd { ref mut count, .. } => {
                let more = u64::from_bytes(data);
                ensure(data.len() >= 8 && more != u64::MAX, EINVAL)?;
                *count = count.checked_add(more).filter(|sum| *sum < u64::MAX).ok_or(EAGAIN)?;
                self.notify(id, libc::EPOLLIN);
                8
            }
            Object::Random => data.len(),
            _ => return Err(EINVAL),
        };
        self.settle_network();
        Ok(count)
    }
}
