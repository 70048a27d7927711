//! The user's project, and what its scenarios grant.

use crate::inspection::is_exported;
use anyhow::Result;
use netsplit_scenario::file::{LARGEST_SCENARIO, read_text_up_to};
use netsplit_scenario::models::Models;
use netsplit_scenario::trust::Resource;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{env, fs};

/// The max number of directories that are searched for scenarios. One that is missed costs only a question.
const MAX_DIRECTORIES: usize = 2_000;

/// Returns those of `needed` that are neither in the project nor granted by one of its scenarios.
///
/// The failure file says that its scenario was in `directory`. That only guides the search.
pub(super) fn outside(models: &Models, directory: &Path, needed: &[Resource]) -> Vec<Resource> {
    let mut outside = needed.to_vec();
    let Ok(current) = fs::canonicalize(".") else { return outside };
    let root = root(&current);
    if let Some(root) = root {
        outside.retain(|resource| !Resource::File(root.into()).contains(resource));
    }
    if outside.is_empty() {
        return outside;
    }

    // The programs of an earlier failure file can write scenarios below a directory of results.
    let top = root.unwrap_or(&current);
    let is_users = |file: &PathBuf| file.starts_with(top) && !is_exported(file);

    // Compose files take a process each, so only the likely ones are read.
    let near = BTreeSet::from([directory.canonicalize().unwrap_or(current.clone()), current.clone()]);
    let likely = near.iter().flat_map(|directory| files(directory, &["toml", "yaml", "yml", "json"]));
    let far = root.into_iter().flat_map(directories).filter(|directory| !near.contains(directory));
    for file in likely.chain(far.flat_map(|directory| files(&directory, &["toml"]))).filter(is_users) {
        let granted = grants(models, &file).unwrap_or_default();
        outside.retain(|resource| !granted.iter().any(|granted| granted.contains(resource)));
        if outside.is_empty() {
            break;
        }
    }
    outside
}

/// Returns the repository around the current directory, or else that directory. One with unrelated files is no project.
fn root(current: &Path) -> Option<&Path> {
    // A browser has only the files that it was given.
    if cfg!(target_family = "wasm") {
        return Some(current);
    }
    let shared = env::home_dir().into_iter().chain([env::temp_dir(), "/tmp".into()]);
    let shared: Vec<PathBuf> = shared.flat_map(fs::canonicalize).collect();
    let mut candidates = current.ancestors().filter(|path| !shared.iter().any(|it| it.starts_with(path)));
    candidates.clone().find(|path| path.join(".git").exists()).or(candidates.next())
}

/// Returns all that a scenario reads when the user runs it. A file that is no valid scenario is an error.
fn grants(models: &Models, file: &Path) -> Result<BTreeSet<Resource>> {
    let text = read_text_up_to(LARGEST_SCENARIO, file, "the scenario")?;
    if !["command", "image", "compose", "services", "include"].iter().any(|key| text.contains(key)) {
        return Ok(BTreeSet::new());
    }

    #[cfg(not(target_family = "wasm"))]
    let scenario = netsplit_compose::read(file, &[], &mut Vec::new())?;
    #[cfg(target_family = "wasm")]
    let scenario = netsplit_scenario::file::Scenario::read(file, &[])?;

    let mut granted = models.of(&scenario)?.reads(&scenario)?;
    granted.extend(scenario.secrets.keys().filter_map(|secret| secret.source(&scenario.directory)));
    Ok(granted)
}

/// Returns the directories of a project, outer ones first, without those of tools and dependencies.
fn directories(root: &Path) -> Vec<PathBuf> {
    let is_searched = |path: &PathBuf| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        path.is_dir() && !name.starts_with('.') && !["target", "node_modules", "vendor"].contains(&&*name)
    };
    let (mut found, mut next) = (vec![root.to_path_buf()], 0);
    while next < found.len() && found.len() < MAX_DIRECTORIES {
        found.extend(entries(&found[next]).into_iter().filter(is_searched));
        next += 1;
    }
    found
}

fn files(directory: &Path, extensions: &[&str]) -> Vec<PathBuf> {
    let fits = |path: &PathBuf| path.extension().is_some_and(|own| extensions.iter().any(|it| own == *it));
    entries(directory).into_iter().filter(|path| fits(path) && path.is_file()).collect()
}

/// Returns the entries of a directory, except links.
fn entries(directory: &Path) -> BTreeSet<PathBuf> {
    let paths = fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path());
    paths.filter(|path| !path.is_symlink()).collect()
}
