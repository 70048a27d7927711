//! The file to which `netsplit sweep` saves its runs.

use super::row::Row;
use crate::stored::ANY_PART;
use crate::stored::header::Header;
use crate::system::output::PartialFile;
use crate::system::terminal::say_aside;
use anyhow::{Context, Result, anyhow, bail};
use netsplit::check::seeds::Part;
use std::fs;
use std::path::{Path, PathBuf};

/// The file to which a command saves its part.
pub(crate) struct Saved {
    path: PathBuf,
    /// Whether the file has runs of this command.
    is_current: bool,
    /// Whether the file has runs of an earlier command, which this one does not continue.
    is_earlier: bool,
    /// Where to keep these.
    old: Option<PathBuf>,
}

impl Saved {
    /// Opens the file of a part in the directory `out`. With `resume`, continues from its runs.
    pub(crate) fn open(out: &Path, progress: &mut Header, rows: &mut [Row], resume: bool) -> Result<Saved> {
        let Part { number, of } = progress.part();
        let whole = out.join("part.jsonl");
        let path = if of == 1 { whole } else { out.join(format!("part-{number}-of-{of}.jsonl")) };
        netsplit_scenario::internal::file::inputs::set_apart(out);
        // Reports a directory that cannot be written before the runs.
        PartialFile::create(&path)?;
        let mut saved = Saved { path, is_current: false, is_earlier: false, old: None };
        let mut earlier = Header::read(&saved.path)?;
        if earlier.is_none() && resume {
            let any = out.join(ANY_PART);
            earlier = Header::read(&any)?.filter(|earlier| earlier.part() == progress.part());
            saved.path = if earlier.is_some() { any } else { saved.path };
        }
        saved.is_earlier = earlier.is_some();
        let Some(earlier) = earlier.filter(|earlier| earlier.finished > 0) else { return Ok(saved) };
        if resume {
            let same = earlier.check_same(&saved.path, progress, "this command");
            same.map_err(|error| anyhow!("{error}; leave out --resume to start again"))?;
            earlier.warn_of_engine(&saved.path);
            earlier.add_runs(&saved.path, rows)?;
            progress.finished = earlier.finished;
            (saved.is_current, saved.is_earlier) = (true, false);
            return Ok(saved);
        }
        let old = (1..).map(|number| old(&saved.path, number)).find(|old| !old.exists());
        let (path, runs) = (saved.path.display(), earlier.finished);
        let place = old.as_deref().unwrap_or(out).display();
        say_aside(&format!(
            "{path}: {runs} runs are saved here. Continue them with --resume; otherwise this command moves them to {place}"
        ));
        saved.old = old;
        Ok(saved)
    }

    /// Saves the runs so far.
    pub(crate) fn save(&mut self, progress: &Header, rows: &[Row]) -> Result<()> {
        if !self.is_earlier && self.path.exists() && !is_same(&self.path, progress) {
            bail!("{}: another sweep saves its runs here; choose another directory", self.path.display());
        }
        if let Some(old) = self.old.take() {
            fs::rename(&self.path, &old).with_context(|| old.display().to_string())?;
        }
        self.is_earlier = false;
        let mut file = PartialFile::create(&self.path)?;
        let written = progress.write(&mut file.writer, rows);
        file.check(written)?;
        file.finish()?;
        self.is_current = true;
        Ok(())
    }

    /// Returns the path, if the file has runs of this command.
    pub(crate) fn path(&self) -> Option<String> {
        self.is_current.then(|| self.path.display().to_string())
    }

    pub(crate) fn bytes(&self) -> u64 {
        fs::metadata(&self.path).map_or(0, |file| file.len())
    }

    /// Says how to continue from the saved runs, if there are any.
    pub(crate) fn say_how_to_resume(&self, progress: &Header) {
        if is_same(&self.path, progress) {
            let path = self.path.display();
            say_aside(&format!("{path}: runs are saved here; the same command with --resume continues them"));
        }
    }

    /// Removes the runs of a sweep whose results are written.
    pub(crate) fn discard(&self, progress: &Header) {
        self.discard_old(progress);
        if is_same(&self.path, progress) {
            let _ = fs::remove_file(&self.path);
        }
    }

    /// Removes the runs of an earlier command that did the same as this one.
    pub(crate) fn discard_old(&self, progress: &Header) {
        let all = (1..).map(|number| old(&self.path, number)).take_while(|old| old.exists());
        for old in all.collect::<Vec<_>>().into_iter().filter(|old| is_same(old, progress)) {
            let _ = fs::remove_file(old);
        }
    }
}

/// Returns whether a file has runs of the same part.
fn is_same(path: &Path, progress: &Header) -> bool {
    let saved = Header::read(path).ok().flatten();
    saved.is_some_and(|saved| saved.part() == progress.part() && saved.check_same(path, progress, "").is_ok())
}

/// Returns where the runs of earlier commands are kept: in `part-old.jsonl`, `part-old-2.jsonl` and so on.
fn old(path: &Path, number: u32) -> PathBuf {
    let name = path.file_stem().unwrap_or_default().to_string_lossy();
    let number = if number == 1 { String::new() } else { format!("-{number}") };
    path.with_file_name(format!("{name}-old{number}.jsonl"))
}
