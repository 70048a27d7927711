//! Calls that send and receive on sockets, with addresses and control messages.

use super::args::{Ptr, TimePtr};
use super::buffers::Buffers;
use super::io::{self, Received};
use super::{Call, Reply, address};
use crate::arch::layout::{Mmsghdr, Msghdr, Pod, bytes};
use crate::errno::{EAGAIN, EBADF, EINVAL, EISCONN, EMSGSIZE, EOPNOTSUPP, Result, ensure};
use crate::kernel::io::{Address, Incoming, Outgoing, Passed};
use crate::kernel::{Fd, FileId, Object};
use crate::sys::fs::send_file;
use libc::{IPPROTO_IP, IPPROTO_IPV6, MSG_CMSG_CLOEXEC, MSG_DONTWAIT, SOL_SOCKET};
use std::fs::File;
use std::net::IpAddr;

/// The size of a `cmsghdr`.
const CONTROL_HEADER: usize = 16;
const MAX_PASSED: usize = 253;

pub(super) fn buffers(call: &Call<'_>, header: u64) -> Result<Buffers> {
    buffers_of(call, &Ptr::new(header).read(call)?)
}

fn buffers_of(call: &Call<'_>, header: &Msghdr) -> Result<Buffers> {
    ensure(header.iov_count <= libc::UIO_MAXIOV as usize, EMSGSIZE)?;
    Buffers::read(call, header.iov, header.iov_count)
}

/// Linux ignores flags that it does not know.
fn check_flags(call: &mut Call<'_>, flags: i32) -> Result<()> {
    match flags {
        _ if flags & libc::MSG_OOB != 0 => Err(call.unsupported("urgent data (MSG_OOB)", EOPNOTSUPP)),
        _ if flags & libc::MSG_FASTOPEN != 0 => Err(call.unsupported("TCP Fast Open", EOPNOTSUPP)),
        _ => Ok(()),
    }
}

fn send(
    call: &mut Call<'_>,
    id: FileId,
    buffers: &Buffers,
    flags: i32,
    to: (Ptr<u8>, u32),
    passed: Vec<Passed>,
) -> Result<Reply> {
    check_flags(call, flags)?;
    let mut outgoing = Outgoing { passed, expects_more: flags & libc::MSG_MORE != 0, ..Outgoing::default() };
    let is_tcp = matches!(call.kernel.object(id), Object::Inet(_)) && call.kernel.is_stream(id);
    if to.0.given().is_some() && to.1 != 0 && !is_tcp {
        match address::read(call, id, to.0, to.1)? {
            Address::Inet(to) => outgoing.to_inet = Some(to),
            Address::Unix(name) => match (call.kernel.unix(id).kind, call.kernel.unix(id).peer.is_some()) {
                (libc::SOCK_DGRAM, _) => outgoing.to_unix = Some(address::resolve_unix(call, id, &name)?),
                (libc::SOCK_STREAM, is_connected) => {
                    return Err(if is_connected { EISCONN } else { EOPNOTSUPP });
                }
                _ => {}
            },
            Address::Unspecified | Address::Netlink(_) => {}
        }
    }
    note_ignored_by_udp(call, id, &outgoing);
    io::send(call, id, buffers, flags, outgoing)
}

fn note_ignored_by_udp(call: &mut Call<'_>, id: FileId, outgoing: &Outgoing<'_>) {
    let Object::Inet(socket) = call.kernel.object(id) else { return };
    match call.kernel.net.get(*socket) {
        socket if socket.is_tcp() => {}
        _ if outgoing.expects_more => call.kernel.note_ignored("MSG_MORE on a UDP socket"),
        // A connected socket gets its errors anyway. The resolver of glibc sets the option on one.
        socket if !socket.has_peer() && socket.options.wants_error_queue() => {
            call.kernel.note_ignored("IP_RECVERR")
        }
        _ => {}
    }
}

