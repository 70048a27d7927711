//! `netsplit sweep`: runs a scenario under many seeds, and with several settings.
//!
//! Seeds run in parallel, and only their metrics are observed. The lowest failing seed of each check then runs again with
//! its digest. The output is the same for any number of threads, and of [parts](part).

mod blocks;
mod cases;
mod cell;
mod checkpoint;
mod choice;
mod comparison;
mod drawable;
mod failures;
pub(crate) mod figures;
mod idle;
mod meanings;
mod measured;
mod page;
pub(crate) mod part;
pub(crate) mod plan;
pub(crate) mod plot;
mod plotted;
#[cfg(target_family = "wasm")]
mod preview;
pub(crate) mod question;
pub(crate) mod restore;
pub(crate) mod results;
pub(crate) mod row;
mod row_input;
mod row_run;
pub(crate) mod running;
mod settling;
pub(crate) mod state;
mod summary;
mod table;
mod theory;
mod values;
mod verdicts;

use crate::Exit;
use crate::stored::header::{Chooses, Header};
use crate::system::interrupt;
use crate::system::output::SharedDirectory;
use crate::system::progress::preparing;
use crate::system::terminal::{has_lost_output, note, report, say, say_written};
use anyhow::{Result, ensure};
use checkpoint::Checkpoint;
use netsplit::check::seeds::Part;
use netsplit::check::shrink::Options as Search;
use netsplit::internal::driver::{Driver, FailFast, TimeLimit};
use netsplit::internal::tally::Extent;
use netsplit::simulation::time::{format_span, parse_span};
use netsplit_scenario::Models;
use page::SweepPage;
use plan::Plan;
use question::Question;
use results::ReportOptions;
use row::Figures;
use state::{Out, Shared, SweepResults};
use std::sync::OnceLock;
use std::time::Duration;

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
    /// Start no seed after the first failure
    #[arg(long, conflicts_with = "part")]
    fail_fast: bool,
    /// Stop after this much real time, such as 10m, including shrinking. Without --seeds, run until then
    #[arg(long, value_name = "DURATION", value_parser = parse_span, conflicts_with_all = ["part", "resume"])]
    time: Option<Duration>,
    #[command(flatten)]
    report: ReportOptions,
}

pub(crate) fn sweep(models: &Models, mut options: Options) -> Result<Exit> {
    let plan = options.plan.with_all_sets(models)?;
    let time = options.time.map(|limit| TimeLimit::start(limit, !options.report.shrink.no_shrink));
    let results = interrupt::prepare_within(time, || preparing(|| prepare(models, plan, &options)))?;

    let question;
    if options.report.out.is_none() && results.plan.only_measures {
        question = Question::open(&results, &options.report.plots.plot, options.time)?;
        options.report.out = Some(question.directory.clone());
    }
    run(&options, results, time)
}

/// Prepares the rows of a plan, and refuses those that would waste their runs.
fn prepare(models: &Models, mut plan: Plan, options: &Options) -> Result<SweepResults> {
    let ReportOptions { out, plots, .. } = &options.report;
    let figures = match options.part {
        _ if out.is_none() && !plan.only_measures => Figures::None,
        None => Figures::Now,
        Some(_) => Figures::Later,
    };

    // A sweep goes on with the timers and defaults that it began with, even if it would be refused today.
    let begun = match out {
        Some(out) if options.resume => Header::find(out, options.part.unwrap_or(Part::WHOLE)),
        _ => None,
    };
    if let Some(begun) = &begun {
        if begun.sweep.command.rules != plan.input.rules {
            note("this sweep goes on with the default clients and timers of the release that began it");
        }
        plan.input.rules = begun.sweep.command.rules;
        plan.input.is_saved = true;
        if begun.sweep.command.chooses == Chooses::Nothing {
            plan.chooses = Chooses::Nothing;
        }
    }
    let mut results = SweepResults::new(models, plan, figures, plots)?;
    settling::restrict(&mut results);
    if let Some(mut begun) = begun
        && let Some(plan) = restore::saved_plan(models, &mut begun, &results)?
    {
        results = SweepResults::new(models, plan, figures, plots)?;
    }

    idle::check(&results.plan, &results.rows)?;
    if figures == Figures::Now {
        drawable::check(&results.plan, &results.rows)?;
    }
    Ok(results)
}

