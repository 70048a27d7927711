//! UDP sockets.

use super::{Kind, Network, SocketId, dns, when};
use crate::errno::{
    EADDRINUSE, EADDRNOTAVAIL, EAGAIN, ECONNREFUSED, EDESTADDRREQ, EINVAL, EMSGSIZE, ENOTCONN, EPIPE, Errno,
    Result, ensure,
};
use crate::{Packet, Payload};
use libc::{EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLOUT, EPOLLRDHUP};
use netsplit::process::sorted::Set;
use std::collections::VecDeque;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// What a datagram takes of `SO_RCVBUF` in addition to its data.
const OVERHEAD: usize = 768;

/// The multicast group that each host is in without joining it (RFC 1112).
const ALL_HOSTS: Ipv4Addr = Ipv4Addr::new(224, 0, 0, 1);

#[derive(Clone, Debug, Default)]
pub(super) struct Udp {
    queue: VecDeque<Datagram>,
    weight: usize,
    pub(super) error: Option<Errno>,
    is_write_shut: bool,
    groups: Set<IpAddr>,
}

#[derive(Clone, Debug)]
pub(crate) struct Datagram {
    pub(crate) from: SocketAddr,
    pub(crate) to: IpAddr,
    pub(crate) data: Vec<u8>,
}

impl Udp {
    pub(super) fn poll(&self, is_read_shut: bool) -> i32 {
        EPOLLOUT
            | when(!self.queue.is_empty(), EPOLLIN)
            | when(is_read_shut, EPOLLIN | EPOLLRDHUP)
            | when(is_read_shut && self.is_write_shut, EPOLLHUP)
            | when(self.error.is_some(), EPOLLERR)
    }

    pub(super) fn next_length(&self) -> usize {
        self.queue.front().map_or(0, |datagram| datagram.data.len())
    }
}

impl Network {
    fn udp(&mut self, id: SocketId) -> &mut Udp {
        let Kind::Udp(udp) = &mut self.socket(id).kind else {
            unreachable!("the caller has checked the protocol")
        };
        udp
    }

    fn bind_if_needed(&mut self, id: SocketId) -> Result<()> {
        let local = self.get(id).local;
        if local.port() == 0 { self.take_port(id, local) } else { Ok(()) }
    }

    /// Sets the peer of a socket, or removes it.
    pub(crate) fn connect_udp(&mut self, id: SocketId, to: Option<SocketAddr>) -> Result<()> {
        let Some(to) = to else {
            self.socket(id).remote = None;
            self.set_local(id, self.get(id).named);
            return Ok(());
        };
        self.bind_if_needed(id)?;
        let (source, to) = self.route(id, to)?;
        self.socket(id).local.set_ip(source);
        self.socket(id).remote = Some(to);
        Ok(())
    }

    pub(crate) fn send_udp(&mut self, id: SocketId, data: &[u8], to: Option<SocketAddr>) -> Result<usize> {
        self.bind_if_needed(id)?;
        ensure(data.len() <= 65_535, EMSGSIZE)?;
        ensure(to.is_none_or(|to| to.port() != 0), EINVAL)?;
        let (source, to) = self.route(id, to.or(self.get(id).remote).ok_or(EDESTADDRREQ)?)?;
        ensure(data.len() <= if to.is_ipv4() { 65_507 } else { 65_527 }, EMSGSIZE)?;
        self.udp(id).error.take().map_or(Ok(()), Err)?;
        ensure(!self.udp(id).is_write_shut, EPIPE)?;
        let from = SocketAddr::new(source, self.get(id).local.port());
        let packet = Packet { from, to, payload: Payload::Udp(data.into()) };
        let loops = !to.ip().is_multicast()
            || self.get(id).options.is_on((libc::IPPROTO_IP, libc::IP_MULTICAST_LOOP));
        if packet.is_for_many() && loops {
            self.loopback.push_back(packet.clone());
        }
        let stays_here = packet.is_for_many() && (source.is_loopback() || self.has_zero_ttl(id, to.ip()));
        if !stays_here {
            self.emit(packet);
        }
        self.changed.push((id, EPOLLOUT));
        Ok(data.len())
    }

