//! The words that the figures of a sweep use for its keys, values and measures.

use super::Row;
use crate::arguments::ScenarioArguments;
use netsplit::fault::FaultKind;
use netsplit::internal::figures::{self, Key};
use netsplit::observe::metrics::Words;
use netsplit_scenario::Models;
use netsplit_scenario::internal::file::Content;
use netsplit_scenario::internal::models::AnyModel;
use netsplit_scenario::parameters::Zero;
use std::collections::BTreeMap;

/// A name as it is typed, and the words for it.
type Wording = (String, String);

/// Returns the words for the keys, values and measures of the rows.
pub(crate) fn words_of(rows: &[Row]) -> Words {
    words_of_models(rows).into_iter().chain(shared_words_of_faults(rows)).collect()
}

fn words_of_models(rows: &[Row]) -> Vec<Wording> {
    let models = BTreeMap::from_iter(rows.iter().map(|row| (row.runner.model.name(), &row.runner.model)));
    let declared = Vec::from_iter(models.values().map(|model| model.words()));

    // All models share the axis of a measure, so they must agree on its words.
    let is_measure = |(name, _): &Wording| name.starts_with("y=");
    let is_agreed = |wording: &Wording| declared.iter().all(|own| own.contains(wording));
    declared.iter().flatten().filter(|wording| !is_measure(wording) || is_agreed(wording)).cloned().collect()
}

/// Returns the words for faults on which all rows agree. Each scenario can have other kinds of fault.
fn shared_words_of_faults(rows: &[Row]) -> Vec<Wording> {
    let mut of_rows = rows.iter().map(|row| words_of_faults(&row.runner.scenario.content));
    let mut shared = of_rows.next().unwrap_or_default();
    for own in of_rows {
        shared.retain(|wording| own.contains(wording));
    }
    shared
}

/// Names the time and the duration of a fault by its kind, if that is a noun: `crash duration`.
fn words_of_faults(content: &Content) -> Vec<Wording> {
    let mut words = Vec::new();
    for (index, fault) in content.faults.iter().enumerate() {
        if let Some(kind @ (FaultKind::Crash | FaultKind::Pause | FaultKind::Partition)) =
            fault.get_ref().kind()
        {
            words.push((format!("faults.{index}.at"), format!("time of the {kind}")));
            words.push((format!("faults.{index}.for"), format!("{kind} duration")));
        }
    }
    words
}

/// Returns whether the title and the labels of a scenario are true of a figure with these rows.
pub(super) fn fit_rows(models: &Models, inputs: &[ScenarioArguments]) -> bool {
    // Errors are reported when the rows themselves are read.
    let mut scenarios = inputs.iter().flat_map(|input| input.read(models)).peekable();
    let Some(first) = scenarios.peek() else { return true };

    // The words of a built-in scenario are chosen to fit a comparison of it with other settings.
    if first.is_built_in() {
        return scenarios.any(|scenario| !scenario.is_varied());
    }

    // If a figure needs a varied key, the words were written for several values.
    let is_for_sweeps = first.plots.listed.iter().any(|(_, plot)| figures::check(plot, &[]).is_err());
    is_for_sweeps || scenarios.all(|scenario| !scenario.is_varied())
}

/// Returns the label of zero, if `key` is a parameter for which it stands for infinity.
pub(super) fn unlimited(model: &dyn AnyModel, key: &Key) -> Option<&'static str> {
    match model.zero_of(key.name.trim_start_matches("parameters."))? {
        Zero::Unlimited(words) => Some(words),
        _ => None,
    }
}
