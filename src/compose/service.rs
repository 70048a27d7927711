//! Translates a service, as `docker compose config` prints it, into the keys of a node.

use anyhow::{Context, Result, anyhow, bail};
use netsplit::simulation::time::{format_span, parse_span};
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;
use toml::Table;

/// A service of a resolved project.
pub(crate) struct Service<'p> {
    pub(crate) name: &'p str,
    pub(crate) project: &'p Value,
    /// The real path of the scenario's directory.
    pub(crate) directory: &'p Path,
}

/// Sets a key of a node, unless there is no value.
pub(crate) fn set(node: &mut Table, key: &str, value: Option<impl Into<toml::Value>>) {
    node.extend(value.map(|value| (key.to_string(), value.into())));
}

pub(crate) fn nonempty<T>(list: Vec<T>) -> Option<Vec<T>> {
    Some(list).filter(|list| !list.is_empty())
}

impl<'p> Service<'p> {
    /// Returns the value at a path such as `deploy.replicas`, or `None` if it is missing or null.
    pub(crate) fn get<T: DeserializeOwned>(&self, path: &str) -> Result<Option<T>> {
        let value = path.split('.').fold(&self.project["services"][self.name], |value, key| &value[key]);
        serde_json::from_value(value.clone()).map_err(|error| {
            anyhow!("{path}: {error}, as in the output of `docker compose config --format json`")
        })
    }

    /// Returns the list or the map at a path, which is empty if it is missing.
    pub(crate) fn all<T: DeserializeOwned + Default>(&self, path: &str) -> Result<T> {
        Ok(self.get(path)?.unwrap_or_default())
    }

    pub(crate) fn duration(&self, path: &str) -> Result<Option<Duration>> {
        let parse =
            |text: String| go_duration(&text).with_context(|| format!("{path}: {text:?} is not a duration"));
        self.get(path)?.map(parse).transpose()
    }

