//! Runs a thread to its next stop, to a breakpoint, or for one instruction. The program cannot tell these apart, so a run repeats with
//! only those steps that lead to its stalls.

use super::watch::Watch;
use crate::arch::debug::{self, Code};
use crate::arch::{Registers, clock};
use crate::sys::ptrace::{RealThread, Status, is_kick, signal_bit};
use crate::tracees::Tracees;

/// The max number of instructions in a loop that is recognized.
const MAX_CYCLE: usize = 400;
/// A loop changes nothing if it repeats for so many instructions, and at least twice. A counter in memory shows in the flags by then.
const REPEATED: usize = 128;
const TRAP: u64 = signal_bit(libc::SIGTRAP);

/// The reason for which a thread has not got as far as it should.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Halt {
    /// It needs the tracer.
    Stopped(Status),
    /// It is in a loop that only another thread or a signal can end.
    Spins,
    /// It can go on, but not by a single step.
    CannotStep,
    /// It can go on, but this machine has no breakpoints.
    CannotBreak,
}

pub(super) struct Stepper<'t> {
    pub(super) real: RealThread,
    /// The steps and breakpoints so far, which are the cost.
    pub(super) traps: u64,
    tracees: &'t mut Tracees,
    watch: &'t Watch,
    breakpoint: Option<u64>,
    /// The program's signal mask, while `SIGTRAP` is unblocked. Linux would reset the handler of a blocked one.
    mask: Option<u64>,
}

impl<'t> Stepper<'t> {
    pub(super) fn new(real: RealThread, tracees: &'t mut Tracees, watch: &'t Watch) -> Self {
        Stepper { real, traps: 0, tracees, watch, breakpoint: None, mask: None }
    }

    /// Runs the thread until it stops or spins, and delivers `signal` unless it is 0.
    pub(super) fn run(&mut self, mut signal: i32) -> Halt {
        loop {
            self.restore_mask();
            self.real.resume(std::mem::take(&mut signal));
            if let Some(status) = self.wait() {
                return Halt::Stopped(status);
            }
            if let Err(halt) = self.look_for_spin() {
                return halt;
            }
        }
    }

    /// Delivers a signal that has a handler to a spinning thread, and waits for it in its loop. Go signals such a thread 50 times a
    /// second, and the watch would need 0.2 s to notice each return.
    pub(super) fn interrupt_spin(&mut self, signal: i32) -> Halt {
        let (address, _) = self.instruction();
        self.real.single_step(signal);
        let returned = match self.tracees.wait_for(self.real) {
            Status::Signal(libc::SIGTRAP) => self.run_to(address, 1).and_then(|()| self.look_for_spin()),
            status => Err(Halt::Stopped(status)),
        };
        match returned {
            Ok(()) | Err(Halt::CannotStep | Halt::CannotBreak) => self.run(0),
            Err(halt) => halt,
        }
    }

    /// Lets the thread enter a syscall, or leave the one that it is in.
    pub(super) fn cross_syscall(&mut self) -> Result<(), Halt> {
        self.restore_mask();
        loop {
            self.real.resume_to_syscall();
            match self.wait() {
                Some(Status::Syscall) => return Ok(()),
                Some(status) => return Err(Halt::Stopped(status)),
                None => {}
            }
        }
    }

    /// Runs the thread until it has arrived at an address so many times.
    pub(super) fn run_to(&mut self, address: u64, arrivals: u32) -> Result<(), Halt> {
        if !debug::set_breakpoint(self.real.0, Some(address)) {
            return Err(Halt::CannotBreak);
        }
        self.breakpoint = Some(address);
        let result = (0..arrivals).try_for_each(|_| self.run_to_breakpoint());
        self.breakpoint = None;
        debug::set_breakpoint(self.real.0, None);
        result
    }

    fn run_to_breakpoint(&mut self) -> Result<(), Halt> {
        self.traps += 1;
        loop {
            self.unblock_traps();
            self.real.resume_to_syscall();
            match self.wait() {
                Some(Status::Syscall) => self.cross_syscall()?,
                Some(status) => return self.expect_trap(status, libc::TRAP_HWBKPT),
                None => self.look_for_spin()?,
            }
        }
    }

