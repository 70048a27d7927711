//! The volumes that nodes share.
//!
//! Each is one real tmpfs, so the real kernel keeps contents, mappings and locks coherent. Its inode numbers, times and owners
//! are in a [`Disk`] of its own. Only one node runs at a time, and borrows these disks for its turn.
//!
//! Changes are not logged: a crash of one node must not take back what the others have seen.

use super::{Content, Disk, Image, Ino, Kind, Mounts};
use crate::sys::fs::{open_path, path_of, stat};
use crate::sys::shared_tmpfs::SharedTmpfs;
use crate::{SharedMount, SharedVolume};
use netsplit::process::sorted::{Map, Set};
use std::collections::btree_map::{BTreeMap, Entry};
use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::{fmt, io};

/// The path of a shared volume on its disk. It can be a single file.
pub(crate) const SHARED: &str = "/shared";

/// The shared volumes of one run, by number. Each is created when a node first mounts it.
#[derive(Clone, Default)]
pub struct SharedDisks(Arc<Mutex<BTreeMap<u32, SharedDisk>>>);

struct SharedDisk {
    tmpfs: SharedTmpfs,
    disk: Disk,
    /// The files with which it began.
    first: Image,
}

/// The access of one boot to shared volumes.
#[derive(Default)]
pub(crate) struct Sharing {
    lender: SharedDisks,
    /// Empty between turns.
    borrowed: BTreeMap<u32, SharedDisk>,
    names: Map<u32, String>,
    /// The mounted directories, by canonical target, with the number of their volume. These handles are never read-only.
    directories: Map<PathBuf, (u32, File)>,
    /// The volumes that this boot has changed.
    written: Set<u32>,
}

impl Ino {
    /// Returns the number of the shared volume that it is on.
    fn volume(self) -> Option<u32> {
        ((self.0 >> 32) as u32).checked_sub(1)
    }

    pub(super) fn is_shared(self) -> bool {
        self.volume().is_some()
    }
}

impl Image {
    /// Returns an empty shared volume.
    pub(crate) fn shared(volume: &SharedVolume) -> Image {
        let mut image = Image::new();
        (image.next, image.overlay.has_image) = (Ino(u64::from(volume.number + 1) << 32), true);
        image.insert(Path::new(SHARED), Kind::directory(), 0o755);
        image
    }
}

impl SharedDisks {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<u32, SharedDisk>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Exports the changed files of a mount as those of a node. See [`Image::export`].
    pub(crate) fn export(&self, mount: &SharedMount, directory: &Path) -> io::Result<Vec<String>> {
        let mut disks = self.lock();
        let Some(SharedDisk { disk, first, .. }) = disks.get_mut(&mount.volume.number) else {
            return Ok(Vec::new());
        };
        let part = Path::new(SHARED).join(&mount.subpath);
        Ok(disk.store(None)?.image.export(first, [&part, &mount.target], directory))
    }
}

impl fmt::Debug for SharedDisks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SharedDisks")
    }
}

impl Sharing {
    pub(crate) fn new(lender: SharedDisks) -> Sharing {
        Sharing { lender, ..Sharing::default() }
    }

    pub(crate) fn begin_turn(&mut self) {
        self.borrowed = std::mem::take(&mut self.lender.lock());
    }

    pub(crate) fn end_turn(&mut self) {
        *self.lender.lock() = std::mem::take(&mut self.borrowed);
    }