pub(super) fn sendto(
    call: &mut Call<'_>,
    fd: Fd,
    buffer: Ptr<u8>,
    count: usize,
    flags: i32,
    to: Ptr<u8>,
    length: u32,
) -> Result<Reply> {
    let id = call.socket(fd)?;
    send(call, id, &Buffers::one(buffer.0, count), flags, (to, length), Vec::new())
}

pub(super) fn sendmsg(call: &mut Call<'_>, fd: Fd, header: Ptr<Msghdr>, flags: i32) -> Result<Reply> {
    let (id, header) = (call.socket(fd)?, header.read(call)?);
    let passed = if call.progress.moved == 0 { read_control(call, id, &header)? } else { Vec::new() };
    send(call, id, &buffers_of(call, &header)?, flags, (Ptr::new(header.name), header.name_length), passed)
}

/// Returns the fds that the control messages of a `sendmsg` pass.
fn read_control(call: &mut Call<'_>, id: FileId, header: &Msghdr) -> Result<Vec<Passed>> {
    ensure(header.control_length <= 1 << 17, crate::errno::Errno(libc::ENOBUFS))?;
    let (control, mut passed) =
        (Ptr::<u8>::new(header.control).read_many(call, header.control_length)?, Vec::new());
    let mut rest = &control[..];
    while rest.len() >= CONTROL_HEADER {
        let (length, [level, kind]) = (u64::from_bytes(rest) as usize, <[i32; 2]>::from_bytes(&rest[8..]));
        let data = rest.get(CONTROL_HEADER..length).ok_or(EINVAL)?;
        match (level, kind, call.kernel.object(id)) {
            (SOL_SOCKET, libc::SCM_RIGHTS, Object::Unix(_)) => {
                ensure(passed.len() + data.len() / 4 <= MAX_PASSED, EINVAL)?;
                for fd in data.chunks_exact(4).map(Fd::from_bytes) {
                    let is_real = call.simulated(fd).is_none();
                    let real = if is_real { Some(call.duplicate(fd).map_err(|_| EBADF)?) } else { None };
                    passed.push(Passed { file: call.kernel.lookup(call.pid, fd), real });
                }
            }
            // All processes have the same user, and a node has one address for each destination.
            (SOL_SOCKET, libc::SCM_RIGHTS | libc::SCM_CREDENTIALS, _) => {}
            (IPPROTO_IP, libc::IP_PKTINFO | libc::IP_TOS | libc::IP_TTL, _)
            | (IPPROTO_IPV6, libc::IPV6_PKTINFO | libc::IPV6_TCLASS, _) => {}
            (_, _, Object::Unix(_)) if level != SOL_SOCKET => {}
            _ => {
                return Err(call.unsupported(format_args!("control message {kind} of level {level}"), EINVAL));
            }
        }
        rest = rest.get(length.next_multiple_of(8)..).unwrap_or_default();
    }
    Ok(passed)
}

fn receive(call: &mut Call<'_>, id: FileId, buffers: &Buffers, flags: i32) -> Result<Received> {
    check_flags(call, flags).map_err(|_| EINVAL)?;
    if flags & libc::MSG_ERRQUEUE != 0 {
        if call.kernel.options(id).is_some_and(|options| options.wants_error_queue()) {
            call.kernel.note_ignored("IP_RECVERR");
        }
        return Err(EAGAIN);
    }
    io::receive(call, id, buffers, flags)
}

fn sender(call: &Call<'_>, id: FileId, incoming: &Incoming) -> Vec<u8> {
    address::encode(call, id, incoming.from.as_ref().unwrap_or(&Address::Unspecified))
}

pub(super) fn recvfrom(
    call: &mut Call<'_>,
    fd: Fd,
    buffer: Ptr<u8>,
    count: usize,
    flags: i32,
    from: Ptr<u8>,
    length: Ptr<i32>,
) -> Result<Reply> {
    let id = call.socket(fd)?;
    match receive(call, id, &Buffers::one(buffer.0, count), flags)? {
        Received::Done { count, incoming, passed, .. } => {
            call.kernel.release_passed(passed);
            from.given()
                .map_or(Ok(()), |from| address::write(call, &sender(call, id, &incoming), from, length))?;
            Ok(count.into())
        }
        Received::Blocked(reply) => Ok(reply),
    }
}

