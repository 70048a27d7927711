//! Resolves the paths of a program in the simulator, which saves a stop. No path leads out of the node's root.

use super::Call;
use crate::container::system::HIDDEN_SETTINGS;
use crate::disk::Entry;
use crate::errno::{EACCES, ELOOP, ENOENT, ENOTDIR, EXDEV, Result, ensure};
use crate::kernel::{Fd, FileId, Pid};
use crate::sys::fs::{open_path, path_of, stat, stat_at};
use crate::tracees::handle;
use libc::{O_NOFOLLOW, RESOLVE_BENEATH, RESOLVE_IN_ROOT, RESOLVE_NO_MAGICLINKS, RESOLVE_NO_SYMLINKS};
use std::ffi::{OsStr, OsString};
use std::fs::{File, read_link};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

const MAX_LINKS: usize = 40;

pub(super) enum Found {
    Real(Real),
    /// The path is like `/dev/stdout`, and leads to a placeholder.
    Simulated(FileId),
}

pub(super) struct Real {
    pub(super) file: File,
    pub(super) stat: libc::stat,
    /// For a file in `/proc` that was found by its path, the canonical path below `/proc`.
    pub(super) in_proc: Option<String>,
}

impl Real {
    pub(super) fn new(file: File) -> Result<Real> {
        Ok(Real { stat: stat(&file)?, file, in_proc: None })
    }

    /// Returns its `S_IF*` type.
    pub(super) fn kind(&self) -> u32 {
        self.stat.st_mode & libc::S_IFMT
    }
}

/// Returns the process and the fd of a path such as `/proc/1/fd/2`.
pub(super) fn fd_of(path: &Path) -> Option<(Pid, Fd)> {
    match path.to_str()?.strip_prefix("/proc/")?.split('/').collect::<Vec<_>>()[..] {
        [pid, "fd", fd] | [pid, "task", _, "fd", fd] => Some((pid.parse().ok()?, fd.parse().ok()?)),
        _ => None,
    }
}

/// Describes the directories in which a path without links is looked up. Returns `None` for a path with `..`, or with `.` at its end.
fn searched(start: &File, path: &Path) -> Option<Vec<libc::stat>> {
    if path.iter().any(|name| name == "..") || path.as_os_str().as_bytes().ends_with(b"/.") {
        return None;
    }
    let path = path.strip_prefix("/").unwrap_or(path);
    path.ancestors().skip(1).map(|directory| stat_at(start, directory).ok()).collect()
}

