//! Starts a program in namespaces of its own, as process 1, with a new tmpfs as its root, and traced.

use super::ptrace::{RealThread, Status, duplicate_fd, wait};
use super::refusal::Step;
use crate::arch::layout::Pod;
use crate::limits;
use libc::{c_char, c_int, c_ulong};
use netsplit::process::sorted::Map;
use std::ffi::{CStr, CString, OsStr};
use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd, FromRawFd};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::ptr::null;

/// The directory of the tmpfs that becomes `/`. The simulator keeps files of its own beside it.
pub(crate) const ROOT: &CStr = c"root";

/// The disk's directory of deleted files. The mounts are put together on top of it, where they cover no source in [`ROOT`].
const STAGE: &CStr = c"kept";

/// The uid and the gid of all programs. Some servers refuse to run as root.
pub(crate) const USER: u32 = 1000;

/// The resources that the real kernel limits, with their initial soft limits.
pub(crate) const ENFORCED_LIMITS: [(u32, u64); 6] = [
    (libc::RLIMIT_NOFILE, 16_384),
    (libc::RLIMIT_STACK, 8 << 20),
    (libc::RLIMIT_FSIZE, libc::RLIM_INFINITY),
    (libc::RLIMIT_DATA, libc::RLIM_INFINITY),
    (libc::RLIMIT_AS, libc::RLIM_INFINITY),
    (libc::RLIMIT_CORE, 0),
];

/// The namespaces that a node has for itself.
pub(super) const NAMESPACES: c_int =
    libc::CLONE_NEWUSER | libc::CLONE_NEWNS | libc::CLONE_NEWPID | libc::CLONE_NEWUTS | libc::CLONE_NEWIPC;

#[derive(Debug)]
pub(crate) struct Mount {
    /// `None` for a new `/proc`.
    pub(crate) source: Option<CString>,
    /// An existing path, relative to the node's root.
    pub(crate) target: CString,
    /// Whether the source may have been removed. The target then stays empty.
    pub(crate) is_optional: bool,
    /// Devices can still be written.
    pub(crate) is_read_only: bool,
}

/// Mounts that are not attached yet, by target. Each takes the place of the source of a [`Mount`].
pub(crate) type Detached = Map<CString, File>;

/// A program to start.
#[derive(Debug, Default)]
pub(crate) struct Start {
    pub(crate) mounts: Vec<Mount>,
    pub(crate) hostname: String,
    /// The program is root in its namespaces, and not [`USER`].
    pub(crate) is_root: bool,
    pub(crate) directory: CString,
    pub(crate) program: CString,
    pub(crate) arguments: Vec<CString>,
    pub(crate) environment: Vec<CString>,
}

/// The state of the child, which the parent reads from the child's memory whenever that stops.
#[derive(Default)]
#[repr(C)]
pub(super) struct Report {
    volume: c_int,
    step: c_int,
    errno: c_int,
}

/// What the child needs. It cannot allocate, since other threads may have held locks when it was cloned.
pub(super) struct Prepared<'a> {
    id_maps: [String; 2],
    size: CString,
    arguments: Vec<*const c_char>,
    environment: Vec<*const c_char>,
    filter: &'a [libc::sock_filter],
}

macro_rules! step {
            ($step:ident: $($call:expr),* $(,)?) => {
                $(if ($call as i64) < 0 {
                    return Step::$step;
                })*
            };
        }

impl Start {
    /// Returns the working directory and the program.
    pub(crate) fn paths(&self) -> [&Path; 2] {
        [&self.directory, &self.program].map(|path| Path::new(OsStr::from_bytes(path.as_bytes())))
    }

