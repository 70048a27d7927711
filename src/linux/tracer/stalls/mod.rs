//! Stalls threads, at given places or at random ones.
//!
//! Computing takes no simulated time, so a thread's rival is usually asleep when the race would be decided. A mere switch would thus
//! find nothing to run: time has to pass.

mod picker;
mod trail;

use super::code::{Functions, Mappings};
use super::stepper::{Halt, Stepper};
use crate::arch::{Registers, debug};
use crate::errno::Errno;
use crate::kernel::process::Wait;
use crate::kernel::{Kernel, Tid};
use crate::sys::ptrace::RealThread;
use crate::syscall::{self, Call};
use crate::{Note, Route, Stall, ThreadEvent};
use netsplit::process::sorted::Map;
use picker::{Picker, Site};

/// The number of given stalls that are described, from the last. That reads symbol tables.
const DESCRIBED: usize = 3;
/// The max number of syscalls of other threads that are described for each.
const MAX_MEANWHILE: u32 = 64;
const GIVEN_UP: &str = "further stalls in a run in which threads keep spinning, as on a spinlock";
const NO_STEPS: &str = "stalls of threads between syscalls, on this CPU";
const NO_BREAKPOINTS: &str = "stalls of threads at breakpoints, since this machine has no debug registers";

#[derive(Default)]
pub(super) struct Stalls {
    /// They stay when a thread executes a program, so that addresses are unique.
    cursors: Map<Tid, Cursor>,
    pub(super) random: RandomStalls,
    /// The stalls that are being described: the thread, the end, and the number of syscalls that are still wanted.
    watched: Vec<(Tid, u64, u32)>,
    /// The end of the stall that ends last.
    pub(super) until: u64,
    /// The syscalls since a thread has been stalled without a break.
    calls_meanwhile: u32,
    pub(super) functions: Functions,
}

#[derive(Default)]
pub(super) struct RandomStalls {
    /// With its seed.
    picker: Option<(u64, Picker)>,
    has_given_up: bool,
}

impl RandomStalls {
    /// Returns the picker, if there are random stalls and the running thread has a rival.
    fn picker(&mut self, kernel: &Kernel) -> Option<&mut Picker> {
        let seed = kernel.thread_faults.random_stalls.filter(|_| !self.has_given_up)?;
        let is_active = |wait: &Option<Wait>| !matches!(wait, Some(Wait::Child | Wait::Vfork | Wait::Exited));
        kernel.threads.values().filter(|thread| is_active(&thread.wait)).nth(1)?;

        self.picker.take_if(|(earlier, _)| *earlier != seed);
        Some(&mut self.picker.get_or_insert_with(|| (seed, Picker::new(seed, kernel.now))).1)
    }

    /// Ends them for this boot, because threads spin.
    pub(super) fn give_up(&mut self, kernel: &mut Kernel) {
        if self.picker.take().is_some() {
            self.has_given_up = true;
            kernel.note(Note::Unsupported(GIVEN_UP.into()));
        }
    }
}

/// The progress of a thread.
#[derive(Default)]
struct Cursor {
    syscalls: u64,
    site: Site,
    /// The place at which it may stall before it goes on.
    chance: Option<Chance>,
    /// Its latest syscall, if a stall may need it.
    call: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Chance {
    Entry,
    Return {
        /// Whether the real kernel has yet to return from the syscall.
        is_inside: bool,
        has_waited: bool,
        error: Option<Errno>,
    },
}

impl Stalls {
    /// Counts a syscall, or the creation of a thread.
    pub(super) fn count(&mut self, tid: Tid, registers: &Registers, chance: Chance) {
        let cursor = self.cursors.entry(tid).or_default();
        let site = (registers.instruction(), registers.stack() & 0xfff);
        *cursor = Cursor { syscalls: cursor.syscalls + 1, site, chance: Some(chance), call: None };
    }

    pub(super) fn offer(&mut self, tid: Tid, chance: Chance) {
        self.cursors.entry(tid).or_default().chance = Some(chance);
    }

    /// Returns whether a thread stalls on entry to its syscall. If not, the syscall comes next.
    pub(super) fn at_entry(&mut self, call: &mut Call<'_>) -> bool {
        let (tid, faults) = (call.tid, &call.kernel.thread_faults);
        let cursor = self.cursors.entry(tid).or_default();
        if cursor.chance.take() != Some(Chance::Entry) {
            self.describe_meanwhile(call);
            return false;
        }

        let (syscall, site, now) = (cursor.syscalls, cursor.site, call.kernel.now);
        let mut here = faults.stalls.iter().filter(|it| (it.thread, it.syscall) == (tid, syscall)).peekable();
        cursor.call = here.peek().map(|_| syscall::describe(call));
        let stall = here.find(|it| it.after.is_none()).copied().or_else(|| {
            let picker = self.random.picker(call.kernel)?;
            let duration =
                picker.picks_entry(tid, site, is_minor(call), now).then(|| picker.duration(tid))?;
            Some(Stall { thread: tid, syscall, after: None, duration })
        });

        match stall {
            Some(stall) => self.begin(call.kernel, stall, call.real),
            None => self.describe_meanwhile(call),
        }
        stall.is_some()
    }