impl Call<'_> {
    /// Returns the file of an fd, which may be `AT_FDCWD`.
    pub(super) fn find_fd(&mut self, fd: Fd) -> Result<Found> {
        match self.simulated(fd) {
            Some(id) => Ok(Found::Simulated(id)),
            None if fd == libc::AT_FDCWD => Real::new(handle(&self.real.proc("cwd"))?).map(Found::Real),
            None => Real::new(self.duplicate(fd)?).map(Found::Real),
        }
    }

    /// Resolves a path from the directory `from`. `flags` may have `AT_SYMLINK_NOFOLLOW` and `AT_EMPTY_PATH`.
    pub(super) fn find(&mut self, from: Fd, path: &Path, flags: i32) -> Result<Found> {
        let found = self.resolve(from, path, flags);
        if self.kernel.disk.has_image() {
            if let Ok(Found::Real(real)) = &found {
                return self.enter(real).and(found);
            }
            return found;
        }
        if let (Err(ENOENT), true) = (&found, path.as_os_str().as_bytes().starts_with(b"/etc/"))
            && let Some(hidden) =
                HIDDEN_SETTINGS.iter().find(|hidden| path.starts_with(hidden) && path.exists())
        {
            self.unsupported(format_args!("{hidden}, which is hidden unless the node `sees` it"), ENOENT);
        }
        found
    }

    /// Prepares a path in an image for the real kernel: loads its directories, and checks that the caller may search them. Returns the
    /// file if it exists, and leaves other errors to the real kernel.
    pub(super) fn reach(&mut self, from: Fd, path: &Path, flags: i32) -> Result<Option<Real>> {
        match self.kernel.disk.has_image().then(|| self.find(from, path, flags)) {
            Some(Ok(Found::Real(real))) => Ok(Some(real)),
            Some(Err(EACCES)) => Err(EACCES),
            _ => Ok(None),
        }
    }

    /// Gives a directory of an image its entries.
    fn enter(&mut self, real: &Real) -> Result<()> {
        if real.kind() == libc::S_IFDIR {
            self.kernel.disk.load(&real.file, &real.stat, false)?;
        }
        Ok(())
    }

    fn resolve(&mut self, from: Fd, path: &Path, flags: i32) -> Result<Found> {
        if path.as_os_str().is_empty() {
            return ensure(flags & libc::AT_EMPTY_PATH != 0, ENOENT).and_then(|()| self.find_fd(from));
        }
        let opened = match from {
            _ if path.is_absolute() => None,
            libc::AT_FDCWD => self.tracees.find_directory(self.pid, self.tid).map(|()| None)?,
            _ => Some(self.duplicate(from)?),
        };
        let (start, scope) = match &opened {
            _ if path.is_absolute() => (&self.tracees.root, RESOLVE_IN_ROOT),
            Some(directory) => (directory, RESOLVE_BENEATH),
            None => (self.tracees.directory(self.pid), RESOLVE_BENEATH),
        };
        let follows = flags & libc::AT_SYMLINK_NOFOLLOW == 0;
        let open = |links| open_path(start, path, if follows { 0 } else { O_NOFOLLOW }, scope | links);
        // `/proc/self` is a link that means nothing to the simulator, so a failure after any link proves nothing.
        let file = match open(RESOLVE_NO_SYMLINKS) {
            Err(ELOOP) if self.is_restricted() => None,
            Err(ELOOP) => open(RESOLVE_NO_MAGICLINKS).ok(),
            Err(EXDEV) => None,
            // A directory on the way may still lack its entries.
            Err(ENOENT) if self.kernel.disk.has_image() => None,
            result => Some(result?),
        };
        let real =
            file.map(Real::new).transpose()?.filter(|real| real.stat.st_dev != self.tracees.proc_device);
        if let Some(real) = real
            && let Some(searched) =
                if self.is_restricted() { searched(start, path) } else { Some(Vec::new()) }
            && searched.iter().all(|directory| self.mode_grants_search(directory))
        {
            return Ok(Found::Real(real));
        }

        let start = match &opened {
            _ if path.is_absolute() => "/".into(),
            Some(directory) => read_link(path_of(directory))?,
            None => read_link(path_of(self.tracees.directory(self.pid)))?,
        };
        self.walk(start, path, follows)
    }

    /// Resolves a path name by name from the canonical path `start`, and knows the links of `/proc`.
    fn walk(&mut self, start: PathBuf, path: &Path, follows: bool) -> Result<Found> {
        let names = |path: &Path| {
            let names = path.as_os_str().as_bytes().rsplit(|byte| *byte == b'/');
            names.map(|name| OsStr::from_bytes(name).to_owned()).collect::<Vec<OsString>>()
        };
        let open = |call: &Self, path: &Path| {
            Real::new(open_path(&call.tracees.root, path, O_NOFOLLOW, RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS)?)
        };
        let (mut done, mut rest, mut links) = (start, names(path), 0);
        let mut checks_search = self.is_restricted();
        // The file at `done`, if the last step has opened it.
        let mut current = None;
        while let Some(name) = rest.pop() {
            let directory = current.take();
            if checks_search && !name.is_empty() {
                self.check_search(&directory.map_or_else(|| open(self, &done), Ok)?)?;
            }
            if matches!(name.as_bytes(), b"" | b"." | b"..") {
                ensure(open(self, &done)?.kind() == libc::S_IFDIR, ENOTDIR)?;
                if name == ".." {
                    done.pop();
                }
                continue;
            }
            done.push(&name);
            let real = open(self, &done)?;
            self.enter(&real)?;
            if real.kind() != libc::S_IFLNK || rest.is_empty() && !follows {
                current = Some(real);
                continue;
            }
            // A link such as `/proc/1/exe` leads to its file directly.
            checks_search &= !done.starts_with("/proc");
            if let Some((pid, fd)) = fd_of(&done).filter(|_| rest.is_empty()) {
                return match self.kernel.lookup(pid, fd).filter(|id| !self.kernel.object(*id).is_real()) {
                    Some(id) => Ok(Found::Simulated(id)),
                    None => Real::new(handle(&self.tracees.real(pid)?.proc(&format!("fd/{fd}")))?)
                        .map(Found::Real),
                };
            }
            let target = match done.to_str() {
                Some("/proc/self") => self.pid.to_string().into(),
                Some("/proc/thread-self") => format!("{}/task/{}", self.pid, self.tid).into(),
                _ => read_link(
                    path_of(&self.tracees.root).join(done.strip_prefix("/").expect("it is absolute")),
                )?,
            };
            links += 1;
            ensure(links <= MAX_LINKS, ELOOP)?;
            done.pop();
            if target.is_absolute() {
                done = "/".into();
            }
            rest.extend(names(&target));
        }
        let in_proc = done.strip_prefix("/proc").ok().map(|below| below.to_string_lossy().into_owned());
        Ok(Found::Real(Real { in_proc, ..open(self, &done)? }))
    }

    /// Returns the directory and the last name of a path, or `None` if no call can create or remove that name.
    pub(super) fn entry(&mut self, from: Fd, path: &Path) -> Option<Entry> {
        let parent = path.parent()?;
        match self.find(from, if parent.as_os_str().is_empty() { Path::new(".") } else { parent }, 0) {
            Ok(Found::Real(real)) if self.kernel.disk.holds(&real.stat) => {
                Some(Entry { directory: real.file, name: path.file_name()?.into() })
            }
            _ => None,
        }
    }
}
