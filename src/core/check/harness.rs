//! The name and the output directory of the current test.

use std::path::{Path, PathBuf};
use std::{env, thread};

/// Returns the name of the current test.
pub(super) fn test() -> Option<String> {
    thread::current().name().filter(|name| *name != "main").map(str::to_string)
}

/// Returns the name of this program.
pub(super) fn program() -> Option<String> {
    Some(env::current_exe().ok()?.file_stem()?.to_string_lossy().into_owned())
}

/// Returns the directory `target` if Cargo has built this program as a test.
fn target() -> Option<PathBuf> {
    target_of(&env::current_exe().ok()?).map(PathBuf::from)
}

/// Cargo puts tests into `target/debug/deps`, and since 1.100 into `target/debug/build/PACKAGE/HASH/out`.
fn target_of(program: &Path) -> Option<&Path> {
    let folder = program.parent()?;
    let is_in_build = || folder.ancestors().nth(3).is_some_and(|build| build.ends_with("build"));
    let depth = match folder.file_name()?.to_str()? {
        "deps" => 2,
        "out" if is_in_build() => 5,
        _ => return None,
    };
    folder.ancestors().nth(depth)
}

/// Returns whether this program is a test.
pub(super) fn is_test() -> bool {
    test().is_some() || target().is_some()
}

/// Returns the directory for pages and cases: `target/netsplit`, or a temporary directory of the user if Cargo has not built the test.
pub(super) fn directory() -> PathBuf {
    let user = || env::var("USER").or(env::var("USERNAME")).unwrap_or_default();
    let temporary = || env::temp_dir().join(format!("netsplit-{}", user()));
    target().map_or_else(temporary, |target| target.join("netsplit"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_of_tests_are_in_the_target_folder_of_old_and_new_versions_of_cargo() {
        for (program, target) in [
            ("/home/a/target/debug/deps/store-1f", Some("/home/a/target")),
            ("/home/a/target/debug/build/store/1f/out/store-1f", Some("/home/a/target")),
            ("/home/a/target/debug/store", None),
            ("/home/out/store", None),
        ] {
            assert_eq!(target_of(Path::new(program)), target.map(Path::new), "{program}");
        }
    }
}
