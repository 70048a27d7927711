//! Calls that describe the machine, which has one CPU, and that set the limits and priorities of processes.

use super::args::Ptr;
use super::{Call, Reply};
use crate::arch::layout::{Pod, Time};
use crate::errno::{EACCES, EINVAL, ENOSYS, EPERM, ESRCH, Result, ensure};
use crate::kernel::process::{Limit, Thread};
use crate::kernel::{Pid, Tid};
use crate::sys::start::ENFORCED_LIMITS;
use crate::{SECOND, arch, limits};

/// The release and the version that `uname` reports.
pub(super) const RELEASE: &str = "6.1.0-netsplit";
pub(super) const VERSION: &str = "#1 SMP";

/// The memory that every process appears to have, in bytes.
pub(super) const VIRTUAL: u64 = 64 << 20;
pub(super) const RESIDENT: u64 = 16 << 20;

pub(super) fn getrandom(call: &mut Call<'_>, to: Ptr<u8>, count: usize, flags: i32) -> Result<usize> {
    call.check_flags(flags, (libc::GRND_NONBLOCK | libc::GRND_RANDOM | libc::GRND_INSECURE) as i32)?;
    let bytes = call.kernel.random.bytes(count.min(32 << 20));
    to.write_many(call, &bytes).map(|()| bytes.len())
}

pub(super) fn uname(call: &mut Call<'_>, to: Ptr<[[u8; 65]; 6]>) -> Result<()> {
    let fields = ["Linux", call.kernel.net.hosts.name(), RELEASE, VERSION, arch::NAME, "(none)"];
    to.write(call, &fields.map(|field| Pod::from_bytes(&field.as_bytes()[..field.len().min(64)])))
}

pub(super) fn sysinfo(call: &mut Call<'_>, to: Ptr<libc::sysinfo>) -> Result<()> {
    let mut info = libc::sysinfo::zeroed();
    (info.uptime, info.procs) = ((call.kernel.now / SECOND) as i64, call.kernel.threads.len() as u16);
    (info.totalram, info.freeram, info.mem_unit) = (limits::MEMORY, limits::MEMORY / 2, 1);
    to.write(call, &info)
}

pub(super) fn getcpu(call: &mut Call<'_>, cpu: Ptr<u32>, node: Ptr<u32>) -> Result<()> {
    cpu.write_if_given(call, &0).and(node.write_if_given(call, &0))
}

/// Restartable sequences would tell the real CPU's number. Every program tries them, and does without, so this is not reported.
pub(super) fn rseq(_: &mut Call<'_>) -> Result<()> {
    Err(ENOSYS)
}

fn thread<'c>(call: &'c mut Call<'_>, tid: Tid) -> Result<&'c mut Thread> {
    call.kernel.threads.get_mut(if tid == 0 { &call.tid } else { &tid }).ok_or(ESRCH)
}

pub(super) fn getrlimit(call: &mut Call<'_>, resource: u32, to: Ptr<Limit>) -> Result<()> {
    prlimit(call, 0, resource, Ptr::new(0), to)
}

pub(super) fn setrlimit(call: &mut Call<'_>, resource: u32, new: Ptr<Limit>) -> Result<()> {
    prlimit(call, 0, resource, new, Ptr::new(0))
}

pub(super) fn prlimit(
    call: &mut Call<'_>,
    pid: Pid,
    resource: u32,
    new: Ptr<Limit>,
    to: Ptr<Limit>,
) -> Result<()> {
    let (pid, new) = (thread(call, pid)?.pid, new.read_if_given(call)?);
    let limit = call.kernel.process(pid).limits.get_mut(resource as usize).ok_or(EINVAL)?;
    let old = *limit;
    if let Some([soft, hard]) = new {
        ensure(soft <= hard, EINVAL)?;
        ensure(hard <= old[1], EPERM)?;
        *limit = [soft, hard];
        // A real core dump would go wherever the real system sends it.
        if resource != libc::RLIMIT_CORE && ENFORCED_LIMITS.iter().any(|(enforced, _)| *enforced == resource)
        {
            call.tracees.real(pid)?.set_limit(resource, soft);
        }
    }
    to.write_if_given(call, &old)
}

