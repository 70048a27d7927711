//! `netsplit shrink`, and shrinking for the other commands.

use super::arguments::Jobs;
use super::course::solution::check_compiled;
use crate::Exit;
use crate::models::Models;
use crate::results::failure_file::{Saved, replay_line};
use crate::results::rust_test;
use crate::runner::{Observe, Runner};
use crate::system::interrupt;
use crate::system::output::Folder;
use crate::system::terminal::{progress_bar, report, say};
use anyhow::{Result, bail};
use netsplit::check::experiment::{Stop, Trial};
use netsplit::check::scene::Scene;
use netsplit::check::shrink::{Base, Case, Options as Search, Progress, Shrunk, Size};
use netsplit::judge::Checked;
use std::path::PathBuf;

/// The arguments of `netsplit shrink`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// The failure file
    file: PathBuf,
    /// Maximum number of runs
    #[arg(long, value_name = "N", default_value_t = 20_000)]
    runs: u64,
    #[command(flatten)]
    jobs: Jobs,
    /// Write a page and the shrunk failure into this folder [default: netsplit-failures, without a page]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

pub(crate) fn shrink(models: &Models, options: &Options) -> Result<Exit> {
    let mut saved = Saved::read(models, &options.file)?;
    check_compiled(&saved.scenario.text.text)?;
    let mut folder = options.out.as_deref().map(Folder::for_page).transpose()?;
    let search = Search { runs: options.runs, threads: options.jobs.threads() };
    let run = saved.run()?;
    let Some(check) = saved.violated(&run) else {
        saved.say_comparison(&run);
        return Ok(Exit::Violated);
    };
    interrupt::listen();
    let Some(shrunk) = shrunk(&saved.runner, &saved.case(), check, search) else {
        if interrupt::happened() {
            return Ok(Exit::Interrupted);
        }
        bail!("{}: the failure is not deterministic", options.file.display());
    };
    say_shrunk(&saved.runner, &shrunk);
    say(&match rust_test::test(saved.model, &saved.scenario, &shrunk.case, &shrunk.failure) {
        Some(test) => format!("\nAs a test:\n\n{test}"),
        None => {
            "\nNo test: the scenario needs other files, is too long, or has programs as nodes.".to_string()
        }
    });
    let page =
        folder.as_mut().map(|folder| folder.add_page(saved.page(Some((&shrunk.case, &shrunk.failure)))?));
    report(page.transpose());
    let file = saved.file.with_shrunk(&saved.runner, Some(&shrunk));
    if let Some(path) = file.save(folder.as_mut()) {
        say(&format!("\n  replay  {}", replay_line(&path)));
    }
    report(folder.map(Folder::finish).transpose());
    Ok(if interrupt::happened() { Exit::Interrupted } else { Exit::Success })
}

/// How `run`, `sweep` and `explore` shrink failures.
#[derive(clap::Args)]
pub(crate) struct ShrinkOptions {
    /// Do not shrink failures
    #[arg(long)]
    pub(crate) no_shrink: bool,
    /// Maximum number of runs to shrink a failure
    #[arg(long, value_name = "N", default_value_t = 5_000)]
    shrink_runs: u64,
}

impl ShrinkOptions {
    /// Returns the limits of the search, without runs for `--no-shrink`.
    pub(crate) fn search(&self, jobs: &Jobs) -> Search {
        Search { runs: if self.no_shrink { 0 } else { self.shrink_runs }, threads: jobs.threads() }
    }

    /// Shrinks a case that violates `check`. Returns `None` without a check or with `--no-shrink`, or if the violation
    /// does not occur again.
    pub(crate) fn shrink(&self, runner: &Runner, case: &Case, check: Option<&Checked>) -> Option<Shrunk> {
        let search = Search { runs: self.shrink_runs, ..Search::default() };
        shrunk(runner, case, check.filter(|_| !self.no_shrink)?, search)
    }
}

/// Shrinks a case that violates `check`, until a signal stops it. Returns `None` if the violation does not occur again, or
/// the signal comes too early.
pub(crate) fn shrunk(runner: &Runner, case: &Case, check: &Checked, search: Search) -> Option<Shrunk> {
    let bar = progress_bar(None, "{msg}");
    let progress = |Progress { runs, items }| {
        bar.set_message(format!("shrinking: {items} faults and messages after {runs} runs"));
    };
    let shrunk = runner.experiment.shrink(case, check, search, &progress, &interrupt::happened);
    bar.finish_and_clear();
    // After an interrupt, a case as large as before is not worth the runs that explain it.
    shrunk.filter(|shrunk| !interrupt::happened() || shrunk.after != shrunk.before)
}

/// Returns `3 faults, 12 messages, 40 operations, 2 clients, 5 nodes`.
pub(crate) fn describe_size(size: &Size) -> String {
    let counts = [
        (size.faults, "fault"),
        (size.edits, "message"),
        (size.operations, "operation"),
        (size.clients, "client"),
        (size.nodes, "node"),
    ];
    counts.map(|(count, noun)| format!("{count} {noun}{}", if count == 1 { "" } else { "s" })).join(", ")
}

/// Describes what led to a shrunk failure.
pub(crate) fn scene(runner: &Runner, Shrunk { case, failure, .. }: &Shrunk) -> Option<Scene> {
    let trial = Trial { stop: Stop::At(&failure.property), ..Trial::case(case) };
    let finished = runner.run(&trial, &Observe::METRICS).ok()?;
    Some(runner.scene(case, finished.violation_of(&failure.property)?))
}

/// Returns the violation of a shrunk failure, and the drawing of what led to it.
pub(crate) fn cause(runner: &Runner, shrunk: &Shrunk) -> Option<String> {
    let scene = scene(runner, shrunk)?;
    Some(format!("`{}` is violated: {}\n{scene}", shrunk.failure.property, shrunk.failure.how))
}

/// Prints a shrunk failure, what led to it, and its case.
pub(crate) fn say_shrunk(runner: &Runner, shrunk: &Shrunk) {
    let Shrunk { case, before, after, runs, is_minimal, .. } = shrunk;
    if let Some(cause) = cause(runner, shrunk) {
        say(&format!("\n{cause}"));
    }
    say(&format!("\n  shrunk   in {runs} runs, from {}", describe_size(before)));
    say(&format!("           to {}", describe_size(after)));
    if !is_minimal {
        say("           stopped early; `netsplit shrink --runs N` continues");
    }
    if !matches!(case.base, Base::Constant(_)) {
        say("           does not reproduce with a constant delay");
    }
    case.to_string().lines().for_each(|line| say(&format!("    {}", folded(line))));
}

/// The largest number of entries that are printed of a list.
const MOST_ENTRIES: usize = 8;

/// Shortens a list of operations. The failure file has all of them.
pub(crate) fn folded(line: &str) -> String {
    match line.match_indices(", ").nth(MOST_ENTRIES - 1) {
        Some((end, _)) => format!("{}, and {} more", &line[..end], line[end..].matches(", ").count()),
        None => line.to_string(),
    }
}
