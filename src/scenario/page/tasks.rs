//! Decides whether a run solves the tasks of its scenario.

use super::lesson::{grouped, peak};
use crate::did_you_mean::unknown;
use crate::file::Scenario;
use crate::file::tasks::{Condition, TaskEntry};
use crate::runner::Finished;
use anyhow::Result;
use netsplit::internal::viewer::{Task, TaskControls};
use netsplit::observe::metrics::{Metrics, percentile};
use netsplit::simulation::role_of;
use netsplit::simulation::time::{Duration, Time};
use std::collections::BTreeMap;
use toml::Spanned;

/// Returns the tasks of the scenario, and whether this run solves them.
///
/// # Errors
/// If a goal names an unknown check.
pub fn tasks(scenario: &Scenario, finished: &Finished) -> Result<Vec<Task>> {
    if scenario.content.tasks.is_empty() {
        return Ok(Vec::new());
    }
    let measures = measures(finished);
    let mut tasks = Vec::new();
    for entry in &scenario.content.tasks {
        let mut reached = true;
        let mut now = Vec::new();
        for condition in &entry.goal {
            let (holds, state) = evaluate(condition, scenario, finished, &measures)?;
            reached &= holds;

            // A range has two conditions on one measure.
            now.extend(state.filter(|state| !now.contains(state)));
        }

        tasks.push(Task {
            text: entry.text.trim().replace('\n', " "),
            hints: entry.hints.clone(),
            solution: entry.solution.clone(),
            most_changes: entry.max_changes,
            reached,
            now: now.join(", "),
            controls: controls_of(entry, &finished.recording.names()),
            explanation: entry.explanation.trim().replace('\n', " "),
        });
    }
    Ok(tasks)
}

/// Returns whether a condition holds, and a description of the value that it is about.
fn evaluate(
    condition: &Spanned<Condition>,
    scenario: &Scenario,
    finished: &Finished,
    measures: &BTreeMap<&str, f64>,
) -> Result<(bool, Option<String>)> {
    let value_of = |name: &str| measures.get(name).copied();
    let describe = |name: &str| Some(with_unit(name, value_of(name).unwrap_or(0.0), &finished.metrics));
    Ok(match condition.get_ref() {
        Condition::AtLeast(name, min) => (value_of(name).is_some_and(|value| value >= *min), describe(name)),
        Condition::AtMost(name, max) => (value_of(name).unwrap_or(0.0) <= *max, describe(name)),
        Condition::Outcome(words) => (finished.outcome.iter().any(|line| line.starts_with(words)), None),
        Condition::Parameter(name, wanted) => {
            let value = scenario.content.parameters.get(name);
            let value = value.map(|value| value.as_str().map_or(value.to_string(), str::to_string));
            let state = format!("{name}: {}", value.as_deref().unwrap_or("not in [parameters]"));
            (value.as_ref() == Some(wanted), Some(state))
        }
        Condition::Violated(name) => {
            let checks = finished.checks.iter().chain(&finished.others);
            let Some(check) = checks.clone().find(|check| check.name == *name) else {
                let known = Vec::from_iter(checks.map(|check| &*check.name));
                return Err(scenario.error(condition.span(), unknown("check", name, &known)));
            };
            let word = if check.holds() { "holds" } else { "is violated" };
            (!check.holds(), Some(format!("\"{name}\" {word}")))
        }
    })
}

/// Returns the controls that a task allows, so that its page can mark the others.
fn controls_of(entry: &TaskEntry, nodes: &[&str]) -> Option<TaskControls> {
    let names = Vec::from_iter(entry.controls.as_ref()?.iter().map(|name| name.get_ref().clone()));
    let faultable = (0..nodes.len()).filter(|node| names.contains(&faults_of(nodes[*node]))).collect();
    Some(TaskControls { names, faultable })
}

/// Names the control for faults of a node: `faults of replicas`, or `faults of broker` for a single one.
pub(super) fn faults_of(node: &str) -> String {
    let role = role_of(node);
    format!("faults of {role}{}", if role == node { "" } else { "s" })
}

/// Describes the value of a measure: `median latency: 20.3 ms`.
fn with_unit(name: &str, value: f64, metrics: &Metrics) -> String {
    match name {
        "successful" => format!("successful {}: {value} %", metrics.deadlines()),
        "availability" => {
            let whole = if metrics.measures().closed_loops > 0 { "time" } else { "requests" };
            format!("{name} {}: {value} % of the {whole}", metrics.deadlines())
        }
        "median latency" | "longest latency" | "longest outage" => format!("{name}: {value} ms"),
        _ => format!("{name}: {}", grouped(value as u64)),
    }
}

/// Returns the measures that goals can name, with their values in a run. `template.toml` describes them.
fn measures(finished: &Finished) -> BTreeMap<&str, f64> {
    let metrics = &finished.metrics;
    let mut measures = BTreeMap::new();
    for (name, gauge) in metrics.totals() {
        measures.insert(name, peak(&gauge) as f64);
    }
    measures.extend(finished.counts.iter().map(|(name, count)| (*name, *count as f64)));

    // A client also waits for an operation that fails, times out or never ends.
    let mut waits: Vec<Duration> =
        metrics.measured_operations().iter().map(|operation| metrics.waited(operation)).collect();
    waits.sort_unstable();

    let milliseconds = |span: Duration| (span.as_secs_f64() * 1e4).round() / 10.0;
    let percent = |fraction: Option<f64>| (fraction.unwrap_or_default() * 1000.0).round() / 10.0;
    let latency = |rank| milliseconds(percentile(&waits, rank).unwrap_or_default());
    let measured = metrics.measures();
    let violated = finished.checks.iter().filter(|check| !check.holds()).count();
    measures.extend([
        ("stale reads", measured.stale_reads.part as f64),
        ("violated checks", violated as f64),
        ("operations", waits.len() as f64),
        ("availability", percent(measured.availability())),
        ("longest outage", milliseconds(measured.longest_outage)),
        ("successful", percent(metrics.overall().availability())),
        ("unsuccessful", (waits.len() - measured.latencies.len()) as f64),
        ("median latency", latency(0.5)),
        ("longest latency", latency(1.0)),
        ("messages", metrics.sent() as f64),
        ("delivered messages", metrics.delivered() as f64),
        ("lost messages", metrics.dropped() as f64),
    ]);
    measures.entry("leaders").or_insert_with(|| max_concurrent_leaders(finished) as f64);
    measures
}

/// Returns the greatest number of nodes whose status said at the same time that they lead.
fn max_concurrent_leaders(finished: &Finished) -> usize {
    let leaders = finished.metrics.leaders();
    let at_once = |begin: Time| {
        leaders.iter().filter(|other| other.from <= begin && other.to.is_none_or(|to| to > begin)).count()
    };
    leaders.iter().map(|band| at_once(band.from)).max().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn measures_have_their_units() {
        let with_unit = |name, value| with_unit(name, value, &Metrics::default());
        assert_eq!(with_unit("successful", 80.7), "successful within 1 s: 80.7 %");
        assert_eq!(with_unit("longest latency", 87.0), "longest latency: 87 ms");
        assert_eq!(with_unit("messages", 5000.0), "messages: 5,000");
    }
}
