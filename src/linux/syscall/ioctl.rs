//! `ioctl`.

use super::args::Ptr;
use super::{Call, Reply, address};
use crate::arch::layout::{Pod, bytes};
use crate::errno::{EINVAL, ENODEV, ENOTTY, EOPNOTSUPP, EPERM, Result, ensure};
use crate::kernel::{Fd, FileId, Object};
use crate::net::netlink::{Interface, interfaces};
use std::net::{Ipv4Addr, SocketAddr};

/// The sizes of an `ifreq` and of the name with which it starts.
const REQUEST: usize = 40;
const NAME: usize = libc::IFNAMSIZ;

pub(super) fn ioctl(call: &mut Call<'_>, fd: Fd, request: u32, argument: u64) -> Result<Reply> {
    let (request, integer) = (libc::Ioctl::from(request), Ptr::<i32>::new(argument));
    if let libc::FIOCLEX | libc::FIONCLEX = request {
        call.kernel.set_cloexec(call.pid, fd, request == libc::FIOCLEX);
        return Ok(Reply::Native);
    }
    let Some(id) = call.simulated(fd) else {
        return match request {
            // These would change files without the disk's knowledge. Programs fall back to copying, as on ext4.
            libc::FICLONE | libc::FICLONERANGE => Err(EOPNOTSUPP),
            _ => Ok(Reply::Native),
        };
    };
    match request {
        libc::FIONBIO | libc::FIOASYNC => {
            let flag = if request == libc::FIONBIO { libc::O_NONBLOCK } else { libc::O_ASYNC };
            let is_on = integer.read(call)? != 0;
            let file = call.kernel.file(id);
            file.flags = if is_on { file.flags | flag } else { file.flags & !flag };
            Ok(())
        }
        libc::FIONREAD | libc::TIOCOUTQ => {
            let (unread, unsent) = queued(call, id)?;
            integer.write(call, &(if request == libc::FIONREAD { unread } else { unsent } as i32))
        }
        // All other requests of the type `T` are for terminals.
        _ if request >> 8 & 0xff == u64::from(b'T') => Err(ENOTTY),
        libc::SIOCGIFCONF if call.kernel.object(id).is_socket() => list_interfaces(call, Ptr::new(argument)),
        libc::SIOCGIFNAME..=libc::SIOCGIFMAP if call.kernel.object(id).is_socket() => {
            describe_interface(call, request, Ptr::new(argument))
        }
        _ => Err(call.unsupported(format_args!("ioctl {request:#x}"), ENOTTY)),
    }
    .map(Reply::from)
}

/// Returns the bytes that wait to be read, and to be sent.
fn queued(call: &mut Call<'_>, id: FileId) -> Result<(usize, usize)> {
    match call.kernel.object(id) {
        Object::Pipe(end) => Ok((call.kernel.pipe(end.pipe).bytes.len(), 0)),
        Object::Unix(socket) => ensure(socket.listener.is_none(), EINVAL).map(|()| (socket.unread(), 0)),
        Object::Inet(socket) => call.kernel.net.get(*socket).queued(),
        Object::Inotify(inotify) => Ok((inotify.unread(), 0)),
        Object::Output { .. } => Ok((0, 0)),
        Object::Epoll(_) => Err(EINVAL),
        _ => Err(ENOTTY),
    }
}

fn ifreq(interface: &Interface, value: &[u8]) -> [u8; REQUEST] {
    Pod::from_bytes(&[&<[u8; NAME]>::from_bytes(interface.name.as_bytes()), value].concat())
}

fn sockaddr(ip: Ipv4Addr) -> Vec<u8> {
    address::encode_inet(SocketAddr::from((ip, 0)), false)
}

/// `configuration` is an `ifconf`: a length and an address.
fn list_interfaces(call: &mut Call<'_>, configuration: Ptr<[u64; 2]>) -> Result<()> {
    let [length, buffer] = configuration.read(call)?;
    let mut requests =
        interfaces(call.kernel.net.hosts.address()).map(|one| ifreq(&one, &sockaddr(one.address))).to_vec();
    if let Some(buffer) = Ptr::new(buffer).given() {
        requests.truncate(length as u32 as usize / REQUEST);
        buffer.write_many(call, &requests)?;
    }
    Ptr::new(configuration.0).write(call, &((requests.len() * REQUEST) as i32))
}

fn describe_interface(call: &mut Call<'_>, request: libc::Ioctl, at: Ptr<[u8; REQUEST]>) -> Result<()> {
    let (asked, interfaces) = (at.read(call)?, interfaces(call.kernel.net.hosts.address()));
    let is_asked = |interface: &&Interface| match request {
        libc::SIOCGIFNAME => interface.index == i32::from_bytes(&asked[NAME..]),
        _ => asked.split(|byte| *byte == 0).next() == Some(interface.name.as_bytes()),
    };
    let interface = interfaces.iter().find(is_asked).ok_or(ENODEV)?;
    let value = match request {
        libc::SIOCGIFNAME | libc::SIOCGIFINDEX => bytes![interface.index],
        libc::SIOCGIFFLAGS => bytes![interface.flags as u16],
        libc::SIOCGIFADDR | libc::SIOCGIFDSTADDR => sockaddr(interface.address),
        libc::SIOCGIFBRDADDR => sockaddr(interface.broadcast().unwrap_or(Ipv4Addr::UNSPECIFIED)),
        libc::SIOCGIFNETMASK => sockaddr(interface.netmask()),
        libc::SIOCGIFMTU => bytes![interface.mtu],
        libc::SIOCGIFHWADDR => [&bytes![interface.hardware], &interface.mac[..]].concat(),
        libc::SIOCGIFTXQLEN => bytes![1_000_i32],
        libc::SIOCGIFMETRIC | libc::SIOCGIFMAP => Vec::new(),
        libc::SIOCSIFFLAGS
        | libc::SIOCSIFADDR
        | libc::SIOCSIFNETMASK
        | libc::SIOCSIFMTU
        | libc::SIOCSIFHWADDR => return Err(EPERM),
        _ => return Err(call.unsupported(format_args!("ioctl {request:#x}"), EOPNOTSUPP)),
    };
    at.write(call, &ifreq(interface, &value))
}
