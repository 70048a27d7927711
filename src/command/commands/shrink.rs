//! `netsplit shrink`: shrinks a saved failure, and prints it as a Rust test.

use crate::Exit;
use crate::arguments::{Jobs, ScenarioArguments};
use crate::results::failure::{self, replay_line, save, say_replay, tell};
use crate::results::outcome;
use crate::system::output::Directory;
use crate::system::terminal::{report, say, warn};
use crate::system::{interrupt, progress};
use anyhow::{Result, bail};
use netsplit::check::shrink::Options as Search;
use netsplit_scenario::Models;
use netsplit_scenario::internal::failure::Counterexample;
use netsplit_scenario::internal::file::inputs;
use netsplit_scenario::internal::page::rust_test;
use std::path::PathBuf;

/// The max length of the test of a case that is only partly shrunk.
const MAX_LINES: usize = 500;

/// The arguments of `netsplit shrink`.
#[derive(clap::Args)]
pub(crate) struct Options {
    #[command(flatten)]
    input: ScenarioArguments,
    /// The seed, without a failure file [default: the seed of the scenario]
    #[arg(long)]
    seed: Option<u64>,
    /// Maximum number of runs
    #[arg(long, value_name = "N", default_value_t = 20_000)]
    shrink_runs: u64,
    #[command(flatten)]
    jobs: Jobs,
    /// Write the trace viewer and the shrunk failure into this directory [default: netsplit-failures, without a viewer]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

pub(crate) fn shrink(models: &Models, options: &Options) -> Result<Exit> {
    let Options { input, seed, .. } = options;
    interrupt::set_best("the failure is unchanged", Some(&replay_line(&input.scenario.to_string_lossy())));
    let opened = input.failure(models, *seed)?;
    let is_of_file = opened.is_some();
    let mut saved = match opened {
        Some(saved) => saved,
        None => input.failure_of_seed(models, *seed)?,
    };
    let mut directory = options.out.as_deref().map(Directory::for_page).transpose()?;
    let search = Search { runs: options.shrink_runs.max(1), threads: options.jobs.threads() };

    let run = progress::during("running the saved failure", || saved.run(&warn))?;
    let Some(check) = saved.violated(&run) else {
        saved.compare(&run, &say);
        return Ok(Exit::Violated);
    };

    interrupt::listen();
    let runner = &saved.runner;
    let mut found = Counterexample::of_saved(&saved, check);
    failure::shrink(runner, &mut found, search);
    if found.finding.nondeterminism.is_some() {
        tell(runner, &mut found.finding, false);
        return Ok(Exit::Violated);
    }
    let Some(shrunk) = found.finding.shrunk.clone() else {
        if interrupt::happened() {
            interrupt::give_up();
        }
        bail!("{}: cannot shrink it: {}", saved.name, found.finding.not_shrunk.unwrap_or_default());
    };

    // The file of the same run gets the smaller case, and keeps all else.
    inputs::allow_update(&input.scenario);
    let file = save(runner, &found, directory.as_mut().map(Directory::shared));
    file.iter().for_each(|file| failure::set_best(&shrunk.failure, Some(&replay_line(file))));
    tell(runner, &mut found.finding, false);
    outcome::print_of_shrunk(runner, found.finding.trial(), &run);
    say(&match rust_test::test(runner, &shrunk.case, &shrunk.failure) {
        Some(test) if found.finding.is_abridged() && test.lines().count() > MAX_LINES => {
            "\nNo test yet: the case is too long.".to_string()
        }
        Some(test) => format!("\nAs a test:\n\n{test}"),
        None => {
            "\nNo test: the scenario needs other files, is too long, or has programs as nodes.".to_string()
        }
    });
    match &file {
        // No command is known to find it without a file.
        Some(file) if is_of_file => say_replay(None, &replay_line(file)),
        file => say_replay(file.as_deref(), &failure::own_line()),
    }

    let runs = || saved.runs(Some((&shrunk.case, &shrunk.failure)), &warn);
    report(directory.as_mut().map(|directory| directory.add_runs(runner, runs()?)).transpose());
    report(directory.map(Directory::finish).transpose());
    Ok(if interrupt::happened() { Exit::Interrupted } else { Exit::Success })
}
