//! Failure files: a violated run with everything that it depends on.
//!
//! A file contains the scenario after `--set`, its defaults, the matrix of round-trip times, the seed, and the
//! faults as they were drawn. It stays reproducible when the scenario file, a default or a nemesis changes. Of
//! executables, it contains only hashes, and of secrets only their sources and hashes.

use super::NO_DIGEST;
use super::redaction::{Redaction, Restoration, without_commented_credentials};
use super::secret_files::SecretFiles;
use crate::executables::Executables;
use crate::file::nodes::{attachable, toml_string};
use crate::file::overrides::Setting;
use crate::file::private::is_secret;
use crate::file::secrets::{PLACEHOLDER, Secret};
use crate::file::withheld::Withheld;
use crate::file::{Matrix, Scenario, read_text, shipped};
use crate::models::{Models, Registry};
use crate::runner::{Finished, Runner, reason};
use crate::short_forms::with_short_keys;
use crate::stored::{self, Values};
use crate::trust::Resource;
use anyhow::{Result, anyhow, bail, ensure};
use netsplit::check::shrink::Case;
use netsplit::fault::FaultPlan;
use netsplit::internal::judge::Checked;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::Arc;

const VERSION: u64 = 3;
const FORMAT: &str = "netsplit failure";
const REASON_WITH_SECRETS: &str = "the reason is not saved, because the scenario has secrets";

#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FailureFile {
    format: String,
    version: u64,
    pub(super) engine: u32,
    /// The name of the scenario.
    pub scenario: String,
    /// The text of the scenario.
    pub(super) text: String,
    #[serde(default, skip_serializing_if = "Values::is_empty")]
    values: Values,
    matrix: Option<Matrix>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) programs: Option<Executables>,
    /// The source of each placeholder.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) secrets: Vec<Secret>,
    #[serde(default, skip_serializing_if = "SecretFiles::is_empty")]
    pub(super) secret_files: SecretFiles,
    /// The directory of the scenario, if it is not where the file names it.
    #[serde(skip)]
    elsewhere: Option<PathBuf>,
    /// Shows the project in which it was saved that [it has not changed](Self::signed_part).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signature: Option<String>,
    pub seed: u64,
    pub plan: FaultPlan,
    pub digest: String,
    /// Empty if a search strategy found the failure; then only `shrunk` describes a run.
    pub violations: Vec<SavedViolation>,
    pub shrunk: Option<SavedCase>,
}

/// A shrunk failure. Its case lists messages as edits, so it survives changes that shift random numbers.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SavedCase {
    /// The lines of the case.
    pub(super) case: Vec<String>,
    pub digest: String,
    pub(super) violation: SavedViolation,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SavedViolation {
    pub check: String,
    pub when: String,
    pub reason: String,
    /// The time at which the violation was detected.
    pub at: String,
}

impl SavedViolation {
    pub(super) fn of(check: &Checked) -> SavedViolation {
        SavedViolation {
            check: check.name.clone(),
            when: check.when.to_string(),
            reason: reason(check),
            at: check.breach.as_ref().map(|breach| breach.at.to_string()).unwrap_or_default(),
        }
    }
}

/// The file that already has a name that a failure could take.
#[derive(Debug)]
pub enum Occupant {
    /// The name is free.
    Nothing,
    /// A file with this text.
    Text(String),
    /// An input of the command.
    Input,
    /// Something that cannot be read as text.
    Unreadable,
}

impl FailureFile {
    /// Describes a run, without its violations.
    fn new(runner: &Runner, seed: u64, plan: FaultPlan, digest: &str) -> FailureFile {
        let scenario = &runner.scenario;
        let (text, matrix) = if scenario.has_secret_table() {
            (scenario.text.to_string(), None)
        } else {
            (scenario.text_with_requests(str::to_string), scenario.matrix.clone())
        };
        FailureFile {
            format: FORMAT.to_string(),
            version: VERSION,
            engine: netsplit::ENGINE,
            scenario: scenario.name.clone(),
            text,
            values: Values::of(&*runner.model, scenario),
            matrix,
            programs: runner.model.executables(scenario),
            secrets: Vec::new(),
            secret_files: SecretFiles::default(),
            elsewhere: None,
            signature: None,
            seed,
            plan,
            digest: digest.to_string(),
            violations: Vec::new(),
            shrunk: None,
        }
    }

    /// Describes the run of a seed. A replay shows its first violation, so the file of a later one has only that.
    pub(super) fn of_seed(
        runner: &Runner,
        seed: u64,
        finished: &Finished,
        violated: &Checked,
    ) -> FailureFile {
        let is_first = finished.violated().is_none_or(|first| first == violated);
        let violations =
            finished.checks.iter().filter(|check| !check.holds() && (is_first || *check == violated));
        FailureFile {
            violations: violations.map(SavedViolation::of).collect(),
            ..FailureFile::new(runner, seed, finished.plan.clone(), &finished.digest)
        }
    }