/// Runs the prepared rows, and reports them.
fn run(options: &Options, mut results: SweepResults, time: Option<TimeLimit>) -> Result<Exit> {
    let Options { part, resume, report, .. } = options;
    let plan = &results.plan.clone();
    results.directory = if part.is_some() {
        ensure!(report.plots.plot.is_empty(), "a part draws no figures; give --plot to `netsplit merge`");
        ensure!(report.junit.is_none(), "a part has no verdicts; give --junit to `netsplit merge`");
        report.out.as_deref().map(SharedDirectory::open).transpose()?.map(Out::Part)
    } else {
        report.directory(plan, &results.rows)?
    };

    settling::begin(&mut results);
    let mut turns = 0..plan.runs(results.rows.len());
    if let Some(out) = &report.out {
        let header = results.header(part.unwrap_or(Part::WHOLE));
        let checkpoint = Checkpoint::open(out, header, &mut results.rows, &mut results.builder, *resume)?;
        turns = checkpoint.header.left();
        results.checkpoint = Some(checkpoint);
    }
    figures::check_runs(plan, &results.rows, &report.plots)?;

    let mut driver = Driver { turns, time, ..report.driver() };
    if part.is_some() {
        // `netsplit merge` searches for all parts.
        driver.search_states = 0;
    }
    if options.fail_fast {
        driver.fail_fast = FailFast::All;
        results.search_flags.push("--fail-fast".to_string());
    }
    if let Some(limit) = options.time {
        results.search_flags.push(format!("--time {}", format_span(limit)));
    }

    let shared = Shared::new(results);
    let page = OnceLock::new();
    let work = || {
        match plan.chooses {
            Chooses::Nothing => running::run(&shared, &driver, &plan.seeds)?,
            Chooses::Times | Chooses::TimesAndSeeds => running::settle(&shared, &driver)?,
        }

        // Only all runs together show that a key has no effect.
        let is_whole = shared.lock().extent() == Extent::Whole;
        if is_whole && part.is_none() {
            idle::check(plan, &shared.lock().rows)?;
        }
        match part {
            // Its failures can be replayed before the other parts are finished.
            Some(_) => self::report(failures::examine(&shared, Search { runs: 0, threads: 1 }, false)),
            None => report.prepare(&shared, &page),
        }
        Ok(())
    };
    interrupt::supervise(time, work, || match part {
        Some(part) => conclude_part(&mut shared.lock(), *part),
        None => conclude(&mut shared.lock(), report, &page),
    })
}

/// Reports a sweep, and keeps its runs if it can be resumed.
fn conclude(results: &mut SweepResults, options: &ReportOptions, page: &OnceLock<SweepPage>) -> Exit {
    let is_over = results.extent() == Extent::Whole;
    if !is_over {
        report(results.save());
    }

    let exit = options.conclude(results, page);
    match &results.checkpoint {
        Some(checkpoint) if is_over && !has_lost_output() => checkpoint.discard(),
        Some(checkpoint) => checkpoint.say_how_to_resume(),
        None => {}
    }
    exit
}

/// Saves a part for `netsplit merge`, which gives the verdicts.
fn conclude_part(results: &mut SweepResults, part: Part) -> Exit {
    report(results.save());
    let name = &results.rows[0].runner.scenario.name;
    say(&format!("{name}  part {part}: {} runs finished{}", results.runs(), results.and_failing()));

    let checkpoint = results.checkpoint.as_ref().expect("--part requires --out");
    let mut files = Vec::from_iter(checkpoint.path());
    if let Some(Out::Part(directory)) = results.directory.take() {
        files.extend(directory.failures);
    }
    say_written(&files);
    if !checkpoint.header.left().is_empty() {
        checkpoint.say_how_to_resume();
        return Exit::Interrupted;
    }
    if !has_lost_output() {
        checkpoint.discard_old();
    }
    Exit::Success
}
