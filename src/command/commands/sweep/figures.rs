//! The figures of a sweep, which `netsplit merge` can also draw again from its saved runs.

use super::plan::Plan;
use super::row::{Row, of_planned, planned_runs, words_of};
use super::values::counted;
use super::{choice, settling};
use crate::arguments::PlotOptions;
use crate::results::undrawn::Undrawn;
use crate::stored::header::Chooses;
use crate::system::output::Directory;
use crate::system::terminal::{program, quoted, report};
use anyhow::{Context, Result, ensure};
use netsplit::internal::figures;
use netsplit::internal::figures::RunsOfSweep;
use netsplit::internal::figures::SweepData;
use netsplit::plot::{Drawing, Measure, Plot};
use netsplit::simulation::time::Time;
use netsplit_scenario::internal::file::is_same_file;
use netsplit_scenario::internal::file::time_scale::noted;
use std::collections::BTreeSet;
use std::path::Path;

/// Prepares a directory for these files, and for the figures of a sweep.
pub(crate) fn prepare(out: &Path, files: &[&str], plan: &Plan, rows: &[Row]) -> Result<Directory> {
    let scenario = &rows[0].runner.scenario;
    let keys = plan.free_keys();
    let mut names = scenario.plots.check(Some(&keys))?;
    let presets = if files.is_empty() && !names.is_empty() { Vec::new() } else { figures::names() };
    names.extend(choice::added(plan, scenario, &keys).into_iter().map(|(name, _)| name));
    names.extend(declared(plan, rows).into_iter().map(|(name, _)| name));
    Directory::prepare(out, files, &Vec::from_iter(names.iter().map(String::as_str).chain(presets)))
}

/// Fails with the command to run if the saved runs lack what a figure needs: values over time, or the same runs in each row.
pub(crate) fn check_runs(plan: &Plan, rows: &[Row], plots: &PlotOptions) -> Result<()> {
    let is_needed =
        plan.only_measures && choice::may_be_over_time(plan, &rows[0].runner.scenario, &plan.free_keys());
    let is_style = |flag: &&String| flag.parse().is_ok_and(|plot: Plot| plot.is_style());
    let flags = plots.earlier.iter().filter(is_style).chain(&plots.plot);
    let flags: String = flags.map(|flag| format!(" --plot {}", quoted(flag))).collect();
    ensure!(
        !is_needed || rows.iter().all(|row| row.measured.runs.has_windows()),
        "the saved runs have no values over time, since their figures needed none; this command has them:\n  {}{flags}",
        plan.plot_line(&program())
    );

    let runs = BTreeSet::from_iter(rows.iter().map(|row| (row.tally.seeds, &row.input.settled)));
    ensure!(
        plan.chooses == Chooses::Nothing || runs.len() == 1 || !settling::shows_counts(plan, rows),
        "counts are totals, but each saved row has its own seeds and duration; this command gives them the same:\n  {}{flags}",
        plan.plot_line(&program())
    );
    Ok(())
}

pub(crate) struct Figures {
    pub(super) drawn: Vec<Drawing>,
    undrawn: Vec<Undrawn>,
    /// The names of the other suitable presets.
    pub(super) others: Vec<&'static str>,
}

impl Figures {
    /// Adds those with data to a directory, and reports the others.
    pub(crate) fn add_to(&self, directory: &mut Directory) -> Result<()> {
        self.undrawn.iter().for_each(Undrawn::report);
        self.drawn.iter().try_for_each(|figure| directory.add_figure(figure))
    }
}

/// Draws the figures against the varied key, and the plots of the first scenario or all suitable ones if it lists none. A figure that
/// cannot be drawn is reported, and costs no other result.
pub(crate) fn draw(plan: &Plan, rows: &mut [Row]) -> Figures {
    let keys = plan.free_keys();
    rows.iter_mut().for_each(describe);

    let scenario = &rows[0].runner.scenario;
    let has_title =
        plan.others.is_empty() || rows.iter().all(|row| row.runner.scenario.title() == scenario.title());

    // A model that stands for a scenario gives it its name.
    let is_named_after = |row: &Row| row.runner.model.name() == scenario.title();
    let is_partial = rows.iter().any(is_named_after) && !rows.iter().all(is_named_after);
    let title = if has_title && !is_partial { scenario.title() } else { "" };
    let sweep = SweepData { title, keys: &keys, settings: rows.iter().map(Row::shown_runs).collect() };

    let mut chosen = choice::added(plan, scenario, &keys);
    if !plan.only_measures && sweep.settings.iter().all(|runs| runs.operations() == 0) {
        chosen.clear();
    }
    // A flat line at 100 % is not worth a figure, unless it shows that faults do no harm.
    if plan.only_measures && rows.iter().all(is_undisturbed) {
        chosen.truncate(1);
    }
    let mut suitable = figures::suitable(&sweep, varies_load(rows));
    if scenario.plots.listed.is_empty() && !plan.only_measures {
        chosen.extend(
            suitable.drain(..).map(|name| (name.to_string(), scenario.plots.style.clone().preset(name))),
        );
    }
    let chosen = chosen.into_iter().filter_map(|(name, plot)| Some((name, sweep.fitted(plot)?)));
    let chosen = chosen.chain(declared(plan, rows));

    let is_described = !title.is_empty() && !scenario.content.description.is_empty();
    let is_foreign = choice::has_foreign_description(plan, scenario);
    let systems = systems(rows);
    let system = if let [only] = &systems[..] { only } else { "" };
    let draw = |plot: &Plot| {
        let plot = &marked_if_partial(plot, plan, rows);
        if is_described && !is_foreign {
            return sweep.draw(plot);
        }
        let title = with_changes(rows, &sweep.title_of(plot, system).unwrap_or_default());
        SweepData { title: &title, ..sweep.clone() }.draw(plot)
    };

    let mut figures: Vec<Drawing> = Vec::new();
    for (place, plot) in chosen.chain(scenario.plots.listed.clone()) {
        match draw(&noted(&plot, rows.iter().map(|row| &*row.runner.scenario))).context(place) {
            // A preset or a listed figure can have the name of a figure against the key, and then takes its place.
            Ok(figure) => {
                match figures.iter_mut().find(|earlier| is_same_file(&earlier.name, &figure.name)) {
                    Some(earlier) => *earlier = figure,
                    None => figures.push(figure),
                }
            }
            error => report(error),
        }
    }

    let has_data = |figure: &Drawing| figure.why_empty.is_none();
    let is_asked = scenario.has_own_figures() && !scenario.plots.listed.is_empty();
    if plan.only_measures
        && !scenario.plots.is_chosen
        && !is_asked
        && !figures.iter().any(has_data)
        && let Some(substitute) = choice::substitutes(scenario).iter().flat_map(draw).find(has_data)
    {
        figures = vec![substitute];
        suitable.retain(|name| name.starts_with("gauges"));
    }
    suitable.retain(|name| figures.iter().all(|figure| figure.name != *name));
    let undrawn = undrawn(plan, rows, &figures);
    figures.retain(has_data);
    Figures { drawn: figures, undrawn, others: suitable }
}