    /// Describes the run of a case, which is not that of its seed.
    pub(super) fn of_case(runner: &Runner, case: &Case, digest: &str, violated: &Checked) -> FailureFile {
        let mut file = FailureFile::new(runner, case.seed, case.plan(), digest);
        file.set_shrunk(case, digest, violated);
        file
    }

    pub(super) fn set_shrunk(&mut self, case: &Case, digest: &str, violated: &Checked) {
        // The engine says how to read the case.
        self.engine = netsplit::ENGINE;
        let case = case.to_string().lines().map(str::to_string).collect();
        self.shrunk =
            Some(SavedCase { case, digest: digest.to_string(), violation: SavedViolation::of(violated) });
    }

    /// Takes the values of secrets out, and names their files.
    pub(super) fn without_secrets(mut self, runner: &Runner) -> Result<FailureFile> {
        let Runner { scenario, withheld, .. } = runner;
        let mut redaction = Redaction::new(withheld);
        if !withheld.is_empty() {
            self.text = redaction.scenario(&self.text)?;
            self.change_lines(|line| redaction.line(line));
            if let Some(programs) = &mut self.programs {
                programs.rename(|name| redaction.name(name));
            }
            // A reason quotes output, which can have a secret in any encoding.
            self.all_violations().for_each(|violation| violation.reason = REASON_WITH_SECRETS.to_string());
        }

        // A model has no use for a credential, but a comment can have one.
        if scenario.inputs.first().is_some_and(|file| is_secret(file)) {
            self.text = without_commented_credentials(&self.text);
        }

        let mut names = withheld.files.clone();
        names.extend(redaction.used.iter().filter_map(Secret::file).map(str::to_string));
        if scenario.has_secret_table() {
            names.extend(scenario.table_files.iter().map(|(_, file)| scenario.name_of(file)));
        }
        let secret_files = SecretFiles::of(&scenario.directory, names.into_iter());
        Ok(FailureFile { secrets: redaction.used, secret_files, ..self })
    }

    /// Puts the values of secrets back.
    pub(super) fn restore(&mut self, restoration: &Restoration) -> Result<()> {
        self.text = restoration.scenario(&self.text)?;
        self.change_lines(|line| restoration.line(line));
        if let Some(programs) = &mut self.programs {
            programs.rename(|name| restoration.line(name));
        }
        Ok(())
    }

    /// Changes the names of checks and the lines of the case, which can quote the scenario and messages.
    fn change_lines(&mut self, mut change: impl FnMut(&str) -> String) {
        self.all_violations().for_each(|violation| violation.check = change(&violation.check));
        if let Some(shrunk) = &mut self.shrunk {
            shrunk.case.iter_mut().for_each(|line| *line = change(line));
        }
    }

    fn all_violations(&mut self) -> impl Iterator<Item = &mut SavedViolation> {
        self.violations.iter_mut().chain(self.shrunk.as_mut().map(|shrunk| &mut shrunk.violation))
    }

    /// Returns the directory of the scenario. Where it does not exist, paths are relative to the current one.
    pub fn directory(&self) -> &Path {
        let directory =
            self.programs.as_ref().map_or(&self.secret_files.directory, |programs| &programs.directory);
        let named = Some(Path::new(directory)).filter(|directory| directory.is_dir());
        self.elsewhere.as_deref().or(named).unwrap_or(Path::new(""))
    }

    /// Returns whether a replay may read anything from the machine.
    pub fn reads_files(&self) -> bool {
        self.programs.is_some() || !self.secret_files.is_empty()
    }

    /// Returns all that decides what a replay reads, and what its programs do with that.
    pub fn signed_part(&self) -> String {
        json!([self.text, self.secrets, self.secret_files, self.programs]).to_string()
    }

    /// Returns whether it runs the same programs in the same way as a scenario whose nodes get `reads`.
    pub fn runs_programs_of(&self, scenario: &Scenario, reads: &BTreeSet<Resource>) -> bool {
        let programs = |text: &str| {
            let table: toml::Table = text.parse().ok()?;
            let command = table.get("parameters").and_then(|parameters| parameters.get("command"));
            Some([table.get("nodes"), table.get("files"), command].map(Option::<&toml::Value>::cloned))
        };
        let whole = scenario.text.to_string();
        let redacted = Redaction::new(&Withheld::of(scenario, reads)).scenario(&whole).ok();
        // A file can contain values that are withheld today.
        redacted.iter().chain([&whole]).any(|text| programs(text) == programs(&self.text))
    }

    /// Returns the files and variables that have its secrets.
    pub(super) fn sources(&self, directory: &Path) -> BTreeSet<Resource> {
        let files = self.secret_files.paths(directory).into_iter().map(Resource::File);
        self.secrets.iter().filter_map(|secret| secret.source(directory)).chain(files).collect()
    }

