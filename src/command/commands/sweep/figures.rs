//! The figures of a sweep, which `netsplit merge` can also draw again from its saved runs.

use super::plan::Plan;
use super::row::Row;
use crate::system::output::Directory;
use crate::system::terminal::report;
use anyhow::{Context, Result};
use netsplit::plot::sweep::{self, Key, Runs, SweepData};
use netsplit::plot::{Drawing, Plot};
use netsplit::time::Time;
use netsplit_scenario::file::Plots;
use std::path::Path;

/// Prepares a directory for these files, and for the figures of a sweep.
pub(crate) fn prepare(out: &Path, files: &[&str], plan: &Plan, rows: &[Row]) -> Result<Directory> {
    let (plots, keys) = (&rows[0].runner.scenario.plots, plan.free_keys());
    let mut names = plots.check(Some(&keys))?;
    let presets = if files.is_empty() && !names.is_empty() { Vec::new() } else { sweep::names() };
    names.extend(against_key(plots, &keys).into_iter().map(|(name, _)| name));
    Directory::prepare(out, files, &Vec::from_iter(names.iter().map(String::as_str).chain(presets)))
}

/// Returns the figures against the varied key that a sweep adds, with their names.
fn against_key(plots: &Plots, keys: &[Key]) -> Vec<(String, Plot)> {
    let listed = Vec::from_iter(plots.listed.iter().map(|(_, plot)| plot));
    let added = sweep::against_key(keys, &listed).into_iter().filter(|_| !plots.is_chosen);
    added.filter_map(|plot| Some((plot.check(keys).ok()?, plot.or(&plots.style)))).collect()
}

pub(crate) struct Figures {
    pub(crate) drawn: Vec<Drawing>,
    /// The names of the other suitable presets.
    pub(super) others: Vec<&'static str>,
}

/// Draws the figures against the varied key, and the plots of the first scenario or all suitable ones if it lists none. A figure that
/// cannot be drawn is reported, and costs no other result.
pub(crate) fn draw(plan: &Plan, rows: &[Row]) -> Figures {
    let (scenario, keys) = (&rows[0].runner.scenario, plan.free_keys());
    let has_title =
        plan.others.is_empty() || rows.iter().all(|row| row.runner.scenario.title() == scenario.title());
    let settings: Vec<Runs> = rows.iter().map(described).collect();
    // A model that stands for a scenario gives it its name.
    let is_named_after = |row: &Row| row.runner.model.name() == scenario.title();
    let is_partial = rows.iter().any(is_named_after) && !rows.iter().all(is_named_after);
    let title = if has_title && !is_partial { scenario.title() } else { "" };
    let sweep = SweepData { title, keys: &keys, settings: settings.iter().collect() };

    let mut chosen = against_key(&scenario.plots, &keys);
    chosen.retain(|_| settings.iter().any(|runs| runs.operations() > 0));
    let mut suitable = sweep::suitable(&sweep);
    if scenario.plots.listed.is_empty() {
        chosen.extend(
            suitable.drain(..).map(|name| (name.to_string(), scenario.plots.style.clone().preset(name))),
        );
    }
    let chosen = chosen.into_iter().filter_map(|(name, plot)| Some((name, sweep.fitted(plot)?)));

    let mut figures: Vec<Drawing> = Vec::new();
    for (place, plot) in chosen.chain(scenario.plots.listed.clone()) {
        match sweep.draw(&plot).context(place) {
            // A preset or a listed figure can have the name of a figure against the key, and then takes its place.
            Ok(figure) => match figures.iter_mut().find(|earlier| earlier.name == figure.name) {
                Some(earlier) => *earlier = figure,
                None => figures.push(figure),
            },
            error => report(error),
        }
    }
    suitable.retain(|name| figures.iter().all(|figure| figure.name != *name));
    Figures { drawn: figures, others: suitable }
}

/// Returns the runs of a row, with what figures need beyond their metrics.
fn described(Row { runner, measured, theory, .. }: &Row) -> Runs {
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
        .with_variables(scenario.variables())
        .with_theory(theory.clone())
}
