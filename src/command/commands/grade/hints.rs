//! The hints on a failed test, up to its picture.

use super::Options;
use crate::commands::maelstrom::write;
use crate::results::failure::shrink;
use crate::system::output::Directory;
use crate::system::terminal::{report, say};
use anyhow::{Context, Result};
use netsplit::check::shrink::Options as Search;
use netsplit::fault::Fault;
use netsplit::internal::experiment::Trial;
use netsplit::internal::finding::describe_size;
use netsplit::internal::judge::Checked;
use netsplit_course::test::Test;
use netsplit_scenario::internal::executables::Ending;
use netsplit_scenario::internal::failure::Counterexample;
use netsplit_scenario::internal::runner::{Finished, Observe};
use std::ops::RangeInclusive;
use std::path::Path;

/// The default budget for shrinking. The unit is a message, which takes a program in Python up to 0.5 ms.
const BUDGET: u64 = 50_000;
/// The default number of runs for shrinking. Fewer achieve too little to be worth the wait.
const RUNS: RangeInclusive<u64> = 35..=150;
/// The cost of starting a program.
const START: u64 = 100;
/// The number of faults that a hint lists.
const MAX_FAULTS: usize = 4;

/// Shows the first `shown` hints on a test that has failed.
pub(super) fn explain(test: &Test, shown: usize, options: &Options) -> Result<()> {
    let failure = test.failure().context("the test has failed")?;
    let (name, seed, last) = (&test.runner.scenario.name, failure.seed, test.grade.hints.len() + 3);
    say(&format!("\n{}, seed {seed}\n  {failure}", test.title()));
    if test.ending() == Some(Ending::Endless) {
        say("\nThere are no further hints on an endless loop.");
        return Ok(());
    }
    for (index, hint) in test.grade.hints.iter().enumerate().take(shown - 1) {
        say(&format!("  hint {}: {hint}", index + 2));
    }
    if shown >= last - 1 {
        let finished = test.runner.run(&Trial::of(seed), &Observe { heard: true, ..Observe::STORY })?;
        let check = finished.violated().context("the failure does not occur again")?;
        let search =
            Search { runs: shrink_runs(test, &finished, check, options), threads: options.jobs.threads() };
        if search.runs == 0 {
            let faults = last_faults(test, &finished, check);
            say(&format!("  hint {}: The failure is not shrunk. {faults}", last - 1));
        } else if shown < last {
            // The picture comes with the size of the shrunk failure.
            let mut found = Counterexample::of_seed(&test.runner, seed, &finished, check);
            shrink(&test.runner, &mut found, search);
            let size = found
                .finding
                .shrunk
                .map_or("the whole run".to_string(), |shrunk| describe_size(&shrunk.after));
            say(&format!("  hint {shown}: This is enough to fail: {size}."));
        }
        if shown >= last {
            let directory = Directory::for_page(Path::new(&format!("netsplit-failures/{name}-seed-{seed}")))?;
            report(write(&test.runner, seed, search, directory, options.line(name, last)));
            return Ok(());
        }
    }
    say("");
    if shown < last - 1 {
        say(&format!("next hint  {}", options.line(name, shown + 1)));
    }
    say(&format!("picture    {}", options.line(name, last)));
    Ok(())
}

/// Returns how often shrinking may run the program. The cost is counted, not timed, so that the picture is the same on every machine.
fn shrink_runs(test: &Test, finished: &Finished, check: &Checked, options: &Options) -> u64 {
    if options.no_shrink || test.runner.model.why_not_shrink(&check.name).is_some() {
        return 0;
    }
    let restarts = finished.plan.iter().filter(|planned| matches!(planned.fault, Fault::Restart(_))).count();
    let starts = (finished.heard.nodes.len() + restarts) as u64;
    let cost = (finished.heard.messages.len() as u64 + START * starts) * test.slowness;
    let runs = (BUDGET / cost.max(1)).min(*RUNS.end());
    options.shrink_runs.unwrap_or(if RUNS.contains(&runs) { runs } else { 0 })
}

/// Describes the last faults before a violation.
fn last_faults(test: &Test, finished: &Finished, check: &Checked) -> String {
    let at = check.breach.as_ref().map(|breach| breach.at).unwrap_or_default();
    let before = test.runner.timed_faults(finished).into_iter().filter(|(start, _)| *start <= at);
    let before = Vec::from_iter(before.map(|(_, line)| line));
    match &before[before.len().saturating_sub(MAX_FAULTS)..] {
        [] => "No fault comes before it.".to_string(),
        faults => format!("The last faults before it are:\n    {}", faults.join("\n    ")),
    }
}
