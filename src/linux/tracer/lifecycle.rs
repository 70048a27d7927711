//! Threads and processes that begin, execute programs, and end.

use super::Tracer;
use super::run::{Next, Stop};
use super::stalls::Chance;
use crate::Note;
use crate::arch::{clock, cpu};
use crate::errno::Result;
use crate::kernel::process::Wait;
use crate::kernel::{INIT, Kernel, Object, Pid, Tid};
use crate::sys::field;
use crate::sys::ptrace::{RealThread, Status};
use crate::syscall::CloneRequest;
use crate::tracees::Site;
use std::fs::{File, read_to_string};
use std::io;
use std::os::unix::fs::FileExt;

const DAEMON: &str =
    "a process in the background, which ends with the first one; run daemons in the foreground";

impl Tracer {
    /// A thread has created another one, or a process.
    pub(super) fn cloned(&mut self, kernel: &mut Kernel, tid: Tid, real: RealThread, event: i32) -> Next {
        let (new, parent) = (real.subject_of_event(), kernel.thread(tid).pid);
        self.tracees.wait_for(new);
        let status = read_to_string(new.proc("status")).unwrap_or_default();
        let id = |name| field(&status, name)?.split_whitespace().last()?.parse::<Tid>().ok();
        let (Some(new_tid), Some(pid)) = (id("NSpid"), id("NStgid")) else { return Next::Continue };
        self.tracees.insert(new_tid, new);
        if pid == new_tid {
            kernel.fork(parent, pid);
            self.update_watch(kernel);
        }
        kernel.add_thread(new_tid, pid);
        let mut fd = [0];
        if let Ok(CloneRequest { pidfd: Some(address), .. }) = CloneRequest::read(real, &real.registers())
            && real.read(address, &mut fd).is_ok()
        {
            let pidfd = kernel.create(Object::PidFd(pid), libc::O_RDWR);
            kernel.install(parent, fd[0], pidfd, true);
        }
        if event == libc::PTRACE_EVENT_VFORK && pid == new_tid {
            kernel.process(pid).vfork_parent = Some(tid);
            kernel.block(tid, Wait::Vfork, None);
            return Next::Leave;
        }

        let chance = |is_inside| Chance::Return { is_inside, has_waited: true, error: None };
        self.stalls.count(tid, &real.registers(), chance(true));
        self.stalls.offer(new_tid, chance(false));
        Next::Continue
    }

    fn update_watch(&self, kernel: &Kernel) {
        *self.watch.leaders.lock().expect("nothing panics with the lock") =
            kernel.processes.keys().flat_map(|pid| self.tracees.real(*pid)).collect();
    }

    /// A thread has executed a program. It is now the leader of its process, and its only thread.
    pub(super) fn executed(&mut self, kernel: &mut Kernel, tid: Tid) -> Next {
        let pid = kernel.thread(tid).pid;
        let leader = self.tracees.real(pid).expect("a process has a leader");
        kernel.threads_of(pid).into_iter().for_each(|tid| self.forget(kernel, tid));
        self.tracees.insert(pid, leader);
        kernel.add_thread(pid, pid);
        kernel.exec(pid);
        if let Err(error) = self.prepare_program(kernel, pid) {
            panic!("cannot give a new program the simulated clock: {error}");
        }
        Next::Leave
    }

