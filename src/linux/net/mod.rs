//! The IP stack of a node, which is that of a default Docker container: `lo` with 127.0.0.1 and ::1, and `eth0` with an IPv4 address.
//!
//! Calls never block, and return `EAGAIN` instead. An IPv4-mapped address of an IPv6 socket is stored as the IPv4 address.

mod acks;
mod connection;
pub(crate) mod dns;
mod nagle;
pub(crate) mod netlink;
pub(crate) mod options;
pub(crate) mod stack;
mod tcp;
mod tuning;
mod udp;

use crate::errno::{EACCES, EADDRINUSE, EADDRNOTAVAIL, EINVAL, ENETUNREACH, ENOTCONN, Errno, Result, ensure};
use crate::random::Random;
use crate::{Closed, Hosts, Packet, Payload};
use connection::Connection;
use libc::SOL_SOCKET;
use netsplit::process::sorted::{LargeMap, Map, Set};
use options::Options;
use std::collections::VecDeque;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::ops::{Range, RangeInclusive};

pub(crate) const EPHEMERAL_PORTS: RangeInclusive<u16> = 32_768..=60_999;
/// The limit on the backlog of a listener.
pub(crate) const SOMAXCONN: usize = 4_096;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SocketId(pub(crate) u64);

#[derive(Clone, Debug)]
pub(crate) struct Socket {
    pub(crate) is_v6: bool,
    pub(crate) options: Options,
    /// The port is 0 until the socket is bound.
    pub(crate) local: SocketAddr,
    /// The address that the program has bound, to which the socket returns when it is disconnected.
    named: SocketAddr,
    remote: Option<SocketAddr>,
    is_read_shut: bool,
    kind: Kind,
    /// Its entry in [`Network::timers`].
    timer: Option<u64>,
}

#[derive(Clone, Debug)]
enum Kind {
    /// A TCP socket that neither listens nor is connected.
    Unconnected,
    Listener {
        backlog: usize,
        queue: VecDeque<SocketId>,
    },
    /// `is_reported` once `connect` or `accept` has returned success.
    Connection {
        connection: Box<Connection>,
        is_reported: bool,
    },
    Udp(udp::Udp),
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Network {
    pub(crate) now: u64,
    pub(crate) hosts: Hosts,
    pub(crate) dns: dns::NameServer,
    random: Random,
    sockets: LargeMap<SocketId, Socket>,
    next_id: u64,
    /// All sockets that have a port.
    bound: Set<(u16, SocketId)>,
    /// Listeners and UDP sockets, by port.
    receivers: Set<(u16, SocketId)>,
    /// By local and remote address.
    connections: Map<(SocketAddr, SocketAddr), SocketId>,
    timers: Set<(u64, SocketId)>,
    /// Connections that may have something to send at the end of the turn.
    delayed: Set<SocketId>,
    loopback: VecDeque<Packet>,
    outbox: Vec<Packet>,
    /// Sockets whose waiters must be woken, with the `EPOLL*` events concerned.
    pub(crate) changed: Vec<(SocketId, i32)>,
    /// For [`Turn::closed`](crate::Turn::closed).
    pub(crate) closed: Vec<Closed>,
    /// The bytes that have arrived.
    pub(crate) received: u64,
}

/// The description of a socket in `/proc/net`.
pub(crate) struct Row {
    pub(crate) id: SocketId,
    pub(crate) local: SocketAddr,
    pub(crate) remote: Option<SocketAddr>,
    /// A `TCP_*` state of Linux.
    pub(crate) state: u8,
}

impl Socket {
    pub(crate) fn is_tcp(&self) -> bool {
        !matches!(self.kind, Kind::Udp(_))
    }

    pub(crate) fn has_peer(&self) -> bool {
        self.remote.is_some()
    }

    pub(crate) fn is_listening(&self) -> bool {
        matches!(self.kind, Kind::Listener { .. })
    }

    pub(crate) fn is_v6_only(&self) -> bool {
        self.is_v6 && self.options.is_on((libc::IPPROTO_IPV6, libc::IPV6_V6ONLY))
    }

    fn connection(&mut self) -> Option<&mut Connection> {
        if let Kind::Connection { connection, .. } = &mut self.kind { Some(connection) } else { None }
    }

    /// Returns whether the socket's address includes `ip`.
    fn covers(&self, ip: IpAddr) -> bool {
        match self.local.ip() {
            IpAddr::V4(Ipv4Addr::UNSPECIFIED) => ip.is_ipv4(),
            IpAddr::V6(Ipv6Addr::UNSPECIFIED) => ip.is_ipv6() || !self.is_v6_only(),
            own => own == ip,
        }
    }

