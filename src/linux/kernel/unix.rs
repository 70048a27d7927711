//! Unix sockets: streams, datagrams and sequenced packets.

use super::io::{Address, Incoming, Outgoing, Passed};
use super::process::Wait;
use super::{FileId, Kernel, Object, Pid};
use crate::disk::Ino;
use crate::errno::{
    EADDRINUSE, EAGAIN, ECONNREFUSED, ECONNRESET, EINVAL, EISCONN, EMSGSIZE, ENOTCONN, EOPNOTSUPP, EPERM,
    EPIPE, EPROTOTYPE, Errno, Result, ensure,
};
use crate::net::options::Options;
use crate::net::{SOMAXCONN, when};
use libc::{EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLOUT, EPOLLRDHUP, SOCK_DGRAM, SOCK_STREAM};
use std::collections::VecDeque;

/// What each message takes of the sender's `SO_SNDBUF` in addition to its data.
const OVERHEAD: usize = 768;

/// Identifies a bound socket.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Key {
    File(Ino),
    /// Each type of socket has abstract names of its own.
    Abstract(i32, Vec<u8>),
}

struct Message {
    data: Vec<u8>,
    /// The bytes of a stream that were read.
    offset: usize,
    from: Vec<u8>,
    pid: Pid,
    passed: Vec<Passed>,
}

#[derive(Default)]
pub(crate) struct Unix {
    /// A `SOCK_*`.
    pub(crate) kind: i32,
    pub(crate) options: Options,
    /// The `sun_path`, which is empty if the socket is not bound.
    pub(crate) name: Vec<u8>,
    key: Option<Key>,
    /// It stays set after the peer is closed.
    pub(crate) peer: Option<Peer>,
    pub(crate) listener: Option<Listener>,
    inbox: VecDeque<Message>,
    inbox_weight: usize,
    /// Datagram sockets that wait for room in `inbox`.
    senders: Vec<FileId>,
    is_read_shut: bool,
    is_write_shut: bool,
    pub(crate) error: Option<Errno>,
}

#[derive(Clone)]
pub(crate) struct Peer {
    pub(crate) file: FileId,
    pub(crate) name: Vec<u8>,
    pub(crate) pid: Pid,
}

pub(crate) struct Listener {
    backlog: usize,
    pid: Pid,
    pub(crate) queue: VecDeque<FileId>,
}

impl Unix {
    pub(crate) fn new(kind: i32) -> Box<Unix> {
        Box::new(Unix { kind, ..Unix::default() })
    }

    fn capacity(&self) -> usize {
        self.options.get((libc::SOL_SOCKET, libc::SO_SNDBUF)) as usize
    }

    /// Returns the bytes that `FIONREAD` reports.
    pub(crate) fn unread(&self) -> usize {
        let count = if self.kind == SOCK_DGRAM { 1 } else { usize::MAX };
        self.inbox.iter().take(count).map(|message| message.data.len() - message.offset).sum()
    }
}

impl Kernel {
    pub(crate) fn unix(&mut self, id: FileId) -> &mut Unix {
        self.find_unix(id).expect("the caller has checked the family")
    }

    /// Returns a socket unless it is closed.
    pub(crate) fn find_unix(&mut self, id: FileId) -> Option<&mut Unix> {
        if let Object::Unix(socket) = &mut self.files.get_mut(&id)?.object { Some(socket) } else { None }
    }

    /// Connects two new sockets.
    pub(crate) fn pair_unix(&mut self, ids: [FileId; 2], pid: Pid) {
        for (id, file) in [(ids[0], ids[1]), (ids[1], ids[0])] {
            self.unix(id).peer = Some(Peer { file, name: Vec::new(), pid });
        }
    }

    pub(crate) fn bind_unix(&mut self, id: FileId, name: Vec<u8>, key: Key) -> Result<()> {
        ensure(!self.unix_names.contains_key(&key), EADDRINUSE)?;
        self.unix_names.insert(key.clone(), id);
        let socket = self.unix(id);
        (socket.name, socket.key) = (name, Some(key));
        Ok(())
    }

    pub(crate) fn listen_unix(&mut self, id: FileId, backlog: usize, pid: Pid) -> Result<()> {
        let socket = self.unix(id);
        ensure(socket.kind != SOCK_DGRAM, EOPNOTSUPP)?;
        ensure(socket.key.is_some() && socket.peer.is_none(), EINVAL)?;
        let queue = socket.listener.take().map(|listener| listener.queue).unwrap_or_default();
        socket.listener = Some(Listener { backlog: backlog.min(SOMAXCONN), pid, queue });
        Ok(())
    }

    /// Returns the socket with a name, which must have the same type as `id`.
    pub(crate) fn resolve_unix(&mut self, id: FileId, key: &Key) -> Result<FileId> {
        let target = *self.unix_names.get(key).ok_or(ECONNREFUSED)?;
        ensure(self.unix(target).kind == self.unix(id).kind, EPROTOTYPE)?;
        Ok(target)
    }

