//! The files of [kept failures](crate::check::regressions): in a directory `regressions` next to a test, and run before its seeds.
//!
//! The failure files of the command have another format: they contain the scenario, which a Rust test has only as code.
//!
//! A file names its test, and the sweep in that test. If it does not fit that sweep, the test fails. Other sweeps of the test run
//! the recorded case if it fits them. Files of version 0.1.0 name no sweep, so they are only reported if they do not fit.

use crate::base::caught::caught;
use crate::base::sorted::Set;
use crate::check::Sweep;
use crate::check::experiment::Experiment;
use crate::check::finding::{Finding, headline_with};
use crate::check::harness::test;
use crate::check::regressions::{Again, Kept, Misfit, lines, one_line};
use crate::check::report::{Document, terminal};
use crate::check::shrink::{Case, Failure, Shrunk};
use crate::check::tally::Extent;
use crate::check::variables::{KEEP, is_set};
use crate::faults::fault::NESTS_FROM_ENGINE;
use crate::simulation::Engine;
use std::cell::Cell;
use std::fs;
use std::panic::Location;
use std::path::{Path, PathBuf};

thread_local! {
    /// The number of sweeps that the current test has begun.
    static SWEEPS: Cell<u64> = const { Cell::new(0) };
}

/// Where a sweep is.
pub(crate) struct Place {
    /// The source file, relative to the current directory.
    source: PathBuf,
    /// Its place among the sweeps of its test, counted from one.
    pub(crate) number: u64,
}

impl Place {
    /// Returns the place of a sweep that begins. The caller's path is relative to the workspace, while tests run in the
    /// directory of their package.
    pub(crate) fn of(caller: &Location<'_>) -> Place {
        let mut rest = Path::new(caller.file()).components();
        while !rest.as_path().exists() && rest.clone().nth(1).is_some() {
            rest.next();
        }
        SWEEPS.set(SWEEPS.get() + 1);
        Place { source: rest.as_path().to_path_buf(), number: SWEEPS.get() }
    }

    fn directory(&self) -> PathBuf {
        self.source.with_file_name("regressions")
    }

    /// Returns whether the rest of a line `sweep 1 in outbox.rs` means this sweep, or `None` if it is malformed. Tests in
    /// two files can have the same name. A file that is gone is taken to be renamed.
    fn is(&self, text: &str) -> Option<bool> {
        let (number, file) = text.split_once(" in ")?;
        let source = self.source.with_file_name(file.trim());
        Some(number.trim().parse::<u64>().ok()? == self.number && (source == self.source || !source.exists()))
    }
}

/// Returns the rest of the first line that begins with `word`.
fn field<'t>(text: &'t str, word: &str) -> Option<&'t str> {
    lines(text).find(|(_, first, _)| *first == word).map(|(_, _, rest)| rest)
}

/// Returns whether a text has the format of version 0.1.0.
fn is_old(text: &str) -> bool {
    field(text, "seed").is_some() && ["sweep", "time", "when"].iter().all(|word| field(text, word).is_none())
}

/// Returns how the names of the files of a test begin.
fn prefix(test: &str) -> String {
    format!("{}-seed-", test.replace("::", "-"))
}

/// Returns the number of the first line that has the name of a misfit, and the problem.
fn locate(text: &str, Misfit { name, problem }: Misfit) -> (usize, String) {
    let found =
        name.and_then(|name| lines(text).find(|(_, word, rest)| format!("{word} {rest}").contains(&name)));
    (found.map_or(1, |(line, ..)| line), problem)
}

fn set_up(experiment: &Experiment<'_>, seed: u64) -> Result<Engine, String> {
    caught(|| (experiment.scenario)(seed)).map_err(|panic| format!("the scenario panicked: {panic}"))
}

