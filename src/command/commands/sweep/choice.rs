//! Chooses the figures of a sweep that no flag describes.

use super::plan::Plan;
use crate::system::terminal::note_once;
use netsplit::internal::figures;
use netsplit::internal::figures::Key;
use netsplit::plot::{Kind, Measure, Plot, PlotError};
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::runner::Runner;
use netsplit_scenario::model::MainMeasures;

/// `netsplit plot` draws no more figures unless the user lists them.
const MAX_FIGURES: usize = 2;

/// Returns whether the description is that of a built-in scenario, and was written for other figures.
pub(super) fn has_foreign_description(plan: &Plan, scenario: &Scenario) -> bool {
    let is_set = Setting::all(&plan.input.set.0).iter().any(|setting| setting.key() == "description");
    let has_other_figures = scenario.plots.is_chosen || scenario.plots.listed.is_empty();
    plan.only_measures && scenario.is_built_in() && !is_set && has_other_figures
}

/// Removes the figures of a built-in scenario that need another `--vary`, and those that `netsplit plot` has no room for.
pub(super) fn fit(plan: &Plan, scenario: &mut Scenario, keys: &[Key], has_figures: bool) {
    if scenario.has_own_figures() {
        return;
    }

    scenario.plots.listed.retain(|(_, plot)| {
        let Err(why @ (PlotError::NotApplicable { .. } | PlotError::Unfit(_))) = figures::check(plot, keys)
        else {
            return true;
        };
        if has_figures {
            note_once(&format!("a figure of {} is left out: {why}", scenario.name));
        }
        false
    });

    if plan.only_measures {
        // A figure over the varied key must stay, so it comes first. Without one, the listed figures are about something else.
        scenario.plots.listed.sort_by_key(|(_, plot)| !figures::against_key(keys, &[plot]).is_empty());
        let room = if added(plan, scenario, keys).is_empty() { MAX_FIGURES } else { 0 };
        scenario.plots.listed.truncate(room);
    }
}

/// Returns the figures beside the listed ones, with their names. A sweep may add the presets that suit its results.
pub(super) fn added(plan: &Plan, scenario: &Scenario, keys: &[Key]) -> Vec<(String, Plot)> {
    let plots = &scenario.plots;
    if plots.is_chosen {
        return Vec::new();
    }

    let mut added = figures::against_key(keys, &Vec::from_iter(plots.listed.iter().map(|(_, plot)| plot)));
    if plan.only_measures && added.is_empty() && plots.listed.is_empty() {
        added.push(Plot::default().preset("latency-cdf"));
        if has_faults(scenario) {
            added.push(Plot::default().preset("availability"));
        }
    }

    let named = |plot: Plot| Some((figures::check(&plot, keys).ok()?, plot.or(&plots.style)));
    let mut added = Vec::from_iter(added.into_iter().filter_map(named));
    if plan.only_measures {
        added.retain(|(name, _)| !name.starts_with("confirmation"));
        added.truncate(if plots.listed.is_empty() { MAX_FIGURES } else { 1 });
    }
    added
}

/// Returns the figures of the main measures that the models declare beside latency and availability, if
/// `netsplit plot` or a sweep chooses the figures.
pub(super) fn declared(plan: &Plan, scenario: &Scenario, runners: &[&Runner]) -> Vec<(String, Plot)> {
    if scenario.plots.is_chosen || !scenario.plots.listed.is_empty() {
        return Vec::new();
    }

    let against_key = figures::against_key(&plan.free_keys(), &[]).pop();
    let plot = match against_key.clone() {
        Some(plot) => plot,
        None if has_faults(scenario) => Plot::default().x(Measure::Time),
        None => Plot::default().kind(Kind::Bars),
    };

    let mut declared: Vec<(String, Plot)> = Vec::new();
    for Runner { model, scenario: own, .. } in runners {
        let (name, plot) = match model.main_measures(own) {
            // Without a key, the presets of a sweep have them.
            MainMeasures::StaleReads if plan.only_measures || against_key.is_some() => {
                ("stale-reads".to_string(), plot.clone().y(Measure::StaleReads))
            }
            // Latency and availability do not tell a blocking protocol from a non-blocking one.
            MainMeasures::Blocking(duration) if plan.only_measures && has_faults(own) => {
                (duration.replace(' ', "-"), plot.clone().y(Measure::Percentile(100.0)).of(duration))
            }
            _ => continue,
        };
        if declared.iter().all(|(known, _)| *known != name) {
            declared.push((name.clone(), plot.name(name).or(&scenario.plots.style)));
        }
    }
    declared
}

fn has_faults(Scenario { content, .. }: &Scenario) -> bool {
    !content.faults.is_empty() || !content.failures.is_empty() || content.nemesis.is_some()
}

/// Returns the figures to try if all others are empty, because nothing succeeds or the model has no operations.
pub(super) fn substitutes(scenario: &Scenario) -> [Plot; 3] {
    let bars =
        |y: Measure| Plot::default().name(y.to_string()).y(y).kind(Kind::Bars).or(&scenario.plots.style);
    [Measure::Availability, Measure::Gauges, Measure::Counts].map(bars)
}

pub(super) fn may_be_over_time(plan: &Plan, scenario: &Scenario, keys: &[Key]) -> bool {
    let listed = &scenario.plots.listed;
    let has_presets = listed.is_empty() && !plan.only_measures;
    has_presets
        || added(plan, scenario, keys).iter().chain(listed).any(|(_, plot)| figures::is_over_time(plot, keys))
}
