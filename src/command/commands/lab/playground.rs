//! Adds the playground to a site. Its files are in a directory beside the WebAssembly, where `.ci/playground` writes them.

use super::site::{File, Item, Site};
use super::wasm::why_not_in_browser;
use crate::results::markdown::playground::{Files, PAGE};
use anyhow::{Context, Result, bail, ensure};
use netsplit_scenario::Models;
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::file::{Scenario, read_text};
use netsplit_scenario::internal::following::with_following_times;
use netsplit_scenario::internal::runner::Runner;
use std::fs;
use std::path::{Path, PathBuf};

const DIRECTORY: &str = "playground";

const HOW_TO_BUILD: &str = "\
Wheels and archives contain it. To build it, run `.ci/playground DIR` in the source of this version,
and add `--wasm DIR/netsplit.wasm`";

pub(super) fn add(site: &mut Site, wasm: &Path) -> Result<()> {
    let installation = wasm.parent().unwrap_or(Path::new(""));
    let page = installation.join(PAGE);
    ensure!(page.is_file(), "--playground: {} is missing\n{HOW_TO_BUILD}", page.display());

    let mut unread = vec![DIRECTORY.to_string()];
    while let Some(path) = unread.pop() {
        let source = installation.join(&path);
        if source.is_file() {
            let earlier = site.items.insert(path.clone(), Item::File(File::Copy(source)));
            ensure!(earlier.is_none(), "the playground needs the path {path}; rename your file");
            continue;
        }
        for entry in fs::read_dir(&source).with_context(|| source.display().to_string())? {
            unread.push(format!("{path}/{}", entry?.file_name().display()));
        }
    }
    Ok(())
}

/// Like [`inputs`], for a scenario whose text is in the lesson.
pub(super) fn inputs_of_text(
    models: &Models,
    directory: &Path,
    name: &str,
    text: &str,
    settings: &[String],
) -> Result<Files> {
    let file = directory.join(name);
    let read = |settings: &[Setting]| {
        let text = Scenario::text_with(name, text.to_string(), settings)?;
        Scenario::of_text(&file, name.to_string(), text)
    };
    let scenario = with_following_times(models, &Setting::all(settings), &read)?;
    inputs(&Runner::new(models, scenario)?, &file, directory)
}

/// Returns the user's files that a run of a scenario or failure `file` needs, relative to the canonical `directory` of its lesson.
/// Fails if a browser cannot run it.
pub(super) fn inputs(runner: &Runner, file: &Path, directory: &Path) -> Result<Files> {
    if let Some(why) = why_not_in_browser(runner) {
        bail!(why);
    }

    let paths = runner.scenario.inputs.iter().map(PathBuf::as_path).chain([file]);
    let mut files = Files::new();
    // Built-in scenarios and tables are no files.
    for path in paths.filter(|path| path.is_file()) {
        let real = path.canonicalize()?;
        let Ok(name) = real.strip_prefix(directory) else {
            bail!(
                "a link holds only files in or below the directory of this page, unlike {}",
                path.display()
            );
        };
        files.insert(name.to_string_lossy().replace('\\', "/"), read_text(path, "the file")?);
    }
    Ok(files)
}
