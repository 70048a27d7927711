//! Calls that create processes and threads, end them, and wait for them.

use super::args::Ptr;
use super::{Call, Reply};
use crate::arch::Registers;
use crate::arch::layout::{Pod, Siginfo};
use crate::errno::{EAGAIN, EINVAL, ERESTARTSYS, Result, ensure};
use crate::kernel::process::Wait;
use crate::kernel::{Fd, Object, Pid};
use crate::sys::ptrace::RealThread;
use crate::sys::start::USER;
use libc::{WCONTINUED, WNOHANG, WSTOPPED};

/// The arguments of `clone` or `clone3` that the simulator needs.
pub(crate) struct CloneRequest {
    flags: i32,
    /// Where the caller finds a pidfd for the child.
    pub(crate) pidfd: Option<u64>,
}

impl CloneRequest {
    pub(crate) fn read(real: RealThread, registers: &Registers) -> Result<CloneRequest> {
        let [first, _, third, ..] = registers.arguments();
        let mut request = [first, third];
        match registers.number() {
            libc::SYS_clone => {}
            libc::SYS_clone3 => real.read(first, &mut request)?,
            _ => request = [0; 2],
        }
        let flags = request[0] as i32;
        Ok(CloneRequest { flags, pidfd: (flags & libc::CLONE_PIDFD != 0).then_some(request[1]) })
    }
}

/// Also `clone3`.
pub(super) fn clone(call: &mut Call<'_>) -> Result<Reply> {
    const NAMESPACES: i32 = libc::CLONE_NEWUSER
        | libc::CLONE_NEWNS
        | libc::CLONE_NEWPID
        | libc::CLONE_NEWNET
        | libc::CLONE_NEWUTS
        | libc::CLONE_NEWIPC;
    let Ok(CloneRequest { flags, .. }) = CloneRequest::read(call.real, &call.site.registers) else {
        return Ok(Reply::Native);
    };
    call.check_flags(flags, !NAMESPACES)?;
    if flags & libc::CLONE_UNTRACED != 0 {
        let what = "CLONE_UNTRACED; ASAN_OPTIONS=detect_leaks=0 turns off LeakSanitizer, which needs it";
        return Err(call.unsupported(what, EINVAL));
    }
    if (flags & libc::CLONE_THREAD == 0) != (flags & libc::CLONE_FILES == 0) {
        return Err(call.unsupported("fd tables that are not those of exactly one process", EINVAL));
    }
    Ok(Reply::Native)
}

pub(super) fn exit(call: &mut Call<'_>, _status: i32) -> Result<Reply> {
    let leaves_threads = call.tid == call.pid && call.kernel.threads_of(call.pid).len() > 1;
    Ok(if leaves_threads { Reply::Exit } else { Reply::Native })
}

/// This stops only so that a process ends at a time that the tracer has chosen.
pub(super) fn exit_group(call: &mut Call<'_>, _status: i32) -> Result<Reply> {
    call.kernel.buffers.release(call.pid);
    Ok(Reply::Native)
}

/// Returns a child that has stopped or continued, with its `CLD_*` code and signal. The real kernel does not know of those.
fn job_change(call: &mut Call<'_>, child: Option<Pid>, options: i32) -> Option<(Pid, i32, i32)> {
    let children = call.kernel.processes.iter_mut().filter(|(_, process)| process.parent == call.pid);
    let mut children = children.filter(|(pid, _)| child.is_none_or(|child| child == **pid));
    children.find_map(|(pid, process)| {
        let (code, signal) = process.unreported.filter(|(code, _)| {
            options & if *code == libc::CLD_STOPPED { WSTOPPED } else { WCONTINUED } != 0
        })?;
        process.unreported.take_if(|_| options & libc::WNOWAIT == 0);
        Some((*pid, code, signal))
    })
}

pub(super) fn wait4(
    call: &mut Call<'_>,
    pid: Pid,
    status: Ptr<i32>,
    options: i32,
    usage: Ptr<libc::rusage>,
) -> Result<Reply> {
    let mut child = call.native_with(2, (options | WNOHANG) as u64)? as Pid;
    if child == 0
        && let Some((pid, code, signal)) = job_change(call, Some(pid).filter(|pid| *pid > 0), options)
    {
        let change = if code == libc::CLD_STOPPED { libc::W_STOPCODE(signal) } else { 0xffff };
        status.write_if_given(call, &change)?;
        child = pid;
    }
    match child {
        0 if options & WNOHANG == 0 => call.block(Wait::Child, ERESTARTSYS),
        0 => Ok(0.into()),
        _ => usage.write_if_given(call, &libc::rusage::zeroed()).map(|()| child.into()),
    }
}

pub(super) fn waitid(
    call: &mut Call<'_>,
    kind: u32,
    id: i32,
    to: Ptr<Siginfo>,
    options: i32,
    usage: Ptr<libc::rusage>,
) -> Result<Reply> {
    let mut info = call.with_scratch(&[0; size_of::<Siginfo>()], |call, scratch| {
        call.syscall(libc::SYS_waitid, [kind.into(), id as u64, scratch, (options | WNOHANG) as u64])?;
        Ptr::<Siginfo>::new(scratch).read(call)
    })?;
    let pidfd = call.file(id).filter(|_| kind == libc::P_PIDFD);
    let child = match pidfd.map(|pidfd| call.kernel.object(pidfd)) {
        Some(Object::PidFd(pid)) => Some(*pid),
        _ => (kind == libc::P_PID).then_some(id),
    };
    if info.pid == 0
        && let Some((pid, code, signal)) = job_change(call, child, options)
    {
        (info.signal, info.code, info.pid, info.uid, info.value) =
            (libc::SIGCHLD, code, pid, USER, signal as u64);
    }
    if info.pid == 0 && options & WNOHANG == 0 {
        ensure(pidfd.is_none_or(|pidfd| call.is_blocking(pidfd)), EAGAIN)?;
        return call.block(Wait::Child, ERESTARTSYS);
    }
    usage.write_if_given(call, &libc::rusage::zeroed())?;
    to.write_if_given(call, &info).map(Reply::from)
}

pub(super) fn prctl(call: &mut Call<'_>, option: i32) -> Result<Reply> {
    let (value, process) = (call.site.registers.arguments()[1], call.kernel.process(call.pid));
    match option {
        // The real flag would hide the process from a simulator that does not run as root.
        libc::PR_SET_DUMPABLE => {
            ensure(value <= 1, EINVAL).map(|()| process.is_dumpable = value == 1).map(Reply::from)
        }
        libc::PR_SET_KEEPCAPS => {
            process.keeps_privileges |= value == 1 && process.user.effective()[0] == 0;
            Ok(Reply::Native)
        }
        libc::PR_GET_DUMPABLE => Ok(i32::from(process.is_dumpable).into()),
        libc::PR_SET_TSC | libc::PR_SET_SECCOMP => {
            Err(call.unsupported(format_args!("prctl {option}"), EINVAL))
        }
        _ => Ok(Reply::Native),
    }
}

pub(super) fn pidfd_open(call: &mut Call<'_>, pid: Pid, flags: i32) -> Result<Fd> {
    call.check_flags(flags, libc::O_NONBLOCK)?;
    let fd = call.native()? as Fd;
    call.attach(fd, Object::PidFd(pid), libc::O_RDWR | libc::O_CLOEXEC | flags);
    Ok(fd)
}