    fn conflicts_with(&self, other: &Socket) -> bool {
        let both = |name| [self, other].iter().all(|socket| socket.options.is_on((SOL_SOCKET, name)));
        self.is_tcp() == other.is_tcp()
            && (self.covers(other.local.ip()) || other.covers(self.local.ip()))
            && !(both(libc::SO_REUSEPORT) || both(libc::SO_REUSEADDR) && !other.is_listening())
    }

    /// Returns the error that `SO_ERROR` reports, and clears it.
    pub(crate) fn take_error(&mut self) -> Option<Errno> {
        match &mut self.kind {
            Kind::Connection { connection, .. } => connection.error.take(),
            Kind::Udp(udp) => udp.error.take(),
            _ => None,
        }
    }

    pub(crate) fn peer(&self) -> Result<SocketAddr> {
        match &self.kind {
            Kind::Connection { connection, .. } if connection.is_opening() || connection.is_closed() => {
                Err(ENOTCONN)
            }
            _ => self.remote.ok_or(ENOTCONN),
        }
    }

    /// Returns the `EPOLL*` events that are ready.
    pub(crate) fn poll(&self) -> i32 {
        match &self.kind {
            Kind::Unconnected => libc::EPOLLOUT | libc::EPOLLHUP,
            Kind::Listener { queue, .. } => when(!queue.is_empty(), libc::EPOLLIN),
            Kind::Connection { connection, .. } => tcp::poll(connection, self.is_read_shut),
            Kind::Udp(udp) => udp.poll(self.is_read_shut),
        }
    }

    /// Returns the bytes that the next read can return, and those that the peer has not acknowledged.
    pub(crate) fn queued(&self) -> Result<(usize, usize)> {
        match &self.kind {
            Kind::Unconnected => Ok((0, 0)),
            Kind::Listener { .. } => Err(EINVAL),
            Kind::Connection { connection, .. } => Ok((connection.incoming.len(), connection.outgoing.len())),
            Kind::Udp(udp) => Ok((udp.next_length(), 0)),
        }
    }
}

pub(crate) fn when(condition: bool, events: i32) -> i32 {
    if condition { events } else { 0 }
}

/// Copies a range of a queue.
pub(crate) fn bytes_of(queue: &VecDeque<u8>, range: Range<usize>) -> Vec<u8> {
    let (front, back) = queue.as_slices();
    let within = |at: usize| at.min(front.len());
    let beyond = |at: usize| at.saturating_sub(front.len());
    [&front[within(range.start)..within(range.end)], &back[beyond(range.start)..beyond(range.end)]].concat()
}

fn on_port(sockets: &Set<(u16, SocketId)>, port: u16) -> impl Iterator<Item = SocketId> {
    sockets.range((port, SocketId(0))..=(port, SocketId(u64::MAX))).map(|(_, id)| *id)
}

impl Network {
    pub(crate) fn new(hosts: Hosts, random: Random) -> Network {
        Network { hosts, random, ..Network::default() }
    }

    pub(crate) fn create(&mut self, is_tcp: bool, is_v6: bool) -> SocketId {
        let ip = if is_v6 { Ipv6Addr::UNSPECIFIED.into() } else { IpAddr::from(Ipv4Addr::UNSPECIFIED) };
        let kind = if is_tcp { Kind::Unconnected } else { Kind::Udp(udp::Udp::default()) };
        let local = SocketAddr::new(ip, 0);
        let options = Options::default();
        let socket = Socket {
            is_v6,
            options,
            local,
            named: local,
            remote: None,
            is_read_shut: false,
            kind,
            timer: None,
        };
        self.next_id += 1;
        self.sockets.insert(SocketId(self.next_id), socket);
        SocketId(self.next_id)
    }

    pub(crate) fn get(&self, id: SocketId) -> &Socket {
        &self.sockets[&id]
    }

    /// Describes a socket for a report: `connection to redis:6379 (closed by the peer)`.
    pub(crate) fn describe(&self, id: SocketId) -> String {
        let socket = self.get(id);
        let (Kind::Connection { connection, .. }, Some(remote)) = (&socket.kind, socket.remote) else {
            let kind = if socket.is_listening() { "listener" } else { "socket" };
            return format!("{kind} on port {}", socket.local.port());
        };
        let host = self.hosts.all.iter().find(|(address, _)| *address == remote.ip());
        let host = host.map_or(remote.ip().to_string(), |(_, names)| names[0].clone());
        let state = match () {
            () if connection.is_opening() => " (connecting)",
            () if connection.is_closed() => " (closed)",
            () if connection.fin_received => " (closed by the peer)",
            () if !connection.incoming.is_empty() => " (has unread data)",
            () if !connection.outgoing.is_empty() => " (has unacknowledged data)",
            () => "",
        };
        match EPHEMERAL_PORTS.contains(&remote.port()) {
            true => format!("connection from {host}{state}"),
            false => format!("connection to {host}:{}{state}", remote.port()),
        }
    }

