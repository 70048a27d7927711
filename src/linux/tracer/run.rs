//! Runs one thread from stop to stop.

use super::Tracer;
use super::stalls::Chance;
use super::stepper::{Halt, Stepper};
use crate::Stall;
use crate::arch::clock::READ_TIME;
use crate::arch::{Registers, cpu, debug};
use crate::cancel::is_cancelled;
use crate::errno::{ERESTARTNOHAND, ERESTARTNOINTR, ERESTARTSYS, Errno};
use crate::kernel::process::Wait;
use crate::kernel::{Kernel, Tid};
use crate::sys::ptrace::{RealThread, Status, is_kick, signal_bit};
use crate::syscall::{self, Call, Progress, Reply};
use crate::tracees::Site;
use std::io::Write;

/// A thread that makes this many steps without blocking lets another one run.
const PATIENCE: u32 = 4_000;
/// The nanoseconds that a syscall takes, and those that a change of the disk adds.
const CALL: u64 = 250;
const DISK_CALL: u64 = 5_000;

/// A thread spins if it reads the clock `ROUNDS * READS` times without a syscall, which takes 0.1 s. It stops after each round, so that
/// the watch does not interrupt it.
const ROUNDS: u32 = 20;
const READS: u64 = 100_000;
/// Once a thread has spun, fewer reads are enough.
const READS_AGAIN: u64 = 200;
/// The longest sleep of a thread that spins.
const LONGEST_NAP: u64 = 10_000_000;

/// The state of a stopped thread.
pub(super) enum Stop {
    /// It goes on where it is.
    Plain,
    /// It has just executed a program.
    Fresh,
    /// It is in a loop that has changed nothing so far.
    Spinning,
    /// It is about to get a signal.
    Signal(i32),
    /// It is in a syscall that has no result yet.
    Call(Box<(Site, Progress)>),
}

/// What a thread does after a step.
#[derive(PartialEq, Eq)]
pub(super) enum Next {
    Continue,
    /// It lets other threads run.
    Yield,
    /// It is blocked, or has ended.
    Leave,
}

impl Tracer {
    /// Runs a thread until it blocks or has had its share.
    pub(super) fn run(&mut self, kernel: &mut Kernel, tid: Tid) {
        for _ in 0..PATIENCE {
            if self.holds(kernel, tid) {
                break;
            }
            let (pid, before) = (kernel.thread(tid).pid, kernel.now);
            let next = self.step(kernel, tid);
            self.keep_pace(kernel, before);
            if let Some(process) = kernel.processes.get_mut(&pid) {
                process.cpu_time += kernel.now - before;
            }
            self.enforce_limits(kernel);
            kernel.expire();
            self.route_signals(kernel);
            if next == Next::Leave || !kernel.threads.contains_key(&tid) {
                return;
            }
            if next == Next::Yield || kernel.now > self.horizon || is_cancelled() {
                break;
            }
        }
        kernel.ready.push(tid);
    }

    /// Answers the syscall of a thread, or resumes it until its next stop.
    pub(super) fn step(&mut self, kernel: &mut Kernel, tid: Tid) -> Next {
        let (pid, real) = (kernel.thread(tid).pid, self.tracees.real(tid).expect("it exists"));
        if kernel.process(pid).stopped_by.is_some() {
            kernel.block(tid, Wait::Stopped, None);
            return Next::Leave;
        }
        match self.stops.insert(tid, Stop::Plain).unwrap_or(Stop::Plain) {
            Stop::Plain => self.resume(kernel, tid, real, 0),
            Stop::Spinning => {
                let spin = Stepper::new(real, &mut self.tracees, &self.watch).look_for_spin();
                match spin {
                    Ok(()) => {
                        self.busy.end(kernel, tid);
                        Next::Continue
                    }
                    Err(Halt::Stopped(status)) => self.stopped(kernel, tid, real, status),
                    Err(_) => self.park(kernel, tid, real),
                }
            }
            Stop::Fresh => {
                let next = self.resume(kernel, tid, real, 0);
                self.set_up_cpu(kernel, tid, real);
                next
            }
            Stop::Signal(signal) => self.deliver(kernel, tid, real, signal),
            Stop::Call(call) => self.answer(kernel, tid, real, call),
        }
    }

    /// Makes the setting that waits for a program's first syscall.
    fn set_up_cpu(&mut self, kernel: &mut Kernel, tid: Tid, real: RealThread) {
        let Some(setting) = cpu::AT_FIRST_SYSCALL else { return };
        match self.stops.get_mut(&tid) {
            Some(Stop::Call(call)) => {
                let (site, (number, arguments)) = (&mut call.0, setting.call);
                if self.tracees.syscall(real, site, number, arguments).is_err() {
                    setting.warn();
                }
                real.set_registers(&site.registers.rewound());
                self.stops.insert(tid, Stop::Plain);
            }
            Some(stop @ Stop::Plain) if kernel.threads_of(tid) == [tid] => *stop = Stop::Fresh,
            _ => {}
        }
    }

