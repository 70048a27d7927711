//! Threads and processes: runs one until it waits, and follows those that begin and end.

use super::answer::Next;
use super::{LOOK, Machine, Task, Wait, poll, watch};
use crate::system::{
    self, Registers, Status, Thread, event_message, read, registers, set_registers, skip_call, write,
};
use std::fs::read_to_string;

/// A thread that makes this many stops without waiting lets another one run.
const PATIENCE: u32 = 2_000;

/// After this many seconds of computing without a system call, time passes.
const ENDLESS: u32 = 10;
/// The time that passes while a thread waits in a call that only the real kernel knows.
const WAIT: u64 = 100_000_000;

/// A thread spins if it looks at the clock `ROUNDS * LOOKS` times without a system call, which takes 0.1 s. It stops
/// after each round, so that the watch does not interrupt it.
const ROUNDS: u32 = 20;
const LOOKS: u64 = 100_000;
/// Once a thread has spun, fewer looks are enough.
const LOOKS_AGAIN: u64 = 200;
/// The longest sleep of a thread that spins, in nanoseconds.
const LONGEST_NAP: u64 = 10_000_000;

/// Chooses the events that stop a program.
pub(super) fn trace(first: Thread) {
    let options = libc::PTRACE_O_TRACESECCOMP
        | libc::PTRACE_O_TRACECLONE
        | libc::PTRACE_O_TRACEFORK
        | libc::PTRACE_O_TRACEVFORK
        | libc::PTRACE_O_TRACEVFORKDONE
        | libc::PTRACE_O_TRACEEXEC
        | libc::PTRACE_O_EXITKILL
        | libc::PTRACE_O_TRACESYSGOOD;
    system::set_options(first, options);
}

impl Machine {
    pub(super) fn add(&mut self, id: Thread, (process, inner): (Thread, Thread)) {
        let (order, wait, deadline) = (self.next_order, None, None);
        self.next_order += 1;
        self.tasks.push(Task {
            id,
            inner,
            process,
            order,
            wait,
            deadline,
            moved: 0,
            signal: 0,
            releases: None,
            spins: None,
        });
        self.ready.push(id);
    }

    /// Returns a thread, unless it has ended.
    pub(super) fn task(&mut self, id: Thread) -> Option<&mut Task> {
        self.tasks.iter_mut().find(|task| task.id == id)
    }

    pub(super) fn process_of(&self, id: Thread) -> Thread {
        self.tasks.iter().find(|task| task.id == id).map_or(id, |task| task.process)
    }

    /// Runs a thread until it waits.
    pub(super) fn run(&mut self, id: Thread) {
        let Some(task) = self.task(id) else { return };
        let mut signal = std::mem::take(&mut task.signal);
        for stops in 1.. {
            let Some(status) = self.run_to_stop(id, signal) else { return self.all_gone() };
            signal = 0;
            let next = match status {
                Status::Ended(status) => return self.gone(id, status),
                Status::Stopped { signal, event } => self.stopped(id, signal, event),
            };
            let can_go_on = stops < PATIENCE && self.clock <= self.horizon;
            match next {
                Next::Go if can_go_on => {}
                Next::GoWith(other) if can_go_on => signal = other,
                Next::Park => return,
                Next::Go | Next::Yield => return self.ready.push(id),
                Next::GoWith(signal) => {
                    self.task(id).expect("it is stopped").signal = signal;
                    return self.ready.push(id);
                }
            }
        }
    }

    /// Returns `None` if all threads have ended.
    fn run_to_stop(&mut self, id: Thread, mut signal: i32) -> Option<Status> {
        let has_spun = self.task(id).is_some_and(|task| task.spins.is_some());
        let (looks, mut rounds) = if has_spun { (LOOKS_AGAIN, 1) } else { (LOOKS, ROUNDS) };
        loop {
            self.page.set(self.clock, self.ahead, looks);
            self.watch.begin(id);
            system::resume(id, std::mem::take(&mut signal));
            let status = self.wait_for(id);
            self.watch.end();
            self.clock = self.clock.max(self.page.get());
            self.kernel.now = self.clock;
            rounds -= 1;
            let is_call = matches!(status, Some(Status::Stopped { event: libc::PTRACE_EVENT_SECCOMP, .. }));
            if rounds == 0 || !is_call || !self.page.is_used_up() {
                return status;
            }
        }
    }

