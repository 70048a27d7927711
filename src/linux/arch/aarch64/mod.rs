//! ARM64.

pub(super) mod clock;
pub(crate) mod cpu;
pub(crate) mod debug;
pub(crate) mod numbers;
mod registers;

pub(crate) use registers::Registers;

/// `AUDIT_ARCH_AARCH64`, which seccomp reports.
pub(crate) const AUDIT_ARCH: u32 = 0xc000_00b7;
pub(crate) const ELF_MACHINE: u16 = libc::EM_AARCH64;
/// The content of `/proc/cpuinfo`. The implementer 0 is reserved for software.
pub(crate) const CPUINFO: &str = "processor\t: 0\nBogoMIPS\t: 2000.00\nFeatures\t: fp asimd\nCPU implementer\t: 0x00\n\
    CPU architecture: 8\nCPU variant\t: 0x0\nCPU part\t: 0x000\nCPU revision\t: 0\n\n";
