//! Prepares the rows of a saved sweep, so that they give the runs that it had.
//!
//! The scenario as it is now comes first, because its titles and figures may have been edited. One that gives
//! other runs is refused, because the commands that repeat a run name its file.

use super::plan::Plan;
use super::row::Figures;
use super::state::SweepResults;
use crate::arguments::PlotOptions;
use crate::consent::Consent;
use crate::resolve::{Named, resolve};
use crate::rules::FIXED_TIMES;
use crate::stored::header::Header;
use crate::system::terminal::{note, warn};
use anyhow::Result;
use netsplit_scenario::Models;
use netsplit_scenario::internal::file::shipped;
use std::path::Path;

/// Returns the sweep of the file at `path`, without its runs.
pub(crate) fn restore(
    models: &Models,
    path: &Path,
    saved: &mut Header,
    consent: &Consent,
    plots: &PlotOptions,
) -> Result<SweepResults> {
    let mut plan = Plan::of_stored(&saved.sweep.command);
    plan.input.consent = consent.clone();

    let with_saved = |plan: Plan, why: &str| {
        let sweep = SweepResults::new(models, plan, Figures::Later, plots)?;
        note(&format!("{}: {why}; using the saved one", path.display()));
        Ok(sweep)
    };
    if !saved.scenarios.is_empty() && plan.scenarios().any(|name| is_gone(models, name)) {
        return with_saved(plan.as_saved(saved), "its scenario is not here");
    }

    let today = closest(models, plan, saved, plots)?;
    if let Some(plan) = saved_plan(models, saved, &today)? {
        return with_saved(plan, "a default or a built-in scenario has changed");
    }

    let same = saved.check_same_scenarios(path, &today.header(saved.part()), "the scenario as it is now");
    if same.is_err() && today.rows.iter().any(|row| saved.may_have_other_times(&row.runner.scenario)) {
        let why = "the scenario has changed, or an earlier version read other times from its tables";
        warn(&format!("{}: {why}; these are the saved results", path.display()));
        return Ok(today);
    }
    same.map(|()| today)
}

/// Returns whether a name on a saved command line no longer stands for a scenario.
fn is_gone(models: &Models, name: &Path) -> bool {
    match resolve(models, name) {
        Ok(Named::Scenario(file)) => !file.is_file() && shipped::text(&file).is_none(),
        named => named.is_err(),
    }
}

/// Prepares a plan, with fixed times if only that gives the saved scenarios.
fn closest(models: &Models, mut plan: Plan, saved: &Header, plots: &PlotOptions) -> Result<SweepResults> {
    let today = SweepResults::new(models, plan.clone(), Figures::Later, plots);
    let is_same = today.as_ref().is_ok_and(|today| saved.has_scenarios_of(&today.header(saved.part())));
    if is_same || !saved.may_have_fixed_times() {
        return today;
    }

    plan.input.set.0.push(FIXED_TIMES.to_string());
    match SweepResults::new(models, plan, Figures::Later, plots) {
        Ok(fixed) if saved.has_scenarios_of(&fixed.header(saved.part())) => Ok(fixed),
        _ => today,
    }
}

/// Returns the plan with the saved scenarios and values, if a release has changed those of `today`.
pub(super) fn saved_plan(models: &Models, saved: &mut Header, today: &SweepResults) -> Result<Option<Plan>> {
    let now = today.header(saved.part());
    if saved.values.is_empty() {
        let values = today.rows.iter().map(|row| row.values_in_engine(models, saved.sweep.engine));
        saved.add_values(values.collect::<Result<_>>()?, &now);
        if saved.scenarios.iter().any(|scenario| !scenario.built_in) {
            warn("the saved runs had other defaults, so it is unknown whether their scenario was edited");
        }
    }

    if !saved.is_changed_by_release(&now) {
        return Ok(None);
    }
    Ok(Some(today.plan.as_saved(saved)))
}
