//! Applies the layers of an image to a tree in memory. No name in an archive ever reaches the real file system.

use anyhow::{Context, Result, bail, ensure};
use netsplit_linux::{RootFile, RootKind};
use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use tar::EntryType;

pub(super) const MAX_LINKS: usize = 40;

/// The files of an image, as in [`RootFs`](netsplit_linux::RootFs), and the length of their data.
pub(super) struct Tree(pub(super) Vec<RootFile>, pub(super) u64);

fn directory() -> RootFile {
    RootFile { permissions: 0o755, owner: [0; 2], modified: 0, kind: RootKind::Directory(BTreeMap::new()) }
}

/// Returns the names of a path, without `.` and `..`. Every path starts at the root, whose `..` is the root.
pub(super) fn names(path: &[u8]) -> Vec<&[u8]> {
    let mut names = Vec::new();
    for name in path.split(|byte| *byte == b'/') {
        match name {
            b"" | b"." => {}
            b".." => drop(names.pop()),
            name => names.push(name),
        }
    }
    names
}

impl Tree {
    pub(super) fn new() -> Tree {
        Tree(vec![directory()], 0)
    }

    /// Applies a layer, and appends the contents of its files to `data`.
    pub(super) fn apply(&mut self, layer: impl Read, data: &mut impl Write) -> Result<()> {
        let mut added = Vec::new();
        for entry in tar::Archive::new(layer).entries()? {
            let mut entry = entry?;
            let (path, header) = (entry.path_bytes().into_owned(), entry.header().clone());
            let link = entry.link_name_bytes().unwrap_or_default().into_owned();
            // A whiteout hides only the files of lower layers, so it applies before the rest of its layer.
            if let Some((name, parents)) = names(&path).split_last()
                && let Some(hidden) = name.strip_prefix(b".wh.")
            {
                let parent = parents.iter().try_fold(0, |at, name| self.entries(at)?.get(*name).copied());
                match parent.and_then(|parent| self.entries(parent)) {
                    Some(entries) if hidden == b".wh..opq" => entries.clear(),
                    Some(entries) => drop(entries.remove(hidden)),
                    None => {}
                }
                continue;
            }
            let kind = match header.entry_type() {
                EntryType::Directory => directory().kind,
                EntryType::Symlink | EntryType::Link => RootKind::Link(link),
                EntryType::Fifo => RootKind::Fifo,
                EntryType::Regular | EntryType::Continuous | EntryType::GNUSparse => {
                    let start = self.1;
                    self.1 += io::copy(&mut entry, data)?;
                    RootKind::File(start..self.1)
                }
                // Devices, which no container can use either, and global headers.
                _ => continue,
            };
            let owner = [header.uid(), header.gid()].map(|id| id.unwrap_or(0) as u32);
            let (permissions, modified) = (header.mode()? & 0o7777, header.mtime().unwrap_or(0));
            let file = RootFile { permissions, owner, modified, kind };
            added.push((path, header.entry_type().is_hard_link(), file));
        }
        added.into_iter().try_for_each(|(path, is_hard_link, file)| {
            self.add(&path, is_hard_link, file)
                .with_context(|| format!("the entry \"{}\"", path.escape_ascii()))
        })
    }

    fn add(&mut self, path: &[u8], is_hard_link: bool, mut file: RootFile) -> Result<()> {
        if let RootKind::Link(target) = &file.kind {
            ensure!((1..4_096).contains(&target.len()) && !target.contains(&0), "its target is not a path");
            if is_hard_link {
                let target = names(target);
                let (name, parents) = target.split_last().context("it is a hard link to a directory")?;
                let parent = self.walk(parents, false)?;
                let index = self.entries(parent).and_then(|entries| entries.get(*name).copied());
                file = self.0[index.context("it is a hard link to a file that the image does not have")?]
                    .clone();
                ensure!(!matches!(file.kind, RootKind::Directory(_)), "it is a hard link to a directory");
            }
        }
        let index = match names(path).split_last() {
            None if matches!(file.kind, RootKind::Directory(_)) => 0,
            None => bail!("the root is not a directory"),
            Some((name, parents)) => {
                let parent = self.walk(parents, true)?;
                self.entry(parent, name, true)?
            }
        };
        if let (RootKind::Directory(new), Some(old)) = (&mut file.kind, self.entries(index)) {
            *new = std::mem::take(old);
        }
        self.0[index] = file;
        Ok(())
    }

    fn entries(&mut self, index: usize) -> Option<&mut BTreeMap<Vec<u8>, usize>> {
        if let RootKind::Directory(entries) = &mut self.0[index].kind { Some(entries) } else { None }
    }

