//! The list of the files that netsplit has written into a directory. Commands replace and remove only these.
//!
//! The list is the file `.netsplit` in the directory. It has a fingerprint of each file, because a file that was edited since
//! belongs to the user:
//!
//! ```text
//! # Written by netsplit, which replaces these files if they are unchanged. Version 1
//! ee6b21c9a2ab4f1f74d58b0a9ee0d1c2 index.html
//! ```
//!
//! A figure stays in its place until another has its name, because a slide may include it. Once the rest of its results have moved to
//! the directory `old`, it is listed under a heading of its own.
//!
//! Results can lack a list, as after `cp out/*`. Nothing tells whether they were edited, so
//! new results do not replace them: they move to the directory `old`.

use super::in_use;
use super::terminal::say_aside;
use crate::stored::has_results;
use anyhow::{Context, Result, bail};
use netsplit::internal::Fingerprinter;
use netsplit::plot::Drawing;
use netsplit::process::fingerprint;
use netsplit_scenario::internal::file::{inputs, is_same_file};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::hash::Hasher;
use std::io::{self, BufReader, ErrorKind, Read};
use std::path::{Path, PathBuf};

/// The name of the list.
pub(crate) const NAME: &str = ".netsplit";
const HEAD: &str = "# Written by netsplit, which replaces these files if they are unchanged. Version 1";

const KEPT: &str = "# Figures of earlier results";

pub(super) const PAGE: &str = "index.html";

/// No figure may have this name, in any command.
pub(crate) const SWEEP_TABLE: &str = "sweep.csv";

/// The max size of a file that is read whole to compare its line endings.
const MAX_CHECKED_OUT: u64 = 100 << 20;

/// The fingerprint of a file, and its name.
pub(crate) type Entry = (String, String);

/// The kind of results that a command writes into a directory.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum Results {
    /// Single files, which join the earlier results.
    #[default]
    Files,
    /// A page with its figures and their data, which follow the earlier results.
    Page,
    /// A site, which replaces an earlier site as a whole.
    Site,
}

pub(crate) struct Written {
    directory: PathBuf,
    /// After a kill, a file may have two entries: for its old content and the new one.
    entries: BTreeSet<Entry>,
    /// The names of the figures whose results have moved away.
    kept: BTreeSet<String>,
    /// The names of earlier results, which are in the way. `None` if the directory has a list, or no results.
    unlisted: Option<BTreeSet<String>>,
}

/// Returns the entry of a file with this content.
pub(crate) fn entry(name: &str, content: &[u8]) -> Entry {
    (format!("{:032x}", fingerprint(content)), name.to_string())
}

/// Returns the same [`entry`] for the file at `path`, without holding its content in memory.
pub(crate) fn entry_of_file(name: &str, path: &Path) -> io::Result<Entry> {
    let file = File::open(path)?;
    let length = file.metadata()?.len();
    let mut reader = BufReader::new(file);

    // A slice is hashed as its length and its words. The last word includes the length modulo 256.
    let mut hasher = Fingerprinter::new();
    hasher.write_u64(length);
    let mut block = [0; 256];
    for _ in 0..length / 256 {
        reader.read_exact(&mut block)?;
        for word in block.as_chunks().0 {
            hasher.write_u64(u64::from_le_bytes(*word));
        }
    }

    let mut rest = Vec::new();
    reader.read_to_end(&mut rest)?;
    hasher.write(&rest);
    Ok((format!("{:032x}", hasher.finish128()), name.to_string()))
}

/// Returns whether a path such as `a.svg` or `figures/a.svg` stays in `directory`.
pub(crate) fn stays_in(directory: &Path, name: &str) -> bool {
    let is_plain = |part: &str| Path::new(part).file_name().is_some_and(|last| last == part);
    let mut parents = name.match_indices('/').map(|(end, _)| directory.join(&name[..end]));
    name.split('/').all(is_plain) && !parents.any(|parent| parent.is_symlink())
}

/// Returns whether a file belongs to a page, which can have several.
pub(super) fn is_page(name: &str) -> bool {
    name == PAGE || name.starts_with("index-") && name.ends_with(".html")
}

/// Returns the paths of `NAME`, `NAME-2` and so on in `directory`.
pub(crate) fn numbered(directory: &Path, name: String) -> impl Iterator<Item = PathBuf> {
    (1..).map(move |number| match number {
        1 => directory.join(&name),
        _ => directory.join(format!("{name}-{number}")),
    })
}

/// Creates the first of the [`numbered`] paths that does not exist.
pub(crate) fn create_subdirectory(directory: &Path, name: &str) -> Result<PathBuf> {
    let path =
        numbered(directory, name.to_string()).find(|path| !path.exists()).expect("some number is free");
    fs::create_dir(&path).with_context(|| path.display().to_string())?;
    Ok(path)
}

