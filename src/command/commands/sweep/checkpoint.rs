//! The file to which `netsplit sweep` saves its runs, so that it can be resumed or merged.

use super::row::{Builder, Row};
use crate::stored::ANY_PART;
use crate::stored::header::Header;
use crate::system::output::PartialFile;
use crate::system::terminal::say_aside;
use crate::system::written::numbered;
use anyhow::{Context, Result, anyhow, bail};
use netsplit::check::seeds::Part;
use netsplit_scenario::internal::file::inputs;
use std::fs;
use std::path::{Path, PathBuf};

pub(super) struct Checkpoint {
    path: PathBuf,
    pub(super) header: Header,
    content: Content,
}

/// The runs that the file contains.
#[derive(PartialEq)]
enum Content {
    Nothing,
    /// Runs of this command.
    Own,
    /// An earlier command that this one does not continue. If it has runs, they move to this path.
    Earlier(Option<PathBuf>),
}

impl Checkpoint {
    /// Opens the file of a part in the directory `out`. With `resume`, continues from its runs.
    pub(super) fn open(
        out: &Path,
        mut header: Header,
        rows: &mut [Row],
        builder: &mut Builder,
        resume: bool,
    ) -> Result<Checkpoint> {
        let mut path = match header.part() {
            Part { of: 1, .. } => out.join("part.jsonl"),
            Part { number, of } => out.join(format!("part-{number}-of-{of}.jsonl")),
        };
        inputs::set_apart(out);
        // Reports a directory that cannot be written before the runs.
        PartialFile::create(&path)?;

        let any = out.join(ANY_PART);
        if resume && !path.exists() && Header::read(&any)?.is_some_and(|it| it.part() == header.part()) {
            path = any;
        }

        let content = match Header::read(&path)? {
            None => Content::Nothing,
            Some(earlier) if earlier.finished == 0 => Content::Earlier(None),
            Some(earlier) if resume => {
                let same = earlier.check_same(&path, &header, "this command");
                same.map_err(|error| anyhow!("{error}; leave out --resume to start again"))?;
                earlier.warn_of_engine(&path);
                earlier.add_runs(&path, rows, builder)?;
                header.finished = earlier.finished;
                Content::Own
            }
            Some(Header { finished, .. }) => {
                let old = old_paths(&path).find(|old| !old.exists()).expect("some number is free");
                let advice = "Continue them with --resume; otherwise this command moves them to";
                let path = path.display();
                say_aside(&format!("{path}: {finished} runs are saved here. {advice} {}", old.display()));
                Content::Earlier(Some(old))
            }
        };
        Ok(Checkpoint { path, header, content })
    }

    /// Saves the runs so far.
    pub(super) fn save(&mut self, rows: &[Row]) -> Result<()> {
        self.header.finished = rows.iter().map(|row| row.tally.seeds).sum();
        if let Content::Earlier(old) = &self.content {
            if let Some(old) = old {
                fs::rename(&self.path, old).with_context(|| old.display().to_string())?;
            }
            self.content = Content::Nothing;
        } else if self.path.exists() && !self.is_same(&self.path) {
            bail!("{}: another sweep saves its runs here; choose another directory", self.path.display());
        }

        PartialFile::create(&self.path)?.finish_with(|writer| self.header.write(writer, rows))?;
        self.content = Content::Own;
        Ok(())
    }

    /// Returns the path, if the file has runs of this command.
    pub(super) fn path(&self) -> Option<String> {
        (self.content == Content::Own).then(|| self.path.display().to_string())
    }

    pub(super) fn bytes(&self) -> u64 {
        fs::metadata(&self.path).map_or(0, |file| file.len())
    }

    /// Says how to continue from the saved runs, if there are any.
    pub(super) fn say_how_to_resume(&self) {
        if self.is_same(&self.path) {
            let path = self.path.display();
            say_aside(&format!("{path}: runs are saved here; the same command with --resume continues them"));
        }
    }

    /// Removes the runs of a sweep whose results are written.
    pub(super) fn discard(&self) {
        self.discard_old();
        if self.is_same(&self.path) {
            let _ = fs::remove_file(&self.path);
        }
    }

    /// Removes the runs of an earlier command that did the same as this one.
    pub(super) fn discard_old(&self) {
        for old in old_paths(&self.path).take_while(|old| old.exists()).filter(|old| self.is_same(old)) {
            let _ = fs::remove_file(old);
        }
    }

    /// Returns whether a file has runs of the same part.
    fn is_same(&self, path: &Path) -> bool {
        let Ok(Some(saved)) = Header::read(path) else { return false };
        saved.part() == self.header.part() && saved.check_same(path, &self.header, "").is_ok()
    }
}

/// Returns where the runs of earlier commands are kept: in `part-old.jsonl`, `part-old-2.jsonl` and so on.
fn old_paths(path: &Path) -> impl Iterator<Item = PathBuf> {
    let name = format!("{}-old", path.file_stem().unwrap_or_default().display());
    numbered(path.parent().unwrap_or(path), name).map(|old| old.with_extension("jsonl"))
}
