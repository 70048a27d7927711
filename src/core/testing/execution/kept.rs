//! The files of [kept failures](crate::replay::regressions): in a directory `regressions` next to a test, and run before its seeds.
//!
//! The failure files of the command have another format: they contain the scenario, which a Rust test has only as code.
//!
//! A file names its test, and the sweep in that test. If it does not fit that sweep, the test fails. Other sweeps of the test run
//! the recorded case if it fits them. A [bare](is_bare) file names no sweep, so it must fit any one.

use super::place::{Place, as_file_name, regressions_beside};
use super::replay::{Reported, is_generated};
use crate::base::caught::caught;
use crate::base::sorted::Set;
use crate::replay::finding::{Finding, headline_with};
use crate::replay::regressions::{Again, Kept, Misfit, field, lines, one_line};
use crate::replay::report::{Document, terminal};
use crate::run::experiment::Experiment;
use crate::run::variables::{CASE, KEEP, is_set};
use crate::simulation::Engine;
use crate::stored::kept::{convert, has_later_sweep, is_bare};
use crate::sweep::tally::Extent;
use crate::testing::Sweep;
use crate::testing::harness::{self, Test};
use std::fs;
use std::io::ErrorKind;
use std::panic::Location;
use std::path::{Path, PathBuf};
use std::sync::PoisonError;

pub(super) const UNNAMED: &str = "the sweep runs in a thread without the name of its test; give it that name with `std::thread::Builder::name`";

/// The number of a line of a file, and what is wrong with it.
type Flaw = (usize, String);

/// Returns how the names of the files of a test begin.
pub(super) fn prefix(test: &str) -> String {
    format!("{}-seed-", as_file_name(test))
}

/// Returns the number of the first line that has the name of a misfit, and the problem.
fn locate(text: &str, Misfit { name, problem }: Misfit) -> Flaw {
    let found =
        name.and_then(|name| lines(text).find(|(_, word, rest)| format!("{word} {rest}").contains(&name)));
    (found.map_or(1, |(line, ..)| line), problem)
}

pub(super) fn set_up(experiment: &Experiment<'_>, seed: u64) -> Result<Engine, String> {
    caught(|| (experiment.scenario)(seed)).map_err(|panic| format!("the scenario panicked: {panic}"))
}

/// Returns the files of all kept failures in a directory.
fn list(directory: &Path) -> Result<Set<PathBuf>, String> {
    let entries = match fs::read_dir(directory) {
        Ok(entries) => entries,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Set::new()),
        Err(error) => return Err(format!("{}: {error}", directory.display())),
    };
    let paths = entries.flatten().map(|entry| entry.path());
    Ok(paths.filter(|path| path.extension().is_some_and(|extension| extension == "case")).collect())
}

/// Returns the oldest engine among the kept failures of the calling test. Its sweep reports unreadable files.
#[track_caller]
pub fn oldest_kept_engine() -> Option<u32> {
    let directory = regressions_beside(Path::new(Location::caller().file()));
    let test = harness::label()?;
    let engine_of = |path: &PathBuf| {
        let text = fs::read_to_string(path).ok()?;
        if !is_of_test(path, &text, &test) {
            return None;
        }
        field(&text, "engine")?.parse().ok()
    };
    list(&directory).ok()?.iter().filter_map(engine_of).min()
}

/// A file that names no test belongs to all, unless it is no case at all.
fn is_of_test(path: &Path, text: &str, test: &str) -> bool {
    let is_named = path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(&prefix(test)));
    field(text, "test").map_or(is_named || field(text, "seed").is_some(), |other| other == test)
}

/// Returns whether a file names this sweep, if it names one.
#[track_caller]
fn is_of_sweep(file: &str, text: &str, place: &Place) -> Option<bool> {
    let (line, _, rest) = lines(text).find(|(_, word, _)| *word == "sweep")?;
    let Some(is_here) = place.is(rest) else {
        panic!("netsplit: {file}:{line}: expected a line such as `sweep 1 in outbox.rs`");
    };
    Some(is_here && field(text, "target").zip(place.target()).is_none_or(|(named, own)| named == own))
}

/// Returns why no test may run a file that names the source of this sweep, but not its test.
fn why_orphaned(text: &str, place: &Place) -> Option<String> {
    if !place.is(field(text, "sweep")?)? {
        return None;
    }
    let named = field(text, "test")?;
    let source = place.read_source();
    // Macros put the tests that they generate into a module with the name of the function.
    let is_in_source = |test: &str| test.split("::").any(|name| source.contains(&format!("fn {name}(")));

    // A shared module has none of the tests that call it, and neither has a spawned thread the name of one.
    let label = harness::label();
    if !label.as_deref().is_some_and(is_in_source) {
        let is_spawned = label.is_none() || harness::test() != label;
        return is_spawned.then(|| format!("it is of the test `{named}`, and {UNNAMED}"));
    }

    let mut words = source.split(|it: char| !it.is_alphanumeric() && it != '_');
    if is_in_source(named) || words.any(|word| named.rsplit("::").next() == Some(word)) {
        return None;
    }
    Some(format!(
        "{} has no test `{named}`; if that was renamed, change the line `test`, or else delete the file",
        place.source.display()
    ))
}

