//! Runs a closure in a process with one thread, since no other can create or enter a user namespace.

use super::checked;
use super::ptrace::{RealThread, wait};
use crate::errno::{ESRCH, Result};
use libc::{c_int, c_void};

/// The bytes of the helper's stack.
const STACK: usize = 64 << 10;

/// Runs `work` in a process that shares the caller's memory and fds, and has these new namespaces.
///
/// # Safety
/// `work` must only make syscalls: it may neither allocate nor panic.
pub(super) unsafe fn in_helper<T>(namespaces: c_int, mut work: impl FnMut() -> Result<T>) -> Result<T> {
    extern "C" fn enter(job: *mut c_void) -> c_int {
        // SAFETY: the owner of the closure sleeps.
        unsafe { (*job.cast::<&mut dyn FnMut()>())() };
        0
    }

    let mut result = Err(ESRCH);
    let mut job: &mut dyn FnMut() = &mut || result = work();
    let mut stack = vec![0_u128; STACK / size_of::<u128>()];
    let flags = namespaces | libc::CLONE_VM | libc::CLONE_VFORK | libc::CLONE_FILES | libc::SIGCHLD;
    // SAFETY: this thread sleeps until the helper has ended, which has a stack of its own.
    let helper =
        unsafe { libc::clone(enter, stack.as_mut_ptr_range().end.cast(), flags, (&raw mut job).cast()) };
    wait(Some(RealThread(checked(helper)? as i32)));
    result
}
