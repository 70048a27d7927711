//! TCP sockets: listening, connecting, and the calls on a [`Connection`].

use super::connection::{Connection, State};
use super::options::Key;
use super::tuning::Tuning;
use super::{Kind, Network, SOMAXCONN, Socket, SocketId, bytes_of, on_port, when};
use crate::errno::{
    EADDRINUSE, EADDRNOTAVAIL, EAGAIN, EALREADY, ECONNABORTED, ECONNRESET, EINPROGRESS, EINVAL, EISCONN,
    ENOTCONN, EPIPE, Result, ensure,
};
use crate::{Packet, Payload, SECOND, Segment};
use libc::{EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLOUT, EPOLLRDHUP, IPPROTO_TCP as TCP};
use std::collections::VecDeque;
use std::net::SocketAddr;

/// `TCP_CLOSE`.
pub(super) const CLOSE: u8 = 7;

pub(super) fn poll(connection: &Connection, is_read_shut: bool) -> i32 {
    let is_read_shut = is_read_shut || connection.fin_received || connection.is_closed();
    let is_write_shut = connection.fin_queued || connection.is_closed();
    when(is_read_shut && is_write_shut, EPOLLHUP)
        | when(is_read_shut, EPOLLIN | EPOLLRDHUP)
        | when(connection.is_readable(), EPOLLIN)
        | when(!connection.is_opening() && (is_write_shut || connection.is_writable()), EPOLLOUT)
        | when(connection.error.is_some(), EPOLLERR)
}

impl Socket {
    /// Returns the value of `TCP_QUICKACK`, which a connection changes by itself.
    pub(crate) fn acks_quickly(&self) -> bool {
        match &self.kind {
            Kind::Connection { connection, .. } => !connection.acks.is_interactive,
            _ => self.options.is_on((TCP, libc::TCP_QUICKACK)),
        }
    }

    /// Returns for how many nanoseconds `SO_LINGER` makes `close` wait, if there is an ACK to wait for.
    pub(crate) fn linger_time(&self) -> Option<u64> {
        let Kind::Connection { connection, .. } = &self.kind else { return None };
        let (is_on, seconds) = self.options.linger;
        let is_orderly = connection.state == State::Established && connection.incoming.is_empty();
        (is_on && seconds != 0 && is_orderly && !connection.fin_acked)
            .then(|| u64::from(seconds as u32) * SECOND)
    }

    /// Returns the `TCP_*` state of Linux.
    pub(crate) fn state(&self) -> u8 {
        let connection = match &self.kind {
            Kind::Listener { .. } => return 10,
            Kind::Connection { connection, .. } => connection,
            _ => return if self.remote.is_some() { 1 } else { CLOSE },
        };
        match (connection.state, connection.fin_queued, connection.fin_received) {
            (State::SynSent, ..) => 2,
            (State::SynReceived, ..) => 3,
            (State::TimeWait, ..) => 6,
            (State::Closed, ..) => CLOSE,
            (_, false, false) => 1,
            (_, true, false) => 4 + u8::from(connection.fin_acked),
            (_, false, true) => 8,
            (_, true, true) => 9 + 2 * u8::from(connection.closed_first),
        }
    }
}

impl Network {
    pub(crate) fn listen(&mut self, id: SocketId, backlog: usize) -> Result<()> {
        let backlog = backlog.min(SOMAXCONN);
        match &mut self.socket(id).kind {
            Kind::Listener { backlog: old, .. } => *old = backlog,
            Kind::Unconnected => {
                if self.get(id).local.port() == 0 {
                    self.take_port(id, self.get(id).local)?;
                }
                let (socket, port) = (self.get(id), self.get(id).local.port());
                let conflicts = |other| other != id && socket.conflicts_with(self.get(other));
                ensure(!on_port(&self.receivers, port).any(conflicts), EADDRINUSE)?;
                self.socket(id).kind = Kind::Listener { backlog, queue: VecDeque::new() };
                self.receivers.insert((port, id));
            }
            _ => return Err(EINVAL),
        }
        Ok(())
    }

