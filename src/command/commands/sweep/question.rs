//! The default directory of `netsplit plot`, which is named for its question: `plots/raft/loss`.
//!
//! A question is a command with its scenario. Another question about the same keys gets `loss-2`. A directory tells its question
//! by the name of an empty file, which the parts of a sweep can create at the same time.

use super::part::{FINISHED, parts_in};
use super::plan::Plan;
use super::state::SweepResults;
use crate::stored::header::Identity;
use crate::system::written::numbered;
use anyhow::{Context, Result, bail};
use netsplit::check::seeds::Part;
use netsplit::process::fingerprint;
use serde_json::json;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

const DIRECTORY: &str = "plots";
/// The name of a question without a varied key.
const UNVARIED: &str = "overview";
/// Begins the name of the file that tells the question.
const MARK: &str = ".netsplit-question-";

/// The directory of a question. It is removed on drop if it has no results.
pub(super) struct Question {
    pub(super) directory: PathBuf,
    mark: String,
}

impl Question {
    /// Finds or creates the directory for a sweep with these flags of `--plot`, and this time limit.
    pub(super) fn open(sweep: &SweepResults, plots: &[String], time: Option<Duration>) -> Result<Question> {
        // All parts share these, and comments and titles in the scenario do not change them.
        let Identity { command, fingerprints, .. } = sweep.header(Part::WHOLE).sweep;
        let identity = json!([command, fingerprints.meaning]).to_string();
        let mark = format!("{MARK}{:032x}", fingerprint(&(identity, plots, time)));
        let parent = Path::new(DIRECTORY).join(sweep.plan.input.scenario.file_stem().unwrap_or_default());
        let name = name(&sweep.plan);

        // The user may have removed a directory with a lower number. One with another name is the user's copy.
        let siblings = entries(&parent);
        let is_own = |sibling: &&String| {
            let number = sibling.strip_prefix(&format!("{name}-"));
            let is_numbered = **sibling == name || number.is_some_and(|number| number.parse::<u32>().is_ok());
            is_numbered && parent.join(sibling).join(&mark).exists()
        };
        if let Some(sibling) = siblings.iter().find(is_own) {
            return Ok(Question { directory: parent.join(sibling), mark });
        }

        for directory in numbered(&parent, name) {
            let cannot = || format!("{}: cannot write to this directory", directory.display());
            if claim(&directory, &mark).with_context(cannot)? {
                return Ok(Question { directory, mark });
            }
        }
        unreachable!("some number is free")
    }
}

impl Drop for Question {
    fn drop(&mut self) {
        if entries(&self.directory) == [self.mark.as_str()] {
            let _ = fs::remove_file(self.directory.join(&self.mark));
            // This ends at the first directory that is not empty.
            let _ = self.directory.ancestors().try_for_each(fs::remove_dir);
        }
    }
}

/// Returns the varied keys as the name of a directory.
fn name(plan: &Plan) -> String {
    let keys = Vec::from_iter(plan.free_keys().into_iter().map(|key| key.name));
    if keys.is_empty() {
        return UNVARIED.to_string();
    }
    keys.join("-").replace(|c: char| !c.is_alphanumeric() && !"._".contains(c), "-")
}

/// Gives a directory to the question with this `mark`. Returns `false` if it has other contents.
fn claim(directory: &Path, mark: &str) -> io::Result<bool> {
    let found = entries(directory);
    if !found.is_empty() || directory.is_file() {
        return Ok(found.iter().any(|name| name == mark));
    }
    fs::create_dir_all(directory)?;
    File::create(directory.join(mark))?;

    // Another command may have found it empty at the same time.
    if entries(directory).iter().any(|name| name.starts_with(MARK) && name != mark) {
        fs::remove_file(directory.join(mark))?;
        return Ok(false);
    }
    Ok(true)
}

/// Returns the sorted names in a directory, or none if there is no such directory.
fn entries(directory: &Path) -> Vec<String> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let mut names = Vec::from_iter(entries.map(|entry| entry.file_name().to_string_lossy().into_owned()));
    names.sort();
    names
}

/// Returns the place of the runs that `path` stands for. The directory of a scenario stands for that of its only question.
pub(crate) fn results_in(path: &Path) -> Result<PathBuf> {
    if path.join(FINISHED).exists() || !parts_in(path)?.is_empty() {
        return Ok(path.to_path_buf());
    }

    let mut questions = Vec::from_iter(entries(path).iter().map(|name| path.join(name)));
    questions.retain(|directory| entries(directory).iter().any(|name| name.starts_with(MARK)));
    if questions.len() > 1 {
        let names = Vec::from_iter(questions.iter().map(|directory| directory.display().to_string()));
        let names = names.join(", ");
        bail!("{} has the results of several commands; name one of them: {names}", path.display());
    }
    Ok(questions.pop().unwrap_or(path.to_path_buf()))
}
