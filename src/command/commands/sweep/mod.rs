//! `netsplit sweep`: runs a scenario under many seeds, and with several settings.
//!
//! Seeds run in parallel, and only their metrics are observed. The lowest failing seed of each check then runs again with
//! its digest. The output is the same for any number of threads, and of [parts](part).

mod cases;
mod cell;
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
pub(crate) mod question;
pub(crate) mod results;
pub(crate) mod row;
mod row_input;
mod row_run;
pub(crate) mod running;
mod saved;
pub(crate) mod state;
mod summary;
mod table;
mod theory;
mod values;
mod verdicts;

use crate::Exit;
use crate::stored::header::Header;
use crate::system::interrupt;
use crate::system::output::{Directory, say_written};
use crate::system::progress::preparing;
use crate::system::terminal::{has_lost_output, report, say};
use anyhow::Result;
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
use row::{Figures, Row};
use saved::Saved;
use state::{Shared, SweepResults};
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
    let Options { plan, part, resume, time: limit, report, .. } = &mut options;
    let mut plan = plan.with_all_sets(models)?;
    // A sweep goes on with the timers that it began with, even if it would be refused today.
    let earlier = if *resume { report.out.as_deref().and_then(Header::any_in) } else { None };
    if let Some(earlier) = &earlier {
        plan.input.rules = earlier.sweep.command.rules;
        plan.input.is_saved = true;
    }
    let time = limit.map(|limit| TimeLimit::start(limit, !report.shrink.no_shrink));
    let figures = match part {
        _ if report.out.is_none() && !plan.only_measures => Figures::None,
        None => Figures::Now,
        Some(_) => Figures::Later,
    };
    let rows = || -> Result<_> {
        let mut rows = plan.rows(models, figures, &report.plots)?;
        if let Some(earlier) = &earlier
            && earlier.is_changed_by_release(&Header::new(&plan, &rows, earlier.part())?)
        {
            plan = plan.as_saved(earlier);
            rows = plan.rows(models, figures, &report.plots)?;
        }

        idle::check(&plan, &rows)?;
        if figures == Figures::Now {
            drawable::check(&plan, &rows)?;
        }
        Ok(rows)
    };
    let rows = interrupt::prepare_within(time, || preparing(rows))?;

    let question;
    if report.out.is_none() && plan.only_measures {
        question = Question::open(&plan, &rows, &report.plots.plot, *limit)?;
        report.out = Some(question.directory.clone());
    }
    run(&options, &plan, rows, time)
}

/// Runs the prepared rows of a plan, and reports them.
fn run(options: &Options, plan: &Plan, mut rows: Vec<Row>, time: Option<TimeLimit>) -> Result<Exit> {
    let Options { part, resume, report, .. } = options;
    let out = report.out.as_deref();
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
    let mut progress = Header::new(plan, &rows, part.unwrap_or(Part::WHOLE))?;
    let saved = out.map(|out| Saved::open(out, &mut progress, &mut rows, *resume)).transpose()?;
    figures::check_windows(plan, &rows, &report.plots)?;

    let driver = Driver {
        turns: progress.left(),
        // `netsplit merge` searches for all parts.
        search_states: if part.is_some() { 0 } else { report.search_states },
        fail_fast: if options.fail_fast { FailFast::All } else { FailFast::None },
        time,
        ..report.driver()
    };
    let shared = Shared::new(plan, rows, directory);
    shared.lock().checkpoint = saved.map(|saved| (saved, progress));
    if options.fail_fast {
        shared.lock().search_flags.push("--fail-fast".to_string());
    }
    if let Some(limit) = options.time {
        shared.lock().search_flags.push(format!("--time {}", format_span(limit)));
    }

    let page = OnceLock::new();
    let work = || {
        running::run(&shared, &driver, &plan.seeds)?;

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
        Some((saved, progress)) if is_over && !has_lost_output() => saved.discard(progress),
        Some((saved, progress)) => saved.say_how_to_resume(progress),
        None => {}
    }
    exit
}

/// Saves a part for `netsplit merge`, which gives the verdicts.
fn conclude_part(results: &mut SweepResults, part: Part) -> Exit {
    report(results.save());
    let (name, runs, failing) =
        (&results.rows[0].runner.scenario.name, results.runs(), results.and_failing());
    say(&format!("{name}  part {part}: {runs} runs finished{failing}"));

    let (saved, progress) = results.checkpoint.as_ref().expect("--part requires --out");
    let failures = results.directory.take().map_or(Ok(Vec::new()), Directory::finish);
    report(failures.map(|failures| say_written(&[Vec::from_iter(saved.path()), failures].concat())));
    if !progress.is_finished() {
        saved.say_how_to_resume(progress);
        return Exit::Interrupted;
    }
    if !has_lost_output() {
        saved.discard_old(progress);
    }
    Exit::Success
}