    /// Reads a table that it names, because the table is a secret.
    fn table(&self, directory: &Path, named: &str, what: &str) -> Result<Matrix> {
        let path = shipped::table(directory, named);
        // Consent covers only the files that it lists.
        let is_listed = match path.canonicalize() {
            Ok(real) => real.is_file() && self.secret_files.paths(directory).contains(&real),
            Err(_) => shipped::text(&path).is_some(),
        };
        if !is_listed {
            bail!(
                "cannot read {named}, which the failure file does not contain; a replay needs it in the same place"
            );
        }
        Ok(Matrix { file: path.display().to_string(), text: read_text(&path, what)? })
    }

    /// States in its scenario the values whose defaults have changed since it was saved.
    pub(super) fn keep_values(&mut self, models: &Models) -> Result<()> {
        let scenario = self.scenario(&[])?;
        let model = models.of(&scenario)?;

        let values = if self.values.is_empty() {
            Values::in_engine(self.engine, &*model, &|defaults| {
                with_short_keys(models, defaults, &|settings| self.scenario(settings))
            })?
        } else {
            self.values.clone()
        };
        self.text = values.state_changed(&self.text, &Values::of(&*model, &scenario))?;
        Ok(())
    }

    /// Returns its scenario after `settings`.
    pub(super) fn scenario(&self, settings: &[Setting]) -> Result<Scenario> {
        self.scenario_in(self.directory(), settings)
    }

    fn scenario_in(&self, directory: &Path, settings: &[Setting]) -> Result<Scenario> {
        let table_files = RefCell::new(Vec::new());
        let table = |named: &str, what: &str| {
            table_files.borrow_mut().push((named.to_string(), shipped::table(directory, named)));
            self.table(directory, named, what)
        };
        let matrix =
            |named: &str| self.matrix.clone().map_or_else(|| table(named, "the round-trip times"), Ok);
        let text = Scenario::text_with("text", self.text.clone(), settings)?;
        let mut scenario = Scenario::parse_with_tables(
            "text".into(),
            self.scenario.clone(),
            text,
            Box::new(matrix),
            &|named, what| table(named, what).map(Arc::new),
            None,
        )?;
        scenario.table_files = table_files.take();
        scenario.directory = directory.into();
        scenario.saved_images =
            self.programs.as_ref().map(|programs| programs.images.clone()).unwrap_or_default();
        Ok(scenario)
    }

    /// Returns the name to save it under. `occupant` returns what has a name already.
    pub fn name(&self, occupant: &dyn Fn(&str) -> Occupant) -> String {
        // The digest distinguishes runs of one seed with different settings.
        let digest = self.digest.get(..8).unwrap_or_default();
        // The name and the digest may come from somebody else's file.
        let stem =
            format!("{}-seed-{}-{digest}", self.scenario, self.seed).replace(std::path::is_separator, "_");
        let later = (2..).map(|number| format!("{stem}-{number}.json"));
        let mut names = std::iter::once(format!("{stem}.json")).chain(later);
        let is_available = |name: &String| match occupant(name) {
            Occupant::Nothing => true,
            Occupant::Text(text) => self.is_same_run(&text),
            Occupant::Input | Occupant::Unreadable => false,
        };
        names.find(is_available).unwrap_or_default()
    }

    /// Returns whether `text` is the file of the same run, shrunk or not. Other files are not replaced.
    fn is_same_run(&self, text: &str) -> bool {
        let run = |file: &FailureFile| json!(FailureFile { shrunk: None, signature: None, ..file.clone() });
        // A finding of a search has its violation only in `shrunk`.
        let is_of_same_check = |saved: &FailureFile| match (&saved.shrunk, &self.shrunk) {
            // Without a digest, only the case tells runs apart.
            (Some(theirs), Some(own)) if self.digest == NO_DIGEST && theirs.case != own.case => false,
            (Some(theirs), Some(own)) => theirs.violation.check == own.violation.check,
            _ => true,
        };
        FailureFile::parse("", text).is_ok_and(|saved| run(&saved) == run(self) && is_of_same_check(&saved))
    }

    /// Reads a file, and nothing that it names. Its secrets remain placeholders.
    pub fn read(path: &Path) -> Result<FailureFile> {
        FailureFile::parse(&path.display().to_string(), &read_text(path, "the failure file")?)
    }

