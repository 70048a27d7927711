//! Resolves the key `volumes_from` into entries of `volumes`.

use crate::service::Service;
use anyhow::{Result, ensure};
use serde_json::{Value, json};

/// Returns the entries of a service's `volumes`, with those that it takes from others. `config` returns that of an image.
pub(crate) fn volumes(service: &Service<'_>, config: &dyn Fn(&str) -> Value) -> Result<Vec<Value>> {
    collect(service, config, &[])
}

/// `takers` are the services that have led to this one.
fn collect(service: &Service<'_>, config: &dyn Fn(&str) -> Value, takers: &[&str]) -> Result<Vec<Value>> {
    ensure!(!takers.contains(&service.name), "volumes_from: {} takes its own volumes", service.name);
    let (mut all, is_lender) = (Vec::new(), lends(service));
    if is_lender {
        let image = config(&service.image()?);
        let declared = image["Volumes"].as_object().into_iter().flat_map(|volumes| volumes.keys());
        all.extend(declared.map(|path| json!({ "type": "volume", "target": path.trim_end_matches('/') })));
    }

    for entry in service.all::<Vec<String>>("volumes_from")? {
        let name = lender(&entry);
        ensure!(
            service.project["services"][name].is_object(),
            "volumes_from: {entry} is not a service of this file"
        );
        let taken = collect(&service.other(name), config, &[takers, &[service.name]].concat())?;
        for volume in taken.into_iter().filter(|volume| volume["type"] != "tmpfs") {
            replace(&mut all, volume);
        }
    }
    service.all::<Vec<Value>>("volumes")?.into_iter().for_each(|volume| replace(&mut all, volume));

    for volume in all.iter_mut().filter(|it| is_lender && it["type"] == "volume" && it["source"].is_null()) {
        volume["source"] = format!("@{}", service.name).into();
    }
    Ok(all)
}

fn replace(all: &mut Vec<Value>, volume: Value) {
    all.retain(|old| old["target"] != volume["target"]);
    all.push(volume);
}

/// Returns whether another service takes the volumes of this one.
fn lends(service: &Service<'_>) -> bool {
    let services = service.project["services"].as_object().into_iter().flat_map(|all| all.values());
    let entries = services.filter_map(|other| other["volumes_from"].as_array()).flatten();
    entries.filter_map(Value::as_str).any(|entry| lender(entry) == service.name)
}

/// Returns the service of an entry. Compose drops the mode of `app:ro` before it creates the container.
fn lender(entry: &str) -> &str {
    entry.split_once(':').map_or(entry, |(name, _)| name)
}
