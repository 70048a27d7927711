//! A failure file that is ready to run, and the comparison of its run with the saved one.

use super::file::{FailureFile, SavedViolation, reads_of};
use super::redaction::Restoration;
use crate::executables::Executables;
use crate::file::overrides::Setting;
use crate::file::{Scenario, read_text};
use crate::models::Models;
use crate::names::with_ids;
use crate::page::{of_case, whole};
use crate::runner::{Finished, Observe, Runner, check_plan, reason};
use crate::trust::{Boundary, Refusal, Resource};
use anyhow::{Context, Result};
use netsplit::ENGINE;
use netsplit::check::shrink::{Case, Failure};
use netsplit::internal::experiment::{Faults, Trial, is_built_in};
use netsplit::internal::judge::{CheckKind, Checked, first_violated};
use netsplit::internal::{convert_case, convert_plan};
use netsplit::simulation::page::Run;
use netsplit::simulation::time::Time;
use std::collections::BTreeSet;
use std::path::Path;

/// Fails unless the user lets a failure file read these files and variables.
type Consent<'a> = &'a dyn Fn(&FailureFile, &[Resource]) -> Result<()>;

/// A failure file with its parsed scenario, ready to run.
pub struct Saved {
    pub name: String,
    pub file: FailureFile,
    pub runner: Runner,
    /// The shrunk case.
    pub case: Option<Case>,
}

impl Saved {
    pub fn read(models: &Models, path: &Path, consent: Consent<'_>) -> Result<Saved> {
        Saved::parse(models, path.display().to_string(), &read_text(path, "the failure file")?, consent)
    }

    /// Parses the text of the file called `name`.
    fn parse(models: &Models, name: String, text: &str, consent: Consent<'_>) -> Result<Saved> {
        let mut file = FailureFile::parse(&name, text)?;
        let place = match file.programs.as_ref().and_then(Executables::other_architecture) {
            Some(origin) => format!("{name} {origin}"),
            None => format!("{name}, in its scenario"),
        };

        // The user decides on the file as it is stored, without the values of its secrets.
        let stored = file.clone();
        let mut boundary = Boundary::default();
        let mut restoration = Restoration::default();
        if !file.secrets.is_empty() || !file.secret_files.is_empty() {
            // The user gets one list, unless the values change what the nodes read.
            let mut reads = file.scenario(&[]).and_then(|draft| reads_of(models, &draft)).unwrap_or_default();
            reads.extend(file.sources(file.directory()));
            admit(&mut boundary, &reads, &stored, consent).context(name.clone())?;

            restoration = Restoration::read(&file.secrets, file.directory()).context(place.clone())?;
            file.restore(&restoration).context(place.clone())?;
        }

        file.keep_values(models).context(place.clone())?;
        let mut scenario = file.scenario(&[]).context(place.clone())?;
        let reads = reads_of(models, &scenario).context(place.clone())?;
        admit(&mut boundary, &reads, &stored, consent).context(name.clone())?;

        scenario.boundary = Some(boundary);
        scenario.read_secrets(&[]);
        scenario.secrets.extend(restoration.values_anywhere(&stored.text));
        scenario.restored = restoration.values();
        scenario.stored_text = stored.text;
        let runner = Runner::new(models, scenario).context(place)?;

        let case = shrunk_case(&file, &runner).with_context(|| format!("{name}, in its shrunk case"))?;
        file.plan = convert_plan(&file.plan, file.engine);

        runner.model.check_saved(&runner.scenario)?;
        check_plan(&file.plan, (runner.experiment.scenario)(file.seed).world())?;
        Ok(Saved { name, file, runner, case })
    }

    /// Describes the violation in the run of a seed, as if it had been saved.
    pub fn of_seed(runner: Runner, seed: u64, finished: &Finished) -> Option<Saved> {
        let file = FailureFile::of_seed(&runner, seed, finished, finished.violated()?);
        Some(Saved { name: runner.scenario.file.clone(), file, runner, case: None })
    }

