//! Failures in the terminal and on disk: saves them, shrinks them with a progress bar, and prints them.

use crate::system::output::SharedDirectory;
use crate::system::terminal::{
    program, quoted, quoted_path, report, report_lost, say_aside, say_document, warn,
};
use crate::system::{interrupt, progress};
use anyhow::{Context, Result};
use netsplit::check::shrink::{Failure, Options as Search};
use netsplit::internal::experiment::{Reporting, Trial};
use netsplit::internal::finding::{Finding, headline};
use netsplit::internal::judge::Checked;
use netsplit::internal::report::{Document, ProgressLog};
use netsplit::internal::shrink::{Progress, Shrinking};
use netsplit::simulation::Engine;
use netsplit_scenario::internal::failure::Counterexample;
use netsplit_scenario::internal::runner::{Finished, Observe, Runner};
use std::path::Path;
use std::sync::{Mutex, Once, OnceLock, PoisonError};

/// Where failures are saved without `--out`.
pub(crate) const DIRECTORY: &str = "netsplit-failures";

/// Runs a failing seed again, and returns its first violation.
pub(crate) fn of_seed(runner: &Runner, seed: u64) -> Result<Counterexample> {
    let finished = runner.run(&Trial::of(seed), &Observe::STORY)?;
    let violated = finished.violated().context("the model is not deterministic")?;
    Ok(Counterexample::of_seed(runner, seed, &finished, violated))
}

/// Runs a seed with progress. Its first violation is shown, and survives a signal, even if the run never ends.
pub(crate) fn watch_seed(
    runner: &Runner,
    seed: u64,
    replay: &str,
    observe: &Observe,
    attach: &dyn Fn(&mut Engine),
) -> Result<Finished> {
    interrupt::set_best(&format!("seed {seed} has not ended"), Some(replay));
    let first = OnceLock::new();
    let at_once = |violated: Checked| {
        if first.get().is_none() {
            set_best(&Failure::from(&violated), Some(replay));
            _ = first.set(violated.name);
        }
    };
    let reporting = Reporting { at_once: Some(&at_once), ..Reporting::AT_END };

    let status = || {
        let reached = runner.progress().map(|reached| format!(" {reached}")).unwrap_or_default();
        match first.get() {
            Some(check) => format!("running seed {seed}{reached}, which has violated `{check}`"),
            None => format!("running seed {seed}{reached}"),
        }
    };
    let run = || runner.run_with(&Trial::of(seed), observe, reporting, attach);
    let finished = progress::show(status, run)?;

    match finished.violated() {
        Some(violated) => set_best(&Failure::from(violated), Some(replay)),
        None => interrupt::set_best(&format!("seed {seed} violates no check"), Some(replay)),
    }
    Ok(finished)
}

/// Makes a failure the [best result](interrupt::set_best) so far.
pub(crate) fn set_best(failure: &Failure, replay: Option<&str>) {
    interrupt::set_best(&headline(failure).render(None), replay);
}

/// Saves a failure, shrinks it, and saves it again. So an interrupt loses nothing. Returns the path that
/// `save` returns. The command `again` finds the failure without that file.
pub(crate) fn save_and_shrink(
    runner: &Runner,
    found: &mut Counterexample,
    search: Search,
    again: &str,
    save: &mut dyn FnMut(&Counterexample) -> Option<String>,
) -> Option<String> {
    let path = save(found);
    let mut notice = None;
    if let Some(path) = &path {
        let commands = format!("{}\n  again   {again}", replay_line(path));
        set_best(&found.finding.failure(), Some(&commands));
        if search.runs > 0 && !interrupt::stops_shrinking() {
            let check = found.finding.check();
            let origin = found.finding.origin();
            notice =
                Some(format!("netsplit: shrinking a violation of `{check}`, found {origin}: {commands}"));
        }
    }

    shrink_with(runner, found, search, notice);
    match (&path, &found.finding.shrunk) {
        (Some(_), Some(_)) => save(found).or(path),
        _ => path,
    }
}

/// Shrinks a failure until a signal or the time limit stops it.
pub(crate) fn shrink(runner: &Runner, found: &mut Counterexample, options: Search) {
    shrink_with(runner, found, options, None);
}

