//! The runs that follow a sweep: they confirm, save, shrink, trace and record its failures.

use super::row::FailedRun;
use super::state::{Out, Shared, SweepResults};
use crate::inspection::{keep, say_logs};
use crate::results::failure::{save, save_and_shrink};
use crate::system::terminal::{note, program_name, report, warn};
use crate::system::{interrupt, progress};
use anyhow::Result;
use netsplit::check::shrink::Options as Search;
use netsplit::internal::judge::first_violated;
use netsplit_scenario::internal::failure::Counterexample;
use netsplit_scenario::internal::page::whole;
use netsplit_scenario::internal::runner::Runner;
use std::collections::BTreeMap;

/// The runs from the stop of shrinking to the report: the candidate in progress, and the smallest case for its size, its names, its
/// digest, its page, its trace and its files. One more is a margin.
const LAST_RUNS: u32 = 8;

/// A row whose failures are examined.
struct Examination<'e> {
    shared: &'e Shared,
    row: usize,
    runner: &'e Runner,
    shrink: Search,
    has_page: bool,
}

/// Gives each failure a file, and shrinks the first violation of each failing run.
pub(super) fn examine(shared: &Shared, shrink: Search, has_page: bool) -> Result<()> {
    for (row, runner) in shared.runners().iter().enumerate() {
        // The finding of the search has no seed. It comes first, because only a file can replay it.
        let mut runs: BTreeMap<Option<u64>, Vec<Counterexample>> = BTreeMap::new();
        for FailedRun { found, .. } in &shared.lock().rows[row].failures {
            runs.entry(found.finding.seed()).or_default().push(found.clone());
        }

        let examination = Examination { shared, row, runner, shrink, has_page };
        runs.into_values()
            .take_while(|_| !interrupt::is_cancelled())
            .try_for_each(|all| examination.of_run(all))?;
    }
    Ok(())
}

impl Examination<'_> {
    /// Examines the violations of one run.
    fn of_run(&self, mut all: Vec<Counterexample>) -> Result<()> {
        let runner = self.runner;
        let seed = all[0].finding.seed();
        let memo = all[0].finding.memo.clone();
        all.iter_mut().for_each(|found| found.finding.memo = memo.clone());

        let has_page = || self.has_page && !interrupt::happened() && !interrupt::is_cancelled();
        let rerun = || all[0].rerun(runner, has_page() && seed.is_some());
        let again = interrupt::reserve(LAST_RUNS, || progress::during("repeating the failure", rerun))?;
        if seed.is_some() && self.shared.lock().rows[self.row].has_other_engine {
            all.retain(|found| again.violation_of(found.finding.check()).is_some());
        }
        if interrupt::is_cancelled() || all.is_empty() {
            return Ok(());
        }
        all.iter_mut().for_each(|found| found.confirm(runner, &again));

        // Later violations are mostly consequences of the first.
        let first = first_violated(all.iter().map(|found| &found.finding.violated));
        let first = all.iter().position(|found| Some(&found.finding.violated) == first).unwrap_or(0);
        let mut first = all.remove(first);
        let results = self.shared.lock();
        let again_line = results.again_line(&results.rows[self.row], seed);
        drop(results);
        let file =
            save_and_shrink(runner, &mut first, self.shrink, &again_line, &mut |found| self.save(found));
        self.shared.lock().rows[self.row].update(FailedRun { found: first.clone(), file });
        all.iter().for_each(|found| _ = self.save(found));

        if has_page() {
            let command = |seed| self.shared.lock().rows[self.row].input.run_line(&program_name(), seed);
            let whole = |seed| memo.reuse(|| whole(runner, &again, seed, command(seed), &warn));
            let whole = seed.map(whole).transpose()?;
            let runs = first.page_run(runner)?.into_iter().chain(whole);
            self.shared.lock().rows[self.row].shown.extend(runs.filter(|_| !interrupt::is_cancelled()));
        }
        Ok(())
    }

    fn save(&self, found: &Counterexample) -> Option<String> {
        let mut results = self.shared.lock();
        let file = save(self.runner, found, results.directory.as_mut().map(Out::shared));
        results.rows[self.row].update(FailedRun { found: found.clone(), file: file.clone() });
        file
    }
}

/// Keeps the findings that a cancellation has left unexamined. Those of the search are saved, because no seed can replay them.
pub(super) fn rescue(results: &mut SweepResults) {
    for row in &mut results.rows {
        row.keep_pending();
        for FailedRun { found, file } in &mut row.failures {
            if found.rescue(row.runner) {
                *file = save(row.runner, found, results.directory.as_mut().map(Out::shared));
            }
        }
    }
}

/// Traces the failures that the report tells: the main one of each row, or `all` that are shrunk.
pub(super) fn describe(shared: &Shared, all: bool) {
    for (row, runner) in shared.runners().iter().enumerate() {
        let told: Vec<FailedRun> = shared.lock().rows[row].told(all).cloned().collect();
        for mut failure in told.into_iter().take_while(|_| !interrupt::is_cancelled()) {
            progress::during("tracing the failure", || failure.found.finding.describe(&runner.experiment));
            shared.lock().rows[row].update(failure);
        }
    }
}

/// Prints the logs of the main failure on request, and keeps them with the files of its nodes.
pub(super) fn inspect(shared: &Shared, prints_logs: bool) -> Result<()> {
    let main = shared.lock().rows.iter().find_map(|row| Some((row.runner, row.ranked().next()?.clone())));
    let Some((runner, FailedRun { found, .. })) = main else {
        if prints_logs {
            note("--logs: no seed has failed; `netsplit run --seed N --logs` prints the logs of any seed");
        }
        return Ok(());
    };

    let trial = found.finding.trial();
    if prints_logs && !interrupt::is_cancelled() {
        say_logs(runner, &trial)?;
    }
    // This runs only programs, which a cancellation ends.
    if let Some(Out::Results(directory)) = &mut shared.lock().directory
        && !interrupt::is_cancelled()
    {
        report(keep(runner, &trial, directory));
    }
    Ok(())
}