    pub(crate) fn socket(&mut self, id: SocketId) -> &mut Socket {
        self.sockets.get_mut(&id).expect("a socket lives as long as its file")
    }

    fn is_local(&self, ip: IpAddr) -> bool {
        ip.is_loopback() || ip == self.hosts.address()
    }

    pub(crate) fn bind(&mut self, id: SocketId, address: SocketAddr) -> Result<()> {
        let (socket, ip) = (self.get(id), address.ip());
        let is_for_many =
            Packet { from: address, to: address, payload: Payload::PortUnreachable }.is_for_many();
        let is_free = socket.options.is_on((libc::IPPROTO_IP, libc::IP_FREEBIND));
        ensure(!(socket.is_v6_only() && ip.is_ipv4()), EINVAL)?;
        ensure(ip.is_unspecified() || self.is_local(ip) || is_for_many || is_free, EADDRNOTAVAIL)?;
        ensure(socket.local.port() == 0 && socket.remote.is_none(), EINVAL)?;
        self.take_port(id, address)?;
        self.socket(id).named = address;
        Ok(())
    }

    /// Gives a socket that has no port an address. Port 0 stands for any that is free.
    fn take_port(&mut self, id: SocketId, mut address: SocketAddr) -> Result<()> {
        if address.port() == 0 {
            let is_free = |net: &Network, port| on_port(&net.bound, port).next().is_none();
            address.set_port(self.ephemeral_port(is_free).ok_or(EADDRINUSE)?);
        }
        let candidate = Socket { local: address, ..self.get(id).clone() };
        let conflicts = |other| candidate.conflicts_with(self.get(other));
        ensure(!on_port(&self.bound, address.port()).any(conflicts), EADDRINUSE)?;
        self.set_local(id, address);
        Ok(())
    }

    fn ephemeral_port(&mut self, is_free: impl Fn(&Network, u16) -> bool) -> Option<u16> {
        let first = EPHEMERAL_PORTS.start() + self.random.below(EPHEMERAL_PORTS.len()) as u16;
        let mut ports = (first..=*EPHEMERAL_PORTS.end()).chain(*EPHEMERAL_PORTS.start()..first);
        ports.find(|port| is_free(self, *port))
    }

    fn set_local(&mut self, id: SocketId, address: SocketAddr) {
        let old = std::mem::replace(&mut self.socket(id).local, address).port();
        self.bound.remove(&(old, id));
        self.receivers.remove(&(old, id));
        if address.port() != 0 {
            self.bound.insert((address.port(), id));
            if !self.get(id).is_tcp() {
                self.receivers.insert((address.port(), id));
            }
        }
    }

    /// Returns the source address and the destination of packets from a socket to `to`.
    fn route(&self, id: SocketId, mut to: SocketAddr) -> Result<(IpAddr, SocketAddr)> {
        let socket = self.get(id);
        let own = socket.local.ip();
        match to.ip() {
            IpAddr::V4(Ipv4Addr::UNSPECIFIED) => {
                to.set_ip(if self.is_local(own) { own } else { Ipv4Addr::LOCALHOST.into() })
            }
            IpAddr::V6(Ipv6Addr::UNSPECIFIED) => to.set_ip(Ipv6Addr::LOCALHOST.into()),
            _ => {}
        }
        let is_specific = self.is_local(own);
        ensure(if to.is_ipv6() { to.ip().is_loopback() } else { !socket.is_v6_only() }, ENETUNREACH)?;
        ensure(!is_specific || own.is_ipv4() == to.is_ipv4(), ENETUNREACH)?;
        let packet = Packet { from: to, to, payload: Payload::PortUnreachable };
        if packet.is_for_many() {
            ensure(!socket.is_tcp(), ENETUNREACH)?;
            ensure(to.ip().is_multicast() || socket.options.is_on((SOL_SOCKET, libc::SO_BROADCAST)), EACCES)?;
        } else {
            ensure(!own.is_loopback() || self.is_local(to.ip()), EINVAL)?;
        }
        let source = match to.ip() {
            _ if is_specific => own,
            IpAddr::V6(ip) => ip.into(),
            ip if ip.is_loopback() => Ipv4Addr::LOCALHOST.into(),
            _ => self.hosts.address().into(),
        };
        Ok((source, to))
    }

