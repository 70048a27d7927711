//! Socket addresses in the memory of programs.

use super::Call;
use super::args::Ptr;
use super::path::Found;
use crate::arch::layout::{Pod, bytes};
use crate::errno::{EAFNOSUPPORT, ECONNREFUSED, EINVAL, Result, ensure};
use crate::kernel::io::Address;
use crate::kernel::unix::Key;
use crate::kernel::{FileId, Object};
use std::ffi::OsStr;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

/// Reads an address for the socket `id`.
pub(super) fn read(call: &Call<'_>, id: FileId, address: Ptr<u8>, length: u32) -> Result<Address> {
    ensure((2..=size_of::<libc::sockaddr_storage>()).contains(&(length as usize)), EINVAL)?;
    let bytes = address.read_many(call, length as usize)?;
    let port = u16::from_be(u16::from_bytes(&bytes[2..]));
    match (i32::from(u16::from_bytes(&bytes)), call.kernel.object(id)) {
        (libc::AF_UNSPEC, _) => Ok(Address::Unspecified),
        (libc::AF_UNIX, Object::Unix(_)) if bytes.len() <= size_of::<libc::sockaddr_un>() => {
            Ok(Address::Unix(match &bytes[2..] {
                name @ [0, ..] => name.into(),
                path => path.split(|byte| *byte == 0).next().unwrap_or_default().into(),
            }))
        }
        (libc::AF_NETLINK, Object::Netlink(_)) if bytes.len() >= 12 => {
            Ok(Address::Netlink(u32::from_bytes(&bytes[4..])))
        }
        (family, Object::Inet(socket)) => {
            let socket = call.kernel.net.get(*socket);
            // An IPv6 socket for UDP also takes the IPv4 form.
            let is_v6 = socket.is_v6 && (socket.is_tcp() || family != libc::AF_INET);
            ensure(bytes.len() >= if is_v6 { 24 } else { 16 }, EINVAL)?;
            ensure(family == if is_v6 { libc::AF_INET6 } else { libc::AF_INET }, EAFNOSUPPORT)?;
            let ip = match is_v6 {
                true => Ipv6Addr::from(<[u8; 16]>::from_bytes(&bytes[8..])).to_canonical(),
                false => IpAddr::from(<[u8; 4]>::from_bytes(&bytes[4..])),
            };
            Ok(Address::Inet(SocketAddr::new(ip, port)))
        }
        _ => Err(EINVAL),
    }
}

pub(super) fn to_v6(ip: IpAddr) -> Ipv6Addr {
    match ip {
        IpAddr::V4(ip) => ip.to_ipv6_mapped(),
        IpAddr::V6(ip) => ip,
    }
}

pub(super) fn encode_inet(address: SocketAddr, is_v6: bool) -> Vec<u8> {
    let port = address.port().to_be();
    match address.ip() {
        IpAddr::V4(ip) if !is_v6 => bytes![libc::AF_INET as u16, port, ip.to_bits().to_be(), 0_u64],
        ip => bytes![libc::AF_INET6 as u16, port, 0_u32, to_v6(ip).to_bits().to_be(), 0_u32],
    }
}

/// Returns an address as the socket `id` reports it.
pub(super) fn encode(call: &Call<'_>, id: FileId, address: &Address) -> Vec<u8> {
    match address {
        Address::Unspecified => Vec::new(),
        Address::Inet(address) => encode_inet(
            *address,
            matches!(call.kernel.object(id), Object::Inet(socket) if call.kernel.net.get(*socket).is_v6),
        ),
        Address::Unix(name) => {
            let end: &[u8] = if name.first().is_some_and(|first| *first != 0) { &[0] } else { &[] };
            [&bytes![libc::AF_UNIX as u16], name, end].concat()
        }
        Address::Netlink(port) => bytes![libc::AF_NETLINK as u16, 0_u16, *port, 0_u32],
    }
}

/// Writes as much of `bytes` as `length` allows, and sets `length` to that of all.
pub(super) fn write(call: &Call<'_>, bytes: &[u8], to: Ptr<u8>, length: Ptr<i32>) -> Result<()> {
    let room = usize::try_from(length.read(call)?).map_err(|_| EINVAL)?;
    to.write_many(call, &bytes[..room.min(bytes.len())])?;
    length.write(call, &(bytes.len() as i32))
}

/// Returns the socket that a name leads the Unix socket `id` to.
pub(super) fn resolve_unix(call: &mut Call<'_>, id: FileId, name: &[u8]) -> Result<FileId> {
    let key = match name.first().ok_or(EINVAL)? {
        0 => Key::Abstract(call.kernel.unix(id).kind, name.into()),
        _ => match call.find(libc::AT_FDCWD, Path::new(OsStr::from_bytes(name)), 0)? {
            Found::Real(file) => {
                call.check_special(&file, libc::W_OK)?;
                Key::File(call.kernel.disk.ino(&file.stat))
            }
            Found::Simulated(_) => return Err(ECONNREFUSED),
        },
    };

    let socket = call.kernel.resolve_unix(id, &key);
    if let (Err(ECONNREFUSED), Key::File(ino)) = (&socket, key) {
        call.kernel.note_if_shared(ino, "Unix sockets");
    }
    socket
}