    /// Returns the text of its scenario, with its seed and the values that it ran with.
    pub fn scenario_text(mut self, models: &Models) -> Result<String> {
        // A scenario that does not run here, as without its programs, is still printed.
        _ = self.keep_values(models);

        let seed = Setting::all(&[format!("seed={}", self.seed)]);
        let text = Scenario::text_with(&self.scenario, self.text.clone(), &seed)?.to_string();

        // A scenario attaches its secret files again.
        const HEADER: &str = "\n[[files]]\n";
        let is_secret = |section: &&str| {
            let mut names = self.secrets.iter().filter_map(Secret::file).map(toml_string);
            let has_placeholder = section.lines().nth(1).is_some_and(|line| line.contains(PLACEHOLDER));
            has_placeholder && names.any(|name| section.starts_with(&format!("name = {name}\n")))
        };
        let sections = Vec::from_iter(text.split(HEADER).filter(|section| !is_secret(section)));
        Ok(format!("times_follow = {{}}\n{}", sections.join(HEADER)))
    }

    /// Lists what [its text](Self::scenario_text) would read as a scenario, in its old or the current directory.
    /// That is more than a replay reads. Returns `None` if it runs in neither, as without its programs.
    pub fn reads_as_scenario(&self, models: &Models) -> Option<BTreeSet<Resource>> {
        let directories = [self.directory(), Path::new("")];
        let reads = directories.into_iter().filter_map(|directory| self.reads_in(directory, models));
        reads.reduce(|all, more| &all | &more)
    }

    fn reads_in(&self, directory: &Path, models: &Models) -> Option<BTreeSet<Resource>> {
        let mut scenario = self.scenario_in(directory, &[]).ok()?;
        let mut reads = reads_of(models, &scenario).ok()?;

        let mut names = attachable(&scenario.content.nodes, &scenario.content.files, directory);
        names.extend(scenario.matrix_name().map(str::to_string));
        names.extend(scenario.plots.named_files()?);

        let files = names.iter().flat_map(|name| directory.join(name).canonicalize());
        reads.extend(files.filter(|file| file.is_file()).map(Resource::File));
        reads.extend(self.sources(directory));
        Some(reads)
    }

    /// Returns the violation that a replay shows.
    pub fn violation(&self) -> Option<&SavedViolation> {
        self.shrunk.as_ref().map(|shrunk| &shrunk.violation).or(self.violations.first())
    }

    /// Parses the text of the file called `name`.
    pub(super) fn parse(name: &str, text: &str) -> Result<FailureFile> {
        const EXPECTED: &str = "expected a failure file, as saved by `netsplit run` or `netsplit sweep`";
        let json: serde_json::Value = serde_json::from_str(text).map_err(|error| {
            let problem = if error.is_eof() { "the file is truncated" } else { "the file is not valid JSON" };
            anyhow!("{name}:{}: {problem}; {EXPECTED}", error.line().max(1))
        })?;
        ensure!(json["format"] == FORMAT, "{name}:1: {EXPECTED}");

        match json["version"].as_u64() {
            Some(stored::FIRST_FAILURE_VERSION..=VERSION) => {}
            Some(later) if later > VERSION => {
                bail!("{name}:1: a later netsplit saved this file, in version {later}; upgrade to read it")
            }
            Some(other) => bail!("{name}:1: unsupported version {other}; expected version {VERSION}"),
            None => bail!("{name}:1: missing key \"version\"; {EXPECTED}"),
        }

        let mut file =
            FailureFile::deserialize(json).map_err(|error| anyhow!("{name}:1: {error}; {EXPECTED}"))?;
        file.text = stored::convert_text(&file.text, file.engine);
        file.elsewhere = file.secret_files.elsewhere(file.directory());
        Ok(file)
    }
}

/// Lists what the nodes of a scenario would read.
pub(super) fn reads_of(models: &Models, scenario: &Scenario) -> Result<BTreeSet<Resource>> {
    models.of(scenario)?.reads(scenario)
}

/// Returns the files and variables that a failure file may name in place of their content. Nodes get `reads`.
pub fn sources_of(scenario: &Scenario, reads: &BTreeSet<Resource>) -> Result<BTreeSet<Resource>> {
    let withheld = Withheld::of(scenario, reads);
    let mut redaction = Redaction::new(&withheld);
    redaction.scenario(&scenario.text.to_string())?;

    let secrets = scenario.secrets.keys().chain(&redaction.used);
    let tables = scenario.table_files.iter().flat_map(|(_, file)| file.canonicalize()).map(Resource::File);
    Ok(secrets.filter_map(|secret| secret.source(&scenario.directory)).chain(tables).collect())
}

/// Returns whether a file begins like a failure file. Pipes do not count, because they can be read only once.
pub fn is_failure(path: &Path) -> bool {
    const START_BYTES: u64 = 4096;
    if !path.is_file() {
        return false;
    }
    let mut start = Vec::new();
    let read = File::open(path).and_then(|file| file.take(START_BYTES).read_to_end(&mut start));
    let start = String::from_utf8_lossy(&start);
    read.is_ok() && start.trim_start().starts_with('{') && start.contains(&format!("\"{FORMAT}\""))
}
