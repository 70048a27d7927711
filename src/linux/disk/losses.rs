//! Describes the damage of a crash, for reports.

use super::content::Content;
use super::image::{Image, Kind};
use super::{Ino, Mounts};
use netsplit::process::sorted::{LargeMap, Map};
use std::path::{Path, PathBuf};

/// Compares the files that programs saw before a crash with those that they find after it.
pub(super) struct Losses {
    paths: LargeMap<PathBuf, Ino>,
    files: Map<Ino, String>,
}

impl Losses {
    pub(super) fn before(image: &Image) -> Losses {
        Losses { paths: paths(image), files: Map::new() }
    }

    pub(super) fn compare(&mut self, ino: Ino, before: &Content, after: &Content) {
        let (was, is) = (before.size(), after.size());
        let rest = match is {
            _ if is == was => String::new(),
            0 => ", which is now empty".to_string(),
            _ => format!(", which now has {is} of {was} bytes"),
        };
        match (was.saturating_sub(is) + before.differences(after), is > was) {
            (0, false) => {}
            (0, true) => drop(self.files.insert(ino, "the unsynced truncation of {}".to_string())),
            (bytes, _) => drop(self.files.insert(ino, format!("{bytes} unsynced bytes of {{}}{rest}"))),
        }
    }

    /// Returns phrases such as `412 unsynced bytes of data/log`.
    pub(super) fn describe(mut self, image: &Image, mounts: &Mounts) -> Vec<String> {
        let mut after = paths(image);
        for paths in [&mut self.paths, &mut after] {
            paths.retain(|path, _| !mounts.is_memory(path));
        }

        let name = |path: &Path| path.strip_prefix("/home/user").unwrap_or(path).display().to_string();
        let is_gone = |path: &Path| self.paths.contains_key(path) && !after.contains_key(path);
        let is_back = |path: &Path| !self.paths.contains_key(path) && after.contains_key(path);
        let changed = self.paths.iter().filter_map(|(path, ino)| match after.get(path) {
            // The entries of a lost directory are counted, not listed.
            None if path.parent().is_some_and(is_gone) => None,
            None => {
                let inside = self.paths.keys().filter(|other| other.starts_with(path)).count() - 1;
                let inside = if inside > 0 { format!(" with {inside} entries in it") } else { String::new() };
                Some(format!("{}{inside}: its directory was not synced", name(path)))
            }
            Some(other) if other != ino => Some(format!("the unsynced replacement of {}", name(path))),
            Some(_) => Some(self.files.get(ino)?.replacen("{}", &name(path), 1)),
        });
        let back = after.keys().filter(|path| is_back(path) && !path.parent().is_some_and(is_back));
        changed.chain(back.map(|path| format!("the unsynced removal of {}", name(path)))).collect()
    }
}

fn paths(image: &Image) -> LargeMap<PathBuf, Ino> {
    let root = PathBuf::from("/");
    let (mut open, mut paths) = (Vec::from_iter(image.find(&root).map(|ino| (root, ino))), LargeMap::new());
    while let Some((path, ino)) = open.pop() {
        if let Some(Kind::Directory(entries)) = image.inodes.get(&ino).map(|inode| &inode.kind) {
            open.extend(entries.iter().map(|(name, ino)| (path.join(name), *ino)));
        }
        paths.insert(path, ino);
    }
    paths
}
