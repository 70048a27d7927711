//! The seccomp filter, which is generated from the table. A syscall stops its thread unless the table says otherwise.

use super::table::{self, Action, IN_IMAGES, SHORTCUTS, Shortcut};
use crate::arch::AUDIT_ARCH;
use libc::{BPF_ABS, BPF_ALU, BPF_AND, BPF_JEQ, BPF_JMP, BPF_LD, BPF_RET, BPF_W, sock_filter};
use libc::{SECCOMP_RET_ALLOW, SECCOMP_RET_ERRNO, SECCOMP_RET_KILL_PROCESS, SECCOMP_RET_TRACE};
use std::mem::offset_of;

pub(crate) fn filter(has_image: bool) -> Vec<sock_filter> {
    let load = |offset: usize| statement(BPF_LD | BPF_W | BPF_ABS, offset as u32);
    let load_number = load(offset_of!(libc::seccomp_data, nr));
    let mut filter = vec![load(offset_of!(libc::seccomp_data, arch))];
    filter.extend([
        sock_filter { jt: 1, ..unless(AUDIT_ARCH, 0) },
        statement(BPF_RET, SECCOMP_RET_KILL_PROCESS),
        load_number,
    ]);
    for Shortcut { number, argument, mask, value, error } in SHORTCUTS {
        filter.extend([
            unless(number as u32, 5),
            load(offset_of!(libc::seccomp_data, args) + 8 * argument),
            statement(BPF_ALU | BPF_AND, mask),
            unless(value, 1),
            statement(BPF_RET, error.map_or(SECCOMP_RET_ALLOW, |error| SECCOMP_RET_ERRNO | error.0 as u32)),
            load_number,
        ]);
    }
    for syscall in table::all() {
        let verdict = match syscall.action {
            _ if has_image && IN_IMAGES.iter().any(|row| row.number == syscall.number) => continue,
            Action::Native => SECCOMP_RET_ALLOW,
            // The error 0 is success.
            Action::NoEffect => SECCOMP_RET_ERRNO,
            Action::Handle { .. } | Action::Unsupported(_) => continue,
        };
        filter.extend([unless(syscall.number as u32, 1), statement(BPF_RET, verdict)]);
    }
    filter.push(statement(BPF_RET, SECCOMP_RET_TRACE));
    filter
}

fn statement(code: u32, k: u32) -> sock_filter {
    sock_filter { code: code as u16, jt: 0, jf: 0, k }
}

/// Skips `count` instructions unless the accumulator is `value`.
fn unless(value: u32, count: u8) -> sock_filter {
    sock_filter { jf: count, ..statement(BPF_JMP | BPF_JEQ, value) }
}