impl Written {
    /// Reads the list of `directory`.
    pub(crate) fn read(directory: &Path) -> Result<Written> {
        let path = directory.join(NAME);
        let mut unlisted = None;
        let mut kept = BTreeSet::new();
        let entries = match fs::read_to_string(&path) {
            Ok(text) => {
                let mut lines = text.lines();
                if lines.next() != Some(HEAD) {
                    bail!(
                        "{}: this version of netsplit cannot read the list; choose another directory with --out",
                        path.display()
                    );
                }
                let entry =
                    |line: &str| line.split_once(' ').map(|(print, name)| (print.into(), name.into()));
                let figures = lines.clone().skip_while(|line| *line != KEPT).skip(1);
                kept.extend(figures.filter_map(entry).map(|(_, name): Entry| name));

                let entries = lines.filter(|line| *line != KEPT).filter_map(entry);
                entries.filter(|(_, name): &Entry| stays_in(directory, name)).collect()
            }
            Err(error) if error.kind() == ErrorKind::NotFound => {
                unlisted = has_results(directory).then(BTreeSet::new);
                BTreeSet::new()
            }
            Err(error) => return Err(error).with_context(|| path.display().to_string()),
        };
        Ok(Written { directory: directory.to_path_buf(), entries, kept, unlisted })
    }

    /// Returns whether the directory has no earlier results.
    pub(crate) fn is_empty(&self) -> bool {
        self.unlisted.is_none() && !self.entries.iter().any(|(_, name)| self.directory.join(name).exists())
    }

    /// Returns whether the list has a file with this name.
    pub(super) fn lists(&self, name: &str) -> bool {
        has(&self.entries, name)
    }

    /// Fails if one of the earlier results is open in another program.
    pub(crate) fn refuse_open(&self) -> Result<()> {
        let listed = self.entries.iter().map(|(_, name)| name);
        let results = listed.chain(self.unlisted.iter().flatten());
        let mut names = results.map(String::as_str).chain([NAME]);
        names.try_for_each(|name| in_use::refuse(&self.directory.join(name)))
    }

    /// Fails if the directory has something else under this name, unless [`Written::make_room`] can move it.
    pub(crate) fn check(&mut self, name: &str) -> Result<()> {
        let path = self.directory.join(name);
        in_use::refuse(&path)?;
        if !path.exists() || self.is_unchanged(name) {
            return Ok(());
        }

        self.respell(name);
        if self.is_unchanged(name) || self.moves(name) {
            return Ok(());
        }
        let why = match self.lists(name) {
            true => "has changed since netsplit wrote it",
            false => "is not from netsplit",
        };
        let path = path.display();
        bail!(
            "{path} {why}, and this command would replace it; move it, or choose another directory with --out"
        )
    }

    /// Gives this spelling to the entries of the same file. Windows and macOS ignore the case of names.
    fn respell(&mut self, name: &str) {
        let real = |name: &str| self.directory.join(name).canonicalize().ok();
        let is_same = |(_, listed): &Entry| is_same_file(listed, name) && real(listed) == real(name);
        let same = Vec::from_iter(self.entries.extract_if(.., is_same));
        self.entries.extend(same.into_iter().map(|(print, _)| (print, name.to_string())));
    }

    /// Returns whether a file is an earlier result without a list, and notes that [`Written::make_room`] moves it. A link stays: it
    /// would move without its file.
    pub(crate) fn moves(&mut self, name: &str) -> bool {
        let is_link = self.directory.join(name).is_symlink();
        let unlisted = self.unlisted.as_mut().filter(|_| !is_link);
        unlisted.map(|unlisted| unlisted.insert(name.to_string())).is_some()
    }

    fn is_unchanged(&self, name: &str) -> bool {
        let path = self.directory.join(name);
        if entry_of_file(name, &path).is_ok_and(|entry| self.entries.contains(&entry)) {
            return true;
        }

        // Git on Windows checks text out with CRLF. Code hosts refuse files as large as the limit.
        if fs::metadata(&path).is_ok_and(|file| file.len() > MAX_CHECKED_OUT) {
            return false;
        }
        let Ok(text) = fs::read_to_string(path) else { return false };
        self.entries.contains(&entry(name, text.replace("\r\n", "\n").as_bytes()))
    }

    fn is_figure(&self, name: &str) -> bool {
        let Some((stem, _)) = name.rsplit_once('.') else { return false };
        let mut pictures = Drawing::FORMATS.iter().filter(|format| **format != "csv");
        pictures.any(|format| self.lists(&format!("{stem}.{format}")))
    }