    fn has_zero_ttl(&self, id: SocketId, to: IpAddr) -> bool {
        to.is_multicast() && self.get(id).options.get((libc::IPPROTO_IP, libc::IP_MULTICAST_TTL)) == 0
    }

    /// Returns whether Linux would send a multicast to other hosts despite a TTL of 0. Contrary to RFC 1112, it does so if
    /// this host is not in the group.
    pub(crate) fn would_leak_multicast(&self, id: SocketId, to: Option<SocketAddr>) -> bool {
        let Some(to) = to.or(self.get(id).remote) else { return false };
        let group = to.ip().to_canonical();
        self.has_zero_ttl(id, group) && !self.is_in_group(group)
    }

    fn is_in_group(&self, group: IpAddr) -> bool {
        let mut kinds = self.sockets.values().map(|socket| &socket.kind);
        group == ALL_HOSTS || kinds.any(|kind| matches!(kind, Kind::Udp(udp) if udp.groups.contains(&group)))
    }

    /// Returns whether there is a socket for the datagram.
    pub(super) fn receive_datagram(&mut self, packet: &Packet, data: &[u8]) -> bool {
        let (from, to) = (packet.from, packet.to.ip());
        if packet.to == dns::SERVER.into() {
            self.receive_query(from, data);
            return true;
        }
        let receivers: Vec<SocketId> = match packet.is_for_many() {
            true if to.is_multicast() && !self.is_in_group(to) => Vec::new(),
            true => self.receivers_of(packet, false).collect(),
            false => self.receiver(packet, false).into_iter().collect(),
        };
        for id in &receivers {
            if self.udp(*id).weight <= self.get(*id).options.get((libc::SOL_SOCKET, libc::SO_RCVBUF)) as usize
            {
                self.udp(*id).weight += data.len() + OVERHEAD;
                self.udp(*id).queue.push_back(Datagram { from, to, data: data.into() });
                self.received += data.len() as u64;
                self.changed.push((*id, EPOLLIN));
            }
        }
        !receivers.is_empty()
    }

    pub(super) fn receive_unreachable(&mut self, packet: &Packet) -> bool {
        if let Some(id) = self.receiver(packet, false).filter(|id| self.get(*id).remote.is_some()) {
            self.udp(id).error = Some(ECONNREFUSED);
            self.changed.push((id, EPOLLERR));
        }
        true
    }

    /// Returns the next datagram without consuming it. After a shutdown, a call that would block returns `None` instead.
    pub(crate) fn peek_udp(&mut self, id: SocketId, blocks: bool) -> Result<Option<Datagram>> {
        self.udp(id).error.take().map_or(Ok(()), Err)?;
        let next = self.udp(id).queue.front().cloned();
        ensure(next.is_some() || blocks && self.get(id).is_read_shut, EAGAIN)?;
        Ok(next)
    }

    pub(crate) fn consume_udp(&mut self, id: SocketId) {
        let udp = self.udp(id);
        udp.weight -= udp.queue.pop_front().map_or(0, |datagram| datagram.data.len() + OVERHEAD);
    }

    /// Like Linux, this takes effect even if it fails.
    pub(crate) fn shut_down_udp(&mut self, id: SocketId, reads: bool, writes: bool) -> Result<()> {
        self.socket(id).is_read_shut |= reads;
        self.udp(id).is_write_shut |= writes;
        self.changed.push((id, !0));
        ensure(self.get(id).remote.is_some(), ENOTCONN)
    }

    /// Joins or leaves a multicast group.
    pub(crate) fn set_membership(&mut self, id: SocketId, group: IpAddr, joins: bool) -> Result<()> {
        ensure(group.is_multicast() && !self.get(id).is_tcp(), EINVAL)?;
        match joins {
            true => ensure(self.udp(id).groups.insert(group), EADDRINUSE),
            false => ensure(self.udp(id).groups.remove(&group), EADDRNOTAVAIL),
        }
    }
}
