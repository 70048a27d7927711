//! Computes the teaching parts of a page: its point, allowed anomalies, and whether the tasks are solved.

use crate::did_you_mean::unknown;
use crate::file::Scenario;
use crate::file::tasks::{Condition, TaskEntry};
use crate::runner::{Finished, reason};
use anyhow::Result;
use netsplit::internal::viewer::{Anomaly, Point, Task, TaskControls};
use netsplit::observe::metrics::{Gauge, Metrics, percentile};
use netsplit::simulation::time::{Time, format_span};
use netsplit::simulation::{NodeId, role_of};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use toml::Spanned;

/// Returns the point of the scenario, if it has one.
///
/// # Errors
/// If it names a time, a node, a kind of message or a gauge that the run does not have.
pub(super) fn point(scenario: &Scenario, finished: &Finished) -> Result<Option<Point>> {
    let Some(entry) = &scenario.content.point else { return Ok(None) };
    let span = |text: &Option<Spanned<String>>| text.as_ref().map(|text| scenario.span(text)).transpose();
    let duration = scenario.content.duration;
    let (from, to) = (span(&entry.from)?.unwrap_or_default(), span(&entry.to)?.unwrap_or(duration));
    let bound = entry.to.as_ref().or(entry.from.as_ref());
    if let Some(bound) = bound.filter(|_| from >= to || to > duration) {
        let problem = format!("expected `from` before `to`, within the {} of the run", format_span(duration));
        return Err(scenario.error(bound.span(), problem));
    }
    let known = |what: &str, name: &Spanned<String>, all: &[&str]| match all.contains(&&**name.get_ref()) {
        true => Ok(name.get_ref().clone()),
        false => Err(scenario.error(name.span(), unknown(what, name.get_ref(), all))),
    };
    let metrics = &finished.metrics;
    let names = finished.recording.names();
    let roles = names.iter().map(|name| role_of(name));
    let nodes: Vec<&str> = names.iter().copied().chain(roles).collect();
    let kinds: Vec<&str> = metrics.sent_by_kind().keys().map(String::as_str).collect();
    let gauges: Vec<&str> = metrics.totals().into_keys().collect();
    Ok(Some(Point {
        text: entry.text.clone(),
        window: bound.map(|_| [Time::ZERO + from, Time::ZERO + to]),
        nodes: entry.nodes.iter().map(|name| known("node", name, &nodes)).collect::<Result<_>>()?,
        messages: entry.messages.iter().map(|kind| known("message", kind, &kinds)).collect::<Result<_>>()?,
        slow: span(&entry.slow)?,
        gauge: entry.gauge.as_ref().map(|name| known("gauge", name, &gauges)).transpose()?,
    }))
}

/// Returns the allowed anomalies of a run. If it violates a check, these are only the violations of checks
/// that the scenario does not ask for, because the rest may follow from the violation.
pub(super) fn anomalies(finished: &Finished) -> Vec<Anomaly> {
    let unpromised = finished.others.iter().filter(|check| !check.holds()).map(|check| {
        let breach = check.breach.as_ref();
        let moments = breach.into_iter().flat_map(|breach| breach.moments.iter().copied());
        Anomaly {
            name: format!("“{}” is violated", check.name),
            how: reason(check),
            moments: moments.collect(),
        }
    });
    let mut anomalies: Vec<Anomaly> = unpromised.collect();
    if finished.all_hold() {
        anomalies.extend(stale_reads(finished));
        let counted: Vec<Anomaly> =
            finished.counts.iter().filter_map(|count| counted(finished, *count)).collect();
        anomalies.extend(counted);
        let names = finished
            .anomaly_gauges
            .iter()
            .filter(|name| !finished.counts.iter().any(|(other, _)| other == *name));
        anomalies.extend(names.filter_map(|name| gauged(finished, name)));
    }
    anomalies
}

