//! Answers system calls.

use super::answer::{Answer, Next, Try, done};
use super::files::takes_file;
use super::memory::{micro_span, seconds_and, signals, span, word};
use super::threads::{pending, repeat};
use super::{LOOK, Machine, SYNC, Wait};
use crate::kernel::Process;
use crate::system::{self, Registers, Status, Thread, name_of, registers, set_registers, skip_call, write};

impl Machine {
    /// A thread is about to make a system call.
    pub(super) fn call(&mut self, id: Thread) -> Next {
        let call = registers(id);
        self.log(id, &call);
        let process = self.process_of(id);
        if self.copies_to_low(process, &call) {
            return self.copy_to_low(id, process, &call).unwrap_or(Next::Park);
        }
        match self.on_files(process, id, &call, Try::First) {
            Answer::Done(result) => return done(id, result),
            Answer::Wait(until) => return self.park(id, Wait::Call(call), until),
            Answer::Real => {}
        }
        let [first, second, third, fourth] = [call.rdi, call.rsi, call.rdx, call.r10];
        match call.orig_rax as i64 {
            libc::SYS_clock_gettime => {
                self.clock += LOOK;
                let now = self.clock + if is_wall_clock(first) { self.ahead } else { 0 };
                write(id, second, &seconds_and(now, 1));
                done(id, 0)
            }
            libc::SYS_clock_getres => {
                write(id, second, &seconds_and(1, 1));
                done(id, 0)
            }
            libc::SYS_gettimeofday => {
                self.clock += LOOK;
                write(id, first, &seconds_and(self.clock + self.ahead, 1_000));
                done(id, 0)
            }
            libc::SYS_time => {
                let seconds = (self.clock + self.ahead) / 1_000_000_000;
                if first != 0 {
                    write(id, first, &seconds.to_ne_bytes());
                }
                done(id, seconds as i64)
            }
            // Processor time: all that passes.
            libc::SYS_times => done(id, (self.clock / 10_000_000) as i64),
            libc::SYS_getrusage => {
                let mut usage = [0; 144];
                usage[..16].copy_from_slice(&seconds_and(self.clock, 1_000));
                write(id, second, &usage);
                done(id, 0)
            }
            libc::SYS_getrandom => {
                let bytes = self.random.bytes(second.min(1 << 20) as usize);
                write(id, first, &bytes);
                done(id, bytes.len() as i64)
            }
            libc::SYS_sched_getaffinity => {
                let size = (second as usize).min(128) & !7;
                let mut processors = vec![0; size];
                processors.iter_mut().take(1).for_each(|first| *first = 1);
                write(id, third, &processors);
                done(id, 8.min(size) as i64)
            }
            libc::SYS_getcpu => {
                for at in [first, second].into_iter().filter(|at| *at != 0) {
                    write(id, at, &[0; 4]);
                }
                done(id, 0)
            }
            libc::SYS_sched_setaffinity | libc::SYS_sched_setscheduler | libc::SYS_sched_setparam => {
                done(id, 0)
            }
            libc::SYS_sched_getscheduler | libc::SYS_sched_getparam | libc::SYS_sched_get_priority_max => {
                done(id, 0)
            }
            libc::SYS_sched_get_priority_min | libc::SYS_sync_file_range | libc::SYS_ioprio_set => {
                done(id, 0)
            }
            libc::SYS_sched_yield => {
                skip_call(id, 0);
                self.clock += LOOK;
                Next::Yield
            }
            libc::SYS_sysinfo => {
                write(id, first, &system_information(self.clock));
                done(id, 0)
            }
            libc::SYS_statfs | libc::SYS_fstatfs => self.describe_disk(id, &call),
            libc::SYS_stat | libc::SYS_lstat | libc::SYS_fstat | libc::SYS_newfstatat | libc::SYS_statx => {
                self.describe_file(id, &call)
            }
            libc::SYS_getrlimit => done(id, limit(id, first, second)),
            libc::SYS_prlimit64 => done(id, limit(id, second, fourth)),
            libc::SYS_setrlimit => done(id, 0),
            libc::SYS_nanosleep => self.park(id, Wait::Sleep, Some(self.clock + span(id, first))),
            libc::SYS_clock_nanosleep => {
                let (span, is_absolute) = (span(id, third), second & 1 == 1);
                let until =
                    if is_absolute { self.reading(span, is_wall_clock(first)) } else { self.clock + span };
                self.park(id, Wait::Sleep, Some(until))
            }
            libc::SYS_alarm => {
                let left = self.set_alarm(process, Some((first * 1_000_000_000, 0)));
                done(id, left.0.div_ceil(1_000_000_000) as i64)
            }
            libc::SYS_setitimer | libc::SYS_getitimer if first as i32 != libc::ITIMER_REAL => done(id, 0),
            number @ (libc::SYS_setitimer | libc::SYS_getitimer) => {
                let (setting, old) =
                    if number == libc::SYS_setitimer { (second, third) } else { (0, second) };
                let spans = (setting != 0).then(|| (micro_span(id, setting + 16), micro_span(id, setting)));
                let (left, interval) = self.set_alarm(process, spans);
                if old != 0 {
                    write(id, old, &[seconds_and(interval, 1_000), seconds_and(left, 1_000)].concat());
                }
                done(id, 0)
            }
            libc::SYS_futex => self.futex(id, process, &call),
            libc::SYS_fsync | libc::SYS_fdatasync => {
                self.park(id, Wait::Disk(Some(first as i32)), Some(self.clock + SYNC))
            }
            libc::SYS_sync | libc::SYS_syncfs => self.park(id, Wait::Disk(None), Some(self.clock + SYNC)),
            libc::SYS_exit => self.exit_thread(id, process),
            libc::SYS_exit_group => {
                self.exiting = Some(process);
                Next::Go
            }
            libc::SYS_wait4 | libc::SYS_waitid => self.wait_for_child(id, &call),
            libc::SYS_flock => self.lock_file(id, &call),
            libc::SYS_pause | libc::SYS_rt_sigsuspend | libc::SYS_rt_sigtimedwait => {
                self.wait_for_signal(id, &call)
            }
            number @ (libc::SYS_kill | libc::SYS_tkill | libc::SYS_tgkill | libc::SYS_rt_sigqueueinfo) => {
                let signal = if number == libc::SYS_tgkill { third } else { second } as u32;
                let target =
                    self.tasks.iter().find(|task| task.inner == first as Thread).map(|task| task.process);
                if signal > 0 && target.is_some_and(|target| self.kernel.signal(target, signal)) {
                    return done(id, 0);
                }
                system::resume_to_end_of_call(id);
                let next = match self.wait_for(id) {
                    Some(Status::Stopped { .. }) => Next::Go,
                    _ => return Next::Park,
                };
                match target.filter(|target| signal as i32 == libc::SIGKILL && *target != process) {
                    Some(target) => self.process_gone(target, libc::SIGKILL),
                    None => self.events(),
                }
                next
            }
            // A real file, also as standard output.
            number if takes_file(number) => Next::Go,
            libc::SYS_dup2 | libc::SYS_dup3 | libc::SYS_close_range => Next::Go,
            number => {
                let name = name_of(number);
                if !self.turn.refused.contains(&name) {
                    self.turn.refused.push(name);
                }
                done(id, -i64::from(libc::ENOSYS))
            }
        }
    }

