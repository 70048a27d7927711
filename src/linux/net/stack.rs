//! TCP without a kernel around it, for nodes that are not programs.

use super::{Network, SOMAXCONN, SocketId};
use crate::errno::{EAGAIN, EALREADY, EINPROGRESS, Result};
use crate::{Hosts, Packet, Random};
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::task::Poll;

/// The TCP sockets of one node, each known by a number. A call that is pending must be repeated after the next packet or deadline.
#[derive(Debug)]
pub struct TcpStack(Network);

#[allow(missing_docs, reason = "internal, and named after the syscalls")]
impl TcpStack {
    pub fn new(address: Ipv4Addr, seed: u64) -> TcpStack {
        let hosts = Hosts { all: vec![(address, Vec::new())], ..Hosts::default() };
        TcpStack(Network::new(hosts, Random::new(seed)))
    }

    /// Sets the time in nanoseconds, and handles the timers that are due.
    pub fn advance(&mut self, now: u64) {
        self.0.now = now;
        self.0.expire();
    }

    pub fn deadline(&self) -> Option<u64> {
        self.0.deadline()
    }

    pub fn receive(&mut self, packet: &Packet) {
        self.0.receive(packet);
    }

    /// Returns the packets for other nodes.
    pub fn take_packets(&mut self) -> Vec<Packet> {
        self.0.run_loopback();
        self.0.closed.clear();
        self.0.take_packets()
    }

    /// Returns the sockets whose pending calls may now succeed.
    pub fn take_changed(&mut self) -> Vec<u64> {
        self.0.changed.drain(..).map(|(socket, _)| socket.0).collect()
    }

    pub fn open(&mut self) -> u64 {
        let id = self.0.create(true, false);
        self.0.socket(id).options.never_delays = true;
        id.0
    }

    pub fn close(&mut self, socket: u64) {
        self.0.close(SocketId(socket));
    }

    pub fn listen(&mut self, socket: u64, port: u16) -> Poll<io::Result<()>> {
        let bound = self.0.bind(SocketId(socket), (Ipv4Addr::UNSPECIFIED, port).into());
        poll(bound.and_then(|()| self.0.listen(SocketId(socket), SOMAXCONN)))
    }

    pub fn accept(&mut self, listener: u64) -> Poll<io::Result<u64>> {
        let next = self.0.next_connection(SocketId(listener));
        self.0.accept(SocketId(listener));
        poll(next.map(|(socket, _)| socket.0))
    }

    pub fn connect(&mut self, socket: u64, to: SocketAddr) -> Poll<io::Result<()>> {
        poll(self.0.connect_tcp(SocketId(socket), to))
    }

    pub fn write(&mut self, socket: u64, data: &[u8]) -> Poll<io::Result<usize>> {
        poll(self.0.send_tcp(SocketId(socket), data, false))
    }

    /// Returns all bytes that have arrived, or none at the end of the stream.
    pub fn read(&mut self, socket: u64) -> Poll<io::Result<Vec<u8>>> {
        let data = self.0.peek_tcp(SocketId(socket), usize::MAX);
        poll(data.inspect(|data| self.0.consume_tcp(SocketId(socket), data.len())))
    }
}

fn poll<T>(result: Result<T>) -> Poll<io::Result<T>> {
    match result {
        Err(EAGAIN | EINPROGRESS | EALREADY) => Poll::Pending,
        result => Poll::Ready(result.map_err(|errno| io::Error::from_raw_os_error(errno.0))),
    }
}