    /// Waits until a thread stops or ends. Others can only begin or end meanwhile.
    pub(super) fn wait_for(&mut self, id: Thread) -> Option<Status> {
        if let Some(place) = self.early.iter().position(|(early, _)| *early == id) {
            return Some(self.early.remove(place).1);
        }
        loop {
            match system::wait(-1)? {
                (who, status) if who == id => return Some(status),
                (who, status @ Status::Stopped { .. }) => self.early.push((who, status)),
                (who, Status::Ended(_)) => self.forget(who),
            }
        }
    }

    fn stopped(&mut self, id: Thread, signal: i32, event: i32) -> Next {
        match event {
            libc::PTRACE_EVENT_SECCOMP if self.page.is_used_up() => self.nap(id),
            libc::PTRACE_EVENT_SECCOMP => {
                self.interruptions = 0;
                if let Some(Task { spins: Some(spins), .. }) = self.task(id) {
                    *spins = 0;
                }
                let next = self.call(id);
                self.clock += self.call_time;
                next
            }
            libc::PTRACE_EVENT_CLONE | libc::PTRACE_EVENT_FORK | libc::PTRACE_EVENT_VFORK => {
                let new = event_message(id);
                self.wait_for(new);
                let ids = ids_of(new);
                self.add(new, ids);
                if ids.0 == new {
                    self.kernel.fork(self.process_of(id), new);
                }
                if event == libc::PTRACE_EVENT_VFORK {
                    self.task(new).expect("it was added").releases = Some(id);
                    self.task(id).expect("it is stopped").wait = Some(Wait::Fork);
                    system::resume(id, 0);
                    return Next::Park;
                }
                Next::Go
            }
            libc::PTRACE_EVENT_EXEC => {
                let process = self.process_of(id);
                self.kernel.exec(process);
                self.release(id);
                self.clean(id);
                Next::Go
            }
            0 if signal == watch::KICK => match self.watch.was_computing() {
                Some(was_computing) => self.interrupted(was_computing),
                None => Next::Go,
            },
            0 if signal == libc::SIGSEGV && self.cycles(id) => Next::Go,
            0 if self.process_of(id) == self.first && ends(id, signal) => {
                // Linux protects the first process of a container from signals, even from its own faults.
                self.turn.ended = Some(signal);
                self.kill();
                Next::Park
            }
            0 if signal != libc::SIGSTOP && signal != libc::SIGTRAP => Next::GoWith(signal),
            _ => Next::Go,
        }
    }

    /// Lets a thread sleep that spins on the clock, twice as long each time. Otherwise, each simulated second would take a real one or more.
    fn nap(&mut self, id: Thread) -> Next {
        let spins = self.task(id).expect("it has stopped").spins.get_or_insert(0);
        *spins = (*spins + 1).min(32);
        let nap = ((LOOKS_AGAIN * LOOK) << *spins).min(LONGEST_NAP);
        self.park(id, Wait::Sleep, Some(self.clock + nap))
    }

    /// The watch has interrupted a thread. Alone, it only goes on, so that the real time has no influence.
    fn interrupted(&mut self, was_computing: bool) -> Next {
        self.interruptions += if was_computing { self.watch.hasten() } else { 0 };
        if !was_computing {
            // It waits in the real kernel.
            self.clock += WAIT;
        } else if self.interruptions >= ENDLESS {
            // It looks like an endless loop, and the simulation must get on.
            self.clock += watch::TURN;
        }
        self.turn.guesses += u64::from(was_computing && !self.ready.is_empty());
        Next::Yield
    }

