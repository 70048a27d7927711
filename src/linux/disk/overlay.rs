//! The files of a container image, or of a bind mount, on a node's disk, and their owners.
//!
//! A directory of the image stays empty until a path leads into it, and a file stays a hole until it is opened. From then on, they are
//! ordinary durable files, so the crash model needs to know nothing about images. Linux's overlayfs would show the inodes and the order
//! of the real file system, and cannot rename a directory of the image.

use super::image::{Image, Inode, Kind, Original, Overlay, Ownership, TOP, normalized, root};
use super::{Content, Disk, Ino, Times, reader_at};
use crate::sys::fs::{path_of, stat_at};
use crate::{RootFile, RootFs, RootKind, SECOND};
use std::ffi::{OsStr, OsString};
use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;

impl Original {
    /// Returns the top of a copy of real files.
    pub(crate) fn copy(tree: Arc<RootFs>, owner: [u32; 2]) -> Original {
        Original { tree, index: 0, owner: Some(owner) }
    }

    /// Returns the directory that an image has at an absolute path.
    pub(crate) fn directory(tree: &Arc<RootFs>, path: &Path) -> Option<Original> {
        let entries = |index: usize| match &tree.files[index].kind {
            RootKind::Directory(entries) => Some(entries),
            _ => None,
        };
        let path = Image::of(tree).canonical(path);
        let index = path.iter().skip(1).try_fold(0, |at, name| entries(at)?.get(name.as_bytes()).copied())?;
        entries(index).map(|_| Original { tree: tree.clone(), index, owner: None })
    }

    pub(crate) fn is_empty(&self) -> bool {
        matches!(&self.file().kind, RootKind::Directory(entries) if entries.is_empty())
    }

    fn file(&self) -> &RootFile {
        &self.tree.files[self.index]
    }
}

impl Overlay {
    /// Takes the entries that a directory still lacks.
    fn take_entries(&mut self, directory: Ino, next: &mut Ino) -> Vec<(OsString, Ino, Inode)> {
        let Some(parent) = self.originals.get(&directory).cloned() else { return Vec::new() };
        let RootKind::Directory(entries) = &parent.file().kind else { return Vec::new() };
        self.originals.remove(&directory);
        let mut entry = |name: &[u8], index: usize| {
            let ino = next.take();
            (OsStr::from_bytes(name).into(), ino, self.adopt(ino, &Original { index, ..parent.clone() }))
        };
        entries.iter().map(|(name, index)| entry(name, *index)).collect()
    }

    fn adopt(&mut self, ino: Ino, original: &Original) -> Inode {
        self.originals.insert(ino, original.clone());
        let file = original.file();
        let kind = match &file.kind {
            RootKind::Directory(_) => Kind::directory(),
            RootKind::File(range) => Kind::File(Content::hole(range.end - range.start)),
            RootKind::Link(target) => Kind::Link(OsStr::from_bytes(target).into()),
            RootKind::Fifo => Kind::Special(libc::S_IFIFO),
        };
        let owner = original.owner.unwrap_or(file.owner);
        let ownership = Ownership::new(owner, file.permissions, matches!(kind, Kind::Directory(_)));
        self.owners.insert(ino, ownership);
        let permissions = file.permissions | ownership.hidden_bits;
        Inode { permissions, times: Times::at(file.modified.saturating_mul(SECOND)), kind }
    }
}

/// Follows the links of an absolute path within the node. `link_at` returns the target of a link, and sees each directory before its entries.
fn canonical(path: &Path, mut link_at: impl FnMut(&Path) -> Option<PathBuf>) -> PathBuf {
    const MAX_LINKS: usize = 40;
    let names = |path: &Path| path.iter().rev().map(OsStr::to_owned).collect::<Vec<_>>();
    let (mut done, mut rest, mut links) = (PathBuf::new(), names(path), 0);
    while let Some(name) = rest.pop() {
        done = normalized(&done.join(name));
        if let Some(target) = link_at(&done) {
            links += 1;
            if links > MAX_LINKS {
                break;
            }
            done.pop();
            rest.extend(names(&target));
        }
    }
    done
}

