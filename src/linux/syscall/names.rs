//! Calls that create, remove and rename directory entries. The real kernel executes them, and the disk logs what has changed.

use super::args::PathPtr;
use super::path::Found;
use super::{Call, Reply};
use crate::DiskUse;
use crate::disk::Entry;
use crate::errno::{ENOSPC, Result};
use crate::kernel::Fd;
use crate::sys::fs::{path_of, stat};
use libc::{AT_FDCWD, AT_SYMLINK_NOFOLLOW};
use std::fs::File;
use std::path::Path;
use std::slice;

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

/// Gives a new file in `directory` to the caller, if the node has users. `path` is the simulator's.
pub(super) fn own(call: &mut Call<'_>, directory: &File, path: &Path, file: &libc::stat) -> Result<()> {
    let directory = stat(directory)?;
    let Some(parent) = call.kernel.disk.ownership(&directory) else { return Ok(()) };
    let [uid, gid] = call.kernel.ids_of(call.pid);
    let gid = if directory.st_mode & libc::S_ISGID != 0 { parent.ids[1] } else { gid };
    Ok(call.kernel.disk.own(path, file, [uid, gid])?)
}

/// Runs `work`, which may create, remove or replace the last of `entries`, and move the others.
fn change<T>(
    call: &mut Call<'_>,
    entries: &[Entry],
    work: impl FnOnce(&mut Call<'_>) -> Result<T>,
) -> Result<T> {
    let before = call.kernel.disk.before_name_change(entries);
    let result = work(call);
    let changes = call.kernel.disk.after_name_change(entries, before, call.kernel.wall_clock())?;
    call.progress.changes_disk = !changes.is_empty();
    call.kernel.report_names(&changes);
    result
}

/// Runs `work`, which adds `entry` or fails.
fn add<T>(call: &mut Call<'_>, entry: &Entry, work: impl FnOnce(&mut Call<'_>) -> Result<T>) -> Result<T> {
    if entry.stat().is_none() {
        call.check_directory(&entry.directory)?;
        check_space(call, &entry.directory)?;
    }
    change(call, slice::from_ref(entry), work)
}

/// Runs `work`, which creates a file at `entry` or fails.
pub(super) fn create<T>(
    call: &mut Call<'_>,
    entry: &Entry,
    work: impl FnOnce(&mut Call<'_>) -> Result<T>,
) -> Result<T> {
    let result = add(call, entry, work)?;
    if call.kernel.disk.has_image()
        && let Some(file) = entry.stat()
    {
        own(call, &entry.directory, &path_of(&entry.directory).join(&entry.name), &file)?;
    }
    Ok(result)
}

/// Returns the entry that a call is to change, or `None` if the real kernel will refuse that.
pub(super) fn entry_at(call: &mut Call<'_>, from: Fd, path: &Path) -> Result<Option<Entry>> {
    // A directory of an image must not pass for empty.
    call.reach(from, path, AT_SYMLINK_NOFOLLOW)?;
    Ok(call.entry(from, path))
}

/// Also `mknod`.
pub(super) fn mkdir(call: &mut Call<'_>, path: PathPtr) -> Result<Reply> {
    mkdirat(call, AT_FDCWD, path)
}

/// Also `mknodat`.
pub(super) fn mkdirat(call: &mut Call<'_>, from: Fd, path: PathPtr) -> Result<Reply> {
    let Some(entry) = entry_at(call, from, &path.read(call)?)? else { return Ok(Reply::Native) };
    create(call, &entry, |call| call.native()).map(Reply::from)
}

pub(super) fn link(call: &mut Call<'_>, old: PathPtr, new: PathPtr) -> Result<Reply> {
    linkat(call, AT_FDCWD, old, AT_FDCWD, new, 0)
}

pub(super) fn linkat(
    call: &mut Call<'_>,
    old_from: Fd,
    old: PathPtr,
    from: Fd,
    new: PathPtr,
    flags: i32,
) -> Result<Reply> {
    let follows = flags & libc::AT_SYMLINK_FOLLOW != 0;
    call.reach(old_from, &old.read(call)?, if follows { 0 } else { AT_SYMLINK_NOFOLLOW })?;
    let Some(entry) = entry_at(call, from, &new.read(call)?)? else { return Ok(Reply::Native) };
    add(call, &entry, |call| call.native()).map(Reply::from)
}

pub(super) fn symlink(call: &mut Call<'_>, _target: PathPtr, new: PathPtr) -> Result<Reply> {
    mkdirat(call, AT_FDCWD, new)
}

pub(super) fn symlinkat(call: &mut Call<'_>, _target: PathPtr, from: Fd, new: PathPtr) -> Result<Reply> {
    mkdirat(call, from, new)
}

/// Also `rmdir`.
pub(super) fn unlink(call: &mut Call<'_>, path: PathPtr) -> Result<Reply> {
    unlinkat(call, AT_FDCWD, path)
}

pub(super) fn unlinkat(call: &mut Call<'_>, from: Fd, path: PathPtr) -> Result<Reply> {
    let Some(entry) = entry_at(call, from, &path.read(call)?)? else { return Ok(Reply::Native) };
    call.check_removal(&entry)?;
    change(call, &[entry], |call| call.native()).map(Reply::from)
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
    let old = entry_at(call, old_from, &old.read(call)?)?;
    let new = entry_at(call, new_from, &new.read(call)?)?;
    let (Some(old), Some(new)) = (old, new) else { return Ok(Reply::Native) };
    call.check_rename(&old, &new)?;
    let result = change(call, &[old, new], |call| call.native());
    call.kernel.turn.has_renamed |= call.progress.changes_disk;
    result.map(Reply::from)
}

pub(super) fn chdir(call: &mut Call<'_>, path: PathPtr) -> Result<Reply> {
    if let Some(directory) = call.reach(AT_FDCWD, &path.read(call)?, 0)? {
        call.check_search(&directory)?;
    }
    call.tracees.forget_directories();
    Ok(Reply::Native)
}

pub(super) fn fchdir(call: &mut Call<'_>, fd: Fd) -> Result<Reply> {
    if call.is_restricted()
        && let Found::Real(directory) = call.find_fd(fd)?
    {
        call.check_search(&directory)?;
    }
    call.tracees.forget_directories();
    Ok(Reply::Native)
}
