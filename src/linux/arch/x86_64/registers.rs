//! The registers of a thread, and their roles in a syscall.

use super::clock::SYSCALL;
use libc::pid_t;
use std::mem::offset_of;

/// As the number of a syscall, this makes the kernel skip it.
const NO_SYSCALL: u64 = u64::MAX;

/// The registers of a stopped thread.
#[derive(Clone, Copy)]
pub(crate) struct Registers(pub(super) libc::user_regs_struct);

/// Requests fail only if the thread was killed.
impl Registers {
    pub(crate) fn read(thread: pid_t) -> Registers {
        // SAFETY: the registers are numbers, for which zero is a value, and live until the call returns.
        unsafe {
            let mut registers = std::mem::zeroed();
            libc::ptrace(libc::PTRACE_GETREGS, thread, 0, &raw mut registers);
            Registers(registers)
        }
    }

    /// Returns the floating-point registers, as in a core file.
    pub(crate) fn read_floats(thread: pid_t) -> [u8; 512] {
        let mut floats = [0; size_of::<libc::user_fpregs_struct>()];
        // SAFETY: the array has the right size, and lives until the call returns.
        unsafe { libc::ptrace(libc::PTRACE_GETFPREGS, thread, 0, &raw mut floats) };
        floats
    }

    pub(crate) fn write(&self, thread: pid_t) {
        // SAFETY: the registers live until the call returns.
        unsafe { libc::ptrace(libc::PTRACE_SETREGS, thread, 0, &raw const self.0) };
    }

    /// Skips the syscall that a thread is entering. Two pokes are faster than `PTRACE_SETREGS`.
    pub(crate) fn skip(thread: pid_t, result: i64) {
        // SAFETY: the calls take numbers only.
        unsafe {
            libc::ptrace(
                libc::PTRACE_POKEUSER,
                thread,
                offset_of!(libc::user_regs_struct, orig_rax),
                NO_SYSCALL,
            );
            libc::ptrace(libc::PTRACE_POKEUSER, thread, offset_of!(libc::user_regs_struct, rax), result);
        }
    }
}

impl Registers {
    /// Whether a restarted syscall gets its first argument from the last one that the thread has executed, and not from its registers.
    pub(crate) const RESTORES_FIRST_ARGUMENT: bool = false;
    /// The indices in `words` of Go's current goroutine, the stack pointer and the instruction pointer.
    pub(crate) const GO: [usize; 3] = [libc::R14 as usize, libc::RSP as usize, libc::RIP as usize];

    /// Returns the registers as in a core file.
    pub(crate) fn words(&self) -> [u64; 27] {
        // SAFETY: the struct consists of so many words.
        unsafe { std::mem::transmute(self.0) }
    }

    pub(crate) fn number(&self) -> i64 {
        self.0.orig_rax as i64
    }

    pub(crate) fn arguments(&self) -> [u64; 6] {
        let libc::user_regs_struct { rdi, rsi, rdx, r10, r8, r9, .. } = self.0;
        [rdi, rsi, rdx, r10, r8, r9]
    }

    pub(crate) fn result(&self) -> i64 {
        self.0.rax as i64
    }

    pub(crate) fn stack(&self) -> u64 {
        self.0.rsp
    }

    pub(crate) fn instruction(&self) -> u64 {
        self.0.rip
    }

    /// Returns the registers for another syscall, at the entry of this one.
    pub(crate) fn with_call(self, number: i64, [rdi, rsi, rdx, r10, r8, r9]: [u64; 6]) -> Registers {
        Registers(libc::user_regs_struct { orig_rax: number as u64, rdi, rsi, rdx, r10, r8, r9, ..self.0 })
    }

    /// Returns the registers with which this syscall returns `result`, at its exit.
    pub(crate) fn with_result(self, result: i64) -> Registers {
        Registers(libc::user_regs_struct { rax: result as u64, ..self.0 })
    }

    /// Returns the registers with which a thread makes this syscall again, at its exit.
    pub(crate) fn rewound(self) -> Registers {
        let (rip, rax) = (self.0.rip - SYSCALL.len() as u64, self.0.orig_rax);
        Registers(libc::user_regs_struct { rip, rax, orig_rax: NO_SYSCALL, ..self.0 })
    }

    /// Returns the registers of a thread that has just executed the syscall instruction at `address`.
    pub(crate) fn after_syscall_at(self, address: u64) -> Registers {
        Registers(libc::user_regs_struct { rip: address + SYSCALL.len() as u64, ..self.0 })
    }
}
