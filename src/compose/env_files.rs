//! Finds the files from which Compose takes variables. Its output does not name them.

use netsplit_scenario::internal::file::{dotenv, read_text};
use std::path::{Path, PathBuf};

/// Returns `.env`, and all files that the compose files name, also through `include` and `extends`. Some of these have no variables,
/// which does no harm: a value counts only where it occurs. `lookup` returns a variable of the project.
pub(crate) fn env_files(compose: &[PathBuf], lookup: &dyn Fn(&str) -> Option<String>) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut pending = compose.to_vec();
    while let Some(file) = pending.pop() {
        let text = read_text(&file, "the compose file").unwrap_or_default();
        let names = names(&text).filter_map(|name| dotenv::expand(name, lookup)).chain([".env".into()]);

        for name in names {
            // The paths of a merged file are relative to the first one.
            for path in [&file, &compose[0]].map(|file| file.with_file_name(&name)) {
                if !path.is_file() || found.iter().any(|known: &PathBuf| is_same(known, &path)) {
                    continue;
                }
                if path.extension().is_some_and(|it| it == "yaml" || it == "yml") {
                    pending.push(path.clone());
                }
                found.push(path);
            }
        }
    }
    found
}

/// Returns the scalars of a text in YAML, and some other parts of it.
fn names(text: &str) -> impl Iterator<Item = &str> {
    let parts = text.split(['\n', '"', '\'', '[', ']', ',']).flat_map(|part| part.split(": "));
    let parts =
        parts.map(|part| part.split(" #").next().unwrap_or(part).trim().trim_start_matches("- ").trim());
    parts.flat_map(|part| [part, part.trim_end_matches([' ', '}'])])
}

fn is_same(one: &Path, other: &Path) -> bool {
    one.file_name() == other.file_name() && one.canonicalize().ok() == other.canonicalize().ok()
}
