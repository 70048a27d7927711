//! Refuses a varied key without an effect. Its figure would be a flat line, which says that the key does not matter.
//!
//! A key can be a variable, so this looks at the values of the scenario in which its rows differ.

use super::plan::Plan;
use super::row::Row;
use anyhow::{Result, bail};
use netsplit_scenario::internal::runner::Runner;
use std::collections::BTreeSet;

/// Checks the varied keys by all that is known: the scenarios of the rows, and the runs that they have.
pub(super) fn check(plan: &Plan, rows: &[Row]) -> Result<()> {
    // A saved sweep must still open, and a violation must be reported.
    if plan.input.is_saved || plan.vary.is_empty() || rows.iter().any(|row| !row.failures.is_empty()) {
        return Ok(());
    }

    // The values of the last key change fastest.
    let mut stride = rows.len();
    for key in plan.free_keys() {
        let count = key.values.len();
        stride /= count;
        if key.name == "scenario" {
            continue;
        }

        let first_of = |index: usize| index - index / stride % count * stride;
        let others = (0..rows.len()).filter(|index| first_of(*index) != *index);
        let reasons: Option<BTreeSet<String>> =
            others.map(|index| why_alike(&rows[first_of(index)], &rows[index])).collect();
        if let Some(why) = reasons.and_then(|mut reasons| reasons.pop_first()) {
            bail!("--vary {} has no effect: {why}", key.name);
        }
    }
    Ok(())
}

/// Returns why two rows have the same runs, unless they differ in a value that may have an effect.
fn why_alike(one: &Row, other: &Row) -> Option<String> {
    let paths = one.runner.scenario.text.differences(&other.runner.scenario.text);
    // The variables of a compose file can reach its programs through other files.
    if paths.is_empty() && !one.runner.model.runs_programs() {
        return Some("its values give the same scenario; does another flag replace them?".to_string());
    }

    let reasons: Option<Vec<String>> =
        paths.iter().map(|path| why_idle(one, path).and(why_idle(other, path))).collect();
    reasons?.pop()
}

/// Returns why the value at a dotted `path` has no effect in a row, if that is known.
fn why_idle(Row { runner, tally, .. }: &Row, path: &str) -> Option<String> {
    let scenario = &runner.scenario;
    let path = Vec::from_iter(path.split('.'));
    if scenario.content.no_faults && ["faults", "failures", "nemesis"].contains(&path[0]) {
        return Some("no_faults=true disables all faults".to_string());
    }
    if path.starts_with(&["network", "delay"]) && are_all_in_regions(runner) {
        return Some(
            "all nodes are in regions, which have their own delays; vary topology.jitter to add to those"
                .to_string(),
        );
    }
    scenario.watched_keys(&path).iter().find_map(|key| tally.keys.get(key)?.clone())
}

fn are_all_in_regions(runner: &Runner) -> bool {
    let placement = &runner.scenario.setup.placement;
    if placement.is_empty() {
        return false;
    }
    let sim = (runner.experiment.scenario)(0);
    let placed = BTreeSet::from_iter(placement.keys().flat_map(|role| sim.world().role(role)));
    sim.world().ids().all(|id| placed.contains(&id))
}
