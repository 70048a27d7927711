//! The only module with `unsafe` code: the calls to the operating system with which a program is started, stopped, read and written.

#![allow(unsafe_code)]

mod clock;
mod counter;
mod files;
mod filter;
mod function;
mod names;
mod processor;
mod start;

pub(crate) use clock::ClockPage;
pub(crate) use counter::forbid_counter;
pub(crate) use files::{make_pipe, make_socket, read_parts, set_modified};
pub(crate) use filter::{ON_FILES, filter, filter_for};
pub(crate) use function::variable_for;
pub(crate) use libc::user_regs_struct as Registers;
pub(crate) use names::name_of;
pub(crate) use processor::Processor;
pub(crate) use start::{Mount, Start};
use std::ffi::c_void;
use std::io;
use std::mem::offset_of;

/// A thread of a program, by the id that the tracer sees.
pub(crate) type Thread = libc::pid_t;

/// What has happened to a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    /// It has stopped, because of a signal or an event of `ptrace`.
    Stopped { signal: i32, event: i32 },
    /// It has ended, with this status as `wait` returns it.
    Ended(i32),
}

fn request(request: libc::c_uint, thread: Thread, address: u64, data: u64) -> io::Result<()> {
    // SAFETY: the requests of this module pass no address, or that of a value which lives until the call returns.
    match unsafe { libc::ptrace(request, thread, address, data) } {
        -1 => Err(io::Error::last_os_error()),
        _ => Ok(()),
    }
}

/// Chooses the events that stop a thread, and those that it creates.
pub(crate) fn set_options(thread: Thread, options: i32) {
    let _ = request(libc::PTRACE_SETOPTIONS, thread, 0, options as u64);
}

/// Lets a stopped thread go on until its next stop, with a signal unless that is 0.
pub(crate) fn resume(thread: Thread, signal: i32) {
    let _ = request(libc::PTRACE_CONT, thread, 0, signal as u64);
}

/// Lets a stopped thread go on until the end of its system call.
pub(crate) fn resume_to_end_of_call(thread: Thread) {
    let _ = request(libc::PTRACE_SYSCALL, thread, 0, 0);
}

fn step(thread: Thread) {
    let _ = request(libc::PTRACE_SINGLESTEP, thread, 0, 0);
    wait(thread);
}

/// Waits for a thread, or for any if `thread` is -1. Returns `None` if there is none.
pub(crate) fn wait(thread: Thread) -> Option<(Thread, Status)> {
    let mut status = 0;
    loop {
        // SAFETY: `status` lives until the call returns.
        match unsafe { libc::waitpid(thread, &mut status, libc::__WALL | libc::__WNOTHREAD) } {
            -1 if io::Error::last_os_error().raw_os_error() == Some(libc::EINTR) => {}
            -1 => return None,
            who if libc::WIFSTOPPED(status) => {
                let (signal, event) = (libc::WSTOPSIG(status), status >> 16);
                return Some((who, Status::Stopped { signal, event }));
            }
            who => return Some((who, Status::Ended(status))),
        }
    }
}

/// Returns the registers of a stopped thread; zeros if it was killed meanwhile.
pub(crate) fn registers(thread: Thread) -> Registers {
    // SAFETY: the registers are numbers, for which zero is a value.
    let mut registers = unsafe { std::mem::zeroed::<Registers>() };
    let _ = request(libc::PTRACE_GETREGS, thread, 0, &raw mut registers as u64);
    registers
}

pub(crate) fn set_registers(thread: Thread, registers: &Registers) {
    let _ = request(libc::PTRACE_SETREGS, thread, 0, std::ptr::from_ref(registers) as u64);
}

/// Lets the system call at which a thread has stopped return `result`, without making it.
pub(crate) fn skip_call(thread: Thread, result: i64) {
    let _ = request(libc::PTRACE_POKEUSER, thread, offset_of!(Registers, orig_rax) as u64, u64::MAX);
    let _ = request(libc::PTRACE_POKEUSER, thread, offset_of!(Registers, rax) as u64, result as u64);
}

/// Returns the thread or process that an event of `ptrace` is about.
pub(crate) fn event_message(thread: Thread) -> Thread {
    let mut message: u64 = 0;
    let _ = request(libc::PTRACE_GETEVENTMSG, thread, 0, &raw mut message as u64);
    message as Thread
}

/// Reads the memory of a program. What cannot be read stays as it is.
pub(crate) fn read(thread: Thread, at: u64, to: &mut [u8]) -> bool {
    let local = libc::iovec { iov_base: to.as_mut_ptr().cast(), iov_len: to.len() };
    let remote = libc::iovec { iov_base: at as *mut c_void, iov_len: to.len() };
    // SAFETY: `local` describes `to`, and the kernel checks `remote`.
    let read = unsafe { libc::process_vm_readv(thread, &local, 1, &remote, 1, 0) };
    read == to.len() as isize
}

/// Writes the memory of a program.
pub(crate) fn write(thread: Thread, at: u64, from: &[u8]) -> bool {
    let local = libc::iovec { iov_base: from.as_ptr().cast_mut().cast(), iov_len: from.len() };
    let remote = libc::iovec { iov_base: at as *mut c_void, iov_len: from.len() };
    // SAFETY: `local` describes `from`, which is only read, and the kernel checks `remote`.
    let written = unsafe { libc::process_vm_writev(thread, &local, 1, &remote, 1, 0) };
    written == from.len() as isize
}

/// Sends a signal to a thread.
pub(crate) fn signal(thread: Thread, signal: i32) {
    // SAFETY: the call takes numbers only.
    unsafe { libc::syscall(libc::SYS_tkill, thread, signal) };
}

/// Sends a signal to a process.
pub(crate) fn signal_process(process: Thread, signal: i32) {
    // SAFETY: the call takes numbers only.
    unsafe { libc::kill(process, signal) };
}