    /// Returns its scenario after `settings`, with its seed. Nodes read only what the user has allowed.
    pub fn scenario(&self, settings: &[Setting], warn: &dyn Fn(&str)) -> Result<Scenario> {
        let mut scenario = self.file.scenario(settings)?;
        scenario.file = format!("{}, in its scenario", self.name);
        scenario.boundary.clone_from(&self.runner.scenario.boundary);
        scenario.secrets.clone_from(&self.runner.scenario.secrets);
        scenario.restored.clone_from(&self.runner.scenario.restored);
        scenario.stored_text.clone_from(&self.runner.scenario.stored_text);
        // Figures can name files, which consent does not cover.
        if scenario.plots.remove_readers_of_files() {
            warn(
                "the plots of a failure file cannot read reference curves, so those that do are left out; --plot can",
            );
        }

        if !scenario.text.is_key_set(&["seed"]) {
            scenario.content.seed = self.file.seed;
        }
        Ok(scenario)
    }

    /// Returns the shrunk case, or else the whole run as a case.
    pub fn case(&self) -> Case {
        self.case.clone().unwrap_or_else(|| Case::new(self.file.seed, &self.file.plan, &[]))
    }

    /// Returns the trial of the shrunk case, or else of the whole run.
    pub fn trial(&self) -> Trial<'_> {
        let faults = self.case.as_ref().map_or(Faults::Plan(&self.file.plan), Faults::Case);
        Trial { faults, ..Trial::of(self.file.seed) }
    }

    /// Returns the name of the check that the shrunk case violates.
    pub fn check(&self) -> Option<&str> {
        self.file.shrunk.as_ref().map(|shrunk| shrunk.violation.check.as_str())
    }

    /// Returns whether another engine has saved it, whose digests may differ.
    pub fn has_other_engine(&self) -> bool {
        self.file.engine != ENGINE
    }

    /// Warns if the file comes from another engine or architecture.
    pub fn warn_of_origin(&self, warn: &dyn Fn(&str)) {
        let Saved { name, file: FailureFile { engine, programs, .. }, .. } = self;
        if self.has_other_engine() {
            warn(&format!("{name} was saved by engine {engine}, this is engine {ENGINE}; runs may differ"));
        }
        if let Some(origin) = programs.as_ref().and_then(Executables::other_architecture) {
            warn(&format!("{name} {origin}"));
        }
    }

    /// Runs the shrunk case, or else the whole run.
    ///
    /// If the case does not fail and some of its edits are stale, tries again with these edits moved to where
    /// their messages are now.
    pub fn run(&mut self, warn: &dyn Fn(&str)) -> Result<Finished> {
        self.warn_of_origin(warn);
        let finished = self.run_trial(&self.trial())?;
        if self.file.violation().is_some_and(|violation| violation.when == CheckKind::Faults.word()) {
            return Ok(finished.with_inert_faults());
        }

        if self.violated(&finished).is_none()
            && let Some(case) = &self.case
            && let Some(moved) = finished.heard.follow(case, &finished.stale)
        {
            let again = self.run_trial(&Trial { faults: Faults::Case(&moved), ..self.trial() })?;
            if self.violated(&again).is_some() {
                self.case = Some(moved);
                return Ok(again);
            }
        }
        Ok(finished)
    }

    fn run_trial(&self, trial: &Trial<'_>) -> Result<Finished> {
        let observe = Observe { heard: self.case.is_some(), ..Observe::STORY };
        self.runner.run(trial, &observe).with_context(|| format!("{}, in its scenario", self.name))
    }

    /// Returns the runs for its page: the shrunk one, if any, and the whole one, if a seed has found it.
    pub fn runs(&self, shrunk: Option<(&Case, &Failure)>, warn: &dyn Fn(&str)) -> Result<Vec<Run>> {
        let Saved { file, runner, .. } = self;
        let shrunk = shrunk.map(|(case, failure)| of_case(runner, case, failure));
        let mut runs: Vec<_> = shrunk.transpose()?.into_iter().collect();
        if !file.violations.is_empty() || runs.is_empty() {
            let trial = Trial { faults: Faults::Plan(&file.plan), ..Trial::of(file.seed) };
            runs.push(whole(runner, &runner.run(&trial, &Observe::PAGE)?, file.seed, String::new(), warn)?);
        }
        Ok(runs)
    }

    /// Returns the check of the saved failure, if `finished` violates it too.
    pub fn violated<'f>(&self, finished: &'f Finished) -> Option<&'f Checked> {
        if let Some(check) = self.check() {
            return finished.violation_of(check);
        }
        let saved = &self.file.violations;
        let checks = finished.checks.iter().filter(|check| saved.iter().any(|old| old.check == check.name));
        first_violated(checks).filter(|check| check.when != CheckKind::Faults)
    }

    /// Says how the saved programs and violations compare with those of `finished`, and returns whether all
    /// violations are reproduced.
    pub fn compare(&self, finished: &Finished, say: &dyn Fn(&str)) -> bool {
        let mut differences = Vec::new();
        if let Some(now) = self.runner.model.executables(&self.runner.scenario) {
            differences = self.file.programs.clone().unwrap_or_default().differences(&now);
        }
        differences.extend(self.file.secret_files.differences(self.file.directory()));
        for difference in differences {
            say(&format!("  differs  {difference}"));
        }
        for edit in &finished.stale {
            say(&format!("  stale    {edit}: the message does not exist any more, or is lost anyway"));
        }

        let violations = match &self.file.shrunk {
            Some(shrunk) => std::slice::from_ref(&shrunk.violation),
            None => &self.file.violations,
        };
        let mut is_reproduced = true;
        for saved @ SavedViolation { check, when, reason, at } in violations {
            // A shrunk case may fail at another time.
            let now = finished.violation_of(check).map(SavedViolation::of);
            if now.is_some_and(|now| self.file.shrunk.is_some() || now.at == *at) {
                say(&format!("  same     violated  {when}: {check}"));
                continue;
            }

            is_reproduced = false;
            match instead(finished, saved) {
                Some(now) => say(&format!("  differs  {when}: {check} (was violated: {reason}); now {now}")),
                None => say(&format!("  fixed    {when}: {check} (was violated: {reason})")),
            }
        }
        is_reproduced
    }
}

