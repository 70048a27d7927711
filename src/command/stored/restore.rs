//! Prepares the rows of a saved sweep, so that they give the runs that it had.
//!
//! The scenario as it is now comes first, because its titles and figures may have been edited. One that gives
//! other runs is refused, because the commands that repeat a run name its file.

use super::header::Header;
use crate::arguments::PlotOptions;
use crate::commands::sweep::plan::Plan;
use crate::commands::sweep::row::{Figures, Row};
use crate::commands::sweep::state::SweepResults;
use crate::consent::Consent;
use crate::resolve::{FIXED_TIMES, Named, resolve};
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
    if let Some(plan) = saved.plan_of_release(models, &today)? {
        return with_saved(plan, "a default or a built-in scenario has changed");
    }

    let same = saved.sweep.check_same(path, &today.header(saved.part()).sweep, "the scenario as it is now");
    if same.is_err() && saved.sweep.engine < 9 && today.rows.iter().any(has_recorded_times) {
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

/// Prepares a plan, with fixed times if only that gives the saved scenarios. Up to version 0.1.3, the times
/// of `mm1` did not follow its service time.
fn closest(models: &Models, mut plan: Plan, saved: &Header, plots: &PlotOptions) -> Result<SweepResults> {
    let today = SweepResults::new(models, plan.clone(), Figures::Later, plots);
    if saved.format > 0 || today.as_ref().is_ok_and(|today| saved.has_scenarios_of(today)) {
        return today;
    }

    plan.input.set.0.push(FIXED_TIMES.to_string());
    match SweepResults::new(models, plan, Figures::Later, plots) {
        Ok(fixed) if saved.has_scenarios_of(&fixed) => Ok(fixed),
        _ => today,
    }
}

/// Returns whether a row has tables of times. Before engine 9, each of them had its own clock.
fn has_recorded_times(row: &Row) -> bool {
    let scenario = &row.runner.scenario;
    !scenario.requests.is_empty() || scenario.count_recorded_failures() != [0; 3]
}

impl Header {
    fn has_scenarios_of(&self, sweep: &SweepResults) -> bool {
        self.sweep.fingerprints.matches(&sweep.header(self.part()).sweep.fingerprints)
    }

    /// Returns the plan with the saved scenarios and values, if a release has changed those of `today`.
    pub(crate) fn plan_of_release(&mut self, models: &Models, today: &SweepResults) -> Result<Option<Plan>> {
        let now = today.header(self.part());
        if self.values.is_empty() {
            let values = today.rows.iter().map(|row| row.values_in_engine(models, self.sweep.engine));
            self.values = values.collect::<Result<_>>()?;
            self.presume_scenarios(&now);
        }

        if !self.is_changed_by_release(&now) {
            return Ok(None);
        }
        Ok(Some(today.plan.as_saved(self)))
    }

    /// Gives a header of format 0 the scenarios of `now`, if a changed default may explain its fingerprints.
    /// These include the times that have followed the defaults.
    fn presume_scenarios(&mut self, now: &Header) {
        let is_same = self.sweep.fingerprints.matches(&now.sweep.fingerprints);
        if is_same || self.sweep.command != now.sweep.command || !self.has_other_values(now) {
            return;
        }

        self.scenarios.clone_from(&now.scenarios);
        if self.scenarios.iter().any(|scenario| !scenario.built_in) {
            warn(
                "the saved runs had other defaults, so it is unknown whether their scenario has changed since",
            );
        }
    }
}
