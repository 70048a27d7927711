//! Calls that create, name, connect and shut down sockets.

use super::args::Ptr;
use super::{Call, Reply, address, fd, names};
use crate::Note;
use crate::errno::{
    EADDRINUSE, EAFNOSUPPORT, EAGAIN, EALREADY, EEXIST, EINPROGRESS, EINVAL, ENOTCONN, ENOTSOCK, EOPNOTSUPP,
    EPERM, EPROTONOSUPPORT, ERESTARTSYS, ESOCKTNOSUPPORT, Result, ensure,
};
use crate::kernel::file::Netlink;
use crate::kernel::io::Address;
use crate::kernel::process::Wait;
use crate::kernel::unix::{Key, Unix};
use crate::kernel::{Fd, FileId, Object};
use crate::net::SocketId;
use libc::{AF_INET, AF_INET6, AF_UNIX, SOCK_CLOEXEC, SOCK_DGRAM, SOCK_NONBLOCK, SOCK_RAW, SOCK_STREAM};
use std::ffi::OsStr;
use std::net::SocketAddr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

const TYPE: i32 = 0xf;

impl Call<'_> {
    pub(super) fn socket(&mut self, fd: Fd) -> Result<FileId> {
        self.file_or(fd, ENOTSOCK)
            .and_then(|id| ensure(self.kernel.object(id).is_socket(), ENOTSOCK).map(|()| id))
    }
}

fn unix_kind(kind: i32, protocol: i32) -> Result<i32> {
    ensure(protocol == 0 || protocol == AF_UNIX, EPROTONOSUPPORT)?;
    match kind & TYPE {
        SOCK_RAW => Ok(SOCK_DGRAM),
        kind @ (SOCK_STREAM | SOCK_DGRAM | libc::SOCK_SEQPACKET) => Ok(kind),
        _ => Err(ESOCKTNOSUPPORT),
    }
}

pub(super) fn socket(call: &mut Call<'_>, family: i32, kind: i32, protocol: i32) -> Result<Fd> {
    call.check_flags(kind, TYPE | SOCK_CLOEXEC | SOCK_NONBLOCK)?;
    ensure(kind & TYPE <= 10, EINVAL)?;
    let error = match (family, kind & TYPE, protocol) {
        (AF_UNIX, ..) => {
            return unix_kind(kind, protocol)
                .and_then(|unix| call.create(kind, |_| Object::Unix(Unix::new(unix))));
        }
        (AF_INET | AF_INET6, SOCK_STREAM, 0 | libc::IPPROTO_TCP)
        | (AF_INET | AF_INET6, SOCK_DGRAM, 0 | libc::IPPROTO_UDP) => {
            return call.create(kind, |kernel| {
                Object::Inet(kernel.net.create(kind & TYPE == SOCK_STREAM, family == AF_INET6))
            });
        }
        (libc::AF_NETLINK, SOCK_RAW | SOCK_DGRAM, libc::NETLINK_ROUTE) => {
            return call.create(kind, |_| Object::Netlink(Netlink::default()));
        }
        // Go's listeners try Multipath TCP first. Many kernels lack it, so this is not worth a report.
        (AF_INET | AF_INET6, SOCK_STREAM, libc::IPPROTO_MPTCP) => return Err(EPROTONOSUPPORT),
        (AF_INET | AF_INET6, SOCK_RAW, 1..) | (libc::AF_PACKET, ..) => EPERM,
        (AF_INET | AF_INET6, SOCK_STREAM | SOCK_DGRAM | SOCK_RAW, _) | (libc::AF_NETLINK, ..) => {
            EPROTONOSUPPORT
        }
        (AF_INET | AF_INET6, ..) => ESOCKTNOSUPPORT,
        _ => EAFNOSUPPORT,
    };
    let what = format!("sockets of family {family}, type {}, protocol {protocol}", kind & TYPE);
    Err(call.unsupported(what, error))
}

pub(super) fn socketpair(
    call: &mut Call<'_>,
    family: i32,
    kind: i32,
    protocol: i32,
    fds: Ptr<[Fd; 2]>,
) -> Result<()> {
    call.check_flags(kind, TYPE | SOCK_CLOEXEC | SOCK_NONBLOCK)?;
    ensure(family == AF_UNIX, if matches!(family, AF_INET | AF_INET6) { EOPNOTSUPP } else { EAFNOSUPPORT })?;
    let unix = unix_kind(kind, protocol)?;
    let pair = [(); 2]
        .map(|()| call.kernel.create(Object::Unix(Unix::new(unix)), libc::O_RDWR | kind & SOCK_NONBLOCK));
    call.kernel.pair_unix(pair, call.pid);
    fd::install_pair(call, pair, kind, fds)
}

