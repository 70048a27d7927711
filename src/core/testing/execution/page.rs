//! The page of a failure, on which one can step through it.

use super::place::Place;
use crate::replay::finding::Finding;
use crate::run::case::Case;
use crate::run::experiment::{Run, Stop, Trial};
use crate::sweep::tally::Tally;
use crate::testing::{Sweep, harness};
use crate::viewer::{self, Page, Recording};
use std::fs;
use std::path::PathBuf;

impl Sweep<'_> {
    /// Writes the page of a failure and returns its path. Returns `None` if it cannot be written. `test` is that of the shrunk run.
    pub(super) fn write_page(&self, finding: &Finding, test: String, place: &Place) -> Option<PathBuf> {
        let shrunk = finding.shrunk.as_ref().and_then(|_| self.record("Shrunk", &finding.up_to_violation()));
        let shrunk = shrunk.map(|run| viewer::Run { test, ..run });
        let whole = self.record("The whole run", &Trial { stop: Stop::AtFirst, ..finding.original() });
        write(finding, shrunk.into_iter().chain(whole).collect(), place, "")
    }

    fn record(&self, name: &str, trial: &Trial<'_>) -> Option<viewer::Run> {
        let run = Tally::of_trial(&self.experiment, trial, &mut |sim| sim.observe_only(Recording::default()));
        let (run, tally) = run.ok()?;
        Some(recorded(name, trial, &run, &tally))
    }
}

/// Converts a run that a [`Recording`] has observed.
pub(super) fn recorded(name: &str, trial: &Trial<'_>, run: &Run, tally: &Tally) -> viewer::Run {
    let mut recording = run.sim.find_observer::<Recording>().expect("the run is recorded").clone();
    recording.annotations.checks.clone_from(&run.checks);
    recording.annotations.inconclusive = tally.reasons();
    viewer::Run {
        name: name.to_string(),
        seed: trial.seed,
        case: trial.as_case().map_or_else(|| Case::new(trial.seed, &run.plan, &[]), Case::clone).to_string(),
        recording,
        ..viewer::Run::default()
    }
}

/// Writes a page whose first run is the smallest of a finding. `suffix` ends the name of the file.
pub(super) fn write(
    finding: &Finding,
    mut runs: Vec<viewer::Run>,
    place: &Place,
    suffix: &str,
) -> Option<PathBuf> {
    if let Some((smallest, trace)) = runs.first_mut().zip(finding.trace.as_ref()) {
        trace.add_to(&mut smallest.recording);
    }

    let test = harness::test().unwrap_or_else(harness::program);
    let page = Page { title: test.replace("::", ": ").replace('_', " "), runs, ..Page::default() };
    let name = format!("{}-seed-{}{suffix}", place.file_stem(), finding.case.seed);
    fs::create_dir_all(harness::directory()).ok()?;
    for (name, page) in page.to_files(&name) {
        fs::write(harness::directory().join(name), page).ok()?;
    }
    Some(harness::directory().join(name + ".html"))
}
