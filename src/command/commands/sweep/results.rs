//! Turns the runs of a sweep into its output: searches, explains failures, draws figures, and writes the page.

use super::plan::Plan;
use super::summary;
use super::tally::{FailingCheck, Row, SweepResults};
use crate::Exit;
use crate::commands::arguments::Jobs;
use crate::commands::shrink::ShrinkOptions;
use crate::models::{AnyModel, Models};
use crate::results::failure_file::FailureFile;
use crate::results::page::{of_case, of_seed, page, whole};
use crate::runner::{Observe, reason};
use crate::system::interrupt;
use crate::system::output::Folder;
use crate::system::terminal::{progress_bar, report, say, say_aside};
use anyhow::Result;
use netsplit::check::Way;
use netsplit::check::experiment::Trial;
use netsplit::check::opening::Found;
use netsplit::check::shrink::Shrunk;
use netsplit::judge::Checked;
use netsplit::page::{self, Page};
use netsplit::plot::Figure;
use netsplit::plot::sweep::{self, Runs, SweepData};
use netsplit::time::Time;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::ops::Range;
use std::path::PathBuf;

/// How `sweep` and `merge` explain and write their results.
#[derive(clap::Args)]
pub(crate) struct ReportOptions {
    #[command(flatten)]
    pub(crate) jobs: Jobs,
    /// Write a page, plots, a table, a summary and failures into this folder
    #[arg(long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
    /// Print one JSON object instead of the summary
    #[arg(long)]
    json: bool,
    /// Maximum number of states of the exhaustive search before the seeds; 0 also leaves out random walks and spread delays
    #[arg(long, value_name = "N", default_value_t = 20_000)]
    search_states: usize,
    #[command(flatten)]
    shrink: ShrinkOptions,
}

impl ReportOptions {
    /// Prepares the folder of `--out`.
    pub(crate) fn folder(&self) -> Result<Option<Folder>> {
        let files = ["index.html", "summary.json", "sweep.csv"];
        self.out.as_deref().map(|out| Folder::prepare(out, &files, &sweep::names())).transpose()
    }
}

/// Explains the failures of a sweep, and prints and writes its results.
pub(crate) fn conclude(
    models: &Models,
    mut results: SweepResults<'_>,
    mut folder: Option<Folder>,
    options: &ReportOptions,
) -> Result<Exit> {
    for row in results.rows.iter_mut().filter(|_| !interrupt::happened()) {
        row.searched = search(row, &results.plan.seeds, options, folder.as_mut())?;
    }
    for row in &mut results.rows {
        let model = models.of(&row.scenario)?;
        (row.failures, row.shown) = explain(model, results.plan, row, folder.as_mut(), options)?;
    }

    let summary = summary::json(&results);
    match options.json {
        true => say(&summary.to_string()),
        false => summary::print(&results),
    }
    if let Some(mut folder) = folder {
        let written = draw(results.plan, &results.rows).and_then(|(figures, not_drawn)| {
            figures.iter().try_for_each(|figure| folder.add_figure(figure))?;
            folder.add_page(page_of(models, &results, figures)?)?;
            folder.add("sweep.csv", summary::csv(&results.rows))?;
            folder.add("summary.json", format!("{summary:#}\n"))?;
            Ok((folder.finish()?, not_drawn))
        });
        match written {
            Ok((written, not_drawn)) if !options.json => {
                summary::print_written(&results, &written, &not_drawn);
            }
            written => report(written),
        }
    }
    let is_violated = results.rows.iter().any(|row| row.searched.is_some() || row.tally.failing > 0);
    Ok(match results.rows.iter().all(Row::holds) {
        _ if !results.missing.is_empty() && !is_violated => Exit::Undecided,
        _ if results.missing.is_empty() && !results.is_complete() => Exit::Interrupted,
        true => Exit::Success,
        false => Exit::Violated,
    })
}

/// Draws the plots of the scenario, or all suitable ones if it lists none. Also returns the names of the suitable plots
/// that were not drawn.
fn draw(plan: &Plan, rows: &[Row]) -> Result<(Vec<Figure>, Vec<&'static str>)> {
    let Row { scenario, .. } = &rows[0];
    let settings: Vec<Runs> = rows.iter().map(described).collect();
    let sweep = SweepData { title: scenario.title(), keys: &plan.vary, settings: settings.iter().collect() };
    let listed: Vec<&str> = scenario.content.plots.iter().map(|name| name.get_ref().as_str()).collect();
    let suitable = sweep::suitable(&sweep);
    let names = if listed.is_empty() { suitable.clone() } else { listed };
    let others = suitable.into_iter().filter(|name| !names.contains(name)).collect();
    let figures = names.into_iter().map(|name| sweep::figure(name, &sweep)).collect::<Result<_, _>>()?;
    Ok((figures, others))
}

/// Returns the runs of a row, with what figures need beyond their metrics.
fn described(Row { scenario, tally, .. }: &Row) -> Runs {
    let faults = scenario.content.faults.iter().map(|entry| entry.get_ref());
    let victims = faults
        .filter_map(|fault| Some((Time::ZERO + scenario.span(&fault.at).ok()?, fault.victim()?.to_string())));
    let counted = tally.counts.clone().into_iter().collect();
    tally.runs.clone().with_victims(victims.collect()).with_counted(counted)
}

/// The maximum number of rows without a failure from which the page of a sweep shows a run, for comparison.
const MOST_COMPARED: usize = 4;

