//! System calls on descriptors: reads their arguments, asks the [`kernel`](crate::kernel), and copies the results into the program.

use super::Machine;
use super::answer::{Answer, Try};
use super::low::is_low;
use super::memory::{
    Address, address, header, micro_span, network, network_address, number_at, parts, passed, signals, span,
    tell, tell_local, tell_passed, tell_timer, word,
};
use crate::kernel::{Event, FIRST_FILE, Kernel, Process, Result};
use crate::system::{ON_FILES, Registers, Thread, make_socket, read, write};
use std::ffi::OsStr;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

impl Machine {
    /// Answers a call if it concerns a simulated descriptor, or makes one.
    pub(super) fn on_files(
        &mut self,
        process: Process,
        id: Thread,
        call: &Registers,
        attempt: Try,
    ) -> Answer {
        let file = call.rdi as i32;
        match call.orig_rax as i64 {
            libc::SYS_epoll_wait | libc::SYS_epoll_pwait | libc::SYS_epoll_pwait2 => {
                return self.epoll(process, id, call, attempt);
            }
            libc::SYS_poll | libc::SYS_ppoll => return self.poll(process, id, call, attempt),
            libc::SYS_select | libc::SYS_pselect6 => return self.select(process, id, call, attempt),
            libc::SYS_socket
            | libc::SYS_socketpair
            | libc::SYS_pipe
            | libc::SYS_pipe2
            | libc::SYS_eventfd
            | libc::SYS_eventfd2
            | libc::SYS_epoll_create
            | libc::SYS_epoll_create1
            | libc::SYS_timerfd_create
            | libc::SYS_signalfd
            | libc::SYS_signalfd4 => {
                return done(self.create(process, id, call));
            }
            libc::SYS_dup2 | libc::SYS_dup3 => return self.duplicate(process, call),
            libc::SYS_close_range => {
                self.kernel.close_range(process, file, i32::try_from(call.rsi).unwrap_or(i32::MAX));
                return Answer::Real;
            }
            libc::SYS_close if is_low(file) => {
                let _ = self.kernel.close(process, file);
                return Answer::Real;
            }
            libc::SYS_sendfile if !self.kernel.is_open(process, file) => return Answer::Real,
            // Programs then read and write.
            libc::SYS_sendfile | libc::SYS_splice | libc::SYS_copy_file_range => {
                return Answer::Done(-i64::from(libc::EINVAL));
            }
            number if !takes_file(number) => return Answer::Real,
            _ if !self.kernel.is_open(process, file) => {
                return if file < FIRST_FILE { Answer::Real } else { Answer::Done(-i64::from(libc::EBADF)) };
            }
            _ => {}
        }
        let result = match self.wants_all(process, call) {
            true => self.transfer_all(process, id, call, attempt),
            false => on_file(&mut self.kernel, process, id, call, attempt),
        };
        self.kernel.send_to_itself();
        self.looks = if result.is_ok() { 0 } else { self.looks };
        if let (0..3, Ok(bytes)) = (file, &result) {
            // Printing takes time, or a program that does nothing else would never end its turn.
            self.clock += 1_000 + *bytes as u64 * 10;
        }
        let is_waiting = match call.orig_rax as i64 {
            libc::SYS_connect => matches!(result, Err(libc::EINPROGRESS | libc::EALREADY)),
            _ => result == Err(libc::EAGAIN),
        };
        match is_waiting && attempt != Try::Late && waits(&self.kernel, process, call) {
            true => Answer::Wait(
                self.kernel
                    .time_out(process, file, is_write(call.orig_rax as i64))
                    .map(|span| self.clock + span),
            ),
            false => done(result),
        }
    }