    /// Fails with `EAGAIN` while the listener's backlog is full.
    pub(crate) fn connect_unix(&mut self, id: FileId, target: FileId, pid: Pid) -> Result<()> {
        let (kind, name) = (self.unix(id).kind, self.unix(target).name.clone());
        if kind == SOCK_DGRAM {
            ensure(self.unix(target).peer.as_ref().is_none_or(|peer| peer.file == id), EPERM)?;
            self.unix(id).peer = Some(Peer { file: target, name, pid: 0 });
            return Ok(());
        }
        let is_shut = self.unix(target).is_read_shut;
        let listener = self.unix(target).listener.as_ref().filter(|_| !is_shut).ok_or(ECONNREFUSED)?;
        ensure(listener.queue.len() <= listener.backlog, EAGAIN)?;
        let server_pid = listener.pid;
        ensure(self.unix(id).peer.is_none(), EISCONN)?;
        ensure(self.unix(id).listener.is_none(), EINVAL)?;
        let peer = Some(Peer { file: id, name: self.unix(id).name.clone(), pid });
        let options = self.unix(target).options.clone();
        let server = Unix { kind, options, name: name.clone(), peer, ..Unix::default() };
        let server = self.create(Object::Unix(Box::new(server)), libc::O_RDWR);
        self.hold(server);
        self.unix(id).peer = Some(Peer { file: server, name, pid: server_pid });
        self.unix(target).listener.as_mut().expect("it listens").queue.push_back(server);
        self.notify(target, EPOLLIN);
        Ok(())
    }

    /// Returns the next connection of a listener, and leaves it in the queue.
    pub(crate) fn next_unix_connection(&mut self, id: FileId, blocks: bool) -> Result<FileId> {
        let socket = self.unix(id);
        ensure(socket.kind != SOCK_DGRAM, EOPNOTSUPP)?;
        let next = socket.listener.as_ref().ok_or(EINVAL)?.queue.front().copied();
        next.ok_or(if socket.is_read_shut && blocks { EINVAL } else { EAGAIN })
    }

    /// Takes the next connection out of the queue, after it has got an fd.
    pub(crate) fn accept_unix(&mut self, id: FileId) {
        let accepted = self.unix(id).listener.as_mut().and_then(|listener| listener.queue.pop_front());
        accepted.into_iter().for_each(|accepted| self.release(accepted));
        self.notify(id, 0);
    }

    pub(super) fn poll_unix(&self, socket: &Unix) -> i32 {
        let peer = socket.peer.as_ref().and_then(|peer| self.files.get(&peer.file));
        let is_full = peer.is_some_and(
            |peer| matches!(&peer.object, Object::Unix(peer) if peer.inbox_weight > socket.capacity() / 4),
        );
        let is_unconnected = socket.kind != SOCK_DGRAM && socket.peer.is_none() && socket.listener.is_none();
        when(!socket.inbox.is_empty(), EPOLLIN)
            | when(socket.listener.as_ref().is_some_and(|listener| !listener.queue.is_empty()), EPOLLIN)
            | when(socket.is_read_shut, EPOLLIN | EPOLLRDHUP)
            | when(socket.is_read_shut && socket.is_write_shut || is_unconnected, EPOLLHUP)
            | when(socket.listener.is_none() && !is_full, EPOLLOUT)
            | when(socket.error.is_some(), EPOLLERR)
    }

    /// Takes the fds of `outgoing` if it succeeds.
    pub(super) fn send_unix(&mut self, id: FileId, outgoing: &mut Outgoing<'_>) -> Result<usize> {
        let socket = self.unix(id);
        let (kind, from, peer) =
            (socket.kind, socket.name.clone(), socket.peer.as_ref().map(|peer| peer.file));
        let capacity = socket.capacity();
        if kind != SOCK_STREAM {
            socket.error.take().map_or(Ok(()), Err)?;
        }
        let without_target = if kind == SOCK_DGRAM && socket.is_write_shut { EPIPE } else { ENOTCONN };
        let target = outgoing.to_unix.or(peer).ok_or(without_target)?;
        ensure(kind == SOCK_STREAM || outgoing.data.len() <= capacity - 32, EMSGSIZE)?;
        ensure(!socket.is_write_shut, EPIPE)?;
        if kind == SOCK_STREAM && outgoing.data.is_empty() {
            return Ok(0);
        }
        let Some(receiver) = self.find_unix(target) else {
            // Only a datagram socket can outlive its peer without being shut down.
            self.unix(id).peer = None;
            self.discard_inbox(id);
            return Err(ECONNREFUSED);
        };
        ensure(receiver.peer.as_ref().is_none_or(|peer| peer.file == id), EPERM)?;
        ensure(!receiver.is_read_shut, EPIPE)?;
        if !receiver.senders.contains(&id) {
            receiver.senders.push(id);
        }
        ensure(receiver.inbox_weight < capacity, EAGAIN)?;
        let room = if kind == SOCK_STREAM { capacity - receiver.inbox_weight } else { usize::MAX };
        let count = outgoing.data.len().min(room);
        let (data, passed) = (outgoing.data[..count].to_vec(), std::mem::take(&mut outgoing.passed));
        let files: Vec<FileId> = passed.iter().filter_map(|passed| passed.file).collect();
        receiver.inbox_weight += count + OVERHEAD;
        receiver.inbox.push_back(Message { data, offset: 0, from, pid: outgoing.pid, passed });
        files.into_iter().for_each(|file| self.hold(file));
        self.notify(target, EPOLLIN);
        Ok(count)
    }

