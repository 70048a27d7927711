//! Values in the memory of programs, as system calls pass them.

use crate::kernel::Result;
use crate::system::{Thread, read, write};
use std::ffi::OsString;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::unix::ffi::OsStringExt;
use std::path::PathBuf;

/// The address of a socket.
pub(super) enum Address {
    Network(SocketAddrV4),
    Local(Vec<u8>),
}

pub(super) fn number_at(bytes: &[u8], at: usize) -> u64 {
    u64::from_ne_bytes(bytes[at..at + 8].try_into().expect("eight bytes"))
}

pub(super) fn word(id: Thread, at: u64) -> u32 {
    let mut value = [0; 4];
    read(id, at, &mut value);
    u32::from_ne_bytes(value)
}

/// Returns a path, which ends with a zero. It is empty if it cannot be read.
pub(super) fn path_at(id: Thread, at: u64) -> PathBuf {
    let mut bytes = vec![0; libc::PATH_MAX as usize];
    read(id, at, &mut bytes);
    bytes.truncate(bytes.iter().position(|byte| *byte == 0).unwrap_or(0));
    OsString::from_vec(bytes).into()
}

/// Returns a set of signals.
pub(super) fn signals(id: Thread, at: u64) -> u64 {
    u64::from(word(id, at)) | u64::from(word(id, at + 4)) << 32
}

/// Returns a `timeval` in nanoseconds.
pub(super) fn micro_span(id: Thread, at: u64) -> u64 {
    let mut time = [0; 16];
    read(id, at, &mut time);
    number_at(&time, 0)
        .saturating_mul(1_000_000_000)
        .saturating_add(number_at(&time, 8).saturating_mul(1_000))
}

/// Returns a `timespec` in nanoseconds.
pub(super) fn span(id: Thread, at: u64) -> u64 {
    let mut time = [0; 16];
    read(id, at, &mut time);
    number_at(&time, 0).saturating_mul(1_000_000_000).saturating_add(number_at(&time, 8))
}

/// Returns a `timespec`, or a `timeval` if a unit has 1,000 nanoseconds.
pub(super) fn seconds_and(nanoseconds: u64, unit: u64) -> [u8; 16] {
    let mut time = [0; 16];
    time[..8].copy_from_slice(&(nanoseconds / 1_000_000_000).to_ne_bytes());
    time[8..].copy_from_slice(&(nanoseconds % 1_000_000_000 / unit).to_ne_bytes());
    time
}

/// A `msghdr`.
pub(super) struct Header {
    pub(super) name: u64,
    pub(super) name_length: u32,
    pub(super) parts: Vec<(u64, usize)>,
    /// The address and the length of the control messages.
    pub(super) control: (u64, usize),
}

pub(super) fn header(id: Thread, at: u64) -> Header {
    let mut header = [0; 56];
    read(id, at, &mut header);
    let parts = parts(id, number_at(&header, 16), number_at(&header, 24));
    let control = (number_at(&header, 32), number_at(&header, 40) as usize);
    Header { name: number_at(&header, 0), name_length: number_at(&header, 8) as u32, parts, control }
}

/// The level and the type of a control message with descriptors.
const RIGHTS: u64 = libc::SOL_SOCKET as u64 | (libc::SCM_RIGHTS as u64) << 32;

/// Returns the descriptors in the first control message.
pub(super) fn passed(id: Thread, header: &Header) -> Vec<i32> {
    let mut control = vec![0; header.control.1.min(4096)];
    if control.len() < 16 || !read(id, header.control.0, &mut control) || number_at(&control, 8) != RIGHTS {
        return Vec::new();
    }
    let files = control.get(16..number_at(&control, 0) as usize).unwrap_or_default();
    files.chunks_exact(4).map(|file| i32::from_ne_bytes(file.try_into().expect("four bytes"))).collect()
}

/// Writes descriptors as the only control message of the `msghdr` at `at`, and clears its flags.
pub(super) fn tell_passed(id: Thread, at: u64, header: &Header, files: &[i32]) {
    let mut length = 0;
    if !files.is_empty() {
        let mut control = [16 + 4 * files.len() as u64, RIGHTS].map(u64::to_ne_bytes).concat();
        control.extend(files.iter().flat_map(|file| file.to_ne_bytes()));
        write(id, header.control.0, &control);
        length = control.len().next_multiple_of(8).min(header.control.1);
    }
    write(id, at + 40, &[&length.to_ne_bytes()[..], &[0; 4]].concat());
}

pub(super) fn parts(id: Thread, at: u64, count: u64) -> Vec<(u64, usize)> {
    let mut parts = vec![0; 16 * count.min(1024) as usize];
    read(id, at, &mut parts);
    parts.chunks(16).map(|part| (number_at(part, 0), number_at(part, 8) as usize)).collect()
}

pub(super) fn address(id: Thread, at: u64, length: u64) -> Result<Address> {
    let mut bytes = vec![0u8; length.min(110) as usize];
    read(id, at, &mut bytes);
    match (bytes.get(..2).map(|family| i32::from(u16::from_ne_bytes([family[0], family[1]]))), bytes.len()) {
        (Some(libc::AF_INET), 8..) => {
            let ip = Ipv4Addr::new(bytes[4], bytes[5], bytes[6], bytes[7]);
            Ok(Address::Network(SocketAddrV4::new(ip, u16::from_be_bytes([bytes[2], bytes[3]]))))
        }
        (Some(libc::AF_UNIX), _) => {
            let name = &bytes[2..];
            let end = if name.first() == Some(&0) { None } else { name.iter().position(|byte| *byte == 0) };
            Ok(Address::Local(name[..end.unwrap_or(name.len())].to_vec()))
        }
        _ => Err(libc::EAFNOSUPPORT),
    }
}

pub(super) fn network_address(id: Thread, at: u64, length: u64) -> Result<SocketAddrV4> {
    match address(id, at, length)? {
        Address::Network(address) => Ok(address),
        Address::Local(_) => Err(libc::EAFNOSUPPORT),
    }
}

pub(super) fn network(address: SocketAddrV4) -> [u8; 16] {
    let mut bytes = [0; 16];
    bytes[..2].copy_from_slice(&(libc::AF_INET as u16).to_ne_bytes());
    bytes[2..4].copy_from_slice(&address.port().to_be_bytes());
    bytes[4..8].copy_from_slice(&address.ip().octets());
    bytes
}

/// Writes an address and its length, as far as there is room.
pub(super) fn tell(id: Thread, to: u64, length: u64, address: SocketAddrV4) {
    tell_bytes(id, to, length, &network(address));
}

pub(super) fn tell_local(id: Thread, to: u64, length: u64, name: &[u8]) {
    tell_bytes(id, to, length, &[&(libc::AF_UNIX as u16).to_ne_bytes(), name].concat());
}

fn tell_bytes(id: Thread, to: u64, length: u64, bytes: &[u8]) {
    if to != 0 && length != 0 {
        write(id, to, &bytes[..bytes.len().min(word(id, length) as usize)]);
        write(id, length, &(bytes.len() as u32).to_ne_bytes());
    }
}

/// Writes an `itimerspec`.
pub(super) fn tell_timer(id: Thread, to: u64, (left, interval): (u64, u64)) {
    let times =
        [interval / 1_000_000_000, interval % 1_000_000_000, left / 1_000_000_000, left % 1_000_000_000];
    if to != 0 {
        write(id, to, &times.map(u64::to_ne_bytes).concat());
    }
}
