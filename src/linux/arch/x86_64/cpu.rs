//! Instructions that would tell a program something real. They are made to fault, and emulated.

use super::registers::Registers;
use crate::arch::setting::Setting;
use netsplit::process::sorted::Map;
use std::arch::x86_64::__cpuid_count;
use std::sync::Mutex;

/// The trap for `rdtsc` survives `execve`.
pub(crate) const AFTER_EXEC: [Setting; 0] = [];
/// Makes `cpuid` fault. Before its first syscall, the C library asks hundreds of times for the sizes of caches.
pub(crate) const AT_FIRST_SYSCALL: Option<Setting> = Some(Setting {
    call: (libc::SYS_arch_prctl, [ARCH_SET_CPUID, 0, 0, 0, 0, 0]),
    warning: Some("this CPU cannot hide rdrand, so programs that use it do not repeat"),
});
/// The entries of the auxiliary vector, with the bits that are cleared.
pub(crate) const HIDDEN_FEATURES: [(u64, u64); 0] = [];
/// The bytes that [`emulate`] needs.
pub(crate) type Code = [u8; 3];

const ARCH_GET_CPUID: u64 = 0x1011;
const ARCH_SET_CPUID: u64 = 0x1012;

/// Makes `rdtsc` and `cpuid` fault in this thread, or work again. Returns whether that is a change.
pub(crate) fn set_traps(on: bool) -> bool {
    let mut mode = 0;
    let wanted = if on { libc::PR_TSC_SIGSEGV } else { libc::PR_TSC_ENABLE };
    // SAFETY: the calls take numbers, or an address that lives until they return. They are safe in signal handlers.
    unsafe {
        libc::prctl(libc::PR_GET_TSC, &raw mut mode, 0, 0, 0);
        let traps_cpuid = libc::syscall(libc::SYS_arch_prctl, ARCH_GET_CPUID, 0) == 0;
        libc::prctl(libc::PR_SET_TSC, wanted, 0, 0, 0);
        let can_trap = libc::syscall(libc::SYS_arch_prctl, ARCH_SET_CPUID, u64::from(!on)) == 0;
        mode != wanted || can_trap && traps_cpuid != on
    }
}

/// Emulates the instruction `code` if it is one that faults on purpose, and returns the registers after it.
pub(crate) fn emulate(Registers(mut registers): Registers, code: Code, clock: u64) -> Option<Registers> {
    let counter = (clock & 0xffff_ffff, clock >> 32);
    registers.rip += match code {
        // rdtsc
        [0x0f, 0x31, _] => {
            (registers.rax, registers.rdx) = counter;
            2
        }
        // rdtscp
        [0x0f, 0x01, 0xf9] => {
            ((registers.rax, registers.rdx), registers.rcx) = (counter, 0);
            3
        }
        [0x0f, 0xa2, _] => {
            [registers.rax, registers.rbx, registers.rcx, registers.rdx] =
                cpuid(registers.rax as u32, registers.rcx as u32).map(u64::from);
            2
        }
        _ => return None,
    };
    Some(Registers(registers))
}

/// Describes the real CPU, without its random number generator and without its number.
fn cpuid(leaf: u32, subleaf: u32) -> [u32; 4] {
    const RDRAND: u32 = 1 << 30;
    const RDSEED: u32 = 1 << 18;
    // In a virtual machine, the instruction takes microseconds.
    static KNOWN: Mutex<Map<(u32, u32), [u32; 4]>> = Mutex::new(Map::new());
    let mut known = KNOWN.lock().expect("nothing panics with the lock");
    *known.entry((leaf, subleaf)).or_insert_with(|| {
        set_traps(false);
        let real = __cpuid_count(leaf, subleaf);
        set_traps(true);
        let [eax, ebx, ecx, edx] = [real.eax, real.ebx, real.ecx, real.edx];
        match (leaf, subleaf) {
            (1, _) => [eax, ebx & 0x00ff_ffff, ecx & !RDRAND, edx],
            (7, 0) => [eax, ebx & !RDSEED, ecx, edx],
            (0xb | 0x1f | 0x8000_0026, _) => [eax, ebx, ecx, 0],
            (0x8000_001e, _) => [0, ebx & !0xff, ecx & !0xff, edx],
            _ => [eax, ebx, ecx, edx],
        }
    })
}
