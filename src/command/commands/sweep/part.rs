//! The file of a part: the runs of a sweep so far. `netsplit sweep` saves it to continue after a kill, and `netsplit merge` adds
//! up the files of all parts.
//!
//! It is `part.jsonl` for a whole sweep, and `part-3-of-100.jsonl` for a part. The first line says what is run, and each other
//! line has the runs of one row.

use super::measured::Measured;
use super::plan::Plan;
use super::row::{Builder, Row};
use crate::stored::fingerprints::Fingerprints;
use crate::stored::header::{FORMAT, Header, Identity, invalid};
use crate::stored::rows;
use crate::system::paths_in;
use crate::system::terminal::{is_new, note, warn};
use anyhow::{Context, Result, ensure};
use netsplit::ENGINE;
use netsplit::check::seeds::Part;
use netsplit::internal::figures::{Examples, Settling};
use netsplit::internal::mask::masked;
use netsplit::internal::tally::Tally;
use netsplit_scenario::internal::stored::{StoredScenario, Values};
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use std::fs::File;
use std::io::{self, BufRead, BufReader, ErrorKind, Write};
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
    settling: Option<&'r Settling>,
    /// A finished sweep has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    examples: Option<&'r Examples>,
}

impl Header {
    /// Describes a whole sweep without runs. This is slow: it parses each scenario, and may call Git.
    pub(super) fn new(plan: &Plan, rows: &[Row]) -> Header {
        let (fingerprints, scenarios) = match &plan.saved {
            // It stays the same sweep, although its rows now state what were defaults.
            Some(saved) => (saved.sweep.fingerprints.clone(), saved.scenarios.clone()),
            None => {
                let scenarios = Vec::from_iter(rows.iter().map(|row| &*row.runner.scenario));
                (Fingerprints::of(&scenarios), sources_of(plan, rows).unwrap_or_default())
            }
        };
        Header {
            format: FORMAT,
            sweep: Identity {
                netsplit: env!("CARGO_PKG_VERSION").to_string(),
                engine: ENGINE,
                parts: Part::WHOLE.of,
                command: plan.to_stored(),
                fingerprints,
            },
            part: Part::WHOLE.number,
            runs: 0..plan.runs(rows.len()),
            finished: 0,
            plots: Vec::new(),
            scenarios,
            values: values_of(rows),
        }
    }

    /// Reads the first line of a part in a directory, or else that of any other part there.
    pub(super) fn find(directory: &Path, part: Part) -> Option<Header> {
        let paths = parts_in(directory).ok()?;
        paths.iter().filter_map(|path| Header::read(path).ok()?).min_by_key(|header| header.part() != part)
    }

    /// Warns if another engine has run a part.
    pub(crate) fn warn_of_engine(&self, path: &Path) {
        let engine = self.sweep.engine;
        if engine != ENGINE {
            let versions = format!("was saved by engine {engine}, this is engine {ENGINE}");
            warn(&format!("{} {versions}; some runs may differ from those of today", path.display()));
        }
    }

    /// Adds the runs that are saved in the file of this part to the rows.
    pub(super) fn add_runs(&self, path: &Path, rows: &mut [Row], builder: &mut Builder) -> Result<()> {
        let name = path.display();
        let file = File::open(path).with_context(|| name.to_string())?;
        let mut lines = BufReader::new(file).lines().skip(1);

        let keys = Plan::of_stored(&self.sweep.command).free_keys();
        for (index, row) in rows.iter_mut().enumerate() {
            let line = lines.next().with_context(|| format!("{name}: the file is truncated"))??;
            let line = serde_json::from_str(&line).map_err(|error| invalid(path, &error))?;
            check_values(path, index, &line, &Plan::free_values(&keys, index))?;

            let settling =
                Option::<Settling>::deserialize(&line["settling"]).map_err(|error| invalid(path, &error))?;
            if let Some(settling) = settling {
                if settling.duration.or(settling.warm_up).is_some() {
                    builder.set_times(index, row, &settling)?;
                }
                row.settling = Some(settling);
            }
            self.add_line(path, line, row).map_err(|error| invalid(path, &error))?;
        }

        for line in lines {
            ensure!(
                line?.trim().is_empty(),
                "{name}: the file has more lines than the sweep has rows; {DAMAGED}"
            );
        }
        Ok(())
    }

    fn add_line(&self, path: &Path, mut line: Json, row: &mut Row) -> serde_json::Result<()> {
        rows::convert(&mut line, &self.sweep, &row.runner.scenario, &|why| note_flaw(path, why));
        let mut tally = Tally::deserialize(&line)?;
        let measured = Measured::deserialize(&line)?;
        rows::find_flaws(&line, &tally, &measured.runs, &|why| note_flaw(path, why));

        unmask_names(&mut tally, &row.tally);
        row.merge(&tally, &measured);

        // The seeds of another engine may give other runs, so they are no examples.
        if self.sweep.engine != ENGINE {
            row.has_other_engine = true;
        } else if let Some((own, examples)) = row.examples.as_mut().zip(line.get("examples")) {
            own.merge(Examples::deserialize(examples)?);
        }
        Ok(())
    }

    /// Writes the file of the part.
    pub(crate) fn write(&self, writer: &mut impl Write, rows: &[Row]) -> io::Result<()> {
        serde_json::to_writer(&mut *writer, self)?;
        for row in rows {
            // `to_writer` would escape the long strings in this crate, which is not optimized.
            let Row { tally, measured, settling, examples, .. } = row;
            let line = Line { tally, measured, settling: settling.as_ref(), examples: examples.as_ref() };
            let line = serde_json::to_value(line)?;
            write!(writer, "\n{}", masked(&line.to_string()))?;
        }
        Ok(())
    }
}

/// Names a flaw of saved runs, once for all files.
fn note_flaw(path: &Path, why: &str) {
    if is_new(why) {
        note(&format!("{} was saved by an earlier version, {why}", path.display()));
    }
}

/// Returns the source of each scenario of a plan. Programs have none: they can have secrets, and need consent.
fn sources_of(plan: &Plan, rows: &[Row]) -> Option<Vec<StoredScenario>> {
    if rows.iter().any(|row| row.runner.model.runs_programs()) {
        return None;
    }

    let mut sources = Vec::new();
    for path in plan.scenarios() {
        let own = rows.iter().filter(|row| row.input.scenario == *path);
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
fn check_values(path: &Path, index: usize, line: &Json, values: &[String]) -> Result<()> {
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
    if path.is_file() {
        let stem = path.file_stem().unwrap_or_default().to_string_lossy();
        let is_other =
            path.extension().is_none_or(|it| it != "jsonl") || stem.contains("-old") || stem == "sweep";
        return Ok(if is_other { Vec::new() } else { vec![path.to_path_buf()] });
    }

    let files = match paths_in(path, &["jsonl"]) {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::InvalidFilename) => Vec::new(),
        files => files.with_context(|| path.display().to_string())?,
    };
    Ok(files.into_iter().filter(|file| is_part(file)).collect())
}

fn is_part(file: &Path) -> bool {
    let number = file.file_stem().and_then(|stem| stem.to_str()?.strip_prefix("part"));
    number.is_some_and(|number| number.is_empty() || number.ends_with(|c: char| c.is_ascii_digit()))
}

/// Gives saved checks their names back, in which a secret may be masked.
fn unmask_names(saved: &mut Tally, own: &Tally) {
    for check in &mut saved.checks {
        if let Some(own) = own.checks.iter().find(|own| masked(&own.name) == check.name) {
            check.name.clone_from(&own.name);
        }
    }
}
