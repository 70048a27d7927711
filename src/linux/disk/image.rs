//! A file system as plain data: the files of a node between two boots.

use super::content::Content;
use super::{Ino, Times};
use crate::RootFs;
use crate::sys::fs::make_node;
use netsplit::process::sorted::{LargeMap, LargeSet};
use std::ffi::{OsStr, OsString};
use std::fs::{self, File, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

/// The inode of the top of the volume, which holds the node's root and the simulator's own files.
pub(super) const TOP: Ino = Ino(1);

#[derive(Clone)]
pub(crate) struct Image {
    pub(super) inodes: LargeMap<Ino, Inode>,
    /// The lowest number that was never used.
    pub(super) next: Ino,
    pub(super) overlay: Overlay,
}

/// The parts of a disk that still are those of a container image or a bind mount. `overlay.rs` loads them.
#[derive(Clone, Default)]
pub(crate) struct Overlay {
    pub(super) has_image: bool,
    /// The directories that are still empty, and the files that are unchanged.
    pub(super) originals: LargeMap<Ino, Original>,
    /// The originals whose content is in the volume.
    pub(super) filled: LargeSet<Ino>,
    pub(super) owners: LargeMap<Ino, Ownership>,
}

/// A file of an image, or of a copy of real files.
#[derive(Clone)]
pub(crate) struct Original {
    pub(super) tree: Arc<RootFs>,
    pub(super) index: usize,
    /// Replaces the owner of the file and of all below it.
    pub(super) owner: Option<[u32; 2]>,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Ownership {
    /// The uid and the gid.
    pub(crate) ids: [u32; 2],
    /// The bits of the real mode that programs do not see. The simulator has no privileges, and must enter each directory for root.
    pub(crate) hidden_bits: u32,
}

impl Ownership {
    pub(crate) fn new(ids: [u32; 2], mode: u32, is_directory: bool) -> Ownership {
        Ownership { ids, hidden_bits: if is_directory { 0o500 & !mode } else { 0 } }
    }
}

#[derive(Clone)]
pub(super) struct Inode {
    pub(super) permissions: u32,
    pub(super) times: Times,
    pub(super) kind: Kind,
}

#[derive(Clone)]
pub(crate) enum Kind {
    Directory(LargeMap<OsString, Ino>),
    File(Content),
    Link(PathBuf),
    /// A FIFO or the file of a socket, by its `S_IF*` type.
    Special(u32),
}

impl Kind {
    pub(crate) fn directory() -> Kind {
        Kind::Directory(LargeMap::new())
    }

    /// Creates the real file, without its permissions. A directory stays empty.
    pub(super) fn create(&self, path: &Path) -> io::Result<()> {
        match self {
            Kind::Directory(_) => fs::create_dir(path),
            Kind::File(content) => content.write_to(&File::create_new(path)?),
            Kind::Link(target) => symlink(target, path),
            Kind::Special(kind) => Ok(make_node(path, *kind)?),
        }
    }
}

pub(super) fn root() -> &'static OsStr {
    OsStr::new(crate::sys::start::ROOT.to_str().expect("it is ASCII"))
}

impl Image {
    pub(crate) fn new() -> Image {
        let mut image = Image { inodes: LargeMap::new(), next: TOP, overlay: Overlay::default() };
        image.create(Kind::directory(), 0o755);
        image.insert(Path::new("/"), Kind::directory(), 0o755);
        image
    }

    fn create(&mut self, kind: Kind, permissions: u32) -> Ino {
        let ino = self.next.take();
        self.inodes.insert(ino, Inode { permissions, times: Times::at(crate::EPOCH), kind });
        ino
    }

    pub(super) fn entries(&mut self, directory: Ino) -> Option<&mut LargeMap<OsString, Ino>> {
        match &mut self.inodes.get_mut(&directory)?.kind {
            Kind::Directory(entries) => Some(entries),
            _ => None,
        }
    }

    /// Puts a file at an absolute path, and replaces whatever is in the way, including links. An existing directory keeps its entries.
    /// As in Linux, `..` of the root is the root.
    pub(crate) fn insert(&mut self, path: &Path, kind: Kind, permissions: u32) {
        let (mut parent, path) = (TOP, normalized(path));
        let names: Vec<&OsStr> = [root()].into_iter().chain(path.iter().skip(1)).collect();
        let (last, directories) = names.split_last().expect("it starts with the root");
        for name in directories {
            parent = self.insert_entry(parent, name, Kind::directory(), 0o755);
        }
        self.insert_entry(parent, last, kind, permissions);
    }

    /// Puts an empty directory at an absolute path, even if there is one.
    pub(crate) fn replace_with_directory(&mut self, path: &Path, permissions: u32) {
        self.insert(path, Kind::File(Content::default()), permissions);
        self.insert(path, Kind::directory(), permissions);
    }

    /// Gives an existing inode an absolute path without `..`.
    pub(crate) fn link(&mut self, path: &Path, ino: Ino) {
        let (parent, name) = path.parent().zip(path.file_name()).expect("it is not the root");
        self.insert(parent, Kind::directory(), 0o755);
        let entries = self.find(parent).and_then(|parent| self.entries(parent));
        entries.expect("it was just created").insert(name.into(), ino);
    }

    pub(crate) fn is_directory(&self, path: &Path) -> bool {
        self.find(path).is_some_and(|ino| matches!(self.inodes[&ino].kind, Kind::Directory(_)))
    }

    /// Restores a mount point if a program has moved a directory above it, or has put a link in its place.
    pub(crate) fn restore_mount_point(&mut self, path: &Path) {
        if self.find(path).is_none_or(|ino| matches!(self.inodes[&ino].kind, Kind::Link(_))) {
            self.insert(path, Kind::directory(), 0o755);
        }
    }

    /// Gives `first` and all newer inodes to `owner`.
    pub(crate) fn own_from(&mut self, first: Ino, ids: [u32; 2]) {
        let owner = Ownership { ids, hidden_bits: 0 };
        self.overlay.owners.extend(self.inodes.range(first..).map(|(ino, _)| (*ino, owner)));
    }

    fn insert_entry(&mut self, parent: Ino, name: &OsStr, kind: Kind, permissions: u32) -> Ino {
        self.expand(parent);
        let existing = self.entries(parent).and_then(|entries| entries.get(name).copied());
        if let (Some(ino), Kind::Directory(_)) = (existing, &kind)
            && self.entries(ino).is_some()
        {
            return ino;
        }
        let ino = self.create(kind, permissions);
        self.entries(parent).expect("it is a directory").insert(name.into(), ino);
        ino
    }

    /// Returns the inode at an absolute path without `..`. Links are not followed.
    pub(crate) fn find(&self, path: &Path) -> Option<Ino> {
        [root()].into_iter().chain(path.iter().skip(1)).try_fold(TOP, |parent, name| {
            match &self.inodes.get(&parent)?.kind {
                Kind::Directory(entries) => entries.get(name).copied(),
                _ => None,
            }
        })
    }

    /// Creates the files of the inode `ino` at `path`, without their permissions. `created` has the paths of those that are done.
    pub(super) fn write(
        &self,
        ino: Ino,
        path: &Path,
        created: &mut LargeMap<Ino, PathBuf>,
    ) -> io::Result<()> {
        if let Some(first) = created.get(&ino) {
            return fs::hard_link(first, path);
        }
        let inode = &self.inodes[&ino];
        created.insert(ino, path.into());
        if ino != TOP {
            inode.kind.create(path)?;
        }
        let Kind::Directory(entries) = &inode.kind else { return Ok(()) };
        entries.iter().try_for_each(|(name, ino)| self.write(*ino, &path.join(name), created))
    }

    /// Adds the files at `path` of a volume that no program uses any longer. `identify` returns the number and times of a real inode.
    pub(super) fn read(
        &mut self,
        path: &Path,
        metadata: &Metadata,
        identify: &mut dyn FnMut(&Metadata) -> (Ino, Times),
    ) -> io::Result<Ino> {
        let (ino, times) = identify(metadata);
        if self.inodes.contains_key(&ino) {
            return Ok(ino);
        }
        let needed = if metadata.is_dir() { 0o500 } else { 0o400 };
        if metadata.mode() & needed != needed {
            fs::set_permissions(path, Permissions::from_mode(needed))?;
        }
        let kind = match metadata.mode() & libc::S_IFMT {
            libc::S_IFDIR => {
                let mut entries = LargeMap::new();
                let names = fs::read_dir(path)?.map(|entry| Ok(entry?.file_name()));
                let mut names = names.collect::<io::Result<Vec<_>>>()?;
                names.sort();
                for name in names {
                    let path = path.join(&name);
                    entries.insert(name, self.read(&path, &path.symlink_metadata()?, identify)?);
                }
                Kind::Directory(entries)
            }
            libc::S_IFREG if metadata.len() == 0 || self.overlay.originals.contains_key(&ino) => {
                Kind::File(Content::hole(metadata.len()))
            }
            libc::S_IFREG => Kind::File(Content::read(&File::open(path)?, 0..u64::MAX)?),
            libc::S_IFLNK => Kind::Link(fs::read_link(path)?),
            kind => Kind::Special(kind),
        };
        self.inodes.insert(ino, Inode { permissions: metadata.mode() & 0o7777, times, kind });
        Ok(ino)
    }
}

/// Returns an absolute path without `.` and `..`. A relative one starts at the root.
pub(crate) fn normalized(path: &Path) -> PathBuf {
    let mut normal = PathBuf::from("/");
    for component in path.components() {
        match component {
            Component::Normal(name) => normal.push(name),
            Component::ParentDir => drop(normal.pop()),
            _ => {}
        }
    }
    normal
}
