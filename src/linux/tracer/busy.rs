//! Threads that make no syscall for long: they spin, compute, or wait in the real kernel.

use super::pace::Pace;
use super::run::{Next, Stop};
use super::{Tracer, watch};
use crate::kernel::process::Wait;
use crate::kernel::{Kernel, Tid};
use crate::sys::ptrace::RealThread;
use crate::{Note, Overrun, ThreadEvent, limits};
use netsplit::process::sorted::Set;
use std::sync::atomic::Ordering::Relaxed;

/// After this many seconds of computing without a syscall, simulated time passes.
const ENDLESS: u32 = 10;
/// The time that passes while a thread waits in the real kernel.
const REAL_WAIT: u64 = 100_000_000;
/// Random stalls end after so many spins, since each takes the watch 0.2 s to notice.
const MAX_SPINS: u32 = 3;

#[derive(Default)]
pub(super) struct Busy {
    /// The seconds for which threads have computed since the last syscall.
    seconds: u32,
    /// The threads that are reported as spinning.
    spinners: Set<Tid>,
    /// The number of such reports.
    spins: u32,
    pace: Pace,
}

impl Busy {
    /// A thread has made a syscall, left its loop, or ended.
    pub(super) fn end(&mut self, kernel: &mut Kernel, tid: Tid) {
        self.seconds = 0;
        if self.spinners.remove(&tid) {
            kernel.turn.threads.push(ThreadEvent::StopsSpinning(tid));
        }
    }

    /// Lets the spinning threads see what another thread has changed.
    pub(super) fn wake_spinners(&self, kernel: &mut Kernel) {
        for tid in &self.spinners {
            if kernel.thread(*tid).wait == Some(Wait::Spin) {
                kernel.wake(*tid);
            }
        }
    }

    pub(super) fn is_spinning(&self, tid: Tid) -> bool {
        self.spinners.contains(&tid)
    }

    pub(super) fn has_spun(&self) -> bool {
        self.spins > 0
    }
}

impl Tracer {
    /// Lets time pass after a step that has begun at `start`, if the node has computed for too long.
    pub(super) fn keep_pace(&mut self, kernel: &mut Kernel, start: u64) {
        let excess = self.busy.pace.add(start..kernel.now, self.watch.cpu_time.load(Relaxed));
        if excess > 0 {
            kernel.note(Note::Unrepeatable("a node keeps computing, so its run goes on in real time".into()));
            kernel.spend(excess);
        }
    }

    /// Blocks a thread whose loop changes nothing, until another has run.
    pub(super) fn park(&mut self, kernel: &mut Kernel, tid: Tid, real: RealThread) -> Next {
        // On its way into the loop, it may have released another thread.
        if self.report_spin(kernel, tid, real) {
            self.busy.wake_spinners(kernel);
        }
        if self.busy.spins >= MAX_SPINS {
            self.stalls.random.give_up(kernel);
        }
        self.stops.insert(tid, Stop::Spinning);
        kernel.block(tid, Wait::Spin, None);
        Next::Leave
    }

    /// Returns whether the spin is new.
    fn report_spin(&mut self, kernel: &mut Kernel, tid: Tid, real: RealThread) -> bool {
        let is_new = self.busy.spinners.insert(tid);
        if is_new {
            self.busy.spins += 1;
            kernel.turn.threads.push(ThreadEvent::Spins(self.stalls.functions.position(tid, real)));
        }
        is_new
    }

    /// The watch has interrupted a thread. If that is the only one that can run, it just goes on, so that real time has no influence.
    pub(super) fn interrupted(&mut self, kernel: &mut Kernel, tid: Tid, real: RealThread) -> Next {
        let Some(was_computing) = self.watch.was_computing() else { return Next::Continue };
        if !was_computing {
            kernel.note(Note::Unrepeatable("a thread waits in the real kernel".into()));
            kernel.spend(REAL_WAIT);
            return Next::Yield;
        }
        // It probably waits for a stalled thread, in a loop that counts.
        if kernel.now < self.stalls.until {
            self.stalls.random.give_up(kernel);
            kernel.turn.guesses += 1;
            kernel.block(tid, Wait::Delay, Some(self.stalls.until + 1));
            return Next::Leave;
        }

        let turns = self.watch.take_busy_turns();
        if self.watch.aborts_loops {
            // Many runtimes print a stack trace for this signal. A program that survives it is killed.
            if turns < limits::BUSY_SECONDS {
                self.end_node(kernel, 128 + libc::SIGKILL);
                return Next::Leave;
            }
            kernel.turn.overrun = Some(Overrun::EndlessLoop);
            kernel.print_last(limits::ENDLESS_LOOP.to_string());
            self.stops.insert(tid, Stop::Signal(libc::SIGABRT));
            return Next::Continue;
        }

        self.busy.seconds += turns;
        if self.busy.seconds >= ENDLESS || self.busy.is_spinning(tid) {
            if self.report_spin(kernel, tid, real) {
                kernel.turn.threads.push(ThreadEvent::ComputesOn(self.stalls.functions.position(tid, real)));
            }
            kernel.spend(watch::TURN);
        }
        kernel.turn.guesses += u64::from(!kernel.ready.is_empty());
        Next::Yield
    }
}
