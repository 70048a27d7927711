//! The file of a part: the runs of a sweep so far. `netsplit sweep` saves it to continue after a kill, and `netsplit merge` adds
//! up the files of all parts.
//!
//! It is `part.jsonl` for a whole sweep, and `part-3-of-100.jsonl` for a part. The first line says what is run, and each other
//! line has the runs of one row.

use super::measured::Measured;
use super::plan::Plan;
use super::row::Row;
use crate::released;
use crate::system::terminal::say_aside;
use anyhow::{Context, Result, anyhow, bail, ensure};
use netsplit::check::seeds::Part;
use netsplit::internal::figures::Examples;
use netsplit::internal::figures::RunsOfSweep;
use netsplit::internal::tally::Tally;
use netsplit::process::fingerprint;
use netsplit_scenario::internal::file::Scenario;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, ErrorKind, Lines, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Once;

/// The file with all runs of a sweep whose results are written, from which `netsplit merge` draws its figures again.
pub(crate) const FINISHED: &str = "sweep.jsonl";

/// The first line: which runs belong to the part, and how many of them are finished.
#[derive(Serialize, Deserialize)]
pub(crate) struct Progress {
    sweep: Sweep,
    pub(crate) part: u64,
    /// The numbers of its runs. The rows take turns.
    runs: Range<u64>,
    /// The number of finished runs, which are the first ones.
    pub(crate) finished: u64,
    /// The `--plot` flags of a finished sweep.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) plots: Vec<String>,
}

/// What all parts of a sweep have in common.
#[derive(Serialize, Deserialize)]
struct Sweep {
    netsplit: String,
    engine: u32,
    parts: u64,
    #[serde(flatten)]
    plan: Plan,
    /// A fingerprint of the scenarios of all rows.
    scenario_fingerprint: String,
    /// The same, but without comments and everything else that no run depends on. netsplit 0.1.0 did not save it.
    #[serde(default)]
    meaning_fingerprint: Option<String>,
    /// The same for the built-in scenarios as they were released, and for tables with their own line ends.
    #[serde(skip)]
    released_fingerprint: Option<String>,
}

/// One of the other lines.
#[derive(Serialize)]
struct Line<'r> {
    #[serde(flatten)]
    tally: &'r Tally,
    #[serde(flatten)]
    measured: &'r Measured,
    #[serde(skip_serializing_if = "Option::is_none")]
    examples: Option<&'r Examples>,
}

/// The examples of a line. Those of finished sweeps and of earlier versions have none.
#[derive(Deserialize)]
struct SavedExamples {
    #[serde(default)]
    examples: Examples,
}

/// The keys of a scenario that no run depends on.
const SHOWN: [&str; 5] = ["allow", "description", "moments", "plots", "point"];

/// Returns the text of a valid scenario without comments, layout, and keys that no run depends on.
fn meaning(scenario: &str) -> String {
    without(scenario, &SHOWN)
}

fn without(scenario: &str, keys: &[&str]) -> String {
    let mut table: toml::Table = scenario.parse().unwrap_or_default();
    keys.iter().for_each(|key| drop(table.remove(*key)));
    table.to_string()
}

/// Git on Windows changes the line ends of a table.
fn with_line_feeds(table: &str) -> String {
    table.replace("\r\n", "\n")
}

fn released_meaning(scenario: &Scenario) -> String {
    if released::has_new_deadline(scenario) {
        return scenario.text_with_requests(|text| without(&meaning(text), &["deadline"]));
    }
    scenario.text_with_requests(meaning)
}

impl Progress {
    /// Describes a part without runs.
    pub(crate) fn new(plan: &Plan, rows: &[Row], part: Part) -> Result<Progress> {
        let seeds = plan.seeds.end - plan.seeds.start;
        let runs = seeds.checked_mul(rows.len() as u64).context("--seeds: too many runs")?;
        let of_rows = |what: fn(&Scenario) -> String, table: fn(&str) -> String| {
            let of_row = |row: &Row| {
                let scenario = &row.runner.scenario;
                (what(scenario), scenario.matrix.as_ref().map(|matrix| table(&matrix.text)))
            };
            format!("{:032x}", fingerprint(&rows.iter().map(of_row).collect::<Vec<_>>()))
        };
        let sweep = Sweep {
            netsplit: env!("CARGO_PKG_VERSION").to_string(),
            engine: netsplit::ENGINE,
            parts: part.of,
            plan: plan.with_portable_paths(),
            scenario_fingerprint: of_rows(|it| it.text_with_requests(str::to_string), str::to_string),
            meaning_fingerprint: Some(of_rows(|it| it.text_with_requests(meaning), with_line_feeds)),
            released_fingerprint: Some(of_rows(released_meaning, str::to_string)),
        };
        Ok(Progress { sweep, part: part.number, runs: part.share(0..runs), finished: 0, plots: Vec::new() })
    }

