//! Translates the services of a resolved project into nodes.

use crate::keys::Findings;
use crate::mounts::add_mounts;
use crate::service::{Service, set};
use anyhow::{Context, Result, anyhow, bail};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::path::Path;
use toml::Table;

/// Returns the node of each service. `health_check` returns that of an image, or null.
pub(crate) fn nodes(
    project: &Value,
    directory: &Path,
    health_check: &dyn Fn(&str) -> Value,
    warnings: &mut Vec<String>,
) -> Result<BTreeMap<String, Table>> {
    let services = project["services"].as_object().filter(|services| !services.is_empty());
    let services =
        services.context("there are no services; COMPOSE_PROFILES selects those with `profiles`")?;
    check_keys(services, warnings)?;
    let (mut nodes, mut networks) = (BTreeMap::new(), BTreeSet::new());
    for name in services.keys() {
        let (service, mut own) = (Service { name, project, directory }, Vec::new());
        let mut translate = || -> Result<()> {
            if service.replicas()? == 0 {
                return Ok(());
            }
            let mut node = service.node(&mut own)?;
            add_mounts(&service, &mut node, &mut own)?;
            let ready = service.ready(&health_check(node["image"].as_str().unwrap_or_default()))?;
            set(&mut node, "ready", ready);
            networks.extend(service.all::<BTreeMap<String, Value>>("networks")?.into_keys());
            nodes.insert(name.clone(), node);
            Ok(())
        };
        translate().map_err(|error| anyhow!("service {name}: {error:#}"))?;
        warnings.extend(own.iter().map(|warning| format!("service {name}: {warning}")));
    }
    if networks.len() > 1 {
        let names = networks.iter().cloned().collect::<Vec<_>>().join(", ");
        warnings.push(format!("the networks {names} are merged, so each service reaches all others"));
    }
    let mut ranges = networks.iter().map(|name| &project["networks"][name]["ipam"]["config"][0]["subnet"]);
    if let Some(subnet) = ranges.find_map(|it| it.as_str()?.split_once('/')?.0.parse().ok()) {
        place_in(subnet, &mut nodes);
    }
    crate::harness::add_keys(&mut nodes);
    Ok(nodes)
}

/// Warns about the keys without effect, and names all that are refused in one error.
fn check_keys(services: &serde_json::Map<String, Value>, warnings: &mut Vec<String>) -> Result<()> {
    let (mut refused, mut warned) = (Vec::new(), BTreeMap::<_, BTreeSet<&str>>::new());
    for (name, service) in services {
        let findings = Findings::of(service);
        refused.extend(
            findings
                .refused
                .iter()
                .map(|(key, why)| format!("service {name}: `{key}` is not supported: {why}")),
        );
        findings.warned.into_iter().for_each(|finding| _ = warned.entry(finding).or_default().insert(name));
    }
    if !refused.is_empty() {
        bail!("{}", refused.join("\n  "));
    }
    for ((key, why), names) in warned {
        warnings.push(format!("`{key}` of {} has no effect: {why}", Vec::from_iter(names).join(", ")));
    }
    Ok(())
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