    /// Returns the listener or UDP socket for a packet: the most specific one, or one of those that share the port, by the sender.
    fn receiver(&self, packet: &Packet, is_tcp: bool) -> Option<SocketId> {
        let rank = |id: &SocketId| {
            let socket = self.get(*id);
            (socket.remote.is_some(), !socket.local.ip().is_unspecified(), !socket.is_v6)
        };
        let mut matching: Vec<SocketId> = self.receivers_of(packet, is_tcp).collect();
        let best = matching.iter().map(rank).max()?;
        matching.retain(|id| rank(id) == best);
        match self.get(matching[0]).options.is_on((SOL_SOCKET, libc::SO_REUSEPORT)) {
            true => Some(matching[usize::from(packet.from.port()) % matching.len()]),
            false => matching.pop(),
        }
    }

    fn receivers_of(&self, packet: &Packet, is_tcp: bool) -> impl Iterator<Item = SocketId> {
        on_port(&self.receivers, packet.to.port()).filter(move |id| {
            let socket = self.get(*id);
            socket.is_tcp() == is_tcp
                && socket.covers(packet.to.ip())
                && socket.remote.is_none_or(|peer| peer == packet.from)
        })
    }

    fn emit(&mut self, packet: Packet) {
        if self.is_local(packet.to.ip()) { self.loopback.push_back(packet) } else { self.outbox.push(packet) }
    }

    pub(crate) fn receive(&mut self, packet: &Packet) {
        let is_accepted = match &packet.payload {
            Payload::Tcp(segment) => self.receive_segment(packet, segment),
            Payload::Udp(data) => self.receive_datagram(packet, data),
            Payload::PortUnreachable => self.receive_unreachable(packet),
        };
        if let Some(refusal) = packet.refusal().filter(|_| !is_accepted) {
            self.emit(refusal);
        }
    }

    /// Delivers the packets that the node has sent to itself.
    pub(crate) fn run_loopback(&mut self) {
        while let Some(responses) = self.dns.take_due(self.now) {
            self.loopback.extend(responses);
        }
        while let Some(packet) = self.loopback.pop_front() {
            self.receive(&packet);
        }
    }

    /// Returns the packets for other nodes, at the end of a turn.
    pub(crate) fn take_packets(&mut self) -> Vec<Packet> {
        std::mem::take(&mut self.delayed).into_iter().for_each(|id| self.transmit(id));
        std::mem::take(&mut self.outbox)
    }

    pub(crate) fn deadline(&self) -> Option<u64> {
        self.timers.first().map(|(deadline, _)| *deadline).into_iter().chain(self.dns.deadline()).min()
    }

    pub(crate) fn close(&mut self, id: SocketId) {
        if self.get(id).is_tcp() {
            return self.close_tcp(id);
        }
        self.dns.abandon(self.get(id).local.port());
        self.remove(id);
    }

    fn remove(&mut self, id: SocketId) {
        self.disconnect(id);
        let socket = self.sockets.remove(&id).expect("it exists");
        self.bound.remove(&(socket.local.port(), id));
        self.receivers.remove(&(socket.local.port(), id));
    }

    fn report_closed(&mut self, id: SocketId, by_program: bool) {
        let Socket { local, remote: Some(remote), .. } = *self.get(id) else { return };
        if self.connections.get(&(local, remote)) == Some(&id) && !self.is_local(remote.ip()) {
            self.closed.push(Closed { local, remote, by_program });
        }
    }

    /// Takes a socket out of the tables of connections.
    fn disconnect(&mut self, id: SocketId) {
        self.report_closed(id, false);
        let socket = self.socket(id);
        let (timer, key) = (socket.timer.take(), socket.remote.map(|remote| (socket.local, remote)));
        if let Some(key) = key.filter(|key| self.connections.get(key) == Some(&id)) {
            self.connections.remove(&key);
        }
        self.timers.remove(&(timer.unwrap_or(0), id));
        self.delayed.remove(&id);
    }

    pub(crate) fn rows(&self, is_tcp: bool, is_v6: bool) -> impl Iterator<Item = Row> {
        let ids = self.bound.iter().map(|(_, id)| *id);
        let ids = ids.filter(move |id| self.get(*id).is_tcp() == is_tcp && self.get(*id).is_v6 == is_v6);
        let rows = ids.map(|id| {
            let socket = self.get(id);
            Row { id, local: socket.local, remote: socket.remote, state: socket.state() }
        });
        rows.filter(move |row| !is_tcp || row.state != tcp::CLOSE)
    }
}
