//! The key `without`, which leaves services out of a project.

use anyhow::{Context, Result, ensure};
use netsplit_scenario::internal::did_you_mean::unknown;
use serde_json::{Map, Value, json};

/// Takes the services that a scenario lists out of the project, and their sections out of the scenario.
pub(crate) fn apply(
    scenario: &mut toml::Table,
    project: &mut Value,
    warnings: &mut Vec<String>,
) -> Result<()> {
    let Some(names) = scenario.get("without").map(names).transpose()? else { return Ok(()) };
    leave_out(project, &names, warnings)?;

    let Some(nodes) = scenario.get_mut("nodes").and_then(toml::Value::as_table_mut) else { return Ok(()) };
    for name in names.iter().filter(|name| nodes.remove(*name).is_some()) {
        warnings.push(format!("[nodes.{name}] has no effect: the service is left out"));
    }
    Ok(())
}

/// Returns the names in the key: a list, or one text with commas, which is easier to type in a shell.
fn names(value: &toml::Value) -> Result<Vec<String>> {
    let entries = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    let texts: Option<Vec<&str>> = entries.iter().map(toml::Value::as_str).collect();
    let names = texts.context("expected names of services")?.into_iter().flat_map(|text| text.split(','));
    Ok(names.map(str::trim).filter(|name| !name.is_empty()).map(str::to_string).collect())
}

/// Scales these services to zero. They stay in the project, since others may refer to their volumes.
fn leave_out(project: &mut Value, names: &[String], warnings: &mut Vec<String>) -> Result<()> {
    let Some(services) = project.get_mut("services").and_then(Value::as_object_mut) else { return Ok(()) };
    let known = Vec::from_iter(services.keys().cloned());
    ensure!(names.is_empty() || known.iter().any(|name| !names.contains(name)), "no service is left");

    for name in names {
        let service = services.get_mut(name).and_then(Value::as_object_mut);
        let service = service.with_context(|| unknown("service", name, &known))?;
        service.insert("deploy".into(), json!({ "replicas": 0 }));
        let inherited = service.get("depends_on").and_then(Value::as_object).cloned().unwrap_or_default();

        let mut dependents = Vec::new();
        for (other, service) in &mut *services {
            if let Some(own) = service.get_mut("depends_on").and_then(Value::as_object_mut)
                && own.remove(name).is_some()
            {
                inherit(own, &inherited);
                dependents.extend((!names.contains(other)).then_some(other.as_str()));
            }
        }
        if !dependents.is_empty() {
            let dependents = dependents.join(", ");
            warnings.push(format!("{name} is left out, although it is a dependency of {dependents}"));
        }
    }
    Ok(())
}

/// Makes a service wait for all that its dependency would have waited for, so that the order of the others stays.
fn inherit(own: &mut Map<String, Value>, inherited: &Map<String, Value>) {
    for (name, entry) in inherited {
        if own.get(name).is_none_or(|own| own["condition"] == "service_started") {
            own.insert(name.clone(), entry.clone());
        }
    }
}
