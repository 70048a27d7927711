//! Processes and threads, and what blocked threads wait for.

use super::output::{Channel, Stream};
use super::timer::{ProcessTimer, Timer, TimerId};
use super::{Descriptor, Fd, FileId, Kernel, Object, Pid, Signal, Tid};
use crate::disk::Ino;
use crate::sys::start::ENFORCED_LIMITS;
use netsplit::process::sorted::Map;

/// The soft and the hard limit on a resource.
pub(crate) type Limit = [u64; 2];

const UNLIMITED: u64 = libc::RLIM_INFINITY;

#[derive(Default)]
pub(crate) struct Process {
    /// 0 if it was started from outside.
    pub(crate) parent: Pid,
    /// The id of the further process that it is, or descends from.
    pub(crate) origin: Option<u64>,
    /// The fds whose calls the simulator answers or logs. The real kernel answers those of all others.
    pub(super) fds: Map<Fd, Descriptor>,
    pub(crate) timers: Map<TimerId, ProcessTimer>,
    pub(crate) next_timer: i32,
    pub(crate) limits: [Limit; 16],
    pub(crate) nice: i32,
    pub(crate) user: crate::User,
    /// Root has set `PR_SET_KEEPCAPS`, so it can change its groups after its uid.
    pub(crate) keeps_privileges: bool,
    /// The effective uid and gid that it gets if its last `execve` succeeds.
    pub(crate) next_ids: Option<[u32; 2]>,
    pub(crate) is_dumpable: bool,
    /// The simulated time that has passed while its threads ran.
    pub(crate) cpu_time: u64,
    /// The signal that has stopped it.
    pub(crate) stopped_by: Option<i32>,
    /// A stop or a continuation that its parent has not waited for: the `CLD_*` code and the signal.
    pub(crate) unreported: Option<(i32, i32)>,
    /// A signal was sent to it, and may still be pending in the real kernel.
    pub(crate) may_have_signals: bool,
    /// The thread that waits in `vfork` until this process executes a program or ends.
    pub(crate) vfork_parent: Option<Tid>,
    /// The process whose record lock it waits for.
    pub(crate) waits_for_lock_of: Option<Pid>,
}

impl Process {
    pub(crate) fn is_privileged(&self) -> bool {
        self.user.effective()[0] == 0 || self.keeps_privileges
    }

    fn new() -> Process {
        let mut limits = [[UNLIMITED; 2]; 16];
        for (resource, soft) in ENFORCED_LIMITS {
            limits[resource as usize] =
                [soft, if resource == libc::RLIMIT_NOFILE { soft } else { UNLIMITED }];
        }
        Process { limits, is_dumpable: true, ..Process::default() }
    }
}

#[derive(Default)]
pub(crate) struct Thread {
    pub(crate) pid: Pid,
    /// `None` if it is ready or running.
    pub(crate) wait: Option<Wait>,
    pub(super) deadline: Option<u64>,
    /// The time of the wall clock for which its deadline stands, if any.
    pub(crate) wall_deadline: Option<u64>,
    /// When it last blocked.
    pub(super) blocked_at: u64,
    /// Its position among all waiters.
    pub(crate) waiting_since: u64,
    /// A futex call has woken it.
    pub(crate) is_woken: bool,
    /// The duration of its last call, if that was a very short sleep.
    pub(crate) last_nap: Option<u64>,
    /// A `SCHED_*`.
    pub(crate) policy: i32,
}

/// The event for which a thread waits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Wait {
    /// A change of one of these files.
    Files(Vec<FileId>),
    Futex {
        key: FutexKey,
        mask: u32,
        expected: u32,
        address: u64,
        is_shared: bool,
    },
    /// A change in the state of a child.
    Child,
    /// The release of a file lock or a semaphore.
    Lock,
    /// A signal in this set.
    Signals(u64),
    /// Only its deadline or a signal.
    Sleep,
    /// Its deadline. Signals do not interrupt it.
    Delay,
    /// A change of memory by another thread, or a signal.
    Spin,
    /// Its `vfork` child.
    Vfork,
    /// `SIGCONT`.
    Stopped,
    /// It has exited, but leads a process whose other threads go on.
    Exited,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FutexKey {
    Private(Pid, u64),
    /// An offset in memory that processes share.
    Shared(Ino, u64),
}

impl Kernel {
    pub(crate) fn process(&mut self, pid: Pid) -> &mut Process {
        self.processes.get_mut(&pid).expect("the process exists")
    }

    /// Returns the effective uid and gid of a process. One that has ended had those of the node.
    pub(crate) fn ids_of(&self, pid: Pid) -> [u32; 2] {
        self.processes.get(&pid).map_or(&self.user, |process| &process.user).effective()
    }

    pub(crate) fn thread(&mut self, tid: Tid) -> &mut Thread {
        self.threads.get_mut(&tid).expect("the thread exists")
    }

    /// Returns the threads of a process, the leader first.
    pub(crate) fn threads_of(&self, pid: Pid) -> Vec<Tid> {
        self.threads.iter().filter(|(_, thread)| thread.pid == pid).map(|(tid, _)| *tid).collect()
    }

    pub(crate) fn add_thread(&mut self, tid: Tid, pid: Pid) {
        self.threads.insert(tid, Thread { pid, policy: libc::SCHED_OTHER, ..Thread::default() });
        self.ready.push(tid);
    }

    pub(crate) fn remove_thread(&mut self, tid: Tid) {
        if self.threads.contains_key(&tid) {
            self.unblock(tid);
            self.threads.remove(&tid);
            self.ready.retain(|ready| *ready != tid);
        }
    }

