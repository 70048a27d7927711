//! `getsockopt` and `setsockopt`. The options with integer values are listed in [`options`].

use super::Call;
use super::args::Ptr;
use crate::SECOND;
use crate::arch::layout::{Pod, Time, bytes};
use crate::errno::{EDOM, EINVAL, ENOENT, ENOPROTOOPT, EOPNOTSUPP, Errno, Result, ensure};
use crate::kernel::{Fd, FileId, Object};
use crate::net::options::{self, Key, Options};
use libc::{IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, SOL_SOCKET};
use std::net::IpAddr;

const CONGESTION: &[u8] = b"cubic";
const READ_ONLY: [i32; 5] =
    [libc::SO_TYPE, libc::SO_ERROR, libc::SO_DOMAIN, libc::SO_PROTOCOL, libc::SO_ACCEPTCONN];

/// Returns the family, the type and the protocol of a socket.
fn kind(call: &Call<'_>, id: FileId) -> (i32, i32, i32) {
    match call.kernel.object(id) {
        Object::Unix(socket) => (libc::AF_UNIX, socket.kind, 0),
        Object::Inet(socket) => {
            let socket = call.kernel.net.get(*socket);
            let family = if socket.is_v6 { libc::AF_INET6 } else { libc::AF_INET };
            if socket.is_tcp() {
                (family, libc::SOCK_STREAM, IPPROTO_TCP)
            } else {
                (family, libc::SOCK_DGRAM, libc::IPPROTO_UDP)
            }
        }
        _ => (libc::AF_NETLINK, libc::SOCK_RAW, libc::NETLINK_ROUTE),
    }
}

/// Fails unless the socket has options of this level.
fn check_level(call: &Call<'_>, id: FileId, level: i32, error: Errno) -> Result<()> {
    match (kind(call, id), level) {
        (_, SOL_SOCKET)
        | ((libc::AF_NETLINK, ..), libc::SOL_NETLINK)
        | ((libc::AF_INET6, ..), IPPROTO_IPV6) => Ok(()),
        ((libc::AF_UNIX, ..), _) => Err(EOPNOTSUPP),
        ((libc::AF_INET | libc::AF_INET6, _, protocol), _) if level == IPPROTO_IP || level == protocol => {
            Ok(())
        }
        _ => Err(error),
    }
}

fn options<'c>(call: &'c mut Call<'_>, id: FileId) -> &'c mut Options {
    call.kernel.options(id).expect("it is a socket")
}

fn unknown(call: &mut Call<'_>, (level, name): Key) -> Errno {
    let level = match level {
        SOL_SOCKET => "SOL_SOCKET",
        IPPROTO_IP => "IPPROTO_IP",
        IPPROTO_IPV6 => "IPPROTO_IPV6",
        IPPROTO_TCP => "IPPROTO_TCP",
        libc::IPPROTO_UDP => "IPPROTO_UDP",
        _ => "SOL_NETLINK",
    };
    call.unsupported(format_args!("socket option {name} of {level}"), ENOPROTOOPT)
}

pub(super) fn setsockopt(
    call: &mut Call<'_>,
    fd: Fd,
    level: i32,
    name: i32,
    value: Ptr<u8>,
    length: i32,
) -> Result<()> {
    let (id, key) = (call.socket(fd)?, (level, name));
    ensure(length >= 0, EINVAL)?;
    check_level(call, id, level, ENOPROTOOPT)?;
    let bytes = value.read_many(call, length.min(256) as usize)?;
    let at_least = |size: usize| ensure(bytes.len() >= size, EINVAL);
    let socket = if let Object::Inet(socket) = call.kernel.object(id) { Some(*socket) } else { None };
    match (key, socket) {
        ((SOL_SOCKET, libc::SO_RCVTIMEO | libc::SO_SNDTIMEO), _) => {
            let time = at_least(16).map(|()| libc::timeval::from_bytes(&bytes))?;
            ensure((0..1_000_000).contains(&time.tv_usec), EDOM)?;
            let timeout =
                time.nanoseconds().map_or(Some(0), |timeout| Some(timeout).filter(|timeout| *timeout > 0));
            let options = options(call, id);
            match name {
                libc::SO_RCVTIMEO => options.receive_timeout = timeout,
                _ => options.send_timeout = timeout,
            }
        }
        ((SOL_SOCKET, libc::SO_LINGER), _) => {
            let [is_on, seconds] = at_least(8).map(|()| <[i32; 2]>::from_bytes(&bytes))?;
            let linger = &mut options(call, id).linger;
            *linger = (is_on != 0, if is_on != 0 { seconds } else { linger.1 });
        }
        ((SOL_SOCKET, _), _) if READ_ONLY.contains(&name) => return Err(ENOPROTOOPT),
        ((IPPROTO_IP, libc::IP_ADD_MEMBERSHIP | libc::IP_DROP_MEMBERSHIP), Some(socket)) => {
            let group = at_least(8).map(|()| IpAddr::from(<[u8; 4]>::from_bytes(&bytes)))?;
            call.kernel.net.set_membership(socket, group, name == libc::IP_ADD_MEMBERSHIP)?;
        }
        ((IPPROTO_TCP, libc::TCP_CONGESTION), _) => {
            ensure(bytes.starts_with(CONGESTION) || bytes.starts_with(b"reno"), ENOENT)?;
            call.kernel.note_ignored("TCP_CONGESTION");
        }
        _ => {
            let known = options::find(key).ok_or_else(|| unknown(call, key))?;
            at_least(if level == IPPROTO_IP { 1 } else { 4 })?;
            let is_bound = socket.is_some_and(|socket| call.kernel.net.get(socket).local.port() != 0);
            ensure(!(is_bound && key == (IPPROTO_IPV6, libc::IPV6_V6ONLY)), EINVAL)?;
            let value = known.normalize(i32::from_bytes(&bytes)).ok_or(EINVAL)?;
            options(call, id).set(key, value);
            // The value of `IP_MULTICAST_IF` can be a structure that begins with zeros.
            let has_interface =
                key == (IPPROTO_IP, libc::IP_MULTICAST_IF) && bytes.iter().any(|byte| *byte != 0);
            if known.ignores(value) || has_interface {
                call.kernel.note_ignored(known.name);
            }

            socket.into_iter().for_each(|socket| call.kernel.net.apply_option(socket, key));
            call.kernel.settle_network();
            if key == (SOL_SOCKET, libc::SO_SNDBUF) {
                call.kernel.notify(id, libc::EPOLLOUT);
            }
        }
    }
    Ok(())
}

