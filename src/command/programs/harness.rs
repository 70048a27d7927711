//! The keys `assertions` and `test_commands`.

use anyhow::Result;
use netsplit::property::Property;
use netsplit_host::harness::Harness;
use netsplit_host::{Host, checks};
use netsplit_scenario::file::Scenario;
use netsplit_scenario::file::nodes::NodeEntry;
use std::path::Path;
use std::time::Duration;

/// The name of the client that starts test commands.
pub(super) const COMMANDS: &str = "test-commands";

fn is_member(node: &NodeEntry) -> bool {
    node.assertions || node.test_commands.is_some()
}

/// Brings the test templates to a node, unless their path is one in the node.
pub(super) fn with_templates(host: Host, node: &NodeEntry) -> Host {
    node.test_commands.iter().filter(|path| Path::new(path).is_relative()).fold(host, Host::copy_in)
}

/// Lets a host report to the harness of a run, if its section asks for that.
pub(super) fn join(host: Host, node: &NodeEntry, harness: &Harness) -> Host {
    if is_member(node) { host.in_harness(harness, node.test_commands.clone()) } else { host }
}

/// Returns the time from the end of the start-up to the last test command, if the scenario has test commands.
pub(super) fn quiet(scenario: &Scenario) -> Result<Option<Duration>> {
    if scenario.content.nodes.values().all(|node| node.test_commands.is_none()) {
        return Ok(None);
    }
    if let Some(name) = scenario.content.nodes.keys().find(|name| name.get_ref() == COMMANDS) {
        return Err(scenario.error(name.span(), "the client that starts test commands has this name"));
    }
    Ok(Some(scenario.nemesis_end()?.unwrap_or(scenario.content.duration / 2)))
}

/// Returns the checks of all assertions and of all test commands, and those of single ones that the key `checks` names.
pub(super) fn properties(scenario: &Scenario) -> Vec<Property<'static>> {
    let nodes = || scenario.content.nodes.values();
    if !nodes().any(is_member) {
        return Vec::new();
    }
    let mut properties = vec![checks::no_assertion_fails()];
    if nodes().any(|node| node.test_commands.is_some()) {
        properties.push(checks::no_test_command_fails());
    }
    for name in scenario.content.checks.iter().flatten().map(|name| name.get_ref()) {
        properties.extend(name.strip_prefix("assertion ").map(checks::assertion));
    }
    properties
}