    /// Returns a detached mount for the node to attach at a canonical target. `first` returns the files of a new volume.
    pub(crate) fn mount(
        &mut self,
        mount: &SharedMount,
        first: impl FnOnce() -> io::Result<Image>,
    ) -> io::Result<File> {
        let SharedVolume { number, name, .. } = &*mount.volume;
        let SharedDisk { tmpfs, disk, .. } = match self.borrowed.entry(*number) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let (tmpfs, first) = (SharedTmpfs::new()?, first()?);
                let disk = Disk::new(tmpfs.top.try_clone()?, first.clone().into(), Mounts::standard())?;
                entry.insert(SharedDisk { tmpfs, disk, first })
            }
        };

        let whole = open_path(&tmpfs.top, &disk.real_path(Path::new(SHARED)), libc::O_NOFOLLOW, 0)?;
        let part = disk.provide(&whole, &mount.subpath, true)?;
        let detached = tmpfs.mount(&part)?;
        self.names.insert(*number, name.clone());
        if part.metadata()?.is_dir() {
            self.directories.insert(mount.target.clone(), (*number, part));
        }
        Ok(detached)
    }

    /// Creates `path` unless it exists, if the mount at `outer` is shared.
    pub(crate) fn provide(&mut self, outer: &Path, path: &Path, is_directory: bool) -> io::Result<()> {
        let Some((number, directory)) = self.directories.get(outer) else { return Ok(()) };
        let disk = &mut self.borrowed.get_mut(number).expect("it is mounted").disk;
        disk.provide(directory, path.strip_prefix(outer).expect("it is inside"), is_directory).map(drop)
    }

    /// Returns the name of the shared volume that a file is on.
    pub(crate) fn name_of(&self, ino: Ino) -> Option<&str> {
        self.names.get(&ino.volume()?).map(String::as_str)
    }

    /// Returns the names of the volumes that this boot has changed.
    pub(crate) fn written(&self) -> impl Iterator<Item = &str> {
        self.written.iter().map(|number| self.names[number].as_str())
    }

    pub(super) fn touch(&mut self, ino: Ino) {
        self.written.extend(ino.volume());
    }

    pub(super) fn disks(&self) -> impl Iterator<Item = &Disk> {
        self.borrowed.values().map(|shared| &shared.disk)
    }

    pub(super) fn on_device(&mut self, device: u64) -> Option<&mut Disk> {
        self.borrowed.values_mut().map(|shared| &mut shared.disk).find(|disk| disk.device == device)
    }

    /// Returns the path for the simulator of a canonical path in the node, if that is in a shared directory.
    pub(super) fn real_path(&self, path: &Path, mounts: &Mounts) -> Option<PathBuf> {
        let target = mounts.target_around(path)?;
        let (_, directory) = self.directories.get(target)?;
        Some(path_of(directory).join(".").join(path.strip_prefix(target).ok()?))
    }
}

impl Disk {
    pub(crate) fn is_shared(&self, stat: &libc::stat) -> bool {
        self.sharing.disks().any(|disk| disk.device == stat.st_dev)
    }

    /// Returns the disk that knows a file: a shared one, or this one.
    pub(super) fn home_of(&mut self, ino: Ino) -> &mut Disk {
        match ino.volume().filter(|number| self.sharing.borrowed.contains_key(number)) {
            Some(number) => &mut self.sharing.borrowed.get_mut(&number).expect("it was just found").disk,
            None => self,
        }
    }

    /// Opens a relative path, and creates what is missing of it. Links are refused, since they could lead out of the node.
    fn provide(&mut self, start: &File, path: &Path, is_directory: bool) -> io::Result<File> {
        let file = match path.parent().zip(path.file_name()) {
            None => start.try_clone()?,
            Some((parent, name)) => {
                let directory = self.provide(start, parent, true)?;
                create_if_missing(&path_of(&directory), Path::new(name), is_directory)?;
                open_path(&directory, Path::new(name), libc::O_NOFOLLOW, libc::RESOLVE_BENEATH)?
            }
        };
        if file.metadata()?.is_symlink() {
            return Err(io::Error::other(format!("{} is a symbolic link", path.display())));
        }
        self.load(&file, &stat(&file)?, false)?;
        Ok(file)
    }
}

/// Creates an empty file or directory, whatever the permissions of `directory` and the simulator's umask are.
fn create_if_missing(directory: &Path, name: &Path, is_directory: bool) -> io::Result<()> {
    let path = directory.join(name);
    if path.symlink_metadata().is_ok() {
        return Ok(());
    }

    let kind = if is_directory { Kind::directory() } else { Kind::File(Content::default()) };
    let permissions = directory.metadata()?.permissions();
    fs::set_permissions(directory, Permissions::from_mode(0o700))?;
    let created = kind.create(&path).and_then(|()| fs::set_permissions(path, Permissions::from_mode(0o755)));
    fs::set_permissions(directory, permissions).and(created)
}