    /// Returns the next connection of a listener and its peer, and leaves it in the queue.
    pub(crate) fn next_connection(&self, id: SocketId) -> Result<(SocketId, SocketAddr)> {
        let Kind::Listener { queue, .. } = &self.get(id).kind else { return Err(EINVAL) };
        let next = *queue.front().ok_or(EAGAIN)?;
        Ok((next, self.get(next).remote.expect("it is connected")))
    }

    /// Takes the next connection out of the queue.
    pub(crate) fn accept(&mut self, id: SocketId) {
        if let Kind::Listener { queue, .. } = &mut self.socket(id).kind {
            queue.pop_front();
        }
    }

    /// Starts to connect, or says how far that is.
    pub(crate) fn connect_tcp(&mut self, id: SocketId, to: SocketAddr) -> Result<()> {
        match &mut self.socket(id).kind {
            Kind::Unconnected => {}
            Kind::Connection { connection, is_reported: false } if connection.is_opening() => {
                return Err(EALREADY);
            }
            Kind::Connection { connection, is_reported: false } if connection.state == State::Closed => {
                let error = connection.error.take().unwrap_or(ECONNABORTED);
                self.reset_socket(id);
                return Err(error);
            }
            Kind::Connection { is_reported: is_reported @ false, .. } => {
                *is_reported = true;
                return Ok(());
            }
            _ => return Err(EISCONN),
        }
        let (source, to) = self.route(id, to)?;
        let port = match self.get(id).local.port() {
            0 => {
                // Connections share a port as long as their peers differ.
                let is_free = |net: &Network, port| {
                    let local = SocketAddr::new(source, port);
                    let is_unnamed =
                        |other| net.get(other).remote.is_some() && net.get(other).named.port() == 0;
                    local != to
                        && !net.connections.contains_key(&(local, to))
                        && on_port(&net.bound, port).all(is_unnamed)
                };
                self.ephemeral_port(is_free).ok_or(EADDRNOTAVAIL)?
            }
            port => port,
        };
        let local = SocketAddr::new(source, port);
        if let Some(old) = self.connections.get(&(local, to)).copied() {
            let is_over = self.socket(old).connection().is_some_and(|old| old.state == State::TimeWait);
            ensure(is_over, EADDRNOTAVAIL)?;
            self.abort(old, false);
        }
        self.open(id, (local, to), None);
        Err(EINPROGRESS)
    }

    fn open(&mut self, id: SocketId, (local, remote): (SocketAddr, SocketAddr), syn: Option<&Segment>) {
        let tuning = Tuning::new(&self.get(id).options, !self.is_local(remote.ip()));
        let mut connection =
            Box::new(Connection::new((self.random.number() >> 24) + 1, syn, tuning, self.now));
        connection.is_orphan = syn.is_some();
        connection.acks.is_interactive =
            syn.is_none() && (tuning.deferral > 0 || !self.get(id).acks_quickly());

        self.set_local(id, local);
        let socket = self.socket(id);
        (socket.kind, socket.remote) =
            (Kind::Connection { connection, is_reported: syn.is_some() }, Some(remote));
        self.connections.insert((local, remote), id);
        // The SYN stands for the end of an earlier connection with these addresses.
        self.closed.retain(|closed| (closed.local, closed.remote) != (local, remote));
        self.transmit(id);
    }

    /// Aborts the connection of a socket, or stops it from listening, so that it can be used again.
    pub(crate) fn reset_socket(&mut self, id: SocketId) {
        self.abort(id, true);
        let socket = self.socket(id);
        let named = socket.named;
        (socket.remote, socket.is_read_shut) = (None, false);
        if let Kind::Listener { queue, .. } = std::mem::replace(&mut socket.kind, Kind::Unconnected) {
            for waiting in queue {
                self.abort(waiting, true);
                self.remove(waiting);
            }
        }
        self.set_local(id, named);
        self.changed.push((id, !0));
    }

