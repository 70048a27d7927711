//! Signals. The real kernel queues and delivers them; the tracer decides which blocked thread they interrupt, and simulates job control.

use super::Tracer;
use super::run::{Next, Stop};
use crate::arch::layout::{Pod, Siginfo};
use crate::kernel::process::Wait;
use crate::kernel::{INIT, Kernel, Pid, Signal, Tid};
use crate::sys::field;
use crate::sys::ptrace::{RealThread, signal_bit};
use std::cell::LazyCell;

/// The signals that do nothing by default.
const HARMLESS: u64 = signal_bit(libc::SIGCHLD)
    | signal_bit(libc::SIGURG)
    | signal_bit(libc::SIGWINCH)
    | signal_bit(libc::SIGCONT);
/// The signals that stop a process by default.
const STOPPING: u64 = signal_bit(libc::SIGSTOP)
    | signal_bit(libc::SIGTSTP)
    | signal_bit(libc::SIGTTIN)
    | signal_bit(libc::SIGTTOU);

impl RealThread {
    /// Returns the sets of signals that have no effect on its process, and of those that have a handler.
    pub(super) fn dispositions(self) -> (u64, u64) {
        let status = std::fs::read_to_string(self.proc("status")).unwrap_or_default();
        let set = |name| field(&status, name).and_then(|set| u64::from_str_radix(set, 16).ok()).unwrap_or(0);
        (set("SigIgn") | HARMLESS & !set("SigCgt"), set("SigCgt"))
    }
}

impl Tracer {
    /// Sends the signals that the kernel has generated, and interrupts the threads for which there are any.
    pub(super) fn route_signals(&mut self, kernel: &mut Kernel) {
        while std::mem::take(&mut self.has_new_signals) || !kernel.signals.is_empty() {
            std::mem::take(&mut kernel.signals).into_iter().for_each(|signal| self.send(kernel, signal));
            let signalled = kernel.processes.iter().filter(|(_, process)| process.may_have_signals);
            for pid in signalled.map(|(pid, _)| *pid).collect::<Vec<_>>() {
                self.route_to(kernel, pid);
            }
        }
    }

    fn send(&self, kernel: &mut Kernel, Signal { number, pid, tid, timer }: Signal) {
        let (Ok(leader), Some(process)) = (self.tracees.real(pid), kernel.processes.get_mut(&pid)) else {
            return;
        };
        let Ok(thread) = tid.map(|tid| self.tracees.real(tid)).transpose() else { return };
        process.may_have_signals = true;
        let Some((id, value)) = timer else {
            return thread.map_or_else(|| leader.signal_process(number), |thread| thread.signal(number));
        };
        // A timer has at most one signal in the queue.
        let queued = thread.unwrap_or(leader).queued_signals(thread.is_none());
        if !queued.iter().any(|info| (info.code, info.pid) == (libc::SI_TIMER, id)) {
            let mut info = Siginfo::zeroed();
            (info.signal, info.code, info.pid, info.value) = (number, libc::SI_TIMER, id, value);
            leader.queue_signal(thread, &info);
        }
    }

    /// As in Linux, a signal for a process goes to the first thread that does not block it.
    fn route_to(&mut self, kernel: &mut Kernel, pid: Pid) {
        let mut threads = kernel.threads_of(pid);
        threads.retain(|tid| kernel.thread(*tid).wait != Some(Wait::Exited));
        let threads: Vec<(Tid, RealThread)> =
            threads.into_iter().flat_map(|tid| Some((tid, self.tracees.real(tid).ok()?))).collect();
        let Some((_, first)) = threads.first().copied() else { return };
        let mut shared = first.pending_signals(true);
        let private: Vec<u64> = threads.iter().map(|(_, real)| real.pending_signals(false)).collect();
        let all = private.iter().fold(shared, |all, set| all | set);
        kernel.process(pid).may_have_signals = all != 0;
        kernel.set_pending_signals(pid, all);
        if all & signal_bit(libc::SIGCONT) != 0 {
            kernel.set_stopped(pid, None);
        }
        if all == 0 || kernel.process(pid).stopped_by.is_some() {
            return;
        }
        let is_protected = pid == INIT && kernel.protects_init;
        let ignored = LazyCell::new(|| {
            let (ignored, handled) = first.dispositions();
            if is_protected { !handled } else { ignored }
        });
        for ((tid, real), private) in threads.into_iter().zip(private) {
            let (pending, Some(thread)) = (private | shared, kernel.threads.get(&tid)) else { continue };
            if let Some(Wait::Signals(wanted)) =
                thread.wait.clone().filter(|wait| matches!(wait, Wait::Signals(set) if set & pending != 0))
            {
                shared &= !wanted;
                kernel.wake(tid);
                continue;
            }
            let mut call = match self.stops.get_mut(&tid) {
                Some(Stop::Call(call)) => Some(call),
                _ => None,
            };
            let mask = call.as_ref().and_then(|call| call.1.mask).map(|(_, mask)| mask);
            let unblocked =
                if pending == 0 { 0 } else { pending & !mask.unwrap_or_else(|| real.blocked_signals()) };
            if unblocked == 0 || unblocked & !*ignored == 0 {
                continue;
            }
            shared &= !unblocked;
            let is_interruptible =
                !matches!(thread.wait, None | Some(Wait::Delay | Wait::Vfork | Wait::Stopped));
            if thread.wait == Some(Wait::Spin) {
                kernel.wake(tid);
            } else if let Some(call) = call.take().filter(|_| is_interruptible) {
                call.1.is_interrupted = true;
                kernel.unblock(tid);
                // It takes the signal at once, or the next thread to run would.
                if self.step(kernel, tid) != Next::Leave && self.step(kernel, tid) != Next::Leave {
                    kernel.ready.push(tid);
                }
            }
        }
    }

    /// Resumes a thread that is about to get a signal.
    pub(super) fn deliver(&mut self, kernel: &mut Kernel, tid: Tid, real: RealThread, signal: i32) -> Next {
        let (pid, bit) = (kernel.thread(tid).pid, signal_bit(signal));
        if kernel.snapshots.are_taken {
            self.snapshot_at_signal(kernel, tid, real, signal);
        }
        if bit & HARMLESS == 0 && (pid == INIT || bit & STOPPING != 0) {
            let (ignored, handled) = real.dispositions();
            match bit & !(ignored | handled) {
                0 => {}
                _ if pid == INIT && kernel.protects_init && real.siginfo().code == libc::SI_USER => {
                    return Next::Continue;
                }
                default if default & STOPPING != 0 => {
                    kernel.set_stopped(pid, Some(signal));
                    return Next::Continue;
                }
                // Linux would protect the first process of a namespace, even from its own faults.
                _ => {
                    self.end_node(kernel, 128 + signal);
                    return Next::Leave;
                }
            }
        }
        let mut info = real.siginfo();
        if signal == libc::SIGCHLD || info.code == libc::SI_TIMER {
            info.cpu_times = [0; 2];
            kernel.count_overrun(pid, &mut info);
            real.set_siginfo(&info);
        }
        self.resume(kernel, tid, real, signal)
    }
}