    pub(crate) fn plan(&self) -> &Plan {
        &self.sweep.plan
    }

    /// Returns a text that all parts of a sweep share, and that comments and titles in its scenario do not change.
    pub(super) fn identity(&self) -> String {
        json!([self.sweep.plan, self.sweep.meaning_fingerprint]).to_string()
    }

    pub(crate) fn part(&self) -> Part {
        Part { number: self.part, of: self.sweep.parts }
    }

    /// Returns the numbers of the runs that are left.
    pub(crate) fn left(&self) -> Range<u64> {
        self.runs.start + self.finished..self.runs.end
    }

    pub(crate) fn is_finished(&self) -> bool {
        self.left().is_empty()
    }

    /// Reads the first line of a file. Returns `None` if there is no file.
    pub(crate) fn read(path: &Path) -> Result<Option<Progress>> {
        let Some(line) = lines(path)?.and_then(|mut lines| lines.next()) else { return Ok(None) };
        parse(path, &line?).map(Some)
    }

    /// Reads the first line of some part in a directory.
    pub(crate) fn any_in(directory: &Path) -> Option<Progress> {
        parts_in(directory).ok()?.iter().find_map(|path| Progress::read(path).ok()?)
    }

    /// Warns if another engine has run a part.
    pub(crate) fn warn_of_engine(&self, path: &Path) {
        let (path, then, now) = (path.display(), self.sweep.engine, netsplit::ENGINE);
        if then != now {
            say_aside(&format!(
                "warning: {path} was saved by engine {then}, this is engine {now}; some runs may differ from those of today"
            ));
        }
    }

    /// Returns whether the fingerprint has recorded times as releases before engine 9 read them, each file with its own clock.
    pub(crate) fn may_have_other_times(&self, rows: &[Row]) -> bool {
        let mut scenarios = rows.iter().map(|row| &row.runner.scenario);
        self.sweep.engine < 9
            && scenarios.any(|it| !it.requests.is_empty() || it.count_recorded_failures() != [0; 3])
    }

    /// Checks that both are parts of the same sweep. The names of its files do not matter, only their contents. An earlier version
    /// may have begun it.
    pub(crate) fn check_same(&self, path: &Path, other: &Progress, of: &str) -> Result<()> {
        let has_same_meaning = self.sweep.meaning_fingerprint.is_some()
            && [&other.sweep.meaning_fingerprint, &other.sweep.released_fingerprint]
                .contains(&&self.sweep.meaning_fingerprint);
        let [this, other] = [self, other].map(|progress| json!(progress.sweep));
        let differs = |key: &&String| match key.as_str() {
            "scenario" | "others" | "set" | "meaning_fingerprint" | "netsplit" | "engine" | "rules" => false,
            "scenario_fingerprint" if has_same_meaning => false,
            key => this[key] != other[key],
        };
        let Some(key) = this.as_object().and_then(|sweep| sweep.keys().find(differs)) else { return Ok(()) };
        let (path, this, other) = (path.display(), &this[key], &other[key]);
        if key == "only_measures" {
            bail!(
                "{path}: the runs of `netsplit plot` are not checked, so they cannot be mixed with those of `netsplit sweep`"
            );
        }
        if key == "scenario_fingerprint" {
            bail!("{path}: a part of another sweep: its scenario or a --set differs from {of}");
        }
        bail!("{path}: a part of another sweep: its {key} is {this}, and that of {of} is {other}")
    }

    /// Adds the runs that are saved in the file of this part to the rows.
    pub(crate) fn add_runs(&self, path: &Path, rows: &mut [Row]) -> Result<()> {
        let mut lines = lines(path)?.into_iter().flatten().skip(1);
        let keys = self.plan().free_keys();
        for (index, row) in rows.iter_mut().enumerate() {
            let line =
                lines.next().with_context(|| format!("{}: the file is truncated", path.display()))??;
            let mut tally = parse(path, &line)?;
            check_values(path, index, &tally, &Plan::free_values(&keys, index))?;
            if released::add_evidence(&mut tally, self.plan().seeds.start) {
                released::add_answers(&mut tally, &row.runner.scenario);

                static TOLD: Once = Once::new();
                let why = "which did not count whether checks had anything to check, each client got an answer, \
                           or all records were readable; sweep again to check that";
                say_earlier(&TOLD, path, why);
            }

            let keeps_gauges = released::keeps_gauges_in_crashes(&tally);
            let mut tally = Tally::deserialize(&tally).map_err(|error| invalid(path, &error))?;
            unmask_names(&mut tally, &row.tally);
            row.has_other_engine |= self.sweep.engine != netsplit::ENGINE;
            let measured: Measured = parse(path, &line)?;
            if measured.runs.has_earlier_availability() {
                static TOLD: Once = Once::new();
                say_earlier(&TOLD, path, "whose availability can hide outages; sweep again to correct it");
            } else if self.sweep.engine < 10 && measured.operations.ok > 0 {
                static TOLD: Once = Once::new();
                say_earlier(
                    &TOLD,
                    path,
                    "so the warning start-bias cannot appear; sweep again to check the warm-up",
                );
            }
            if keeps_gauges && !tally.faults.is_empty() && measured.runs.gauges().next().is_some() {
                static TOLD: Once = Once::new();
                say_earlier(
                    &TOLD,
                    path,
                    "in which a crashed node kept its gauges; sweep again to correct them",
                );
            }
            row.merge(&tally, &measured);
            // The seeds of another engine may give other runs.
            if let Some(examples) = row.examples.as_mut().filter(|_| self.sweep.engine == netsplit::ENGINE) {
                examples.merge(parse::<SavedExamples>(path, &line)?.examples);
            }
        }

        for line in lines {
            ensure!(
                line?.trim().is_empty(),
                "{}: the file has more lines than the sweep has rows; {DAMAGED}",
                path.display()
            );
        }
        Ok(())
    }