    /// Replaces the clocks and the random bytes of a program that has just been executed.
    pub(super) fn prepare_program(&mut self, kernel: &mut Kernel, pid: Pid) -> io::Result<()> {
        let real = self.tracees.real(pid)?;
        self.update_watch(kernel);
        kernel.buffers.start(pid, &real.proc("exe"));
        self.stops.insert(pid, Stop::Fresh);
        self.tracees.step(real, 1)?;
        let registers = real.registers();
        let vector = std::fs::read(real.proc("auxv"))?;
        let entry = |key: u64| {
            let mut entries = vector.chunks_exact(16).map(<[u64; 2] as crate::arch::layout::Pod>::from_bytes);
            entries.find(|[found, _]| *found == key).map(|[_, value]| value).ok_or(io::ErrorKind::NotFound)
        };
        real.write(entry(libc::AT_RANDOM)?, &kernel.random.bytes(16))?;
        hide_features(real, registers.stack())?;

        let vdso = entry(libc::AT_SYSINFO_EHDR)?;
        let patches = clock::vdso_patches(vdso);
        let memory = File::options().write(true).open(real.proc("mem"))?;
        patches.bytes.iter().try_for_each(|(offset, bytes)| memory.write_all_at(bytes, vdso + offset))?;
        let mut site =
            Site { registers: registers.after_syscall_at(vdso + patches.syscall), is_at_exit: true };
        for setting in cpu::AFTER_EXEC {
            if self.tracees.syscall(real, &mut site, setting.call.0, setting.call.1).is_err() {
                setting.warn();
            }
        }
        // The program may have no fd left.
        real.set_limit(libc::RLIMIT_NOFILE, u64::MAX);
        kernel.disk.with_clock(|path| -> Result<()> {
            let name = registers.stack() - 1_024;
            real.write(name, format!("{path}\0").as_bytes())?;
            let mut call = |number, arguments| self.tracees.syscall(real, &mut site, number, arguments);
            let fd =
                call(libc::SYS_openat, [libc::AT_FDCWD as u64, name, libc::O_RDWR as u64, 0, 0, 0])? as u64;
            let protection = (libc::PROT_READ | libc::PROT_WRITE | libc::PROT_EXEC) as u64;
            let flags = (libc::MAP_SHARED | libc::MAP_FIXED) as u64;
            call(libc::SYS_mmap, [clock::ADDRESS, clock::SIZE as u64, protection, flags, fd, 0])?;
            call(libc::SYS_close, [fd, 0, 0, 0, 0, 0]).map(drop)
        })??;
        real.set_limit(libc::RLIMIT_NOFILE, kernel.process(pid).limits[libc::RLIMIT_NOFILE as usize][0]);
        real.set_registers(&registers);
        Ok(())
    }

    /// Lets the leader of a process exit before its other threads. The real kernel reports that only after they have ended.
    pub(super) fn exit_leader(&mut self, kernel: &mut Kernel, tid: Tid, real: RealThread) -> Next {
        real.resume(0);
        let is_alive = || {
            read_to_string(real.proc("status"))
                .is_ok_and(|status| !field(&status, "State").is_some_and(|state| state.starts_with('Z')))
        };
        while is_alive() {
            std::thread::yield_now();
        }
        kernel.block(tid, Wait::Exited, None);
        self.wake_joiners(kernel);
        Next::Leave
    }

    pub(super) fn ended(&mut self, kernel: &mut Kernel, tid: Tid, status: i32) {
        self.reap(kernel, tid, status);
        self.reap_killed(kernel);
        self.wake_joiners(kernel);
    }

    /// Removes a thread that has ended. A leader is the last of its process to be reported.
    fn reap(&mut self, kernel: &mut Kernel, tid: Tid, status: i32) {
        let pid = kernel.thread(tid).pid;
        // The real kernel sends `SIGCHLD`, and the signals that children have asked for with `PR_SET_PDEATHSIG`.
        for process in kernel.processes.values_mut().filter(|process| tid == pid || process.parent == pid) {
            process.may_have_signals = true;
        }
        self.has_new_signals = true;
        if tid != pid {
            self.forget(kernel, tid);
            if kernel.threads_of(pid) == [pid] && kernel.thread(pid).wait == Some(Wait::Exited) {
                self.wait_for_end(kernel, pid);
            }
            return;
        }
        kernel.threads_of(pid).into_iter().for_each(|tid| self.forget(kernel, tid));
        if pid == INIT {
            if status == 0 && !kernel.threads.is_empty() {
                kernel.note(Note::Unsupported(DAEMON.into()));
            }
            return self.end_node(kernel, status);
        }
        kernel.exit(pid, status);
        self.update_watch(kernel);
        for (orphan, process) in kernel.processes.iter_mut().filter(|(_, process)| process.parent == pid) {
            process.parent = self.tracees.parent_of(*orphan).unwrap_or(INIT);
        }
    }