    pub(super) fn peek_unix(&mut self, id: FileId, max: usize, blocks: bool) -> Result<Incoming> {
        let socket = self.unix(id);
        let without_peer = if socket.kind == SOCK_STREAM { EINVAL } else { ENOTCONN };
        ensure(socket.kind == SOCK_DGRAM || socket.peer.is_some(), without_peer)?;
        if socket.kind != SOCK_STREAM || socket.inbox.is_empty() {
            socket.error.take().map_or(Ok(()), Err)?;
        }
        let Some(first) = socket.inbox.front() else {
            ensure(socket.is_read_shut && (blocks || socket.kind != SOCK_DGRAM), EAGAIN)?;
            return Ok(Incoming::default());
        };
        let from = (!first.from.is_empty()).then(|| Address::Unix(first.from.clone()));
        let sender = socket.options.is_on((libc::SOL_SOCKET, libc::SO_PASSCRED)).then_some(first.pid);
        if socket.kind != SOCK_STREAM {
            return Ok(Incoming { data: first.data.clone(), from, sender, ..Incoming::default() });
        }
        let mut data = Vec::new();
        for message in socket.inbox.iter().take_while(|message| sender.is_none_or(|pid| pid == message.pid)) {
            let rest = &message.data[message.offset..];
            data.extend(&rest[..rest.len().min(max - data.len())]);
            // A read ends with a message that has fds.
            if data.len() == max || !message.passed.is_empty() {
                break;
            }
        }
        Ok(Incoming { data, from, sender, ..Incoming::default() })
    }

    /// Removes `count` bytes of a stream, or one datagram. The caller must release the files that it returns.
    pub(super) fn consume_unix(&mut self, id: FileId, mut count: usize) -> Vec<Passed> {
        let (socket, mut passed, mut has_freed) = (self.unix(id), Vec::new(), false);
        while let Some(message) = socket.inbox.front_mut().filter(|_| count > 0 || socket.kind != SOCK_STREAM)
        {
            passed.append(&mut message.passed);
            let rest = message.data.len() - message.offset;
            if socket.kind == SOCK_STREAM && count < rest {
                message.offset += count;
                break;
            }
            socket.inbox_weight -= message.data.len() + OVERHEAD;
            socket.inbox.pop_front();
            (count, has_freed) = (count.saturating_sub(rest), true);
            if socket.kind != SOCK_STREAM {
                break;
            }
        }
        if has_freed {
            let senders = if socket.inbox.is_empty() {
                std::mem::take(&mut socket.senders)
            } else {
                socket.senders.clone()
            };
            senders.into_iter().for_each(|sender| self.notify(sender, EPOLLOUT));
        }
        passed
    }

    pub(crate) fn shut_down_unix(&mut self, id: FileId, reads: bool, writes: bool) {
        self.hang_up(id, reads, writes, None);
        let socket = self.unix(id);
        if socket.kind != SOCK_DGRAM
            && let Some(Peer { file, .. }) = socket.peer
        {
            self.hang_up(file, writes, reads, None);
        }
    }

    fn hang_up(&mut self, id: FileId, reads: bool, writes: bool, error: Option<Errno>) {
        let Some(socket) = self.find_unix(id) else { return };
        socket.is_read_shut |= reads;
        socket.is_write_shut |= writes;
        socket.error = error.or(socket.error);
        self.notify(id, !0);
    }

    fn discard_inbox(&mut self, id: FileId) {
        let socket = self.unix(id);
        socket.inbox_weight = 0;
        let inbox = std::mem::take(&mut socket.inbox);
        self.release_passed(inbox.into_iter().flat_map(|message| message.passed));
    }

    pub(crate) fn release_passed(&mut self, passed: impl IntoIterator<Item = Passed>) {
        passed.into_iter().filter_map(|passed| passed.file).for_each(|file| self.release(file));
    }

    pub(super) fn close_unix(&mut self, id: FileId, socket: Unix) {
        self.unix_names.retain(|_, bound| *bound != id);
        if let Some(peer) = socket.peer.filter(|_| socket.kind != SOCK_DGRAM) {
            self.hang_up(peer.file, true, true, (!socket.inbox.is_empty()).then_some(ECONNRESET));
        }
        for waiting in socket.listener.into_iter().flat_map(|listener| listener.queue) {
            let client = self.unix(waiting).peer.as_ref().expect("it is connected").file;
            self.hang_up(client, true, true, Some(ECONNRESET));
            self.release(waiting);
        }
        self.release_passed(socket.inbox.into_iter().flat_map(|message| message.passed));
        socket.senders.into_iter().for_each(|sender| self.notify(sender, EPOLLOUT));
        // Threads in `connect` wait for the listener.
        self.wake_if(|thread| matches!(&thread.wait, Some(Wait::Files(files)) if files.contains(&id)));
    }
}
