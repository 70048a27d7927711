//! x86-64.

pub(super) mod clock;
pub(crate) mod cpu;
pub(crate) mod debug;
mod registers;

/// The numbers of syscalls.
pub(crate) use libc as numbers;
pub(crate) use registers::Registers;

/// `AUDIT_ARCH_X86_64`, which seccomp reports.
pub(crate) const AUDIT_ARCH: u32 = 0xc000_003e;
pub(crate) const ELF_MACHINE: u16 = libc::EM_X86_64;
/// The content of `/proc/cpuinfo`.
pub(crate) const CPUINFO: &str = "processor\t: 0\nvendor_id\t: GenuineIntel\nmodel name\t: netsplit\ncpu MHz\t\t: 2000.000\ncache size\t: 1024 KB\ncpu cores\t: 1\nflags\t\t: fpu sse sse2\n\n";