    pub(super) fn resume(
        &mut self,
        kernel: &mut Kernel,
        tid: Tid,
        real: RealThread,
        mut signal: i32,
    ) -> Next {
        let (reads, mut rounds) =
            if self.spins.contains_key(&tid) { (READS_AGAIN, 1) } else { (READS, ROUNDS) };
        loop {
            self.page.set(kernel.now, kernel.wall_offset, reads);
            self.watch.begin(real, kernel.now < self.stalls.until || self.busy.has_spun());
            let reached = self.run_to_stall(kernel, tid, real, std::mem::take(&mut signal));
            self.watch.end();
            kernel.advance_to(self.page.now());

            rounds -= 1;
            match reached {
                Ok(stall) => {
                    self.stalls.begin(kernel, stall, real);
                    return Next::Leave;
                }
                Err(Halt::Stopped(Status::Event(libc::PTRACE_EVENT_SECCOMP)))
                    if rounds > 0 && self.page.is_used_up() => {}
                Err(Halt::Stopped(status)) => return self.stopped(kernel, tid, real, status),
                Err(_) => return self.park(kernel, tid, real),
            }
        }
    }

    /// Runs a thread to its stall, or else until it stops or spins.
    fn run_to_stall(
        &mut self,
        kernel: &mut Kernel,
        tid: Tid,
        real: RealThread,
        signal: i32,
    ) -> Result<Stall, Halt> {
        let mut stepper = Stepper::new(real, &mut self.tracees, &self.watch);
        if debug::CAN_STEP
            && signal != 0
            && self.busy.is_spinning(tid)
            && real.dispositions().1 & signal_bit(signal) != 0
        {
            return Err(stepper.interrupt_spin(signal));
        }
        self.stalls.walk(kernel, tid, &mut stepper)?.ok_or_else(|| stepper.run(signal))
    }

    fn stopped(&mut self, kernel: &mut Kernel, tid: Tid, real: RealThread, status: Status) -> Next {
        match status {
            Status::Event(libc::PTRACE_EVENT_SECCOMP) if self.page.is_used_up() => {
                return self.nap(kernel, tid);
            }
            Status::Event(libc::PTRACE_EVENT_SECCOMP) => {
                self.busy.end(kernel, tid);
                self.spins.entry(tid).and_modify(|spins| *spins = 0);
                let site = Site { registers: real.registers(), is_at_exit: false };
                self.stalls.count(tid, &site.registers, Chance::Entry);
                if kernel.snapshots.are_taken {
                    self.snapshot_at_call(kernel, tid, real, &site.registers);
                }
                self.stops.insert(tid, Stop::Call(Box::new((site, Progress::default()))));
            }
            Status::Event(libc::PTRACE_EVENT_EXEC) => return self.executed(kernel, tid),
            Status::Event(event) => return self.cloned(kernel, tid, real, event),
            Status::Ended { status, .. } => {
                self.ended(kernel, tid, status);
                return Next::Leave;
            }
            Status::Signal(libc::SIGSTOP) if is_kick(&real.siginfo()) => {
                return self.interrupted(kernel, tid, real);
            }
            Status::Signal(libc::SIGSEGV) if emulate(kernel, real) => {}
            Status::Signal(signal) => drop(self.stops.insert(tid, Stop::Signal(signal))),
            Status::Syscall => {}
        }
        Next::Continue
    }

    fn answer(
        &mut self,
        kernel: &mut Kernel,
        tid: Tid,
        real: RealThread,
        mut stop: Box<(Site, Progress)>,
    ) -> Next {
        let (pid, (site, progress)) = (kernel.thread(tid).pid, &mut *stop);
        let mut call = Call { kernel, tracees: &mut self.tracees, pid, tid, real, site, progress };
        if self.stalls.at_entry(&mut call) {
            self.stops.insert(tid, Stop::Call(stop));
            return Next::Leave;
        }

        if !call.progress.is_retry && (self.log.is_some() || self.lists_calls) {
            let text = format!("thread {tid}: {}", syscall::describe(&call));
            if let Some(log) = &mut self.log {
                let _ = writeln!(log, "{} {}", call.kernel.now, netsplit::internal::mask::masked(&text));
            }
            call.kernel.turn.calls.extend(self.lists_calls.then_some(text));
        }
        let reply = syscall::dispatch(&mut call);

        self.has_new_signals |= progress.has_signalled;
        if let Ok(Reply::Block(wait)) = reply {
            // Signal masks change without a stop, so a signal that was blocked may interrupt this call.
            self.has_new_signals |= kernel.process(pid).may_have_signals;
            (self.idleness, progress.is_retry) = (0, true);
            kernel.block(tid, wait, progress.deadline);
            self.stops.insert(tid, Stop::Call(stop));
            return Next::Leave;
        }
        progress.held.take().into_iter().for_each(|file| kernel.release(file));
        self.charge(kernel, progress, &reply);
        let (result, next) = match reply {
            Ok(Reply::Native) if !site.is_at_exit => {
                self.offer_stall(tid, site, progress, None);
                return self.resume(kernel, tid, real, 0);
            }
            Ok(Reply::Native) => {
                let (number, arguments) = (site.registers.number(), site.registers.arguments());
                (self.tracees.syscall(real, site, number, arguments), Next::Continue)
            }
            Ok(Reply::Exit) => return self.exit_leader(kernel, tid, real),
            Ok(Reply::Yield) => (Ok(0), Next::Yield),
            Ok(Reply::Value(value)) => (Ok(value), Next::Continue),
            Ok(Reply::Block(_)) => unreachable!("it is handled above"),
            Err(error) => (Err(error), Next::Continue),
        };
        self.finish(real, site, progress, result);
        self.offer_stall(tid, site, progress, result.err());
        if progress.has_signalled {
            self.reap_killed(kernel);
        }
        next
    }