    fn create(&mut self, process: Process, id: Thread, call: &Registers) -> Result<i64> {
        let kernel = &mut self.kernel;
        // The flags have the same values for all of these.
        let modes = |flags: u64| {
            let flags = flags as i32;
            (flags & libc::O_NONBLOCK == 0, flags & libc::O_CLOEXEC != 0)
        };
        let pair = |pair: [i32; 2], at: u64| {
            write(id, at, &[pair[0].to_ne_bytes(), pair[1].to_ne_bytes()].concat());
            0
        };
        let file = match call.orig_rax as i64 {
            libc::SYS_socket => {
                let (blocks, closes) = modes(call.rsi);
                match (call.rdi as i32, call.rsi as i32 & 15) {
                    (libc::AF_INET, libc::SOCK_STREAM) => kernel.socket(process, true, blocks, closes),
                    (libc::AF_INET, libc::SOCK_DGRAM) => kernel.socket(process, false, blocks, closes),
                    (libc::AF_UNIX, libc::SOCK_STREAM) => kernel.local_socket(process, blocks, closes),
                    _ => Err(libc::EAFNOSUPPORT),
                }
            }
            libc::SYS_socketpair => {
                let (blocks, closes) = modes(call.rsi);
                kernel.socket_pair(process, blocks, closes).map(|files| pair(files, call.r10))
            }
            number @ (libc::SYS_pipe | libc::SYS_pipe2) => {
                let (blocks, closes) = modes(if number == libc::SYS_pipe { 0 } else { call.rsi });
                kernel.pipe(process, blocks, closes).map(|files| pair(files, call.rdi))
            }
            number @ (libc::SYS_eventfd | libc::SYS_eventfd2) => {
                let flags = if number == libc::SYS_eventfd { 0 } else { call.rsi };
                let ((blocks, closes), counts_down) = (modes(flags), flags as i32 & libc::EFD_SEMAPHORE != 0);
                kernel.event_create(process, call.rdi, counts_down, blocks, closes)
            }
            number @ (libc::SYS_signalfd | libc::SYS_signalfd4) => {
                let (blocks, closes) = modes(if number == libc::SYS_signalfd { 0 } else { call.r10 });
                kernel.take_signals(process, call.rdi as i32, signals(id, call.rsi), blocks, closes)
            }
            libc::SYS_timerfd_create => {
                let (blocks, closes) = modes(call.rsi);
                kernel.timer_create(process, blocks, closes)
            }
            number => kernel.poll_create(process, number == libc::SYS_epoll_create1 && modes(call.rdi).1),
        };
        file.map(i64::from)
    }

    /// `dup2` and `dup3`, which can also replace a simulated descriptor by a real one.
    fn duplicate(&mut self, process: Process, call: &Registers) -> Answer {
        let (from, to) = (call.rdi as i32, call.rsi as i32);
        if !self.kernel.is_open(process, from) {
            let _ = self.kernel.close(process, to);
            return Answer::Real;
        }
        let closes = call.orig_rax as i64 == libc::SYS_dup3 && call.rdx as i32 & libc::O_CLOEXEC != 0;
        done(self.kernel.duplicate(process, from, Some(to), closes).map(i64::from))
    }
}

fn done(result: Result<i64>) -> Answer {
    Answer::Done(result.unwrap_or_else(|error| -i64::from(error)))
}

/// Returns whether the first argument of a call that stops is a descriptor.
pub(super) fn takes_file(call: i64) -> bool {
    const ON_SIMULATED: [i64; 18] = [
        libc::SYS_fstat,
        libc::SYS_newfstatat,
        libc::SYS_statx,
        libc::SYS_epoll_ctl,
        libc::SYS_bind,
        libc::SYS_listen,
        libc::SYS_accept,
        libc::SYS_accept4,
        libc::SYS_connect,
        libc::SYS_shutdown,
        libc::SYS_sendto,
        libc::SYS_sendmsg,
        libc::SYS_sendmmsg,
        libc::SYS_recvfrom,
        libc::SYS_recvmsg,
        libc::SYS_recvmmsg,
        libc::SYS_timerfd_settime,
        libc::SYS_timerfd_gettime,
    ];
    ON_FILES.contains(&call) || ON_SIMULATED.contains(&call)
}

fn is_write(call: i64) -> bool {
    matches!(
        call,
        libc::SYS_write | libc::SYS_writev | libc::SYS_sendto | libc::SYS_sendmsg | libc::SYS_connect
    )
}

/// Returns whether a call that has no answer yet waits for one.
pub(super) fn waits(kernel: &Kernel, process: Process, call: &Registers) -> bool {
    let flags = match call.orig_rax as i64 {
        libc::SYS_sendto | libc::SYS_recvfrom => call.r10,
        libc::SYS_sendmsg | libc::SYS_recvmsg => call.rdx,
        _ => 0,
    };
    flags as i32 & libc::MSG_DONTWAIT == 0 && kernel.blocks(process, call.rdi as i32)
}

