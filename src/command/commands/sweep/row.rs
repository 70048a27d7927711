//! A row of a sweep: one combination of the values of `--vary`, with its results.
//!
//! This file adds up the runs of a row. `builder` prepares the rows of a plan, `failures` keeps and ranks
//! their failures, and `words` chooses the words of their figures.

mod builder;
mod failures;
#[cfg(test)]
mod tests;
mod words;

pub(super) use builder::Builder;
pub(crate) use builder::Figures;
pub(super) use failures::FailedRun;
pub(super) use words::words_of;

use super::measured::Measured;
use super::plan::Plan;
use super::row_input::Values;
use super::row_run::{Needs, RowRun};
use crate::arguments::ScenarioArguments;
use crate::stored::header::Chooses;
use crate::system::terminal::say_aside;
use anyhow::Result;
use netsplit::check::shrink::{Case, Origin};
use netsplit::check::{Way, When};
use netsplit::internal::driver::{Event, Remark};
use netsplit::internal::figures::{Examples, Rule, RunsOfSweep, Settling, Theory, Wanted};
use netsplit::internal::judge::{Breach, Checked};
use netsplit::internal::search::Found;
use netsplit::internal::tally::Tally;
use netsplit::plot::Runs;
use netsplit::simulation::page;
use netsplit::simulation::time::Time;
use netsplit_scenario::Models;
use netsplit_scenario::internal::runner::Runner;
use netsplit_scenario::internal::{settling, stored};
use std::collections::BTreeMap;

pub(crate) struct Row {
    pub(crate) values: Values,
    pub(super) input: ScenarioArguments,
    /// It lives as long as the command. Threads can share a runner, but cannot own it in turn.
    pub(crate) runner: &'static Runner,
    pub(crate) tally: Tally,
    pub(crate) measured: Measured,
    /// `None` if the plan has chosen its runs.
    pub(super) settling: Option<Settling>,
    /// The runs that the page leads to. `None` without `--out`.
    pub(super) examples: Option<Examples>,
    first_seed: u64,
    /// Empty without `--out`.
    pub(super) theory: Theory,
    /// A warning for each type of operation that figures select, and the first run lacks.
    pub(super) absent_types: Vec<String>,
    /// The lowest failing seed of each check, and the finding of the search, in the order of the checks.
    pub(super) failures: Vec<FailedRun>,
    /// The violations that unfinished seeds have reported, by seed. A run may never end after one.
    pub(super) pending: BTreeMap<u64, Vec<Checked>>,
    /// The failing runs to show on the page of `--out`.
    pub(super) shown: Vec<page::Run>,
    /// Whether there was no exhaustive search, because a process reads its clock.
    pub(super) is_timed_only: bool,
    /// Whether some runs come from another engine, whose seeds may not repeat.
    pub(super) has_other_engine: bool,
}

impl Row {
    pub(super) fn has_checks(&self) -> bool {
        !self.tally.checks.is_empty()
    }

    /// Returns the number of seeds that it has planned so far.
    pub(super) fn planned_seeds(&self, plan: &Plan) -> u64 {
        self.settling.as_ref().map_or(plan.count(), |settling| settling.seeds)
    }

    /// Returns whether it may plan further runs.
    pub(super) fn is_settling(&self) -> bool {
        self.settling.as_ref().is_some_and(|settling| !settling.is_done)
    }

    /// Returns the runs of the operations that figures show.
    pub(super) fn shown_runs(&self) -> &Runs {
        self.measured.selected.as_ref().unwrap_or(&self.measured.runs)
    }

    /// Returns what it needs of each further run.
    pub(super) fn needs(&self) -> Needs {
        let mut wanted = Wanted::by(&self.measured.runs);
        if let Some(examples) = &self.examples {
            wanted = wanted.with_examples(examples, self.first_seed);
        }
        Needs { scenario: &self.runner.scenario, wanted, has_selection: self.measured.selected.is_some() }
    }

    /// Adds what the driver of the sweep reports.
    pub(super) fn add(&mut self, event: Event<RowRun>) {
        match event {
            Event::Ran { seed, run } => self.add_run(seed, run),
            Event::FailedAhead { seed, run } => {
                self.pending.entry(seed).or_default().extend(run.first_violated);
            }
            Event::Found(Found { case, violated, way }) => {
                self.tally.add_uncounted(&violated);
                self.update(FailedRun::new(self.runner, way, case, violated));
            }
            Event::Walked(coverage) => self.tally.add_walked(&coverage),
            Event::LeftOut(remark @ Remark::StallsAtSyscalls) => say_aside(&format!("netsplit: {remark}")),
            Event::LeftOut(_) => {}
            // Exhaustive search never applies to programs, so that needs no remark.
            Event::Remark(_) if self.runner.model.runs_programs() => {}
            Event::Remark(Remark::ReadsClock) => self.is_timed_only = true,
            Event::Remark(remark) => {
                remark.add_to(&mut self.tally);
                say_aside(&format!("netsplit: {remark}"));
            }
        }
    }