    fn abort(&mut self, id: SocketId, tells_peer: bool) {
        let Some(connection) = self.socket(id).connection() else { return };
        if let Some(rst) = connection.abort().filter(|_| tells_peer) {
            self.emit_segment(id, rst);
        }
        self.settle(id);
    }

    /// Resets all established connections to other nodes, at both ends.
    pub(crate) fn reset_connections(&mut self) {
        let ids: Vec<SocketId> =
            self.connections.values().copied().filter(|id| self.is_on_wire(*id)).collect();
        for id in ids {
            let Some(connection) = self.socket(id).connection().filter(|it| it.state == State::Established)
            else {
                continue;
            };
            let rst = connection.abort();
            connection.error = Some(crate::errno::ECONNRESET);
            rst.into_iter().for_each(|rst| self.emit_segment(id, rst));
            self.changed.push((id, !0));
            self.settle(id);
        }
    }

    /// Returns whether other nodes can connect to a port.
    pub(crate) fn is_listening(&self, port: u16) -> bool {
        let mut sockets = super::on_port(&self.receivers, port).map(|id| self.get(id));
        sockets.any(|socket| socket.is_listening() && socket.covers(self.hosts.address().into()))
    }

    pub(crate) fn is_server(&self) -> bool {
        self.receivers.iter().any(|(port, _)| self.is_listening(*port))
    }

    fn emit_segment(&mut self, id: SocketId, segment: Segment) {
        let socket = self.get(id);
        let (from, to) = (socket.local, socket.remote.expect("it is connected"));
        self.emit(Packet { from, to, payload: Payload::Tcp(segment) });
    }

    fn is_on_wire(&self, id: SocketId) -> bool {
        self.get(id).remote.is_some_and(|remote| !self.is_local(remote.ip()))
    }

    /// Sends what a connection has to send.
    pub(super) fn transmit(&mut self, id: SocketId) {
        let wire = self.is_on_wire(id).then_some(&mut self.random);
        let Some(connection) = self.sockets.get_mut(&id).and_then(Socket::connection) else { return };
        for segment in connection.transmit(self.now, wire) {
            self.emit_segment(id, segment);
        }
        self.settle(id);
    }

    /// Like `transmit`, but waits until the end of the turn on the wire, so that an ACK can go with the reply.
    fn transmit_soon(&mut self, id: SocketId) {
        if self.is_on_wire(id) {
            self.delayed.insert(id);
            return self.settle(id);
        }
        self.transmit(id);
    }

    /// Applies an option that the program has set.
    pub(crate) fn apply_option(&mut self, id: SocketId, key: Key) {
        let (now, options) = (self.now, &self.get(id).options);
        let (tuning, is_on) = (Tuning::new(options, self.is_on_wire(id)), options.is_on(key));
        let Some(connection) = self.socket(id).connection() else { return };
        let ready = poll(connection, false);

        connection.tuning = tuning;
        match key {
            (TCP, libc::TCP_NODELAY) if is_on => connection.flush(),
            (TCP, libc::TCP_CORK) => connection.release(false, now),
            (TCP, libc::TCP_QUICKACK) => connection.acks.is_interactive = !is_on,
            _ => {}
        }

        let events = poll(connection, false) & !ready;
        self.changed.extend((events != 0).then_some((id, events)));
        self.transmit_soon(id);
    }

    /// Updates the timer of a connection, and releases what a closed one no longer needs.
    pub(super) fn settle(&mut self, id: SocketId) {
        let socket = self.sockets.get_mut(&id).expect("it exists");
        let Kind::Connection { connection, .. } = &mut socket.kind else { return };
        if connection.state == State::Closed {
            if connection.is_orphan {
                return self.remove(id);
            }
            self.bound.remove(&(socket.local.port(), id));
            return self.disconnect(id);
        }
        let deadline = connection.deadline(&socket.options);
        if let Some(old) = std::mem::replace(&mut socket.timer, deadline) {
            self.timers.remove(&(old, id));
        }
        self.timers.extend(deadline.map(|deadline| (deadline, id)));
    }

