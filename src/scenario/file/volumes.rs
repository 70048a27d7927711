//! The key `volumes` of a node that runs in a container image.

use anyhow::{Result, bail, ensure};
use std::fs;
use std::path::Path;

/// A directory with more files than this does not become a part of the scenario.
const MAX_FILES: usize = 100;

/// An entry of the key `volumes`.
pub struct Mount<'t> {
    pub kind: MountKind<'t>,
    pub target: &'t str,
    pub is_read_only: bool,
    /// Whether it begins with the files of the image, or the real ones.
    pub is_filled: bool,
    /// The directory of a named volume that is mounted, or nothing for the whole.
    pub subpath: &'t str,
}

pub enum MountKind<'t> {
    Anonymous,
    Named(&'t str),
    /// The anonymous volume that this role has at the same target, for Compose's `volumes_from`.
    Of(&'t str),
    /// A real file or directory, relative to the scenario.
    Path(&'t str),
}

impl Mount<'_> {
    /// Parses the key `volumes`. The last entry for a target replaces the others.
    pub fn parse_all(texts: &[String]) -> Result<Vec<Mount<'_>>> {
        let mut mounts = Vec::<Mount<'_>>::new();
        for text in texts {
            let mount = Mount::parse(text)?;
            mounts.retain(|earlier| Path::new(earlier.target) != Path::new(mount.target));
            mounts.push(mount);
        }
        Ok(mounts)
    }

    pub fn parse(text: &str) -> Result<Mount<'_>> {
        let (source, target, options) = match text.split(':').collect::<Vec<_>>()[..] {
            [target] => ("", target, "rw"),
            [source, target] => (source, target, "rw"),
            [source, target, options] => (source, target, options),
            _ => bail!("expected a volume such as \"data:/data\" or \"./conf:/etc/conf:ro\", not {text:?}"),
        };
        check_target(target)?;
        let kind = match source {
            "" => MountKind::Anonymous,
            _ if source.starts_with('.') || source.contains('/') => MountKind::Path(source),
            _ => source.strip_prefix('@').map_or(MountKind::Named(source), MountKind::Of),
        };

        let mut mount = Mount { kind, target, is_read_only: false, is_filled: true, subpath: "" };
        for option in options.split(',') {
            match (option, option.strip_prefix("subpath=")) {
                ("ro" | "rw", _) => mount.is_read_only = option == "ro",
                ("nocopy", _) => mount.is_filled = false,
                (_, Some(subpath)) => {
                    let is_below = !subpath.starts_with('/') && subpath.split('/').all(|name| name != "..");
                    ensure!(
                        is_below && matches!(mount.kind, MountKind::Named(_)),
                        "expected a subpath inside a named volume, not {text:?}"
                    );
                    (mount.subpath, mount.is_filled) = (subpath, false);
                }
                _ => bail!("expected ro, rw, nocopy or subpath=DIRECTORY, not {option:?} in {text:?}"),
            }
        }
        Ok(mount)
    }
}

pub(super) fn check_target(target: &str) -> Result<()> {
    let path = Path::new(target);
    let is_plain = target.starts_with('/') && path.file_name().is_some() && !target.contains("..");
    ensure!(
        is_plain && !path.starts_with("/proc"),
        "expected an absolute path below / to mount at, not {target:?}"
    );
    Ok(())
}

/// Returns the files beside the scenario that the volumes of a node copy in, unless there are many.
pub(super) fn copied(volumes: &[String], directory: &Path) -> Vec<String> {
    let mut all = Vec::new();
    for mount in volumes.iter().flat_map(|text| Mount::parse(text)).filter(|mount| mount.is_filled) {
        let MountKind::Path(name) = mount.kind else { continue };
        let (mut names, mut next) = (vec![name.trim_end_matches('/').to_string()], 0);
        while next < names.len() && names.len() <= MAX_FILES {
            let parent = names[next].clone();
            let entries = fs::read_dir(directory.join(&parent)).into_iter().flatten().flatten();
            // A link stays one in the node, and its target may be none of the project's files.
            let entries = entries.filter(|entry| !entry.path().is_symlink());
            names.extend(
                entries.filter_map(|entry| Some(format!("{parent}/{}", entry.file_name().to_str()?))),
            );
            next += 1;
        }
        // The directory of the scenario changes with each failure file.
        if names.len() <= MAX_FILES && name.trim_end_matches('/') != "." {
            all.extend(names);
        }
    }
    all
}
