//! The permissions between the users of a node in an image, as in path_resolution(7).
//!
//! All processes are root for the real kernel, so handlers check a call here before they pass it on. A check passes where Linux would
//! give another error first, which the real kernel then does.

use super::Call;
use super::path::Real;
use crate::disk::{Entry, FileSystem};
use crate::errno::{EACCES, EPERM, EROFS, Result, ensure};
use crate::kernel::Pid;
use crate::sys::fs::stat;
use libc::{W_OK, X_OK};
use std::fs::File;

/// The ids by which a call is checked.
#[derive(Clone, Copy)]
pub(super) enum Ids {
    Effective,
    Real,
}

impl Call<'_> {
    /// Returns whether the simulator checks the caller's permissions.
    pub(super) fn is_restricted(&self) -> bool {
        self.kernel.disk.has_image() && !self.kernel.processes[&self.pid].is_privileged()
    }

    /// Returns whether the mode of a file grants `wanted`, which has `R_OK`, `W_OK` and `X_OK`.
    fn mode_grants(&mut self, stat: &libc::stat, wanted: i32, ids: Ids) -> bool {
        let Some(ownership) = self.kernel.disk.ownership(stat) else { return true };
        let process = self.kernel.process(self.pid);
        let [uid, gid] = match ids {
            Ids::Effective if process.is_privileged() => return true,
            Ids::Effective => process.user.effective(),
            Ids::Real => process.user.ids.map(|[real, ..]| real),
        };

        let mode = stat.st_mode & !ownership.hidden_bits;
        let granted = match ownership.ids {
            [owner, _] if owner == uid => mode >> 6,
            [_, group] if group == gid || process.user.groups.contains(&group) => mode >> 3,
            _ => mode,
        };
        uid == 0 || wanted as u32 & !granted == 0
    }

    pub(super) fn mode_grants_search(&mut self, directory: &libc::stat) -> bool {
        self.mode_grants(directory, X_OK, Ids::Effective)
    }

    /// Returns whether each user has the rights of the file's owner.
    fn is_common(&self, file: &File) -> bool {
        self.kernel.disk.mounts.of(file).is_some_and(|mount| mount.file_system == FileSystem::Bind)
    }

    /// `near` is any file of the same mount.
    fn check_mode(&mut self, near: &File, stat: &libc::stat, wanted: i32, ids: Ids) -> Result<()> {
        ensure(self.mode_grants(stat, wanted, ids) || owner_may(stat, wanted) && self.is_common(near), EACCES)
    }

    pub(super) fn check_access_by(&mut self, real: &Real, wanted: i32, ids: Ids) -> Result<()> {
        self.check_mode(&real.file, &real.stat, wanted, ids)
    }

    pub(super) fn check_access(&mut self, real: &Real, wanted: i32) -> Result<()> {
        self.check_access_by(real, wanted, Ids::Effective)
    }

    /// Checks a FIFO or a socket. The real kernel never opens those, so this also applies without an image.
    pub(super) fn check_special(&mut self, real: &Real, wanted: i32) -> Result<()> {
        ensure(self.kernel.disk.has_image() || owner_may(&real.stat, wanted), EACCES)?;
        self.check_access(real, wanted)
    }

    pub(super) fn check_search(&mut self, directory: &Real) -> Result<()> {
        if directory.kind() == libc::S_IFDIR { self.check_access(directory, X_OK) } else { Ok(()) }
    }

    pub(super) fn check_mount_is_writable(&self, file: &File) -> Result<()> {
        ensure(self.kernel.disk.mounts.of(file).is_none_or(|mount| !mount.is_read_only), EROFS)
    }

    fn owns(&mut self, stat: &libc::stat) -> bool {
        let [uid, _] = self.kernel.ids_of(self.pid);
        self.kernel.disk.ownership(stat).is_none_or(|ownership| ownership.ids[0] == uid)
    }

    /// Checks that the caller may set the mode or the times of a file.
    pub(super) fn check_owner(&mut self, real: &Real) -> Result<()> {
        self.check_mount_is_writable(&real.file)?;
        ensure(!self.is_restricted() || self.owns(&real.stat) || self.is_common(&real.file), EPERM)
    }

    /// Checks that the caller may give a file to a user and a group.
    pub(super) fn check_new_owner(&mut self, real: &Real, old: [u32; 2], new: [u32; 2]) -> Result<()> {
        self.check_owner(real)?;
        let user = &self.kernel.processes[&self.pid].user;
        let [uid, gid] = user.effective();
        let is_member = [old[1], gid].contains(&new[1]) || user.groups.contains(&new[1]);
        ensure(!self.is_restricted() || [old[0], uid].contains(&new[0]) && is_member, EPERM)
    }

    /// Checks that the caller may add files to a directory.
    pub(super) fn check_directory(&mut self, directory: &File) -> Result<()> {
        if !self.is_restricted() {
            return Ok(());
        }
        self.check_mount_is_writable(directory)?;
        self.check_mode(directory, &stat(directory)?, W_OK | X_OK, Ids::Effective)
    }

    pub(super) fn check_removal(&mut self, entry: &Entry) -> Result<()> {
        let Some(file) = self.is_restricted().then(|| entry.stat()).flatten() else { return Ok(()) };
        self.check_directory(&entry.directory)?;

        let directory = stat(&entry.directory)?;
        let is_sticky = directory.st_mode & libc::S_ISVTX != 0;
        let may_remove = !is_sticky || self.owns(&file) || self.owns(&directory);
        ensure(may_remove || self.is_common(&entry.directory), EPERM)
    }

    pub(super) fn check_rename(&mut self, old: &Entry, new: &Entry) -> Result<()> {
        let Some(file) = self.is_restricted().then(|| old.stat()).flatten() else { return Ok(()) };
        let [from, to] =
            [old, new].map(|entry| self.kernel.disk.mounts.of(&entry.directory).map(|mount| mount.id));
        if from != to || new.stat().is_some_and(|same| same.st_ino == file.st_ino) {
            return Ok(());
        }

        self.check_removal(old)?;
        self.check_directory(&new.directory)?;
        self.check_removal(new)?;

        // A directory that moves gets a new entry `..`.
        if file.st_mode & libc::S_IFMT == libc::S_IFDIR
            && stat(&old.directory)?.st_ino != stat(&new.directory)?.st_ino
        {
            self.check_mode(&old.directory, &file, W_OK, Ids::Effective)?;
        }
        Ok(())
    }

    /// Checks that the caller may send a signal to a process.
    pub(super) fn check_signal(&self, target: Pid, signal: i32) -> Result<()> {
        let [[real, effective, _], _] = self.kernel.processes[&self.pid].user.ids;
        let [[owner, _, saved], _] = self.kernel.processes[&target].user.ids;
        let is_own = [real, effective].iter().any(|id| [owner, saved].contains(id));
        ensure(!self.is_restricted() || is_own || signal == libc::SIGCONT, EPERM)
    }
}

fn owner_may(stat: &libc::stat, wanted: i32) -> bool {
    wanted as u32 & !(stat.st_mode >> 6) == 0
}
