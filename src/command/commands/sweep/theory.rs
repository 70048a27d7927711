//! Asks the model of a row for its closed forms.

use super::plan::Plan;
use netsplit::internal::figures::Theory;
use netsplit_scenario::Models;
use netsplit_scenario::internal::runner::Runner;

/// A sweep with more rows has enough points for a smooth curve, and would take long to read them all again.
const MAX_ROWS: usize = 100;

/// Returns the predictions for a row with these `values`, and for some values between it and its neighbours.
pub(super) fn of(
    plan: &Plan,
    models: &Models,
    runner: &Runner,
    values: &[(String, String)],
    rows: usize,
) -> Theory {
    let model = &runner.model;
    let mut theory = Theory { own: model.theory(&runner.scenario), onward: Vec::new() };
    let keys = plan.free_keys();

    // Keys that vary together have no values in between.
    if theory.own.is_empty() || rows > MAX_ROWS || keys.len() != values.len() {
        return theory;
    }
    for (place, key) in keys.iter().enumerate() {
        for (number, value) in key.values_after(&values[place].1) {
            let mut values = values.to_vec();
            values[place].1 = value;
            if let Ok(scenario) = plan.input_of(&values).read(models) {
                theory.onward.push((key.name.clone(), number, model.theory(&scenario)));
            }
        }
    }
    theory
}