impl Sweep<'_> {
    /// Runs the kept failures of the current test, sorted by file name.
    ///
    /// # Panics
    /// Panics if one of them fails, in the same way or in another, or cannot be run.
    #[track_caller]
    pub(crate) fn run_regressions(&self, place: &Place) {
        let paths = match place.regressions().and_then(|directory| list(&directory)) {
            Ok(paths) => paths,
            Err(why) if harness::is_test() && place.may_have_regressions() => {
                panic!("netsplit: cannot look for kept failures: {why}")
            }
            Err(_) => return,
        };

        let current = Test::current();
        let passed = || current.passed_files.lock().unwrap_or_else(PoisonError::into_inner);
        let test = harness::label();
        for path in paths.iter() {
            let file = path.display().to_string();
            let read = fs::read_to_string(path);
            let text = read.as_deref().unwrap_or_default();
            if !test.as_ref().is_some_and(|test| is_of_test(path, text, test)) {
                if let Some(why) = why_orphaned(text, place) {
                    panic!("netsplit: {file} does not run: {why}");
                }
                continue;
            }
            if let Err(error) = &read {
                panic!("netsplit: {file}: cannot be read: {error}");
            }
            let is_own = is_of_sweep(&file, text, place);
            match self.run_file(path, text, place, is_own) {
                Ok(None) => _ = passed().insert(path.clone()),
                Ok(Some(failure)) => terminal::fail(&failure.after("netsplit: ")),
                Err(_) if is_own == Some(false) => {}
                Err(_) if is_bare(text) && passed().contains(path) => {}
                Err((line, problem))
                    if is_bare(text) && has_later_sweep(&place.read_source(), place.line) =>
                {
                    eprintln!("netsplit: {file}:{line}: {problem}; it is left to a later sweep of the test");
                }
                Err((line, problem)) if is_bare(text) => panic!(
                    "netsplit: {file}:{line}: {problem}\nCorrect this kept failure, or delete it. If it is of a later sweep, add a \
                     line such as `sweep 2 in {}`.",
                    place.source.file_name().unwrap_or_default().display()
                ),
                Err((line, problem)) => {
                    panic!("netsplit: {file}:{line}: {problem}\nCorrect this kept failure, or delete it.")
                }
            }
        }
    }

    pub(super) fn read_kept(&self, text: &str) -> Result<Kept, Flaw> {
        let seed = field(text, "seed").and_then(|seed| seed.parse().ok()).unwrap_or_default();
        let sim = set_up(&self.experiment, seed).map_err(|problem| (1, problem))?;
        let mut kept = Kept::read(text, sim.world()).map_err(|error| (error.line, error.problem))?;
        convert(&mut kept, text);
        Ok(kept)
    }

    /// Returns the recorded case of a kept failure, or why this sweep is not meant.
    #[track_caller]
    pub(super) fn replay_of_kept(&self, file: &str, text: &str, place: &Place) -> Result<Reported, String> {
        if let Some((named, own)) = field(text, "test").zip(harness::label())
            && named != own
        {
            return Err(format!("{CASE} is of the test `{named}`"));
        }
        if is_of_sweep(file, text, place) == Some(false) && !is_generated() {
            let target = field(text, "target").map(|name| format!(" of `{name}`")).unwrap_or_default();
            return Err(format!("{CASE} is of sweep {}{target}", field(text, "sweep").unwrap_or_default()));
        }

        match self.read_kept(text) {
            Ok(kept) => Ok(self.reported(&kept.recorded(), Some(&kept.property), place)),
            Err((line, problem)) => panic!("netsplit: {file}:{line}: {problem}"),
        }
    }

    /// Runs a kept failure. Returns how it fails, if it does, or the line that is wrong. `is_own` says whether it names this
    /// sweep, if it names one.
    #[track_caller]
    fn run_file(
        &self,
        path: &Path,
        text: &str,
        place: &Place,
        is_own: Option<bool>,
    ) -> Result<Option<Document>, Flaw> {
        if let Some(engine) = field(text, "engine").filter(|engine| *engine != crate::ENGINE.to_string()) {
            let (file, now) = (path.display(), crate::ENGINE);
            eprintln!(
                "netsplit: {file}: saved by engine {engine}, but this is engine {now}: runs may differ"
            );
        }
        let mut kept = self.read_kept(text)?;
        if is_bare(text) {
            kept = Kept::new(&self.experiment, &kept.recorded(), &kept.property)
                .map_err(|misfit| locate(text, misfit))?;
        }
        let events = match is_own {
            Some(false) => 0,
            // Under proptest, a test has hundreds of sweeps.
            None if place.number > 1 => self.regression_events.min(1),
            _ => self.regression_events,
        };
        let (again, tally) =
            kept.rerun_with_tally(&self.experiment, events).map_err(|misfit| locate(text, misfit))?;
        if again.is_none()
            && is_own != Some(false)
            && let Some(gap) = self.verdicts(&tally, Extent::Sample).gaps.first()
        {
            return Ok(Some(format!("{} is {}", path.display(), self.describe_gap(gap)).into()));
        }
        if is_bare(text) && is_set(KEEP) {
            let same = again.as_ref().filter(|again| one_line(&again.check.name) == kept.property);
            let case = same.map_or(&kept.case, |again| &again.case);
            self.upgrade(path, place, case, &kept.property, field(text, "how").unwrap_or_default());
        }

        let Some(Again { case, check }) = again else { return Ok(None) };
        let is_same = one_line(&check.name) == kept.property;
        let which = if case == kept.recorded() { "as recorded" } else { "a neighbour of the recorded one" };
        let mut finding = Finding::new(&self.experiment, None, case, check);

        // The file is no regression test for another property, or for another sweep.
        if is_set(KEEP) && (!is_same || is_own == Some(false) && !is_generated()) {
            self.fail(finding, place, None);
        }

        let replay = self.adopt_replay(&mut finding, place);
        let same = if is_same { "again" } else { "in another way" };
        let mut report = headline_with(&finding.failure(), &format!("{} fails {same}: ", path.display()));
        report.append(finding.numbered().details(false));
        report.prose(format!("\n  case    {which}\n{}", finding.describe_case()));
        report.append(finding.how_to_replay(&replay));
        Ok(Some(report))
    }
}