pub(super) fn bind(call: &mut Call<'_>, fd: Fd, address: Ptr<u8>, length: u32) -> Result<()> {
    let id = call.socket(fd)?;
    match (address::read(call, id, address, length)?, &mut call.kernel.file(id).object) {
        (Address::Inet(address), &mut Object::Inet(socket)) => call.kernel.net.bind(socket, address),
        (Address::Unix(name), _) => bind_unix(call, id, name),
        (Address::Netlink(port), Object::Netlink(socket)) => {
            socket.port = if port == 0 { call.pid as u32 } else { port };
            Ok(())
        }
        (_, Object::Inet(_)) => Err(EAFNOSUPPORT),
        _ => Err(EINVAL),
    }
}

fn bind_unix(call: &mut Call<'_>, id: FileId, mut name: Vec<u8>) -> Result<()> {
    let (kind, is_bound) = (call.kernel.unix(id).kind, !call.kernel.unix(id).name.is_empty());
    if name.is_empty() && is_bound {
        return Ok(());
    }
    ensure(!is_bound, EINVAL)?;
    if name.is_empty() {
        name = format!("\0{:05x}", id.0 & 0xf_ffff).into();
    }
    if name[0] == 0 {
        return call.kernel.bind_unix(id, name.clone(), Key::Abstract(kind, name));
    }
    let entry = names::entry_at(call, libc::AT_FDCWD, Path::new(OsStr::from_bytes(&name)))?;
    let create = |call: &mut Call<'_>| {
        let mode = u64::from(libc::S_IFSOCK | 0o777);
        call.with_scratch(&[&name[..], &[0]].concat(), |call, path| {
            call.syscall(libc::SYS_mknodat, [libc::AT_FDCWD as u64, path, mode])
        })
    };
    let created = match &entry {
        Some(entry) => names::create(call, entry, create),
        None => create(call),
    };
    created.map_err(|error| if error == EEXIST { EADDRINUSE } else { error })?;
    let ino = call.kernel.disk.ino(&entry.and_then(|entry| entry.stat()).ok_or(EINVAL)?);
    call.kernel.bind_unix(id, name, Key::File(ino))
}

pub(super) fn listen(call: &mut Call<'_>, fd: Fd, backlog: u32) -> Result<()> {
    let id = call.socket(fd)?;
    match *call.kernel.object(id) {
        Object::Inet(socket) if call.kernel.is_stream(id) => call.kernel.net.listen(socket, backlog as usize),
        Object::Unix(_) => call.kernel.listen_unix(id, backlog as usize, call.pid),
        _ => Err(EOPNOTSUPP),
    }
}

pub(super) fn accept(call: &mut Call<'_>, fd: Fd, address: Ptr<u8>, length: Ptr<i32>) -> Result<Reply> {
    accept4(call, fd, address, length, 0)
}

pub(super) fn accept4(
    call: &mut Call<'_>,
    fd: Fd,
    address: Ptr<u8>,
    length: Ptr<i32>,
    flags: i32,
) -> Result<Reply> {
    call.check_flags(flags, SOCK_CLOEXEC | SOCK_NONBLOCK)?;
    let id = call.socket(fd)?;
    let accepted = match *call.kernel.object(id) {
        Object::Inet(listener) if call.kernel.is_stream(id) => {
            call.kernel.net.next_connection(listener).and_then(|(socket, peer)| {
                let new = call.create(flags, |_| Object::Inet(socket))?;
                call.kernel.net.accept(listener);
                Ok((new, Address::Inet(peer)))
            })
        }
        Object::Unix(_) => {
            let blocks = call.is_blocking(id);
            call.kernel.next_unix_connection(id, blocks).and_then(|socket| {
                let new = call.install(socket, flags)?;
                call.kernel.accept_unix(id);
                call.kernel.file(socket).flags |= flags & SOCK_NONBLOCK;
                Ok((new, peer_name(call, socket)?))
            })
        }
        _ => Err(EOPNOTSUPP),
    };
    let (new, peer) = match accepted {
        Err(EAGAIN) => return call.wait_for(id, false),
        accepted => accepted?,
    };
    if let Some(to) = address.given() {
        address::write(call, &address::encode(call, id, &peer), to, length)?;
    }
    Ok(new.into())
}

