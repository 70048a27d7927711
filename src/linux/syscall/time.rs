//! Clocks and sleeps.

use super::args::{Ptr, TimePtr};
use super::{Call, Reply};
use crate::SECOND;
use crate::arch::layout::{Pod, Time};
use crate::errno::{EFAULT, EINVAL, EOPNOTSUPP, ERESTARTNOHAND, Result, ensure};
use crate::kernel::process::Wait;
use libc::{timespec, timeval};

/// The unit of `times`.
pub(super) const TICK: u64 = SECOND / 100;
/// Sleeps up to Linux's timer slack are naps. Go's runtime takes them by the thousand while a thread is in a syscall.
const NAP: u64 = 50_000;
const LONGEST_NAP: u64 = 1_000_000;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Clock {
    Wall,
    Monotonic,
    /// The CPU time of a process or a thread. A thread reads that of its process.
    Cpu,
}

impl Clock {
    pub(super) fn new(id: i32) -> Result<Clock> {
        match id {
            libc::CLOCK_REALTIME
            | libc::CLOCK_REALTIME_COARSE
            | libc::CLOCK_REALTIME_ALARM
            | libc::CLOCK_TAI => Ok(Clock::Wall),
            libc::CLOCK_MONOTONIC | libc::CLOCK_MONOTONIC_RAW | libc::CLOCK_MONOTONIC_COARSE => {
                Ok(Clock::Monotonic)
            }
            libc::CLOCK_BOOTTIME | libc::CLOCK_BOOTTIME_ALARM => Ok(Clock::Monotonic),
            libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID => Ok(Clock::Cpu),
            // Negative ids name a process or a thread, or with 3 in the lowest bits a device.
            ..0 if id & 3 != 3 => Ok(Clock::Cpu),
            _ => Err(EINVAL),
        }
    }
}

impl Call<'_> {
    fn read_clock(&mut self, clock: Clock) -> u64 {
        match clock {
            Clock::Wall => self.kernel.wall_clock(),
            Clock::Monotonic => self.kernel.now,
            Clock::Cpu => self.kernel.process(self.pid).cpu_time,
        }
    }

    /// Returns the timeout of a call that waits until a clock shows `time`. The call's deadline then follows steps of the wall clock.
    pub(super) fn timeout_at(&mut self, clock: Clock, time: u64) -> u64 {
        if clock == Clock::Wall {
            let time = *self.progress.wall_deadline.get_or_insert(time);
            self.progress.deadline = Some(self.kernel.monotonic_time_of(time));
        }
        time.saturating_sub(self.read_clock(clock))
    }
}

pub(super) fn clock_gettime(call: &mut Call<'_>, clock: i32, to: Ptr<timespec>) -> Result<()> {
    let time = call.read_clock(Clock::new(clock)?);
    to.write(call, &Time::from_nanoseconds(time))
}

pub(super) fn clock_getres(call: &mut Call<'_>, clock: i32, to: Ptr<timespec>) -> Result<()> {
    Clock::new(clock).and_then(|_| to.write_if_given(call, &Time::from_nanoseconds(1)))
}

pub(super) fn gettimeofday(call: &mut Call<'_>, to: Ptr<timeval>, zone: Ptr<u64>) -> Result<()> {
    zone.write_if_given(call, &0)?;
    to.write_if_given(call, &Time::from_nanoseconds(call.kernel.wall_clock()))
}

pub(super) fn time(call: &mut Call<'_>, to: Ptr<u64>) -> Result<u64> {
    let seconds = call.kernel.wall_clock() / SECOND;
    to.write_if_given(call, &seconds).map(|()| seconds)
}

pub(super) fn times(call: &mut Call<'_>, to: Ptr<[u64; 4]>) -> Result<u64> {
    let ticks = call.read_clock(Clock::Cpu) / TICK;
    to.write_if_given(call, &[ticks, 0, 0, 0]).map(|()| call.kernel.now / TICK)
}

pub(super) fn getrusage(call: &mut Call<'_>, who: i32, to: Ptr<libc::rusage>) -> Result<()> {
    ensure((libc::RUSAGE_CHILDREN..=libc::RUSAGE_THREAD).contains(&who), EINVAL)?;
    let mut usage = libc::rusage::zeroed();
    if who != libc::RUSAGE_CHILDREN {
        (usage.ru_utime, usage.ru_maxrss) =
            (Time::from_nanoseconds(call.read_clock(Clock::Cpu)), super::system::RESIDENT as i64 >> 10);
    }
    to.write(call, &usage)
}

pub(super) fn nanosleep(call: &mut Call<'_>, duration: TimePtr, left: Ptr<timespec>) -> Result<Reply> {
    clock_nanosleep(call, libc::CLOCK_MONOTONIC, 0, duration, left)
}

pub(super) fn clock_nanosleep(
    call: &mut Call<'_>,
    clock: i32,
    flags: i32,
    time: TimePtr,
    left: Ptr<timespec>,
) -> Result<Reply> {
    let is_absolute = flags & libc::TIMER_ABSTIME != 0;
    ensure(clock != libc::CLOCK_THREAD_CPUTIME_ID, EINVAL)?;
    let (clock, time) = (Clock::new(clock)?, time.read(call)?.ok_or(EFAULT)?);
    if clock == Clock::Cpu {
        return Err(call.unsupported("sleeps on a CPU clock", EOPNOTSUPP));
    }
    let mut duration = if is_absolute { call.timeout_at(clock, time) } else { time };
    if !is_absolute && (1..=NAP).contains(&duration) {
        // Naps with no other call between them get longer.
        let last = call.progress.last_nap;
        duration = if call.progress.is_retry {
            last.unwrap_or(duration)
        } else {
            last.map_or(duration, |last| (8 * last).min(LONGEST_NAP))
        };
        call.kernel.thread(call.tid).last_nap = Some(duration);
    }
    if call.times_out(Some(duration)) {
        return Ok(if call.progress.is_retry { 0.into() } else { Reply::Yield });
    }
    if call.progress.is_interrupted && !is_absolute {
        left.write_if_given(call, &Time::from_nanoseconds(call.time_left().min(time)))?;
    }
    call.block(Wait::Sleep, ERESTARTNOHAND)
}
