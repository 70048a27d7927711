//! Translates the volumes, secrets and configs of a service.

use crate::service::{Service, nonempty, set};
use anyhow::{Context, Result, bail, ensure};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use toml::Table;

/// Sets the keys of a node that give it files. `config` returns that of an image, or null.
pub(crate) fn add_mounts(
    service: &Service<'_>,
    config: &dyn Fn(&str) -> Value,
    node: &mut Table,
    warnings: &mut Vec<String>,
) -> Result<()> {
    let tmpfs: Vec<String> = service.all("tmpfs")?;
    let mut tmpfs: Vec<String> =
        tmpfs.iter().filter_map(|it| it.split(':').next()).map(str::to_string).collect();
    let mut volumes = Vec::new();
    for mount in all_volumes(service, config, &[])? {
        let target = mount["target"].as_str().context(
            "volumes: expected `type`, `source` and `target`; \
             a file in JSON must be the output of `docker compose config`",
        )?;
        if mount["type"] == "tmpfs" {
            tmpfs.push(target.to_string());
        } else {
            volumes.push(volume(service, &mount, target, warnings)?);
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
            if declared.get("environment").is_none() {
                set(&mut source, "text", declared["content"].as_str());
            }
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

/// Returns the entries of a service's `volumes`, with those of `volumes_from`. `takers` are the services that have led to this one.
fn all_volumes(service: &Service<'_>, config: &dyn Fn(&str) -> Value, takers: &[&str]) -> Result<Vec<Value>> {
    ensure!(!takers.contains(&service.name), "volumes_from: {} takes its own volumes", service.name);
    let mut all = Vec::new();
    let is_lender = lends(service);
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
        let taken = all_volumes(&service.other(name), config, &[takers, &[service.name]].concat())?;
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

/// Returns the entry of a node's key `volumes` for one of a service's.
fn volume(service: &Service<'_>, mount: &Value, target: &str, warnings: &mut Vec<String>) -> Result<String> {
    let mut is_empty = mount["volume"]["nocopy"] == true;
    let source = match (mount["type"].as_str().unwrap_or_default(), mount["source"].as_str()) {
        ("volume", None) => String::new(),
        ("volume", Some(name)) => {
            let declared = &service.project["volumes"][name];
            if declared["external"] == true || declared.get("driver_opts").is_some() {
                warnings.push(format!("volumes: {name} starts as a new volume, without its real content"));
            }
            name.to_string()
        }
        ("bind", Some(source)) => {
            let shown = bind_source(service, source)?;
            // Docker would create the directory.
            is_empty = !service.directory.join(source).exists();
            if is_empty {
                warnings.push(format!("volumes: {shown} does not exist, so it starts as an empty directory"));
            }
            shown
        }
        (kind, _) => bail!("volumes: cannot mount {target}, which has the type {kind:?}"),
    };

    let mut options = Vec::new();
    options.extend((mount["read_only"] == true).then(|| "ro".to_string()));
    options.extend(is_empty.then(|| "nocopy".to_string()));
    options.extend(mount["volume"]["subpath"].as_str().map(|path| format!("subpath={path}")));
    Ok(match (source.is_empty(), options.is_empty()) {
        (true, true) => target.to_string(),
        (false, true) => format!("{source}:{target}"),
        (_, false) => format!("{source}:{target}:{}", options.join(",")),
    })
}

/// Returns the source of a bind mount in the key `volumes`.
fn bind_source(service: &Service<'_>, source: &str) -> Result<String> {
    let shown = relative(service, source);
    let is_outside_project = shown == source;
    if source.ends_with(".sock") || source == "/" || (is_live(Path::new(source)) && is_outside_project) {
        bail!("volumes: cannot mount {source}: a node cannot reach the host's sockets, devices or kernel");
    }
    ensure!(!shown.contains(':'), "volumes: cannot mount {source}, whose name has a colon");
    Ok(shown)
}

/// Returns whether a path is a part of the running system.
fn is_live(path: &Path) -> bool {
    ["/proc", "/sys", "/dev", "/run", "/var/run"].iter().any(|own| path.starts_with(own))
}

/// Resolves the relative paths of Compose's output in its `directory`, and refuses those of another machine.
pub(crate) fn locate_files(project: &mut Value, directory: &Path) -> Result<()> {
    for key in ["secrets", "configs"] {
        for file in entries(project, key).filter_map(|(_, declared)| declared.get_mut("file")) {
            locate(file, directory)?;
        }
    }

    for (name, service) in entries(project, "services") {
        let is_left_out = service["deploy"]["replicas"] == 0;
        let mounts = service.get_mut("volumes").and_then(Value::as_array_mut).into_iter().flatten();
        for source in mounts.filter(|it| it["type"] == "bind").filter_map(|it| it.get_mut("source")) {
            let path = Path::new(source.as_str().unwrap_or_default());
            let is_portable = path.is_relative() || path.starts_with("/etc") || is_live(path);
            ensure!(
                is_left_out || is_portable || path.starts_with(directory) || path.exists(),
                "service {name}: volumes: {} does not exist; create it, or, if this file was made elsewhere, \
                 make it with `docker compose config --format json --no-path-resolution`",
                path.display()
            );
            locate(source, directory)?;
        }
    }
    Ok(())
}

fn entries<'p>(project: &'p mut Value, key: &str) -> impl Iterator<Item = (&'p String, &'p mut Value)> {
    project.get_mut(key).and_then(Value::as_object_mut).into_iter().flatten()
}

fn locate(path: &mut Value, directory: &Path) -> Result<()> {
    let Some(text) = path.as_str() else { return Ok(()) };
    ensure!(!text.starts_with('~'), "cannot resolve {text}; expected an absolute or a relative path");
    *path = absolute(&directory.join(text))?.display().to_string().into();
    Ok(())
}

/// Returns an absolute path as Compose computes it: without `..`, but with its links.
pub(crate) fn absolute(path: &Path) -> Result<PathBuf> {
    let mut real = PathBuf::new();
    for part in std::path::absolute(path.join("."))?.iter() {
        if part == ".." { _ = real.pop() } else { real.push(part) }
    }
    Ok(real)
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
