//! `netsplit sweep`: runs a scenario under many seeds, and with several settings.
//!
//! Seeds run in parallel, and only their metrics are observed. The lowest failing seed of each check then runs again with
//! its digest and story. The output is the same for any number of threads, and of [parts](part).

#![allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "runs are saved every few seconds")]

pub(crate) mod part;
pub(crate) mod plan;
pub(crate) mod results;
mod saved;
mod summary;
mod table;
pub(crate) mod tally;
mod values;

use crate::Exit;
use crate::results::failure::{reduce, save};
use crate::system::interrupt;
use crate::system::output::{Directory, say_written};
use crate::system::terminal::{has_lost_output, report, runs_bar, say};
use anyhow::Result;
use netsplit::check::experiment::Trial;
use netsplit::check::seeds::Part;
use netsplit::shrink::Options as Search;
use netsplit_scenario::failure::Violation;
use netsplit_scenario::models::Models;
use netsplit_scenario::runner::{Finished, Observe};
use netsplit_scenario::seeds::SeedLoop;
use part::Progress;
use plan::Plan;
use results::{ReportOptions, conclude};
use saved::Saved;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};
use tally::{Row, SweepResults, Tally};

/// The arguments of `netsplit sweep`.
#[derive(clap::Args)]
pub(crate) struct Options {
    #[command(flatten)]
    plan: Plan,
    /// Run one of N equal parts, and save it in the directory of --out for `netsplit merge`
    #[arg(long, value_name = "K/N", requires = "out", conflicts_with = "json")]
    part: Option<Part>,
    /// Continue from the runs that an earlier command has saved in the directory of --out, if it was interrupted or killed
    #[arg(long, requires = "out")]
    resume: bool,
    #[command(flatten)]
    report: ReportOptions,
}

pub(crate) fn sweep(models: &Models, options: &Options) -> Result<Exit> {
    let Options { plan, part, resume, report } = options;
    let out = report.out.as_deref();
    let mut rows = plan.rows(models, out.is_some())?;
    let directory = match part {
        Some(_) => out.map(Directory::for_failures).transpose()?,
        None => report.directory()?,
    };
    let mut progress = Progress::new(plan, &rows, part.unwrap_or(Part::WHOLE))?;
    let saved = out.map(|out| Saved::open(out, &mut progress, &mut rows, *resume));
    let mut saved = saved.transpose()?;
    interrupt::listen();
    run(&mut progress, &mut rows, options, saved.as_mut())?;
    if let (Some(part), Some(mut saved)) = (part, saved.take_if(|_| part.is_some())) {
        saved.save(&progress, &rows)?;
        let (finished, failing) = (progress.finished, rows.iter().map(|row| row.tally.failing).sum::<u64>());
        say(&format!(
            "{}  part {part}: {finished} runs finished, {failing} failing",
            rows[0].runner.scenario.name
        ));
        let failures = save_failures(&rows, directory)?;
        say_written(&[saved.path().into_iter().collect(), failures].concat());
        if !progress.is_finished() {
            saved.say_how_to_resume(&progress);
            return Ok(Exit::Interrupted);
        }
        saved.discard_old(&progress);
        return Ok(Exit::Success);
    }
    let exit = conclude(SweepResults { plan, rows, missing: String::new() }, directory, report)?;
    match saved {
        Some(saved) if progress.is_finished() && !has_lost_output() => saved.discard(&progress),
        Some(saved) => saved.say_how_to_resume(&progress),
        None => {}
    }
    Ok(exit)
}

/// Saves the lowest failing seed of each check, to be replayed before the other parts are finished. Returns the paths.
fn save_failures(rows: &[Row], directory: Option<Directory>) -> Result<Vec<String>> {
    let Some(mut directory) = directory else { return Ok(Vec::new()) };
    for Row { runner, tally, .. } in rows {
        let seeds: BTreeSet<u64> = tally.checks.iter().filter_map(|check| check.lowest_failing).collect();
        for seed in seeds {
            let finished = runner.run(&Trial::of(seed), &Observe::STORY)?;
            let violation = Violation::Seed { seed, finished: &finished, command: String::new() };
            save(&reduce(runner, &violation, Search { runs: 0, threads: 1 })?.file, Some(&mut directory));
        }
    }
    directory.finish()
}

/// How often a sweep saves its runs.
const SAVE_EVERY: Duration = Duration::from_secs(10);

/// Runs the rest of a part, and saves it from time to time. Rows take turns, so after an interrupt their numbers of seeds
/// differ by at most one.
fn run(
    progress: &mut Progress,
    rows: &mut [Row],
    options: &Options,
    mut saved: Option<&mut Saved>,
) -> Result<()> {
    let threads = options.report.jobs.threads();
    let count = |runs: Range<u64>| runs.end - runs.start;
    let bar = runs_bar(count(progress.left()));
    while !progress.is_finished() && !interrupt::happened() {
        let began = Instant::now();
        let goes_on = || !interrupt::happened() && began.elapsed() < SAVE_EVERY;
        let (runners, tallies): (_, Vec<Mutex<&mut Tally>>) = rows
            .iter_mut()
            .map(|row| ((&row.runner, options.plan.seeds.clone()), Mutex::new(&mut row.tally)))
            .unzip();
        let add = |row: usize, seed, finished: Finished| {
            tallies[row].lock().unwrap_or_else(PoisonError::into_inner).add(seed, &finished);
        };
        let (turns, all) = (progress.left(), SeedLoop::new(runners, threads, &goes_on));
        progress.finished +=
            SeedLoop { turns, fail_fast: false, each: Some(&add), tick: &|| bar.inc(1), ..all }.run()?.turns;
        if let Some(saved) = saved.as_mut().filter(|saved| saved.path().is_some() || !progress.is_finished())
        {
            report(saved.save(progress, rows));
        }
    }
    bar.finish_and_clear();
    Ok(())
}
