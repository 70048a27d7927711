//! `netsplit merge`: adds up the parts of a sweep, and reports them like a sweep on one machine. Of a finished
//! sweep, it only draws the figures again.

use super::sweep::plan::Plan;
use super::sweep::row::{Figures, Row};
use crate::Exit;
use crate::arguments::PlotOptions;
use crate::commands::sweep::part::{FINISHED, parts_in, scenarios_of};
use crate::commands::sweep::results::ReportOptions;
use crate::commands::sweep::state::Shared;
use crate::commands::sweep::{figures, question, running};
use crate::consent::Consent;
use crate::resolve::{Named, resolve};
use crate::stored::fingerprints::{EARLIER_TIMES, may_have_other_times};
use crate::stored::header::Header;
use crate::system::interrupt;
use crate::system::output::say_written;
use crate::system::terminal::say_aside;
use anyhow::{Context, Result, ensure};
use netsplit::internal::driver::Driver;
use netsplit_scenario::Models;
use netsplit_scenario::internal::file::{inputs, shipped, why_missing};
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
        return redraw(models, directory, &finished, options);
    }
    let mut parts: BTreeMap<u64, (PathBuf, Header)> = BTreeMap::new();
    for path in files(&paths)? {
        inputs::record(&path);
        let Some(progress) = Header::read(&path)? else { continue };
        if let Some((first, other)) = parts.values().next() {
            progress.check_same(&path, other, &first.display().to_string())?;
        }
        if let Some((other, known)) = parts.get(&progress.part) {
            let (name, other, part) = (path.display(), other.display(), progress.part);
            say_aside(&format!("{name}: part {part} again, as in {other}; only one of them counts"));
            if known.finished >= progress.finished {
                continue;
            }
        }
        parts.insert(progress.part, (path, progress));
    }
    // Parts from other machines may name a file that only those have.
    let has_scenario = |(_, part): &&(PathBuf, Header)| part.sweep.command.scenario.is_file();
    let sample = parts.values().find(has_scenario).or(parts.values().next());
    let (first, sample) = sample.context("there is no part among these files and directories")?;
    let (ref plan, mut rows) = restore(models, first, sample, &options.consent, &options.report.plots)?;
    sample.warn_of_engine(first);
    let directory = options.report.directory(plan, &rows)?;
    for (path, part) in parts.values() {
        part.add_runs(path, &mut rows)?;
    }
    figures::check_windows(plan, &rows, &options.report.plots)?;
    let is_missing = |part: &u64| !parts.get(part).is_some_and(|(_, progress)| progress.is_finished());
    let finished = rows.iter().map(|row| row.tally.seeds).max().unwrap_or(0);
    let shared = Shared::new(plan, rows, directory);
    shared.lock().missing = ranges((1..=sample.part().of).filter(is_missing));

    let report = &options.report;
    let searched = plan.seeds.start..plan.seeds.start + finished.min(SEARCHED_SEEDS);
    let search_states = if plan.only_measures { 0 } else { report.search_states };
    if finished > SEARCHED_SEEDS && search_states > 0 {
        say_aside(&format!(
            "netsplit: the other search strategies run for as long as {SEARCHED_SEEDS} of the seeds take"
        ));
    }
    if plan.only_measures && report.out.is_none() {
        say_aside("note: add --out DIR to draw the figures");
    }
    let page = OnceLock::new();
    let work = || {
        running::run(
            &shared,
            &Driver { turns: Driver::NO_TURNS, search_states, ..report.driver() },
            &searched,
        )?;
        report.prepare(&shared, &page);
        Ok(())
    };
    interrupt::supervise(None, work, || report.conclude(&mut shared.lock(), &page))
}

