//! Scenarios inside the command, for people who have no checkout: `netsplit run store_partition`.
//!
//! A path without a file names one of them. Files on disk come first, also those in `models/scenarios`.

use crate::did_you_mean::unknown;
use anyhow::{Result, bail};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The default directory of scenarios. Paths below it name the scenarios inside the command, too.
pub const DIRECTORY: &str = "models/scenarios";

static SCENARIOS: Mutex<Vec<(String, &str)>> = Mutex::new(Vec::new());

/// Makes these scenarios known, too. The tests of one program may use several families of models.
pub fn provide(mut scenarios: Vec<(String, &'static str)>) {
    let mut all = all();
    scenarios.retain(|(name, _)| all.iter().all(|(known, _)| known != name));
    all.extend(scenarios);
}

fn all() -> MutexGuard<'static, Vec<(String, &'static str)>> {
    SCENARIOS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Like [`find`], with an error that suggests a name.
pub fn resolve(path: &Path) -> Result<PathBuf> {
    if let Some(file) = find(path) {
        return Ok(file);
    }
    let all = all();
    let known: Vec<&str> = all.iter().filter_map(|(name, _)| name.strip_suffix(".toml")).collect();
    bail!("{}\n`netsplit list --all` shows all", unknown("scenario", &path.display().to_string(), &known))
}

/// Returns the file that `path` names. For `NAME`, this is also `NAME.toml`, here or in `models/scenarios`.
pub fn find(path: &Path) -> Option<PathBuf> {
    // A directory of results can have the name of its scenario.
    if path.exists() && !path.is_dir() {
        return Some(path.to_path_buf());
    }
    let inside = Path::new(DIRECTORY).join(path.strip_prefix(DIRECTORY).unwrap_or(path));
    let with_ending = |path: &Path| path.extension().is_none().then(|| path.with_extension("toml"));
    let [here, there] = [with_ending(path), with_ending(&inside)];
    let is_known = |path: &PathBuf| path.is_file() || text(path).is_some();
    match [Some(inside), here, there].into_iter().flatten().find(is_known) {
        // The error of reading it names the path.
        None if path.exists() || path.extension().is_some() => Some(path.to_path_buf()),
        file => file,
    }
}

/// Returns how errors name a scenario: by its path, or by its name if it is inside the command.
pub fn shown(path: &Path) -> String {
    let inside = path.strip_prefix(DIRECTORY).ok().filter(|_| !path.exists());
    inside.map_or(path.to_path_buf(), |name| name.with_extension("")).display().to_string()
}

/// Returns the path of a table that a scenario in `directory` names: beside it, or else inside the command. Scenarios inside the command
/// are beside all files of the current directory.
pub(crate) fn table(directory: &Path, named: &str) -> PathBuf {
    let (own, inside) = (directory.join(named), Path::new(DIRECTORY).join(named));
    match own.exists() {
        true => own,
        false if text(&inside).is_some() => inside,
        false if directory.starts_with(DIRECTORY) => PathBuf::from(named),
        false => own,
    }
}

/// Returns the text of a file inside the command.
pub fn text(path: &Path) -> Option<&'static str> {
    // Paths are equal whichever separator they have on Windows.
    let name = path.strip_prefix(DIRECTORY).ok()?;
    all().iter().find(|(known, _)| Path::new(known) == name).map(|(_, text)| *text)
}

/// Returns the names of the scenarios inside the command in alphabetical order, without those of known bugs.
pub fn names() -> Vec<PathBuf> {
    let all = all();
    let names = all.iter().filter_map(|(file, _)| file.strip_suffix(".toml"));
    let mut names: Vec<PathBuf> = names.filter(|name| !name.contains('/')).map(PathBuf::from).collect();
    names.sort();
    names
}