impl Sweep<'_> {
    /// Saves a failure next to the test, if the environment asks for it.
    pub(crate) fn keep(&self, shrunk: &Shrunk, place: &Place) {
        let Some(test) = test().filter(|_| is_set(KEEP)) else { return };
        let (case, Failure { property, how, .. }) = (&shrunk.case, &shrunk.failure);
        let path = place.directory().join(format!("{}{}.case", prefix(&test), case.seed));
        self.save(&path, place, case, property, how);
    }

    fn save(&self, path: &Path, place: &Place, case: &Case, property: &str, how: &str) {
        let write = || -> Result<(), String> {
            let kept = Kept::new(&self.experiment, case, property).map_err(|misfit| misfit.problem)?;
            let text = format!(
                "test {}\nsweep {} in {}\nengine {}\nhow {}\n{}",
                test().unwrap_or_default(),
                place.number,
                place.source.file_name().unwrap_or_default().display(),
                crate::ENGINE,
                one_line(how),
                kept.text(set_up(&self.experiment, case.seed)?.world())
            );
            fs::create_dir_all(place.directory())
                .and_then(|()| fs::write(path, text))
                .map_err(|error| error.to_string())
        };
        match write() {
            Ok(()) => eprintln!("netsplit: kept as {}", path.display()),
            Err(error) => eprintln!("netsplit: {}: cannot be written: {error}", path.display()),
        }
    }

    /// Runs the kept failures of the current test, sorted by file name.
    ///
    /// # Panics
    /// Panics if one of them fails, in the same way or in another, or cannot be run.
    #[track_caller]
    pub(crate) fn run_regressions(&self, place: &Place) {
        let (Some(test), Ok(entries)) = (test(), fs::read_dir(place.directory())) else { return };
        let paths: Set<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
        for path in paths.iter().filter(|path| path.extension().is_some_and(|extension| extension == "case"))
        {
            let (file, read) = (path.display(), fs::read_to_string(path));
            let text = read.as_deref().unwrap_or_default();
            let is_named =
                path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(&prefix(&test)));
            // A file that names no test belongs to all, unless it is no case at all.
            if !field(text, "test").map_or(is_named || field(text, "seed").is_some(), |other| other == test) {
                continue;
            }
            if let Err(error) = &read {
                panic!("netsplit: {file}: cannot be read: {error}");
            }
            let is_own = match lines(text).find(|(_, word, _)| *word == "sweep") {
                Some((line, _, rest)) => match place.is(rest) {
                    None => panic!("netsplit: {file}:{line}: expected a line such as `sweep 1 in outbox.rs`"),
                    is_own => is_own,
                },
                None => None,
            };
            match self.run_file(path, text, place, is_own) {
                Ok(None) => {}
                Ok(Some(failure)) => terminal::fail(&failure.after("netsplit: ")),
                Err(_) if is_own == Some(false) => {}
                Err((line, problem)) if is_old(text) => {
                    eprintln!("netsplit: {file}:{line}: {problem}; skipping it")
                }
                Err((line, problem)) => {
                    panic!("netsplit: {file}:{line}: {problem}\nCorrect this kept failure, or delete it.")
                }
            }
        }
    }

    /// Runs a kept failure. Returns how it fails, if it does, or the line that is wrong. `is_own` says whether it names this
    /// sweep, if it names one.
    fn run_file(
        &self,
        path: &Path,
        text: &str,
        place: &Place,
        is_own: Option<bool>,
    ) -> Result<Option<Document>, (usize, String)> {
        if let Some(engine) = field(text, "engine").filter(|engine| *engine != crate::ENGINE.to_string()) {
            let (file, now) = (path.display(), crate::ENGINE);
            eprintln!(
                "netsplit: {file}: saved by engine {engine}, but this is engine {now}: runs may differ"
            );
        }
        let seed = field(text, "seed").and_then(|seed| seed.parse().ok()).unwrap_or_default();
        let sim = set_up(&self.experiment, seed).map_err(|problem| (1, problem))?;
        let mut kept = Kept::read(text, sim.world()).map_err(|error| (error.line, error.problem))?;
        if field(text, "engine").and_then(|it| it.parse().ok()).is_some_and(|it: u32| it < NESTS_FROM_ENGINE)
        {
            kept.case = kept.case.unnested();
        }
        if is_old(text) {
            kept = Kept::new(&self.experiment, &kept.case, &kept.property)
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
        if is_old(text) && is_set(KEEP) {
            let same = again.as_ref().filter(|again| one_line(&again.check.name) == kept.property);
            let case = same.map_or(&kept.case, |again| &again.case);
            self.save(path, place, case, &kept.property, field(text, "how").unwrap_or_default());
        }
        Ok(again.map(|Again { case, check }| {
            let same = if one_line(&check.name) == kept.property { "again" } else { "in another way" };
            let which = if case == kept.case { "as recorded" } else { "a neighbour of the recorded one" };
            let mut finding = Finding::new(&self.experiment, None, case, check);
            finding.describe(&self.experiment);

            let mut report = headline_with(&finding.failure(), &format!("{} fails {same}: ", path.display()));
            report.append(finding.numbered().details(false));
            report.prose(format!("\n  case    {which}\n{}", finding.describe_case()));
            report.command("  replay  ", finding.replay_line(&self.replay_of(&finding, place)));
            report
        }))
    }
}
