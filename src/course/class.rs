//! Grades a class: a directory with a directory for each student.

use crate::solution;
use crate::test::{self, Test};
use anyhow::{Context, Result};
use netsplit::check::seeds::in_parallel;
use netsplit_scenario::models::Models;
use netsplit_scenario::runner::or_aborted;
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// Returns the submissions in `directory`, sorted by name, or none if it is not a class. The directory `tests` may be among them.
pub fn submissions(directory: &Path, tests: Option<&Path>) -> Result<Vec<PathBuf>> {
    if solution::has_program(directory) {
        return Ok(Vec::new());
    }
    let tests = tests.and_then(|tests| tests.canonicalize().ok());
    let mut found = Vec::new();
    for entry in fs::read_dir(directory).with_context(|| directory.display().to_string())? {
        let path = entry?.path();
        let is_tests = path.canonicalize().ok() == tests && !solution::has_program(&path);
        if path.is_dir() && !name(&path).starts_with('.') && !is_tests {
            found.push(path);
        }
    }
    found.sort();
    Ok(if found.iter().any(|path| solution::has_program(path)) { found } else { Vec::new() })
}

fn name(submission: &Path) -> String {
    submission.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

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
    /// Why there is no program to test.
    pub error: Option<String>,
}

impl Class<'_> {
    /// Returns the tests with their titles and points, for no program.
    pub fn tests(&self) -> Result<Vec<Test>> {
        test::read(self.models, &self.files, &["/bin/sh".to_string()])
    }

    /// Grades the submissions. A problem of this machine or of a test is an error, and costs nobody points.
    pub fn grade(&self, submissions: &[PathBuf], threads: usize) -> Result<Vec<Row>> {
        submissions.iter().try_for_each(|submission| solution::check_tools(submission))?;
        let rows: Vec<OnceLock<Result<Row>>> = submissions.iter().map(|_| OnceLock::new()).collect();
        in_parallel(rows.len() as u64, threads, &|_| (self.goes_on)(), &|index| {
            let (submission, row) = (&submissions[index as usize], &rows[index as usize]);
            row.get_or_init(|| self.row(submission, (threads / rows.len()).max(1)));
        });
        rows.into_iter().filter_map(OnceLock::into_inner).collect()
    }

    fn row(&self, submission: &Path, threads: usize) -> Result<Row> {
        let mut row = Row { name: name(submission), points: vec![0; self.files.len()], error: None };
        match solution::prepare(submission) {
            Ok(command) => {
                let tests = test::read(self.models, &self.files, &[&command, self.arguments].concat())?;
                or_aborted(|| test::run(&tests, threads, self.tick, self.goes_on))
                    .with_context(|| submission.display().to_string())?;
                row.points = tests.iter().map(Test::points).collect();
            }
            Err(error) => {
                // Further lines are the compiler's, and can quote any file. Paths differ between machines.
                let first = format!("{error:#}").lines().next().unwrap_or_default().to_string();
                let real = submission.canonicalize()?.display().to_string();
                row.error = Some(
                    first.replace(&real, &row.name).replace(&submission.display().to_string(), &row.name),
                );
            }
        }
        Ok(row)
    }
}

impl Row {
    pub fn sum(&self) -> u32 {
        self.points.iter().sum()
    }

    pub fn json(&self, tests: &[Test], max: u32) -> Value {
        let test = |(test, points): (&Test, &u32)| json!({ "title": test.title(), "points": points, "of": test.grade.points });
        let tests: Vec<Value> = tests.iter().zip(&self.points).map(test).collect();
        let mut row = json!({ "name": self.name, "points": self.sum(), "of": max, "tests": tests });
        if let Some(error) = &self.error {
            row["error"] = json!(error);
        }
        row
    }
}