    /// Lets the parent go on that waits for this process since `vfork`.
    fn release(&mut self, id: Thread) {
        let Some(parent) = self.task(id).and_then(|task| task.releases.take()) else { return };
        if self.task(parent).is_some() && self.wait_for(parent).is_some() {
            self.wake(parent);
        }
    }

    /// A thread has ended, and perhaps its process.
    fn gone(&mut self, id: Thread, status: i32) {
        self.release(id);
        let process = self.process_of(id);
        self.forget(id);
        let mut others = self.tasks.iter().filter(|task| task.process == process);
        // A call to `exit_group` or a signal ends all threads. They were stopped, and end now.
        let is_over = libc::WIFSIGNALED(status)
            || self.exiting == Some(process)
            || others.all(|task| matches!(task.wait, Some(Wait::Exit)));
        match is_over {
            true => self.process_gone(process, status),
            // The real kernel has cleared the word on which others wait for the end of a thread.
            false => self.look_at_words(),
        }
    }

    /// Waits until all threads of a process have ended, and tells all others.
    pub(super) fn process_gone(&mut self, process: Thread, mut status: i32) {
        while self.tasks.iter().any(|task| task.process == process) {
            match system::wait(-1) {
                Some((who, Status::Ended(last))) => {
                    self.forget(who);
                    status = if who == process { last } else { status };
                }
                Some((who, Status::Stopped { .. })) => system::resume(who, 0),
                None => return self.all_gone(),
            }
        }
        self.exiting = None;
        self.kernel.exit(process);
        self.alarms.remove(&process);
        self.low.retain(|(owner, _)| *owner != process);
        if process == self.first {
            self.turn.ended = Some(status);
            self.kill();
        }
        self.events();
    }

    fn forget(&mut self, id: Thread) {
        self.tasks.retain(|task| task.id != id);
        self.ready.retain(|ready| *ready != id);
    }

    fn all_gone(&mut self) {
        self.tasks.clear();
        self.ready.clear();
    }

    /// Kills all programs, and waits until they are gone.
    pub(super) fn kill(&mut self) {
        // All others end with the first process of the container.
        system::signal(self.first, libc::SIGKILL);
        while let Some((who, status)) = system::wait(-1) {
            if let Status::Stopped { .. } = status {
                system::resume(who, libc::SIGKILL);
            }
        }
        self.all_gone();
    }

    /// Lets a thread go on that has waited.
    pub(super) fn wake(&mut self, id: Thread) {
        if let Some(task) = self.task(id).filter(|task| task.wait.is_some()) {
            (task.wait, task.deadline) = (None, None);
            self.ready.push(id);
        }
    }

    /// Lets a thread go on, and its call return `result`.
    pub(super) fn wake_with(&mut self, id: Thread, result: i64) {
        skip_call(id, result);
        self.wake(id);
    }

    pub(super) fn park(&mut self, id: Thread, wait: Wait, deadline: Option<u64>) -> Next {
        let task = self.task(id).expect("it has stopped");
        (task.wait, task.deadline) = (Some(wait), deadline);
        Next::Park
    }

    /// After a signal was sent or a process has ended: lets threads go on that it concerns.
    pub(super) fn events(&mut self) {
        for (id, wait) in
            self.tasks.iter().filter_map(|task| Some((task.id, task.wait.clone()?))).collect::<Vec<_>>()
        {
            let call = registers(id);
            match wait {
                Wait::Child => repeat(id, &call),
                Wait::Signal { wanted } if pending(id).0 & wanted != 0 => {}
                Wait::Signal { .. } | Wait::Disk(_) | Wait::Fork | Wait::Exit => continue,
                _ if !is_signalled(id) => continue,
                // Linux never restarts these after the handler of a signal.
                _ if poll::waits_for_files(call.orig_rax as i64) || matches!(wait, Wait::Sleep) => {
                    skip_call(id, -i64::from(libc::EINTR));
                }
                _ => match std::mem::take(&mut self.task(id).expect("it waits").moved) {
                    0 => repeat(id, &call),
                    moved => skip_call(id, moved as i64),
                },
            }
            self.wake(id);
        }
    }

