//! The files in a tar archive, which may be compressed, or in a directory.

use super::compression::{decompressed, is_compressed};
use super::layers::{MAX_LINKS, names};
use anyhow::{Context, Result, bail, ensure};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Component, Path, PathBuf};
use tar::{Archive, Entries, EntryType};

/// The largest manifest or config. An index keeps as much JSON in all.
pub(super) const MAX_JSON: u64 = 16 << 20;

/// An archive or a layout.
pub(super) struct Store {
    pub(super) path: PathBuf,
    /// The index of an archive, by normalized paths.
    members: BTreeMap<Vec<u8>, Member>,
}

enum Member {
    /// Docker's older format has a link for each further use of a layer.
    Link(Vec<u8>),
    /// A possible manifest. It is kept, since a compressed archive cannot seek.
    Json(Vec<u8>),
    /// A range of the decompressed archive.
    Data { start: u64, size: u64 },
}

pub(super) fn is_compressed_file(path: &Path) -> bool {
    let mut head = [0; 4];
    File::open(path).and_then(|mut file| file.read_exact(&mut head)).is_ok() && is_compressed(&head)
}

impl Store {
    /// Indexes an archive in one pass.
    pub(super) fn open(path: &Path) -> Result<Store> {
        let members = if path.is_dir() {
            Ok(BTreeMap::new())
        } else if is_compressed_file(path) {
            index(Archive::new(decompressed(File::open(path)?)?).entries()?)
        } else {
            index(Archive::new(File::open(path)?).entries_with_seek()?)
        };
        Ok(Store { path: path.into(), members: members.context("expected a complete tar archive")? })
    }

    /// Returns the content of a file, if there is one.
    pub(super) fn file(&self, name: &str) -> Result<Option<Box<dyn Read + '_>>> {
        let is_inside = Path::new(name).components().all(|part| matches!(part, Component::Normal(_)));
        ensure!(is_inside, "{name:?} is not inside of it");
        if self.path.is_dir() {
            let path = self.path.join(name);
            return Ok(if path.is_file() { Some(Box::new(File::open(path)?)) } else { None });
        }

        let mut path = name.as_bytes();
        for _ in 0..MAX_LINKS {
            match self.members.get(&normalized(path)) {
                Some(Member::Link(target)) => path = target,
                Some(Member::Json(bytes)) => return Ok(Some(Box::new(&bytes[..]))),
                Some(Member::Data { start, size }) => {
                    return Ok(Some(Box::new(self.read_from(*start)?.take(*size))));
                }
                None => return Ok(None),
            }
        }
        bail!("{name} is a loop of links")
    }

    fn read_from(&self, start: u64) -> io::Result<Box<dyn Read>> {
        let mut file = File::open(&self.path)?;
        if !is_compressed_file(&self.path) {
            file.seek(SeekFrom::Start(start))?;
            return Ok(Box::new(file));
        }

        let mut stream = decompressed(file)?;
        io::copy(&mut stream.by_ref().take(start), &mut io::sink())?;
        Ok(stream)
    }
}

fn normalized(path: &[u8]) -> Vec<u8> {
    names(path).join(&b'/')
}

fn index(entries: Entries<'_, impl Read>) -> io::Result<BTreeMap<Vec<u8>, Member>> {
    let (mut members, mut room) = (BTreeMap::new(), MAX_JSON);
    for entry in entries {
        let mut entry = entry?;
        let (path, link) =
            (normalized(&entry.path_bytes()), entry.link_name_bytes().unwrap_or_default().into_owned());
        let (start, size, mut bytes) = (entry.raw_file_position(), entry.size(), Vec::new());
        entry.by_ref().take(1).read_to_end(&mut bytes)?;

        let member = match entry.header().entry_type() {
            EntryType::Symlink => Member::Link([&path[..], b"/../", &link].concat()),
            EntryType::Link => Member::Link(link),
            _ if size <= room && matches!(bytes[..], [b'{' | b'[']) => {
                entry.read_to_end(&mut bytes)?;
                room -= size;
                Member::Json(bytes)
            }
            _ => Member::Data { start, size },
        };
        members.insert(path, member);
    }
    Ok(members)
}
