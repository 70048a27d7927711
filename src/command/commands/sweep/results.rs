//! The output of `sweep` and `merge`: its flags, the report, and the files.

use super::page::SweepPage;
use super::part::FINISHED;
use super::plan::Plan;
use super::row::Row;
use super::state::{Out, Shared, SweepResults};
use super::{cases, failures, figures, summary};
use crate::Exit;
use crate::arguments::{Jobs, PlotOptions, ShrinkOptions};
use crate::results::{gaps, junit, timers};
use crate::stored::header::Header;
use crate::system::interrupt;
use crate::system::output::Directory;
use crate::system::terminal::{report, say, say_written, warn};
use anyhow::{Result, ensure};
use netsplit::check::seeds::Part;
use netsplit::internal::Budgets;
use netsplit::internal::driver::{Driver, FailFast};
use netsplit::internal::figures::SweepData;
use std::path::PathBuf;
use std::sync::OnceLock;

/// How `sweep` and `merge` explain and write their results.
#[derive(clap::Args)]
pub(crate) struct ReportOptions {
    #[command(flatten)]
    pub(crate) jobs: Jobs,
    /// Write the trace viewer, plots, a table, a summary and failures into this directory
    #[arg(long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) plots: PlotOptions,
    /// Print one JSON object instead of the summary
    #[arg(long)]
    pub(crate) json: bool,
    /// Write the verdicts into this file as JUnit XML, for CI
    #[arg(long, value_name = "FILE")]
    pub(crate) junit: Option<PathBuf>,
    /// First print the output of all nodes in the first failure, after shrinking it
    #[arg(long, conflicts_with = "json")]
    logs: bool,
    /// Print everything that was measured, with confidence intervals, each check that holds, and each shrunk failure with whole states
    #[arg(short, long)]
    pub(crate) verbose: bool,
    /// Maximum number of states of the first exhaustive search; 0 runs the seeds alone, without any search
    #[arg(long, value_name = "N", default_value_t = Budgets::OF_SCENARIO.search_states)]
    pub(crate) search_states: usize,
    #[command(flatten)]
    pub(super) shrink: ShrinkOptions,
}

impl ReportOptions {
    /// Prepares the directory of `--out`, and checks the file of `--junit`.
    pub(crate) fn directory(&self, plan: &Plan, rows: &[Row]) -> Result<Option<Out>> {
        ensure!(self.plots.plot.is_empty() || self.out.is_some(), "--plot needs --out DIR");
        ensure!(
            self.junit.is_none() || !plan.only_measures,
            "--junit: `netsplit plot` has no verdicts; use `netsplit sweep`"
        );
        self.junit.as_deref().map(junit::check).transpose()?;
        let files = ["index.html", "summary.json", "sweep.csv", FINISHED];
        let Some(out) = &self.out else { return Ok(None) };
        let directory = figures::prepare(out, &files, plan, rows)?;
        if let Some(file) = &self.junit {
            directory.refuse_collision("--junit", file)?;
        }
        Ok(Some(Out::Results(Box::new(directory))))
    }

