//! Lists the real files that a node gets, for the trust boundary.

use super::installation::{find_installed, installations};
use super::{Container, copies, system};
use crate::{Hosts, Program, RealFiles, Source};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Returns the real files and directories that are mounted or copied into the node of a program. Nothing is copied yet.
///
/// # Errors
/// Fails if the program or one of its mounts does not exist.
pub fn real_files(program: &Program) -> io::Result<RealFiles> {
    let mut files = RealFiles::default();
    if let Some(image) = &program.image {
        let copied = copies::targets(program);
        for volume in &image.volumes {
            let Source::Copy(real, own) = &volume.source else { continue };
            // A file of the node's own replaces the real one.
            if real.is_file() && own.iter().any(|(below, ..)| below.as_os_str().is_empty()) {
                continue;
            }
            if copied.contains(&volume.target) {
                add_copied(real, &mut files.others);
            } else {
                // The links below it are resolved in the node.
                files.others.extend(real.canonicalize());
            }
        }
        return Ok(files);
    }

    let container = Container::new(program, Hosts::alone())?;
    let mut all: BTreeSet<PathBuf> = container.shown.keys().filter_map(|path| mounted(path)).collect();
    for (real, target) in &container.copied {
        let is_replaced = real.is_file() && container.files.iter().any(|(own, _)| own == target);
        if !is_replaced {
            add_copied(real, &mut all);
        }
    }

    let installed = installed(&container);
    (files.installed, files.others) =
        all.into_iter().partition(|path| path.ancestors().any(|above| installed.contains(above)));
    Ok(files)
}

/// Returns the system's files, and the installations that the user's `PATH` has under the names of the node's programs.
fn installed(container: &Container) -> BTreeSet<PathBuf> {
    let names = container.programs.iter().filter_map(|file| file.file_name()?.to_str());
    let commands = names.filter_map(find_installed);
    let parts = commands.flat_map(|file| installations(&file, &container.private).unwrap_or_default());
    parts.chain(system::REAL_FILES.iter().cloned()).filter_map(|path| mounted(&path)).collect()
}

/// Returns the source of the mount that shows `path`. A link has none: it is resolved in the node.
fn mounted(path: &Path) -> Option<PathBuf> {
    path.canonicalize().ok().filter(|_| !path.is_symlink())
}

/// Adds a path and the targets of all links below it, which a copy may follow.
fn add_copied(path: &Path, all: &mut BTreeSet<PathBuf>) {
    let mut visited = BTreeSet::new();
    let mut pending = vec![path.to_path_buf()];
    while let Some(next) = pending.pop() {
        let Ok(real) = next.canonicalize() else { continue };
        if !visited.insert(real.clone()) {
            continue;
        }

        let entries = fs::read_dir(&real).into_iter().flatten().flatten();
        let inner = entries.filter(|entry| !entry.file_type().is_ok_and(|kind| kind.is_file()));
        pending.extend(inner.map(|entry| entry.path()));
        if !real.ancestors().any(|above| all.contains(above)) {
            all.insert(real);
        }
    }
}