pub(super) fn on_file(
    kernel: &mut Kernel,
    process: Process,
    id: Thread,
    call: &Registers,
    attempt: Try,
) -> Result<i64> {
    let (file, second, third, fourth) = (call.rdi as i32, call.rsi, call.rdx, call.r10);
    match call.orig_rax as i64 {
        libc::SYS_read => {
            let (bytes, _) = kernel.read(process, file, third as usize, false)?;
            write(id, second, &bytes);
            Ok(bytes.len() as i64)
        }
        libc::SYS_recvfrom => {
            let (bytes, from) =
                kernel.read(process, file, third as usize, fourth as i32 & libc::MSG_PEEK != 0)?;
            write(id, second, &bytes);
            if let Some(from) = from {
                tell(id, call.r8, call.r9, from);
            }
            Ok(bytes.len() as i64)
        }
        libc::SYS_readv => {
            scatter(kernel, process, file, id, &parts(id, second, third), false).map(|(count, _)| count)
        }
        libc::SYS_recvmsg => {
            let header = header(id, second);
            let (count, from) =
                scatter(kernel, process, file, id, &header.parts, third as i32 & libc::MSG_PEEK != 0)?;
            let mut length = 0;
            if let Some(from) = from.filter(|_| header.name != 0) {
                write(id, header.name, &network(from)[..16.min(header.name_length as usize)]);
                length = 16;
            }
            write(id, second + 8, &u32::to_ne_bytes(length));
            let closes = third as i32 & libc::MSG_CMSG_CLOEXEC != 0;
            let files = kernel.take_passed(process, file, header.control.1.saturating_sub(16) / 4, closes);
            tell_passed(id, second, &header, &files);
            Ok(count)
        }
        libc::SYS_write | libc::SYS_sendto => {
            let mut bytes = vec![0; third.min(1 << 18) as usize];
            read(id, second, &mut bytes);
            let is_named = call.orig_rax as i64 == libc::SYS_sendto && call.r8 != 0;
            let to = if is_named { Some(network_address(id, call.r8, call.r9)?) } else { None };
            Ok(kernel.write(process, file, &bytes, to)? as i64)
        }
        libc::SYS_writev => gather(kernel, process, file, id, &parts(id, second, third), None),
        libc::SYS_sendmsg => {
            let header = header(id, second);
            let is_named = header.name != 0 && header.name_length > 0;
            let to = if is_named {
                network_address(id, header.name, header.name_length.into()).ok()
            } else {
                None
            };
            let files = passed(id, &header);
            if !files.iter().all(|file| kernel.is_open(process, *file)) {
                // Real files cannot be passed.
                return Err(libc::EOPNOTSUPP);
            }
            let count = gather(kernel, process, file, id, &header.parts, to)?;
            kernel.pass(process, file, &files, count as usize);
            Ok(count)
        }
        libc::SYS_sendmmsg | libc::SYS_recvmmsg => many(kernel, process, id, call, attempt),
        libc::SYS_close => kernel.close(process, file).map(|()| 0),
        libc::SYS_dup => kernel.duplicate(process, file, None, false).map(i64::from),
        libc::SYS_shutdown => {
            let (reads, writes) = (second as i32 != libc::SHUT_WR, second as i32 != libc::SHUT_RD);
            kernel.shut_down(process, file, reads, writes).map(|()| 0)
        }
        libc::SYS_bind => match address(id, second, third)? {
            Address::Network(address) => kernel.bind(process, file, address),
            Address::Local(name) => {
                make_file(id, &name)?;
                kernel.bind_local(process, file, name)
            }
        }
        .map(|()| 0),
        libc::SYS_listen => kernel.listen(process, file, second as usize).map(|()| 0),
        libc::SYS_connect => match address(id, second, third) {
            Ok(Address::Local(name)) => kernel.connect_local(process, file, &name).map(|()| 0),
            Ok(Address::Network(address)) => match kernel.connect_to(process, file, address) {
                Err(libc::EISCONN) if attempt != Try::First => Ok(0),
                result => result.map(|()| 0),
            },
            // `AF_UNSPEC` takes back the peer of a UDP socket.
            Err(_) => {
                kernel.connect_to(process, file, SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 0)).map(|()| 0)
            }
        },
        number @ (libc::SYS_accept | libc::SYS_accept4) => {
            let flags = if number == libc::SYS_accept { 0 } else { fourth as i32 };
            let (blocks, closes) = (flags & libc::SOCK_NONBLOCK == 0, flags & libc::SOCK_CLOEXEC != 0);
            let (new, from) = kernel.accept(process, file, blocks, closes)?;
            match from {
                Some(from) => tell(id, second, third, from),
                None => tell_local(id, second, third, &[]),
            }
            Ok(i64::from(new))
        }
        number @ (libc::SYS_getsockname | libc::SYS_getpeername) => {
            match (kernel.local_name(process, file), number) {
                (Some(name), _) => tell_local(id, second, third, &name),
                (None, libc::SYS_getsockname) => tell(id, second, third, kernel.addresses(process, file)?.0),
                _ => tell(id, second, third, kernel.addresses(process, file)?.1.ok_or(libc::ENOTCONN)?),
            }
            Ok(0)
        }
        libc::SYS_setsockopt => {
            if second as i32 == libc::SOL_SOCKET
                && matches!(third as i32, libc::SO_RCVTIMEO | libc::SO_SNDTIMEO)
            {
                let writes = third as i32 == libc::SO_SNDTIMEO;
                kernel.set_time_out(process, file, writes, micro_span(id, fourth))?;
            }
            Ok(0)
        }
        libc::SYS_getsockopt => {
            let (is_listening, is_datagram) = kernel.socket_kind(process, file);
            let value = match (second as i32, third as i32) {
                (libc::SOL_SOCKET, libc::SO_ERROR) => kernel.error(process, file),
                (libc::SOL_SOCKET, libc::SO_TYPE) if is_datagram => libc::SOCK_DGRAM,
                (libc::SOL_SOCKET, libc::SO_TYPE) => libc::SOCK_STREAM,
                (libc::SOL_SOCKET, libc::SO_DOMAIN) => libc::AF_INET,
                (libc::SOL_SOCKET, libc::SO_PROTOCOL) if is_datagram => libc::IPPROTO_UDP,
                (libc::SOL_SOCKET, libc::SO_PROTOCOL) => libc::IPPROTO_TCP,
                (libc::SOL_SOCKET, libc::SO_ACCEPTCONN) => i32::from(is_listening),
                (libc::SOL_SOCKET, libc::SO_SNDBUF | libc::SO_RCVBUF) => 1 << 18,
                (libc::IPPROTO_TCP, libc::TCP_MAXSEG) => 1_460,
                _ => 0,
            };
            write(id, fourth, &value.to_ne_bytes());
            write(id, call.r8, &4u32.to_ne_bytes());
            Ok(0)
        }
        libc::SYS_fcntl => match second as i32 {
            libc::F_GETFL => {
                Ok(i64::from(libc::O_RDWR | if kernel.blocks(process, file) { 0 } else { libc::O_NONBLOCK }))
            }
            libc::F_SETFL => {
                kernel.set_blocks(process, file, third as i32 & libc::O_NONBLOCK == 0).map(|()| 0)
            }
            libc::F_GETFD => Ok(i64::from(*kernel.closes_on_exec(process, file)?)),
            libc::F_SETFD => {
                *kernel.closes_on_exec(process, file)? = third as i32 & libc::FD_CLOEXEC != 0;
                Ok(0)
            }
            command @ (libc::F_DUPFD | libc::F_DUPFD_CLOEXEC) => {
                kernel.duplicate(process, file, None, command == libc::F_DUPFD_CLOEXEC).map(i64::from)
            }
            libc::F_GETPIPE_SZ | libc::F_SETPIPE_SZ => Ok(1 << 16),
            _ => Err(libc::EINVAL),
        },
        libc::SYS_ioctl => match second {
            libc::FIONBIO => kernel.set_blocks(process, file, word(id, third) == 0).map(|()| 0),
            libc::FIOCLEX | libc::FIONCLEX => {
                *kernel.closes_on_exec(process, file)? = second == libc::FIOCLEX;
                Ok(0)
            }
            libc::FIONREAD => {
                let count = kernel.read(process, file, usize::MAX, true).map_or(0, |(bytes, _)| bytes.len());
                write(id, third, &(count as i32).to_ne_bytes());
                Ok(0)
            }
            _ => Err(libc::ENOTTY),
        },
        libc::SYS_epoll_ctl => {
            let mut event = [0; 12];
            read(id, fourth, &mut event);
            let events = u32::from_ne_bytes(event[..4].try_into().expect("four bytes"));
            let event = (fourth != 0).then(|| Event { events, data: number_at(&event, 4) });
            kernel.poll_control(process, file, second as i32, third as i32, event).map(|()| 0)
        }
        libc::SYS_timerfd_settime => {
            let (interval, first) = (span(id, third), span(id, third + 16));
            let deadline = match second as i32 & libc::TFD_TIMER_ABSTIME {
                _ if first == 0 => None,
                0 => Some(kernel.now + first),
                _ => Some(first),
            };
            tell_timer(id, fourth, kernel.timer(process, file, Some((deadline, interval)))?);
            Ok(0)
        }
        libc::SYS_timerfd_gettime => {
            tell_timer(id, second, kernel.timer(process, file, None)?);
            Ok(0)
        }
        // Python and Go look what kind of a file it is.
        libc::SYS_fstat => {
            write(id, second, &status(kernel, process, file));
            Ok(0)
        }
        libc::SYS_newfstatat => {
            write(id, third, &status(kernel, process, file));
            Ok(0)
        }
        libc::SYS_lseek => Err(libc::ESPIPE),
        _ => Err(libc::EINVAL),
    }
}

