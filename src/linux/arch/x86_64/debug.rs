//! Hardware breakpoints, and the instructions that matter to a debugger. A breakpoint changes no code, so any address is safe.

use libc::pid_t;
use std::mem::offset_of;

/// Whether threads can be single-stepped, and stopped at breakpoints.
pub(crate) const CAN_STEP: bool = true;

/// The bytes at the start of an instruction, or before a return address.
pub(crate) type Code = [u8; 8];

/// Sets or removes the breakpoint of a thread. Returns `false` if the machine refuses.
pub(crate) fn set_breakpoint(thread: pid_t, address: Option<u64>) -> bool {
    const ADDRESS: usize = 0;
    const CONTROL: usize = 7;
    let set = |register: usize, value: u64| {
        let offset = offset_of!(libc::user, u_debugreg) + size_of::<u64>() * register;
        // SAFETY: the call takes numbers only.
        unsafe { libc::ptrace(libc::PTRACE_POKEUSER, thread, offset, value) == 0 }
    };
    address.is_none_or(|address| set(ADDRESS, address)) && set(CONTROL, address.is_some().into())
}

pub(crate) fn is_syscall(code: Code) -> bool {
    code.starts_with(&super::clock::SYSCALL)
}

/// Matches the prefix `lock`, and `xchg`, which implies it.
pub(crate) fn is_atomic(code: Code) -> bool {
    matches!(code, [0xf0 | 0x87, ..] | [0x40..=0x4f, 0x87, ..])
}

/// Matches `pushf`, `popf` and `iret`, through which a single step would leave its trap flag to the program.
pub(crate) fn reveals_steps(code: Code) -> bool {
    matches!(code, [0x9c | 0x9d | 0xcf, ..] | [0x48 | 0x66, 0x9c | 0x9d | 0xcf, ..])
}

/// Returns the distance from the end of a direct call to its function.
pub(crate) fn direct_call(before: Code) -> Option<i64> {
    let [.., 0xe8, a, b, c, d] = before else { return None };
    Some(i32::from_le_bytes([a, b, c, d]).into())
}

pub(crate) fn is_indirect_call(before: Code) -> bool {
    matches!(
        before,
        [.., 0xff, 0xd0..=0xd7 | 0x10..=0x17]
            | [.., 0xff, 0x50..=0x57 | 0x14, _]
            | [.., 0xff, 0x54, _, _]
            | [.., 0xff, 0x90..=0x97 | 0x15, _, _, _, _]
    )
}
