//! The table of all syscalls. The dispatch, the seccomp filter and the manual's page are generated from it.

use super::args::Handler;
use super::users::{self, GID, UID};
use super::{
    Call, Reply, attributes, copy, fd, futex, io, ioctl, load, locks, message, names, open, poll, process,
    signal, socket, sockopt, stat, storage, system, time, timer,
};
use crate::arch::numbers;
use crate::errno::{ENOSYS, ENOTTY, EOPNOTSUPP, EPERM, Errno, Result};
use std::sync::LazyLock;

pub(super) struct Syscall {
    /// Negative if this architecture does not have the syscall.
    pub(super) number: i64,
    /// With the prefix `SYS_`.
    constant: &'static str,
    pub(super) action: Action,
}

pub(super) enum Action {
    Handle {
        handler: fn(&mut Call<'_>) -> Result<Reply>,
        describe: fn(&Call<'_>) -> Vec<String>,
    },
    /// The real kernel executes it without a stop. It concerns only the program's own memory, files or ids.
    Native,
    /// It returns 0 without a stop.
    NoEffect,
    /// It fails, and the run reports that.
    Unsupported(Errno),
}

/// A syscall that needs no stop if the bits `mask` of an argument are `value`. It then fails with `error`, or runs natively.
pub(super) struct Shortcut {
    pub(super) number: i64,
    pub(super) argument: usize,
    pub(super) mask: u32,
    pub(super) value: u32,
    pub(super) error: Option<Errno>,
}

pub(super) const SHORTCUTS: [Shortcut; 4] = [
    Shortcut { number: libc::SYS_mmap, argument: 3, mask: libc::MAP_SHARED as u32, value: 0, error: None },
    Shortcut { number: libc::SYS_fcntl, argument: 1, mask: !0, value: libc::F_GETFD as u32, error: None },
    terminal_request(libc::TCGETS as u32),
    terminal_request(libc::TIOCGWINSZ as u32),
];

/// There are no terminals.
const fn terminal_request(value: u32) -> Shortcut {
    Shortcut { number: libc::SYS_ioctl, argument: 1, mask: !0, value, error: Some(ENOTTY) }
}

/// Each row is `NAME => handler,` or `[Action] NAME NAME ...;`. A title may come first.
macro_rules! family {
    ($title:literal: $($rows:tt)*) => { ($title, family! { $($rows)* }) };
    ($($name:ident => $handler:path,)* $([$action:expr] $($others:ident)*;)*) => {
        &[
            $(Syscall {
                number: numbers::$name,
                constant: stringify!($name),
                action: Action::Handle {
                    handler: |call| Handler::handle($handler, call),
                    describe: |call| Handler::describe($handler, call),
                },
            },)*
            $($(Syscall { number: numbers::$others, constant: stringify!($others), action: $action },)*)*
        ]
    };
}

use Action::{Native, NoEffect, Unsupported};

pub(super) static FAMILIES: [(&str, &[Syscall]); 11] = [
    family! {
        "File descriptors":
        SYS_close => fd::close,
        SYS_close_range => fd::close_range,
        SYS_dup => fd::dup,
        SYS_dup2 => fd::dup2,
        SYS_dup3 => fd::dup3,
        SYS_fcntl => fd::fcntl,
        SYS_ioctl => ioctl::ioctl,
        SYS_pipe => fd::pipe,
        SYS_pipe2 => fd::pipe2,
        SYS_eventfd => fd::eventfd,
        SYS_eventfd2 => fd::eventfd2,
        [Native] SYS_memfd_create;
    },
    family! {
        "Reading and writing":
        SYS_read => io::read,
        SYS_readv => io::readv,
        SYS_preadv2 => io::preadv2,
        SYS_write => io::write,
        SYS_writev => io::writev,
        SYS_pwrite64 => io::pwrite,
        SYS_pwritev => io::pwritev,
        SYS_pwritev2 => io::pwritev2,
        SYS_sendfile => copy::sendfile,
        SYS_splice => copy::splice,
        SYS_copy_file_range => copy::copy_file_range,
        [Native] SYS_lseek SYS_pread64 SYS_preadv SYS_fadvise64 SYS_readahead;
        [Unsupported(ENOSYS)] SYS_tee SYS_vmsplice SYS_io_setup SYS_io_uring_setup;
    },
    family! {
        "Files and directories":
        SYS_open => open::open,
        SYS_openat => open::openat,
        SYS_creat => open::creat,
        SYS_stat => stat::stat,
        SYS_lstat => stat::lstat,
        SYS_fstat => stat::fstat,
        SYS_newfstatat => stat::fstatat,
        SYS_statx => stat::statx,
        SYS_statfs => stat::statfs,
        SYS_fstatfs => stat::fstatfs,
        SYS_getdents64 => stat::getdents64,
        SYS_readlink => stat::readlink,
        SYS_readlinkat => stat::readlinkat,
        SYS_chdir => names::chdir,
        SYS_fchdir => names::fchdir,
        SYS_mkdir => names::mkdir,
        SYS_mkdirat => names::mkdirat,
        SYS_mknod => names::mkdir,
        SYS_mknodat => names::mkdirat,
        SYS_symlink => names::symlink,
        SYS_symlinkat => names::symlinkat,
        SYS_link => names::link,
        SYS_linkat => names::linkat,
        SYS_unlink => names::unlink,
        SYS_unlinkat => names::unlinkat,
        SYS_rmdir => names::unlink,
        SYS_rename => names::rename,
        SYS_renameat => names::renameat,
        SYS_renameat2 => names::renameat,
        SYS_chmod => attributes::change,
        SYS_fchmod => attributes::change_fd,
        SYS_fchmodat => attributes::change_at,
        SYS_chown => attributes::change,
        SYS_lchown => attributes::change,
        SYS_fchown => attributes::change_fd,
        SYS_fchownat => attributes::change_at,
        SYS_utime => attributes::utime,
        SYS_utimes => attributes::utimes,
        SYS_futimesat => attributes::futimesat,
        SYS_utimensat => attributes::utimensat,
        SYS_flock => locks::flock,
        SYS_inotify_init => attributes::inotify_init,
        SYS_inotify_init1 => attributes::inotify_init1,
        SYS_inotify_add_watch => attributes::inotify_add_watch,
        SYS_inotify_rm_watch => attributes::inotify_rm_watch,
        [Native] SYS_access SYS_faccessat SYS_faccessat2 SYS_getcwd SYS_umask SYS_getxattr SYS_lgetxattr SYS_fgetxattr
            SYS_listxattr SYS_llistxattr SYS_flistxattr;
        [Unsupported(EOPNOTSUPP)] SYS_setxattr SYS_lsetxattr SYS_fsetxattr SYS_removexattr SYS_lremovexattr SYS_fremovexattr
            SYS_name_to_handle_at;
        [Unsupported(ENOSYS)] SYS_openat2 SYS_getdents SYS_fchmodat2 SYS_fanotify_init SYS_quotactl;
    },
    family! {
        "Durability":
        SYS_fsync => storage::fsync,
        SYS_fdatasync => storage::fsync,
        SYS_sync => storage::sync,
        SYS_syncfs => storage::syncfs,
        SYS_msync => storage::msync,
        SYS_truncate => storage::truncate,
        SYS_ftruncate => storage::ftruncate,
        SYS_fallocate => storage::fallocate,
        [Native] SYS_sync_file_range;
        [NoEffect] SYS_ioprio_set SYS_ioprio_get;
    },
    family! {
        "Sockets":
        SYS_socket => socket::socket,
        SYS_socketpair => socket::socketpair,
        SYS_bind => socket::bind,
        SYS_listen => socket::listen,
        SYS_accept => socket::accept,
        SYS_accept4 => socket::accept4,
        SYS_connect => socket::connect,
        SYS_shutdown => socket::shutdown,
        SYS_getsockname => socket::getsockname,
        SYS_getpeername => socket::getpeername,
        SYS_getsockopt => sockopt::getsockopt,
        SYS_setsockopt => sockopt::setsockopt,
        SYS_sendto => message::sendto,
        SYS_sendmsg => message::sendmsg,
        SYS_sendmmsg => message::sendmmsg,
        SYS_recvfrom => message::recvfrom,
        SYS_recvmsg => message::recvmsg,
        SYS_recvmmsg => message::recvmmsg,
    },
    family! {
        "Polling":
        SYS_poll => poll::poll,
        SYS_ppoll => poll::ppoll,
        SYS_select => poll::select,
        SYS_pselect6 => poll::pselect,
        SYS_epoll_create => poll::epoll_create,
        SYS_epoll_create1 => poll::epoll_create1,
        SYS_epoll_ctl => poll::epoll_ctl,
        SYS_epoll_wait => poll::epoll_wait,
        SYS_epoll_pwait => poll::epoll_pwait,
        SYS_epoll_pwait2 => poll::epoll_pwait2,
    },
    family! {
        "Time":
        SYS_clock_gettime => time::clock_gettime,
        SYS_clock_getres => time::clock_getres,
        SYS_gettimeofday => time::gettimeofday,
        SYS_time => time::time,
        SYS_times => time::times,
        SYS_getrusage => time::getrusage,
        SYS_nanosleep => time::nanosleep,
        SYS_clock_nanosleep => time::clock_nanosleep,
        SYS_alarm => timer::alarm,
        SYS_getitimer => timer::getitimer,
        SYS_setitimer => timer::setitimer,
        SYS_timer_create => timer::timer_create,
        SYS_timer_settime => timer::timer_settime,
        SYS_timer_gettime => timer::timer_gettime,
        SYS_timer_getoverrun => timer::timer_getoverrun,
        SYS_timer_delete => timer::timer_delete,
        SYS_timerfd_create => timer::timerfd_create,
        SYS_timerfd_settime => timer::timerfd_settime,
        SYS_timerfd_gettime => timer::timerfd_gettime,
        [Unsupported(EPERM)] SYS_clock_settime SYS_settimeofday SYS_adjtimex SYS_clock_adjtime;
    },
    family! {
        "Signals":
        SYS_kill => signal::kill,
        SYS_tkill => signal::kill,
        SYS_tgkill => signal::tgkill,
        SYS_rt_sigqueueinfo => signal::kill,
        SYS_rt_tgsigqueueinfo => signal::tgkill,
        SYS_pidfd_send_signal => signal::pidfd_send_signal,
        SYS_pause => signal::pause,
        SYS_rt_sigsuspend => signal::sigsuspend,
        SYS_rt_sigtimedwait => signal::sigtimedwait,
        SYS_signalfd => signal::signalfd,
        SYS_signalfd4 => signal::signalfd4,
        [Native] SYS_rt_sigaction SYS_rt_sigprocmask SYS_rt_sigreturn SYS_rt_sigpending SYS_sigaltstack SYS_restart_syscall;
    },
    family! {
        "Processes and threads":
        SYS_clone => process::clone,
        SYS_clone3 => process::clone,
        SYS_exit => process::exit,
        SYS_exit_group => process::exit_group,
        SYS_wait4 => process::wait4,
        SYS_waitid => process::waitid,
        SYS_pidfd_open => process::pidfd_open,
        SYS_prctl => process::prctl,
        SYS_futex => futex::futex,
        SYS_semop => locks::semop,
        SYS_semtimedop => locks::semtimedop,
        SYS_semctl => locks::semctl,
        [Native] SYS_fork SYS_vfork SYS_execve SYS_execveat SYS_getpid SYS_getppid SYS_gettid SYS_getpgid SYS_setpgid SYS_getpgrp
            SYS_getsid SYS_setsid SYS_getuid SYS_geteuid SYS_getgid SYS_getegid SYS_getresuid SYS_getresgid SYS_setuid SYS_setgid
            SYS_setreuid SYS_setregid SYS_setresuid SYS_setresgid SYS_setfsuid SYS_setfsgid SYS_setgroups SYS_capget SYS_capset
            SYS_arch_prctl SYS_set_tid_address SYS_set_robust_list SYS_get_robust_list SYS_semget;
        [NoEffect] SYS_getgroups;
        [Unsupported(EPERM)] SYS_ptrace SYS_unshare SYS_setns SYS_chroot SYS_mount SYS_umount2 SYS_pivot_root SYS_sethostname;
        [Unsupported(ENOSYS)] SYS_seccomp SYS_landlock_create_ruleset SYS_personality SYS_futex_waitv SYS_pidfd_getfd SYS_kcmp
            SYS_process_vm_readv SYS_process_vm_writev SYS_msgget SYS_mq_open SYS_mq_unlink SYS_add_key SYS_request_key SYS_keyctl;
    },
    family! {
        "Memory":
        SYS_mmap => storage::mmap,
        [Native] SYS_munmap SYS_mprotect SYS_mremap SYS_madvise SYS_mincore SYS_brk SYS_membarrier SYS_shmget SYS_shmat SYS_shmdt
            SYS_shmctl SYS_get_mempolicy SYS_mseal;
        [NoEffect] SYS_mlock SYS_mlock2 SYS_munlock SYS_mlockall SYS_munlockall SYS_mbind SYS_set_mempolicy;
        [Unsupported(ENOSYS)] SYS_userfaultfd SYS_pkey_alloc SYS_move_pages SYS_process_madvise SYS_memfd_secret;
    },
    family! {
        "The machine":
        SYS_getrandom => system::getrandom,
        SYS_uname => system::uname,
        SYS_sysinfo => system::sysinfo,
        SYS_getcpu => system::getcpu,
        SYS_getrlimit => system::getrlimit,
        SYS_setrlimit => system::setrlimit,
        SYS_prlimit64 => system::prlimit,
        SYS_getpriority => system::getpriority,
        SYS_setpriority => system::setpriority,
        SYS_sched_yield => system::sched_yield,
        SYS_sched_getaffinity => system::sched_getaffinity,
        SYS_sched_setaffinity => system::sched_setaffinity,
        SYS_sched_getscheduler => system::sched_getscheduler,
        SYS_sched_setscheduler => system::sched_setscheduler,
        SYS_sched_getparam => system::sched_getparam,
        SYS_sched_setparam => system::sched_setparam,
        SYS_sched_rr_get_interval => system::sched_rr_get_interval,
        SYS_rseq => system::rseq,
        [Native] SYS_sched_get_priority_max SYS_sched_get_priority_min;
        [Unsupported(ENOSYS)] SYS_sched_getattr SYS_sched_setattr SYS_perf_event_open SYS_bpf SYS_syslog;
    },
];

/// The rows that replace those of [`FAMILIES`] for a node in an image.
pub(super) static IN_IMAGES: &[Syscall] = family! {
    SYS_access => load::access,
    SYS_getxattr => load::path,
    SYS_lgetxattr => load::link,
    SYS_listxattr => load::path,
    SYS_llistxattr => load::link,
    SYS_faccessat => load::faccessat,
    SYS_faccessat2 => load::faccessat2,
    SYS_execve => load::execve,
    SYS_execveat => load::execveat,
    SYS_getuid => users::real::<UID>,
    SYS_geteuid => users::effective::<UID>,
    SYS_setfsuid => users::effective::<UID>,
    SYS_getresuid => users::all::<UID>,
    SYS_setuid => users::set::<UID>,
    SYS_setreuid => users::set_both::<UID>,
    SYS_setresuid => users::set_all::<UID>,
    SYS_getgid => users::real::<GID>,
    SYS_getegid => users::effective::<GID>,
    SYS_setfsgid => users::effective::<GID>,
    SYS_getresgid => users::all::<GID>,
    SYS_setgid => users::set::<GID>,
    SYS_setregid => users::set_both::<GID>,
    SYS_setresgid => users::set_all::<GID>,
    SYS_getgroups => users::getgroups,
    SYS_setgroups => users::setgroups,
    SYS_chown => users::chown,
    SYS_lchown => users::lchown,
    SYS_fchown => users::fchown,
    SYS_fchownat => users::fchownat,
};

impl Syscall {
    pub(super) fn name(&self) -> &'static str {
        &self.constant["SYS_".len()..]
    }
}

/// Returns the syscalls of this architecture.
pub(super) fn all() -> impl Iterator<Item = &'static Syscall> {
    FAMILIES.iter().flat_map(|(_, syscalls)| *syscalls).filter(|syscall| syscall.number >= 0)
}

/// Returns the name and the action of a syscall.
pub(super) fn find(number: i64) -> Option<(&'static str, &'static Action)> {
    static BY_NUMBER: LazyLock<[Option<&Syscall>; 512]> = LazyLock::new(|| {
        let mut by_number = [None; 512];
        for syscall in all() {
            let other = by_number[syscall.number as usize].replace(syscall);
            assert!(other.is_none(), "{} has two rows", syscall.name());
        }
        by_number
    });
    BY_NUMBER.get(usize::try_from(number).ok()?)?.map(|syscall| (syscall.name(), &syscall.action))
}