pub(super) fn recvmsg(call: &mut Call<'_>, fd: Fd, at: Ptr<Msghdr>, flags: i32) -> Result<Reply> {
    let (id, mut header) = (call.socket(fd)?, at.read(call)?);
    let (count, is_cut, incoming, passed) = match receive(call, id, &buffers_of(call, &header)?, flags)? {
        Received::Done { count, is_cut, incoming, passed } => (count, is_cut, incoming, passed),
        Received::Blocked(reply) => return Ok(reply),
    };
    let room = if header.control == 0 { 0 } else { header.control_length };
    let mut control = Control { bytes: Vec::new(), room, is_cut: false };
    describe(call, id, &incoming, &mut control);
    let room = control.room.saturating_sub(control.bytes.len() + CONTROL_HEADER) / 4;
    let fds: Vec<Fd> =
        passed.iter().take(room).map_while(|passed| install(call, passed, flags).ok()).collect();
    control.is_cut |= fds.len() < passed.len();
    call.kernel.release_passed(passed);
    if !fds.is_empty() {
        let rights: Vec<u8> = fds.iter().flat_map(|fd| fd.to_ne_bytes()).collect();
        control.push(SOL_SOCKET, libc::SCM_RIGHTS, &rights);
    }
    Ptr::new(header.control).write_many(call, &control.bytes)?;
    if let Some(to) = Ptr::new(header.name).given() {
        let name = sender(call, id, &incoming);
        to.write_many(call, &name[..name.len().min(header.name_length as usize)])?;
        header.name_length = name.len() as u32;
    }
    header.control_length = control.bytes.len();
    header.flags = flags & MSG_CMSG_CLOEXEC
        | crate::net::when(is_cut, libc::MSG_TRUNC)
        | crate::net::when(control.is_cut, libc::MSG_CTRUNC);
    at.write(call, &header).map(|()| count.into())
}

/// The control messages of a `recvmsg`.
struct Control {
    bytes: Vec<u8>,
    room: usize,
    is_cut: bool,
}

impl Control {
    fn push(&mut self, level: i32, kind: i32, data: &[u8]) {
        let length = (CONTROL_HEADER + data.len()).min(self.room - self.bytes.len());
        self.is_cut |= length < CONTROL_HEADER + data.len();
        if length >= CONTROL_HEADER {
            self.bytes.extend(bytes![length, level, kind].iter().chain(&data[..length - CONTROL_HEADER]));
            self.bytes.resize(self.bytes.len().next_multiple_of(8).min(self.room), 0);
        }
    }
}

/// Adds the control messages that the socket's options ask for.
fn describe(call: &mut Call<'_>, id: FileId, incoming: &Incoming, control: &mut Control) {
    if let Some(pid) = incoming.sender {
        let [uid, gid] = call.kernel.ids_of(pid);
        control.push(SOL_SOCKET, libc::SCM_CREDENTIALS, &bytes![pid, uid, gid]);
    }
    let own = call.kernel.net.hosts.address();
    let (Some(to), Some(options)) = (incoming.to, call.kernel.options(id)) else { return };
    let interface: i32 = if to.is_loopback() { 1 } else { 2 };
    if options.is_on((IPPROTO_IPV6, libc::IPV6_RECVPKTINFO)) {
        let info = bytes![address::to_v6(to).to_bits().to_be(), interface];
        control.push(IPPROTO_IPV6, libc::IPV6_PKTINFO, &info);
    }
    if let (IpAddr::V4(to), true) = (to, options.is_on((IPPROTO_IP, libc::IP_PKTINFO))) {
        let local = if to.is_loopback() { to } else { own };
        let info = bytes![interface, local.to_bits().to_be(), to.to_bits().to_be()];
        control.push(IPPROTO_IP, libc::IP_PKTINFO, &info);
    }
}