/// Returns the page of a sweep: its figures, its failures, and a run of each row that holds.
fn page_of(models: &Models, results: &SweepResults<'_>, figures: Vec<Figure>) -> Result<Page> {
    let SweepResults { plan: Plan { input, seeds, .. }, rows, missing } = results;
    let (mut failing, mut holding) = (Vec::new(), Vec::new());
    for row in rows {
        let values: Vec<&str> = row.values.iter().map(|(_, value)| value.as_str()).collect();
        let values = values.join(", ");
        let named = |run: &page::Run| match values.is_empty() {
            true => run.clone(),
            false => page::Run { name: format!("{values}: {}", run.name), ..run.clone() },
        };
        if let Some(Shrunk { case, failure, .. }) =
            row.searched.as_ref().and_then(|(_, found)| found.shrunk.as_ref())
        {
            let model = models.of(&row.scenario)?;
            failing.push(named(&of_case(model, &row.scenario, &row.runner, case, failure)?));
        }
        failing.extend(row.shown.iter().map(named));
        if row.holds() && holding.len() < MOST_COMPARED {
            let finished = row.runner.run(&Trial::of(seeds.start), &Observe::OVERVIEW)?;
            let line = input.run_line(seeds.start, &row.values);
            holding.push(page::Run { name: values, ..whole(&row.scenario, &finished, seeds.start, line)? });
        }
    }
    let runs: u64 = rows.iter().map(|row| row.tally.seeds).sum();
    let failures: u64 = rows.iter().map(|row| row.tally.failing).sum();
    let unjudged: u64 = rows.iter().map(|row| row.tally.unjudged()).sum();
    let mut about = match rows.iter().all(Row::holds) {
        true if unjudged > 0 => {
            format!("No check is violated in {runs} runs. In {unjudged} of them, not all are judged.")
        }
        true => format!("All checks hold in all {runs} runs."),
        false => format!("{failures} of {runs} runs violate a check."),
    };
    if rows.iter().any(|row| row.searched.is_some()) {
        about += " The search before them has found a violation.";
    }
    if !missing.is_empty() {
        about += &format!(" Parts are missing: {missing}.");
    }
    let figures = figures.into_iter().map(|figure| (figure.name.to_string(), figure.svg)).collect();
    Ok(Page { figures, ..page(&rows[0].scenario, about, [failing, holding].concat()) })
}

/// Searches every order of the first events, takes random walks, and spreads delays. Saves the violation if there is one.
fn search(
    row: &Row,
    seeds: &Range<u64>,
    options: &ReportOptions,
    folder: Option<&mut Folder>,
) -> Result<Option<(Way, FailingCheck)>> {
    let (experiment, threads) = (&row.runner.experiment, options.jobs.threads());
    let bar = progress_bar(None, "{spinner} searching beyond the seeds, {elapsed}");
    let goes_on = || {
        bar.tick();
        !interrupt::happened()
    };
    let say_why = |why: &str| {
        // Every program reads its clock, and nobody expects an exhaustive search of one.
        if !row.scenario.has_programs() {
            say_aside(&format!("netsplit: {why}"));
        }
    };
    let found = experiment.beside_seeds(options.search_states, seeds, threads, &goes_on, &say_why);
    bar.finish_and_clear();
    let Some(Found { case, violated, way }) = found else { return Ok(None) };
    let shrunk = options.shrink.shrink(&row.runner, &case, Some(&violated));
    let smallest = shrunk.as_ref().map_or(&case, |shrunk| &shrunk.case);
    let failure = FailureFile::of_case(&row.runner, &row.scenario, smallest, &violated.name)?;
    let file = failure.save(folder);
    let (check, reason) = (violated.name.clone(), reason(&violated));
    Ok(Some((way, FailingCheck { check, seed: case.seed, reason, file, shrunk })))
}

/// The reason of a violation that a second run of its seed does not show.
const NOT_REPEATED: &str = "the model is not deterministic: only one of two runs of this seed violates it";

/// The checks of a failing seed, the path of its failure file, and the shrunk failure.
type Explained = (Vec<Checked>, Option<String>, Option<Shrunk>);

/// Runs the lowest failing seed of each check again, shrinks it and saves it. With a folder, also returns the runs for its
/// page.
fn explain(
    model: &dyn AnyModel,
    plan: &Plan,
    row: &Row,
    mut folder: Option<&mut Folder>,
    options: &ReportOptions,
) -> Result<(Vec<FailingCheck>, Vec<page::Run>)> {
    let observe = if folder.is_some() { Observe::PAGE } else { Observe::STORY };
    let mut shown = Vec::new();
    let mut runs: BTreeMap<u64, Explained> = BTreeMap::new();
    let mut failures = Vec::new();
    for check in &row.tally.checks {
        let Some(seed) = check.lowest_failing else { continue };
        if let Entry::Vacant(vacant) = runs.entry(seed) {
            let finished = row.runner.run(&Trial::of(seed), &observe)?;
            let shrunk = options.shrink.shrink(&row.runner, &finished.case(seed), finished.violated());
            let file = finished.violated().and_then(|_| {
                let failure = FailureFile::new(&row.scenario, seed, &finished);
                failure.with_shrunk(&row.runner, shrunk.as_ref()).save(folder.as_deref_mut())
            });
            if folder.is_some() {
                let line = plan.input.run_line(seed, &row.values);
                let whole = whole(&row.scenario, &finished, seed, line)?;
                shown.extend(of_seed(model, &row.scenario, &row.runner, whole, shrunk.as_ref())?);
            }
            vacant.insert((finished.checks, file, shrunk));
        }
        let (checks, file, shrunk) = &runs[&seed];
        let again = checks.iter().find(|again| again.name == check.name && !again.holds());
        failures.push(FailingCheck {
            check: check.name.clone(),
            seed,
            reason: again.map_or(NOT_REPEATED.to_string(), reason),
            file: again.and(file.clone()),
            shrunk: shrunk.clone().filter(|shrunk| shrunk.failure.property == check.name),
        });
    }
    Ok((failures, shown))
}