    fn wait_for_end(&mut self, kernel: &mut Kernel, tid: Tid) {
        let Ok(real) = self.tracees.real(tid) else { return };
        loop {
            match self.tracees.wait_for(real) {
                Status::Ended { status, .. } => return self.reap(kernel, tid, status),
                _ => real.resume(0),
            }
        }
    }

    /// Waits for the threads that have got `SIGKILL`. They end by themselves, and must do so before anything else happens.
    pub(super) fn reap_killed(&mut self, kernel: &mut Kernel) {
        let killed = |tracer: &Tracer, kernel: &Kernel| {
            let mut alive = kernel.threads.iter().filter(|(_, thread)| thread.wait != Some(Wait::Exited));
            alive
                .find(|(tid, _)| tracer.tracees.real(**tid).is_ok_and(RealThread::is_killed))
                .map(|(tid, _)| *tid)
        };
        while let Some(tid) = killed(self, kernel) {
            self.wait_for_end(kernel, tid);
        }
    }

    /// Wakes the waiters of futexes that the real kernel has changed for a thread that has ended.
    fn wake_joiners(&self, kernel: &mut Kernel) {
        let has_changed = |tid: Tid, wait: &Option<Wait>| {
            let (Some(Wait::Futex { address, expected, is_shared: true, .. }), Ok(real)) =
                (wait, self.tracees.real(tid))
            else {
                return false;
            };
            let mut word = [*expected];
            real.read(*address, &mut word).is_ok() && word != [*expected]
        };
        let woken = kernel.threads.iter().filter(|(tid, thread)| has_changed(**tid, &thread.wait));
        for tid in woken.map(|(tid, _)| *tid).collect::<Vec<_>>() {
            kernel.thread(tid).is_woken = true;
            kernel.wake(tid);
        }
    }

    fn forget(&mut self, kernel: &mut Kernel, tid: Tid) {
        if let Some(Stop::Call(call)) = self.stops.remove(&tid) {
            call.1.held.into_iter().for_each(|file| kernel.release(file));
        }
        self.spins.remove(&tid);
        self.busy.end(kernel, tid);
        self.tracees.remove(tid);
        kernel.remove_thread(tid);
    }

    pub(super) fn end_node(&mut self, kernel: &mut Kernel, status: i32) {
        kernel.turn.exit_status = Some(status);
        self.kill_all(kernel);
    }

    pub(super) fn kill_all(&mut self, kernel: &mut Kernel) {
        self.tracees.kill_all();
        for tid in kernel.threads.keys().copied().collect::<Vec<_>>() {
            self.forget(kernel, tid);
        }
        for pid in kernel.processes.keys().copied().collect::<Vec<_>>() {
            kernel.exit(pid, 128 + libc::SIGKILL);
        }
        kernel.signals.clear();
        self.update_watch(kernel);
    }
}

/// Removes features of the CPU from the auxiliary vector on the stack of a new program.
fn hide_features(real: RealThread, stack: u64) -> Result<()> {
    let word = |address: u64| {
        let mut word = [0_u64];
        real.read(address, &mut word).map(|()| word[0])
    };
    for (key, bits) in cpu::HIDDEN_FEATURES {
        // The count of arguments comes first. Then come the arguments and the environment, which both end with a zero.
        let mut at = stack + 8 * (word(stack)? + 2);
        while word(at)? != 0 {
            at += 8;
        }
        at += 8;
        while ![key, libc::AT_NULL].contains(&word(at)?) {
            at += 16;
        }
        real.write(at + 8, &[word(at + 8)? & !bits])?;
    }
    Ok(())
}