    /// Answers a thread that reads the processor's cycle counter, as Go and OpenSSL do.
    fn cycles(&mut self, id: Thread) -> bool {
        let (mut registers, mut code) = (registers(id), [0; 3]);
        read(id, registers.rip, &mut code);
        let length = match code {
            [0x0f, 0x31, _] => 2,
            [0x0f, 0x01, 0xf9] => 3,
            _ => return false,
        };
        self.clock += LOOK;
        (registers.rax, registers.rdx) = (self.clock & 0xffff_ffff, self.clock >> 32);
        if length == 3 {
            registers.rcx = 0;
        }
        registers.rip += length;
        set_registers(id, &registers);
        true
    }

    /// Takes from a new program what it could tell the real time with, and what is random.
    pub(super) fn clean(&mut self, id: Thread) {
        let mut at = registers(id).rsp;
        let mut next = || {
            let mut value = [0; 8];
            read(id, at, &mut value);
            at += 8;
            u64::from_ne_bytes(value)
        };
        next();
        while next() != 0 {} // arguments
        while next() != 0 {} // environment
        loop {
            match (next(), next()) {
                (libc::AT_NULL, _) => break,
                (libc::AT_SYSINFO_EHDR, library) => {
                    let installed = self.container.with_clock(|| self.page.install(id, library));
                    installed.expect("the memory of a new program can be written");
                }
                (libc::AT_RANDOM, place) => {
                    write(id, place, &self.random.bytes(16));
                }
                _ => {}
            }
        }
    }
}

/// Lets a stopped thread make its system call again when it goes on, after the handler of a signal if there is one.
pub(super) fn repeat(id: Thread, call: &Registers) {
    let registers = Registers { rip: call.rip - 2, rax: call.orig_rax, orig_rax: u64::MAX, ..*call };
    set_registers(id, &registers);
}

/// Returns the process of a thread, and the id of the thread that the program sees.
fn ids_of(thread: Thread) -> (Thread, Thread) {
    let status = read_to_string(format!("/proc/{thread}/status")).unwrap_or_default();
    let last = |name: &str| {
        let line = status.lines().find_map(|line| line.strip_prefix(name));
        line.and_then(|ids| ids.split_whitespace().last()?.parse().ok()).unwrap_or(thread)
    };
    (last("Tgid:"), last("NSpid:"))
}

/// Returns whether a signal ends the process of a thread, because nothing handles it.
fn ends(thread: Thread, signal: i32) -> bool {
    const HARMLESS: [i32; 9] = [
        libc::SIGCHLD,
        libc::SIGURG,
        libc::SIGWINCH,
        libc::SIGCONT,
        libc::SIGSTOP,
        libc::SIGTSTP,
        libc::SIGTTIN,
        libc::SIGTTOU,
        libc::SIGTRAP,
    ];
    !HARMLESS.contains(&signal) && signals_of(thread, "SigCgt:") >> (signal - 1) & 1 == 0
}

/// Returns a set of signals of a thread by its name in `/proc`.
fn signals_of(thread: Thread, name: &str) -> u64 {
    let status = read_to_string(format!("/proc/{thread}/status")).unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix(name));
    line.and_then(|set| u64::from_str_radix(set.trim(), 16).ok()).unwrap_or(0)
}

/// Returns the signals that wait for a thread, and those of them that it handles now.
pub(super) fn pending(thread: Thread) -> (u64, u64) {
    let set = |name: &str| signals_of(thread, name);
    let pending = set("SigPnd:") | set("ShdPnd:");
    if pending == 0 {
        return (0, 0);
    }
    // These do nothing unless the program handles them.
    let quiet = [libc::SIGCHLD, libc::SIGURG, libc::SIGWINCH, libc::SIGCONT];
    let quiet = quiet.iter().fold(0, |set, signal| set | 1 << (signal - 1)) & !set("SigCgt:");
    (pending, pending & !set("SigBlk:") & !set("SigIgn:") & !quiet)
}

fn is_signalled(thread: Thread) -> bool {
    pending(thread).1 != 0
}