/// Prints the `notice` once shrinking is slow, since the process may then be killed before its report.
fn shrink_with(runner: &Runner, found: &mut Counterexample, options: Search, notice: Option<String>) {
    let clock = ProgressLog::of_command();
    let said = Once::new();
    let latest = Mutex::new(None);
    let latest = || latest.lock().unwrap_or_else(PoisonError::into_inner);
    let status = || match *latest() {
        Some(Progress { runs, items }) => {
            format!("shrinking: {items} faults and altered messages after {runs} runs")
        }
        None => "shrinking".to_string(),
    };

    let shrinking = Shrinking {
        options,
        events: u64::MAX,
        progress: &|progress, _| {
            *latest() = Some(progress);
            if let Some(notice) = &notice
                && clock.is_slow()
            {
                said.call_once(|| say_aside(notice));
            }
        },
        is_stopped: &interrupt::stops_shrinking,
        is_cancelled: &interrupt::is_cancelled,
    };
    report(progress::show(status, || found.shrink(runner, &shrinking)));

    // A cancellation also changes what programs do.
    if found.finding.memo.is_spoiled() && found.finding.nondeterminism.is_none() && !interrupt::is_cancelled()
    {
        warn(
            "a program differs between runs with the same inputs, so a replay may not fail; see `netsplit guide limits`",
        );
    }
}

/// Adds the file of a failure to `directory`, or else saves it in the default directory. Returns its path, or `None` if it has no
/// file or after reporting an error.
pub(crate) fn save(
    runner: &Runner,
    found: &Counterexample,
    directory: Option<&mut SharedDirectory>,
) -> Option<String> {
    let mut file = found.file(runner).map_err(|error| report_lost(&error)).ok()??;
    crate::consent::sign(&mut file);

    let add = |directory: &mut SharedDirectory| {
        let name = file.name(&|name| directory.occupant(name));
        directory.add_failure(&name, &(serde_json::to_string_pretty(&file)? + "\n"))
    };
    if let Some(directory) = directory {
        return add(directory).map_err(|error| report_lost(&error)).ok();
    }
    let saved = SharedDirectory::open(Path::new(DIRECTORY)).and_then(|mut directory| add(&mut directory));
    let problem = "could not save the failure; choose another directory with --out";
    saved.map_err(|error| warn(&format!("{problem}: {error:#}"))).ok()
}

/// Prints a finding, with its trace unless a signal has come. The verdict does not wait for that.
pub(crate) fn tell(runner: &Runner, finding: &mut Finding, is_verbose: bool) {
    say_document(&headline(&finding.failure()));
    if !interrupt::happened() {
        progress::during("tracing the failure", || finding.describe(&runner.experiment));
    }
    say_details(finding, is_verbose);
}

pub(crate) fn say_finding(finding: &Finding, is_verbose: bool) {
    say_document(&headline(&finding.failure()));
    say_details(finding, is_verbose);
}

fn say_details(finding: &Finding, is_verbose: bool) {
    let mut document = finding.details(is_verbose);
    if finding.shrunk.as_ref().is_some_and(|shrunk| !shrunk.is_minimal) {
        document.command("  shrinking stopped early; to continue: ", "netsplit shrink FILE --shrink-runs N");
    }
    say_document(&document);
}

/// Prints the command that replays a failure file, and the command `again`, which finds the failure without it: the file of a CI
/// job is often gone when its log is read.
pub(crate) fn say_replay(file: Option<&str>, again: &str) {
    let mut document = Document::from("");
    match file {
        Some(file) => {
            document.command("  again   ", again);
            document.command("  replay  ", replay_line(file));
        }
        None => document.command("  replay  ", again),
    }
    say_document(&document);
}

/// Returns the command line of this process.
pub(crate) fn own_line() -> String {
    let arguments = std::env::args_os().skip(1).map(|word| quoted(&word.to_string_lossy()));
    Vec::from_iter([program()].into_iter().chain(arguments)).join(" ")
}

/// Returns the command that replays a failure file.
pub(crate) fn replay_line(file: &str) -> String {
    format!("{} replay {}", program(), quoted_path(file))
}
