//! Files that appear complete or not at all.

use crate::system::unfinished::Unfinished;
use crate::system::{file_names, in_use};
use anyhow::{Context, Result, ensure};
use netsplit_scenario::internal::file::inputs;
use std::fs::{self, File, TryLockError};
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

/// Separates the name of a file from the id of the process that is writing it.
const PARTIAL: &str = ".partial-";

fn process_id() -> u32 {
    if cfg!(target_family = "wasm") { 0 } else { std::process::id() }
}

/// Removes the temporary files that a killed command has left in `directory` for the results of this one.
pub(super) fn clear_temporary_files(directory: &Path, is_result: impl Fn(&str) -> bool) {
    let is_of_other = |name: &str| {
        let Some((result, process)) = name.rsplit_once(PARTIAL) else { return false };
        process.parse().is_ok_and(|process: u32| process != process_id()) && is_result(result)
    };
    let is_locked = |file: File| matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock));

    // An empty path names no directory. What cannot be removed harms no result.
    for file in fs::read_dir(Path::new(".").join(directory)).into_iter().flatten().flatten() {
        if is_of_other(&file.file_name().to_string_lossy()) && !File::open(file.path()).is_ok_and(is_locked) {
            let _ = fs::remove_file(file.path());
        }
    }
}

pub(super) type Writer = BufWriter<File>;

/// A file that is written under a temporary name and renamed when it is finished. Devices and pipes are
/// written directly.
pub(crate) struct PartialFile {
    path: PathBuf,
    /// `None` for devices and pipes.
    temporary: Option<Unfinished>,
    pub(crate) writer: Writer,
}

impl PartialFile {
    pub(crate) fn create(path: &Path) -> Result<PartialFile> {
        in_use::refuse(path)?;
        PartialFile::create_beside(path)
    }

    /// Like [`PartialFile::create`], but the file at `path` may be in use for now.
    pub(super) fn create_beside(path: &Path) -> Result<PartialFile> {
        let cannot = || format!("{}: cannot write the file", path.display());
        if path.is_dir() {
            return Err(io::Error::from(io::ErrorKind::IsADirectory)).with_context(cannot);
        }
        // Follows a symbolic link that has a target, because renaming would replace the link.
        let path = match path.canonicalize() {
            Ok(target) if path.is_symlink() => target,
            _ => path.to_path_buf(),
        };
        refuse_input(&path)?;
        if path.exists() && !path.is_file() {
            let file = File::options().write(true).open(&path).with_context(cannot)?;
            return Ok(PartialFile { path, temporary: None, writer: BufWriter::new(file) });
        }
        file_names::check(&path)?;
        let mut name = path.file_name().unwrap_or_default().to_os_string();
        clear_temporary_files(path.parent().unwrap_or(&path), |result| name == result);
        name.push(format!("{PARTIAL}{}", process_id()));
        let created = Unfinished::create(path.with_file_name(name), |path| File::create(path));
        let (temporary, file) = created.with_context(cannot)?;

        // The lock tells other commands that this one is alive. Some file systems have no locks.
        let _ = file.try_lock();
        Ok(PartialFile { path, temporary: Some(temporary), writer: BufWriter::new(file) })
    }

    /// Writes the rest of the file, and moves it to its path.
    pub(crate) fn finish_with(&mut self, write: impl FnOnce(&mut Writer) -> io::Result<()>) -> Result<()> {
        self.complete(write)?.finish()
    }

    pub(super) fn complete(
        &mut self,
        write: impl FnOnce(&mut Writer) -> io::Result<()>,
    ) -> Result<CompleteFile> {
        let written = write(&mut self.writer).and_then(|()| self.writer.flush());
        written.with_context(|| format!("{}: cannot write the file", self.path.display()))?;
        Ok(CompleteFile { path: self.path.clone(), temporary: self.temporary.take() })
    }
}

fn refuse_input(path: &Path) -> Result<()> {
    ensure!(!inputs::contains(path), "{}: cannot overwrite an input of this command", path.display());
    Ok(())
}

/// A [`PartialFile`] that only waits to be renamed. A site can have more files than a process may keep open.
pub(super) struct CompleteFile {
    pub(super) path: PathBuf,
    pub(super) temporary: Option<Unfinished>,
}

impl CompleteFile {
    pub(super) fn finish(&self) -> Result<()> {
        // It may have been read since it was created.
        refuse_input(&self.path)?;
        in_use::refuse(&self.path)?;
        let Some(Unfinished(temporary)) = &self.temporary else { return Ok(()) };
        let renamed = fs::rename(temporary, &self.path);
        renamed.with_context(|| format!("{}: cannot write the file", self.path.display()))
    }
}