    /// Starts the program, which stops before its first instruction. `populate` gets the empty tmpfs, and creates [`ROOT`]
    /// and [`STAGE`] in it.
    pub(crate) fn run<T>(
        &self,
        filter: &[libc::sock_filter],
        detached: &Detached,
        populate: impl FnOnce(File) -> io::Result<T>,
    ) -> io::Result<(RealThread, T)> {
        let prepared = self.prepare(filter)?;
        let mut report = Report::default();
        let address = &raw mut report;
        // Sharing the fd table hands the tmpfs to the parent, and keeps the child from holding copies of other nodes' files.
        let flags = NAMESPACES | libc::CLONE_FILES | libc::SIGCHLD;
        // SAFETY: the child is a copy of this process with one thread, and only makes syscalls until it executes the program or ends.
        let child = match unsafe { libc::syscall(libc::SYS_clone, flags, 0, 0, 0, 0) } {
            ..0 => return Err(Step::Namespaces.failed(io::Error::last_os_error())),
            // SAFETY: see above.
            0 => unsafe { be_child(address, || self.become_program(&prepared, detached, address)) },
            child => RealThread(child as i32),
        };
        let started = (|| {
            let volume = next_stop(child, address, Status::Signal(libc::SIGSTOP))?;
            child.trace_children();
            // SAFETY: the child has opened the fd in the shared table, and does not close it there.
            let file = unsafe { File::from_raw_fd(volume) };
            check_access(child, address, volume).map_err(|error| Step::Trace.failed(error))?;
            let populated = populate(file)?;
            child.resume(0);
            next_stop(child, address, Status::Event(libc::PTRACE_EVENT_EXEC))?;
            Ok((child, populated))
        })();
        started.inspect_err(|_| child.discard())
    }

    pub(super) fn prepare<'a>(&self, filter: &'a [libc::sock_filter]) -> io::Result<Prepared<'a>> {
        let pointers = |texts: &[CString]| texts.iter().map(|text| text.as_ptr()).chain([null()]).collect();
        Ok(Prepared {
            id_maps: id_maps(if self.is_root { 0 } else { USER }),
            size: tmpfs_size(),
            arguments: pointers(&self.arguments),
            environment: pointers(&self.environment),
            filter,
        })
    }

    /// Returns only if a step fails.
    unsafe fn become_program(
        &self,
        prepared: &Prepared<'_>,
        detached: &Detached,
        report: *mut Report,
    ) -> Step {
        let (none, here) = (null::<c_char>(), c".".as_ptr());
        // SAFETY: all pointers are to values that live until the end, and the kernel checks the arguments.
        unsafe {
            step!(Users: map_ids(&prepared.id_maps));
            let volume = new_tmpfs(&prepared.size);
            step!(Volume: volume, libc::mount(none, c"/".as_ptr(), none, libc::MS_REC | libc::MS_PRIVATE, null()));
            report.write_volatile(Report { volume, ..Report::default() });
            libc::kill(1, libc::SIGSTOP);
            // The tmpfs goes on top of `/`. Absolute paths still start below it, so the real files stay reachable.
            step!(Volume:
                move_mount(volume, c"/"),
                libc::fchdir(volume),
                libc::mount(ROOT.as_ptr(), STAGE.as_ptr(), none, libc::MS_BIND, null()),
                libc::chdir(STAGE.as_ptr()),
            );
            for mount in &self.mounts {
                if mount.apply(detached.get(&mount.target)) < 0 {
                    return if mount.source.is_some() { Step::Mounts } else { Step::Proc };
                }
            }
            step!(Root:
                libc::syscall(libc::SYS_pivot_root, here, here),
                // First the tmpfs, then the real root.
                libc::umount2(here, libc::MNT_DETACH),
                libc::umount2(here, libc::MNT_DETACH),
                libc::sethostname(self.hostname.as_ptr().cast(), self.hostname.len().min(64)),
            );
            self.execute(prepared)
        }
    }

    /// Executes the program in a process that is in the node already. Returns only if a step fails.
    pub(super) unsafe fn execute(&self, prepared: &Prepared<'_>) -> Step {
        // SAFETY: all pointers are to values that live until the end, and the kernel checks the arguments.
        unsafe {
            libc::umask(0o022);
            for signal in 1..=64 {
                libc::syscall(libc::SYS_rt_sigaction, signal, &[0_u64; 4], 0, 8);
            }
            for (resource, soft) in ENFORCED_LIMITS {
                let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
                libc::getrlimit(resource, &mut limit);
                libc::setrlimit(resource, &libc::rlimit { rlim_cur: soft.min(limit.rlim_max), ..limit });
            }
            step!(Addresses: libc::personality(libc::ADDR_NO_RANDOMIZE as c_ulong));
            step!(Process:
                libc::syscall(libc::SYS_close_range, 0, u32::MAX, libc::CLOSE_RANGE_UNSHARE),
                // The placeholders of stdin, stdout and stderr.
                libc::socket(libc::AF_UNIX, libc::SOCK_STREAM, 0),
                libc::dup(0),
                libc::dup(0),
                libc::chdir(self.directory.as_ptr()),
                libc::setsid(),
                libc::sigprocmask(libc::SIG_SETMASK, &libc::sigset_t::zeroed(), std::ptr::null_mut()),
                // On ARM64, `execve` would undo this.
                if cfg!(target_arch = "x86_64") { libc::prctl(libc::PR_SET_TSC, libc::PR_TSC_SIGSEGV, 0, 0, 0) } else { 0 },
                libc::prctl(libc::PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0),
            );
            let filter = libc::sock_fprog {
                len: prepared.filter.len() as u16,
                filter: prepared.filter.as_ptr().cast_mut(),
            };
            let flags = libc::SECCOMP_FILTER_FLAG_SPEC_ALLOW;
            step!(Filter: libc::syscall(libc::SYS_seccomp, libc::SECCOMP_SET_MODE_FILTER, flags, &filter));
            libc::execve(self.program.as_ptr(), prepared.arguments.as_ptr(), prepared.environment.as_ptr());
            Step::Execute
        }
    }
}

