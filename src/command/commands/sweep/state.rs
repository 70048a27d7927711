//! The results of a sweep so far. They can be reported at any moment, also while a run is stuck.

use super::checkpoint::Checkpoint;
use super::plan::Plan;
use super::row::{Builder, FailedRun, Figures, Row, of_planned, planned_runs};
use crate::arguments::{PlotOptions, command_line};
use crate::stored::header::{Chooses, Header, Identity};
use crate::system::interrupt;
use crate::system::output::{Directory, SharedDirectory};
use crate::system::terminal::program;
use anyhow::Result;
use netsplit::check::seeds::Part;
use netsplit::internal::driver::Ending;
use netsplit::internal::tally::{Extent, Status, Verdicts};
use netsplit_scenario::Models;
use netsplit_scenario::internal::runner::Runner;
use std::cell::OnceCell;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

pub(crate) struct SweepResults {
    pub(crate) plan: Plan,
    /// One row for each combination of the values of `--vary`.
    pub(crate) rows: Vec<Row>,
    /// The numbers of the parts that `netsplit merge` has found unfinished or not at all, such as `3,7-9`.
    pub(crate) missing: String,
    /// `None` while the driver runs.
    pub(crate) ending: Option<Ending>,
    /// Whether the driver was searching beyond the seeds when it was last looked at.
    pub(super) is_searching: bool,
    /// The flags that decide how far the search goes, such as `--seeds`.
    pub(super) search_flags: Vec<String>,
    pub(crate) directory: Option<Out>,
    /// The file from which the sweep can be resumed.
    pub(super) checkpoint: Option<Checkpoint>,
    /// The header of all parts together. Only a sweep with files needs it.
    whole: OnceCell<Header>,
    pub(super) builder: Builder,
}

/// The directory of `--out`.
pub(crate) enum Out {
    Results(Box<Directory>),
    /// A part only saves its runs and failures, so several parts can share a directory.
    Part(SharedDirectory),
}

impl Out {
    pub(super) fn shared(&mut self) -> &mut SharedDirectory {
        match self {
            Out::Results(directory) => directory.shared(),
            Out::Part(directory) => directory,
        }
    }
}

/// The results, which no thread may lock while a model runs.
pub(crate) struct Shared(Mutex<SweepResults>);

impl Shared {
    pub(crate) fn new(results: SweepResults) -> Shared {
        Shared(Mutex::new(results))
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, SweepResults> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn runners(&self) -> Vec<&'static Runner> {
        self.lock().rows.iter().map(|row| row.runner).collect()
    }
}

impl SweepResults {
    /// Prepares the rows of a plan, without runs.
    pub(crate) fn new(models: &Models, plan: Plan, figures: Figures, plots: &PlotOptions) -> Result<Self> {
        let mut builder = Builder::new(models, &plan, figures, plots);
        Ok(SweepResults {
            rows: builder.rows()?,
            builder,
            plan,
            missing: String::new(),
            ending: None,
            is_searching: false,
            search_flags: Vec::new(),
            directory: None,
            checkpoint: None,
            whole: OnceCell::new(),
        })
    }

    /// Adds the runs in the file of a part.
    pub(crate) fn add_runs(&mut self, part: &Header, path: &Path) -> Result<()> {
        // A sweep is recognized by the times that it begins with, which these runs can replace.
        self.whole();
        part.add_runs(path, &mut self.rows, &mut self.builder)
    }

    fn whole(&self) -> &Header {
        self.whole.get_or_init(|| Header::new(&self.plan, &self.rows))
    }

    /// Returns the first line of the file of a part, without runs.
    pub(crate) fn header(&self, part: Part) -> Header {
        let whole = self.whole().clone();
        // `--time` can shorten the seeds of the plan after the first call.
        let sweep = Identity { parts: part.of, command: self.plan.to_stored(), ..whole.sweep };
        Header {
            sweep,
            part: part.number,
            runs: part.share(0..planned_runs(&self.plan, &self.rows)),
            ..whole
        }
    }