pub(super) fn getsockopt(
    call: &mut Call<'_>,
    fd: Fd,
    level: i32,
    name: i32,
    value: Ptr<u8>,
    length: Ptr<i32>,
) -> Result<()> {
    let (id, key) = (call.socket(fd)?, (level, name));
    check_level(call, id, level, if kind(call, id).0 == libc::AF_INET { EOPNOTSUPP } else { ENOPROTOOPT })?;
    let room = usize::try_from(length.read(call)?).map_err(|_| EINVAL)?;
    let timeval =
        |timeout: Option<u64>| bytes![timeout.unwrap_or(0) / SECOND, timeout.unwrap_or(0) % SECOND / 1_000];
    let (family, kind, protocol) = kind(call, id);
    let mut bytes = match (key, call.kernel.object(id)) {
        ((SOL_SOCKET, libc::SO_DOMAIN), _) => bytes![family],
        ((SOL_SOCKET, libc::SO_TYPE), _) => bytes![kind],
        ((SOL_SOCKET, libc::SO_PROTOCOL), _) => bytes![protocol],
        ((SOL_SOCKET, libc::SO_SNDLOWAT), _) => bytes![1_i32],
        ((SOL_SOCKET, libc::SO_RCVTIMEO), _) => timeval(options(call, id).receive_timeout),
        ((SOL_SOCKET, libc::SO_SNDTIMEO), _) => timeval(options(call, id).send_timeout),
        ((SOL_SOCKET, libc::SO_LINGER), _) => {
            bytes![i32::from(options(call, id).linger.0), options(call, id).linger.1]
        }
        ((SOL_SOCKET, libc::SO_ACCEPTCONN), Object::Inet(socket)) => {
            bytes![i32::from(call.kernel.net.get(*socket).is_listening())]
        }
        ((SOL_SOCKET, libc::SO_ACCEPTCONN), Object::Unix(socket)) => {
            bytes![i32::from(socket.listener.is_some())]
        }
        ((SOL_SOCKET, libc::SO_ERROR), &Object::Inet(socket)) => {
            bytes![call.kernel.net.socket(socket).take_error().map_or(0, |error| error.0)]
        }
        ((SOL_SOCKET, libc::SO_ERROR), Object::Unix(_)) => {
            bytes![call.kernel.unix(id).error.take().map_or(0, |error| error.0)]
        }
        ((SOL_SOCKET, libc::SO_ERROR | libc::SO_ACCEPTCONN), _) => bytes![0_i32],
        ((SOL_SOCKET, libc::SO_PEERCRED), Object::Unix(socket))
            if let Some(peer) = &socket.peer
                && peer.pid != 0 =>
        {
            let [uid, gid] = call.kernel.ids_of(peer.pid);
            bytes![peer.pid, uid, gid]
        }
        ((SOL_SOCKET, libc::SO_PEERCRED), _) => bytes![0_i32, -1_i32, -1_i32],
        // Source routes, which servers check for.
        ((IPPROTO_IP, libc::IP_OPTIONS), _) => Vec::new(),
        ((IPPROTO_TCP, libc::TCP_CONGESTION), _) => <[u8; 16]>::from_bytes(CONGESTION).into(),
        ((IPPROTO_TCP, libc::TCP_QUICKACK), Object::Inet(socket)) => {
            bytes![i32::from(call.kernel.net.get(*socket).acks_quickly())]
        }
        // Only the state, which is the first byte.
        ((IPPROTO_TCP, libc::TCP_INFO), Object::Inet(socket)) => {
            <[u8; 232]>::from_bytes(&[call.kernel.net.get(*socket).state()]).into()
        }
        _ if options::find(key).is_some() => bytes![options(call, id).get(key)],
        _ => return Err(unknown(call, key)),
    };
    if key == (IPPROTO_TCP, libc::TCP_INFO) && room > 1 {
        call.kernel.note(crate::Note::Unsupported("the fields of TCP_INFO other than the state".to_string()));
    }

    bytes.truncate(room);
    value.write_many(call, &bytes)?;
    length.write(call, &(bytes.len() as i32))
}
