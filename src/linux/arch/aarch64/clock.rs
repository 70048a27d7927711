//! The code in the page with the clocks. The symbols of the vDSO point there: its functions can be too short for a jump.

use crate::arch::page::offset_of;
use crate::arch::vdso::{Patches, SYMBOLS};
use std::arch::global_asm;

/// The address of the page in a program. Kernels have 39 to 48 bits of addresses, and only the first 4 GiB are open to mappings in
/// ThreadSanitizer's layouts for all of them.
pub(crate) const ADDRESS: u64 = 0xffff_0000;

global_asm!(
    ".pushsection .rodata
    .balign 8
    .globl netsplit_page
    .hidden netsplit_page
    .globl netsplit_clock_gettime
    .hidden netsplit_clock_gettime
    .globl netsplit_gettimeofday
    .hidden netsplit_gettimeofday
    .globl netsplit_clock_getres
    .hidden netsplit_clock_getres
    .globl netsplit_getrandom
    .hidden netsplit_getrandom
    .globl netsplit_end
    .hidden netsplit_end
    netsplit_page:
    1:  .quad 0, 0, 0
    netsplit_clock_gettime:
        orr w9, w0, 1
        cmp w0, 7
        ccmp w9, 3, 4, ls
        b.ne 2f
        mov x8, 113 // CPU clocks and rare ones make the syscall.
        svc 0
        ret
    2:  mov w12, w0
        adr x9, 1b
        ldr x10, [x9, 16]
        subs x10, x10, 1
        str x10, [x9, 16]
        b.ne 3f
        mov x8, 124
        svc 0
    3:  mov x13, x1
        mov x14, 1
    // Reads the clock w12, and stores at x13 its seconds, and its nanoseconds divided by x14.
    4:  ldxr x10, [x9]
        add x10, x10, 50
        stxr w11, x10, [x9]
        cbnz w11, 4b
        cmp w12, 0
        ccmp w12, 5, 4, ne
        b.ne 5f
        ldr x11, [x9, 8]
        add x10, x10, x11
    5:  mov x9, 0xca00
        movk x9, 0x3b9a, lsl 16 // A billion.
        udiv x11, x10, x9
        msub x10, x11, x9, x10
        udiv x10, x10, x14
        stp x11, x10, [x13]
    6:  mov x0, 0
        ret
    netsplit_gettimeofday:
        cbz x0, 6b
        adr x9, 1b
        mov w12, 0
        mov x13, x0
        mov x14, 1000
        b 4b
    netsplit_clock_getres:
        mov x8, 114
        svc 0
        ret
    netsplit_getrandom: // The C library makes a syscall instead.
        mov x0, -38
        ret
    netsplit_end:
    .popsection"
);

unsafe extern "C" {
    static netsplit_clock_gettime: u8;
    static netsplit_gettimeofday: u8;
    static netsplit_clock_getres: u8;
    static netsplit_getrandom: u8;
}

pub(crate) fn vdso_patches(vdso: u64) -> Patches {
    let mut patches = Patches { bytes: Vec::new(), syscall: 0 };
    for symbol in SYMBOLS.iter() {
        let target = match symbol.name.strip_prefix("__kernel_") {
            Some("clock_gettime") => &raw const netsplit_clock_gettime,
            Some("clock_getres") => &raw const netsplit_clock_getres,
            Some("gettimeofday") => &raw const netsplit_gettimeofday,
            Some("getrandom") => &raw const netsplit_getrandom,
            // Unwinders rely on its two instructions, `mov x8, 139; svc 0`.
            Some("rt_sigreturn") => {
                patches.syscall = symbol.value + 4;
                continue;
            }
            _ => continue,
        };
        let value = (ADDRESS + offset_of(target)).wrapping_sub(vdso);
        patches.bytes.push((symbol.value_at, value.to_le_bytes().into()));
    }
    patches
}
