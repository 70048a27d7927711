//! Timeouts, timerfds, and the timers that send signals.

use super::{FileId, Kernel, Object, Pid, Signal, Tid};
use crate::arch::layout::Siginfo;

/// The owner of a deadline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Timer {
    Thread(Tid),
    File(FileId),
    Process(Pid, TimerId),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TimerId {
    /// The timer of `alarm` and `ITIMER_REAL`.
    Alarm,
    Posix(i32),
}

/// The setting of a timer, on the monotonic clock.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Countdown {
    /// A time of the wall clock can lie before the boot.
    pub(crate) deadline: Option<i128>,
    /// 0 for a timer that expires once.
    pub(crate) interval: u64,
    /// It was set to a time of the wall clock, so a step of that clock moves it.
    pub(crate) follows_wall_clock: bool,
}

impl Countdown {
    /// Moves the deadline past `now`, and returns the number of expirations.
    pub(crate) fn advance(&mut self, now: u64) -> u64 {
        let Some(due) = self.deadline.filter(|_| self.is_due(now)) else { return 0 };
        let more = (i128::from(now) - due).checked_div(self.interval.into());
        self.deadline = more.map(|more| due + (1 + more) * i128::from(self.interval));
        1 + more.unwrap_or(0) as u64
    }

    fn is_due(&self, now: u64) -> bool {
        self.deadline.is_some_and(|deadline| deadline <= now.into())
    }

    /// Returns the interval and the time that is left, in the order of an `itimerspec`.
    pub(crate) fn reading(mut self, now: u64) -> [u64; 2] {
        self.advance(now);
        [self.interval, self.deadline.map_or(0, |deadline| (deadline - i128::from(now)) as u64)]
    }

    /// Returns the setting after the wall clock has stepped ahead by `step` nanoseconds.
    pub(super) fn stepped(self, step: i128) -> Countdown {
        Countdown { deadline: self.deadline.map(|deadline| deadline - step), ..self }
    }

    fn entry(&self, timer: Timer) -> Option<(u64, Timer)> {
        self.deadline.filter(|deadline| *deadline < 1 << 62).map(|deadline| (deadline.max(0) as u64, timer))
    }
}

#[derive(Default)]
pub(crate) struct ProcessTimer {
    pub(crate) countdown: Countdown,
    pub(crate) is_wall_clock: bool,
    pub(crate) signal: Option<Signal>,
    /// The expirations since its signal was last taken.
    pub(crate) expirations: u64,
    /// The expirations for which the last signal stood in addition to its own.
    pub(crate) overrun: u32,
}

/// A timerfd counts its expirations only when it is read, so one that nobody reads causes no events.
#[derive(Clone, Copy, Default)]
pub(crate) struct TimerFd {
    pub(crate) countdown: Countdown,
    pub(crate) is_wall_clock: bool,
    /// The unread expirations from before the last step of the wall clock.
    pub(crate) earlier: u64,
    /// `TFD_TIMER_CANCEL_ON_SET`.
    pub(crate) cancels_on_step: bool,
    /// The next read fails with `ECANCELED`.
    pub(crate) is_cancelled: bool,
}

impl TimerFd {
    pub(super) fn is_readable(&self, now: u64) -> bool {
        self.is_cancelled || self.earlier > 0 || self.countdown.is_due(now)
    }

    /// Returns the number of unread expirations, and forgets them.
    pub(super) fn take_expirations(&mut self, now: u64) -> u64 {
        std::mem::take(&mut self.earlier) + self.countdown.advance(now)
    }
}

impl Kernel {
    /// Returns when the next timer is due.
    pub(crate) fn deadline(&self) -> Option<u64> {
        self.timers.first().map(|(deadline, _)| *deadline).into_iter().chain(self.net.deadline()).min()
    }

    /// Handles the timers that are due.
    pub(crate) fn expire(&mut self) {
        while let Some((_, timer)) =
            self.timers.first().copied().filter(|(deadline, _)| *deadline <= self.now)
        {
            self.timers.pop_first();
            match timer {
                Timer::Thread(tid) => self.wake(tid),
                Timer::File(id) => self.notify(id, libc::EPOLLIN),
                Timer::Process(pid, id) => {
                    let now = self.now;
                    let expired = self.process(pid).timers.get_mut(&id).expect("it has a deadline");
                    expired.expirations += expired.countdown.advance(now);
                    let (signal, entry) = (expired.signal, expired.countdown.entry(timer));
                    self.signals.extend(signal);
                    self.timers.extend(entry);
                }
            }
        }
        self.net.expire();
        self.settle_network();
    }

    fn reschedule(&mut self, timer: Timer, old: Countdown, new: Countdown) {
        if let Some(entry) = old.entry(timer) {
            self.timers.remove(&entry);
        }
        self.timers.extend(new.entry(timer));
    }

    /// Sets an existing timer of a process, and returns its previous setting.
    pub(crate) fn set_timer(&mut self, pid: Pid, id: TimerId, new: Countdown) -> Countdown {
        let timer = self.process(pid).timers.get_mut(&id).expect("the caller has checked it");
        let old = std::mem::replace(&mut timer.countdown, new);
        self.reschedule(Timer::Process(pid, id), old, new);
        old
    }

    /// Completes the description of a signal that a process takes, if it comes from a timer.
    pub(crate) fn count_overrun(&mut self, pid: Pid, info: &mut Siginfo) {
        if info.code == libc::SI_TIMER
            && let Some(timer) = self.process(pid).timers.get_mut(&TimerId::Posix(info.pid))
        {
            timer.overrun =
                std::mem::take(&mut timer.expirations).saturating_sub(1).min(i32::MAX as u64) as u32;
            info.uid = timer.overrun;
        }
    }

    pub(crate) fn delete_timer(&mut self, pid: Pid, id: TimerId) {
        if let Some(timer) = self.process(pid).timers.remove(&id) {
            self.reschedule(Timer::Process(pid, id), timer.countdown, Countdown::default());
        }
    }

    pub(crate) fn set_timerfd(&mut self, id: FileId, new: TimerFd) {
        let Object::TimerFd(timer) = &mut self.file(id).object else { return };
        let old = std::mem::replace(timer, new);
        self.reschedule(Timer::File(id), old.countdown, new.countdown);
    }
}
