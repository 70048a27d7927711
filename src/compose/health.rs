//! Translates the health check of a service into the key `ready`.

use crate::service::{Service, nonempty, set};
use anyhow::{Result, bail};
use netsplit::simulation::time::format_span;
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Duration;
use toml::Table;

/// The key of each duration in a service and in an image, and its default in Moby's `daemon/health.go`.
const DURATIONS: [(&str, &str, Duration); 4] = [
    ("interval", "Interval", Duration::from_secs(30)),
    ("timeout", "Timeout", Duration::from_secs(30)),
    ("start_period", "StartPeriod", Duration::ZERO),
    ("start_interval", "StartInterval", Duration::from_secs(5)),
];
const RETRIES: u32 = 3;

/// Returns the key `ready`. A setting that is missing or zero comes from `image`, the config of the image, or else from Docker.
pub(crate) fn ready(service: &Service<'_>, image: &Value) -> Result<Option<Table>> {
    let Some(command) = command(service, image)? else { return Ok(None) };
    let (mut ready, inherited) = (Table::new(), &image["Healthcheck"]);
    set(&mut ready, "command", Some(command));
    set(&mut ready, "strict", Some(true));

    for (key, field, default) in DURATIONS {
        let own = service.duration(&format!("healthcheck.{key}"))?;
        let of_image = inherited[field].as_u64().map(Duration::from_nanos);
        let duration = own.into_iter().chain(of_image).find(|duration| !duration.is_zero());
        set(&mut ready, key, Some(format_span(duration.unwrap_or(default))));
    }

    let of_image = inherited["Retries"].as_u64().and_then(|retries| u32::try_from(retries).ok());
    let retries = service.get("healthcheck.retries")?.into_iter().chain(of_image).find(|it| *it > 0);
    set(&mut ready, "retries", retries.or(Some(RETRIES)));
    Ok(Some(ready))
}

fn command(service: &Service<'_>, image: &Value) -> Result<Option<Vec<String>>> {
    let words = |value: &Value| serde_json::from_value::<Vec<String>>(value.clone()).ok().and_then(nonempty);
    let test = nonempty(service.all("healthcheck.test")?).or(words(&image["Healthcheck"]["Test"]));
    let shell = words(&image["Shell"]).unwrap_or(vec!["/bin/sh".into(), "-c".into()]);

    Ok(match test.unwrap_or_default().split_first() {
        _ if service.all("healthcheck.disable")? => None,
        Some((kind, rest)) if kind == "CMD" && !rest.is_empty() => Some(rest.to_vec()),
        // Docker does not join the words: those after the first become `$0`, `$1` and so on.
        Some((kind, rest)) if kind == "CMD-SHELL" => Some([&shell, rest].concat()),
        Some((kind, _)) if kind != "NONE" => {
            bail!("healthcheck.test: expected CMD or CMD-SHELL and a command, or NONE")
        }
        _ => None,
    })
}

/// Returns a warning for each service that must be healthy for another, and has no health check.
pub(crate) fn missing_checks(nodes: &BTreeMap<String, Table>) -> impl Iterator<Item = String> {
    let awaits =
        |node: &Table, name: &str| node.get("after").and_then(|it| it.get(name)?.as_str()) == Some("ready");
    let unchecked = nodes.iter().filter(|(_, node)| !node.contains_key("ready")).map(|(name, _)| name);
    unchecked.filter(move |name| nodes.values().any(|node| awaits(node, name))).map(|name| {
        format!(
            "service {name}: it has no health check, so Compose would refuse to wait for `service_healthy`"
        )
    })
}
