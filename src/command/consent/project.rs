//! The user's project, and what its scenarios grant.

use super::root::root;
use super::signature::is_own;
use crate::inspection::is_exported;
use crate::scenario_file::scenario_of;
use crate::system::paths_in;
use anyhow::{Result, ensure};
use netsplit_scenario::Models;
use netsplit_scenario::internal::failure::file::{FailureFile, sources_of};
use netsplit_scenario::internal::file::private::secrets_in;
use netsplit_scenario::internal::file::{LARGEST_SCENARIO, ScenarioFile, read_text_up_to};
use netsplit_scenario::internal::models::Registry;
use netsplit_scenario::internal::trust::Resource;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// The max number of directories that are searched for scenarios. One that is missed costs only a question.
const MAX_DIRECTORIES: usize = 2_000;

/// The files and variables that need the user's consent.
pub(super) struct Missing {
    /// They are neither in the project nor read by one of its scenarios.
    pub(super) outside: Vec<Resource>,
    /// A foreign failure file gives them to other programs than the project's scenarios do.
    pub(super) secrets: Vec<Resource>,
}

/// Returns what the project does not grant of all that a failure file needs.
pub(super) fn missing(models: &Models, failure: &FailureFile, needed: &[Resource]) -> Missing {
    let mut missing = Missing { outside: needed.to_vec(), secrets: Vec::new() };
    let Ok(current) = fs::canonicalize(".") else { return missing };
    let root = root(&current);
    if let Some(root) = root {
        missing.outside.retain(|resource| !Resource::File(root.into()).contains(resource));
    }

    // The directory that the failure file names only guides the search.
    let grants =
        || scenarios(root, &current, failure.directory()).flat_map(|file| Grant::of(models, failure, &file));
    let mut unread = grants();
    while !missing.outside.is_empty()
        && let Some(grant) = unread.next()
    {
        missing.outside.retain(|resource| !grant.covers(resource));
    }

    if !is_own(failure) {
        let granted = needed.iter().filter(|resource| !missing.outside.contains(resource));
        missing.secrets = Vec::from_iter(BTreeSet::from_iter(granted.flat_map(secrets_of)));
    }
    let is_enough =
        |grant: Grant| grant.has_same_programs && missing.secrets.iter().all(|it| grant.covers(it));
    if !missing.secrets.is_empty() && grants().any(is_enough) {
        missing.secrets.clear();
    }
    missing
}

fn secrets_of(resource: &Resource) -> Vec<Resource> {
    let Resource::File(path) = resource else { return Vec::new() };
    secrets_in(path).into_iter().map(Resource::File).collect()
}

/// Returns the files that may be scenarios of the user, those in `directory` and in the current one first.
fn scenarios<'p>(
    root: Option<&'p Path>,
    current: &'p Path,
    directory: &Path,
) -> impl Iterator<Item = PathBuf> + use<'p> {
    // The programs of an earlier failure file can write scenarios below a directory of results.
    let top = root.unwrap_or(current);
    let is_users = move |file: &PathBuf| file.starts_with(top) && !is_exported(file);

    // Compose files take a process each, so only the likely ones are read.
    let near = BTreeSet::from([directory.canonicalize().unwrap_or(current.into()), current.into()]);
    let likely =
        near.clone().into_iter().flat_map(|directory| files(&directory, &["toml", "yaml", "yml", "json"]));
    let far = root.into_iter().flat_map(directories).filter(move |directory| !near.contains(directory));
    likely.chain(far.flat_map(|directory| files(&directory, &["toml"]))).filter(is_users)
}

/// All that a scenario reads when the user runs it.
struct Grant {
    reads: BTreeSet<Resource>,
    /// Whether the failure file does with it what the scenario does.
    has_same_programs: bool,
}

impl Grant {
    /// A file that is no valid scenario is an error.
    fn of(models: &Models, failure: &FailureFile, file: &Path) -> Result<Grant> {
        let text = read_text_up_to(LARGEST_SCENARIO, file, "the scenario")?;
        let keys = ["command", "image", "compose", "services", "include", "times"];
        ensure!(keys.iter().any(|key| text.contains(key)), "it reads no files");

        let scenario = scenario_of(&ScenarioFile::read(file)?, &[], &mut Vec::new())?;
        let mut reads = models.of(&scenario)?.reads(&scenario)?;
        let has_same_programs = failure.runs_programs_of(&scenario, &reads);
        reads.extend(sources_of(&scenario, &reads)?);
        Ok(Grant { reads, has_same_programs })
    }

    fn covers(&self, resource: &Resource) -> bool {
        self.reads.iter().any(|read| read.contains(resource))
    }
}

/// Returns the directories of a project, outer ones first, without those of tools and dependencies.
fn directories(root: &Path) -> Vec<PathBuf> {
    let is_searched = |path: &PathBuf| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        path.is_dir() && !name.starts_with('.') && !["target", "node_modules", "vendor"].contains(&&*name)
    };
    let (mut found, mut next) = (vec![root.to_path_buf()], 0);
    while next < found.len() && found.len() < MAX_DIRECTORIES {
        let paths = fs::read_dir(&found[next]).into_iter().flatten().flatten().map(|entry| entry.path());
        found.extend(BTreeSet::from_iter(paths.filter(|path| !path.is_symlink() && is_searched(path))));
        next += 1;
    }
    found
}

/// Returns the files in a directory that have one of these extensions, except links.
fn files(directory: &Path, extensions: &[&str]) -> Vec<PathBuf> {
    let paths = paths_in(directory, extensions).unwrap_or_default();
    paths.into_iter().filter(|path| path.is_file() && !path.is_symlink()).collect()
}
