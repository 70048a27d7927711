//! Failures in the terminal and on disk: reduces them with a progress bar, prints them, and saves them.

use crate::system::interrupt;
use crate::system::output::Directory;
use crate::system::terminal::{program, progress_bar, quoted, report_lost, say_fitted, warn};
use anyhow::Result;
use netsplit::check::experiment::{Stop, Trial};
use netsplit::check::scene::Scene;
use netsplit::check::shrink::{Base, Options as Search, Progress, Shrunk, Size};
use netsplit::node::NodeId;
use netsplit_scenario::failure::file::FailureFile;
use netsplit_scenario::failure::{Counterexample, Reduction, Violation};
use netsplit_scenario::runner::{Observe, Runner};
use std::path::Path;

/// Where failures are saved without `--out`.
const DIRECTORY: &str = "netsplit-failures";

/// Calls [`Reduction::reduce`] with a progress bar, until a signal stops it.
pub(crate) fn reduce<'a>(
    runner: &'a Runner,
    violation: &'a Violation<'a>,
    shrink: Search,
) -> Result<Counterexample<'a>> {
    #[cfg(not(target_family = "wasm"))]
    if let Some(note) = netsplit_compose::shared_in_failures(&runner.scenario) {
        static TOLD: std::sync::Once = std::sync::Once::new();
        TOLD.call_once(|| warn(&note));
    }
    let bar = progress_bar(None, "{msg}");
    let progress = &|Progress { runs, items }| {
        bar.set_message(format!("shrinking: {items} faults and messages after {runs} runs"));
    };
    let reduced = Reduction { shrink, progress, interrupted: &interrupt::happened, lost: &report_lost }
        .reduce(runner, violation);
    bar.finish_and_clear();
    reduced
}

/// Adds a file to `directory`, or else saves it in the default directory. Returns its path, or `None` after reporting an error.
pub(crate) fn save(file: &FailureFile, directory: Option<&mut Directory>) -> Option<String> {
    let add = |directory: &mut Directory| {
        let name = file.name(&|name| directory.read(name));
        directory.add_failure(&name, &(serde_json::to_string_pretty(file)? + "\n"))
    };
    if let Some(directory) = directory {
        return add(directory).map_err(|error| report_lost(&error)).ok();
    }
    let saved = Directory::for_failures(Path::new(DIRECTORY)).and_then(|mut directory| {
        let path = add(&mut directory)?;
        directory.finish().map(|_| path)
    });
    let problem = "could not save the failure; choose another directory with --out";
    saved.map_err(|error| warn(&format!("{problem}: {error:#}"))).ok()
}

/// Returns the command that replays a failure file.
pub(crate) fn replay_line(file: &str) -> String {
    format!("{} replay {}", program(), quoted(file))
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

/// Draws a scene. If the model hides ids, the heading `n9 c9` and the address `n9>n0#1` keep only names. The columns stay in place.
pub(crate) fn drawn(runner: &Runner, scene: &Scene) -> String {
    let (names, text) = (&runner.names, scene.to_string());
    if names.is_empty() {
        return text;
    }
    let mut words: Vec<String> = text.split(' ').map(String::from).collect();
    for index in 1..words.len() {
        let (before, word) = (&words[index - 1], words[index].trim_end_matches('\n'));
        if before.parse::<NodeId>().is_ok() && names.nodes(before) == word {
            let rest = " ".repeat(before.len()) + &words[index][word.len()..];
            (words[index - 1], words[index]) = (word.to_string(), rest);
        } else if word.contains('>') && word.contains('#') {
            words[index] = names.nodes(&words[index]);
        }
    }
    words.join(" ")
}

/// Returns the account of a trial that violates `check`, as a table, if the model gives one.
pub(crate) fn account(runner: &Runner, trial: &Trial<'_>, check: &str) -> Option<String> {
    let entries = runner.account(trial, check);
    let width = entries.iter().map(|entry| entry.node.chars().count()).max()?;
    let lines = entries.iter().flat_map(|entry| {
        let row = format!("{:>9.3}s  {:<width$}  {}", entry.at.as_seconds(), entry.node, entry.text);
        let details = entry.details.iter().map(move |detail| format!("{:12}{:width$}    {detail}", "", ""));
        [row].into_iter().chain(details)
    });
    Some(lines.collect::<Vec<_>>().join("\n"))
}

/// Returns the violation of a shrunk failure, and the drawing of what led to it.
pub(crate) fn cause(runner: &Runner, shrunk: &Shrunk) -> Option<String> {
    if let Some(account) = account(runner, &Trial::case(&shrunk.case), &shrunk.failure.property) {
        let run = if shrunk.is_minimal { "The smallest run" } else { "A partly shrunk run" };
        return Some(format!("`{}` is violated. {run} that shows it:\n{account}", shrunk.failure.property));
    }
    let scene = drawn(runner, &scene(runner, shrunk)?);
    let how = runner.names.clients(&shrunk.failure.how);
    Some(format!("`{}` is violated: {how}\n{scene}", shrunk.failure.property))
}

/// Prints a shrunk failure, what led to it, and its case, or else why it is not shrunk.
pub(crate) fn say_shrunk(runner: &Runner, found: &Counterexample<'_>) {
    found.not_shrunk.iter().for_each(|why| say_fitted(&format!("\n  not shrunk: {why}")));
    let Some(shrunk) = &found.shrunk else { return };
    let Shrunk { case, before, after, runs, is_minimal, .. } = shrunk;
    if let Some(cause) = cause(runner, shrunk) {
        say_fitted(&format!("\n{cause}"));
    }
    say_fitted(&format!("\n  shrunk   in {runs} runs, from {}", describe_size(before)));
    say_fitted(&format!("           to {}", describe_size(after)));
    if !is_minimal {
        say_fitted("           stopped early; `netsplit shrink --shrink-runs N` continues");
    }
    if !matches!(case.base, Base::Constant(_)) {
        say_fitted("           does not reproduce with a constant delay");
    }
    runner
        .names
        .nodes(&case.to_string())
        .lines()
        .for_each(|line| say_fitted(&format!("    {}", folded(line))));
}

/// The largest number of entries that are printed of a list.
const MAX_ENTRIES: usize = 8;

/// Shortens a list of operations. The failure file has all of them.
pub(crate) fn folded(line: &str) -> String {
    match line.match_indices(", ").nth(MAX_ENTRIES - 1) {
        Some((end, _)) => format!("{}, and {} more", &line[..end], line[end..].matches(", ").count()),
        None => line.to_string(),
    }
}
