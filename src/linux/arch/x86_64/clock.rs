//! The code in the page with the clocks. The functions of the vDSO jump there.

use crate::arch::page::offset_of;
use crate::arch::vdso::{Patches, SYMBOLS};
use std::arch::global_asm;

/// The address of the page in a program: just below a position-independent executable. ThreadSanitizer refuses to start with a mapping
/// outside a few ranges, and the other sanitizers reserve most of the rest.
pub(crate) const ADDRESS: u64 = 0x5555_0000_0000;
pub(super) const SYSCALL: [u8; 2] = [0x0f, 0x05];

global_asm!(
    ".pushsection .rodata
    .globl netsplit_page
    .hidden netsplit_page
    .globl netsplit_clock_gettime
    .hidden netsplit_clock_gettime
    .globl netsplit_gettimeofday
    .hidden netsplit_gettimeofday
    .globl netsplit_time
    .hidden netsplit_time
    .globl netsplit_getcpu
    .hidden netsplit_getcpu
    .globl netsplit_clock_getres
    .hidden netsplit_clock_getres
    .globl netsplit_getrandom
    .hidden netsplit_getrandom
    .globl netsplit_end
    .hidden netsplit_end
    netsplit_page: .quad 0, 0, 0
    netsplit_clock_gettime:
        cmp edi, 7
        ja 5f
        mov eax, edi
        or eax, 1
        cmp eax, 3
        jne 6f
    5:  mov eax, 228 // CPU clocks and rare ones make the syscall.
        syscall
        ret
    6:  movabs rdx, {address}
        dec qword ptr [rdx + 16]
        jnz 4f
        mov eax, 24
        syscall
    4:
        mov eax, 50
        lock xadd [rdx], rax
        add rax, 50
        test edi, edi
        je 2f
        cmp edi, 5
        jne 3f
    2:  add rax, [rdx + 8]
    3:  xor edx, edx
        mov ecx, 1000000000
        div rcx
        mov [rsi + 8], rdx
        mov [rsi], rax
        xor eax, eax
        ret
    netsplit_gettimeofday:
        test rdi, rdi
        je 2f
        movabs rdx, {address}
        mov eax, 50
        lock xadd [rdx], rax
        add rax, 50
        add rax, [rdx + 8]
        xor edx, edx
        mov ecx, 1000000000
        div rcx
        mov [rdi], rax
        mov rax, rdx
        xor edx, edx
        mov ecx, 1000
        div rcx
        mov [rdi + 8], rax
    2:  xor eax, eax
        ret
    netsplit_time:
        movabs rdx, {address}
        mov rax, [rdx]
        add rax, [rdx + 8]
        xor edx, edx
        mov ecx, 1000000000
        div rcx
        test rdi, rdi
        je 2f
        mov [rdi], rax
    2:  ret
    netsplit_getcpu:
        test rdi, rdi
        je 2f
        mov dword ptr [rdi], 0
    2:  test rsi, rsi
        je 3f
        mov dword ptr [rsi], 0
    3:  xor eax, eax
        ret
    netsplit_clock_getres:
        mov eax, 229
        syscall
        ret
    netsplit_getrandom: // The C library makes a syscall instead.
        mov rax, -38
        ret
    netsplit_end:
    .popsection",
    address = const ADDRESS,
);

unsafe extern "C" {
    static netsplit_clock_gettime: u8;
    static netsplit_gettimeofday: u8;
    static netsplit_time: u8;
    static netsplit_getcpu: u8;
    static netsplit_clock_getres: u8;
    static netsplit_getrandom: u8;
}

pub(crate) fn vdso_patches(_vdso: u64) -> Patches {
    let mut bytes = Vec::new();
    for symbol in SYMBOLS.iter() {
        let target = match symbol.name.strip_prefix("__vdso_") {
            Some("clock_gettime") => &raw const netsplit_clock_gettime,
            Some("clock_getres") => &raw const netsplit_clock_getres,
            Some("gettimeofday") => &raw const netsplit_gettimeofday,
            Some("time") => &raw const netsplit_time,
            Some("getcpu") => &raw const netsplit_getcpu,
            Some("getrandom") => &raw const netsplit_getrandom,
            _ => continue,
        };
        // movabs rax, target; jmp rax; syscall
        let target = (ADDRESS + offset_of(target)).to_le_bytes();
        bytes.push((symbol.value, [&[0x48, 0xb8][..], &target, &[0xff, 0xe0], &SYSCALL].concat()));
    }
    let syscall = bytes.first().map_or(0, |(offset, code)| offset + (code.len() - SYSCALL.len()) as u64);
    Patches { bytes, syscall }
}
