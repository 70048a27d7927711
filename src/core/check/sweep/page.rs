//! The page of a failure, on which one can step through it.

use crate::check::experiment::{Run, Stop, Trial};
use crate::check::finding::{Finding, Trace};
use crate::check::shrink::Case;
use crate::check::tally::Tally;
use crate::check::{Sweep, harness};
use crate::page::{self, Page, Recording};
use std::fs;
use std::path::PathBuf;

impl Sweep<'_> {
    /// Writes the page of a failure and returns its path. Returns `None` if it cannot be written. A shrunk failure has a `test`.
    pub(super) fn write_page(&self, finding: &Finding, test: Option<String>) -> Option<PathBuf> {
        let shrunk = test
            .and_then(|test| Some(page::Run { test, ..self.record("Shrunk", &finding.up_to_violation())? }));
        let whole = self.record("The whole run", &Trial { stop: Stop::AtFirst, ..finding.original() });
        let mut runs: Vec<page::Run> = shrunk.into_iter().chain(whole).collect();
        if let (Some(smallest), Some(Trace::Account(entries))) = (runs.first_mut(), &finding.trace) {
            smallest.recording.set_account(entries.clone());
        }
        if let (Some(smallest), Some(Trace::Cause(cause))) = (runs.first_mut(), &finding.trace) {
            cause.parts.keys().for_each(|node| smallest.recording.fold(*node));
        }

        let test = harness::test().or_else(harness::program)?;
        let page = Page { title: test.replace("::", ": ").replace('_', " "), runs, ..Page::default() };
        let name = format!("{}-seed-{}", test.replace("::", "-"), finding.case.seed);
        fs::create_dir_all(harness::directory()).ok()?;
        for (name, page) in page.to_files(&name) {
            fs::write(harness::directory().join(name), page).ok()?;
        }
        Some(harness::directory().join(name + ".html"))
    }

    fn record(&self, name: &str, trial: &Trial<'_>) -> Option<page::Run> {
        let mut recording = None;
        let run = Tally::of_trial(&self.experiment, trial, &mut |sim| {
            sim.detach_all();
            recording = Some(sim.observe(Recording::default()));
        });
        let (Run { sim, plan, checks, .. }, tally) = run.ok()?;
        let mut recording = sim.observer(recording?).clone();
        recording.set_inconclusive(tally.reasons());

        Some(page::Run {
            name: name.to_string(),
            seed: trial.seed,
            case: trial.as_case().map_or_else(|| Case::new(trial.seed, &plan, &[]), Case::clone).to_string(),
            checks,
            recording,
            ..page::Run::default()
        })
    }
}
