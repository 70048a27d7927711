//! Lets each row of `netsplit plot` choose its seeds and its times, from its own runs and its own figures.

use super::choice;
use super::plan::Plan;
use super::row::{Row, rule};
use super::state::SweepResults;
use crate::stored::header::Chooses;
use crate::system::terminal::warn;
use anyhow::Result;
use netsplit::internal::figures::{self, Settling, Step, SweepData};
use netsplit::plot::Plot;

/// Fixes the seeds and the times if a figure shows counts, or if the nodes are programs, whose events do not tell their cost.
pub(super) fn restrict(SweepResults { plan, rows, .. }: &mut SweepResults) {
    if shows_counts(plan, rows) || rows.iter().any(|row| row.runner.model.runs_programs()) {
        plan.chooses = Chooses::Nothing;
    }
    if plan.chooses == Chooses::Nothing && rows[0].runner.scenario.text.is_key_set(&["precision"]) {
        warn(
            "precision has no effect: only `netsplit plot` chooses its seeds, and not with --part, --time, counts or programs",
        );
    }
}

/// Returns whether a figure compares totals over all runs.
pub(super) fn shows_counts(plan: &Plan, rows: &[Row]) -> bool {
    let keys = plan.free_keys();
    rows[0].runner.scenario.plots.listed.iter().any(|(_, plot)| figures::shows_counts(plot, &keys))
}

/// Plans the first round of each row.
pub(super) fn begin(SweepResults { plan, rows, .. }: &mut SweepResults) {
    if plan.chooses == Chooses::Nothing {
        return;
    }
    for row in rows {
        row.settling = Some(Settling::new(&rule(plan, row)));
    }
}

/// Plans the next round of each row that has finished one. Returns whether any row has runs left.
pub(super) fn advance(results: &mut SweepResults) -> Result<bool> {
    for index in 0..results.rows.len() {
        let SweepResults { plan, rows, .. } = &*results;
        let row = &rows[index];
        let Some(mut settling) = row.settling.clone() else { continue };
        if settling.is_done || row.tally.seeds < settling.seeds {
            continue;
        }

        let step = match row.failures.is_empty() {
            true => advance_row(plan, &rows[0], row, &mut settling),
            // Other times could lose the failure.
            false => settling.finish(),
        };
        if step == Step::OtherTimes {
            results.builder.set_times(index, &mut results.rows[index], &settling)?;
        }
        results.rows[index].settling = Some(settling);
    }
    Ok(results.rows.iter().any(Row::is_settling))
}

/// Plans the next round of a row. The scenario of the `first` one has the figures of all.
fn advance_row(plan: &Plan, first: &Row, row: &Row, settling: &mut Settling) -> Step {
    let rule = rule(plan, row);
    let keys = plan.free_keys();
    let alone = SweepData { title: "", keys: &keys, settings: vec![row.shown_runs()] };
    let is_precise =
        || plots(plan, first, row, &alone).iter().all(|plot| alone.is_precise(plot, rule.precision));
    settling.advance(&rule, &row.measured.runs, &is_precise)
}

/// Returns the figures that a row would have if it were `alone`.
fn plots(plan: &Plan, first: &Row, row: &Row, alone: &SweepData) -> Vec<Plot> {
    let scenario = &first.runner.scenario;
    let added =
        choice::added(plan, scenario, alone.keys).into_iter().filter_map(|(_, plot)| alone.fitted(plot));
    let declared = choice::declared(plan, scenario, &[row.runner]);
    let others = declared.into_iter().chain(scenario.plots.listed.clone());
    added.chain(others.map(|(_, plot)| plot)).collect()
}
