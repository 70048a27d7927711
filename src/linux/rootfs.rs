//! The files of a container image, and how a node uses them.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::File;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

/// The files of an image. They never exist as files of the real system, so nothing about them depends on it.
#[derive(Debug)]
pub struct RootFs {
    /// The contents of all regular files.
    pub data: File,
    /// The first is the root directory.
    pub files: Vec<RootFile>,
}

/// A file of an image.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RootFile {
    /// The lowest twelve bits of its mode.
    pub permissions: u32,
    /// Its uid and gid.
    pub owner: [u32; 2],
    /// In seconds since 1970.
    pub modified: u64,
    /// Its type and content.
    pub kind: RootKind,
}

/// The type and content of a [`RootFile`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum RootKind {
    /// Names, and indices into [`RootFs::files`].
    Directory(BTreeMap<Vec<u8>, usize>),
    /// A range of [`RootFs::data`].
    File(Range<u64>),
    /// A symbolic link, with its target.
    Link(Vec<u8>),
    /// A named pipe.
    Fifo,
}

/// The settings of a node that runs in an image instead of the real system.
#[derive(Clone, Debug)]
pub struct InImage {
    /// The image.
    pub root: Arc<RootFs>,
    /// The user of the first process, and of those that are started from outside.
    pub user: User,
    /// An absolute path. It is created if it does not exist.
    pub working_directory: PathBuf,
    /// Without an init process, the program is process 1, which ignores the signals that it does not handle.
    pub has_init: bool,
    /// Outer volumes come before those inside of them.
    pub volumes: Vec<Volume>,
}

/// The ids of a process.
#[derive(Clone, Debug, Default)]
pub struct User {
    /// The real, effective and saved uid, then the same gids.
    pub ids: [[u32; 3]; 2],
    /// The supplementary groups.
    pub groups: Vec<u32>,
}

impl User {
    /// Returns a user without supplementary groups.
    pub fn new(uid: u32, gid: u32) -> User {
        User { ids: [[uid; 3], [gid; 3]], groups: Vec::new() }
    }

    /// Returns the effective uid and gid.
    pub fn effective(&self) -> [u32; 2] {
        self.ids.map(|[_, effective, _]| effective)
    }
}

/// A path of a node with other content or rules than the rest of its image.
#[derive(Clone, Debug)]
pub struct Volume {
    /// An absolute path in the node.
    pub target: PathBuf,
    /// Its initial content.
    pub source: Source,
    /// Whether writes fail.
    pub is_read_only: bool,
}

/// The initial content of a [`Volume`].
#[derive(Clone, Debug)]
pub enum Source {
    /// The files that the image has there.
    Image,
    /// None, at each start.
    Memory,
    /// A copy of a real file or directory, if that exists, and these files: a relative path, the permissions, and the content.
    Copy(PathBuf, Vec<(PathBuf, u32, Vec<u8>)>),
}
