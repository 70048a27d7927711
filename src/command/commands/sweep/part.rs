//! The file of a part: the runs of a sweep so far. `netsplit sweep` saves it to continue after a kill, and `netsplit merge` adds
//! up the files of all parts.
//!
//! It is `part.jsonl` for a whole sweep, and `part-3-of-100.jsonl` for a part. The first line says what is run, and each other
//! line has the runs of one row.

use super::measured::Measured;
use super::plan::Plan;
use super::row::Row;
use crate::stored::header::{self, FORMAT, Header, Identity};
use crate::stored::{fingerprints, rows};
use crate::system::terminal::say_aside;
use anyhow::{Context, Result, anyhow, bail, ensure};
use netsplit::check::seeds::Part;
use netsplit::internal::figures::Examples;
use netsplit::internal::tally::Tally;
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::stored::{StoredScenario, Values};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, ErrorKind, Lines, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// The file with all runs of a sweep whose results are written, from which `netsplit merge` draws its figures again.
pub(crate) const FINISHED: &str = "sweep.jsonl";

/// The line of a row.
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

impl Header {
    /// Describes a part without runs.
    pub(crate) fn new(plan: &Plan, rows: &[Row], part: Part) -> Result<Header> {
        let seeds = plan.seeds.end - plan.seeds.start;
        let runs = seeds.checked_mul(rows.len() as u64).context("--seeds: too many runs")?;

        let scenarios = scenarios_of(rows);
        let mut header = Header {
            format: FORMAT,
            sweep: Identity {
                netsplit: env!("CARGO_PKG_VERSION").to_string(),
                engine: netsplit::ENGINE,
                parts: part.of,
                command: plan.to_stored(),
                scenario_fingerprint: fingerprints::of_texts(&scenarios),
                meaning_fingerprint: Some(fingerprints::of_meanings(&scenarios)),
                earlier_fingerprint: Some(fingerprints::of_earlier_meanings(&scenarios)),
            },
            part: part.number,
            runs: part.share(0..runs),
            finished: 0,
            plots: Vec::new(),
            scenarios: sources_of(plan, rows).unwrap_or_default(),
            values: values_of(rows),
        };

        // It stays the same sweep, although its rows now state what were defaults.
        if let Some(saved) = &plan.saved {
            header.sweep.scenario_fingerprint.clone_from(&saved.sweep.scenario_fingerprint);
            header.sweep.meaning_fingerprint.clone_from(&saved.sweep.meaning_fingerprint);
            header.scenarios.clone_from(&saved.scenarios);
        }
        Ok(header)
    }

    /// Returns a text that all parts of a sweep share, and that comments and titles in its scenario do not change.
    pub(super) fn identity(&self) -> String {
        json!([self.sweep.command, self.sweep.meaning_fingerprint]).to_string()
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
    pub(crate) fn read(path: &Path) -> Result<Option<Header>> {
        let Some(line) = lines(path)?.and_then(|mut lines| lines.next()) else { return Ok(None) };
        let line = line?;
        header::check_format(path, &parse(path, &line)?)?;
        parse(path, &line).map(Some)
    }

    /// Reads the first line of some part in a directory.
    pub(crate) fn any_in(directory: &Path) -> Option<Header> {
        parts_in(directory).ok()?.iter().find_map(|path| Header::read(path).ok()?)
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

    /// Returns whether a row has other values than in `other`.
    pub(crate) fn has_other_values(&self, other: &Header) -> bool {
        let mut rows = (0..).map_while(|index| self.values_of(index).zip(other.values_of(index)));
        rows.any(|(own, others)| !own.changed(&others).is_empty())
    }

    /// Returns whether `now` is another sweep only because a release has changed a default or a built-in scenario.
    pub(crate) fn is_changed_by_release(&self, now: &Header) -> bool {
        if self.sweep.command != now.sweep.command {
            return false;
        }
        if self.sweep.meaning_fingerprint == now.sweep.meaning_fingerprint {
            return self.has_other_values(now);
        }

        let is_untouched =
            |(then, now): (&StoredScenario, &StoredScenario)| then == now || then.built_in && now.built_in;
        !self.scenarios.is_empty()
            && self.scenarios.len() == now.scenarios.len()
            && self.scenarios.iter().zip(&now.scenarios).all(is_untouched)
    }

    /// Checks that both are parts of the same sweep. The names of its files do not matter, only their contents. An earlier version
    /// may have begun it.
    pub(crate) fn check_same(&self, path: &Path, other: &Header, of: &str) -> Result<()> {
        self.check_identity(path, other, of)?;
        ensure!(
            !self.has_other_values(other),
            "{}: a part of another sweep: its defaults differ from those of {of}",
            path.display()
        );
        Ok(())
    }

    /// Like [`check_same`](Self::check_same), but defaults may differ.
    pub(crate) fn check_identity(&self, path: &Path, other: &Header, of: &str) -> Result<()> {
        let has_same_meaning = self.sweep.meaning_fingerprint.is_some()
            && [&other.sweep.meaning_fingerprint, &other.sweep.earlier_fingerprint]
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
        let keys = Plan::of_stored(&self.sweep.command).free_keys();
        for (index, row) in rows.iter_mut().enumerate() {
            let line =
                lines.next().with_context(|| format!("{}: the file is truncated", path.display()))??;
            let mut stored = parse(path, &line)?;
            check_values(path, index, &stored, &Plan::free_values(&keys, index))?;
            rows::convert(path, &mut stored, &self.sweep, &row.runner.scenario);

            let mut tally = Tally::deserialize(&stored).map_err(|error| invalid(path, &error))?;
            unmask_names(&mut tally, &row.tally);
            let measured: Measured = parse(path, &line)?;
            rows::note_flaws(path, &stored, &self.sweep, &tally, &measured.runs);

            row.has_other_engine |= self.sweep.engine != netsplit::ENGINE;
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

/// Returns the scenario of each row.
pub(crate) fn scenarios_of(rows: &[Row]) -> Vec<&Scenario> {
    rows.iter().map(|row| &*row.runner.scenario).collect()
}

/// Returns the source of each scenario of a plan. Programs have none: they can have secrets, and need consent.
fn sources_of(plan: &Plan, rows: &[Row]) -> Option<Vec<StoredScenario>> {
    if rows.iter().any(|row| row.runner.model.runs_programs()) {
        return None;
    }

    let mut sources = Vec::new();
    for path in plan.scenarios() {
        let own = rows.iter().filter(|row| row.input.input.scenario == *path);
        sources.push(StoredScenario::of(&Vec::from_iter(own.map(|row| &*row.runner.scenario)))?);
    }
    Some(sources)
}

/// Returns the values of the rows as a header has them.
fn values_of(rows: &[Row]) -> Vec<Values> {
    let mut all = rows.iter().map(|row| Values::of(&*row.runner.model, &row.runner.scenario));
    let Some(first) = all.next() else { return Vec::new() };
    [first.clone()].into_iter().chain(all.map(|values| values.without(&first))).collect()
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
