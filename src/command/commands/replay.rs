//! `netsplit replay`: runs a saved failure again and compares, or runs a seed of a scenario.

use super::run;
use crate::Exit;
use crate::arguments::ScenarioArguments;
use crate::inspection::{gdb, keep, say_logs};
use crate::results::failure::tell;
use crate::results::outcome;
use crate::results::trace::{Trace, TraceOptions};
use crate::system::output::{Directory, say_written};
use crate::system::progress;
use crate::system::terminal::{report, say, say_caveats, say_fitted, say_heading, warn};
use anyhow::{Result, bail};
use netsplit::check::experiment::{Reporting, Stop, Trial};
use netsplit::check::finding::{self, Finding};
use netsplit::shrink::Failure;
use netsplit_scenario::failure::file::Saved;
use netsplit_scenario::models::Models;
use std::path::PathBuf;

/// The arguments of `netsplit replay`.
#[derive(clap::Args)]
pub(crate) struct Options {
    #[command(flatten)]
    input: ScenarioArguments,
    /// The seed, without a failure file [default: the seed of the scenario]
    #[arg(long)]
    seed: Option<u64>,
    /// Run the whole seed instead of the shrunk case
    #[arg(long)]
    whole: bool,
    /// Write the trace viewer, and the logs and files of programs, into this directory
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    #[command(flatten)]
    trace: TraceOptions,
    /// First print the output of all nodes, in simulated order and with the faults
    #[arg(long)]
    logs: bool,
    /// Print the whole states of the nodes involved
    #[arg(short, long)]
    verbose: bool,
    #[command(flatten)]
    debugger: gdb::Options,
}

pub(crate) fn replay(models: &Models, options: &Options) -> Result<Exit> {
    let Options { input, seed, out, trace, logs, verbose, .. } = options;
    let mut saved = match input.failure(models, *seed)? {
        Some(saved) => saved,
        None if options.debugger.gdb.is_some() => input.failure_of_seed(models, *seed)?,
        None => {
            let verbose = *verbose || options.whole;
            return run::run(
                models,
                &run::Options::of_replay(input.clone(), *seed, out.clone(), trace.clone(), *logs, verbose)?,
            );
        }
    };

    if options.whole {
        if saved.file.violations.is_empty() {
            bail!("--whole: {} was found by a search, without a seed", saved.name);
        }
        (saved.case, saved.file.shrunk) = (None, None);
    }
    if let Some(node) = &options.debugger.gdb {
        saved.warn_of_origin(&warn);
        return gdb::debug(&saved, node, &options.debugger, options.logs);
    }
    let directory = options.out.as_deref().map(Directory::for_page).transpose()?;
    let trace = trace.open(&saved.runner)?;
    let edits = saved.case().edits;
    let finished = progress::during("running the saved failure", || saved.run(&warn))?;
    let Saved { file, runner, .. } = &saved;
    if options.logs {
        say_logs(runner, &saved.trial())?;
    }
    say_heading(&runner.scenario, runner.model.name(), &format!("seed {}", file.seed));
    let mut told = None;
    if let Some(violated) = saved.violated(&finished) {
        let mut finding = Finding::new(&runner.experiment, None, saved.case(), violated.clone());
        tell(runner, &mut finding, options.verbose);
        saved
            .case
            .iter()
            .for_each(|_| say_fitted(&format!("\n  the saved case:\n{}", finding.describe_case())));
        outcome::print_in_failure(&finished);
        say("");
        told = finding.trace;
    }
    let digest = file.shrunk.as_ref().map_or(&file.digest, |shrunk| &shrunk.digest);
    let same_digest = *digest == finished.digest;
    say_fitted(&match same_digest {
        true => format!("  same     digest {}", finished.digest),
        false => format!("  differs  digest {}, was {digest}", finished.digest),
    });
    if let Some(case) = &saved.case {
        for (old, new) in edits.iter().zip(&case.edits).filter(|(old, new)| old != new) {
            say_fitted(&format!("  moved    {old}: the message is now {}", new.address));
        }
    }
    // A change of the model may change the digest of a shrunk case without fixing its violation.
    let reproduced = saved.compare(&finished, &say) && (same_digest || saved.case.is_some());
    say_caveats([&finished.tally.caveats]);
    say_fitted(match (reproduced, same_digest) {
        (true, true) => "\nreproduced",
        (true, false) => "\nreproduced, with another digest",
        _ => "\nnot reproduced",
    });
    if let Some(mut directory) = directory {
        let failure = saved.violated(&finished).map(Failure::of);
        let runs = saved.runs(saved.case.as_ref().zip(failure.as_ref()), &warn);
        let written = runs.and_then(|runs| {
            directory.add_runs(runner, runs)?;
            keep(runner, &saved.trial(), &mut directory)?;
            directory.finish()
        });
        report(written.map(|files| say_written(&files)));
    }
    if let Some(trace) = trace {
        report(write_trace(&saved, trace, told));
    }
    Ok(if reproduced { Exit::Success } else { Exit::Violated })
}

/// Runs the failure again for its trace. A shrunk case ends with its violation, as in the trace viewer.
fn write_trace(saved: &Saved, trace: Trace<'_>, told: Option<finding::Trace>) -> Result<()> {
    let trial = Trial { stop: saved.check().map_or(Stop::Never, Stop::At), ..saved.trial() };
    let mut finished =
        saved.runner.run_with(&trial, &trace.observe(), Reporting::AT_END, &|sim| trace.attach(sim))?;
    told.inspect(|told| told.add_to(&mut finished.recording));
    trace.finish(&finished.recording, saved.violated(&finished))
}
