//! `netsplit sweep`: runs a scenario under many seeds, and with several settings.
//!
//! Seeds run in parallel, and only their metrics are observed. The lowest failing seed of each check then runs again with
//! its digest and story. The output is the same for any number of threads, and of [parts](part).

mod cases;
pub(crate) mod figures;
pub(crate) mod part;
pub(crate) mod plan;
pub(crate) mod results;
pub(crate) mod running;
mod saved;
mod summary;
mod table;
pub(crate) mod tally;
mod values;

use crate::Exit;
use crate::results::failure::{reduce, save};
use crate::system::interrupt;
use crate::system::output::{Directory, say_written};
use crate::system::terminal::{has_lost_output, say};
use anyhow::Result;
use netsplit::check::experiment::Trial;
use netsplit::check::seeds::Part;
use netsplit::shrink::Options as Search;
use netsplit::time::parse_span;
use netsplit_scenario::failure::Violation;
use netsplit_scenario::models::Models;
use netsplit_scenario::runner::Observe;
use part::Progress;
use plan::Plan;
use results::{ReportOptions, conclude};
use running::Ending;
use saved::Saved;
use std::collections::BTreeSet;
use std::time::Duration;
use tally::{Row, SweepResults};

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
    /// Stop soon after the first failure
    #[arg(long, conflicts_with = "part")]
    fail_fast: bool,
    /// Stop after this much real time, such as 10m. Without --seeds, run until then
    #[arg(long, value_name = "DURATION", value_parser = parse_span, conflicts_with_all = ["part", "resume"])]
    time: Option<Duration>,
    #[command(flatten)]
    report: ReportOptions,
}

pub(crate) fn sweep(models: &Models, options: &Options) -> Result<Exit> {
    let Options { plan, part, resume, report, .. } = options;
    let out = report.out.as_deref();
    let mut rows = plan.rows(models, out.is_some(), &report.plots)?;
    let directory = match part {
        Some(_) if !report.plots.plot.is_empty() => {
            anyhow::bail!("a part draws no figures; give --plot to `netsplit merge`")
        }
        Some(_) if report.junit.is_some() => {
            anyhow::bail!("a part has no verdicts; give --junit to `netsplit merge`")
        }
        Some(_) => out.map(Directory::for_failures).transpose()?,
        None => report.directory(plan, &rows)?,
    };
    let mut progress = Progress::new(plan, &rows, part.unwrap_or(Part::WHOLE))?;
    let saved = out.map(|out| Saved::open(out, &mut progress, &mut rows, *resume));
    let mut saved = saved.transpose()?;
    interrupt::listen();
    let ending = running::run(&mut progress, &mut rows, options, saved.as_mut())?;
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
    if !resume {
        rows.iter_mut().for_each(|row| row.mark_vacuous(plan.seeds.start));
    }
    let mut plan = plan.clone();
    if ending == Ending::Time {
        plan.seeds.end = plan.seeds.start + rows[0].tally.seeds;
    }
    let results =
        SweepResults { plan: &plan, rows, missing: String::new(), failed_fast: ending == Ending::Failure };
    let exit = conclude(results, directory, report)?;
    let is_over = progress.is_finished() || ending == Ending::Time;
    match saved {
        Some(saved) if is_over && !has_lost_output() => saved.discard(&progress),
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
