//! Calls that the real kernel executes once the files of the image that they name are on the node's disk, and the caller may use them.

use super::args::PathPtr;
use super::path::Real;
use super::permissions::Ids;
use super::{Call, Reply};
use crate::disk::reader_of;
use crate::errno::Result;
use crate::kernel::Fd;
use crate::sys::fs::path_of;
use libc::{AT_FDCWD, R_OK, S_ISGID, S_ISUID, S_IXGRP, W_OK, X_OK};
use std::fs::read_link;
use std::os::unix::fs::FileExt;

pub(super) fn path(call: &mut Call<'_>, path: PathPtr) -> Result<Reply> {
    call.reach(AT_FDCWD, &path.read(call)?, 0).map(|_| Reply::Native)
}

pub(super) fn link(call: &mut Call<'_>, path: PathPtr) -> Result<Reply> {
    call.reach(AT_FDCWD, &path.read(call)?, libc::AT_SYMLINK_NOFOLLOW).map(|_| Reply::Native)
}

pub(super) fn access(call: &mut Call<'_>, path: PathPtr, wanted: i32) -> Result<Reply> {
    faccessat2(call, AT_FDCWD, path, wanted, 0)
}

pub(super) fn faccessat(call: &mut Call<'_>, from: Fd, path: PathPtr, wanted: i32) -> Result<Reply> {
    faccessat2(call, from, path, wanted, 0)
}

pub(super) fn faccessat2(
    call: &mut Call<'_>,
    from: Fd,
    path: PathPtr,
    wanted: i32,
    flags: i32,
) -> Result<Reply> {
    if let Some(real) = call.reach(from, &path.read(call)?, flags)? {
        let ids = if flags & libc::AT_EACCESS != 0 { Ids::Effective } else { Ids::Real };
        call.check_access_by(&real, wanted & (R_OK | W_OK | X_OK), ids)?;
    }
    Ok(Reply::Native)
}

pub(super) fn execve(call: &mut Call<'_>, path: PathPtr) -> Result<Reply> {
    execveat(call, AT_FDCWD, path)
}

pub(super) fn execveat(call: &mut Call<'_>, from: Fd, path: PathPtr) -> Result<Reply> {
    if let Some(real) = call.reach(from, &path.read(call)?, libc::AT_EMPTY_PATH)? {
        call.check_access(&real, X_OK)?;
        let program = read_link(path_of(&real.file))?;
        call.kernel.disk.load_program(&read_link(call.real.proc("cwd"))?, &program);
        call.kernel.process(call.pid).next_ids = ids_set_by(call, &real);
    }
    Ok(Reply::Native)
}

/// Returns the effective uid and gid with which a set-user-ID or set-group-ID program runs. Linux ignores these bits of a script.
fn ids_set_by(call: &mut Call<'_>, program: &Real) -> Option<[u32; 2]> {
    let sets = [S_ISUID, S_ISGID | S_IXGRP].map(|bits| program.stat.st_mode & bits == bits);
    if sets == [false; 2] || is_script(program) {
        return None;
    }
    let (owner, caller) = (call.kernel.disk.ownership(&program.stat)?.ids, call.kernel.ids_of(call.pid));
    Some(std::array::from_fn(|index| if sets[index] { owner[index] } else { caller[index] }))
}

fn is_script(program: &Real) -> bool {
    let mut start = [0; 2];
    program.kind() == libc::S_IFREG
        && reader_of(&program.file).is_ok_and(|file| file.read_exact_at(&mut start, 0).is_ok())
        && start == *b"#!"
}
