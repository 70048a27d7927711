//! The real threads behind the node's ids, and how to make them execute syscalls.

use crate::arch::Registers;
use crate::errno::{EBADF, ESRCH, Errno, Result};
use crate::kernel::{Fd, INIT, Pid, Tid};
use crate::sys::fs::{stat, stat_at};
use crate::sys::ptrace::{RealThread, Status, duplicate_fd, wait};
use netsplit::process::sorted::Map;
use std::fs::File;
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

/// Dropping this kills and reaps all processes.
pub(crate) struct Tracees {
    threads: Map<Tid, RealThread>,
    /// Statuses that were reported while the tracer waited for another thread.
    early: Map<RealThread, Status>,
    pidfds: Map<Pid, File>,
    /// The working directories that are known.
    directories: Map<Pid, File>,
    /// The node's `/`, with its mounts.
    pub(crate) root: File,
    pub(crate) proc_device: u64,
}

/// The place of a thread that has stopped in a syscall.
pub(crate) struct Site {
    /// As they were at the entry.
    pub(crate) registers: Registers,
    /// The real kernel has run or skipped a syscall since.
    pub(crate) is_at_exit: bool,
}

/// Opens a file with `O_PATH`.
pub(crate) fn handle(path: &Path) -> Result<File> {
    Ok(File::options().read(true).custom_flags(libc::O_PATH).open(path)?)
}

impl RealThread {
    /// Returns the path of one of its files in the simulator's `/proc`.
    pub(crate) fn proc(self, name: &str) -> PathBuf {
        format!("/proc/{}/{name}", self.0).into()
    }
}

impl Tracees {
    pub(crate) fn new(first: RealThread) -> io::Result<Tracees> {
        let root = handle(&first.proc("root")).inspect_err(|_| kill(first))?;
        let (threads, early) = (Map::from([(INIT, first)]), Map::new());
        let mut tracees =
            Tracees { threads, early, pidfds: Map::new(), directories: Map::new(), root, proc_device: 0 };
        tracees.proc_device =
            stat_at(&tracees.root, Path::new("proc")).or_else(|_| stat(&tracees.root))?.st_dev;
        Ok(tracees)
    }

    pub(crate) fn real(&self, tid: Tid) -> Result<RealThread> {
        self.threads.get(&tid).copied().ok_or(ESRCH)
    }

    /// Asks the real kernel for the parent of a process.
    pub(crate) fn parent_of(&self, pid: Pid) -> Option<Pid> {
        let status = std::fs::read_to_string(self.real(pid).ok()?.proc("status")).ok()?;
        let parent = RealThread(crate::sys::field(&status, "PPid")?.parse().ok()?);
        self.threads.iter().find(|(_, real)| **real == parent).map(|(tid, _)| *tid)
    }

    pub(crate) fn insert(&mut self, tid: Tid, real: RealThread) {
        self.threads.insert(tid, real);
    }

    pub(crate) fn remove(&mut self, tid: Tid) {
        if let Some(real) = self.threads.remove(&tid) {
            self.early.remove(&real);
        }
        self.pidfds.remove(&tid);
        self.directories.remove(&tid);
    }

    pub(crate) fn kill_all(&mut self) {
        // All others end with the first process of the namespace.
        if let Some(first) = self.threads.get(&INIT).filter(|first| !self.has_ended(**first)) {
            kill(*first);
        }
        self.threads.keys().copied().collect::<Vec<_>>().into_iter().for_each(|tid| self.remove(tid));
    }

    fn has_ended(&self, real: RealThread) -> bool {
        matches!(self.early.get(&real), Some(Status::Ended { .. }))
    }

    /// Waits until a thread stops or ends. Others can only begin or end meanwhile.
    pub(crate) fn wait_for(&mut self, real: RealThread) -> Status {
        if let Some(status) = self.early.remove(&real) {
            return status;
        }
        loop {
            match wait(None) {
                None => return Status::Ended { status: 128 + libc::SIGKILL, by_signal: true },
                Some((who, status)) if who == real => return status,
                // A thread that executes a program takes the id of its leader.
                Some((who, status @ Status::Event(libc::PTRACE_EVENT_EXEC)))
                    if who.subject_of_event() == real =>
                {
                    return status;
                }
                Some((who, status)) => drop(self.early.insert(who, status)),
            }
        }
    }

    /// Resumes a thread until it has entered or left syscalls `count` times.
    pub(crate) fn step(&mut self, real: RealThread, mut count: u32) -> Result<()> {
        while count > 0 {
            real.resume_to_syscall();
            match self.wait_for(real) {
                Status::Syscall => count -= 1,
                status @ Status::Ended { .. } => {
                    self.early.insert(real, status);
                    return Err(ESRCH);
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Makes a stopped thread execute a syscall that does not block.
    pub(crate) fn syscall(
        &mut self,
        real: RealThread,
        site: &mut Site,
        number: i64,
        arguments: [u64; 6],
    ) -> Result<i64> {
        let registers = site.registers.with_call(number, arguments);
        if std::mem::replace(&mut site.is_at_exit, true) {
            // The thread passes through user mode, where it would take its signals.
            let blocked = real.blocked_signals();
            real.block_signals(!0);
            real.set_registers(&registers.rewound());
            self.step(real, 2)?;
            real.block_signals(blocked);
        } else {
            if (number, arguments) != (site.registers.number(), site.registers.arguments()) {
                real.set_registers(&registers);
            }
            self.step(real, 1)?;
        }
        Errno::decode(real.registers().result())
    }

    /// Returns a duplicate of a thread's fd, which shares its offset and flags.
    pub(crate) fn duplicate(&mut self, pid: Pid, tid: Tid, fd: Fd) -> Result<File> {
        if !self.pidfds.contains_key(&pid) {
            self.pidfds.insert(pid, self.real(pid)?.pidfd(true)?);
        }
        duplicate_fd(&self.pidfds[&pid], fd).or_else(|error| match self.real(tid)?.pidfd(false) {
            // The leader may have exited.
            Ok(pidfd) if tid != pid => duplicate_fd(&pidfd, fd),
            _ => Err(if error == ESRCH { EBADF } else { error }),
        })
    }

    /// Opens the working directory of a process, unless it is known. [`Tracees::directory`] returns it.
    pub(crate) fn find_directory(&mut self, pid: Pid, tid: Tid) -> Result<()> {
        if !self.directories.contains_key(&pid) {
            self.directories.insert(pid, handle(&self.real(tid)?.proc("cwd"))?);
        }
        Ok(())
    }

    pub(crate) fn directory(&self, pid: Pid) -> &File {
        &self.directories[&pid]
    }

    pub(crate) fn forget_directories(&mut self) {
        self.directories.clear();
    }
}

impl Drop for Tracees {
    fn drop(&mut self) {
        self.kill_all();
    }
}

fn kill(first: RealThread) {
    first.signal_process(libc::SIGKILL);
    while let Some((who, _)) = wait(None) {
        who.resume(0);
    }
}
