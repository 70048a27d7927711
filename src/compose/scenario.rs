//! Makes an ordinary scenario of a compose file, or of a scenario that names one.

use crate::env_files::env_files;
use crate::mounts::{absolute, locate_files};
use crate::project::nodes;
use crate::resolve::{is_resolved, override_of, resolve};
use crate::secrets::{Environment, of_environment};
use crate::warnings::blind_spots;
use crate::{defaults, image, without};
use anyhow::{Context, Result, bail};
use netsplit::internal::report::shell;
use netsplit::simulation::time::format_span;
use netsplit_scenario::internal::did_you_mean::{closest, unknown};
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::file::{Document, Scenario, ScenarioFile, shipped};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use toml::{Table, Value};

/// Returns the scenario of a source that [needs Compose](ScenarioFile::needs_compose).
///
/// It has `nodes` in the place of `compose`.
pub fn read(source: &ScenarioFile, settings: &[Setting], warnings: &mut Vec<String>) -> Result<Scenario> {
    let file = shipped::shown(&source.path);
    let mut text = source.document(settings)?;
    let mut own = text.to_table();

    let directory = source.path.parent().unwrap_or(Path::new(""));
    let expected = "expected the name of a compose file, or a list of names";
    let files = files(&own["compose"], directory, warnings)
        .with_context(|| format!("{}: {expected}", place(&text, &file, &["compose"])))?;
    let parameters = own.get("parameters").and_then(Value::as_table).into_iter().flatten();
    let variables: Vec<_> = parameters
        .map(|(name, value)| (name.clone(), value.as_str().map_or(value.to_string(), str::to_string)))
        .collect();
    let mut project = resolve(&files, &variables, warnings)?;
    without::apply(&mut own, &mut project, warnings).with_context(|| place(&text, &file, &["without"]))?;
    let real = absolute(directory)?;
    let shown = files[0].display().to_string();
    if is_resolved(&files) {
        let beside = absolute(files[0].parent().unwrap_or(directory))?;
        locate_files(&mut project, &beside).with_context(|| shown.clone())?;
    }
    let mut nodes = nodes(&project, &real, &image_config, warnings).with_context(|| shown.clone())?;
    let environment = Environment::read(&files[0], directory);
    nodes.values_mut().for_each(|node| environment.locate(node));
    let places = merge_own_nodes(&text, &file, &own, &mut nodes)?;
    rewrite(&mut text, &own, &nodes, &places, &shown)?;

    let name = match project["name"].as_str() {
        Some(name) if source.is_compose_file => name.to_string(),
        _ => source.name(),
    };
    let mut scenario = Scenario::of_text(&source.path, name, text)?;
    let mut values = of_environment(&project);
    values.extend(environment.in_configs(&project, &files, &variables, directory)?);
    scenario.read_secrets(&Vec::from_iter(values.keys().cloned()));
    scenario.secrets.extend(values);
    scenario.env_files = env_files(&files, &|name| environment.value(name, &variables));
    scenario.inputs.extend(files);
    scenario.is_from_compose = true;
    warnings.extend(blind_spots(&scenario));
    Ok(scenario)
}

/// Returns the config of an image, or null. A missing image is reported when the scenario runs.
fn image_config(name: &str) -> serde_json::Value {
    image::find(name, None).map(|image| image.config.clone()).unwrap_or_default()
}

/// Returns the files of the key `compose`. A list names all of them, as `-f` does, and a single name brings
/// its override file.
fn files(named: &Value, directory: &Path, warnings: &mut Vec<String>) -> Option<Vec<PathBuf>> {
    if let Some(name) = named.as_str() {
        let file = directory.join(name);
        let Some(other) = override_of(&file) else { return Some(vec![file]) };
        let flag = shell::quoted(&format!("compose=[{named}]"));
        let shown = other.display();
        warnings.push(format!("{shown} is merged, as by `docker compose up`; --set {flag} leaves it out"));
        return Some(vec![file, other]);
    }

    let names = named.as_array()?;
    let files: Option<Vec<_>> = names.iter().map(|name| Some(directory.join(name.as_str()?))).collect();
    files.filter(|files| !files.is_empty())
}