impl Image {
    /// Returns a disk with the files of a container image.
    pub(crate) fn of(files: &Arc<RootFs>) -> Image {
        let mut image = Image::new();
        let ino = image.entries(TOP).expect("it is a directory")[root()];
        image.overlay.has_image = true;
        let top = image.overlay.adopt(ino, &Original { tree: files.clone(), index: 0, owner: None });
        // The root of a container is that of its writable layer, not that of the image.
        image.inodes.insert(ino, Inode { permissions: 0o755, ..top });
        image.overlay.owners.insert(ino, Ownership::default());
        image
    }

    /// Replaces the existing file or directory at a canonical path.
    pub(crate) fn graft(&mut self, path: &Path, original: Original) {
        let ino = self.find(path).expect("it exists");
        self.inodes.insert(ino, self.overlay.adopt(ino, &original));
    }

    pub(super) fn expand(&mut self, directory: Ino) {
        for (name, ino, inode) in self.overlay.take_entries(directory, &mut self.next) {
            self.inodes.insert(ino, inode);
            self.entries(directory).expect("it is a directory").insert(name, ino);
        }
    }

    /// Returns an absolute path without links. It need not exist.
    pub(crate) fn canonical(&mut self, path: &Path) -> PathBuf {
        canonical(path, |path| {
            let ino = self.find(path)?;
            self.expand(ino);
            if let Kind::Link(target) = &self.inodes[&ino].kind { Some(target.clone()) } else { None }
        })
    }

    pub(crate) fn is_executable(&mut self, path: &Path) -> bool {
        let path = self.canonical(path);
        let inode = self.find(&path).map(|ino| &self.inodes[&ino]);
        inode.is_some_and(|inode| matches!(inode.kind, Kind::File(_)) && inode.permissions & 0o111 != 0)
    }
}

impl Disk {
    pub(crate) fn has_image(&self) -> bool {
        self.overlay.has_image
    }

    /// Returns whether a file is a directory of the image that is still empty, or a file that is still a hole.
    pub(crate) fn is_missing(&mut self, stat: &libc::stat) -> bool {
        self.has_image() && self.holds(stat) && {
            let ino = self.ino(stat);
            let overlay = &self.home_of(ino).overlay;
            overlay.originals.contains_key(&ino) && !overlay.filled.contains(&ino)
        }
    }

    /// Gives an open directory its entries from the image, or a file its content. With `changes`, the file is about to be written.
    pub(crate) fn load(&mut self, file: &File, stat: &libc::stat, changes: bool) -> io::Result<()> {
        if self.is_missing(stat) {
            // The node's own mount may be read-only. If a program has moved a mount, the path leads elsewhere.
            let path = self.real_path(&fs::read_link(path_of(file))?);
            let is_same = path.metadata().is_ok_and(|it| (it.dev(), it.ino()) == (stat.st_dev, stat.st_ino));
            self.load_at(&if is_same { path } else { path_of(file) }, stat)?;
        }
        if changes && self.has_image() && self.holds(stat) {
            let ino = self.ino(stat);
            self.home_of(ino).overlay.originals.remove(&ino);
        }
        Ok(())
    }

    fn load_at(&mut self, path: &Path, stat: &libc::stat) -> io::Result<()> {
        if let Some(shared) = self.sharing.on_device(stat.st_dev) {
            return shared.load_at(path, stat);
        }

        let ino = self.ino(stat);
        let original = self.overlay.originals[&ino].clone();
        if matches!(original.file().kind, RootKind::Link(_) | RootKind::Fifo) {
            return Ok(());
        }
        fs::set_permissions(path, Permissions::from_mode(0o700))?;
        if let RootKind::File(range) = &original.file().kind {
            let (file, mut buffer) = (File::options().write(true).open(path)?, Vec::new());
            for start in range.clone().step_by(1 << 18) {
                buffer.resize((range.end - start).min(1 << 18) as usize, 0);
                original.tree.data.read_exact_at(&mut buffer, start)?;
                file.write_all_at(&buffer, start - range.start)?;
            }
            self.overlay.filled.insert(ino);
        }
        for (name, entry, inode) in self.overlay.take_entries(ino, &mut self.next) {
            let path = path.join(name);
            inode.kind.create(&path)?;
            if !matches!(inode.kind, Kind::Link(_)) {
                fs::set_permissions(&path, Permissions::from_mode(inode.permissions))?;
            }
            self.numbers.insert((self.device, path.symlink_metadata()?.ino()), entry);
            *self.times(entry) = inode.times;
        }
        fs::set_permissions(path, Permissions::from_mode(stat.st_mode & 0o7777))
    }