pub(super) fn connect(call: &mut Call<'_>, fd: Fd, address: Ptr<u8>, length: u32) -> Result<Reply> {
    let id = call.socket(fd)?;
    let (to, is_stream) = (address::read(call, id, address, length)?, call.kernel.is_stream(id));
    let result = match (to, &mut call.kernel.file(id).object) {
        (Address::Inet(to), &mut Object::Inet(socket)) if is_stream => {
            return connect_tcp(call, id, socket, to);
        }
        (Address::Inet(to), &mut Object::Inet(socket)) => call.kernel.net.connect_udp(socket, Some(to)),
        (Address::Unspecified, &mut Object::Inet(socket)) if is_stream => {
            call.kernel.net.reset_socket(socket);
            Ok(())
        }
        (Address::Unspecified, &mut Object::Inet(socket)) => call.kernel.net.connect_udp(socket, None),
        (Address::Unspecified, Object::Unix(socket)) if socket.kind == SOCK_DGRAM => {
            socket.peer = None;
            Ok(())
        }
        (Address::Unix(name), _) => {
            let target = address::resolve_unix(call, id, &name)?;
            match call.kernel.connect_unix(id, target, call.pid) {
                Err(EAGAIN) if call.is_blocking(id) => {
                    return call.block(Wait::Files(vec![target]), ERESTARTSYS);
                }
                result => result,
            }
        }
        (Address::Netlink(_), _) => Ok(()),
        _ => Err(EINVAL),
    };
    call.kernel.settle_network();
    result.map(Reply::from)
}

fn connect_tcp(call: &mut Call<'_>, id: FileId, socket: SocketId, to: SocketAddr) -> Result<Reply> {
    if to.is_ipv6() && !to.ip().is_loopback() && !to.ip().is_unspecified() {
        call.kernel.note(Note::Unsupported(format!("the address {}: IPv6 has only loopback", to.ip())));
    }

    let mut result = call.kernel.net.connect_tcp(socket, to);
    call.kernel.settle_network();
    if result == Err(EINPROGRESS) && call.is_blocking(id) {
        // On the loopback, the handshake is over already.
        result = call.kernel.net.connect_tcp(socket, to);
    }
    match result {
        Err(EALREADY) if call.is_blocking(id) => {
            call.wait_for(id, true).map_err(|error| if error == EAGAIN { EINPROGRESS } else { error })
        }
        _ => result.map(Reply::from),
    }
}

pub(super) fn shutdown(call: &mut Call<'_>, fd: Fd, how: i32) -> Result<()> {
    let id = call.socket(fd)?;
    ensure((libc::SHUT_RD..=libc::SHUT_RDWR).contains(&how), EINVAL)?;
    let (reads, writes) = (how != libc::SHUT_WR, how != libc::SHUT_RD);
    let result = match *call.kernel.object(id) {
        Object::Inet(socket) if call.kernel.is_stream(id) => {
            call.kernel.net.shut_down_tcp(socket, reads, writes)
        }
        Object::Inet(socket) => call.kernel.net.shut_down_udp(socket, reads, writes),
        Object::Unix(_) => {
            call.kernel.shut_down_unix(id, reads, writes);
            Ok(())
        }
        _ => Err(EOPNOTSUPP),
    };
    call.kernel.settle_network();
    result
}

fn peer_name(call: &Call<'_>, id: FileId) -> Result<Address> {
    match call.kernel.object(id) {
        Object::Inet(socket) => call.kernel.net.get(*socket).peer().map(Address::Inet),
        Object::Unix(socket) => {
            socket.peer.as_ref().map(|peer| Address::Unix(peer.name.clone())).ok_or(ENOTCONN)
        }
        _ => Ok(Address::Netlink(0)),
    }
}

pub(super) fn getpeername(call: &mut Call<'_>, fd: Fd, to: Ptr<u8>, length: Ptr<i32>) -> Result<()> {
    let id = call.socket(fd)?;
    address::write(call, &address::encode(call, id, &peer_name(call, id)?), to, length)
}

pub(super) fn getsockname(call: &mut Call<'_>, fd: Fd, to: Ptr<u8>, length: Ptr<i32>) -> Result<()> {
    let id = call.socket(fd)?;
    let name = match call.kernel.object(id) {
        Object::Inet(socket) => Address::Inet(call.kernel.net.get(*socket).local),
        Object::Unix(socket) => Address::Unix(socket.name.clone()),
        Object::Netlink(socket) => Address::Netlink(socket.port),
        _ => Address::Unspecified,
    };
    address::write(call, &address::encode(call, id, &name), to, length)
}