    /// Returns the command that finds a failure of a row without its file: the run of its seed, or else the same search.
    pub(super) fn again_line(&self, row: &Row, seed: Option<u64>) -> String {
        if let Some(seed) = seed {
            return row.input.run_line(&program(), seed);
        }
        let flags = self.search_flags.join(" ") + &row.input.flags();
        command_line(&program(), "sweep", &row.input.scenario, &flags)
    }

    /// Returns that command if the failure has a file. Otherwise its replay line needs none.
    pub(super) fn again(&self, row: &Row, failure: &FailedRun) -> Option<String> {
        failure.file.as_ref()?;
        Some(self.again_line(row, failure.found.finding.seed()))
    }

    /// Returns the number of finished runs.
    pub(super) fn runs(&self) -> u64 {
        self.rows.iter().map(|row| row.tally.seeds).sum()
    }

    pub(super) fn failing(&self) -> u64 {
        self.rows.iter().map(|row| row.tally.failing).sum()
    }

    /// Returns `, 2 failing`, unless that would suggest that unchecked runs are correct.
    pub(super) fn and_failing(&self) -> String {
        match self.failing() {
            0 if self.plan.only_measures => String::new(),
            failing => format!(", {failing} failing"),
        }
    }

    pub(super) fn extent(&self) -> Extent {
        let is_finished = |row: &Row| row.tally.seeds >= row.planned_seeds(&self.plan) && !row.is_settling();
        let is_complete = self.missing.is_empty() && self.rows.iter().all(is_finished);
        match self.ending {
            None | Some(Ending::Cancelled) if interrupt::happened() => Extent::Interrupted,
            Some(_) if is_complete => Extent::Whole,
            Some(Ending::FailedFast) => Extent::Sample,
            _ => Extent::Incomplete,
        }
    }

    pub(super) fn verdicts<'r>(&self, row: &'r Row) -> Verdicts<'r> {
        row.runner.verdicts(&row.tally, self.extent())
    }

    pub(super) fn status(&self) -> Status {
        self.rows.iter().map(|row| self.verdicts(row).status).fold(Status::Passed, Status::max)
    }

    /// Returns why runs are missing, and how many, unless the sweep is whole.
    pub(super) fn shortfall(&self) -> Option<String> {
        let from = self.plan.seeds.start;
        let done = self.runs();
        let all = planned_runs(&self.plan, &self.rows);
        let why = match self.extent() {
            Extent::Whole => return None,
            _ if !self.missing.is_empty() => {
                return Some(format!(
                    "incomplete: finished {done} of {all} runs; missing parts: {}",
                    self.missing
                ));
            }
            Extent::Incomplete => {
                let word = if self.status() == Status::Failed { "incomplete" } else { "undecided" };
                return Some(format!(
                    "{word}: {} did not end within --time; finished {done} runs",
                    self.stuck_run()
                ));
            }
            Extent::Run | Extent::Sample => "stopped after the first failure",
            Extent::Interrupted => "interrupted",
        };

        let of_all = of_planned(&self.plan, &self.rows);
        Some(match self.rows.len() {
            1 => format!("{why}: finished {done}{of_all} seeds, {from}..{}", from + done),
            _ => format!("{why}: finished {done}{of_all} runs"),
        })
    }

    fn stuck_run(&self) -> String {
        if self.is_searching && self.ending.is_none() {
            return "a run of the search".to_string();
        }

        // Rows take turns.
        let row = self.rows.iter().min_by_key(|row| row.tally.seeds).expect("a sweep has a row");
        let seed = self.plan.seeds.start + row.tally.seeds;
        if row.values.is_empty() {
            format!("seed {seed}")
        } else {
            format!("seed {seed} with {}", row.settings())
        }
    }

    /// Saves the runs so far, if there is a directory for them.
    pub(super) fn save(&mut self) -> Result<()> {
        let Some(checkpoint) = &mut self.checkpoint else { return Ok(()) };
        if self.plan.chooses != Chooses::Nothing {
            checkpoint.header.runs.end = planned_runs(&self.plan, &self.rows);
        }
        checkpoint.save(&self.rows)
    }
}