/// Creates the file of a Unix socket, since programs change its permissions and remove it. Names that begin with a zero have none.
fn make_file(id: Thread, name: &[u8]) -> Result<()> {
    if name.first().is_none_or(|first| *first == 0) {
        return Ok(());
    }
    make_socket(id, Path::new(OsStr::from_bytes(name))).map_err(|error| match error.raw_os_error() {
        None | Some(libc::EEXIST) => libc::EADDRINUSE,
        Some(error) => error,
    })
}

/// `struct stat` of a simulated descriptor.
fn status(kernel: &mut Kernel, process: Process, file: i32) -> [u8; 144] {
    let mut status = [0; 144];
    let kind = if kernel.addresses(process, file).is_ok() { libc::S_IFSOCK } else { libc::S_IFIFO };
    status[24..28].copy_from_slice(&(kind | 0o600).to_ne_bytes());
    status
}

fn scatter(
    kernel: &mut Kernel,
    process: Process,
    file: i32,
    id: Thread,
    parts: &[(u64, usize)],
    peek: bool,
) -> Result<(i64, Option<SocketAddrV4>)> {
    let (bytes, from) = kernel.read(process, file, parts.iter().map(|(_, length)| length).sum(), peek)?;
    let mut rest = &bytes[..];
    for (to, length) in parts {
        let (now, later) = rest.split_at((*length).min(rest.len()));
        write(id, *to, now);
        rest = later;
    }
    Ok((bytes.len() as i64, from))
}

