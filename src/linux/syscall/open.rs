//! Opens files.

use super::args::PathPtr;
use super::path::{Found, Real};
use super::{Call, Reply, names, procfs, storage};
use crate::disk::{Entry, Times, reader_of};
use crate::errno::{EACCES, ENOENT, ENOTDIR, ENXIO, ERESTARTSYS, Result, ensure};
use crate::kernel::file::DiskFile;
use crate::kernel::output::{Channel, Stream};
use crate::kernel::pipe::PipeId;
use crate::kernel::process::Wait;
use crate::kernel::{Fd, FileId, Object};
use crate::sys::fs::path_of;
use libc::{
    O_ACCMODE, O_CLOEXEC, O_CREAT, O_EXCL, O_NONBLOCK, O_RDONLY, O_TMPFILE, O_TRUNC, O_WRONLY, R_OK, W_OK,
};
use std::path::{Path, PathBuf};

pub(super) fn open(call: &mut Call<'_>, path: PathPtr, flags: i32) -> Result<Reply> {
    let mode = call.site.registers.arguments()[2];
    open_file(call, libc::AT_FDCWD, path, flags, mode)
}

pub(super) fn creat(call: &mut Call<'_>, path: PathPtr, mode: u32) -> Result<Reply> {
    open_file(call, libc::AT_FDCWD, path, O_CREAT | O_WRONLY | O_TRUNC, mode.into())
}

pub(super) fn openat(call: &mut Call<'_>, from: Fd, path: PathPtr, flags: i32) -> Result<Reply> {
    // The mode is not a parameter, since its register is arbitrary unless the call creates a file.
    let mode = call.site.registers.arguments()[3];
    open_file(call, from, path, flags, mode)
}

fn open_file(call: &mut Call<'_>, from: Fd, pointer: PathPtr, flags: i32, mode: u64) -> Result<Reply> {
    if let Some(end) = call.progress.held {
        return await_other_end(call, end, flags);
    }
    let path = pointer.read(call)?;
    if is_for_records(&path) && flags & O_ACCMODE != O_RDONLY {
        let stream = Stream { process: call.kernel.process(call.pid).origin, channel: Channel::Records };
        let file = call.kernel.create(Object::Output(stream), O_WRONLY);
        call.hold(file);
        return call.install(file, flags & O_CLOEXEC).map(Reply::from);
    }
    // The simulated disk has no alignment, and older kernels refuse the flag on a tmpfs.
    let real_flags = flags & !libc::O_DIRECT;
    let open = move |call: &mut Call<'_>| {
        Ok(call.syscall(libc::SYS_openat, [from as u64, pointer.0, real_flags as u64, mode])? as Fd)
    };
    let is_exclusive = flags & (O_CREAT | O_EXCL) == O_CREAT | O_EXCL;
    let follows = flags & libc::O_NOFOLLOW == 0 && !is_exclusive;
    let real = match call.find(from, &path, if follows { 0 } else { libc::AT_SYMLINK_NOFOLLOW }) {
        Err(EACCES) => return Err(EACCES),
        _ if flags & libc::O_PATH != 0 => return Ok(Reply::Native),
        Err(ENOENT) if flags & O_CREAT != 0 => return create(call, from, path, flags, open),
        Err(ENOENT) if path == Path::new("/dev/ptmx") => return Err(call.unsupported("terminals", ENOENT)),
        Err(error) => return Err(error),
        Ok(_) if is_exclusive => return Ok(Reply::Native),
        Ok(Found::Simulated(id)) => return reopen(call, id, flags),
        Ok(Found::Real(real)) => real,
    };
    check_permissions(call, &real, flags)?;
    let (is_own, writes) =
        (call.kernel.disk.holds(&real.stat), flags & O_ACCMODE != O_RDONLY || flags & O_TRUNC != 0);
    if real.kind() == libc::S_IFREG {
        call.kernel.disk.load(&real.file, &real.stat, writes)?;
    }
    // If root runs the simulator, programs own the real system's secrets.
    ensure(is_own || !path.starts_with("/etc") || real.stat.st_mode & 0o004 != 0, EACCES)?;
    match (real.kind(), &real.in_proc) {
        (libc::S_IFREG, Some(name)) if !writes && flags & libc::O_DIRECTORY == 0 => {
            procfs::open(call, name, &real.file, flags)
        }
        (libc::S_IFREG, _) if call.kernel.cpus() > 1 && !writes && procfs::is_list_of_cpus(&path) => {
            procfs::open_text(call, &format!("0-{}\n", call.kernel.cpus() - 1), flags)
        }
        (libc::S_IFIFO, _) => {
            ensure(flags & libc::O_DIRECTORY == 0, ENOTDIR)?;
            let ino = call.kernel.disk.ino(&real.stat);
            call.kernel.note_if_shared(ino, "FIFOs");
            let pipe = call.kernel.pipe_of_fifo(ino);
            open_fifo(call, pipe, flags)
        }
        (libc::S_IFCHR, _) if [libc::makedev(1, 8), libc::makedev(1, 9)].contains(&real.stat.st_rdev) => {
            let fd = open(call)?;
            call.attach(fd, Object::Random, flags);
            Ok(fd.into())
        }
        (libc::S_IFDIR, _) if is_own && flags & O_TMPFILE == O_TMPFILE => {
            names::check_space(call, &real.file)?;
            let fd = open(call)?;
            let ino = track(call, fd, None, flags)?;
            let file = Real::new(call.duplicate(fd)?)?;
            names::own(call, &real.file, &path_of(&file.file), &file.stat)?;
            *call.kernel.disk.times(ino) = Times::at(call.kernel.wall_clock());
            Ok(fd.into())
        }
        (libc::S_IFREG, _) if is_own && writes => {
            let fd = if flags & O_TRUNC != 0 { storage::resize(call, &real, 0, open)? } else { open(call)? };
            let entry = call.entry(from, &path);
            track(call, fd, entry.as_ref(), flags).map(|_| fd.into())
        }
        _ if real_flags != flags => open(call).map(Reply::from),
        _ => Ok(Reply::Native),
    }
}

