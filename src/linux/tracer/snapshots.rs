//! Takes snapshots of processes: of all on request, and of each one that is about to die.

use super::{Tracer, core_file};
use crate::Snapshot;
use crate::arch::Registers;
use crate::kernel::process::Wait;
use crate::kernel::{INIT, Kernel, Tid};
use crate::sys::fs::{inheritable, memory_file};
use crate::sys::ptrace::{RealThread, signal_bit};
use crate::tracees::handle;
use std::fs::{self, File};
use std::io;

/// The signals that write a core file by default.
const FATAL: [(i32, &str); 8] = [
    (libc::SIGQUIT, "SIGQUIT"),
    (libc::SIGILL, "SIGILL"),
    (libc::SIGTRAP, "SIGTRAP"),
    (libc::SIGABRT, "SIGABRT"),
    (libc::SIGBUS, "SIGBUS"),
    (libc::SIGFPE, "SIGFPE"),
    (libc::SIGSEGV, "SIGSEGV"),
    (libc::SIGSYS, "SIGSYS"),
];

impl Tracer {
    pub(super) fn snapshot_all(&self, kernel: &Kernel) -> io::Result<Vec<Snapshot>> {
        let firsts = kernel.processes.keys().filter_map(|pid| living(kernel, *pid).next());
        firsts.map(|tid| self.snapshot(kernel, tid, 0, String::new())).collect()
    }

    /// Takes a snapshot if the signal that a thread is about to get ends its process.
    pub(super) fn snapshot_at_signal(&self, kernel: &mut Kernel, tid: Tid, real: RealThread, signal: i32) {
        let Some((_, name)) = FATAL.iter().find(|(fatal, _)| *fatal == signal) else { return };
        let (ignored, handled) = real.dispositions();
        if signal_bit(signal) & (ignored | handled) == 0 {
            kernel.snapshots.last = Some(self.snapshot(kernel, tid, signal, format!("dies of {name}")));
            kernel.snapshots.has_died = true;
        }
    }

    /// Takes a snapshot if a syscall reports a panic, before the stack is unwound, or ends the node with an error.
    pub(super) fn snapshot_at_call(&self, kernel: &mut Kernel, tid: Tid, real: RealThread, call: &Registers) {
        let [first, address, length, ..] = call.arguments();
        let is_panic = || {
            let mut text = vec![0_u8; length.min(256) as usize];
            let _ = real.read(address, &mut text);
            // Go, and Rust.
            text.starts_with(b"panic: ") || String::from_utf8_lossy(&text).contains(" panicked at ")
        };
        let cause = match call.number() {
            libc::SYS_write if first == 2 && is_panic() => "panics".to_string(),
            // After a panic, or the death of a child, the exit explains less.
            libc::SYS_exit_group
                if first as u8 != 0 && kernel.thread(tid).pid == INIT && !kernel.snapshots.has_died =>
            {
                format!("exits with status {}", first as u8)
            }
            _ => return,
        };
        kernel.snapshots.last = Some(self.snapshot(kernel, tid, 0, cause));
        kernel.snapshots.has_died = true;
    }

    /// Takes a snapshot of the process of a thread. A debugger shows that thread first.
    fn snapshot(&self, kernel: &Kernel, tid: Tid, signal: i32, cause: String) -> io::Result<Snapshot> {
        let (pid, real) = (kernel.threads[&tid].pid, self.tracees.real(tid)?);
        let others = living(kernel, pid).filter(|other| *other != tid);
        let threads =
            [tid].into_iter().chain(others).flat_map(|tid| Some((tid, self.tracees.real(tid).ok()?)));
        let command = fs::read(real.proc("cmdline"))?;
        let command = String::from_utf8_lossy(&command).replace('\0', " ").trim_end().to_string();
        let core = memory_file()?;
        core_file::write(&core, pid, &threads.collect::<Vec<_>>(), signal)?;
        Ok(Snapshot {
            pid,
            command,
            cause,
            core,
            executable: inheritable(File::open(real.proc("exe"))?)?,
            root: inheritable(handle(&real.proc("root"))?)?,
            mounts: inheritable(File::open(real.proc("ns/mnt"))?)?,
        })
    }
}

fn living(kernel: &Kernel, pid: Tid) -> impl Iterator<Item = Tid> {
    let threads = kernel.threads.iter().filter(move |(_, thread)| thread.pid == pid);
    threads.filter(|(_, thread)| thread.wait != Some(Wait::Exited)).map(|(tid, _)| *tid)
}
