//! The keys of a node that runs in a container image.

use super::Scenario;
use super::nodes::NodeEntry;
use anyhow::{Result, bail, ensure};
use std::collections::BTreeMap;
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

fn check_target(target: &str) -> Result<()> {
    let path = Path::new(target);
    let is_plain = target.starts_with('/') && path.file_name().is_some() && !target.contains("..");
    ensure!(
        is_plain && !path.starts_with("/proc"),
        "expected an absolute path below / to mount at, not {target:?}"
    );
    Ok(())
}

/// Returns the files beside the scenario that the volumes of a node copy in, unless there are many.
pub(super) fn copied(node: &NodeEntry, directory: &Path) -> Vec<String> {
    let mut all = Vec::new();
    for mount in node.volumes.iter().flat_map(|text| Mount::parse(text)) {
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

impl Scenario {
    /// Refuses the keys that need an image, those that cannot have one, and shared volumes.
    pub(super) fn check_images(&self) -> Result<()> {
        let mut named = BTreeMap::new();
        for (role, node) in self.nodes() {
            let error = |key: &str, problem: String| self.setting_error(&["nodes", role, key], &problem);
            let keys = [
                ("entrypoint", node.entrypoint.is_some(), true),
                ("user", node.user.is_some(), true),
                ("working_dir", node.working_dir.is_some(), true),
                ("init", node.init, true),
                ("volumes", !node.volumes.is_empty(), true),
                ("tmpfs", !node.tmpfs.is_empty(), true),
                ("read_only_mounts", !node.read_only_mounts.is_empty(), false),
                ("libraries", !node.libraries.is_empty(), false),
            ];
            match keys.into_iter().find(|(_, is_set, needs)| *is_set && *needs != node.image.is_some()) {
                Some((key, _, true)) => return Err(error(key, format!("{key} needs the key `image`"))),
                Some((key, ..)) => {
                    return Err(error(key, format!("{key} does not apply to an image; use `volumes`")));
                }
                None => {}
            }
            node.tmpfs
                .iter()
                .try_for_each(|path| check_target(path))
                .map_err(|it| error("tmpfs", it.to_string()))?;
            for text in &node.volumes {
                let mount = Mount::parse(text).map_err(|problem| error("volumes", problem.to_string()))?;
                let Origin::Named(name) = mount.origin else { continue };
                let (users, is_written) = named.entry(name).or_insert((0, false));
                *users += node.count.unwrap_or(1);
                *is_written |= !mount.is_read_only;
                if *users > 1 && *is_written {
                    let problem = format!(
                        "volumes: {name} is mounted more than once, and netsplit cannot share a writable volume; give each node its own"
                    );
                    return Err(error("volumes", problem));
                }
            }
        }
        Ok(())
    }
}