fn stale_reads(finished: &Finished) -> Option<Anomaly> {
    let staleness = finished.metrics.staleness();
    let reads = staleness.reads();
    let stale = || reads.iter().filter_map(|read| Some((read, read.stale?)));
    let oldest = stale().map(|(_, stale)| stale.age).max()?;
    let versions = stale().map(|(_, stale)| stale.versions).max()?;
    Some(Anomaly {
        name: format!(
            "{} of {} reads are stale",
            grouped(stale().count() as u64),
            grouped(reads.len() as u64)
        ),
        how: format!(
            "A client reads a value that another write had replaced before the read began, up to {} and {versions} versions \
             ago.",
            format_span(Duration::from_millis(oldest.as_millis() as u64))
        ),
        moments: stale().map(|(read, _)| (read.client, read.invoked)).collect(),
    })
}

/// Describes what the model counts at the end. A gauge with the same name says when it happened.
fn counted(finished: &Finished, (name, count): (&'static str, u64)) -> Option<Anomaly> {
    let headline = format!("{} {name}", grouped(count));
    (count > 0).then(|| Anomaly { name: headline, how: String::new(), moments: rises(finished, name) })
}

/// Describes a gauge that only rises, such as the number of lost messages, or one that still grows at the end, such as the length
/// of a queue.
fn gauged(finished: &Finished, name: &'static str) -> Option<Anomaly> {
    let gauge = finished.metrics.totals().remove(name)?;
    let last = gauge.last();
    if gauge.steps().windows(2).all(|pair| pair[0].1 <= pair[1].1) {
        return (last > 0).then(|| Anomaly {
            name: format!("{} {name}", grouped(last)),
            how: String::new(),
            moments: rises(finished, name),
        });
    }
    let halfway = level_at(&gauge, Time::ZERO + (finished.end - Time::ZERO) / 2);
    let most = gauge.steps().iter().map(|(_, value)| *value).max().unwrap_or_default();
    let grows = last >= FEWEST && last * 10 >= most * 9 && last >= 2 * halfway;
    grows.then(|| Anomaly {
        name: format!("{name} grows to {}", grouped(last)),
        how: format!("It was {} half-way, and does not stop growing.", grouped(halfway)),
        moments: Vec::new(),
    })
}

/// A shorter queue is not said to grow.
const FEWEST: u64 = 20;

fn level_at(gauge: &Gauge, at: Time) -> u64 {
    let later = gauge.steps().partition_point(|(time, _)| *time <= at);
    later.checked_sub(1).map_or(0, |place| gauge.steps()[place].1)
}

/// Returns when a gauge has risen, and at which nodes.
fn rises(finished: &Finished, name: &str) -> Vec<(NodeId, Time)> {
    let gauges = finished.metrics.gauges().iter().filter(|((other, _), _)| *other == name);
    let rises = gauges.flat_map(|((_, node), gauge)| {
        let mut before = 0;
        gauge.steps().iter().filter_map(move |&(time, value)| {
            let rises = value > before;
            before = value;
            rises.then_some((*node, time))
        })
    });
    rises.collect()
}

/// Writes a number with a comma between thousands.
fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let groups = digits.as_bytes().rchunks(3).rev().map(|group| String::from_utf8_lossy(group).into_owned());
    groups.collect::<Vec<_>>().join(",")
}

