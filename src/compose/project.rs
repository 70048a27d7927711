//! Translates the services of a resolved project into nodes.

use crate::keys::Findings;
use crate::mounts::add_mounts;
use crate::service::{Service, set};
use crate::{harness, health};
use anyhow::{Context, Error, Result, anyhow, ensure};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::path::Path;
use toml::Table;

/// Returns the node of each service. `config` returns that of an image, or null. The error names all services that are refused.
pub(crate) fn nodes(
    project: &Value,
    directory: &Path,
    config: &dyn Fn(&str) -> Value,
    warnings: &mut Vec<String>,
) -> Result<BTreeMap<String, Table>> {
    let services = project["services"].as_object().filter(|services| !services.is_empty());
    let services =
        services.context("there are no services; COMPOSE_PROFILES selects those with `profiles`")?;
    let (absent, present): (Vec<_>, Vec<_>) =
        (services.keys().map(|name| Service { name, project, directory }))
            .partition(|service| service.replicas().is_ok_and(|count| count == 0));

    let (mut nodes, mut refused, mut remarks) = (BTreeMap::new(), Vec::new(), Vec::new());
    for service in &present {
        let (name, mut own) = (service.name, Vec::new());
        let keys = Findings::of(&services[name]).refused;
        refused.extend(keys.iter().map(|(key, why)| (name, anyhow!("`{key}` is not supported: {why}"))));
        match node(service, config, &mut own) {
            Ok(node) => _ = nodes.insert(name.to_string(), node),
            Err(error) => refused.push((name, error)),
        }
        remarks.extend(own.iter().map(|warning| format!("service {name}: {warning}")));
    }
    ensure!(refused.is_empty(), refusal(&refused, &absent, services.len()));
    warnings.extend(keys_without_effect(&present).chain(remarks).chain(health::missing_checks(&nodes)));

    let joined = nodes.keys().filter_map(|name| services[name]["networks"].as_object());
    let networks: BTreeSet<String> = joined.flat_map(|networks| networks.keys().cloned()).collect();
    if networks.len() > 1 {
        let names = networks.iter().cloned().collect::<Vec<_>>().join(", ");
        warnings.push(format!("the networks {names} are merged, so each service reaches all others"));
    }
    let mut ranges = networks.iter().map(|name| &project["networks"][name]["ipam"]["config"][0]["subnet"]);
    if let Some(subnet) = ranges.find_map(|it| it.as_str()?.split_once('/')?.0.parse().ok()) {
        place_in(subnet, &mut nodes);
    }
    Ok(nodes)
}

fn node(service: &Service<'_>, config: &dyn Fn(&str) -> Value, warnings: &mut Vec<String>) -> Result<Table> {
    let mut node = service.node(warnings)?;
    add_mounts(service, config, &mut node, warnings)?;

    let config = config(node["image"].as_str().unwrap_or_default());
    set(&mut node, "ready", health::ready(service, &config)?);
    harness::add_keys(&mut node, &service.project["services"][service.name], &config);
    Ok(node)
}

/// Lists the problems of all services, and offers to leave those out unless none of the `total` would remain.
fn refusal(refused: &[(&str, Error)], absent: &[Service<'_>], total: usize) -> String {
    let mut lines = Vec::from_iter(refused.iter().map(|(name, why)| format!("service {name}: {why:#}")));

    // The flag replaces the scenario's list, so it repeats the services that are left out already.
    let names = refused.iter().map(|(name, _)| *name).chain(absent.iter().map(|service| service.name));
    let names = Vec::from_iter(BTreeSet::from_iter(names));
    if names.len() < total {
        lines.push(format!("to run the other services: --set without={}", names.join(",")));
    }
    lines.join("\n  ")
}

/// Returns one warning for each key, with all services that have it.
fn keys_without_effect(services: &[Service<'_>]) -> impl Iterator<Item = String> {
    let mut warned = BTreeMap::<_, BTreeSet<&str>>::new();
    for Service { name, project, .. } in services {
        for finding in Findings::of(&project["services"][name]).warned {
            warned.entry(finding).or_default().insert(name);
        }
    }
    warned.into_iter().map(|((key, why), names)| {
        format!("`{key}` of {} has no effect: {why}", Vec::from_iter(names).join(", "))
    })
}

/// Gives the nodes without a fixed address the free ones of a subnet, after that of Docker's gateway.
fn place_in(subnet: Ipv4Addr, nodes: &mut BTreeMap<String, Table>) {
    let count = |node: &Table| node.get("count").and_then(toml::Value::as_integer).unwrap_or(1) as u32;
    let fixed = nodes.values().filter_map(|node| node.get("address")?.as_str()?.parse::<Ipv4Addr>().ok());
    let fixed: BTreeSet<u32> = fixed.map(u32::from).collect();
    let mut next = u32::from(subnet).saturating_add(2);
    for node in nodes.values_mut().filter(|node| !node.contains_key("address")) {
        while let Some(taken) = fixed.range(next..next.saturating_add(count(node))).next() {
            next = taken.saturating_add(1);
        }
        set(node, "address", Some(Ipv4Addr::from(next).to_string()));
        next = next.saturating_add(count(node));
    }
}