/// Has the parent trace this process, and runs `steps`, which return only if one fails.
pub(super) unsafe fn be_child(report: *mut Report, steps: impl FnOnce() -> Step) -> ! {
    // SAFETY: `report` is this process's copy of a local variable of the parent.
    unsafe {
        if libc::ptrace(libc::PTRACE_TRACEME, 0, 0, 0) < 0 {
            libc::_exit(*libc::__errno_location());
        }
        let step = steps() as c_int;
        report.write_volatile(Report { volume: -1, step, errno: *libc::__errno_location() });
        libc::kill(libc::getpid(), libc::SIGSTOP);
        libc::_exit(0)
    }
}

/// Waits for the child. Returns the fd of its tmpfs if it stops as expected, and the error of its last step otherwise.
pub(super) fn next_stop(child: RealThread, report: *mut Report, expected: Status) -> io::Result<c_int> {
    let status = match wait(Some(child)) {
        Some((_, Status::Event(libc::PTRACE_EVENT_EXEC))) => return Ok(-1),
        // In an image, `execve` stops.
        Some((_, Status::Event(libc::PTRACE_EVENT_SECCOMP))) => {
            child.resume(0);
            return next_stop(child, report, expected);
        }
        Some((_, Status::Ended { status, by_signal: false })) => {
            return Err(Step::Trace.failed(io::Error::from_raw_os_error(status)));
        }
        // Some seccomp filters kill instead of failing the syscall.
        Some((_, Status::Ended { status, .. })) if status == 128 + libc::SIGSYS => {
            return Err(Step::Process.failed(io::Error::from_raw_os_error(libc::EPERM)));
        }
        status => status.map(|(_, status)| status),
    };
    let mut words = [0; 3];
    child.read(report as u64, &mut words).map_err(|_| Step::Trace.failed(io::Error::last_os_error()))?;
    match words {
        [volume, ..] if volume >= 0 && status == Some(expected) => Ok(volume),
        [_, step, errno] => Err(Step::ALL[step as usize].0.failed(io::Error::from_raw_os_error(errno))),
    }
}

/// Tries the syscalls with which the tracer serves a program. If one were refused later, the program would seem to fail.
fn check_access(child: RealThread, report: *mut Report, volume: c_int) -> io::Result<()> {
    child.write(report as u64, &[volume]).map_err(|_| io::Error::last_os_error())?;
    duplicate_fd(&child.pidfd(true)?, volume)?;
    Ok(())
}

/// Returns the maps of a user namespace in which the simulator's uid and gid are `inner`.
pub(super) fn id_maps(inner: u32) -> [String; 2] {
    // SAFETY: the calls take no arguments.
    unsafe { [libc::geteuid(), libc::getegid()] }.map(|id| format!("{inner} {id} 1"))
}

