//! Calls that the real kernel executes once the files of the image that they name are on the node's disk.

use super::args::PathPtr;
use super::path::Found;
use super::{Call, Reply};
use crate::errno::Result;
use crate::kernel::Fd;
use crate::sys::fs::path_of;
use std::fs::read_link;

pub(super) fn path(call: &mut Call<'_>, path: PathPtr) -> Result<Reply> {
    path_at(call, libc::AT_FDCWD, path)
}

pub(super) fn path_at(call: &mut Call<'_>, from: Fd, path: PathPtr) -> Result<Reply> {
    if call.kernel.disk.has_image() {
        let _ = path.read(call).and_then(|path| call.find(from, &path, 0));
    }
    Ok(Reply::Native)
}

pub(super) fn execve(call: &mut Call<'_>, path: PathPtr) -> Result<Reply> {
    execveat(call, libc::AT_FDCWD, path)
}

pub(super) fn execveat(call: &mut Call<'_>, from: Fd, path: PathPtr) -> Result<Reply> {
    if let Ok(Found::Real(real)) = call.find(from, &path.read(call)?, libc::AT_EMPTY_PATH) {
        call.kernel.disk.load_program(&read_link(call.real.proc("cwd"))?, &read_link(path_of(&real.file))?);
    }
    Ok(Reply::Native)
}