fn check_permissions(call: &mut Call<'_>, real: &Real, flags: i32) -> Result<()> {
    let wanted = [R_OK, W_OK, R_OK | W_OK, R_OK | W_OK][(flags & O_ACCMODE) as usize];
    match real.kind() {
        libc::S_IFDIR if flags & O_TMPFILE == O_TMPFILE => call.check_directory(&real.file),
        libc::S_IFDIR if wanted == R_OK => call.check_access(real, wanted),
        _ if flags & libc::O_DIRECTORY != 0 => Ok(()),
        libc::S_IFREG if flags & O_TRUNC != 0 => {
            call.check_mount_is_writable(&real.file)?;
            call.check_access(real, wanted | W_OK)
        }
        libc::S_IFREG => call.check_access(real, wanted),
        libc::S_IFIFO => call.check_special(real, wanted),
        _ => Ok(()),
    }
}

/// Harnesses also write to other JSON files beside [`RECORDS`](crate::RECORDS).
fn is_for_records(path: &Path) -> bool {
    path.parent() == Path::new(crate::RECORDS).parent()
        && path.extension().is_some_and(|end| end == "jsonl" || end == "json")
}

fn create(
    call: &mut Call<'_>,
    from: Fd,
    mut path: PathBuf,
    flags: i32,
    open: impl FnOnce(&mut Call<'_>) -> Result<Fd>,
) -> Result<Reply> {
    let entry = loop {
        let Some(entry) = call.entry(from, &path) else { return Ok(Reply::Native) };
        // The file is created where a dangling link leads.
        match std::fs::read_link(path_of(&entry.directory).join(&entry.name)) {
            Ok(target) => path = path.with_file_name("").join(target),
            Err(_) => break entry,
        }
    };
    let fd = names::create(call, &entry, open)?;
    track(call, fd, Some(&entry), flags).map(|_| fd.into())
}

/// Has the writes to a new fd logged.
fn track(call: &mut Call<'_>, fd: Fd, entry: Option<&Entry>, flags: i32) -> Result<crate::disk::Ino> {
    let file = Real::new(call.duplicate(fd)?)?;
    let ino = call.kernel.disk.ino(&file.stat);
    let entry = entry.and_then(|entry| call.kernel.disk.identify(entry));
    call.kernel.report_file(ino, entry.as_ref(), libc::IN_OPEN);
    if flags & O_ACCMODE != O_RDONLY {
        let (reader, reported_syncs) = (reader_of(&file.file)?.into(), call.kernel.disk.reported_syncs(ino));
        call.attach(fd, Object::Disk(DiskFile { ino, reader, entry, reported_syncs }), flags);
    }
    Ok(ino)
}

/// Opens a path such as `/dev/stdout`.
fn reopen(call: &mut Call<'_>, id: FileId, flags: i32) -> Result<Reply> {
    let flags = flags & (O_ACCMODE | O_NONBLOCK | O_CLOEXEC);
    let file = match *call.kernel.object(id) {
        Object::Output(stream) => call.kernel.create(Object::Output(stream), O_WRONLY | flags & O_NONBLOCK),
        Object::Pipe(end) => call.kernel.open_pipe(end.pipe, flags & !O_CLOEXEC),
        _ => return Err(ENXIO),
    };
    call.hold(file);
    call.install(file, flags).map(Reply::from)
}

fn open_fifo(call: &mut Call<'_>, pipe: PipeId, flags: i32) -> Result<Reply> {
    let status = flags & (O_ACCMODE | O_NONBLOCK);
    ensure(status != O_WRONLY | O_NONBLOCK || call.kernel.pipe(pipe).has_reader(), ENXIO)?;
    let end = call.kernel.open_pipe(pipe, status);
    call.hold(end);
    await_other_end(call, end, flags)
}

fn await_other_end(call: &mut Call<'_>, id: FileId, flags: i32) -> Result<Reply> {
    match call.kernel.object(id) {
        Object::Pipe(end) if flags & O_NONBLOCK == 0 && !call.kernel.is_matched(end) => {
            call.block(Wait::Files(vec![id]), ERESTARTSYS)
        }
        _ => call.install(id, flags).map(Reply::from),
    }
}