    /// Moves the earlier results away if the `new` ones would cost a file, or the data of a figure. Returns the names of the
    /// files that are obsolete once the new ones are written.
    pub(super) fn make_room(&mut self, new: &BTreeSet<Entry>, results: Results) -> Result<Vec<String>> {
        if let Some(unlisted) = self.unlisted.take() {
            self.move_away(&unlisted, "the results there have no list, so they may have been edited")?;
            return Ok(Vec::new());
        }
        if results == Results::Files {
            return Ok(Vec::new());
        }

        let last = self.entries.iter().map(|(_, name)| name.clone());
        let last =
            BTreeSet::from_iter(last.filter(|name| !self.kept.contains(name) && self.is_unchanged(name)));
        let left = Vec::from_iter(last.iter().filter(|name| !has(new, name)).cloned());

        // A withdrawn lesson must not stay published. Runs and sweeps have a summary, and sites have none.
        if results == Results::Site && self.lists(PAGE) && !self.lists("summary.json") {
            return Ok(left);
        }

        let (figures, left): (Vec<_>, Vec<_>) = left.into_iter().partition(|name| self.is_figure(name));
        let others = BTreeSet::from_iter(last.into_iter().filter(|name| !figures.contains(name)));
        let is_repeated = self.entries.iter().all(|entry| !others.contains(&entry.1) || new.contains(entry));
        if left.iter().all(|name| is_page(name)) && (figures.is_empty() || is_repeated) {
            return Ok(left);
        }

        let why = match figures.is_empty() {
            true => "this command does not write all earlier results again",
            false => "earlier figures stay, but their runs and their page would be replaced",
        };
        if let Some(old) = self.move_away(&others, why)? {
            // Further commands, such as `merge`, can then write there.
            let list = old.join(NAME);
            let text = format!("{HEAD}\n{}", self.lines(|name| others.contains(name)));
            fs::write(&list, text).with_context(|| list.display().to_string())?;
        }
        self.kept.extend(figures);
        Ok(Vec::new())
    }

    /// Moves files to the directory `old`, or to `old-2` and so on, and returns that. Inputs of this command stay.
    fn move_away(&self, names: &BTreeSet<String>, why: &str) -> Result<Option<PathBuf>> {
        let names = Vec::from_iter(names.iter().filter(|name| !inputs::contains(&self.directory.join(name))));
        if names.is_empty() {
            return Ok(None);
        }
        let old = create_subdirectory(&self.directory, "old")?;
        for name in names {
            let path = self.directory.join(name);
            let to = old.join(name);
            let moved = fs::create_dir_all(to.parent().unwrap_or(&old)).and_then(|()| fs::rename(&path, &to));
            moved.with_context(|| path.display().to_string())?;
        }
        say_aside(&format!("{}: {why}; moved them to {}", self.directory.display(), old.display()));
        Ok(Some(old))
    }

    /// Adds files that are about to be written.
    pub(crate) fn add(&mut self, new: &BTreeSet<Entry>) {
        self.entries.extend(new.iter().cloned());
    }

    /// Updates the list after all `new` files are written, and removes the `obsolete` ones, except inputs of this command.
    pub(crate) fn finish(&mut self, new: &BTreeSet<Entry>, obsolete: &[String]) {
        for path in obsolete.iter().map(|name| self.directory.join(name)) {
            if !inputs::contains(&path) {
                // A file that cannot be removed stays in the list.
                let _ = fs::remove_file(path);
            }
        }

        let others = self.entries.iter().filter(|(_, name)| !has(new, name) && self.is_unchanged(name));
        self.entries = others.chain(new).cloned().collect();
        self.kept.retain(|name| !has(new, name));
    }

    /// Returns the text of the list.
    pub(crate) fn text(&self) -> String {
        let last = self.lines(|name| !self.kept.contains(name));
        match self.lines(|name| self.kept.contains(name)) {
            kept if kept.is_empty() => format!("{HEAD}\n{last}"),
            kept => format!("{HEAD}\n{last}{KEPT}\n{kept}"),
        }
    }

    fn lines(&self, is_wanted: impl Fn(&str) -> bool) -> String {
        let entries = self.entries.iter().filter(|(_, name)| is_wanted(name));
        entries.map(|(print, name)| format!("{print} {name}\n")).collect()
    }
}

fn has(entries: &BTreeSet<Entry>, name: &str) -> bool {
    entries.iter().any(|(_, listed)| listed == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_has_the_entry_of_its_content() {
        let path = std::env::temp_dir().join(format!("netsplit-entry-{}", std::process::id()));
        for length in [0, 1, 8, 255, 256, 257, 512, 20_003] {
            let content = Vec::from_iter((0..length).map(|index| (index % 251) as u8));
            fs::write(&path, &content).expect("a file");
            assert_eq!(entry_of_file("name", &path).ok(), Some(entry("name", &content)), "{length} bytes");
        }
        fs::remove_file(path).expect("the file of the test");
    }
}
