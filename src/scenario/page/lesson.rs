//! Computes the teaching parts of a page: its point, and the anomalies that its guarantees allow.

use crate::did_you_mean::unknown;
use crate::file::Scenario;
use crate::runner::{Finished, reason};
use anyhow::Result;
use netsplit::internal::viewer::{Anomaly, Point};
use netsplit::observe::metrics::Gauge;
use netsplit::simulation::time::{Time, format_span};
use netsplit::simulation::{NodeId, role_of};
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
    let from = span(&entry.from)?.unwrap_or_default();
    let to = span(&entry.to)?.unwrap_or(duration);
    let bound = entry.to.as_ref().or(entry.from.as_ref());
    if let Some(bound) = bound
        && (from >= to || to > duration)
    {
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
    let mut anomalies = Vec::new();
    for check in &finished.others {
        if let Some(breach) = &check.breach {
            let name = format!("“{}” is violated", check.name);
            anomalies.push(Anomaly { name, how: reason(check), moments: breach.moments.to_vec() });
        }
    }
    if !finished.all_hold() {
        return anomalies;
    }

    anomalies.extend(stale_reads(finished));
    anomalies.extend(finished.counts.iter().filter_map(|&(name, count)| counted(finished, name, count)));
    for name in &finished.anomaly_gauges {
        if finished.counts.iter().all(|(counted, _)| counted != name) {
            anomalies.extend(gauged(finished, name));
        }
    }
    anomalies
}

fn stale_reads(finished: &Finished) -> Option<Anomaly> {
    let staleness = finished.metrics.staleness();
    let reads = staleness.reads();
    let stale = || reads.iter().filter_map(|read| Some((read, read.stale?)));
    let oldest = stale().map(|(_, stale)| stale.age).max()?;
    let versions = stale().map(|(_, stale)| stale.versions).max()?;

    let count = grouped(stale().count() as u64);
    let age = format_span(Duration::from_millis(oldest.as_millis() as u64));
    Some(Anomaly {
        name: format!("{count} of {} reads are stale", grouped(reads.len() as u64)),
        how: format!(
            "A client reads a value that another write had replaced before the read began, up to {age} and \
             {versions} versions ago."
        ),
        moments: stale().map(|(read, _)| (read.client, read.invoked)).collect(),
    })
}

/// Describes a count at the end of the run. A gauge with the same name says when it rose.
fn counted(finished: &Finished, name: &str, count: u64) -> Option<Anomaly> {
    if count == 0 {
        return None;
    }
    Some(Anomaly {
        name: format!("{} {name}", grouped(count)),
        how: String::new(),
        moments: rises(finished, name),
    })
}

/// Describes a gauge that only rises, such as the number of lost messages, or one that still grows at the
/// end, such as the length of a queue.
fn gauged(finished: &Finished, name: &'static str) -> Option<Anomaly> {
    let gauge = finished.metrics.totals().remove(name)?;
    let last = gauge.last();
    if gauge.steps().is_sorted_by_key(|(_, value)| value) {
        return counted(finished, name, last);
    }

    let halfway = level_at(&gauge, Time::ZERO + (finished.end - Time::ZERO) / 2);
    let is_near_peak = last * 10 >= peak(&gauge) * 9;
    let grows = last >= MIN_GROWING_LENGTH && is_near_peak && last >= 2 * halfway;
    if !grows {
        return None;
    }
    Some(Anomaly {
        name: format!("{name} grows to {}", grouped(last)),
        how: format!("It was {} half-way, and does not stop growing.", grouped(halfway)),
        moments: Vec::new(),
    })
}

pub(super) fn peak(gauge: &Gauge) -> u64 {
    gauge.steps().iter().map(|(_, value)| *value).max().unwrap_or_default()
}

/// A shorter queue is not said to grow.
const MIN_GROWING_LENGTH: u64 = 20;

fn level_at(gauge: &Gauge, at: Time) -> u64 {
    let later = gauge.steps().partition_point(|(time, _)| *time <= at);
    later.checked_sub(1).map_or(0, |place| gauge.steps()[place].1)
}

/// Returns when a gauge has risen, and at which nodes.
fn rises(finished: &Finished, name: &str) -> Vec<(NodeId, Time)> {
    let gauges = finished.metrics.gauges().iter().filter(|((other, _), _)| *other == name);
    let mut rises = Vec::new();
    for ((_, node), gauge) in gauges {
        let mut before = 0;
        for &(time, value) in gauge.steps() {
            if value > before {
                rises.push((*node, time));
            }
            before = value;
        }
    }
    rises
}

/// Writes a number with a comma between thousands.
pub(super) fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let groups = digits.as_bytes().rchunks(3).rev().map(|group| String::from_utf8_lossy(group).into_owned());
    groups.collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thousands_are_grouped() {
        assert_eq!([0, 999, 1_000, 1_234_567].map(grouped), ["0", "999", "1,000", "1,234,567"]);
    }
}
