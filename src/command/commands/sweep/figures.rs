//! The figures of a sweep, which `netsplit merge` can also draw again from its saved runs.

use super::plan::Plan;
use super::row::Row;
use crate::system::output::Directory;
use crate::system::terminal::report;
use anyhow::{Context, Result};
use netsplit::plot::Drawing;
use netsplit::plot::sweep::{self, Runs, SweepData};
use netsplit::time::Time;
use std::path::Path;

/// Prepares a directory for these files, and for the figures of a sweep.
pub(crate) fn prepare(out: &Path, files: &[&str], plan: &Plan, rows: &[Row]) -> Result<Directory> {
    let listed = rows[0].runner.scenario.plots.check(Some(&plan.free_keys()))?;
    let presets = if files.is_empty() && !listed.is_empty() { Vec::new() } else { sweep::names() };
    Directory::prepare(out, files, &Vec::from_iter(listed.iter().map(String::as_str).chain(presets)))
}

pub(crate) struct Figures {
    pub(crate) drawn: Vec<Drawing>,
    /// The names of the other suitable presets.
    pub(super) others: Vec<&'static str>,
}

/// Draws the plots of the first scenario, or all suitable ones if it lists none. A figure that cannot be drawn is reported, and
/// costs no other result.
pub(crate) fn draw(plan: &Plan, rows: &[Row]) -> Figures {
    let (scenario, keys) = (&rows[0].runner.scenario, plan.free_keys());
    let has_title =
        plan.others.is_empty() || rows.iter().all(|row| row.runner.scenario.title() == scenario.title());
    let settings: Vec<Runs> = rows.iter().map(described).collect();
    let title = if has_title { scenario.title() } else { "" };
    let sweep = SweepData { title, keys: &keys, settings: settings.iter().collect() };
    let (mut listed, mut suitable) = (scenario.plots.listed.clone(), sweep::suitable(&sweep));
    if listed.is_empty() {
        listed.extend(
            suitable.drain(..).map(|name| (name.to_string(), scenario.plots.style.clone().preset(name))),
        );
    }
    let mut figures: Vec<Drawing> = Vec::new();
    for (place, plot) in listed {
        match sweep.draw(&plot).context(place) {
            Ok(figure) if figures.contains(&figure) => {}
            Ok(figure) => figures.push(figure),
            error => report(error),
        }
    }
    suitable.retain(|name| figures.iter().all(|figure| figure.name != *name));
    Figures { drawn: figures, others: suitable }
}

/// Returns the runs of a row, with what figures need beyond their metrics.
fn described(Row { runner, measured, .. }: &Row) -> Runs {
    let scenario = &runner.scenario;
    let faults = scenario.content.faults.iter().map(|entry| entry.get_ref());
    let victims = faults.filter_map(|fault| {
        Some((Time::ZERO + scenario.span(fault.at.as_ref()?).ok()?, fault.victim()?.to_string()))
    });
    let counted = measured.counts.clone().into_iter().collect();
    measured
        .selected
        .as_ref()
        .unwrap_or(&measured.runs)
        .clone()
        .with_victims(victims.collect())
        .with_counted(counted)
}
