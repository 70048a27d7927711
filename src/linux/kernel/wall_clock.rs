//! Steps of the wall clock. As POSIX demands for `clock_settime`, they move absolute deadlines of that clock, and no relative ones.

use super::{Kernel, Object};

impl Kernel {
    /// Returns the monotonic time at which the wall clock shows `time`, unless it steps.
    pub(crate) fn monotonic_time_of(&self, time: u64) -> u64 {
        time.saturating_sub(self.wall_offset)
    }

    pub(super) fn set_wall_offset(&mut self, offset: u64) {
        let step = i128::from(offset) - i128::from(std::mem::replace(&mut self.wall_offset, offset));
        if step != 0 {
            self.move_waits();
            self.move_posix_timers(step);
            self.move_timerfds(step);
        }
    }

    fn move_waits(&mut self) {
        let waits = self.threads.iter().filter_map(|(tid, thread)| Some((*tid, thread.wall_deadline?)));
        for (tid, time) in waits.collect::<Vec<_>>() {
            self.set_deadline(tid, Some(self.monotonic_time_of(time)));
        }
    }

    fn move_posix_timers(&mut self, step: i128) {
        let timers = self
            .processes
            .iter()
            .flat_map(|(pid, process)| process.timers.iter().map(|(id, timer)| (*pid, *id, timer.countdown)));
        for (pid, id, countdown) in timers.filter(|(.., it)| it.follows_wall_clock).collect::<Vec<_>>() {
            self.set_timer(pid, id, countdown.stepped(step));
        }
    }

    fn move_timerfds(&mut self, step: i128) {
        let timers = self.files.iter().filter_map(|(id, file)| match file.object {
            Object::TimerFd(timer) if timer.countdown.follows_wall_clock => Some((*id, timer)),
            _ => None,
        });
        for (id, mut timer) in timers.collect::<Vec<_>>() {
            timer.earlier = timer.take_expirations(self.now);
            timer.countdown = timer.countdown.stepped(step);
            timer.is_cancelled = timer.cancels_on_step;
            self.set_timerfd(id, timer);

            if timer.is_readable(self.now) {
                self.notify(id, libc::EPOLLIN);
            }
        }
    }
}
