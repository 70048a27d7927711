//! The registers of a thread, and their roles in a syscall.
//!
//! `x0` is both the first argument and the result. A program passes the number in `x8`, but the kernel works with a copy of its own.
//! At the entry and the exit of a syscall, `x7` reads as 0 or 1, and the kernel ignores a new value.

use libc::{c_int, c_uint, pid_t, user_regs_struct};

/// The register set with the kernel's copy of the number.
const NT_ARM_SYSTEM_CALL: c_int = 0x404;
/// As the number of a syscall, this makes the kernel skip it.
const NO_SYSCALL: i32 = -1;
/// The length of an instruction.
const LENGTH: u64 = 4;

/// The registers of a stopped thread.
#[derive(Clone, Copy)]
pub(crate) struct Registers {
    pub(super) general: user_regs_struct,
    number: i32,
}

/// Reads or writes the start of a register set, and returns `value` as it is afterwards.
///
/// # Safety
/// Every bit pattern must be a value of `T`.
unsafe fn transfer<T>(request: c_uint, thread: pid_t, set: c_int, mut value: T) -> T {
    let mut buffer = libc::iovec { iov_base: (&raw mut value).cast(), iov_len: size_of::<T>() };
    // SAFETY: `buffer` describes `value`, and both live until the call returns.
    unsafe { libc::ptrace(request, thread, set as usize, &raw mut buffer) };
    value
}

/// Requests fail only if the thread was killed.
impl Registers {
    pub(crate) fn read(thread: pid_t) -> Registers {
        // SAFETY: the registers are numbers.
        unsafe {
            Registers {
                general: transfer(libc::PTRACE_GETREGSET, thread, libc::NT_PRSTATUS, std::mem::zeroed()),
                number: transfer(libc::PTRACE_GETREGSET, thread, NT_ARM_SYSTEM_CALL, 0),
            }
        }
    }

    /// Returns the floating-point registers, as in a core file.
    pub(crate) fn read_floats(thread: pid_t) -> [u8; 528] {
        // SAFETY: the array is numbers.
        unsafe { transfer(libc::PTRACE_GETREGSET, thread, libc::NT_PRFPREG, [0; 528]) }
    }

    pub(crate) fn write(&self, thread: pid_t) {
        // SAFETY: the registers are numbers.
        unsafe {
            transfer(libc::PTRACE_SETREGSET, thread, libc::NT_PRSTATUS, self.general);
            transfer(libc::PTRACE_SETREGSET, thread, NT_ARM_SYSTEM_CALL, self.number);
        }
    }

    /// Skips the syscall that a thread is entering.
    pub(crate) fn skip(thread: pid_t, result: i64) {
        // SAFETY: the values are numbers.
        unsafe {
            transfer(libc::PTRACE_SETREGSET, thread, NT_ARM_SYSTEM_CALL, NO_SYSCALL);
            transfer(libc::PTRACE_SETREGSET, thread, libc::NT_PRSTATUS, result);
        }
    }
}

impl Registers {
    /// Whether a restarted syscall gets its first argument from the last one that the thread has executed, and not from its registers.
    pub(crate) const RESTORES_FIRST_ARGUMENT: bool = true;
    /// The indices in `words` of Go's current goroutine, the stack pointer and the instruction pointer.
    pub(crate) const GO: [usize; 3] = [28, 31, 32];

    /// Returns the registers as in a core file.
    pub(crate) fn words(&self) -> [u64; 34] {
        // SAFETY: the struct consists of so many words.
        unsafe { std::mem::transmute(self.general) }
    }

    pub(crate) fn number(&self) -> i64 {
        self.number.into()
    }

    pub(crate) fn arguments(&self) -> [u64; 6] {
        std::array::from_fn(|index| self.general.regs[index])
    }

    pub(crate) fn result(&self) -> i64 {
        self.general.regs[0] as i64
    }

    pub(crate) fn stack(&self) -> u64 {
        self.general.sp
    }

    pub(crate) fn instruction(&self) -> u64 {
        self.general.pc
    }

    /// Returns the registers for another syscall, at the entry of this one.
    pub(crate) fn with_call(mut self, number: i64, arguments: [u64; 6]) -> Registers {
        self.general.regs[..6].copy_from_slice(&arguments);
        Registers { number: number as i32, ..self }
    }

    /// Returns the registers with which this syscall returns `result`, at its exit.
    pub(crate) fn with_result(mut self, result: i64) -> Registers {
        self.general.regs[0] = result as u64;
        self
    }

    /// Returns the registers with which a thread makes this syscall again, at its exit.
    pub(crate) fn rewound(mut self) -> Registers {
        (self.general.pc, self.general.regs[8]) = (self.general.pc - LENGTH, self.number as u64);
        Registers { number: NO_SYSCALL, ..self }
    }

    /// Returns the registers of a thread that has just executed the syscall instruction at `address`.
    pub(crate) fn after_syscall_at(mut self, address: u64) -> Registers {
        self.general.pc = address + LENGTH;
        self
    }
}