    /// Returns the address and the code of the next instruction.
    pub(super) fn instruction(&self) -> (u64, Code) {
        let (address, mut code) = (self.real.registers().instruction(), Code::default());
        let _ = self.real.read(address, &mut code);
        (address, code)
    }

    /// Executes the next instruction, which is `code`.
    pub(super) fn step(&mut self, code: Code) -> Result<(), Halt> {
        self.traps += 1;
        if debug::reveals_steps(code) {
            return Err(Halt::CannotStep);
        }
        if debug::is_syscall(code) {
            return self.cross_syscall().and_then(|()| self.cross_syscall());
        }

        self.unblock_traps();
        loop {
            self.real.single_step(0);
            if let Some(status) = self.wait() {
                return self.expect_trap(status, libc::TRAP_TRACE);
            }
        }
    }

    /// Fails with [`Halt::Spins`] if the thread is in a loop that changes nothing. Real time decides when this is called, so it
    /// leaves no other trace, and a spinning thread always stops at the same place.
    pub(super) fn look_for_spin(&mut self) -> Result<(), Halt> {
        let traps = self.traps;
        let spins = self.follow_cycle();
        self.traps = traps;
        match spins {
            Ok(true) => Err(Halt::Spins),
            Ok(false) | Err(Halt::CannotStep) => Ok(()),
            Err(halt) => Err(halt),
        }
    }

    fn follow_cycle(&mut self) -> Result<bool, Halt> {
        let mut cycle = vec![self.step_in_cycle()?];
        loop {
            let state = self.step_in_cycle()?;
            if state == cycle[0] {
                break;
            }
            if cycle.len() == MAX_CYCLE {
                return Ok(false);
            }
            cycle.push(state);
        }

        let smallest = (0..cycle.len()).min_by_key(|index| &cycle[*index]).unwrap_or(0);
        for index in 1..=REPEATED.next_multiple_of(cycle.len()) + smallest {
            if self.step_in_cycle()? != cycle[index % cycle.len()] {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Makes a step, and returns the registers and the memory around the stack pointer.
    fn step_in_cycle(&mut self) -> Result<impl Ord + use<>, Halt> {
        let (address, code) = self.instruction();
        if Some(address) == self.breakpoint || clock::is_in_page(address) || debug::is_syscall(code) {
            return Err(Halt::CannotStep);
        }
        self.step(code)?;

        let (registers, mut stack) = (self.real.registers(), [0_u8; 512]);
        let _ = self.real.read(registers.stack().wrapping_sub(128), &mut stack);
        Ok((registers.words(), Registers::read_floats(self.real.0), stack))
    }

    /// Returns `None` if the watch only asks whether the thread spins.
    fn wait(&mut self) -> Option<Status> {
        let status = self.tracees.wait_for(self.real);
        let is_kicked = status == Status::Signal(libc::SIGSTOP) && is_kick(&self.real.siginfo());
        (!is_kicked || self.watch.needs_tracer()).then_some(status)
    }

    /// Tells the trap of a step or a breakpoint from the program's own signals.
    fn expect_trap(&self, status: Status, code: i32) -> Result<(), Halt> {
        let is_expected = status == Status::Signal(libc::SIGTRAP) && self.real.siginfo().code == code;
        if is_expected { Ok(()) } else { Err(Halt::Stopped(status)) }
    }

    fn unblock_traps(&mut self) {
        if self.mask.is_none() {
            let mask = *self.mask.insert(self.real.blocked_signals());
            if mask & TRAP != 0 {
                self.real.block_signals(mask & !TRAP);
            }
        }
    }

    fn restore_mask(&mut self) {
        if let Some(mask) = self.mask.take().filter(|mask| mask & TRAP != 0) {
            self.real.block_signals(mask);
        }
    }
}

impl Drop for Stepper<'_> {
    fn drop(&mut self) {
        self.restore_mask();
    }
}