/// Extends a boundary to all `reads` of a file, if the user consents.
fn admit(
    boundary: &mut Boundary,
    reads: &BTreeSet<Resource>,
    file: &FailureFile,
    consent: Consent<'_>,
) -> Result<()> {
    if let Err(Refusal::Outside(outside)) = boundary.check(reads) {
        consent(file, &outside)?;
        boundary.granted.extend(outside);
    }
    Ok(())
}

fn shrunk_case(file: &FailureFile, runner: &Runner) -> Result<Option<Case>> {
    let Some(shrunk) = &file.shrunk else { return Ok(None) };
    let lines = shrunk.case.join("\n");

    // Reports on programs print cases with the names of nodes.
    let case = lines.parse::<Case>().or_else(|_| with_ids(&lines, &runner.names).parse())?;
    Ok(Some(convert_case(&case, file.engine)))
}

/// Describes what a run has in place of a saved violation. Returns `None` if the bug is gone.
fn instead(finished: &Finished, saved: &SavedViolation) -> Option<String> {
    if let Some(now) = finished.violation_of(&saved.check).map(SavedViolation::of) {
        return Some(if now.reason == saved.reason { format!("at {}", now.at) } else { now.reason });
    }
    if let Some(other) = finished.violated() {
        return Some(format!("{}: {}", other.name, reason(other)));
    }

    if is_built_in(&saved.check) || saved.when == CheckKind::Faults.word() {
        return None;
    }
    let Some(now) = finished.checks.iter().find(|now| now.name == saved.check) else {
        return Some("the scenario has no such check".to_string());
    };
    finished.inconclusive(now)?;
    Some(format!("inconclusive: {}", finished.reason(now)))
}

/// Checks the text of a failure file, and handles the events at the start of its run.
pub fn check(models: &Models, text: &str, consent: Consent<'_>) -> Result<()> {
    let saved = Saved::parse(models, "failure.json".to_string(), text, consent)?;
    let trial = Trial { limit: Time::ZERO, ..saved.trial() };
    saved.runner.run(&trial, &Observe::METRICS).map(drop)
}
