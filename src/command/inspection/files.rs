//! The directory `files` of `--out`, with the files that each node has written.

use crate::system::terminal::note;
use anyhow::{Context, Result};
use netsplit::internal::mask::{masked, masked_bytes};
use netsplit::process::fingerprint;
use netsplit_host::internal::inspection::Machine;
use netsplit_scenario::internal::file::inputs;
use std::borrow::Cow;
use std::path::{Path, PathBuf};
use std::{fs, io};

pub(super) const DIRECTORY: &str = "files";
/// The file in it that has a fingerprint of the others. A directory that was changed since belongs to the user.
const SEAL: &str = ".netsplit";
/// The most files that are named as left out, for each node.
const MAX_NAMED: usize = 5;

/// Returns the name of a node as that of a file, with `%2F` for a slash and so on.
pub(super) fn file_name(node: &str) -> String {
    let is_plain = |at: usize, c: char| c.is_alphanumeric() || "-_".contains(c) || c == '.' && at > 0;
    let escape = |(at, c)| if is_plain(at, c) { c.to_string() } else { format!("%{:02X}", u32::from(c)) };
    node.char_indices().map(escape).collect()
}

/// Returns whether a node has written this file.
pub(crate) fn is_exported(file: &Path) -> bool {
    let is_sealed =
        |directory: &Path| directory.join(SEAL).exists() || directory.with_file_name(SEAL).exists();
    file.ancestors()
        .any(|above| above.file_prefix().is_some_and(|name| name == DIRECTORY) && is_sealed(above))
}

/// Replaces the files of an earlier run with those of these machines. Returns whether there are any.
pub(super) fn replace(directory: &Path, machines: &[(String, Machine)]) -> Result<bool> {
    let cannot = || format!("{}: cannot keep the files of the nodes", directory.display());
    let seal = fs::read_to_string(directory.join(SEAL));
    let is_unchanged =
        seal.is_ok_and(|seal| !directory.is_symlink() && seal_of(directory).is_ok_and(|now| now == seal));
    let is_read = inputs::below(directory).is_some();
    if is_unchanged && !is_read {
        fs::remove_dir_all(directory).with_context(cannot)?;
        note(&format!("removed the files of an earlier run in {}", directory.display()));
    }
    if machines.is_empty() {
        return Ok(false);
    }
    if directory.symlink_metadata().is_ok() {
        let path = directory.display();
        let why = if is_read {
            "has an input of this command"
        } else {
            "is not from netsplit, or has changed since"
        };
        let other = PathBuf::from(format!("{path}.new"));
        note(&format!("{path} {why}; the files of the nodes are in {}", other.display()));
        return replace(&other, machines).map(|_| false);
    }
    fs::create_dir(directory).with_context(cannot)?;
    for (name, machine) in machines {
        let left_out = machine.export_files(&directory.join(name)).with_context(cannot)?;
        left_out.iter().take(MAX_NAMED).for_each(|file| note(&format!("not kept of {name}: {file}")));
        if left_out.len() > MAX_NAMED {
            note(&format!("not kept of {name}: {} more files", left_out.len() - MAX_NAMED));
        }
    }
    if fs::remove_dir(directory).is_ok() {
        return Ok(false);
    }
    mask(directory).with_context(cannot)?;
    seal_of(directory).and_then(|seal| fs::write(directory.join(SEAL), seal)).with_context(cannot)?;
    Ok(true)
}

/// Masks the secrets in the files at or below a path, and in the names below it.
fn mask(path: &Path) -> io::Result<()> {
    let metadata = path.symlink_metadata()?;
    if metadata.is_dir() {
        for entry in fs::read_dir(path)?.collect::<io::Result<Vec<_>>>()? {
            mask(&entry.path())?;
            if let Cow::Owned(mut name) = masked(&entry.file_name().to_string_lossy()) {
                // Secrets of one length have the same mask.
                while path.join(&name).symlink_metadata().is_ok() {
                    name.push('*');
                }
                fs::rename(entry.path(), path.join(name))?;
            }
        }
    }
    if metadata.is_file()
        && let Cow::Owned(masked) = masked_bytes(&fs::read(path)?)
    {
        // The file may be read-only.
        fs::remove_file(path)?;
        fs::write(path, masked)?;
        fs::set_permissions(path, metadata.permissions())?;
    }
    Ok(())
}

/// Returns a fingerprint of the names, sizes and times of all files below a directory.
fn seal_of(directory: &Path) -> io::Result<String> {
    let (mut pending, mut files) = (vec![directory.to_path_buf()], Vec::new());
    while let Some(path) = pending.pop() {
        let metadata = path.symlink_metadata()?;
        if metadata.is_dir() {
            fs::read_dir(&path)?.try_for_each(|entry| entry.map(|entry| pending.push(entry.path())))?;
        } else if path != directory.join(SEAL) {
            let name = path.strip_prefix(directory);
            files.push(format!("{name:?} {} {:?}", metadata.len(), metadata.modified()?));
        }
    }
    files.sort();
    Ok(format!("{:032x}\n", fingerprint(&files)))
}
