//! Refuses the figures that cannot be drawn, before a sweep spends its time on the runs.

use super::plan::Plan;
use super::row::Row;
use crate::system::terminal::warn;
use anyhow::{Context, Result, bail};
use netsplit::internal::experiment::Trial;
use netsplit::internal::figures;
use netsplit::internal::figures::SweepData;
use netsplit_scenario::internal::did_you_mean::{closest, unknown};
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::runner::Observe;

/// A dry run may add at most one to so many runs.
const RUNS_PER_DRY_RUN: u64 = 10;

/// Checks the listed figures against rows without runs.
pub(super) fn check(plan: &Plan, rows: &[Row]) -> Result<()> {
    let keys = plan.free_keys();
    let sweep = SweepData { title: "", keys: &keys, settings: rows.iter().map(Row::shown_runs).collect() };
    let scenario = &rows[0].runner.scenario;
    for (place, plot) in &scenario.plots.listed {
        sweep.check(plot).context(place.clone())?;
        if let Some(groups) = figures::divided_by(plot, &keys)
            && rows.iter().all(|row| rules_out(&row.runner.scenario, groups))
        {
            // The figure knows what it lacks.
            sweep.draw(plot).context(place.clone())?;
        }
    }

    let has_names = scenario.plots.listed.iter().any(|(_, plot)| !sweep.missing_names(plot).is_empty());
    if has_names
        && scenario.plots.is_chosen
        && plan.runs(rows.len()) >= RUNS_PER_DRY_RUN
        && !rows[0].runner.model.runs_programs()
    {
        check_names(plan, &rows[0])?;
    }
    Ok(())
}

/// Returns whether no run of a scenario can have these groups.
fn rules_out(Scenario { content, setup, .. }: &Scenario, groups: &str) -> bool {
    match groups {
        "side" => content.faults.is_empty() && content.failures.is_empty() && content.nemesis.is_none(),
        "region" => setup.topology.is_none(),
        _ => false,
    }
}

/// Looks for the durations, gauges, counts and messages of the figures in a dry run, since models do not declare them.
///
/// Another seed or row may have a name that this run lacks, so only a misspelt one is an error.
fn check_names(plan: &Plan, row: &Row) -> Result<()> {
    let observe = Observe { fold: Some(row.needs().wanted), ..Observe::MEASURES };
    // The sweep reports the errors of this run.
    let Ok(finished) = row.runner.run(&Trial::of(plan.seeds.start), &observe) else { return Ok(()) };
    let counted = finished.counts.iter().map(|(name, count)| (name.to_string(), *count)).collect();
    let runs = finished.folded.runs.with_counted(counted);

    let keys = plan.free_keys();
    let sweep = SweepData { title: "", keys: &keys, settings: vec![&runs] };
    for (place, plot) in &row.runner.scenario.plots.listed {
        for (kind, name, known) in sweep.missing_names(plot) {
            if closest(&name, &known).is_some() {
                bail!("{place}: {}", unknown(kind, &name, &known));
            }
            let known = if known.is_empty() { "none".to_string() } else { known.join(", ") };
            warn(&format!(
                "{place}: the first run has no {kind} \"{name}\", and the figure needs one that has; it has {known}"
            ));
        }
    }
    Ok(())
}