    /// Lets a thread stall after its syscall, unless a signal comes first.
    fn offer_stall(&mut self, tid: Tid, site: &Site, progress: &Progress, error: Option<Errno>) {
        if !progress.is_interrupted && !progress.has_signalled {
            let (is_inside, has_waited) = (!site.is_at_exit, progress.is_retry);
            self.stalls.offer(tid, Chance::Return { is_inside, has_waited, error });
        }
    }

    /// Lets time pass for a call. A program that waits without blocking would take ages otherwise, so fruitless calls in a row get slower.
    fn charge(&mut self, kernel: &mut Kernel, progress: &Progress, reply: &Result<Reply, Errno>) {
        let is_native = matches!(reply, Ok(Reply::Native));
        self.idleness = match reply {
            _ if progress.is_poll => self.idleness.saturating_add(16),
            Ok(Reply::Native | Reply::Value(1..)) => 0,
            _ => self.idleness.saturating_add(1),
        };
        let doublings = (self.idleness / 1_024).max(self.stalls.slowdown(kernel.now));
        let call_time = if !is_native || progress.changes_disk { self.call_time } else { 0 };
        kernel.spend((CALL << doublings.min(10)) + call_time + DISK_CALL * u64::from(progress.changes_disk));
    }

    /// Makes a syscall return `result`.
    fn finish(&mut self, real: RealThread, site: &mut Site, progress: &Progress, result: Result<i64, Errno>) {
        let [first, ..] = site.registers.arguments();
        let may_restart = matches!(result, Err(ERESTARTSYS | ERESTARTNOINTR | ERESTARTNOHAND));
        let last_call = match progress.mask.filter(|_| progress.is_interrupted && result.is_err()) {
            // The real kernel keeps the call's mask while it delivers the signal, and restores the old one afterwards.
            Some((mask, _)) if may_restart && Registers::RESTORES_FIRST_ARGUMENT => {
                Some((libc::SYS_ppoll, [first, 0, 0, mask, 8, 0]))
            }
            Some((mask, _)) => Some((libc::SYS_rt_sigsuspend, [mask, 8, 0, 0, 0, 0])),
            // The real kernel restarts only a call that it has made.
            None if may_restart && (!site.is_at_exit || Registers::RESTORES_FIRST_ARGUMENT) => {
                Some((libc::SYS_getpid, [first, 0, 0, 0, 0, 0]))
            }
            None => None,
        };
        if let Some((number, arguments)) = last_call {
            let _ = self.tracees.syscall(real, site, number, arguments);
        }
        match site.is_at_exit {
            true => real.set_registers(&site.registers.with_result(Errno::encode(result))),
            false => real.skip_syscall(Errno::encode(result)),
        }
    }

    /// Makes a thread sleep that spins on the clock, twice as long each time. Otherwise, each simulated second would take a real one.
    fn nap(&mut self, kernel: &mut Kernel, tid: Tid) -> Next {
        let spins = self.spins.entry(tid).or_insert(0);
        *spins = (*spins + 1).min(32);
        let duration = ((READS_AGAIN * READ_TIME) << *spins).min(LONGEST_NAP);
        kernel.block(tid, Wait::Delay, Some(kernel.now + duration));
        Next::Leave
    }
}

/// Emulates the instruction at which a thread has faulted, if it is one that faults on purpose.
fn emulate(kernel: &mut Kernel, real: RealThread) -> bool {
    let (registers, mut code) = (real.registers(), cpu::Code::default());
    let is_fault =
        real.siginfo().code == libc::SI_KERNEL && real.read(registers.instruction(), &mut code).is_ok();
    let after = is_fault.then(|| cpu::emulate(registers, code, kernel.now + READ_TIME)).flatten();
    after.inspect(|after| real.set_registers(after)).inspect(|_| kernel.spend(READ_TIME)).is_some()
}