    /// Takes a thread from the return of its syscall to its stall, if it has one.
    pub(super) fn walk(
        &mut self,
        kernel: &mut Kernel,
        tid: Tid,
        stepper: &mut Stepper<'_>,
    ) -> Result<Option<Stall>, Halt> {
        let walked = self.try_walk(kernel, tid, stepper);
        let is_limited = !debug::CAN_STEP && walked != Ok(None);
        if is_limited || walked == Err(Halt::CannotBreak) {
            kernel.note(Note::Unsupported(if is_limited { NO_STEPS } else { NO_BREAKPOINTS }.into()));
        }
        if matches!(walked, Err(Halt::CannotStep | Halt::CannotBreak)) { Ok(None) } else { walked }
    }

    fn try_walk(
        &mut self,
        kernel: &Kernel,
        tid: Tid,
        stepper: &mut Stepper<'_>,
    ) -> Result<Option<Stall>, Halt> {
        let cursor = self.cursors.entry(tid).or_default();
        let Some(Chance::Return { is_inside, has_waited, error }) = cursor.chance.take() else {
            return Ok(None);
        };
        let (syscall, site) = (cursor.syscalls, cursor.site);
        let mut leave = || if is_inside { stepper.cross_syscall() } else { Ok(()) };

        let mut here =
            kernel.thread_faults.stalls.iter().filter(|it| (it.thread, it.syscall) == (tid, syscall));
        if let Some((stall, route)) = here.find_map(|stall| Some((*stall, stall.after?))) {
            leave()?;
            return follow(route, stepper).map(|()| Some(stall));
        }

        let Some(picker) = self.random.picker(kernel) else { return Ok(None) };
        if error.is_some_and(|error| picker.picks_error(tid, error, kernel.now)) {
            // It takes no steps, since `SIGPIPE` would end them.
            leave()?;
            let (after, duration) = (Some(Route::default()), picker.spend(tid, true));
            return Ok(Some(Stall { thread: tid, syscall, after, duration }));
        }
        if !picker.picks_return(tid, site, has_waited, kernel.now) {
            return Ok(None);
        }
        leave()?;
        let after = Some(picker.wander(tid, site, &mut self.functions, stepper)?);
        Ok(Some(Stall { thread: tid, syscall, after, duration: picker.duration(tid) }))
    }

    /// Counts a syscall, and returns how often its duration doubles. Threads that poll for a stalled one would make 100,000 otherwise.
    pub(super) fn slowdown(&mut self, now: u64) -> u32 {
        self.calls_meanwhile = if now < self.until { self.calls_meanwhile.saturating_add(1) } else { 0 };
        self.calls_meanwhile / 8
    }

    /// Blocks the thread of a stall.
    pub(super) fn begin(&mut self, kernel: &mut Kernel, stall: Stall, real: RealThread) {
        let (tid, end) = (stall.thread, kernel.now.saturating_add(stall.duration));
        let is_described = kernel.thread_faults.stalls.iter().rev().take(DESCRIBED).any(|it| *it == stall);
        let description =
            is_described.then(|| (self.functions.position(tid, real), self.cursors[&tid].call.clone()));
        self.watched.extend(is_described.then_some((tid, end, MAX_MEANWHILE)));

        kernel.turn.threads.push(ThreadEvent::Stalls { stall, description });
        kernel.block(tid, Wait::Delay, Some(end));
        self.until = self.until.max(end);
    }

    fn describe_meanwhile(&mut self, call: &mut Call<'_>) {
        if self.watched.is_empty() || call.progress.is_retry {
            return;
        }

        self.watched.retain(|(stalled, _, left)| *stalled != call.tid && *left > 0);
        let number = call.site.registers.number();
        // The end of a thread says nothing about its work.
        let is_minor = is_minor(call) || number == libc::SYS_exit;
        let now = call.kernel.now;
        for (stalled, _, left) in self.watched.iter_mut().filter(|(_, end, _)| now <= *end) {
            *left -= 1;
            let position = self.functions.position(call.tid, call.real);
            let text = syscall::describe(call);
            let event = ThreadEvent::Meanwhile { stalled: *stalled, position, number, call: text, is_minor };
            call.kernel.turn.threads.push(event);
        }
    }
}

/// Returns whether a syscall only sleeps or synchronizes.
fn is_minor(call: &Call<'_>) -> bool {
    [libc::SYS_futex, libc::SYS_nanosleep, libc::SYS_clock_nanosleep, libc::SYS_sched_yield]
        .contains(&call.site.registers.number())
}

fn follow(Route { breakpoint, steps }: Route, stepper: &mut Stepper<'_>) -> Result<(), Halt> {
    if let Some((place, arrivals)) = breakpoint {
        let address = Mappings::of(stepper.real).address_of(place).ok_or(Halt::CannotStep)?;
        stepper.run_to(address, arrivals)?;
    }
    (0..steps).try_for_each(|_| stepper.step(stepper.instruction().1))
}