/// Returns the tasks of the scenario, and whether this run solves them.
///
/// # Errors
/// If a goal names an unknown check.
pub fn tasks(scenario: &Scenario, finished: &Finished) -> Result<Vec<Task>> {
    if scenario.content.tasks.is_empty() {
        return Ok(Vec::new());
    }
    let measures = measures(finished);
    let checks = || finished.checks.iter().chain(&finished.others);
    let task = |entry: &TaskEntry| {
        let (mut reached, mut now) = (true, Vec::new());
        for condition in &entry.goal {
            let (name, is_true) = match condition.get_ref() {
                Condition::Violated(name) => {
                    let check = checks().find(|check| check.name == *name).ok_or_else(|| {
                        let known: Vec<&str> = checks().map(|check| &*check.name).collect();
                        scenario.error(condition.span(), unknown("check", name, &known))
                    })?;
                    let word = if check.holds() { "holds" } else { "is violated" };
                    now.push(format!("\"{name}\" {word}"));
                    reached &= !check.holds();
                    continue;
                }
                Condition::Outcome(words) => {
                    reached &= finished.outcome.iter().any(|statement| statement.starts_with(words));
                    continue;
                }
                Condition::Parameter(name, wanted) => {
                    let value = scenario.content.parameters.get(name);
                    let value = value.map(|value| value.as_str().map_or(value.to_string(), str::to_string));
                    now.push(format!("{name}: {}", value.as_deref().unwrap_or("not in [parameters]")));
                    reached &= value.as_ref() == Some(wanted);
                    continue;
                }
                Condition::AtLeast(name, least) => {
                    (name, measures.get(&**name).is_some_and(|value| value >= least))
                }
                Condition::AtMost(name, most) => (name, measures.get(&**name).unwrap_or(&0.0) <= most),
            };
            reached &= is_true;
            now.push(with_unit(name, *measures.get(&**name).unwrap_or(&0.0), &finished.metrics));
        }

        // A range has two conditions on one measure.
        let mut seen = BTreeSet::new();
        now.retain(|part| seen.insert(part.clone()));
        Ok(Task {
            text: entry.text.trim().replace('\n', " "),
            hints: entry.hints.clone(),
            solution: entry.solution.clone(),
            most_changes: entry.max_changes,
            reached,
            now: now.join(", "),
            controls: controls_of(entry, &finished.recording.names()),
            explanation: entry.explanation.trim().replace('\n', " "),
        })
    };
    scenario.content.tasks.iter().map(task).collect()
}

/// Returns the controls that a task allows, so that its page can mark the others.
fn controls_of(entry: &TaskEntry, nodes: &[&str]) -> Option<TaskControls> {
    let names = Vec::from_iter(entry.controls.as_ref()?.iter().map(|name| name.get_ref().clone()));
    let faultable = (0..nodes.len()).filter(|node| names.contains(&faults_of(nodes[*node]))).collect();
    Some(TaskControls { names, faultable })
}

/// Returns the control that adds a fault to a node: `faults of replicas`, or `faults of broker` for a node without a number.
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

/// Returns what goals can name, with its values in a run. `template.toml` describes them.
fn measures(finished: &Finished) -> BTreeMap<&str, f64> {
    let metrics = &finished.metrics;
    let mut measures = BTreeMap::new();
    for (name, gauge) in metrics.totals() {
        let most = gauge.steps().iter().map(|(_, value)| *value).max().unwrap_or_default();
        measures.insert(name, most as f64);
    }
    measures.extend(finished.counts.iter().map(|(name, count)| (*name, *count as f64)));
    // A client also waits for an operation that fails, times out or never ends.
    let mut waits: Vec<Duration> =
        metrics.measured_operations().iter().map(|it| metrics.waited(it)).collect();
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
    measures.entry("leaders").or_insert_with(|| most_at_once(finished) as f64);
    measures
}

/// Returns the greatest number of nodes whose status said at the same time that they lead.
fn most_at_once(finished: &Finished) -> usize {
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
    fn thousands_are_grouped() {
        assert_eq!([0, 999, 1_000, 1_234_567].map(grouped), ["0", "999", "1,000", "1,234,567"]);
    }

    #[test]
    fn measures_have_their_units() {
        let with_unit = |name, value| with_unit(name, value, &Metrics::default());
        assert_eq!(with_unit("successful", 80.7), "successful within 1 s: 80.7 %");
        assert_eq!(with_unit("longest latency", 87.0), "longest latency: 87 ms");
        assert_eq!(with_unit("messages", 5000.0), "messages: 5,000");
    }
}
