//! Translates the volumes, secrets and configs of a service.

use crate::service::{Service, nonempty, set};
use anyhow::{Context, Result, bail};
use serde_json::Value;
use std::path::Path;
use toml::Table;

/// Sets the keys of a node that give it files.
pub(crate) fn add_mounts(service: &Service<'_>, node: &mut Table, warnings: &mut Vec<String>) -> Result<()> {
    let tmpfs: Vec<String> = service.all("tmpfs")?;
    let mut tmpfs: Vec<String> =
        tmpfs.iter().filter_map(|it| it.split(':').next()).map(str::to_string).collect();
    let mut volumes = Vec::new();
    for mount in service.all::<Vec<Value>>("volumes")? {
        let target = mount["target"].as_str().context("volumes: expected `type`, `source` and `target`")?;
        let mode = if mount["read_only"] == true { ":ro" } else { "" };
        match (mount["type"].as_str().unwrap_or_default(), mount["source"].as_str()) {
            ("tmpfs", _) => tmpfs.push(target.to_string()),
            ("volume", None) => volumes.push(target.to_string()),
            ("volume", Some(name)) => {
                let declared = &service.project["volumes"][name];
                if declared["external"] == true || declared.get("driver_opts").is_some() {
                    warnings
                        .push(format!("volumes: {name} starts as a new volume, without its real content"));
                }
                volumes.push(format!("{name}:{target}{mode}"));
            }
            ("bind", Some(source)) => {
                volumes.push(format!("{}:{target}{mode}", bound(service, source, warnings)?))
            }
            (kind, _) => bail!("volumes: cannot mount {target}, which has the type {kind:?}"),
        }
    }
    let mut secrets = Table::new();
    for (key, directory) in [("secrets", "/run/secrets"), ("configs", "/")] {
        for entry in service.all::<Vec<Value>>(key)? {
            let name = entry["source"].as_str().with_context(|| format!("{key}: expected `source`"))?;
            let target = Path::new(directory).join(entry["target"].as_str().unwrap_or(name));
            let (declared, mut source) = (&service.project[key][name], Table::new());
            set(&mut source, "file", declared["file"].as_str().map(|file| relative(service, file)));
            set(&mut source, "variable", declared["environment"].as_str());
            set(
                &mut source,
                "text",
                declared["content"].as_str().filter(|_| declared.get("environment").is_none()),
            );
            if source.is_empty() {
                bail!("{key}: {name} is external or not declared; give it a `file`");
            }
            secrets.insert(target.display().to_string(), source.into());
        }
    }
    set(node, "volumes", nonempty(volumes));
    set(node, "tmpfs", nonempty(tmpfs));
    set(node, "secrets", Some(secrets).filter(|secrets| !secrets.is_empty()));
    Ok(())
}

/// Returns the source of a bind mount in the key `volumes`.
fn bound(service: &Service<'_>, source: &str, warnings: &mut Vec<String>) -> Result<String> {
    let (path, shown) = (Path::new(source), relative(service, source));
    let is_system = ["/proc", "/sys", "/dev", "/run", "/var/run"].iter().any(|own| path.starts_with(own));
    if source.ends_with(".sock") || source == "/" || is_system && shown == source {
        bail!("volumes: cannot mount {source}: a node cannot reach the host's sockets, devices or kernel");
    }
    if shown.contains(':') {
        bail!("volumes: cannot mount {source}, whose name has a colon");
    }
    if service.directory.join(path).exists() {
        return Ok(shown);
    }
    // Docker would create the directory. Services that mount it share it.
    warnings.push(format!("volumes: {shown} does not exist, so a new volume takes its place"));
    Ok(format!("bind{}", shown.replace(|c: char| !c.is_ascii_alphanumeric(), "-")))
}

/// Returns a path relative to the scenario if it is near, so that a failure file also replays in another checkout.
fn relative(service: &Service<'_>, path: &str) -> String {
    // Projects are at least two levels below the root; all above that belongs to the system.
    let bases =
        service.directory.ancestors().enumerate().filter(|(up, base)| *up == 0 || base.iter().count() > 3);
    let below = bases.into_iter().find_map(|(up, base)| Some((up, Path::new(path).strip_prefix(base).ok()?)));
    match below {
        Some((0, rest)) => format!("./{}", rest.display()),
        Some((up, rest)) => format!("{}{}", "../".repeat(up), rest.display()),
        None => path.to_string(),
    }
}
