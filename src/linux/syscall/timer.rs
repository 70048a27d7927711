//! Interval timers, POSIX timers and timerfds.

use super::Call;
use super::args::Ptr;
use super::time::Clock;
use crate::SECOND;
use crate::arch::layout::{Sigevent, Time};
use crate::errno::{ECANCELED, EINVAL, Result, ensure};
use crate::kernel::timer::{Countdown, ProcessTimer, TimerFd, TimerId};
use crate::kernel::{Fd, FileId, Object, Signal};
use libc::{timespec, timeval};

/// An `itimerspec` or an `itimerval`: the interval, and the time until the first expiration.
type Setting<T> = Ptr<[T; 2]>;

/// Reads a setting. With `absolute`, its time is one of that clock.
fn read<T: Time>(call: &mut Call<'_>, setting: Setting<T>, absolute: Option<Clock>) -> Result<Countdown> {
    let [interval, time] = setting.read(call)?.map(Time::nanoseconds);
    let (interval, time) = (interval?, time?);
    let deadline = match absolute {
        Some(Clock::Wall) => i128::from(time) - i128::from(call.kernel.wall_offset),
        Some(_) => time.into(),
        None => call.kernel.now.saturating_add(time).into(),
    };
    let deadline = if time == 0 { None } else { Some(deadline) };
    Ok(Countdown { deadline, interval, follows_wall_clock: absolute == Some(Clock::Wall) })
}

fn write<T: Time>(call: &Call<'_>, to: Setting<T>, countdown: Countdown) -> Result<()> {
    to.write_if_given(call, &countdown.reading(call.kernel.now).map(T::from_nanoseconds))
}

fn absolute(flags: i32, is_wall_clock: bool) -> Option<Clock> {
    (flags & libc::TIMER_ABSTIME != 0).then_some(if is_wall_clock { Clock::Wall } else { Clock::Monotonic })
}

fn alarm_timer<'c>(call: &'c mut Call<'_>) -> &'c mut ProcessTimer {
    let signal = Some(Signal::new(libc::SIGALRM, call.pid));
    let timer = ProcessTimer { signal, ..ProcessTimer::default() };
    call.kernel.process(call.pid).timers.entry(TimerId::Alarm).or_insert(timer)
}

fn set_alarm(call: &mut Call<'_>, new: Countdown) -> Countdown {
    alarm_timer(call);
    call.kernel.set_timer(call.pid, TimerId::Alarm, new)
}

pub(super) fn alarm(call: &mut Call<'_>, seconds: u32) -> Result<u64> {
    let deadline = (seconds > 0).then(|| (call.kernel.now + u64::from(seconds) * SECOND).into());
    let [_, left] = set_alarm(call, Countdown { deadline, ..Countdown::default() }).reading(call.kernel.now);
    Ok((left.saturating_add(SECOND / 2) / SECOND).max((left > 0).into()))
}

pub(super) fn getitimer(call: &mut Call<'_>, which: i32, to: Setting<timeval>) -> Result<()> {
    ensure((libc::ITIMER_REAL..=libc::ITIMER_PROF).contains(&which), EINVAL)?;
    let countdown =
        if which == libc::ITIMER_REAL { alarm_timer(call).countdown } else { Countdown::default() };
    write(call, to, countdown)
}

pub(super) fn setitimer(
    call: &mut Call<'_>,
    which: i32,
    new: Setting<timeval>,
    old: Setting<timeval>,
) -> Result<()> {
    let mut new = new.given().map_or(Ok(Countdown::default()), |new| read(call, new, None))?;
    new.interval *= u64::from(new.deadline.is_some());
    getitimer(call, which, old)?;
    if which == libc::ITIMER_REAL {
        set_alarm(call, new);
    } else if new.deadline.is_some() {
        call.unsupported("timers on CPU time, which never expire", EINVAL);
    }
    Ok(())
}

