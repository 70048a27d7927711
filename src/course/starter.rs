//! Writes the starter code of an exercise, whose files are in the directory `starter`.

use crate::exercise::Exercise;
use crate::language::Language;
use anyhow::{Context, Result, bail};
use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};

const README: &str = include_str!("starter/README.md");
/// The messages of a store, which several exercises show.
const REGISTERS: &str = include_str!("starter/registers.md");

/// The files for editors and CI. A repository may have its own.
const SETTINGS: [(&str, &str); 2] = [
    (".devcontainer/devcontainer.json", include_str!("starter/devcontainer.json")),
    (".github/workflows/netsplit.yml", include_str!("starter/workflow.yml")),
];

/// Writes the tasks, a node and the public tests, or nothing if one of these files exists. Also writes a dev container and a workflow,
/// and returns the paths of those that it leaves as they are.
pub fn write(directory: &Path, exercise: Exercise, language: Language) -> Result<Vec<PathBuf>> {
    let text = format!("{README}\n{}", exercise.tasks.replace("{registers}", REGISTERS));
    let text = text.replace("{file}", language.file()).replace("{needs}", language.needs());
    let mut files =
        vec![(directory.join("README.md"), &*text), (directory.join(language.file()), language.node())];
    files.extend(exercise.tests.iter().map(|(name, test)| (directory.join("tests").join(name), *test)));
    if directory.exists() && !directory.is_dir() {
        bail!("{}: expected a directory, not a file", directory.display());
    }
    // A broken link is a file of the user, too.
    let exists = |(path, _): &(PathBuf, &str)| path.symlink_metadata().is_ok();
    if let Some((path, _)) = files.iter().find(|file| exists(file)) {
        bail!("{}: the file exists, and is not replaced; choose another directory", path.display());
    }
    let (kept, new): (Vec<_>, Vec<_>) =
        SETTINGS.into_iter().map(|(name, text)| (directory.join(name), text)).partition(exists);
    files.extend(new);
    for parent in files.iter().filter_map(|(path, _)| path.parent()) {
        fs::create_dir_all(parent).with_context(|| format!("{}", parent.display()))?;
    }
    for (path, text) in files {
        let mut file = File::create_new(&path).with_context(|| format!("{}", path.display()))?;
        file.write_all(text.as_bytes()).with_context(|| format!("{}", path.display()))?;
    }
    Ok(kept.into_iter().map(|(path, _)| path).collect())
}
