//! A test: a scenario with points, and what a program makes of it.

use anyhow::{Result, bail};
use netsplit_scenario::file::grade::GradeEntry;
use netsplit_scenario::file::overrides::Setting;
use netsplit_scenario::file::{Scenario, read_text};
use netsplit_scenario::models::Models;
use netsplit_scenario::runner::{Finished, Runner, reason};
use netsplit_scenario::seeds::SeedLoop;
use serde_json::{Value, json};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

pub struct Test {
    pub grade: GradeEntry,
    pub runner: Runner,
    /// The failure with the smallest seed.
    failure: Mutex<Option<(u64, Finished)>>,
}

/// Reads the tests for the program that `command` starts.
pub fn read(models: &Models, files: &[PathBuf], command: &[String]) -> Result<Vec<Test>> {
    files.iter().map(|file| Test::read(models, file, command)).collect()
}

/// Returns the number of runs of all tests.
pub fn runs(tests: &[Test]) -> u64 {
    tests.iter().map(|test| u64::from(test.grade.runs)).sum()
}

/// Runs all tests while `goes_on`, and calls `tick` after each run. Their failures do not depend on the number of threads.
pub fn run(
    tests: &[Test],
    threads: usize,
    tick: &(dyn Fn() + Sync),
    goes_on: &(dyn Fn() -> bool + Sync),
) -> Result<()> {
    let keep = |index: usize, seed: u64, finished: Finished| {
        let mut failure = tests[index].failure.lock().unwrap_or_else(PoisonError::into_inner);
        if !finished.all_hold() && failure.as_ref().is_none_or(|(other, _)| seed < *other) {
            *failure = Some((seed, finished));
        }
    };
    let runners = tests.iter().map(|test| (&test.runner, test.seeds())).collect();
    SeedLoop { each: Some(&keep), tick, ..SeedLoop::new(runners, threads, goes_on) }.run().map(drop)
}

impl Test {
    fn read(models: &Models, file: &Path, command: &[String]) -> Result<Test> {
        let shown = file.display().to_string();
        let name = file.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let text = read_text(file, "the test")?;
        let no_matrix = |_: &str| bail!("a test has no topology section");
        let command = Setting::new("the program", &format!("parameters.command={}", json!(command)));
        let scenario = Scenario::parse(shown.clone(), name, text, &[command], no_matrix)?;
        let Some(grade) = scenario.content.grade.clone() else {
            bail!("{shown}: expected a section [grade] with the points of the test");
        };
        if grade.runs == 0 {
            return Err(scenario.setting_error(&["grade", "runs"], "expected at least one run"));
        }
        Ok(Test { grade, runner: Runner::new(models, scenario)?, failure: Mutex::new(None) })
    }

    pub fn title(&self) -> &str {
        self.runner.scenario.title()
    }

    fn seeds(&self) -> Range<u64> {
        let first = self.runner.scenario.content.seed;
        first..first.saturating_add(u64::from(self.grade.runs))
    }

    pub fn fails(&self) -> bool {
        self.failure.lock().unwrap_or_else(PoisonError::into_inner).is_some()
    }

    pub fn points(&self) -> u32 {
        if self.fails() { 0 } else { self.grade.points }
    }

    /// Returns the seed of the failure and the broken rule.
    pub fn broken(&self) -> Option<(u64, String)> {
        let failure = self.failure.lock().unwrap_or_else(PoisonError::into_inner);
        let (seed, finished) = failure.as_ref()?;
        let check = finished.violated().or(finished.checks.iter().find(|check| !check.holds()))?;
        Some((*seed, format!("`{}` is violated: {}", check.name, reason(check))))
    }

    /// A hidden test reveals only its title and points.
    pub fn json(&self, is_hidden: bool) -> Value {
        let mut test = json!({ "title": self.title(), "points": self.points(), "of": self.grade.points });
        if let Some((seed, rule)) = self.broken().filter(|_| !is_hidden) {
            test["failure"] = json!({ "seed": seed, "rule": rule });
        }
        test
    }
}
