//! The keys that a scenario with a compose file gets unless it sets them: its duration, and the checks of its nodes.

use netsplit::simulation::time::parse_span;
use std::collections::BTreeMap;
use std::time::Duration;
use toml::{Table, Value};

/// A busy system costs CPU time for each second, and a first verdict should take minutes. A run goes on if its checks need more.
const DURATION: Duration = Duration::from_secs(20);

/// Returns the default of `duration`. It has room for the faults whose times the scenario sets.
pub(crate) fn duration(own: &Table) -> Duration {
    let span = |entry: &Value, key: &str| parse_span(entry.get(key)?.as_str()?).ok();
    let end = |entry| ["at", "for", "until"].iter().filter_map(|key| span(entry, key)).sum::<Duration>();
    let entries = own.get("faults").and_then(Value::as_array).into_iter().flatten().chain(own.get("nemesis"));
    let last = entries.map(end).max().unwrap_or_default();
    if last < DURATION { DURATION } else { 2 * last }
}

/// Returns whether a node that is no service only runs commands, and not the program of its image.
pub(crate) fn is_idle(keys: &Table) -> bool {
    has_any(keys, &["load", "final_check"]) && !has_any(keys, &["command", "entrypoint", "ready"])
}

/// Returns whether the node `name` gets the check `recovers`.
pub(crate) fn must_recover(name: &str, nodes: &BTreeMap<String, Table>) -> bool {
    let node = &nodes[name];
    let is_client = node.get("client") == Some(&Value::Boolean(true));

    // A job that others wait for has ended when the faults begin, so it cannot be healthy after them.
    let is_job = nodes
        .values()
        .any(|it| it.get("after").and_then(|after| after.get(name)?.as_str()) == Some("exited"));
    node.contains_key("ready") && !node.contains_key("recovers") && !is_client && !is_job
}

fn has_any(node: &Table, keys: &[&str]) -> bool {
    keys.iter().any(|key| node.contains_key(*key))
}
