//! Calls that create, remove and rename directory entries. The real kernel executes them, and the disk logs what has changed.

use super::args::PathPtr;
use super::{Call, Reply, load};
use crate::DiskUse;
use crate::disk::Entry;
use crate::errno::{ENOSPC, Result};
use crate::kernel::Fd;
use crate::sys::fs::stat;
use libc::AT_FDCWD;
use std::fs::File;

/// Fails if a file or directory is on a disk that is full.
pub(super) fn check_space(call: &mut Call<'_>, file: &File) -> Result<()> {
    if !call.kernel.disk_state.is_full {
        return Ok(());
    }
    let ino = call.kernel.disk.ino(&stat(file)?);
    if call.kernel.disk.is_memory(ino) {
        return Ok(());
    }
    call.kernel.turn.disk.push(DiskUse::NoSpace);
    Err(ENOSPC)
}

/// Gives a file to the caller, if it is new and the node has users.
pub(super) fn own(call: &mut Call<'_>, ino: crate::disk::Ino) {
    if call.kernel.disk.has_image() {
        let owner = call.kernel.ids_of(call.pid);
        call.kernel.disk.overlay.owners.entry(ino).or_insert(owner);
    }
}

/// Runs `work`, which may create, remove or replace the last of `entries`, and move the others.
pub(super) fn change<T>(
    call: &mut Call<'_>,
    entries: &[Entry],
    work: impl FnOnce(&mut Call<'_>) -> Result<T>,
) -> Result<T> {
    let before = call.kernel.disk.before_name_change(entries);
    let result = work(call);
    let changes = call.kernel.disk.after_name_change(entries, before, call.kernel.wall_clock())?;
    call.progress.changes_disk = !changes.is_empty();
    changes.iter().filter_map(|change| change.new).for_each(|(ino, _)| own(call, ino));
    call.kernel.report_names(&changes);
    result
}

fn change_paths(call: &mut Call<'_>, paths: &[(Fd, PathPtr)], creates: bool) -> Result<Reply> {
    let mut entries = Vec::new();
    for (from, path) in paths {
        // A directory of an image must not pass for empty.
        load::path_at(call, *from, *path)?;
        let Some(entry) = call.entry(*from, &path.read(call)?) else { return Ok(Reply::Native) };
        entries.push(entry);
    }
    if creates && entries[0].stat().is_none() {
        check_space(call, &entries[0].directory)?;
    }
    change(call, &entries, |call| call.native()).map(Reply::from)
}

/// Also `mknod`.
pub(super) fn mkdir(call: &mut Call<'_>, path: PathPtr) -> Result<Reply> {
    mkdirat(call, AT_FDCWD, path)
}

/// Also `mknodat`.
pub(super) fn mkdirat(call: &mut Call<'_>, from: Fd, path: PathPtr) -> Result<Reply> {
    change_paths(call, &[(from, path)], true)
}

/// Also `symlink`.
pub(super) fn link(call: &mut Call<'_>, old: PathPtr, new: PathPtr) -> Result<Reply> {
    load::path(call, old)?;
    mkdirat(call, AT_FDCWD, new)
}

pub(super) fn linkat(
    call: &mut Call<'_>,
    old_from: Fd,
    old: PathPtr,
    from: Fd,
    new: PathPtr,
) -> Result<Reply> {
    load::path_at(call, old_from, old)?;
    mkdirat(call, from, new)
}

pub(super) fn symlinkat(call: &mut Call<'_>, _target: PathPtr, from: Fd, new: PathPtr) -> Result<Reply> {
    mkdirat(call, from, new)
}

/// Also `rmdir`.
pub(super) fn unlink(call: &mut Call<'_>, path: PathPtr) -> Result<Reply> {
    unlinkat(call, AT_FDCWD, path)
}

pub(super) fn unlinkat(call: &mut Call<'_>, from: Fd, path: PathPtr) -> Result<Reply> {
    change_paths(call, &[(from, path)], false)
}

pub(super) fn rename(call: &mut Call<'_>, old: PathPtr, new: PathPtr) -> Result<Reply> {
    renameat(call, AT_FDCWD, old, AT_FDCWD, new)
}

/// Also `renameat2`.
pub(super) fn renameat(
    call: &mut Call<'_>,
    old_from: Fd,
    old: PathPtr,
    new_from: Fd,
    new: PathPtr,
) -> Result<Reply> {
    change_paths(call, &[(old_from, old), (new_from, new)], false)
}

pub(super) fn chdir(call: &mut Call<'_>, path: PathPtr) -> Result<Reply> {
    load::path(call, path)?;
    fchdir(call, 0)
}

pub(super) fn fchdir(call: &mut Call<'_>, _fd: Fd) -> Result<Reply> {
    call.tracees.forget_directories();
    Ok(Reply::Native)
}
