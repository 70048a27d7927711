//! The numbers of syscalls: those of `libc`, and those that it lacks.
#![allow(non_upper_case_globals)]

pub(crate) use libc::*;

pub(crate) const SYS_renameat: i64 = 38;
pub(crate) const SYS_sync_file_range: i64 = 84;
pub(crate) const SYS_getrlimit: i64 = 163;
pub(crate) const SYS_setrlimit: i64 = 164;
pub(crate) const SYS_fchmodat2: i64 = 452;

/// Gives syscalls a number that no program can pass, since the kernel takes only 32 bits.
macro_rules! absent {
    ($($name:ident)*) => { $(pub(crate) const $name: i64 = i64::MIN;)* };
}

// The C library uses their successors, such as `openat`.
absent! {
    SYS_access SYS_alarm SYS_arch_prctl SYS_chmod SYS_chown SYS_creat SYS_dup2 SYS_epoll_create SYS_epoll_wait SYS_eventfd
    SYS_fork SYS_futimesat SYS_getdents SYS_getpgrp SYS_inotify_init SYS_lchown SYS_link SYS_lstat SYS_mkdir SYS_mknod SYS_open
    SYS_pause SYS_pipe SYS_poll SYS_readlink SYS_rename SYS_rmdir SYS_select SYS_signalfd SYS_stat SYS_symlink SYS_time SYS_unlink
    SYS_utime SYS_utimes SYS_vfork
}
