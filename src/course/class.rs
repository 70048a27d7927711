//! Grades a class: a directory with a directory for each student.

use crate::compiler::{self, CannotStart, Failed};
use crate::control::Control;
use crate::copy::Place;
use crate::privacy::Privacy;
use crate::test::{self, FailedCheck, Test};
use crate::{solution, submission};
use anyhow::{Context, Result, bail};
use netsplit::internal::seeds::in_parallel;
use netsplit::internal::viewer::cut;
use netsplit_scenario::Models;
use netsplit_scenario::internal::runner::or_aborted;
use netsplit_scenario::internal::trust::Refusal;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// The max number of characters of a reason that a run gives.
const MAX_REASON: usize = 160;

/// The tests and the arguments that all submissions share.
pub struct Class<'a> {
    pub models: &'a Models,
    /// The tests.
    pub files: Vec<PathBuf>,
    /// The arguments of each program.
    pub arguments: &'a [String],
    /// Called after each run.
    pub tick: &'a (dyn Fn() + Sync),
    pub goes_on: &'a (dyn Fn() -> bool + Sync),
}

/// The result of a submission.
pub struct Row {
    pub name: String,
    /// For each test.
    pub points: Vec<u32>,
    /// For each test.
    pub failures: Vec<Option<FailedCheck>>,
    /// Why there is no program to test.
    pub error: Option<String>,
}

impl Class<'_> {
    /// Returns the tests with their titles and points, for no program.
    pub fn tests(&self) -> Result<Vec<Test>> {
        test::read(self.models, &self.files, &["/bin/sh".to_string()])
    }

    /// Grades each submission. After a problem of this machine or of a test, it has an error and no grade.
    pub fn grade_each(&self, submissions: &[PathBuf], privacy: &Privacy, threads: usize) -> Vec<Result<Row>> {
        let rows: Vec<OnceLock<Result<Row>>> = submissions.iter().map(|_| OnceLock::new()).collect();
        in_parallel(rows.len() as u64, threads, &|_| (self.goes_on)(), &|index| {
            let (submission, row) = (&submissions[index as usize], &rows[index as usize]);
            let graded = or_aborted(|| self.row(submission, privacy, (threads / rows.len()).max(1)));
            row.get_or_init(|| graded.with_context(|| format!("{} is not graded", name(submission))));
        });
        rows.into_iter().filter_map(OnceLock::into_inner).collect()
    }

    fn row(&self, submission: &Path, privacy: &Privacy, threads: usize) -> Result<Row> {
        let (real, count) = (submission.canonicalize()?, self.files.len());
        let refused = |error: anyhow::Error, root: &Path| {
            // Further lines are the compiler's. Paths differ between machines.
            let (first, name) = (format!("{error:#}"), name(submission));
            let error = first.lines().next().unwrap_or_default().replace(&root.display().to_string(), &name);
            Ok(Row { name, points: vec![0; count], failures: vec![None; count], error: Some(error) })
        };

        let found =
            privacy.boundary(submission).and_then(|boundary| Ok((submission::program(&real)?, boundary)));
        let (program, boundary) = match found {
            Ok(found) => found,
            Err(error) => return refused(error, &real),
        };
        solution::check_tools(&program)?;
        let place = Place::of(&program, boundary)?;
        let timeout = compiler::timeout()?;
        let control = Control { models: self.models, files: &self.files, program: &program, timeout };
        let root = place.boundary.own.as_ref().unwrap_or(&real);

        let command = match solution::prepare_within(&place.directory, &place.boundary, timeout) {
            Ok(command) => [&command, self.arguments].concat(),
            Err(error) if error.is::<CannotStart>() || error.is::<io::Error>() => return Err(error),
            Err(error) => {
                if let Some(failed) = error.downcast_ref::<Failed>() {
                    if let Some(line) = failed.problem_of_machine() {
                        bail!("the compiler fails on this machine: {}", line.trim());
                    }
                    control.check()?;
                }
                return refused(error, root);
            }
        };
        let tests = match test::read_within(self.models, &self.files, &command, &place.boundary) {
            Err(error) if matches!(error.downcast_ref(), Some(Refusal::Outside(_))) => {
                return refused(error, root);
            }
            tests => tests?,
        };

        test::run(&tests, threads, self.tick, self.goes_on)?;
        control.check_if_all_ended(&tests)?;
        Ok(Row::of(submission, &tests))
    }
}

/// Returns the name of a submission, also of one such as `.`.
fn name(submission: &Path) -> String {
    let real = submission.canonicalize().ok().filter(|_| submission.file_name().is_none());
    submission::name(real.as_deref().unwrap_or(submission))
}

impl Row {
    /// Returns the result of tests that have run.
    pub fn of(submission: &Path, tests: &[Test]) -> Row {
        let (points, failures) = tests.iter().map(|test| (test.points(), test.failure())).unzip();
        Row { name: name(submission), points, failures, error: None }
    }

    pub fn sum(&self) -> u32 {
        self.points.iter().sum()
    }

    /// Returns why the program could not be tested, or else why it has no points.
    pub fn reason(&self) -> Option<String> {
        let mut failures = self.failures.iter().flatten();
        let basic = failures.clone().find(|failure| failure.is_basic());
        // The time of the run at which a program fails says nothing about it.
        let basic = basic.map(|failure| failure.how.clone());
        let text = basic.or(failures.next().filter(|_| self.sum() == 0).map(FailedCheck::describe));
        self.error.clone().or(text.map(|text| cut(&text, MAX_REASON)))
    }
}