fn install(call: &mut Call<'_>, passed: &Passed, flags: i32) -> Result<Fd> {
    let flags = if flags & MSG_CMSG_CLOEXEC != 0 { libc::O_CLOEXEC } else { 0 };
    let fd = match &passed.real {
        Some(real) => inject(call, real, flags)?,
        None => call.placeholder(flags)?,
    };
    passed.file.into_iter().for_each(|file| call.kernel.install(call.pid, fd, file, flags != 0));
    Ok(fd)
}

/// Gives the thread a real file at its lowest free fd, by sending it over a real pair of sockets.
fn inject(call: &mut Call<'_>, file: &File, flags: i32) -> Result<Fd> {
    const CONTROL: usize = size_of::<Msghdr>();
    call.with_scratch(&[0; CONTROL + CONTROL_HEADER + 8], |call, scratch| {
        call.syscall(libc::SYS_socketpair, [libc::AF_UNIX as u64, libc::SOCK_DGRAM as u64, 0, scratch])?;
        let [receiver, sender] = Ptr::<[Fd; 2]>::new(scratch).read(call)?;
        send_file(&call.duplicate(sender)?, file)?;
        // The file takes the place of the sender, which is the lowest free fd again, and then moves to that of the receiver.
        call.syscall(libc::SYS_close, [sender as u64])?;
        let mut header = Msghdr::zeroed();
        (header.control, header.control_length) = (scratch + CONTROL as u64, CONTROL_HEADER + 8);
        Ptr::new(scratch).write(call, &header)?;
        call.syscall(libc::SYS_recvmsg, [receiver as u64, scratch, MSG_DONTWAIT as u64])?;
        call.syscall(libc::SYS_dup3, [sender as u64, receiver as u64, flags as u64])?;
        call.syscall(libc::SYS_close, [sender as u64]).map(|_| receiver)
    })
}

/// Transfers messages until one would block. Only the first can wait, as with `MSG_WAITFORONE`.
fn many(
    call: &mut Call<'_>,
    headers: Ptr<Mmsghdr>,
    count: u32,
    flags: i32,
    one: impl Fn(&mut Call<'_>, Ptr<Msghdr>, i32) -> Result<Reply>,
) -> Result<Reply> {
    let count = count.min(libc::UIO_MAXIOV as u32);
    for index in 0..count {
        let header = headers.0 + u64::from(index) * size_of::<Mmsghdr>() as u64;
        match one(call, Ptr::new(header), if index == 0 { flags } else { flags | MSG_DONTWAIT }) {
            Ok(Reply::Value(length)) => Ptr::new(header + std::mem::offset_of!(Mmsghdr, length) as u64)
                .write(call, &(length as u32))?,
            other if index == 0 => return other,
            _ => return Ok(index.into()),
        }
        call.progress.moved = 0;
    }
    Ok(count.into())
}

pub(super) fn sendmmsg(
    call: &mut Call<'_>,
    fd: Fd,
    headers: Ptr<Mmsghdr>,
    count: u32,
    flags: i32,
) -> Result<Reply> {
    many(call, headers, count, flags, |call, header, flags| sendmsg(call, fd, header, flags))
}

pub(super) fn recvmmsg(
    call: &mut Call<'_>,
    fd: Fd,
    headers: Ptr<Mmsghdr>,
    count: u32,
    flags: i32,
    _timeout: TimePtr,
) -> Result<Reply> {
    let id = call.socket(fd)?;
    if count > 1 && flags & (libc::MSG_WAITFORONE | MSG_DONTWAIT) == 0 && call.is_blocking(id) {
        call.unsupported("recvmmsg that waits for more than one message", EINVAL);
    }
    many(call, headers, count, flags, |call, header, flags| recvmsg(call, fd, header, flags))
}
