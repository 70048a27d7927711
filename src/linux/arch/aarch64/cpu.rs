//! Instructions that would tell a program something real. They are made to fault and emulated, or hidden.

use super::registers::Registers;
use crate::arch::setting::Setting;

const PR_PAC_SET_ENABLED_KEYS: u64 = 60;
const HWCAP_CPUID: u64 = 1 << 11;
const HWCAP2_RNG: u64 = 1 << 16;

pub(crate) const AFTER_EXEC: [Setting; 2] = [
    Setting {
        call: (libc::SYS_prctl, [libc::PR_SET_TSC as u64, libc::PR_TSC_SIGSEGV as u64, 0, 0, 0, 0]),
        warning: Some(
            "before Linux 6.12, the CPU's counter (CNTVCT_EL0) cannot be simulated, so programs that read it do not repeat; \
             clock_gettime is simulated",
        ),
    },
    // The four keys that sign pointers are random. This fails only if pointers are not signed.
    Setting { call: (libc::SYS_prctl, [PR_PAC_SET_ENABLED_KEYS, 0b1111, 0, 0, 0, 0]), warning: None },
];
pub(crate) const AT_FIRST_SYSCALL: Option<Setting> = None;
/// The entries of the auxiliary vector, with the bits that are cleared: the random number generator, and the registers that list it.
pub(crate) const HIDDEN_FEATURES: [(u64, u64); 2] =
    [(libc::AT_HWCAP, HWCAP_CPUID), (libc::AT_HWCAP2, HWCAP2_RNG)];
/// The bytes that [`emulate`] needs.
pub(crate) type Code = [u8; 4];

/// Does nothing: a thread of the simulator needs the counter for its own clocks, and `execve` would remove the trap.
pub(crate) fn set_traps(_on: bool) -> bool {
    false
}

/// Emulates the instruction `code` if it is one that faults on purpose, and returns the registers after it.
pub(crate) fn emulate(mut registers: Registers, code: Code, clock: u64) -> Option<Registers> {
    let instruction = u32::from_le_bytes(code);
    let value = match instruction & !31 {
        // mrs from cntfrq_el0
        0xd53b_e000 => crate::SECOND,
        // mrs from cntvct_el0 or cntvctss_el0
        0xd53b_e040 | 0xd53b_e0c0 => clock,
        _ => return None,
    };
    // Register 31 discards the value.
    if let Some(target) = registers.general.regs.get_mut(instruction as usize & 31) {
        *target = value;
    }
    registers.general.pc += 4;
    Some(registers)
}
