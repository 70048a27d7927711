//! Where a sweep is: its source file, and its place in its test.

use crate::testing::harness::{self, Target, Test};
use std::panic::Location;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering::Relaxed;
use std::{env, fs};

const REGRESSIONS: &str = "regressions";

/// The place of a sweep that is under way.
pub(crate) struct Place {
    /// The file that calls it. It may not exist where the test runs.
    pub(super) source: PathBuf,
    pub(super) line: u32,
    /// Its place among the sweeps of its test, counted from one.
    pub(super) number: u64,
}

impl Place {
    pub(super) fn of(caller: &Location<'_>) -> Place {
        Place { source: find_source(Path::new(caller.file())), line: caller.line(), number: current_sweep() }
    }

    /// Returns the text of its file, or none if that cannot be read.
    pub(super) fn read_source(&self) -> String {
        fs::read_to_string(&self.source).unwrap_or_default()
    }

    /// Returns the directory of kept failures, or why it is unknown.
    pub(super) fn regressions(&self) -> Result<PathBuf, String> {
        let directory = self.source.with_file_name(REGRESSIONS);
        if self.source.exists() || directory.exists() {
            return Ok(directory);
        }
        Err(format!(
            "{} cannot be found; start the test in the directory of its package, or beside a directory `{REGRESSIONS}`, which may be empty",
            self.source.display()
        ))
    }

    /// Returns `false` for a missing source outside the workspace, as if the standard library calls the sweep. It keeps no failures.
    pub(super) fn may_have_regressions(&self) -> bool {
        !self.source.has_root() || self.source.exists()
    }

    /// Returns the name of the test's target, if the source is a module, which several targets may share.
    pub(super) fn target(&self) -> Option<&'static str> {
        let target = Target::current()?;
        if target.kind == "lib" || self.source.file_stem()? == target.name.as_str() {
            return None;
        }
        Some(&target.name)
    }

    /// Returns whether the rest of a line `sweep 1 in outbox.rs` means this sweep, or `None` if it is malformed. Tests in
    /// two files can have the same name. A file that is gone is taken to be renamed.
    pub(super) fn is(&self, text: &str) -> Option<bool> {
        let (number, file) = text.split_once(" in ")?;
        let source = self.source.with_file_name(file.trim());
        Some(number.trim().parse::<u64>().ok()? == self.number && (source == self.source || !source.exists()))
    }

    /// Returns the start of the names of its files in `target/netsplit`, which all tests of a workspace share.
    pub(super) fn file_stem(&self) -> String {
        match harness::test() {
            Some(test) => format!("{}-{}", harness::program(), as_file_name(&test)),
            None if harness::is_test() => format!("{}-line-{}", harness::program(), self.line),
            None => harness::program(),
        }
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        Test::current().finished_sweeps.fetch_add(1, Relaxed);
    }
}

/// Returns the number of the sweep that the test builds or runs.
pub(super) fn current_sweep() -> u64 {
    Test::current().finished_sweeps.load(Relaxed) + 1
}

/// The name of a thread may have any character.
pub(super) fn as_file_name(test: &str) -> String {
    test.replace("::", "-").replace(|letter: char| !letter.is_alphanumeric() && letter != '_', "-")
}

/// Returns the directory of kept failures beside a source file. It may not exist.
pub(super) fn regressions_beside(source: &Path) -> PathBuf {
    find_source(source).with_file_name(REGRESSIONS)
}

/// Finds a path that is relative to the workspace.
fn find_source(path: &Path) -> PathBuf {
    // Tests run in the directory of their package.
    let mut rest = path.components();
    while !rest.as_path().exists() && rest.clone().nth(1).is_some() {
        rest.next();
    }
    // Failures can also be kept in the current directory, if the source is not there.
    if rest.as_path().exists() || Path::new(REGRESSIONS).is_dir() {
        return rest.as_path().to_path_buf();
    }

    // The test has changed its directory, or was started by hand.
    let in_workspace = [env::var_os("CARGO_MANIFEST_DIR").map(PathBuf::from), env::current_exe().ok()];
    let bases = in_workspace.iter().flatten().flat_map(|path| path.ancestors());
    bases.map(|base| base.join(path)).find(|source| source.exists()).unwrap_or(path.into())
}
