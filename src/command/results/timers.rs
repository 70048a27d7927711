//! Names the timers that fire too early, and the parameters that set them.

use super::change::Portable;
use anyhow::Result;
use netsplit::internal::experiment::EarlyTimer;
use netsplit::simulation::time::{Duration, format_span, microseconds, parse_span};
use netsplit_scenario::Models;
use netsplit_scenario::internal::models::Registry;
use netsplit_scenario::internal::runner::Runner;

/// A parameter sets a timer if this change of it, which leaves the run as it is, moves the timer by about as much.
const NUDGE: Duration = microseconds(1);

/// Returns a warning about the timers that fire before their answers come. See `Experiment::early_timers`.
pub(crate) fn early(runner: &Runner, seed: u64, is_stuck: bool) -> Option<String> {
    if runner.model.runs_programs() || runner.scenario.content.overload {
        return None;
    }
    let mut timers = runner.experiment.early_timers(seed, is_stuck);
    let longest = timers.first()?.after;

    for (key, value) in durations(runner) {
        if value <= NUDGE || value > longest {
            continue;
        }
        // The model may refuse the value.
        let Ok(nudged) = with_value(runner, &key, value - NUDGE) else { continue };
        for other in nudged.experiment.early_timers(seed, is_stuck) {
            let same = timers.iter_mut().find(|timer| timer.role == other.role && timer.kind == other.kind);
            if let Some(timer) = same
                && (NUDGE / 2..=10 * NUDGE).contains(&timer.after.saturating_sub(other.after))
            {
                timer.keys.push(key.clone());
            }
        }
    }

    // The model knows which of them are mere intervals.
    let declared = runner.model.timers(&runner.scenario).unwrap_or_default();
    let is_interval = |key: &String| {
        let same = Vec::from_iter(declared.iter().filter(|timer| timer.parameter() == key));
        !same.is_empty() && same.iter().all(|timer| !timer.waits())
    };
    let is_timeout = |timer: &EarlyTimer| timer.keys.is_empty() || !timer.keys.iter().all(is_interval);
    if timers.iter().any(is_timeout) {
        timers.retain(is_timeout);
    }
    Some(EarlyTimer::describe(&timers))
}

/// Returns the parameters that are durations, with those inside tables.
fn durations(runner: &Runner) -> Vec<(String, Duration)> {
    let mut values = Vec::new();
    for (name, value) in runner.model.values(Some(&runner.scenario)).unwrap_or_default() {
        match value {
            toml::Value::Table(table) => {
                values.extend(table.into_iter().map(|(key, value)| (format!("{name}.{key}"), value)));
            }
            value => values.push((name, value)),
        }
    }
    values.into_iter().filter_map(|(key, value)| Some((key, parse_span(value.as_str()?).ok()?))).collect()
}

/// Returns the runner of the same scenario with another value of one parameter.
fn with_value(runner: &Runner, key: &str, value: Duration) -> Result<Runner> {
    let models = Models::default().with_any(runner.model.clone());
    Portable::of(&runner.scenario).runner(&models, &[format!("parameters.{key}={}", format_span(value))])
}