    /// Writes the file of the part.
    pub(crate) fn write(&self, writer: &mut impl Write, rows: &[Row]) -> io::Result<()> {
        serde_json::to_writer(&mut *writer, self)?;
        for row in rows {
            // `to_writer` would escape the long strings in this crate, which is not optimized.
            let line = Line { tally: &row.tally, measured: &row.measured, examples: row.examples.as_ref() };
            let line = serde_json::to_value(line)?;
            write!(writer, "\n{}", netsplit::internal::mask::masked(&line.to_string()))?;
        }
        Ok(())
    }
}

const DAMAGED: &str = "it was changed after netsplit saved it, so restore it, or sweep again";

/// Fails unless the `line` of the row at `index` has the runs of these `values`.
fn check_values(path: &Path, index: usize, line: &serde_json::Value, values: &[String]) -> Result<()> {
    let saved = &line["runs"]["values"];
    let expected = json!(values);
    ensure!(
        *saved == expected,
        "{}:{}: this line has the runs of {saved}: expected those of {expected}; {DAMAGED}",
        path.display(),
        index + 2
    );
    Ok(())
}

/// Says once what follows from a file being of an earlier version.
fn say_earlier(told: &Once, path: &Path, why: &str) {
    told.call_once(|| say_aside(&format!("note: {} was saved by an earlier version, {why}", path.display())));
}

/// Returns the files of parts in a directory. If `path` is a file, returns it unless it cannot be a part.
pub(crate) fn parts_in(path: &Path) -> Result<Vec<PathBuf>> {
    let is_part = |path: &PathBuf| {
        let name = path.file_name().and_then(|name| name.to_str());
        let number = name.and_then(|name| name.strip_prefix("part")?.strip_suffix(".jsonl"));
        number.is_some_and(|number| number.is_empty() || number.ends_with(|c: char| c.is_ascii_digit()))
    };
    if path.is_file() {
        let is_other = path.extension().is_none_or(|extension| extension != "jsonl")
            || path
                .file_stem()
                .is_some_and(|name| name.to_string_lossy().contains("-old") || name == "sweep");
        return Ok(if is_other { Vec::new() } else { vec![path.to_path_buf()] });
    }
    let files = match fs::read_dir(path) {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::InvalidFilename) => {
            return Ok(Vec::new());
        }
        files => files.with_context(|| path.display().to_string())?,
    };
    let mut files: Vec<PathBuf> = files.flatten().map(|file| file.path()).filter(is_part).collect();
    files.sort();
    Ok(files)
}

/// Returns the lines of a file, or `None` if there is no file.
fn lines(path: &Path) -> Result<Option<Lines<BufReader<File>>>> {
    match File::open(path) {
        Ok(file) => Ok(Some(BufReader::new(file).lines())),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error).with_context(|| path.display().to_string()),
    }
}

/// Gives saved checks their names back, in which a secret may be masked.
fn unmask_names(saved: &mut Tally, own: &Tally) {
    for check in &mut saved.checks {
        if let Some(own) =
            own.checks.iter().find(|own| netsplit::internal::mask::masked(&own.name) == check.name)
        {
            check.name.clone_from(&own.name);
        }
    }
}

fn parse<T: DeserializeOwned>(path: &Path, line: &str) -> Result<T> {
    serde_json::from_str(line).map_err(|error| invalid(path, &error))
}

fn invalid(path: &Path, error: &serde_json::Error) -> anyhow::Error {
    anyhow!("{}: {error}; expected a part, as saved by `netsplit sweep --part`", path.display())
}
