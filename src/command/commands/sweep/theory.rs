//! Asks the model of a row for its closed forms.

use super::plan::Plan;
use super::row::Row;
use netsplit::plot::sweep::Theory;
use netsplit_scenario::models::Models;

/// A sweep with more rows has enough points for a smooth curve, and would take long to read them all again.
const MAX_ROWS: usize = 100;

/// Returns the predictions for one of so many rows, and for some values between it and its neighbours.
pub(super) fn of(plan: &Plan, models: &Models, row: &Row, rows: usize) -> Theory {
    let model = &row.runner.model;
    let mut theory = Theory { own: model.theory(&row.runner.scenario), onward: Vec::new() };
    let keys = plan.free_keys();

    // Keys that vary together have no values in between.
    if theory.own.is_empty() || rows > MAX_ROWS || keys.len() != row.values.len() {
        return theory;
    }
    for (place, key) in keys.iter().enumerate() {
        for (number, value) in key.values_after(&row.values[place].1) {
            let mut values = row.values.clone();
            values[place].1 = value;
            let (input, changes) = plan.input_of(&values);
            if let Ok(scenario) = input.read(models, changes) {
                theory.onward.push((key.name.clone(), number, model.theory(&scenario)));
            }
        }
    }
    theory
}