/// Draws the figures of the finished sweep in `directory` without any run, by default into the same directory.
fn redraw(models: &Models, directory: &Path, finished: &Header, options: &Options) -> Result<Exit> {
    let Options { report: options, consent, .. } = options;
    let path = directory.join(FINISHED);
    ensure!(!options.json, "{}: this sweep is finished; its JSON is in summary.json", directory.display());
    ensure!(
        options.junit.is_none(),
        "{}: this sweep is finished; give --junit to `netsplit sweep`",
        directory.display()
    );
    inputs::record(&path);
    let plots = PlotOptions { earlier: finished.plots.clone(), ..options.plots.clone() };
    let (ref plan, mut rows) = restore(models, &path, finished, consent, &plots)?;
    finished.add_runs(&path, &mut rows)?;
    figures::check_windows(plan, &rows, &plots)?;

    let target = options.out.as_deref().unwrap_or(directory);
    let mut out = figures::prepare(target, &[], plan, &rows)?;
    figures::draw(plan, &mut rows).add_to(&mut out)?;
    say_written(&out.finish()?);

    if options.verbose {
        let table = directory.join("sweep.csv");
        say_aside(&format!(
            "note: --verbose has no effect on a finished sweep; {} has its measures",
            table.display()
        ));
    }

    let page = target.join("index.html");
    if page.exists() {
        say_aside(&format!(
            "note: {} keeps its figures; to change them, give --plot to `netsplit {}`",
            page.display(),
            if plan.only_measures { "plot" } else { "sweep" }
        ));
    }
    Ok(Exit::Success)
}

/// Returns the plan of a saved sweep, and its rows without runs.
///
/// It prefers the scenario as it is now, whose titles and figures may have been edited. It refuses a file
/// that would give other runs, because the commands that repeat a run name that file.
fn restore(
    models: &Models,
    path: &Path,
    saved: &Header,
    consent: &Consent,
    plots: &PlotOptions,
) -> Result<(Plan, Vec<Row>)> {
    let mut plan = Plan::of_stored(&saved.sweep.command);
    plan.input.consent = consent.clone();

    let changed = match plan.rows(models, Figures::Later, plots) {
        Ok(rows) => {
            let now = Header::new(&plan, &rows, saved.part())?;
            if saved.is_changed_by_release(&now) {
                return as_saved(
                    models,
                    path,
                    saved,
                    &plan,
                    plots,
                    "a default or a built-in scenario has changed",
                );
            }
            match saved.check_identity(path, &now, "the scenario as it is now") {
                Ok(()) => return Ok((plan, rows)),
                Err(_) if may_have_other_times(&saved.sweep, &scenarios_of(&rows)) => Ok(rows),
                Err(error) => Err(error),
            }
        }
        Err(_) if is_scenario_gone(saved, &plan, models) => {
            return as_saved(models, path, saved, &plan, plots, "its scenario is not here");
        }
        Err(error) => Err(error),
    };

    let mut earlier = plan.clone();
    earlier.input.set.0.push(EARLIER_TIMES.to_string());
    if let Ok(rows) = earlier.rows(models, Figures::Later, plots)
        && compare(path, saved, &earlier, &rows).is_ok()
    {
        return Ok((earlier, rows));
    }

    let rows = changed?;
    let why = "the scenario has changed, or an earlier version read other times from its tables";
    say_aside(&format!("warning: {}: {why}; these are the saved results", path.display()));
    Ok((plan, rows))
}

/// Fails if the scenario of these rows is not the saved one.
fn compare(path: &Path, saved: &Header, plan: &Plan, rows: &[Row]) -> Result<()> {
    let now = Header::new(plan, rows, saved.part())?;
    saved.check_identity(path, &now, "the scenario as it is now")
}

/// Returns whether a name on the saved command line no longer stands for a scenario that the file contains.
fn is_scenario_gone(saved: &Header, plan: &Plan, models: &Models) -> bool {
    let exists = |name: &PathBuf| match resolve(models, name) {
        Ok(Named::Scenario(file)) => file.is_file() || shipped::text(&file).is_some(),
        named => named.is_ok(),
    };
    !saved.scenarios.is_empty() && !plan.scenarios().all(exists)
}

/// Like [`restore`], with the scenarios and the values that the file contains.
fn as_saved(
    models: &Models,
    path: &Path,
    saved: &Header,
    plan: &Plan,
    plots: &PlotOptions,
    reason: &str,
) -> Result<(Plan, Vec<Row>)> {
    let plan = plan.as_saved(saved);
    let rows = plan.rows(models, Figures::Later, plots)?;
    say_aside(&format!("note: {}: {reason}; using the saved one", path.display()));
    Ok((plan, rows))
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
    let mut ranges: Vec<(u64, u64)> = Vec::new();
    for number in numbers {
        match ranges.last_mut() {
            Some((_, last)) if *last + 1 == number => *last = number,
            _ => ranges.push((number, number)),
        }
    }
    let range = |(first, last): &(u64, u64)| {
        if first == last { first.to_string() } else { format!("{first}-{last}") }
    };
    ranges.iter().map(range).collect::<Vec<_>>().join(",")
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
