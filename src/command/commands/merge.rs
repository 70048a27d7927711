//! `netsplit merge`: adds up the parts of a sweep, and reports them like a sweep on one machine. Of a finished
//! sweep, it only draws the figures again.

use super::sweep::part::{FINISHED, parts_in};
use super::sweep::restore::restore;
use super::sweep::results::ReportOptions;
use super::sweep::state::{Shared, SweepResults};
use super::sweep::{figures, question, running};
use crate::Exit;
use crate::arguments::PlotOptions;
use crate::consent::Consent;
use crate::stored::header::Header;
use crate::system::interrupt;
use crate::system::terminal::{note, say_aside, say_written};
use anyhow::{Context, Result, ensure};
use netsplit::internal::driver::Driver;
use netsplit_scenario::Models;
use netsplit_scenario::internal::file::{inputs, why_missing};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// `netsplit merge` runs on one machine, and searches for at most as long as so many seeds take.
const SEARCHED_SEEDS: u64 = 10_000;

/// The arguments of `netsplit merge`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// The directories of --out of the parts, or the files in them. Or that of a finished sweep, to draw its figures again
    #[arg(required = true, value_name = "DIR")]
    parts: Vec<PathBuf>,
    #[command(flatten)]
    report: ReportOptions,
    #[command(flatten)]
    consent: Consent,
}

pub(crate) fn merge(models: &Models, options: &Options) -> Result<Exit> {
    let paths = options.parts.iter().map(|path| question::results_in(path)).collect::<Result<Vec<_>>>()?;
    if let [directory] = &paths[..]
        && directory.is_dir()
        && parts_in(directory)?.is_empty()
        && let Some(finished) = Header::read(&directory.join(FINISHED))?
    {
        return redraw(models, directory, finished, options);
    }

    // Parts from other machines may name a file that only those have. The oldest decides the defaults.
    let parts = read_parts(&paths)?;
    let sample = parts.values().min_by_key(|(_, it)| (!it.sweep.command.scenario.is_file(), it.format));
    let (first, mut sample) = sample.context("there is no part among these files and directories")?.clone();

    let report = &options.report;
    let mut results = restore(models, &first, &mut sample, &options.consent, &report.plots)?;
    sample.warn_of_engine(&first);
    results.directory = report.directory(&results.plan, &results.rows)?;
    for (path, part) in parts.values() {
        // Only now are the values of the sample known, if its file has none.
        part.check_same(path, &sample, &first.display().to_string())?;
        results.add_runs(part, path)?;
    }
    figures::check_runs(&results.plan, &results.rows, &report.plots)?;

    let numbers = 1..=sample.part().of;
    results.missing =
        ranges(numbers.filter(|it| parts.get(it).is_none_or(|(_, part)| !part.left().is_empty())));
    search(results, report)
}

/// Reads the headers of the parts, by their numbers. Of two with one number, the longer one counts.
fn read_parts(paths: &[PathBuf]) -> Result<BTreeMap<u64, (PathBuf, Header)>> {
    let mut parts: BTreeMap<u64, (PathBuf, Header)> = BTreeMap::new();
    for path in files(paths)? {
        inputs::record(&path);
        let Some(header) = Header::read(&path)? else { continue };
        if let Some((first, other)) = parts.values().next() {
            header.check_same(&path, other, &first.display().to_string())?;
        }

        if let Some((other, known)) = parts.get(&header.part) {
            let again = format!("part {} again, as in {}", header.part, other.display());
            say_aside(&format!("{}: {again}; only one of them counts", path.display()));
            if known.finished >= header.finished {
                continue;
            }
        }
        parts.insert(header.part, (path, header));
    }
    Ok(parts)
}

/// Runs the search strategies, which the parts leave out, and reports all results.
fn search(results: SweepResults, report: &ReportOptions) -> Result<Exit> {
    let plan = &results.plan;
    let finished = results.rows.iter().map(|row| row.tally.seeds).max().unwrap_or(0);
    let searched = plan.seeds.start..plan.seeds.start + finished.min(SEARCHED_SEEDS);
    let search_states = if plan.only_measures { 0 } else { report.search_states };
    if finished > SEARCHED_SEEDS && search_states > 0 {
        say_aside(&format!(
            "netsplit: the other search strategies run for as long as {SEARCHED_SEEDS} of the seeds take"
        ));
    }
    if plan.only_measures && report.out.is_none() {
        note("add --out DIR to draw the figures");
    }

    let driver = Driver { turns: Driver::NO_TURNS, search_states, ..report.driver() };
    let shared = Shared::new(results);
    let page = OnceLock::new();
    let work = || {
        running::run(&shared, &driver, &searched)?;
        report.prepare(&shared, &page);
        Ok(())
    };
    interrupt::supervise(None, work, || report.conclude(&mut shared.lock(), &page))
}

/// Draws the figures of the finished sweep in `directory` without any run, by default into the same directory.
fn redraw(models: &Models, directory: &Path, mut finished: Header, options: &Options) -> Result<Exit> {
    let Options { report: options, consent, .. } = options;
    let shown = directory.display();
    ensure!(!options.json, "{shown}: this sweep is finished; its JSON is in summary.json");
    ensure!(options.junit.is_none(), "{shown}: this sweep is finished; give --junit to `netsplit sweep`");

    let path = directory.join(FINISHED);
    inputs::record(&path);
    let plots = PlotOptions { earlier: finished.plots.clone(), ..options.plots.clone() };
    let mut results = restore(models, &path, &mut finished, consent, &plots)?;
    results.add_runs(&finished, &path)?;
    let SweepResults { plan, rows, .. } = &mut results;
    figures::check_runs(plan, rows, &plots)?;

    let target = options.out.as_deref().unwrap_or(directory);
    let mut out = figures::prepare(target, &[], plan, rows)?;
    figures::draw(plan, rows).add_to(&mut out)?;
    say_written(&out.finish()?);

    if options.verbose {
        let table = directory.join("sweep.csv");
        note(&format!("--verbose has no effect on a finished sweep; {} has its measures", table.display()));
    }

    let page = target.join("index.html");
    if page.exists() {
        let command = if plan.only_measures { "plot" } else { "sweep" };
        note(&format!(
            "{} keeps its figures; to change them, give --plot to `netsplit {command}`",
            page.display()
        ));
    }
    Ok(Exit::Success)
}

/// Returns the files of parts among these files, and in these directories.
fn files(paths: &[PathBuf]) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for path in paths {
        let parts = parts_in(path)?;
        if !path.exists() {
            let why = why_missing(path).unwrap_or("this directory does not exist".to_string());
            say_aside(&format!("{}: {why}", path.display()));
        } else if parts.is_empty() && !path.is_file() {
            say_aside(&format!(
                "{}: there is no part in this directory; expected the --out of `netsplit sweep`",
                path.display()
            ));
        }
        files.extend(parts);
    }
    Ok(files)
}

/// Writes ascending numbers as the array of a batch job: `3,7-9`.
fn ranges(numbers: impl Iterator<Item = u64>) -> String {
    let numbers = Vec::from_iter(numbers);
    let ranges = numbers.chunk_by(|number, next| number + 1 == *next).map(|range| match range {
        [first, .., last] => format!("{first}-{last}"),
        _ => range[0].to_string(),
    });
    Vec::from_iter(ranges).join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_parts_are_written_as_an_array() {
        assert_eq!(ranges([3, 7, 8, 9, 11, 12].into_iter()), "3,7-9,11-12");
        assert_eq!(ranges([].into_iter()), "");
    }
}
