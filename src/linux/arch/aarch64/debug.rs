//! The instructions that matter to a debugger.

use libc::pid_t;

/// A trap between an exclusive load and its store makes the store fail, so a single-stepped thread would never get a lock.
pub(crate) const CAN_STEP: bool = false;

/// The instruction before a return address.
pub(crate) type Code = [u8; 4];

pub(crate) fn set_breakpoint(_: pid_t, _: Option<u64>) -> bool {
    false
}

pub(crate) fn is_syscall(code: Code) -> bool {
    u32::from_le_bytes(code) == 0xd400_0001
}

pub(crate) fn is_atomic(_: Code) -> bool {
    false
}

pub(crate) fn reveals_steps(_: Code) -> bool {
    true
}

/// Returns the distance from the end of a `bl` to its function.
pub(crate) fn direct_call(before: Code) -> Option<i64> {
    let word = i32::from_le_bytes(before);
    (word as u32 >> 26 == 0b10_0101).then(|| i64::from(word << 6 >> 4) - 4)
}

/// Matches `blr`.
pub(crate) fn is_indirect_call(before: Code) -> bool {
    u32::from_le_bytes(before) & 0xffff_fc1f == 0xd63f_0000
}
