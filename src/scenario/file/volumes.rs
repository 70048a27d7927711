//! The key `volumes` of a node that runs in a container image.

use anyhow::{Result, bail, ensure};
use std::fs;
use std::path::Path;

/// A directory with more files than this does not become a part of the scenario.
const MAX_FILES: usize = 100;

/// An entry of the key `volumes`.
pub struct Mount<'t> {
    pub origin: Origin<'t>,
    pub target: &'t str,
    pub is_read_only: bool,
}

pub enum Origin<'t> {
    Anonymous,
    Named(&'t str),
    /// A real file or directory, relative to the scenario.
    Path(&'t str),
}

impl Mount<'_> {
    pub fn parse(text: &str) -> Result<Mount<'_>> {
        let (source, target, mode) = match text.split(':').collect::<Vec<_>>()[..] {
            [target] => ("", target, "rw"),
            [source, target] => (source, target, "rw"),
            [source, target, mode @ ("ro" | "rw")] => (source, target, mode),
            _ => bail!("expected a volume such as \"data:/data\" or \"./conf:/etc/conf:ro\", not {text:?}"),
        };
        check_target(target)?;
        let origin = match source {
            "" => Origin::Anonymous,
            _ if source.starts_with('.') || source.contains('/') => Origin::Path(source),
            _ => Origin::Named(source),
        };
        Ok(Mount { origin, target, is_read_only: mode == "ro" })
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
    for mount in volumes.iter().flat_map(|text| Mount::parse(text)) {
        let Origin::Path(name) = mount.origin else { continue };
        let (mut names, mut next) = (vec![name.trim_end_matches('/').to_string()], 0);
        while next < names.len() && names.len() <= MAX_FILES {
            let parent = names[next].clone();
            let entries = fs::read_dir(directory.join(&parent)).into_iter().flatten().flatten();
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