    pub(crate) fn other(&self, name: &'p str) -> Service<'p> {
        Service { name, ..*self }
    }

    pub(crate) fn replicas(&self) -> Result<u32> {
        Ok(self.get("deploy.replicas")?.or(self.get("scale")?).unwrap_or(1))
    }

    /// Returns the name that Compose gives to the image and the containers of the service.
    fn full_name(&self) -> Option<String> {
        Some(format!("{}-{}", self.project["name"].as_str()?, self.name))
    }

    pub(crate) fn image(&self) -> Result<String> {
        let built = self.get::<Value>("build")?.and(self.full_name());
        self.get("image")?.or(built).context("expected `image` or `build`")
    }

    /// Returns the keys of the node, without its files and its health check.
    pub(crate) fn node(&self, warnings: &mut Vec<String>) -> Result<Table> {
        let mut node = Table::new();
        set(&mut node, "image", Some(self.image()?));
        set(&mut node, "count", Some(self.replicas()?).filter(|count| *count != 1));
        set(&mut node, "entrypoint", self.get::<Vec<String>>("entrypoint")?);
        set(&mut node, "command", self.get::<Vec<String>>("command")?);
        let variables: BTreeMap<String, Option<String>> = self.all("environment")?;
        let variables: Table =
            variables.into_iter().filter_map(|(name, it)| Some((name, it?.into()))).collect();
        set(&mut node, "environment", Some(variables).filter(|variables| !variables.is_empty()));
        let has_placeholder = ["{name}", "{index}"].iter().any(|it| node.to_string().contains(it));
        set(&mut node, "verbatim", has_placeholder.then_some(true));
        for key in ["user", "working_dir", "hostname", "stop_signal"] {
            set(&mut node, key, self.get::<String>(key)?.filter(|text| !text.is_empty()));
        }
        set(&mut node, "read_only", self.get::<bool>("read_only")?);
        let name = |group: &Value| group.as_str().map_or_else(|| group.to_string(), str::to_string);
        let groups: Vec<Value> = self.all("group_add")?;
        set(&mut node, "group_add", nonempty(groups.iter().map(name).collect()));
        set(&mut node, "init", self.get::<bool>("init")?);
        set(&mut node, "stop_grace_period", self.duration("stop_grace_period")?.map(format_span));
        set(&mut node, "restart", Some(self.restart()?));
        set(&mut node, "after", Some(self.after(warnings)?).filter(|after| !after.is_empty()));
        self.add_names(&mut node, warnings)?;
        Ok(node)
    }

    fn restart(&self) -> Result<String> {
        if self.get::<Value>("deploy.restart_policy")?.is_none() {
            return Ok(self.get("restart")?.unwrap_or("no".to_string()));
        }
        let max = self.get::<u32>("deploy.restart_policy.max_attempts")?.unwrap_or(0);
        Ok(match self.get::<String>("deploy.restart_policy.condition")?.as_deref() {
            Some("none") => "no".to_string(),
            Some("on-failure") => format!("on-failure:{max}"),
            Some("any") | None => "always".to_string(),
            Some(other) => other.to_string(),
        })
    }

    fn after(&self, warnings: &mut Vec<String>) -> Result<Table> {
        let mut after = Table::new();
        for (name, entry) in &self.all::<BTreeMap<String, Value>>("depends_on")? {
            let (is_optional, other) = (entry["required"] == false, Service { name, ..*self });
            let exists = self.project["services"].get(name).is_some();
            if !exists && !is_optional {
                bail!("depends_on: there is no service {name:?}");
            } else if !exists || other.replicas()? == 0 {
                continue;
            }
            let condition = match entry["condition"].as_str() {
                Some("service_started") => "started",
                Some("service_healthy") if is_optional => "settled",
                Some("service_healthy") => "ready",
                Some("service_completed_successfully") => "exited",
                _ => bail!("depends_on: unknown condition {}", entry["condition"]),
            };
            if is_optional && condition == "exited" {
                warnings.push(format!("depends_on: {name} must succeed, although it is not required"));
            }
            after.insert(name.clone(), condition.into());
        }
        Ok(after)
    }

    fn add_names(&self, node: &mut Table, warnings: &mut Vec<String>) -> Result<()> {
        let numbered = self.full_name().map(|name| format!("{name}-{{number}}"));
        let mut aliases: Vec<String> = self.get("container_name")?.or(numbered).into_iter().collect();
        let mut addresses = Vec::new();
        for network in self.all::<BTreeMap<String, Value>>("networks")?.values() {
            let named = serde_json::from_value::<Option<Vec<String>>>(network["aliases"].clone());
            aliases.extend(named.context("networks.aliases")?.into_iter().flatten());
            addresses.extend(network["ipv4_address"].as_str().map(str::to_string));
        }
        for name in self.project["services"].as_object().into_iter().flat_map(|services| services.keys()) {
            let links: Vec<String> = self.other(name).all("links")?;
            let links = links.iter().filter_map(|link| link.split_once(':'));
            aliases.extend(links.filter(|(to, _)| *to == self.name).map(|(_, alias)| alias.to_string()));
        }
        if let [first, _, ..] = &addresses[..] {
            warnings.push(format!("networks.ipv4_address: a node has one address, {first}"));
        }
        set(node, "address", addresses.into_iter().next());
        set(node, "aliases", nonempty(aliases));
        let mut extra = Table::new();
        for entry in self.all::<Vec<String>>("extra_hosts")? {
            let parts = entry.split_once(['=', ':']);
            match parts.with_context(|| format!("extra_hosts: {entry} has no address"))? {
                (name, "host-gateway") => warnings.push(format!("extra_hosts: {name} is not reachable")),
                (name, address) => drop(extra.entry(name).or_insert(address.trim_matches(['[', ']']).into())),
            }
        }
        set(node, "extra_hosts", Some(extra).filter(|extra| !extra.is_empty()));
        Ok(())
    }
}

/// Parses a duration as Go does. Unlike [`parse_span`], it takes the units in any order, and repeated.
fn go_duration(text: &str) -> Option<Duration> {
    let (text, mut total) = (text.replace('µ', "u"), Duration::ZERO);
    let mut rest = text.as_str();
    while !rest.is_empty() {
        let unit = rest.find(char::is_alphabetic)?;
        let end = rest[unit..].find(|c: char| !c.is_alphabetic()).map_or(rest.len(), |end| unit + end);
        (total, rest) = (total.checked_add(parse_span(&rest[..end]).ok()?)?, &rest[end..]);
    }
    Some(total)
}