    /// Handles the timers that are due.
    pub(crate) fn expire(&mut self) {
        while let Some((_, id)) = self.timers.first().copied().filter(|(deadline, _)| *deadline <= self.now) {
            let socket = self.sockets.get_mut(&id).expect("it has a timer");
            let Kind::Connection { connection, .. } = &mut socket.kind else {
                unreachable!("it has a timer")
            };
            let was_writable = connection.is_writable();
            let segment = connection.expire(self.now, &socket.options);
            if connection.is_closed() {
                self.changed.push((id, !0));
            } else if connection.is_writable() && !was_writable {
                self.changed.push((id, EPOLLOUT));
            }
            segment.into_iter().for_each(|segment| self.emit_segment(id, segment));
            self.transmit(id);
        }
    }

    /// Returns whether there is a socket for the segment.
    pub(super) fn receive_segment(&mut self, packet: &Packet, segment: &Segment) -> bool {
        let is_syn = segment.syn && segment.ack.is_none() && !segment.rst;
        let listener = self.receiver(packet, true);
        let is_full = listener.is_some_and(|listener| {
            matches!(&self.get(listener).kind, Kind::Listener { backlog, queue } if queue.len() > *backlog)
        });
        if let Some(id) = self.connections.get(&(packet.to, packet.from)).copied() {
            let connection = self.socket(id).connection().expect("it is in the table");
            match connection.state {
                State::TimeWait if is_syn && listener.is_some() => self.abort(id, false),
                State::SynReceived if is_syn && !connection.began_with(segment) => self.abort(id, false),
                State::SynReceived if listener.is_none() => {
                    self.abort(id, false);
                    return false;
                }
                // The peer tries again, like one whose SYN is dropped below.
                State::SynReceived if is_full && !segment.rst => return true,
                _ => return self.advance(id, listener, segment),
            }
        }
        let Some(listener) = listener.filter(|_| is_syn) else { return false };
        if !is_full {
            let (options, named) = (self.get(listener).options.clone(), self.get(listener).local);
            let id = self.create(true, self.get(listener).is_v6);
            (self.socket(id).options, self.socket(id).named) = (options, named);
            self.open(id, (packet.to, packet.from), Some(segment));
        }
        true
    }

    fn advance(&mut self, id: SocketId, listener: Option<SocketId>, segment: &Segment) -> bool {
        let (now, is_read_shut) = (self.now, self.get(id).is_read_shut);
        let connection = self.socket(id).connection().expect("it is in the table");
        let phase =
            |connection: &Connection| (connection.state, connection.fin_received, connection.fin_acked);
        let (before, unread, was_writable) =
            (phase(connection), connection.incoming.len(), connection.is_writable());
        let is_new = connection.state == State::SynReceived;
        connection.is_orphan &= !is_new;
        let is_refused = connection.receive(segment, is_read_shut, now);
        let is_established = is_new && connection.state == State::Established;
        connection.is_orphan |= is_new && !is_established;
        let arrived = connection.incoming.len() - unread;
        let has_moved_on = phase(connection) != before;
        let events = when(has_moved_on, !0)
            | when(arrived > 0, EPOLLIN)
            | when(connection.is_writable() && !was_writable, EPOLLOUT);
        self.received += arrived as u64;
        self.changed.extend((events != 0).then_some((id, events)));
        if let Some(listener) = listener.filter(|_| is_established)
            && let Kind::Listener { queue, .. } = &mut self.socket(listener).kind
        {
            queue.push_back(id);
            self.changed.push((listener, EPOLLIN));
        }
        if has_moved_on {
            self.transmit(id)
        } else {
            self.transmit_soon(id)
        }
        !is_refused
    }

