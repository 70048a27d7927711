//! Runs the starter code as a control, before a program is blamed for failing to compile or to start.

use crate::copy::Temporary;
use crate::solution;
use crate::test::{self, FailedCheck, Test};
use anyhow::{Context, Result, bail};
use netsplit_scenario::Models;
use netsplit_scenario::internal::trust::Boundary;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

pub struct Control<'a> {
    pub models: &'a Models,
    /// The tests.
    pub files: &'a [PathBuf],
    /// The directory of the program that has failed.
    pub program: &'a Path,
    /// How long its compiler could take.
    pub timeout: Duration,
}

impl Control<'_> {
    /// Checks the starter code if the program has ended in each test, as it does with a broken interpreter.
    pub fn check_if_all_ended(&self, tests: &[Test]) -> Result<()> {
        let has_ended = |test: &Test| test.failure().is_some_and(|failure| failure.has_ended());
        if tests.iter().all(has_ended) { self.check() } else { Ok(()) }
    }

    /// Checks that the starter code in the language of the program compiles, and survives the first test.
    pub(crate) fn check(&self) -> Result<()> {
        check_readable(self.program)?;
        let Some(language) = solution::language(self.program) else { return Ok(()) };
        let directory = Temporary::new()?;
        let boundary = Boundary { own: Some(directory.0.clone()), ..Boundary::default() };

        let check = || {
            fs::write(directory.0.join(language.file()), language.node())?;
            // On a machine that needs longer, a timeout says nothing about a program.
            let command = solution::prepare_within(&directory.0, &boundary, self.timeout / 2)?;
            let tests = test::read_within(self.models, &self.files[..1], &command, &boundary)?;
            test::run(&tests, 1, &|| {}, &|| true)?;
            tests[0]
                .failure()
                .filter(FailedCheck::has_ended)
                .map_or(Ok(()), |failure| bail!(failure.describe()))
        };
        check().with_context(|| {
            format!("the starter code, which needs {}, fails on this machine, too", language.needs())
        })
    }
}

/// Checks that the grader is permitted to read a file, or all files in a directory.
fn check_readable(path: &Path) -> Result<()> {
    let opened = match path.symlink_metadata() {
        Ok(metadata) if metadata.is_file() || metadata.is_dir() => fs::File::open(path).map(drop),
        Ok(_) => return Ok(()),
        Err(error) => Err(error),
    };
    if let Err(error) = opened
        && error.kind() == io::ErrorKind::PermissionDenied
    {
        bail!("{}: {error}", path.display());
    }
    fs::read_dir(path).into_iter().flatten().flatten().try_for_each(|entry| check_readable(&entry.path()))
}