fn place(text: &Document, file: &str, path: &[&str]) -> String {
    text.place(file, text.find(path).map_or(0, |span| span.start))
}

/// The place in the scenario of each key of a node, and under `None` that of a node that is not a service.
type Places<'a> = BTreeMap<(&'a str, Option<&'a str>), String>;

/// Merges the scenario's `own` nodes into those of the services. Its keys win, and keep their place in errors.
fn merge_own_nodes<'a>(
    text: &Document,
    file: &str,
    own: &'a Table,
    nodes: &mut BTreeMap<String, Table>,
) -> Result<Places<'a>> {
    let services: Vec<String> = nodes.keys().cloned().collect();
    let mut places = BTreeMap::new();
    let not_table = |path: &[&str]| format!("{}: expected a section [nodes.NAME]", place(text, file, path));
    let added = own.get("nodes").map(|added| added.as_table().with_context(|| not_table(&["nodes"])));
    for (name, keys) in added.transpose()?.into_iter().flatten() {
        let keys = keys.as_table().with_context(|| not_table(&["nodes", name]))?;
        if !services.contains(name) {
            let place = place(text, file, &["nodes", name]);
            // A misspelt service must not become a node with the programs of this machine.
            let is_tester = defaults::is_idle(keys) && closest(name, &services).is_none();
            if !keys.contains_key("command") && !keys.contains_key("image") && !is_tester {
                bail!("{place}: {}", unknown("service", name, &services));
            }
            if defaults::is_idle(keys) && keys.contains_key("image") {
                nodes.entry(name.clone()).or_default().insert("entrypoint".into(), Value::from(vec![""]));
            }
            places.insert((name.as_str(), None), place);
        }
        for (key, value) in keys {
            places.insert((name, Some(key.as_str())), place(text, file, &["nodes", name, key]));
            merge_key(nodes.entry(name.clone()).or_default(), key, value);
        }
    }
    Ok(places)
}

/// Extends a table, and replaces any other value. A new kind of readiness probe replaces the old one, too.
fn merge_key(node: &mut Table, key: &str, value: &Value) {
    let is_other_probe = key == "ready" && ["port", "prints"].iter().any(|probe| value.get(probe).is_some());
    match (node.get_mut(key), value) {
        (Some(Value::Table(old)), Value::Table(new)) if !is_other_probe => old.extend(new.clone()),
        _ => drop(node.insert(key.to_string(), value.clone())),
    }
}

/// Writes the nodes and the defaults into the text, instead of the keys for Compose.
fn rewrite(
    text: &mut Document,
    own: &Table,
    nodes: &BTreeMap<String, Table>,
    places: &Places<'_>,
    compose: &str,
) -> Result<()> {
    text.is_changed = true;
    ["compose", "without", "parameters", "nodes"].iter().for_each(|key| text.remove(key));
    if !own.contains_key("duration") {
        text.write(&["duration"], &format!("\"{}\"", format_span(defaults::duration(own))), compose)?;
    }
    if !["nemesis", "faults", "failures"].iter().any(|key| own.contains_key(*key)) {
        text.append("[nemesis]", compose)?;
    }
    for (name, node) in nodes {
        let of_service = format!("{compose}: service {name}");
        let place = |key| places.get(&(name.as_str(), key)).unwrap_or(&of_service);
        let header = format!("\n[nodes.{}]\n", Document::key(name));
        text.append(&header, place(None))?;
        for (key, value) in node {
            text.append(&format!("{header}{} = {value}", Document::key(key)), place(Some(key)))?;
        }
        if defaults::must_recover(name, nodes) {
            text.append(&format!("{header}recovers = true"), &of_service)?;
        }
    }
    Ok(())
}
