//! The file systems that programs see.
//!
//! All but `/proc` and shared volumes are parts of the volume, each mounted onto itself. So the real kernel gives `EXDEV`, `EBUSY` and `EROFS`, and only
//! devices and types are simulated.

use crate::sys::fs::{mount_id, open_path};
use netsplit::process::sorted::Map;
use std::fs::File;
use std::path::{Path, PathBuf};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FileSystem {
    /// The root of a node without an image, or a volume.
    Disk,
    /// The root of a node in an image.
    Overlay,
    /// A copy of real files. Their real owners must not reach a run, so each user has the rights of the owner.
    Bind,
    /// A tmpfs, which has neither syncs nor faults.
    Memory,
    Devices,
    Proc,
    Sys,
}

impl FileSystem {
    /// Returns its source and its type in `/proc/mounts`.
    pub(crate) fn names(self) -> [&'static str; 2] {
        match self {
            FileSystem::Disk | FileSystem::Bind => ["/dev/sda1", "ext4"],
            FileSystem::Overlay => ["overlay"; 2],
            FileSystem::Memory | FileSystem::Devices => ["tmpfs"; 2],
            FileSystem::Proc => ["proc"; 2],
            FileSystem::Sys => ["sysfs"; 2],
        }
    }

    /// Returns its type in `statfs`.
    pub(crate) fn magic(self) -> i64 {
        match self {
            FileSystem::Disk | FileSystem::Bind => libc::EXT4_SUPER_MAGIC,
            FileSystem::Overlay => libc::OVERLAYFS_SUPER_MAGIC,
            FileSystem::Memory | FileSystem::Devices => libc::TMPFS_MAGIC,
            FileSystem::Proc => libc::PROC_SUPER_MAGIC,
            FileSystem::Sys => libc::SYSFS_MAGIC,
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct MountPoint {
    pub(crate) id: u32,
    pub(crate) file_system: FileSystem,
    pub(crate) is_read_only: bool,
}

impl MountPoint {
    /// As under Docker, all volumes are on one partition, and each other file system has an anonymous device.
    pub(crate) fn device(self) -> u64 {
        match self.file_system {
            FileSystem::Disk | FileSystem::Bind => libc::makedev(8, 1),
            _ => libc::makedev(0, 20 + self.id),
        }
    }
}

#[derive(Clone, Default)]
pub(crate) struct Mounts {
    /// By canonical path.
    points: Map<PathBuf, MountPoint>,
    /// By the id of the real mount in this boot.
    real: Map<u64, MountPoint>,
}

impl Mounts {
    /// Returns the mounts that every node has.
    pub(crate) fn standard() -> Mounts {
        let mut mounts = Mounts::default();
        mounts.insert("/", FileSystem::Disk, false);
        mounts.insert("/dev", FileSystem::Devices, false);
        mounts.insert(super::MEMORY, FileSystem::Memory, false);
        mounts.insert("/proc", FileSystem::Proc, true);
        mounts.insert("/sys", FileSystem::Sys, true);
        mounts
    }

    /// Adds or replaces the mount at a canonical path.
    pub(crate) fn insert(&mut self, path: impl Into<PathBuf>, file_system: FileSystem, is_read_only: bool) {
        let path = path.into();
        let id = self.points.get(&path).map_or(self.points.len() as u32 + 1, |old| old.id);
        self.points.insert(path, MountPoint { id, file_system, is_read_only });
    }

    /// Returns outer mounts before those inside of them.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&Path, MountPoint)> {
        self.points.iter().map(|(path, mount)| (path.as_path(), *mount))
    }

    /// Returns the mount that a canonical path is in.
    pub(crate) fn around(&self, path: &Path) -> MountPoint {
        *path.ancestors().find_map(|above| self.points.get(above)).expect("the root is a mount")
    }

    /// Returns the target of that mount.
    pub(crate) fn target_around<'p>(&self, path: &'p Path) -> Option<&'p Path> {
        path.ancestors().find(|above| self.points.contains_key(*above))
    }

    pub(crate) fn is_memory(&self, path: &Path) -> bool {
        self.around(path).file_system == FileSystem::Memory
    }

    /// Finds the real mounts below the root of a node that has just started.
    pub(crate) fn identify(&mut self, root: &File) -> std::io::Result<()> {
        for (path, mount) in &self.points {
            self.real.insert(mount_id(&open_path(root, path, 0, libc::RESOLVE_IN_ROOT)?)?, *mount);
        }
        Ok(())
    }

    /// Returns the mount through which a file was opened. Files of the real system and anonymous files have none.
    pub(crate) fn of(&self, file: &File) -> Option<MountPoint> {
        self.real.get(&mount_id(file).ok()?).copied()
    }
}