    /// Sets when a process gets SIGALRM, unless `spans` is `None`; 0 is never. Returns the time that was left and the interval.
    fn set_alarm(&mut self, process: Process, spans: Option<(u64, u64)>) -> (u64, u64) {
        let now = self.clock;
        let old = match spans {
            Some((0, _)) => self.alarms.remove(&process),
            Some((first, interval)) => self.alarms.insert(process, (now + first, interval)),
            None => self.alarms.get(&process).copied(),
        };
        old.map_or((0, 0), |(deadline, interval)| (deadline.saturating_sub(now), interval))
    }

    /// Tries the calls again that wait for simulated descriptors. Returns whether one has got on.
    pub(super) fn try_calls_again(&mut self) -> bool {
        let waiting = self.tasks.iter().filter_map(|task| match &task.wait {
            Some(Wait::Call(call)) => Some((task.id, task.process, *call, task.moved)),
            _ => None,
        });
        let mut found = false;
        for (id, process, call, moved) in waiting.collect::<Vec<_>>() {
            if let Answer::Done(result) = self.on_files(process, id, &call, Try::Again) {
                self.wake_with(id, result);
                found = true;
            }
            found |= self.task(id).is_some_and(|task| task.moved != moved);
        }
        found
    }

    /// The deadline of a thread has come.
    pub(super) fn time_out(&mut self, id: Thread) {
        let Some(task) = self.task(id) else { return };
        let process = task.process;
        match task.wait.clone() {
            Some(Wait::Call(call)) => match self.on_files(process, id, &call, Try::Late) {
                Answer::Done(result) => self.wake_with(id, result),
                _ => self.wake_with(id, -i64::from(libc::EAGAIN)),
            },
            Some(Wait::Futex { .. }) => self.wake_with(id, -i64::from(libc::ETIMEDOUT)),
            Some(Wait::Sleep) => self.wake_with(id, 0),
            Some(Wait::Disk(file)) => {
                let synced = match file {
                    Some(file) => self.container.sync(id, file),
                    None => self.container.sync_all(),
                };
                self.wake_with(id, if synced.is_ok() { 0 } else { -i64::from(libc::EBADF) });
            }
            Some(Wait::Signal { .. }) => self.wake_with(id, -i64::from(libc::EAGAIN)),
            Some(Wait::Child) => {
                repeat(id, &registers(id));
                self.wake(id);
            }
            Some(Wait::Fork | Wait::Exit) | None => {}
        }
    }

