//! The keys `assertions`, `test_commands`, `load` and `final_check`.

use super::recovery::needs_progress;
use anyhow::Result;
use netsplit::check::Property;
use netsplit::simulation::Simulation;
use netsplit_host::harness::{Harness, TestCommands};
use netsplit_host::internal::recovery::PATIENCE;
use netsplit_host::internal::test_commands::test_commands_end;
use netsplit_host::internal::{Deployment, checks};
use netsplit_host::{Host, Packet};
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::file::nodes::NodeEntry;
use std::path::Path;
use std::time::Duration;

/// The name of the client that starts test commands.
const COMMANDS: &str = "test-commands";

fn is_member(node: &NodeEntry) -> bool {
    node.assertions || node.test_commands.is_some()
}

/// Returns the paths beside the scenario that the commands of a node need.
pub(super) fn files(node: &NodeEntry, directory: &Path) -> impl Iterator<Item = String> {
    let templates = node.test_commands.clone().filter(|path| Path::new(path).is_relative());
    node.named_paths().into_iter().filter(|path| directory.join(path).exists()).chain(templates)
}

/// The times of a scenario's commands. They count from the end of the start-up, and are the same for a shrunk run.
pub(super) struct Schedule {
    /// When the last command of a template is due, if there are templates.
    last_command: Option<Duration>,
    /// Until when loads start, if there are any.
    last_load: Option<Duration>,
    duration: Duration,
    /// For how long a final check is retried.
    within: Duration,
}

impl Schedule {
    pub(super) fn of(scenario: &Scenario) -> Result<Schedule> {
        let (content, nodes) = (&scenario.content, || scenario.content.nodes.values());
        let needs_later_load =
            !content.faults.is_empty() || !content.failures.is_empty() || nodes().any(needs_progress);
        let last_load = scenario.nemesis_end()?.filter(|_| !needs_later_load).unwrap_or(content.duration);
        Ok(Schedule {
            last_command: last_command(scenario)?,
            last_load: nodes().any(|node| node.load.is_some()).then_some(last_load),
            duration: content.duration,
            within: content.within.unwrap_or(PATIENCE),
        })
    }

    /// Gives a host its part in the harness of a run, if its section asks for one.
    pub(super) fn join(&self, mut host: Host, node: &NodeEntry, harness: &Harness) -> Host {
        if is_member(node) {
            host = host.in_harness(harness, node.test_commands.clone());
        }
        if let Some((load, last)) = node.load.as_ref().zip(self.last_load) {
            host = host.with_load(harness, load.words(), last, self.duration);
        }
        if let Some(check) = &node.final_check {
            host = host.with_final_check(harness, check.words(), self.within);
        }
        host
    }

    /// Lets the commands begin once the earlier conditions of the start-up hold.
    pub(super) fn begin(&self, sim: &mut Simulation<Packet>, harness: Harness) {
        if let Some(last) = self.last_command {
            let harness = harness.clone();
            sim.add_client_running(COMMANDS, TestCommands::new(harness.clone(), last).lasting(self.duration));
            sim.set_ready_when(move |_| harness.end_start_up());
        }
        if self.last_load.is_some() {
            sim.set_ready_when(move |world| {
                harness.begin_loads(world.now());
                true
            });
        }
    }
}

fn last_command(scenario: &Scenario) -> Result<Option<Duration>> {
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
        properties.extend([checks::no_test_command_fails(), test_commands_end()]);
    }
    for name in scenario.content.checks.iter().flatten().map(|name| name.get_ref()) {
        properties.extend(name.strip_prefix("assertion ").map(checks::assertion));
    }
    properties
}
