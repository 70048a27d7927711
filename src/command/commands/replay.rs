//! `netsplit replay`: runs a saved failure again and compares, or runs a seed of a scenario.

use super::run;
use crate::Exit;
use crate::inspection::{gdb, keep};
use crate::results::failure::say_finding;
use crate::results::outcome;
use crate::results::trace::TraceFile;
use crate::system::output::Directory;
use crate::system::progress;
use crate::system::terminal::{
    program, quoted_path, report, say, say_aside, say_caveats, say_fitted, say_heading, say_written, warn,
};
use anyhow::{Result, bail};
use netsplit::check::shrink::Failure;
use netsplit::fault::Edit;
use netsplit::internal::experiment::{Reporting, Stop, Trial};
use netsplit::internal::finding;
use netsplit::internal::finding::Finding;
use netsplit_scenario::Models;
use netsplit_scenario::internal::failure::Saved;
use netsplit_scenario::internal::runner::{Finished, Observe};
use serde_json::json;

/// The arguments of `netsplit replay`.
#[derive(clap::Args)]
pub(crate) struct Options {
    #[command(flatten)]
    run: run::Options,
    /// Run the whole seed instead of the shrunk case
    #[arg(long)]
    whole: bool,
    #[command(flatten)]
    debugger: gdb::Options,
}

pub(crate) fn replay(models: &Models, options: Options) -> Result<Exit> {
    let Options { run: mut options, whole, debugger } = options;
    let mut saved = match options.input.failure(models, options.seed)? {
        Some(saved) => saved,
        None if debugger.gdb.is_some() => options.input.failure_of_seed(models, options.seed)?,
        None => {
            options.verbose |= whole;
            return run::run(models, &options);
        }
    };
    if options.shrink.shrink_runs.is_some_and(|runs| runs > 0) {
        let shrink = format!("{} shrink {}", program(), quoted_path(&saved.name));
        warn(&format!("--shrink-runs has no effect on a failure file; `{shrink}` shrinks it"));
    }

    if whole {
        if saved.file.violations.is_empty() {
            bail!("--whole: {} was found by a search, without a seed", saved.name);
        }
        saved.case = None;
        saved.file.shrunk = None;
    }
    if let Some(node) = &debugger.gdb {
        saved.warn_of_origin(&warn);
        return gdb::debug(&saved, node, &debugger, options.logs);
    }
    replay_saved(saved, &options)
}

fn replay_saved(mut saved: Saved, options: &run::Options) -> Result<Exit> {
    // The scenario's own figures are made for whole runs, so a replay draws only on request.
    let (directory, figures) = if options.plots.plot.is_empty() {
        (options.out.as_deref().map(Directory::for_page).transpose()?, None)
    } else {
        let scenario = options.plots.apply(saved.scenario(&[], &warn)?)?;
        let (directory, names) =
            options.directory(&scenario, &["index.html", "operations.csv", "reads.csv"])?;
        (directory, Some((scenario, names)))
    };
    let trace = options.trace.open(&saved.runner, directory.as_ref())?;

    let edits = saved.case().edits;
    let mut finished = progress::during("running the saved failure", || saved.run(&warn))?;
    let Saved { file, runner, .. } = &saved;
    if options.json || figures.is_some() {
        // Measures also follow the operations that are open at the end.
        finished.metrics = runner.run(&saved.trial(), &Observe::PAGE)?.metrics;
    }
    options.say_events(runner, &saved.trial())?;

    let finding = describe(&saved, &finished);
    let is_reproduced;
    if options.json {
        is_reproduced = compare(&saved, &edits, &finished, &say_aside);
        let mut summary = run::summary_json(runner, file.seed, &finished, &run::as_runs(&finished));
        summary["failure_file"] = json!(saved.name);
        summary["reproduced"] = json!(is_reproduced);
        say(&summary.to_string());
    } else {
        print_failure(&saved, finding.as_ref(), &finished, options.verbose);
        is_reproduced = compare(&saved, &edits, &finished, &say);
        say_caveats([&finished.tally.caveats]);
        say(match (is_reproduced, saved_digest(&saved) == finished.digest) {
            (true, true) => "\nreproduced",
            (true, false) => "\nreproduced, with another digest",
            _ => "\nnot reproduced",
        });
    }

    if let Some(mut directory) = directory {
        let failure = saved.violated(&finished).map(Failure::from);
        let runs = saved.runs(saved.case.as_ref().zip(failure.as_ref()), &warn);
        let written = runs.and_then(|runs| {
            if let Some((scenario, _)) = &figures {
                run::add_figures(&mut directory, runner, scenario, &finished)?;
            }
            directory.add_runs(runner, runs)?;
            keep(runner, &saved.trial(), &mut directory)?;
            directory.finish()
        });
        match (written, &figures) {
            (Ok(files), Some((scenario, names))) => options.say_outputs(scenario, names, &files),
            (Ok(files), None) if !options.json => say_written(&files),
            (written, _) => report(written),
        }
    }
    if let Some(trace) = trace {
        report(write_trace(&saved, trace, finding.and_then(|finding| finding.trace)));
    }
    Ok(if is_reproduced { Exit::Success } else { Exit::Violated })
}