    /// Adds a process that has no parent in the node, with its stdin, stdout and stderr.
    pub(crate) fn add_first_process(&mut self, pid: Pid, origin: Option<u64>) {
        self.processes.insert(pid, Process { origin, user: self.user.clone(), ..Process::new() });
        self.add_thread(pid, pid);
        let stdin = if origin.is_none() { self.create_stdin() } else { self.create_empty_pipe() };
        let [stdout, stderr] = [Channel::Stdout, Channel::Stderr]
            .map(|channel| self.create(Object::Output(Stream { process: origin, channel }), libc::O_WRONLY));
        for (fd, file) in [stdin, stdout, stderr].into_iter().enumerate() {
            self.install(pid, fd as i32, file, false);
        }
    }

    pub(crate) fn fork(&mut self, parent: Pid, child: Pid) {
        let Process { fds, limits, nice, origin, user, .. } = self.process(parent);
        let process = Process {
            parent,
            fds: fds.clone(),
            limits: *limits,
            nice: *nice,
            user: user.clone(),
            origin: *origin,
            ..Process::new()
        };
        process.fds.values().for_each(|descriptor| self.hold(descriptor.file));
        self.processes.insert(child, process);
    }

    pub(crate) fn exec(&mut self, pid: Pid) {
        let process = self.process(pid);
        let next = process.next_ids.take().unwrap_or(process.user.effective());
        for ([_, effective, saved], id) in process.user.ids.iter_mut().zip(next) {
            (*effective, *saved) = (id, id);
        }
        process.keeps_privileges = false;

        let closing = self.process(pid).fds.iter().filter(|(_, descriptor)| descriptor.is_cloexec);
        closing.map(|(fd, _)| *fd).collect::<Vec<_>>().into_iter().for_each(|fd| self.close(pid, fd));
        let timers = self.process(pid).timers.keys().copied().filter(|id| *id != TimerId::Alarm);
        timers.collect::<Vec<_>>().into_iter().for_each(|id| self.delete_timer(pid, id));
        self.wake_lock_waiters();
        if let Some(parent) = self.process(pid).vfork_parent.take() {
            self.wake(parent);
        }
    }

    /// Removes a process whose threads have ended.
    pub(crate) fn exit(&mut self, pid: Pid, status: i32) {
        self.threads_of(pid).into_iter().for_each(|tid| self.remove_thread(tid));
        self.process(pid).fds.values_mut().for_each(|descriptor| descriptor.is_cloexec = true);
        self.exec(pid);
        self.delete_timer(pid, TimerId::Alarm);
        if let Some(Process { parent: 0, origin: Some(id), .. }) = self.processes.remove(&pid) {
            self.report_exit(id, status);
        }
        self.signals.retain(|signal| signal.pid != pid);
        let pidfds =
            self.files.iter().filter(|(_, file)| matches!(file.object, Object::PidFd(of) if of == pid));
        pidfds.map(|(id, _)| *id).collect::<Vec<_>>().into_iter().for_each(|id| self.notify(id, !0));
        self.wake_if(|thread| thread.wait == Some(Wait::Child));
    }

    /// Makes a thread wait that is not in [`ready`](Kernel::ready).
    pub(crate) fn block(&mut self, tid: Tid, wait: Wait, deadline: Option<u64>) {
        let since = self.next_number();
        self.thread(tid).blocked_at = self.now;
        let thread = self.thread(tid);
        (thread.wait, thread.waiting_since) = (Some(wait), since);
        self.set_deadline(tid, deadline);
    }

    pub(super) fn set_deadline(&mut self, tid: Tid, deadline: Option<u64>) {
        // Longer timeouts would overflow the simulation's clock.
        let deadline = deadline.filter(|deadline| *deadline < 1 << 62);
        if let Some(old) = std::mem::replace(&mut self.thread(tid).deadline, deadline) {
            self.timers.remove(&(old, Timer::Thread(tid)));
        }
        self.timers.extend(deadline.map(|deadline| (deadline, Timer::Thread(tid))));
    }

    /// Ends the wait of a thread without making it ready. Returns whether it waited.
    pub(crate) fn unblock(&mut self, tid: Tid) -> bool {
        let Some(thread) = self.threads.get_mut(&tid) else { return false };
        let has_waited = thread.wait.take().is_some();
        thread.wall_deadline = None;
        self.set_deadline(tid, None);
        has_waited
    }

    pub(crate) fn wake(&mut self, tid: Tid) {
        if self.unblock(tid) {
            self.ready.push(tid);
        }
    }

    /// Makes all threads try again that wait for a lock, since one may have been released.
    pub(crate) fn wake_lock_waiters(&mut self) {
        self.processes.values_mut().for_each(|process| process.waits_for_lock_of = None);
        self.wake_if(|thread| thread.wait == Some(Wait::Lock));
    }

    pub(crate) fn wake_if(&mut self, condition: impl Fn(&Thread) -> bool) {
        let woken = self.threads.iter().filter(|(_, thread)| condition(thread)).map(|(tid, _)| *tid);
        woken.collect::<Vec<_>>().into_iter().for_each(|tid| self.wake(tid));
    }

    /// Stops a process, or continues it.
    pub(crate) fn set_stopped(&mut self, pid: Pid, by: Option<i32>) {
        let process = self.process(pid);
        if std::mem::replace(&mut process.stopped_by, by).is_some() == by.is_some() {
            return;
        }
        process.unreported =
            Some(by.map_or((libc::CLD_CONTINUED, libc::SIGCONT), |signal| (libc::CLD_STOPPED, signal)));
        let parent = process.parent;
        self.signals.push(Signal::new(libc::SIGCHLD, parent));
        self.wake_if(|thread| {
            thread.wait == Some(Wait::Child) || thread.pid == pid && thread.wait == Some(Wait::Stopped)
        });
    }
}
