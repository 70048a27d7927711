//! Writes the starter code of an exercise, whose files are in the directory `starter`.

use crate::exercise::Exercise;
use crate::language::Language;
use anyhow::{Context, Result, bail};
use std::fs::{self, File};
use std::io::Write;
use std::path::Path;

const README: &str = include_str!("starter/README.md");
/// The messages of a store, which several exercises show.
const REGISTERS: &str = include_str!("starter/registers.md");

/// Writes the tasks, a node and the public tests, or nothing if one of these files exists.
pub fn write(directory: &Path, exercise: Exercise, language: Language) -> Result<()> {
    let text = format!("{README}\n{}", exercise.tasks.replace("{registers}", REGISTERS));
    let text = text.replace("{file}", language.file()).replace("{needs}", language.needs());
    let mut files = vec![
        (directory.join("README.md"), text),
        (directory.join(language.file()), language.node().to_string()),
    ];
    files.extend(
        exercise.tests.iter().map(|(name, test)| (directory.join("tests").join(name), test.to_string())),
    );
    if directory.exists() && !directory.is_dir() {
        bail!("{}: expected a directory, not a file", directory.display());
    }
    // A broken link is a file of the user, too.
    if let Some((path, _)) = files.iter().find(|(path, _)| path.symlink_metadata().is_ok()) {
        bail!("{}: the file exists, and is not replaced; choose another directory", path.display());
    }
    fs::create_dir_all(directory.join("tests")).with_context(|| format!("{}", directory.display()))?;
    for (path, text) in files {
        let mut file = File::create_new(&path).with_context(|| format!("{}", path.display()))?;
        file.write_all(text.as_bytes()).with_context(|| format!("{}", path.display()))?;
    }
    Ok(())
}
