//! Finds the timeouts of a model that are too short for the delays of its scenario.

use super::operations::rounded;
use netsplit::time::{Duration, format_span, parse_span};
use netsplit_scenario::model::Setup;
use netsplit_scenario::runner::Runner;

/// Returns a warning that names the timeouts that end before an answer can arrive.
///
/// If runs have gone wrong, it allows for two round trips, which a step of many protocols takes. Only then does it count regions and
/// kinds of message, since a protocol may not wait for the slowest.
pub(crate) fn too_short(runner: &Runner, has_trouble: bool) -> Option<String> {
    let setup = &runner.model.setup(Some(&runner.scenario));
    let (needed, trips) = if has_trouble {
        let two_trips = 4 * slowest_link(setup).max(farthest_regions(setup));
        match runner.scenario.slowest_kind() {
            Some((kind, delay)) if delay > two_trips => (delay, format!("a message `{kind}` takes")),
            _ => (two_trips, "two round trips take".to_string()),
        }
    } else {
        (2 * slowest_link(setup), "a round trip takes".to_string())
    };
    let parameters = runner.model.parameters(Some(&runner.scenario)).ok()?;
    let has_own_name = parameters.iter().any(|parameter| parameter.name == "client_timeout");

    let mut short = Vec::new();
    for parameter in &parameters {
        let value = parameter.value.parse::<toml::Value>().ok();
        let (name, value) = match value.as_ref().and_then(toml::Value::as_table) {
            Some(table) if !has_own_name => (format!("{}.timeout", parameter.name), table.get("timeout")),
            _ => (parameter.name.clone(), value.as_ref()),
        };
        let timeout = value.and_then(|value| parse_span(value.as_str()?).ok());
        if let Some(timeout) = timeout.filter(|it| is_timeout(&name) && !it.is_zero() && *it <= needed) {
            short.push(format!("{name} = {}", format_span(timeout)));
        }
    }

    let advice = if short.len() == 1 { "raise it" } else { "raise them" };
    let needed = rounded(needed);
    let names = short.join(", ");
    (!short.is_empty()).then(|| format!("{trips} {needed}, which leaves no time within {names}; {advice}"))
}

/// Returns whether a parameter limits the wait for an answer. Models keep the names of their products, so some do not say so, and
/// Flink's `buffer_timeout` is an interval.
fn is_timeout(name: &str) -> bool {
    let is_named = name.ends_with("timeout") || name.ends_with("deadline");
    is_named && name != "buffer_timeout" || ["ack_wait", "patience"].contains(&name)
}

/// Returns the highest mean delay of the links outside of regions.
fn slowest_link(setup: &Setup) -> Duration {
    setup.links.values().chain([&setup.link]).map(|link| link.delay.mean()).max().unwrap_or_default()
}

/// Returns the longest delay between two regions that have nodes.
fn farthest_regions(setup: &Setup) -> Duration {
    let regions = || setup.placement.values().flatten();
    let pairs = regions().flat_map(|one| regions().map(move |other| (one, other)));
    let round_trips = pairs.filter_map(|(one, other)| setup.topology.as_ref()?.round_trip(one, other));
    round_trips.max().unwrap_or_default() / 2
}