    /// Returns an entry of a directory. With `creates`, a missing one becomes a directory.
    fn entry(&mut self, parent: usize, name: &[u8], creates: bool) -> Result<usize> {
        ensure!(name.len() < 256 && !name.contains(&0), "Linux does not allow its name");
        let next = self.0.len();
        let entries = self.entries(parent).context("its path leads through a file")?;
        if let Some(index) = entries.get(name) {
            return Ok(*index);
        }
        ensure!(creates, "it names a file that the image does not have");
        entries.insert(name.into(), next);
        self.0.push(directory());
        Ok(next)
    }

    /// Returns the file at a path. Links are followed, and stay within the root.
    fn walk(&mut self, path: &[&[u8]], creates: bool) -> Result<usize> {
        let (mut done, mut links) = (Vec::new(), 0);
        let mut rest: Vec<Vec<u8>> = path.iter().rev().map(|name| name.to_vec()).collect();
        while let Some(name) = rest.pop() {
            match &name[..] {
                b"" | b"." => {}
                b".." => drop(done.pop()),
                name => {
                    let index = self.entry(done.last().copied().unwrap_or(0), name, creates)?;
                    let RootKind::Link(target) = &self.0[index].kind else {
                        done.push(index);
                        continue;
                    };
                    links += 1;
                    ensure!(links <= MAX_LINKS, "its path has a loop of links");
                    if target.starts_with(b"/") {
                        done.clear();
                    }
                    rest.extend(target.rsplit(|byte| *byte == b'/').map(<[u8]>::to_vec));
                }
            }
        }
        Ok(done.last().copied().unwrap_or(0))
    }

    /// Returns where the data of the regular file at `path` is.
    pub(super) fn data_of(&mut self, path: &[u8]) -> Option<std::ops::Range<u64>> {
        let index = self.walk(&names(path), false).ok()?;
        if let RootKind::File(range) = &self.0[index].kind { Some(range.clone()) } else { None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Applies layers of `NAME`, `NAME/`, `NAME->TARGET` and `NAME=>TARGET` (a hard link), and lists the regular files.
    fn files(layers: &[&str]) -> Result<String> {
        let mut tree = Tree::new();
        for layer in layers {
            let mut archive = tar::Builder::new(Vec::new());
            for entry in layer.split(' ') {
                let ((name, target), kind) = match (entry.split_once("->"), entry.split_once("=>")) {
                    (Some(link), _) => (link, EntryType::Symlink),
                    (_, Some(link)) => (link, EntryType::Link),
                    _ if entry.ends_with('/') => ((entry, ""), EntryType::Directory),
                    _ => ((entry, ""), EntryType::Regular),
                };
                let mut header = tar::Header::new_old();
                header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
                header.as_old_mut().linkname[..target.len()].copy_from_slice(target.as_bytes());
                header.set_entry_type(kind);
                header.set_mode(0o644);
                header.set_size(0);
                header.set_cksum();
                archive.append(&header, io::empty())?;
            }
            tree.apply(&archive.into_inner()?[..], &mut io::sink())?;
        }
        let (mut found, mut rest) = (Vec::new(), vec![(String::new(), 0)]);
        while let Some((path, index)) = rest.pop() {
            match &tree.0[index].kind {
                RootKind::Directory(entries) => rest.extend(
                    entries.iter().rev().map(|(name, at)| (format!("{path}/{}", name.escape_ascii()), *at)),
                ),
                RootKind::File(_) => found.push(path),
                _ => {}
            }
        }
        Ok(found.join(" "))
    }

    #[test]
    fn no_entry_leaves_the_root() {
        assert_eq!(files(&["../../a /b c/../../d"]).unwrap(), "/a /b /d");
        assert_eq!(files(&["up->../../.. up/a", "out->/tmp out/b"]).unwrap(), "/a /tmp/b");
        assert_eq!(files(&["a->/etc/passwd a"]).unwrap(), "/a");
        assert_eq!(files(&["a b=>../a"]).unwrap(), "/a /b");
        assert_eq!(files(&["a d/b", "d/.wh... d/.wh.. .wh... ../.wh.a"]).unwrap(), "/d/b");
        for bad in ["a=>/etc/passwd", "e->/etc a=>e/passwd", "d/ a=>d", "a->a a/b", "a a/b", ".."] {
            assert!(files(&[bad]).is_err(), "{bad}");
        }
    }

    #[test]
    fn whiteouts_hide_only_lower_layers() {
        assert_eq!(files(&["d/a d/b e/c", "d/ d/new d/.wh..wh..opq e/c e/.wh.c"]).unwrap(), "/d/new /e/c");
        assert_eq!(files(&["d/a link->d", "link/ link/.wh..wh..opq"]).unwrap(), "/d/a");
    }
}