/// Sets up the caller's new user namespace. Returns -1 if that fails.
pub(super) fn map_ids([users, groups]: &[String; 2]) -> c_int {
    let files =
        [(c"/proc/self/setgroups", "deny"), (c"/proc/self/uid_map", users), (c"/proc/self/gid_map", groups)];
    // SAFETY: the strings live until the calls return.
    if files.iter().all(|(path, text)| unsafe { fill(path, text) } >= 0) { 0 } else { -1 }
}

pub(super) fn tmpfs_size() -> CString {
    // The simulator ends a node at the limit, before its writes fail.
    CString::new((2 * limits::DISK).to_string()).expect("it has only digits")
}

/// Attaches a detached mount.
pub(super) fn move_mount(mount: c_int, target: &CStr) -> i64 {
    let flags = libc::MOVE_MOUNT_F_EMPTY_PATH;
    // SAFETY: the strings end with zeros.
    unsafe {
        libc::syscall(libc::SYS_move_mount, mount, c"".as_ptr(), libc::AT_FDCWD, target.as_ptr(), flags)
    }
}

/// Returns the fd of a new tmpfs that is not mounted anywhere yet, or -1.
pub(super) unsafe fn new_tmpfs(size: &CStr) -> c_int {
    const SET_STRING: c_int = 1;
    const CREATE: c_int = 6;
    const CLOEXEC: c_int = 1;
    // SAFETY: the strings end with zeros.
    unsafe {
        let context = libc::syscall(libc::SYS_fsopen, c"tmpfs".as_ptr(), CLOEXEC);
        if context < 0 {
            return -1;
        }
        libc::syscall(libc::SYS_fsconfig, context, SET_STRING, c"size".as_ptr(), size.as_ptr(), 0);
        libc::syscall(libc::SYS_fsconfig, context, CREATE, 0, 0, 0);
        let volume = libc::syscall(libc::SYS_fsmount, context, CLOEXEC, 0);
        libc::close(context as c_int);
        volume as c_int
    }
}

impl Mount {
    pub(super) unsafe fn apply(&self, detached: Option<&File>) -> i64 {
        let target = self.target.as_ptr();
        // SAFETY: all pointers are to values that live until the end, and the kernel checks the arguments.
        unsafe {
            let Some(source) = &self.source else {
                // If root runs the simulator, the program owns the settings of the real kernel in `/proc/sys`.
                let flags = libc::MS_RDONLY | libc::MS_NOSUID | libc::MS_NODEV | libc::MS_NOEXEC;
                return libc::mount(c"proc".as_ptr(), target, c"proc".as_ptr(), flags, null()).into();
            };
            let mounted = match detached {
                Some(detached) => move_mount(detached.as_raw_fd(), &self.target),
                // The root is a mount already, and the working directory would stay below a second one.
                None if self.target.as_bytes() == b"./" => 0,
                None => {
                    libc::mount(source.as_ptr(), target, null(), libc::MS_BIND | libc::MS_REC, null()).into()
                }
            };
            if mounted < 0 {
                let is_gone = *libc::__errno_location() == libc::ENOENT;
                return if is_gone && self.is_optional { 0 } else { -1 };
            }
            // In a user namespace, a mount keeps its other flags, so `MS_REMOUNT` would have to repeat them.
            let [set, clear] =
                if self.is_read_only { [libc::MOUNT_ATTR_RDONLY, 0] } else { [0, libc::MOUNT_ATTR_RDONLY] };
            let attributes = [set, clear, 0, 0];
            let size = size_of_val(&attributes);
            libc::syscall(
                libc::SYS_mount_setattr,
                libc::AT_FDCWD,
                target,
                libc::AT_RECURSIVE,
                &attributes,
                size,
            )
        }
    }
}

/// Writes a file with syscalls only.
pub(super) unsafe fn fill(path: &CStr, text: &str) -> isize {
    // SAFETY: the arguments are valid for the calls.
    unsafe {
        let fd = libc::open(path.as_ptr(), libc::O_WRONLY | libc::O_CLOEXEC);
        if fd < 0 {
            return -1;
        }
        let written = libc::write(fd, text.as_ptr().cast(), text.len());
        libc::close(fd);
        written
    }
}
