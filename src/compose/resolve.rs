//! Lets Compose resolve compose files: variables, anchors, `extends`, `include`, `env_file` and profiles.

use anyhow::{Context, Result, bail};
use netsplit_scenario::internal::did_you_mean::closest;
use netsplit_scenario::internal::file::{Content, LARGEST_SCENARIO, read_text_up_to};
use serde_json::Value;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

/// The commands that can print a compose file as JSON. None of them needs a daemon for that.
const TOOLS: [&[&str]; 3] = [&["docker", "compose"], &["docker-compose"], &["podman", "compose"]];

/// The files that Compose looks for if none is named, and those that it merges into them. It takes the first of each list.
const DEFAULTS: [&str; 4] = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
const OVERRIDES: [&str; 4] = [
    "compose.override.yml",
    "compose.override.yaml",
    "docker-compose.override.yml",
    "docker-compose.override.yaml",
];

/// Returns the override file that `docker compose up` would merge into `file`.
pub(crate) fn override_of(file: &Path) -> Option<PathBuf> {
    let first = |names: [&str; 4]| names.iter().map(|name| file.with_file_name(name)).find(|it| it.is_file());
    first(DEFAULTS).filter(|default| default == file).and_then(|_| first(OVERRIDES))
}

/// Returns whether `files` is Compose's output, which may come from another machine.
pub(crate) fn is_resolved(files: &[PathBuf]) -> bool {
    let [file] = files else { return false };
    file.is_file() && std::fs::read_to_string(file).is_ok_and(|text| is_json(file, &text))
}

/// Returns the project that `files` describe with these variables. A single file may be Compose's output already.
pub(crate) fn resolve(
    files: &[PathBuf],
    variables: &[(String, String)],
    warnings: &mut Vec<String>,
) -> Result<Value> {
    let read = |file: &PathBuf| read_text_up_to(LARGEST_SCENARIO, file, "the compose file");
    let (texts, shown) = (files.iter().map(read).collect::<Result<Vec<_>>>()?, files[0].display());
    let mut project = match &texts[..] {
        [text] if is_json(&files[0], text) => {
            if let Some((name, _)) = variables.first() {
                bail!(
                    "{shown}: cannot set {name}: it is not a key of scenarios, and the variables in JSON are resolved already"
                );
            }
            serde_json::from_str(text).with_context(|| format!("{shown}: the file is not valid JSON"))?
        }
        _ => {
            let is_used = |name: &str| {
                let mut words =
                    texts.iter().flat_map(|text| text.split(|c: char| !c.is_alphanumeric() && c != '_'));
                name.starts_with("COMPOSE_") || words.any(|word| word == name)
            };
            if let Some((name, _)) = variables.iter().find(|(name, _)| !is_used(name)) {
                let meant = closest(name, &Content::names())
                    .map(|key| format!("; did you mean \"{key}\"?"))
                    .unwrap_or_default();
                bail!(
                    "{shown}: cannot set {name}: it is neither a key of scenarios nor a variable in this file{meant}"
                );
            }
            call_compose(files, variables, &[], "", warnings)?
        }
    };
    unescape(&mut project);
    Ok(project)
}

/// Returns the value that Compose gives a variable, or an empty string if it is not set.
pub(crate) fn value_of(name: &str, files: &[PathBuf], variables: &[(String, String)]) -> Result<String> {
    let files = [files, &["-".into()]].concat();
    let extension = format!("x-netsplit: \"${{{name}:-}}\"");
    let mut project = call_compose(&files, variables, &[], &extension, &mut Vec::new())?;

    unescape(&mut project);
    project["x-netsplit"].as_str().map(str::to_string).context("this Compose prints no extensions")
}

fn is_json(file: &Path, text: &str) -> bool {
    text.trim_start().starts_with('{') || file.extension().is_some_and(|extension| extension == "json")
}

/// Returns the output of `config` with these further flags.
pub(crate) fn call_compose(
    files: &[PathBuf],
    variables: &[(String, String)],
    flags: &[&str],
    stdin: &str,
    warnings: &mut Vec<String>,
) -> Result<Value> {
    let shown = files[0].display();
    for tool in TOOLS {
        let run = |arguments: &[&str]| {
            let mut command = Command::new(tool[0]);
            // With `PWD`, Compose would print paths through the links that the shell has followed.
            command.env_remove("PWD").args(&tool[1..]).envs(variables.iter().cloned());
            files.iter().fold(&mut command, |command, file| command.arg("-f").arg(file)).args(arguments);

            let mut child =
                command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
            // If Compose does not read it, its status says why.
            _ = child.stdin.take().map(|mut pipe| pipe.write_all(stdin.as_bytes()));
            child.wait_with_output()
        };
        let Ok(Output { status, stdout, stderr }) = run(&[&["config", "--format", "json"], flags].concat())
        else {
            continue;
        };
        let (said, tool) = (String::from_utf8_lossy(&stderr), tool.join(" "));
        if status.success() {
            let messages =
                said.lines().filter_map(|line| line.split_once("level=warning msg=")).map(|it| it.1);
            let messages = messages.map(|text| serde_json::from_str(text).unwrap_or(text.to_string()));
            let relevant = messages.filter(|text| !text.contains("`version` is obsolete"));
            warnings.extend(relevant.map(|text| format!("{tool}: {text}")));
            return serde_json::from_slice(&stdout)
                .with_context(|| format!("{shown}: `{tool} config` printed no JSON"));
        }
        // The command also fails if it lacks the plugin, or is too old for JSON.
        let help = run(&["config", "--help"]);
        if help.is_ok_and(|help| {
            help.status.success() && String::from_utf8_lossy(&help.stdout).contains("--format")
        }) {
            bail!("{shown}: `{tool} config` rejects the file: {}", said.trim());
        }
    }
    bail!(
        "{shown}: reading a compose file needs Compose 2 or later, as `docker compose`, `docker-compose` or `podman compose`\n\
         Install it (the package docker-compose-plugin or docker-compose; no daemon is needed), or run\n\
         `docker compose config --format json --no-path-resolution > compose.json` on another machine, and use that file"
    )
}

/// Compose doubles each `$` in its output, so that it can read it again.
fn unescape(value: &mut Value) {
    match value {
        Value::String(text) => *text = text.replace("$$", "$"),
        Value::Array(entries) => entries.iter_mut().for_each(unescape),
        Value::Object(entries) => entries.values_mut().for_each(unescape),
        _ => {}
    }
}