/// Explains the figures without data.
fn undrawn(plan: &Plan, rows: &[Row], figures: &[Drawing]) -> Vec<Undrawn> {
    let runner = rows[0].runner;
    let keys = plan.free_keys();
    let mut asked = Vec::new();
    if runner.scenario.has_own_figures() {
        asked.extend(runner.scenario.plots.listed.iter().flat_map(|(_, plot)| figures::check(plot, &keys)));
    }

    // `netsplit plot` itself asks for some figure.
    let lacks_all = plan.only_measures && figures.iter().all(|figure| figure.why_empty.is_some());
    let settings = Vec::from_iter(rows.iter().map(Row::shown_runs));
    let counts = counted(rows);
    let explain = |figure: &Drawing| {
        Undrawn::of(figure, lacks_all || asked.contains(&figure.name), runner, &settings, &counts)
    };
    figures.iter().filter_map(explain).collect()
}

/// Returns a title that names what flags have changed in the scenarios of the rows.
pub(super) fn with_changes(rows: &[Row], title: &str) -> String {
    let titles = rows.iter().map(|row| row.runner.scenario.with_changes(title));
    titles.max_by_key(String::len).unwrap_or_default()
}

fn declared(plan: &Plan, rows: &[Row]) -> Vec<(String, Plot)> {
    choice::declared(plan, &rows[0].runner.scenario, &Vec::from_iter(rows.iter().map(|row| row.runner)))
}

/// Says below a figure if runs are missing.
fn marked_if_partial(plot: &Plot, plan: &Plan, rows: &[Row]) -> Plot {
    let finished: u64 = rows.iter().map(|row| row.tally.seeds).sum();
    if finished >= planned_runs(plan, rows) {
        return plot.clone();
    }

    let of_all = of_planned(plan, rows);
    figures::before_note(
        plot.clone(),
        &format!("Partial results: only {finished}{of_all} runs have finished."),
    )
}

/// Returns the titles of the models of these rows, each once.
pub(super) fn systems(rows: &[Row]) -> Vec<String> {
    let words = words_of(rows);
    let mut titles = Vec::new();
    for row in rows {
        let title = words.get(&format!("model={}", row.runner.model.name())).unwrap_or_default().to_string();
        if !titles.contains(&title) {
            titles.push(title);
        }
    }
    titles
}

/// Returns whether a row has no faults, loses no message, and is always available.
fn is_undisturbed(Row { tally, measured, .. }: &Row) -> bool {
    let is_available = measured.runs.value(&Measure::Availability).is_none_or(|it| it.value() == 1.0);
    is_available && tally.faults.is_empty() && measured.dropped == 0
}

/// Tells the runs of a row what figures need beyond their metrics. They are too large to copy.
fn describe(Row { runner, measured, theory, .. }: &mut Row) {
    let scenario = &runner.scenario;
    let faults = scenario.content.faults.iter().map(|entry| entry.get_ref());
    let victims = faults.filter_map(|fault| {
        Some((Time::ZERO + scenario.span(fault.at.as_ref()?).ok()?, fault.victim()?.to_string()))
    });
    let counted = measured.counts.clone().into_iter().collect();

    let runs = measured.selected.as_mut().unwrap_or(&mut measured.runs);
    *runs = std::mem::take(runs)
        .with_victims(victims.collect())
        .with_counted(counted)
        .with_variables(scenario.variables())
        .with_theory(theory.clone());
}

/// Returns whether a varied key sets the load, by itself or as a variable.
fn varies_load(rows: &[Row]) -> bool {
    let loads =
        BTreeSet::from_iter(rows.iter().map(|row| load_parameters(&row.runner.scenario.content.parameters)));
    loads.len() > 1 || rows[0].values.iter().any(|(key, _)| figures::sets_load(key))
}

fn load_parameters(table: &toml::Table) -> Vec<String> {
    let mut values = Vec::new();
    for (key, value) in table {
        if figures::sets_load(key) {
            values.push(value.to_string());
        } else if let Some(inner) = value.as_table() {
            values.extend(load_parameters(inner));
        }
    }
    values
}