pub(super) fn timer_create(
    call: &mut Call<'_>,
    clock: i32,
    event: Ptr<Sigevent>,
    to: Ptr<i32>,
) -> Result<()> {
    let (clock, id) = (Clock::new(clock)?, call.kernel.process(call.pid).next_timer);
    let default = Sigevent { value: id as u64, signal: libc::SIGALRM, notify: libc::SIGEV_SIGNAL, tid: 0 };
    let event = event.read_if_given(call)?.unwrap_or(default);
    let tid = (event.notify == libc::SIGEV_THREAD_ID).then_some(event.tid);
    let mut signal = match event.notify {
        libc::SIGEV_NONE => None,
        libc::SIGEV_SIGNAL | libc::SIGEV_THREAD | libc::SIGEV_THREAD_ID
            if (1..=64).contains(&event.signal) =>
        {
            Some(Signal { number: event.signal, pid: call.pid, tid, timer: Some((id, event.value)) })
        }
        _ => return Err(EINVAL),
    };
    ensure(tid.is_none_or(|tid| call.kernel.threads_of(call.pid).contains(&tid)), EINVAL)?;
    if clock == Clock::Cpu {
        call.unsupported("timers on CPU time, which never expire", EINVAL);
        signal = None;
    }
    to.write(call, &id)?;
    let process = call.kernel.process(call.pid);
    process.next_timer += 1;
    let timer = ProcessTimer { is_wall_clock: clock == Clock::Wall, signal, ..ProcessTimer::default() };
    process.timers.insert(TimerId::Posix(id), timer);
    Ok(())
}

fn posix_timer<'c>(call: &'c mut Call<'_>, id: i32) -> Result<&'c mut ProcessTimer> {
    call.kernel.process(call.pid).timers.get_mut(&TimerId::Posix(id)).ok_or(EINVAL)
}

pub(super) fn timer_settime(
    call: &mut Call<'_>,
    id: i32,
    flags: i32,
    new: Setting<timespec>,
    old: Setting<timespec>,
) -> Result<()> {
    let clock = absolute(flags, posix_timer(call, id)?.is_wall_clock);
    let new = read(call, new.given().ok_or(EINVAL)?, clock)?;
    let previous = call.kernel.set_timer(call.pid, TimerId::Posix(id), new);
    call.kernel.expire();
    write(call, old, previous)
}

pub(super) fn timer_gettime(call: &mut Call<'_>, id: i32, to: Setting<timespec>) -> Result<()> {
    let countdown = posix_timer(call, id)?.countdown;
    write(call, to, countdown)
}

pub(super) fn timer_getoverrun(call: &mut Call<'_>, id: i32) -> Result<u32> {
    Ok(posix_timer(call, id)?.overrun)
}

pub(super) fn timer_delete(call: &mut Call<'_>, id: i32) -> Result<()> {
    posix_timer(call, id)?;
    call.kernel.delete_timer(call.pid, TimerId::Posix(id));
    Ok(())
}

pub(super) fn timerfd_create(call: &mut Call<'_>, clock: i32, flags: i32) -> Result<Fd> {
    call.check_flags(flags, libc::TFD_CLOEXEC | libc::TFD_NONBLOCK)?;
    ensure(matches!(clock, libc::CLOCK_REALTIME | libc::CLOCK_MONOTONIC | libc::CLOCK_BOOTTIME), EINVAL)?;
    call.create(flags, |_| {
        Object::TimerFd(TimerFd { is_wall_clock: clock == libc::CLOCK_REALTIME, ..TimerFd::default() })
    })
}

fn timerfd(call: &mut Call<'_>, fd: Fd) -> Result<(FileId, TimerFd)> {
    let id = call.file_or(fd, EINVAL)?;
    if let Object::TimerFd(timer) = call.kernel.object(id) { Ok((id, *timer)) } else { Err(EINVAL) }
}

pub(super) fn timerfd_settime(
    call: &mut Call<'_>,
    fd: Fd,
    flags: i32,
    new: Setting<timespec>,
    old: Setting<timespec>,
) -> Result<()> {
    call.check_flags(flags, libc::TFD_TIMER_ABSTIME | libc::TFD_TIMER_CANCEL_ON_SET)?;
    let (id, previous) = timerfd(call, fd)?;
    let countdown = read(call, new, absolute(flags, previous.is_wall_clock))?;
    let cancels_on_step = countdown.follows_wall_clock && flags & libc::TFD_TIMER_CANCEL_ON_SET != 0;
    call.kernel
        .set_timerfd(id, TimerFd { countdown, cancels_on_step, earlier: 0, is_cancelled: false, ..previous });
    call.kernel.expire();

    // Linux reports a step that no read has reported, although it has set the timer.
    ensure(!(previous.is_cancelled && cancels_on_step && countdown.deadline.is_some()), ECANCELED)?;
    write(call, old, previous.countdown)
}

pub(super) fn timerfd_gettime(call: &mut Call<'_>, fd: Fd, to: Setting<timespec>) -> Result<()> {
    let (_, timer) = timerfd(call, fd)?;
    write(call, to, timer.countdown)
}
