//! A test: a scenario with points, and the result of a program in it.

use crate::maelstrom::NO_FLOOD;
use crate::privacy::with_arguments;
use anyhow::{Result, bail};
use netsplit::check::When;
use netsplit::internal::driver::{Driver, Event, Job};
use netsplit::internal::experiment::{Stop, Trial};
use netsplit::internal::tally::Extent;
use netsplit::simulation::time::Time;
use netsplit_scenario::Models;
use netsplit_scenario::internal::executables::Ending;
use netsplit_scenario::internal::file::grade::GradeEntry;
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::file::{Scenario, read_text};
use netsplit_scenario::internal::runner::{Finished, Observe, Runner, reason};
use netsplit_scenario::internal::trust::Boundary;
use serde_json::{Value, json};
use std::fmt;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

pub struct Test {
    pub grade: GradeEntry,
    pub runner: Runner,
    /// The failure with the smallest seed.
    failure: Mutex<Option<FailedCheck>>,
    /// About how many times as long a run takes as with a program in Python.
    pub slowness: u64,
}

/// A check that a program violates.
#[derive(Clone)]
pub struct FailedCheck {
    pub seed: u64,
    pub check: String,
    pub(crate) how: String,
    /// When a state has violated the check, unless `how` says that.
    time: Option<Time>,
    /// How a program has ended in the run.
    ending: Option<Ending>,
}

impl FailedCheck {
    fn of(seed: u64, finished: &Finished) -> Option<FailedCheck> {
        // Other violations can be consequences of a basic one.
        let mut violated = finished.checks.iter().filter(|check| !check.holds());
        let basic = violated.clone().find(|check| BASIC.contains(&check.name.as_str()));
        let check = basic.or(finished.violated()).or(violated.next())?;
        let breach = check.breach.as_ref()?;

        let has_own_reason = check.must_hold(When::Always) && !breach.reason.is_empty();
        let (how, time) =
            if has_own_reason { (breach.reason.clone(), Some(breach.at)) } else { (reason(check), None) };
        Some(FailedCheck { seed, check: check.name.clone(), how, time, ending: finished.ending })
    }

    /// Says how and when the check is violated.
    pub(crate) fn describe(&self) -> String {
        match self.time {
            Some(time) => format!("{}, at {}", self.how, time.brief()),
            None => self.how.clone(),
        }
    }

    /// Returns whether the program does not work as a node at all, as opposed to giving a wrong answer.
    pub fn is_basic(&self) -> bool {
        BASIC.contains(&self.check.as_str())
    }

    pub fn has_ended(&self) -> bool {
        self.check == NO_END
    }
}

impl fmt::Display for FailedCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` is violated: {}", self.check, self.describe())
    }
}

const NO_END: &str = "no node ends";

/// The checks of the program itself, which all workloads have.
const BASIC: [&str; 5] = [
    NO_END,
    "nodes print messages only",
    NO_FLOOD,
    "answers are as documented",
    "nodes answer the first message",
];

/// Reads the tests for the program that `command` starts.
pub fn read(models: &Models, files: &[PathBuf], command: &[String]) -> Result<Vec<Test>> {
    files.iter().map(|file| Test::read(models, file, command, None)).collect()
}

/// Like [`read`], for a program that somebody else has written.
pub fn read_within(
    models: &Models,
    files: &[PathBuf],
    command: &[String],
    boundary: &Boundary,
) -> Result<Vec<Test>> {
    let boundary = with_arguments(boundary, &command[1..])?;
    files.iter().map(|file| Test::read(models, file, command, Some(&boundary))).collect()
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
    let run = |index: usize, trial: &Trial<'_>| tests[index].run(trial);
    let mut keep = |index: usize, event: Event<Finished>| {
        // The first failing seed of a test is its last.
        if let Event::Ran { seed, run } = event {
            let failure = FailedCheck::of(seed, &run);
            *tests[index].failure.lock().unwrap_or_else(PoisonError::into_inner) = failure;
            let skipped = if run.all_hold() { 0 } else { tests[index].seeds().end - seed - 1 };
            (0..=skipped).for_each(|_| tick());
        }
    };

    let jobs: Vec<_> = tests.iter().map(|test| Job::new(&test.runner.experiment, test.seeds())).collect();
    Driver::new(threads, &|| !goes_on()).run(&jobs, &run, &mut keep)?;
    tests.iter().take_while(|_| goes_on()).try_for_each(Test::confirm)
}

impl Test {
    fn read(models: &Models, file: &Path, command: &[String], boundary: Option<&Boundary>) -> Result<Test> {
        let shown = file.display().to_string();
        let name = file.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let text = read_text(file, "the test")?;
        let no_matrix = |_: &str| bail!("a test has no topology section");

        let slowness = if command.first().is_some_and(|program| program == "java") { 5 } else { 1 };
        let command = Setting::new("the program", &format!("parameters.command={}", json!(command)));
        let mut scenario = Scenario::parse(shown.clone(), name, text, &[command], no_matrix)?;
        scenario.boundary = boundary.cloned();

        let Some(grade) = scenario.content.grade.clone() else {
            bail!("{shown}: expected a section [grade] with the points of the test");
        };
        if grade.runs == 0 {
            return Err(scenario.setting_error(&["grade", "runs"], "expected at least one run"));
        }
        Ok(Test { grade, runner: Runner::new(models, scenario)?, failure: Mutex::new(None), slowness })
    }

    /// Runs a seed up to its first violation. Fails if a checker cannot tell whether the program is right.
    fn run(&self, trial: &Trial<'_>) -> Result<Finished> {
        let finished = self.runner.run(&Trial { stop: Stop::AtFirst, ..*trial }, &Observe::METRICS)?;
        match self.runner.verdicts(&finished.tally, Extent::Sample).gaps.first() {
            Some(gap) if finished.all_hold() => bail!("{}: {gap}; lower the rate of the test", self.title()),
            _ => Ok(finished),
        }
    }

    /// Returns an error if the program is not to blame for its failure.
    fn confirm(&self) -> Result<()> {
        let Some(failure) = self.failure() else { return Ok(()) };
        if self.ending() != Some(Ending::Killed) {
            return Ok(());
        }

        // A program that kills itself does so again.
        let trial = Trial { stop: Stop::AtFirst, ..Trial::of(failure.seed) };
        let again = self.runner.run(&trial, &Observe::METRICS)?;
        if again.violation_of(&failure.check).is_none() {
            bail!("{}: a node was killed from outside, perhaps for lack of memory", self.title());
        }
        Ok(())
    }

    pub fn title(&self) -> &str {
        self.runner.scenario.title()
    }

    fn seeds(&self) -> Range<u64> {
        let first = self.runner.scenario.content.seed;
        first..first.saturating_add(u64::from(self.grade.runs))
    }

    pub fn failure(&self) -> Option<FailedCheck> {
        self.failure.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Returns how a program has ended, if that is the failure.
    pub fn ending(&self) -> Option<Ending> {
        self.failure().filter(FailedCheck::has_ended)?.ending
    }

    pub fn points(&self) -> u32 {
        if self.failure().is_some() { 0 } else { self.grade.points }
    }

    /// A hidden test reveals only its title and points.
    pub fn json(&self, is_hidden: bool) -> Value {
        let mut test = json!({ "title": self.title(), "points": self.points(), "of": self.grade.points });
        if !is_hidden && let Some(failure) = self.failure() {
            test["failure"] = json!({ "seed": failure.seed, "rule": failure.to_string() });
        }
        test
    }
}
