//! The keys `assertions` and `test_commands`.

use anyhow::Result;
use netsplit::property::Property;
use netsplit::world::World;
use netsplit_host::Host;
use netsplit_host::harness::Harness;
use netsplit_scenario::assertions::{Assertions, Seeds};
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

fn harness(world: &World) -> Option<&Harness> {
    world.each::<Host>().find_map(Host::harness)
}

pub(super) fn properties(nodes: &[(&str, &NodeEntry)]) -> Vec<Property<'static>> {
    let check = |name, failure: fn(&Harness, &World) -> Option<String>| {
        Property::always(name, move |world: &World| {
            harness(world).and_then(|harness| failure(harness, world)).map_or(Ok(()), Err)
        })
    };
    let assertions = nodes.iter().any(|(_, node)| is_member(node));
    let commands = nodes.iter().any(|(_, node)| node.test_commands.is_some());
    let assertions = assertions.then(|| check("no assertion fails", Harness::failed_assertion));
    assertions
        .into_iter()
        .chain(commands.then(|| check("no test command fails", Harness::failed_command)))
        .collect()
}

/// Returns the assertions of a finished run.
pub(super) fn assertions(world: &World) -> Assertions {
    let mut assertions = Assertions::default();
    for ((kind, message), results) in harness(world).map(Harness::results).unwrap_or_default() {
        let seeds = Seeds {
            passed: results.has_passed.into(),
            failed: results.has_failed.into(),
            must_pass: kind.must_pass(),
        };
        assertions.add(kind.word(), &message, seeds);
    }
    assertions
}