    /// Lets the real kernel say whether a child has ended. If none has, the thread waits for the next one.
    fn wait_for_child(&mut self, id: Thread, call: &Registers) -> Next {
        let (asking, options) = match call.orig_rax as i64 {
            libc::SYS_wait4 => (Registers { rdx: call.rdx | libc::WNOHANG as u64, ..*call }, call.rdx),
            _ => (Registers { r10: call.r10 | libc::WNOHANG as u64, ..*call }, call.r10),
        };
        set_registers(id, &asking);
        system::resume_to_end_of_call(id);
        if !matches!(self.wait_for(id), Some(Status::Stopped { .. })) {
            return Next::Park;
        }
        let after = registers(id);
        let is_empty = match call.orig_rax as i64 {
            libc::SYS_wait4 => after.rax == 0,
            _ => after.rax == 0 && call.rdx != 0 && word(id, call.rdx + 12) == 0,
        };
        if is_empty && options & libc::WNOHANG as u64 == 0 {
            set_registers(id, call);
            return self.park(id, Wait::Child, None);
        }
        set_registers(id, &Registers { rdx: call.rdx, r10: call.r10, ..after });
        Next::Go
    }

    /// Lets the real kernel lock a file, without waiting. If another thread has it, this one tries again after a while.
    fn lock_file(&mut self, id: Thread, call: &Registers) -> Next {
        const PAUSE: u64 = 1_000_000;
        set_registers(id, &Registers { rsi: call.rsi | libc::LOCK_NB as u64, ..*call });
        system::resume_to_end_of_call(id);
        if !matches!(self.wait_for(id), Some(Status::Stopped { .. })) {
            return Next::Park;
        }
        let after = registers(id);
        if after.rax as i64 == -i64::from(libc::EWOULDBLOCK) && call.rsi as i32 & libc::LOCK_NB == 0 {
            set_registers(id, call);
            return self.park(id, Wait::Child, Some(self.clock + PAUSE));
        }
        set_registers(id, &Registers { rsi: call.rsi, ..after });
        Next::Go
    }

    /// Lets the real kernel describe a file system, and replaces its size: 16 million blocks and files, half of which are free.
    fn describe_disk(&mut self, id: Thread, call: &Registers) -> Next {
        let Some(result) = self.call_instead(id, call) else { return Next::Park };
        if result == 0 {
            let counts: [u64; 6] = [1 << 24, 1 << 23, 1 << 23, 1 << 24, 1 << 23, 0];
            write(id, call.rsi + 16, &counts.map(u64::to_ne_bytes).concat());
        }
        Next::Go
    }

    /// Waits for a signal, unless it is there.
    fn wait_for_signal(&mut self, id: Thread, call: &Registers) -> Next {
        let (wanted, until) = match call.orig_rax as i64 {
            libc::SYS_rt_sigsuspend => (!signals(id, call.rdi), None),
            libc::SYS_rt_sigtimedwait => {
                (signals(id, call.rdi), (call.rdx != 0).then(|| self.clock + span(id, call.rdx)))
            }
            _ => (!0, None),
        };
        match pending(id).0 & wanted {
            0 => self.park(id, Wait::Signal { wanted }, until),
            _ => Next::Go,
        }
    }

    /// The first thread of a process ends for the real kernel when the others have ended.
    fn exit_thread(&mut self, id: Thread, process: Process) -> Next {
        if id != process || !self.tasks.iter().any(|task| task.process == process && task.id != id) {
            return Next::Go;
        }
        system::resume(id, 0);
        self.park(id, Wait::Exit, None)
    }

    /// Returns the monotonic clock when a clock shows `time`.
    pub(super) fn reading(&self, time: u64, is_wall_clock: bool) -> u64 {
        time.saturating_sub(if is_wall_clock { self.ahead } else { 0 })
    }
}

fn is_wall_clock(clock: u64) -> bool {
    matches!(clock as i32, libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_TAI)
}

/// A machine with 4 GiB of memory, half of which is free.
fn system_information(clock: u64) -> [u8; 112] {
    let mut information = [0; 112];
    let numbers = [clock / 1_000_000_000, 0, 0, 0, 4 << 30, 2 << 30];
    for (place, number) in information.chunks_mut(8).zip(numbers) {
        place.copy_from_slice(&number.to_ne_bytes());
    }
    information[80] = 1; // processes
    information[104] = 1; // the unit of memory
    information
}

/// Says that there is no limit, but one for descriptors.
fn limit(id: Thread, resource: u64, old: u64) -> i64 {
    let limit = match resource as u32 {
        libc::RLIMIT_NOFILE => 15_000,
        libc::RLIMIT_STACK => 8 << 20,
        _ => u64::MAX,
    };
    if old != 0 {
        write(id, old, &[limit.to_ne_bytes(), limit.to_ne_bytes()].concat());
    }
    0
}
