//! The record of all files that this process has read. No output may replace or remove one of them.

use crate::trust::Resource;
use anyhow::{Context, Result, ensure};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Canonical paths.
struct Record {
    /// A directory stands for all files below it.
    read: BTreeSet<PathBuf>,
    /// See [`set_apart`].
    results: BTreeSet<PathBuf>,
}

static RECORD: Mutex<Record> = Mutex::new(Record { read: BTreeSet::new(), results: BTreeSet::new() });

thread_local! {
    /// See [`within_lesson`].
    static LESSON: RefCell<Option<PathBuf>> = const { RefCell::new(None) };
}

fn all() -> MutexGuard<'static, Record> {
    RECORD.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Records a file, or a directory with all files below it. Devices and pipes lose nothing by a write.
pub fn record(path: &Path) {
    if path.is_file() || path.is_dir() {
        all().read.extend(path.canonicalize());
    }
}

/// Records the user's files that the nodes of a scenario in `directory` read. A directory around the scenario or this command is left
/// out, because it also has the traces of earlier commands.
pub(crate) fn record_of_nodes(reads: &BTreeSet<Resource>, directory: &Path) {
    let places = Vec::from_iter([directory, Path::new(".")].into_iter().flat_map(Path::canonicalize));
    for read in reads {
        if let Resource::File(path) = read
            && !places.iter().any(|place| place.starts_with(path))
        {
            record(path);
        }
    }
}

/// Lets a command write an input whose update is its purpose.
pub fn allow_update(path: &Path) {
    if let Ok(real) = path.canonicalize() {
        all().read.remove(&real);
    }
}

/// Declares a directory of results. Its files are no inputs merely because a node gets a directory around them.
pub fn set_apart(directory: &Path) {
    all().results.extend(directory.canonicalize());
}

/// Returns whether a path leads to a file that was read, through any links.
pub fn contains(path: &Path) -> bool {
    let Some(real) = path.canonicalize().ok().filter(|real| real.is_file()) else { return false };
    let record = all();
    let is_result = record.results.iter().any(|directory| real.starts_with(directory));
    let covers = |input: &PathBuf| {
        real == *input || !is_result && real.starts_with(input) || is_same_file(&real, input)
    };
    record.read.iter().any(covers)
}

/// Returns an input in a directory, or below it.
pub fn below(directory: &Path) -> Option<PathBuf> {
    let real = directory.canonicalize().ok()?;
    all().read.iter().find(|input| input.starts_with(&real)).cloned()
}

/// Hard links and bind mounts give a file several canonical paths.
#[cfg(unix)]
fn is_same_file(one: &Path, other: &Path) -> bool {
    use std::os::unix::fs::MetadataExt;
    let identity = |path: &Path| path.metadata().ok().map(|file| (file.dev(), file.ino()));
    identity(one).is_some_and(|one| Some(one) == identity(other))
}

#[cfg(not(unix))]
fn is_same_file(_: &Path, _: &Path) -> bool {
    false
}

/// Calls `read`, during which texts can only be read from the canonical directory `root`.
pub fn within_lesson<T>(root: &Path, read: impl FnOnce() -> T) -> T {
    let outer = LESSON.replace(Some(root.to_path_buf()));
    let result = read();
    LESSON.set(outer);
    result
}

/// Records a file before it is opened. Fails if it is outside the lesson that is being read.
pub(super) fn admit(path: &Path) -> Result<()> {
    LESSON.with_borrow(|root| root.iter().try_for_each(|root| check_inside(root, path)))?;
    record(path);
    Ok(())
}

/// Fails unless `path` is a file in the canonical directory `root`, also after following symbolic links.
pub fn check_inside(root: &Path, path: &Path) -> Result<()> {
    let shown = path.display();
    let real = path.canonicalize().with_context(|| format!("cannot read {shown}"))?;
    ensure!(real.starts_with(root), "{shown} is outside the directory of the lesson; copy it there");
    ensure!(real.is_file(), "{shown} is not a file");
    Ok(())
}
