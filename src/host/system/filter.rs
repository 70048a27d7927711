//! Which system calls stop a program. Everything stops that is not listed here.

use crate::kernel::FIRST_FILE;
use libc::{c_long, sock_filter};

/// Calls that concern only the program's memory, its own files, or its processes.
const HARMLESS: [c_long; 113] = [
    libc::SYS_mmap,
    libc::SYS_munmap,
    libc::SYS_mprotect,
    libc::SYS_mremap,
    libc::SYS_madvise,
    libc::SYS_msync,
    libc::SYS_mincore,
    libc::SYS_mlock,
    libc::SYS_munlock,
    libc::SYS_mlockall,
    libc::SYS_membarrier,
    libc::SYS_brk,
    libc::SYS_memfd_create,
    libc::SYS_shmget,
    libc::SYS_shmat,
    libc::SYS_shmdt,
    libc::SYS_shmctl,
    libc::SYS_open,
    libc::SYS_openat,
    libc::SYS_openat2,
    libc::SYS_creat,
    libc::SYS_pread64,
    libc::SYS_pwrite64,
    libc::SYS_preadv,
    libc::SYS_pwritev,
    libc::SYS_preadv2,
    libc::SYS_pwritev2,
    libc::SYS_getdents,
    libc::SYS_getdents64,
    libc::SYS_access,
    libc::SYS_faccessat,
    libc::SYS_faccessat2,
    libc::SYS_readlink,
    libc::SYS_readlinkat,
    libc::SYS_rename,
    libc::SYS_renameat,
    libc::SYS_renameat2,
    libc::SYS_mkdir,
    libc::SYS_mkdirat,
    libc::SYS_rmdir,
    libc::SYS_link,
    libc::SYS_linkat,
    libc::SYS_unlink,
    libc::SYS_unlinkat,
    libc::SYS_symlink,
    libc::SYS_symlinkat,
    libc::SYS_chmod,
    libc::SYS_fchmod,
    libc::SYS_fchmodat,
    libc::SYS_chown,
    libc::SYS_fchown,
    libc::SYS_lchown,
    libc::SYS_fchownat,
    libc::SYS_umask,
    libc::SYS_utimensat,
    libc::SYS_truncate,
    libc::SYS_ftruncate,
    libc::SYS_fallocate,
    libc::SYS_fadvise64,
    libc::SYS_readahead,
    libc::SYS_getxattr,
    libc::SYS_lgetxattr,
    libc::SYS_fgetxattr,
    libc::SYS_listxattr,
    libc::SYS_getcwd,
    libc::SYS_chdir,
    libc::SYS_fchdir,
    libc::SYS_rt_sigaction,
    libc::SYS_rt_sigprocmask,
    libc::SYS_rt_sigreturn,
    libc::SYS_rt_sigpending,
    libc::SYS_sigaltstack,
    libc::SYS_clone,
    libc::SYS_clone3,
    libc::SYS_fork,
    libc::SYS_vfork,
    libc::SYS_execve,
    libc::SYS_execveat,
    libc::SYS_getpid,
    libc::SYS_getppid,
    libc::SYS_gettid,
    libc::SYS_getpgid,
    libc::SYS_setpgid,
    libc::SYS_getpgrp,
    libc::SYS_getsid,
    libc::SYS_setsid,
    libc::SYS_getuid,
    libc::SYS_geteuid,
    libc::SYS_getgid,
    libc::SYS_getegid,
    libc::SYS_getresuid,
    libc::SYS_getresgid,
    libc::SYS_getgroups,
    libc::SYS_setuid,
    libc::SYS_setgid,
    libc::SYS_setreuid,
    libc::SYS_setregid,
    libc::SYS_setresuid,
    libc::SYS_setresgid,
    libc::SYS_setgroups,
    libc::SYS_capget,
    libc::SYS_capset,
    libc::SYS_prctl,
    libc::SYS_arch_prctl,
    libc::SYS_set_tid_address,
    libc::SYS_set_robust_list,
    libc::SYS_get_robust_list,
    libc::SYS_rseq,
    libc::SYS_uname,
    libc::SYS_getpriority,
    libc::SYS_setpriority,
    libc::SYS_get_mempolicy,
    libc::SYS_restart_syscall,
];

/// Calls that stop only if their first argument is a simulated descriptor.
pub(crate) const ON_FILES: [c_long; 14] = [
    libc::SYS_read,
    libc::SYS_readv,
    libc::SYS_write,
    libc::SYS_writev,
    libc::SYS_close,
    libc::SYS_fcntl,
    libc::SYS_ioctl,
    libc::SYS_dup,
    libc::SYS_lseek,
    libc::SYS_getsockopt,
    libc::SYS_setsockopt,
    libc::SYS_getsockname,
    libc::SYS_getpeername,
    libc::SYS_sendfile,
];

const ARCHITECTURE: u32 = 0xc000_003e;

/// Returns the filter for `seccomp`.
pub(crate) fn filter() -> Vec<sock_filter> {
    let mut filter =
        vec![load(4), jump(libc::BPF_JEQ, ARCHITECTURE, 1, 0), end(libc::SECCOMP_RET_KILL_PROCESS), load(0)];
    // After the calls: trace; allow; load the first argument, and compare it.
    let last = HARMLESS.len() + ON_FILES.len();
    for (index, call) in HARMLESS.iter().chain(&ON_FILES).enumerate() {
        let target = last - index - 1 + if index < HARMLESS.len() { 1 } else { 2 };
        filter.push(jump(libc::BPF_JEQ, *call as u32, target, 0));
    }
    filter.extend([
        end(libc::SECCOMP_RET_TRACE),
        end(libc::SECCOMP_RET_ALLOW),
        load(16),
        // A negative number, such as `AT_FDCWD`, is no descriptor.
        jump(libc::BPF_JGE, 1 << 31, 3, 0),
        jump(libc::BPF_JGE, FIRST_FILE as u32, 1, 0),
        // The standard streams are simulated, too.
        jump(libc::BPF_JGE, 3, 1, 0),
        end(libc::SECCOMP_RET_TRACE),
        end(libc::SECCOMP_RET_ALLOW),
    ]);
    filter
}

/// Returns a further filter, with which calls on one descriptor below [`FIRST_FILE`] stop, too. It is in the layout of the kernel.
pub(crate) fn filter_for(file: i32) -> Vec<u8> {
    let mut filter = vec![load(16), jump(libc::BPF_JEQ, file as u32, 0, ON_FILES.len() + 1), load(0)];
    for (index, call) in ON_FILES.iter().enumerate() {
        filter.push(jump(libc::BPF_JEQ, *call as u32, ON_FILES.len() - index, 0));
    }
    filter.extend([end(libc::SECCOMP_RET_ALLOW), end(libc::SECCOMP_RET_TRACE)]);
    let bytes = |step: &sock_filter| {
        [&step.code.to_ne_bytes()[..], &[step.jt, step.jf], &step.k.to_ne_bytes()].concat()
    };
    filter.iter().flat_map(bytes).collect()
}

fn load(offset: u32) -> sock_filter {
    sock_filter { code: (libc::BPF_LD | libc::BPF_W | libc::BPF_ABS) as u16, jt: 0, jf: 0, k: offset }
}

fn end(action: u32) -> sock_filter {
    sock_filter { code: libc::BPF_RET as u16, jt: 0, jf: 0, k: action }
}

fn jump(test: u32, k: u32, jt: usize, jf: usize) -> sock_filter {
    sock_filter { code: (libc::BPF_JMP | test | libc::BPF_K) as u16, jt: jt as u8, jf: jf as u8, k }
}