    /// Loads the files along an absolute path in the node, and returns its path for the simulator if it exists.
    pub(crate) fn load_path(&mut self, path: &Path) -> Option<PathBuf> {
        if !self.has_image() {
            return None;
        }
        let path = canonical(path, |path| {
            let real = self.real_path(path);
            let stat = stat_at(&self.volume, &real).ok()?;
            if self.is_missing(&stat) {
                self.load_at(&real, &stat).ok()?;
            }
            fs::read_link(real).ok()
        });
        let real = self.real_path(&path);
        real.symlink_metadata().is_ok_and(|file| file.is_file()).then_some(real)
    }

    /// Loads a program with its interpreters, which the real kernel opens by itself.
    pub(crate) fn load_program(&mut self, directory: &Path, program: &Path) {
        /// Linux follows four scripts, then comes a program and its loader.
        const MAX_FILES: usize = 6;
        let mut next = Some(program.to_path_buf());
        for _ in 0..MAX_FILES {
            let file = next.and_then(|path| self.load_path(&directory.join(path)));
            next = file.and_then(|file| interpreter(&reader_at(&file).ok()?));
        }
    }

    /// Returns `None` for a file whose permissions are left to the real kernel. There, all files belong to the user who runs
    /// the simulator.
    pub(crate) fn ownership(&mut self, stat: &libc::stat) -> Option<Ownership> {
        (self.has_image() && self.holds(stat)).then(|| {
            let ino = self.ino(stat);
            self.home_of(ino).overlay.owners.get(&ino).copied().unwrap_or_default()
        })
    }

    pub(crate) fn set_ownership(&mut self, stat: &libc::stat, ownership: Ownership) {
        let ino = self.ino(stat);
        self.home_of(ino).overlay.owners.insert(ino, ownership);
    }

    /// Records the owner of a file whose mode a program has just set. `path` is the simulator's.
    pub(crate) fn own(&mut self, path: &Path, stat: &libc::stat, ids: [u32; 2]) -> io::Result<()> {
        let ownership = Ownership::new(ids, stat.st_mode, stat.st_mode & libc::S_IFMT == libc::S_IFDIR);
        self.set_ownership(stat, ownership);
        if ownership.hidden_bits != 0 {
            fs::set_permissions(path, Permissions::from_mode(stat.st_mode | ownership.hidden_bits))?;
        }
        Ok(())
    }
}

/// Returns the interpreter of a script, or the loader of an ELF file.
fn interpreter(file: &File) -> Option<PathBuf> {
    let read = |offset: u64, count: usize| {
        let mut bytes = vec![0; count];
        file.read_at(&mut bytes, offset).ok().map(|_| bytes)
    };
    let word = |bytes: &[u8]| {
        let word = bytes.split(|byte| b" \t\n\0".contains(byte)).find(|word| !word.is_empty())?;
        Some(PathBuf::from(OsStr::from_bytes(word)))
    };
    let number = |bytes: &[u8]| bytes.iter().rev().fold(0, |sum, byte| sum << 8 | u64::from(*byte));
    let head = read(0, 256)?;
    if !head.starts_with(b"\x7fELF") {
        return word(head.strip_prefix(b"#!")?);
    }
    // The offsets are those of `e_phoff`, `e_phnum`, `p_type` and `p_offset` in elf(5).
    let headers = read(number(&head[32..40]), 56 * number(&head[56..58]) as usize)?;
    let header =
        headers.chunks_exact(56).find(|header| number(&header[..4]) == u64::from(libc::PT_INTERP))?;
    word(&read(number(&header[8..16]), 4_096)?)
}