    /// Returns a driver that runs all seeds, and searches beside them.
    pub(crate) fn driver(&self) -> Driver<'static> {
        let driver = Driver::new(self.jobs.threads(), &|| interrupt::happened() || interrupt::is_cancelled());
        Driver { search_states: self.search_states, fail_fast: FailFast::None, ..driver }
    }

    /// Makes the further runs that the output needs, and begins the `page`. An error in them costs no other result.
    pub(crate) fn prepare(&self, shared: &Shared, page: &OnceLock<SweepPage>) {
        warn_of_early_timers(shared);

        let has_page = self.out.is_some();
        report(failures::examine(shared, self.shrink.search(&self.jobs), has_page));

        let tells_all = self.verbose || self.junit.is_some();
        if tells_all || !self.json && shared.lock().rows[0].values.is_empty() {
            failures::describe(shared, tells_all);
        }
        report(failures::inspect(shared, self.logs));
        if has_page {
            let mut results = shared.lock();
            let page = page.get_or_init(|| SweepPage::new(&mut results));
            drop(results);
            page.record(shared, self.jobs.threads());
        }
    }

    /// Prints and writes the results, without any run.
    pub(crate) fn conclude(&self, results: &mut SweepResults, page: &OnceLock<SweepPage>) -> Exit {
        failures::rescue(results);
        if results.directory.is_some() {
            page.get_or_init(|| SweepPage::new(results));
        }
        let summary = summary::json(results);
        match self.json {
            true => say(&summary.to_string()),
            false => summary::print(results, page.get().map(|page| &page.plotted), self.verbose),
        }

        if interrupt::is_cancelled() && !interrupt::happened() {
            warn("--time has cut off the runs in progress; they are missing from the counts and the files");
        }

        for row in results.rows.iter().filter(|row| row.failures.is_empty()) {
            gaps::print_errors(&results.verdicts(row).gaps, &row.settings());
        }
        gaps::warn_of_unused_keys(&Vec::from_iter(results.rows.iter().map(|row| (row.runner, &row.tally))));

        // The warnings are about the measures, which the report of a failure leaves out.
        if self.json || self.out.is_some() || summary::has_measures(results, self.verbose) {
            let settings = results.rows.iter().map(|row| &row.measured.runs).collect();
            let sweep = SweepData { title: "", keys: &results.plan.free_keys(), settings };
            sweep.warnings().iter().for_each(|(_, text)| warn(text));
        }

        report(self.junit.as_deref().map(|path| junit::write(path, &cases::suites(results))).transpose());
        if let (Some(Out::Results(directory)), Some(page)) = (results.directory.take(), page.get()) {
            report(self.write(*directory, results, page, &summary));
        }
        results.status().into()
    }

    fn write(
        &self,
        mut directory: Directory,
        results: &mut SweepResults,
        page: &SweepPage,
        summary: &serde_json::Value,
    ) -> Result<()> {
        // Without a finished run, the advice of an empty figure would blame the scenario.
        if results.runs() > 0 {
            page.figures.add_to(&mut directory)?;
        }
        page.write(&mut directory, results)?;
        directory.add("sweep.csv", summary::csv(&results.rows))?;
        directory.add("summary.json", format!("{summary:#}\n"))?;

        // Drawing figures again needs no examples, which take much room.
        results.rows.iter_mut().for_each(|row| row.examples = None);
        let header = Header {
            finished: results.runs(),
            plots: self.plots.plot.clone(),
            ..results.header(Part::WHOLE)
        };
        directory.add_large(FINISHED, |writer| header.write(writer, &results.rows))?;

        let written = directory.finish()?;
        if self.json {
            return Ok(());
        }
        say("");
        say_written(&written);

        let has_set_plots = results.plan.input.set.0.iter().any(|set| set.trim_start().starts_with("plots"));
        if self.plots.plot.is_empty() && !has_set_plots && !page.figures.others.is_empty() {
            say(&format!("  --plot NAME draws more figures: {}", page.figures.others.join(", ")));
        }
        Ok(())
    }
}

/// Names the timers that fire too early. Of several rows, the first ones stand for the rest.
fn warn_of_early_timers(shared: &Shared) {
    const MAX_WARNINGS: usize = 3;
    let results = shared.lock();
    let first_seed = results.plan.seeds.start;
    let mut troubled = Vec::new();
    for row in &results.rows {
        if !row.failures.is_empty() || row.measured.operations.has_trouble() {
            let seed =
                row.failures.iter().find_map(|failure| failure.found.finding.seed_stuck_without_faults());
            troubled.push((row.settings(), row.runner, seed));
        }
    }
    drop(results);

    let mut warnings = troubled.into_iter().filter_map(|(settings, runner, seed)| {
        Some((settings, timers::early(runner, seed.unwrap_or(first_seed), seed.is_some())?))
    });
    for (settings, warning) in warnings.by_ref().take(MAX_WARNINGS) {
        warn(&if settings.is_empty() { warning } else { format!("{settings}: {warning}") });
    }
    if let more @ 1.. = warnings.count() {
        warn(&format!("timers are also too short or too long in {more} other rows"));
    }
}
