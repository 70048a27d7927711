//! Nodes that run in container images.

use anyhow::Result;
#[cfg(not(target_family = "wasm"))]
use netsplit_compose::image::{self, Launch, SharedVolumes};
use netsplit_host::Host;
#[cfg(not(target_family = "wasm"))]
use netsplit_host::internal::Deployment;
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::file::nodes::NodeEntry;

/// Returns the id of the image that a scenario calls `name`.
#[cfg(not(target_family = "wasm"))]
pub(super) fn id(scenario: &Scenario, name: &str) -> Option<String> {
    image::find(name, scenario.saved_images.get(name).map(String::as_str)).ok().map(|image| image.id.clone())
}

/// Returns a node with the command, the variables and the files of its image. `filled` expands the words of the scenario.
#[cfg(not(target_family = "wasm"))]
pub(super) fn host(
    scenario: &Scenario,
    node: &NodeEntry,
    name: &str,
    filled: &dyn Fn(&String) -> String,
) -> Result<Host> {
    let image = image::find(name, scenario.saved_images.get(name).map(String::as_str))?;
    let mut node = NodeEntry { command: node.command.iter().map(filled).collect(), ..node.clone() };
    let needed = super::harness::files(&node, &scenario.directory).filter(|path| !node.files.contains(path));
    node.files.extend(Vec::from_iter(needed));

    let Launch { command, environment, settings } = image.launch(scenario, &node)?;
    let mut host = Host::program(&command[0]).args(&command[1..]).in_image(settings);

    let signal = image.config["StopSignal"].as_str();
    if let Some(signal) = signal.filter(|signal| !signal.is_empty() && node.stop_signal.is_none()) {
        host = host.stop_signal(signal.parse().map_err(|error| anyhow::anyhow!("image {name}: {error}"))?);
    }
    Ok(environment.into_iter().fold(host, |host, (name, value)| host.env(name, value)))
}

#[cfg(target_family = "wasm")]
pub(super) fn id(_: &Scenario, _: &str) -> Option<String> {
    None
}

#[cfg(target_family = "wasm")]
pub(super) fn host(_: &Scenario, _: &NodeEntry, _: &str, _: &dyn Fn(&String) -> String) -> Result<Host> {
    anyhow::bail!("a browser cannot run images")
}

/// Connects nodes to the volumes that they share.
pub(super) struct Sharing(#[cfg(not(target_family = "wasm"))] SharedVolumes);

#[cfg(not(target_family = "wasm"))]
impl Sharing {
    pub(super) fn of(scenario: &Scenario) -> Result<Sharing> {
        SharedVolumes::of(scenario).map(Sharing)
    }

    /// Returns a function that gives a host of a role the volumes of a new run.
    pub(super) fn for_run(&self) -> impl Fn(Host, &str) -> Host {
        let volumes = self.0.for_run();
        move |host, role| host.sharing(volumes(role))
    }
}

#[cfg(target_family = "wasm")]
impl Sharing {
    pub(super) fn of(_: &Scenario) -> Result<Sharing> {
        Ok(Sharing())
    }

    pub(super) fn for_run(&self) -> impl Fn(Host, &str) -> Host {
        |host, _| host
    }
}