    /// Returns up to `max` received bytes without consuming them.
    pub(crate) fn peek_tcp(&mut self, id: SocketId, max: usize) -> Result<Vec<u8>> {
        let is_read_shut = self.get(id).is_read_shut;
        let connection = self.socket(id).connection().ok_or(ENOTCONN)?;
        if connection.incoming.is_empty() && !connection.fin_received {
            connection.error.take().map_or(Ok(()), Err)?;
            ensure(is_read_shut || connection.is_closed(), EAGAIN)?;
        }
        Ok(bytes_of(&connection.incoming, 0..max.min(connection.incoming.len())))
    }

    pub(crate) fn consume_tcp(&mut self, id: SocketId, count: usize) {
        self.socket(id).connection().expect("it was read").consume(count);
        self.transmit_soon(id);
    }

    pub(crate) fn send_tcp(&mut self, id: SocketId, data: &[u8], expects_more: bool) -> Result<usize> {
        let now = self.now;
        let connection = self.socket(id).connection().ok_or(EPIPE)?;
        connection.error.take().map_or(Ok(()), Err)?;
        ensure(!connection.fin_queued && !connection.is_closed(), EPIPE)?;
        let count = data.len().min(connection.room());
        ensure(!connection.is_opening() && (count > 0 || data.is_empty()), EAGAIN)?;
        connection.write(&data[..count], expects_more, now);
        // The first write leaves at once, and later ones of the turn are merged, much as by Linux's autocorking.
        if connection.has_unacked() {
            self.transmit_soon(id)
        } else {
            self.transmit(id)
        }
        Ok(count)
    }

    pub(crate) fn shut_down_tcp(&mut self, id: SocketId, reads: bool, writes: bool) -> Result<()> {
        let socket = self.socket(id);
        match &mut socket.kind {
            Kind::Listener { .. } if reads => self.reset_socket(id),
            Kind::Listener { .. } => {}
            Kind::Connection { connection, .. } if connection.is_opening() => {
                connection.abort();
                connection.error = Some(ECONNRESET);
                self.settle(id);
            }
            Kind::Connection { connection, .. } if !connection.is_closed() => {
                socket.is_read_shut |= reads;
                if writes {
                    connection.shut_down();
                    self.transmit(id);
                }
            }
            _ => return Err(ENOTCONN),
        }
        self.changed.push((id, !0));
        Ok(())
    }

    /// Closes a socket. Its connection lives on until the peer has everything.
    pub(super) fn close_tcp(&mut self, id: SocketId) {
        self.report_closed(id, true);
        let resets = self.get(id).options.linger == (true, 0);
        let Some(connection) = self.socket(id).connection() else {
            self.reset_socket(id);
            return self.remove(id);
        };
        connection.is_orphan = true;
        if connection.state != State::TimeWait
            && (resets || connection.is_opening() || !connection.incoming.is_empty())
        {
            // Data that was written before goes first.
            connection.is_orphan = false;
            self.transmit(id);
            self.abort(id, true);
            return self.remove(id);
        }
        connection.shut_down();
        self.transmit(id);
    }

    /// Lets all connections send their last data and their FINs at a kill, since the stack then rests until the restart.
    pub(crate) fn end_backoffs(&mut self) {
        for id in self.connections.values().copied().collect::<Vec<_>>() {
            self.socket(id).connection().expect("it is in the table").is_backing_off = false;
            self.transmit_soon(id);
        }
    }

    /// Prepares the stack of a node whose processes were killed for their restart. It heard nothing meanwhile.
    pub(crate) fn forget_finished(&mut self) {
        for id in self.connections.values().copied().collect::<Vec<_>>() {
            let connection = self.socket(id).connection().expect("it is in the table");
            if !connection.closed_first && connection.outgoing.is_empty() {
                // It has probably left LAST-ACK, and freed its port. If not, the peer still needs the FIN.
                self.bound.remove(&(self.get(id).local.port(), id));
            }
        }
        self.received = 0;
    }
}
