//! The structs that syscalls exchange with programs. `libc` has the layouts, except for those defined here.

use crate::SECOND;
use crate::errno::{EINVAL, Result, ensure};

/// Plain data, which can be copied from and to the memory of a program.
///
/// # Safety
/// Every bit pattern must be a value of the type.
pub(crate) unsafe trait Pod: Copy {
    fn zeroed() -> Self {
        // SAFETY: every bit pattern is a value.
        unsafe { std::mem::zeroed() }
    }

    /// Reads a value from the start of `bytes`, and fills what is missing with zeros.
    fn from_bytes(bytes: &[u8]) -> Self {
        let mut value = Self::zeroed();
        let count = bytes.len().min(size_of::<Self>());
        // SAFETY: both sides have `count` bytes, and every bit pattern is a value.
        unsafe { std::ptr::copy_nonoverlapping(bytes.as_ptr(), (&raw mut value).cast(), count) };
        value
    }
}

macro_rules! pod {
    ($($type:ty),* $(,)?) => { $(
        // SAFETY: the type consists of integers and raw pointers.
        unsafe impl Pod for $type {}
    )* };
}

pod! {
    u8, u16, i32, u32, i64, u64, EpollEvent, Iovec, Msghdr, Mmsghdr, Sigevent, Siginfo, libc::timespec, libc::timeval,
    libc::stat, libc::statx, libc::statfs, libc::pollfd, libc::rusage, libc::sysinfo, libc::sembuf,
    libc::flock, libc::sigaction, libc::sigset_t,
}

// SAFETY: an array has no bytes but those of its elements.
unsafe impl<T: Pod, const N: usize> Pod for [T; N] {}

#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub(crate) struct Iovec {
    pub(crate) base: u64,
    pub(crate) length: usize,
}

#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub(crate) struct Msghdr {
    pub(crate) name: u64,
    pub(crate) name_length: u32,
    padding: u32,
    pub(crate) iov: u64,
    pub(crate) iov_count: usize,
    pub(crate) control: u64,
    pub(crate) control_length: usize,
    pub(crate) flags: i32,
    more_padding: u32,
}

#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub(crate) struct Mmsghdr {
    pub(crate) header: Msghdr,
    pub(crate) length: u32,
    padding: u32,
}

/// Unlike the one of `libc`, this has no undefined bytes on ARM64.
#[derive(Clone, Copy)]
#[repr(C, packed)]
pub(crate) struct EpollEvent {
    pub(crate) events: u32,
    padding: [u8; size_of::<libc::epoll_event>() - 12],
    pub(crate) data: u64,
}

impl EpollEvent {
    pub(crate) fn new(events: u32, data: u64) -> EpollEvent {
        EpollEvent { events, padding: Pod::zeroed(), data }
    }
}

/// The start of a `sigevent`.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub(crate) struct Sigevent {
    pub(crate) value: u64,
    pub(crate) signal: i32,
    pub(crate) notify: i32,
    pub(crate) tid: i32,
}

/// A `siginfo_t`, with the names that its fields have for `kill` and `SIGCHLD`.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub(crate) struct Siginfo {
    pub(crate) signal: i32,
    pub(crate) errno: i32,
    pub(crate) code: i32,
    padding: i32,
    /// For a timer, its id.
    pub(crate) pid: i32,
    /// For a timer, its overrun.
    pub(crate) uid: u32,
    /// For `SIGCHLD`, the status.
    pub(crate) value: u64,
    pub(crate) cpu_times: [u64; 2],
    rest: [u64; 10],
}

/// A `timespec` or a `timeval`.
pub(crate) trait Time: Pod {
    fn from_nanoseconds(nanoseconds: u64) -> Self;
    /// Saturates, so that the longest timeouts never expire.
    fn nanoseconds(self) -> Result<u64>;
}

fn nanoseconds(seconds: i64, fraction: i64, unit: u64) -> Result<u64> {
    ensure(seconds >= 0 && (fraction as u64) < SECOND / unit, EINVAL)?;
    Ok((seconds as u64).saturating_mul(SECOND).saturating_add(fraction as u64 * unit))
}

impl Time for libc::timespec {
    fn from_nanoseconds(nanoseconds: u64) -> Self {
        libc::timespec { tv_sec: (nanoseconds / SECOND) as i64, tv_nsec: (nanoseconds % SECOND) as i64 }
    }

    fn nanoseconds(self) -> Result<u64> {
        nanoseconds(self.tv_sec, self.tv_nsec, 1)
    }
}

impl Time for libc::timeval {
    fn from_nanoseconds(nanoseconds: u64) -> Self {
        libc::timeval {
            tv_sec: (nanoseconds / SECOND) as i64,
            tv_usec: (nanoseconds % SECOND / 1_000) as i64,
        }
    }

    fn nanoseconds(self) -> Result<u64> {
        nanoseconds(self.tv_sec, self.tv_usec, 1_000)
    }
}

/// Returns the bytes of a struct, given those of its fields: `bytes![family, port, address]`.
macro_rules! bytes {
    ($($field:expr),* $(,)?) => { [$(&$field.to_ne_bytes()[..]),*].concat() };
}
pub(crate) use bytes;