fn gather(
    kernel: &mut Kernel,
    process: Process,
    file: i32,
    id: Thread,
    parts: &[(u64, usize)],
    to: Option<SocketAddrV4>,
) -> Result<i64> {
    let mut bytes = Vec::new();
    for (from, length) in parts {
        let end = bytes.len();
        bytes.resize(end + length, 0);
        read(id, *from, &mut bytes[end..]);
    }
    Ok(kernel.write(process, file, &bytes, to)? as i64)
}

/// `sendmmsg` and `recvmmsg`: several messages, as far as that is possible without waiting.
fn many(kernel: &mut Kernel, process: Process, id: Thread, call: &Registers, attempt: Try) -> Result<i64> {
    let single = match call.orig_rax as i64 {
        libc::SYS_sendmmsg => libc::SYS_sendmsg,
        _ => libc::SYS_recvmsg,
    };
    for index in 0..call.rdx.min(1024) {
        let at = call.rsi + 64 * index;
        let message = Registers { orig_rax: single as u64, rsi: at, rdx: call.r10, ..*call };
        match on_file(kernel, process, id, &message, attempt) {
            Ok(count) => drop(write(id, at + 56, &(count as u32).to_ne_bytes())),
            Err(error) if index == 0 => return Err(error),
            Err(_) => return Ok(index as i64),
        }
    }
    Ok(call.rdx as i64)
}
