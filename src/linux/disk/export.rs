//! Copies the files that programs have written to a real directory.

use super::image::{Image, Kind};
use std::fs::{self, File};
use std::io;
use std::path::Path;

/// The most bytes that are copied from one node. Holes count, since an archive or an upload would fill them.
const BUDGET: u64 = 1 << 30;

impl Image {
    /// Creates the regular files below `directory` that `before` does not have with the same content. Returns a line for each
    /// new file that is left out. Links are never created, so nothing leads out of the directory.
    ///
    /// Only the files below `part` count, which the node has at `target`.
    pub(crate) fn export(&self, before: &Image, [part, target]: [&Path; 2], directory: &Path) -> Vec<String> {
        let (mut budget, mut left_out) = (BUDGET, Vec::new());
        let mut pending = Vec::from_iter(self.find(part).map(|top| (target.to_path_buf(), top)));
        while let Some((path, ino)) = pending.pop() {
            let old = before.find(&part.join(path.strip_prefix(target).expect("it is below")));
            let old = old.map(|old| &before.inodes[&old].kind);
            let problem = match (&self.inodes[&ino].kind, old) {
                (Kind::Directory(entries), _) => {
                    pending.extend(entries.iter().rev().map(|(name, ino)| (path.join(name), *ino)));
                    continue;
                }
                _ if self.overlay.originals.contains_key(&ino) => continue,
                (Kind::File(content), Some(Kind::File(old))) if content == old => continue,
                (Kind::Link(target), Some(Kind::Link(old))) if target == old => continue,
                (Kind::Link(target), _) => format!("a symbolic link to {}", target.display()),
                (Kind::Special(_), _) => "a socket or a FIFO".to_string(),
                (Kind::File(content), _) if content.size() > budget => {
                    format!("{} bytes, beyond the limit of {} GiB for a node", content.size(), BUDGET >> 30)
                }
                (Kind::File(content), _) => {
                    budget -= content.size();
                    let real = directory.join(path.strip_prefix("/").expect("it is absolute"));
                    match create(&real).and_then(|file| content.write_to(&file)) {
                        Ok(()) => continue,
                        Err(error) => error.to_string(),
                    }
                }
            };
            left_out.push(format!("{}: {problem}", path.display()));
        }
        left_out
    }
}

fn create(path: &Path) -> io::Result<File> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    File::create_new(path)
}