/// Returns the niceness of a process. That of a group or a user is the caller's.
fn niceness<'c>(call: &'c mut Call<'_>, which: u32, who: i32) -> Result<&'c mut i32> {
    ensure(which <= libc::PRIO_USER, EINVAL)?;
    let pid = thread(call, if which == libc::PRIO_PROCESS { who } else { 0 })?.pid;
    Ok(&mut call.kernel.process(pid).nice)
}

pub(super) fn getpriority(call: &mut Call<'_>, which: u32, who: i32) -> Result<i32> {
    Ok(20 - *niceness(call, which, who)?)
}

pub(super) fn setpriority(call: &mut Call<'_>, which: u32, who: i32, new: i32) -> Result<()> {
    let nice = niceness(call, which, who)?;
    ensure(new >= *nice, EACCES).map(|()| *nice = new.min(19))
}

pub(super) fn sched_yield(_: &mut Call<'_>) -> Result<Reply> {
    Ok(Reply::Yield)
}

pub(super) fn sched_getaffinity(call: &mut Call<'_>, tid: Tid, size: u32, to: Ptr<u64>) -> Result<usize> {
    ensure(size > 0 && size.is_multiple_of(8), EINVAL)?;
    thread(call, tid)?;
    to.write(call, &all_cpus(call)).map(|()| size_of::<u64>())
}

fn all_cpus(call: &Call<'_>) -> u64 {
    u64::MAX >> (u64::BITS - call.kernel.cpus())
}

pub(super) fn sched_setaffinity(call: &mut Call<'_>, tid: Tid, size: u32, set: u64) -> Result<()> {
    thread(call, tid)?;
    let mut bytes = [0; size_of::<u64>()];
    call.real.read(set, &mut bytes[..size_of::<u64>().min(size as usize)])?;
    ensure(u64::from_le_bytes(bytes) & all_cpus(call) != 0, EINVAL)
}

pub(super) fn sched_getscheduler(call: &mut Call<'_>, tid: Tid) -> Result<i32> {
    ensure(tid >= 0, EINVAL)?;
    Ok(thread(call, tid)?.policy)
}

pub(super) fn sched_setscheduler(
    call: &mut Call<'_>,
    tid: Tid,
    policy: i32,
    priority: Ptr<i32>,
) -> Result<()> {
    sched_getscheduler(call, tid)?;
    match (policy & !libc::SCHED_RESET_ON_FORK, priority.given().ok_or(EINVAL)?.read(call)?) {
        (libc::SCHED_OTHER | libc::SCHED_BATCH | libc::SCHED_IDLE, 0) => {
            thread(call, tid).map(|thread| thread.policy = policy)
        }
        (libc::SCHED_FIFO | libc::SCHED_RR, 1..100) => Err(EPERM),
        _ => Err(EINVAL),
    }
}

pub(super) fn sched_getparam(call: &mut Call<'_>, tid: Tid, priority: Ptr<i32>) -> Result<()> {
    sched_getscheduler(call, tid).and_then(|_| priority.write(call, &0))
}

pub(super) fn sched_setparam(call: &mut Call<'_>, tid: Tid, priority: Ptr<i32>) -> Result<()> {
    sched_getscheduler(call, tid).and_then(|policy| sched_setscheduler(call, tid, policy, priority))
}

pub(super) fn sched_rr_get_interval(call: &mut Call<'_>, tid: Tid, to: Ptr<libc::timespec>) -> Result<()> {
    sched_getscheduler(call, tid).and_then(|_| to.write(call, &Time::from_nanoseconds(0)))
}
