//! Copies real files into nodes.

use super::named;
use crate::disk::{Content, Image, Kind};
use crate::sys::fs::{memory_file, path_of};
use crate::{EPOCH, Program, RootFile, RootFs, RootKind, SECOND, Volumes, limits};
use netsplit::process::sorted::LargeMap;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, File, Metadata};
use std::io;
use std::os::unix::ffi::OsStringExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Component, Path, PathBuf};
use std::sync::{Arc, PoisonError};

impl Volumes {
    /// Returns a real file or directory in the form of an image, of which a run loads only the files that it opens.
    pub(super) fn copy_of(&self, real: &Path) -> io::Result<Arc<RootFs>> {
        let mut copies = self.copies.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(copy) = copies.get(real) {
            return Ok(copy.clone());
        }

        // Opened again, so that no program inherits it.
        let data = File::options().read(true).write(true).open(path_of(&memory_file()?))?;
        let mut copy = RootFs { data, files: Vec::new() };
        add(real, &real.metadata().map_err(|error| named(real, &error))?, &mut copy)?;
        Ok(copies.entry(real.into()).or_insert(Arc::new(copy)).clone())
    }
}

/// Adds a file and all below it, and returns its index. As in a bind mount, links are resolved in the node.
fn add(real: &Path, metadata: &Metadata, copy: &mut RootFs) -> io::Result<usize> {
    let (index, in_file) = (copy.files.len(), |error| named(real, &error));
    let (permissions, modified) = (permissions(metadata), EPOCH / SECOND);
    copy.files.push(RootFile { permissions, owner: [0; 2], modified, kind: RootKind::Fifo });

    copy.files[index].kind = if metadata.is_dir() {
        let mut entries = BTreeMap::new();
        for (name, metadata) in entries_of(real).map_err(in_file)? {
            let entry = add(&real.join(&name), &metadata, copy)?;
            entries.insert(name.into_vec(), entry);
        }
        RootKind::Directory(entries)
    } else if metadata.is_symlink() {
        RootKind::Link(fs::read_link(real).map_err(in_file)?.into_os_string().into_vec())
    } else {
        let start = copy.data.metadata()?.len();
        if start + metadata.len() > limits::DISK {
            let problem = format!("the mount exceeds the limit of {} GiB of files", limits::DISK >> 30);
            return Err(in_file(io::Error::other(problem)));
        }
        let size = File::open(real).and_then(|mut file| io::copy(&mut file, &mut copy.data));
        RootKind::File(start..start + size.map_err(in_file)?)
    };
    Ok(index)
}

/// Returns the targets of the volumes that stand for [`Program::copied`] in an image. Unlike bind mounts, they follow links.
pub(super) fn targets(program: &Program) -> Vec<PathBuf> {
    let Some(image) = &program.image else { return Vec::new() };
    program.copied.iter().map(|name| image.working_directory.join(name)).collect()
}

/// Copies a file or directory, with the targets of links that leave it. `depth` counts the copied directories above it.
pub(super) fn copy(from: &Path, to: &Path, depth: usize, image: &mut Image) -> io::Result<()> {
    let in_file = |error| named(from, &error);
    let link = fs::read_link(from).ok();
    if let Some(target) = link.as_ref().filter(|target| depth > 0 && stays_link(from, target, depth)) {
        image.insert(to, Kind::Link(target.clone()), 0o777);
        return Ok(());
    }

    let metadata = from.metadata().map_err(in_file)?;
    if metadata.is_dir() {
        image.insert(to, Kind::directory(), permissions(&metadata));
        let depth = if link.is_some() { 1 } else { depth + 1 };
        for name in entries_of(from).map_err(in_file)?.keys() {
            copy(&from.join(name), &to.join(name), depth, image)?;
        }
    } else if metadata.is_file() {
        let content = File::open(from).and_then(|file| Content::read(&file, 0..u64::MAX));
        image.insert(to, Kind::File(content.map_err(in_file)?), permissions(&metadata));
    }
    Ok(())
}

/// Returns whether a link stays inside the copy, or has no target that can be copied in its place.
fn stays_link(link: &Path, target: &Path, depth: usize) -> bool {
    let ups = target.components().filter(|part| *part == Component::ParentDir).count();
    let Ok(real) = link.canonicalize() else { return true };
    let is_cycle =
        link.ancestors().skip(1).flat_map(Path::canonicalize).any(|above| above.starts_with(&real));
    target.is_relative() && ups < depth || is_cycle
}

/// Returns the entries of a directory, without the sockets, FIFOs and devices, whose other end is out of reach.
fn entries_of(directory: &Path) -> io::Result<LargeMap<OsString, Metadata>> {
    let mut entries = LargeMap::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let metadata = entry.metadata()?;
        if metadata.is_dir() || metadata.is_file() || metadata.is_symlink() {
            entries.insert(entry.file_name(), metadata);
        }
    }
    Ok(entries)
}

/// The umask under which a file was made must not reach the node, but a private key must stay private.
fn permissions(metadata: &Metadata) -> u32 {
    if metadata.is_dir() { 0o755 } else { (metadata.mode() & 0o755) | 0o600 }
}