/// Returns the saved failure with its trace, if `finished` has it too.
fn describe(saved: &Saved, finished: &Finished) -> Option<Finding> {
    let experiment = &saved.runner.experiment;
    let mut finding = Finding::new(experiment, None, saved.case(), saved.violated(finished)?.clone());

    // The file of a seed has a case only after shrinking. Without one, its plan runs, as in the report.
    let is_shrunk = saved.case.is_some() && !saved.file.violations.is_empty();
    finding.trace = progress::during("tracing the failure", || {
        finding::LeadUp::of(experiment, &saved.trial(), finding.check(), is_shrunk)
    });
    Some(finding)
}

fn print_failure(saved: &Saved, finding: Option<&Finding>, finished: &Finished, is_verbose: bool) {
    say_heading(&saved.runner.scenario, saved.runner.model.name(), &format!("seed {}", saved.file.seed));
    let Some(finding) = finding else { return };

    say_finding(finding, is_verbose);
    if saved.case.is_some() {
        say_fitted(&format!("\n  the saved case:\n{}", finding.describe_case()));
    }
    outcome::print_in_failure(finished);
    say("");
}

fn saved_digest(saved: &Saved) -> &str {
    saved.file.shrunk.as_ref().map_or(&saved.file.digest, |shrunk| &shrunk.digest)
}

/// Says how a run compares with the saved one, which had these `edits`. Returns whether it reproduces the failure.
fn compare(saved: &Saved, edits: &[Edit], finished: &Finished, say: &dyn Fn(&str)) -> bool {
    let digest = saved_digest(saved);
    let is_same = digest == finished.digest;
    say(&match is_same {
        true => format!("  same     digest {}", finished.digest),
        false => format!("  differs  digest {}, was {digest}", finished.digest),
    });
    if let Some(case) = &saved.case {
        for (old, new) in edits.iter().zip(&case.edits).filter(|(old, new)| old != new) {
            say(&format!("  moved    {old}: the message is now {}", new.address));
        }
    }

    // A change of the model may change the digest of a shrunk case without fixing its violation.
    // Another engine may change the digest of any run.
    let may_differ = saved.case.is_some() || saved.has_other_engine();
    saved.compare(finished, say) && (is_same || may_differ)
}

/// Runs the failure again for its trace. A shrunk case ends with its violation, as in the trace viewer.
fn write_trace(saved: &Saved, trace: TraceFile<'_>, told: Option<finding::LeadUp>) -> Result<()> {
    let trial = Trial { stop: saved.check().map_or(Stop::Never, Stop::At), ..saved.trial() };
    let mut finished =
        saved.runner.run_with(&trial, &trace.observe(), Reporting::AT_END, &|sim| trace.attach(sim))?;
    told.inspect(|told| told.add_to(&mut finished.recording));
    trace.finish(&finished.recording, saved.violated(&finished))
}
