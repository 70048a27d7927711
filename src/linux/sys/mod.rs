//! Calls to the real kernel that the standard library lacks.

#![allow(unsafe_code)]

pub(crate) mod confine;
pub(crate) mod fs;
pub(crate) mod function;
mod helper;
mod join;
pub(crate) mod processor;
pub(crate) mod ptrace;
mod refusal;
pub(crate) mod shared_tmpfs;
pub(crate) mod start;
pub(crate) mod traps;

use crate::errno::{Errno, Result};

/// Turns the -1 of a failed call into its error.
fn checked(result: impl TryInto<i64>) -> Result<i64> {
    result.try_into().ok().filter(|result| *result >= 0).ok_or_else(Errno::last)
}

/// Lets the simulator open as many files as it may: it holds one for each file that a program writes.
pub(crate) fn raise_file_limit() {
    let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
    // SAFETY: `limit` lives until the calls return.
    unsafe {
        libc::getrlimit(libc::RLIMIT_NOFILE, &mut limit);
        libc::setrlimit(libc::RLIMIT_NOFILE, &libc::rlimit { rlim_cur: limit.rlim_max, ..limit });
    }
}

/// Makes file permissions apply to this thread even if it runs as root, since it resolves paths on behalf of programs.
pub(crate) fn obey_file_permissions() {
    const VERSION: u32 = 0x2008_0522;
    /// `CAP_DAC_OVERRIDE` and `CAP_DAC_READ_SEARCH`.
    const OVERRIDES: u32 = 1 << 1 | 1 << 2;
    let (mut header, mut sets) = ([VERSION, 0], [0_u32; 6]);
    // SAFETY: the arrays have the layouts of the header and of two triples of sets, of which the first is the effective one.
    unsafe {
        if libc::syscall(libc::SYS_capget, &mut header, &mut sets) == 0 {
            sets[0] &= !OVERRIDES;
            libc::syscall(libc::SYS_capset, &mut header, &sets);
        }
    }
}

/// Returns the size of a page of memory. On ARM64, it can also be 16 or 64 KiB.
pub(crate) fn page_size() -> u64 {
    // SAFETY: the call takes a number only.
    unsafe { libc::sysconf(libc::_SC_PAGESIZE) as u64 }
}

/// Returns a value from a file such as `/proc/1/status`.
pub(crate) fn field<'t>(text: &'t str, name: &str) -> Option<&'t str> {
    text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':')).map(str::trim)
}