    fn add_run(&mut self, seed: u64, run: RowRun) {
        self.pending.remove(&seed);
        self.tally.merge(&run.tally);
        self.measured.merge(&run.measured);
        if let Some(settling) = &mut self.settling {
            settling.add(run.events);
        }

        if let Some(examples) = &mut self.examples {
            examples.merge(run.examples);
            if examples.runs() == 1 {
                self.absent_types = run.absent_types;
            }
        }

        for (case, violated) in run.violations {
            self.add_failure(case, violated);
        }
    }

    /// Returns whether no finished seed violates `check`.
    pub(super) fn lacks_seed_for(&self, check: &str) -> bool {
        self.tally.checks.iter().any(|it| it.name == check && it.violated == 0)
    }

    /// Turns the pending violations into failures, for the checks that have none. Their seeds stay uncounted.
    pub(super) fn keep_pending(&mut self) {
        for (seed, violations) in std::mem::take(&mut self.pending) {
            for violated in violations {
                if self.failure_of(&violated.name).is_none() {
                    self.tally.add_uncounted(&violated);
                    let case = Case { seed, ..Case::default() };
                    self.update(FailedRun::new(self.runner, Way::Seed, case, violated));
                }
            }
        }
    }

    /// Adds the runs of a saved part.
    ///
    /// A part has only the seeds of its failures. Their second runs tell the rest.
    pub(super) fn merge(&mut self, tally: &Tally, measured: &Measured) {
        self.tally.merge(tally);
        self.measured.merge(measured);

        for check in &tally.checks {
            let Some(seed) = check.lowest_failing else { continue };
            self.add_failure(Case { seed, ..Case::default() }, known_only_by_seed(&check.name));
        }
    }

    /// Returns the values that it would have with the defaults of an engine.
    pub(super) fn values_in_engine(&self, models: &Models, engine: u32) -> Result<stored::Values> {
        stored::Values::in_engine(engine, &*self.runner.model, &|it| self.input.read_with(models, it))
    }

    /// Returns `replicas=3 model=abd`.
    pub(super) fn settings(&self) -> String {
        Vec::from_iter(self.values.iter().map(|(key, value)| format!("{key}={value}"))).join(" ")
    }
}

/// Returns a placeholder for the violation of a saved part. It is shown only if its seed does not fail again.
fn known_only_by_seed(check: &str) -> Checked {
    let how = "a part has this violation; if another engine ran it, replay the failure file beside that part";
    Checked::violated(check, When::Always, Breach::new(Origin::default(), how.to_string(), Time::ZERO))
}

/// Returns the number of runs that the rows have planned so far.
pub(super) fn planned_runs(plan: &Plan, rows: &[Row]) -> u64 {
    rows.iter().map(|row| row.planned_seeds(plan)).sum()
}

/// Returns the choices that are left to a row.
pub(super) fn rule(plan: &Plan, row: &Row) -> Rule {
    let seeds = (plan.chooses != Chooses::TimesAndSeeds).then(|| plan.count());
    let mut rule = settling::rule(row.runner, seeds);

    // A figure over time has the length of the run as its axis.
    if row.measured.runs.has_windows() {
        rule.chooses_duration = false;
        rule.chooses_warm_up = false;
    }
    rule
}

/// Returns the number of all runs, unless a time limit decides it, or a row can choose other seeds or times.
pub(super) fn known_runs(plan: &Plan, rows: &[Row]) -> Option<u64> {
    let is_fixed = |row: &Row| {
        let rule = rule(plan, row);
        let has_fixed_times = !rule.chooses_duration && !rule.chooses_warm_up && row.input.settled.is_empty();
        rule.seeds.is_some() && has_fixed_times
    };
    if plan.is_endless() || plan.chooses != Chooses::Nothing && !rows.iter().all(is_fixed) {
        return None;
    }
    Some(planned_runs(plan, rows))
}

/// Returns " of N" for a count of finished runs, or nothing if the number of all runs is not known.
pub(super) fn of_planned(plan: &Plan, rows: &[Row]) -> String {
    known_runs(plan, rows).map(|runs| format!(" of {runs}")).unwrap_or_default()
}

/// Returns the distinct models of the rows.
pub(super) fn models<'r>(rows: impl IntoIterator<Item = &'r Row>) -> Vec<&'r str> {
    let mut models: Vec<&str> = Vec::new();
    for row in rows {
        let model = row.runner.scenario.content.model.get_ref().as_str();
        if !models.contains(&model) {
            models.push(model);
        }
    }
    models
}
